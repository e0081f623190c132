//! Fault patterns: faults that react to the cluster, so that rare orders of events become frequent.
//!
//! A random fault seldom hits the moment between the election of a leader and its first entry, or the last milliseconds of a lease. Each
//! seed draws one pattern or none. A pattern watches for one kind of moment and injects its fault then. It knows nothing about the rules.
//! Patterns have their own random generator, so a seed without one runs as if this file did not exist. Invariant: every action of a
//! pattern could also happen by chance. Messages are cut, late or repeated. Nodes restart, and members change. Clocks differ by less than
//! the correct rules allow. Left out: learning from the results of earlier seeds. A seed must give the same run on its own. Reference:
//! Ganesan et al., "Redundancy does not imply fault tolerance", FAST 2017, for faults at chosen moments; Ozkan et al., "Randomized
//! testing of distributed systems with probabilistic guarantees", OOPSLA 2018.

use std::fmt;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::Scenario;
use super::disk::Crash;
use super::nemesis::AfterDesertion;
use super::network::is_bulk;
use super::world::{SimEvent, World};
use crate::raft::io::{Effects, Micros, NodeId};
use crate::raft::message::Message;
use crate::raft::snapshot::SnapshotWork;
use crate::raft::trace::{ConfigState, EventKind, RaftEvent, Role};

/// The theme of a seed, beside its random faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FaultPattern {
    #[default]
    None,
    /// Members change when leaders do, and the network divides again at both.
    Members,
    /// A leader that one node no longer hears loses the others too, which restart within an election timeout.
    Restarts,
    /// A leader is cut off after a round of heartbeats; the clocks differ by as much as is promised.
    Leases,
    /// One disk is much slower than the others; power fails after elections and appends.
    Disks,
    /// Repeated messages arrive seconds later.
    Echoes,
    /// Entries and snapshots are late, heartbeats and votes are not.
    Overtaking,
    /// Votes and requests for them are late and come twice; power fails after votes and elections.
    Votes,
    /// Each new leader is cut off with some of the others, at once.
    Leaders,
    /// A leader is cut off while its last entries are under way, and they arrive when it is back.
    Ghosts,
}

impl fmt::Display for FaultPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            FaultPattern::None => "no fault pattern",
            FaultPattern::Members => "the fault pattern for members",
            FaultPattern::Restarts => "the fault pattern for restarts",
            FaultPattern::Leases => "the fault pattern for leases",
            FaultPattern::Disks => "the fault pattern for disks",
            FaultPattern::Echoes => "the fault pattern for echoes",
            FaultPattern::Overtaking => "the fault pattern for overtaking",
            FaultPattern::Votes => "the fault pattern for votes",
            FaultPattern::Leaders => "the fault pattern for leaders",
            FaultPattern::Ghosts => "the fault pattern for ghosts",
        })
    }
}

/// The patterns to draw from. A pattern that is listed twice is drawn twice as often.
const PATTERNS: [FaultPattern; 10] = [
    FaultPattern::Members,
    FaultPattern::Members,
    FaultPattern::Restarts,
    FaultPattern::Leases,
    FaultPattern::Disks,
    FaultPattern::Echoes,
    FaultPattern::Overtaking,
    FaultPattern::Votes,
    FaultPattern::Leaders,
    FaultPattern::Ghosts,
];

/// Random faults are this many times rarer, so that a pattern can finish what it begins.
const RARITY_FACTOR: u64 = 8;
/// The longest delay of a repeated message in the pattern of echoes, in microseconds.
const ECHO_US_MAX: u64 = 3_000_000;
/// The longest delay of entries in the pattern of overtaking, in microseconds.
const OVERTAKEN_US_MAX: u64 = 120_000;
/// The longest delay of votes and their requests in the pattern of votes, in microseconds.
const VOTES_US_MAX: u64 = 200_000;
/// How much slower a slow disk is.
const SLOW_DISK: u64 = 20;

