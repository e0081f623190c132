//! What the harness needs to know about a store, beside how to start it and speak to it.
//!
//! Invariant: every store supplies these facts, whether it is written in Rust or described by a file. Outside this crate, no verdict
//! depends on which of the two it is, or on what it is called. A new need becomes a field here, with a default.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vocabulary::event::{EventKind, EventKinds};
use vocabulary::lease;

use crate::action::RestoreFacts;
use crate::application::{Holds, InvariantFacts, LoadFacts};
use crate::ids::NodeId;
use crate::isolation::SqlFacts;
use crate::obstacle::{self, Outlook};
use crate::order::OrderKind;
use crate::repair::RepairFacts;
use crate::roles::RoleFacts;
use crate::search::{HuntVariations, SearchProfile};
use crate::storage::{FileKind, MissingFiles, Storage};
use crate::version::Upgrade;

/// The facts about a store. A suite that needs more than the store can do is refused before anything starts.
#[derive(Clone, Debug, Default)]
pub struct StoreFacts {
    // The store as a whole.
    /// Whether the user can correct what raftcheck assumes about the store, so that a hint may name the keys of a store file.
    pub has_store_file: bool,
    /// Whether its programs must be installed or built apart from raftcheck before a question can use it.
    pub needs_installing: bool,
    /// Whether the latency and the recovery time of the store are unknown. The harness then uses longer
    /// timeouts.
    pub may_be_slow: bool,
    /// The Maelstrom workload that the store implements, if it is a Maelstrom program.
    pub exercise: Option<Exercise>,
    /// A sentence for the user, if the store has other names for its nodes than raftcheck.
    pub node_names: Option<String>,

    // Its clients.
    /// The functions of [`vocabulary::Op`] that its clients can perform, by name.
    pub ops: &'static [&'static str],
    /// Whether clients can read and write single values.
    pub has_registers: bool,
    /// Whether a client of one node can make other writes than plain ones.
    pub has_write_modes: bool,
    pub speaker: Speaker,
    /// The port for clients, if the user has named it and may be wrong.
    pub stated_port: Option<u16>,
    /// Whether a healthy follower is known to refuse calls and to name the leader.
    pub followers_redirect: bool,
    /// Whether the user has said which answers prove that a call had no effect.
    pub has_stated_refusals: bool,
    /// `None` unless raftcheck's own clients speak SQL to the store.
    pub sql: Option<SqlFacts>,
    pub limits: CallLimits,
    /// The functions whose calls have ids. The store promises to carry out a repeated call only once, and to answer it alike.
    pub request_ids: Vec<String>,

    // The user's application.
    pub load: Option<LoadFacts>,
    /// The invariants, and the conditions for steps.
    pub conditions: Vec<InvariantFacts>,

    // Its promises.
    pub keeps: Keeps,
    /// What reads promise under the settings in force, unless the store is only eventually consistent.
    pub consistency: Consistency,
    /// The isolation level that the store file states. [`Self::promised_isolation`] is the one that checks demand.
    pub isolation: Option<String>,
    /// For an eventually consistent store: the time after healing in which all nodes agree.
    pub converges_ns: Option<u64>,
    /// How long a replica of the healed cluster may lack a write, if that is stated.
    pub catch_up_ns: Option<u64>,
    /// How long the store needs to replace a leader that is cut off, if that is stated.
    pub failover_ns: Option<u64>,
    /// How long the store may take to acknowledge writes again, if that is stated.
    pub recovery: Option<Duration>,
    /// Whether the crash of any process of a node violates `nodes-stay-up`.
    pub crashes: Crashes,

    // What its nodes report.
    pub events: ToldEvents,
    /// Whether [`crate::system::System::observe`] reports roles, so that a fault can target `leader`.
    pub reports_leader: bool,
    /// How the user has said that a leader is recognised. If no node ever answers so, a run proves nothing.
    pub leader_question: Option<LeaderQuestion>,
    /// Whether a command, and not a request, tells that some node is ready.
    pub is_ready_a_command: bool,
    /// Whether the user has said how the nodes list their members, for [`crate::system::System::listed_members`].
    pub has_membership: bool,
    /// The moments that its logs and its status show, and the checks that they can decide, by name.
    pub reported_moments: Vec<&'static str>,
    pub reported_checks: Vec<&'static str>,

    // Its cluster, and how a node starts.
    /// The numbers of nodes that make sense, if they are stated. The first is the default.
    pub sizes: Vec<u16>,
    /// The roles of the nodes. Empty if the store declares nothing about their logs and actions.
    pub roles: Vec<RoleFacts>,
    /// Whether the role that holds the data was named, or could be inferred.
    pub states_data_role: bool,
    pub addressing: Addressing,
    /// Whether a node with an empty data directory has its own start command. After a crash during that
    /// start, it is unknown which command the restart needs.
    pub has_first_command: bool,
    /// Whether the user has said how a new cluster is prepared.
    pub has_prepare: bool,
    /// Whether `prepare` is a single request. After a crash, the store must then either serve or accept that request again.
    pub prepare_is_one_request: bool,
    /// Whether a node can be started with rules and failpoints of its own, and without the announcement of its first start.
    pub has_start_options: bool,
    /// Whether the rules are the only one of those options.
    pub starts_by_rules_only: bool,

    // What an operator can do.
    /// The orders that [`crate::system::System::order`] takes.
    pub orders: &'static [OrderKind],
    /// Whether its nodes report who the members are, and one that was removed may come back.
    pub takes_members_back: bool,
    /// Whether the store has a [`crate::system::System::repair`].
    pub has_repair: bool,
    pub repair: RepairFacts,
    pub upgrade: Upgrade,
    /// `None` unless it has the actions `backup` and `restore`.
    pub restore: Option<RestoreFacts>,

    // Its files.
    /// The files of the nodes that hold the data.
    pub storage: Storage,
    /// Whether [`crate::system::System::edit`] knows how to change the files of a stopped node.
    pub has_editor: bool,
    /// The patterns of the files that hold no data, such as backups. Each is an absolute path, or starts at `{data}`, `{shared}`,
    /// `$HOME` or the working directory.
    pub not_data: Vec<String>,
    /// The paths of the host that nodes and client programs may really change.
    pub writable: Vec<std::path::PathBuf>,
    /// The folders of the unpacked images.
    pub images: Vec<std::path::PathBuf>,
    /// The size of the simulated disk of each node, if that is stated.
    pub disk_bytes: Option<u64>,
    /// The size of each layer, if that is stated.
    pub layer_bytes: Option<u64>,
    /// The names of the invariants that are commands, and so read files in the layer of a node.
    pub invariant_commands: BTreeSet<String>,

    // Hunts.
    pub search: SearchProfile,
    pub hunt: HuntVariations,
}

