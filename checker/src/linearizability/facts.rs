//! The facts that follow from the values of a register: who put one, who saw it, and by when a call must have taken effect.
//!
//! A value that only one call of the history puts, and that somebody saw, was put by that call, before the first one that saw it
//! returned. So a call of unknown outcome whose value was seen did happen, and has an end like any other. What it saw itself proves
//! the same for the call before it, and so on.
//!
//! Invariant: a history has an order if and only if the [`tightened`](Facts::tightened) one has it, and each order of that one
//! is an order of the history. Lacks conclusions from values that several calls put, and from the initial ones.

use rustc_hash::FxHashMap;

use super::calls::sort_by_call;
use super::numbers::Numbers;
use super::projections::effects;
use super::{Call, OPEN};
use crate::history::formats::Specification;
use crate::history::{Reply, Value};
use crate::sort;

const NOBODY: u32 = u32::MAX;
const SEVERAL: u32 = u32::MAX - 1;

/// The number of a value of one register. The initial nil of a register has one as well.
pub(super) type Version = u32;

pub(super) struct Facts {
    /// By position of the call: what it saw. For one of unknown outcome: what it needs, if it happened.
    saw: Lists,
    /// By position of the call: what it put.
    put: Lists,
    /// By version: its register.
    registers: Vec<u32>,
    /// By version: the only call that puts it, [`NOBODY`] or [`SEVERAL`].
    makers: Vec<u32>,
    /// By register: what it holds before everything.
    initial: Vec<Version>,
}

/// A list of versions for each call.
#[derive(Default)]
struct Lists {
    ends: Vec<u32>,
    all: Vec<Version>,
}

impl Lists {
    fn of(&self, at: usize) -> &[Version] {
        let from = at.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.all[from as usize..self.ends[at] as usize]
    }

    fn close(&mut self) {
        self.ends.push(self.all.len() as u32);
    }
}

/// The calls with the shortest intervals that are known.
pub(super) struct ShortestCalls<'h> {
    /// The tightened calls, at the positions of the original calls.
    pub(super) calls: Vec<Call<'h>>,
    /// By position: which of several open calls should better take effect first.
    pub(super) rank: Vec<u32>,
    /// By position: the call whose answer made the interval shorter.
    because: Vec<u32>,
}

