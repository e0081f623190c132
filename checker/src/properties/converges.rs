//! `converges`: each final read of a set or a counter shows every acknowledged update.
//!
//! This is the promise of an eventually consistent store, so earlier reads may show anything. Each final read is judged alone: two
//! nodes may differ in an update of unknown outcome. Unlike in `lost-commits`, one node that lags is a violation.
//! Reference: the workloads `g-set` and `pn-counter` of Maelstrom.

use rustc_hash::FxHashSet;

use super::by_key::{answer, is_final, items, judge_keys, precedes, undecided, violated};
use super::{PackedRun, PropertyInput, PropertyKind};
use crate::history::{Op, Operation, Value, visible};
use crate::params::Params;
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: "converges",
    summary: "Each final read of a set or a counter shows every acknowledged update.",
    example: "checks: [converges]",
    settings: &[],
    needs: PropertyInput::HistoryAndFinalReads,
    judge: |run, params, budget| super::judge_history(run, params, budget, judge),
    judge_packed: judge,
};

fn judge(run: &PackedRun<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    judge_keys(run, budget, "final reads", &|operations| {
        let is_update = |call: &&Operation<'_>| matches!(call.op.name(), "add" | "increment");
        let updates: Vec<&Operation<'_>> = operations.iter().filter(is_update).collect();
        let Some(first) = updates.first() else { return Ok(0) };
        let judge_read = if matches!(first.op, Op::Add { .. }) { of_set } else { of_counter };
        let reads = || operations.iter().filter(|call| call.op.is_read() && is_final(run, call));
        let (mut examined, mut answered) = (0, FxHashSet::default());
        for (read, seen) in reads().filter_map(|read| Some((read, answer(read)?))) {
            judge_read(&updates, read, seen)?;
            answered.insert(read.node);
            examined += 1;
        }
        let key = first.op.key();
        match reads().find(|read| !answered.contains(&read.node)).and_then(|read| read.node) {
            _ if updates.iter().all(|update| update.failed()) => Ok(examined),
            Some(node) => Err(undecided(format!("{node} did not answer the final read of {key}"))),
            None if examined == 0 => Err(undecided(format!("key {key} was never read at the end"))),
            None => Ok(examined),
        }
    })
}

/// A final read in words, with its node.
fn named(read: &Operation<'_>) -> String {
    read.node.map_or_else(|| "a final read".to_owned(), |node| format!("a final read at {}", visible(node)))
}

fn of_set(updates: &[&Operation<'_>], read: &Operation<'_>, seen: &Value) -> Result<(), Verdict> {
    let members =
        items(seen).ok_or_else(|| undecided(format!("a final read saw {seen}, which is no set")))?;
    let mut unexplained: FxHashSet<&Value> = members.iter().collect();
    let shown = unexplained.clone();
    for add in updates.iter().filter(|add| !add.failed()) {
        let Op::Add { key, value } = add.op else { continue };
        unexplained.remove(value);
        if precedes(add, read) && !shown.contains(value) {
            let summary =
                format!("{value} was added to {key} and acknowledged, but {} does not show it", named(read));
            return Err(violated(summary, &[add, read]));
        }
    }
    match unexplained.into_iter().min() {
        Some(value) => Err(violated(
            format!("{} shows {value}, but no client added it, or its add failed", named(read)),
            &[read],
        )),
        None => Ok(()),
    }
}

fn of_counter(updates: &[&Operation<'_>], read: &Operation<'_>, seen: &Value) -> Result<(), Verdict> {
    let seen = match seen {
        Value::Int(sum) => i128::from(*sum),
        Value::Nil => 0,
        other => return Err(undecided(format!("a final read saw {other}, which is no number"))),
    };
    let (mut certain, mut less, mut more) = (0, 0, 0);
    for update in updates.iter().filter(|update| !update.failed()) {
        let Op::Other { argument: Value::Int(by), .. } = update.op else { continue };
        let sum = match by {
            _ if precedes(update, read) => &mut certain,
            ..0 => &mut less,
            0.. => &mut more,
        };
        *sum += i128::from(*by);
    }
    let (least, most) = (certain + less, certain + more);
    if (least..=most).contains(&seen) {
        return Ok(());
    }
    let mut summary = format!("the acknowledged updates add up to {certain}, but {} saw {seen}", named(read));
    if least < most {
        summary += &format!(". With the updates of unknown outcome, {least} to {most} is possible");
    }
    Err(violated(summary, &[read]))
}
