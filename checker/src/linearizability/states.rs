//! The states of a model that a search has met, and what they cost.
//!
//! Invariant: each is held once. A state may be a whole list or set, so that many of them take more memory than all else, and a
//! step takes as long as its state is large. Its size is measured while it is hashed, so no model has to report it.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use rustc_hash::FxHashMap;

use super::Call;
use crate::model::Model;

/// The memory that a state needs in addition to its own bytes: its entries in the tables.
const PLACES: usize = 96;

/// How many bytes in memory stand for one that a hash reads: trees are half full, and small values take the place of large.
const SPREAD: usize = 3;

/// Every state met so far, by number. The initial state has the number 0.
pub(super) trait States {
    /// The state after this call, if it is legal.
    fn step(&mut self, state: u32, call: &Call<'_>) -> Option<u32>;

    /// About how many bytes the states hold.
    fn bytes(&self) -> usize;

    /// About how many bytes of states were read and written by all steps.
    fn moved(&self) -> usize;
}

pub(super) struct StateTable<'m, M: Model> {
    model: &'m M,
    known: Vec<Known<M::State>>,
    numbers: FxHashMap<Rc<M::State>, u32>,
    bytes: usize,
    moved: usize,
}

struct Known<S> {
    state: Rc<S>,
    bytes: usize,
}

impl<'m, M: Model> StateTable<'m, M> {
    pub(super) fn new(model: &'m M) -> Self {
        let mut states =
            StateTable { model, known: Vec::new(), numbers: FxHashMap::default(), bytes: 0, moved: 0 };
        states.add(model.initial());
        states
    }

    fn add(&mut self, state: M::State) -> u32 {
        let number = self.known.len() as u32;
        let bytes = PLACES + size_of::<M::State>() + SPREAD * read_by_hash(&state);
        self.bytes += bytes;
        let state = Rc::new(state);
        self.numbers.insert(state.clone(), number);
        self.known.push(Known { state, bytes });
        number
    }
}

impl<M: Model> States for StateTable<'_, M> {
    fn step(&mut self, state: u32, call: &Call<'_>) -> Option<u32> {
        let Known { state: before, bytes } = &self.known[state as usize];
        self.moved += bytes;
        let next = self.model.step(before, call.op, call.reply)?;
        if next == **before {
            return Some(state);
        }
        match self.numbers.get(&next) {
            Some(&number) => Some(number),
            None => Some(self.add(next)),
        }
    }

    fn bytes(&self) -> usize {
        self.bytes
    }

    fn moved(&self) -> usize {
        self.moved
    }
}

/// How many bytes the hash of something reads.
fn read_by_hash(what: &impl Hash) -> usize {
    let mut count = Count(0);
    what.hash(&mut count);
    count.0
}

/// Counts bytes, and hashes nothing.
struct Count(usize);

impl Hasher for Count {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }

    fn finish(&self) -> u64 {
        self.0 as u64
    }
}
