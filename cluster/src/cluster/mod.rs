//! A running cluster: hosts, network and node processes.
//!
//! Invariant: a host has at most one process, and every process that exits is reported once, with the signal that was sent
//! to stop it, if any. Dropping a cluster removes all of it. Deliberately knows nothing of what its nodes do: every detail
//! of a store is behind [`System`].

mod commands;
mod control;
mod copies;
mod crash_points;
mod damage;
mod deaths;
mod disk_blame;
mod edits;
mod eintr_log;
mod files;
mod functions;
mod host_room;
mod interruptions;
mod layers;
mod lines;
mod log_files;
mod log_keeper;
mod node;
mod node_repairs;
mod pace;
mod reach;
mod ready;
mod stalls;
mod starting;
mod stopping;
mod uncovered;
mod unshared;
mod writable;

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use nix::mount::{MntFlags, umount2};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use stores::error::ControlError;
use stores::node_directory::DataLocation;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::clock::{NodeClock, RawClock};
use crate::control::NewMemberExits;
use crate::disk::{Disk, DiskFault, FaultyStorage, Metadata};
use crate::host_disks::HostDisks;
use crate::hosts::Hosts;
use crate::layer::Layer;
use crate::limits::Limits;
use crate::network::{Network, NetworkKind};
use crate::open_files;
use crate::points::CrashPointRegistry;
use crate::process::children;
pub use crate::process_state::Answered;
use crate::process_state::NodeSignal;
use crate::procfs;
use crate::programs::Programs;
use crate::quota::Quotas;
use crate::spawn;
use crate::stalls::Stalling;
use crate::start::StartAs;
use crate::switch::SwitchErrors;
use crate::timed_log::LineKind;
use crate::usage::ResourceUsage;
use commands::CommandHosts;
pub use copies::link_folder;
pub use deaths::ProcessDeath;
use files::{Files, failed};
pub use functions::{WatchedCoverage, WatchedFunction};
pub use interruptions::InterruptibleNode;
pub use layers::{FilledLayer, LayerChange};
pub use lines::{Life, PrintedLine};
use log_keeper::LogKeeper;
use node::NodeHost;
pub use node_repairs::NodeRepair;
pub use pace::Pace;
pub use reach::{FilledDisk, UnreachedData};
pub use ready::StartWatcher;
use stores::client::Client;
use stores::system::{Direct, NodeId, NodeSpec, System, View};
use uncovered::Uncovered;
pub use unshared::UnsharedFile;
use writable::WritablePaths;

/// The medium under the data directories.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Medium {
    /// The disk that the run directory is on. The data is there after the run.
    #[default]
    Disk,
    /// Memory: a tmpfs per node that goes with the sandbox.
    Memory,
    /// A disk per node that can fail, see [`crate::disk`]. What is on it is written to the run directory at the end.
    Failing(FailingDisk),
    /// As [`Medium::Disk`], and the syncs of the nodes can wait and fail, see [`crate::disk::watched`].
    Watched,
}

/// How a disk that can fail is made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailingDisk {
    /// When names become durable.
    pub metadata: Metadata,
    /// Whether earlier states are remembered, so that it can be rolled back.
    pub past: DiskHistory,
    /// The part of a disk that can fail.
    pub part: DiskFaultScope,
}

impl FailingDisk {
    /// The kind of disk that this fault needs.
    #[must_use]
    pub fn for_trouble(fault: &DiskFault) -> Self {
        Self {
            part: if fault.is_of_syncs() { DiskFaultScope::Syncs } else { DiskFaultScope::All },
            ..Self::default()
        }
    }

    /// The storage that can produce these failures on this host. `Err` says why there is none and how to fix that. Call this
    /// inside the sandbox.
    pub fn medium(self) -> Result<Medium, String> {
        match (crate::disk::available(), self.part) {
            (Ok(()), _) => Ok(Medium::Failing(self)),
            (Err(_), DiskFaultScope::Syncs) => crate::disk::watched::trial().map(|_| Medium::Watched),
            (Err(why), DiskFaultScope::All) => Err(why),
        }
    }

