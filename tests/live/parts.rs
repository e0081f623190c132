//! `run --part` and `run --merge`: only all parts of one command merge into a pass.

use std::fs;

use serde_json::Value;

use crate::support::{Done, Place, finish, json, raftcheck};

const SUITE: &str = "version: 1\nname: short\nsystem: { use: raftkv, nodes: 1, data: memory }\n\
                     within: 60s\nop-timeout: 60s\nquiesce: 60s\nsteps: [put: { key: a, value: 1, via: leader }]\nexpect: safe\n";

fn merge(place: &Place) -> Done {
    finish(raftcheck(&["run", "--merge"]).arg(place.out()))
}

#[test]
fn only_all_parts_of_one_command_merge_into_a_pass() {
    let place = Place::new();
    place.run(SUITE, &["--part", "1/2"]).exits(0);
    merge(&place).exits(2).complains("part 2/2 is missing");
    let summary = finish(raftcheck(&["summary"]).arg(place.out())).prints("only part 1/2");
    assert!(!summary.stdout.contains("PASS"), "{summary}");

    place.run(SUITE, &["--part", "2/2"]).exits(0).complains("nothing to do");
    merge(&place).exits(0).prints("1 of 1 run as expected");

    let second = place.out().join("run-2-of-2.json");
    let original = json(&second);
    assert_eq!(original["format"], 1);
    let merge_with = |pointer: &str, value: Value| {
        let mut changed = original.clone();
        *changed.pointer_mut(pointer).unwrap() = value;
        fs::write(&second, changed.to_string()).unwrap();
        merge(&place)
    };
    merge_with("/exit", Value::Null).exits(2).complains("part 2/2 did not finish");
    merge_with("/exit", "differs".into()).exits(1);
    merge_with("/exit", "harness".into()).exits(70).complains("part 2/2 ended with exit code 70");
    merge_with("/part/0", 1.into()).exits(64).complains("both part 1/2");
    merge_with("/part/1", 3.into()).exits(64).complains("one of 3 parts");
    merge_with("/stores/0/fingerprint", "other".into()).exits(64).complains("programs of raftkv differ");
    fs::write(&second, format!("\u{feff}{original}")).unwrap();
    merge(&place).exits(0);
    merge_with("/format", 2.into()).exits(64).complains("newer release");

    place.run(&SUITE.replace("value: 1", "value: 2"), &["--part", "2/2"]).exits(0);
    merge(&place).exits(64).complains("the suite short");

    // A part that cannot start leaves no older result in its place, also if the number of parts has changed.
    fs::write(&second, original.to_string()).unwrap();
    merge(&place).exits(0);
    place.run("version: 1\nsteps: 7\n", &["--part", "1/3"]).exits(64);
    merge(&place).exits(64).complains("not of");
    fs::remove_file(place.out().join("run-1-of-3.json")).unwrap();
    place.run("version: 1\nsteps: 7\n", &["--part", "2/2"]).exits(64);
    merge(&place).exits(2).complains("part 2/2 did not finish");
}
