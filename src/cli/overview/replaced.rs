//! Which runs of a folder a later run has replaced.
//!
//! Invariant: a violation counts until its suite has had a verdict with the same options on a changed store, or has shown it again with
//! the same seed. A seed does not fix the timing, so no lucky run hides a violation.

use std::collections::HashMap;
use std::path::Path;

use hunt::lifecycle::Source;
use judge::Judged;
use runs::StoreMatch;
use serde::Deserialize;
use util::exit::Exit;

use super::folder::StoredRun;

/// When a run was started, and on which store. It comes from `env.json`.
#[derive(Deserialize)]
pub(super) struct Environment {
    started: String,
    /// An identifier of the invocation that started the run, which all runs of that invocation share. Older
    /// releases recorded only the arguments.
    #[serde(default)]
    invocation: Option<String>,
    arguments: Vec<String>,
    /// The version that the store has reported.
    #[serde(default)]
    system: String,
    /// Runs of 0.1.1 and earlier have none.
    #[serde(default)]
    fingerprint: Option<String>,
}

/// The suite and the options of a run, without its seed. It comes from `plan.json`.
#[derive(PartialEq, Eq, Hash, Deserialize)]
pub(super) struct Request {
    command: String,
    overrides: Vec<String>,
}

impl Environment {
    /// Whether the two runs are known to have tested different stores.
    fn has_other_store(&self, other: &Self) -> bool {
        let both = self.fingerprint.as_ref().zip(other.fingerprint.as_ref());
        self.system != other.system
            || both.is_some_and(|(own, other)| StoreMatch::of(own, other) == StoreMatch::Different)
    }

    /// Whether the settings of the two runs have had different values from the environment.
    fn has_other_variables(&self, other: &Self) -> bool {
        let both = self.fingerprint.as_ref().zip(other.fingerprint.as_ref());
        both.is_some_and(|(own, other)| StoreMatch::has_other_variables(own, other))
    }
}

#[derive(Clone, Copy)]
struct Run<'a> {
    judged: &'a Judged,
    environment: &'a Environment,
}

impl<'a> Run<'a> {
    fn new(run: &'a StoredRun) -> Option<Self> {
        Some(Self { judged: &run.judged, environment: run.environment.as_ref()? })
    }

    fn has_verdict(self) -> bool {
        matches!(self.judged.exit, Exit::AsExpected | Exit::Differs | Exit::Thresholds)
    }

    fn has_violation(self) -> bool {
        self.judged.checks.iter().any(judge::Check::is_violated)
    }

    fn later<'s>(self, series: &'s [Run<'s>]) -> impl Iterator<Item = &'s Run<'s>> + Clone + use<'a, 's> {
        series
            .iter()
            .filter(move |run| run.has_verdict() && run.environment.started > self.environment.started)
            .filter(move |run| !run.environment.has_other_variables(self.environment))
    }

    fn has_outdated_store(self, series: &[Run<'_>]) -> bool {
        let newest = self.later(series).max_by_key(|run| &run.environment.started);
        newest.is_some_and(|run| run.environment.has_other_store(self.environment))
    }

    /// `series` are the runs with the same request.
    fn is_replaced(self, series: &[Run<'_>]) -> bool {
        let is_failure = self.judged.exit == Exit::Differs && self.has_violation();
        if self
            .later(series)
            .any(|run| run.judged.seed == self.judged.seed && (!is_failure || run.has_violation()))
        {
            return true;
        }
        if self.has_verdict() {
            return self.has_outdated_store(series);
        }
        // The runs of one `--runs 20` do not replace one another. Their seeds are consecutive, which tells them apart in older folders.
        let is_repetition = |run: &&Run<'_>| run.environment.arguments == self.environment.arguments;
        let count = series.iter().filter(is_repetition).count() as u64;
        self.later(series).filter(is_repetition).any(|run| {
            match (&run.environment.invocation, &self.environment.invocation) {
                (None, None) => run.judged.seed.abs_diff(self.judged.seed) >= count,
                (later, own) => later != own,
            }
        })
    }
}

/// The runs that still count as failures, although the newest command has tested another store.
pub(in crate::cli) fn failures_of_other_stores(runs: &[StoredRun]) -> impl Iterator<Item = &StoredRun> {
    let newest = runs.iter().filter_map(|run| run.environment.as_ref()).max_by_key(|of_run| &of_run.started);
    runs.iter().filter(|run| !run.is_earlier && run.judged.exit == Exit::Differs).filter(move |run| {
        let both = run.environment.as_ref().zip(newest);
        both.is_some_and(|(own, newest)| own.invocation != newest.invocation && own.has_other_store(newest))
    })
}

/// For each run, whether a later one in the same folder has replaced it. A run of `shrink` or `replay` is replaced as its source is.
pub(super) fn of(runs: &[StoredRun]) -> Vec<bool> {
    fn key(run: &StoredRun) -> Option<(Option<&Path>, &Request)> {
        Some((run.directory.parent(), run.request.as_ref()?))
    }
    let mut all: HashMap<_, Vec<Run<'_>>> = HashMap::new();
    for (key, run) in runs.iter().filter_map(|run| key(run).zip(Run::new(run))) {
        all.entry(key).or_default().push(run);
    }
    let is_replaced = |stored: &StoredRun| {
        let Some(run) = Run::new(stored) else { return false };
        let source = Source::read(&stored.directory)
            .and_then(|source| runs.iter().find(|run| source.is(&run.directory)));
        key(stored).and_then(|key| all.get(&key)).is_some_and(|series| run.is_replaced(series))
            || source
                .and_then(|source| all.get(&key(source)?))
                .is_some_and(|series| run.has_outdated_store(series))
    };
    runs.iter().map(is_replaced).collect()
}
