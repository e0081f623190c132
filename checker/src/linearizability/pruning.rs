//! Prunes dead ends from a search over registers.
//!
//! No order can overwrite a value that a remaining call must read and that no remaining call writes.
//!
//! Invariant: what stands here is a function of the calls that are placed and of what the registers hold, and it can go back as
//! it came.

use super::facts::{Facts, Version};
use super::{Call, OPEN};

pub(super) struct Pruning<'f> {
    facts: &'f Facts,
    /// By position of the call: whether it has an end.
    ends: Vec<bool>,
    /// By register: what it holds.
    held: Vec<Version>,
    /// By version: how many calls that have an end are still to see it.
    wanted: Vec<u32>,
    /// By version: how many calls are still to put it, or may do so again.
    to_come: Vec<u32>,
    /// For each put of the placed calls: the version that it replaced.
    before: Vec<Version>,
}

impl<'f> Pruning<'f> {
    /// The state before any call is placed.
    pub(super) fn new(calls: &[Call<'_>], facts: &'f Facts) -> Self {
        let versions = facts.registers().len();
        let mut wanted = vec![0; versions];
        let mut to_come = vec![0; versions];
        let ends: Vec<bool> = calls.iter().map(|call| call.ret != OPEN).collect();
        for (at, &ends) in ends.iter().enumerate() {
            facts.put(at).iter().for_each(|&version| to_come[version as usize] += 1);
            if ends {
                facts.saw(at).iter().for_each(|&version| wanted[version as usize] += 1);
            }
        }
        Pruning { facts, ends, held: facts.initial().to_vec(), wanted, to_come, before: Vec::new() }
    }

    /// Whether an order may go on with this call.
    pub(super) fn allows(&self, at: usize) -> bool {
        self.facts.put(at).iter().all(|&version| {
            let held = self.held[self.facts.registers()[version as usize] as usize];
            let own = self.ends[at] && self.facts.saw(at).contains(&held);
            held == version || self.wanted[held as usize] == u32::from(own) || self.to_come[held as usize] > 0
        })
    }

    /// Places this call.
    pub(super) fn place(&mut self, at: usize) {
        for &version in self.facts.put(at) {
            let held = &mut self.held[self.facts.registers()[version as usize] as usize];
            self.before.push(std::mem::replace(held, version));
        }
        self.count(at, -1);
    }

    /// Takes back the call that was placed last.
    pub(super) fn take_back(&mut self, at: usize) {
        for &version in self.facts.put(at).iter().rev() {
            if let Some(before) = self.before.pop() {
                self.held[self.facts.registers()[version as usize] as usize] = before;
            }
        }
        self.count(at, 1);
    }

    fn count(&mut self, at: usize, step: i32) {
        // One of unknown outcome is for nobody to wait for, and may be used again and again.
        if !self.ends[at] {
            return;
        }
        for &version in self.facts.put(at) {
            let count = &mut self.to_come[version as usize];
            *count = count.wrapping_add_signed(step);
        }
        for &version in self.facts.saw(at) {
            let count = &mut self.wanted[version as usize];
            *count = count.wrapping_add_signed(step);
        }
    }
}
