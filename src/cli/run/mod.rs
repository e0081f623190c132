//! `raftcheck run`: suites in, verdicts and an exit code out.

mod cells;
mod defaults;
mod dry;
mod failover;
pub(super) mod gate;
mod kept;
mod load;
mod merge;
pub(super) mod part_file;
mod resolved;
mod share;
pub(super) mod sources;

use std::ffi::OsString;
use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use cluster::network::NetworkKind;
use gate::is_kept;
use hunt::found;
use judge::{Check, Judged};
use parking_lot::Mutex;
use part_file::PartFile;
use report::kept::KeptTally;
use report::{NotRun, Reporter};
use report::{OutputFormat, terminal};
use rundir::plan::{Demands, Packets};
use runs::part::Part;
use runs::{After, Guests, RunRequest, random_seed};
use share::Share;
use sources::LoadedSuite;
use suite::Replaced;
use util::exit::{Exit, Failure};
use util::shell;

use super::up::host::Host;
use super::up::program;
use super::{Output, failure};
use crate::interrupt;
use crate::interrupt::runner;

/// The arguments of `raftcheck run`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// Suite files, directories to search for them, or built-in suites (see `raftcheck list suites`) [default: the gate, which is partition, kill and pause]
    #[arg(value_name = "FILE|DIR|NAME")]
    paths: Vec<PathBuf>,
    /// The seed of the first run; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// How often to run each suite, each time with the next seed
    #[arg(long, alias = "repeat", value_name = "N", default_value = "1", value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    runs: u64,
    /// How long the faults of each run go on, such as 10s
    #[arg(long = "for", aliases = ["duration", "time-limit"], value_name = "DURATION", value_parser = load::duration)]
    duration_ns: Option<u64>,
    /// How many clients call at once
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=workloads::CLIENTS_MAX as u64))]
    clients: Option<u64>,
    /// How many runs go on side by side
    #[arg(long, default_value = "1", value_parser = clap::value_parser!(u64).range(1..=64))]
    jobs: u64,
    /// Run only this cell of the suites' matrices; may be given several times
    #[arg(long, value_name = "NAME")]
    cell: Vec<String>,
    /// Make only this share of the runs, such as 2/5. `auto` asks Slurm, GitLab, Buildkite or CircleCI; on Kubernetes, write auto/5
    #[arg(long, value_name = "I/N|auto", conflicts_with = "keep_running")]
    part: Option<Part>,
    /// Join the results of parts instead of running. Name their run-*.json files, or folders that hold them
    #[arg(long, value_name = "FILE|DIR", num_args = 1..)]
    #[arg(conflicts_with_all = ["paths", "command", "part", "store", "set", "cell", "seed", "runs", "dry_run"])]
    merge: Vec<PathBuf>,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
    /// Run the suites on this store file or built-in store. By default, built-in suites take the store file with `default: true`
    #[arg(long, value_name = "FILE|NAME")]
    store: Option<PathBuf>,
    /// On your store, run this workload instead of the workload of the suites
    #[arg(long, value_name = "KIND", value_parser = workload_names())]
    workload: Option<String>,
    /// The number of nodes for the suites. A cell with its own number keeps it
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=suite::NODES_MAX as i64))]
    nodes: Option<u16>,
    /// Replace a setting of the store (see `raftcheck list rules` for the bundled one)
    #[arg(long, alias = "rule", value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Check the suites, list their runs, and start nothing. --format json adds the plan of each run
    #[arg(long, conflicts_with = "keep_running")]
    dry_run: bool,
    /// The network between the hosts. The packet switch can do all faults. The kernel's bridge can only cut links
    #[arg(long, value_name = "KIND")]
    net: Option<Net>,
    /// Speed up the clocks of the nodes and all durations of the suites by this factor, such as 10x
    #[arg(long, value_parser = suite::speed)]
    speed: Option<u32>,
    /// The folder of suites that `hunt` has kept. Those of the same store and settings run first. By default it is raftcheck-found, here or near the store file
    #[arg(long, value_name = "DIR")]
    found: Option<PathBuf>,
    /// Do not run those suites
    #[arg(long)]
    no_found: bool,
    /// Write every packet and its fate to network.pcapng in the run directory
    #[arg(long)]
    pcap: bool,
    /// Leave the nodes running at the end, until Ctrl-C
    #[arg(long)]
    keep_running: bool,
    #[command(flatten)]
    output: Output,
    /// Run this beside the faults, in the clients' network. Its exit code is a check
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

