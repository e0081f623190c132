//! The part that each request of a call plays.
//!
//! Invariant: exactly one request decides the outcome. Those before it change nothing, and those after it can only put a success in doubt.

use super::{CallStep, Transport, resp};

/// Commands of Redis that follow the work of a call, and do none themselves.
const AFTERWARDS: [&str; 4] = ["WAIT", "WAITAOF", "UNWATCH", "QUIT"];

fn command(step: &CallStep) -> String {
    match &step.request.how {
        Transport::Resp(words) => resp::name(words),
        _ => String::new(),
    }
}

/// Whether the request at this index follows a `MULTI`, so that the server only queues it.
pub fn is_queued(steps: &[CallStep], index: usize) -> bool {
    !is_bracket(&command(&steps[index])) && is_in_transaction(steps, index)
}

/// Whether a `MULTI` is in force before the request at this index.
pub(super) fn is_in_transaction(steps: &[CallStep], index: usize) -> bool {
    steps[..index].iter().map(command).rfind(|name| is_bracket(name)).is_some_and(|name| name == "MULTI")
}

fn is_bracket(name: &str) -> bool {
    matches!(name, "MULTI" | "EXEC" | "DISCARD")
}

/// The index of the request that decides the outcome: the first with `changes`, or else the last that is not
/// in `AFTERWARDS`. For a queued command, it is the index of its `EXEC`.
pub fn deciding(steps: &[CallStep]) -> usize {
    let last = || steps.iter().rposition(|step| !AFTERWARDS.contains(&command(step).as_str()));
    let named = steps.iter().position(|step| step.changes).or_else(last).unwrap_or(0);
    (named..steps.len()).find(|index| !is_queued(steps, *index)).unwrap_or(named)
}