    /// Combines the requirements of two faults into a disk that meets both.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let strict = [self.metadata, other.metadata].contains(&Metadata::Strict);
        let remembers = [self.past, other.past].contains(&DiskHistory::Remembered);
        Self {
            metadata: if strict { Metadata::Strict } else { Metadata::Journal },
            past: if remembers { DiskHistory::Remembered } else { DiskHistory::Forgotten },
            part: self.part.max(other.part),
        }
    }
}

/// Which operations of a disk can fail. More hosts support `Syncs`, because it does not need `/dev/fuse`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum DiskFaultScope {
    /// Syncs alone.
    Syncs,
    /// Anything.
    #[default]
    All,
}

/// Whether a disk remembers its earlier states.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum DiskHistory {
    #[default]
    Forgotten,
    /// The disk remembers its states of the last 30 s.
    Remembered,
}

/// Which clocks the nodes use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClockSource {
    /// All nodes use the clocks of the host.
    #[default]
    Host,
    /// Each node has its own clocks, which [`crate::control::ClusterControl::set_clock`] changes. Its
    /// processes then run under a tracer.
    PerNode,
}

pub struct ClusterOptions {
    pub system: Arc<dyn System>,
    pub nodes: u16,
    /// The number of spare hosts, on which nothing runs at first. Their ids follow those of the nodes. A node
    /// on a spare host is not a member until the cluster adds it.
    pub spares: u16,
    /// Rules of single nodes, from their first start on, after those of the system.
    pub rules: Vec<(NodeId, Vec<(String, String)>)>,
    /// Other builds of the store, and which nodes run them.
    pub programs: Programs,
    pub network: NetworkKind,
    /// The directory of the run. `nodes/` is made in it.
    pub run_dir: PathBuf,
    /// The medium under the data directories.
    pub medium: Medium,
    /// Which clocks the nodes use.
    pub clocks: ClockSource,
    /// The seed that the nodes' own seeds are derived from.
    pub seed: u64,
    /// How long the nodes may take until all of them answer.
    pub ready_timeout: Duration,
}

/// Why there is no cluster.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The hosts, their network or a directory could not be made.
    #[error("cannot prepare the cluster: {0}: {1}")]
    Prepare(String, #[source] std::io::Error),
    /// A node's program could not be started.
    #[error("cannot start {0} ({1}): {2}")]
    Spawn(NodeId, String, #[source] std::io::Error),
    /// A node ended instead of answering.
    #[error("{0} exited ({1}) before it answered\n{2}")]
    Exited(NodeId, ExitStatus, String),
    /// A node did not answer in time.
    #[error("{0} did not answer within {1:?}\n{2}")]
    Silent(NodeId, Duration, String),
    /// All nodes answer, and the cluster is not usable.
    #[error("{0}")]
    Unprepared(String),
}

/// A node's process has exited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeExited {
    pub node: NodeId,
    /// How its leader exited.
    pub status: ExitStatus,
    /// The last `Kill` or `Terminate` that this process was asked for; `None` if it ended without being asked. A SIGKILL of
    /// a node at a failpoint at which it was told to crash is a `Kill`.
    pub asked: Option<NodeSignal>,
    /// Whether a kill cut its graceful shutdown short.
    pub was_killed_after_sigterm: bool,
    /// Whether it had answered before.
    pub answered: Answered,
    /// How many errors its disk gave it, because a fault wanted so; 0 if that was over long before.
    pub disk_errors: u64,
    /// The limits that it was under.
    pub limits: Limits,
}