/// The next action of a fault pattern.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PatternAction {
    /// This node is asked to change the members.
    Change(NodeId),
    /// The network falls into two parts; this node is in the smaller one more often than not.
    Divide(NodeId),
    /// The node loses power for a while.
    Crash(NodeId),
    /// The node loses power and is back before an election timeout is over.
    QuickRestart(NodeId),
    /// This node is asked to hand leadership over.
    HandOver(NodeId),
    /// Somebody sets the node's time of day back.
    SetBack(NodeId),
    /// All links work again, and the next injection may begin.
    Heal,
}

/// The state of the fault pattern of a run.
#[derive(Debug)]
pub(super) struct PatternState {
    pub(super) pattern: FaultPattern,
    random: ChaCha8Rng,
    /// Whether an injected fault has not been healed yet.
    busy: bool,
    /// The node whose entries of this step are delayed, and the time until which they are delayed.
    held_back: Option<(NodeId, Micros)>,
}

impl PatternState {
    /// Draws the fault pattern of a seed and what else it changes in the shape of the run.
    pub(super) fn draw(seed: u64, shape: &mut Scenario) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(seed ^ 0x7374_6f72_6d73_2121);
        let pattern = if random.random_range(0..4) == 0 {
            FaultPattern::None
        } else {
            PATTERNS[random.random_range(0..PATTERNS.len())]
        };
        shape.storm = pattern;
        if pattern != FaultPattern::None {
            shape.fault_every_ms *= RARITY_FACTOR;
            if random.random_range(0..4) > 0 {
                be_quick(shape);
            }
        }
        match pattern {
            FaultPattern::Leases => at_the_edge(&mut random, shape),
            FaultPattern::Disks => shape.slow_disk = Some(random.random_range(1..=shape.nodes)),
            FaultPattern::Echoes => {
                shape.echo_us_max = ECHO_US_MAX;
                shape.duplicate_permille = shape.duplicate_permille.max(100);
            }
            FaultPattern::Overtaking => shape.overtaken_us_max = OVERTAKEN_US_MAX,
            FaultPattern::Votes => {
                shape.votes_us_max = VOTES_US_MAX;
                shape.duplicate_permille = shape.duplicate_permille.max(200);
            }
            FaultPattern::None
            | FaultPattern::Members
            | FaultPattern::Restarts
            | FaultPattern::Leaders
            | FaultPattern::Ghosts => {}
        }
        Self { pattern, random, busy: false, held_back: None }
    }

    /// When a message of `from` arrives, if the pattern holds it back.
    pub(super) fn late_arrival(&mut self, from: NodeId, message: &Message) -> Option<Micros> {
        let (_, until) = self.held_back.filter(|&(sender, _)| sender == from && is_bulk(message))?;
        Some(Micros(until.0 + self.random.random_range(50..3_000)))
    }

    /// A node has sent what it had to send in this step.
    pub(super) fn has_sent(&mut self) {
        self.held_back = None;
    }

    /// Stops the pattern from injecting further faults.
    pub(super) fn calm_down(&mut self) {
        self.pattern = FaultPattern::None;
    }

    fn one_in(&mut self, count: u32) -> bool {
        self.random.random_range(0..count) == 0
    }
}

/// Makes the network and the disks fast and reliable, because long delays would hide close races.
fn be_quick(shape: &mut Scenario) {
    shape.latency_us_max = shape.latency_us_max.min(200);
    shape.fsync_us_max = shape.fsync_us_max.min(100);
    shape.batch_us_max = 0;
    (shape.loss_permille, shape.straggler_permille) = (0, 0);
}

/// One clock is slower than all others, by nearly the factor that is promised.
fn at_the_edge(random: &mut ChaCha8Rng, shape: &mut Scenario) {
    let slow = random.random_range(0..shape.nodes) as usize;
    for (node, rate) in shape.clocks_permille.iter_mut().enumerate() {
        *rate = if node == slow { 954 } else { 1049 };
    }
}

