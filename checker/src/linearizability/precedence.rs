//! Which transactions must come before which, where registers are read together.
//!
//! Besides the order of time there are the values that only one transaction puts: it comes before all that saw the value, and no
//! other transaction that writes the register comes between them. So one that must come before a reader must come before the
//! maker, and one that must come after the maker must come after the readers. These conclusions are drawn until there are no
//! more. A transaction that must come before itself is a contradiction.
//!
//! Invariant: each conclusion is true in every order. Deliberately lacking: the proof that there is an order; and conclusions
//! from transactions that are far apart, since a long history is looked at in stretches.

use super::facts::{Facts, Version};
use super::{Call, OPEN};
use crate::sort;

/// How many transactions are looked at together.
const STRETCH: usize = 256;
/// How many transactions apart two stretches begin.
const STRIDE: usize = 128;

/// Transactions that have no order, and, if known, two of them that must each precede the other.
pub(super) struct Cycle {
    pub(super) members: Vec<usize>,
    pub(super) pair: Option<(usize, usize)>,
}

/// The first stretch of a history that contradicts itself. The intervals are the tightened ones of the facts.
pub(super) fn find(calls: &[Call<'_>], facts: &Facts, expired: &dyn Fn() -> bool) -> Option<Cycle> {
    let certain: Vec<usize> = (0..calls.len()).filter(|&at| calls[at].ret != OPEN).collect();
    let mut from = 0;
    while from < certain.len() && !expired() {
        let mut members = certain[from..certain.len().min(from + STRETCH)].to_vec();
        let seen = members.iter().flat_map(|&at| facts.saw(at)).filter_map(|&version| facts.maker(version));
        let makers: Vec<usize> = seen.collect();
        members.extend(makers);
        members.sort_unstable();
        members.dedup();
        if let Some(pair) = Order::of(calls, facts, &members).circle() {
            return Some(Cycle { members, pair });
        }
        from += STRIDE;
    }
    None
}

/// The constraints on the order: which call must come before which.
struct Order<'a> {
    facts: &'a Facts,
    members: &'a [usize],
    /// By member: which come after it, a bit for each.
    after: Vec<u64>,
    /// The number of words in each row of `after`.
    words: usize,
}

impl<'a> Order<'a> {
    /// The order of time, and that of reads after what they saw.
    fn of(calls: &[Call<'_>], facts: &'a Facts, members: &'a [usize]) -> Self {
        let words = members.len().div_ceil(64);
        let mut order = Order { facts, members, after: vec![0; words * members.len()], words };
        for (a, &first) in members.iter().enumerate() {
            for (b, &second) in members.iter().enumerate() {
                if calls[first].ret < calls[second].call {
                    order.add(a, b);
                }
            }
        }
        order
    }

    fn has(&self, a: usize, b: usize) -> bool {
        self.after[a * self.words + b / 64] >> (b % 64) & 1 == 1
    }

    /// Records that `a` precedes `b`, and returns whether that is new.
    fn add(&mut self, a: usize, b: usize) -> bool {
        let fresh = !self.has(a, b);
        self.after[a * self.words + b / 64] |= 1 << (b % 64);
        fresh
    }

    /// Computes the transitive closure: if a is before b and b is before c, then a is before c (Warshall).
    fn close(&mut self) {
        for middle in 0..self.members.len() {
            let row = self.after[middle * self.words..(middle + 1) * self.words].to_vec();
            for a in 0..self.members.len() {
                if self.has(a, middle) {
                    let own = &mut self.after[a * self.words..(a + 1) * self.words];
                    own.iter_mut().zip(&row).for_each(|(own, other)| *own |= other);
                }
            }
        }
    }

    /// Derives constraints until nothing changes, and then returns `None`. If they form a cycle, it returns
    /// `Some`, with two calls on that cycle unless a call only precedes itself.
    fn circle(mut self) -> Option<Option<(usize, usize)>> {
        let blocks = self.blocks();
        loop {
            self.close();
            let count = self.members.len();
            if let Some(a) = (0..count).find(|&a| self.has(a, a)) {
                let other = (0..count).find(|&b| b != a && self.has(a, b) && self.has(b, a));
                return Some(other.map(|b| (self.members[a.min(b)], self.members[a.max(b)])));
            }
            let mut grown = false;
            for block in &blocks {
                grown |= self.keep_together(block);
            }
            if !grown {
                return None;
            }
        }
    }

    /// Nothing that writes the register comes between the maker of a value and its readers.
    fn keep_together(&mut self, block: &Block) -> bool {
        let mut grown = false;
        for &writer in block.writers.iter().filter(|&&writer| Some(writer) != block.maker) {
            let readers = || block.readers.iter().copied().filter(move |&reader| reader != writer);
            let is_later = match block.maker {
                Some(maker) => {
                    if readers().any(|reader| self.has(writer, reader)) {
                        grown |= self.add(writer, maker);
                    }
                    self.has(maker, writer)
                }
                // The initial value comes before all writers.
                None => true,
            };
            if is_later {
                for reader in readers() {
                    grown |= self.add(reader, writer);
                }
            }
        }
        grown
    }

    /// The values that were seen and that one member made, or nobody at all.
    fn blocks(&mut self) -> Vec<Block> {
        let facts = self.facts;
        let mut readers: Vec<(Version, usize)> = Vec::new();
        let mut writers: Vec<(u32, usize)> = Vec::new();
        for (member, &at) in self.members.iter().enumerate() {
            readers.extend(facts.saw(at).iter().map(|&version| (version, member)));
            writers.extend(facts.put(at).iter().map(|&put| (facts.registers()[put as usize], member)));
        }
        sort::by_number(&mut readers, |reader| reader.0);
        let mut blocks = Vec::new();
        for readers in readers.chunk_by(|a, b| a.0 == b.0) {
            let version = readers[0].0;
            let maker = facts.maker(version).and_then(|maker| self.members.binary_search(&maker).ok());
            if maker.is_none() && facts.is_made(version) {
                continue;
            }
            let register = facts.registers()[version as usize];
            let readers: Vec<usize> = readers.iter().map(|reader| reader.1).collect();
            if let Some(maker) = maker {
                readers.iter().filter(|&&reader| reader != maker).for_each(|&reader| {
                    self.add(maker, reader);
                });
            }
            let writers = writers.iter().filter(|writer| writer.0 == register).map(|writer| writer.1);
            blocks.push(Block { maker, readers, writers: writers.collect() });
        }
        blocks
    }
}

/// A value of one register, by the members that have to do with it.
struct Block {
    /// The member that wrote the value, or `None` for the initial value.
    maker: Option<usize>,
    readers: Vec<usize>,
    /// All members that write the register.
    writers: Vec<usize>,
}
