//! The writes of a register that later ones replaced. A final read says nothing about them.
//!
//! A read of an older value may be stale, so it proves no loss. A CAS that succeeds acts on the state that the store keeps. If that
//! state lacks an acknowledged update, the store has lost one. Invariant: only a value with a single writer is used as proof.

use rustc_hash::FxHashMap;

use super::Loss;
use crate::history::{Op, Value};
use crate::linearizability::{Call, Contradiction, OPEN};
use crate::verdict::Summary;

/// The certain updates of a register.
pub(super) struct Timeline<'c, 'h> {
    /// The updates that certainly took effect, in the order of their invocations.
    certain: Vec<&'c Call<'h>>,
    /// For each position in `certain`: the update at or after that position that returned first.
    first_done: Vec<&'c Call<'h>>,
    /// The writer of each value, or `None` for a value with several writers.
    writers: FxHashMap<&'h Value, Option<&'c Call<'h>>>,
}

impl<'c, 'h> Timeline<'c, 'h> {
    /// `None` unless these are updates of a register. They stand in the order of their invocations.
    pub(super) fn new(updates: &'c [Call<'h>]) -> Option<Self> {
        let mut writers = FxHashMap::default();
        for call in updates {
            if !matches!(call.op, Op::Write { .. } | Op::Cas { .. } | Op::Delete { .. }) {
                return None;
            }
            writers.entry(call.puts()?).and_modify(|only| *only = None).or_insert(Some(call));
        }
        let certain: Vec<_> = updates.iter().filter(|call| call.ret != OPEN).collect();
        let mut first_done = certain.clone();
        for at in (1..first_done.len()).rev() {
            if first_done[at].ret < first_done[at - 1].ret {
                first_done[at - 1] = first_done[at];
            }
        }
        Some(Self { certain, first_done, writers })
    }

    /// The certain update that returned first, among those that began after this instant.
    fn first_after(&self, instant: u32) -> Option<&'c Call<'h>> {
        self.first_done.get(self.certain.partition_point(|call| call.call <= instant)).copied()
    }

    /// If a call found a value that had been replaced before it began: the writer of the value, and the update that replaced it.
    fn missed_by(&self, call: &Call<'h>) -> Option<(Option<&'c Call<'h>>, &'c Call<'h>)> {
        let writer = match (call.observes()?, self.writers.get(call.observes()?)) {
            (Value::Nil, None) => None,
            (Value::Nil, Some(_)) | (_, None | Some(None)) => return None,
            (_, Some(Some(writer))) => Some(*writer),
        };
        let missed = self.first_after(writer.map_or(0, |writer| writer.ret))?;
        (missed.ret < call.call).then_some((writer, missed))
    }

    /// A CAS that succeeded on a value which an acknowledged update had replaced.
    pub(super) fn rolled_back(&self) -> Loss<'h> {
        self.certain.iter().find_map(|cas| {
            let (writer, missed) = self.missed_by(cas)?;
            let why = Summary::from(format!(
                "lost write: {missed} had replaced {}, and later {cas} succeeded",
                cas.observes()?
            ))
            .then("So the store dropped one of these two updates");
            let proof: Vec<Call<'h>> = writer.into_iter().chain([missed, *cas]).copied().collect();
            let calls = (0..proof.len()).collect();
            Some((proof, Contradiction::new(calls, why)))
        })
    }

    /// The acknowledged updates among `calls` whose loss no final read could show.
    pub(super) fn hidden(&self, calls: &[Call<'h>], is_final: impl Fn(&Call<'h>) -> bool) -> Hidden {
        let reads = || calls.iter().filter(|call| call.op.is_read());
        let last: Vec<_> = reads().filter(|read| is_final(read)).filter_map(Call::observes).collect();
        let is_replaced =
            |call: &&Call<'h>| call.ret != OPEN && call.puts().is_some_and(|put| !last.contains(&put));
        let mut last_seen: FxHashMap<&Value, u32> = FxHashMap::default();
        for call in calls.iter().filter(|call| call.ret != OPEN) {
            last_seen.extend(call.observes().map(|value| (value, call.call)));
        }
        let never_again = |read: &Call<'h>| {
            let (_, missed) = self.missed_by(read)?;
            last_seen.get(missed.puts()?).is_none_or(|seen| *seen < read.call).then_some(missed.origin)
        };
        let mut suspects: Vec<u32> = reads().filter_map(never_again).collect();
        suspects.sort_unstable();
        suspects.dedup();
        let replaced = calls.iter().filter(is_replaced);
        let missed = replaced.clone().filter(|call| suspects.binary_search(&call.origin).is_ok());
        Hidden { replaced: replaced.count() as u64, missed: missed.count() as u64 }
    }
}

/// Acknowledged updates that cannot be judged.
#[derive(Clone, Copy, Default)]
pub(super) struct Hidden {
    /// The number of updates that other updates replaced.
    pub(super) replaced: u64,
    /// The replaced updates that a read missed, and that nobody saw afterwards.
    pub(super) missed: u64,
}
