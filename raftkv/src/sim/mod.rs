//! A deterministic simulation of whole clusters in one thread.
//!
//! [`run`] plays one cluster from one seed: virtual time, a network that loses, repeats, reorders, delays and
//! partitions, disks that lose what was not synced when the power fails, become full and refuse to sync, clients that write and read. After
//! every step of a node all invariants are checked ([`invariants`]). The same seed, rules and shape give the
//! same run, event for event.
//! Deliberately without the WAL, the state machine and the sockets of the real node: this judges the core
//! alone.
//! Reference: the simulators of FoundationDB and TigerBeetle.

pub mod clock;
pub mod invariants;

mod clients;
pub(crate) mod disk;
mod drawn;
mod effects;
mod fault_patterns;
mod faults;
mod membership;
mod nemesis;
mod network;
mod overlap;
pub(crate) mod pool;
mod recovery;
mod snapshot;
mod trace;
mod world;

use std::fmt;

use crate::raft::rules::Rules;
pub use crate::raft::rules::UNSAFE_RULES;
pub use fault_patterns::FaultPattern;
pub use invariants::{Invariant, InvariantViolation};
pub use membership::MembershipPlan;

/// How a run ended.
#[derive(Clone, Debug)]
pub struct SimReport {
    /// The scenario that the seed gives before the run.
    pub shape: Scenario,
    /// Steps of nodes, each of one or more inputs.
    pub steps: u64,
    /// Leaders that were elected.
    pub elections: u64,
    /// Writes that were acknowledged.
    pub writes: u64,
    /// Reads that were answered.
    pub reads: u64,
    /// Crashes of nodes.
    pub crashes: u64,
    /// Snapshots that nodes took of their own state.
    pub snapshots: u64,
    /// Snapshots that replaced the state of a follower.
    pub installs: u64,
    /// Partitions and one-way cuts.
    pub cuts: u64,
    /// Handovers of leadership that were ordered and succeeded.
    pub transfers: u64,
    /// Changes of the members that were completed.
    pub changes: u64,
    /// The first invariant that did not hold.
    pub finding: Option<InvariantViolation>,
}

/// The scenario that the seed gives before the run.
#[derive(Clone, Debug, PartialEq)]
pub struct Scenario {
    /// Members of the cluster.
    pub nodes: u16,
    /// Messages lost, of 1000.
    pub loss_permille: u32,
    /// Messages repeated, of 1000.
    pub duplicate_permille: u32,
    /// Messages that take up to half a second, of 1000.
    pub straggler_permille: u32,
    /// The longest usual latency of a message, in microseconds.
    pub latency_us_max: u64,
    /// The longest usual write, in microseconds.
    pub fsync_us_max: u64,
    /// The mean time between faults, in milliseconds.
    pub fault_every_ms: u64,
    /// The mean time between operations of clients, in microseconds.
    pub operation_every_us: u64,
    /// How long faults go on, in milliseconds.
    pub faults_ms: u64,
    /// The rule `max_entries_per_append`, which breaks nothing and so is drawn.
    pub entries_per_append: usize,
    /// How many bytes of a snapshot a message carries.
    pub chunk_bytes: usize,
    /// How many entries a node applies in a step at most.
    pub apply_max: usize,
    /// For how long a node lets its inputs gather, in microseconds; 0: it takes each on its own.
    pub batch_us_max: u64,
    /// At which moments faults are injected.
    pub storm: FaultPattern,
    /// Whose disk is slow.
    pub slow_disk: Option<u16>,
    /// How late a repeated message may be, in microseconds; 0: as late as any other.
    pub echo_us_max: u64,
    /// How late entries and parts of snapshots may be, in microseconds; 0: as late as any other message.
    pub overtaken_us_max: u64,
    /// How late votes and requests for them may be, in microseconds; 0: as late as any other message.
    pub votes_us_max: u64,
    /// The nodes that may join, and how they join.
    pub coming: Option<MembershipPlan>,
    /// How fast each node's clocks run, in thousandths: apart by less than the correct rules assume.
    pub clocks_permille: Vec<u64>,
    /// Further rules that were drawn, because they break nothing.
    pub rules: Vec<(&'static str, &'static str)>,
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} nodes, loss {}‰, duplicates {}‰, stragglers {}‰, latency <= {} us, fsync <= {} us, a fault every {} ms, \
             an operation every {} us, {} ms of faults, {} entries in a message, \
             batches of <= {} us, {} bytes of a snapshot in a message, {} entries applied in a step, clocks at {:?}‰, {}",
            self.nodes,
            self.loss_permille,
            self.duplicate_permille,
            self.straggler_permille,
            self.latency_us_max,
            self.fsync_us_max,
            self.fault_every_ms,
            self.operation_every_us,
            self.faults_ms,
            self.entries_per_append,
            self.batch_us_max,
            self.chunk_bytes,
            self.apply_max,
            self.clocks_permille,
            self.storm
        )?;
        if let Some(slow) = self.slow_disk {
            write!(f, ", the disk of n{slow} is slow")?;
        }
        if let Some(coming) = &self.coming {
            write!(f, ", {coming}")?;
        }
        self.rules.iter().try_for_each(|(name, value)| write!(f, ", {name}={value}"))
    }
}

/// The demands on a run beside safety.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demand {
    /// Only that no invariant is broken.
    Safety,
    /// Also that the healed cluster takes a write and that all nodes end with the same log.
    Progress,
}

/// Plays one cluster.
pub fn run(seed: u64, rules: &Rules, demand: Demand) -> SimReport {
    world::World::new(seed, rules).run(demand).0
}

/// Plays one cluster and keeps the trace of all its nodes, in the format of docs/reference/trace.md.
pub fn tell(seed: u64, rules: &Rules, demand: Demand) -> (SimReport, String) {
    let mut world = world::World::new(seed, rules);
    world.trace = trace::SimTrace::kept();
    let (report, trace) = world.run(demand);
    (report, trace.into_lines())
}

/// Looks for the first seed from `first` on at which `rules` break an invariant: how many were played, and
/// what broke.
pub fn hunt(preset: &str, rules: &str, first: u64, seeds: u64) -> Option<(u64, InvariantViolation)> {
    let mut changed = Rules::preset(preset).ok()?;
    for rule in rules.split_whitespace() {
        let (name, value) = rule.split_once('=')?;
        changed.set(name, value).ok()?;
    }
    (0..seeds).find_map(|played| {
        let finding = run(first + played, &changed, Demand::Safety).finding?;
        Some((played + 1, finding))
    })
}

/// The values in [`UNSAFE_RULES`] that need a rare order of events. A script in `testdata/` or a fixed seed shows each.
pub const NEEDS_MANY_SEEDS: &[&str] =
    &["membership=single config_requires_current_term_commit=false", "snapshot_contents=latest_config"];
