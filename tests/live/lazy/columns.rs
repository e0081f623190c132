//! Runs one command on the store of a row, and compares its result with the cell.

use std::fs::{self, File};

use serde_json::Value;

use super::experiments::{Experiment, Store};
use super::rows::{Answer, Gate, Outcome, Row};
use crate::findings::project::RESULT;
use crate::support::{Done, Place, finish, json, verdict};

type Column = (&'static str, fn(&Row));

pub(super) const ALL: [Column; 6] =
    [("try", try_store), ("run", run), ("hunt", hunt), ("ask", ask), ("up", up), ("gate", gate)];

const KEPT: &str = "raftcheck-found/twin/short.yaml";
/// The number of passing runs that prove the fix of a bug that has shown in every run.
const PASSES_OF_A_FIX: u32 = 3;

fn try_store(row: &Row) {
    // With a short timeout, a slow failover would end the trial before the restart.
    let project = Store { has_outage: false, ..row.store }.project();
    let (code, phrases) = row.tried;
    let done = project.place.typed("try store.yaml").exits(code);
    phrases.iter().for_each(|phrase| assert_says(&done, phrase));
}

#[track_caller]
fn assert_says(done: &Done, phrase: &str) {
    assert!(done.to_string().to_lowercase().contains(phrase), "the output lacks {phrase:?}: {done}");
}

fn run(row: &Row) {
    let project = row.store.project();
    assert_run(&project.place, project.place.typed("run suite.yaml --out runs"), row.run);
}

fn up(row: &Row) {
    let project = row.store.project();
    let (options, lines) = row.store.experiment.session();
    let input = File::open(project.place.write("typed", lines)).expect("the input");
    // `TMPDIR` keeps the socket apart from those of other tests.
    let sockets = Place::new();
    let mut command = project.place.raftcheck("up store.yaml --out runs");
    command.args(options).env("TMPDIR", sockets.path()).stdin(input);
    assert_run(&project.place, finish(&mut command), row.up);
}

#[track_caller]
fn assert_run(place: &Place, done: Done, expected: Outcome) {
    let done = done.exits(expected.code());
    match expected {
        Outcome::Violates(check) => {
            assert_eq!(verdict(&json(&place.only_run().join("verdict.json")), check), "violated", "{done}");
        }
        Outcome::Inconclusive(phrase) | Outcome::Vacuous(phrase) | Outcome::Refused(phrase) => {
            assert_says(&done, phrase);
        }
        Outcome::Passes => {}
    }
}

fn hunt(row: &Row) {
    // A hunt stops at its first violation. Any other hunt uses its whole time, in which one episode has to end.
    let time = match (row.hunt, row.store.experiment) {
        (Outcome::Violates(_), _) => "3m",
        (Outcome::Refused(_), _) | (_, Experiment::Expiry) => "1m",
        _ => "30s",
    };
    let project = row.store.project();
    let command = format!("hunt suite.yaml --jobs 1 --speed 1x --for {time}");
    let done = project.place.typed(&command).exits(row.hunt.code());
    match row.hunt {
        Outcome::Violates(check) => {
            let result = json(&project.place.path().join(RESULT));
            let violated = result["findings"][0]["violated"].as_array().expect("a finding");
            assert!(
                violated.iter().any(|violation| violation[0] == check),
                "`{check}` is not violated: {done}"
            );
        }
        Outcome::Inconclusive(phrase) | Outcome::Vacuous(phrase) | Outcome::Refused(phrase) => {
            assert_says(&done, phrase);
        }
        Outcome::Passes => {}
    }
}

fn ask(row: &Row) {
    let project = row.store.project();
    let question = row.store.experiment.question();
    // A busy host must not make a store stall.
    let done = project.place.typed(&format!("ask {question} --store store.yaml --outage-limit 60s --json"));
    match row.ask {
        Answer::Exit(code) => drop(done.exits(code)),
        Answer::Verdict(expected) => {
            let document: Value = serde_json::from_str(&done.stdout).unwrap_or_else(|_| panic!("{done}"));
            assert_eq!(document["questions"][0]["measured"]["rows"][0]["verdict"], expected, "{done}");
            assert_eq!(done.code() == 0, expected == "safe", "{done}");
        }
    }
}

/// A kept suite fails on a store that drops its updates. The store of the row then takes its place, as the supposed fix.
fn gate(row: &Row) {
    let broken = Store { bugs: "forgets", before_start: None, has_outage: false, ..row.store }.project();
    let place = &broken.place;
    let next = row.store.project();
    let read = |name| fs::read_to_string(next.place.path().join(name)).expect("a file of the project");
    let suite = read("suite.yaml").replace("./store.yaml", "../../store.yaml");
    place.write(KEPT, format!("# failures: 5/5\n{suite}checks: [{}]\n", row.store.experiment.check()));
    place.typed(&format!("run {KEPT}")).exits(1).prints("still failing");

    place.write("store.yaml", read("store.yaml"));
    let runs = if matches!(row.gate, Gate::Fails | Gate::Refused) { 1 } else { PASSES_OF_A_FIX };
    let done = place.typed(&format!("run {KEPT} --runs {runs}"));
    let summary = place.typed("summary").exits(0);
    let is_fixed = done.stdout.lines().any(|line| line.trim_start().starts_with("fixed: "));
    let found = match (done.code(), is_fixed, summary.stdout.contains("**PASS**")) {
        (0, true, true) => Some(Gate::Fixed),
        (0 | 4, false, false) => Some(Gate::Unproven),
        (1, false, false) => Some(Gate::Fails),
        (64, false, false) => Some(Gate::Refused),
        _ => None,
    };
    assert_eq!(found, Some(row.gate), "{done}\nThe summary: {summary}");
}
