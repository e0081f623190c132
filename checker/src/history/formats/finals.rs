//! Reads that are marked `:final? true`: a last look, once nothing changes any more.
//!
//! Some stores promise only that everything is seen in the end (Maelstrom's counters and grow-only sets). Each final read is then
//! judged by itself, because a call of unknown outcome may take effect between two of them. Earlier reads may lag, but what they show
//! must be real, and must last.
//! Reference: the checkers in `maelstrom.workload.pn-counter`.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{Clock, Recorded, Specification};
use crate::history::{EventBody, History, Key, Op, Outcome, Recording, Reply, Value};
use crate::verdict::{Budget, Verdict};

/// The reason for the unknown outcome that replaces the answer of a read which is not judged.
const NOT_FINAL: &str = "a read that is not the last one";

impl Recorded {
    /// Marks the final reads of a test that did not mark them. They follow the longest pause after the last update. Without times,
    /// they are the reads after the last update with which a process ends.
    pub fn mark_reads_after_pause(&mut self) {
        if !self.finals.is_empty() {
            return;
        }
        let call = |at| self.recording.operation(at);
        let only_reads = (1..self.recording.len()).rev().take_while(|at| call(*at).op.is_read());
        if self.clock == Clock::Lines {
            let mut ended = FxHashSet::default();
            self.finals = only_reads.filter(|at| ended.insert(call(*at).process)).collect();
            return self.finals.reverse();
        }
        let first =
            only_reads.max_by_key(|at| call(*at).invoked.time.saturating_sub(call(at - 1).invoked.time));
        self.finals.extend(first.into_iter().flat_map(|first| first..self.recording.len()));
    }

    /// Whether the history is of an eventually consistent counter or set: `specification` is one of the two,
    /// and some reads are marked as final.
    pub fn promises_finals(&self, specification: Specification) -> bool {
        matches!(specification, Specification::Counter | Specification::Set) && !self.finals.is_empty()
    }

    /// One recording for each answered final read, in which all other answered reads have an unknown outcome.
    /// If no final read was answered, the result is a single recording without any answered read.
    pub fn by_final_read(&self) -> impl Iterator<Item = Recording> {
        let mut silent = self.recording.history();
        let mut answers = Vec::new();
        for (at, operation) in self.recording.operations().enumerate() {
            let (true, Some(end), Some(Outcome::Ok(_))) =
                (operation.op.is_read(), operation.completed, operation.outcome)
            else {
                continue;
            };
            let body = EventBody::Complete(Outcome::Unknown(NOT_FINAL.to_owned()));
            let answer = std::mem::replace(&mut silent.events[end.index].body, body);
            if self.finals.binary_search(&at).is_ok() {
                answers.push(Some((end.index, answer)));
            }
        }
        if answers.is_empty() {
            answers.push(None);
        }
        answers.into_iter().filter_map(move |answer| {
            let mut history = History { events: silent.events.clone() };
            if let Some((at, body)) = answer {
                history.events[at].body = body;
            }
            Recording::new(history).ok()
        })
    }

    /// Judges the reads of a set or a counter that are not final. They may lag. But they must not show an update that nobody made,
    /// that failed, or that had not begun. And an update that they show must be in the final reads.
    pub fn judge_earlier_reads(&self, budget: &Budget<'_>) -> Verdict {
        crate::properties::judge_earlier_reads(&self.recording, &self.finals, budget)
    }

    /// The keys whose final reads do not all give the same answer.
    pub fn keys_with_different_finals(&self) -> Vec<&Key> {
        let mut firsts = FxHashMap::default();
        let mut keys = Vec::new();
        for read in self.finals.iter().map(|at| self.recording.operation(*at)) {
            let state = match read.reply() {
                Some(Reply::Value(Value::List(members))) if !members.is_empty() => {
                    Value::set(members.clone())
                }
                Some(Reply::Value(Value::Int(sum))) if *sum != 0 => Value::Int(*sum),
                Some(_) => Value::Nil,
                None => continue,
            };
            let key = read.op.key();
            if *firsts.entry(key).or_insert_with(|| state.clone()) != state && !keys.contains(&key) {
                keys.push(key);
            }
        }
        keys
    }

    /// The keys that may have been changed, and that have no final read with an answer.
    pub fn keys_without_finals(&self) -> Vec<&Key> {
        let finals = self.finals.iter().map(|at| self.recording.operation(*at));
        let mut known: FxHashSet<&Key> =
            finals.filter(|read| read.reply().is_some()).map(|read| read.op.key()).collect();
        let updates = self.recording.operations().filter(|call| !call.op.is_read() && !call.failed());
        updates.map(|update| update.op.key()).filter(|key| known.insert(key)).collect()
    }

    /// How many reads were answered that are not final.
    pub fn reads_before_finals(&self) -> usize {
        let answered =
            |op: &Op, outcome: Option<&Outcome>| op.is_read() && matches!(outcome, Some(Outcome::Ok(_)));
        let all = self.recording.operations().enumerate();
        all.filter(|(at, o)| answered(o.op, o.outcome) && self.finals.binary_search(at).is_err()).count()
    }
}
