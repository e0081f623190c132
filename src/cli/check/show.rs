//! A judged history, for people and for programs.

use std::fmt::Write as _;

use checker::history::formats::{CasFailure, Clock, Format, Keys, NilReads};
use checker::history::visible;
use checker::properties::names::LINEARIZABLE;
use checker::verdict::{Actor, Cause, Counterexample, Verdict, column_width, counted, render, render_since};
use report::{Style, explain, terminal};
use serde_json::json;
use util::exit::Exit;
use util::stdout::print;

use super::history::{Cost, JudgedHistory};
use super::options::Options;
use crate::cli::OutputFormat;

/// The name of the checked property, which is the same as in suites.
pub(super) const PROPERTY: &str = LINEARIZABLE;

/// Why a history without a violation says nothing.
pub(super) const NOTHING_READ: &str =
    "nothing was read, and writes alone contradict nothing, so this history could not have shown anything";

/// Remarks for the user about the lines of a file.
pub(super) fn remarks(cut_off: Option<usize>, times_back: Option<usize>) -> Vec<String> {
    let cut_off = cut_off.map(|line| {
        format!("line {line} is cut off and was left out: the recorder ended in the middle of that line")
    });
    let times_back = times_back.map(|line| {
        format!(
            "times go back in line {line}, but only the order of the lines counts. If you joined the logs of several clients, \
             sort the lines by time"
        )
    });
    cut_off.into_iter().chain(times_back).collect()
}

/// A judged history, ready to be printed.
#[derive(Clone)]
pub(super) struct RenderedHistory {
    /// For people.
    pub(super) human: String,
    /// For programs.
    pub(super) value: serde_json::Value,
    pub(super) exit: Exit,
}

/// A history of single operations.
pub(super) fn operations(judged: &JudgedHistory) -> RenderedHistory {
    RenderedHistory { human: human(judged, style()), value: value(judged), exit: judged.exit }
}

/// A history of which the text could not be read within its budget.
pub(super) fn unread(
    name: &str,
    property: &str,
    cause: Cause,
    cost: &Cost<'_>,
    options: &Options,
) -> RenderedHistory {
    let explanation = options.display.explain.then(|| explain::text(&explain::undecided(property, &cause)));
    let verdict = Verdict::Inconclusive(cause);
    let mut remarks: Vec<String> = cost.limits.advice(&verdict).into_iter().collect();
    if options.display.html.is_some() {
        remarks.push("no page was written: the history was not read to its end".to_owned());
    }
    let mut human = format!("{}\n{}", style().bold(name), render(property, &verdict));
    for remark in &remarks {
        // Writing to a String cannot fail.
        let _ = writeln!(human, "note: {remark}");
    }
    if let Some(text) = explanation {
        let _ = write!(human, "\n{text}");
    }
    let exit = Exit::Inconclusive;
    let value = json!({
        "file": name,
        "property": property,
        "result": verdict,
        "took_ms": cost.begun.elapsed().as_millis() as u64,
        "remarks": remarks,
        "exit": exit.code(),
    });
    RenderedHistory { human, value, exit }
}

/// How standard output is written to.
pub(super) fn style() -> Style {
    Style::of(&std::io::stdout())
}

/// Shows one history as soon as it is judged.
pub(super) fn judged(rendered: &RenderedHistory, output: OutputFormat) {
    match output {
        OutputFormat::Human => terminal::print(&rendered.human),
        OutputFormat::Jsonl => {
            print(&format!("{}\n", json!({ "event": "judged-history", "result": rendered.value })))
        }
        OutputFormat::Json => {}
    }
}

/// Shows all histories together, where that is asked for, and sums up several.
pub(super) fn finished(all: Vec<serde_json::Value>, exits: &[Exit], output: OutputFormat) {
    match output {
        OutputFormat::Json => {
            let document = json!({ "format": 1, "histories": all });
            print(&format!("{}\n", serde_json::to_string_pretty(&document).unwrap_or_default()));
        }
        OutputFormat::Human if exits.len() > 1 => terminal::print(&summary(exits)),
        OutputFormat::Human | OutputFormat::Jsonl => {}
    }
}

/// The results of several histories, in one line.
fn summary(exits: &[Exit]) -> String {
    let kinds = [
        (Exit::Differs, "violated"),
        (Exit::AsExpected, "without a violation"),
        (Exit::Inconclusive, "inconclusive"),
        (Exit::Vacuous, "that could not have shown anything"),
        (Exit::Usage, "not judged"),
    ];
    let count = |kind: Exit| exits.iter().filter(|&&exit| exit == kind).count();
    let parts: Vec<String> = kinds
        .into_iter()
        .filter(|&(kind, _)| count(kind) > 0)
        .map(|(kind, what)| format!("{} {what}", count(kind)))
        .collect();
    format!("\n{} histories: {}\n", exits.len(), parts.join(", "))
}

/// One history for programs.
fn value(judged: &JudgedHistory) -> serde_json::Value {
    json!({
        "file": judged.file,
        "input_format": format_name(judged.format),
        "model": judged.specification.name(),
        "model_detected": judged.detected,
        "independent": judged.reading.keys == Keys::Independent,
        "initial": judged.initial.to_string(),
        "nil_reads": nil_reads(judged),
        "failed_cas": failed_cas(judged),
        "times": times(judged.clock),
        "keys": judged.keys,
        "calls": { "ok": judged.calls.ok, "failed": judged.calls.failed, "unknown": judged.calls.unknown },
        "property": PROPERTY,
        "result": result(&judged.verdict, judged.clock),
        "took_ms": judged.took.as_millis() as u64,
        "remarks": judged.remarks,
        "exit": judged.exit.code(),
    })
}