fn workload_names() -> PossibleValuesParser {
    PossibleValuesParser::new(workloads::registry().iter().map(|kind| kind.name))
}

/// The network that connects nodes and clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Net {
    /// The packet switch
    Switch,
    /// A bridge of the kernel
    Kernel,
}

impl From<Net> for NetworkKind {
    fn from(net: Net) -> Self {
        match net {
            Net::Switch => NetworkKind::Switch,
            Net::Kernel => NetworkKind::Kernel,
        }
    }
}

/// One run to be made.
struct Job<'a> {
    loaded: &'a LoadedSuite,
    version: &'a str,
    seed: u64,
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    if !args.merge.is_empty() {
        return merge::main(args);
    }
    let args = &defaults::apply(with_suites_after_dashes(args.clone()))?;
    let part_file =
        args.part.filter(|_| !args.dry_run).map(|part| PartFile::begin(args, part)).transpose()?;
    let mut loaded = wanted(args)?;
    let (found, left_out) = gate::kept_suites(args, &loaded)?;
    loaded.splice(..0, found);
    program::must_exist(&args.command)?;
    let first = args.seed.unwrap_or_else(random_seed);
    if args.dry_run {
        return dry::main(args, &loaded, left_out, first);
    }
    super::can_write_runs(&args.out, loaded.iter().map(|loaded| loaded.suite.title()))?;
    args.output.can_write()?;
    interrupt::watch()?;
    let share = Share::of(args, &loaded);
    if let Some(file) = &part_file {
        file.set_suites(&loaded);
    }
    let (mut ready, mut not_run) = probe(&loaded);
    if let Some(file) = &part_file {
        file.set_stores(&ready);
    }
    ready.retain(|(loaded, _)| share.runs_of(loaded).next().is_some());
    let measured = failover::fit_to_measured(args, &mut ready, first);
    let jobs = jobs(&ready, first, &share);
    if jobs.is_empty() && not_run.is_empty() {
        terminal::note("note: there are more parts than runs, so this part has nothing to do");
    }
    if measured.is_empty() {
        load::must_leave_a_fault(args, &jobs)?;
    }
    let reporter = args.output.reporter(jobs.len());
    let (mut judged, failures) = carry_out(args, &jobs, reporter.as_ref(), part_file.as_ref());
    // A violation in the measurement of the failover must not hide behind runs that pass.
    if !judged.iter().flat_map(|run| &run.checks).any(Check::is_unexpected) {
        measured.iter().for_each(|run| reporter.judged(run));
        judged.extend(measured);
    }
    let reviews = kept::retest(args, &ready, &mut judged, reporter.as_ref());
    kept::print(&reviews, args.output.format);
    let tally = left_out.map(|left_out| tally(args, &loaded, &judged, left_out)).unwrap_or_default();
    if jobs.len() > 1 {
        super::overview::announce(&args.out);
    }
    for failure in &failures {
        terminal::note(&format!("error: {}", failure.why));
    }
    not_run.extend(failures);
    let exit = not_run.iter().fold(Exit::AsExpected, |exit, skipped| exit.worst(skipped.exit));
    let mut exit = judged.iter().fold(exit, |exit, judged| exit.worst(judged.exit));
    // Ctrl-C is how nodes that were kept running are let go; a run that it cut short says so itself.
    if interrupt::interrupted() && !args.keep_running {
        exit = exit.worst(Exit::Interrupted);
    }
    exit = exit.worst(failure::exit_of(args.output.write_junit(&judged, &not_run)));
    if let Some(file) = &part_file {
        exit = exit.worst(failure::exit_of(file.finish(&judged, &not_run, &tally, exit)));
    }
    reporter.concluded(&judged, &not_run, &tally, exit);
    Ok(exit)
}

