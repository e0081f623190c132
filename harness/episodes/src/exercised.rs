//! The sums of what the episodes of a hunt have exercised, and whether they are enough for a pass.
//!
//! Invariant: only sums decide whether too little was tested. So one poor episode fails no hunt.

use std::collections::{BTreeMap, BTreeSet};

use checker::verdict::counted;
use serde::{Deserialize, Serialize};

/// A pass needs this many drawn episodes, because each has only one or two fault patterns.
pub const DRAWN_EPISODES_MIN: u64 = 3;
/// This many answered calls are enough for an episode, whatever its rate.
const CALLS_ENOUGH: u64 = 100;
/// Faults cost many calls. Below this share of the planned ones, little is left but the warm-up and the final reads.
const ANSWERED_SHARE_MIN: f64 = 0.125;
/// A pass allows this many episodes that tested nothing for each one that tested something.
const VACUOUS_RATIO_MAX: u64 = 3;
/// A kind of fault that was skipped less often may have been unlucky.
const SKIPS_MIN: u64 = 3;

/// The evidence that a hunt has gathered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ExercisedTotals {
    /// The episodes that have a verdict and have tested something.
    pub counting: u64,
    /// The episodes that have a verdict and have tested nothing, counted by reason.
    pub vacuous: BTreeMap<String, u64>,
    /// Answered calls.
    pub calls: u64,
    /// `None` if the store does not report its leader.
    pub leader_changes: Option<u64>,
    pub restarts: u64,
    /// The faults that were skipped, by kind.
    pub skipped: BTreeMap<String, Skipped>,
    pub needs: Needs,
}

/// How often a kind of fault was skipped.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Skipped {
    pub count: u64,
    /// The reason of the first skip.
    pub why: String,
}

/// The evidence that a pass needs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Needs {
    /// Episodes that count.
    pub episodes: u64,
    /// Answered calls. Each episode adds its share.
    pub calls: u64,
    pub leader_change: bool,
    /// The kinds of faults that the hunted suite names.
    pub faults: BTreeSet<String>,
}

/// The answered calls that an episode needs. Its clients call at `rate` a second, or as fast as they can.
pub fn calls_needed(rate: Option<f64>, faults_ns: u64) -> u64 {
    let planned = rate.map_or(f64::INFINITY, |rate| rate * faults_ns as f64 / 1e9);
    ((planned * ANSWERED_SHARE_MIN) as u64).min(CALLS_ENOUGH)
}

/// The sum of counts, which may come from a file.
pub fn sum<'c>(counts: impl IntoIterator<Item = &'c u64>) -> u64 {
    counts.into_iter().fold(0, |sum, count| sum.saturating_add(*count))
}

/// Adds counts to those of the same names.
pub fn add_counts(mine: &mut BTreeMap<String, u64>, theirs: BTreeMap<String, u64>) {
    for (name, count) in theirs {
        let sum = mine.entry(name).or_default();
        *sum = sum.saturating_add(count);
    }
}

impl ExercisedTotals {
    /// Adds the evidence of an episode, or of another hunt.
    pub fn add(&mut self, other: ExercisedTotals) {
        self.counting = self.counting.saturating_add(other.counting);
        self.calls = self.calls.saturating_add(other.calls);
        self.restarts = self.restarts.saturating_add(other.restarts);
        self.leader_changes =
            self.leader_changes.into_iter().chain(other.leader_changes).reduce(u64::saturating_add);
        add_counts(&mut self.vacuous, other.vacuous);
        for (kind, Skipped { count, why }) in other.skipped {
            let mine = self.skipped.entry(kind).or_insert(Skipped { count: 0, why });
            mine.count = mine.count.saturating_add(count);
        }
        self.needs.episodes = self.needs.episodes.max(other.needs.episodes);
        self.needs.calls = self.needs.calls.saturating_add(other.needs.calls);
        self.needs.leader_change |= other.needs.leader_change;
        self.needs.faults.extend(other.needs.faults);
    }

    /// Each reason why this is too little for a pass, with a hint. `injected` counts the installed faults by kind.
    pub fn shortfalls(&self, injected: &BTreeMap<String, u64>) -> Vec<String> {
        let mut reasons = Vec::from_iter(self.shortfall_of_episodes());
        if self.calls < self.needs.calls {
            reasons.push(format!(
                "The store answered {}, and these episodes need {}. Try fewer --jobs and --speed 1x. If the store is that slow, \
                 hunt a suite with a lower `rate`.",
                counted(self.calls, "calls"),
                self.needs.calls
            ));
        }
        if self.needs.leader_change && self.counting > 0 && self.leader_changes.unwrap_or(0) == 0 {
            reasons.push(
                "The leader never changed, so no failover was tested. Give the hunt more time with --for, and enough --nodes for \
                 a failover. If the store never replaces its leader, take `leader:` out of its file."
                    .to_owned(),
            );
        }
        for (kind, Skipped { count, why }) in &self.skipped {
            let was_injected = injected.get(kind).is_some_and(|count| *count > 0);
            if self.needs.faults.contains(kind) && !was_injected && *count >= SKIPS_MIN {
                reasons.push(format!(
                    "`{kind}` was skipped all {count} times: {why}. Fix that, or take the fault out of the suite."
                ));
            }
        }
        reasons
    }

    fn shortfall_of_episodes(&self) -> Option<String> {
        let vacuous = sum(self.vacuous.values());
        let most_often = self.vacuous.iter().max_by_key(|(_, count)| **count);
        match most_often {
            Some((why, _)) if vacuous > self.counting.saturating_mul(VACUOUS_RATIO_MAX) => Some(format!(
                "{vacuous} of {} tested nothing, most often for this reason: {why}.",
                counted(vacuous.saturating_add(self.counting), "episodes")
            )),
            _ if self.counting < self.needs.episodes => Some(format!(
                "{} tested the store, and a pass needs {}. Give the hunt more time with --for.",
                counted(self.counting, "episodes"),
                self.needs.episodes
            )),
            _ => None,
        }
    }

    /// What the faults have done to the clusters: "5 leader changes, 12 restarts".
    pub fn line(&self) -> String {
        let leaders = self
            .leader_changes
            .map_or_else(|| "no known leader".to_owned(), |count| counted(count, "leader changes"));
        format!("{leaders}, {}", counted(self.restarts, "restarts"))
    }

    /// How many faults were skipped, with the most frequent reason. `None` if none was.
    pub fn skipped_line(&self) -> Option<String> {
        let (kind, most) = self.skipped.iter().max_by_key(|(_, skipped)| skipped.count)?;
        let all = sum(self.skipped.values().map(|skipped| &skipped.count));
        let which = if most.count < all { "most often " } else { "" };
        Some(format!("{} skipped ({which}`{kind}`: {})", counted(all, "faults"), most.why))
    }
}
