//! `raftcheck report`: the overview of a folder, the page of a run, or the draft of a bug report.
//!
//! Invariant: an overview shows stored results. Nothing is judged again for it.

pub(super) mod folder;
mod gaps;
pub(super) mod hunts;
pub(super) mod replaced;
mod runs;

use std::io;
use std::path::{Path, PathBuf};

use checker::verdict::counted;
use folder::Results;
use hunt::finding::Finding;
use hunt::lifecycle::review;
use judge::JudgeLimits;
use report::html::overview::{self, Overview};
use report::{html, terminal};
use rundir::layout::{self, RunDir};
use util::exit::{Exit, Failure};
use util::{files, stdout};

/// A run lies in SUITE/CELL/RUN, and `--out .` may have a large tree beside that.
const DEPTH: usize = 3;

/// The arguments of `raftcheck report`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// A folder of runs or hunts, the directory of one run, or the id of a finding [default: the --out folder]
    #[arg(value_name = "DIR|RUN")]
    path: Option<PathBuf>,
    /// The --out folder of the hunt, to look for an id in
    #[arg(long, value_name = "DIR", default_value = super::finding::OUT)]
    out: PathBuf,
    /// What to make
    #[arg(long, default_value = "html")]
    format: Format,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Format {
    /// Write index.html into a folder, or report.html into a run, and print its path
    Html,
    /// Print a draft of a bug report for the maintainers of the store
    Markdown,
}

/// Writes the HTML page for a run or a folder of results, or prints the draft of a bug report. The exit code
/// does not depend on the verdicts.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let path = &match &args.path {
        Some(path) if *path != args.out => super::finding::run_of(path, &args.out)?,
        _ => args.out.clone(),
    };
    let is_run = path.join(layout::PLAN).is_file();
    let text = match args.format {
        Format::Markdown if is_run || !path.is_dir() => super::explain::draft(path)?,
        Format::Markdown => {
            return Err(Failure::usage(format!(
                "{} is no run directory, and a draft is about one run. For a folder, use `raftcheck summary`",
                path.display()
            )));
        }
        Format::Html if is_run => format!("{}\n", files::shown(&page_of_run(path)?)),
        Format::Html => {
            let results = Results::below(path)?;
            results.warn();
            format!("{}\n", files::shown(&write(path, results).map_err(Failure::harness)?))
        }
    };
    stdout::print(&text);
    Ok(Exit::AsExpected)
}

/// Writes the overview of an `--out` folder after its runs, and prints its path. A failure here changes no verdict.
pub(super) fn announce(out: &Path) {
    if let Some(page) = update(out) {
        terminal::note(&format!("overview: {}", files::shown(&page)));
    }
}

/// Writes the overview of a folder, and returns its path. It prints only a failure.
pub(super) fn update(out: &Path) -> Option<PathBuf> {
    let written = write(out, Results::within(out, DEPTH).ok()?);
    written
        .inspect_err(|error| terminal::note(&format!("warning: the overview was not written: {error}")))
        .ok()
}

/// Writes the overview of a hunt that is running. A failure is reported when the hunt ends, and writes the page again.
pub(super) fn write_live(out: &Path) -> Option<PathBuf> {
    let mut results = Results::within(out, DEPTH).ok()?;
    // Episodes come and go. Only those of findings are shown.
    results.left_out.clear();
    let Results { runs, hunts, .. } = &mut results;
    let findings =
        || hunts.iter().flat_map(|hunt| hunt.summary.findings.iter().chain(hunt.summary.accepted()));
    runs.retain(|run| {
        run.request.is_some()
            || findings().flat_map(Finding::members).any(|finding| hunts::is_run_of(finding, run))
    });
    let page = out.join(overview::FILE);
    overview::write(&page, &Overview { is_live: true, ..of(out, results) }).ok()?;
    Some(page)
}

/// Replaces the page of a hunt that has failed to run, so that it does not say "running" for ever.
pub(super) fn end_live(out: &Path) {
    let page = out.join(overview::FILE);
    // The hunt has an error of its own to report.
    let _ = match Results::within(out, DEPTH) {
        Ok(results) => write(out, results).map(drop),
        Err(_) if overview::is_ours(&page) => std::fs::remove_file(page),
        Err(_) => Ok(()),
    };
}

