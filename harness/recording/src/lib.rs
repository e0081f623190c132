//! The recording process: enters the sandbox, starts the cluster, plays the plan, closes the history.
//!
//! Started by the crate `runs` for each run, so that its death, however it dies, ends a run and nothing else. It
//! gives no verdict: it uses the rules of the judge only to know when it has asked enough.

mod application;
mod audit;
mod audit_tasks;
mod baseline;
mod census;
mod clock;
mod descriptors;
mod entries;
mod error;
mod event_loop;
mod executor;
mod exits;
mod faults;
mod first_start;
mod follow_ups;
mod guests;
pub mod host_limits;
mod inferred;
mod interventions;
mod key_suffix;
mod leaders;
mod limitations;
mod loads;
mod majority_watch;
mod member_log;
mod memory;
mod moments;
mod node_probe;
mod node_repairs;
mod node_variables;
mod observation;
mod output;
mod planned;
mod points;
mod post_run_probes;
mod prober;
pub mod recorder;
pub mod reporter;
mod rereads;
mod retries;
mod scripted;
mod served;
mod speed;
mod timer_delay;
mod traffic;
pub mod warm_up_failure;
mod watch;
mod writers;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

pub use application::try_application;
use audit::Auditor;
use clock::RunClock;
pub use clock::raw_now;
use cluster::clock::NodeClock;
use cluster::cluster::{
    ClockSource, Cluster, ClusterOptions, FailingDisk, Medium, Pace, StartError, WatchedCoverage,
};
use cluster::control::ClusterControl;
use cluster::network::NetworkKind;
use cluster::running_clock;
use cluster::sandbox::{self, Entered};
use cluster::stalls::StallMeans;
use director::player::LastClient;
use director::{Background, Cues, Director, DirectorSettings, RunEnd};
use error::{RecordingError, Result, failed};
use event_loop::{EventLoop, Incoming, TimelineState};
use events::{EventKind, EventKinds};
use executor::StepExecutor;
use faults::FaultExecutor;
use first_start::AfterFailedStart;
use guests::{GuestArgs, Guests};
pub use limitations::filled_space;
use member_log::MemberLog;
use memory::Memory;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use post_run_probes::{PostRunProbes, ReplicaProgress};
use prober::Prober;
use recorder::HistoryFile;
use rundir::audit::START_FILES;
use rundir::functions::NoCoverage;
use rundir::layout::RunDir;
use rundir::loads::Watch;
use rundir::plan::{Packets, Plan, StartCopy};
use rundir::{EndRecord, Phase, RunEvent, RunRecord, Unformed};
use script::model::Script;
use scripted::ScriptRunner;
use stores::isolation::TransactionOptions;
use stores::system::NodeId;
use suite::{DataPlace, FaultUse, Lack, SCRIPTED, Suite};
use timer_delay::TimerDelay;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use util::exit::Exit;
use workloads::Workload;

/// How long the nodes of a new cluster may take until all of them answer.
pub const READY_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a call of the client that comes after the steps may take: it tries again.
const LAST_CLIENT_TIMEOUT: Duration = Duration::from_millis(250);
/// How long the nodes may take to end at the end of a run.
const STOP_GRACE: Duration = Duration::from_millis(500);
/// How long the nodes may take to shut down before their files are copied for other runs.
const COPY_GRACE: Duration = Duration::from_secs(10);

/// The arguments of the hidden command.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// The run directory, with its plan
    directory: PathBuf,
    /// The process that started this one
    #[arg(long)]
    parent: i32,
    /// Keep the nodes until Ctrl-C once everything is done
    #[arg(long)]
    keep_running: bool,
    /// List the files that are loaded
    #[arg(long)]
    watch_loads: Option<Watch>,
    #[command(flatten)]
    guests: GuestArgs,
}

/// Carries out the plan of a run directory. What goes wrong is reported as an event; the exit code is 0 if the run
/// directory is complete.
pub fn main(args: &Args) -> Exit {
    die_with_parent(args.parent);
    if let Err(error) = enter_and_run(args) {
        output::event(&error.into());
    }
    Exit::AsExpected
}

