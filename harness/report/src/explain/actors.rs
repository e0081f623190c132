//! The operations or events of a counterexample, each with a letter by which sentences call it.

use checker::history::{Op, Operation};
use checker::linearizability::describe;
use checker::verdict::{Caller, Evidence};

use super::ExplainContext;

/// One operation or event of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Actor {
    /// `a`, `b`, ... in the order of time; of transactions `T1`, `T2`, ... as the sentence calls them.
    pub letter: String,
    /// The actor: "process 12 via n3".
    pub who: String,
    /// The client, if the actor is a call or a transaction.
    pub caller: Option<Caller>,
    /// The action, in words: "read r3 -> 17".
    pub what: String,
    pub start: u64,
    /// When it ended; `None` if it is still open, equal to `start` for an instant.
    pub end: Option<u64>,
    /// The position among the operations of the history, if the actor is one.
    pub operation: Option<usize>,
    /// The lines of the file at which it began and ended, where they are known.
    pub lines: Option<(u64, Option<u64>)>,
    /// The positions of its call and its end in the history, where it is an operation of one.
    pub events: Option<(usize, Option<usize>)>,
    /// Whether it completes the contradiction. The others only show why it is wrong.
    pub is_wrong: bool,
}

impl Actor {
    /// The node that a call was sent to.
    pub fn node(&self) -> Option<&str> {
        self.caller.as_ref()?.node.as_deref()
    }

    /// Whether it stands for the initial value of a key.
    pub fn is_initial_value(&self) -> bool {
        self.who == Evidence::INITIALLY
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

/// The actors behind this evidence.
pub(super) fn actors(evidence: &[Evidence], context: &ExplainContext<'_>) -> Vec<Actor> {
    let actor = |position: usize, evidence: &Evidence| {
        let operation = find(evidence, context);
        let mut caller = evidence.caller();
        // A transaction has its label as its letter.
        let transaction = caller.as_mut().and_then(|caller| caller.transaction.take());
        Actor {
            letter: transaction.map_or_else(|| letter(position), |number| format!("T{number}")),
            who: caller.as_ref().map_or_else(|| evidence.who.clone(), Caller::to_string),
            caller,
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
    let mut actors: Vec<Actor> =
        evidence.iter().enumerate().map(|(at, evidence)| actor(at, evidence)).collect();
    // An acknowledged write says nothing of the state, so only another answer can contradict it.
    let observes = |actor: &Actor| {
        actor.operation.is_none_or(|at| {
            let op = context.recording.operation(at).op;
            !matches!(op, Op::Write { .. } | Op::Append { .. } | Op::Add { .. } | Op::Delete { .. })
        })
    };
    let last = actors.iter_mut().max_by_key(|actor| (actor.end.is_some(), observes(actor), actor.end));
    if let Some(last) = last {
        last.is_wrong = true;
    }
    actors
}

/// a ... z, aa, ab ...
fn letter(position: usize) -> String {
    let last = char::from(b'a' + (position % 26) as u8);
    match position / 26 {
        0 => last.to_string(),
        more => format!("{}{last}", letter(more - 1)),
    }
}

/// The operation behind this evidence: a process has one call open at a time.
fn find(evidence: &Evidence, context: &ExplainContext<'_>) -> Option<usize> {
    let recording = context.recording;
    if evidence.who == Evidence::INITIALLY {
        let words = |operation: &Operation<'_>| describe(operation.op, operation.reply()) == evidence.what;
        let mut added = recording.operations().take_while(|operation| context.origin.is_added(operation));
        return added.position(|operation| words(&operation));
    }
    let process = evidence.caller().filter(|caller| caller.transaction.is_none())?.process_id()?;
    // Times need not grow from line to line.
    let same_time = recording.operations().enumerate().filter(|(_, o)| o.invoked.time == evidence.start);
    let of_process = same_time.filter(|(_, o)| o.process == process);
    let end = |operation: &Operation<'_>| operation.settled().map(|point| point.time) == evidence.end;
    let mut of_process: Vec<(usize, Operation<'_>)> = of_process.collect();
    // A clock may be so coarse that a process makes several calls at one time.
    if of_process.len() > 1 {
        of_process.retain(|(_, o)| end(o) && evidence.what.starts_with(&describe(o.op, o.reply())));
    }
    of_process.first().map(|(at, _)| *at)
}

#[cfg(test)]
mod tests {
    use super::letter;

    #[test]
    fn letters_go_on_behind_z() {
        assert_eq!([0, 25, 26, 27, 52].map(letter), ["a", "z", "aa", "ab", "ba"]);
    }
}
