//! The leaks that the episodes of a hunt have shown.
//!
//! Invariant: a leak is no finding. It changes the exit code only on request, and only after a long episode has confirmed it. In a
//! short one, a cache or a pool that is still filling looks the same.

use std::collections::BTreeMap;

use judge::{Judged, Leak, LeakCheck, Resource};
use serde::{Deserialize, Serialize};
use util::exit::Exit;
use util::files::shown;

use crate::exercised::Shortfall;

/// An episode with this many cycles decides whether a growth goes on or levels off.
pub const DECIDING_CYCLES: u64 = 48;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LeakTotals {
    /// In how many episodes each resource was checked.
    pub checked: BTreeMap<Resource, u64>,
    /// One entry for each resource that has grown, and each fault under which it has.
    pub found: Vec<FoundLeak>,
    /// The resources that a long episode has shown to be bounded, each with the fault of that episode.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub bounded: Vec<(Resource, String)>,
    /// Whether a leak fails the hunt.
    pub is_failure: bool,
}

/// The growth of one resource under one fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FoundLeak {
    #[serde(flatten)]
    pub leak: Leak,
    /// The run that has shown it.
    pub directory: String,
    /// In how many episodes this resource has grown.
    pub episodes: u64,
    /// Whether only short episodes have shown it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unconfirmed: bool,
}

impl FoundLeak {
    fn key(&self) -> (Resource, String) {
        (self.leak.resource, self.leak.fault.clone())
    }
}

impl LeakTotals {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub fn add_episode(&mut self, judged: &Judged) {
        if let Some(check) = &judged.exercised.leaks {
            self.add(Self::from_episode(check, &shown(&judged.directory)));
        }
    }

    pub fn from_episode(check: &LeakCheck, directory: &str) -> Self {
        let decides = check.cycles >= DECIDING_CYCLES;
        let found = |leak: &Leak| FoundLeak {
            leak: leak.clone(),
            directory: directory.to_owned(),
            episodes: 1,
            is_unconfirmed: !decides,
        };
        let is_bounded =
            |resource: &&Resource| decides && check.found.iter().all(|leak| leak.resource != **resource);
        Self {
            checked: check.checked.iter().map(|resource| (*resource, 1)).collect(),
            found: check.found.iter().map(found).collect(),
            bounded: check
                .checked
                .iter()
                .filter(is_bounded)
                .map(|resource| (*resource, check.fault.clone()))
                .collect(),
            is_failure: false,
        }
    }

    pub fn add(&mut self, other: Self) {
        self.is_failure |= other.is_failure;
        for (resource, episodes) in other.checked {
            let sum = self.checked.entry(resource).or_default();
            *sum = sum.saturating_add(episodes);
        }
        for found in other.found {
            let Some(known) = self.found.iter_mut().find(|known| known.key() == found.key()) else {
                self.found.push(found);
                continue;
            };
            let episodes = known.episodes.saturating_add(found.episodes);
            if known.is_unconfirmed && !found.is_unconfirmed {
                *known = found;
            }
            known.episodes = episodes;
        }
        self.bounded.extend(other.bounded);
        self.bounded.sort();
        self.bounded.dedup();
        self.found.retain(|found| !found.is_unconfirmed || !self.bounded.contains(&found.key()));
    }

    fn has_confirmed(&self) -> bool {
        self.found.iter().any(|found| !found.is_unconfirmed)
    }

    /// Whether this run is the first to show a growth, and a longer one has to decide. One confirmed leak is enough for a hunt.
    pub fn awaits_longer_run(&self, judged: &Judged) -> bool {
        !self.has_confirmed() && self.refers_to(judged)
    }

    /// Whether the result refers to this run, which must then be kept.
    pub fn refers_to(&self, judged: &Judged) -> bool {
        self.found.iter().any(|found| found.directory == shown(&judged.directory))
    }

    /// The exit code of a hunt that has found nothing else.
    pub fn exit(&self) -> Exit {
        if self.is_failure && self.has_confirmed() { Exit::Thresholds } else { Exit::AsExpected }
    }

    /// Why a hunt that was asked to fail on leaks cannot pass.
    pub fn shortfall(&self) -> Option<Shortfall<'_>> {
        if !self.is_failure || self.has_confirmed() {
            None
        } else if let Some(found) = self.found.first() {
            Some(Shortfall::UnconfirmedLeak(&found.leak))
        } else {
            self.checked.is_empty().then_some(Shortfall::NoLeakCheck)
        }
    }
}