fn enter_and_run(args: &Args) -> Result {
    // The one that waits outside the sandbox, for people who want to look inside.
    let outside = std::process::id();
    match sandbox::enter() {
        Ok(Entered::Inside) => {}
        // The child has reported everything, except for a signal that killed it.
        Ok(Entered::Outer(ended)) => std::process::exit(ended.code().into()),
        Err(error @ sandbox::SandboxError::Forbidden { .. }) => {
            return Err(RecordingError::Lacks(Lack::Sandbox, error.to_string()));
        }
        Err(error) => return Err(failed(error)),
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| failed(format!("cannot start the event loop: {error}")))?;
    let result = runtime.block_on(run(args, outside));
    // The command of `prepare` may still run. It ends with the sandbox.
    runtime.shutdown_background();
    result
}

/// Ends this process when the one that started it is gone.
pub fn die_with_parent(parent: i32) {
    // SAFETY: prctl with PR_SET_PDEATHSIG only sets an attribute of this process.
    unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL) };
    // It may have died before the line above.
    if nix::unistd::getppid().as_raw() != parent {
        std::process::exit(Exit::Harness.code().into());
    }
}

/// Starts the clocks of a run, and announces it.
fn begin(args: &Args, plan: &Plan, dir: &RunDir, sender: &UnboundedSender<Incoming>) -> Result<RunClock> {
    running_clock::watch_for_freezes();
    // An interactive session has no length, and its user ends it.
    if !args.guests.live {
        let sender = sender.clone();
        host_limits::end_at_overload(move || drop(sender.send(Incoming::Interrupted)));
    }
    let clock = RunClock::start(plan.suite.system.speed);
    dir.write_started(&clock.started())?;
    output::event(&RunEvent::Phase { at: 0, phase: Phase::Starting });
    Ok(clock)
}

async fn run(args: &Args, outside: u32) -> Result {
    let dir = RunDir::open(&args.directory)?;
    let plan = dir.plan()?;
    let (sender, mut incoming) = unbounded_channel();
    watch_signals(sender.clone())?;
    let clock = begin(args, &plan, &dir, &sender)?;
    let inherited = audit::inherit(&plan.suite, &dir)?;
    let options = cluster_options(&plan, &dir, &args.guests)?;
    if args.watch_loads == Some(Watch::OnlyHost) {
        return points::watch(&plan).map(drop);
    }
    let (cluster, exits) = Cluster::build(pace(&plan, clock), &options, points::watch(&plan)?)?;
    cluster.allow_stalls(if args.guests.stalls { StallMeans::ALL } else { plan.stall_means() });
    let covered = plan.covered_functions.as_deref().map(rundir::functions::read_covered);
    let coverage = covered.map(|covered| cluster.watch_coverage(covered));
    let members = MemberLog::new(cluster.clone(), plan.suite.script.is_some());
    let faults = Arc::new(FaultExecutor::new(&plan, cluster.clone(), members, &dir, clock)?);
    let Start::Started { unprepared } =
        start(args, (&plan, &dir), (&cluster, &faults), &options, clock, &mut incoming).await?
    else {
        return Ok(());
    };
    forward_exits(exits, sender.clone());
    let at_start = coverage.as_ref().map(|coverage| coverage.note_servers());

    let guests = Guests::admit(&args.guests, &plan, &dir, &cluster, &sender)?;
    let mut event_loop = event_loop(&plan, &dir, cluster.clone(), faults, clock, guests, (sender, incoming))?;
    let auditor = Auditor::new(&plan, inherited, &event_loop);
    if let Some(auditor) = &auditor {
        auditor.join(&mut event_loop);
    }
    let result = event_loop.run().await;

    // From here on, an error waits until the cluster is stopped and its files are saved.
    let steps_written = write_steps_of_guests(&event_loop);
    let mut record = event_loop.run_record(result.clone().map_or(EndRecord::Failed, EndRecord::from));
    record.writes = auditor.as_deref().map(Auditor::steps).unwrap_or_default();
    let setup_error = match result {
        Ok(RunEnd::NeverWarm) => explain_failed_warm_up(&event_loop, &cluster, unprepared, &mut record),
        _ => None,
    };
    let mut written = host_limits::write(&mut record, &cluster, clock, &dir);
    let mut probes = event_loop.into_probes(&plan);
    let is_complete = result == Ok(RunEnd::Complete);
    if is_complete && !args.keep_running && !limitations::has_filled_space(&record) {
        probes.examine(&mut record).await;
        written = host_limits::write(&mut record, &cluster, clock, &dir);
    }
    let has_recovered = is_complete && record.has_recovered();
    let (mut audit, mut logs_read) = (None, Ok(()));
    // The probe of an outage restarts all nodes, so an exit after it says nothing about the faults of the run.
    if has_recovered {
        audit = examine_replicas(args, auditor.as_ref(), &mut probes, &mut record).await;
        logs_read = probes.wait.finish(&mut record).await;
        written = host_limits::write(&mut record, &cluster, clock, &dir);
    }
    let unshared = limitations::note_unshared_file(&mut record, &cluster, &plan).await;
    if unshared.is_some() {
        written = dir.write_record(&record);
    }
    written = written.and(write_examinations(&dir, audit.as_ref(), coverage.as_ref().zip(at_start)));
    if is_complete && args.keep_running && !host_limits::has_overload(&record) {
        keep(&cluster, outside).await?;
    }
    cluster.stop_all(STOP_GRACE).await;
    let saved = cluster.save_disks();
    let end = end_or_error(result.and_then(|end| setup_error.map_or(Ok(end), Err)), unshared, &cluster)?;
    written?;
    steps_written?;
    logs_read?;
    saved.map_err(|error| failed(format!("cannot save the nodes' disks: {error}")))?;
    save_for_later_episodes(&plan, &dir, &cluster, audit.as_ref());
    warn_of_troubles(&cluster);
    output::event(&RunEvent::Finished { at: clock.now(), interrupted: end == RunEnd::Interrupted });
    Ok(())
}

