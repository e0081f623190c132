//! Which rows fit which stores.

use std::collections::BTreeSet;
use std::path::Path;

use suite::{Case, FitError, Fitted, NotTested, Registry, Source, Target, read_store, registry, with_store};

use super::*;

const STORE: &str = "store.yaml";
const LEADER: &str = "leader: { get: /status, has: leader }\n";

const REGISTERS: &str = r#"
name: registers
start: ./kv {name} {members} {data}
client:
  port: 8000
  read:  { get: "/kv/{key}", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
"#;

const LEADERLESS_SETS: &str = r#"
name: sets
start: ./sets {name} {members}
converges: 1s
keeps: nothing
client:
  port: 8000
  add:     { put: "/{key}/{value}" }
  members: { get: "/{key}" }
"#;

/// The usual words, and the store of this file as [`STORE`].
fn with(store_file: &str) -> Registry {
    let store = read_store(STORE, store_file.as_bytes(), Path::new("/here"));
    with_store(registry(), STORE, store.unwrap_or_else(|problems| panic!("{problems}")))
}

fn fit(row: &Row, case: Case, target: &Target, registry: &Registry) -> Result<Fitted, FitError> {
    let source = Source::read(&row.question, row.text.as_bytes()).unwrap();
    suite::fit(&source, Some(&row.situation.cell), &Target { case, ..target.clone() }, registry)
}

/// Fits a row to the store of registers with these further keys.
fn fit_with(id: &str, keys: &str) -> Result<Fitted, FitError> {
    let row = rows().unwrap().into_iter().find(|row| row.id() == id).unwrap();
    fit(&row, Case::Worst, &Target::store(STORE), &with(&format!("{REGISTERS}{keys}")))
}

/// How many questions have a row that fits. No row may have a mistake.
fn fitting(target: Target, registry: &Registry) -> usize {
    let mut questions = BTreeSet::new();
    for row in rows().unwrap() {
        let ordinary = row.situation.worst_case.as_ref().map(|_| Case::Ordinary);
        for case in ordinary.into_iter().chain([Case::Worst]) {
            match fit(&row, case, &target, registry) {
                Ok(_) => drop(questions.insert(row.question.clone())),
                Err(FitError::Invalid(problems)) => panic!("{target:?}: {problems}"),
                Err(_) => {}
            }
        }
    }
    questions.len()
}

#[test]
fn most_scenarios_fit_a_minimal_store() {
    assert!(fitting(Target::store(STORE), &with(&format!("{REGISTERS}{LEADER}"))) >= 35);
}

#[test]
#[ignore = "slow: fits every scenario to nine stores"]
fn most_scenarios_fit_any_store() {
    let usual = registry();
    // The first start of the bundled node has a command of its own, so it is not crashed. Its members are given by address,
    // and it cannot renew a lease. It has no transactions for the two scenarios on isolation, no old version and no backup.
    assert_eq!(fitting(Target::default(), &usual), FILES.len() - 7);
    assert!(fitting(Target::store("etcd-gateway"), &usual) >= 45);
    for store in ["zookeeper", "nats", "redis-sentinel", "valkey-cluster", "patroni"] {
        assert!(fitting(Target::store(store), &usual) >= 35, "{store}");
    }
    assert!(fitting(Target::store(STORE), &with(LEADERLESS_SETS)) >= 15);
    let single = Target { nodes: Some(1), ..Target::store(STORE) };
    assert!(fitting(single, &with(&format!("{REGISTERS}{LEADER}"))) >= 15);
}

#[test]
fn a_row_with_alternatives_needs_one_of_them() {
    let lack = |action: &str| {
        let keys = format!(
            "actions: {{ backup: {{ post: /b }}, restore: {{ post: /r }}, {action}: {{ post: /a }} }}\n"
        );
        fit_with("restore-own-backup/slow-copy", &keys).err()
    };
    let missing = FitError::from(NotTested::missing_keys(&["actions.take-snapshot"]));
    assert_eq!(["checkpoint", "take-snapshot", "compact"].map(lack), [None, None, Some(missing)]);
}

#[test]
fn a_row_assumes_a_leader_only_if_the_store_may_have_one_and_does_not_report_it() {
    for (id, keys, assumes_leader) in [
        ("crash-loop/leader", "", true),
        ("crash-loop/follower", "", false),
        ("crash-loop/leader", "nodes: 1\n", false),
        ("crash-loop/leader", "converges: 1s\n", false),
        ("crash-loop/leader", LEADER, false),
    ] {
        let script = fit_with(id, keys).unwrap().suite.script.unwrap();
        assert_eq!(script.assumes_leader, assumes_leader, "{id} with {keys}");
    }
}
