//! The reports of runs. A reporter sees only the events and verdicts of a run.

pub mod ci;
pub mod cut;
pub mod document;
pub mod explain;
pub mod gate;
pub mod html;
mod human;
mod json;
mod junit;
pub mod kept;
mod progress;
mod style;
pub mod terminal;
pub mod timeline;

use checker::verdict::{Verdict, render_in_seconds};
use gate::GateReport;
use judge::proof::client_name;
use judge::{Check, Judged, Omission, RuleVerdict};
pub use junit::{FindingCase, write as write_junit, write_hunt as write_junit_of_hunt};
use kept::KeptTally;
pub use progress::with_progress;
use rundir::RunEvent;
use rundir::plan::Plan;
pub use style::Style;
use util::exit::Exit;

/// How results are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum OutputFormat {
    /// For people.
    Human,
    /// One JSON document at the end.
    Json,
    /// One JSON object per event, as they happen.
    Jsonl,
}

/// Shows runs as they happen and as they were judged. Runs may go on side by side.
pub trait Reporter: Sync {
    /// Something happened in a run.
    fn event(&self, plan: &Plan, event: &RunEvent);

    /// A run was judged.
    fn judged(&self, judged: &Judged);

    /// The scenario of a rule does not run.
    fn left_out(&self, _rule: &RuleVerdict) {}

    /// All runs were judged.
    fn finished(&self, all: &[Judged]);

    /// Like [`Self::finished`], for a command whose exit code is a verdict on all its runs, also on those that could not start.
    fn concluded(
        &self,
        all: &[Judged],
        _not_run: &[Omission],
        _kept: &KeptTally,
        _gate: &GateReport,
        _exit: Exit,
    ) {
        self.finished(all);
    }
}

/// The reporter for a format. `runs` is how many there will be.
pub fn reporter(format: OutputFormat, runs: usize) -> Box<dyn Reporter> {
    match format {
        OutputFormat::Human => with_progress(human::Human::new(runs), runs),
        OutputFormat::Json => with_progress(json::Document, runs),
        OutputFormat::Jsonl => with_progress(json::Lines, runs),
    }
}

pub struct Silent;

impl Reporter for Silent {
    fn event(&self, _: &Plan, _: &RunEvent) {}
    fn judged(&self, _: &Judged) {}
    fn finished(&self, _: &[Judged]) {}
}

/// The verdict of a check of a run, with its evidence. Ends with a newline.
pub fn check_text(check: &Check) -> String {
    render_in_seconds(&check.name, &check.verdict, &client_name)
}

/// Like [`check_text`], but without the proof if an earlier check of the run has shown the same wrong answer.
/// One stale read often violates four checks.
fn check_text_once(check: &Check, judged: &Judged) -> String {
    let mut earlier = judged.checks.iter().take_while(|other| other.name != check.name);
    match earlier.find(|other| have_same_wrong_answer(check, other)) {
        Some(first) => format!("{}: VIOLATED by the same answer as {}\n", check.name, first.name),
        None => check_text(check),
    }
}

/// Whether two proofs end with the same call, or differ only in who repeated a call, and when.
fn have_same_wrong_answer(check: &Check, other: &Check) -> bool {
    let (Verdict::Violated(own), Verdict::Violated(other)) = (&check.verdict, &other.verdict) else {
        return false;
    };
    let [own_calls, other_calls] = [own, other].map(|proof| proof.evidence.iter().map(|call| &call.what));
    own.evidence.last().is_some_and(|call| call.actor.caller().is_some())
        && (own.evidence.last() == other.evidence.last() || own_calls.eq(other_calls))
}

/// The heading of [`Judged::failure`].
fn failure_heading(exit: Exit) -> &'static str {
    if exit == Exit::Usage { "setup error" } else { "harness failure" }
}

/// The result of a run in a word.
fn word(exit: Exit) -> &'static str {
    match exit {
        Exit::AsExpected => "PASS",
        Exit::Differs => "FAIL",
        Exit::Inconclusive => "INCONCLUSIVE",
        Exit::Vacuous => "VACUOUS",
        Exit::Thresholds => "THRESHOLD MISSED",
        Exit::Unavailable => "UNAVAILABLE",
        Exit::Interrupted => "INTERRUPTED",
        Exit::Usage => "SETUP ERROR",
        Exit::Harness => "HARNESS FAILURE",
    }
}