/// Completes the tally of the kept suites, and saves it.
fn tally(args: &Args, loaded: &[LoadedSuite], judged: &[Judged], mut tally: KeptTally) -> KeptTally {
    let has_ended = |run: &&Judged| {
        !matches!(run.exit, Exit::Interrupted | Exit::Unavailable | Exit::Usage | Exit::Harness)
    };
    let has_run =
        |suite: &LoadedSuite| judged.iter().filter(has_ended).any(|run| kept::is_run_of(suite, run));
    gate::count(args, loaded, has_run, &mut tally);
    if args.part.is_none() {
        gate::save(&args.out, &tally);
    }
    if args.output.format != OutputFormat::Human && !tally.is_empty() {
        terminal::note(tally.text("ran").trim_end());
    }
    tally
}

/// Treats the words after `--` as suites rather than a command, if no suite precedes them or if all of them
/// name suites. This lets the name of a suite begin with a dash.
fn with_suites_after_dashes(mut args: Args) -> Args {
    if args.paths.is_empty() || args.command.iter().all(|word| sources::names_suites(word.as_ref())) {
        args.paths.extend(args.command.drain(..).map(PathBuf::from));
    }
    args
}

/// The suites and cells that are asked for, if the other arguments fit them.
fn wanted(args: &Args) -> Result<Vec<LoadedSuite>, Failure> {
    let replaced = Replaced { workload: args.workload.as_deref(), nodes: args.nodes, ..Replaced::default() };
    let loaded = sources::load(&sources::of(&args.paths)?, &args.set, args.store.as_deref(), replaced)?;
    let mut loaded = cells::choose(loaded, &args.cell)?;
    if let Some(net) = args.net {
        loaded.iter_mut().for_each(|loaded| loaded.suite.system.network = net.into());
    }
    if let Some(speed) = args.speed {
        loaded.iter_mut().for_each(|loaded| loaded.suite.system.speed = speed);
    }
    let captureless = |loaded: &&LoadedSuite| loaded.suite.system.network == NetworkKind::Kernel;
    if args.pcap
        && let Some(one) = loaded.iter().find(captureless)
    {
        return Err(Failure::usage(format!(
            "{}: the kernel's network captures no packets: run it with --net switch, or without --pcap",
            one.file
        )));
    }
    if args.keep_running && (loaded.len() > 1 || args.runs > 1) {
        return Err(Failure::usage(
            "--keep-running leaves one cluster running: give it one suite or cell, and one run",
        ));
    }
    loaded.iter_mut().try_for_each(|loaded| load::replace(args, loaded))?;
    failover::fit_to_stated(args, &mut loaded);
    for entry in loaded.iter_mut().filter(|entry| is_kept(args, entry)) {
        found::complete_name(&mut entry.suite, entry.file.as_ref());
        super::kept_suites::fit_to_promise(entry);
    }
    Ok(loaded)
}

/// The runs of these suites, each with its system's version.
fn jobs<'a>(suites: &'a [(LoadedSuite, String)], first_seed: u64, share: &Share) -> Vec<Job<'a>> {
    let of_suite = |(loaded, version): &'a (LoadedSuite, String)| {
        share.runs_of(loaded).map(move |run| Job { loaded, version, seed: first_seed.wrapping_add(run) })
    };
    suites.iter().flat_map(of_suite).collect()
}

/// Leaves out the suites whose system is not on this host, and says how to get it, and those whose faults the chosen network cannot
/// make.
fn probe(loaded: &[LoadedSuite]) -> (Vec<(LoadedSuite, String)>, Vec<NotRun>) {
    let mut ready = Vec::new();
    let mut not_run = Vec::new();
    for entry in loaded {
        let waiting = terminal::busy(&format!("preparing {}", entry.suite.system.system));
        let probed = runner().probe(&entry.suite, &entry.file);
        drop(waiting);
        match probed {
            Ok(version) => ready.push((entry.clone(), version)),
            Err(failure) => not_run.push(NotRun {
                suite: entry.suite.title(),
                why: failure.to_string(),
                exit: failure::print(failure),
            }),
        }
    }
    (ready, not_run)
}