impl<'h> ShortestCalls<'h> {
    /// The calls as they are.
    pub(super) fn loose(calls: &[Call<'h>]) -> Self {
        let rank = calls.iter().map(|call| call.ret).collect();
        ShortestCalls { calls: calls.to_vec(), rank, because: vec![NOBODY; calls.len()] }
    }

    /// Extends `picked` with the calls whose answers shortened the intervals of the picked calls.
    pub(super) fn reasons(&self, mut picked: Vec<usize>) -> Vec<usize> {
        let mut next = 0;
        while let Some(&at) = picked.get(next) {
            next += 1;
            if self.because[at] != NOBODY {
                picked.push(self.because[at] as usize);
            }
        }
        picked
    }
}

impl Facts {
    /// `None` where values prove nothing: for other models than registers, and where a call contradicts itself.
    pub(super) fn of(calls: &[Call<'_>], specification: Option<Specification>) -> Option<Facts> {
        match specification? {
            Specification::Register => Some(Self::of_one(calls)),
            Specification::MultiRegister => Self::of_many(calls),
            _ => None,
        }
    }

    pub(super) fn of_one(calls: &[Call<'_>]) -> Facts {
        let mut numbers = Numbers::new(calls.len());
        let nil = numbers.of(&Value::Nil);
        let mut saw = Lists::default();
        let mut put = Lists::default();
        for call in calls {
            saw.all.extend(call.observes().map(|value| numbers.of(value)));
            put.all.extend(call.puts().map(|value| numbers.of(value)));
            saw.close();
            put.close();
        }
        Self::new(saw, put, vec![0; numbers.len()], vec![nil])
    }

    /// The facts of registers that are read together.
    fn of_many(calls: &[Call<'_>]) -> Option<Facts> {
        let mut registers: FxHashMap<Value, u32> = FxHashMap::default();
        let mut of_version = Vec::new();
        let mut initial = Vec::new();
        let mut versions: FxHashMap<(u32, &Value), Version> = FxHashMap::default();
        let mut saw = Lists::default();
        let mut put = Lists::default();
        for call in calls {
            for (register, effect) in effects(call).ok()? {
                let fresh = registers.len() as u32;
                let register = *registers.entry(register.clone()).or_insert(fresh);
                let mut version = |value| {
                    *versions.entry((register, value)).or_insert_with(|| {
                        of_version.push(register);
                        of_version.len() as u32 - 1
                    })
                };
                if register == fresh {
                    initial.push(version(&Value::Nil));
                }
                saw.all.extend(effect.found.map(&mut version));
                put.all.extend(effect.put.map(&mut version));
            }
            saw.close();
            put.close();
        }
        Some(Self::new(saw, put, of_version, initial))
    }

    fn new(saw: Lists, put: Lists, registers: Vec<u32>, initial: Vec<Version>) -> Facts {
        let mut makers = vec![NOBODY; registers.len()];
        for at in 0..put.ends.len() {
            for &version in put.of(at) {
                let maker = &mut makers[version as usize];
                *maker = if *maker == NOBODY { at as u32 } else { SEVERAL };
            }
        }
        initial.iter().for_each(|&nil| {
            // It was there, too, before anybody put it.
            let maker = &mut makers[nil as usize];
            *maker = if *maker == NOBODY { NOBODY } else { SEVERAL };
        });
        Facts { saw, put, registers, makers, initial }
    }

    /// The versions that this call saw, or needs.
    pub(super) fn saw(&self, at: usize) -> &[Version] {
        self.saw.of(at)
    }

    /// The versions that this call put, or puts if it takes effect.
    pub(super) fn put(&self, at: usize) -> &[Version] {
        self.put.of(at)
    }

    /// The register of each version.
    pub(super) fn registers(&self) -> &[u32] {
        &self.registers
    }

    /// The initial version of each register.
    pub(super) fn initial(&self) -> &[Version] {
        &self.initial
    }

    /// The only call that puts this version.
    pub(super) fn maker(&self, version: Version) -> Option<usize> {
        let maker = self.makers[version as usize];
        (maker < SEVERAL).then_some(maker as usize)
    }

    /// Whether some call writes this version.
    pub(super) fn is_made(&self, version: Version) -> bool {
        self.makers[version as usize] != NOBODY
    }

    /// The calls of these facts with the shortest intervals that follow from them. `None` if they contradict each other: then
    /// there is no order.
    pub(super) fn tightened<'h>(&self, calls: &[Call<'h>]) -> Option<ShortestCalls<'h>> {
        let ShortestCalls { calls: mut tight, mut because, .. } = ShortestCalls::loose(calls);
        let mut done: Vec<usize> = (0..calls.len()).filter(|&at| calls[at].ret != OPEN).collect();
        // The earliest return first, so that what a call hears first is what counts.
        sort::by_counting(&mut done, |&at| std::cmp::Reverse(calls[at].ret));
        while let Some(at) = done.pop() {
            for maker in self.saw(at).iter().filter_map(|&seen| self.maker(seen)) {
                if tight[at].ret < tight[maker].ret {
                    tight[maker].ret = tight[at].ret;
                    tight[maker].reply = tight[maker].reply.or(Some(&Reply::Done));
                    because[maker] = at as u32;
                    done.push(maker);
                }
            }
        }
        if tight.iter().any(|call| call.ret < call.call) {
            return None;
        }
        let rank = self.ranks(&tight);
        Some(ShortestCalls { calls: tight, rank, because })
    }

    /// A value that is seen only briefly can be put and replaced at once, as soon as all its readers have begun. A value that
    /// is seen for a long time must wait until one of its readers returns. (This is the order of Gibbons & Korach's zones.)
    fn ranks(&self, calls: &[Call<'_>]) -> Vec<u32> {
        let mut latest: Vec<u32> = calls.iter().map(|call| call.call).collect();
        let mut certain: Vec<usize> = (0..calls.len()).filter(|&at| calls[at].ret != OPEN).collect();
        sort_by_call(&mut certain, calls);
        while let Some(at) = certain.pop() {
            for maker in self.saw(at).iter().filter_map(|&seen| self.maker(seen)) {
                if latest[maker] < latest[at] {
                    latest[maker] = latest[at];
                    certain.push(maker);
                }
            }
        }
        let rank = |(at, call): (usize, &Call<'_>)| match self.put(at) {
            [] => call.ret,
            put if put.iter().all(|&version| self.maker(version).is_some()) => call.ret.min(latest[at]),
            _ => call.ret,
        };
        calls.iter().enumerate().map(rank).collect()
    }
}
