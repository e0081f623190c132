//! The gate between the network and the node: an experiment decides which messages of the peers pass it, and when.
//!
//! It stands on the receiving side, after the decoding and before the queue of the driver. There a message that is held
//! outlives the connection that it came on and the process that sent it, like a packet that is still on its way; on the
//! sending side it would die with its sender. What is held ends with the receiver, as the receiver's own buffers do.
//!
//! Invariants:
//! * It does only what a network may do to datagrams: lose them, delay them, repeat them and change their order. Nothing is
//!   made up and nothing is changed, and a message reaches only the node that it was sent to. The core takes all of that
//!   anyway (see [`crate::raft::message`]) and never learns of the gate.
//! * Without rules it costs one relaxed load per message.
//! * Messages that one order lets through arrive together, in the order in which they came, with none between them.
//!
//! Left out on purpose: links (the network itself cuts and shapes them), and randomness that cannot be repeated.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};

use super::{Backlog, Deliver, size};
use crate::raft::io::NodeId;
use crate::raft::message::{Ballot, ForeignKind, Message};
use crate::task;

/// How many messages are held and recorded at most, and their bytes.
const KEPT_MAX: usize = 4096;
const KEPT_BYTES_MAX: usize = 64 << 20;
/// The most messages that may be delayed at one time.
const LATE_MAX: u64 = 4096;

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageType {
    /// [`Message::RequestPreVote`].
    PreVote,
    /// A [`Message::VoteReply`] to a pre-vote request.
    PreVoteReply,
    /// [`Message::RequestVote`].
    RequestVote,
    /// A [`Message::VoteReply`] to a vote request.
    VoteReply,
    /// [`Message::AppendEntries`] with entries.
    AppendEntries,
    /// [`Message::AppendEntries`] without entries, which asks whether the logs agree.
    Probe,
    /// [`Message::AppendReply`].
    AppendReply,
    /// [`Message::Heartbeat`].
    Heartbeat,
    /// [`Message::HeartbeatReply`].
    HeartbeatReply,
    /// [`Message::TimeoutNow`].
    TimeoutNow,
    /// [`Message::InstallSnapshot`].
    InstallSnapshot,
    /// [`Message::InstallReply`].
    InstallReply,
    /// [`Message::ReadIndex`].
    ReadIndex,
    /// [`Message::ReadIndexReply`].
    ReadIndexReply,
    /// [`Message::StateHash`].
    StateHash,
    /// [`Message::StateHashReply`].
    StateHashReply,
}

/// A summary of a message, for rules and people.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageSummary {
    pub kind: MessageType,
    pub from: NodeId,
    pub term: u64,
    /// The first and the last index of the entries in it.
    pub entries: Option<(u64, u64)>,
}

/// Selects messages. A field that is not set matches every message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GateFilter {
    /// Of one of these types; of any if empty.
    pub kinds: Vec<MessageType>,
    pub from: Option<NodeId>,
    /// With this term.
    pub term: Option<u64>,
    /// With the entry of this index.
    pub index: Option<u64>,
}

/// The treatment of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GateAction {
    /// The message waits until it is released.
    Hold,
    /// The message is lost.
    Drop,
    /// The message arrives twice.
    Duplicate,
    /// The message is delayed by this much.
    Delay(Duration),
    /// The message passes, and a copy is kept.
    Record,
}

/// A rule for some messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GateRule {
    pub action: GateAction,
    pub filter: GateFilter,
    /// This many matching messages pass first.
    pub skip: u64,
    /// After this many matches the rule does nothing more. Its count stays until it is disarmed.
    pub count: Option<u64>,
    /// The share of the matching messages that the action applies to, in parts per million.
    pub share_ppm: u32,
}

/// An order for the gate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GateOrder {
    /// A rule from now on; the first that matches a message decides.
    Arm(GateRule),
    /// Forget the rules with exactly this filter, or all.
    Disarm(Option<GateFilter>),
    /// Let this many of the matching held messages through, oldest first, or all of them. They are recorded.
    Release(GateFilter, Option<u64>),
    /// Drop this many of the matching held messages, or all of them.
    Discard(GateFilter, Option<u64>),
    /// Let copies of recorded messages arrive again.
    Replay(GateFilter, Option<u64>),
    /// Forget rules and records, and let through what is held.
    Clear,
}

