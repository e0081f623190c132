//! The stored results below a folder.
//!
//! Invariant: a result that cannot be read hides no other one.

use std::path::{Path, PathBuf};
use std::{fs, io};

use answers::profile;
use hunt::earlier::Earlier;
use hunt::gate::Review;
use hunt::results::{self, Stored};
use judge::Judged;
use report::html::{self, overview};
use report::terminal;
use rundir::layout::{self, RunDir};
use util::exit::{Exit, Failure};
use util::files::named;

use runs::part::Part;
use runs::part::merge::{self, PartResult, Problem};

use super::replaced::{self, Origin};
use crate::cli::run::part_file::RunPart;

#[derive(Default)]
pub(in crate::cli) struct Results {
    pub(in crate::cli) runs: Vec<StoredRun>,
    pub(in crate::cli) hunts: Vec<Stored>,
    /// The results of `run --part`.
    run_parts: Vec<RunPart>,
    /// A sentence for each result that cannot be read. It does not hide the others.
    pub(in crate::cli) left_out: Vec<String>,
    /// Set if the folder holds exactly one of several parts of a `run`.
    only_part: Option<Part>,
}

pub(in crate::cli) struct StoredRun {
    /// Where it lies today.
    pub(in crate::cli) directory: PathBuf,
    pub(in crate::cli) judged: Judged,
    /// Whether a later run has taken its place.
    pub(in crate::cli) is_earlier: bool,
    /// `None` for a run of a hunt or a replay, and for one that does not say.
    pub(super) origin: Option<Origin>,
    /// What `run` has found out, if this is a run of a kept suite.
    review: Option<Review>,
}

/// What the runs of kept suites that still count say about their findings.
pub(in crate::cli) fn reviews(runs: &[StoredRun]) -> Vec<Earlier> {
    let current = runs.iter().filter(|run| !run.is_earlier).filter_map(|run| run.review.as_ref());
    current.flat_map(|review| review.findings.clone()).collect()
}

impl Results {
    /// Fails if there is no result.
    pub(in crate::cli) fn below(folder: &Path) -> Result<Self, Failure> {
        Self::within(folder, usize::MAX)
    }

    /// Like [`Self::below`], down to `depth` levels.
    pub(super) fn within(folder: &Path, depth: usize) -> Result<Self, Failure> {
        let mut results = Self::default();
        results.collect(folder, depth).map_err(Failure::usage)?;
        if results.runs.is_empty() && results.hunts.is_empty() && results.run_parts.is_empty() {
            if profile::file::path(folder, None).is_file() {
                return Err(Failure::usage(format!(
                    "{} holds a profile. To print it: raftcheck profile --show {}",
                    folder.display(),
                    util::shell::path(folder)
                )));
            }
            let damage: String = results.left_out.iter().map(|why| format!("\n{why}")).collect();
            return Err(Failure::usage(format!(
                "{} has no results. Name the --out folder of a run or a hunt{damage}",
                folder.display()
            )));
        }
        let is_one_part = results.run_parts.len() == 1;
        for problem in results.problems_of_parts() {
            // The folder of one job is not expected to hold the other parts.
            if is_one_part && matches!(problem, Problem::Missing(_)) {
                results.only_part = Some(results.run_parts[0].part());
            } else {
                results.left_out.push(problem.to_string());
            }
        }
        results.leave_episodes_to_their_hunts();
        let earlier = replaced::of(&results.runs);
        results.runs.iter_mut().zip(earlier).for_each(|(run, is_earlier)| run.is_earlier = is_earlier);
        results.close_fixed_findings();
        results.keep_newest_states();
        Ok(results)
    }

    /// A hunt keeps some runs that are no findings, such as a stall that did not come back. Its own result names and judges them.
    fn leave_episodes_to_their_hunts(&mut self) {
        for Stored { summary, .. } in &self.hunts {
            for kept in summary.undecided_runs.iter().chain(summary.logged_runs.values()) {
                let name = Path::new(kept).file_name();
                self.runs.retain(|run| run.origin.is_some() || run.directory.file_name() != name);
            }
        }
    }

    /// A finding that `run` has shown to be fixed no longer counts, and neither do its runs on the earlier store.
    fn close_fixed_findings(&mut self) {
        let current = self.runs.iter().filter(|run| !run.is_earlier);
        let reviews = current.filter_map(|run| Some((run.directory.clone(), run.review.clone()?)));
        let fixes: Vec<(PathBuf, Review)> = reviews.filter(|(_, review)| review.is_fixed()).collect();
        for (directory, fix) in &fixes {
            self.hunts.iter_mut().for_each(|hunt| fix.close(hunt));
            for run in &mut self.runs {
                let name = run.directory.file_name();
                let is_of_hunt = fix.fixed_runs.iter().any(|fixed| Path::new(fixed).file_name() == name);
                // The name of a run begins with its time.
                let is_of_earlier_gate = run.directory.parent() == directory.parent()
                    && name < directory.file_name()
                    && run.review.as_ref().is_some_and(|review| review.fingerprint != fix.fingerprint);
                run.is_earlier |= is_of_hunt || is_of_earlier_gate;
            }
        }
    }

