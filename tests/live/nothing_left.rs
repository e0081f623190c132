//! Whichever signal ends a run in whichever phase, nothing outlives it: no process, mount, interface or network namespace.
//! What was recorded until then is judged without a false alarm.
//!
//! The kernel is asked for the processes of a run just before the signal, so other runs are neither blamed nor disturbed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use nix::sys::signal::Signal::{self, SIGINT, SIGKILL, SIGTERM};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use testkit::Case;

use crate::support::processes::{self, Process};
use crate::support::{self, DEADLINE, Done, Live, Place, check, finish, json, json_lines, until};

const PROGRAM: &str = env!("CARGO_BIN_EXE_raftcheck");
/// An ordinary user without rights of any kind.
const NOBODY: u32 = 65534;
/// A store whose nodes never answer.
const NEVER_READY: &str = "name: never-ready\nstart: sleep 3600\nstartup: 1h\n\
                           client: { port: 1, read: { get: '/{key}' }, write: { put: '/{key}', body: '{value}' } }\n";

/// A phase of a run, and a suite that stays in it.
#[derive(Clone, Copy)]
struct Phase {
    name: &'static str,
    system: &'static str,
    warm_up: &'static str,
    faults: &'static str,
    /// How many faults are installed by then.
    installed: usize,
}

const FAULTS: Phase = Phase {
    name: "faults",
    system: "use: raftkv",
    warm_up: "0s",
    faults: "steps: [partition: { shape: isolate, target: n1 }, pause: { target: n2 }, wait: 50m]",
    installed: 2,
};
const STARTING: Phase = Phase { name: "starting", system: "use: ./never-ready.yaml", installed: 0, ..FAULTS };
const WARM_UP: Phase = Phase { name: "warm-up", warm_up: "50m", installed: 0, ..FAULTS };
/// The cluster cannot recover, because its writes need the paused node.
const RECOVERY: Phase = Phase {
    name: "recovery",
    system: "use: raftkv, data: memory, rules: { quorum: replication=all }",
    faults: "steps: [wait: 1ms], permanent: { pause: { target: n3 } }",
    installed: 0,
    ..FAULTS
};

impl Phase {
    /// `run` of its suite. Every process of the run inherits the path of the place, which marks it as ours.
    fn command(self, program: impl AsRef<Path>, place: &Place) -> Command {
        let Self { system, warm_up, faults, .. } = self;
        place.write("never-ready.yaml", NEVER_READY);
        let suite = format!(
            "version: 1\nname: s\nsystem: {{ {system}, nodes: 3 }}\n\
             workload: {{ kind: register, clients: 3, rate: 60/s, mix: {{ read: 1, write: 1 }} }}\n\
             warm-up: {warm_up}\nduration: 1h\nquiesce: 10m\nfaults: {{ {faults} }}\n"
        );
        place.write("suite.yaml", suite);
        let mut command = Command::new(program.as_ref());
        command.args(["run", "suite.yaml", "--out"]).arg(place.out()).current_dir(place.path());
        command.env("HOME", place.path()).stdin(Stdio::null());
        command
    }

    /// Runs the command until it is in this phase with all its nodes, and ends it with the signal.
    fn end_by(self, signal: Signal, command: &mut Command, place: &Place) -> Done {
        let of_host = || (processes::mounts(), processes::interfaces());
        let host_before = of_host();
        let mut live = Live::start(command);
        live.wait_for(self.name, |event| event["event"] == "phase" && event["phase"] == self.name);
        (0..self.installed).for_each(|_| live.wait_for_fault());
        // A search that saw no cluster before the signal would prove nothing by seeing none afterwards.
        let is_whole = |before: &Before| before.processes.len() >= 5 && before.namespaces.len() >= 4;
        until(DEADLINE, || Some(Before::new(live.pid())).filter(is_whole)).expect("a whole cluster");
        assert!(marked(place).len() >= 3);
        let done = end_and_find_nothing_left(live, signal, place);
        assert_eq!(of_host(), host_before);
        done
    }
}

/// The processes and namespaces of a run just before the signal.
struct Before {
    processes: BTreeSet<Process>,
    /// The files of these namespaces stay open, so that a new namespace of another test cannot pass for one of them.
    namespaces: BTreeMap<u64, File>,
}

impl Before {
    fn new(outer: i32) -> Self {
        let processes = processes::descendants(outer);
        let host = processes::network_namespace(outer).map(|(number, _)| number);
        let namespace = |process: &Process| processes::network_namespace(process.pid);
        let namespaces =
            processes.iter().filter_map(namespace).filter(|(number, _)| Some(*number) != host).collect();
        Self { processes, namespaces }
    }

    /// The processes and namespaces that still exist.
    fn left(&self) -> Vec<String> {
        let running: BTreeSet<Process> = processes::all().into_iter().map(|(process, _)| process).collect();
        let spaces = processes::network_namespaces();
        let processes = self.processes.intersection(&running).map(|process| format!("{process:?}"));
        let inhabited = self.namespaces.keys().filter(|number| spaces.contains(number));
        processes.chain(inhabited.map(|number| format!("net:[{number}]"))).collect()
    }
}

