//! `raftcheck doctor`: every mechanism that a run needs is tried for real, and what is missing comes with its fix.

mod faults;
mod layers;
mod show;

use std::io::{self, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use cluster::clock::NodeClock;
use cluster::cluster::{ClockSource, Cluster, ClusterOptions, Medium};
use cluster::control::{ClusterControl, Endpoint, Link, LinkRule, NodeSignal, ProcessState};
use cluster::network::NetworkKind;
use cluster::programs::Programs;
use cluster::sandbox::{self, Entered};
use cluster::stalls::{FAULTS_IN_FUNCTIONS, NO_BREAKPOINTS};
use report::terminal;
use serde::{Deserialize, Serialize};
use stores::registry::{BUNDLED, SystemOptions};
use stores::system::NodeId;
use util::exit::{Exit, Failure};
use util::stdout;

use super::Rows;
use super::child::{self, StderrMode};
use crate::interrupt;

/// The arguments of `raftcheck doctor`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    #[command(flatten)]
    rows: Rows,
    /// Show every check, also those that work
    #[arg(long = "verbose", alias = "all-checks")]
    all_checks: bool,
    /// Try what has to be tried inside a sandbox
    #[arg(long, hide = true)]
    inside: bool,
}

/// The name of the diagnosis that is about the working directory rather than the host.
const HERE: &str = "disk for run directories";
/// The finding about a store begins like this. Scripts know this word from the JSON.
const STORE: &str = "system ";

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Diagnosis {
    what: String,
    works: bool,
    /// Whether runs of the bundled node need it.
    needed: bool,
    detail: String,
}

impl Diagnosis {
    fn new(what: &str, needed: bool, result: Result<String, String>) -> Self {
        let works = result.is_ok();
        let detail = result.unwrap_or_else(|error| error);
        Self { what: what.to_owned(), works, needed, detail }
    }
}

/// Tries everything. Exits with 77 if something is missing that runs of the bundled node need.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    if args.inside {
        return Ok(inside());
    }
    interrupt::watch()?;
    let _busy = terminal::busy("trying each kind of fault on a small cluster");
    let mut diagnoses = match findings_inside() {
        _ if interrupt::interrupted() => return Ok(Exit::Interrupted),
        Ok(diagnoses) => diagnoses,
        Err(error) => vec![Diagnosis::new("sandbox", true, Err(error.to_string()))],
    };
    diagnoses.extend(NO_BREAKPOINTS.map(without_breakpoints));
    diagnoses.push(Diagnosis::new(HERE, false, fsync(Path::new("."))));
    diagnoses.push(Diagnosis::new("open files", true, open_files()));
    for store in [BUNDLED.name, "etcd"] {
        let _busy = terminal::busy(&format!("looking for {store}"));
        diagnoses.push(Diagnosis::new(&format!("{STORE}{store}"), store == BUNDLED.name, version_of(store)));
    }
    match (args.rows.is_json(), args.all_checks) {
        (true, _) => stdout::print(&lines(&diagnoses)),
        (false, true) => terminal::print(&show::all(&diagnoses)),
        (false, false) => terminal::print(&show::problems(&diagnoses)),
    }
    let missing = diagnoses.iter().any(|diagnosis| diagnosis.needed && !diagnosis.works);
    Ok(if missing { Exit::Unavailable } else { Exit::AsExpected })
}

fn without_breakpoints(why: &str) -> Diagnosis {
    let detail = format!(
        "{why}\n`stall-thread` holds threads only at system calls, no fault or moment can name a function, \
         and a hunt cannot report the coverage of functions"
    );
    Diagnosis::new(FAULTS_IN_FUNCTIONS, false, Err(detail))
}

/// The version of a built-in store on this host, or what the host lacks for it.
fn version_of(store: &str) -> Result<String, String> {
    let text = format!("version: 1\nname: doctor\nsystem: {{ use: {store} }}\nsteps: [kill: n1]\n");
    let suite =
        suite::read(store, text.as_bytes(), &[], &suite::registry()).map_err(|why| why.to_string())?;
    interrupt::runner().probe(&suite, store).map_err(|failure| failure.to_string())
}