pub struct Cluster {
    system: Arc<dyn System>,
    // The order of these fields is the order in which they go.
    /// The tasks that look after all nodes.
    tasks: Vec<JoinHandle<()>>,
    logs: LogKeeper,
    nodes: Arc<[NodeHost]>,
    network: Network,
    hosts: Hosts,
    members: Vec<(NodeId, IpAddr)>,
    programs: Programs,
    /// The callback that is told each node whose call is held at a crash point.
    hold_reporter: std::sync::OnceLock<crash_points::HoldReporter>,
    node_repairs: parking_lot::Mutex<Vec<NodeRepair>>,
    /// The leaders of each role and shard, if a former leader needs an operator's step.
    successions:
        parking_lot::Mutex<std::collections::BTreeMap<node_repairs::Group, node_repairs::Succession>>,
    exits: Reporter,
    exits_of_new_members: parking_lot::Mutex<Vec<NewMemberExits>>,
    /// `None` if crash points are not watched.
    points: Option<Arc<CrashPointRegistry>>,
    /// Whether the changes of files are among those points.
    watches_files: bool,
    /// Whether the nodes have a store file, and the host lets the harness see their system calls.
    intercepts_calls: bool,
    watches_writes: AtomicBool,
    /// Whether the first start of the cluster is over.
    is_launched: AtomicBool,
    paused_so_far: parking_lot::Mutex<std::collections::BTreeSet<NodeId>>,
    host_disks: HostDisks,
    quotas: Quotas,
    writable: WritablePaths,
    shared_folder: PathBuf,
    clients_layer: Arc<Layer>,
    uncovered: Option<Uncovered>,
    armed_points: Mutex<Vec<crash_points::ArmedEntry>>,
    /// Every fault that has stalled threads, also those that are over.
    stallings: Mutex<Vec<Arc<Stalling>>>,
    this: Weak<Self>,
}

/// Whether the changes that nodes make to their files are followed. That costs a little for each write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CrashPoints {
    Unwatched,
    /// The files are not followed, but the entries of functions can be crash points.
    AtFunctions,
    Watched,
}

/// Where the exits of processes are reported, until the run itself stops them.
#[derive(Clone)]
struct Reporter {
    sender: mpsc::UnboundedSender<NodeExited>,
    stopping: Arc<AtomicBool>,
    /// How many processes were started.
    started: Arc<AtomicUsize>,
}

/// How long the kernel may take to show a state that a signal asked for. A thread that waits for a disk keeps it.
const SETTLE_LIMIT: Duration = Duration::from_secs(10);
/// How long a node may take to answer an order.
const ORDER_LIMIT: Duration = Duration::from_secs(2);

impl Cluster {
    /// Starts a cluster and waits until every node answers. Called inside the sandbox, within a tokio runtime.
    ///
    /// The receiver reports every later exit of a process, requested or not, except those through [`Self::stop_all`].
    pub async fn start(
        options: ClusterOptions,
    ) -> Result<(Arc<Self>, mpsc::UnboundedReceiver<NodeExited>), StartError> {
        Self::start_at(Pace::default(), options).await
    }

    /// Starts a cluster whose time goes at this pace. See [`Self::start`].
    pub async fn start_at(
        pace: Pace,
        options: ClusterOptions,
    ) -> Result<(Arc<Self>, mpsc::UnboundedReceiver<NodeExited>), StartError> {
        Self::start_watched(pace, options, None).await
    }

    /// Starts a cluster, and reports to the watcher why the start takes long. A hopeless start ends early. See [`Self::start`].
    pub async fn start_watched(
        pace: Pace,
        options: ClusterOptions,
        watcher: Option<StartWatcher<'_>>,
    ) -> Result<(Arc<Self>, mpsc::UnboundedReceiver<NodeExited>), StartError> {
        let (cluster, exits) = Self::build(pace, &options, CrashPoints::Unwatched)?;
        cluster.launch(options.ready_timeout, None, watcher).await?;
        Ok((cluster, exits))
    }

