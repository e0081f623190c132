//! What a search knows so far. It starts no run.

use std::collections::BTreeSet;
use std::time::Duration;

use episodes::coverage::HuntCoverage;
use episodes::grown::Reuse;
use episodes::subject::{FaultSource, Subject};
use episodes::{calibration, fault_patterns};
use judge::Judged;
use runs::run_pool;
use runs::workers::Run;
use suite::{FaultPlan, Lack, Suite};
use util::exit::{Exit, Failure};
use util::files::shown;

use super::cause::FindingCause;
use super::dedup;
use super::finding::Finding;
use super::lifecycle::retest::Retests;
use super::summary::Summary;

/// The most directories of episodes without a verdict that are kept.
const UNDECIDED_KEPT: usize = 5;
/// The search gives up after this many failures of the harness in a row.
const FAILURES_MAX: u32 = 8;

/// The progress of the work on one finding.
#[derive(Default)]
pub(super) struct Investigation {
    /// The runs that the reducer has begun.
    pub(super) runs: u64,
    /// Whether it is making runs at 1x that come before all other work on findings.
    pub(super) is_decisive: bool,
    /// The failing runs that the reducer may still make the example.
    pub(super) held_runs: Vec<String>,
    pub(super) step: Option<ReducerStep>,
}

/// What the reducer is doing, for the status line. The times count from the start of the hunt.
pub(super) struct ReducerStep {
    pub(super) text: String,
    pub(super) since: Duration,
    pub(super) deadline: Duration,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) summary: Summary,
    /// Every occurrence of every finding.
    pub(super) occurrences: Vec<Finding>,
    /// [`Finding::investigation`] is a position in this list.
    pub(super) investigations: Vec<Investigation>,
    /// For each episode that has passed, the wall-clock time from its final healing to its verdict.
    pub(super) endings: Vec<Duration>,
    pub(super) retests: Retests,
    /// The runs with a verdict of a hunted suite that runs as it is.
    pub(super) own_runs: u64,
    /// For each episode that has passed, the classes of its faults.
    pub(super) passed_classes: Vec<BTreeSet<String>>,
    /// The coverage of earlier hunts and of this one.
    pub(super) coverage: HuntCoverage,
    pub(super) reuse: Reuse,
    /// The faults that this host cannot do.
    pub(super) banned: Vec<&'static str>,
    /// Whether a speed that the hunt chose has harmed the store, so that it goes on at 1x.
    pub(super) is_slowed: bool,
    pub(super) failures_in_a_row: u32,
    pub(super) failure: Option<Failure>,
    /// The first episode whose store did not come up without a fault.
    pub(super) start_failure: Option<Failure>,
}

impl State {
    /// The faults that the user or the host leaves out.
    pub(super) fn left_out(&self, subject: &Subject) -> Vec<String> {
        self.banned.iter().map(|fault| (*fault).to_owned()).chain(subject.without.iter().cloned()).collect()
    }

    pub(super) fn add_coverage(&mut self, coverage: HuntCoverage) {
        self.coverage.add(coverage.clone());
        self.summary.coverage.add(coverage);
    }

    pub(super) fn add_occurrence(&mut self, occurrence: Finding) {
        self.occurrences.push(occurrence);
        self.regroup();
    }

    /// Sorts the occurrences into findings anew.
    pub(super) fn regroup(&mut self) {
        self.summary.findings = dedup::findings_of(self.occurrences.clone());
        // Only the findings show that reads are stale without any fault. That changes what the losses prove,
        // so the occurrences are then grouped a second time.
        if self.has_stale_reads() {
            for occurrence in &mut self.occurrences {
                occurrence.separate_from_stale_reads();
            }
            self.summary.findings = dedup::findings_of(self.occurrences.clone());
        }
    }

    /// The finding whose example has this investigation.
    pub(super) fn finding_of(&self, investigation: usize) -> Option<&Finding> {
        self.summary.findings.iter().find(|finding| finding.investigation == Some(investigation))
    }

    pub(super) fn occurrence_of(&mut self, investigation: usize) -> Option<&mut Finding> {
        self.occurrences.iter_mut().find(|occurrence| occurrence.investigation == Some(investigation))
    }

    pub(super) fn change_occurrence(&mut self, investigation: usize, change: impl FnOnce(&mut Finding)) {
        if let Some(occurrence) = self.occurrence_of(investigation) {
            change(occurrence);
            debug_assert_eq!(occurrence.investigation, Some(investigation), "the investigation stays");
            self.regroup();
        }
    }

    /// The time after the final healing that was enough for four of five of the last episodes.
    pub(super) fn usual_ending(&self) -> Option<Duration> {
        let mut last = Vec::from_iter(self.endings.iter().rev().take(20).copied());
        last.sort_unstable();
        last.get(last.len() * 4 / 5).copied()
    }

    /// Forgets the sped-up occurrences of a finding that is blamed on the speed. Their episodes have tested nothing.
    pub(super) fn retract(&mut self, blamed: &Finding) {
        debug_assert!(!self.is_confirmed(blamed), "a finding that came at 1x is never retracted");
        let is_blamed =
            |occurrence: &mut Finding| occurrence.true_speed.is_some() && blamed.has_occurrence(occurrence);
        for occurrence in self.occurrences.extract_if(.., is_blamed) {
            if let Some(exercised) = &mut self.summary.exercised {
                exercised.counting = exercised.counting.saturating_sub(1);
            }
            self.retests.retract(occurrence.directory.as_ref());
        }
        self.regroup();
        self.is_slowed = true;
    }

