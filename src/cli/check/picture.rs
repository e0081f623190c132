//! `--explain` and `--html`: a verdict in words and as a page.

use checker::history::Recording;
use checker::history::formats::{Clock, Specification};
use checker::linearizability::FailedCas;
use checker::transactions::{Fate, Objects, RecordedTransactions};
use checker::verdict::Verdict;

use super::names::ProcessNames;
use super::options::DisplayOptions;
use crate::exit::Exit;
use crate::judge::Judgement;
use crate::report::explain::{self, ExplainContext, Explanation, LineMapping};
use crate::report::html::{self, CallEnd, Chart, HistoryTimeline, Page, Tone, VerdictCard};
use crate::rundir::RunDir;

/// A judged history of single operations.
pub(super) struct JudgedOperations<'a> {
    pub(super) file: &'a str,
    pub(super) specification: Specification,
    pub(super) recording: &'a Recording,
    pub(super) names: ProcessNames<'a>,
    /// Bytes that may be held beside it.
    pub(super) room: usize,
    pub(super) clock: Clock,
    pub(super) failed_cas: FailedCas,
    /// Events at the front that stand for initial values.
    pub(super) added: usize,
    /// The line of the first recorded event, if each has one of its own.
    pub(super) first_line: Option<u64>,
    /// Only the final reads were judged.
    pub(super) finals_only: bool,
    pub(super) verdict: &'a Verdict,
    pub(super) exit: Exit,
    pub(super) remarks: &'a [String],
}

/// Explains and draws a history, as far as that is asked for. Returns the text; the error says what could not be written.
pub(super) fn of_operations(
    about: &JudgedOperations<'_>,
    showing: &DisplayOptions,
) -> Result<String, String> {
    if !showing.is_wanted() {
        return Ok(String::new());
    }
    let material = ExplainContext {
        recording: about.recording,
        specification: about.specification,
        failed_cas: about.failed_cas,
        clock: about.clock,
        origin: LineMapping { added: about.added, first_line: about.first_line },
        room: about.room,
    };
    let mut explanation = explain::explain("linearizable", about.verdict, &material);
    let drawn = showing
        .html
        .is_some()
        .then(|| html::draw_operations(&material, &[&explanation.actors], !about.finals_only));
    about.names.in_explanation(&mut explanation);
    let text = text(&explanation, showing);
    if let (Some(path), Some((mut picture, shown))) = (&showing.html, drawn) {
        about.names.in_picture(&mut picture);
        let shown = shown.first().copied().flatten();
        let tally = about.recording.counts().all();
        let added = about.added as u64 / 2;
        let recorded = || about.recording.operations().filter(|o| !material.origin.is_added(o));
        let page = Page {
            facts: vec![
                ("model", about.specification.name().to_owned()),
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
            timeline: HistoryTimeline::of(|| recorded().map(html::call)),
            remarks: about.remarks.to_vec(),
            ..page(about.file, about.exit, about.verdict, explanation, shown, picture)
        };
        html::write(path, &page).map_err(|error| error.to_string())?;
    }
    Ok(text)
}

/// The same for a history of transactions.
pub(super) fn of_transactions(
    file: &str,
    level: &str,
    (recorded, objects): (&RecordedTransactions, Objects),
    verdict: &Verdict,
    exit: Exit,
    showing: &DisplayOptions,
) -> Result<String, String> {
    if !showing.is_wanted() {
        return Ok(String::new());
    }
    let (none, room) = (Recording::default(), 0);
    let material = ExplainContext {
        recording: &none,
        specification: Specification::Append,
        failed_cas: FailedCas::Drop,
        clock: recorded.clock,
        origin: LineMapping::default(),
        room,
    };
    let (all, names) = (&recorded.transactions, ProcessNames(&recorded.names));
    let mut explanation = explain::explain(level, verdict, &material);
    let draw = || html::picture_of_transactions((all, objects), &explanation.actors, recorded.clock);
    let drawn = showing.html.is_some().then(draw);
    names.in_explanation(&mut explanation);
    let text = text(&explanation, showing);
    if let (Some(path), Some((mut picture, shown))) = (&showing.html, drawn) {
        names.in_picture(&mut picture);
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
            timeline: HistoryTimeline::of(calls),
            ..page(file, exit, verdict, explanation, shown, picture)
        };
        html::write(path, &page).map_err(|error| error.to_string())?;
    }
    Ok(text)
}

/// The same for a run. What it says it prints, after the verdicts.
pub(super) fn of_run(judgement: &Judgement, showing: &DisplayOptions) -> Exit {
    if showing.explain {
        let material = html::material_of_run(&judgement.recorded.history, judgement.room);
        for check in &judgement.judged.checks {
            let explanation = explain::explain(&check.name, &check.verdict, &material);
            crate::stdout::print(&format!("\n{}", explain::text(&explanation)));
        }
    }
    let Some(path) = &showing.html else { return Exit::AsExpected };
    let written = RunDir::open(&judgement.judged.directory)
        .and_then(|dir| html::write(path, &html::page_of_run(&dir, judgement)));
    match written {
        Ok(()) => Exit::AsExpected,
        Err(error) => {
            eprintln!("error: the page could not be written: {error}");
            Exit::Harness
        }
    }
}

fn text(explanation: &Explanation, showing: &DisplayOptions) -> String {
    if showing.explain { format!("\n{}", explain::text(explanation)) } else { String::new() }
}

/// The page of a history, without what is counted. `tab` of the picture shows the violation.
fn page(
    file: &str,
    exit: Exit,
    verdict: &Verdict,
    explanation: Explanation,
    tab: Option<usize>,
    mut picture: Chart,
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
    picture.give_reasons(&findings);
    Page {
        title: file.to_owned(),
        word: word.to_owned(),
        tone,
        headline,
        facts: Vec::new(),
        repeat: Some(crate::shell::typed()),
        findings,
        timeline: HistoryTimeline::default(),
        picture,
        messages: None,
        tables: Vec::new(),
        remarks: Vec::new(),
    }
}
