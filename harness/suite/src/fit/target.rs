//! What a suite is fitted to: a store, the options of a command, and what has been measured.

use std::collections::BTreeSet;

use super::Options;

/// The default leaves a suite as it is written.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Target {
    /// The word of another store in the registry.
    pub store: Option<String>,
    /// The `name=value` arguments that replace settings of the store.
    pub sets: Vec<String>,
    /// Another kind of workload for that store.
    pub workload: Option<String>,
    pub nodes: Option<u16>,
    pub case: Case,
    /// Whether `stretch` takes effect. A hunt draws the lengths of its faults by itself.
    pub may_stretch: bool,
    pub options: Options,
    pub measured: Measured,
}

impl Target {
    /// A target in which only the store is replaced.
    pub fn store(word: &str) -> Self {
        Self { store: Some(word.to_owned()), ..Self::default() }
    }

    /// The store of a suite that names none.
    pub(super) fn store_or_bundled(&self) -> &str {
        self.store.as_deref().unwrap_or(stores::registry::BUNDLED.name)
    }
}

/// Which of the steps with `worst-case` are taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Case {
    /// The steps with `worst-case: true` are left out.
    Ordinary,
    /// The steps with `worst-case: false` are left out.
    #[default]
    Worst,
}

/// What runs have shown about a store and its host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Measured {
    pub failover_ns: Option<u64>,
    /// Whether the host cannot simulate a power failure.
    pub lacks_disks: bool,
    /// The labels of the steps that a run of [`super::MEASUREMENT`] has done. Without them, the store is taken for Raft as in the paper.
    pub labels: Option<BTreeSet<String>>,
}

/// Which fields of [`Measured`] could change a suite.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Needs {
    pub failover: bool,
    pub disks: bool,
    pub labels: bool,
}

impl Needs {
    pub const ALL: Self = Self { failover: true, disks: true, labels: true };

    pub fn is_any(self) -> bool {
        self != Self::default()
    }
}