impl World {
    /// Watches the effects of a node's step for a moment to inject a fault.
    pub(super) fn watch(&mut self, id: NodeId, effects: &Effects) {
        match self.pattern_state.pattern {
            FaultPattern::None | FaultPattern::Echoes | FaultPattern::Overtaking => {}
            FaultPattern::Members => self.react_to_changes(id, effects),
            FaultPattern::Restarts | FaultPattern::Leases => self.react_to_heartbeats(id, effects),
            FaultPattern::Disks => self.react_to_writes(id, effects),
            FaultPattern::Votes => self.react_to_votes(id, effects),
            FaultPattern::Leaders => self.react_to_leaders(id, effects),
            FaultPattern::Ghosts => self.react_to_entries(id, effects),
        }
    }

    fn react_to_changes(&mut self, id: NodeId, effects: &Effects) {
        let became_leader = effects.trace.iter().any(|event| leads(&event.kind));
        let is_leader = self.leaders().contains(&id);
        let appended = is_leader && effects.trace.iter().any(|event| configures(&event.kind));
        let soon = self.report.shape.latency_us_max;
        if became_leader {
            if !self.pattern_state.one_in(3) {
                self.schedule_action(0, PatternAction::Divide(id));
            }
            if !self.pattern_state.one_in(3) {
                let delay = self.pattern_state.random.random_range(0..=soon);
                self.schedule_action(delay, PatternAction::Change(id));
            }
        }
        if appended && self.pattern_state.one_in(3) {
            let delay = if self.pattern_state.one_in(2) {
                0
            } else {
                self.pattern_state.random.random_range(0..=soon)
            };
            self.schedule_action(delay, PatternAction::Divide(id));
        }
    }

    fn react_to_heartbeats(&mut self, id: NodeId, effects: &Effects) {
        let sends_heartbeat =
            effects.send.iter().any(|(_, message)| matches!(message, Message::Heartbeat(_)));
        if !sends_heartbeat || self.pattern_state.busy || !self.pattern_state.one_in(6) {
            return;
        }
        self.pattern_state.busy = true;
        let others: Vec<NodeId> = self.ids().into_iter().filter(|&other| other != id).collect();
        let Some(&other) = others.get(self.pattern_state.random.random_range(0..others.len().max(1))) else {
            return;
        };
        let way = 2 * self.report.shape.latency_us_max;
        let outage = self.pattern_state.random.random_range(400_000..900_000);
        let (delay, rest) = if self.pattern_state.pattern == FaultPattern::Restarts {
            self.network.cut(id, other);
            self.network.cut(other, id);
            (
                self.pattern_state.random.random_range(100_000..400_000),
                AfterDesertion::Restarts(self.pattern_state.random.random_range(1..10)),
            )
        } else {
            match self.pattern_state.random.random_range(0..4) {
                0 => self.schedule_action(0, PatternAction::HandOver(id)),
                1 => self.schedule_action(outage / 8, PatternAction::SetBack(id)),
                _ => {}
            }
            (self.pattern_state.random.random_range(0..=way + 2_000), AfterDesertion::Stays)
        };
        self.schedule(delay, SimEvent::Desert { leader: id, other, rest });
        self.lull = Some((id, Micros(self.now.0 + delay + outage)));
        self.schedule_action(delay + outage, PatternAction::Heal);
    }

    fn react_to_writes(&mut self, id: NodeId, effects: &Effects) {
        let is_written = |work: &SnapshotWork| matches!(work, SnapshotWork::Take(_));
        let moment = effects.trace.iter().any(|event| leads(&event.kind) || configures(&event.kind))
            || effects.snapshots.iter().any(is_written);
        if (moment && self.pattern_state.one_in(3))
            || (effects.persist.is_some() && self.pattern_state.one_in(400))
        {
            let delay = self.pattern_state.random.random_range(0..=2 * self.report.shape.fsync_us_max);
            self.schedule_action(delay, PatternAction::Crash(id));
        }
    }