    /// Makes the hosts, and starts no node yet. See [`Self::start`].
    pub fn build(
        pace: Pace,
        options: &ClusterOptions,
        points: CrashPoints,
    ) -> Result<(Arc<Self>, mpsc::UnboundedReceiver<NodeExited>), StartError> {
        let (exits, exits_receiver) = mpsc::unbounded_channel();
        let mut cluster = Self::prepare(options, exits)?;
        cluster.points = (points != CrashPoints::Unwatched).then(CrashPointRegistry::new);
        cluster.watches_files = points == CrashPoints::Watched;
        if let Err(error) = pace.set_tcp_timers(&cluster.hosts) {
            tracing::warn!("TCP keeps its usual timers, so healed links come back late: {error}");
        }
        if pace.speed > 1 {
            let raw =
                if cluster.system.facts().events.has_trace() { RawClock::True } else { RawClock::Faster };
            NodeClock::speed_up(
                cluster.nodes.iter().filter_map(|node| node.machine.clock()),
                pace.speed,
                raw,
            );
        }
        if options.clocks == ClockSource::PerNode {
            let nodes = Arc::downgrade(&cluster.nodes);
            spawn::thread("uptime", move || refresh_uptimes(&nodes, pace.speed))
                .map_err(|error| StartError::Prepare("the clocks of the nodes".to_owned(), error))?;
        }
        let shared = Arc::new_cyclic(|this| {
            cluster.this = this.clone();
            cluster
        });
        Ok((shared, exits_receiver))
    }

    /// Starts the nodes of a cluster that was built, and waits until it is usable. With `files`, it is a copy of a prepared one.
    pub async fn launch(
        &self,
        timeout: Duration,
        files: Option<&Path>,
        watcher: Option<StartWatcher<'_>>,
    ) -> Result<(), StartError> {
        if let Some(folder) = files {
            let failed = |error| StartError::Prepare(format!("the copy of {}", folder.display()), error);
            self.load_files(folder).map_err(failed)?;
        }
        let deadline = Instant::now() + timeout;
        for (position, node) in self.initial().iter().enumerate() {
            if position > 0 {
                tokio::time::sleep(self.system.start_interval()).await;
            }
            self.spawn(node, &StartAs::default())?;
        }
        let has_step = |node: &NodeId| {
            self.system.facts().role_of(*node).is_some_and(|role| !role.node_repairs.is_empty())
        };
        for node in self.nodes.iter().map(NodeHost::host).filter(has_step) {
            spawn::task(node_repairs::attend(self.this.clone(), node, usize::from(files.is_none())));
        }
        let usable = self.become_usable(deadline, timeout, files.is_none(), watcher).await;
        self.is_launched.store(true, Ordering::SeqCst);
        self.initial().iter().for_each(NodeHost::note_serving);
        usable
    }

    fn prepare(
        options: &ClusterOptions,
        exits: mpsc::UnboundedSender<NodeExited>,
    ) -> Result<Self, StartError> {
        let count = options.nodes.saturating_add(options.spares);
        let (hosts, network) = Network::build(options.network, count, options.seed)
            .map_err(failed("the nodes' hosts and their network"))?;
        let all = hosts.members();
        let members = all[..usize::from(options.nodes).min(all.len())].to_vec();
        let files = Files::prepare(options, &members, &all)?;
        let host_disks = host_room::watch(&files).map_err(failed("watching the disks"))?;
        let Files { nodes, clients_layer, shared_folder, uncovered, quotas, writable, .. } = files;
        let intercepts_calls = nodes.iter().any(|node| node.location != DataLocation::DataDirectory)
            && !crate::tracer::is_switched_off()
            && crate::disk::watched::trial().is_ok();
        options.system.use_hosts(Arc::new(CommandHosts {
            nodes: Arc::downgrade(&nodes),
            clients: Arc::downgrade(&clients_layer),
            shared_folder: shared_folder.clone(),
            quotas: intercepts_calls.then(|| quotas.clone()),
        }));
        let children = signal(SignalKind::child()).map_err(failed("watching for ended processes"))?;
        let logs = LogKeeper::new(&nodes);
        let mut tasks =
            vec![spawn::task(reap_orphans(Arc::clone(&nodes), children)), spawn::task(logs.clone().keep())];
        let remembers =
            matches!(options.medium, Medium::Failing(FailingDisk { past: DiskHistory::Remembered, .. }));
        if remembers {
            tasks.push(spawn::task(remember_disks(Arc::clone(&nodes))));
        }
        let exits = Reporter { sender: exits, stopping: Arc::default(), started: Arc::default() };

        Ok(Self {
            system: Arc::clone(&options.system),
            tasks,
            exits_of_new_members: Default::default(),
            logs,
            nodes,
            network,
            hosts,
            members,
            programs: options.programs.clone(),
            hold_reporter: Default::default(),
            node_repairs: Default::default(),
            successions: Default::default(),
            exits,
            points: Default::default(),
            watches_files: false,
            intercepts_calls,
            watches_writes: AtomicBool::new(false),
            is_launched: AtomicBool::new(false),
            paused_so_far: Default::default(),
            host_disks,
            quotas,
            writable,
            shared_folder,
            clients_layer,
            uncovered,
            armed_points: Mutex::default(),
            stallings: Mutex::default(),
            this: Default::default(),
        })
    }

