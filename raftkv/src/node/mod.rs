//! One node: its start and its end.
//!
//! Invariant of the start: nobody is answered before the state was recovered and the `boot` line of the trace is written.
//! Invariant of the end: SIGTERM finishes the writes under way and ends with 0; anything that makes the node unable to
//! keep its promises ends it with an error and without a further word to anybody.

mod args;
mod threads;

use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::channel;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use tokio::runtime::Runtime;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;

pub(crate) use args::peer_addresses;
pub use args::{Args, Member};
use args::{ClusterArgs, arm, rule_text, rules};
use threads::{ControlThread, new_runtime, run_snapshots, run_writer, spawn};

use tracing_subscriber::filter::Targets;
use tracing_subscriber::prelude::*;

use crate::clock::drawn_seed;
use crate::datadir::{DataDir, DataDirError, FirstStart, Identity};
use crate::driver::{Driver, Outputs, micros_since};
use crate::failpoints::{self, PointAction};
use crate::http::{self, AddressBook, BODY_MAX, ControlAccess, HttpConfig};
use crate::inbox::{Arrivals, Inbox, NodeEvent};
use crate::machine::Machine;
use crate::peers::known::{Incarnation, KnownPeers};
use crate::peers::{Peers, PeersConfig, QueueLimit};
use crate::raft::io::NodeId;
use crate::raft::rules::{RuleError, Rules, StateMachine, Toggle};
use crate::raft::trace::Detail;
use crate::raft::{Config, Raft};
use crate::snapshot::{self, Directory, SnapshotError};
use crate::store::Store;
use crate::task;
use crate::tracefile::TraceFile;
use crate::wal::{Recovered, Sizes, Wal, WalError, syncs_names};
use crate::writer::{WalWriter, WriteJob};

/// How much of a snapshot goes into one message: small enough that heartbeats after it are not late on a slow link, large
/// enough that four under way fill a fast one.
const CHUNK_BYTES: usize = 64 << 10;
/// The most entries that one step applies, so that messages are handled in between.
const APPLY_MAX: usize = 1 << 14;

