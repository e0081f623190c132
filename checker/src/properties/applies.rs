//! When a check is made although the suite does not name it.

use super::{find, registry};

/// The suites to which a check is added, provided that their runs have what it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Applies {
    /// The check is added to each suite whose workload or steps make the calls that it judges.
    Usually,
    /// The check compares one read with another, so it is left out for a store with `consistency: read-after-write`.
    BeyondReadAfterWrite,
    /// The check is added only with its workload, because steps alone do not make the calls that it judges.
    WithItsWorkload,
    /// The check is never added. It fails before any harm is done, which would upset suites that expect one certain violation.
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
