//! The claims of a suite: each becomes a verdict of its own beside those of the checks.
//!
//! Invariant: a claim is judged from the recorded history and the traces alone, whatever steps and faults were meant to
//! do; where these do not reach far enough for the stated bound, the claim is inconclusive and never confirmed. Of a run
//! that was cut off only what did happen is known.

mod behaviour;
mod control;
mod liveness;

use checker::verdict::{Cause, Counterexample, Coverage, Evidence, Verdict};
pub use control::{CONTROL, ControlRun};
pub use liveness::Stretch;
pub(super) use liveness::{outages, outages_of_keys};
use rundir::layout::RunDir;
use rundir::{Phase, StepRecord};
use suite::{Claim, ProgressKind, RunSection, Suite};

use super::evidence::RecordedRun;
use super::judged::{Check, Expected, Figure};

/// The reason why a claim stays undecided in a run that ended early, where a missing event proves nothing.
const CUT_OFF: &str = "the run was cut off before its end";

/// The verdict of a claim, and the figure that it rests on if it holds.
struct JudgedClaim {
    verdict: Verdict,
    figure: Option<Figure>,
}

impl From<Verdict> for JudgedClaim {
    fn from(verdict: Verdict) -> Self {
        Self { verdict, figure: None }
    }
}

pub(super) fn judge(suite: &Suite, dir: &RunDir, recorded: &RecordedRun) -> Vec<Check> {
    let check = |claim: &Claim| {
        let JudgedClaim { verdict, figure } = judge_claim(claim, suite, dir, recorded);
        Check { figure, ..Check::new(claim.name(), Expected::Holds, verdict) }
    };
    suite.expect.claims().iter().map(check).collect()
}

fn judge_claim(claim: &Claim, suite: &Suite, dir: &RunDir, recorded: &RecordedRun) -> JudgedClaim {
    // Nobody knows who was answered in the part of the history that was not read.
    if let (Claim::Live(liveness) | Claim::Stalls(liveness), Some(cause)) = (claim, &recorded.history_spent)
        && liveness.of != ProgressKind::Elections
    {
        return Verdict::Inconclusive(cause.clone()).into();
    }
    let section = |section: &RunSection| window(section, recorded);
    let judged = match claim {
        Claim::Behaviour(claim) => {
            behaviour::judge(claim, suite.script.as_ref(), recorded).map(JudgedClaim::from)
        }
        Claim::Live(claim) => section(&claim.part).and_then(|window| liveness::live(claim, window, recorded)),
        Claim::Stalls(claim) => {
            section(&claim.part).and_then(|window| liveness::stalls(claim, window, recorded))
        }
        Claim::Degrades(claim) => control::degrades(claim, dir, recorded),
    };
    let judged = match (claim, judged) {
        // The run missed its scenario, so its observations say nothing about the claim.
        _ if recorded.record.as_ref().is_some_and(|record| record.missed.is_some()) => {
            Err("the scenario did not come about".to_owned())
        }
        (_, judged) if recorded.is_whole() => judged,
        // The recording is cut off. A recorded event still counts, and so does a recorded time without answers.
        (Claim::Behaviour(_), judged) => judged,
        (Claim::Live(claim), Ok(judged @ JudgedClaim { verdict: Verdict::Violated(_), .. }))
            if claim.of != ProgressKind::Elections =>
        {
            Ok(judged)
        }
        // All other verdicts need the complete traces of the nodes, or the rest of the run.
        _ => Err(CUT_OFF.to_owned()),
    };
    judged.unwrap_or_else(|reason| Verdict::Inconclusive(Cause::Evidence { reason }).into())
}

/// A part of a run, in nanoseconds since its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Window {
    from: u64,
    to: u64,
}

impl Window {
    fn holds(self, time: u64) -> bool {
        (self.from..=self.to).contains(&time)
    }

    fn length(self) -> u64 {
        self.to - self.from
    }
}

/// The part of the run between two labels; without them from the first fault or step until healing begins.
fn window(section: &RunSection, recorded: &RecordedRun) -> Result<Window, String> {
    let phases = recorded.record.as_ref().map_or(&[][..], |record| &record.phases);
    let begin = |phase: Phase| phases.iter().find(|record| record.phase == phase).map(|record| record.at);
    let from = match &section.after {
        Some(label) => label_end(label, recorded)?,
        None => begin(Phase::Faults).ok_or("it is not on record when the faults began")?,
    };
    let last = || recorded.history.end().max(from);
    let to = match &section.until {
        Some(label) => label_begin(label, recorded)?,
        None if phases.is_empty() => return Err("it is not on record when healing began".to_owned()),
        None => begin(Phase::Healing).or_else(|| begin(Phase::Stopping)).unwrap_or_else(last),
    };
    // In no time nothing happens, and that confirms nothing.
    if to <= from {
        return Err("the part of the run that is claimed about is over when it begins".to_owned());
    }
    Ok(Window { from, to })
}

/// When the step with this label was done.
fn label_end(label: &str, recorded: &RecordedRun) -> Result<u64, String> {
    labelled(label, recorded).map(|step| step.t)
}

/// When the step with this label began.
fn label_begin(label: &str, recorded: &RecordedRun) -> Result<u64, String> {
    labelled(label, recorded).map(|step| step.from)
}

fn labelled<'r>(label: &str, recorded: &'r RecordedRun) -> Result<&'r StepRecord, String> {
    let found = recorded.steps.iter().rev().find(|step| step.label.as_deref() == Some(label));
    found.ok_or_else(|| format!("no step called `{label}` is on record"))
}

fn holds(examined: u64, unit: String) -> Verdict {
    Verdict::Holds(Coverage::new(examined, unit))
}

/// A claim that holds by this measurement.
fn measured(figure: Figure, examined: u64, unit: String) -> JudgedClaim {
    JudgedClaim { verdict: holds(examined, unit), figure: Some(figure) }
}

fn violated(summary: String, evidence: Vec<Evidence>) -> Verdict {
    Verdict::Violated(Counterexample::new(summary, evidence))
}

/// A time of the run as it is printed: "1.234 s".
pub(crate) fn seconds(ns: u64) -> String {
    format!("{}.{:03} s", ns / 1_000_000_000, ns / 1_000_000 % 1000)
}
