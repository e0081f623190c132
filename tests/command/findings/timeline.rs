//! The options of `explain` and the draft of a bug report, on saved runs. `saved_runs` has the snapshots of whole explanations.

use std::fs;
use std::process::Command;

use crate::support::{Place, finish};

fn saved_run(name: &str) -> Place {
    let run = Place::new();
    let archive = format!("{}/real-stores/runs/{name}.tar.gz", env!("CARGO_MANIFEST_DIR"));
    finish(Command::new("tar").args(["-xzf", &archive, "-C"]).arg(run.path())).exits(0);
    run
}

/// In this run, n2 cannot start after a failed write.
fn crashed_run() -> Place {
    saved_run("pysyncobj-empty-journal")
}

#[test]
fn the_options_choose_the_rows_and_their_mistakes_are_named() {
    let run = saved_run("zookeeper-unsynced-snapshot");
    let of_n1 = run
        .typed("explain . --from 0 --node n1 --lines 5000")
        .exits(0)
        .prints("n1 | INFO Reading configuration");
    assert!(!of_n1.stdout.contains("n2 | "), "{of_n1}");
    let short = run.typed("explain . --from 0 --lines 12").exits(0);
    assert!(short.stdout.lines().count() <= 12, "{short}");
    run.typed("explain . --node n7").exits(64).complains("no node `n7`, but n1");
    run.typed("explain . --check never").exits(64).complains("did not violate `never`, but ");
}

#[test]
fn a_log_line_can_neither_control_the_terminal_nor_end_a_code_block() {
    let run = crashed_run();
    let log = fs::read_to_string(run.path().join("nodes/n2/timed.log")).unwrap();
    let restart = "0.820912 n2 start \n";
    let odd_line = "   1.100000 n2 out odd \x07\x1b[2J ``` <b>line</b>\n";
    run.write("nodes/n2/timed.log", log.replace(restart, &format!("{restart}{odd_line}")));
    run.typed("explain .").exits(0).prints("n2 | odd \\u{7}[2J");
    let draft = run.typed("report . --format markdown").exits(0).prints("````text\n");
    assert!(!draft.stdout.contains(['\x1b', '\x07']), "{draft}");
}

#[test]
fn a_draft_says_what_was_not_measured_and_changes_no_verdict() {
    let run = crashed_run();
    run.typed("check .").exits(1);
    let verdict = || fs::read(run.path().join("verdict.json")).unwrap();
    let before = verdict();
    run.typed("explain .").exits(0);
    run.typed("report . --format markdown")
        .exits(0)
        .prints(" crashed: ValueError")
        .prints("## What was promised")
        .prints("!! crash-at n2")
        .prints("This suite was not shrunk")
        .prints("How often it fails was not measured");
    assert_eq!(verdict(), before);
}

#[test]
fn a_run_of_an_older_release_is_explained_without_timed_logs() {
    let run = crashed_run();
    for node in ["n1", "n2", "n3"] {
        fs::remove_file(run.path().join(format!("nodes/{node}/timed.log"))).unwrap();
    }
    run.typed("explain .")
        .exits(0)
        .prints("no times of log lines")
        .prints("n2 | ValueError")
        .prints("!! crash-at");
}

#[test]
fn a_folder_that_is_no_run_is_refused() {
    let place = Place::new();
    place.typed("explain .").exits(64).complains("no run directory");
    place.typed("explain . --from 2s --to 1").exits(64).complains("--from lies after");
}
