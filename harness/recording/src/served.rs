//! Which calls each node has served during a run. The probes after the healing repeat those calls.

use std::collections::BTreeMap;

use checker::history::{Op, Outcome, padding};
use rundir::{Nanos, Phase};
use stores::client::Completion;
use stores::system::NodeId;

use crate::writers::Writers;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CallKind {
    Read,
    Write,
}

impl CallKind {
    pub(super) fn of(op: &Op) -> Self {
        if workloads::is_write(op) { Self::Write } else { Self::Read }
    }
}

/// The calls of one kind that a node, or the cluster, has acknowledged.
#[derive(Clone)]
struct Acknowledged {
    first: Op,
    last_invoked: Nanos,
}

#[derive(Clone, Default)]
pub(super) struct Served {
    /// The node `None` stands for the whole cluster.
    calls: BTreeMap<(Option<NodeId>, CallKind), Acknowledged>,
    /// The last write without a condition that was not acknowledged. Other keys may lie in shards that are in order.
    stuck: Option<Op>,
    /// Whether a write after the healing was not acknowledged.
    pub(super) has_write_failed: bool,
    /// Why the last final read without an answer got none.
    final_read_error: Option<String>,
    pub(super) writers: Writers,
    /// Whether a fault or a step has changed the cluster.
    pub(super) is_disturbed: bool,
}

impl Served {
    /// Takes note of a call that has ended in this phase.
    pub(super) fn note(&mut self, op: &Op, invoked: Nanos, completion: &Completion, phase: Phase) {
        // A revision may be compacted by the time of a repetition, and a healthy store may refuse a large value.
        if op.name() == "watch" || padding::has_unusual_size(op) {
            return;
        }
        let kind = CallKind::of(op);
        let is_plain_write = matches!(op, Op::Write { .. } | Op::Append { .. } | Op::Add { .. });
        if let Outcome::Failed(why) | Outcome::Unknown(why) = &completion.outcome {
            self.has_write_failed |= kind == CallKind::Write && phase >= Phase::Recovery;
            if is_plain_write {
                self.stuck = Some(op.clone());
            } else if kind == CallKind::Read && phase == Phase::FinalReads {
                self.final_read_error = Some(why.clone());
            }
            return;
        }
        // A node that takes no writes may still answer that the condition of one is not met.
        if is_plain_write
            && !self.is_disturbed
            && let Some(node) = completion.node
        {
            self.writers.note(op.key(), node);
        }
        for node in [None, completion.node] {
            let new = || Acknowledged { first: op.clone(), last_invoked: invoked };
            let known = self.calls.entry((node, kind)).or_insert_with(new);
            known.last_invoked = invoked.max(known.last_invoked);
        }
    }

    /// A call that this node has acknowledged, or any node for `None`.
    pub(super) fn example(&self, node: impl Into<Option<NodeId>>, kind: CallKind) -> Option<&Op> {
        self.calls.get(&(node.into(), kind)).map(|known| &known.first)
    }

    /// Whether this node, or any node for `None`, has acknowledged such a call that was invoked at this time or later.
    pub(super) fn since(&self, time: Nanos, node: impl Into<Option<NodeId>>, kind: CallKind) -> bool {
        self.calls.get(&(node.into(), kind)).is_some_and(|known| known.last_invoked >= time)
    }

    /// A write that succeeds once the outage is over. `None` if the store has never acknowledged one.
    pub(super) fn stuck_write(&self) -> Option<&Op> {
        self.example(None, CallKind::Write).map(|write| self.stuck.as_ref().unwrap_or(write))
    }

    /// The error of the final reads, if the cluster has answered reads before the healing and none since. If it has never answered
    /// one, the store file is more likely to be wrong than the store.
    pub(super) fn read_outage(&self, healed: Nanos) -> Option<String> {
        let has_ever_read = self.example(None, CallKind::Read).is_some();
        let has_read_since = self.since(healed, None, CallKind::Read);
        if has_ever_read && !has_read_since { self.final_read_error.clone() } else { None }
    }
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Reply, Value};

    use super::*;

    fn ok() -> Completion {
        Completion { outcome: Outcome::Ok(Reply::Done), node: Some(NodeId(1)) }
    }

    fn refused() -> Completion {
        Completion { outcome: Outcome::Failed("busy".to_owned()), node: Some(NodeId(1)) }
    }

    #[test]
    fn an_outage_is_confirmed_at_a_key_that_has_it() {
        let write = |key| Op::Write { key: Key::new(key), value: Value::Int(1) };
        let mut served = Served::default();
        served.note(&write("early"), 0, &refused(), Phase::Faults);
        assert_eq!(served.stuck_write(), None);
        served.note(&write("a"), 0, &ok(), Phase::Faults);
        let large = Op::Write {
            key: Key::new("large"),
            value: padding::Padded { number: 1, bytes: 1 << 20 }.value(),
        };
        for op in [write("b"), large, Op::Delete { key: Key::new("c") }] {
            served.note(&op, 0, &refused(), Phase::Faults);
        }
        assert_eq!(served.stuck_write(), Some(&write("b")));
    }

    #[test]
    fn reads_are_down_only_if_they_worked_before_the_healing_and_never_after_it() {
        let read = Op::Read { key: Key::new("a") };
        let mut served = Served::default();
        served.note(&read, 20, &refused(), Phase::FinalReads);
        assert_eq!(served.read_outage(10), None);
        served.note(&read, 9, &ok(), Phase::Recovery);
        assert_eq!(served.read_outage(10).as_deref(), Some("busy"));
        served.note(&read, 21, &ok(), Phase::FinalReads);
        assert_eq!(served.read_outage(10), None);
    }
}
