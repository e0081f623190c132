//! The operations or events of a counterexample, each with a letter by which sentences call it.

use checker::history::{Op, Operation};
use checker::verdict::{Actor, Evidence};

use super::ExplainContext;

/// One operation or event of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProofEntry {
    /// `a`, `b`, ... in the order of time; of transactions `T1`, `T2`, ... as the sentence calls them.
    pub letter: String,
    /// Who was behind it. A transaction has its number only in `letter`.
    pub actor: Actor,
    /// The actor in words: "process 12 via n3".
    pub who: String,
    /// The position of its invocation in the history, if it is a call or a transaction.
    pub call: Option<usize>,
    /// The action, in words: "read r3 -> 17".
    pub what: String,
    pub start: u64,
    /// When it ended; `None` if it is still open, equal to `start` for an instant.
    pub end: Option<u64>,
    /// The position among the operations of the history, if the entry is one.
    pub operation: Option<usize>,
    /// The lines of the file at which it began and ended, where they are known.
    pub lines: Option<(u64, Option<u64>)>,
    /// The positions of its call and its end in the history, where it is an operation of one.
    pub events: Option<(usize, Option<usize>)>,
    /// Whether it completes the contradiction. The others only show why it is wrong.
    pub is_wrong: bool,
}

impl ProofEntry {
    /// Whether it stands for the initial value of a key.
    pub fn is_initial_value(&self) -> bool {
        self.actor == Actor::InitialValue
    }
}

/// How the positions of events map to lines of the file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LineMapping {
    /// Events in front of the recorded ones: the writes that stand for initial values.
    pub added: usize,
    /// The line of the first recorded event, if every event has a line of its own from there on.
    pub first_line: Option<u64>,
}

impl LineMapping {
    /// The line of the event at this position.
    pub fn line(&self, event: usize) -> Option<u64> {
        Some(self.first_line? + event.checked_sub(self.added)? as u64)
    }

    pub fn lines(&self, operation: &Operation<'_>) -> Option<(u64, Option<u64>)> {
        let begun = self.line(operation.invoked.index)?;
        Some((begun, operation.completed.and_then(|point| self.line(point.index))))
    }

    /// Whether this operation was not recorded but stands for an initial value.
    pub fn is_added(&self, operation: &Operation<'_>) -> bool {
        operation.invoked.index < self.added
    }
}

/// The entries behind this evidence.
pub(super) fn entries(evidence: &[Evidence], context: &ExplainContext<'_>) -> Vec<ProofEntry> {
    let entry = |position: usize, evidence: &Evidence| {
        let mut actor = evidence.actor.clone();
        let transaction =
            if let Actor::Client(caller) = &mut actor { caller.transaction.take() } else { None };
        let call = evidence.call.filter(|_| transaction.is_none());
        let operation = call.and_then(|call| context.recording.position_of(call));
        ProofEntry {
            letter: transaction.map_or_else(|| letter(position), |number| format!("T{number}")),
            who: actor.text(context.namer),
            actor,
            call: evidence.call,
            what: crate::cut::lines(&evidence.what),
            start: evidence.start,
            end: evidence.end,
            operation,
            lines: operation.and_then(|at| context.origin.lines(&context.recording.operation(at))),
            events: operation.map(|at| {
                let operation = context.recording.operation(at);
                (operation.invoked.index, operation.settled().map(|point| point.index))
            }),
            is_wrong: false,
        }
    };
    let mut entries: Vec<ProofEntry> =
        evidence.iter().enumerate().map(|(at, evidence)| entry(at, evidence)).collect();
    // An acknowledged write says nothing of the state, so only another answer can contradict it.
    let observes = |entry: &ProofEntry| {
        entry.operation.is_none_or(|at| {
            let op = context.recording.operation(at).op;
            !matches!(op, Op::Write { .. } | Op::Append { .. } | Op::Add { .. } | Op::Delete { .. })
        })
    };
    let last = entries.iter_mut().max_by_key(|entry| (entry.end.is_some(), observes(entry), entry.end));
    if let Some(last) = last {
        last.is_wrong = true;
    }
    entries
}

/// a ... z, aa, ab ...
fn letter(position: usize) -> String {
    let last = char::from(b'a' + (position % 26) as u8);
    match position / 26 {
        0 => last.to_string(),
        more => format!("{}{last}", letter(more - 1)),
    }
}

#[cfg(test)]
mod tests {
    use super::letter;

    #[test]
    fn letters_go_on_behind_z() {
        assert_eq!([0, 25, 26, 27, 52].map(letter), ["a", "z", "aa", "ab", "ba"]);
    }
}
