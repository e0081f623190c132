//! What `raftcheck ask --store` offers and plans for a minimal store file.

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
        .prints("The closest question that can be measured")
        .prints("restart-all-recovers/");
    finish(&mut ask(&place, &["两台机器断电会怎样", "--dry-run"]))
        .exits(0)
        .prints("剩下的不到多数")
        .prints("将运行");
}

#[test]
fn only_what_the_store_can_run_is_offered() {
    let place = Place::new();
    let json = |arguments: &[&str], code| -> Value {
        serde_json::from_str(&finish(&mut ask(&place, arguments)).exits(code).stdout).unwrap()
    };
    let listed = json(&["--list", "--json"], 0);
    let can_run = |id: &Value| {
        let question = listed["questions"].as_array().unwrap().iter().find(|question| question["id"] == *id);
        question.is_some_and(|question| question["measured"]["rows"][0]["verdict"].is_null())
    };
    let unclear = json(&["the leader restarts with an empty disk", "--json"], 64);
    let candidates = unclear["candidates"].as_array().unwrap();
    assert!(candidates.len() == 5 && candidates.iter().all(|question| can_run(&question["id"])), "{unclear}");
    finish(&mut ask(&place, &["the leader restarts with an empty disk"]))
        .exits(64)
        .prints("You ask about the leader");
    let menu =
        finish(&mut ask(&place, &["--browse", "change", "service"])).exits(0).prints("rolling-restart");
    assert!(!menu.stdout.contains("add-empty-server") && !menu.stdout.contains("prevote"), "{menu}");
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