/// An invariant that misses a file is a mistake of the store file, even if the run has come to its end.
fn end_or_error(result: Result<RunEnd>, unshared: Option<String>, cluster: &Cluster) -> Result<RunEnd> {
    match result {
        Ok(end) => unshared.map_or(Ok(end), |mistake| Err(RecordingError::Setup(mistake))),
        Err(error @ RecordingError::Setup(_)) => {
            Err(limitations::explain(error, limitations::small_space(cluster).or(unshared), cluster))
        }
        Err(error) => Err(limitations::explain(error, filled_space(cluster), cluster)),
    }
}

fn write_steps_of_guests(event_loop: &EventLoop) -> Result {
    let Some(guests) = &event_loop.guests else { return Ok(()) };
    guests.write_steps(event_loop.clock.now(), &event_loop.plan, &event_loop.dir)
}

/// The audit and the test of the majority. They come after the other probes, because they may replace the leader.
async fn examine_replicas(
    args: &Args,
    auditor: Option<&Arc<Auditor>>,
    probes: &mut PostRunProbes<'_>,
    record: &mut RunRecord,
) -> Option<rundir::audit::AuditRecord> {
    if let Some(auditor) = auditor {
        return auditor.conclude(probes, record).await;
    }
    if !args.keep_running {
        probes.examine_majority(&ReplicaProgress::default(), record).await;
    }
    None
}

fn write_examinations(
    dir: &RunDir,
    audit: Option<&rundir::audit::AuditRecord>,
    coverage: Option<(&WatchedCoverage, std::result::Result<(), String>)>,
) -> std::io::Result<()> {
    let of_audit = audit.map_or(Ok(()), |audit| audit.write(dir.path()));
    of_audit.and(coverage.map_or(Ok(()), |(coverage, at_start)| write_coverage(dir, coverage, at_start)))
}

/// `at_start` says whether a server with functions was running when the cluster had started.
fn write_coverage(
    dir: &RunDir,
    coverage: &WatchedCoverage,
    at_start: std::result::Result<(), String>,
) -> std::io::Result<()> {
    let watched = match at_start.or(coverage.note_servers()) {
        Ok(()) => Ok(coverage.result()),
        Err(why) => Err(NoCoverage { why, had_breakpoints: coverage.had_breakpoints() }),
    };
    rundir::functions::write_of_run(dir.path(), &watched)
}

fn pace(plan: &Plan, clock: RunClock) -> Pace {
    Pace { speed: clock.speed(), tcp_retry: plan.suite.system.tcp_retry_ns.map(Duration::from_nanos) }
}

/// What has become of the start of a cluster.
enum Start {
    /// The warm-up can begin. `unprepared` says why a fault of the first start has kept the cluster from getting ready.
    Started { unprepared: Option<String> },
    /// The run is over, and its files are written.
    Ended,
}

