//! What `raftcheck ask --store` offers and plans for a minimal store file.

use std::process::Command;

use serde_json::Value;

use crate::support::minimal_store::ask;
use crate::support::{Place, finish, raftcheck};

#[test]
fn a_minimal_file_can_be_asked_most_questions_and_the_others_name_their_key() {
    let place = Place::new();
    let done = finish(&mut ask(&place, &["--list", "--format", "json"])).exits(0);
    let document: Value = serde_json::from_str(&done.stdout).unwrap();
    let can_run = |question: &&Value| question["measured"]["rows"][0]["verdict"].is_null();
    assert!(document["questions"].as_array().unwrap().iter().filter(can_run).count() >= 25, "{done}");
    finish(&mut ask(&place, &["leader-transfer", "--lang", "en"]))
        .exits(4)
        .prints("not tested")
        .prints("Add `actions.transfer-leader` to the store file");
    assert!(!place.out().exists(), "nothing was run");
}

#[test]
fn a_rule_gets_the_general_answer_and_the_closest_question() {
    let place = Place::new();
    finish(&mut ask(&place, &["log-not-persisted", "--dry-run", "--lang", "en"]))
        .exits(0)
        .prints("a real store has no switch for it")
        .prints("A store that breaks this rule may fail this experiment")
        .prints("restart-all-recovers/");
    finish(&mut ask(&place, &["两台机器断电会怎样", "--dry-run"]))
        .exits(0)
        .prints("剩下的不到多数")
        .prints("将运行");
}

fn json(command: &mut Command, code: i32) -> Value {
    serde_json::from_str(&finish(command.arg("--json")).exits(code).stdout).unwrap()
}

#[test]
fn a_store_is_offered_the_whole_catalogue() {
    let place = Place::new();
    let query = "a question about snapshots";
    let candidates = |command: &mut Command| json(command, 64)["candidates"].take();
    assert_eq!(candidates(&mut ask(&place, &[query])), candidates(&mut raftcheck(&["ask", query])));
    finish(&mut ask(&place, &["--browse", "change", "service"])).exits(0).prints("prevote-mixed-upgrade");
    finish(&mut ask(&place, &["--list"])).exits(0).prints("endless-elections").prints("t-term");
    let general = json(&mut ask(&place, &["--list"]), 0)["general"].take();
    assert!(general.as_array().unwrap().iter().any(|question| question["id"] == "voted-for-lost"));
    assert!(!place.out().exists(), "nothing was run");
}

#[test]
fn a_store_gets_the_same_question_as_an_empty_folder() {
    let place = Place::new();
    for (query, id) in [
        ("what if the leader crashes", "unavailability-during-election"),
        ("leader 崩溃会怎样", "unavailability-during-election"),
        ("Can I add two servers to the cluster in one go?", "membership-direct-vs-joint"),
        ("Does a four node cluster survive more failures than a three node one?", "even-vs-odd-cost"),
        ("Is it safe to let followers answer reads from their local copy?", "follower-read"),
        ("can I lose acknowledged writes", "lost-writes"),
    ] {
        let arguments = [query, "--dry-run"];
        let mut commands = [ask(&place, &arguments), raftcheck(&["ask", query, "--dry-run"])];
        for command in &mut commands {
            assert_eq!(json(command, 0)["questions"][0]["id"], id, "{query}");
        }
    }
}

#[test]
fn an_experiment_that_hits_other_nodes_is_not_run() {
    let place = Place::new();
    finish(&mut ask(&place, &["all nodes have slow disks"]))
        .exits(0)
        .prints("another number of nodes than you ask about")
        .prints("Nothing was run on your store");
    assert!(!place.out().exists(), "nothing was run");
}

#[test]
fn a_store_without_a_leader_keeps_the_question_and_gets_an_experiment_without_one() {
    let place = Place::new();
    let client =
        r#"{ port: 80, read: { get: "/{key}", missing: 404 }, write: { put: "/{key}", body: "{value}" } }"#;
    let store =
        place.write("ring.yaml", format!("name: ring\nstart: ./ring {{address}}\nclient: {client}\n"));
    let mut command = raftcheck(&["ask", "can a partition cause stale reads", "--dry-run", "--store"]);
    let question = json(command.arg(store), 0)["questions"][0].take();
    assert_eq!(question["id"], "read-local-deposed-leader");
    assert_eq!(question["measured"]["rows"][0]["question"], "read-lagging-follower");
}

#[test]
fn a_question_that_cannot_be_measured_gets_its_own_general_answer() {
    let place = Place::new();
    finish(&mut ask(&place, &["must votedFor be persisted?", "--dry-run"]))
        .exits(0)
        .prints("raftcheck ask voted-for-lost")
        .prints("The general answer:")
        .prints("raftcheck run rules --cell vote --store ");
    finish(&mut ask(&place, &["leader-transfer", "--lang", "en"]))
        .exits(4)
        .prints("cannot be measured on this store. The general answer");
}

#[test]
fn a_symptom_gets_its_causes_with_commands_for_the_store() {
    let place = Place::new();
    let query = "why does my cluster keep electing new leaders when nothing has crashed";
    let answer = json(&mut ask(&place, &[query]), 0)["questions"][0].take();
    assert_eq!(answer["id"], "unstable-leader");
    assert_eq!(answer["causes"][0]["question"], "election-timeout-choice");
    let command = answer["causes"][0]["command"].as_str().unwrap();
    assert!(command.starts_with("raftcheck run race --store ") && command.contains("minimal.yaml --set "));
    finish(&mut ask(&place, &[query])).exits(0).prints("likely causes").prints(command);
    assert!(!place.out().exists(), "nothing was run");
}

#[test]
fn a_question_on_linearizability_plans_runs_and_names_the_hunt() {
    let place = Place::new();
    finish(&mut ask(&place, &["is my store linearizable", "--dry-run"]))
        .exits(0)
        .prints("read-lagging-follower/follower")
        .prints("restart-all-recovers/all")
        .prints("raftcheck hunt ");
}

#[test]
fn a_store_file_in_the_question_is_the_store() {
    let place = Place::new();
    // This also writes minimal.yaml.
    finish(&mut ask(&place, &["--list"])).exits(0);
    place.write("other.yml", "colour: blue\n");
    let plan =
        |words: &[&str]| finish(raftcheck(&["ask", "--dry-run"]).args(words).current_dir(place.path()));
    let question = "what if all nodes lose power";
    let wanted = plan(&["--store", "minimal.yaml", question]).exits(0).stdout;
    assert_eq!(plan(&["minimal.yaml", question]).exits(0).stdout, wanted);
    assert_eq!(plan(&[question, "minimal.yaml"]).exits(0).stdout, wanted);
    plan(&["missing.yaml", question]).exits(64).complains("does not exist").complains("--store");
    plan(&["other.yml", question]).exits(64).complains("is not a valid store file").complains("--store");
    plan(&["minimal.yaml", question, "--store", "etcd-gateway"]).exits(64).complains("several stores");
    plan(&["majority-down.yaml"]).exits(0).prints("raftcheck ask majority-down\n");
}
