//! Finds the run that the id of a finding or the word `latest` stands for, for every command that takes a run directory.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use checker::history::visible;
use hunt::finding::Finding;
use hunt::results::{self, StoredResult};
use report::terminal;
use rundir::layout::{LATEST, PLAN};
use util::exit::Failure;
use util::{shell, suggest};

use super::overview::folder::Results;
use super::overview::hunts::is_accepted;

/// The usual `--out` folder.
pub(super) const OUT: &str = "raftcheck-runs";
/// An error names at most this many ids.
const IDS_SHOWN: usize = 5;

/// The run that a word of the command line stands for. A path stands for itself, and an id for the newest run of its finding.
pub(super) fn run_of(word: &Path, out: &Path) -> Result<PathBuf, Failure> {
    Ok(look_up(word, out)?.directory)
}

/// A run that was named by its path or by the id of a finding.
pub(super) struct NamedRun {
    pub(super) directory: PathBuf,
    /// The check that shows the finding. Its run may have violated others too, for another cause.
    pub(super) check: Option<String>,
    /// The title of the finding, if the run is the example of one.
    pub(super) title: Option<String>,
}

impl NamedRun {
    fn new(directory: &Path, finding: Option<&Finding>) -> Self {
        let check = finding.and_then(Finding::main_check).map(str::to_owned);
        Self { directory: directory.to_owned(), check, title: finding.map(Finding::title) }
    }
}

pub(super) fn look_up(word: &Path, out: &Path) -> Result<NamedRun, Failure> {
    if word.symlink_metadata().is_ok() || word.components().count() != 1 {
        return Ok(NamedRun::new(word, of_run(word).as_ref()));
    }
    if word == Path::new(LATEST) {
        let run = newest_violation(out)?;
        terminal::note(&format!("note: the newest run with a violation is {}", shell::near(&run)));
        return look_up(&run, out);
    }
    let id = hunt::id::as_typed(&word.to_string_lossy());
    let results = results::near(out);
    let findings: Vec<&Finding> = results.iter().rev().flat_map(findings_of).collect();
    let mut named: Vec<&Finding> = findings.iter().copied().filter(|finding| finding.id() == id).collect();
    if named.is_empty() {
        let had_id = |finding: &&Finding| {
            finding.former_ids.contains(&id)
                || finding.cause.as_ref().is_some_and(|cause| cause.old_ids().any(|old| old == id))
        };
        named = findings.iter().copied().filter(had_id).collect();
    }
    if named.is_empty() {
        // A running hunt shortens an id when it learns that fewer faults are enough.
        named = findings.iter().copied().filter(|finding| hunt::id::covers(&finding.id(), &id)).collect();
    }
    let ids: BTreeSet<String> = named.iter().map(|finding| finding.id()).collect();
    if ids.len() > 1 {
        return Err(Failure::usage(format!("several findings had the id `{id}`. Name {}", listed(&ids))));
    }
    // `run` leaves the runs of a kept suite in a folder that has the id as its name.
    let of_kept_suite = out.join(&id).join(LATEST);
    let mut runs = named.iter().map(|finding| finding.directory()).chain([of_kept_suite.as_path()]);
    if let Some(run) = runs.find(|run| run.join(PLAN).is_file()) {
        terminal::note(&format!("note: the run of this finding is {}", shell::near(run)));
        return Ok(NamedRun::new(run, named.first().copied()));
    }
    let shown = visible(&word.to_string_lossy()).into_owned();
    let known: BTreeSet<String> = findings.iter().map(|finding| finding.id()).collect();
    Err(Failure::usage(match named.first() {
        Some(finding) => format!(
            "{shown}: the run of this finding, {}, is not here any more. Run its kept suite, or hunt again",
            visible(&finding.directory)
        ),
        None if known.is_empty() => {
            format!("{shown}: No such file or directory, and {} has no finding with this id", out.display())
        }
        None => {
            format!("{shown}: No such file or directory, and no finding has this id. Name {}", listed(&known))
        }
    }))
}

/// The newest run below `out` with a violation. A run whose finding is accepted or closed is taken only if
/// there is no other, because the user wants to know what fails the gate.
fn newest_violation(out: &Path) -> Result<PathBuf, Failure> {
    let Results { runs, answers, hunts, .. } = Results::below(out).unwrap_or_default();
    let violated = runs.iter().chain(&answers).filter(|run| run.has_violation());
    // The name of a run begins with its time.
    let newest =
        violated.max_by_key(|run| (!run.is_earlier && !is_accepted(run, &hunts), run.directory.file_name()));
    newest.map(|run| run.directory.clone()).ok_or_else(|| {
        Failure::usage(format!(
            "{} has no run with a violation. Name a run directory, or another folder with --out",
            out.display()
        ))
    })
}

/// The finding whose example is this run. The results of a hunt lie two folders above its runs.
pub(super) fn of_run(run: &Path) -> Option<Finding> {
    let run = run.canonicalize().ok()?;
    let results = results::read_all(results::in_folder(run.parent()?.parent()?));
    let is_its_run = |finding: &&Finding| finding.directory().file_name() == run.file_name();
    results.iter().rev().flat_map(findings_of).find(is_its_run).cloned()
}

fn findings_of(result: &StoredResult) -> impl Iterator<Item = &Finding> {
    result.summary.all_findings()
}

fn listed(ids: &BTreeSet<String>) -> String {
    let first: Vec<&str> = ids.iter().take(IDS_SHOWN).map(String::as_str).collect();
    let more = if ids.len() > IDS_SHOWN { ", among others" } else { "" };
    format!("{}{more}", visible(&suggest::one_of(&first)))
}