async fn start(
    args: &Args,
    (plan, dir): (&Plan, &RunDir),
    (cluster, faults): (&Arc<Cluster>, &Arc<FaultExecutor>),
    options: &ClusterOptions,
    clock: RunClock,
    incoming: &mut UnboundedReceiver<Incoming>,
) -> Result<Start> {
    if args.guests.live {
        // Any later step may ask for a line.
        follow_logs(cluster);
    }
    points::prepare_files(plan, args.guests.live, cluster);
    first_start::begin(plan, cluster, faults).await?;
    prepare_logs(plan, cluster, clock)?;
    let end =
        async |record: RunRecord| end_at_start(record, cluster, dir, clock).await.map(|()| Start::Ended);
    let mut unprepared = None;
    let timer_delay = TimerDelay::start();
    let launching = launch(plan, dir, cluster, options.ready_timeout);
    let launched = tokio::select! {
        launched = loads::watch_start(args.watch_loads, dir, cluster, launching) => launched,
        // Only signals arrive before the event loop begins.
        Some(Incoming::Interrupted) = incoming.recv() => {
            let record = RunRecord { end: EndRecord::Interrupted, ..points::record(cluster, clock) };
            return end(record).await;
        }
    };
    if args.watch_loads == Some(Watch::OnlyStart) {
        return Ok(Start::Ended);
    }
    if let Err(error) = launched {
        if let cause @ Some(_) = limitations::small_space(cluster) {
            return Err(limitations::explain(error.into(), cause, cluster));
        }
        if let Some(why) = host_limits::lack_of_room(cluster, dir.path(), &error.to_string()) {
            return Err(RecordingError::Lacks(Lack::Other, why));
        }
        let mut record = points::record(cluster, clock);
        let is_timeout = matches!(error, StartError::Silent(..) | StartError::Unprepared(_));
        if is_timeout && host_limits::blame_overload(&mut record) {
            return end(record).await;
        }
        let after = first_start::after_failure(error, plan, cluster, clock);
        match after.map_err(|error| limitations::explain(error, None, cluster))? {
            AfterFailedStart::End(mut record) => {
                record.note_timer_delay(timer_delay.mean_ns());
                return end(*record).await;
            }
            AfterFailedStart::WarmUp { why_unprepared } => unprepared = Some(why_unprepared),
        }
    }
    if let Some(StartCopy::Make(folder)) = &plan.copy {
        cluster.stop_all(COPY_GRACE).await;
        filled_space(cluster).map_or(Ok(()), |why| Err(RecordingError::Setup(why)))?;
        cluster.save_files(folder)?;
        return end(RunRecord::empty()).await;
    }
    if plan.packets == Packets::Captured {
        let file = dir.path().join("network.pcapng");
        cluster
            .capture(&file)
            .map_err(|error| failed(format!("cannot write {}: {error}", file.display())))?;
    }
    Ok(Start::Started { unprepared })
}

/// A cluster that never served is the user's mistake, unless faults were injected in its first start. Then it goes into the record.
fn explain_failed_warm_up(
    event_loop: &EventLoop,
    cluster: &Cluster,
    unprepared: Option<String>,
    record: &mut RunRecord,
) -> Option<RecordingError> {
    let errors = event_loop.warm_up_errors();
    if limitations::small_space(cluster).is_some() {
        return Some(RecordingError::Setup(warm_up_failure::warm_up_failed(errors, cluster)));
    }
    if host_limits::blame_overload(record) {
        return None;
    }
    if record.strikes.is_empty() {
        // The nodes must still run for this.
        let failure = warm_up_failure::warm_up_failed(errors, cluster);
        if let Some(why) = host_limits::lack_of_room(cluster, event_loop.dir.path(), &failure) {
            return Some(RecordingError::Lacks(Lack::Other, why));
        }
        return Some(first_start::with_interruption(RecordingError::Setup(failure), cluster));
    }
    let of_calls = format!("most calls ended with: {}", errors.most_frequent().unwrap_or("no answer"));
    first_start::note_unformed(record, cluster, Unformed { node: None, why: unprepared.unwrap_or(of_calls) });
    record.end = EndRecord::Complete;
    None
}

/// A failure changes nothing about the run, which is complete. Nobody starts from a folder without the record.
fn save_for_later_episodes(
    plan: &Plan,
    dir: &RunDir,
    cluster: &Cluster,
    audit: Option<&rundir::audit::AuditRecord>,
) {
    // A load expects a new cluster.
    if let (Some(folder), Some(audit), None) = (&plan.save_files_to, audit, &cluster.system().facts().load)
        && let Err(error) = audit::save_files(folder, cluster, audit, plan, &dir.fault_spans())
    {
        tracing::warn!("the files of the nodes could not be saved: {error}");
    }
}

