//! The records of a run directory. The recording process writes them, and the judge and the reports read them.
//!
//! Invariant: these types are a stored format (`docs/reference/compatibility.md`). A new field needs a default. Histories and traces have
//! their types in `checker`, and the ledger has its types in `nemesis`.

#![forbid(unsafe_code)]

pub mod application;
pub mod audit;
pub mod exits;
mod fault_span;
pub mod functions;
pub mod guests;
pub mod layout;
mod limitation;
pub mod loads;
pub mod log_tail;
mod older_releases;
pub mod plan;
mod recovery;
pub mod roster;
mod run_event;
pub mod saved_cluster;
pub mod stack;
pub mod withheld;
mod writes;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use checker::history::Op;
pub use cluster::cluster::{FilledDisk, InterruptibleNode, UnreachedData};
pub use cluster::control::NewMemberExits;
pub use cluster::host_disks::{LowDisk, mentions_space};
pub use cluster::points::{CrashEffect, PointName, Side, Stage, fits as point_fits, without_numbers};
pub use cluster::running_clock::Overload;
pub use cluster::usage::ResourceUsage;
pub use cluster::{crash_message, timed_log};
pub use events::Nanos;
pub use exits::ExitRecord;
use exits::NodeExit;
pub use fault_span::{CRASH_AT, FaultOutcome, FaultSpan, UndoneFault};
pub use limitation::Limitation;
use nemesis::target::Effect;
pub use recovery::{
    Absence, Intervention, NodeRepairRecord, NodeRestart, NodeReturn, Outage, OutageEnd, ServingCount,
    Silence, SilentNode,
};
pub use run_event::{CallCounts, Phase, RunEvent};
use serde::{Deserialize, Serialize};
pub use stores::repair::RepairCause;
use stores::system::NodeId;
pub use writes::WritesRecord;

/// The file of [`MemorySample`]s.
pub const MEMORY: &str = "memory.jsonl";

/// The file of [`TrafficSample`]s.
pub const TRAFFIC: &str = "traffic.jsonl";

/// The file of [`events::reported::Report`]s.
pub const REPORTS: &str = "events.jsonl";

/// The key of the writes that final reads may need. No workload and no step should use it.
pub const FINAL_WRITES: &str = "between-final-reads";

/// The first process of the steps' own clients, if a workload runs beside them.
pub const STEP_PROCESSES_FROM: u64 = 1_000_000_000;
/// The processes of guests, apart from those of clients and steps.
pub const GUEST_PROCESSES: std::ops::Range<u64> = 2_000_000..FOLLOW_UP_PROCESSES_FROM;
/// The processes of the calls that follow a hold are numbered from here.
pub const FOLLOW_UP_PROCESSES_FROM: u64 = 500_000_000;

