//! Gives each new finding a suite that fails often, at the end of a search. [`crate::reproduce`] chooses the suites, and `trials` runs them.
//!
//! Invariant: it only ever replaces a finding by another failing run that is not accepted. Only the runs at 1x can drop one.
//!
//! Another suite may show another bug with the same symptom. So a hunt with `--keep-going` tries no new kind of fault if it has two such
//! findings.

use std::time::{Duration, Instant};

use episodes::episode::plain;
use report::terminal;
use shrink::RecordedFaults;
use shrink::replay::Recorded;
use suite::Suite;

use super::trials::Runs;
use super::{Search, Searching, rates};
use crate::dedup;
use crate::finding::Finding;
use crate::lifecycle::FailureRate;
use crate::reproduce::{Example, Forms, Outcome, Reproduced, Trials, Until, reproduce};
use crate::text::progress;
use crate::true_speed::{SpeedCheck, SpeedVerdict};

/// The most time for one finding, and the share of it in which suites are tried. The rest is for its runs at 1x and its failure rate.
pub(super) const TIME_PER_FINDING: Duration = Duration::from_secs(120);
const SEARCH_SHARE: f64 = 0.8;
/// The runs with stalls at 1x before a finding is blamed on the speed.
const RACE_RUNS: usize = 4;