    fn react_to_votes(&mut self, id: NodeId, effects: &Effects) {
        let votes = |event: &RaftEvent| matches!(&event.kind, EventKind::Vote(vote) if vote.to != id);
        let soon = 2 * self.report.shape.fsync_us_max;
        if effects.trace_durable.iter().any(votes) && self.pattern_state.one_in(3) {
            let delay = self.pattern_state.random.random_range(0..=soon + 1_000);
            self.schedule_action(delay, PatternAction::QuickRestart(id));
        }
        if effects.trace.iter().any(|event| leads(&event.kind)) && self.pattern_state.one_in(2) {
            let delay = self.pattern_state.random.random_range(0..=soon + 50_000);
            self.schedule_action(delay, PatternAction::Crash(id));
        }
    }

    fn react_to_leaders(&mut self, id: NodeId, effects: &Effects) {
        if effects.trace.iter().any(|event| leads(&event.kind)) && !self.pattern_state.one_in(4) {
            let way = self.report.shape.latency_us_max;
            // The first entry of the new leader reaches no other node, or only some of them.
            let delay = if self.pattern_state.one_in(2) {
                0
            } else {
                self.pattern_state.random.random_range(0..=4 * way)
            };
            self.schedule_action(delay, PatternAction::Divide(id));
        }
    }

    fn react_to_entries(&mut self, id: NodeId, effects: &Effects) {
        let sends = effects.send.iter().any(|(_, message)| is_bulk(message));
        if !sends || self.pattern_state.busy || !self.pattern_state.one_in(10) {
            return;
        }
        self.pattern_state.busy = true;
        let outage = self.pattern_state.random.random_range(300_000..900_000);
        self.pattern_state.held_back = Some((id, Micros(self.now.0 + outage)));
        self.separate(&[id]);
        self.schedule_action(outage, PatternAction::Heal);
    }

    fn schedule_action(&mut self, delay_us: u64, action: PatternAction) {
        // Links may be cut in the middle of a step: what it sends is lost. Nodes are left alone until the step is over.
        if delay_us == 0 && matches!(action, PatternAction::Divide(_)) {
            self.perform_action(action);
        } else {
            self.schedule(delay_us, SimEvent::PatternAction(action));
        }
    }

    pub(super) fn perform_action(&mut self, action: PatternAction) {
        match action {
            PatternAction::Change(id) => self.order_change(id),
            PatternAction::Divide(id) => self.divide_around(id),
            PatternAction::Crash(id) => {
                let outage = self.pattern_state.random.random_range(5..400);
                self.crash_one(&[id], Crash::Power, outage);
            }
            PatternAction::QuickRestart(id) => {
                let outage = self.pattern_state.random.random_range(5..60);
                self.crash_one(&[id], Crash::Power, outage);
            }
            PatternAction::HandOver(id) => self.transfer(id),
            PatternAction::SetBack(id) => {
                let millis = self.pattern_state.random.random_range(200..3_000);
                self.node(id).clocks.set_by(-millis * 1_000);
            }
            PatternAction::Heal => {
                self.network.heal();
                self.pattern_state.busy = false;
            }
        }
    }

    /// Heals the network and divides it again: this node, usually with one or two companions, and the rest.
    fn divide_around(&mut self, id: NodeId) {
        let mut others: Vec<NodeId> = self.ids().into_iter().filter(|&other| other != id).collect();
        self.network.heal();
        let companions = [0, 1, 1, 1, 2, 2, others.len()][self.pattern_state.random.random_range(0..7)];
        let mut side = vec![id];
        for _ in 0..companions.min(others.len()) {
            side.push(others.swap_remove(self.pattern_state.random.random_range(0..others.len())));
        }
        self.separate(&side);
    }
}

fn leads(kind: &EventKind) -> bool {
    matches!(kind, EventKind::Role(Role::Leader, _))
}

fn configures(kind: &EventKind) -> bool {
    matches!(kind, EventKind::Config(config) if config.state == ConfigState::Append)
}

/// How long a write takes at most on the disk of a node, in microseconds.
pub(super) fn longest_write(shape: &Scenario, node: NodeId) -> u64 {
    if shape.slow_disk == Some(node.0) { shape.fsync_us_max * SLOW_DISK } else { shape.fsync_us_max }
}
