//! Each node is a host of its own: its name, its `/dev/shm`, its output and its clocks.

use std::fs;
use std::path::Path;

use testkit::Case;

use crate::findings::project::{CORRECT, Project, START, Store, scenario};
use crate::support::{Done, finish, lacks_fuse, not_tested};

const PYTHON: &str = "/usr/bin/python3 -S";
const RESTART: [&str; 2] = ["kill: n1", "start: n1"];

/// A store whose nodes run a shell script at each start, and then serve at their host name. Its suite has a write, and then these steps.
fn scripted(script: &str, steps: &[&str]) -> Project {
    let start = &format!("sh -e start.sh script.sh {START}");
    let steps = [&["put: { at: n1, key: k, value: 1 }"], steps].concat();
    let project = Project::new(Store { start, ..CORRECT }, &scenario(&steps));
    // Only the script writes to standard output. The server keeps that pipe open as another descriptor.
    project.write("start.sh", "sh -e \"$1\"; shift; export LISTEN=$(uname -n); exec \"$@\" 9>&1 >/dev/null");
    project.write("script.sh", script);
    project.edit("store.yaml", "never: [PANIC]", "never: [FATAL], files: '*.log'");
    project.edit("store.yaml", "environment:", "environment:\n  FOLDER: '{folder}'");
    project
}

fn run(project: &Project) -> Done {
    project.typed("run s.yaml --verbose")
}

#[test]
fn names_resolve_at_nodes_in_commands_and_in_your_own_test() {
    let resolve = format!(
        "{PYTHON} -c 'import socket as s; print(s.gethostname(), *map(s.gethostbyname, [\"n1\", \"n3\", \"localhost\"]))'"
    );
    let project = scripted(
        &format!("{resolve}; echo '10.1.1.1 mine' >>/etc/hosts; touch /dev/shm/of-$(uname -n)"),
        &[],
    );
    project.write("ready.sh", "test $(uname -n) = $1 && test -e /dev/shm/of-$1 && grep -q ' n2$' /etc/hosts");
    project.edit("store.yaml", "get: /ready", "run: 'sh ready.sh {name}'");
    project.edit("s.yaml", "nodes: 1", "nodes: 2, spares: 1");
    let hosts = fs::read("/etc/hosts").unwrap();
    let own_test = format!("{resolve} >{}", project.file("resolved").display());
    finish(project.place.raftcheck("run s.yaml -- sh -c").arg(own_test)).exits(0);
    assert_eq!(project.output("n2", "stdout.log"), ["n2 10.77.0.1 10.77.0.3 127.0.0.1"]);
    let resolved = project.read("resolved");
    assert!(resolved.ends_with(" 10.77.0.1 10.77.0.3 127.0.0.1\n"), "{resolved}");
    assert_eq!(fs::read("/etc/hosts").unwrap(), hosts);
}

#[test]
fn shared_memory_is_private_and_survives_a_kill_but_no_power_failure() {
    if lacks_fuse("a power failure") {
        return;
    }
    let name = format!("raftcheck-test-{}", std::process::id());
    let script = format!(
        "files=$(ls /dev/shm | grep -c {name} || :) segments=$(tail -n +2 /proc/sysvipc/shm | wc -l)
         test $files = 1 || touch /dev/shm/{name}
         test $segments = 1 || {PYTHON} -c 'import ctypes; ctypes.CDLL(None).shmget(7, 1, 0o1600)'
         echo $files $segments"
    );
    let project =
        scripted(&script, &["kill: n1", "start: n1", "power-failure: n1", "start: n1"]).with_nodes(2);
    run(&project).exits(0);
    assert_eq!(project.output("n1", "stdout.log"), ["0 0", "1 1", "0 0"]);
    assert_eq!(project.output("n2", "stdout.log"), ["0 0"]);
    assert!(!Path::new("/dev/shm").join(name).exists());
}

