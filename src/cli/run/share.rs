//! `run --part`: which runs belong to this part.
//!
//! Invariant: that depends only on the suites and on `--runs`, not on the host or the seed. A cell stays with its control.

use std::collections::BTreeMap;

use runs::part::Part;

use super::Args;
use gate::LoadedSuite;

pub(super) struct Share {
    part: Part,
    runs: u64,
    /// The position of each set of cells that must run on one machine.
    positions: BTreeMap<String, u64>,
}

impl Share {
    pub(super) fn of(args: &Args, loaded: &[LoadedSuite]) -> Self {
        let mut positions = BTreeMap::new();
        for entry in loaded {
            let next = positions.len() as u64;
            positions.entry(key(entry)).or_insert(next);
        }
        Self { part: args.part.unwrap_or(Part::WHOLE), runs: args.runs, positions }
    }

    /// The runs of a suite that this part makes, as the distances of their seeds from the first seed.
    pub(super) fn runs_of(&self, loaded: &LoadedSuite) -> impl Iterator<Item = u64> + use<> {
        let first = self.positions.get(&key(loaded)).map_or(0, |position| position * self.runs);
        let part = self.part;
        (0..self.runs).filter(move |run| part.takes(first + run))
    }
}

fn key(loaded: &LoadedSuite) -> String {
    let cell = loaded.suite.control().or(loaded.suite.cell.as_deref());
    format!("{} {}", loaded.word, cell.unwrap_or_default())
}