/// Counts since the start of the node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    /// Messages that were held.
    pub held: u64,
    /// Messages that a rule or an order lost.
    pub dropped: u64,
    /// Messages that arrived once more.
    pub repeated: u64,
    /// Messages that were delayed.
    pub delayed: u64,
    /// Messages that were lost because too much was held or late already, or passed without a record because too much was recorded.
    pub overflowed: u64,
}

/// The state and the counters of the gate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GateState {
    /// The held messages, in the order of their arrival.
    pub held: Vec<MessageSummary>,
    /// The recorded messages, in the order of their recording.
    pub recorded: Vec<MessageSummary>,
    /// The number of messages that are being delayed.
    pub late: u64,
    /// The armed rules, including exhausted ones, each with the number of messages that it has affected.
    pub rules: Vec<(GateRule, u64)>,
    pub totals: Totals,
}

/// The gate. Cheap to clone, usable from every thread.
#[derive(Clone)]
pub struct Gate(Arc<Inner>);

struct Inner {
    deliver: Deliver,
    backlog: Backlog,
    /// Whether there is any rule that is not over.
    armed: AtomicBool,
    contents: Mutex<Contents>,
}

#[derive(Default)]
struct Contents {
    rules: Vec<Armed>,
    held: VecDeque<(MessageSummary, Message)>,
    recorded: Vec<(MessageSummary, Message)>,
    bytes: usize,
    late: u64,
    totals: Totals,
}

struct Armed {
    rule: GateRule,
    /// How many messages matched the rule.
    hits: u64,
    /// How many messages the rule's action was applied to.
    done: u64,
}

impl Armed {
    fn is_in_force(&self) -> bool {
        self.rule.count.is_none_or(|count| self.hits < self.rule.skip.saturating_add(count))
    }
}

enum Decision {
    Pass,
    PassTwice,
    Gone,
    Late(Duration),
}

impl Gate {
    /// An open gate; what passes it goes to `deliver` and is counted in `backlog`.
    pub fn new(deliver: Deliver, backlog: Backlog) -> Self {
        let armed = AtomicBool::new(false);
        Self(Arc::new(Inner { deliver, backlog, armed, contents: Mutex::default() }))
    }

    /// A message arrived. Returns false once nobody takes messages any more. Called within a runtime.
    pub fn arrive(&self, from: NodeId, message: Message) -> bool {
        // Relaxed: a message that arrives while the first rule is armed may pass, as if it had come earlier.
        if !self.0.armed.load(Ordering::Relaxed) {
            return self.pass(from, message);
        }
        let summary = MessageSummary::of(from, &message);
        // Held until the message is delivered, so that nothing comes between what an order lets through together.
        let mut contents = self.lock();
        let decision = contents.judge(summary, &message);
        self.publish(&contents);
        match decision {
            Decision::Pass => self.pass(from, message),
            Decision::PassTwice => self.pass(from, message.clone()) && self.pass(from, message),
            Decision::Gone => true,
            Decision::Late(by) => {
                drop(contents);
                self.pass_later(from, message, by);
                true
            }
        }
    }

    /// Carries out an order, and returns how many messages or rules it affected. Fails if nothing matches,
    /// except that releasing or discarding without a count, and clearing, always succeed.
    pub fn order(&self, order: GateOrder) -> Result<u64, String> {
        let mut contents = self.lock();
        let concerned = match order {
            GateOrder::Arm(rule) => {
                tracing::info!("gate: {rule:?}");
                contents.rules.push(Armed { rule, hits: 0, done: 0 });
                1
            }
            GateOrder::Disarm(filter) => {
                let before = contents.rules.len();
                contents
                    .rules
                    .retain(|armed| filter.as_ref().is_some_and(|filter| armed.rule.filter != *filter));
                some((before - contents.rules.len()) as u64, "rule has this filter")?
            }
            GateOrder::Release(filter, count) => {
                let released = counted(contents.take(&filter, count), count)?;
                released.iter().for_each(|(summary, message)| contents.record(*summary, message));
                self.pass_all(released)
            }
            GateOrder::Discard(filter, count) => {
                let lost = counted(contents.take(&filter, count), count)?.len() as u64;
                contents.totals.dropped += lost;
                lost
            }
            GateOrder::Replay(filter, count) => {
                let again = some_of(contents.copies(&filter, count), "recorded message matches")?;
                contents.totals.repeated += again.len() as u64;
                self.pass_all(again)
            }
            GateOrder::Clear => {
                contents.rules.clear();
                contents.recorded.clear();
                let released = contents.take(&GateFilter::default(), None);
                contents.bytes = 0;
                self.pass_all(released)
            }
        };
        self.publish(&contents);
        Ok(concerned)
    }