/// The harness's record of a run beside the history: `run.json`. Read it with [`layout::RunDir::record`], which converts older formats.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RunRecord {
    /// The format of this file.
    pub format: u32,
    pub end: EndRecord,
    /// Completed calls.
    pub calls: CallCounts,
    /// When each phase began, in nanoseconds since the start of the run, and how many events the history held then.
    pub phases: Vec<PhaseRecord>,
    /// The most memory that the recording process held, in bytes.
    pub peak_memory_bytes: u64,
    /// The processor time of the recording process without the nodes, in nanoseconds. Older runs have 0.
    #[serde(default)]
    pub processor_ns: Nanos,
    /// All exits of nodes, in the order of their times.
    #[serde(default)]
    pub exits: Vec<NodeExit>,
    /// The nodes whose stored data a fault has damaged.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub damaged: Vec<NodeId>,
    /// The members that a fault had to start more than once after adding them.
    #[serde(default)]
    pub exits_of_new_members: Vec<NewMemberExits>,
    /// When a stop with SIGTERM first turned into a kill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_kill_after_sigterm: Option<Nanos>,
    /// From healing to the first acknowledged write, in nanoseconds; `None` if there was none.
    pub recovered_after: Option<u64>,
    /// The error of the last read, if the healed cluster took writes but no longer answered any read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read_outage: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub interventions: Vec<Intervention>,
    /// The operator's steps for single nodes whose cause came while the clients worked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub node_repairs: Vec<NodeRepairRecord>,
    /// The versions that each node has run, in order. A node that the suite has no other version for is left out.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub versions: BTreeMap<NodeId, Vec<String>>,
    /// The steps `fill`, `burst` and `pause-writes` that have begun.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub writes: Vec<WritesRecord>,
    /// Whether an interruption has cut the final reads short. A node that was not asked may have the writes that they lack.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub are_final_reads_cut_short: bool,
    /// Why the scenario could not be played to its end, if so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missed: Option<StepFailure>,
    /// How often each moment happened during the faults, by name. Counted only if a fault waits for one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub moments: BTreeMap<String, u64>,
    /// How often a step of `faults` has waited for each moment in vain, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub missed_moments: BTreeMap<String, u64>,
    /// When and where the first moments happened that change the situation of a node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub moment_times: Vec<MomentRecord>,
    /// The nodes that began to lead, in order. `None` if the store does not report its leader, and in older runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leaders: Option<Vec<LeaderRecord>>,
    /// If no node ever led: what a node answered when it was asked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_answer: Option<String>,
    /// How often a node was started again. Older runs have `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarts: Option<u64>,
    /// What became of a cluster that did not recover in time, if that was examined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<Outage>,
    /// For a cluster that did not recover or come up: the mean delay of the harness's timers while it waited
    /// for that, in wall-clock time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timer_delay_ns: Option<Nanos>,
    /// The times in which the recording process ran neither its clients nor its faults.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub freezes: Vec<std::ops::Range<Nanos>>,
    /// The nodes that served nothing after the healing, although they should.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub silent: Vec<SilentNode>,
    /// The restarted nodes that did not count for a majority, and that are not known to be voters with data.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uncounted_nodes: Vec<NodeId>,
    /// The restarted nodes that refuse a write which other nodes take, and that have never acknowledged one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub read_only_nodes: Vec<NodeId>,
    /// `None` unless at least two nodes were seen to serve side by side before the first fault.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub serving_before_faults: Option<ServingCount>,
    /// The nodes that refused a read in the end, each with its answer, if the nodes that serve were not counted before the faults.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unexplained_refusals: Vec<(NodeId, String)>,
    /// What has happened to the members. Older runs have `None`, and only their `silent` says who was excused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub roster: Option<roster::Roster>,
    /// The nodes that were seen to come back.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub returns: Vec<NodeReturn>,
    /// The processes that died by a signal that the harness did not send, other than the first one of a node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deaths: Vec<DeathRecord>,
    /// The limits of raftcheck and of the host that the run has met. Of two with the same effect, the first gives the reason.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limitations: Vec<Limitation>,
    /// The places at which threads were stalled, each with the time of its first stall.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stalled_places: BTreeMap<String, Nanos>,
    /// The lines of the source at which that was, for each place that has debug information.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stalled_lines: BTreeMap<String, Vec<String>>,
    /// How many lines of the nodes' logs were compared with patterns.
    #[serde(default)]
    pub log_lines: u64,
    /// Whether the commit indexes moved after the healing, if that was examined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catch_up: Option<CatchUp>,
    /// The crash points that the nodes came to, if they were watched.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<PointRecord>,
    /// When the targets of each `crash-at` came to each point for the first three times.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_passes: Vec<(Nanos, String)>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub strikes: Vec<CrashPointHitRecord>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unformed: Option<Unformed>,
    /// Why the store is not to blame for a cluster that never came up after a fault in its first start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undecided_start: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guests: Option<guests::GuestRecord>,
    /// `None` unless the load or the invariants of the store file have taken part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub application: Option<application::ApplicationRecord>,
    /// `None` unless the clients retry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retries: Option<application::RetryCounts>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MomentRecord {
    pub moment: events::moment::Moment,
    pub node: NodeId,
    pub at: Nanos,
}

/// A cluster that never came up after a crash point was hit during its first start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unformed {
    /// The first node that was not ready, if there was one.
    pub node: Option<NodeId>,
    pub why: String,
}

/// How often the nodes came to a crash point in one stage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PointRecord {
    pub point: String,
    pub stage: Stage,
    pub passes: u64,
}

/// One hit of a crash point.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashPointHitRecord {
    pub at: Nanos,
    pub point: String,
    pub stage: Stage,
    pub nodes: Vec<NodeId>,
    pub how: CrashEffect,
    pub side: Side,
}

