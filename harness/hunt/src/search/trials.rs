//! Tells the reducer whether a new run shows the finding that it works on.
//!
//! Invariant: a run counts as a failure only if it has the symptom of that finding, and is not another known one. A stale read never
//! takes the place of a lost write.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use episodes::episode::Episode;
use episodes::strategy::Strategy;
use judge::{NODES_STAY_UP, Required};
use nemesis::traits::FaultClass;
use rundir::Phase;
use rundir::plan::Demands;
use runs::run_pool::{self, Rate};
use runs::workers::{Job, Run};
use shrink::{Draft, Outcome, Purpose, Sought, replay};
use util::exit::Failure;

use super::{Hunt, outcome};
use crate::cause::{FindingCause, symptom_of};
use crate::finding::Finding;
use crate::found::{self, KeptSuite};

pub(super) struct SameFinding<'h, 'a> {
    hunt: &'h Hunt<'a>,
    /// The number of its investigation.
    number: usize,
    finding: &'h Finding,
    cause: &'h FindingCause,
    /// The occurrences in the failing runs, by their directories.
    failures: RefCell<BTreeMap<PathBuf, Finding>>,
}

impl<'h, 'a> SameFinding<'h, 'a> {
    pub(super) fn new(
        hunt: &'h Hunt<'a>,
        number: usize,
        finding: &'h Finding,
        cause: &'h FindingCause,
    ) -> Self {
        Self { hunt, number, finding, cause, failures: RefCell::default() }
    }

    pub(super) fn example(&self, run: &Path) -> Option<Finding> {
        self.failures.borrow().get(run).cloned()
    }

    /// The smallest subset of `classes` with which any run has shown the finding. The class of stalls is
    /// always kept, because a race occasionally shows without its stall too.
    pub(super) fn fewest_needs(&self, classes: &BTreeSet<String>) -> BTreeSet<String> {
        let failures = self.failures.borrow();
        let causes = failures.values().filter_map(|failure| failure.cause.as_ref()).chain([self.cause]);
        let fewest = causes
            .map(|cause| &cause.needs)
            .filter(|needs| needs.is_subset(classes))
            .min_by_key(|needs| needs.len());
        let mut needs = fewest.unwrap_or(classes).clone();
        if classes.contains(FaultClass::STALL.id) {
            needs.insert(FaultClass::STALL.id.to_owned());
        }
        needs
    }

    /// Whether any run has shown the finding without stalls.
    pub(super) fn has_come_without_stalls(&self) -> bool {
        let failures = self.failures.borrow();
        let mut causes = failures.values().filter_map(|failure| failure.cause.as_ref()).chain([self.cause]);
        causes.any(FindingCause::is_seen_without_stalls)
    }

    fn is_alike(&self, cause: &FindingCause) -> bool {
        let search = self.hunt.search;
        // A hunt that keeps going tries only fewer faults. If that leads to a known id, the finding is the known one.
        let is_known =
            |kept: &KeptSuite| found::id_of(kept.file.as_ref()) == cause.id && cause.id != self.cause.id;
        cause.has_symptom_of(self.cause)
            && (!self.cause.has_lost_data() || cause.anomaly >= self.cause.anomaly)
            && (search.keep_going.is_some() || !search.kept.iter().any(is_known))
    }
}

impl Sought for SameFinding<'_, '_> {
    fn job(&self, draft: &Draft, _: Purpose) -> Result<Job, Failure> {
        let Episode { suite, text } = Episode::new(&draft.suite, self.hunt.search.subject)?;
        let runs = &mut self.hunt.state().investigations[self.number].runs;
        *runs += 1;
        let mut plan = run_pool::plan(suite, self.finding.seed.wrapping_add(*runs))?;
        plan.demands = Demands::drawn_episode(false);
        // A fault that has no effect without another one shows that the other one is needed.
        plan.suite.thresholds.retain(|bound| bound.measure != "faults_installed");
        let symptom = symptom_of(self.finding.main_check().unwrap_or_default()).to_owned();
        // Only the final reads tell a lost write from a stale read.
        let needs_final_reads = self.cause.has_lost_data();
        Ok(Job::new(plan, text).ending_at(move |check| {
            let is_own = symptom_of(&check.name) == symptom
                && !(needs_final_reads && check.harm().may_be_stale_read());
            check.is_unexpected() && (is_own || check.name == NODES_STAY_UP)
        }))
    }

    fn outcome(&self, run: Run, lacks_example: bool) -> Outcome {
        let purpose = outcome::Purpose::Search(Strategy::Findings);
        let mut occurrences = self.hunt.occurrences_in(&run, &purpose);
        // A busy host may have caused such an outage, so it shows no finding.
        if outcome::is_unconfirmed_outage(&run) {
            occurrences.clear();
        }
        let (alike, others): (Vec<_>, Vec<_>) = occurrences
            .into_iter()
            .partition(|occurrence| occurrence.cause.as_ref().is_some_and(|cause| self.is_alike(cause)));
        if self.hunt.search.keep_going.is_some() && alike.is_empty() {
            self.hunt.add_occurrences(&run, others);
        }
        // The store was exposed to the faults until the first violation, or until they were healed.
        let violated = run.judged.checks.iter().filter(|check| check.is_unexpected());
        let ends = violated.filter_map(|check| replay::time_of(check, run.record.as_ref()));
        let end = ends.chain(run.start_of(Phase::Healing)).min().unwrap_or(0);
        let exposure_ns = end.saturating_sub(run.start_of(Phase::Faults).unwrap_or(0));
        let Some(failure) = alike.into_iter().next() else {
            // A run without the finding must have judged the same things. Otherwise it does not show that a fault was needed.
            let required = self.finding.required.as_ref().map(Required::of_checks_alone).unwrap_or_default();
            let rate = Rate::requiring(|_| false, &required.fitted_to(&run.plan.suite), [&run.judged]);
            return Outcome { rate, exposure_ns, ..Outcome::default() };
        };
        let mut example = None;
        if lacks_example {
            // This run may become the example of the finding, so its directory has to stay.
            self.hunt.state().investigations[self.number].held_runs.push(failure.directory.clone());
            self.hunt.writer.borrow_mut().add_run(&run);
            example = Some(run.judged.directory.clone());
        }
        let lines = |place| run.record.as_ref().and_then(|record| record.stalled_lines.get(place).cloned());
        let places = failure.cause.iter().flat_map(|cause| &cause.stalled_places);
        let stalls = places.map(|place| (place.clone(), lines(place).unwrap_or_default())).collect();
        self.failures.borrow_mut().insert(run.judged.directory.clone(), failure);
        let rate = Rate { runs: 1, failed: 1, ..Rate::default() };
        Outcome { rate, exposure_ns, example, stalls, ..Outcome::default() }
    }
}