fn lines(diagnoses: &[Diagnosis]) -> String {
    diagnoses.iter().map(|diagnosis| serde_json::to_string(diagnosis).unwrap_or_default() + "\n").collect()
}

/// Starts this program again, since entering a sandbox cannot be taken back, and reads what it finds.
fn findings_inside() -> io::Result<Vec<Diagnosis>> {
    let output = child::run(&["doctor", "--inside"], StderrMode::Shown)?;
    let text = String::from_utf8_lossy(&output.stdout);
    let diagnoses: Vec<Diagnosis> = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    if diagnoses.is_empty() {
        return Err(io::Error::other(format!(
            "the trial process ended without any findings ({})",
            output.status
        )));
    }
    Ok(diagnoses)
}

fn inside() -> Exit {
    let begun = Instant::now();
    let report = |diagnosis: &Diagnosis| println!("{}", serde_json::to_string(diagnosis).unwrap_or_default());
    match sandbox::enter() {
        Ok(Entered::Inside) => {}
        Ok(Entered::Outer(ended)) => std::process::exit(ended.code().into()),
        Err(error) => {
            report(&Diagnosis::new(
                "sandbox (user, net, mount, pid namespaces)",
                true,
                Err(error.to_string()),
            ));
            return Exit::AsExpected;
        }
    }
    let entered = Ok(format!("entered in {:.1?}", begun.elapsed()));
    report(&Diagnosis::new("sandbox (user, net, mount, pid namespaces)", true, entered));
    report(&Diagnosis::new("disks that fail (FUSE in memory)", false, failing_disk()));
    report(&Diagnosis::new("syncs that wait or fail without FUSE (seccomp)", false, watched_syncs()));
    let bridge = cluster::bridge::trial().map(|trial| trial.to_string());
    report(&Diagnosis::new("network of the kernel (bridge, nftables)", false, bridge));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = match runtime {
        Ok(runtime) => runtime.block_on(cluster_trial(&report)),
        Err(error) => Err(error.to_string()),
    };
    if let Err(error) = result {
        report(&Diagnosis::new("a cluster of three nodes", true, Err(error)));
    }
    Exit::AsExpected
}

/// Starts a small cluster, tries the controls that every run needs, and tries a fault of each family.
async fn cluster_trial(report: &dyn Fn(&Diagnosis)) -> Result<(), String> {
    let directory = tempfile::tempdir().map_err(|error| error.to_string())?;
    let begun = Instant::now();
    let options = ClusterOptions {
        system: (BUNDLED.build)(&SystemOptions::default())?,
        nodes: 3,
        spares: 1,
        network: NetworkKind::Switch,
        rules: Vec::new(),
        programs: Programs::default(),
        run_dir: directory.path().to_owned(),
        medium: Medium::Memory,
        clocks: ClockSource::Host,
        seed: 1,
        ready_timeout: Duration::from_secs(20),
    };
    let (cluster, _exits) = Cluster::start(options).await.map_err(|error| error.to_string())?;
    let ready =
        format!("three nodes on hosts of their own, data in memory, answer after {:.1?}", begun.elapsed());
    report(&Diagnosis::new("hosts (netns, veth), packet switch, tmpfs, nodes", true, Ok(ready)));
    report(&layers::diagnosis(cluster.read_only_folders()));
    report(&Diagnosis::new("network cuts", true, cut(&cluster).await));
    report(&Diagnosis::new("pause and resume", true, pause(&cluster).await));
    report(&Diagnosis::new("kill and restart", true, kill(&cluster).await));
    report(&Diagnosis::new("clocks of a node's own (ptrace, vDSO, seccomp)", false, clocks()));
    let tried = faults::try_all(&cluster, report).await;
    cluster.stop_all(Duration::from_secs(1)).await;
    tried
}

/// Tests whether a node can get its own clocks, with a program that exits at once.
fn clocks() -> Result<String, String> {
    NodeClock::trial().map(|trial| trial.to_string())
}