    /// The state and the counters of the gate.
    pub fn state(&self) -> GateState {
        let contents = self.lock();
        GateState {
            held: contents.held.iter().map(|(summary, _)| *summary).collect(),
            recorded: contents.recorded.iter().map(|(summary, _)| *summary).collect(),
            late: contents.late,
            rules: contents.rules.iter().map(|armed| (armed.rule.clone(), armed.done)).collect(),
            totals: contents.totals,
        }
    }

    fn pass(&self, from: NodeId, message: Message) -> bool {
        self.0.backlog.add();
        (self.0.deliver)(from, message)
    }

    fn pass_all(&self, messages: Vec<(MessageSummary, Message)>) -> u64 {
        let count = messages.len() as u64;
        for (summary, message) in messages {
            self.pass(summary.from, message);
        }
        count
    }

    fn pass_later(&self, from: NodeId, message: Message, by: Duration) {
        let gate = self.clone();
        task::spawn(async move {
            tokio::time::sleep(by).await;
            let mut contents = gate.lock();
            contents.late -= 1;
            gate.pass(from, message);
        });
    }

    fn publish(&self, contents: &Contents) {
        self.0.armed.store(contents.rules.iter().any(Armed::is_in_force), Ordering::Relaxed);
    }

    fn lock(&self) -> MutexGuard<'_, Contents> {
        self.0.contents.lock()
    }
}

impl fmt::Debug for Gate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Gate").field(&self.state()).finish()
    }
}

/// An order that concerns nothing was not carried out.
fn some(count: u64, what: &str) -> Result<u64, String> {
    if count == 0 { Err(format!("no {what}")) } else { Ok(count) }
}

fn some_of<T>(found: Vec<T>, what: &str) -> Result<Vec<T>, String> {
    some(found.len() as u64, what).map(|_| found)
}

fn counted<T>(held: Vec<T>, count: Option<u64>) -> Result<Vec<T>, String> {
    if count.is_none() { Ok(held) } else { some_of(held, "held message matches") }
}

impl Contents {
    fn judge(&mut self, summary: MessageSummary, message: &Message) -> Decision {
        let decides = |armed: &&mut Armed| armed.is_in_force() && armed.rule.filter.matches(&summary);
        let Some(armed) = self.rules.iter_mut().find(decides) else { return Decision::Pass };
        armed.hits += 1;
        let hit = armed.hits;
        let rule = armed.rule.clone();
        if hit <= rule.skip {
            return Decision::Pass;
        }
        // Of the same messages in the same order it is always the same ones.
        let is_meant = mixed(hit) % 1_000_000 < u64::from(rule.share_ppm);
        armed.done += u64::from(is_meant);
        if !is_meant {
            return Decision::Pass;
        }
        match rule.action {
            GateAction::Hold => self.hold(summary, message),
            GateAction::Drop => {
                self.totals.dropped += 1;
                Decision::Gone
            }
            GateAction::Duplicate => {
                self.totals.repeated += 1;
                Decision::PassTwice
            }
            GateAction::Delay(by) => self.delay(by),
            GateAction::Record => {
                self.record(summary, message);
                Decision::Pass
            }
        }
    }

    fn hold(&mut self, summary: MessageSummary, message: &Message) -> Decision {
        if self.has_room_for(message) {
            self.bytes += size(message);
            self.totals.held += 1;
            self.held.push_back((summary, message.clone()));
        } else {
            // As in a buffer of a router that is full.
            self.totals.overflowed += 1;
        }
        Decision::Gone
    }

