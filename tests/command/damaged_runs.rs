//! `check` of a run whose files are cut off, damaged or missing.
//!
//! Invariant: what was recorded is judged, and no damage makes the run of a correct cluster look like a violation.

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;

use crate::support::saved::saved_run;
use crate::support::{Done, check, in_namespaces, raftcheck};

fn bytes(name: &str) -> Vec<u8> {
    let (_place, run) = saved_run("passing");
    std::fs::read(run.join(name)).expect("read")
}

/// Judges a copy of the run in which one file is replaced or removed.
#[track_caller]
fn judged(name: &str, content: Option<&[u8]>) -> Done {
    let (_place, run) = saved_run("passing");
    match content {
        Some(bytes) => std::fs::write(run.join(name), bytes).expect("write"),
        None => std::fs::remove_file(run.join(name)).expect("remove"),
    }
    let done = check(&run);
    assert!(done.code() != 1 && !done.stderr.contains("panicked at"), "{name}: {done}");
    done
}

#[test]
fn a_history_cut_off_anywhere_is_judged_up_to_there() {
    let history = bytes("history.jsonl");
    let ends: Vec<usize> =
        history.iter().enumerate().filter(|(_, byte)| **byte == b'\n').map(|(at, _)| at + 1).collect();
    let mut generator = ChaCha12Rng::seed_from_u64(testkit::seed());
    for _ in 0..testkit::rounds(100) {
        let at = generator.random_range(ends[0]..history.len());
        let done = judged("history.jsonl", Some(&history[..at]));
        let whole = ends.contains(&at) || ends.contains(&(at + 1));
        assert!(whole || done.stdout.contains("the history is cut off in line"), "cut at {at}: {done}");
    }
    // The last events are the final reads: each of them missing in turn.
    for end in ends.iter().rev().take(8) {
        judged("history.jsonl", Some(&history[..*end]));
    }
}

#[test]
fn a_history_without_events_says_that_too_little_happened() {
    let history = bytes("history.jsonl");
    let header = history.iter().position(|byte| *byte == b'\n').expect("a line") + 1;
    judged("history.jsonl", Some(&history[..header])).exits(4);
    judged("history.jsonl", Some(&history[..header / 2])).exits(70);
    judged("history.jsonl", Some(b"")).exits(70);
    judged("history.jsonl", None).exits(70).prints("no history was recorded");
}

#[test]
fn a_history_that_is_damaged_in_the_middle_is_refused_with_its_place() {
    let mut history = bytes("history.jsonl");
    let middle = history.len() / 2;
    let line = 1 + history[..middle].iter().filter(|byte| **byte == b'\n').count();
    history[middle] = 0xff;
    let done = judged("history.jsonl", Some(&history)).exits(70);
    assert!(done.stdout.contains("history.jsonl") && done.stdout.contains(&line.to_string()), "{done}");
    judged("history.jsonl", Some(&[0; 4096])).exits(70);
}

#[test]
fn any_other_file_may_be_cut_off_or_missing_too() {
    let files = ["faults.jsonl", "ledger.jsonl", "run.json", "started.json", "nodes/n2/trace.jsonl"];
    for name in files.into_iter().chain(["verdict.json", "env.json", "suite.yaml", "harness.log"]) {
        let whole = bytes(name);
        judged(name, None);
        judged(name, Some(&whole[..whole.len() / 2]));
        judged(name, Some(&whole[..whole.len().saturating_sub(1)]));
        judged(name, Some(b"\xff\x00{"));
    }
    // Whichever node led: what its trace no longer shows is not held against it.
    for node in ["n1", "n2", "n3"] {
        let name = format!("nodes/{node}/trace.jsonl");
        let whole = bytes(&name);
        for tenth in [2, 5, 8] {
            judged(&name, Some(&whole[..whole.len() / 10 * tenth]));
        }
        judged(&name, None);
        judged(&name, Some(b""));
    }
    let plan = bytes("plan.json");
    judged("plan.json", Some(&plan[..plan.len() / 2])).exits(64).complains("plan.json");
    judged("plan.json", None).exits(64).complains("it has no plan.json");
}

#[test]
fn a_run_on_a_medium_that_is_read_only_can_be_judged() {
    let (_place, run) = saved_run("passing");
    let path = run.display();
    let before = format!("mount --bind '{path}' '{path}' && mount -o remount,ro,bind '{path}'");
    let mut command = raftcheck(&["check"]);
    command.arg(&run);
    let Some(done) = in_namespaces(&command, &before, "true") else { return };
    done.exits(0).prints("PASS").prints("the verdict could not be written");
}
