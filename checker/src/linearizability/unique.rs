//! Registers whose values are written once each: exact, in O(n log n), with any number of unknown operations.
//!
//! Each value has one producer, so the operations fall into chains: a blind write (or the initial nil), its reads, the
//! CAS that replaces it, the reads of that one's value, and so on. A chain is contiguous in every valid order, and the
//! zone theorem arranges the chains. An unknown operation counts only if its value was observed. Refused CAS that do
//! not say what they found are left out at first (what is violated without them stays violated), then placed into the
//! witness; where they do not fit into it, the search decides.
//!
//! Not covered: a value with two producers, a delete (it recreates nil), lists.
//! References: Gibbons & Korach 1997 for reads and writes; Lee & Mathur, arXiv 2410.04581.

use std::ops::Range;

use super::calls::sort_by_call;
use super::numbers::Numbers;
use super::placement::CallBlocks;
use super::sources::{old_value, unwritten};
use super::zones::{self, Zone};
use super::{Call, Contradiction, KeyResult, OPEN, placement};
use crate::history::{Op, Reply, Value};
use crate::verdict::{Budget, Summary};

/// The id of the initial value, nil.
const INITIAL: usize = 0;
const NONE: usize = usize::MAX;

/// The position of a call, or [`NONE`], in half the memory. A recording has fewer calls than 32 bits can count.
#[derive(Clone, Copy)]
struct Place(u32);

impl Place {
    fn of(at: usize) -> Self {
        Self(at.wrapping_add(1) as u32)
    }

    fn get(self) -> usize {
        (self.0 as usize).wrapping_sub(1)
    }
}

/// The known facts about one value.
#[derive(Clone, Copy)]
struct Known {
    producer: Place,
    consumer: Place,
    /// A call that proves the value to have been there.
    observer: Place,
    /// The range of its reads in [`Values::reads`].
    reads: (u32, u32),
}

impl Known {
    fn reads(&self) -> Range<usize> {
        self.reads.0 as usize..self.reads.1 as usize
    }
}

/// The calls by the values that they make, see and replace.
struct Values<'c, 'h> {
    calls: &'c [Call<'h>],
    known: Vec<Known>,
    ids: Numbers<'h>,
    /// The positions of the reads, sorted by value and then by invocation.
    reads: Vec<usize>,
    differs: Vec<usize>,
    /// The CAS calls that were not refused.
    swaps: Vec<usize>,
}

/// Judges the calls of one key. Only the placing of refused CAS can be cut short by the budget.
pub(super) fn judge(calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
    let mut values = match Values::collect(calls) {
        Ok(values) => values,
        Err(result) => return result,
    };
    if let Err(found) = values.observe() {
        return KeyResult::Violated(found);
    }
    let chains = match values.chains() {
        Ok(chains) => chains,
        Err(found) => return KeyResult::Violated(found),
    };
    if let Some((a, b)) = zones::conflict(chains.zones()) {
        return KeyResult::Violated(values.crossed(chains.zone(a), chains.zone(b)));
    }
    match values.differs.is_empty() {
        true => {
            // The order can reuse this memory, and fresh memory is slow.
            drop(values);
            KeyResult::Holds(chains.arrange())
        }
        false => {
            let spare = values.unused();
            placement::place(calls, chains, &spare, &values.differs, budget)
                .map_or(KeyResult::NotCovered, KeyResult::Holds)
        }
    }
}

