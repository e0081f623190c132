//! Keys that one client updates alone, before its other calls.
//!
//! An eventually consistent store may order the updates of different clients as it likes, so a shared register seldom proves a loss.
//! These keys end in an overwrite, in a delete, and in a write after a delete, and each has only one right value.

use std::collections::VecDeque;

use vocabulary::params::{Param, Params};
use vocabulary::{Key, Op};

use crate::values::UniqueValues;

/// The flag that switches them on. No suite states it, because it follows from `converges` in the store file.
pub const OWN_KEYS: &str = "own-keys";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Update {
    Write,
    Delete,
}

const SEQUENCES: [&[Update]; 3] = {
    use Update::{Delete, Write};
    [&[Write, Write], &[Write, Delete], &[Write, Delete, Write]]
};

pub(crate) struct OwnKeys {
    /// The updates that each client has yet to make.
    pending: Vec<VecDeque<(Key, Update)>>,
    touched: Vec<Key>,
}

impl OwnKeys {
    /// `functions` are the functions of the workload. The calls on these keys use no others.
    pub(crate) fn new(params: &Params, functions: &[&str], clients: usize) -> Self {
        let is_on = params.0.get(OWN_KEYS) == Some(&Param::Flag(true)) && functions.contains(&"write");
        let is_possible =
            |updates: &[Update]| functions.contains(&"delete") || !updates.contains(&Update::Delete);
        let of_client = |client| {
            let sequences =
                SEQUENCES.into_iter().enumerate().filter(|(_, updates)| is_on && is_possible(updates));
            let on_key = |(number, updates): (usize, &'static [Update])| {
                updates.iter().map(move |update| (Key::new(format!("own{client}-{number}")), *update))
            };
            sequences.flat_map(on_key).collect()
        };
        Self { pending: (0..clients).map(of_client).collect(), touched: Vec::new() }
    }

    pub(crate) fn next(&mut self, client: usize, values: &mut UniqueValues) -> Option<Op> {
        let (key, update) = self.pending[client].pop_front()?;
        if !self.touched.contains(&key) {
            self.touched.push(key.clone());
        }
        Some(match update {
            Update::Write => Op::Write { key, value: values.fresh(client) },
            Update::Delete => Op::Delete { key },
        })
    }

    pub(crate) fn final_reads(&self) -> impl Iterator<Item = Key> {
        self.touched.iter().cloned()
    }
}
