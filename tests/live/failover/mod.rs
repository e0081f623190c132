//! The one measurement of the failover time, which `run`, `hunt`, `ask` and `profile` share, and the check of the host before it.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::process::Command;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::support::twin::{LEADER, Twin, twin};
use crate::support::{self, DEADLINE, Done, Place, finish, json, until};

const REUSED: &str = "an earlier measurement of its failover time is reused";
const SECOND: u64 = 1_000_000_000;

/// A command that goes on for long after its calibration.
#[derive(Clone, Copy)]
pub(crate) struct Calibrating<'a> {
    pub(crate) line: &'a str,
    /// A text that the command prints when its calibration is over.
    pub(crate) marker: &'a str,
}

const RUN: Calibrating<'_> =
    Calibrating { line: "run partition --store store.yaml --for 10m --format jsonl", marker: "\"phase\"" };
const HUNT: Calibrating<'_> =
    Calibrating { line: "hunt store.yaml --speed 1x --jobs 1 --for 10m", marker: "faults are timed for" };
const ASK: Calibrating<'_> =
    Calibrating { line: "ask ghost-write --store store.yaml", marker: "The measured failover time is" };
const PROFILE: Calibrating<'_> = Calibrating { line: "profile store.yaml --question ghost-write", ..ASK };

impl Calibrating<'_> {
    /// Interrupts the command after its calibration, and returns its output in one line.
    pub(crate) fn output(self, place: &Place) -> String {
        let log = tempfile::NamedTempFile::new().unwrap();
        let file = || log.as_file().try_clone().unwrap();
        let mut command = place.raftcheck(self.line);
        let mut child = command.args(["--out", "runs"]).stdout(file()).stderr(file()).spawn().unwrap();
        let output = || Vec::from_iter(fs::read_to_string(log.path()).unwrap().split_whitespace()).join(" ");
        let calibrated = until(DEADLINE, || {
            assert_eq!(child.try_wait().unwrap(), None, "{}: {}", self.line, output());
            output().contains(self.marker).then_some(())
        });
        kill(Pid::from_raw(child.id() as i32), Signal::SIGINT).unwrap();
        let code = support::ended(&mut child).code();
        assert_eq!((calibrated, code), (Some(()), Some(130)), "{}: {}", self.line, output());
        output()
    }
}

fn store(habits: &str) -> Twin {
    twin("register")
        .functions(&["read", "write"])
        .replace("habits: { default: none }", &format!("habits: {{ default: {habits} }}"))
        .store("  limits: { rate: 20/s, clients: 3, op-timeout: 3s, value-size: 0 }\nnodes: 3\nrecovery: 30s")
        .store(LEADER)
}

/// A correct store whose first cluster gets this variable. `marks` lies apart from the store, whose fingerprint must not change.
fn with_other_first_cluster(marks: &Place, variable: &str) -> Place {
    let command = format!("mkdir {}/{{name}} && export {variable}", marks.path().display());
    let writable = format!("writable: {}", marks.path().display());
    store("failover").store(&writable).before_start(&command).place()
}

/// The samples in each file of the cache.
fn saved_samples(place: &Place) -> Vec<Vec<u64>> {
    let files = fs::read_dir(place.out().join("calibration")).into_iter().flatten().flatten();
    files.filter_map(|file| serde_json::from_value(json(&file.path())["samples_ns"].take()).ok()).collect()
}

#[track_caller]
fn assert_reuse(place: &Place, command: Calibrating<'_>, is_expected: bool) {
    let output = command.output(place);
    assert_eq!(output.contains(REUSED), is_expected, "{}\n{output}", command.line);
}

