//! What is planned and checked before a run: its suites, its seeds, its part, and where its results go.

use serde_json::Value;

use crate::support::saved::STALE_SUITE;
use crate::support::{Place, finish, raftcheck, run_dirs, shell};

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

#[test]
fn output_that_is_lost_is_a_failure_and_a_closed_pipe_is_none() {
    let place = Place::new();
    let suite = place.write("suite.yaml", STALE_SUITE);
    let suite = suite.display();
    for command in [
        "--help",
        "list",
        "schema",
        "completions bash",
        "ask t-term --json",
        "ask t-term",
        "generate history",
        &format!("run --dry-run --format json {suite}"),
    ] {
        let full = finish(&mut shell(&format!("raftcheck {command} > /dev/full"), &place)).exits(70);
        full.complains("No space left on device");
        let closed = finish(&mut shell(&format!("{{ raftcheck {command}; echo $? >&2; }} | true"), &place));
        let lines: Vec<&str> = closed.stderr.lines().filter(|line| !line.starts_with("truth: ")).collect();
        assert_eq!(lines, ["0"], "{command}: {closed}");
    }
}

#[test]
fn what_cannot_be_written_is_noticed_before_anything_is_run() {
    let place = Place::new();
    place.write("suite.yaml", STALE_SUITE);
    let refused = |line: &str| {
        let done = finish(&mut shell(&format!("raftcheck {line}"), &place)).exits(70);
        assert!(!place.path().join("raftcheck-runs").exists(), "something was run: {done}");
        done
    };
    refused("run suite.yaml --junit no/report.xml").complains("there is no directory no");
    refused("run suite.yaml --junit .").complains("this is a directory");
    refused("run suite.yaml --out suite.yaml").complains("choose another place with --out DIR");
    refused("ask ack-before-commit --results no/results.json").complains("there is no directory no");
    place.write("results.json", "{ \"format\": 99, \"entries\": {} }");
    refused("ask ack-before-commit --results results.json").complains("format 99");
    let cell = "raftcheck ask ack-before-commit --cell x --results results.json";
    finish(&mut shell(cell, &place)).exits(64);
}

#[test]
fn a_dry_run_prints_the_plans_of_the_runs_that_it_stands_for() {
    let place = Place::new();
    let dry = |options: &str| {
        let line = format!("raftcheck run kill --dry-run --seed 5 --runs 2 --jobs 2 {options}");
        finish(&mut shell(&line, &place)).exits(0).stdout
    };
    assert_eq!(dry(""), "kill: kill seed 5\nkill: kill seed 6\n");
    finish(&mut shell("raftcheck run kill --dry-run", &place)).complains("The suite is valid: 1 run planned");
    let document = json(&dry("--format json"));
    let runs = document["runs"].as_array().expect("runs");
    assert_eq!(runs.iter().map(|run| run["seed"].as_u64()).collect::<Vec<_>>(), [Some(5), Some(6)]);
    assert_eq!(runs[1]["reproduce"], "REPRODUCE WITH: raftcheck run kill --seed 6");
    let faults = |run: &Value| run["plan"]["faults"].as_array().expect("faults").clone();
    assert!(faults(&runs[0]).iter().all(|fault| fault["at_ns"].as_u64().is_some()), "{document:#}");
    assert_ne!(faults(&runs[0]), faults(&runs[1]));
    assert_eq!(runs[0]["plan"]["suite"]["system"]["nodes"], 5);
    assert_eq!(document, json(&dry("--format json")), "the same seed, and another plan");
    assert_eq!(dry("--format jsonl").lines().count(), 2);
    assert!(run_dirs(&place.path().join("raftcheck-runs")).is_empty());
}

#[test]
fn suites_that_come_with_the_program_are_run_by_name_and_files_win() {
    let place = Place::new();
    let run = |line: &str| finish(&mut shell(&format!("raftcheck run --dry-run {line}"), &place));
    assert_eq!(run("partition mixed").exits(0).stdout, "partition: partition\nmixed: mixed\n");
    run("partiton").exits(64).complains("no such file").complains("did you mean `partition`?");
    run("suites/partition.yaml").exits(64).complains("raftcheck run partition");
    run("nonsense").exits(64).complains("raftcheck list suites");
    run("voted-for-lost").exits(64).complains("raftcheck ask voted-for-lost");
    place.write("partition", STALE_SUITE);
    assert_eq!(run("partition").exits(0).stdout, "partition: stale\n");

    let list = finish(&mut raftcheck(&["list", "suites"])).exits(0).prints("\n  partition ");
    assert!(!list.stdout.contains("voted-for-lost"), "{list}");
    let text = finish(&mut raftcheck(&["list", "suites", "kill"])).exits(0).stdout;
    let copied = place.write("copied.yaml", text);
    finish(raftcheck(&["run", "--dry-run"]).arg(copied)).exits(0).prints("copied.yaml: kill");
}

#[test]
fn the_parts_share_out_the_runs_as_the_scheduler_says() {
    let place = Place::new();
    let mut lines = Vec::new();
    for task in ["10", "15", "20"] {
        let mut command = raftcheck(&["run", "partition", "kill", "--runs", "2", "--seed", "7", "--dry-run"]);
        command.args(["--part", "auto"]).current_dir(place.path()).env_clear().envs([
            ("SLURM_ARRAY_TASK_ID", task),
            ("SLURM_ARRAY_TASK_MIN", "10"),
            ("SLURM_ARRAY_TASK_MAX", "20"),
            ("SLURM_ARRAY_TASK_STEP", "5"),
            ("SLURM_ARRAY_TASK_COUNT", "3"),
        ]);
        let done = finish(&mut command).exits(0);
        assert!(!done.stdout.is_empty(), "{done}");
        lines.extend(done.stdout.lines().map(str::to_owned));
    }
    lines.sort();
    let all = [
        "kill: kill seed 7",
        "kill: kill seed 8",
        "partition: partition seed 7",
        "partition: partition seed 8",
    ];
    assert_eq!(lines, all);
    finish(raftcheck(&["run", "kill", "--part", "auto"]).env_clear()).exits(64).complains("no parallel job");
}