fn warn_of_troubles(cluster: &Cluster) {
    let troubles = cluster.troubles();
    if troubles != cluster::switch::SwitchErrors::default() {
        tracing::warn!("the packet switch had troubles: {troubles:?}");
    }
}

/// Starts the nodes, and waits until the cluster is ready and prepared.
async fn launch(
    plan: &Plan,
    dir: &RunDir,
    cluster: &Cluster,
    limit: Duration,
) -> std::result::Result<(), StartError> {
    // After a fault the cluster also gets its time for recovery, so a busy host does not explain its silence.
    let has_faults = plan.first_start_faults().next().is_some();
    let limit = if has_faults { limit + plan.suite.quiesce() } else { limit };
    let files = match &plan.copy {
        _ if plan.suite.start_files().is_some() => Some(dir.file(START_FILES)),
        Some(StartCopy::Use(folder)) => Some(folder.clone()),
        _ => None,
    };
    cluster.launch(limit, files.as_deref(), None).await
}

/// Call this before the first start: a node may be restarted before the cluster is up, and each line must get the right life.
fn prepare_logs(plan: &Plan, cluster: &Cluster, clock: RunClock) -> Result {
    let steps_read_lines =
        plan.suite.script.as_ref().is_some_and(|script| script.events().has(EventKind::Log));
    if steps_read_lines || !cluster.system().facts().roles.is_empty() {
        follow_logs(cluster);
    }
    Ok(cluster.time_logs(clock.origin(), clock.speed())?)
}

fn follow_logs(cluster: &Cluster) {
    let facts = cluster.system().facts();
    for host in cluster.nodes().into_iter().chain(cluster.spares()) {
        cluster.follow_logs(host, facts.role_of(host).map_or(&[], |role| &role.logs.files));
    }
}

/// Ends a run in which no client has called.
async fn end_at_start(mut record: RunRecord, cluster: &Cluster, dir: &RunDir, clock: RunClock) -> Result {
    HistoryFile::create(&dir.file("history.jsonl"))?.flush()?;
    host_limits::write(&mut record, cluster, clock, dir)?;
    cluster.stop_all(STOP_GRACE).await;
    cluster.save_disks()?;
    output::event(&RunEvent::Finished { at: clock.now(), interrupted: record.end == EndRecord::Interrupted });
    Ok(())
}

/// The cluster that a plan needs, if this host can make it.
fn cluster_options(plan: &Plan, dir: &RunDir, guests: &GuestArgs) -> Result<ClusterOptions> {
    let lacks = |lack| move |why| RecordingError::Lacks(lack, why);
    let disk = plan.disk().or_else(|| guests.disks.then(FailingDisk::default));
    let medium = disk.map(FailingDisk::medium).transpose().map_err(lacks(Lack::Disks))?;
    let clocks = if guests.clocks { ClockSource::PerNode } else { clocks(&plan.suite) };
    if clocks == ClockSource::PerNode {
        let why = |why| format!("this host does not let nodes have clocks of their own: {why}");
        NodeClock::trial().map_err(why).map_err(lacks(Lack::Clocks))?;
    }
    if let Some(why) = cluster::stalls::NO_BREAKPOINTS.filter(|_| plan.names_functions()) {
        let why = format!("the suite names a function of the store, and {why}. Run it on such a host");
        return Err(RecordingError::Lacks(Lack::Other, why));
    }
    if plan.suite.system.network == NetworkKind::Kernel {
        cluster::bridge::trial().map_err(lacks(Lack::Network))?;
    }
    let hosts = plan.suite.system.nodes + plan.suite.system.spares;
    descriptors::reserve(plan.callers(), usize::from(hosts)).map_err(lacks(Lack::Descriptors))?;
    let system = plan.suite.system.build().map_err(failed)?;
    let ready_timeout = system.startup().unwrap_or(READY_TIMEOUT);
    Ok(ClusterOptions {
        system,
        nodes: plan.suite.system.nodes,
        spares: plan.suite.system.spares,
        network: plan.suite.system.network,
        rules: Vec::new(),
        programs: plan.suite.system.find_programs().map_err(failed)?,
        run_dir: dir.path().to_owned(),
        medium: match (medium, plan.suite.system.data) {
            (Some(medium), _) => medium,
            (None, DataPlace::Disk) => Medium::Disk,
            (None, DataPlace::Memory) => Medium::Memory,
        },
        clocks,
        seed: plan.streams.nodes,
        ready_timeout,
    })
}

