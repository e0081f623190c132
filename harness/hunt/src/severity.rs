//! How bad a violation is. Hunts and overviews both rank by this.
//!
//! Invariant: the severity decides which check names a finding, so a change here can change the ids in users' files.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use judge::{Check, NODES_STAY_UP, RECOVERS};
use rundir::layout::RunDir;
use serde::{Deserialize, Serialize};
use suite::{EvidenceSource, Vocabulary};

/// The worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// A client has noticed it. Claims of a suite and the user's own test count as clients.
    WrongAnswer,
    ClusterDown,
    NodeDown,
    /// The nodes broke a rule of their protocol, and no client has noticed.
    BrokenRule,
}

impl Severity {
    /// The severity of a violated check of the run in this directory.
    pub fn of(check: &Check, run: &Path) -> Self {
        match check.name.as_str() {
            RECOVERS if has_cluster_recovered(run) => Severity::NodeDown,
            RECOVERS => Severity::ClusterDown,
            NODES_STAY_UP if has_majority_crashed(run) => Severity::ClusterDown,
            NODES_STAY_UP => Severity::NodeDown,
            name if judges_internal_events(name) => Severity::BrokenRule,
            _ => Severity::WrongAnswer,
        }
    }

    pub fn text(self) -> &'static str {
        match self {
            Severity::WrongAnswer => "A wrong answer or a lost write",
            Severity::ClusterDown => "The cluster stays down",
            Severity::NodeDown => "A node crashes, or cannot start",
            Severity::BrokenRule => "A rule is broken inside the store",
        }
    }
}

fn has_cluster_recovered(run: &Path) -> bool {
    RunDir::open(run).and_then(|dir| dir.record()).is_ok_and(|record| record.has_recovered())
}

/// False if the files of the run cannot be read.
fn has_majority_crashed(run: &Path) -> bool {
    let Ok(dir) = RunDir::open(run) else { return false };
    let (Ok(plan), Ok(record)) = (dir.plan(), dir.record()) else { return false };
    let crashed: BTreeSet<&String> = record.unexpected_exits().map(|exit| &exit.node).collect();
    2 * crashed.len() > usize::from(plan.suite.system.nodes)
}

/// Whether a check looks at traces, logs or the status of the nodes, and not at what clients saw.
fn judges_internal_events(check: &str) -> bool {
    static VOCABULARY: LazyLock<Vocabulary> = LazyLock::new(suite::vocabulary);
    let evidence = VOCABULARY.check(check).map(|entry| &entry.evidence);
    matches!(evidence, Some(EvidenceSource::Trace(_) | EvidenceSource::Reports(_)))
}

#[cfg(test)]
mod tests {
    use rundir::exits::{ExitBasis, ExitFacts, NodeExit};
    use rundir::plan::Plan;
    use rundir::{ExitRecord, RunRecord};

    use super::*;

    /// The severity of a check in a run of three nodes, of which these have crashed.
    fn severity(check: &str, crashed: &[&str]) -> Severity {
        let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register }\nduration: 1s\n";
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::vocabulary()).unwrap();
        let check = Check { name: check.to_owned(), ..judge::check_of_exit(&suite) };
        let exit = |node: &&str| ExitRecord {
            is_by_signal: None,
            node: (*node).to_owned(),
            at: 1,
            status: String::new(),
            last: String::new(),
            words: None,
            is_failed_start: false,
        };
        let crash = |record| NodeExit { record, basis: ExitBasis::Facts(ExitFacts::default()) };
        let record = RunRecord { exits: crashed.iter().map(exit).map(crash).collect(), ..RunRecord::empty() };
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        dir.write_plan(&Plan::draw(suite, "", &[], 1).unwrap()).unwrap();
        dir.write_record(&record).unwrap();
        Severity::of(&check, dir.path())
    }

    #[test]
    fn the_cluster_is_down_once_a_majority_has_crashed() {
        assert_eq!(severity(NODES_STAY_UP, &["n1", "n1"]), Severity::NodeDown);
        assert_eq!(severity(NODES_STAY_UP, &["n1", "n3"]), Severity::ClusterDown);
        assert_eq!(severity(RECOVERS, &[]), Severity::ClusterDown);
    }

    #[test]
    fn only_checks_of_internal_events_are_broken_rules() {
        for check in ["election-safety", "commit-advances", "never"] {
            assert_eq!(severity(check, &[]), Severity::BrokenRule, "{check}");
        }
        for check in ["linearizable", "live", judge::COMMAND] {
            assert_eq!(severity(check, &[]), Severity::WrongAnswer, "{check}");
        }
    }
}
