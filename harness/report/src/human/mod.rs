//! Results for people: a few lines for a pass, and the evidence of a violation.
//!
//! Invariant: the short form of a run leaves out no reservation, and nothing that went otherwise than expected.

mod checks;

use std::fmt::Write as _;
use std::sync::atomic::{AtomicBool, Ordering};

use checker::verdict::{counted, seconds};
use judge::{Check, Judged, Omission, RuleOutcome, RuleVerdict};
use rundir::plan::Plan;
use rundir::{CallCounts, RunEvent, StepRecord, StepStatus};
use util::exit::Exit;
use util::shell;

use super::gate::{self, GateReport};
use super::kept::KeptTally;
use super::{OutputFormat, Reporter, Style, with_progress};
use crate::terminal;

/// How much is shown of what went as expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Detail {
    Short,
    All,
}

pub(super) struct Human {
    style: Style,
    detail: Detail,
    /// How many runs there will be: one is shown in full, several get a line each.
    runs: usize,
    /// Whether any run has sent an event. A run that was only judged again cannot be repeated.
    has_heard: AtomicBool,
}

impl OutputFormat {
    /// Like [`crate::reporter`], but people see every check, threshold and step.
    pub fn reporter_of_all_checks(self, runs: usize) -> Box<dyn Reporter> {
        match self {
            OutputFormat::Human => with_progress(Human { detail: Detail::All, ..Human::new(runs) }, runs),
            OutputFormat::Json | OutputFormat::Jsonl => super::reporter(self, runs),
        }
    }
}

impl Human {
    pub(super) fn new(runs: usize) -> Self {
        Self { style: Style::of(&std::io::stdout()), detail: Detail::Short, runs, has_heard: false.into() }
    }
}

impl Reporter for Human {
    fn event(&self, _: &Plan, event: &RunEvent) {
        self.has_heard.store(true, Ordering::Relaxed);
        if let RunEvent::Kept { hint } = event {
            // It has commands to copy, so it is not wrapped.
            util::stdout::print(&format!("{hint}\n"));
        }
    }

    fn judged(&self, judged: &Judged) {
        let ran = !matches!(judged.exit, Exit::Harness | Exit::Usage | Exit::Unavailable | Exit::Interrupted);
        let advice =
            if self.has_heard.load(Ordering::Relaxed) && ran && !judged.steps.is_empty() { LUCK } else { "" };
        let rule = judged.rule.as_ref().map(|rule| rule_line(rule, self.style));
        let is_all_said =
            rule.is_some() && (judged.is_gap || is_plain_pass(judged)) && self.detail == Detail::Short;
        let run = match self.runs {
            1 => full(judged, advice, self.detail, self.style),
            _ if is_all_said => String::new(),
            _ => brief(judged, self.detail, self.style),
        };
        terminal::print(&(rule.unwrap_or_default() + &run));
    }

    fn left_out(&self, rule: &RuleVerdict) {
        terminal::print(&rule_line(rule, self.style));
    }

    fn finished(&self, all: &[Judged]) {
        if self.runs > 1 {
            terminal::print(&format!("\n{}{}", totals(all, self.style), violation_times(all)));
        }
    }

    fn concluded(
        &self,
        all: &[Judged],
        not_run: &[Omission],
        kept: &KeptTally,
        gate: &GateReport,
        exit: Exit,
    ) {
        if !kept.is_empty() {
            terminal::print(&format!("\n{}", kept.text("ran")));
        }
        // The lines of the rules have their reasons, so only the gate repeats them in its list.
        let gaps = if gate.nodes.is_empty() || exit == Exit::Differs { String::new() } else { gate.gaps() };
        if gate.rules.len() > 1 || !gate.nodes.is_empty() {
            terminal::print(&format!("\n{}{gaps}", gate.counts()));
        }
        // The verdict of an only run is on the screen already.
        let is_one_of_several = !all.is_empty() && !not_run.is_empty();
        let has_no_run = self.runs == 0 && !gate.is_empty();
        if has_no_run
            || self.runs > 1
            || all.len() > 1
            || is_one_of_several
            || all.iter().any(|only| only.exit != exit)
        {
            terminal::print(&conclusion(all, not_run, exit, self.style));
        }
    }
}

fn rule_line(rule: &RuleVerdict, style: Style) -> String {
    let word = rule.outcome.word();
    let word = match rule.outcome {
        RuleOutcome::Broken => style.bad(word),
        RuleOutcome::Held => style.good(word),
        RuleOutcome::NotTested(_) => style.warn(word),
    };
    gate::rule_line(rule, &word)
}

/// The word that a run ends with.
fn word(exit: Exit, style: Style) -> String {
    match exit {
        Exit::AsExpected => style.good("PASS"),
        Exit::Differs => style.bad("FAIL"),
        Exit::Inconclusive => style.warn("INCONCLUSIVE"),
        Exit::Vacuous => style.warn("VACUOUS"),
        Exit::Thresholds => style.warn("THRESHOLD"),
        Exit::Unavailable => style.warn("UNAVAILABLE"),
        Exit::Interrupted => style.warn("INTERRUPTED"),
        Exit::Usage => style.bad("SETUP ERROR"),
        Exit::Harness => style.bad("HARNESS FAILURE"),
    }
}