impl<'c, 'h> Values<'c, 'h> {
    /// Sorts the calls; refuses what the rule does not cover.
    fn collect(calls: &'c [Call<'h>]) -> Result<Self, KeyResult> {
        let mut values = Values {
            calls,
            known: Vec::with_capacity(calls.len()),
            ids: Numbers::new(calls.len()),
            reads: Vec::new(),
            differs: Vec::new(),
            swaps: Vec::new(),
        };
        let mut reads: Vec<(u32, u32)> = Vec::with_capacity(calls.len());
        values.id(&Value::Nil);
        for (at, call) in calls.iter().enumerate() {
            match (call.op, call.reply) {
                (Op::Read { .. }, Some(Reply::Value(seen))) => reads.push(values.observed(seen, at)),
                (Op::Cas { expected, .. }, Some(Reply::Mismatch(Some(reported)))) => {
                    if reported == expected {
                        let why =
                            format!("{call} contradicts itself: it found what it expected, and was refused");
                        return Err(KeyResult::Violated(Contradiction::new(vec![at], why)));
                    }
                    reads.push(values.observed(reported, at));
                }
                (Op::Cas { .. }, Some(Reply::Mismatch(None))) => values.differs.push(at),
                (Op::Write { value, .. } | Op::Cas { new: value, .. }, None | Some(Reply::Done)) => {
                    let id = values.id(value);
                    if id == INITIAL || values.known[id].producer.get() != NONE {
                        return Err(KeyResult::NotCovered);
                    }
                    values.known[id].producer = Place::of(at);
                    if matches!(call.op, Op::Cas { .. }) {
                        values.swaps.push(at);
                    }
                }
                _ => return Err(KeyResult::NotCovered),
            }
        }
        values.sort_reads(&reads);
        Ok(values)
    }

    /// Puts the reads, each with the number of its value, where they belong.
    fn sort_reads(&mut self, reads: &[(u32, u32)]) {
        reads.iter().for_each(|&(id, _)| self.known[id as usize].reads.1 += 1);
        let mut from = 0;
        for known in &mut self.known {
            let count = known.reads.1;
            known.reads = (from, from);
            from += count;
        }
        self.reads = vec![0; reads.len()];
        for &(id, at) in reads {
            let end = &mut self.known[id as usize].reads.1;
            self.reads[*end as usize] = at as usize;
            *end += 1;
        }
        // The calls of a recording are in this order already.
        if !self.calls.is_sorted_by_key(|call| call.call) {
            for known in &self.known {
                sort_by_call(&mut self.reads[known.reads()], self.calls);
            }
        }
    }

    #[inline]
    fn id(&mut self, value: &'h Value) -> usize {
        let id = self.ids.of(value) as usize;
        if id == self.known.len() {
            let none = Place::of(NONE);
            self.known.push(Known { producer: none, consumer: none, observer: none, reads: (0, 0) });
        }
        id
    }

    /// The id of a value that some call wrote or replaced. Such a value always has an id.
    fn id_of(&self, value: &Value) -> usize {
        self.ids.known(value).map_or(INITIAL, |id| id as usize)
    }

    /// Notes a value that this call saw. Returns the numbers of both.
    fn observed(&mut self, seen: &'h Value, at: usize) -> (u32, u32) {
        let id = self.id(seen);
        self.known[id].observer = Place::of(at);
        (id as u32, at as u32)
    }

    /// Follows the observed values back to their producers: an unknown CAS whose value was seen did happen, and
    /// replaced the value that it expected.
    fn observe(&mut self) -> Result<(), Contradiction> {
        let mut open: Vec<usize> =
            (0..self.known.len()).filter(|&id| self.known[id].observer.get() != NONE).collect();
        for swap in 0..self.swaps.len() {
            let at = self.swaps[swap];
            if self.calls[at].reply.is_some() {
                open.extend(self.consume(at)?);
            }
        }
        while let Some(id) = open.pop() {
            if id == INITIAL {
                continue;
            }
            let producer = self.known[id].producer.get();
            if producer == NONE {
                let observer = self.known[id].observer.get();
                let why = unwritten(&self.calls[observer]);
                return Err(Contradiction::new(vec![observer], why));
            }
            if self.calls[producer].ret == OPEN && matches!(self.calls[producer].op, Op::Cas { .. }) {
                open.extend(self.consume(producer)?);
            }
        }
        Ok(())
    }

    /// Notes that the CAS at `at` happened. Returns the value that it replaced if that was not observed so far.
    fn consume(&mut self, at: usize) -> Result<Option<usize>, Contradiction> {
        let Op::Cas { expected, .. } = self.calls[at].op else { return Ok(None) };
        let id = self.id(expected);
        let known = &mut self.known[id];
        if known.consumer.get() != NONE && known.consumer.get() != at {
            let a = known.consumer.get();
            let b = at;
            let why = format!(
                "{} and {} both took effect, although the key held {expected} only once",
                self.calls[a], self.calls[b]
            );
            return Err(Contradiction::new(vec![a, b], why));
        }
        known.consumer = Place::of(at);
        let fresh = known.observer.get() == NONE;
        if fresh {
            known.observer = Place::of(at);
        }
        Ok(fresh.then_some(id))
    }

    fn was_seen(&self, at: usize) -> bool {
        let id = self.calls[at].puts().and_then(|value| self.ids.known(value));
        id.is_some_and(|id| self.known[id as usize].observer.get() != NONE)
    }

    /// Unknown writes that nobody saw: they may have happened wherever that helps.
    fn unused(&self) -> Vec<usize> {
        let unused = |&at: &usize| {
            let call = &self.calls[at];
            call.ret == OPEN && matches!(call.op, Op::Write { .. }) && !self.was_seen(at)
        };
        (0..self.calls.len()).filter(unused).collect()
    }

    fn chains(&self) -> Result<CallBlocks, Contradiction> {
        let mut chained = vec![false; self.calls.len()];
        let mut chains = CallBlocks::with_capacity(self.calls.len());
        self.walk(INITIAL, NONE, &mut chained, &mut chains)?;
        for (at, call) in self.calls.iter().enumerate() {
            let Op::Write { value, .. } = call.op else { continue };
            if call.ret != OPEN || self.was_seen(at) {
                self.walk(self.id_of(value), at, &mut chained, &mut chains)?;
            }
        }
        // The remaining CAS calls form a cycle: each replaced a value that another one wrote. None of them can be the first.
        let happened = |at: &usize| self.calls[*at].ret != OPEN || self.was_seen(*at);
        match self.swaps.iter().copied().filter(happened).find(|&at| !chained[at]) {
            None => Ok(chains),
            Some(start) => Err(self.circle(start)),
        }
    }

    fn circle(&self, start: usize) -> Contradiction {
        let mut calls = vec![start];
        let mut at = start;
        while let Op::Cas { expected, .. } = self.calls[at].op {
            at = self.known[self.id_of(expected)].producer.get();
            if calls.contains(&at) {
                calls.drain(..calls.iter().position(|&c| c == at).unwrap_or(0));
                break;
            }
            calls.push(at);
        }
        let why = match calls[..] {
            [only] => format!("{} replaced a value that only this operation writes", self.calls[only]).into(),
            _ => Summary::from(format!(
                "each of these {} operations replaced a value that another one of them wrote",
                calls.len()
            ))
            .then("So none can be the first"),
        };
        Contradiction::new(calls, why)
    }

    /// Adds the chain that starts with the value `id`, made by `head` (or there from the start). It consists of layers, and
    /// the calls of a layer may stand in any order.
    fn walk(
        &self,
        mut id: usize,
        head: usize,
        chained: &mut [bool],
        chains: &mut CallBlocks,
    ) -> Result<(), Contradiction> {
        let mut zone = match head {
            NONE => Zone { last_call: (0, NONE), first_return: (0, NONE) },
            head => Zone { last_call: (0, NONE), first_return: (OPEN, head) },
        };
        if head != NONE {
            self.layer(&mut zone, &[head], chains)?;
        }
        loop {
            let consumer = self.known[id].consumer.get();
            self.layer(&mut zone, &self.reads[self.known[id].reads()], chains)?;
            if consumer == NONE {
                break;
            }
            chained[consumer] = true;
            self.layer(&mut zone, &[consumer], chains)?;
            let Op::Cas { new, .. } = self.calls[consumer].op else { break };
            id = self.id_of(new);
        }
        chains.close(zone);
        Ok(())
    }

    /// Adds a layer: none of its calls may return before a call of an earlier layer begins.
    #[inline]
    fn layer(&self, zone: &mut Zone, layer: &[usize], chains: &mut CallBlocks) -> Result<(), Contradiction> {
        let (bound, late) = zone.last_call;
        if let Some(&early) = layer.iter().find(|&&at| self.calls[at].ret < bound) {
            return Err(self.inverted(early, late));
        }
        for &at in layer {
            let call = &self.calls[at];
            if zone.last_call.1 == NONE || call.call > zone.last_call.0 {
                zone.last_call = (call.call, at);
            }
            if call.ret < zone.first_return.0 {
                zone.first_return = (call.ret, at);
            }
        }
        chains.extend(layer);
        Ok(())
    }

    /// `early` depends on `late` having happened, yet returned before it began.
    fn inverted(&self, early: usize, late: usize) -> Contradiction {
        let e = &self.calls[early];
        let l = &self.calls[late];
        let why = match l.puts() {
            Some(put) if e.observes() == Some(put) => format!("{e} saw {put}, but it ended before {l} began"),
            Some(_) => format!("{e} depends on the value that {l} wrote, but it ended before {l} began"),
            None => old_value(l, e),
        };
        Contradiction::new(vec![early, late], why)
    }

    /// Two chains that must each come before the other.
    fn crossed(&self, a: &Zone, b: &Zone) -> Contradiction {
        // The chain of the initial value returned before everything; let it be `a`.
        let (a, b) = if b.first_return.1 == NONE { (b, a) } else { (a, b) };
        let a_end = a.first_return.1;
        let b_start = b.last_call.1;
        let b_end = b.first_return.1;
        let a_start = a.last_call.1;
        let mut calls = vec![b_start, b_end, a_start];
        let late = &self.calls[a_start];
        let shown = &self.calls[b_end];
        let why = if a_end == NONE {
            match late.observes() {
                Some(Value::Nil) | None => {
                    format!(
                        "{late} saw no value, but {shown} had ended before it began, and nothing removes a value"
                    )
                }
                Some(_) => {
                    format!("{late} depends on an old value: {shown} had ended before it began")
                }
            }
        } else {
            calls.push(a_end);
            let first = &self.calls[a_end];
            let second = &self.calls[b_start];
            match b_start == b_end {
                true => old_value(late, shown),
                false => format!(
                    "the key went back to a value that had been replaced, although each value was written only once: {late} \
                     began after {shown} had ended, and {second} began after {first} had ended"
                ),
            }
        };
        Contradiction::new(calls, why)
    }
}