    /// All members of the initial cluster with their addresses.
    pub fn members(&self) -> &[(NodeId, IpAddr)] {
        &self.members
    }

    /// The current description of a node for its system.
    pub fn spec(&self, node: NodeId) -> Option<NodeSpec> {
        self.node(node).ok().map(|node| node.spec(&self.nodes))
    }

    pub fn system(&self) -> &Arc<dyn System> {
        &self.system
    }

    /// The versions that each node has run, in order. A node that can run only the store's own version is left out.
    pub fn versions_run(&self) -> Vec<(NodeId, Vec<String>)> {
        let with_choice = self.nodes.iter().filter(|node| !node.versions.is_empty() && node.starts() > 0);
        with_choice.map(|node| (node.host(), node.versions_run.lock().clone())).collect()
    }

    /// A client that turns to `home` first. It knows the spare hosts too: one of them may become the leader.
    pub fn connect(&self, home: NodeId, op_timeout: Duration) -> Arc<dyn Client> {
        self.system.connect(&self.hosts.members(), home, op_timeout)
    }

    /// A client that turns to this node alone, also to a spare one.
    pub fn connect_to(&self, node: NodeId, direct: Direct) -> Result<Arc<dyn Client>, ControlError> {
        self.system.connect_to(&self.node(node)?.spec(&self.nodes), direct)
    }

    /// Asks a node about itself over the control link.
    pub async fn observe(&self, node: NodeId, timeout: Duration) -> Option<View> {
        let asked = self.node(node).ok()?;
        let process = asked.running();
        let begun = Instant::now();
        let view = self.system.observe(&asked.spec(&self.nodes), timeout).await;
        match (process, &view) {
            (Some(process), Some(_)) => self.note_answer(asked, &process),
            (Some(process), None) => process.has_not_answered(begun),
            (None, _) => {}
        }
        view
    }

    /// When the running process of a node was last seen to be not yet ready.
    pub fn starting_until(&self, node: NodeId) -> Option<Instant> {
        self.node(node).ok()?.running()?.silent_until()
    }

    /// Whether what runs on this host, or ran there last, takes itself for another node.
    pub fn is_twin(&self, host: NodeId) -> bool {
        self.node(host).is_ok_and(|node| node.identity().twin.is_some())
    }

    /// The nodes that a fault, a step or a measurement has ever paused.
    pub fn paused_so_far(&self) -> Vec<NodeId> {
        self.paused_so_far.lock().iter().copied().collect()
    }

    /// The errors of the network so far; all zero in a sound run.
    pub fn troubles(&self) -> SwitchErrors {
        self.network.troubles()
    }

