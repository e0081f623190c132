//! All observations that the files of a folder carry.
//!
//! Invariant: an observation counts once, however many files have a copy of it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rundir::layout::PLAN;

use super::gate::GateFile;
use super::observation::{FindingRef, Observation, Observed, run_name};
use super::review::Outcome;
use super::state::{self, is_same_store};
use super::{FindingState, Review, Source, Timestamp};
use crate::older_releases::observations;
use crate::results::{self, StoredResult};

/// A run lies in SUITE/CELL/RUN below its `--out` folder.
const RUN_DEPTH: usize = 3;
/// A result passes on the failures on this many other stores. A bug that stays open in CI adds one store with each build.
const FAILED_STORES_KEPT: usize = 20;

#[derive(Clone, Debug, Default)]
pub struct Record {
    /// By the subject and the id of their finding, in the order of their commands.
    findings: BTreeMap<(String, String), Vec<Observation>>,
}

impl Record {
    /// The record of an `--out` folder.
    pub fn read(out: &Path) -> Self {
        let mut runs = Vec::new();
        find_runs(out, RUN_DEPTH, &mut runs);
        Self::new(collect(&results::read_all(results::in_folder(out)), &runs))
    }

    /// The record of these results and run directories. The newest parts of one hunt count as one command.
    pub fn of(results: &[StoredResult], runs: &[PathBuf]) -> Self {
        let mut all = collect(results, runs);
        for one in &mut all {
            let is_its = |result: &&StoredResult| {
                result.time == one.command && result.summary.subject == one.finding.subject
            };
            if let Some(part) = results.iter().filter(|result| !result.is_earlier()).find(is_its) {
                let siblings = results.iter().filter(|other| part.is_sibling_of(other));
                one.command = siblings.map(|other| other.time).max().unwrap_or(part.time);
            }
        }
        Self::new(all)
    }

    pub(super) fn new(mut all: Vec<Observation>) -> Self {
        all.sort_by_key(|observation| (observation.command, observation.time));
        follow_renames(&mut all);
        let mut record = Self::default();
        for observation in all {
            record
                .findings
                .entry((observation.finding.subject.clone(), observation.finding.id.clone()))
                .or_default()
                .push(observation);
        }
        record
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Observation> {
        self.findings.values().flatten()
    }

    pub(super) fn about(&self, subject: &str, id: &str) -> Vec<&Observation> {
        self.findings.get(&(subject.to_owned(), id.to_owned())).into_iter().flatten().collect()
    }

    /// The time for a command that begins now. It follows all earlier ones, even if their machine's clock was ahead.
    pub(super) fn next_time(&self) -> Timestamp {
        self.all().map(|observation| observation.command.next()).fold(Timestamp::now(), Timestamp::max)
    }

    /// The states of the findings that a later command has known, of one subject or of all. The other findings are new.
    pub fn reviews(&self, subject: Option<&str>) -> Vec<Review> {
        let known = self.findings.iter().filter(|((own, _), all)| {
            subject.is_none_or(|subject| subject == own) && all.iter().any(Observation::is_of_retest)
        });
        known.flat_map(|(_, all)| state::reviews(&Vec::from_iter(all))).collect()
    }

    /// The file of the kept suite of the finding that the run of this name belongs to.
    pub fn suite_of(&self, run: &str) -> Option<&str> {
        let finding = self
            .findings
            .values()
            .find(|all| all.iter().any(|observation| observation.run.as_deref() == Some(run)))?;
        finding.iter().rev().find_map(|observation| observation.finding.suite.as_deref())
    }

    /// Whether the finding's failures on `store` no longer count, because the finding has since been
    /// accepted, or is gone on another build.
    pub(crate) fn is_closed(&self, subject: &str, id: &str, store: Option<&str>) -> bool {
        let reviews = state::reviews(&self.about(subject, id));
        let is_closed = |review: &Review| {
            let is_gone = review.outcome == Outcome::Gone && !is_same_store(review.tested.as_deref(), store);
            is_gone || review.state() == FindingState::Accepted
        };
        !reviews.is_empty() && reviews.iter().all(is_closed)
    }

    /// The runs among `runs` that no longer count, because all findings that they belong to are closed.
    pub fn closed_runs<'r>(&self, runs: &'r [PathBuf]) -> BTreeSet<&'r PathBuf> {
        let names: BTreeMap<String, &PathBuf> = runs.iter().map(|run| (run_name(run), run)).collect();
        let mut verdicts: BTreeMap<&PathBuf, bool> = BTreeMap::new();
        for observation in self.all() {
            if let Some(run) = observation.run.as_ref().and_then(|name| names.get(name)) {
                let FindingRef { subject, id, .. } = &observation.finding;
                *verdicts.entry(run).or_insert(true) &=
                    self.is_closed(subject, id, observation.store.as_deref());
            }
        }
        verdicts.into_iter().filter_map(|(run, is_closed)| is_closed.then_some(run)).collect()
    }

    /// What a file must carry about a finding, so that it gives the same state without the other files: all on this store, the last
    /// failure on each other store, and the last fix.
    pub(super) fn extract(&self, subject: &str, id: &str, store: &str) -> Vec<Observation> {
        let all = self.about(subject, id);
        let mut stores = BTreeSet::new();
        let mut is_needed = |observation: &Observation| {
            matches!(observation.result, Observed::Declared { .. })
                || is_same_store(observation.store.as_deref(), Some(store))
                || (observation.shows_bug()
                    && stores.len() < FAILED_STORES_KEPT
                    && stores.insert(observation.store.clone()))
        };
        // The newest come first here, so that the failure which is kept for a store is its last one.
        let mut extract: Vec<Observation> = all
            .iter()
            .rev()
            .filter(|observation| is_needed(observation))
            .map(|observation| (*observation).clone())
            .collect();
        extract.reverse();
        // The passes that showed the last fix may be on another store. A declaration then stands for them.
        for review in state::reviews(&all) {
            let is_its = |observation: &&&Observation| {
                observation.finding.suite == review.suite && Some(observation.command) == review.last_fix
            };
            if let Some(&proof) = all.iter().find(is_its)
                && !extract.contains(proof)
            {
                let result = Observed::Declared { state: FindingState::Fixed };
                extract.push(Observation { run: None, result, ..proof.clone() });
            }
        }
        extract
    }
}