/// What the reads of registers, lists, sets and counters promise.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consistency {
    #[default]
    Linearizable,
    /// A read shows every update that was acknowledged before it began. Reads may disagree on all other updates.
    ReadAfterWrite,
}

impl Consistency {
    pub const ALL: [Self; 2] = [Self::Linearizable, Self::ReadAfterWrite];

    /// The word in a store file, which is also the name of the check.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Linearizable => "linearizable",
            Self::ReadAfterWrite => "read-after-write",
        }
    }

    pub fn named(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|level| level.word() == word)
    }
}

/// How the nodes of a store find one another. That decides whether a node may come back with another address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Addressing {
    /// The nodes are given the addresses of their peers, or would not see that a name has a new address.
    #[default]
    Fixed,
    /// The nodes are given the host names of their peers, and their own address. They may only listen there,
    /// or may advertise it.
    NamesAndOwnAddress,
    /// The nodes are given host names only.
    Names,
}

impl StoreFacts {
    pub fn invariants(&self) -> impl Iterator<Item = &InvariantFacts> {
        self.conditions.iter().filter(|condition| condition.holds != Holds::Sometimes)
    }

    pub fn storage_of(&self, node: NodeId) -> &Storage {
        self.role_of(node).map_or(&self.storage, |role| &role.storage)
    }

    /// Why a [`crate::edit::FileEdit`] of this kind of file is impossible at every node.
    pub fn missing_for_edit(&self, kind: FileKind) -> Option<MissingFiles> {
        if self.has_editor { None } else { self.missing_everywhere(kind) }
    }

    /// Why no node is known to have files of this kind.
    pub fn missing_everywhere(&self, kind: FileKind) -> Option<MissingFiles> {
        if self.roles.iter().any(|role| role.storage.missing(kind).is_none()) {
            return None;
        }
        self.storage.missing(kind)
    }
}