    /// Whether a run at 1x has shown this finding.
    pub(super) fn is_confirmed(&self, finding: &Finding) -> bool {
        let mut own = self.occurrences.iter().filter(|occurrence| finding.has_occurrence(occurrence));
        own.any(|occurrence| occurrence.true_speed.as_ref().is_none_or(|result| result.failed > 0))
    }

    /// Whether reads are known to be stale without any fault.
    fn has_stale_reads(&self) -> bool {
        self.summary
            .findings
            .iter()
            .filter_map(|finding| finding.cause.as_ref())
            .any(FindingCause::is_stale_without_faults)
    }

    pub(super) fn count_failure(&mut self, judged: &Judged) {
        let Some(failure) = judged.failure() else {
            self.failures_in_a_row = 0;
            return;
        };
        self.failures_in_a_row += 1;
        if self.failures_in_a_row >= FAILURES_MAX {
            let why =
                format!("{FAILURES_MAX} episodes in a row could not be run. The last one said: {failure}");
            self.failure = Some(Failure::new(failure.exit, why));
        }
        if failure.exit == Exit::Usage && self.start_failure.is_none() {
            self.start_failure = run_pool::failure(judged);
        }
    }

    /// Why the hunt could not go on. A store that has started in no episode has an error in its file.
    pub(super) fn take_failure(&mut self) -> Option<Failure> {
        if u64::from(self.failures_in_a_row) == self.summary.episodes && self.start_failure.is_some() {
            return self.start_failure.take();
        }
        self.failure.take()
    }

    pub(super) fn add_undecided(&mut self, why: &str, run: &Run) {
        *self.summary.undecided.entry(why.to_owned()).or_default() += 1;
        if self.summary.undecided_runs.len() < UNDECIDED_KEPT {
            self.summary.undecided_runs.push(shown(&run.judged.directory));
            run.keep();
        }
    }

    /// Goes on without the speed or the faults that an episode was refused for, if the rest suffices.
    pub(super) fn do_without(&mut self, lack: Lack, why: &str, subject: &Subject, refused: &Suite) {
        let needing = fault_patterns::faults_needing(lack);
        let speed = refused.system.speed;
        let mut uses = refused.faults.iter().flat_map(FaultPlan::uses);
        // A higher speed needs clocks and timers too, so leaving out faults does not help then.
        let are_faults_to_blame = subject.faults == FaultSource::Patterns
            && uses.any(|used| fault_patterns::is_needing(&used.fault, &used.settings, lack))
            && (lack == Lack::Disks || speed == 1);
        if are_faults_to_blame {
            if needing.iter().any(|fault| !self.banned.contains(fault)) {
                self.summary.scope.exclude_faults(&needing, lack, why);
                self.banned.extend(needing);
            }
        } else if speed == 1 || subject.has_given_speed {
            self.failure = Some(Failure::new(Exit::Unavailable, why));
        } else {
            self.slow_down(speed, why);
        }
    }

    /// Goes on at 1x, because a run at this speed could not be carried out.
    pub(super) fn slow_down(&mut self, speed: u32, why: &str) {
        if !std::mem::replace(&mut self.is_slowed, true) {
            self.summary.remarks.push(calibration::speed_remark(speed, why));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn etcd() -> Subject {
        Subject::from_store("etcd", &[], &suite::registry()).unwrap()
    }

    /// The state after two episodes with these steps were refused. The message names what is not lacking.
    fn refused(subject: &Subject, steps: &str, speed: u32, lack: Lack) -> State {
        let mut suite = subject.suite().clone();
        suite.system.speed = speed;
        suite.faults = Some(FaultPlan::of_steps(subject.store.read_steps(steps, &suite.system).unwrap()));
        let mut state = State::default();
        (0..2).for_each(|_| state.do_without(lack, "no fuse, no clocks", subject, &suite));
        state
    }

    #[test]
    fn only_a_speed_that_the_hunt_chose_is_given_up() {
        let outcome = |subject: &Subject, speed| {
            let state = refused(subject, "kill", speed, Lack::Timers);
            (state.is_slowed, state.summary.remarks.len(), state.failure.map(|failure| failure.exit))
        };
        assert_eq!(outcome(&etcd(), 5), (true, 1, None));
        assert_eq!(outcome(&etcd(), 1), (false, 0, Some(Exit::Unavailable)));
        assert_eq!(
            outcome(&Subject { has_given_speed: true, ..etcd() }, 5),
            (false, 0, Some(Exit::Unavailable))
        );
    }

    #[test]
    fn faults_are_left_out_by_what_they_need() {
        let outcome = |subject: &Subject, speed, lack| {
            let state = refused(subject, "clock, power-failure", speed, lack);
            (
                state.banned.join(" "),
                state.summary.remarks.len() + state.summary.scope.gaps().len(),
                state.failure.is_some(),
            )
        };
        let disks = "power-failure disk-error disk-full disk-slow";
        assert_eq!(outcome(&etcd(), 5, Lack::Disks), (disks.to_owned(), 1, false));
        assert_eq!(outcome(&etcd(), 1, Lack::Clocks), ("clock".to_owned(), 1, false));
        assert_eq!(outcome(&etcd(), 1, Lack::Timers), ("clock".to_owned(), 1, false));
        assert_eq!(outcome(&etcd(), 5, Lack::Clocks), (String::new(), 1, false));
        assert_eq!(outcome(&etcd(), 1, Lack::Descriptors), (String::new(), 0, true));
        let of_suite = Subject { faults: FaultSource::Mix, ..etcd() };
        assert_eq!(outcome(&of_suite, 1, Lack::Disks), (String::new(), 0, true));
    }
}