/// Makes the runs, `--jobs` of them at a time. Runs that are compared with another cell come after all others.
fn carry_out(
    args: &Args,
    jobs: &[Job<'_>],
    reporter: &dyn Reporter,
    part_file: Option<&PartFile>,
) -> (Vec<Judged>, Vec<NotRun>) {
    let (later, first): (Vec<usize>, Vec<usize>) =
        (0..jobs.len()).partition(|number| jobs[*number].loaded.suite.control().is_some());
    let mut judged = Vec::new();
    let mut failures = Vec::new();
    let reporting = Mutex::new(());
    for numbers in [first, later] {
        let work = |_, number: &usize, _: &dyn Fn(String)| {
            let job = &jobs[*number];
            let run = RunRequest { control: cells::control(jobs, *number, &judged), ..job.run(args) };
            let done = match run.guests {
                Some(guests) => {
                    Host { out: &args.out, reporter, format: args.output.format }.with_command(run, guests)
                }
                None => runner().execute(&run, &args.out, reporter),
            };
            let done = done.map_err(|error| NotRun {
                suite: job.loaded.suite.title(),
                exit: Exit::Harness,
                why: format!("{} seed {}: {error}", job.loaded.file, job.seed),
            })?;
            let _alone = reporting.lock();
            reporter.judged(&done);
            if let Some(file) = part_file {
                file.keep_violation(&done);
            }
            Ok((*number, done))
        };
        for result in runner().in_order(args.jobs as usize, &numbers, work, |_| ()) {
            match result {
                Ok(done) => judged.push(done),
                Err(failure) => failures.push(failure),
            }
        }
    }
    judged.sort_by_key(|(number, _)| *number);
    (judged.into_iter().map(|(_, judged)| judged).collect(), failures)
}

impl Job<'_> {
    fn run<'a>(&'a self, args: &'a Args) -> RunRequest<'a> {
        let LoadedSuite { file, word, suite, text, is_found } = self.loaded;
        let mut command = format!("raftcheck run {word}");
        let needs_leader_change = failover::applies(args, self.loaded);
        let demands = if is_kept(args, self.loaded) {
            Demands::gate_of_kept_suite(needs_leader_change)
        } else {
            Demands::gate(needs_leader_change)
        };
        if *is_found {
            return RunRequest {
                demands,
                file: Some(file),
                version: self.version,
                ..RunRequest::new(suite, text, command, self.seed)
            };
        }
        command.extend(args.nodes.map(|nodes| format!(" --nodes {nodes}")));
        command.extend(args.duration_ns.map(|ns| format!(" --for {}", units::duration_text(ns))));
        command.extend(args.clients.map(|clients| format!(" --clients {clients}")));
        command.extend(args.speed.map(|speed| format!(" --speed {speed}x")));
        if let Some(cell) = &suite.cell {
            command.push_str(&format!(" --cell {}", shell::quote(cell)));
        }
        if let Some(store) = &args.store {
            command.push_str(&format!(" --store {}", shell::path(store)));
        }
        if let Some(workload) = &args.workload {
            command.push_str(&format!(" --workload {workload}"));
        }
        command.push_str(match args.net {
            None => "",
            Some(Net::Switch) => " --net switch",
            Some(Net::Kernel) => " --net kernel",
        });
        command.push_str(if args.pcap { " --pcap" } else { "" });
        RunRequest {
            file: Some(file),
            overrides: &args.set,
            demands,
            version: self.version,
            packets: if args.pcap { Packets::Captured } else { Packets::Forgotten },
            guests: (!args.command.is_empty())
                .then(|| Guests { command: &args.command, ..Guests::default() }),
            after: if args.keep_running { After::Keep } else { After::Stop },
            ..RunRequest::new(suite, text, command, self.seed)
        }
    }
}
