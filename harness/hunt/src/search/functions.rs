//! Adds up the functions that the episodes reach, and makes sure that the breakpoints for that do the store no harm.
//!
//! Invariant: a node that fails under these breakpoints counts only if nodes have survived them for as long in another run.

use std::path::PathBuf;

use episodes::episode::Episode;
use episodes::{run_files, run_pool};
use judge::{Check, Judged};
use nemesis::faults::STALL_THREAD;
use report::Silent;
use rundir::plan::Plan;
use rundir::{Lack, functions};
use runs::Supervision;
use suite::Suite;
use tempfile::TempPath;
use util::exit::{Exit, Failure};
use util::files::shown;

use super::{Search, Searching};
use crate::severity::Severity;

const HARMFUL: &str = "the nodes fail with breakpoints in their code, and not without them. The program may check its own code, \
    or rely on SIGTRAP";

/// The bundled stores have no coverage, because their program is mostly the harness.
pub(super) fn covered_file(search: &Search<'_>) -> Option<TempPath> {
    let out = std::path::absolute(&search.pool.out)
        .ok()
        .filter(|_| search.covers_functions && search.subject.store.has_file())?;
    Some(tempfile::Builder::new().prefix(".covered-functions-").tempfile_in(out).ok()?.into_temp_path())
}

fn is_in_doubt(judged: &Judged) -> bool {
    run_files::record(judged).is_some_and(|record| record.breakpoint_doubt.is_some())
}

/// A breakpoint can crash a node or make it complain, but it cannot make it answer wrongly.
fn have_nodes_failed(judged: &Judged) -> bool {
    let mut violated = judged.checks.iter().filter(|check| check.is_unexpected());
    judged.exit == Exit::Usage
        || is_in_doubt(judged)
        || violated.any(|check| Severity::of(check, &judged.directory) != Severity::WrongAnswer)
}

impl Searching<'_> {
    /// The value for the plan of the next episode.
    pub(super) fn covered_functions(&self) -> Option<PathBuf> {
        Some(self.covered.as_ref().filter(|_| !self.state().lacks_function_coverage)?.to_path_buf())
    }

    /// Adds the coverage of a run. Returns the functions that it was the first to reach.
    pub(super) fn take_functions(&self, judged: &Judged) -> Vec<String> {
        let Some((watched, file)) = functions::take_of_run(&judged.directory).zip(self.covered.as_ref())
        else {
            return Vec::new();
        };
        let mut state = self.state();
        if state.lacks_function_coverage {
            return Vec::new();
        }
        let summary = &mut state.summary;
        let new = summary.functions.add(watched.clone().unwrap_or_default());
        if !new.is_empty() {
            // Without the file, later episodes only have more breakpoints.
            let _ = functions::write_covered(file, &summary.functions);
        }
        if summary.functions.is_empty() && judged.exit == Exit::AsExpected {
            watched.err().into_iter().for_each(|why| summary.scope.exclude_function_coverage(why));
            state.lacks_function_coverage = true;
        }
        new
    }

    pub(super) fn note_new_functions(&self, judged: &Judged, functions: Vec<String>) {
        let directory = shown(&judged.directory);
        for occurrence in self.state().occurrences.iter_mut().filter(|one| one.directory == directory) {
            occurrence.new_functions.clone_from(&functions);
        }
    }

    /// The run itself, or a new one without breakpoints if those may have made its nodes fail.
    pub(super) fn without_harm_of_breakpoints(
        &self,
        plan: &Plan,
        text: &str,
        judged: Judged,
        is_sought: &(dyn Fn(&Check) -> bool + Sync),
    ) -> Result<Judged, Failure> {
        let is_cancelled = || self.is_decided() || self.is_past_deadline();
        if plan.covered_functions.is_none() || is_cancelled() {
            return Ok(judged);
        }
        self.note_survival(&judged);
        let is_explained =
            judged.exit != Exit::Usage && judged.lasted <= self.state().harmless_breakpoints_ns;
        let is_suspect = have_nodes_failed(&judged) && !is_explained;
        if !(is_in_doubt(&judged) || (is_suspect && self.do_breakpoints_harm(plan, judged.lasted)?)) {
            return Ok(judged);
        }
        run_pool::discard(&judged);
        let supervision = Supervision { is_cancelled: &is_cancelled, is_sought };
        self.search.pool.run(&Plan { covered_functions: None, ..plan.clone() }, text, supervision, &Silent)
    }

    fn note_survival(&self, judged: &Judged) {
        if judged.exit == Exit::AsExpected {
            let mut state = self.state();
            state.harmless_breakpoints_ns = state.harmless_breakpoints_ns.max(judged.lasted);
        }
    }

    /// Runs the cluster without any fault, with and without breakpoints. If only the first run fails, the hunt goes on without them.
    fn do_breakpoints_harm(&self, plan: &Plan, lasted_ns: u64) -> Result<bool, Failure> {
        if self.state().lacks_function_coverage {
            return Ok(self.state().banned.contains(&STALL_THREAD));
        }
        let duration_ns = plan.suite.duration_ns.min(lasted_ns.max(self.search.subject.failover_ns));
        let calm = Suite { faults: None, script: None, audit: None, duration_ns, ..plan.suite.clone() };
        let Ok(Episode { suite, text }) = Episode::of(&calm, self.search.subject) else { return Ok(false) };
        let is_cancelled = || self.is_decided() || self.is_past_deadline();
        let run = |covered_functions| -> Result<(bool, Judged), Failure> {
            let plan = Plan { covered_functions, ..run_pool::plan(suite.clone(), plan.seed)? };
            let supervision = Supervision { is_cancelled: &is_cancelled, is_sought: &Check::is_unexpected };
            let judged = self.search.pool.run(&plan, &text, supervision, &Silent)?;
            let has_failed = have_nodes_failed(&judged);
            run_pool::discard(&judged);
            Ok((has_failed, judged))
        };
        let (has_failed, with_them) = run(plan.covered_functions.clone())?;
        self.note_survival(&with_them);
        if !has_failed || run(None)?.1.exit != Exit::AsExpected {
            return Ok(false);
        }
        let mut state = self.state();
        if !std::mem::replace(&mut state.lacks_function_coverage, true) {
            state.banned.push(STALL_THREAD);
            state.summary.functions = Default::default();
            state.summary.scope.exclude_function_coverage(HARMFUL.to_owned());
            state.summary.scope.exclude_faults(&[STALL_THREAD], Lack::Other, HARMFUL);
        }
        Ok(true)
    }
}