    /// How much memory the processes of each host hold, by the kernel's account. A host without one is not among them.
    pub fn resident_bytes(&self) -> Vec<(NodeId, u64)> {
        let processes = procfs::ids();
        let held = self.nodes.iter().filter_map(|node| {
            let process = node.running()?;
            let own = processes.iter().copied().filter(|id| process.contains(*id));
            let bytes: u64 = own.filter_map(procfs::resident_bytes).sum();
            (bytes > 0).then_some((node.host(), bytes))
        });
        held.collect()
    }

    /// The descriptors, threads and allocated memory of each host that has a process.
    pub fn resource_usage(&self) -> Vec<(NodeId, ResourceUsage)> {
        let of_node = |node: &NodeHost| {
            let process = node.running()?;
            Some((node.host(), ResourceUsage::of(process.id(), &process.members())?))
        };
        self.nodes.iter().filter_map(of_node).collect()
    }

    /// The processes that have died by a signal that the harness did not send, oldest first. The first process of a node is never
    /// among them: see [`NodeExited`]. Each host keeps the first hundred of each kind.
    pub fn process_deaths(&self) -> Vec<ProcessDeath> {
        let mut deaths: Vec<ProcessDeath> = self.nodes.iter().flat_map(|node| node.deaths.all()).collect();
        deaths.sort_by_key(|death| death.at);
        deaths
    }

    /// False if [`Self::process_deaths`] may lack some, because a process could not be traced.
    pub fn sees_all_deaths(&self) -> bool {
        self.system.is_one_process() || self.nodes.iter().all(NodeHost::was_always_traced)
    }

    /// Says which node has used a timer or a clock that does not follow its faster or moved clocks, and what to do. Such a run
    /// proves nothing about the store.
    pub fn unscaled_time(&self) -> Option<String> {
        self.nodes
            .iter()
            .find_map(|node| Some(format!("{} {}", node.host(), node.machine.clock()?.unscaled()?)))
    }

    /// The addresses at which the programs of a node listen.
    pub fn listens(&self, node: NodeId) -> Vec<SocketAddr> {
        let process = self.node(node).ok().and_then(NodeHost::running);
        process.map(|process| open_files::listens(process.id())).unwrap_or_default()
    }

    /// The last lines that a node printed.
    pub fn last_output(&self, node: NodeId) -> String {
        self.node(node).map(|node| node.last_output(None)).unwrap_or_default()
    }

    /// The one line that says best why a node has exited.
    pub fn exit_message(&self, node: NodeId) -> Option<String> {
        self.node(node).ok()?.exit_message(None)
    }

    /// The last log lines and the crash message of the node's process that exited last. The node may be running again.
    pub fn ending(&self, node: NodeId) -> (String, Option<String>) {
        let Ok(node) = self.node(node) else { return Default::default() };
        let life = Some(node.ended_life.load(Ordering::SeqCst));
        (node.last_output(life), node.exit_message(life))
    }

    /// Writes all frames between the hosts to this file from now on, but for those of the harness itself.
    pub fn capture(&self, path: &Path) -> std::io::Result<()> {
        self.network.capture(path)
    }

    /// The transmissions between nodes since the last call. The first call starts to note them.
    pub fn transmissions(&self) -> Result<Vec<crate::links::Transmission>, stores::error::ControlError> {
        self.network.transmissions()
    }

