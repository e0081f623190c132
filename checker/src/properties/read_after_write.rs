//! `read-after-write`: every read shows all updates that were acknowledged before it began, and nothing that nobody wrote.
//!
//! This is the promise of overlapping quorums without a write-back. Invariant: each read is compared with the updates alone, and never
//! with another read. So an update that is in flight, or has an unknown outcome, may appear and vanish again any number of times.
//! Reference: the regular register of Lamport, On Interprocess Communication, 1986.

use rustc_hash::FxHashMap;

use super::by_key::{Examined, count_in_keys, precedes, violated};
use super::converges::{DataType, KeyCalls, Read, counter, elements, register};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Operation, Value};
use crate::linearizability::describe;
use crate::params::Params;
use crate::verdict::{Budget, Coverage, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::READ_AFTER_WRITE,
    summary: "Every read shows all updates that were acknowledged before it began, and nothing that nobody wrote.",
    example: "checks: [read-after-write]",
    settings: &[],
    needs: PropertyInput::History,
    shows: Harm::WrongValue,
    applies: Applies::Usually,
    judge,
};

const READ: &str = "a read";

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    match count_in_keys(run, budget, &judge_key) {
        Ok(examined) => Verdict::Holds(Coverage::new(examined, "reads")),
        Err(verdict) => verdict,
    }
}

fn judge_key(operations: &[Operation<'_>]) -> Examined {
    // Every read has to be as current as a final read of `converges`.
    let Some(calls) = KeyCalls::new(operations, &|_| true) else { return Ok(0) };
    match calls.data_type {
        DataType::Set | DataType::List => elements::judge_final_reads(&calls, READ)?,
        DataType::Counter => counter::judge_final_reads(&calls, READ)?,
        DataType::Register => {
            register::show_written_values(&calls, &calls.finals, READ)?;
            show_current_values(&calls)?;
        }
    }
    Ok(calls.finals.len() as u64)
}

/// No read of a register shows a value that an acknowledged update had replaced before the read began.
fn show_current_values(calls: &KeyCalls<'_, '_>) -> Result<(), Verdict> {
    let mut writers: FxHashMap<&Value, Vec<&Operation<'_>>> = FxHashMap::default();
    let mut acknowledged = Vec::new();
    for &update in &calls.updates {
        let Some(value) = register::written(update) else { continue };
        writers.entry(value).or_default().push(update);
        if update.acknowledged().is_some() {
            acknowledged.push(update);
        }
    }
    for read in &calls.finals {
        let writer = last_writer(writers.get(read.seen).map_or(&[], Vec::as_slice), read);
        let first =
            writer.map_or(0, |writer| acknowledged.partition_point(|update| !precedes(writer, update)));
        let mut later =
            acknowledged[first..].iter().take_while(|update| update.invoked.index < read.call.invoked.index);
        if let Some(missed) = later.find(|update| precedes(update, read.call)) {
            let summary = format!(
                "{} saw {} in {}, although {} had been acknowledged before it began",
                read.named(READ),
                read.seen,
                read.call.op.key(),
                describe(missed.op, missed.reply())
            );
            return Err(violated(summary, &Vec::from_iter(writer.into_iter().chain([*missed, read.call]))));
        }
    }
    Ok(())
}

/// Of these writers of the value that a read saw, the one that may have taken effect last. `None` if the read saw the initial value.
fn last_writer<'c, 'h>(writers: &[&'c Operation<'h>], read: &Read<'_, '_>) -> Option<&'c Operation<'h>> {
    let begun = writers.iter().copied().filter(|writer| !read.ends_before(writer));
    begun.max_by_key(|writer| writer.acknowledged().map_or(usize::MAX, |end| end.index))
}