/// Why a node does not run.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The arguments contradict themselves.
    #[error("{0}")]
    Arguments(String),
    /// A rule is wrong.
    #[error("{0}")]
    Rule(#[from] RuleError),
    /// The data directory cannot be used.
    #[error("{0}")]
    DataDir(#[from] DataDirError),
    /// The log cannot be used.
    #[error("{0}")]
    Wal(#[from] WalError),
    /// The snapshots cannot be used.
    #[error("{0}")]
    Snapshot(#[from] SnapshotError),
    /// Something of the operating system failed.
    #[error("cannot {what}: {source}")]
    Io { what: String, source: std::io::Error },
    /// The node had to stop.
    #[error("the node stopped: {0}")]
    Stopped(String),
}

fn io_error(what: impl Into<String>) -> impl FnOnce(std::io::Error) -> NodeError {
    move |source| NodeError::Io { what: what.into(), source }
}

/// Runs a node until it is told to stop (SIGTERM, SIGINT) or cannot go on.
pub fn run(args: Args) -> Result<(), NodeError> {
    let asked =
        std::env::var("RAFTKV_LOG").ok().filter(|text| !text.is_empty()).and_then(|text| text.parse().ok());
    let filter = asked.unwrap_or_else(|| Targets::new().with_default(tracing::Level::INFO));
    let lines =
        tracing_subscriber::fmt::layer().with_target(false).with_ansi(false).with_writer(std::io::stderr);
    // A subscriber that the program has set already is as good.
    let _ = tracing_subscriber::registry().with(lines).with(filter).try_init();
    let runtime = new_runtime()?;
    // Before anything can be asked of the node, so that no signal is missed.
    let entered = runtime.enter();
    let terminate = signal(SignalKind::terminate()).map_err(io_error("handle SIGTERM"))?;
    let interrupt = signal(SignalKind::interrupt()).map_err(io_error("handle SIGINT"))?;
    drop(entered);
    let node = PreparedNode::new(args, runtime)?;
    let entered = node.runtime.enter();
    task::spawn(stop_on(terminate, interrupt, node.inbox.clone()));
    drop(entered);
    node.run()
}

/// Tells the node to stop when a signal arrives.
async fn stop_on(mut terminate: Signal, mut interrupt: Signal, inbox: Inbox) {
    tokio::select! {
        _ = terminate.recv() => tracing::info!("stopping: SIGTERM"),
        _ = interrupt.recv() => tracing::info!("stopping: SIGINT"),
    }
    inbox.put(NodeEvent::Stop);
}

/// A running node. Dropping it stops it.
#[derive(Debug)]
pub struct Node {
    client_address: SocketAddr,
    inbox: Inbox,
    thread: Option<JoinHandle<Result<(), NodeError>>>,
}

impl Node {
    /// Recovers the node's state and starts its threads.
    pub fn start(args: Args) -> Result<Self, NodeError> {
        let node = PreparedNode::new(args, new_runtime()?)?;
        let client_address = node.client_address;
        let inbox = node.inbox.clone();
        let thread = spawn("node", move || node.run())?;
        Ok(Self { client_address, inbox, thread: Some(thread) })
    }

    /// Where clients turn to.
    pub fn client_address(&self) -> SocketAddr {
        self.client_address
    }

    /// Stops the node in order: no new requests, writes under way finished, directory free.
    pub fn stop(mut self) -> Result<(), NodeError> {
        self.shut_down()
    }

    fn shut_down(&mut self) -> Result<(), NodeError> {
        // A held thread could not finish what it does.
        failpoints::registry().disarm(None);
        // A driver that has stopped does not listen any more.
        self.inbox.put(NodeEvent::Stop);
        match self.thread.take().map(JoinHandle::join) {
            None => Ok(()),
            Some(Ok(result)) => result,
            Some(Err(_)) => Err(NodeError::Stopped("the node's thread panicked; this is a bug".into())),
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Err(error) = self.shut_down() {
            tracing::error!("{error}");
        }
    }
}

/// A node that has recovered its state and listens, and whose tasks wait for a thread to run in.
struct PreparedNode {
    runtime: Runtime,
    client_address: SocketAddr,
    inbox: Inbox,
    arrivals: Arrivals,
    driver: Driver,
    /// The threads that write files.
    disk: [JoinHandle<()>; 2],
    writer_ended: oneshot::Receiver<()>,
    /// Ends with the node.
    _control: Option<ControlThread>,
}

impl PreparedNode {
    fn new(args: Args, runtime: Runtime) -> Result<Self, NodeError> {
        let began = Instant::now();
        let cluster = ClusterArgs::new(&args)?;
        let rules = rules(&args)?;
        arm(&args, PointAction::Crash);
        // Before anything can be refused: an empty trace is that of a node that never took part.
        let trace = match &args.trace {
            None => None,
            Some(path) => {
                let opened = TraceFile::open(path, args.id);
                Some(Arc::new(opened.map_err(io_error(format!("open the trace {}", path.display())))?))
            }
        };
        let first_start = if args.bootstrap { FirstStart::Announced } else { FirstStart::NotAnnounced };
        let identity = Identity::new(args.id, &cluster.identity);
        let mut data_dir = DataDir::open_under(&rules, &args.data_dir, &identity, first_start)?;
        let known_peers = KnownPeers::open(&rules, data_dir.known_peers())?;
        let (mut wal, recovered) = Wal::open_under(&rules, &data_dir.wal(), Sizes::default())?;
        let snapshots = Directory::open(&data_dir.snapshots(), &rules)?;
        let (snapshot, store) = snapshots.load_newest()?.unzip();
        let last = snapshot.as_ref().map(|snapshot| snapshot.id.last.index);
        if let Some(missing) = what_is_missing(last, &recovered, past_log(&rules, &data_dir)) {
            let remedy = "restore the directory from a copy, or remove the node from the cluster and add a new member \
                          under another id";
            return Err(NodeError::Arguments(format!("{}: {missing}; {remedy}", args.data_dir.display())));
        }
        let worker = snapshot::Worker::new(snapshots, snapshot.as_ref())?;
        let boot = wal.begin_boot()?;
        data_dir.log_was_begun()?;
        log_recovery(args.id, boot, &recovered);
        let epoch = Instant::now();
        let config = Config {
            id: args.id,
            members: cluster.first_members(&args),
            rules: rules.clone(),
            hard_state: recovered.hard_state,
            snapshot,
            log: recovered.entries,
            commit: recovered.commit,
            standing: data_dir.standing(),
            chunk_bytes: CHUNK_BYTES,
            apply_max: APPLY_MAX,
            // No two starts draw the same, also under a fixed seed: what was meant for an earlier one must not fit.
            seed: args.seed.unwrap_or_else(drawn_seed).wrapping_add(boot),
        };
        let mut raft = Raft::new(config, micros_since(epoch)).map_err(NodeError::Arguments)?;
        match &trace {
            Some(trace) => trace.write(&[raft.boot_event(boot)]).map_err(io_error("write the trace"))?,
            None => raft.trace_in(Detail::NoEntries),
        }
        let machine =
            recovered_machine(&rules, &raft, store, &data_dir.state()).map_err(NodeError::Arguments)?;
        let parts =
            Parts { raft, machine, worker, epoch, boot, rules, wal, data_dir, known_peers, trace, cluster };
        let node = Self::assemble(&args, parts, runtime)?;
        tracing::info!("{} serves clients at {} after {:?}", args.id, node.client_address, began.elapsed());
        Ok(node)
    }

    /// Opens the ports and starts the writer's thread.
    fn assemble(args: &Args, mut parts: Parts, runtime: Runtime) -> Result<Self, NodeError> {
        let peers_config = parts.peers_config(args);
        let listen = |port| {
            let address = SocketAddr::new(args.bind.unwrap_or(parts.cluster.own.ip()), port);
            TcpListener::bind(address).map_err(io_error(format!("listen on {address}")))
        };
        let client_listener = listen(args.client_port)?;
        let peer_listener = listen(args.peer_port)?;
        let client_address = client_listener.local_addr().map_err(io_error("look at the client port"))?;
        // Tasks that are spawned here begin to run when the runtime runs.
        let entered = runtime.enter();
        let (inbox, arrivals) = Inbox::new();
        let (jobs, jobs_received) = channel::<WriteJob>();

        let to_driver = inbox.clone();
        let deliver = Arc::new(move |from, message| to_driver.put(NodeEvent::Peer(from, message)));
        let peers =
            Peers::spawn(peers_config, peer_listener, deliver).map_err(io_error("talk to the peers"))?;
        let first = parts.cluster.members.iter().map(|(&id, address)| (id, address.ip()));
        let addresses = AddressBook::new(args.client_port, first);
        let http_config = HttpConfig {
            foreign_status: None,
            addresses: addresses.clone(),
            boot: parts.boot,
            body_max: BODY_MAX.max(parts.raft.max_entry_bytes()),
            read_mode: rule_text(&parts.rules, "read_mode"),
            rules: parts.rules.clone(),
            request_timeout: Duration::from_millis(args.request_timeout_ms),
            limits: http::HttpTimeouts::default(),
            control: if args.control { ControlAccess::On } else { ControlAccess::Off },
            gate: peers.gate(),
        };
        http::spawn(http_config.clone(), client_listener, inbox.clone())
            .map_err(io_error("serve clients"))?;
        drop(entered);
        let control = match args.control {
            true => Some(ControlThread::start(http_config, listen(args.control_port)?, inbox.clone())?),
            false => None,
        };
        // Only now there is somebody who could release it.
        arm(args, PointAction::Hold);

        let data_dir = Arc::new(parts.data_dir);
        let (snapshots, work) = channel();
        let snapshotter = run_snapshots(parts.worker, work, inbox.clone(), data_dir.clone())?;
        let writer = WalWriter::new(parts.wal, parts.rules.clone(), parts.trace.clone());
        let (writer, writer_ended) = run_writer(writer, jobs_received, inbox.clone(), data_dir)?;
        let outputs = Outputs {
            jobs,
            snapshots,
            outbox: peers.outbox(),
            peer_port: args.peer_port,
            addresses,
            backlog: peers.backlog(),
            trace: parts.trace,
        };
        let timeout = Duration::from_millis(args.request_timeout_ms);
        let driver = Driver::new(parts.raft, parts.machine, parts.epoch, timeout, outputs);
        Ok(Self {
            runtime,
            client_address,
            inbox,
            arrivals,
            driver,
            disk: [writer, snapshotter],
            writer_ended,
            _control: control,
        })
    }

    /// Runs the node in this thread until it stops.
    fn run(self) -> Result<(), NodeError> {
        let result = self.runtime.block_on(drive(self.driver, self.arrivals, self.writer_ended));
        let ended = self.disk.map(JoinHandle::join);
        match result {
            Err(reason) => Err(NodeError::Stopped(reason)),
            Ok(()) if ended.iter().any(Result::is_err) => {
                Err(NodeError::Stopped("a thread that writes files panicked; this is a bug".into()))
            }
            Ok(()) => Ok(()),
        }
    }
}

/// The life of a node: its driver, and then the writes that are still under way, while HTTP answers that the node stops.
async fn drive(
    driver: Driver,
    arrivals: Arrivals,
    writer_ended: oneshot::Receiver<()>,
) -> Result<(), String> {
    // A task, because tokio runs tasks in the order in which they became ready: after the sockets that woke it.
    let result = tokio::spawn(driver.run(arrivals)).await;
    // The driver's end has closed the writer's queue, so the writer ends when the queue is empty. A dropped sender means that
    // it has panicked, which the caller that joins its thread will see.
    let _ = writer_ended.await;
    result.unwrap_or_else(|error| Err(format!("the driver panicked; this is a bug: {error}")))
}

/// The state machine with what the snapshot of `raft` holds, or its own files.
fn recovered_machine(
    rules: &Rules,
    raft: &Raft,
    store: Option<Store>,
    directory: &Path,
) -> Result<Machine, String> {
    let index = raft.status().snapshot_index;
    let store = store.unwrap_or_else(|| Store::new(rules));
    // Correct rule: the log and the snapshot are all that a state machine needs; it may forget everything else, and is
    // driven again from there (section 5.3 of the paper; figure 2 counts lastApplied among the volatile state). One that keeps
    // its state has to know which entries that contains: see the rule about the applied index.
    match rules.storage.state_machine {
        StateMachine::Volatile => {
            let mut machine = Machine::new(rules);
            machine.restore(index, store)?;
            Ok(machine)
        }
        StateMachine::Persistent => Machine::kept(rules, directory, index, store),
    }
}

struct Parts {
    raft: Raft,
    machine: Machine,
    worker: snapshot::Worker,
    epoch: Instant,
    boot: u64,
    rules: Rules,
    wal: Wal,
    data_dir: DataDir,
    known_peers: KnownPeers,
    trace: Option<Arc<TraceFile>>,
    cluster: ClusterArgs,
}

impl Parts {
    /// Takes the known peers out.
    fn peers_config(&mut self, args: &Args) -> PeersConfig {
        let others = peer_addresses(&args.members, args.id, args.peer_port);
        let queue_limit = match self.raft.flow_control() {
            Toggle::On => QueueLimit::Bounded,
            Toggle::Off => QueueLimit::Endless,
        };
        let cluster = self.cluster.identity.clone();
        let incarnation = Incarnation {
            directory: self.data_dir.directory().to_owned(),
            boot: self.boot,
            start: drawn_seed(),
            standing: self.data_dir.standing(),
        };
        PeersConfig {
            id: args.id,
            at: SocketAddr::new(self.cluster.own.ip(), args.peer_port),
            cluster,
            others,
            queue_limit,
            incarnation,
            known_peers: std::mem::take(&mut self.known_peers),
            rules: self.rules.clone(),
        }
    }
}

/// Whether a node has had a log before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PastLog {
    /// The node had a log, and only an operator or a broken disk can have removed it.
    Certain,
    /// The node may never have had a log, or a power failure may have removed it.
    Unknown,
}

fn past_log(rules: &Rules, data_dir: &DataDir) -> PastLog {
    // Where names are not synced, a power failure takes a whole log: that is the experiment.
    if data_dir.has_log() && syncs_names(rules) { PastLog::Certain } else { PastLog::Unknown }
}

/// Says what is missing if the log and the snapshot do not fit together. `snapshot` is the snapshot's last
/// index.
fn what_is_missing(snapshot: Option<u64>, recovered: &Recovered, past: PastLog) -> Option<&'static str> {
    let begins = recovered.first_index();
    match snapshot {
        // Every start counts itself in the log.
        None if recovered.boot == 0 && past == PastLog::Certain => {
            Some("the log was removed, and with it the term and the vote")
        }
        None if begins.is_none_or(|first| first > 1) => {
            Some("the front of the log was removed behind a snapshot, and there is no snapshot any more")
        }
        Some(last) if begins.is_some_and(|first| first > last + 1) => {
            Some("the log goes on behind a newer snapshot than the one that is there")
        }
        // Every start counts itself in the log before there can be a snapshot.
        Some(_) if recovered.boot == 0 => {
            Some("there is a snapshot and no log: the log was removed, and with it the term and the vote")
        }
        _ => None,
    }
}

fn log_recovery(id: NodeId, boot: u64, recovered: &Recovered) {
    if let Some(torn) = &recovered.torn {
        tracing::warn!(
            "{id}: removed a torn write of {} bytes at byte {} of {}",
            torn.bytes,
            torn.offset,
            torn.path.display()
        );
    }
    let last = recovered.entries.last().map_or((0, 0), |entry| (entry.index, entry.term));
    tracing::info!(
        "{id}: start {boot}, term {}, vote {}, last entry {} of term {}",
        recovered.hard_state.term,
        recovered.hard_state.voted_for.map_or("none".into(), |node| node.to_string()),
        last.0,
        last.1
    );
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::log::{Entry, Payload, Position};

    #[test]
    fn a_log_that_goes_on_behind_a_lost_snapshot_is_refused() {
        let entry = |index| Entry { index, term: 1, payload: Payload::Noop };
        let base = |index| Some(Position { index, term: 1 });
        let log = |base, entries| Recovered { base, entries, boot: 1, ..Recovered::default() };
        for (snapshot, recovered, fits) in [
            (None, log(base(0), Vec::new()), true),
            (None, log(base(0), vec![entry(1)]), true),
            (Some(100), log(base(100), Vec::new()), true),
            (Some(100), log(None, vec![entry(90), entry(91)]), true),
            // A follower took the snapshot up to 100, and nothing came after it.
            (None, log(base(100), Vec::new()), false),
            (Some(50), log(base(100), Vec::new()), false),
            (None, log(None, vec![entry(101)]), false),
            (None, log(None, Vec::new()), false),
            (Some(100), Recovered::default(), false),
        ] {
            let missing = what_is_missing(snapshot, &recovered, PastLog::Certain);
            assert_eq!(missing.is_none(), fits, "{snapshot:?} {recovered:?}");
        }
        let blank = Recovered { base: base(0), ..Recovered::default() };
        assert!(what_is_missing(None, &blank, PastLog::Certain).is_some(), "it was started before");
        assert!(what_is_missing(None, &blank, PastLog::Unknown).is_none());
    }
}
