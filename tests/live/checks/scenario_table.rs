//! Runs the table of `scenario_rows.rs`. Each test has the id of its row in its name.
//!
//! Invariant: each result is the answer of the real command, and its exit code must agree with its verdict.

use serde_json::Value;
use testkit::Case;

use super::REGISTER;
use super::scenario_rows::{self, Outcome, Store, Twins};
use crate::support::twin::twin;
use crate::support::{Done, Place, raftcheck};

/// This row is no race, needs no FUSE, and does not depend on a limit for outages.
const SAMPLE: &str = "minority-leader-writes/leader";
/// A busy host must not make a correct store stall. The weak twins get the default limit.
const GENEROUS_LIMIT: &str = "60s";

#[cases]
fn sample() -> Vec<Case> {
    let table = scenario_rows::all();
    table.iter().filter(|twins| twins.row == SAMPLE).flat_map(|twins| cases_of("", twins)).collect()
}

/// The names begin with `third_0`, `third_1` or `third_2`, so that a filter can select a third of the rows.
#[cases]
#[ignore = "slow: the whole table takes 40 minutes"]
fn every_row() -> Vec<Case> {
    let table = scenario_rows::all();
    table
        .iter()
        .enumerate()
        .flat_map(|(number, twins)| cases_of(&format!("third_{}::", number % 3), twins))
        .collect()
}

fn cases_of(prefix: &str, &Twins { row, correct, weak }: &Twins) -> [Case; 2] {
    [("correct", correct), ("weak", weak)].map(|(column, (store, expected))| {
        Case::new(format!("{prefix}{row}::{column}"), move || {
            let done = ask(row, store, expected);
            assert_eq!(outcome(&done), Some(expected), "{store:?}: {done}");
        })
    })
}

#[test]
#[ignore = "slow: four rows take some minutes"]
fn an_answer_says_what_was_done_and_what_was_asked() {
    let row = |row, bugs| {
        let done = ask(row, Store { habits: "failover", bugs }, Outcome::Stalls);
        let mut document: Value = serde_json::from_str(&done.stdout).unwrap_or_else(|_| panic!("{done}"));
        document["questions"][0]["measured"]["rows"][0].take()
    };
    let says = |answer: &Value, text: &str| assert!(answer["text"].to_string().contains(text), "{answer}");
    says(&row("amnesia-one-of-three/follower", "none"), "wipe (n");
    says(&row("leader-disk-dead/hangs", "never-syncs"), "without a sync");
    says(&row("disk-full-leader/leader", "hangs-until-restart"), "one restart fixed that");
    let numbers = &row("first-start-crash/one", "half-made")["numbers"];
    assert!(numbers["recovery"] == "node-stays-down" && numbers["calls"] != 0, "{numbers}");
}

#[test]
#[ignore = "slow: the row has a failover and a control run"]
fn a_lost_commit_is_not_also_listed_as_the_cycles_that_follow_from_it() {
    let store = Store { habits: "failover+async", bugs: "none" };
    let done = ask("isolation-in-failover/default", store, Outcome::Unsafe);
    let document: Value = serde_json::from_str(&done.stdout).unwrap_or_else(|_| panic!("{done}"));
    let anomalies = &document["questions"][0]["measured"]["rows"][0]["isolation"]["anomalies"];
    let ids = Vec::from_iter(anomalies.as_array().into_iter().flatten().map(|anomaly| &anomaly["id"]));
    assert_eq!(ids, ["lost-commit"], "{done}");
}

#[test]
#[ignore = "slow: the row is repeated with longer waits"]
fn a_store_that_needs_its_old_leader_stalls_although_the_limit_exceeds_the_first_wait() {
    let done = ask_with(
        "majority-down/majority",
        Store { habits: "none", bugs: "none" },
        &["--outage-limit", "12s"],
    );
    assert_eq!(outcome(&done), Some(Outcome::Stalls), "{done}");
    done.prints("while only a majority of the nodes was back");
}

