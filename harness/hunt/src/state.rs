//! What a search knows so far. It starts no run.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use episodes::coverage::Coverage;
use episodes::exercised::DRAWN_EPISODES_MIN;
use episodes::grown::Reuse;
use episodes::options::FindingOptions;
use episodes::situations::PairCounts;
use episodes::subject::{FaultSource, Subject};
use episodes::{calibration, fault_patterns, run_pool};
use judge::Judged;
use nemesis::traits::FaultClass;
use rundir::Lack;
use suite::{FaultPlan, Suite};
use util::exit::{Exit, Failure};
use util::files::shown;

use super::cause::Cause;
use super::dedup;
use super::finding::Finding;
use super::follow_ups::follow_ups;
use super::found::KeptSuite;
use super::lifecycle::FailureRate;
use super::lifecycle::retest::Retests;
use super::summary::Summary;
use super::true_speed::TrueSpeed;

/// The most directories of episodes without a verdict that are kept.
const UNDECIDED_KEPT: usize = 5;
/// The search gives up after this many failures of the harness in a row.
const FAILURES_MAX: u32 = 8;
const PASSES_WITHOUT_MIN: usize = 3;

#[derive(Default)]
pub(super) struct State {
    pub(super) summary: Summary,
    /// Every occurrence of every finding.
    pub(super) occurrences: Vec<Finding>,
    /// The directories of the findings that were tried at 1x.
    pub(super) tried: BTreeSet<String>,
    pub(super) retests: Retests,
    /// The runs with a verdict of a hunted suite that runs as it is.
    pub(super) own_runs: u64,
    /// How often the suites of new findings fail, by their ids.
    pub(super) rates: BTreeMap<String, FailureRate>,
    /// The same for the runs that have tried in vain to bring a finding back.
    pub(super) attempts: BTreeMap<String, u64>,
    /// The longest run that has passed with the breakpoints of the coverage, in nanoseconds.
    pub(super) harmless_breakpoints_ns: u64,
    /// Whether the store has no functions, or does not survive those breakpoints.
    pub(super) lacks_function_coverage: bool,
    /// For each episode that has passed, the classes of its faults.
    pub(super) passed_classes: Vec<BTreeSet<String>>,
    /// The ids of the findings whose suites were made reliable.
    pub(super) improved: BTreeSet<String>,
    /// The runs at 1x that have blamed the speed for a finding, while its suite was being improved.
    pub(super) blamed_meanwhile: Option<TrueSpeed>,
    /// The sum of the true times of all episodes.
    pub(super) episode_time: Duration,
    /// How many runs for a finding the host can take at a time.
    pub(super) room_for_runs: Option<usize>,
    /// The coverage of earlier hunts and of this one.
    pub(super) coverage: Coverage,
    /// Simpler suites, each with the run directory of the occurrence that it comes from.
    pub(super) follow_ups: VecDeque<(String, Suite)>,
    /// How many episodes have begun, and how many of them were drawn.
    pub(super) begun: usize,
    pub(super) drawn: u64,
    /// The share of the time that had passed at the first episode.
    pub(super) search_began_at: Option<f64>,
    /// How many of the drawn episodes were the first of a workload, were left to rounds or fault patterns, and got a pattern.
    pub(super) introduced_workloads: usize,
    pub(super) free_turns: u64,
    pub(super) pattern_turns: u64,
    pub(super) has_armed_points: bool,
    /// How many rounds have aimed at each pair.
    pub(super) aimed_pairs: PairCounts,
    pub(super) reuse: Reuse,
    /// The faults that this host cannot do.
    pub(super) banned: Vec<&'static str>,
    /// Whether an episode was refused for the speed that the hunt chose.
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

    pub(super) fn add_coverage(&mut self, coverage: Coverage) {
        self.coverage.add(coverage.clone());
        self.summary.coverage.add(coverage);
    }

    /// Adds an occurrence to its finding. If it is the simplest one so far, still simpler suites will be tried.
    pub(super) fn add_occurrence(
        &mut self,
        finding: Finding,
        suite: &Suite,
        subject: &Subject,
        options: &FindingOptions,
    ) {
        self.occurrences.push(finding);
        self.summary.findings = dedup::findings_of(self.occurrences.clone());
        if self.has_stale_reads() {
            self.occurrences.iter_mut().for_each(Finding::separate_from_stale_reads);
            self.summary.findings = dedup::findings_of(self.occurrences.clone());
        }
        let Some(finding) = self.occurrences.last() else { return };
        let Some(cause) = &finding.cause else { return };
        let has_mix = suite.faults.as_ref().is_some_and(|plan| plan.steps.is_empty());
        let is_it = |example: &Finding| {
            example.directory == finding.directory && example.violated == finding.violated
        };
        if !self.summary.findings.iter().any(is_it) || has_mix || subject.faults == FaultSource::AsWritten {
            return;
        }
        let simpler = follow_ups(suite, cause, subject);
        for _ in 0..options.follow_up_runs {
            self.follow_ups.extend(simpler.iter().map(|suite| (finding.directory.clone(), suite.clone())));
        }
    }

