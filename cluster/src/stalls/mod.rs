//! Stalls single threads of a node while its other threads go on: at breakpoints in native programs, and at system calls in others.
//!
//! `schedule` decides which arrivals are held, and `node` serves the tracer of one node.
//! Invariant: a stall changes nothing but the time. Where a breakpoint may have done more, [`NodeStalls::doubt`] says so.

mod image;
mod node;
mod schedule;
mod system_calls;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha12Rng;
use serde::{Deserialize, Serialize};

use crate::code::{Program, Site};
use crate::system::NodeId;
use image::FileId;
pub(crate) use node::Armed;
pub use node::NodeStalls;
use schedule::Schedule;
pub(crate) use system_calls::filter as call_filter;
pub use system_calls::{system_call_of, system_calls};

/// Without named places, the functions of a program are drawn until they have this many sites. Each costs a write at each start.
const DRAWN_SITES_MAX: usize = 5000;

/// Describes where the threads of which nodes are stalled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Stall {
    pub nodes: Vec<NodeId>,
    /// Names of functions and system calls. Without any, a few places are drawn.
    pub places: Vec<String>,
    /// The longest stall.
    pub hold_us: u64,
    pub seed: u64,
}

/// The means of stalling that the nodes of a cluster are started with. Each of them slows a node down a little.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StallMeans {
    pub breakpoints: bool,
    pub system_calls: bool,
}

/// The stalls at one place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StalledPlace {
    pub place: String,
    /// The lines of the source at which they were, if the program has debug information.
    pub lines: Vec<String>,
    pub count: u64,
    pub first: Instant,
}

/// One fault while it lasts. Its nodes share it, so they stall at the same places.
#[derive(Debug)]
pub(crate) struct Stalling {
    pub(crate) stall: Stall,
    schedule: Mutex<Schedule>,
    sites: Mutex<HashMap<FileId, Arc<[PlacedSite]>>>,
}

/// A site, and the name of its place.
#[derive(Clone, Debug)]
struct PlacedSite {
    place: Arc<str>,
    site: Site,
}

impl StallMeans {
    pub const ALL: Self = Self { breakpoints: true, system_calls: true };

    /// What stalls at these places need.
    pub fn of(places: &[&str]) -> Self {
        let calls = places.iter().filter(|place| system_call_of(place).is_some()).count();
        if places.is_empty() {
            Self::ALL
        } else {
            Self { breakpoints: calls < places.len(), system_calls: calls > 0 }
        }
    }

    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            breakpoints: self.breakpoints || other.breakpoints,
            system_calls: self.system_calls || other.system_calls,
        }
    }
}

impl Stalling {
    pub(crate) fn new(stall: Stall) -> Arc<Self> {
        let schedule =
            Schedule::new(Duration::from_micros(stall.hold_us), stall.places.is_empty(), stall.seed);
        Arc::new(Self { stall, schedule: Mutex::new(schedule), sites: Mutex::default() })
    }

    /// The places at which a thread has been stalled.
    pub(crate) fn stalled(&self) -> Vec<StalledPlace> {
        self.schedule().stalled()
    }

    /// The names among its places that are functions.
    pub(crate) fn functions(&self) -> impl Iterator<Item = &str> {
        self.stall.places.iter().map(String::as_str).filter(|place| system_call_of(place).is_none())
    }

    /// Frees the memory of a fault that is over. Only its counts are still needed.
    pub(crate) fn forget_sites(&self) {
        self.sites.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    fn schedule(&self) -> MutexGuard<'_, Schedule> {
        // A panic can leave no more than a count behind.
        self.schedule.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn sites_in(&self, file: FileId, program: &Program) -> Arc<[PlacedSite]> {
        let mut known = self.sites.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(known.entry(file).or_insert_with(|| self.choose_sites(program).into()))
    }

    fn choose_sites(&self, program: &Program) -> Vec<PlacedSite> {
        let mut all = Vec::new();
        let mut add = |place: &str, sites: Vec<Site>| {
            let place: Arc<str> = place.into();
            all.extend(sites.into_iter().map(|site| PlacedSite { place: Arc::clone(&place), site }));
            all.len()
        };
        for name in self.functions() {
            program.named(name).for_each(|function| _ = add(name, program.sites(function)));
        }
        if self.stall.places.is_empty() {
            let mut functions = Vec::from_iter(program.own_functions());
            functions.shuffle(&mut ChaCha12Rng::seed_from_u64(self.stall.seed));
            for function in functions {
                if add(function.name(), program.sites(function)) >= DRAWN_SITES_MAX {
                    break;
                }
            }
        }
        all
    }
}