/// The load that a slow store, or a slow client program, can take. `None`: no limit is stated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct CallLimits {
    /// The least time that a call gets.
    pub timeout_ns: Option<u64>,
    pub calls_per_hour: Option<u64>,
    pub clients: Option<usize>,
    /// The time that a client program gets to start.
    pub start_ns: Option<u64>,
    /// The size of the largest value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value_bytes: Option<u64>,
    /// The shortest TTL of a lease.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl_ns: Option<u64>,
    /// How long the store may keep a lease beyond twice its TTL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expiry_delay_ns: Option<u64>,
    /// By how much the store may round a TTL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl_resolution_ns: Option<u64>,
}

impl CallLimits {
    /// The shortest TTL that a lease gets. It is a whole number of seconds, of which rounding takes at most one half.
    pub fn lease_ttl_ns(self) -> u64 {
        let ttl_ns =
            self.ttl_ns.unwrap_or(lease::USUAL_TTL_NS).max(self.lease_resolution_ns().saturating_mul(2));
        let seconds = ttl_ns.div_ceil(lease::SECOND_NS);
        seconds.min(u32::MAX.into()) * lease::SECOND_NS
    }

    /// The result of [`Self::lease_ttl_ns`], or `None` if the store file says nothing about TTLs.
    pub fn stated_lease_ttl_ns(self) -> Option<u64> {
        self.ttl_ns.or(self.ttl_resolution_ns).map(|_| self.lease_ttl_ns())
    }

    pub fn lease_resolution_ns(self) -> u64 {
        self.ttl_resolution_ns.unwrap_or(lease::USUAL_RESOLUTION_NS)
    }

    pub fn lease_expiry_delay_ns(self) -> u64 {
        self.expiry_delay_ns.unwrap_or(lease::USUAL_EXPIRY_DELAY_NS)
    }

    /// The most calls in a second.
    pub fn rate(self) -> Option<f64> {
        self.calls_per_hour.map(|calls| calls as f64 / 3600.0)
    }
}

/// The kinds of events that a store reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ToldEvents {
    /// The nodes write every such event into their traces. Only from these can a check argue that an event is missing.
    pub traced: EventKinds,
    /// The harness sees these events as changes between two views of a node, so it may miss some.
    pub sampled: EventKinds,
    /// Lines of the logs, or growing numbers in the status, show some events of these kinds.
    pub reported: EventKinds,
}

impl ToldEvents {
    /// The kinds of events that the harness sees for every store.
    const OF_ANY: EventKinds = EventKinds::of(&[EventKind::Boot, EventKind::Exit, EventKind::Log]);

    /// The events of a store with such traces. If it reports its leader, its views show the changes of roles.
    pub fn new(traced: EventKinds, reports_leader: bool) -> Self {
        let sampled = if reports_leader { EventKinds::of(&[EventKind::Role]) } else { EventKinds::NONE };
        Self { traced, sampled, reported: EventKinds::NONE }
    }

    /// Whether the nodes write a trace.
    pub fn has_trace(self) -> bool {
        self.traced != EventKinds::NONE
    }

    /// The kinds that a fault or a step can wait for.
    pub fn visible(self) -> EventKinds {
        self.traced.and(self.sampled).and(Self::OF_ANY)
    }
}

/// The state that survives a kill.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Keeps {
    /// Everything that the node has acknowledged survives.
    #[default]
    Everything,
    /// Nothing survives, so the node restarts as a new node.
    Nothing,
}

/// A workload of Maelstrom.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Exercise {
    Echo,
    Broadcast,
    GSet,
    GCounter,
    PnCounter,
    LinKv,
    Kafka,
    TxnListAppend,
    TxnRwRegister,
    UniqueIds,
}

/// The question that finds out whether a node leads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaderQuestion {
    /// Whether each asking starts a process.
    pub is_command: bool,
    /// Where the answer should have the term; empty if it does not.
    pub term: String,
}

/// Who turns a call into requests, and the answers into its outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Speaker {
    /// A client that is written in Rust.
    #[default]
    BuiltIn,
    /// The requests of a store file.
    Requests,
    /// A client program.
    Program,
}

impl Speaker {
    /// The advice for an error that the store file or the client program is to blame for.
    pub fn advice(self, words: &str) -> Option<(Outlook, String)> {
        match self {
            Speaker::Requests => obstacle::of_answer(words),
            Speaker::Program => obstacle::of_program(words),
            Speaker::BuiltIn => None,
        }
    }
}

/// What fails a run, beside the exit of a node's first process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Crashes {
    /// The report of a sanitizer, and a process that the processor has stopped, as by SIGSEGV.
    #[default]
    Defects,
    Note,
    /// Also a process that has aborted.
    Violation,
}
