//! One fault that stalls threads: its description, and its sites in each program.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha12Rng;
use serde::{Deserialize, Serialize};

use super::image::FileId;
use super::schedule::{Schedule, StalledPlace};
use super::system_calls::system_call_of;
use crate::code::{self, Program, Site, SiteKind};
use stores::system::NodeId;

/// Without named places, functions with a lock or a write are drawn until they have this many sites. Each costs a write at each start.
const LIKELY_SITES_MAX: usize = 4000;
/// The most sites in the other drawn functions. A race may also come from a lock that is missing altogether.
const OTHER_SITES_MAX: usize = 1000;

/// Describes where the threads of which nodes are stalled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Stall {
    pub nodes: Vec<NodeId>,
    /// Names of functions, lines and system calls. Without any, a few places are drawn.
    pub places: Vec<String>,
    /// Whether a named function includes those that it calls.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_callees: bool,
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

/// One fault while it lasts. Its nodes share it, so they stall at the same places.
#[derive(Debug)]
pub(crate) struct Stalling {
    pub(crate) stall: Stall,
    schedule: Mutex<Schedule>,
    sites: Mutex<HashMap<FileId, Arc<[PlacedSite]>>>,
    is_in_stripped_file: AtomicBool,
}

/// A site, and the name of its place.
#[derive(Clone, Debug)]
pub(super) struct PlacedSite {
    pub(super) place: Arc<str>,
    /// The likeliest kind among the sites of the place.
    pub(super) place_kind: SiteKind,
    pub(super) site: Site,
}

impl StallMeans {
    pub const ALL: Self = Self { breakpoints: true, system_calls: true };
    pub const BREAKPOINTS: Self = Self { breakpoints: true, system_calls: false };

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
        Arc::new(Self {
            stall,
            schedule: Mutex::new(schedule),
            sites: Mutex::default(),
            is_in_stripped_file: AtomicBool::new(false),
        })
    }

    /// The places at which a thread has been stalled.
    pub(crate) fn stalled(&self) -> Vec<StalledPlace> {
        self.schedule().stalled()
    }

    /// The names among its places that are functions, or lines in them.
    pub(crate) fn functions(&self) -> impl Iterator<Item = &str> {
        self.stall.places.iter().map(String::as_str).filter(|place| system_call_of(place).is_none())
    }

    /// Frees the memory of a fault that is over. Only its counts are still needed.
    pub(crate) fn forget_sites(&self) {
        self.sites.lock().clear();
    }

    pub(super) fn has_breakpoints(&self) -> bool {
        self.stall.places.is_empty() || self.functions().next().is_some()
    }

    pub(super) fn has_system_calls(&self) -> bool {
        self.stall.places.is_empty() || self.functions().count() < self.stall.places.len()
    }

    pub(super) fn schedule(&self) -> MutexGuard<'_, Schedule> {
        self.schedule.lock()
    }

    pub(super) fn sites_in(&self, file: FileId, program: &Program) -> Arc<[PlacedSite]> {
        let mut known = self.sites.lock();
        let sites = known.entry(file).or_insert_with(|| self.choose_sites(program).into());
        self.is_in_stripped_file.fetch_or(program.is_stripped() && !sites.is_empty(), Ordering::Relaxed);
        Arc::clone(sites)
    }

    pub(crate) fn is_in_stripped_file(&self) -> bool {
        self.is_in_stripped_file.load(Ordering::Relaxed)
    }

    fn choose_sites(&self, program: &Program) -> Vec<PlacedSite> {
        if self.stall.places.is_empty() {
            return drawn_sites(program, self.stall.seed);
        }
        let sites_of = |name| {
            let mut sites = if code::is_line(name) { program.sites_at_line(name) } else { Vec::new() };
            for function in program.named(name) {
                sites.extend(program.sites_by_name(function));
                if self.stall.has_callees {
                    sites.extend(program.sites_of_callees(function));
                }
            }
            placed(name, sites)
        };
        self.functions().flat_map(sites_of).collect()
    }
}

/// The sites among which the schedule draws. A function with locks or writes has only the sites next to those.
fn drawn_sites(program: &Program, seed: u64) -> Vec<PlacedSite> {
    let mut functions = Vec::from_iter(program.own_functions());
    functions.shuffle(&mut ChaCha12Rng::seed_from_u64(seed));
    let (mut likely, mut others) = (Vec::new(), Vec::new());
    for function in functions {
        let (near, rest): (Vec<_>, _) =
            program.sites(function).into_iter().partition(|site| site.kind > SiteKind::Other);
        if near.is_empty() && others.len() < OTHER_SITES_MAX {
            others.extend(placed(function.name(), rest));
        }
        likely.extend(placed(function.name(), near));
        if likely.len() >= LIKELY_SITES_MAX {
            break;
        }
    }
    [likely, others].concat()
}

fn placed(place: &str, sites: Vec<Site>) -> Vec<PlacedSite> {
    let place: Arc<str> = place.into();
    let place_kind = sites.iter().map(|site| site.kind).max().unwrap_or(SiteKind::Other);
    sites.into_iter().map(|site| PlacedSite { place: Arc::clone(&place), place_kind, site }).collect()
}
