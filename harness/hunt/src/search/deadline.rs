//! The limit of a hunt's time, and the list of what did not fit into it.
//!
//! No episode injects faults after `--for`. What has to follow them, such as audits, runs at 1x and reliable suites, ends at
//! [`Searching::deadline`]. Invariant: whatever the deadline cuts short is named in the result, with the command that finishes it.

use std::time::{Duration, Instant};

use judge::Judged;
use rundir::Silence;
use suite::Suite;
use util::files::shown;
use util::shell;

use super::{Searching, reliability};
use crate::finding::Finding;
use crate::lifecycle::{FindingState, Review};
use crate::state::State;
use crate::summary::Summary;
use crate::true_speed;

/// The deadline lies this share of `--for` after its end.
const GRACE_SHARE: f64 = 0.07;
/// A shorter hunt may still take this long. Confirming one violation takes the same time in any hunt, and guards against false alarms.
const DEADLINE_MIN: Duration = Duration::from_secs(60);
/// A hunt that keeps going ends its search early by at most this share of `--for`, if it has findings to confirm or to measure.
pub(super) const RESERVE_SHARE: f64 = 0.25;

impl Searching<'_> {
    /// When every run is cancelled.
    pub(super) fn deadline(&self) -> Instant {
        self.search.start + self.search.limit.mul_f64(1.0 + GRACE_SHARE).max(DEADLINE_MIN)
    }

    pub(super) fn is_past_deadline(&self) -> bool {
        Instant::now() >= self.deadline()
    }

    /// How long episodes may inject faults, from the start of the hunt on.
    pub(super) fn search_time(&self, state: &State) -> Duration {
        let limit = self.search.limit;
        let mut needed = Duration::ZERO;
        if self.search.keep_going.is_some() {
            if self.decisive_untried(state).is_some() {
                needed += true_speed::LIMIT;
            }
            if self.search.measures_rates {
                needed += reliability::TIME_PER_FINDING * self.writer().new_suites() as u32;
            }
        }
        // What lies between `--for` and the deadline of a short hunt is enough.
        let spare = DEADLINE_MIN.saturating_sub(limit);
        limit - needed.min(limit.mul_f64(RESERVE_SHARE)).saturating_sub(spare)
    }

    pub(super) fn is_time_over(&self, state: &State) -> bool {
        self.search.start.elapsed() >= self.search_time(state)
    }

    /// Adds the work that is left for the findings of a finished hunt, and for the known ones.
    pub(super) fn list_unfinished_work(&self, summary: &mut Summary) {
        let mut left = Vec::new();
        let with_new_suites =
            if self.search.measures_rates { self.writer().with_new_suites() } else { Vec::new() };
        for finding in summary.findings.iter().flat_map(Finding::members) {
            let (id, run) = (finding.id(), shell::path(finding.directory()));
            if finding.true_speed.as_ref().is_some_and(|at_1x| at_1x.runs == 0) {
                left.push(format!("the runs of {id} at 1x: raftcheck replay {run} --runs 5 --speed 1x"));
            }
            if finding.rate.is_none() && with_new_suites.iter().any(|new| new.id() == id) {
                left.push(format!("the failure rate of {id}: raftcheck replay {run} --runs 10"));
            }
        }
        // A hunt that stops at its first finding had other reasons than time.
        if summary.findings.is_empty() || self.search.keep_going.is_some() {
            let was_not_run = |review: &&Review| {
                review.state() == FindingState::NotReproduced && review.runs == Default::default()
            };
            for review in summary.earlier.iter().filter(was_not_run) {
                left.extend(
                    review.rerun.as_ref().map(|command| format!("the retest of {}: {command}", review.id)),
                );
            }
        }
        summary.unfinished_work.extend(left);
    }
}

/// Whether a cluster has been down, after the healing, for longer than its store file or its episode allows.
pub(super) fn is_recovery_overdue(suite: &Suite, true_time: Duration) -> bool {
    let of_episode = Duration::from_nanos(suite.quiesce_ns);
    let facts = suite.system.facts();
    let allowed = facts.recovery.map_or(of_episode, |stated| stated.min(of_episode));
    // The repair runs after the first wait, and the cluster then gets its time once more.
    let before_repair = if facts.has_repair { of_episode } else { Duration::ZERO };
    true_time * suite.system.speed >= before_repair + allowed
}

/// Whether the run ended while it gave more time to reads, or to a node, that had not come back.
pub(super) fn was_confirming_outage(judged: &Judged) -> bool {
    episodes::run_files::record(judged).is_some_and(|record| {
        (record.read_outage.is_some() && record.outage.is_none())
            || record.silent_nodes(Silence::Unconfirmed).next().is_some()
    })
}

/// Keeps an episode whose cluster had not recovered, or had recovered too late, when the time was over.
pub(super) fn add_unfinished_recovery(summary: &mut Summary, judged: &Judged, is_overdue: bool) {
    summary
        .unfinished_work
        .push(format!("the recovery of an episode: raftcheck replay {}", shell::path(&judged.directory)));
    summary.unfinished_runs.push(shown(&judged.directory));
    summary.has_unconfirmed_outage |= is_overdue;
}
