//! What hunts have tried: crash points, pairs of a moment and a fault, and the pace of the store. What is new comes first.
//!
//! Invariant: the memory in a result is that of its own episodes, and memories add up. It steers, and never decides a verdict.

use std::collections::{BTreeMap, BTreeSet};

use rundir::plan::Plan;
use rundir::{FaultEvent, FaultLine, RunRecord, Stage};
use serde::{Deserialize, Serialize};
use suite::{FaultPlan, FaultStep};

use super::calibration::Pace;
use super::coverage::{add_counts, sum};

/// A pair that did not come about in so many episodes is new no longer.
const TRIES: u64 = 3;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Memory {
    pub points: BTreeMap<String, PointMemory>,
    /// In how many episodes a fault struck after a moment: "vote, kill".
    pub pairs: BTreeMap<String, u64>,
    /// In how many episodes it was to, and did not.
    pub missed_pairs: BTreeMap<String, u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pace: Option<Pace>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PointMemory {
    /// How often nodes came to it, by stage.
    pub passes: BTreeMap<String, u64>,
    /// How often it was struck, by [`way`].
    pub struck: BTreeMap<String, u64>,
    /// In how many episodes a trap waited for it in vain, by stage.
    pub missed: BTreeMap<String, u64>,
}

/// The name of one way to strike.
pub(super) fn way(stage: Stage, how: &str, side: &str, is_together: bool) -> String {
    format!("{} {how} {side}{}", stage.word(), if is_together { " together" } else { "" })
}

/// For each fault of all turns, its pair with the last moment before it.
fn pairs_in(plan: &FaultPlan) -> Vec<Option<(&'static str, String)>> {
    let mut moment = None;
    let mut pairs = Vec::new();
    for step in plan.all_steps() {
        match step {
            FaultStep::Wait(awaited) => moment = Some(awaited.name()),
            FaultStep::Fault(used) => {
                pairs.push(moment.map(|moment| (moment, format!("{moment}, {}", used.fault))))
            }
            FaultStep::Delay(_) => {}
        }
    }
    pairs
}

impl Memory {
    /// What one run adds.
    pub(super) fn of_run(plan: &Plan, record: &RunRecord, lines: &[FaultLine]) -> Self {
        let mut memory = Self::default();
        for passed in &record.points {
            memory.point(&passed.point).passes.insert(passed.stage.word().to_owned(), passed.passes);
        }
        let trap =
            plan.faults.iter().find(|fault| nemesis::faults::strikes_at_files(&fault.kind, &fault.params));
        if let Some(settings) = trap.map(|fault| &fault.params) {
            let is_together =
                nemesis::settings::duration(settings, "together").is_ok_and(|time| !time.is_zero());
            for strike in &record.strikes {
                let way = way(strike.stage, strike.how.word(), strike.side.word(), is_together);
                *memory.point(&strike.point).struck.entry(way).or_default() += 1;
            }
            // A strike on the way may have kept the nodes from the other points.
            let stage = nemesis::settings::text(settings, "during").unwrap_or_default();
            for point in nemesis::settings::words(settings, "point").unwrap_or_default() {
                if record.strikes.is_empty() {
                    memory.point(point).missed.insert(stage.to_owned(), 1);
                }
            }
        }
        let has_struck =
            |id| lines.iter().any(|line| line.id == id && matches!(line.event, FaultEvent::Installed { .. }));
        for (pair, id) in plan.suite.faults.as_ref().map(pairs_in).unwrap_or_default().into_iter().zip(0..) {
            if let Some((moment, pair)) = pair {
                let is_reached = record.moments.contains_key(moment) && has_struck(id);
                if is_reached { &mut memory.pairs } else { &mut memory.missed_pairs }.insert(pair, 1);
            }
        }
        memory.missed_pairs.retain(|pair, _| !memory.pairs.contains_key(pair));
        memory
    }

    fn point(&mut self, name: &str) -> &mut PointMemory {
        self.points.entry(name.to_owned()).or_default()
    }

    /// Adds a later memory.
    pub(super) fn add(&mut self, other: Memory) {
        for (name, theirs) in other.points {
            let mine = self.point(&name);
            add_counts(&mut mine.passes, theirs.passes);
            add_counts(&mut mine.struck, theirs.struck);
            add_counts(&mut mine.missed, theirs.missed);
        }
        add_counts(&mut self.pairs, other.pairs);
        add_counts(&mut self.missed_pairs, other.missed_pairs);
        self.pace = other.pace.or(self.pace.take());
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// How many pairs of these steps no episode has had.
    pub(super) fn news_in(&self, plan: &FaultPlan) -> usize {
        let is_new = |pair: &String| {
            !self.pairs.contains_key(pair) && self.missed_pairs.get(pair).is_none_or(|count| *count < TRIES)
        };
        pairs_in(plan)
            .into_iter()
            .flatten()
            .map(|(_, pair)| pair)
            .filter(is_new)
            .collect::<BTreeSet<_>>()
            .len()
    }

    /// The points of the store. One that a single call came to may have a random name.
    pub fn known_points(&self) -> impl Iterator<Item = (&String, &PointMemory)> {
        self.points.iter().filter(|(_, point)| sum(point.passes.values()) > 1 || !point.struck.is_empty())
    }

    pub(super) fn unstruck_points(&self) -> Vec<String> {
        let unstruck = self.known_points().filter(|(_, point)| point.struck.is_empty());
        unstruck.map(|(name, _)| checker::history::visible(name).into_owned()).collect()
    }

    /// "71 of 74 crash points struck". `None` if none is known.
    pub(super) fn line(&self) -> Option<String> {
        let all = self.known_points().count();
        (all > 0).then(|| format!("{} of {all} crash points struck", all - self.unstruck_points().len()))
    }
}