/// The advice to repeat a scenario, because the timing of the cluster differs from run to run.
const LUCK: &str = "  one run may be luck: --runs 20 shows how often it ends like this\n";

/// Whether the run has passed, and not by an expected violation.
fn is_plain_pass(judged: &Judged) -> bool {
    judged.exit == Exit::AsExpected && !judged.checks.iter().any(Check::is_violated)
}

/// One line for a run, and the evidence below it where the result is not the expected one.
fn brief(judged: &Judged, detail: Detail, style: Style) -> String {
    let head = format!(
        "{} {} seed {}  {:.1}s",
        word(judged.exit, style),
        judged.suite,
        judged.seed,
        judged.lasted as f64 / 1e9
    );
    let CallCounts { ok, failed, unknown } = judged.calls;
    let exercised = judged.exercised.brief(judged.faults);
    // Only the headline says that a kept suite has passed without reaching its crash point.
    let mut text = if is_plain_pass(judged) && judged.exercised.missed_aim().is_none() {
        format!("{head}  {ok} ok, {exercised}\n")
    } else {
        format!("{head}  {ok} ok, {failed} failed, {unknown} unknown  {exercised}  {}\n", judged.headline)
    };
    if !matches!(judged.exit, Exit::AsExpected | Exit::Interrupted) {
        let _ = writeln!(text, "  {}", judged.exercised.line(judged.faults));
        text.push_str(&details(judged, detail, style));
        text.push_str(&place(judged));
        text.extend(how_often(judged));
        let _ = writeln!(text, "  {}", judged.reproduce);
        text.extend(next(judged).map(|next| format!("  {next}")));
    } else if detail == Detail::All {
        text.push_str(&details(judged, detail, style));
    }
    text
}

/// Everything about one run. `advice` is a line before the result.
fn full(judged: &Judged, advice: &str, detail: Detail, style: Style) -> String {
    let mut text = format!(
        "{}  seed {}  {}  {:.1} s\n",
        style.bold(&judged.suite),
        judged.seed,
        judged.cluster,
        judged.lasted as f64 / 1e9
    );
    let calls = judged.calls;
    let _ = writeln!(
        text,
        "  {}: {} ok, {} failed (provably without effect), {} unknown",
        counted(calls.ok + calls.failed + calls.unknown, "calls"),
        calls.ok,
        calls.failed,
        calls.unknown
    );
    let _ = writeln!(text, "  {}", judged.exercised.line(judged.faults));
    text.push_str(&step_log(judged, detail, style));
    text.push_str(&details(judged, detail, style));
    text.push_str(&place(judged));
    text.push_str(how_often(judged).unwrap_or(advice));
    if judged.exit != Exit::AsExpected && !judged.reproduce.is_empty() {
        let _ = writeln!(text, "{}", judged.reproduce);
    }
    text.extend(next(judged));
    let _ = writeln!(text, "{} {}", word(judged.exit, style), judged.headline);
    text
}

/// Says that the same seed may not fail again, and how to measure that. It belongs to `REPRODUCE WITH`.
fn how_often(judged: &Judged) -> Option<&'static str> {
    let line = "  a seed does not fix the timing: `raftcheck replay` counts how often it fails\n";
    (judged.checks.iter().any(Check::is_unexpected) && !judged.reproduce.is_empty()).then_some(line)
}

/// The command to type after a violation.
fn next(judged: &Judged) -> Option<String> {
    let command = || format!("NEXT: raftcheck explain {}\n", shell::near(&judged.directory));
    judged.checks.iter().any(Check::is_violated).then(command)
}

/// Where the page of the run is. If it could not be written, where the other files are.
fn place(judged: &Judged) -> String {
    let page = judged.directory.join(super::html::FILE);
    if page.is_file() {
        format!("  page {}\n", shell::near(&page))
    } else {
        format!("  run directory {}\n", shell::near(&judged.directory))
    }
}

/// A pass without a violation only counts a longer list of steps.
const STEPS_OF_A_PASS: usize = 8;

/// If one line of the suite yields more steps than this, only the first three and the last are shown.
const OF_ONE_LINE: usize = 8;

/// Describes the actions and observations of the steps of a scenario.
fn step_log(judged: &Judged, detail: Detail, style: Style) -> String {
    // The scenario of a rule has a hundred steps, which would bury its proof.
    let has_rule = judged.rule.is_some();
    if detail == Detail::Short && (has_rule || is_plain_pass(judged)) && judged.steps.len() > STEPS_OF_A_PASS
    {
        let is_shown = |step: &&StepRecord| match step.came {
            StepStatus::Done => false,
            StepStatus::Otherwise => !has_rule,
            StepStatus::Missed => judged.missed.is_some(),
        };
        let others: Vec<StepRecord> = judged.steps.iter().filter(is_shown).cloned().collect();
        let done = counted((judged.steps.len() - others.len()) as u64, "steps");
        return format!("  {done} done {}\n{}", style.faint("(--verbose shows each)"), steps(&others, style));
    }
    steps(&judged.steps, style)
}

