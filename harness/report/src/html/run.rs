//! The page of one run, from what it recorded and how that was judged.

use std::time::{Duration, Instant};

use checker::history::formats::Clock;
use checker::history::{Operation, Outcome, Recording, visible};
use checker::linearizability::FailedCas;
use checker::properties;
use checker::properties::names::LINEARIZABLE;
use checker::verdict::{Budget, Verdict, process_name};
use judge::proof::client_name;
use judge::{Check, Expected, Judged, Judgement, ThresholdMeaning, traces_again};
use nemesis::target::Effect;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{ExitRecord, FaultOutcome, FaultSpan, PhaseRecord, UndoneFault};
use util::exit::Exit;

use super::escape::clip;
use super::page::{Chart, Mark, Page, Table, Tone, VerdictCard};
use super::{CallEnd, HistoryTimeline, keys, lanes, messages, question, steps};
use crate::explain::{ExplainContext, LineMapping, ProofEntry, TimeUnit, explain};
use crate::timeline::{RunTimeline, faults, title};

/// Rows of the table of faults.
const FAULTS: usize = 400;
/// Traces that take longer to read get no diagram.
const TRACE_TIME: Duration = Duration::from_secs(5);
/// Characters of a text.
const LONG: usize = 240;
/// The line of the first event in `history.jsonl`: its header comes before.
const FIRST_LINE: u64 = 2;

/// The data to show for a run.
struct RunData<'r> {
    timeline: &'r RunTimeline,
    judged: &'r Judged,
    plan: &'r Plan,
    recording: &'r Recording,
    /// The bytes of the memory budget that `recording` leaves for building the page.
    room: usize,
    faults: &'r [FaultSpan],
    exits: Vec<&'r ExitRecord>,
    phases: &'r [PhaseRecord],
    /// `env.json`.
    environment: &'r serde_json::Value,
}

/// Builds the page of a run. The page leaves out whatever is missing from the run directory.
pub fn page(dir: &RunDir, judgement: &Judgement) -> Page {
    let Judgement { judged, recorded, plan, room } = judgement;
    let environment = dir.read_json("env.json").unwrap_or_default();
    let timeline = RunTimeline::of_worst(dir, judgement);
    let mut page = of(&RunData {
        timeline: &timeline,
        judged,
        plan,
        recording: &recorded.history,
        room: *room,
        faults: &recorded.faults.spans,
        exits: recorded.record.iter().flat_map(|record| record.unexpected_exits()).collect(),
        phases: recorded.record.as_ref().map_or(&[], |record| &record.phases),
        environment: &environment,
    });
    page.question = question::read(dir);
    if page.question.is_some() {
        let (word, tone) = question::result(judged.exit, &plan.suite.expect);
        page.word = word.to_owned();
        page.tone = tone;
    }
    let proof = page.findings.first().map_or(&[][..], |first| &first.explanation.entries);
    let (lanes, bands) = lanes::of(&timeline, &recorded.history, &dir.traffic(), proof);
    page.lanes = Some(lanes);
    page.picture.bands = bands;
    page.picture.bands.extend(steps::bands(&judged.steps, &recorded.faults.spans));
    page.picture.bands.sort_by_key(|band| band.from);
    page.picture.marks.extend(lanes::leaders(&timeline));
    if !proof.is_empty() {
        let begun = Instant::now();
        let trace =
            traces_again(dir, &Budget { expired: &|| begun.elapsed() > TRACE_TIME, memory_bytes: room / 2 });
        // A part of the traces would show nodes as silent that were not.
        if trace.len() == recorded.trace_events && recorded.trace_damage.is_none() {
            page.messages = messages::around(&trace, &recorded.faults.spans, &judged.steps, proof);
        }
    }
    page
}

/// How the operations of a run are to be understood.
pub fn material(recording: &Recording, room: usize) -> ExplainContext<'_> {
    ExplainContext {
        recording,
        // The operations on a key of a run determine its model.
        specification: checker::linearizability::specification_of_run(recording),
        failed_cas: FailedCas::Observe,
        clock: Clock::Nanoseconds,
        unit: TimeUnit::Seconds,
        origin: LineMapping { added: 0, first_line: Some(FIRST_LINE) },
        room,
        namer: &process_name,
    }
}

