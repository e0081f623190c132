//! When a check is made although the suite does not name it.

use super::{find, registry};

/// The suites to which a check is added, provided that their runs have what it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Applies {
    /// Its workload, or the calls of a scenario's steps, are enough.
    Usually,
    /// It compares one read with another, so a store with `consistency: read-after-write` may violate it.
    BeyondReadAfterWrite,
    /// It judges functions that no step calls, or that a step calls only beside their workload.
    WithItsWorkload,
    /// It fails before any harm is done, so it would change the verdicts of suites that expect one certain violation.
    OnlyIfNamed,
}

impl Applies {
    /// What the check with this name declares. A check outside the registry has no restriction.
    pub fn of(check: &str) -> Self {
        find(check).map_or(Self::Usually, |kind| kind.applies)
    }

    /// The names of the checks that declare this, in the order of the registry.
    pub fn checks(self) -> impl Iterator<Item = &'static str> {
        registry().iter().filter(move |kind| kind.applies == self).map(|kind| kind.name)
    }
}