fn page_of_run(path: &Path) -> Result<PathBuf, Failure> {
    let unreadable = |error| Failure::usage(files::named(path, error));
    let dir = RunDir::open(path).map_err(unreadable)?;
    if dir.is_going_on() {
        let why = format!("{}: this run is still going on. It writes its page when it ends", path.display());
        return Err(Failure::new(Exit::Inconclusive, why));
    }
    let judgement = judge::again(&dir, &JudgeLimits::default()).map_err(unreadable)?;
    let page = path.join(html::FILE);
    let mut content = html::page_of_run(&dir, &judgement);
    content.heading = super::finding::of_run(path).map(|finding| finding.title()).or(content.heading);
    html::write(&page, &content).map_err(|error| {
        Failure::harness(format!("{error}. `raftcheck check RUN --html FILE` writes the page elsewhere"))
    })?;
    Ok(page)
}

/// The verdict that the overview of a folder shows.
pub(super) fn verdict(folder: &Path) -> Result<Exit, Failure> {
    Ok(of(folder, Results::below(folder)?).exit)
}

fn write(folder: &Path, results: Results) -> io::Result<PathBuf> {
    let page = folder.join(overview::FILE);
    overview::write(&page, &of(folder, results))?;
    Ok(page)
}

fn of(folder: &Path, results: Results) -> Overview {
    let part_note = results.part_note();
    let Results { mut runs, hunts, left_out, record, answers, gate, .. } = results;
    let mut parts = hunts::parts(folder, hunts, &record, &mut runs);
    let mut counts = Vec::from_iter((!parts.is_empty()).then(|| counted(parts.len() as u64, "hunts")));
    let findings: usize = parts.iter().map(|part| part.findings.len()).sum();
    if findings > 0 {
        counts[0] += &format!(" with {}", counted(findings as u64, "findings"));
    }
    if runs.iter().any(|run| !run.is_earlier) {
        let mut part = runs::part(folder, &runs);
        part.lists.push(("Not tested", gate.gap_lines()));
        let is_listed = |id: &str| {
            parts
                .iter()
                .flat_map(|hunt| hunt.earlier.iter().chain(&hunt.findings))
                .any(|listed| listed.id.as_deref() == Some(id))
        };
        let reviews = review::per_bug(&record.reviews(None));
        part.earlier =
            reviews.iter().filter(|review| !is_listed(&review.id)).map(hunts::entry_of_review).collect();
        counts.extend(part.result.iter().map(|(_, headline)| headline.clone()));
        parts.push(part);
    }
    if !answers.is_empty() {
        parts.push(runs::part_of_answers(folder, &answers));
    }
    let results = || parts.iter().filter_map(|part| part.result.as_ref());
    let mut exit = results().fold(Exit::AsExpected, |worst, (exit, _)| worst.worst(*exit));
    let mut headline = counts.join(", and ");
    if results().next().is_none() {
        (exit, headline) = (Exit::Inconclusive, "nothing here passes or fails".to_owned());
    }
    if let [only] = &mut parts[..]
        && let Some((_, own)) = only.result.take()
    {
        headline = own;
    }
    if !left_out.is_empty() {
        // Nobody knows what these would say.
        exit = exit.worst(Exit::Inconclusive);
        headline += &format!("; {} could not be read", counted(left_out.len() as u64, "results"));
    }
    let unproven =
        review::per_bug(&record.reviews(None)).iter().filter(|review| review.is_unproven()).count();
    if unproven > 0 {
        exit = exit.worst(Exit::Inconclusive);
        headline += &format!("; not proven fixed: {}", counted(unproven as u64, "findings"));
    }
    let whole = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    let title = format!("Results in {}", whole.file_name().unwrap_or(whole.as_os_str()).display());
    Overview {
        title,
        exit,
        headline,
        parts,
        notes: left_out.into_iter().chain(part_note).collect(),
        is_live: false,
    }
}
