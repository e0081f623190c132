//! Decides which keys of an eventually consistent store are read once more at the end.
//!
//! An update of unknown outcome may take effect between two final reads, so one round of reads cannot prove that replicas differ.
//! Invariant: this only gathers evidence. The check `converges` compares the recorded answers itself.

use std::collections::BTreeMap;

use checker::history::{Key, Op, Reply, Value};

/// The most rounds of final reads. Replicas that still change after that leave the check undecided.
const ROUNDS_MAX: u32 = 4;

/// The read of a key, and the answer that each client got from its node.
type Round = BTreeMap<Key, (Op, BTreeMap<usize, Value>)>;

/// The answers to the final reads at each node.
#[derive(Default)]
pub(super) struct ReplicaAnswers {
    current: Round,
    previous: Round,
    rounds: u32,
}

impl ReplicaAnswers {
    pub(super) fn note(&mut self, client: usize, op: &Op, reply: &Reply) {
        let state = match (op, reply) {
            (Op::Read { .. } | Op::Members { .. }, Reply::Value(Value::List(items))) if items.is_empty() => {
                Value::Nil
            }
            (Op::Members { .. }, Reply::Value(Value::List(members))) => Value::set(members.clone()),
            (Op::Read { .. } | Op::Members { .. }, Reply::Value(value)) => value.clone(),
            (Op::Read { .. } | Op::Members { .. }, _) => Value::Nil,
            _ => return,
        };
        let (_, answers) =
            self.current.entry(op.key().clone()).or_insert_with(|| (op.clone(), BTreeMap::new()));
        answers.insert(client, state);
    }

    /// The reads to repeat: those of the keys in which the nodes differ, unless the round before had the same answers.
    pub(super) fn end_round(&mut self) -> Vec<Op> {
        self.rounds += 1;
        let mut again = Vec::new();
        for (key, (read, answers)) in &self.current {
            let differ = answers.values().min() != answers.values().max();
            let is_confirmed = self.previous.get(key).is_some_and(|(_, before)| before == answers);
            if differ && !is_confirmed && self.rounds < ROUNDS_MAX {
                again.push(read.clone());
            }
        }
        self.previous = std::mem::take(&mut self.current);
        again
    }
}
