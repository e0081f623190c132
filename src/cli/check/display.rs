//! `--explain` and `--html`: a verdict in words and as a page.

use checker::history::Recording;
use checker::history::formats::{Clock, Specification};
use checker::linearizability::FailedCas;
use checker::properties::names::LINEARIZABLE;
use checker::transactions::{Fate, Objects, RecordedTransactions};
use checker::verdict::Verdict;
use judge::Judgement;
use report::explain::{self, ExplainContext, Explanation, LineMapping};
use report::html::{self, CallEnd, Chart, HistoryTimeline, Page, Tone, VerdictCard};
use rundir::layout::RunDir;
use util::exit::{Exit, Failure};

use super::names::ProcessNames;
use super::options::DisplayOptions;

/// A judged history of single operations.
pub(super) struct JudgedOperations<'a> {
    pub(super) file: &'a str,
    pub(super) specification: Specification,
    pub(super) recording: &'a Recording,
    pub(super) names: ProcessNames<'a>,
    /// The bytes of the memory budget that the history leaves for its explanation and its page.
    pub(super) room: usize,
    pub(super) clock: Clock,
    pub(super) failed_cas: FailedCas,
    /// Events at the front that stand for initial values.
    pub(super) added: usize,
    /// The line of the first recorded event, if each has one of its own.
    pub(super) first_line: Option<u64>,
    /// Only the final reads must be up to date.
    pub(super) finals_only: bool,
    pub(super) verdict: &'a Verdict,
    pub(super) exit: Exit,
    pub(super) remarks: &'a [String],
}

/// Explains and draws a history, as far as that is asked for. Returns the text.
pub(super) fn of_operations(
    operations: &JudgedOperations<'_>,
    display: &DisplayOptions,
) -> Result<String, Failure> {
    if !display.is_wanted() {
        return Ok(String::new());
    }
    let context = ExplainContext {
        recording: operations.recording,
        specification: operations.specification,
        failed_cas: operations.failed_cas,
        clock: operations.clock,
        unit: explain::TimeUnit::Milliseconds,
        origin: LineMapping { added: operations.added, first_line: operations.first_line },
        room: operations.room,
        namer: &|process| operations.names.text(process),
    };
    let explanation = explain::explain(LINEARIZABLE, operations.verdict, &context);
    let drawn = display
        .html
        .is_some()
        .then(|| html::draw_operations(&context, &[&explanation.entries], !operations.finals_only));
    let text = text(&explanation, display);
    if let (Some(path), Some((chart, tab))) = (&display.html, drawn) {
        let tab = tab.first().copied().flatten();
        let tally = operations.recording.counts().all();
        let added = operations.added as u64 / 2;
        let recorded = || operations.recording.operations().filter(|o| !context.origin.is_added(o));
        let page = Page {
            facts: vec![
                ("model", operations.specification.name().to_owned()),
                (
                    "operations",
                    format!(
                        "{}: {} ok, {} failed, {} unknown",
                        tally.total() - added,
                        tally.ok - added,
                        tally.failed,
                        tally.unknown
                    ),
                ),
            ],
            timeline: HistoryTimeline::new(|| recorded().map(html::call)),
            remarks: operations.remarks.to_vec(),
            ..page(operations.file, operations.exit, operations.verdict, explanation, tab, chart)
        };
        html::write(path, &page).map_err(Failure::usage)?;
    }
    Ok(text)
}

