//! What has become of the findings of earlier hunts.
//!
//! Invariant: a finding stops counting only if the store has changed, its suite has run again, and it did not come back. On the
//! same store, a finding that does not recur may just be rare.

use std::collections::BTreeMap;
use std::path::Path;

use checker::history::visible;
use checker::verdict::counted;
use serde::{Deserialize, Serialize};

use super::finding::Finding;
use super::found::{self, KeptSuite};
use super::id::{self, covers};
use super::results::Stored;

/// A finding of an earlier hunt, as a later hunt has seen it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Earlier {
    pub id: String,
    /// The fingerprint of the store that it was found in, if that was recorded.
    pub found_in: Option<String>,
    pub outcome: Outcome,
    pub store: StoreChange,
    /// The runs of its suite.
    pub runs: SuiteRuns,
    /// How often the later hunt has found it.
    pub count: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    CameBack,
    /// It did not come back, and the store has changed.
    Gone,
    /// It did not come back, which proves nothing.
    NotSeen,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StoreChange {
    Changed,
    Unchanged,
    Unknown,
}

/// The runs of one suite that have a verdict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuiteRuns {
    pub passed: u64,
    pub failed: u64,
    /// The passed runs that never reached the crash point or the moment of the suite.
    pub unreached: u64,
}

/// What a hunt has seen so far.
pub(super) struct Evidence<'a> {
    pub(super) fingerprint: &'a str,
    /// All its findings, accepted or not.
    pub(super) findings: &'a [Finding],
    pub(super) kept: &'a [KeptSuite],
    /// By the file of a kept suite.
    pub(super) kept_runs: &'a BTreeMap<String, SuiteRuns>,
    /// The runs of a hunted suite that runs as it is.
    pub(super) own_runs: SuiteRuns,
}

impl Evidence<'_> {
    /// Reviews the findings of these earlier results, and the kept suites that none of them names.
    pub(super) fn review(&self, results: &[Stored]) -> Vec<Earlier> {
        let mut all: Vec<Earlier> = Vec::new();
        let mut reviewed_suites = Vec::new();
        for result in results {
            for finding in &result.summary.findings {
                let id = finding.id();
                let found_in = result.summary.fingerprint.clone();
                let suite = self.kept.iter().find(|kept| is_suite_of(kept, finding));
                reviewed_suites.extend(suite.map(|kept| &kept.file));
                if all.iter().any(|known| known.id == id && known.found_in == found_in) {
                    continue;
                }
                let runs = suite.map_or(self.own_runs, |kept| self.runs_of(kept));
                let count = self.findings.iter().filter(|new| is_same(finding, new)).count() as u64;
                all.push(self.outcome(id, found_in, runs, count));
            }
        }
        for kept in
            self.kept.iter().filter(|kept| !kept.is_accepted && !reviewed_suites.contains(&&kept.file))
        {
            let id = found::id_of(kept.file.as_ref());
            let is_its = |new: &&Finding| match &new.cause {
                Some(cause) if covers(&id, &cause.id) || covers(&id, &cause.old_id()) => true,
                _ => new.file.as_ref() == Some(&kept.file) && id::readable_part(&id).is_none(),
            };
            let count = self.findings.iter().filter(is_its).count() as u64;
            all.push(self.outcome(id.clone(), kept.found_in.clone(), self.runs_of(kept), count));
        }
        for one in &mut all {
            one.inherit(results);
        }
        all
    }

    fn runs_of(&self, kept: &KeptSuite) -> SuiteRuns {
        self.kept_runs.get(&kept.file).copied().unwrap_or_default()
    }

    fn outcome(&self, id: String, found_in: Option<String>, runs: SuiteRuns, count: u64) -> Earlier {
        let store = match &found_in {
            None => StoreChange::Unknown,
            Some(old) if old == self.fingerprint => StoreChange::Unchanged,
            Some(_) => StoreChange::Changed,
        };
        let outcome = if count > 0 {
            Outcome::CameBack
        } else if store == StoreChange::Changed && runs.passed > 0 && runs.failed == 0 {
            Outcome::Gone
        } else {
            Outcome::NotSeen
        };
        Earlier { id, found_in, outcome, store, runs, count }
    }
}

