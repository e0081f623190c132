//! What hunts have covered: crash points, overlaps, and the faults in each situation and at each moment. It also carries the calibration to the next hunt.
//!
//! Invariant: the coverage in a result is that of its own episodes, so coverages add up. It steers the search, and never decides a verdict.

use std::collections::{BTreeMap, BTreeSet};

use checker::params::Params;
use nemesis::settings;
use rundir::plan::Plan;
use rundir::{CrashEffect, CrashPointHitRecord, FaultSpan, PointRecord, RunRecord};
use serde::{Deserialize, Serialize};
use suite::{FaultPlan, FaultStep};

use super::calibration::Calibration;
use super::exercised::{add_counts, sum};
use super::method::Method;
use super::overlaps::ledger::Ledger;
use super::situations::PairCounts;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct HuntCoverage {
    pub points: BTreeMap<String, PointCoverage>,
    /// How often each fault has hit a node in each situation. A pair that the store allows is listed even with 0.
    #[serde(skip_serializing_if = "PairCounts::is_empty")]
    pub situations: PairCounts,
    #[serde(skip_serializing_if = "Ledger::is_empty")]
    pub overlaps: Ledger,
    /// In how many episodes a fault was injected after a moment: "vote, kill".
    pub pairs: BTreeMap<String, u64>,
    /// In how many episodes such a pair was planned, but did not happen.
    pub missed_pairs: BTreeMap<String, u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "pace")]
    pub calibration: Option<Calibration>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PointCoverage {
    /// How often nodes passed it, by stage.
    pub passes: BTreeMap<String, u64>,
    /// How often a fault was injected at it, by stage and method: "run kill before".
    #[serde(rename = "struck")]
    pub hits: BTreeMap<String, u64>,
    /// In how many episodes it was armed and no point was hit, by stage.
    pub missed: BTreeMap<String, u64>,
}

/// The crash points that an episode has armed.
pub struct ArmedPoints<'a> {
    pub stage: &'a str,
    pub points: Vec<&'a str>,
    pub is_together: bool,
}

impl<'a> ArmedPoints<'a> {
    /// Reads the settings of a `crash-at`.
    pub fn new(settings: &'a Params) -> Self {
        Self {
            stage: settings::text(settings, "during").unwrap_or_default(),
            points: settings::words(settings, "point").unwrap_or_default(),
            is_together: settings::duration(settings, "together").is_ok_and(|time| !time.is_zero()),
        }
    }
}

/// A fault, and the last moment that the steps wait for before it.
struct Pair {
    moment: &'static str,
    /// The number of the fault in the plan.
    fault_id: u64,
    /// The key of this pair in [`HuntCoverage::pairs`].
    name: String,
}

/// The pairs of all turns.
fn pairs_in(plan: &FaultPlan) -> Vec<Pair> {
    let mut last_moment = None;
    let mut fault_id = 0;
    let mut pairs = Vec::new();
    for step in plan.all_steps() {
        match step {
            FaultStep::Wait(awaited) | FaultStep::After(awaited) => last_moment = Some(awaited.name()),
            FaultStep::Fault(used) => {
                if let Some(moment) = last_moment {
                    pairs.push(Pair { moment, fault_id, name: format!("{moment}, {}", used.fault) });
                }
                fault_id += 1;
            }
            FaultStep::Delay(_) | FaultStep::Heal(_) | FaultStep::Writes(_) => {}
        }
    }
    pairs
}

/// How many different pairs of a moment and a fault these steps have that are not among the tried ones.
pub(super) fn untried_pairs(plan: &FaultPlan, tried: &BTreeSet<String>) -> usize {
    let names: BTreeSet<String> = pairs_in(plan).into_iter().map(|pair| pair.name).collect();
    names.difference(tried).count()
}

