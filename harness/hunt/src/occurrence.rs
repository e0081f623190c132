//! The occurrences of findings in one run.

use checker::verdict::{LeaseViolation, Verdict, ViolationKind};
use judge::{Check, Required, harm_of};
use nemesis::traits::FaultClass;
use util::files::shown;

use super::cause::{Anomaly, Cause, FailedRun, rests_on_unconfirmed_outage, symptom_of, violated_checks};
use super::finding::Finding;
use super::severity::Severity;
use super::true_speed::{TrueSpeed, is_refusal_of_own_files};

impl FailedRun<'_> {
    /// One occurrence for each cause, the worst first. They have no suite yet.
    pub(super) fn occurrences(&self, after_seconds: f64) -> Vec<Finding> {
        self.occurrences_of(violated_checks(self.judged), after_seconds)
    }

    /// The occurrences in a run that has gone on past a known violation, which must not hide the others. Violations with different
    /// symptoms count apart if a fault came between them. A crash or an outage explains whatever is less severe.
    pub(super) fn separate_occurrences(&self, after_seconds: f64) -> Vec<Finding> {
        let spans = runs::run_files::fault_spans(self.judged);
        let faults_before = |check: &Check| {
            let until = shrink::replay::time_of(check, Some(self.record)).unwrap_or(u64::MAX);
            spans.iter().filter(|span| span.may_have_caused(until)).count()
        };
        let (mut rest, mut all) = (violated_checks(self.judged), Vec::new());
        while let Some(&worst) = rest.first() {
            let is_down = matches!(Severity::of(worst.harm()), Severity::ClusterDown | Severity::NodeDown);
            let belongs = |check: &mut &Check| {
                is_down
                    || symptom_of(&check.name) == symptom_of(&worst.name)
                    || faults_before(check) == faults_before(worst)
            };
            let together = Vec::from_iter(rest.extract_if(.., belongs));
            debug_assert!(!together.is_empty(), "each pass takes the worst violation that is left");
            // The caller confirms an outage only if that is the worst violation of the run.
            if all.is_empty() || !rests_on_unconfirmed_outage(&together, self.record) {
                all.extend(self.occurrences_of(together, after_seconds));
            }
        }
        all
    }

    fn occurrences_of(&self, violated: Vec<&Check>, after_seconds: f64) -> Vec<Finding> {
        let times = violated.iter().map(|check| shrink::replay::time_of(check, Some(self.record)));
        let until = times.map(|time| time.unwrap_or(u64::MAX)).max().unwrap_or(u64::MAX);
        let spans = runs::run_files::fault_spans(self.judged);
        let finding = Finding {
            required: Some(Required::from_violations(&violated, self.judged, &spans, until)),
            violated: violated.iter().filter_map(|check| sentence(check)).collect(),
            lease: violated.iter().find_map(|check| lease_violation(check)),
            seed: self.plan.seed,
            after_seconds,
            directory: shown(&self.judged.directory),
            true_speed: TrueSpeed::untried(self.plan.suite.system.speed),
            ..Finding::default()
        };
        let Some(causes) = self.causes(&violated, after_seconds) else { return vec![finding] };
        let later_loss = self.later_loss(&violated, &causes[0]);
        let mut all: Vec<Finding> =
            causes.into_iter().map(|cause| Finding { cause: Some(cause), ..finding.clone() }).collect();
        let exits = Vec::from_iter(self.record.unexpected_exits());
        // The speed cannot make a node refuse its own files, so such a crash needs no runs at 1x.
        if all[0].main_check() == Some(judge::NODES_STAY_UP)
            && !exits.is_empty()
            && exits.into_iter().all(is_refusal_of_own_files)
        {
            for occurrence in all.iter_mut() {
                occurrence.true_speed = None;
            }
        }
        if let Some(cause) = later_loss {
            let mut loss = Finding { cause: Some(cause), ..finding };
            loss.leave_out_reads();
            all.push(loss);
        }
        all
    }
}

impl Finding {
    /// Judges a loss again, in a store whose reads are stale without any fault.
    ///
    /// A removed member is stale for ever, so its answer to a final read proves no loss there. The audit reads only current replicas.
    pub(super) fn separate_from_stale_reads(&mut self) {
        let is_audited = self.violated.iter().any(|(check, _)| check == judge::AUDIT);
        let has = |cause: &Cause, class: &FaultClass| cause.fault_classes.contains_key(class.id);
        let Some(cause) = self.cause.as_mut().filter(|cause| cause.has_lost_data()) else {
            return;
        };
        if !is_audited
            && has(cause, &FaultClass::MEMBERS)
            && !FaultClass::RARE.iter().any(|class| has(cause, class))
        {
            cause.anomaly = Some(Anomaly::StaleRead);
        } else {
            self.leave_out_reads();
        }
    }

    /// Makes a lost write independent of the wrong reads in its run, which may have another cause. Its suite then checks only the loss.
    fn leave_out_reads(&mut self) {
        if self.violated.iter().any(|(check, _)| Anomaly::lasting(harm_of(check)).is_some()) {
            self.violated.retain(|(check, _)| !harm_of(check).may_be_stale_read());
        }
    }
}

fn sentence(check: &Check) -> Option<(String, String)> {
    match &check.verdict {
        Verdict::Violated(found) => Some((check.name.clone(), found.summary.clone())),
        _ => None,
    }
}

fn lease_violation(check: &Check) -> Option<LeaseViolation> {
    let Verdict::Violated(found) = &check.verdict else { return None };
    if let ViolationKind::Lease { violation } = found.kind { Some(violation) } else { None }
}
