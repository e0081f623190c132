//! `raftcheck summary`: the stored results below a folder, for a CI server. Nothing is judged again.

use std::path::PathBuf;

use checker::verdict::counted;
use hunt::finding::Finding;
use hunt::lifecycle::record::Record;
use hunt::results::StoredResult;
use hunt::summary::Summary;
use hunt::text::{Detail, known_findings};
use judge::Judged;
use report::ci;
use report::document::Document;
use suite::Language;
use util::exit::{Exit, Failure};
use util::stdout;

use super::overview::folder::{Results, StoredRun};
use super::overview::hunts::is_accepted;
use super::overview::replaced;

/// The arguments of `raftcheck summary`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// The folder that `run` or `hunt` has written
    #[arg(default_value = "raftcheck-runs")]
    dir: PathBuf,
    /// Print annotations for GitHub instead of Markdown
    #[arg(long)]
    annotations: bool,
    /// The file of your repository that gets the annotations
    #[arg(long, requires = "annotations")]
    file: Option<String>,
    /// Also count the runs that later ones have replaced, and those that answer a question
    #[arg(long)]
    all: bool,
}

/// Prints the summary. Its exit code does not depend on the verdicts.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let results = Results::below(&args.dir)?;
    results.warn();
    let part_note = results.part_note();
    let Results { hunts, runs: mut stored, left_out, record, mut answers, kept_suites, gate, .. } = results;
    if args.all {
        stored.append(&mut answers);
    }
    let answers_note = note_on_answers(&answers);
    let shown = hunts.iter().filter(|hunt| args.all || !hunt.is_resolved(&record));
    let shown: Vec<(_, Summary)> =
        shown.map(|hunt| (hunt, if args.all { hunt.summary.clone() } else { hunt.today(&record) })).collect();
    let current = || shown.iter().filter(|(hunt, _)| !hunt.is_earlier()).map(|(_, summary)| summary);
    let mut known = record.reviews(None);
    known.retain(|review| current().all(|summary| !summary.earlier.contains(review)));
    let known = known_findings(&known, Language::En);
    let outdated_note = note_on_other_stores(&stored, &hunts);
    let (runs, earlier) = current_and_earlier(stored, &hunts, args);
    let unread = left_out.join("\n");
    // A run that was killed before its verdict may hold a violation.
    let of_unread = if left_out.is_empty() { Exit::AsExpected } else { Exit::Inconclusive };
    if args.annotations {
        stdout::print_workflow_commands(
            &runs.iter().filter_map(|run| ci::annotation(run, args.file.as_deref())).collect::<String>(),
        );
        // A finding has the annotation of its run.
        for hunt in current().filter(|hunt| hunt.findings.is_empty()) {
            let annotation =
                ci::annotate(hunt.exit(), &hunt.text(Detail::Short, Language::En), args.file.as_deref());
            stdout::print_workflow_commands(&annotation.unwrap_or_default());
        }
        stdout::print_workflow_commands(
            &ci::annotate(of_unread, &unread, args.file.as_deref()).unwrap_or_default(),
        );
        return Ok(Exit::AsExpected);
    }
    let of_part = if part_note.is_some() { Exit::Inconclusive } else { Exit::AsExpected };
    let exits = current().map(Summary::exit).chain(runs.iter().map(|run| run.exit)).chain([of_part]);
    let verdict = exits.fold(super::overview::verdict(&args.dir)?, Exit::worst);
    let mut document = ci::summary(verdict);
    for (hunt, summary) in &shown {
        add_hunt(&mut document, hunt, summary.clone(), &record, args);
    }
    if !runs.is_empty() {
        ci::add_runs(&mut document, &runs, verdict);
    }
    let crash_notes = Vec::from_iter(runs.iter().flat_map(|run| {
        run.exercised.crash_notes.iter().map(|note| format!("{} seed {}: {note}", run.suite, run.seed))
    }));
    if !crash_notes.is_empty() {
        document.paragraph("Crashes and exits that failed no check:");
        document.output(&crash_notes.join("\n"));
    }
    if !kept_suites.is_empty() {
        document.output(&kept_suites.text("ran"));
    }
    if !gate.is_empty() {
        document.output(&(gate.counts() + &gate.gaps()));
    }
    if !known.is_empty() {
        document.paragraph("Known findings:");
        document.output(&known.join("\n"));
    }
    for note in [outdated_note, part_note, answers_note].into_iter().flatten() {
        document.paragraph(note);
    }
    if !left_out.is_empty() {
        document.paragraph("Not counted, because they have no readable result:");
        document.output(&unread);
    }
    if !earlier.is_empty() {
        ci::add_earlier_runs(&mut document, &earlier);
    }
    // A CI server may append another step's summary.
    stdout::print(&(document.markdown() + "\n"));
    Ok(Exit::AsExpected)
}

/// Explains a red summary after a green command.
fn note_on_other_stores(runs: &[StoredRun], hunts: &[StoredResult]) -> Option<String> {
    let count = replaced::failures_of_other_stores(runs).filter(|run| !is_accepted(run, hunts)).count();
    (count > 0).then(|| {
        format!(
            "{} tested another build or other settings than the newest command. A failure counts until its suite has had a verdict on a \
             changed store, with the same options, so repeat its command.",
            counted(count as u64, "failed runs")
        )
    })
}

/// Any outcome answers a question, so the runs of `ask` fail no summary. A reader still has to learn of their
/// violations.
fn note_on_answers(answers: &[StoredRun]) -> Option<String> {
    let runs = counted(answers.len() as u64, "runs");
    let violations = match answers.iter().filter(|run| run.has_violation()).count() {
        0 => String::new(),
        count => format!(" A check was violated in {count} of them."),
    };
    (!answers.is_empty())
        .then(|| format!("Not counted: {runs} of `ask`, which neither pass nor fail.{violations}"))
}

fn add_hunt(
    document: &mut Document,
    hunt: &StoredResult,
    mut summary: Summary,
    record: &Record,
    args: &Args,
) {
    // The newest hunt lists the known findings.
    let own = Vec::from_iter(summary.findings.iter().flat_map(Finding::members).map(Finding::id));
    summary.earlier.retain(|review| args.all || !hunt.is_earlier() || own.contains(&review.id));
    let title = if hunt.is_earlier() { "raftcheck hunt (earlier)" } else { "raftcheck hunt" };
    let reminder = hunt.reminder(record).map(|reminder| format!("\nnote: {reminder}")).unwrap_or_default();
    document.heading(3, title);
    document.output(&(summary.text(Detail::Short, Language::En) + &reminder));
    let mut coverage = Document::default();
    coverage.output(&summary.coverage_text(Language::En));
    document.folded("What the hunt has and has not tested", coverage);
}

/// The runs that count, and those that later runs have replaced.
fn current_and_earlier(
    stored: Vec<StoredRun>,
    hunts: &[StoredResult],
    args: &Args,
) -> (Vec<Judged>, Vec<Judged>) {
    let mut runs = Vec::new();
    let mut earlier = Vec::new();
    for run in stored {
        // The text of its hunt lists an accepted finding.
        if !args.all && is_accepted(&run, hunts) {
            continue;
        }
        if run.is_earlier && !args.all {
            earlier.push(run.judged);
        } else {
            runs.push(run.judged);
        }
    }
    (runs, earlier)
}
