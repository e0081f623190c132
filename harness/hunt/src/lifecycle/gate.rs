//! The runs of a kept suite under `run`, which is the gate of a CI. Further runs follow until the state of its finding is clear.
//!
//! Invariant: of these further runs, only a violation changes the exit code. The others leave no directory. The kept suite is not
//! changed, because a CI may demand a clean checkout.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use episodes::episode::Episode;
use episodes::subject::Subject;
use judge::{Check, Judged, Required};
use report::Silent;
use rundir::layout::RunDir;
use rundir::plan::Demands;
use runs::Supervision;
use runs::run_pool::{self, RunPool};
use serde::{Deserialize, Serialize};
use util::exit::{Exit, Failure};

use super::retest::Aim;
use super::retest::Retests;
use super::review::StoreChange;
use super::{Observation, Review};
use crate::cause::FailedRun;
use crate::finding::Finding;
use crate::found::KeptSuite;
use crate::older_releases::observations;

/// The file in a run directory, and its version.
const FILE: &str = "finding.json";
const FORMAT: u32 = 1;
/// A gate must stay quick. If a fix needs more passes or more time, the result names the command that adds them.
const PASSES_MAX: u64 = 20;
const TIME_MAX: Duration = Duration::from_secs(120);

/// What `run` has found out about the findings of one kept suite.
#[derive(Serialize, Deserialize)]
pub(super) struct GateFile {
    format: u32,
    /// The fingerprint of the store that it ran on.
    fingerprint: String,
    /// The states at that time, for readers of the JSON.
    findings: Vec<Review>,
    /// The files of older releases have none.
    #[serde(default)]
    observations: Vec<Observation>,
}

impl GateFile {
    /// The observations in a run directory, if it has a file that this release can read.
    pub(super) fn observations(run: &Path) -> Vec<Observation> {
        let file: Option<Self> =
            fs::read(run.join(FILE)).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        match file.filter(|file| file.format <= FORMAT) {
            Some(file) if file.observations.is_empty() => file
                .findings
                .iter()
                .map(|review| observations::of_gate(review, &file.fingerprint, run))
                .collect(),
            file => file.map(|file| file.observations).unwrap_or_default(),
        }
    }
}

/// Whether the gate may run a suite more often than the user has asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FurtherRuns {
    Allowed,
    Forbidden,
}

/// The states of the findings of a kept suite, and the further run that has failed, if one has.
pub struct Retested {
    pub reviews: Vec<Review>,
    pub failure: Option<Judged>,
}

/// Records `done`, the runs of a kept suite so far, and reviews its findings.
pub fn retest(
    kept: &KeptSuite,
    done: &[&Judged],
    further: FurtherRuns,
    pool: &RunPool,
) -> Result<Retested, Failure> {
    let fingerprint = pool.runner.fingerprint(&kept.suite.system);
    let mut retests =
        Retests::new(&kept.subject(), fingerprint.clone(), std::slice::from_ref(kept), None, pool);
    retests.keep_only(kept);
    for judged in done {
        retests.observe(Some(&kept.file), &Aim::Own, &kept.suite, judged);
        retests.end(&kept.file);
    }
    // Without the fingerprint of a store that has failed, no number of runs would show a fix.
    let (reviews, _) = retests.conclude(&[], None);
    let is_useful = (kept.header.store.is_some()
        || reviews.iter().any(|review| review.store != StoreChange::Unknown))
        && done.iter().any(|judged| judged.has_passed(&Required::all_verdicts(judged)));
    let mut failure = None;
    if further == FurtherRuns::Allowed && is_useful && retests.passes_wanted(kept) < PASSES_MAX {
        let last_seed = done.iter().map(|judged| judged.seed).max().unwrap_or(0);
        failure = run_further(kept, last_seed, &mut retests, pool)?;
    }

    let runs = || done.iter().copied().chain(&failure);
    let occurrences: Vec<Finding> = runs().flat_map(|judged| occurrences_in(judged, kept)).collect();
    let (findings, observations) = retests.conclude(&occurrences, None);
    let file = GateFile { format: FORMAT, fingerprint, findings, observations };
    for dir in runs().filter_map(|judged| RunDir::open(&judged.directory).ok()) {
        // The verdict stands without the review.
        let _ = dir.write_json(FILE, &file);
    }
    Ok(Retested { reviews: file.findings, failure })
}

/// Returns the run that has failed, if one has.
fn run_further(
    kept: &KeptSuite,
    mut seed: u64,
    retests: &mut Retests,
    pool: &RunPool,
) -> Result<Option<Judged>, Failure> {
    let end = Instant::now() + TIME_MAX;
    while retests.passes_wanted(kept) > 0 && Instant::now() < end && !pool.is_interrupted() {
        seed = seed.wrapping_add(1);
        let (aim, Episode { suite, text }) = retests.begin(kept);
        let mut plan = run_pool::plan(suite, seed)?;
        plan.demands = Demands::retest();
        let supervision = Supervision { control: &runs::Control::default, is_sought: &Check::is_unexpected };
        let judged = pool.run(&plan, &text, supervision, &Silent)?;
        retests.observe(Some(&kept.file), &aim, &plan.suite, &judged);
        retests.end(&kept.file);
        if judged.exit == Exit::Differs {
            return Ok(Some(judged));
        }
        run_pool::discard(&judged);
    }
    Ok(None)
}

fn occurrences_in(judged: &Judged, kept: &KeptSuite) -> Vec<Finding> {
    let files = RunDir::open(&judged.directory).and_then(|dir| Ok((dir.plan()?, dir.record()?)));
    let (Exit::Differs, Ok((plan, record))) = (judged.exit, files) else { return Vec::new() };
    let subject = Subject::from_suite(plan.suite.clone(), "");
    let occurrences = FailedRun { subject: &subject, plan: &plan, judged, record: &record }.occurrences(0.0);
    occurrences
        .into_iter()
        .map(|occurrence| Finding { file: Some(kept.file.clone()), ..occurrence })
        .collect()
}
