//! `delivery`: a queue delivers every acknowledged element, and no element that nobody put there.
//!
//! The order is not judged; `linearizable` does that. A loss is proved by a final dequeue that found the queue empty. Each dequeue
//! of unknown outcome may have taken one element, so it excuses one that is missing. Elements must be unique.

use std::cell::Cell;

use rustc_hash::{FxHashMap, FxHashSet};

use super::by_key::{
    Examined, answer, argument, count_in_keys, is_final, is_set, judge_keys, precedes, undecided, violated,
};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Operation, Value};
use crate::params::{Params, Setting, SettingType};
use crate::verdict::{Budget, Summary, Verdict, counted};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::DELIVERY,
    summary: "A queue delivers every acknowledged element, and no element that nobody put there.",
    example: "checks: [delivery]",
    settings: &[Setting {
        name: "duplicates",
        kind: SettingType::Word(&["allowed", "forbidden"]),
        default: Some("allowed"),
        doc: "Whether an element may be delivered twice. Most brokers deliver at least once.",
    }],
    needs: PropertyInput::HistoryAndFinalReads,
    shows: Harm::WrongAnswer,
    applies: Applies::WithItsWorkload,
    judge,
};

/// What became of the elements of some queues.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Deliveries {
    pub acknowledged: u64,
    /// The missing elements of emptied queues, beyond those that are `excused`.
    pub lost: u64,
    /// The missing elements that dequeues of unknown outcome may have taken.
    pub excused: u64,
    /// The deliveries of an element after its first one.
    pub duplicates: u64,
}

/// Counts over all queues, also after a violation. `None` if the budget ends first.
pub fn count_deliveries(run: &Run<'_>, budget: &Budget<'_>) -> Option<Deliveries> {
    let all = Cell::new(Deliveries::default());
    let counting = count_in_keys(run, budget, &|operations| {
        let queue = Queue::new(run, operations);
        let (missing, sum) = (queue.missing().len() as u64, all.get());
        let excused = missing.min(queue.unknown as u64);
        all.set(Deliveries {
            acknowledged: sum.acknowledged + queue.acknowledged().count() as u64,
            lost: sum.lost + queue.emptied.map_or(0, |_| missing - excused),
            excused: sum.excused + excused,
            duplicates: sum.duplicates + (queue.deliveries - queue.taken.len()) as u64,
        });
        Ok(0)
    });
    counting.is_ok().then(|| all.get())
}

fn judge(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    let once = is_set(params, "duplicates", "forbidden");
    let all = count_deliveries(run, budget).unwrap_or_default();
    let verdict = judge_keys(run, budget, "acknowledged elements", &|operations| {
        judge_dequeues(operations, once)?;
        judge_losses(&Queue::new(run, operations), all.lost)
    });
    let Verdict::Holds(mut coverage) = verdict else { return verdict };
    if all.excused > 0 {
        coverage.unit +=
            &format!(" ({} missing, which dequeues of unknown outcome may have taken)", all.excused);
    }
    let duplicates =
        (all.duplicates > 0).then(|| format!("{} of the deliveries repeated an earlier one", all.duplicates));
    Verdict::Holds(coverage.with_remarks(duplicates))
}

/// The calls of one queue.
struct Queue<'c, 'h> {
    operations: &'c [Operation<'h>],
    taken: FxHashSet<&'h Value>,
    deliveries: usize,
    /// The number of dequeues of unknown outcome.
    unknown: usize,
    /// The last final dequeue that found the queue empty.
    emptied: Option<&'c Operation<'h>>,
}