/// Keeps the run open for the steps of a session, and its final reads waiting for a command.
fn wait_for(guests: &Guests, director: &mut Director) {
    if guests.record().is_live {
        director.stay_open();
    }
    if guests.has_command() {
        director.hold();
    }
}

/// The timeout of the clients' calls, and their retries if they make any.
fn calling(
    cluster: &Arc<Cluster>,
    suite: &suite::Suite,
    background: Background,
) -> (Duration, Option<Arc<retries::Retries>>) {
    let usual = suite.op_timeout();
    match background {
        Background::Clients => (usual, retries::Retries::of(cluster, suite, usual)),
        Background::Nobody if cluster.system().facts().may_be_slow => (usual.max(LAST_CLIENT_TIMEOUT), None),
        Background::Nobody => (LAST_CLIENT_TIMEOUT, None),
    }
}

fn event_loop(
    plan: &Plan,
    dir: &RunDir,
    cluster: Arc<Cluster>,
    faults: Arc<FaultExecutor>,
    clock: RunClock,
    guests: Option<Guests>,
    (sender, incoming): (UnboundedSender<Incoming>, UnboundedReceiver<Incoming>),
) -> Result<EventLoop> {
    let suite = &plan.suite;
    let is_live = guests.as_ref().is_some_and(|guests| guests.record().is_live);
    let settings = DirectorSettings::new(plan);
    let workload = workload(plan)?;
    let facts = cluster.system().facts().clone();
    let serving = facts.serving(suite.system.nodes);
    // Clients are spread evenly, so that some are at home on every side of any partition.
    let homes: Vec<NodeId> = serving.into_iter().cycle().take(plan.callers()).collect();
    let (op_timeout, retries) = calling(&cluster, suite, settings.background);
    cluster.system().use_transaction_options(TransactionOptions::of(&suite.workload.settings));
    let connect = |home: &NodeId| {
        retries.as_ref().map_or_else(|| cluster.connect(*home, op_timeout), |retries| retries.client(*home))
    };
    let clients = homes.iter().map(connect).collect();
    if is_live || suite.script.as_ref().is_some_and(Script::asks_conditions) {
        cluster.system().observe_conditions();
    }
    // The logs and traces are followed only if a step waits for an event, or if the store file says how to read them.
    let cues = Cues::of(plan);
    let has_moments = is_live
        || cues.is_pending()
        || suite.script.as_ref().is_some_and(|script| !script.moments().is_empty());
    let awaited = awaited_events(suite, is_live, has_moments);
    let watch = if awaited.is_some() || !facts.roles.is_empty() {
        Some(watch::NodeWatch::new(cluster.clone(), dir, &clock, awaited)?)
    } else {
        None
    };
    let mut director = Director::new(settings, workload).with_cues(cues);
    if let Some(script) = &suite.script {
        director = director.playing(script, &**cluster.system(), suite.system.nodes, suite.system.spares);
    }
    guests.iter().for_each(|guests| wait_for(guests, &mut director));
    let scripted = suite.script.is_some().then(|| {
        ScriptRunner::new(StepExecutor::new(cluster.clone(), faults.clone(), plan.streams.faults), dir)
    });
    Ok(EventLoop {
        clock,
        director,
        plan: plan.clone(),
        dir: dir.clone(),
        facts,
        watch,
        moments: has_moments.then(BTreeMap::new),
        scripted: scripted.transpose()?,
        guests,
        application: application::Application::of(&cluster, clock).filter(|_| plan.takes_application()),
        retries,
        history: HistoryFile::create(&dir.file("history.jsonl"))?,
        exits: exits::Exits::new(cluster.clone(), faults.members.clone(), clock, suite.script.is_some()),
        members: faults.members.clone(),
        faults,
        memory: Memory::create(dir, plan)?,
        traffic: traffic::Traffic::create(dir, &cluster, clock.speed())?,
        prober: Prober::new(&cluster, clock, suite.op_timeout()),
        cluster,
        clients,
        homes,
        op_timeout,
        audit: Default::default(),
        earlier_runs: 0,
        view_timeout: observation::timeout(suite),
        awaited_nodes: observation::AwaitedNodes::new(suite),
        incoming,
        sender,
        state: TimelineState::default(),
        timer_delay: TimerDelay::start(),
    })
}

