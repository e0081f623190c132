//! Adds up the functions that the episodes reach, and makes sure that the breakpoints for that do the store no harm.
//!
//! Each start of a node sets a breakpoint in each function that has not run yet. That is nearly free only in a small program, so a
//! run of the calibration counts the functions first.
//!
//! Invariant: a node that fails under these breakpoints counts only if nodes have survived them for as long in another run.

use std::cell::Cell;
use std::path::PathBuf;

use episodes::episode::Episode;
use episodes::optional_fault::OptionalFault;
use episodes::strategy::Strategy;
use episodes::subject::FaultSource;
use judge::Judged;
use nemesis::faults::STALL_THREAD;
use rundir::functions;
use rundir::plan::Plan;
use runs::workers::{Job, Run};
use runs::{run_files, run_pool};
use suite::{Lack, Suite};
use tempfile::TempPath;
use util::exit::{Exit, Failure};
use util::files::shown;

use super::{Hunt, Search};
use crate::severity::Severity;

const HARMFUL: &str = "the nodes fail with breakpoints in their code, and not without them. The program may check its own code, \
    or rely on SIGTRAP";

/// A larger program gets coverage only on request. Setting the 5,772 breakpoints of etcd 3.4 takes 5 % of a hunt's processor time.
const FUNCTIONS_MAX: usize = 2000;
const TOO_LARGE: &str =
    "breakpoints would slow down each start of such a large program. Add --with stall-thread";

/// The state of the breakpoints that show which functions are reached.
pub(super) struct Breakpoints {
    /// The file that tells episodes which functions were reached before.
    file: Option<TempPath>,
    /// Whether the episodes wait for a run of the calibration to count the functions.
    are_untried: Cell<bool>,
    /// Whether the store has no functions or too many, or does not survive the breakpoints.
    are_off: Cell<bool>,
    /// Whether the store has no functions, so that no run has had a breakpoint.
    has_none: Cell<bool>,
    /// The length of the longest run that has passed with breakpoints, in nanoseconds.
    harmless_ns: Cell<u64>,
}

impl Breakpoints {
    pub(super) fn new(search: &Search<'_>) -> Self {
        let are_untried = Cell::new(search.subject.faults == FaultSource::Patterns && !are_requested(search));
        Self {
            file: covered_file(search),
            are_untried,
            are_off: Cell::default(),
            has_none: Cell::default(),
            harmless_ns: Cell::default(),
        }
    }
}

fn are_requested(search: &Search<'_>) -> bool {
    search.subject.with.contains(&OptionalFault::StallThread)
}

/// Creates the temporary file that lists the functions reached so far.
/// The bundled stores have no coverage, because their program is mostly the harness.
fn covered_file(search: &Search<'_>) -> Option<TempPath> {
    if !search.covers_functions || !search.subject.store.has_file() {
        return None;
    }
    let out = std::path::absolute(&search.pool.out).ok()?;
    Some(tempfile::Builder::new().prefix(".covered-functions-").tempfile_in(out).ok()?.into_temp_path())
}

fn is_in_doubt(judged: &Judged) -> bool {
    run_files::record(judged).is_some_and(|record| judge::blames_breakpoints(&record))
}

/// Whether a run has failed in a way that a breakpoint could explain.
/// A breakpoint can crash a node or make it complain, but it cannot make it answer wrongly.
fn have_nodes_failed(judged: &Judged) -> bool {
    let mut violated = judged.checks.iter().filter(|check| check.is_unexpected());
    judged.exit == Exit::Usage
        || is_in_doubt(judged)
        || violated.any(|check| Severity::of(check.harm()) != Severity::WrongAnswer)
}