fn of(run: &RunData<'_>) -> Page {
    let judged = run.judged;
    let context = ExplainContext { namer: &client_name, ..material(run.recording, run.room) };
    let mut findings: Vec<VerdictCard> =
        judged.checks.iter().map(|check| card(check, &context, run)).collect();
    // The heading and the first proof are about the same violation.
    let first = run.timeline.violation.as_ref().map(|violation| &violation.check);
    findings.sort_by_key(|VerdictCard { explanation, tone, .. }| {
        (explanation.entries.is_empty(), *tone == Tone::Expected, Some(&explanation.property) != first)
    });
    let chart = chart(run, &context, &mut findings);
    let calls = || run.recording.operations().map(call);
    Page {
        title: format!("{} · seed {}", judged.suite, judged.seed),
        heading: Some(clip(&heading(run), LONG)),
        word: crate::word(judged.exit).to_owned(),
        // Green would say that nothing was found.
        tone: match judged.exit {
            Exit::AsExpected if judged.checks.iter().any(Check::is_violated) => Tone::Expected,
            exit => Tone::of(exit),
        },
        headline: clip(&judged.headline, LONG),
        facts: facts(run),
        repeat: Some(judged.command().to_owned()),
        timeline: HistoryTimeline::new(calls),
        picture: chart,
        findings,
        tables: [
            steps::table(&judged.steps),
            thresholds(judged),
            faults(run.faults),
            environment(run.environment),
        ]
        .into_iter()
        .flatten()
        .collect(),
        remarks: remarks(judged),
        ..Page::default()
    }
}

/// What happened.
fn heading(run: &RunData<'_>) -> String {
    let judged = run.judged;
    match (&run.timeline.violation, judged.exit) {
        (Some(violation), _) => violation.title.clone(),
        (None, Exit::AsExpected) => format!("No violation was found on {}", judged.cluster),
        (None, _) => title::capitalised(judged.headline.lines().next().unwrap_or_default()),
    }
}

/// How an operation ended, for a timeline.
pub fn call(operation: Operation<'_>) -> (u64, u64, CallEnd) {
    let ended = operation.completed.map_or(operation.invoked.time, |point| point.time);
    let how = match operation.outcome {
        Some(Outcome::Ok(_)) => CallEnd::Ok,
        Some(Outcome::Failed(_)) => CallEnd::Failed,
        Some(Outcome::Unknown(_)) | None => CallEnd::Unknown,
    };
    (operation.invoked.time, ended, how)
}

fn card(check: &Check, context: &ExplainContext<'_>, run: &RunData<'_>) -> VerdictCard {
    let (word, tone) = match (&check.verdict, check.expected) {
        (Verdict::Violated(_), Expected::Holds) => ("VIOLATED", Tone::Bad),
        (Verdict::Violated(_), Expected::Violated) => ("found, as expected", Tone::Expected),
        (Verdict::Violated(_), Expected::Tolerated) => ("found", Tone::Expected),
        (Verdict::Holds(_), Expected::Violated) => ("not found", Tone::Unclear),
        (Verdict::Holds(_), _) if check.had_nothing_to_judge() => ("nothing to judge", Tone::Unclear),
        (Verdict::Holds(_), _) => ("ok", Tone::Good),
        (Verdict::Inconclusive(_), _) => ("inconclusive", Tone::Unclear),
    };
    let note = match check.expected {
        Expected::Holds => "",
        Expected::Violated if check.is_violated() => "",
        Expected::Violated => "the suite allows a violation here",
        Expected::Tolerated => "for information only",
    };
    let mut explanation = explain(&check.name, &check.verdict, context);
    if check.name == judge::NODES_STAY_UP {
        for entry in &mut explanation.entries {
            if let Some(exit) =
                run.exits.iter().find(|exit| entry.actor.is_node(&exit.node) && exit.at == entry.start)
            {
                entry.what = with_crash_message(exit, run.timeline);
            }
        }
    }
    VerdictCard { word: word.to_owned(), tone, note: note.to_owned(), explanation, tab: None }
}

/// How a node exited, and its crash message below that.
fn with_crash_message(exit: &ExitRecord, timeline: &RunTimeline) -> String {
    let mut text = exit.summary();
    for line in timeline.crash_lines(exit) {
        text.push('\n');
        text.push_str(&visible(line.trim()));
    }
    crate::cut::lines(&text)
}

/// Draws the chart of the history, and records in each of `findings` which tab shows it.
fn chart(run: &RunData<'_>, context: &ExplainContext<'_>, findings: &mut [VerdictCard]) -> Chart {
    let of_trace = |card: &VerdictCard| {
        properties::find(&card.explanation.property).is_some_and(|kind| kind.needs.is_trace())
    };
    let cores: Vec<&[ProofEntry]> = findings
        .iter()
        .map(|card| if of_trace(card) { &[][..] } else { &card.explanation.entries[..] })
        .collect();
    let ordered = run.plan.suite.checks.iter().any(|used| used.check == LINEARIZABLE);
    let (mut chart, shown) = keys::draw(context, &cores, ordered);
    for (card, tab) in findings.iter_mut().zip(shown) {
        card.tab = tab;
    }
    chart.give_reasons(findings);
    let phase =
        |phase: &PhaseRecord| Mark { at: phase.at, label: phase.phase.label().to_owned(), kind: "phase" };
    chart.marks = run.phases.iter().map(phase).collect();
    chart
}

