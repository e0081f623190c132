//! `watch-order`: the events of a watch come in order, once and without gaps, from the revision that was asked for.
//!
//! ```yaml
//! checks: [watch-order]
//! ```
//!
//! A watch may lag, and may be refused. So an answer that ends early proves nothing. A gap is a change that somebody has seen, or
//! that was acknowledged, between the revision that was asked for and the last event of the answer.
//! Reference: "Watch APIs" in the API guarantees of etcd.

use std::collections::BTreeMap;

use super::by_key::{Examined, answer, argument, items, judge_keys, undecided, violated};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Operation, Value};
use crate::params::Params;
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::WATCH_ORDER,
    summary: "The events of a watch come in order, once and without gaps, from the revision that was asked for.",
    example: "checks: [watch-order]",
    settings: &[],
    needs: PropertyInput::History,
    shows: Harm::WrongAnswer,
    applies: Applies::WithItsWorkload,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    judge_keys(run, budget, "events", &judge_key)
}

/// An answered watch.
struct Watched<'o, 'h> {
    call: &'o Operation<'h>,
    from: i64,
    events: Vec<(i64, &'h Value)>,
}

/// What is known of the changes of one key. An erased key has the value nil.
#[derive(Default)]
struct Changes<'o, 'h> {
    /// The value at each revision, and the call that has shown it first.
    values: BTreeMap<i64, (&'h Value, &'o Operation<'h>)>,
    revisions: BTreeMap<&'h Value, (i64, &'o Operation<'h>)>,
}

fn shown(value: &Value) -> String {
    if *value == Value::Nil { "an erase".to_owned() } else { format!("the value {value}") }
}

impl<'o, 'h> Changes<'o, 'h> {
    fn add(&mut self, revision: i64, value: &'h Value, call: &'o Operation<'h>) -> Result<(), Verdict> {
        let key = call.op.key();
        let (other, first) = *self.values.entry(revision).or_insert((value, call));
        if other != value {
            return Err(violated(
                format!("revision {revision} of {key} is {} and {}", shown(other), shown(value)),
                &[first, call],
            ));
        }
        match *self.revisions.entry(value).or_insert((revision, call)) {
            (other, first) if other != revision && *value != Value::Nil => Err(violated(
                format!("one change of {key} to {value} has the revisions {other} and {revision}"),
                &[first, call],
            )),
            _ => Ok(()),
        }
    }
}

fn judge_key(operations: &[Operation<'_>]) -> Examined {
    let mut changes = Changes::default();
    let mut watches = Vec::new();
    // The first call that may have written each value.
    let mut writers: BTreeMap<&Value, &Operation<'_>> = BTreeMap::new();
    for call in operations.iter().filter(|call| !call.failed()) {
        if let Some(value) = argument(call, "change").or(argument(call, "erase").map(|_| &Value::Nil)) {
            if !std::ptr::eq(*writers.entry(value).or_insert(call), call) && *value != Value::Nil {
                return Err(undecided(format!(
                    "two changes write {value}, so their events cannot be told apart"
                )));
            }
            if let Some(Value::Int(revision)) = answer(call) {
                changes.add(*revision, value, call)?;
            }
        } else if let Some((from, events)) = argument(call, "watch").zip(answer(call)) {
            watches.push(watched(call, from, events).ok_or_else(|| {
                undecided(format!("a watch from {from} answered {events}, which is no list of events"))
            })?);
        }
    }
    for watch in &watches {
        in_order(watch)?;
        for (revision, value) in &watch.events {
            let is_made = writers
                .get(value)
                .zip(watch.call.acknowledged())
                .is_some_and(|(writer, end)| writer.invoked.index < end.index);
            if !is_made {
                let summary = format!(
                    "a watch of {} got {} at revision {revision}, which no call can have made",
                    watch.call.op.key(),
                    shown(value)
                );
                return Err(violated(summary, &[watch.call]));
            }
            changes.add(*revision, value, watch.call)?;
        }
    }
    watches.iter().map(|watch| without_gaps(watch, &changes)).sum()
}

fn watched<'o, 'h>(call: &'o Operation<'h>, from: &Value, events: &'h Value) -> Option<Watched<'o, 'h>> {
    let event = |event: &'h Value| {
        if let [Value::Int(revision), value] = items(event)? { Some((*revision, value)) } else { None }
    };
    let Value::Int(from) = from else { return None };
    Some(Watched { call, from: *from, events: items(events)?.iter().map(event).collect::<Option<_>>()? })
}

fn in_order(Watched { call, from, events }: &Watched<'_, '_>) -> Result<(), Verdict> {
    let key = call.op.key();
    let summary = match (events.first(), events.windows(2).find(|pair| pair[0].0 >= pair[1].0)) {
        (Some((first, _)), _) if first < from => {
            format!("a watch of {key} from revision {from} on went back to revision {first}")
        }
        (_, Some([(first, _), (second, _)])) if first == second => {
            format!("a watch of {key} got revision {first} twice")
        }
        (_, Some([(first, _), (second, _)])) => {
            format!("a watch of {key} got revision {second} after revision {first}")
        }
        _ => return Ok(()),
    };
    Err(violated(summary, &[call]))
}

/// Checks that a watch skipped no change, and returns the number of its events. The events must be in order,
/// and must all be in `changes`.
fn without_gaps(Watched { call, from, events }: &Watched<'_, '_>, changes: &Changes<'_, '_>) -> Examined {
    let mut pairs = changes.values.range(from..).zip(events);
    match pairs.find(|((known, _), (got, _))| *known != got) {
        Some(((skipped, (value, proof)), (got, _))) => {
            let summary = format!(
                "a watch of {} from revision {from} on got revision {got}, and skipped {} at revision {skipped}",
                call.op.key(),
                shown(value)
            );
            Err(violated(summary, &[proof, call]))
        }
        None => Ok(events.len() as u64),
    }
}