fn steps(all: &[StepRecord], style: Style) -> String {
    let mut text = String::new();
    for steps in all.chunk_by(is_one_more) {
        // `elect` of a node that cannot win makes a hundred steps of one line.
        let (shown, more) = if steps.len() > OF_ONE_LINE { (3, steps.len() - 4) } else { (steps.len(), 0) };
        text.extend(steps[..shown].iter().map(|step| step_text(step, style)));
        if more > 0 {
            let _ =
                writeln!(text, "               {}", style.faint(&format!("... and {more} more like these")));
            text.extend(steps.last().map(|step| step_text(step, style)));
        }
    }
    text
}

/// Whether `next` comes from the same line of the suite as `step`, and was not missed.
fn is_one_more(step: &StepRecord, next: &StepRecord) -> bool {
    step.line == next.line && next.came != StepStatus::Missed
}

fn step_text(step: &StepRecord, style: Style) -> String {
    let mark = match step.came {
        StepStatus::Done => ' ',
        StepStatus::Otherwise => '-',
        StepStatus::Missed => '!',
    };
    let mut text = format!("  {mark}{:>9} s  {}\n", seconds(step.t), step.step);
    if let Some(note) = &step.note {
        let _ = writeln!(text, "               {}", style.faint(note));
    }
    if !step.seen.is_empty() {
        let _ = writeln!(text, "               {}", style.faint(&step.seen));
    }
    text
}

fn details(judged: &Judged, detail: Detail, style: Style) -> String {
    let mut text = String::new();
    let was_refused = judged.exit == Exit::Unavailable && judged.calls == CallCounts::default();
    // Checks say nothing about a store that has not come up.
    if judged.exit != Exit::Usage && !was_refused {
        text += &checks::lines(judged, detail, style);
        for remark in &judged.remarks {
            let _ = writeln!(text, "  {} {remark}", style.warn("note"));
        }
    }
    if let Some(missed) = &judged.missed {
        let _ = writeln!(text, "  {} {}", style.warn("missed:"), missed.replace('\n', "\n    "));
    }
    if let Some(missing) = &judged.unavailable {
        let _ = writeln!(text, "  {} {}", style.warn("unavailable:"), missing.replace('\n', "\n    "));
    }
    if let Some(failure) = judged.failure() {
        let heading = style.bad(&format!("{}:", crate::failure_heading(failure.exit)));
        let _ = writeln!(text, "  {heading} {}", failure.message.trim_end().replace('\n', "\n    "));
    }
    text
}

/// The last lines of several runs. They end with the verdict of the command.
fn conclusion(all: &[Judged], not_run: &[Omission], exit: Exit, style: Style) -> String {
    let of_runs = all.iter().fold(Exit::AsExpected, |worst, judged| worst.worst(judged.exit));
    // The totals count only runs with a directory, so they must not stand alone if others are missing.
    let reason = match not_run.len() as u64 {
        0 if exit == of_runs || exit == Exit::Interrupted => String::new(),
        0 if all.is_empty() => "nothing was tested; ".to_owned(),
        0 => "see the errors above; ".to_owned(),
        errors => format!("not all could run, see {} above; ", counted(errors, "errors")),
    };
    format!("\n{}{}: {reason}{}", violation_times(all), word(exit, style), totals(all, style))
}

/// The counts over all runs.
fn totals(all: &[Judged], style: Style) -> String {
    let passed = all.iter().filter(|judged| judged.exit == Exit::AsExpected).count();
    let calls: u64 = all.iter().map(|judged| judged.calls.ok).sum();
    let faults: u64 = all.iter().map(|judged| judged.faults.installed).sum();
    format!(
        "{} of {} as expected; {}, {}\n",
        style.bold(&passed.to_string()),
        counted(all.len() as u64, "runs"),
        counted(calls, "acknowledged operations"),
        counted(faults, "faults"),
    )
}

/// How soon the runs had their violations. Empty if none had one.
fn violation_times(all: &[Judged]) -> String {
    let mut times: Vec<f64> =
        all.iter().filter_map(|judged| judged.first_violation).map(|at| at as f64 / 1e9).collect();
    times.sort_by(f64::total_cmp);
    let (Some(median), Some(worst)) = (times.get(times.len() / 2), times.last()) else {
        return String::new();
    };
    match times.len() {
        1 => format!("1 run had a violation, {worst:.1} s after its start\n"),
        runs => format!(
            "{runs} runs had a violation, {median:.1} s after their start (median), at most {worst:.1} s\n"
        ),
    }
}