fn facts(run: &RunData<'_>) -> Vec<(&'static str, String)> {
    let judged = run.judged;
    let calls = judged.calls;
    // The audit and the probes of the nodes come after the last call of the clients.
    let ends = run.phases.iter().map(|phase| phase.at).chain(judged.first_violation);
    let lasted = ends.fold(judged.lasted, u64::max);
    let mut facts = vec![
        ("cluster", judged.cluster.clone()),
        ("expected", judged.expect.clone()),
        ("lasted", format!("{:.1} s", lasted as f64 / 1e9)),
        (
            "operations",
            format!(
                "{}: {} ok, {} failed, {} unknown",
                calls.ok + calls.failed + calls.unknown,
                calls.ok,
                calls.failed,
                calls.unknown
            ),
        ),
        ("exercised", judged.exercised.line(judged.faults)),
    ];
    if let Some(rules) = &run.plan.suite.system.rules {
        let set: Vec<String> = rules.set.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        if run.plan.suite.system.described.is_none() {
            let rest = if set.is_empty() { String::new() } else { format!("; {}", set.join(", ")) };
            facts.push(("rules", clip(&format!("preset {}{rest}", rules.preset), LONG)));
        } else if !set.is_empty() {
            facts.push(("settings", clip(&set.join(", "), LONG)));
        }
    }
    if let Some(at) = judged.first_violation {
        facts.push(("first violation", format!("at {:.3} s", at as f64 / 1e9)));
    }
    facts
}

fn thresholds(judged: &Judged) -> Option<Table> {
    let row = |threshold: &judge::JudgedThreshold| {
        vec![
            if threshold.kept { "kept" } else { "missed" }.to_owned(),
            threshold.measure.clone(),
            threshold.bound.clone(),
            threshold.measured.clone(),
            match threshold.meaning {
                ThresholdMeaning::Coverage => "coverage",
                ThresholdMeaning::Performance => "performance",
            }
            .to_owned(),
        ]
    };
    let rows: Vec<Vec<String>> = judged.thresholds.iter().map(row).collect();
    (!rows.is_empty()).then(|| Table {
        title: "Thresholds",
        head: vec!["", "measure", "bound", "measured", "about"],
        rows,
    })
}

/// A row for each fault of the plan, in the order of their numbers.
fn faults(spans: &[FaultSpan]) -> Option<Table> {
    let mut rows: Vec<(u64, Vec<String>)> = spans.iter().filter_map(fault_row).take(FAULTS).collect();
    rows.sort_by_key(|(id, _)| *id);
    let rows: Vec<Vec<String>> = rows.into_iter().map(|(_, row)| row).collect();
    (!rows.is_empty()).then(|| Table {
        title: "Faults",
        head: vec!["#", "fault", "active from", "to", "proof", "undone, effect"],
        rows,
    })
}

/// The number of a fault, and its cells.
fn fault_row(span: &FaultSpan) -> Option<(u64, Vec<String>)> {
    let id = span.id?;
    let seconds = |at: u64| format!("{:.3} s", at as f64 / 1e9);
    let proof = match &span.outcome {
        FaultOutcome::Installed { proof, .. } => proof.clone(),
        FaultOutcome::Skipped { why } => format!("skipped: {why}"),
        FaultOutcome::Indeterminate { why } => format!("indeterminate: {why}"),
        FaultOutcome::Unrecorded | FaultOutcome::CrashPoint(_) => String::new(),
    };
    let ending = match (&span.undone, &span.undo_failure) {
        (Some(UndoneFault { how, effect: Effect::Seen(seen), .. }), _) => format!("{how}; {seen}"),
        (Some(UndoneFault { how, effect: Effect::None(why), .. }), _) => format!("{how}; no effect: {why}"),
        (None, Some(why)) => format!("could not be undone: {why}"),
        (None, None) => String::new(),
    };
    let cells = vec![
        id.to_string(),
        clip(&faults::label(span), LONG),
        if span.was_injected() { seconds(span.start) } else { String::new() },
        span.end().map(seconds).unwrap_or_default(),
        clip(&proof, LONG),
        clip(&ending, LONG),
    ];
    Some((id, cells))
}

fn environment(value: &serde_json::Value) -> Option<Table> {
    let text = |value: &serde_json::Value| match value {
        serde_json::Value::String(text) => text.clone(),
        serde_json::Value::Array(items) => items
            .iter()
            .map(|item| item.as_str().map_or_else(|| item.to_string(), str::to_owned))
            .collect::<Vec<_>>()
            .join(" "),
        other => other.to_string(),
    };
    let fields = value.as_object()?;
    let rows: Vec<Vec<String>> = fields
        .iter()
        .filter(|(name, value)| *name != "format" && !value.is_null())
        .map(|(name, value)| vec![clip(name, LONG), clip(&text(value), LONG)])
        .collect();
    (!rows.is_empty()).then(|| Table { title: "Versions and host", head: vec!["", ""], rows })
}

fn remarks(judged: &Judged) -> Vec<String> {
    let harness =
        judged.failure().map(|failure| format!("{}: {failure}", crate::failure_heading(failure.exit)));
    let unavailable = judged.unavailable.iter().map(|missing| format!("unavailable: {missing}"));
    let all = harness.into_iter().chain(unavailable).chain(judged.remarks.iter().cloned());
    all.collect()
}