/// Explains and draws a history of transactions, as far as that is asked for. Returns the text.
pub(super) fn of_transactions(
    file: &str,
    level: &str,
    recorded: &RecordedTransactions,
    objects: Objects,
    verdict: &Verdict,
    exit: Exit,
    display: &DisplayOptions,
) -> Result<String, Failure> {
    if !display.is_wanted() {
        return Ok(String::new());
    }
    let none = Recording::default();
    let room = 0;
    let context = ExplainContext {
        recording: &none,
        specification: Specification::Append,
        failed_cas: FailedCas::Drop,
        clock: recorded.clock,
        unit: explain::TimeUnit::Milliseconds,
        origin: LineMapping::default(),
        room,
        namer: &|process| ProcessNames(&recorded.names).text(process),
    };
    let all = &recorded.transactions;
    let explanation = explain::explain(level, verdict, &context);
    let draw =
        || html::picture_of_transactions(all, objects, &explanation.entries, recorded.clock, context.namer);
    let drawn = display.html.is_some().then(draw);
    let text = text(&explanation, display);
    if let (Some(path), Some((chart, tab))) = (&display.html, drawn) {
        let count = |fate| all.list.iter().filter(|transaction| transaction.fate == fate).count();
        let calls = || {
            all.list.iter().map(|transaction| {
                let how = match transaction.fate {
                    Fate::Committed => CallEnd::Ok,
                    Fate::Aborted => CallEnd::Failed,
                    Fate::Unknown => CallEnd::Unknown,
                };
                (transaction.times.0, transaction.times.1.unwrap_or(transaction.times.0), how)
            })
        };
        let page = Page {
            facts: vec![
                ("model", objects.model().to_owned()),
                ("consistency", level.to_owned()),
                (
                    "transactions",
                    format!(
                        "{} on {} {}: {} committed, {} aborted, {} unknown",
                        all.list.len(),
                        all.keys.len(),
                        objects.plural(),
                        count(Fate::Committed),
                        count(Fate::Aborted),
                        count(Fate::Unknown)
                    ),
                ),
            ],
            timeline: HistoryTimeline::new(calls),
            ..page(file, exit, verdict, explanation, tab, chart)
        };
        html::write(path, &page).map_err(Failure::usage)?;
    }
    Ok(text)
}

/// Prints the explanations of a run and writes its page, as far as that is asked for.
pub(super) fn of_run(judgement: &Judgement, display: &DisplayOptions) -> Result<(), Failure> {
    if display.explain {
        let context = html::material_of_run(&judgement.recorded.history, judgement.room);
        for check in &judgement.judged.checks {
            let explanation = explain::explain(&check.name, &check.verdict, &context);
            report::terminal::print(&format!("\n{}", explain::text(&explanation)));
        }
    }
    let Some(path) = &display.html else { return Ok(()) };
    RunDir::open(&judgement.judged.directory)
        .and_then(|dir| html::write(path, &html::page_of_run(&dir, judgement)))
        .map_err(|error| Failure::harness(format!("the page could not be written: {error}")))
}

fn text(explanation: &Explanation, display: &DisplayOptions) -> String {
    if display.explain { format!("\n{}", explain::text(explanation)) } else { String::new() }
}

/// The page of a history, without what is counted. `tab` of the chart shows the violation.
fn page(
    file: &str,
    exit: Exit,
    verdict: &Verdict,
    explanation: Explanation,
    tab: Option<usize>,
    mut chart: Chart,
) -> Page {
    let (word, tone) = match verdict {
        Verdict::Violated(_) => ("VIOLATED", Tone::Bad),
        Verdict::Inconclusive(_) => ("INCONCLUSIVE", Tone::Unclear),
        Verdict::Holds(_) if exit == Exit::Vacuous => ("VACUOUS", Tone::Unclear),
        Verdict::Holds(_) => ("NO VIOLATION FOUND", Tone::Good),
    };
    let headline = match verdict {
        Verdict::Violated(_) => format!("This history is not {}.", explanation.property),
        _ => explanation.sentence.clone(),
    };
    let findings = vec![VerdictCard { word: word.to_owned(), tone, note: String::new(), explanation, tab }];
    chart.give_reasons(&findings);
    Page {
        title: file.to_owned(),
        word: word.to_owned(),
        tone,
        headline,
        facts: Vec::new(),
        repeat: Some(util::shell::typed()),
        findings,
        timeline: HistoryTimeline::default(),
        picture: chart,
        ..Page::default()
    }
}
