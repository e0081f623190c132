//! No work is lost on the way out: where results go, what they are called, and how a run is repeated.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::support::processes::{self, Process};
use crate::support::{self, DEADLINE, Place, finish, raftcheck, shell, until};

/// Each cell fails, because its expected violation does not appear.
const FAILS: &str = "version: 1\nname: fails\n\
                     system: { use: raftkv, nodes: 1, data: memory, rules: { preset: paper, election_timer: manual } }\n\
                     within: 60s\nop-timeout: 60s\nquiesce: 60s\nsteps:\n  - elect: n1\n  - put: { at: n1, key: k, value: 3, expect: ok }\n\
                     checks: [linearizable]\nmatrix:\n  - cell: one\n    expect: { violates: [linearizable] }\n\
                     \x20 - cell: two\n    expect: { violates: [linearizable] }\n";

#[test]
fn the_command_that_repeats_a_run_can_be_pasted_whatever_the_file_is_called() {
    let place = Place::new();
    let file = OsStr::from_bytes(b"-it's 50% of \"$HOME\"\nPr\xfcfung.yaml");
    std::fs::write(place.path().join(file), FAILS).expect("write");
    let out = OsStr::from_bytes(b"L\xe4ufe");
    let mut command = raftcheck(&["run", "--cell", "two", "--net", "switch", "--set", "read_mode=local"]);
    command.args(["--seed", "7", "--out"]).arg(out).arg("--").arg(file).current_dir(place.path());
    let first = finish(&mut command).exits(1);
    let line = first.stdout.lines().nth_back(1).expect("a line");
    let typed = line.strip_prefix("REPRODUCE WITH: ").unwrap_or_else(|| panic!("{first}"));
    let again = finish(&mut shell(typed, &place)).exits(1);
    assert_eq!(again.stdout.lines().nth_back(1), Some(line), "{again}");
    assert!(again.stdout.starts_with("fails/two  seed 7"), "{again}");

    // A run in a directory whose name is not UTF-8 is judged like any other.
    let latest = place.path().join(out).join("fails/two/latest");
    let judged = finish(raftcheck(&["check", "--format", "json"]).arg(&latest)).exits(1);
    assert_eq!(serde_json::from_str::<Value>(&judged.stdout).unwrap()["runs"][0]["seed"], 7, "{judged}");
}

#[test]
fn a_question_that_was_cut_short_leaves_its_earlier_result_alone() {
    let place = Place::new();
    let earlier = "{\"format\":1,\"entries\":{\"ack-before-commit\":\
                   {\"digest\":\"0\",\"raftcheck\":\"0\",\"host\":\"here\",\"cells\":[]}}}";
    let results = place.write("results.json", earlier);
    let mut command = raftcheck(&["ask", "ack-before-commit", "--lang", "en", "--runs", "50", "--out"]);
    command.arg(place.out()).arg("--results").arg(&results);
    let asked = std::thread::scope(|scope| {
        let done = scope.spawn(|| finish(&mut command));
        let running = || {
            let runs = processes::marked(Path::new("/"), &place.out().display().to_string());
            let begun = std::fs::read_dir(place.out().join("ack-before-commit")).is_ok();
            if begun { runs.into_iter().find(|process| process.arguments.contains(" ask ")) } else { None }
        };
        let asking = until(DEADLINE, running).expect("it runs");
        kill(Pid::from_raw(asking.pid), Signal::SIGINT).expect("kill");
        done.join().expect("it ends")
    });
    asked.exits(130).complains("results.json was not changed for ack-before-commit: it was interrupted");
    assert_eq!(std::fs::read_to_string(&results).expect("results"), earlier);
}

/// The processes below a command, once it has entered its sandbox.
fn children(pid: u32) -> BTreeSet<Process> {
    let sandboxed = || {
        let found = processes::descendants(pid as i32);
        (found.len() >= 3).then_some(found)
    };
    until(DEADLINE, sandboxed).expect("processes in a sandbox")
}

#[test]
fn the_doctor_ends_with_all_that_it_has_started() {
    for signal in [Signal::SIGTERM, Signal::SIGKILL, Signal::SIGINT] {
        let place = Place::new();
        let mut started = raftcheck(&["doctor"]);
        started.current_dir(place.path()).env("TMPDIR", place.path());
        let mut child = started.stdout(std::process::Stdio::null()).spawn().expect("start");
        let children = children(child.id());
        kill(Pid::from_raw(child.id() as i32), signal).expect("kill");
        let status = support::ended(&mut child);
        let left = || {
            let all: BTreeSet<Process> = processes::all().into_iter().map(|(process, _)| process).collect();
            children.is_disjoint(&all).then_some(())
        };
        assert!(until(DEADLINE, left).is_some(), "processes are left after {signal}");
        if signal != Signal::SIGKILL {
            assert_eq!(status.code(), Some(130), "{signal}");
            assert_eq!(
                std::fs::read_dir(place.path()).expect("list").count(),
                0,
                "files are left after {signal}"
            );
        }
    }
}