    /// If a hunt and a gate disagree on whether a finding fails, the later one gives its state.
    fn keep_newest_states(&mut self) {
        let written = |file: &Path| fs::metadata(file).and_then(|file| file.modified()).ok();
        for hunt in self.hunts.iter_mut().filter(|hunt| !hunt.is_earlier()) {
            for run in self.runs.iter_mut().filter(|run| !run.is_earlier) {
                let Some(review) = &mut run.review else { continue };
                let is_same =
                    |one: &Earlier, other: &Earlier| one.id == other.id && one.found_in == other.found_in;
                if written(&hunt.file) > written(&run.directory.join("verdict.json")) {
                    review
                        .findings
                        .retain(|one| hunt.summary.earlier.iter().all(|newer| !is_same(one, newer)));
                    continue;
                }
                for old in &mut hunt.summary.earlier {
                    let mut failing = review.findings.iter().filter(|one| one.state().is_failing());
                    if let Some(newer) = failing.find(|newer| is_same(old, newer)) {
                        old.clone_from(newer);
                    }
                }
            }
        }
    }

    fn problems_of_parts(&self) -> Vec<Problem> {
        if self.run_parts.is_empty() { Vec::new() } else { merge::problems(&self.run_parts) }
    }

    /// Says that the runs are only one part, if they are.
    pub(in crate::cli) fn part_note(&self) -> Option<String> {
        let part = self.only_part?;
        Some(format!(
            "These runs are only part {part}. `raftcheck run --merge` gives the result of all parts."
        ))
    }

    pub(in crate::cli) fn warn(&self) {
        self.left_out.iter().for_each(|why| terminal::note(&format!("warning: {why}")));
    }

    fn collect(&mut self, dir: &Path, depth: usize) -> io::Result<()> {
        if dir.join(layout::PLAN).is_file() {
            match StoredRun::read(dir) {
                Ok(run) => self.runs.push(run),
                Err(_) if RunDir::open(dir).is_ok_and(|run| run.is_going_on()) => {
                    self.leave_out(dir, "this run is still going on");
                }
                Err(why) => self.leave_out(&dir.join("verdict.json"), &why.to_string()),
            }
            return Ok(());
        }
        // The runs of a profile expect no outcome, so they neither pass nor fail.
        if depth == 0 || dir.ends_with(profile::file::RUNS) {
            return Ok(());
        }
        let entries = fs::read_dir(dir).map_err(|error| named(dir, error))?;
        let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        paths.sort();
        for path in paths.iter().filter(|path| !path.is_symlink() && !is_copy_of_latest(path)) {
            let read = if path.is_dir() {
                self.collect(path, depth - 1).map_err(|error| error.to_string())
            } else if results::is_result(path) {
                Stored::read(path).map(|hunt| self.hunts.push(hunt))
            } else if RunPart::has_name(path) {
                RunPart::read(path).map(|part| self.run_parts.push(part)).map_err(|failure| failure.message)
            } else {
                Ok(())
            };
            read.unwrap_or_else(|why| self.leave_out(path, &why));
        }
        Ok(())
    }

    fn leave_out(&mut self, path: &Path, why: &str) {
        self.left_out.push(format!("{} is left out: {why}", path.display()));
    }
}

/// An archive that follows links has the newest run twice.
fn is_copy_of_latest(path: &Path) -> bool {
    let original = || {
        let judged = Judged::from_json(&fs::read(path.join("verdict.json")).ok()?).ok()?;
        Some(path.with_file_name(judged.directory.file_name()?))
    };
    path.ends_with(layout::LATEST) && original().is_some_and(|original| original != path && original.is_dir())
}

impl StoredRun {
    /// A command that needs the run directory gets the place where that lies now.
    fn read(dir: &Path) -> io::Result<Self> {
        let mut judged = Judged::from_json(&fs::read(dir.join("verdict.json"))?)?;
        // Older hunts named the suite file of the run directory without its folder.
        let is_old_episode =
            judged.suite == "hunt" && judged.reproduce.contains("raftcheck run suite.yaml --seed");
        let mut origin = None;
        if is_old_episode || judged.reproduce == layout::reproduce(&judged.directory) {
            judged.reproduce = layout::reproduce(dir);
        } else if let Ok(bytes) = fs::read(dir.join("env.json")) {
            origin = serde_json::from_slice(&bytes).ok();
        }
        Ok(Self { directory: dir.to_owned(), judged, is_earlier: false, origin, review: Review::read(dir) })
    }

    /// The run as the overview of this folder links to it.
    pub(super) fn link(&self, folder: &Path) -> overview::Run {
        let page = self.directory.join(html::FILE);
        let judged = &self.judged;
        let target = if page.is_file() { &page } else { &self.directory };
        let is_found =
            |check: &judge::Check| check.is_violated() && check.expected == judge::Expected::Violated;
        overview::Run {
            link: target.strip_prefix(folder).unwrap_or(target).to_owned(),
            seed: judged.seed,
            exit: judged.exit,
            headline: judged.headline.clone(),
            has_expected_violation: judged.exit == Exit::AsExpected && judged.checks.iter().any(is_found),
            is_earlier: self.is_earlier,
        }
    }
}