    /// Stops all nodes in order, and kills those that still exist after `grace`. None of it is reported.
    pub async fn stop_all(&self, grace: Duration) {
        self.exits.stopping.store(true, Ordering::SeqCst);
        self.disarm_all();
        for node in self.nodes.iter() {
            node.read_logs(false);
            node.mark(LineKind::Over, &[""]);
        }
        let running: Vec<_> = self.nodes.iter().filter_map(NodeHost::running).collect();
        for disk in self.nodes.iter().filter_map(|node| node.disk.as_ref()) {
            // Any can be made sound.
            let _ = disk.set_fault(DiskFault::default());
        }
        for node in self.nodes.iter() {
            // A throttled node would be late. What cannot be lifted ends with its process.
            let _ = node.limited.lift();
        }
        let deadline = Instant::now() + grace;
        self.ask_all_to_stop(grace).await;
        for process in &running {
            if !process.ends_within(deadline.saturating_duration_since(Instant::now()), Duration::ZERO).await
            {
                let _ = process.signal(NodeSignal::Kill);
            }
        }
        for process in &running {
            let _ = tokio::time::timeout(SETTLE_LIMIT, process.exited()).await;
        }
        for node in self.nodes.iter() {
            node.read_logs(false);
            node.output.flush();
            node.output.shorten();
            node.set_assertion_guard(None);
            node.written.note_down();
        }
        self.logs.shorten().await;
        if let Err(error) = self.network.flush_capture() {
            tracing::warn!("the last packets are missing in the capture: {error}");
        }
    }

    /// Unmounts the disks that can fail and writes what is on them to the nodes' data directories. The nodes must have
    /// been stopped; without such disks there is nothing to do.
    pub fn save_disks(&self) -> std::io::Result<()> {
        self.nodes.iter().filter_map(|node| node.disk.as_ref()).try_for_each(FaultyStorage::copy_out)?;
        self.uncovered.iter().for_each(Uncovered::remove);
        Ok(())
    }

    fn node(&self, node: NodeId) -> Result<&NodeHost, ControlError> {
        let position = usize::from(node.0).checked_sub(1);
        position
            .and_then(|position| self.nodes.get(position))
            .ok_or_else(|| ControlError::Unsupported(format!("there is no node {node}")))
    }

    /// The members that a fault had to start more than once after adding them.
    pub fn exits_of_new_members(&self) -> Vec<NewMemberExits> {
        self.exits_of_new_members.lock().clone()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.exits.stopping.store(true, Ordering::SeqCst);
        self.tasks.iter().for_each(JoinHandle::abort);
        for process in self.nodes.iter().filter_map(NodeHost::running) {
            let _ = process.signal(NodeSignal::Kill);
        }
        for disk in self.nodes.iter().filter_map(|node| node.disk.as_ref()) {
            // After a failed start, the log files in the working directory may be all that explains it.
            if self.uncovered.is_none() || disk.copy_out().is_err() {
                disk.unplug();
            }
        }
        for node in self.nodes.iter().filter(|node| node.data_in_memory.is_some()) {
            // The last process of the node may not be gone yet; a lazy unmount waits for it by itself.
            let _ = umount2(node.data_dir(), MntFlags::MNT_DETACH);
        }
    }
}

/// Pid 1 inherits every process whose parent ends before it.
async fn reap_orphans(nodes: Arc<[NodeHost]>, mut ended: tokio::signal::unix::Signal) {
    while ended.recv().await.is_some() {
        for zombie in children::zombies() {
            match nodes.iter().filter_map(NodeHost::running).find(|node| node.contains(zombie.id)) {
                Some(node) => node.reap_orphan(&zombie),
                None => children::reap_stray(&zombie),
            }
        }
    }
}

/// Keeps `/proc/uptime` of all nodes current, as long as they exist. That file shows hundredths of a second.
fn refresh_uptimes(nodes: &Weak<[NodeHost]>, speed: u32) {
    let interval = (procfs::TICK / 2 / speed.max(1)).max(Duration::from_millis(1));
    while let Some(nodes) = nodes.upgrade() {
        nodes.iter().for_each(|node| node.machine.refresh_uptime());
        drop(nodes);
        std::thread::sleep(interval);
    }
}

/// Keeps the earlier states of all disks.
async fn remember_disks(nodes: Arc<[NodeHost]>) {
    let mut interval = tokio::time::interval(Disk::remember_interval());
    loop {
        interval.tick().await;
        nodes.iter().filter_map(|node| node.disk.as_ref()).for_each(FaultyStorage::remember);
    }
}