/// The unit of the times in a history.
pub(super) fn times(clock: Clock) -> &'static str {
    match clock {
        Clock::Nanoseconds | Clock::Since(_) => "nanoseconds",
        Clock::Lines => "lines",
    }
}

/// A verdict for programs, with the times that the file has.
pub(super) fn result(verdict: &Verdict, clock: Clock) -> serde_json::Value {
    let mut value = json!(verdict);
    if clock.told(0) == 0 {
        return value;
    }
    let evidence = value.get_mut("evidence").and_then(serde_json::Value::as_array_mut);
    for operation in evidence.into_iter().flatten() {
        for name in ["start", "end"] {
            if let Some(time) = operation[name].as_u64() {
                operation[name] = json!(clock.told(time));
            }
        }
    }
    value
}

/// The format by the name of `--input-format`.
fn format_name(format: Format) -> &'static str {
    match format {
        Format::Raftcheck => "raftcheck",
        Format::JepsenEdn | Format::JepsenText | Format::JepsenJson | Format::JepsenLog => "jepsen",
        Format::KnossosEdn => "knossos",
        Format::PorcupineEtcd => "porcupine-etcd",
        Format::PorcupineKv => "porcupine-kv",
    }
}

fn nil_reads(judged: &JudgedHistory) -> &'static str {
    match judged.reading.nil_reads {
        NilReads::Exact => "exact",
        NilReads::Ignored => "any",
    }
}

fn failed_cas(judged: &JudgedHistory) -> &'static str {
    match judged.reading.cas_failure {
        CasFailure::Mismatch => "observe",
        CasFailure::NothingHappened => "drop",
    }
}

fn human(judged: &JudgedHistory, style: Style) -> String {
    let mut text = String::new();
    let found = if judged.detected { " (detected)" } else { "" };
    let calls = &judged.calls;
    // Writing to a String cannot fail.
    let _ = writeln!(
        text,
        "{}: format {}, model {}{found}, initially {}, --nil-reads {}, --failed-cas {}{}",
        style.bold(&visible(&judged.file)),
        format_name(judged.format),
        judged.specification,
        judged.initial,
        nil_reads(judged),
        failed_cas(judged),
        if judged.reading.keys == Keys::Independent { ", --independent" } else { "" },
    );
    let _ = writeln!(
        text,
        "{} on {}: {} ok, {} failed, {} unknown; judged in {:.3} s",
        counted(calls.ok + calls.failed + calls.unknown, "operations"),
        counted(judged.keys as u64, "keys"),
        calls.ok,
        calls.failed,
        calls.unknown,
        judged.took.as_secs_f64(),
    );
    text.push_str(&verdict(PROPERTY, &judged.verdict, judged.clock));
    for remark in &judged.remarks {
        let _ = writeln!(text, "note: {}", visible(remark));
    }
    text.push_str(&judged.explained);
    text
}

/// A verdict with as much of its evidence as a person looks at.
pub(super) fn verdict(property: &str, verdict: &Verdict, clock: Clock) -> String {
    let (verdict, left_out) = shortened(verdict);
    let mut text = match (&verdict, clock) {
        (Verdict::Violated(counterexample), Clock::Lines) => by_lines(property, counterexample),
        (verdict, clock) => render_since(property, verdict, clock.told(0)),
    };
    if left_out > 0 {
        // Writing to a String cannot fail.
        let _ = writeln!(text, "  and {left_out} earlier operations, which --format json shows");
    }
    text
}

/// The most operations of a counterexample that are shown, because a person does not read more.
const SHOWN: usize = 40;

/// The verdict with the last operations of its evidence, where the contradiction comes out, and how many are left out.
fn shortened(verdict: &Verdict) -> (Verdict, usize) {
    let mut verdict = verdict.clone();
    let Verdict::Violated(counterexample) = &mut verdict else { return (verdict, 0) };
    let left_out = counterexample.evidence.len().saturating_sub(SHOWN);
    counterexample.evidence.drain(..left_out);
    (verdict, left_out)
}

/// A violation in a history without times: the lines of the file take their place.
fn by_lines(property: &str, counterexample: &Counterexample) -> String {
    let mut text = format!("{property}: VIOLATED\n  {}\n", counterexample.summary);
    let rows: Vec<(String, String, &str)> = counterexample
        .evidence
        .iter()
        .map(|evidence| {
            let lines = match evidence.end {
                _ if evidence.actor == Actor::InitialValue => String::new(),
                Some(end) => format!("lines {} .. {end}", evidence.start),
                None => format!("lines {} .. open", evidence.start),
            };
            (lines, evidence.actor.to_string(), evidence.what.as_str())
        })
        .collect();
    let widths = (
        rows.iter().map(|row| row.0.len()).max().unwrap_or(0),
        column_width(rows.iter().map(|row| row.1.as_str())),
    );
    for (lines, who, what) in rows {
        let _ = writeln!(text, "  {lines:<a$}  {who:<b$}  {what}", a = widths.0, b = widths.1);
    }
    text
}