impl HuntCoverage {
    /// What one run adds.
    pub fn from_run(plan: &Plan, record: &RunRecord, spans: &[FaultSpan]) -> Self {
        let mut coverage = Self::default();
        coverage.note_passes(&record.points);
        let crash_at =
            plan.faults.iter().find(|fault| nemesis::faults::strikes_at_files(&fault.kind, &fault.params));
        if let Some(fault) = crash_at {
            coverage.note_injections(&ArmedPoints::new(&fault.params), &record.strikes);
        }
        let was_injected = |id| spans.iter().any(|span| span.id == Some(id) && span.is_installed());
        if let Some(faults) = &plan.suite.faults {
            coverage.note_pairs(faults, |moment, id| record.moments.contains_key(moment) && was_injected(id));
        }
        coverage
    }

    pub fn note_passes(&mut self, points: &[PointRecord]) {
        for passed in points {
            self.point(&passed.point).passes.insert(passed.stage.word().to_owned(), passed.passes);
        }
    }

    pub fn note_injections(&mut self, armed: &ArmedPoints<'_>, injections: &[CrashPointHitRecord]) {
        // A hold leaves no half-written file, so it counts only in the table of overlaps.
        for injection in injections.iter().filter(|injection| injection.how != CrashEffect::Hold) {
            let method =
                Method { effect: injection.how, side: injection.side, is_together: armed.is_together };
            *self.point(&injection.point).hits.entry(method.key(injection.stage)).or_default() += 1;
        }
        // An injection may have kept the nodes from the other points, so those do not count as missed.
        if injections.is_empty() {
            for point in &armed.points {
                self.point(point).missed.insert(armed.stage.to_owned(), 1);
            }
        }
    }

    /// `has_happened` gets the name of a moment and the number of a fault in the plan.
    pub fn note_pairs(&mut self, plan: &FaultPlan, has_happened: impl Fn(&str, u64) -> bool) {
        for pair in pairs_in(plan) {
            if has_happened(pair.moment, pair.fault_id) {
                self.pairs.insert(pair.name, 1);
            } else {
                self.missed_pairs.insert(pair.name, 1);
            }
        }
        self.missed_pairs.retain(|pair, _| !self.pairs.contains_key(pair));
    }

    fn point(&mut self, name: &str) -> &mut PointCoverage {
        self.points.entry(name.to_owned()).or_default()
    }

    /// Adds the coverage of later episodes.
    pub fn add(&mut self, other: HuntCoverage) {
        for (name, theirs) in other.points {
            let mine = self.point(&name);
            add_counts(&mut mine.passes, theirs.passes);
            add_counts(&mut mine.hits, theirs.hits);
            add_counts(&mut mine.missed, theirs.missed);
        }
        self.situations.add(other.situations);
        self.overlaps.add(other.overlaps);
        add_counts(&mut self.pairs, other.pairs);
        add_counts(&mut self.missed_pairs, other.missed_pairs);
        self.calibration = other.calibration.or(self.calibration.take());
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The pairs that have happened, and those that were planned in vain at least `misses_max` times.
    pub fn tried_pairs(&self, misses_max: u64) -> BTreeSet<String> {
        let given_up = self.missed_pairs.iter().filter(|(_, misses)| **misses >= misses_max);
        self.pairs.iter().chain(given_up).map(|(pair, _)| pair.clone()).collect()
    }

    /// The crash points of the store. A point that was passed only once may have a random name, so it does not count.
    pub fn known_points(&self) -> impl Iterator<Item = (&String, &PointCoverage)> {
        self.points.iter().filter(|(_, point)| sum(point.passes.values()) > 1 || !point.hits.is_empty())
    }

    pub fn unhit_points(&self) -> Vec<String> {
        let unhit = self.known_points().filter(|(_, point)| point.hits.is_empty());
        unhit.map(|(name, _)| checker::history::visible(name).into_owned()).collect()
    }

    /// How many crash points were hit, and how many are known.
    pub fn share_of_points(&self) -> (usize, usize) {
        let all = self.known_points().count();
        (all - self.unhit_points().len(), all)
    }
}
