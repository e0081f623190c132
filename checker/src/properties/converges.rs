//! `converges`: in the end, all replicas hold the same state, and it has every update that was acknowledged or seen.
//!
//! This is the promise of an eventually consistent store, so earlier reads may lag. Unlike in `lost-commits`, one replica that lags
//! at the end is a violation. The updates of a key decide whether it is a set or a list, a counter, or a register.
//! Reference: the workloads `g-set` and `pn-counter` of Maelstrom.

mod agreement;
pub(super) mod counter;
pub(super) mod elements;
mod order;
pub(super) mod register;

use rustc_hash::FxHashSet;
use vocabulary::WRITE_ONCE_PREFIX;

use super::by_key::{Examined, answer, count_in_keys, is_final, judge_keys, undecided};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Op, Operation, Recording, Value, visible};
use crate::model::change;
use crate::params::Params;
use crate::verdict::{Budget, Cause, Verdict, counted};
pub(super) use counter::Increments;

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::CONVERGES,
    summary: "In the end, all replicas agree, and have every update that was acknowledged or seen.",
    example: "checks: [converges]",
    settings: &[],
    needs: PropertyInput::HistoryAndFinalReads,
    shows: Harm::DivergedReplicas,
    applies: Applies::WithItsWorkload,
    judge,
};

/// An update of unknown outcome may take effect between two final reads. So a difference between replicas is a violation only if
/// the final reads show that it outlasted the time to converge. Any other difference at the end is inconclusive.
fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let within_ns = run.convergence_ns.unwrap_or(u64::MAX);
    let verdict = judge_keys(run, budget, "final reads", &|operations| {
        let Some(calls) = KeyCalls::new(operations, &|read| is_final(run, read)) else { return Ok(0) };
        calls.final_reads_hold()?;
        calls.earlier_reads_hold()?;
        agreement::judge(&calls, within_ns)?;
        match calls.data_type {
            DataType::Register => order::judge(run, &calls)?,
            DataType::List => elements::appear_once(&calls)?,
            DataType::Set | DataType::Counter => {}
        }
        every_replica_answered(run, operations, &calls)
    });
    let Verdict::Holds(coverage) = verdict else { return verdict };
    let remark = count_discarded(run, budget).ok().filter(|count| *count > 0).map(|count| {
        format!("{} lost to an older one, which `converges` allows", counted(count, "acknowledged updates"))
    });
    Verdict::Holds(coverage.with_remarks(remark))
}

/// The acknowledged updates of registers that have lost, at every node, to one that had been acknowledged before they began.
pub(super) fn count_discarded(run: &Run<'_>, budget: &Budget<'_>) -> Result<u64, Cause> {
    let counting = count_in_keys(run, budget, &|operations| {
        let calls = KeyCalls::new(operations, &|read| is_final(run, read));
        Ok(calls
            .filter(|calls| calls.data_type == DataType::Register)
            .map_or(0, |calls| order::discarded(&calls)))
    });
    counting.map_err(|verdict| match verdict {
        Verdict::Inconclusive(cause) => cause,
        Verdict::Holds(_) | Verdict::Violated(_) => unreachable!("only the budget ends a count"),
    })
}

/// Judges the reads of sets and counters that are not final: they may lag, but what they show must be real, and must last.
/// `finals` holds the positions of the final reads among the operations.
pub(crate) fn judge_earlier_reads(history: &Recording, finals: &[usize], budget: &Budget<'_>) -> Verdict {
    let starts: FxHashSet<usize> = finals.iter().map(|at| history.operation(*at).invoked.index).collect();
    let run = Run::of_history(history, None);
    judge_keys(&run, budget, "operations", &|operations| {
        if let Some(calls) = KeyCalls::new(operations, &|read| starts.contains(&read.invoked.index)) {
            calls.earlier_reads_hold()?;
        }
        Ok(operations.len() as u64)
    })
}

/// The data type of a key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DataType {
    Set,
    List,
    Counter,
    Register,
}

impl DataType {
    /// The type that this call changes, or that only it can read.
    fn of(op: &Op) -> Option<Self> {
        match op {
            Op::Add { .. } | Op::Members { .. } => Some(Self::Set),
            Op::Append { .. } => Some(Self::List),
            Op::Write { .. } | Op::Cas { .. } | Op::Delete { .. } => Some(Self::Register),
            _ => change(op).map(|_| Self::Counter),
        }
    }
}