#[test]
fn runs_and_programs_may_lie_in_the_shared_memory_of_the_host() {
    let folders = [(); 3].map(|()| tempfile::tempdir_in("/dev/shm"));
    let [Ok(runs), Ok(programs), Ok(other)] = folders else { return not_tested("a run in /dev/shm") };
    let script = programs.path().join("script.sh");
    fs::write(&script, format!("test ! -e {}; echo kept >$DATA/file", other.path().display())).unwrap();
    let project = scripted("", &[]);
    project.edit("store.yaml", "script.sh", &script.display().to_string());
    finish(project.place.raftcheck("run s.yaml --keep-data --out").arg(runs.path())).exits(0);
    assert_eq!(fs::read_to_string(runs.path().join("s/latest/nodes/n1/data/file")).unwrap(), "kept\n");
}

#[cases]
fn a_line_is_judged_although_it() -> Vec<Case> {
    let case = |name: &str, script: &'static str| {
        Case::new(name, move || {
            run(&scripted(script, &[])).exits(1).prints("never: VIOLATED");
        })
    };
    vec![
        case("is_overwritten", "echo FATAL >&2; echo fine >/dev/stderr; rm stderr.log"),
        case("never_ends", "printf FATAL"),
        case("never_ends_in_a_file", "printf FATAL >$DATA/server.log"),
    ]
}

#[test]
fn a_line_without_an_end_is_neither_excused_by_a_later_kill_nor_continued_after_it() {
    let once =
        |first: &str, later: &str| format!("if mkdir seen; then printf {first}; else echo {later}; fi");
    run(&scripted(&once("FATAL", "fine"), &RESTART)).exits(1).prints("never: VIOLATED");
    let project = scripted(&once("FAT", "AL"), &RESTART);
    run(&project).exits(0);
    assert_eq!(project.output("n1", "stdout.log"), ["FAT", "AL"]);
}

#[test]
fn a_later_process_does_not_erase_a_failed_assertion() {
    let write = |condition: bool| {
        let assertion = serde_json::json!({ "antithesis_assert": {
            "assert_type": "always", "hit": true, "must_hit": true, "condition": condition, "message": "the tree is balanced",
        } });
        format!("echo '{assertion}' >$ANTITHESIS_SDK_LOCAL_OUTPUT\n")
    };
    let project = scripted(&(write(false) + &write(true)), &[]);
    run(&project).exits(1).prints("the tree is balanced");
    project.edit("store.yaml", "start: sh", "services:\n  server:\n    start: sh");
    run(&project).exits(1).prints("the tree is balanced");
}

#[cfg(target_arch = "x86_64")]
#[test]
fn every_source_of_time_has_the_speed_of_the_run() {
    let project = scripted(&format!("{PYTHON} $FOLDER/clocks.py"), &[]);
    project.write("clocks.py", include_str!("clocks.py"));
    project.typed("run s.yaml --speed 10x").exits(0);
    let lines = project.output("n1", "stdout.log");
    assert_eq!(lines.len(), 7, "{lines:?}");
    for line in lines {
        let numbers: Vec<f64> = line.split(' ').skip(2).map(|number| number.parse().unwrap()).collect();
        // Some count whole seconds, and /proc/uptime lags while the harness stands still. By the wall clock, they would be off by 54 s.
        let tolerance = if line.starts_with("source uptime") { 40.0 } else { 4.0 };
        assert!((numbers[1] - tolerance..numbers[2] + tolerance).contains(&numbers[0]), "{line}");
    }
}

#[cfg(target_arch = "x86_64")]
#[test]
fn timestamps_of_packets_leave_a_faster_run_without_a_verdict() {
    let script = format!("{PYTHON} -c 'import socket; socket.socket().setsockopt(socket.SOL_SOCKET, 29, 1)'");
    scripted(&script, &[]).typed("run s.yaml --speed 2x").exits(77).prints("timestamps of packets");
}

#[test]
fn a_node_with_a_preloaded_leak_sanitizer_exits_normally() {
    let library = format!("/usr/lib/{}-linux-gnu/libasan.so.8", std::env::consts::ARCH);
    if !Path::new(&library).exists() {
        return not_tested(format!("a sanitizer in LD_PRELOAD ({library} is not installed)"));
    }
    run(&scripted(&format!("env LD_PRELOAD={library} cat /dev/null"), &[])).exits(0);
}