impl Hunt<'_> {
    /// The value for the plan of the next episode.
    pub(super) fn covered_functions(&self) -> Option<PathBuf> {
        let Breakpoints { file, are_untried, are_off, .. } = &self.breakpoints;
        if are_untried.get() || are_off.get() {
            return None;
        }
        Some(file.as_ref()?.to_path_buf())
    }

    /// Starts one cluster with breakpoints, to learn whether the episodes can afford them.
    pub(super) async fn try_function_coverage(&self) -> Result<(), Failure> {
        let Breakpoints { file: Some(file), are_untried, .. } = &self.breakpoints else { return Ok(()) };
        // With few workers, the first episode may as well find that out.
        let has_many_workers = self.search.capacity.most > 2;
        if self.calibration_worker(|| are_untried.get() && has_many_workers).await {
            let (plan, text) = self.calm_plan()?;
            let job = Job::new(Plan { covered_functions: Some(file.to_path_buf()), ..plan }, text);
            if let Some(run) = self.measure(Strategy::Calibration, job).await? {
                self.take_functions(&run.judged);
            }
        }
        are_untried.set(false);
        Ok(())
    }

    fn give_up_functions(&self, why: Option<String>) {
        self.breakpoints.are_off.set(true);
        let summary = &mut self.state().summary;
        summary.functions = Default::default();
        if let Some(why) = why {
            summary.scope.exclude_function_coverage(why);
        }
    }

    /// Adds the coverage of a run. Returns the functions that it was the first to reach.
    pub(super) fn take_functions(&self, judged: &Judged) -> Vec<String> {
        let watched = functions::take_of_run(&judged.directory);
        if self.breakpoints.are_off.get() {
            return Vec::new();
        }
        let (Some(watched), Some(file)) = (watched, &self.breakpoints.file) else { return Vec::new() };
        let new = self.state().summary.functions.add(watched.clone().unwrap_or_default());
        let (_, all) = self.state().summary.functions.share();
        let had_no_breakpoints = watched.as_ref().is_err_and(|none| !none.had_breakpoints);
        if all > FUNCTIONS_MAX
            && !are_requested(self.search)
            && self.search.subject.faults == FaultSource::Patterns
        {
            self.give_up_functions(Some(TOO_LARGE.to_owned()));
        } else if all == 0 && (had_no_breakpoints || !have_nodes_failed(judged)) {
            self.breakpoints.has_none.set(true);
            self.give_up_functions(watched.err().map(|none| none.why));
        } else if !new.is_empty() {
            // Without the file, later episodes only have more breakpoints.
            let _ = functions::write_covered(file, &self.state().summary.functions);
        }
        new
    }

    pub(super) fn note_new_functions(&self, judged: &Judged, functions: Vec<String>) {
        let directory = shown(&judged.directory);
        for occurrence in
            self.state().occurrences.iter_mut().filter(|occurrence| occurrence.directory == directory)
        {
            occurrence.new_functions.clone_from(&functions);
        }
    }

    /// The run itself, or a new one without breakpoints if those may have made its nodes fail. `None` if no time is left for that.
    pub(super) async fn without_harm_of_breakpoints(&self, run: Run) -> Result<Option<Run>, Failure> {
        let Run { plan, judged, .. } = &run;
        if plan.covered_functions.is_none() || (run.status.is_stopped() && !run.is_violated()) {
            return Ok(Some(run));
        }
        self.note_survival(judged);
        // The breakpoints are not to blame if nodes have survived them for as long in a run that has passed.
        let is_explained = judged.exit != Exit::Usage && judged.lasted <= self.breakpoints.harmless_ns.get();
        let is_suspect = have_nodes_failed(judged) && !is_explained;
        let needs_new_run =
            is_in_doubt(judged) || (is_suspect && self.do_breakpoints_harm(plan, judged.lasted).await?);
        if !needs_new_run {
            return Ok(Some(run));
        }
        let job = Job::new(Plan { covered_functions: None, ..plan.clone() }, run.text.clone());
        self.run_until_deadline(Strategy::Findings, job).await
    }

    fn note_survival(&self, judged: &Judged) {
        if judged.exit == Exit::AsExpected {
            self.breakpoints.harmless_ns.update(|longest| longest.max(judged.lasted));
        }
    }

    /// Runs the cluster without any fault, with and without breakpoints. If only the first run fails, the hunt goes on without them.
    async fn do_breakpoints_harm(&self, plan: &Plan, lasted_ns: u64) -> Result<bool, Failure> {
        let is_known = || self.state().banned.contains(&STALL_THREAD);
        if is_known() || self.breakpoints.has_none.get() {
            return Ok(is_known());
        }
        let duration_ns = plan.suite.duration_ns.min(lasted_ns.max(self.subject().failover_ns));
        let calm = Suite { faults: None, script: None, audit: None, duration_ns, ..plan.suite.clone() };
        let Ok(Episode { suite, text }) = Episode::new(&calm, self.search.subject) else { return Ok(false) };
        let run = async |covered_functions| {
            let plan = Plan { covered_functions, ..run_pool::plan(suite.clone(), plan.seed)? };
            self.run_until_deadline(Strategy::Calibration, Job::new(plan, text.clone())).await
        };
        let Some(with_them) = run(plan.covered_functions.clone()).await? else { return Ok(false) };
        self.note_survival(&with_them.judged);
        if !have_nodes_failed(&with_them.judged)
            || run(None).await?.is_none_or(|run| run.judged.exit != Exit::AsExpected)
        {
            return Ok(false);
        }
        // Another episode may have come to the same result during these runs.
        if !is_known() {
            self.give_up_functions(Some(HARMFUL.to_owned()));
            self.state().banned.push(STALL_THREAD);
            self.state().summary.scope.exclude_faults(&[STALL_THREAD], Lack::Other, HARMFUL);
        }
        Ok(true)
    }
}