    fn record(&mut self, summary: MessageSummary, message: &Message) {
        if self.has_room_for(message) {
            self.bytes += size(message);
            self.recorded.push((summary, message.clone()));
        } else {
            self.totals.overflowed += 1;
        }
    }

    fn delay(&mut self, by: Duration) -> Decision {
        if self.late >= LATE_MAX {
            self.totals.overflowed += 1;
            return Decision::Gone;
        }
        self.late += 1;
        self.totals.delayed += 1;
        Decision::Late(by)
    }

    fn has_room_for(&self, message: &Message) -> bool {
        self.held.len() + self.recorded.len() < KEPT_MAX && self.bytes + size(message) <= KEPT_BYTES_MAX
    }

    /// Takes the first `count` held messages that match.
    fn take(&mut self, filter: &GateFilter, count: Option<u64>) -> Vec<(MessageSummary, Message)> {
        let mut left = count.unwrap_or(u64::MAX);
        let mut taken = Vec::new();
        let mut stay = VecDeque::new();
        for (summary, message) in std::mem::take(&mut self.held) {
            if left > 0 && filter.matches(&summary) {
                left -= 1;
                self.bytes -= size(&message);
                taken.push((summary, message));
            } else {
                stay.push_back((summary, message));
            }
        }
        self.held = stay;
        taken
    }

    /// Copies the first `count` recorded messages that match.
    fn copies(&self, filter: &GateFilter, count: Option<u64>) -> Vec<(MessageSummary, Message)> {
        let count = count.map_or(usize::MAX, |count| usize::try_from(count).unwrap_or(usize::MAX));
        self.recorded.iter().filter(|(summary, _)| filter.matches(summary)).take(count).cloned().collect()
    }
}

/// The finalizer of splitmix64.
fn mixed(number: u64) -> u64 {
    let mut z = number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

impl GateFilter {
    fn matches(&self, summary: &MessageSummary) -> bool {
        let holds = |index: u64| summary.entries.is_some_and(|(first, last)| (first..=last).contains(&index));
        (self.kinds.is_empty() || self.kinds.contains(&summary.kind))
            && self.from.is_none_or(|from| from == summary.from)
            && self.term.is_none_or(|term| term == summary.term)
            && self.index.is_none_or(holds)
    }
}

impl MessageSummary {
    pub fn of(from: NodeId, message: &Message) -> Self {
        let kind = match message {
            Message::RequestPreVote(_) => MessageType::PreVote,
            Message::RequestVote(_) => MessageType::RequestVote,
            Message::VoteReply(reply) => match reply.ballot {
                Ballot::PreVote => MessageType::PreVoteReply,
                Ballot::Vote => MessageType::VoteReply,
            },
            Message::AppendEntries(append) if append.entries.is_empty() => MessageType::Probe,
            Message::AppendEntries(_) => MessageType::AppendEntries,
            Message::AppendReply(_) => MessageType::AppendReply,
            Message::Heartbeat(_) => MessageType::Heartbeat,
            Message::HeartbeatReply(_) => MessageType::HeartbeatReply,
            Message::TimeoutNow(_) => MessageType::TimeoutNow,
            Message::StateHash(_) => MessageType::StateHash,
            Message::StateHashReply(_) => MessageType::StateHashReply,
            Message::InstallSnapshot(_) => MessageType::InstallSnapshot,
            Message::InstallReply(_) => MessageType::InstallReply,
            Message::ReadIndex(_) => MessageType::ReadIndex,
            Message::ReadIndexReply(_) => MessageType::ReadIndexReply,
            Message::Guest(ForeignKind::Question, _) => MessageType::Probe,
            Message::Guest(ForeignKind::Write, _) => MessageType::AppendEntries,
            Message::Guest(ForeignKind::Answer, _) => MessageType::AppendReply,
        };
        let entries = match message {
            Message::AppendEntries(append) => append
                .entries
                .first()
                .zip(append.entries.last())
                .map(|(first, last)| (first.index, last.index)),
            _ => None,
        };
        Self { kind, from, term: message.term(), entries }
    }
}

#[cfg(test)]
#[path = "gate_tests.rs"]
mod tests;