/// The time in which the nodes that lagged after the healing were watched.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CatchUp {
    pub from: Nanos,
    pub until: Nanos,
    /// How many nodes have reported their commit index.
    pub examined: u64,
    pub standing: Vec<StandingNode>,
    /// The members that were behind, and that the store listed as not voting. Some stores send those no entries.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub non_voters: Vec<NodeId>,
}

/// A node whose commit index did not move, while its group went on to `highest`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StandingNode {
    pub node: NodeId,
    pub index: u64,
    pub highest: u64,
}

impl RunRecord {
    /// The record of a complete run in which nothing happened.
    pub fn empty() -> Self {
        Self {
            format: crate::layout::RECORD_FORMAT,
            end: EndRecord::Complete,
            calls: CallCounts::default(),
            phases: Vec::new(),
            peak_memory_bytes: 0,
            processor_ns: 0,
            exits: Vec::new(),
            damaged: Vec::new(),
            exits_of_new_members: Vec::new(),
            first_kill_after_sigterm: None,
            first_passes: Vec::new(),
            recovered_after: None,
            read_outage: None,
            interventions: Vec::new(),
            writes: Vec::new(),
            are_final_reads_cut_short: false,
            missed: None,
            moments: BTreeMap::new(),
            missed_moments: BTreeMap::new(),
            moment_times: Vec::new(),
            leaders: None,
            leader_answer: None,
            restarts: None,
            outage: None,
            timer_delay_ns: None,
            freezes: Vec::new(),
            silent: Vec::new(),
            uncounted_nodes: Vec::new(),
            read_only_nodes: Vec::new(),
            serving_before_faults: None,
            unexplained_refusals: Vec::new(),
            roster: None,
            returns: Vec::new(),
            deaths: Vec::new(),
            limitations: Vec::new(),
            stalled_places: BTreeMap::new(),
            stalled_lines: BTreeMap::new(),
            log_lines: 0,
            catch_up: None,
            points: Vec::new(),
            strikes: Vec::new(),
            unformed: None,
            undecided_start: None,
            guests: None,
            application: None,
            retries: None,
            node_repairs: Vec::new(),
            versions: Default::default(),
        }
    }
}

/// A process of a node that died by a signal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeathRecord {
    pub node: NodeId,
    pub at: Nanos,
    pub program: String,
    /// The name of the signal: "SIGSEGV".
    pub signal: String,
    /// Whether the signal is that of a crash, and not one with which a store stops its own processes.
    pub is_crash: bool,
    /// Whether a fault of the node's disk or limits may have caused it.
    pub is_excused: bool,
}

/// A node that began to say that it leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaderRecord {
    pub node: NodeId,
    /// When that was first seen.
    pub at: Nanos,
}

/// The facts at the start of a run: `started.json`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Started {
    /// `CLOCK_MONOTONIC_RAW` of the host at time 0 of the run, in nanoseconds: maps trace times to run times.
    pub clock_origin: u64,
    /// Time 0 of the run, in nanoseconds since 1970.
    pub unix_ns: u64,
}

/// How a run ended, as recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EndRecord {
    /// Every phase was carried out.
    Complete,
    /// The user cut it short.
    Interrupted,
    /// The harness failed.
    Failed,
    /// The scenario could not be played to its end.
    Missed,
}

/// The start of a phase.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PhaseRecord {
    pub phase: Phase,
    /// When, in nanoseconds since the start of the run.
    pub at: u64,
    /// The number of history events before it.
    pub events: usize,
}

/// One line of `faults.jsonl`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FaultLine {
    /// When it was recorded, in nanoseconds since the start of the run.
    pub t: Nanos,
    /// The number of the fault in the plan.
    pub id: u64,
    /// The name of the fault's kind.
    pub fault: String,
    /// The target of the fault.
    pub what: String,
    /// The target without the words that only repeat the kind: "n2" for a `pause` of "n2 paused". The reader adds it where a file lacks it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    #[serde(flatten)]
    pub event: FaultEvent,
}

impl FaultLine {
    /// The target in the words that follow the kind of the fault.
    pub(crate) fn bare_target(&self) -> &str {
        self.target.as_ref().unwrap_or(&self.what)
    }