fn find_runs(folder: &Path, depth: usize, runs: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            continue;
        }
        if entry.path().join(PLAN).is_file() {
            runs.push(entry.path());
        } else if depth > 1 {
            find_runs(&entry.path(), depth - 1, runs);
        }
    }
}

fn collect(results: &[StoredResult], runs: &[PathBuf]) -> Vec<Observation> {
    let mut all: Vec<Observation> = runs.iter().flat_map(|run| GateFile::observations(run)).collect();
    let of_older_hunts = observations::of_results(results, &all);
    all.extend(of_older_hunts);
    for result in results {
        all.extend(reports(result));
        all.extend(result.summary.observations.iter().cloned());
    }
    let reproduced: Vec<Observation> = runs.iter().flat_map(|run| reproductions(run, &all)).collect();
    all.extend(reproduced);
    let mut seen = BTreeSet::new();
    all.retain(|observation| seen.insert(serde_json::to_string(observation).unwrap_or_default()));
    all
}

/// The findings that a result lists.
fn reports(result: &StoredResult) -> impl Iterator<Item = Observation> {
    let summary = &result.summary;
    summary.all_findings().map(|finding| Observation {
        finding: FindingRef {
            subject: summary.subject.clone(),
            id: finding.id(),
            title: Some(finding.title()),
            suite: finding.file.clone(),
            rate: finding.rate,
            is_accepted: finding.reason.is_some(),
            ..FindingRef::default()
        },
        store: summary.fingerprint.clone(),
        command: result.time,
        time: result.time.after(Duration::try_from_secs_f64(finding.after_seconds).unwrap_or_default()),
        run: Some(run_name(finding.directory.as_ref())),
        result: Observed::Reported,
    })
}

/// A run of `shrink` or `replay` belongs to the findings of the run that it comes from.
fn reproductions(run: &Path, all: &[Observation]) -> Vec<Observation> {
    let Some(source) = Source::read(run).filter(|source| source.has_failed) else { return Vec::new() };
    let of_source = all.iter().filter(|observation| observation.run.as_ref() == Some(&source.run));
    let reproduction = |observation: &Observation| Observation {
        finding: observation.finding.clone(),
        store: Some(source.store.clone()),
        command: source.time,
        time: source.time,
        run: Some(run_name(run)),
        result: Observed::Reproduced,
    };
    of_source.map(reproduction).collect()
}

/// A suite goes by the name of its file until a hunt has given its failure an id. Its earlier observations then get that id.
fn follow_renames(all: &mut [Observation]) {
    // For each subject and suite, this has the newest command that retested it, and the ids that it used.
    let mut newest: BTreeMap<(String, String), (Timestamp, Vec<String>)> = BTreeMap::new();
    let suite_of = |observation: &Observation| {
        Some((observation.finding.subject.clone(), observation.finding.suite_name()?.to_owned()))
    };
    for observation in all.iter().filter(|observation| observation.is_of_retest()) {
        let Some(suite) = suite_of(observation) else { continue };
        let (command, ids) = newest.entry(suite).or_default();
        if *command != observation.command {
            *command = observation.command;
            ids.clear();
        }
        ids.push(observation.finding.id.clone());
    }
    for observation in all {
        let is_file_name = observation
            .finding
            .suite_name()
            .is_some_and(|name| crate::found::id_of(name.as_ref()) == observation.finding.id);
        if is_file_name
            && let Some((_, ids)) = suite_of(observation).and_then(|suite| newest.get(&suite))
            && !ids.contains(&observation.finding.id)
        {
            observation.finding.id.clone_from(&ids[0]);
        }
    }
}