async fn cut(cluster: &Cluster) -> Result<String, String> {
    // All of them: only the leader talks unasked, and nobody knows who that is.
    let nodes = cluster.nodes();
    let ends = |from: NodeId| nodes.iter().filter(move |to| **to != from).map(move |to| (from, *to));
    let link = |(from, to)| Link { from: Endpoint::Node(from), to: Endpoint::Node(to) };
    let links: Vec<Link> = nodes.iter().flat_map(|from| ends(*from)).map(link).collect();
    let rules = |rule| links.iter().map(|link| (*link, rule)).collect::<Vec<_>>();
    let begun = Instant::now();
    cluster.set_links(&rules(LinkRule::Drop)).map_err(|error| error.to_string())?;
    let took = begun.elapsed();
    // Raft nodes talk all the time: a cut that works drops frames soon.
    let deadline = Instant::now() + Duration::from_secs(2);
    let dropped = || links.iter().map(|link| cluster.link(*link).1.dropped).sum::<u64>();
    while dropped() == 0 {
        if Instant::now() > deadline {
            return Err("no frame was dropped although every link was cut".to_owned());
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    cluster.set_links(&rules(LinkRule::Pass)).map_err(|error| error.to_string())?;
    Ok(format!("all {} links cut in {took:.1?}, frames are dropped", links.len()))
}

async fn pause(cluster: &Cluster) -> Result<String, String> {
    let node = NodeId(2);
    cluster.signal(node, NodeSignal::Pause).await.map_err(|error| error.to_string())?;
    let paused = cluster.process(node);
    cluster.signal(node, NodeSignal::Resume).await.map_err(|error| error.to_string())?;
    match (paused, cluster.process(node)) {
        (ProcessState::Paused, ProcessState::Running) => Ok("n2 was stopped and goes on".to_owned()),
        states => Err(format!("n2 was found {states:?} instead of paused and running")),
    }
}

async fn kill(cluster: &Cluster) -> Result<String, String> {
    let node = NodeId(3);
    cluster.signal(node, NodeSignal::Kill).await.map_err(|error| error.to_string())?;
    let killed = cluster.process(node);
    cluster.start(node).await.map_err(|error| error.to_string())?;
    match (killed, cluster.process(node)) {
        (ProcessState::Down, ProcessState::Running) => Ok("n3 was killed and is back".to_owned()),
        states => Err(format!("n3 was found {states:?} instead of down and running")),
    }
}

/// Mounts a disk, syncs, and lets its power fail.
fn failing_disk() -> Result<String, String> {
    let directory = tempfile::tempdir().map_err(|error| error.to_string())?;
    let trial = cluster::disk::trial(directory.path(), 200)?;
    let median = trial.syncs[trial.syncs.len() / 2];
    let failure = trial.power_failure;
    Ok(format!("a write and fdatasync take {median:.1?} (median of 200), a power failure {failure:.1?}"))
}

/// Refuses the sync of a program on a plain directory.
fn watched_syncs() -> Result<String, String> {
    let took = cluster::disk::watched::trial()?;
    let used = match cluster::disk::available() {
        Ok(()) => "not used here, as the disks above can do more",
        Err(_) => "used for `disk-slow` and `disk-error` of syncs, since there are no disks that fail",
    };
    Ok(format!("the sync of a program was refused, after {took:.1?} in all; {used}"))
}

/// The time of a small write that has to reach the disk.
fn fsync(directory: &Path) -> Result<String, String> {
    let mut file = tempfile::tempfile_in(directory).map_err(|error| {
        format!("cannot write here: {error}\n  to fix it: change to a directory that you may write to, or run with --out")
    })?;
    let mut times = Vec::new();
    for _ in 0..20 {
        let begun = Instant::now();
        file.write_all(&[0; 512]).and_then(|()| file.sync_data()).map_err(|error| error.to_string())?;
        times.push(begun.elapsed());
    }
    times.sort();
    Ok(format!("fdatasync takes {:.1?} (median of 20)", times[times.len() / 2]))
}

fn open_files() -> Result<String, String> {
    use nix::sys::resource::{Resource, getrlimit};
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).map_err(|error| error.to_string())?;
    if soft < 512 {
        return Err(format!("the limit is {soft}\n  to fix it: ulimit -n {}", hard.min(4096)));
    }
    Ok(format!("the limit is {soft}"))
}
