//! What hunts have seen of each activity, and how often they have tried each cell of the table. Ledgers add up.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::CALLS;

/// A cell that has failed to work this often, and has never worked, is dropped.
const MISSES_MAX: u64 = 2;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Ledger {
    /// The file operations of each activity, in the order in which a node made them. Each is listed for its first few passes.
    pub activities: BTreeMap<String, Vec<String>>,
    /// By row, and then by the second event.
    pub cells: BTreeMap<String, BTreeMap<String, Tries>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Tries {
    /// The windows in which both the hold and the second event took effect.
    pub done: u64,
    pub missed: u64,
}

impl Tries {
    /// Whether the cell cannot work in this store, as an action at a node that is still starting.
    pub fn is_dropped(self) -> bool {
        self.done == 0 && self.missed >= MISSES_MAX
    }
}

impl Ledger {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn tries(&self, row: &str, column: &str) -> Option<Tries> {
        self.cells.get(row)?.get(column).copied()
    }

    pub(super) fn count(&mut self, row: &str, column: &str, more: Tries) {
        let tries = self.cells.entry(row.to_owned()).or_default().entry(column.to_owned()).or_default();
        *tries = Tries {
            done: tries.done.saturating_add(more.done),
            missed: tries.missed.saturating_add(more.missed),
        };
    }

    pub(super) fn note_points(&mut self, activity: &str, points: impl IntoIterator<Item = String>) {
        let known = self.activities.entry(activity.to_owned()).or_default();
        let mut passes: BTreeMap<String, usize> = BTreeMap::new();
        for point in points {
            let number = passes.entry(point.clone()).or_default();
            *number += 1;
            if known.iter().filter(|other| **other == point).count() < *number {
                known.push(point);
            }
        }
    }

    pub fn add(&mut self, other: Self) {
        other.activities.into_iter().for_each(|(activity, points)| self.note_points(&activity, points));
        for (row, cells) in other.cells {
            cells.into_iter().for_each(|(column, tries)| self.count(&row, &column, tries));
        }
    }

    pub fn columns(&self) -> BTreeSet<&str> {
        self.cells.values().flat_map(BTreeMap::keys).map(String::as_str).collect()
    }

    /// How many cells are done, and how many there are without the dropped ones.
    pub fn share(&self) -> (usize, usize) {
        let cells = || self.cells.values().flat_map(BTreeMap::values).filter(|tries| !tries.is_dropped());
        (cells().filter(|tries| tries.done > 0).count(), cells().count())
    }

    /// The operations that ordinary calls make again and again. One that a probe has seen only once, such as that of a snapshot, came by chance.
    pub(super) fn points_of_calls(&self) -> Vec<&String> {
        let passes = self.activities.get(CALLS).map_or(&[][..], Vec::as_slice);
        let is_second_pass = |(at, point): &(usize, &String)| {
            passes[..*at].iter().filter(|earlier| earlier == point).count() == 1
        };
        passes.iter().enumerate().filter(is_second_pass).map(|(_, point)| point).collect()
    }

    /// Whether each cell has had this many tries.
    pub fn has_had_tries(&self, count: u64) -> bool {
        let mut cells = self.cells.values().flat_map(BTreeMap::values).peekable();
        cells.peek().is_some() && cells.all(|tries| tries.done.saturating_add(tries.missed) >= count)
    }

    /// The activities in which no node was seen to change a file. They have no rows.
    pub fn unseen(&self) -> Vec<&str> {
        self.activities
            .iter()
            .filter(|(_, points)| points.is_empty())
            .map(|(name, _)| name.as_str())
            .collect()
    }
}
