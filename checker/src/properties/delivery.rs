//! `delivery`: a queue delivers every acknowledged element, and no element that nobody put there.
//!
//! The order is not judged; `linearizable` does that. A loss is proved by a final dequeue that found the queue empty. Each dequeue
//! of unknown outcome may have taken one element, so it excuses one that is missing. Elements must be unique.

use std::cell::Cell;

use rustc_hash::FxHashMap;

use super::by_key::{answer, argument, is_final, is_set, judge_keys, precedes, undecided, violated};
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

fn judge(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    let once = is_set(params, "duplicates", "forbidden");
    let excused = Cell::new(0);
    let judge_queue = |operations: &[Operation<'_>]| {
        let (acknowledged, missing) = of_queue(run, operations, once)?;
        excused.set(excused.get() + missing);
        Ok(acknowledged)
    };
    let mut verdict = judge_keys(run, budget, "acknowledged elements", &judge_queue);
    if let (Verdict::Holds(coverage), missing @ 1..) = (&mut verdict, excused.get()) {
        coverage.unit += &format!(" ({missing} missing, which dequeues of unknown outcome may have taken)");
    }
    verdict
}

/// Returns the number of acknowledged elements, and how many of them dequeues of unknown outcome must explain.
fn of_queue(run: &Run<'_>, operations: &[Operation<'_>], once: bool) -> Result<(u64, usize), Verdict> {
    let key = operations[0].op.key();
    let enqueues = || operations.iter().filter_map(|call| Some((argument(call, "enqueue")?, call)));
    let put: FxHashMap<&Value, &Operation<'_>> = enqueues().collect();
    if put.len() < enqueues().count() {
        return Err(undecided(format!("an element was put into {key} twice")));
    }
    let mut taken = FxHashMap::default();
    let mut unknown = 0;
    let mut empty = None;
    for dequeue in operations.iter().filter(|call| call.op.name() == "dequeue" && !call.failed()) {
        match answer(dequeue) {
            None => unknown += 1,
            Some(Value::Nil) => empty = Some(dequeue),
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
    let acknowledged = || enqueues().filter(|(_, enqueue)| enqueue.reply().is_some());
    let mut missing: Vec<_> = acknowledged().filter(|(element, _)| !taken.contains_key(element)).collect();
    if missing.len() > unknown {
        let empty = empty.filter(|dequeue| is_final(run, dequeue));
        let empty = empty.ok_or_else(|| undecided(format!("{key} was not emptied at the end")))?;
        missing.retain(|(_, enqueue)| precedes(enqueue, empty));
        if let Some((element, enqueue)) = missing.get(unknown) {
            let summary = Summary::from(format!(
                "{key} lost elements: it is empty and never delivered {}, {element} among them",
                counted(missing.len() as u64, "acknowledged elements")
            ))
            .then(format!("Dequeues of unknown outcome can explain {unknown}"));
            return Err(violated(summary, &[enqueue, empty]));
        }
    }
    Ok((acknowledged().count() as u64, missing.len()))
}