impl Searching<'_> {
    /// Improves the only finding of a hunt before it is tried at 1x, where a rare one would pass anyway. Its first run is tried there
    /// meanwhile, because that guards against a false alarm, and must not run out of time.
    pub(super) fn make_reliable_early(&self) {
        let Search { subject, pool, keep_going, .. } = *self.search;
        if keep_going.is_some() || subject.violated_run().is_some() {
            return;
        }
        self.for_new_findings(|finding, begun, time| {
            let end = begun + time.mul_f64(SEARCH_SHARE);
            let may_be_blamed = finding.true_speed.is_some() && !subject.has_given_speed;
            let check = may_be_blamed.then(|| SpeedCheck::of(finding, pool, begun + time).ok()).flatten();
            std::thread::scope(|scope| {
                scope.spawn(|| {
                    if let Some(Ok(SpeedVerdict::Blamed(slow))) = check.as_ref().map(SpeedCheck::decide) {
                        self.state().blamed_meanwhile = Some(slow);
                    }
                });
                self.improve(finding, end)
            })
        });
    }

    /// Improves the other findings, and measures how often each suite fails.
    pub(super) fn make_reliable(&self) {
        self.for_new_findings(|finding, begun, time| {
            let finding = self.improve(finding, begun + time.mul_f64(SEARCH_SHARE))?;
            // A finding stands without its rate.
            let rate =
                self.rate_of(&finding, &self.wide_pool(), begun + time).ok().filter(|rate| rate.runs > 0)?;
            let mut state = self.state();
            state.add_rate(&finding, rate);
            self.save_progress(&state);
            Some(finding)
        });
    }

    /// Whether stalls bring a finding back at 1x. Faster clocks also mean more calls in a second, so a race that they show may be rare
    /// at 1x, and still be real.
    pub(super) fn is_race_at_true_speed(&self, finding: &Finding, end: Instant) -> bool {
        let (subject, banned) = (self.search.subject, self.state().left_out(self.search.subject));
        let Some((mut suite, cause)) = self.suite_of(finding).zip(finding.cause.as_ref()) else {
            return false;
        };
        let speed = std::mem::replace(&mut suite.system.speed, 1);
        suite.workload.rate = suite.workload.rate.map(|rate| rate * f64::from(speed));
        suite.faults.take_if(|_| finding.needs_no_fault());
        let Some(stalled) = plain::with_stalls(subject, &suite, &banned) else { return false };
        let runs = Runs::of(self, finding, cause, end);
        let outcomes = runs.run(&vec![stalled; RACE_RUNS], Until::OneFailsTwice);
        outcomes.iter().any(|outcome| matches!(outcome, Outcome::Failed(_)))
    }

    fn suite_of(&self, finding: &Finding) -> Option<Suite> {
        let mut suite = self.search.subject.store.read(&finding.suite).ok()?;
        suite.relocate_start_files(finding.directory().join(rundir::audit::START_FILES));
        Some(suite)
    }

    /// `work` also gets the time at which it begins, and its share of the time that is left.
    fn for_new_findings(&self, work: impl Fn(&Finding, Instant, Duration) -> Option<Finding>) {
        let findings = self.writer().with_new_suites();
        if findings.is_empty() || !self.search.measures_rates || self.search.pool.is_interrupted() {
            return;
        }
        let _busy = terminal::busy(&progress::reproducing(findings.len(), self.search.language));
        for (done, finding) in findings.iter().enumerate() {
            let begun = Instant::now();
            let share = self.deadline().saturating_duration_since(begun) / (findings.len() - done) as u32;
            work(finding, begun, share.min(TIME_PER_FINDING));
        }
    }

    /// The finding as it is afterwards, unless it has joined another one.
    fn improve(&self, finding: &Finding, end: Instant) -> Option<Finding> {
        let subject = self.search.subject;
        let state = self.state();
        let finding = state.summary.findings.iter().find(|one| one.id() == finding.id())?.clone();
        if state.improved.contains(&finding.id()) {
            return self.as_saved(&finding);
        }
        let own = Vec::from_iter(state.occurrences.iter().filter(|one| finding.has_occurrence(one)).cloned());
        let shares_symptom = |other: &Finding| {
            other.id() != finding.id()
                && other
                    .cause
                    .as_ref()
                    .zip(finding.cause.as_ref())
                    .is_some_and(|(one, other)| one.has_symptom_of(other))
        };
        let (banned, may_change_faults) =
            (state.left_out(subject), !state.summary.findings.iter().any(shares_symptom));
        drop(state);
        // A known finding has its suite already.
        let suite = self.suite_of(&finding).filter(|_| own.iter().all(|one| one.file.is_none()));
        let Some((suite, cause)) = suite.zip(finding.cause.as_ref()) else { return self.as_saved(&finding) };
        let forms = Forms {
            subject,
            banned,
            may_change_faults,
            is_only_finding: self.search.keep_going.is_none(),
            until_violation: until_violation(&finding, &suite),
            new_functions: own.iter().flat_map(|one| &one.new_functions).cloned().collect(),
        };
        let runs = Runs::of(self, &finding, cause, end);
        let reproduced = reproduce(suite, cause, &forms, &runs);
        if let Some(example) = &reproduced.example {
            self.count_faults_of(&example.finding);
        }
        self.as_saved(&self.adopt(&finding, reproduced))
    }

    /// Puts what was learned in the place of all occurrences of a finding.
    fn adopt(&self, finding: &Finding, reproduced: Reproduced) -> Finding {
        let Reproduced { example, needs, proven_needs, line, failures_in_a_row, vain_runs } = reproduced;
        let mut improved = match example {
            Some(Example { finding: run, .. }) => Finding {
                after_seconds: finding.after_seconds,
                true_speed: finding.true_speed.clone(),
                former_ids: vec![finding.id()],
                ..run
            },
            None => finding.clone(),
        };
        if let Some((new, old)) = improved.cause.as_mut().zip(finding.cause.as_ref()) {
            (new.count, new.first_after_seconds) = (old.count, old.first_after_seconds);
            new.workloads.clone_from(&old.workloads);
            (new.needs, new.proven_needs, new.stalled_line) = (needs, Some(proven_needs), line);
            new.name();
        }
        let mut state = self.state();
        let others =
            Vec::from_iter(state.summary.findings.iter().filter(|other| other.id() != finding.id()).cloned());
        state.occurrences.retain(|one| {
            !finding.has_occurrence(one) || others.iter().any(|other| other.has_occurrence(one))
        });
        state.occurrences.push(improved.clone());
        if state.blamed_meanwhile.is_none() {
            state.improved.insert(improved.id());
        }
        // It stands in for the measured rate, if no time is left for that.
        if failures_in_a_row >= rates::FAILURES_ENOUGH {
            state
                .rates
                .insert(improved.id(), FailureRate { failed: failures_in_a_row, runs: failures_in_a_row });
        }
        state.attempts.extend(vain_runs.map(|runs| (improved.id(), runs)));
        state.summary.findings = dedup::findings_of(state.occurrences.clone());
        self.save_progress(&state);
        improved
    }

    /// Counts the faults of a run that has replaced an episode as the example of a finding. No episode may have had them, and the
    /// result must not list the stalls that its title names as not tested.
    fn count_faults_of(&self, example: &Finding) {
        if let Ok(recorded) = Recorded::read(example.directory()) {
            self.state().summary.scope.add_faults(&recorded.plan.suite, &recorded.judged.exercised);
        }
    }

    /// The finding of this example, with the file of its suite.
    fn as_saved(&self, example: &Finding) -> Option<Finding> {
        let is_it = |one: &Finding| one.directory == example.directory && one.violated == example.violated;
        self.writer().with_new_suites().into_iter().find(is_it)
    }
}

/// The suite of a finding with only the faults that its run had injected until the violation.
fn until_violation(finding: &Finding, suite: &Suite) -> Option<Suite> {
    let recorded = Recorded::read(finding.directory()).ok()?;
    let check =
        recorded.judged.checks.iter().find(|check| Some(check.name.as_str()) == finding.main_check())?;
    let Suite { faults, duration_ns, .. } = RecordedFaults::of(&recorded, check).ok()?.start.into_suite();
    Some(Suite { faults, duration_ns, ..suite.clone() }).filter(|shorter| shorter != suite)
}
