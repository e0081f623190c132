//! Compares the final reads of the replicas with each other.
//!
//! Invariant: an update of unknown outcome may take effect at any time, even between two final reads, and the replicas then get
//! their full time to agree again. So a difference is a violation only if the reads show that it lasted that long.

use std::collections::BTreeMap;

use rustc_hash::FxHashSet;

use super::{DataType, KeyCalls, Read, counter, elements};
use crate::history::{Operation, Value, visible};
use crate::properties::by_key::{items, undecided, violated};
use crate::verdict::Verdict;

/// The last final reads of one replica that all show the same state.
struct LastState<'c, 'h> {
    first: Read<'c, 'h>,
    last: Read<'c, 'h>,
}

impl LastState<'_, '_> {
    fn node(&self) -> String {
        visible(self.last.call.node.unwrap_or("another node")).into_owned()
    }
}

pub(super) fn judge(calls: &KeyCalls<'_, '_>, within_ns: u64) -> Result<(), Verdict> {
    if matches!(calls.data_type, DataType::Set | DataType::List) {
        every_element_spreads(calls, within_ns)?;
    }
    let mut replicas: BTreeMap<Option<&str>, LastState<'_, '_>> = BTreeMap::new();
    for &read in &calls.finals {
        let state = replicas.entry(read.call.node).or_insert(LastState { first: read, last: read });
        if !is_same(calls.data_type, state.last.seen, read.seen) {
            state.first = read;
        }
        state.last = read;
    }
    let replicas: Vec<LastState<'_, '_>> = replicas.into_values().collect();
    let mut result = Ok(());
    for (at, one) in replicas.iter().enumerate() {
        for other in &replicas[at + 1..] {
            if is_same(calls.data_type, one.last.seen, other.last.seen) {
                continue;
            }
            let nodes = format!("{} and {}", one.node(), other.node());
            let key = one.last.call.op.key();
            if let Some(proof) = lasting_difference(calls, one, other, within_ns) {
                let how = match calls.data_type {
                    DataType::Counter | DataType::Register => {
                        format!("they hold {} and {}", one.last.seen, other.last.seen)
                    }
                    DataType::Set | DataType::List => {
                        "they hold different elements, or in another order".to_owned()
                    }
                };
                let summary = format!(
                    "the replicas do not converge: {nodes} still differ in {key} after their time to agree: {how}"
                );
                return Err(violated(summary, &proof));
            }
            result = Err(undecided(format!(
                "{nodes} differ in {key} at the end, but no later reads show that the difference lasts. An update of \
                 unknown outcome may have taken effect late"
            )));
        }
    }
    result
}

fn is_same(data_type: DataType, one: &Value, other: &Value) -> bool {
    match data_type {
        DataType::Set => members(one) == members(other),
        DataType::List => items(one) == items(other),
        DataType::Counter => counter::sum(one) == counter::sum(other),
        DataType::Register => one == other,
    }
}

fn members(set: &Value) -> FxHashSet<&Value> {
    items(set).unwrap_or_default().iter().collect()
}

/// Whether `later` began at least `within_ns` after `earlier` was acknowledged.
fn is_long_after(earlier: &Operation<'_>, later: &Operation<'_>, within_ns: u64) -> bool {
    let gap = earlier.acknowledged().and_then(|end| later.invoked.time.checked_sub(end.time));
    gap.is_some_and(|gap| gap >= within_ns)
}

/// An element that one final read shows must be in all that begin after the time to agree.
fn every_element_spreads(calls: &KeyCalls<'_, '_>, within_ns: u64) -> Result<(), Verdict> {
    let sightings = elements::first_sightings(&calls.finals)?;
    for later in &calls.finals {
        let kept = members(later.seen);
        for (element, first) in &sightings {
            if is_long_after(first.call, later.call, within_ns) && !kept.contains(element) {
                let summary = format!(
                    "the replicas do not converge: {} shows {element} in {}, and after their time to agree, {} does not",
                    first.named("a final read"),
                    first.call.op.key(),
                    later.named("a read")
                );
                return Err(violated(summary, &[first.call, later.call]));
            }
        }
    }
    Ok(())
}

/// The reads that prove that two replicas differed for the whole time to agree, or that no update was left to make them differ.
fn lasting_difference<'c, 'h>(
    calls: &KeyCalls<'c, 'h>,
    one: &LastState<'c, 'h>,
    other: &LastState<'c, 'h>,
    within_ns: u64,
) -> Option<Vec<&'c Operation<'h>>> {
    let lasts = [one.last.call, other.last.call];
    let is_long_ago = |call: &Operation<'_>| lasts.iter().all(|last| is_long_after(call, last, within_ns));
    if is_long_ago(one.first.call) && is_long_ago(other.first.call) {
        return Some(vec![one.first.call, other.first.call, one.last.call, other.last.call]);
    }
    if calls.updates.iter().all(|update| update.failed() || is_long_ago(update)) {
        return Some(lasts.to_vec());
    }
    None
}
