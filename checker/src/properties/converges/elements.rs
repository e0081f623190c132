//! The reads of a set or a list that only grows.
//!
//! Invariant: an element that a read has shown counts as acknowledged from then on, whatever its own client was told.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{KeyCalls, Read};
use crate::history::{Op, Operation, Value};
use crate::properties::by_key::{items, precedes, undecided, violated};
use crate::verdict::{PERHAPS_UNKNOWN, Summary, Verdict};

/// The element that an update adds.
fn element<'h>(update: &Operation<'h>) -> Option<&'h Value> {
    match update.op {
        Op::Add { value, .. } | Op::Append { value, .. } => Some(value),
        _ => None,
    }
}

/// The elements that a read shows.
pub(super) fn shown<'h>(read: &Read<'_, 'h>) -> Result<&'h [Value], Verdict> {
    items(read.seen)
        .ok_or_else(|| undecided(format!("a read saw {}, which is no set and no list", read.seen)))
}

/// For each element, the first add that may have taken effect, or else one that failed.
struct Adds<'c, 'h>(FxHashMap<&'h Value, &'c Operation<'h>>);

impl<'c, 'h> Adds<'c, 'h> {
    fn new(calls: &KeyCalls<'c, 'h>) -> Self {
        let mut adds = FxHashMap::default();
        for &update in &calls.updates {
            let Some(element) = element(update) else { continue };
            let first = adds.entry(element).or_insert(update);
            if first.failed() {
                *first = update;
            }
        }
        Self(adds)
    }

    /// The add that explains why a read shows this element. `kind` is "a read" or "a final read".
    fn explain(
        &self,
        element: &Value,
        read: &Read<'_, '_>,
        kind: &str,
    ) -> Result<&'c Operation<'h>, Verdict> {
        let shows = || format!("{} shows {element} in {}", read.named(kind), read.call.op.key());
        match self.0.get(element) {
            None => Err(violated(format!("{}, but no client added it", shows()), &[read.call])),
            Some(add) if add.failed() => Err(violated(
                Summary::from(format!("{}, but its add failed", shows())).then(PERHAPS_UNKNOWN),
                &[add, read.call],
            )),
            Some(add) if read.ends_before(add) => {
                Err(violated(format!("{} before its add began", shows()), &[read.call, add]))
            }
            Some(add) => Ok(add),
        }
    }
}

/// Each element that these reads show, with the read that was answered first, in the order of their first appearance.
pub(super) fn first_sightings<'c, 'h>(
    reads: &[Read<'c, 'h>],
) -> Result<Vec<(&'h Value, Read<'c, 'h>)>, Verdict> {
    let end = |read: &Read<'_, '_>| read.call.completed.map(|end| end.index);
    let mut sightings = Vec::new();
    let mut places = FxHashMap::default();
    for read in reads {
        for element in shown(read)? {
            let place = *places.entry(element).or_insert(sightings.len());
            match sightings.get_mut(place) {
                None => sightings.push((element, *read)),
                Some((_, first)) if end(read) < end(first) => *first = *read,
                Some(_) => {}
            }
        }
    }
    Ok(sightings)
}

pub(super) fn judge_earlier_reads(calls: &KeyCalls<'_, '_>) -> Result<(), Verdict> {
    let adds = Adds::new(calls);
    let mut observed = Vec::new();
    for (element, read) in first_sightings(&calls.earlier)? {
        observed.push((element, adds.explain(element, &read, "a read")?, read));
    }
    for last in &calls.finals {
        let kept: FxHashSet<&Value> = shown(last)?.iter().collect();
        for (element, add, read) in &observed {
            if read.ends_before(last.call) && !kept.contains(element) {
                let survives =
                    |other: &Read<'_, '_>| items(other.seen).is_some_and(|all| all.contains(element));
                let what = if calls.finals.iter().any(survives) {
                    "the replicas do not converge"
                } else {
                    "lost element"
                };
                let summary = format!(
                    "{what}: {} saw {element} in {}, but {} does not show it",
                    read.named("a read"),
                    read.call.op.key(),
                    last.named("a final read")
                );
                return Err(violated(summary, &[add, read.call, last.call]));
            }
        }
    }
    Ok(())
}

/// `kind` is "a read" or "a final read".
pub(in crate::properties) fn judge_final_reads(calls: &KeyCalls<'_, '_>, kind: &str) -> Result<(), Verdict> {
    let adds = Adds::new(calls);
    for read in &calls.finals {
        let elements = shown(read)?;
        let kept: FxHashSet<&Value> = elements.iter().collect();
        for add in calls.updates.iter().filter(|add| precedes(add, read.call)) {
            if let Some(value) = element(add).filter(|value| !kept.contains(value)) {
                let summary = format!(
                    "{value} was added to {} and acknowledged, but {} does not show it",
                    add.op.key(),
                    read.named(kind)
                );
                return Err(violated(summary, &[add, read.call]));
            }
        }
        for element in elements {
            adds.explain(element, read, kind)?;
        }
    }
    Ok(())
}

/// No final read of a list shows an element more often than it may have been appended.
pub(super) fn appear_once(calls: &KeyCalls<'_, '_>) -> Result<(), Verdict> {
    let mut appends: FxHashMap<&Value, Vec<&Operation<'_>>> = FxHashMap::default();
    for &update in calls.updates.iter().filter(|update| !update.failed()) {
        if let Some(element) = element(update) {
            appends.entry(element).or_default().push(update);
        }
    }
    for read in &calls.finals {
        let mut counts: FxHashMap<&Value, usize> = FxHashMap::default();
        for element in shown(read)? {
            let count = counts.entry(element).or_default();
            *count += 1;
            if let Some(appends) = appends.get(element).filter(|appends| appends.len() < *count) {
                let summary = format!(
                    "duplicate element: {} shows {element} in {} more often than it was appended",
                    read.named("a final read"),
                    read.call.op.key()
                );
                return Err(violated(summary, &[appends.as_slice(), &[read.call]].concat()));
            }
        }
    }
    Ok(())
}