/// A read that was answered.
#[derive(Clone, Copy)]
pub(super) struct Read<'c, 'h> {
    pub(super) call: &'c Operation<'h>,
    pub(super) seen: &'h Value,
}

impl Read<'_, '_> {
    /// The read in words, with its node. `kind` is "a read" or "a final read".
    pub(super) fn named(&self, kind: &str) -> String {
        match self.call.node {
            Some(node) => format!("{kind} at {}", visible(node)),
            None => kind.to_owned(),
        }
    }

    /// Whether this read was answered before `call` began.
    pub(super) fn ends_before(&self, call: &Operation<'_>) -> bool {
        super::by_key::precedes(self.call, call)
    }
}

/// The calls of one key, each kind in the order of the invocations.
pub(super) struct KeyCalls<'c, 'h> {
    pub(super) data_type: DataType,
    /// All updates, including the failed ones.
    pub(super) updates: Vec<&'c Operation<'h>>,
    earlier: Vec<Read<'c, 'h>>,
    pub(super) finals: Vec<Read<'c, 'h>>,
}

impl<'c, 'h> KeyCalls<'c, 'h> {
    /// Sorts the calls of a key. `None` if they do not all fit one [`DataType`].
    pub(super) fn new(
        operations: &'c [Operation<'h>],
        is_final: &dyn Fn(&Operation<'_>) -> bool,
    ) -> Option<Self> {
        let mut types = operations.iter().filter_map(|call| DataType::of(call.op));
        // A key that is only read is like a register that nobody wrote.
        let data_type = types.next().unwrap_or(DataType::Register);
        if types.any(|other| other != data_type) {
            return None;
        }
        let mut calls = Self { data_type, updates: Vec::new(), earlier: Vec::new(), finals: Vec::new() };
        for call in operations {
            if !call.op.is_read() {
                DataType::of(call.op)?;
                calls.updates.push(call);
            } else if let Some(seen) = answer(call) {
                let reads = if is_final(call) { &mut calls.finals } else { &mut calls.earlier };
                reads.push(Read { call, seen });
            }
        }
        Some(calls)
    }

    /// The earlier reads show nothing that cannot be there, and the final reads have what they show.
    fn earlier_reads_hold(&self) -> Result<(), Verdict> {
        match self.data_type {
            DataType::Set | DataType::List => elements::judge_earlier_reads(self),
            DataType::Counter => counter::judge_earlier_reads(self),
            DataType::Register => register::judge_earlier_reads(self),
        }
    }

    /// Each final read, by itself, fits the updates.
    fn final_reads_hold(&self) -> Result<(), Verdict> {
        match self.data_type {
            DataType::Set | DataType::List => elements::judge_final_reads(self, "a final read"),
            DataType::Counter => counter::judge_final_reads(self, "a final read"),
            DataType::Register => register::judge_final_reads(self),
        }
    }
}

/// Returns the number of final reads. The key is inconclusive if it was not read at the end, or if a replica
/// did not answer.
fn every_replica_answered(run: &Run<'_>, operations: &[Operation<'_>], calls: &KeyCalls<'_, '_>) -> Examined {
    if calls.updates.is_empty() {
        return Ok(0);
    }
    let key = operations[0].op.key();
    let examined = calls.finals.len() as u64;
    if calls.updates.iter().all(|update| update.failed()) {
        return Ok(examined);
    }
    let answered: FxHashSet<Option<&str>> = calls.finals.iter().map(|read| read.call.node).collect();
    let mut asked = operations.iter().filter(|call| call.op.is_read() && is_final(run, call));
    if let Some(node) = asked.find(|read| !answered.contains(&read.node)).and_then(|read| read.node) {
        return Err(undecided(format!("{node} did not answer the final read of {key}")));
    }
    // Only a sample of the keys that are written once is read at the end.
    if examined == 0 && !key.0.starts_with(WRITE_ONCE_PREFIX) {
        return Err(undecided(format!("key {key} was never read at the end")));
    }
    Ok(examined)
}