impl<'c, 'h> Queue<'c, 'h> {
    fn new(run: &Run<'_>, operations: &'c [Operation<'h>]) -> Self {
        let mut queue =
            Self { operations, taken: FxHashSet::default(), deliveries: 0, unknown: 0, emptied: None };
        for dequeue in dequeues(operations) {
            match answer(dequeue) {
                None => queue.unknown += 1,
                Some(Value::Nil) => queue.emptied = Some(dequeue).filter(|dequeue| is_final(run, dequeue)),
                Some(element) => {
                    queue.taken.insert(element);
                    queue.deliveries += 1;
                }
            }
        }
        queue
    }

    fn acknowledged(&self) -> impl Iterator<Item = (&'h Value, &'c Operation<'h>)> {
        enqueues(self.operations).filter(|(_, enqueue)| enqueue.reply().is_some())
    }

    /// The acknowledged elements that were never delivered, and that did not come after the queue was emptied.
    fn missing(&self) -> Vec<(&'h Value, &'c Operation<'h>)> {
        let is_missing = |(element, enqueue): &(&Value, &Operation<'_>)| {
            !self.taken.contains(element) && self.emptied.is_none_or(|empty| precedes(enqueue, empty))
        };
        self.acknowledged().filter(is_missing).collect()
    }
}

fn enqueues<'c, 'h>(operations: &'c [Operation<'h>]) -> impl Iterator<Item = (&'h Value, &'c Operation<'h>)> {
    operations.iter().filter_map(|call| Some((argument(call, "enqueue")?, call)))
}

fn dequeues<'c, 'h>(operations: &'c [Operation<'h>]) -> impl Iterator<Item = &'c Operation<'h>> {
    operations.iter().filter(|call| call.op.name() == "dequeue" && !call.failed())
}

/// Each delivered element was put there, and with `once`, is delivered only once.
fn judge_dequeues(operations: &[Operation<'_>], once: bool) -> Result<(), Verdict> {
    let key = operations[0].op.key();
    let put: FxHashMap<&Value, &Operation<'_>> = enqueues(operations).collect();
    if put.len() < enqueues(operations).count() {
        return Err(undecided(format!("an element was put into {key} twice")));
    }
    let mut taken = FxHashMap::default();
    for dequeue in dequeues(operations) {
        match answer(dequeue) {
            None | Some(Value::Nil) => {}
            Some(element) => match (put.get(element), taken.insert(element, dequeue)) {
                (None, _) => {
                    return Err(violated(
                        format!("{key} delivered {element}, which nobody put there"),
                        &[dequeue],
                    ));
                }
                (Some(enqueue), _) if enqueue.failed() => {
                    return Err(violated(
                        format!("{key} delivered {element}, whose enqueue had failed"),
                        &[enqueue, dequeue],
                    ));
                }
                (Some(enqueue), _) if precedes(dequeue, enqueue) => {
                    return Err(violated(
                        format!("{key} delivered {element} before its enqueue began"),
                        &[dequeue, enqueue],
                    ));
                }
                (_, Some(first)) if once => {
                    return Err(violated(format!("{key} delivered {element} twice"), &[first, dequeue]));
                }
                _ => {}
            },
        }
    }
    Ok(())
}

/// Returns the number of acknowledged elements. `lost_in_all` is the count over all queues.
fn judge_losses(queue: &Queue<'_, '_>, lost_in_all: u64) -> Examined {
    let (key, missing, unknown) = (queue.operations[0].op.key(), queue.missing(), queue.unknown);
    let Some((element, enqueue)) = missing.get(unknown) else {
        return Ok(queue.acknowledged().count() as u64);
    };
    let empty = queue.emptied.ok_or_else(|| undecided(format!("{key} was not emptied at the end")))?;
    let in_others = lost_in_all.saturating_sub((missing.len() - unknown) as u64);
    let summary = Summary::from(format!(
        "{key} lost elements: it is empty and never delivered {}, {element} among them",
        counted(missing.len() as u64, "acknowledged elements")
    ))
    .then(format!("Dequeues of unknown outcome can explain {unknown}"))
    .then_all((in_others > 0).then(|| format!("The other queues lost at least {in_others}")));
    Err(violated(summary, &[enqueue, empty]))
}