/// The kinds of events that steps ask for. `None` if nothing waits for an event or for a moment.
fn awaited_events(suite: &Suite, is_live: bool, has_moments: bool) -> Option<EventKinds> {
    let kinds = if is_live {
        // Any later step may ask for any kind.
        EventKinds::of(EventKind::ALL)
    } else {
        suite.script.as_ref().map_or(EventKinds::NONE, Script::events)
    };
    (has_moments || kinds != EventKinds::NONE).then_some(kinds)
}

/// Builds the workload that generates the clients' requests.
fn workload(plan: &Plan) -> Result<Box<dyn Workload>> {
    let using = &plan.suite.workload;
    if using.kind == SCRIPTED {
        return Ok(Box::new(LastClient::default()));
    }
    let is_eventual = plan.suite.system.facts().converges_ns.is_some();
    let mut parts = Vec::new();
    for (kind, settings) in using.parts() {
        let kind = workloads::find(kind).ok_or_else(|| failed(format!("no workload is called {kind}")))?;
        let mut settings = settings.clone();
        settings.0.insert(workloads::OWN_KEYS.to_owned(), checker::params::Param::Flag(is_eventual));
        parts.push((
            kind.name,
            (kind.build)(&settings, using.clients, plan.streams.workload).map_err(failed)?,
        ));
    }
    Ok(Box::new(workloads::Mixed::new(parts, using.clients)))
}

/// The processor time of this process so far, without its children.
pub fn processor_ns() -> u64 {
    getrusage(UsageWho::RUSAGE_SELF)
        .map_or(0, |usage| (usage.user_time() + usage.system_time()).num_nanoseconds() as u64)
}

/// The high-water mark of this process's resident set.
fn peak_memory_bytes() -> u64 {
    // The kernel counts in KiB.
    getrusage(UsageWho::RUSAGE_SELF).map_or(0, |usage| usage.max_rss() as u64 * 1024)
}

/// Waits for Ctrl-C with the nodes running.
async fn keep(cluster: &Cluster, outside: u32) -> Result {
    let members: Vec<String> =
        cluster.members().iter().map(|(node, address)| format!("{node} {address}")).collect();
    output::event(&RunEvent::Kept {
        hint: format!(
            "the nodes keep running until Ctrl-C: {}\nfor a shell beside their clients: nsenter \
             --preserve-credentials -U -n -t $(pgrep -P {outside})",
            members.join(", ")
        ),
    });
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    Ok(())
}

fn watch_signals(sender: UnboundedSender<Incoming>) -> Result {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut alarm = signal(SignalKind::alarm())?;
    if sandbox::early_signal().is_some() {
        let _ = sender.send(Incoming::Interrupted);
    }
    tokio::spawn(async move {
        loop {
            let incoming = tokio::select! {
                _ = interrupt.recv() => Incoming::Interrupted,
                _ = terminate.recv() => Incoming::Interrupted,
                _ = alarm.recv() => Incoming::TimeIsUp,
            };
            if sender.send(incoming).is_err() {
                return;
            }
        }
    });
    Ok(())
}

fn forward_exits(
    mut exits: UnboundedReceiver<cluster::cluster::NodeExited>,
    sender: UnboundedSender<Incoming>,
) {
    tokio::spawn(async move {
        while let Some(exited) = exits.recv().await {
            if sender.send(Incoming::Exited(exited)).is_err() {
                return;
            }
        }
    });
}

/// Which clocks the nodes of a suite go by: their own only where a fault moves them, because those cost something.
fn clocks(suite: &Suite) -> ClockSource {
    let steps = suite.script.as_ref().map(Script::faults).unwrap_or_default();
    let mix = suite.faults.iter().flat_map(|faults| faults.uses()).chain(steps);
    let moves_clocks = |fault: &FaultUse| {
        nemesis::faults::find(&fault.fault).is_some_and(|kind| (kind.needs)(&fault.settings).clocks)
    };
    if suite.system.speed > 1 || mix.into_iter().any(moves_clocks) {
        ClockSource::PerNode
    } else {
        ClockSource::Host
    }
}