#[test]
#[ignore = "slow: the row is repeated with longer waits"]
fn a_store_of_which_only_some_keys_need_the_old_leader_stalls() {
    let store = Store { habits: "failover", bugs: "shard-needs-all" };
    let done = ask_with("rolling-restart/followers-first", store, &["--outage-limit", "12s"]);
    assert_eq!(outcome(&done), Some(Outcome::Stalls), "{done}");
    done.prints("But the key");
}

#[test]
#[ignore = "slow: it asks two stores"]
fn a_true_majority_of_an_even_number_of_nodes_goes_down_and_comes_back() {
    for (habits, expected) in [("failover", Outcome::Passes), ("failover+async", Outcome::Unsafe)] {
        let options = ["--nodes", "4", "--outage-limit", GENEROUS_LIMIT];
        let done = ask_with("majority-down/majority", Store { habits, bugs: "none" }, &options);
        assert_eq!(outcome(&done), Some(expected), "{done}");
    }
}

#[test]
#[ignore = "slow: it asks two stores"]
fn a_write_that_an_eventually_consistent_store_drops_is_counted_although_the_row_is_safe() {
    for (bugs, is_lost) in [("none", false), ("last-write-wins", true)] {
        let (place, store) = (twin(REGISTER).place(), Store { habits: "failover", bugs });
        place.write("cluster.yaml", format!("{}converges: 1s\n", include_str!("../../store/cluster.yaml")));
        let done =
            ask_in(&place, "clock-jump-forward-back/forward", store, &["--outage-limit", GENEROUS_LIMIT]);
        assert_eq!(outcome(&done), Some(Outcome::Passes), "{done}");
        let document: Value = serde_json::from_str(&done.stdout).unwrap();
        let numbers = &document["questions"][0]["measured"]["rows"][0]["numbers"];
        assert_eq!(numbers["lost_writes"].as_u64().map(|lost| lost > 0), Some(is_lost), "{done}");
        assert_eq!(numbers["is_loss_allowed"] == true, is_lost, "{done}");
    }
}

fn ask(row: &str, store: Store, expected: Outcome) -> Done {
    ask_with(row, store, if expected == Outcome::Passes { &["--outage-limit", GENEROUS_LIMIT] } else { &[] })
}

fn ask_with(row: &str, store: Store, options: &[&str]) -> Done {
    ask_in(&twin(REGISTER).place(), row, store, options)
}

/// A row may take several runs, each of which has its own deadlines. So this waits without one.
fn ask_in(place: &Place, row: &str, store: Store, options: &[&str]) -> Done {
    let (question, cell) = row.split_once('/').expect("QUESTION/CELL");
    let (habits, bugs) = (format!("habits={}", store.habits), format!("bugs={}", store.bugs));
    let mut command =
        raftcheck(&["ask", question, "--cell", cell, "--set", &habits, "--set", &bugs, "--json"]);
    command.arg("--store").arg(place.path().join("cluster.yaml")).arg("--out").arg(place.out());
    if question == "rolling-upgrade" {
        command.args(["--upgrade-from", "version=old"]);
    }
    let output = command.args(options).output().expect("raftcheck starts");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    Done { status: output.status, stdout: text(&output.stdout), stderr: text(&output.stderr) }
}

fn outcome(done: &Done) -> Option<Outcome> {
    let document: Value = serde_json::from_str(&done.stdout).ok()?;
    match (document["questions"][0]["measured"]["rows"][0]["verdict"].as_str()?, done.code()) {
        ("safe" | "stalls", 0) => Some(Outcome::Passes),
        ("stalls", 99) => Some(Outcome::Stalls),
        ("needs-operator", 99) => Some(Outcome::NeedsOperator),
        ("unsafe", 1) => Some(Outcome::Unsafe),
        ("unsafe-without-fault", 1) => Some(Outcome::UnsafeWithoutFault),
        _ => None,
    }
}
