//! Updates whose completion has another value than their call.
//!
//! Knossos takes that value for the one that was stored, such as a record with a version that the server has chosen. Other recorders
//! put a status, the previous value or a new total there. The reads show which of the two a history means.
//!
//! Invariant: all completions replace the values of their calls, or none does.

use rustc_hash::FxHashMap;

use super::shapes::{elements, function, returned, written};
use crate::history::memory::HeapBytes;
use crate::history::{Key, Op, Operation, Recording, Reply, Value};
use crate::sort;

/// The acknowledged updates as their completions describe them, by position, where that differs from the call.
#[derive(Default)]
pub(super) struct Completions {
    updates: FxHashMap<usize, Op>,
    pub(super) bytes: usize,
}

/// A value that a key holds, as a whole or as one of its elements.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Content<'h> {
    key: &'h Key,
    value: &'h Value,
    is_element: bool,
}

/// The index of the first event that writes or shows each content.
type FirstEvents<'h> = FxHashMap<Content<'h>, usize>;

impl Completions {
    pub(super) fn note(&mut self, at: usize, call: &Op, completion: Value) {
        let update = match (call, completion) {
            (_, Value::Nil) => return,
            (Op::Cas { key, .. }, Value::List(pair)) if pair.len() == 2 => {
                Op::Cas { key: key.clone(), expected: pair[0].clone(), new: pair[1].clone() }
            }
            (_, value) => storing(call, value),
        };
        if update != *call {
            self.bytes += size_of::<(usize, Op)>() + update.heap_bytes();
            self.updates.insert(at, update);
        }
    }

    /// Replaces the calls, if the completions explain more of the reads than the calls do.
    pub(super) fn apply(self, recording: &mut Recording) {
        if self.updates.is_empty() {
            return;
        }
        let updates = || recording.operations().enumerate().filter(|(_, call)| written(call.op).is_some());
        // If the server has chosen every known value, it has also chosen those that nobody has learnt.
        let chooses_all =
            updates().all(|(at, call)| call.reply() != Some(&Reply::Done) || self.updates.contains_key(&at));
        let is_hidden = |call: &Operation<'_>| chooses_all && call.settled().is_none();
        let completed = || {
            let calls = recording.operations().enumerate();
            calls.map(|(at, call)| Operation { op: self.updates.get(&at).unwrap_or(call.op), ..call })
        };
        let by_calls = first_writes(recording.operations());
        let by_completions = first_writes(completed().filter(|call| !is_hidden(call)));
        let mut unexplained = Vec::new();
        let (mut for_calls, mut for_completions) = (0, 0);
        for (content, shown) in first_reads(completed()) {
            let explains =
                |writes: &FirstEvents<'_>| writes.get(&content).is_some_and(|write| *write < shown);
            for_calls += usize::from(explains(&by_calls));
            if explains(&by_completions) {
                for_completions += 1;
            } else {
                unexplained.push((content, shown));
            }
        }
        if for_calls > for_completions {
            return;
        }
        // A call without a value leaves the choice to the server.
        let lacks_value =
            |at: &usize| matches!(recording.operation(*at).op, Op::Write { value: Value::Nil, .. });
        let are_stored = for_completions > for_calls || self.updates.keys().all(lacks_value);
        let hidden = updates().filter(|(_, call)| is_hidden(call));
        let hidden = Vec::from_iter(
            hidden.map(|(at, call)| (at, storing(call.op, Value::Text(format!("(unknown {at})").into())))),
        );
        let wraps_arguments = self.updates.iter().all(|(at, update)| {
            written(update).is_some_and(|stored| has_argument(stored, recording.operation(*at).op))
        });
        let unanswered = Self::of_unknown_outcomes(recording, unexplained, wraps_arguments);
        if are_stored || (wraps_arguments && !unanswered.is_empty()) {
            for (at, update) in self.updates.into_iter().chain(hidden).chain(unanswered) {
                *recording.op_mut(at) = update;
            }
        }
    }

    /// Nobody has learnt what an update of unknown outcome has stored. So each may account for one value that nothing else explains.
    fn of_unknown_outcomes(
        recording: &Recording,
        mut unexplained: Vec<(Content<'_>, usize)>,
        wraps_arguments: bool,
    ) -> Vec<(usize, Op)> {
        let mut unknown: FxHashMap<_, Vec<_>> = FxHashMap::default();
        for (at, call) in recording.operations().enumerate().filter(|(_, call)| call.settled().is_none()) {
            if let Some(content) = content_of(call.op) {
                unknown.entry((content.key, content.is_element)).or_default().push((at, call));
            }
        }
        sort::by_number(&mut unexplained, |(_, shown)| *shown as u64);
        let updates = unexplained.into_iter().filter_map(|(content, shown)| {
            let calls = unknown.get_mut(&(content.key, content.is_element))?;
            let mut earlier = calls.iter().take_while(|(_, call)| call.invoked.index < shown);
            let source =
                earlier.position(|(_, call)| !wraps_arguments || has_argument(content.value, call.op))?;
            let (at, call) = calls.remove(source);
            let value = content.value.clone();
            Some(match call.op {
                // Another call may have stored the value, so the condition of this one must not count against the store.
                Op::Cas { key, .. } if !wraps_arguments => (at, Op::Write { key: key.clone(), value }),
                op => (at, storing(op, value)),
            })
        });
        updates.collect()
    }
}

/// A copy of the update `call` that writes `stored` instead of its own value.
fn storing(call: &Op, stored: Value) -> Op {
    let mut update = call.clone();
    if let Op::Write { value, .. }
    | Op::Cas { new: value, .. }
    | Op::Append { value, .. }
    | Op::Add { value, .. }
    | Op::Other { argument: value, .. } = &mut update
    {
        *value = stored;
    }
    update
}

/// Whether a stored value is the argument of a call, or has it as a field or an element.
fn has_argument(whole: &Value, call: &Op) -> bool {
    let Some(part) = written(call) else { return false };
    match whole {
        _ if whole == part => true,
        Value::Map(entries) => entries.iter().any(|(_, value)| value == part),
        _ => elements(whole).is_some_and(|items| items.contains(part)),
    }
}

fn content_of(op: &Op) -> Option<Content<'_>> {
    let is_element = matches!(function(op), "append" | "add" | "enqueue");
    Some(Content { key: op.key(), value: written(op)?, is_element })
}

fn first_writes<'h>(calls: impl Iterator<Item = Operation<'h>>) -> FirstEvents<'h> {
    let mut first = FirstEvents::default();
    for call in calls.filter(|call| !call.failed()) {
        if let Some(content) = content_of(call.op) {
            first.entry(content).or_insert(call.invoked.index);
        }
    }
    first
}

fn first_reads<'h>(calls: impl Iterator<Item = Operation<'h>>) -> FirstEvents<'h> {
    let mut first = FirstEvents::default();
    for call in calls {
        let shown = match (call.op, call.reply()) {
            (Op::Cas { expected, .. }, Some(Reply::Done)) if *expected != Value::Nil => Some(expected),
            _ => returned(&call),
        };
        let (Some(value), Some(end)) = (shown, call.completed) else { continue };
        let whole = Content { key: call.op.key(), value, is_element: function(call.op) == "dequeue" };
        let parts = elements(value).filter(|_| !whole.is_element).unwrap_or_default();
        for content in parts.iter().map(|value| Content { value, is_element: true, ..whole }).chain([whole]) {
            let index = first.entry(content).or_insert(end.index);
            *index = end.index.min(*index);
        }
    }
    first
}
