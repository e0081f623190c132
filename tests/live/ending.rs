//! Runs that do not end by themselves: interrupted, killed from inside, without a disk or without nodes.
//!
//! Invariant: what was recorded is judged, and the run of a correct cluster never looks like a violation. `nothing_left` has the
//! table of signals and phases.

use std::collections::BTreeSet;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use nix::sys::signal::{SigHandler, Signal, kill, signal};
use nix::unistd::Pid;
use serde_json::Value;

use crate::support::saved::STALE_SUITE;
use crate::support::{
    self, DEADLINE, Live, Place, check, finish, in_namespaces, json_lines, raftcheck, until,
};

/// A suite that goes on until a test cuts it short.
const LONG: &str = "version: 1
name: long
system: { use: raftkv, nodes: 3, data: memory }
workload: { kind: register, clients: 3, rate: 100/s, keys: 3 }
warm-up: 0s
duration: 1h
faults: { within: 60s, steps: [wait: write, pause: { target: n3 }, wait: 50m] }
quiesce: 60s
checks: [linearizable, election-safety]
expect: safe
";

/// Waits until the history of the only run has this many answers on disk.
fn wait_for_answers(place: &Place, count: usize) {
    let has_them = || {
        let history = std::fs::read_to_string(place.runs().first()?.join("history.jsonl")).ok()?;
        (history.ends_with('\n') && history.matches(r#""type":"ok""#).count() >= count).then_some(())
    };
    until(DEADLINE, has_them).expect("the answers are recorded");
}

#[test]
fn what_would_have_come_later_is_not_missed_in_an_interrupted_run() {
    let place = Place::new();
    let suite = LONG.replace("expect: safe", "expect: { behaviour: { occurs: elected, term: 1000000 } }");
    let mut live = Live::start(&mut place.command(&suite, &[]));
    live.wait_for_fault();
    live.signal(Signal::SIGINT);
    live.finish().0.exits(130);
}

#[test]
fn a_second_ctrl_c_ends_a_run_that_does_not_react_to_the_first() {
    let place = Place::new();
    let mut live = Live::start(&mut place.command(LONG, &[]));
    live.wait_for_fault();
    // A recording process that hangs, for the harness's own worst case.
    let recorder = recording_process(&live);
    kill(recorder, Signal::SIGSTOP).expect("stop it");
    let wait_for_status = |line: &str| {
        let status =
            || std::fs::read_to_string(format!("/proc/{recorder}/status")).expect("it is not killed yet");
        until(DEADLINE, || status().contains(line).then_some(())).expect(line);
    };
    wait_for_status("State:\tT");
    live.signal(Signal::SIGINT);
    // The first signal has been passed on once it is pending at the stopped process.
    wait_for_status("ShdPnd:\t0000000000000002");
    live.signal(Signal::SIGINT);
    let (done, _) = live.finish();
    done.exits(130).prints("ended at once, without healing");
    let gone = || support::processes::all().iter().all(|(process, _)| process.pid != recorder.as_raw());
    let gone = until(DEADLINE, || gone().then_some(()));
    assert!(gone.is_some(), "the recording process is still there");
    check(&place.only_run()).exits(130);
}

fn with_disposition(command: &mut Command, which: Signal, handler: SigHandler) {
    // SAFETY: `signal` is async-signal-safe, and the callers pass no function.
    unsafe { command.pre_exec(move || Ok(signal(which, handler).map(drop)?)) };
}

#[test]
fn a_background_job_under_nohup_survives_a_hangup_and_takes_ctrl_c_while_its_nodes_start() {
    let place = Place::new();
    let store = place.write(
        "never-ready.yaml",
        "name: never-ready\nstart: sh -c 'grep SigIgn /proc/self/status; exec sleep 600'\nstartup: 10m\n\
         client: { port: 1, read: { get: '/{key}' }, write: { put: '/{key}', body: '{value}' } }\n",
    );
    let suite =
        format!("version: 1\nname: s\nsystem: {{ use: {}, nodes: 1 }}\nsteps: [kill: n1]\n", store.display());
    let mut command = place.command(&suite, &[]);
    for ignored in [Signal::SIGINT, Signal::SIGQUIT, Signal::SIGHUP] {
        with_disposition(&mut command, ignored, SigHandler::SigIgn);
    }
    let mut child = command.stdout(Stdio::null()).spawn().expect("start");
    let printed = || {
        let log = std::fs::read_to_string(place.runs().first()?.join("nodes/n1/stdout.log")).ok()?;
        log.ends_with('\n').then_some(log)
    };
    let ignored_by_node = until(DEADLINE, printed).expect("the node starts");
    assert!(ignored_by_node.trim_end().ends_with('0'), "signals 1 to 4: {ignored_by_node}");
    let pid = Pid::from_raw(child.id() as i32);
    kill(pid, Signal::SIGHUP).expect("kill");
    kill(pid, Signal::SIGINT).expect("kill");
    assert_eq!(support::ended(&mut child).code(), Some(130));
    // Two requests would have killed the run.
    assert_eq!(support::json(&place.only_run().join("verdict.json"))["killed_by_user"], false);
}

/// The process that waits outside the sandbox for the one in it, and that one, which is pid 1 there.
fn recording_processes(live: &Live) -> (Pid, Pid) {
    let inside = support::processes::descendants(live.pid());
    let named: BTreeSet<i32> = inside
        .iter()
        .filter(|process| process.arguments.contains(" record "))
        .map(|process| process.pid)
        .collect();
    let has_the_other =
        |pid: &&i32| support::processes::descendants(**pid).iter().any(|child| named.contains(&child.pid));
    let waiting = *named.iter().find(has_the_other).unwrap_or_else(|| panic!("nobody waits: {inside:?}"));
    let init = *named.iter().find(|pid| **pid != waiting).expect("two of them");
    (Pid::from_raw(waiting), Pid::from_raw(init))
}

fn recording_process(live: &Live) -> Pid {
    recording_processes(live).1
}

/// Kills one of the two processes of a run from inside, and looks at what comes of it.
fn killed_from_inside(choose: impl Fn((Pid, Pid)) -> Pid) {
    let place = Place::new();
    let mut live = Live::start(&mut place.command(LONG, &[]));
    live.wait_for_fault();
    wait_for_answers(&place, 20);
    let inside = support::processes::descendants(live.pid());
    kill(choose(recording_processes(&live)), Signal::SIGKILL).expect("kill");
    let (done, events) = live.finish();
    done.exits(70);
    let judged = &events.last().expect("events")["result"];
    assert_eq!(judged["exit"], "harness", "{judged:#}");
    assert!(judged["calls"]["ok"].as_u64().is_some_and(|ok| ok >= 20), "{judged:#}");
    assert_eq!(support::verdict(judged, "linearizable"), "holds");
    check(&place.only_run()).exits(70).prints("harness failure");
    let gone = until(DEADLINE, || {
        let running = support::processes::all();
        running.iter().all(|(process, _)| !inside.contains(process)).then_some(())
    });
    assert!(gone.is_some(), "something of {inside:?} is still there");
}

#[test]
fn a_recording_process_that_is_killed_is_a_failure_of_the_harness_and_judged_all_the_same() {
    killed_from_inside(|(_, init)| init);
}

#[test]
fn so_is_the_death_of_the_process_that_waits_for_it() {
    killed_from_inside(|(waiting, _)| waiting);
}

#[test]
fn a_run_is_judged_when_it_is_over_however_it_ended() {
    let place = Place::new();
    let mut live = Live::start(&mut place.command(LONG, &[]));
    live.wait_for_fault();
    let run = place.only_run();
    check(&run).exits(2).complains("this run is still going on");
    assert!(!run.join("verdict.json").exists());
    live.signal(Signal::SIGKILL);
    live.finish();
    // The kernel ends the recording process after the one that started it.
    let judged = until(DEADLINE, || Some(check(&run)).filter(|done| done.code() != 2));
    let judged = judged.expect("nobody records it any more").exits(70);
    let _ = judged.prints("the recording process exited before the run did");
}

#[test]
fn a_violation_that_was_recorded_wins_over_the_death_of_the_harness() {
    let place = Place::new();
    let live =
        Live::start(&mut place.command(&STALE_SUITE.replace("checks:", "  - wait: 50m\nchecks:"), &[]));
    wait_for_answers(&place, 2);
    let run = place.only_run();
    kill(recording_process(&live), Signal::SIGKILL).expect("kill");
    let (done, events) = live.finish();
    done.exits(1);
    let judged = &events.last().expect("events")["result"];
    assert_eq!(judged["headline"], "violated: linearizable", "{judged:#}");
    assert!(judged["harness_failure"].is_string(), "{judged:#}");
    check(&run).exits(1).prints("violated: linearizable");
}

const ETCD: &str = "version: 1\nname: other\nsystem: { use: etcd, nodes: 3 }\n\
                    workload: { kind: register, clients: 3, rate: 50/s, op-timeout: 1s }\nduration: 1s\n\
                    quiesce: 5s\nchecks: [linearizable]\nexpect: safe\n";

#[test]
fn a_system_that_is_not_installed_comes_with_the_command_that_installs_it() {
    let place = Place::new();
    let done = finish(place.command(ETCD, &[]).env("PATH", place.path())).exits(77);
    done.complains("etcd is not on this host").complains("to fix it: apt-get install -y etcd-server");
    assert!(place.runs().is_empty());
}

#[test]
fn a_node_that_does_not_start_is_shown_with_its_crash_message() {
    let place = Place::new();
    let script = place.write(
        "script",
        "#!/bin/sh\n[ \"$1\" = --version ] && { echo 'etcd Version: 3.4.23'; exit 0; }\n\
         echo 'the licence expired on Friday' >&2\nexit 3\n",
    );
    support::install(&script, &place.path().join("etcd"));
    let path = format!("{}:/usr/bin:/bin", place.path().display());
    let done = finish(place.command(ETCD, &[]).env("PATH", path)).exits(64);
    let done = done.prints("the licence expired on Friday").prints("exit status: 3");
    done.prints("SETUP ERROR no verdict: n1 exited (exit status: 3) before it answered");
    check(&place.only_run()).exits(64).prints("the licence expired on Friday");
}

#[test]
fn a_host_without_network_namespaces_is_told_apart_from_a_failure() {
    let place = Place::new();
    let mut command = raftcheck(&["run"]);
    let suite = place.write("suite.yaml", LONG);
    command.arg(suite).arg("--out").arg(place.out());
    let forbid = "echo 0 >/proc/sys/user/max_user_namespaces && echo 0 >/proc/sys/user/max_net_namespaces";
    let Some(done) = in_namespaces(&command, forbid, "true") else { return };
    done.exits(77).prints("to fix it").prints("user.max_user_namespaces=15000");
    check(&place.only_run()).exits(77);
}

#[test]
fn a_full_disk_is_said_and_what_was_written_stays_valid() {
    let place = Place::new();
    let kept = Place::new();
    std::fs::create_dir(place.out()).expect("create");
    let out = place.out().display().to_string();
    let kept_path = kept.path().display().to_string();
    let before = format!("mount -t tmpfs -o size=300k none '{out}'");
    let after = format!("cp -a '{out}/.' '{kept_path}'");
    // Without a fault, it is the history that finds the disk full.
    let text = LONG.replace("wait: write, pause: { target: n3 }, ", "").replace("100/s", "300/s");
    let command = place.command(&text, &[]);
    let Some(done) = in_namespaces(&command, &before, &after) else { return };
    let done = done.exits(70).prints("No space left on device").prints("recording to ");
    // The verdict on what was recorded is shown, also where no room was left to write it.
    let done = done.prints("linearizable: no violation found");
    let runs = support::run_dirs(kept.path());
    assert_eq!(runs.len(), 1, "{runs:?}");
    let written = runs[0].join("verdict.json").is_file();
    assert!(written || done.stdout.contains("the verdict could not be written"), "{done}");
    assert!(json_lines(&runs[0].join("history.jsonl")).len() > 20);
    check(&runs[0]).exits(70);
}

#[test]
fn nodes_that_are_kept_running_wait_for_ctrl_c() {
    let place = Place::new();
    let text = LONG.replace(", wait: 50m", "");
    let mut live = Live::start(&mut place.command(&text, &["--keep-running"]));
    let kept: Value = live.wait_for("the nodes to be kept", |event| event["event"] == "kept");
    assert!(kept["hint"].as_str().is_some_and(|hint| hint.contains("nsenter")), "{kept}");
    live.signal(Signal::SIGINT);
    let (done, events) = live.finish();
    let done = done.exits(0);
    assert_eq!(events.last().expect("events")["result"]["exit"], "as-expected", "{done}");
}