fn is_suite_of(kept: &KeptSuite, finding: &Finding) -> bool {
    let file = Path::new(&kept.file);
    let id = found::id_of(file);
    id == finding.id()
        || finding.cause.as_ref().is_some_and(|cause| cause.is_old_id_complete() && cause.old_id() == id)
        || finding.file.as_ref().is_some_and(|own| Path::new(own).file_name() == file.file_name())
}

fn is_same(old: &Finding, new: &Finding) -> bool {
    match (&old.cause, &new.cause) {
        (Some(old), Some(new)) => old.explains(new) || new.explains(old),
        _ => new.violated.iter().any(|(check, _)| old.violated.iter().any(|(own, _)| own == check)),
    }
}

impl Earlier {
    pub fn is_about(&self, finding: &Finding, result: &Stored) -> bool {
        self.id == finding.id() && self.found_in == result.summary.fingerprint
    }

    /// A hunt that did not run the suite keeps what the hunt before it has found out.
    fn inherit(&mut self, results: &[Stored]) {
        let is_untried = self.outcome == Outcome::NotSeen && self.runs == SuiteRuns::default();
        let mut before = results.iter().rev().flat_map(|result| &result.summary.earlier);
        if is_untried
            && self.store == StoreChange::Changed
            && let Some(last) = before.find(|one| one.id == self.id && one.found_in == self.found_in)
            && last.outcome == Outcome::Gone
        {
            *self = last.clone();
        }
    }

    /// What has become of it, with the evidence.
    pub fn sentence(&self) -> String {
        let SuiteRuns { passed, failed, unreached } = self.runs;
        let runs = counted(passed.saturating_add(failed), "runs");
        let mut text = match (self.outcome, self.store) {
            (Outcome::CameBack, _) => {
                let times = if self.count == 1 { "once".to_owned() } else { counted(self.count, "times") };
                return match failed {
                    0 => format!("It came back {times}."),
                    _ => format!("It came back {times}. Its suite failed in {failed} of {runs}."),
                };
            }
            _ if failed > 0 => {
                return format!(
                    "It was not seen, but its suite failed in another way in {failed} of {runs}."
                );
            }
            _ if passed == 0 => {
                return "It was not seen, but no run of its suite came to a verdict.".to_owned();
            }
            (_, StoreChange::Changed) => {
                format!("It did not come back in {runs} of its suite on the changed store.")
            }
            (_, StoreChange::Unchanged) => {
                format!(
                    "It did not come back in {runs} of its suite, but the store is unchanged, so it may only be rare."
                )
            }
            (_, StoreChange::Unknown) => {
                format!(
                    "It did not come back in {runs} of its suite. It is not known whether the store has changed."
                )
            }
        };
        if unreached > 0 {
            text += &format!(
                " The crash point or moment of the suite was not reached in {}, so a fix may have removed it.",
                counted(unreached, "runs")
            );
        }
        text
    }

    pub(super) fn line(&self) -> String {
        format!("{}: {}", visible(&self.id), self.sentence())
    }
}

/// Whether the newest hunts among `results` have shown that this finding of an earlier `result` is gone.
pub fn is_gone(finding: &Finding, result: &Stored, results: &[Stored]) -> bool {
    let newest =
        results.iter().filter(|one| !one.is_earlier() && one.summary.subject == result.summary.subject);
    let reviews = newest.flat_map(|one| &one.summary.earlier).filter(|one| one.is_about(finding, result));
    let outcomes: Vec<Outcome> = reviews.map(|one| one.outcome).collect();
    result.is_earlier() && outcomes.contains(&Outcome::Gone) && !outcomes.contains(&Outcome::CameBack)
}
