//! The stored results below a folder.
//!
//! Invariant: a result that cannot be read hides no other one.

use std::path::{Path, PathBuf};
use std::{fs, io};

use answers::profile;
use hunt::lifecycle::Source;
use hunt::lifecycle::record::Record;
use hunt::results::{self, StoredResult};
use judge::Judged;
use report::gate::GateReport;
use report::html::{self, overview};
use report::kept::KeptTally;
use report::terminal;
use rundir::layout::{self, RunDir};
use rundir::plan::Demands;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use util::exit::{Exit, Failure};
use util::files::named;

use runs::part::Part;
use runs::part::merge::{self, PartResult, Problem};

use super::replaced::{self, Environment, Request};
use crate::cli::run::gaps;
use crate::cli::run::part_file::RunPart;
use crate::cli::run::regressions::{TALLY_FILE, read_tally};

#[derive(Default)]
pub(in crate::cli) struct Results {
    pub(in crate::cli) runs: Vec<StoredRun>,
    pub(in crate::cli) hunts: Vec<StoredResult>,
    /// The observations of findings that the folder's runs and hunts carry.
    pub(in crate::cli) record: Record,
    /// The runs of `ask`. Any outcome answers a question, so they neither pass nor fail.
    pub(in crate::cli) answers: Vec<StoredRun>,
    /// The kept suites that the last `run` and its parts have run or left out.
    pub(in crate::cli) kept_suites: KeptTally,
    /// What they have not tested.
    pub(in crate::cli) gate: GateReport,
    /// The results of `run --part`.
    run_parts: Vec<RunPart>,
    /// A sentence for each result that cannot be read. It does not hide the others.
    pub(in crate::cli) left_out: Vec<String>,
    /// Set if the folder holds exactly one of several parts of a `run`.
    only_part: Option<Part>,
}

pub(in crate::cli) struct StoredRun {
    /// The present path of the run directory, which may have moved since the run.
    pub(in crate::cli) directory: PathBuf,
    pub(in crate::cli) judged: Judged,
    /// Whether a later run has taken its place, or its finding is closed.
    pub(in crate::cli) is_earlier: bool,
    pub(super) environment: Option<Environment>,
    /// `None` for a run of a hunt or a replay, and for one that does not say.
    pub(super) request: Option<Request>,
    is_question: bool,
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
        for part in &results.run_parts {
            results.kept_suites.add(&part.kept_suites);
            results.gate.add(&part.gate);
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
        results.answers = results.runs.extract_if(.., |run| run.is_question).collect();
        let earlier = replaced::of(&results.runs);
        results.runs.iter_mut().zip(earlier).for_each(|(run, is_earlier)| run.is_earlier = is_earlier);
        results.close_runs_of_findings();
        // Gaps alone are no pass, so they then keep their verdicts.
        if results.runs.iter().any(|run| !run.judged.is_gap && !run.is_earlier) {
            results.runs.retain(|run| !run.judged.is_gap);
        }
        Ok(results)
    }

    /// A hunt keeps some runs that are no findings, such as a stall that did not come back. Its own result names and judges them.
    fn leave_episodes_to_their_hunts(&mut self) {
        // A hunt that could not run names none of its episodes.
        let is_undecided_episode = |run: &StoredRun| {
            let has_verdict = matches!(run.judged.exit, Exit::AsExpected | Exit::Differs | Exit::Thresholds);
            !has_verdict && run.request.is_none() && Source::read(&run.directory).is_none()
        };
        if self.hunts.iter().any(|hunt| hunt.summary.error.is_some()) {
            self.runs.retain(|run| !is_undecided_episode(run));
        }
        for StoredResult { summary, .. } in &self.hunts {
            for kept in summary.runs_without_finding() {
                let name = Path::new(kept).file_name();
                self.runs.retain(|run| run.request.is_some() || run.directory.file_name() != name);
            }
        }
    }

    fn close_runs_of_findings(&mut self) {
        results::infer_times(&mut self.hunts);
        let directories: Vec<PathBuf> = self.runs.iter().map(|run| run.directory.clone()).collect();
        self.record = Record::of(&self.hunts, &directories);
        let closed = self.record.closed_runs(&directories);
        self.runs.iter_mut().for_each(|run| run.is_earlier |= closed.contains(&run.directory));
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
                StoredResult::read(path).map(|hunt| self.hunts.push(hunt))
            } else if RunPart::has_name(path) {
                RunPart::read(path).map(|part| self.run_parts.push(part)).map_err(|failure| failure.message)
            } else if path.ends_with(gaps::FILE) {
                self.gate.add(&gaps::read(path));
                Ok(())
            } else if path.ends_with(TALLY_FILE) {
                self.kept_suites.add(&read_tally(path));
                Ok(())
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
    let original = || Some(path.with_file_name(Judged::read_in(path).ok()?.directory.file_name()?));
    path.ends_with(layout::LATEST) && original().is_some_and(|original| original != path && original.is_dir())
}

fn read_json<T: DeserializeOwned>(file: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(file).ok()?).ok()
}

impl StoredRun {
    /// Reads a stored run. If the command that reproduces it names the run directory, that path becomes
    /// `dir`.
    fn read(dir: &Path) -> io::Result<Self> {
        let mut judged = Judged::read_in(dir)?;
        let has_command = judged.reproduce != layout::reproduce(&judged.directory);
        if !has_command {
            judged.reproduce = layout::reproduce(dir);
        }
        /// The part of a plan that an overview needs. The whole plan of another release may not be readable.
        #[derive(Deserialize)]
        struct PlanHead {
            #[serde(flatten)]
            request: Request,
            #[serde(default)]
            demands: Demands,
        }
        let plan: Option<PlanHead> = read_json(&dir.join(layout::PLAN));
        Ok(Self {
            directory: dir.to_owned(),
            judged,
            is_earlier: false,
            environment: read_json(&dir.join("env.json")),
            is_question: plan.as_ref().is_some_and(|plan| plan.demands.is_question),
            request: plan.filter(|_| has_command).map(|plan| plan.request),
        })
    }

    pub(in crate::cli) fn has_violation(&self) -> bool {
        self.judged.checks.iter().any(judge::Check::is_violated)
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
