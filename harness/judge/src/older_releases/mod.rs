//! Converts the verdicts that releases up to 0.4.0 stored, with texts in place of typed fields. Only their reader calls this.

pub(crate) mod omissions;
pub(crate) mod verdict;

use std::path::Path;

use checker::history::{Operation, Recording};
use checker::verdict::{Evidence, Verdict};
use rundir::layout::{self, RunDir};

use crate::{Check, Judged, harm, proof};

/// Completes the result that was read from the folder `run`. Its violations get the harms that the other files show, if those can be read.
pub(crate) fn convert(mut judged: Judged, run: &Path) -> Judged {
    // The command of an episode named the suite file of the run directory without its folder.
    if judged.suite == "hunt" && judged.reproduce.contains("raftcheck run suite.yaml --seed") {
        judged.reproduce = layout::reproduce(&judged.directory);
    }
    if judged.checks.iter().any(|check| check.is_violated() && check.harm.is_none())
        && let Ok(dir) = RunDir::open(run)
        && let Ok(plan) = dir.plan()
    {
        harm::assign(&mut judged.checks, &plan.suite, dir.record().ok().as_ref());
    }
    judged
}

/// Gives a proof the positions of its calls, and the kind and the title that follow from them.
///
/// A process has one call open at a time, so the process and the start identify a call of a run.
pub(crate) fn convert_proof(check: &mut Check, history: &Recording) {
    let Verdict::Violated(found) = &mut check.verdict else { return };
    let lacks_call = |item: &Evidence| item.call.is_none() && item.actor.caller().is_some();
    if !found.evidence.iter().any(lacks_call) {
        return;
    }
    for item in found.evidence.iter_mut().filter(|item| lacks_call(item)) {
        let process = item.actor.caller().map(|caller| caller.process);
        let is_it = |call: &Operation<'_>| Some(call.process) == process && call.invoked.time == item.start;
        item.call = history.operations().find(is_it).map(|call| call.invoked.index);
    }
    *found = proof::labelled(&check.name, found.clone(), history);
}