    /// One line for people.
    pub fn text(&self) -> String {
        let head = format!("{} {}", self.fault, self.bare_target());
        match &self.event {
            FaultEvent::Installed { proof, .. } => format!("{head}: installed, {proof}"),
            FaultEvent::Skipped { why } => format!("{}: skipped, {why}", self.fault),
            FaultEvent::Indeterminate { why } => format!("{head}: indeterminate, {why}"),
            FaultEvent::Undone { how, effect: Effect::Seen(seen) } => {
                format!("{head}: undone, {how}; {seen}")
            }
            FaultEvent::Undone { how, effect: Effect::None(none) } => {
                format!("{head}: undone, {how}; it had no effect: {none}")
            }
            FaultEvent::Stuck { why } => format!("{head}: could not be undone, {why}"),
        }
    }
}

/// An event in the life of a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
pub enum FaultEvent {
    /// The fault is in force.
    Installed {
        /// When it was asked for.
        requested: Nanos,
        /// From when on it had its effect.
        effective: Nanos,
        proof: String,
    },
    /// Nothing was done.
    Skipped { why: String },
    /// The fault may be partly in force.
    Indeterminate { why: String },
    /// The fault is over.
    Undone {
        how: String,
        /// Whether the fault did anything while it lasted.
        effect: Effect,
    },
    /// The fault could not be undone.
    Stuck { why: String },
}

/// One line of a scenario's step log, `steps.jsonl`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepRecord {
    /// When the step began, in nanoseconds since the start of the run.
    pub from: Nanos,
    /// When it was done.
    pub t: Nanos,
    /// The line of the suite file.
    pub line: usize,
    /// The step in short.
    pub step: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The purpose of the step, in the words of the author.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    pub seen: String,
    pub came: StepStatus,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub action: Option<StepAction>,
}

/// What a step does to the cluster. Unlike a fault, that is not in `faults.jsonl`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepAction {
    /// The step edits the files of stopped nodes.
    Edit,
    /// The step gives the store an order, such as the removal of a member.
    Order,
    /// The step starts nodes.
    Start,
}

impl StepRecord {
    /// The key of the step in its suite, such as `kill`.
    pub fn verb(&self) -> &str {
        self.step.split(':').next().unwrap_or_default()
    }

    /// Whether it only steers its scenario, or waits. Such a step does nothing to the cluster.
    pub fn is_control_flow(&self) -> bool {
        ["assert", "call", "for-each", "if", "let", "parallel", "repeat", "wait"].contains(&self.verb())
    }

    /// Whether it is a call of a client.
    pub fn is_call(&self) -> bool {
        ["put", "get", "delete", "cas", "append", "add", "members", "lock", "unlock", "grant-lease"]
            .contains(&self.verb())
    }

    /// One line for people.
    pub fn text(&self) -> String {
        let seen = if self.seen.is_empty() { String::new() } else { format!(": {}", self.seen) };
        match self.came {
            StepStatus::Done => format!("{}{seen}", self.step),
            StepStatus::Otherwise => format!("{} did not come about{seen}", self.step),
            StepStatus::Missed => format!("{} was missed{seen}", self.step),
        }
    }
}

/// The result of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepStatus {
    /// The step succeeded.
    Done,
    /// The step was missed, and the scenario continues elsewhere.
    Otherwise,
    /// The step was missed, and the scenario stops.
    Missed,
}

/// Why a scenario could not be played to its end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepFailure {
    /// The line of the suite file.
    pub line: usize,
    /// The step in short.
    pub step: String,
    /// The awaited state, and the actual one.
    pub why: String,
    /// The last view of every node.
    pub views: Vec<String>,
}

/// The memory of the nodes at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemorySample {
    /// When, in nanoseconds since the start of the run.
    pub t: Nanos,
    /// The resident set of each node that had a process, in bytes.
    pub resident: BTreeMap<String, u64>,
    /// The descriptors, threads and allocated memory of those nodes. Not every sample has them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub usage: BTreeMap<String, ResourceUsage>,
}

/// The frames between the nodes since the sample before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrafficSample {
    pub t: Nanos,
    /// A link without a frame is not among them.
    pub links: Vec<LinkTraffic>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkTraffic {
    pub from: NodeId,
    pub to: NodeId,
    pub passed: u64,
    pub dropped: u64,
}

/// Whether a call is one of the writes between final reads: these say nothing about how soon a healed cluster takes writes.
pub fn is_between_final_reads(op: &Op) -> bool {
    !op.is_read() && &*op.key().0 == FINAL_WRITES
}

/// Where nodes write their traces in a run directory.
pub fn trace_file(node_dir: &Path) -> PathBuf {
    node_dir.join("trace.jsonl")
}
