//! Which runs of a folder a later run has replaced.
//!
//! Invariant: a run with a verdict counts until its own seed has run again, or the same command has tested a changed store. So a
//! lucky seed never hides a violation.

use std::collections::HashMap;
use std::path::Path;

use judge::Judged;
use util::exit::Exit;

use super::folder::StoredRun;

/// When and by which command a run was started, and on which store. It comes from `env.json`.
#[derive(serde::Deserialize)]
pub(super) struct Origin {
    started: String,
    arguments: Vec<String>,
    /// The version that the store has reported.
    #[serde(default)]
    system: String,
    /// Runs of 0.1.1 and earlier have none.
    #[serde(default)]
    fingerprint: Option<String>,
}

impl Origin {
    /// The arguments, with `--name=value` as two words.
    fn words(&self) -> Vec<&str> {
        self.arguments.iter().flat_map(|argument| argument.splitn(2, '=')).collect()
    }

    /// How many seeds in a row one use of the command runs.
    fn seeds(&self) -> u64 {
        let words = self.words();
        let option = words.windows(2).find(|pair| matches!(pair[0], "--runs" | "--repeat"));
        option.map_or(1, |pair| pair[1].parse().unwrap_or(u64::MAX))
    }

    fn command_without_seed(&self) -> Vec<&str> {
        let mut words = self.words();
        if let Some(at) = words.iter().position(|word| *word == "--seed") {
            words.drain(at..words.len().min(at + 2));
        }
        words
    }

    /// Whether the two runs are known to have tested different stores.
    fn has_other_store(&self, other: &Origin) -> bool {
        match (&self.fingerprint, &other.fingerprint) {
            (Some(own), Some(others)) if own != others => true,
            _ => self.system != other.system,
        }
    }
}

#[derive(Clone, Copy)]
struct Run<'a> {
    judged: &'a Judged,
    origin: &'a Origin,
}

impl<'a> Run<'a> {
    fn of(run: &'a StoredRun) -> Option<Self> {
        Some(Self { judged: &run.judged, origin: run.origin.as_ref()? })
    }

    fn has_verdict(self) -> bool {
        matches!(self.judged.exit, Exit::AsExpected | Exit::Differs | Exit::Thresholds)
    }

    /// `beside` are the runs of the same suite that have a verdict.
    fn is_replaced(self, beside: &[Run<'_>]) -> bool {
        let later = || beside.iter().filter(|run| run.origin.started > self.origin.started);
        if later().any(|run| run.judged.reproduce == self.judged.reproduce) {
            return true;
        }
        if self.has_verdict() {
            let command = self.origin.command_without_seed();
            let repetitions = later().filter(|run| run.origin.command_without_seed() == command);
            let newest = repetitions.max_by_key(|run| &run.origin.started);
            return newest.is_some_and(|run| run.origin.has_other_store(self.origin));
        }
        // The runs of one `--runs 20` do not replace one another.
        let seeds = self.origin.seeds();
        later().any(|run| {
            run.origin.arguments == self.origin.arguments
                && run.judged.seed.abs_diff(self.judged.seed) >= seeds
        })
    }
}

/// For each run, whether a later one in the same folder has replaced it.
pub(super) fn of(runs: &[StoredRun]) -> Vec<bool> {
    let mut with_verdict: HashMap<Option<&Path>, Vec<Run<'_>>> = HashMap::new();
    for stored in runs {
        if let Some(run) = Run::of(stored).filter(|run| run.has_verdict()) {
            with_verdict.entry(stored.directory.parent()).or_default().push(run);
        }
    }
    let is_replaced =
        |stored: &StoredRun| match (Run::of(stored), with_verdict.get(&stored.directory.parent())) {
            (Some(run), Some(beside)) => run.is_replaced(beside),
            _ => false,
        };
    runs.iter().map(is_replaced).collect()
}