fn marked(place: &Place) -> BTreeSet<Process> {
    processes::marked(place.path(), &place.path().display().to_string())
}

fn end_and_find_nothing_left(live: Live, signal: Signal, place: &Place) -> Done {
    let before = Before::new(live.pid());
    live.signal(signal);
    let is_gone = || (before.left().is_empty() && marked(place).is_empty()).then_some(());
    if until(DEADLINE, is_gone).is_none() {
        let (left, marked) = (before.left(), marked(place));
        for process in &marked {
            // The test leaves nothing behind either. A process may have exited meanwhile.
            let _ = nix::sys::signal::kill(nix::unistd::Pid::from_raw(process.pid), SIGKILL);
        }
        panic!("left after {signal}: {left:?} {marked:#?}");
    }
    live.finish().0
}

fn kill_in(phase: Phase, command: &mut Command, place: &Place) {
    assert_eq!(phase.end_by(SIGKILL, command, place).status.signal(), Some(SIGKILL as i32));
    // The last thread of the recording process may hold the lock of the run a little longer than its first one lives.
    let is_over = |done: &Done| !done.stderr.contains("still going on");
    until(DEADLINE, || Some(check(&place.only_run())).filter(is_over))
        .expect("the lock is released")
        .exits(70);
}

#[cases]
fn after_sigkill() -> Vec<Case> {
    let case = |phase: Phase| {
        Case::new(phase.name, move || {
            let place = Place::new();
            kill_in(phase, &mut phase.command(PROGRAM, &place), &place);
        })
    };
    [STARTING, WARM_UP, FAULTS, RECOVERY].map(case).into()
}

#[cases]
fn after_an_interruption_that_heals_and_judges() -> Vec<Case> {
    let case = |(signal, phase): (Signal, Phase)| {
        Case::new(format!("{signal}_in_{}", phase.name), move || {
            let place = Place::new();
            phase
                .end_by(signal, &mut phase.command(PROGRAM, &place), &place)
                .exits(130)
                .prints(r#""event":"judged""#);
            let run = place.only_run();
            assert_eq!(json(&run.join("verdict.json"))["exit"], "interrupted");
            check(&run).exits(130).prints("INTERRUPTED");
            if phase.installed > 0 {
                let faults = json_lines(&run.join("faults.jsonl"));
                assert_eq!(faults.iter().filter(|line| line["event"] == "undone").count(), phase.installed);
                assert_eq!(json(&run.join("run.json"))["end"], "interrupted");
            }
        })
    };
    [(SIGTERM, STARTING), (SIGINT, WARM_UP), (SIGINT, FAULTS), (SIGTERM, FAULTS)].map(case).into()
}

#[test]
fn after_sigkill_while_syncs_are_held_and_nodes_are_traced() {
    if support::lacks_fuse("a kill while disks hang") {
        return;
    }
    let faults = "steps: [clock: { target: n1, change: fast }, starve: { target: n2 }, \
                  disk-slow: { target: n3, hold: syncs, limit: none }, wait: 50m]";
    let (phase, place) = (Phase { faults, installed: 3, ..FAULTS }, Place::new());
    kill_in(phase, &mut phase.command(PROGRAM, &place), &place);
}

#[test]
fn after_sigkill_as_an_ordinary_user() {
    if !nix::unistd::geteuid().is_root() {
        return testkit::unsupported(
            "only root can become another user, and the other tests already run as an ordinary one",
        );
    }
    let place = Place::new();
    fs::set_permissions(place.path(), fs::Permissions::from_mode(0o777)).expect("chmod");
    let program = place.path().join("raftcheck");
    support::install(PROGRAM.as_ref(), &program);
    kill_in(FAULTS, FAULTS.command(program, &place).uid(NOBODY).gid(NOBODY), &place);
}

#[test]
fn after_a_run_that_ends_by_itself() {
    let place = Place::new();
    let short = Phase { faults: "within: 60s, steps: [kill: { target: n1 }, wait: write]", ..FAULTS };
    finish(&mut short.command(PROGRAM, &place)).exits(0);
    assert_eq!(marked(&place), BTreeSet::new());
}

/// Most of the signals fall on the start, where namespaces, mounts and processes come into being and no step can wait.
#[test]
#[ignore = "slow: it draws the moments of its signals"]
fn after_signals_at_random_moments() {
    let mut generator = ChaCha12Rng::seed_from_u64(testkit::seed());
    for signal in [SIGKILL, SIGTERM].repeat(30) {
        let place = Place::new();
        let live = Live::start(&mut FAULTS.command(PROGRAM, &place));
        let delay = Duration::from_secs_f64(generator.random::<f64>().powi(3));
        std::thread::sleep(delay);
        end_and_find_nothing_left(live, signal, &place);
        for done in place.runs().iter().map(|run| check(run)) {
            assert!(
                done.code() > 1 && !done.stderr.contains("panicked at"),
                "{signal} after {delay:?}: {done}"
            );
        }
    }
}