    /// Forgets the sped-up occurrences of a finding that is blamed on the speed. Their episodes have tested nothing.
    pub(super) fn retract(&mut self, blamed: &Finding) {
        let is_blamed = |one: &mut Finding| one.true_speed.is_some() && blamed.has_occurrence(one);
        for occurrence in self.occurrences.extract_if(.., is_blamed) {
            if let Some(exercised) = &mut self.summary.exercised {
                exercised.counting = exercised.counting.saturating_sub(1);
            }
            self.retests.retract(occurrence.directory.as_ref());
        }
        self.summary.findings = dedup::findings_of(self.occurrences.clone());
        self.improved.remove(&blamed.id());
        self.attempts.remove(&blamed.id());
        self.rates.remove(&blamed.id());
        self.is_slowed = true;
    }

    /// Notes how often the suite of a finding fails. If that is mostly, and it has one class of faults, then the episodes that have
    /// passed without that class show that it is needed.
    pub(super) fn add_rate(&mut self, finding: &Finding, rate: FailureRate) {
        let id = finding.id();
        self.rates.insert(id.clone(), rate);
        let attempts = self.attempts.remove(&id).filter(|_| rate.failed == 0);
        self.attempts.extend(attempts.map(|runs| (id.clone(), runs + rate.runs)));
        let mostly_fails = rate.failed > 1 && 2 * rate.failed >= rate.runs;
        let causes = self.occurrences.iter_mut().filter_map(|one| one.cause.as_mut());
        for cause in causes.filter(|cause| cause.id == id && mostly_fails && cause.needs.len() == 1) {
            let without = self.passed_classes.iter().filter(|classes| classes.is_disjoint(&cause.needs));
            // Episodes do not record their varied settings as classes, and a stall has a stricter test.
            let is_fault =
                cause.needs.iter().all(|class| class != FaultClass::STALL.id && !class.contains('='));
            if is_fault && without.count() >= PASSES_WITHOUT_MIN {
                cause.proven_needs = Some(cause.needs.clone());
            }
        }
        self.summary.findings = dedup::findings_of(self.occurrences.clone());
    }

    /// Whether a run at 1x has shown this finding.
    pub(super) fn is_confirmed(&self, finding: &Finding) -> bool {
        let mut own = self.occurrences.iter().filter(|one| finding.has_occurrence(one));
        own.any(|one| one.true_speed.as_ref().is_none_or(|result| result.failed > 0))
    }

    /// The kept suite that has had the fewest runs among those that `want` another one. A suite whose runs test nothing is postponed
    /// until the hunt has enough episodes to pass.
    pub(super) fn next_kept<'k>(
        &self,
        kept: &'k [KeptSuite],
        wants: impl Fn(&KeptSuite) -> bool,
    ) -> Option<&'k KeptSuite> {
        let has_tested =
            self.summary.exercised.as_ref().is_some_and(|all| all.counting >= DRAWN_EPISODES_MIN);
        let due = kept.iter().filter(|kept| wants(kept) && (has_tested || !self.retests.is_idle(kept)));
        due.min_by_key(|kept| self.retests.begun(kept))
    }

    /// Whether reads are known to be stale without any fault.
    pub(super) fn has_stale_reads(&self) -> bool {
        self.summary.findings.iter().filter_map(|one| one.cause.as_ref()).any(Cause::is_stale_without_faults)
    }

    pub(super) fn is_example(&self, directory: &str) -> bool {
        self.summary.findings.iter().any(|finding| finding.directory == directory)
    }

    /// The next simpler suite of an occurrence that is still the example of its finding. Findings take turns.
    pub(super) fn next_follow_up(&mut self) -> Option<Suite> {
        let mut waiting = std::mem::take(&mut self.follow_ups);
        waiting.retain(|(origin, _)| self.is_example(origin));
        let (origin, suite) = waiting.pop_front()?;
        waiting.make_contiguous().sort_by_key(|(other, _)| *other == origin);
        self.follow_ups = waiting;
        Some(suite)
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

    pub(super) fn add_undecided(&mut self, why: &str, judged: &Judged) {
        *self.summary.undecided.entry(why.to_owned()).or_default() += 1;
        if self.summary.undecided_runs.len() < UNDECIDED_KEPT {
            self.summary.undecided_runs.push(shown(&judged.directory));
        } else if !self.summary.refers_to(judged) {
            run_pool::discard(judged);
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
        } else if !self.is_slowed {
            self.is_slowed = true;
            self.summary.remarks.push(calibration::speed_remark(speed, why));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn etcd() -> Subject {
        Subject::of_store("etcd", &[], &suite::vocabulary()).unwrap()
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