#[test]
#[ignore = "slow: it makes many runs"]
fn all_commands_share_one_measurement_until_the_store_changes() {
    let place = store("failover").place();
    assert_reuse(&place, RUN, false);
    let saved = saved_samples(&place);
    for command in [HUNT, ASK, PROFILE] {
        assert_reuse(&place, command, true);
    }
    // This hunt ends before an election timeout, so it has no time of its own to save.
    let forgetful = place.typed("hunt store.yaml --speed 1x --jobs 1 --for 1s --fresh --out runs").exits(4);
    assert!(!forgetful.stderr.contains(REUSED), "{forgetful}");
    assert_eq!(saved_samples(&place), saved);
    place.write("raft.py", fs::read_to_string(place.path().join("raft.py")).unwrap() + "# An edit.\n");
    assert_reuse(&place, ASK, false);
    assert_reuse(&place, RUN, true);
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_slow_first_sample_is_followed_by_others() {
    let marks = Place::new();
    let place = with_other_first_cluster(&marks, "HABITS=failover+slow-after-cuts+shares-log");
    RUN.output(&place);
    let samples = saved_samples(&place).remove(0);
    assert!(samples.len() > 1 && samples.is_sorted(), "{samples:?}");
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_store_that_is_slower_to_replace_an_isolated_leader_is_timed_by_that() {
    let place = store("failover+slow-after-cuts+shares-log").place();
    ASK.output(&place);
    let samples = saved_samples(&place).remove(0);
    assert!(samples.iter().any(|sample| *sample > 3 * SECOND), "{samples:?}");
    let output = RUN.output(&place);
    assert!(output.contains(REUSED) && output.contains("times as long"), "{output}");
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_pause_is_measured_if_no_node_replaces_an_isolated_leader() {
    let place = store("failover+ignores-cuts").replace("recovery: 30s", "recovery: 10s").place();
    // This waits until `ask` has printed a measured time.
    ASK.output(&place);
    let output = RUN.output(&place);
    assert!(output.contains("no other node took over"), "{output}");
}

#[test]
fn a_violation_in_the_measurement_fails_the_run_and_is_not_saved() {
    let marks = Place::new();
    let place = with_other_first_cluster(&marks, "BUGS=forgets");
    place
        .typed("run partition --store store.yaml --for 4s --out runs")
        .exits(1)
        .prints("failover-measurement");
    assert_eq!(saved_samples(&place), Vec::<Vec<u64>>::new());
}

#[test]
#[ignore = "slow: it runs two suites twice"]
fn a_violation_in_the_measurement_counts_in_any_order_of_the_suites() {
    for suites in ["kill partition", "partition kill"] {
        let marks = Place::new();
        let place = with_other_first_cluster(&marks, "BUGS=forgets");
        // `kill` has one fault in this time. With this seed, it hits the leader, so that the run is not vacuous.
        let run = format!("run {suites} --store store.yaml --for 6s --seed 5 --out runs");
        let done = place.typed(&run).exits(1);
        done.prints("FAIL failover-measurement").prints("2 of 3 runs as expected");
        place.typed("summary runs").prints("2 of 3 runs as expected");
    }
}

/// Runs raftcheck in the folder of a store, as a user who may not open /dev/fuse.
fn without_fuse(place: &Place, arguments: &[&str]) -> Option<Done> {
    const NOBODY: u32 = 65534;
    let is_fuse_public = fs::metadata("/dev/fuse").is_ok_and(|fuse| fuse.permissions().mode() & 0o006 != 0);
    if !nix::unistd::geteuid().is_root() || is_fuse_public {
        testkit::unsupported("only root can become a user who may not open /dev/fuse");
        return None;
    }
    fs::set_permissions(place.path(), fs::Permissions::from_mode(0o777)).unwrap();
    let program = place.path().join("raftcheck");
    support::install(env!("CARGO_BIN_EXE_raftcheck").as_ref(), &program);
    let mut command = Command::new(program);
    command.args(arguments).current_dir(place.path()).env("HOME", place.path());
    Some(finish(command.uid(NOBODY).gid(NOBODY)))
}

#[test]
fn a_host_without_fuse_is_told_before_the_calibration() {
    let place = store("failover").place();
    let ask = ["ask", "disk-full-leader", "--store", "store.yaml", "--lang", "en", "--out", "runs"];
    let Some(done) = without_fuse(&place, &ask) else { return };
    let done = done.exits(77);
    assert!(!place.path().join("runs").exists(), "nothing was run\n{done}");
}

#[test]
fn a_run_that_the_host_refuses_shows_the_remedy_and_no_checks() {
    let Some(done) = without_fuse(&store("failover").place(), &["run", "disk"]) else { return };
    let done = done.exits(77).prints("to fix it: sudo");
    assert!(!done.stdout.contains("inconclusive") && !done.stdout.contains("missed"), "{done}");
}
