//! The harm of each check that is not in the checker's registry, and what the record of a run adds to it.

use std::collections::BTreeSet;

use checker::properties::names::COMMIT_ADVANCES;
use checker::properties::{self, Harm};
use rundir::RunRecord;
use suite::{AUDIT, Suite};

use crate::{COMMAND, Check, INVARIANTS, LOAD, NODES_STAY_UP, RECOVERS};

/// What a violation of the check with this name shows, if nothing more is known about the run.
pub fn harm_of(check: &str) -> Harm {
    match check {
        AUDIT => Harm::WrongReplica,
        RECOVERS => Harm::ClusterDown,
        NODES_STAY_UP => Harm::NodeDown,
        COMMIT_ADVANCES => Harm::StuckNode,
        "never" => Harm::LoggedError,
        "assertions" | INVARIANTS | LOAD => Harm::FailedAssertion,
        "live" => Harm::NoProgress,
        "stalls" | "degrades" | "behaviour" | COMMAND => Harm::UnmetExpectation,
        _ => properties::find(check).map_or(Harm::WrongAnswer, |kind| kind.shows),
    }
}

/// Stores its harm in each violated check. The record tells whether single nodes are down, or the whole cluster.
pub(crate) fn assign(checks: &mut [Check], suite: &Suite, record: Option<&RunRecord>) {
    for check in checks.iter_mut().filter(|check| check.is_violated()) {
        check.harm = Some(match (harm_of(&check.name), record) {
            (Harm::ClusterDown, Some(record)) if record.has_recovered() => Harm::NodeDown,
            (Harm::NodeDown, Some(record)) if has_majority_crashed(suite, record) => Harm::ClusterDown,
            (declared, _) => declared,
        });
    }
}

fn has_majority_crashed(suite: &Suite, record: &RunRecord) -> bool {
    let crashed: BTreeSet<&String> = record.unexpected_exits().map(|exit| &exit.node).collect();
    2 * crashed.len() > usize::from(suite.system.nodes)
}

#[cfg(test)]
mod tests {
    use checker::verdict::{Coverage, Verdict};
    use rundir::layout::RunDir;
    use rundir::plan::Plan;
    use serde_json::json;

    use super::*;
    use crate::{Expected, JudgeLimits, Judged};

    fn suite() -> Suite {
        let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register }\nduration: 1s\n";
        suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap()
    }

    fn violated(name: &str) -> Check {
        Check::new(name, Expected::Holds, crate::violated(String::new(), Vec::new()))
    }

    fn with_crashes(nodes: &[&str]) -> RunRecord {
        let exit =
            |node| json!({ "node": node, "at": 1, "status": "exit status: 1", "last": "", "facts": {} });
        let exits = serde_json::from_value(nodes.iter().map(exit).collect()).unwrap();
        RunRecord { exits, ..RunRecord::empty() }
    }

    #[test]
    fn the_record_tells_whether_a_node_or_the_cluster_is_down() {
        let recovered = || RunRecord { recovered_after: Some(1), ..RunRecord::empty() };
        for (name, record, harm) in [
            (NODES_STAY_UP, with_crashes(&["n1", "n1"]), Harm::NodeDown),
            (NODES_STAY_UP, with_crashes(&["n1", "n3"]), Harm::ClusterDown),
            (RECOVERS, RunRecord::empty(), Harm::ClusterDown),
            (RECOVERS, recovered(), Harm::NodeDown),
            ("stale-read", recovered(), Harm::StaleRead),
        ] {
            let mut checks = [violated(name)];
            assign(&mut checks, &suite(), Some(&record));
            assert_eq!(checks[0].harm(), harm, "{name}");
        }
    }

    #[test]
    fn only_a_violated_check_stores_its_harm() {
        let held = Check::new(AUDIT, Expected::Holds, Verdict::Holds(Coverage::default()));
        let mut checks = [violated("lost-commits"), held];
        assign(&mut checks, &suite(), None);
        let stored = checks.map(|check| serde_json::to_value(check).unwrap().get("harm").cloned());
        assert_eq!(stored, [Some(json!("lost-write")), None]);
    }

    #[test]
    fn a_check_of_another_release_has_a_harm() {
        let mut stored = serde_json::to_value(violated("stale-read")).unwrap();
        let harm =
            |stored: &serde_json::Value| serde_json::from_value::<Check>(stored.clone()).unwrap().harm();
        assert_eq!(harm(&stored), Harm::StaleRead);
        stored["harm"] = json!("harm-of-a-later-release");
        assert_eq!(harm(&stored), Harm::WrongAnswer);
    }

    #[test]
    fn a_verdict_without_harms_gets_them_from_the_files_of_its_run() {
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        dir.write_plan(&Plan::draw(suite(), "", &[], 1).unwrap()).unwrap();
        dir.write_record(&with_crashes(&["n1", "n3"])).unwrap();
        let judged = crate::look(&dir, &JudgeLimits::default()).unwrap().judged;
        Judged { checks: vec![violated(NODES_STAY_UP)], ..judged }.write(&dir).unwrap();
        assert_eq!(Judged::read(&dir).unwrap().checks[0].harm(), Harm::ClusterDown);
    }

    #[test]
    fn the_manual_has_each_check_in_the_row_of_its_harm() {
        let page = include_str!("../../../docs/reference/results.md");
        let of_suites = suite::registry().checks.into_iter().map(|check| check.entry.name);
        let others = [
            AUDIT,
            RECOVERS,
            NODES_STAY_UP,
            COMMAND,
            LOAD,
            INVARIANTS,
            "live",
            "stalls",
            "degrades",
            "behaviour",
        ];
        for name in of_suites.chain(others) {
            let harm = harm_of(name);
            let start = format!("| `{}` |", json!(harm).as_str().unwrap());
            let row = page.lines().find(|line| line.starts_with(&start)).expect(&start);
            let is_catch_all = matches!(harm, Harm::WrongAnswer | Harm::BrokenRule);
            assert!(is_catch_all || row.contains(&format!("`{name}`")), "{name}: {row}");
        }
    }
}
