//! A store that cannot be started, because its file, its program, its build or its image is wrong.

use std::process::Stdio;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::support::twin::{Twin, twin};
use crate::support::{DEADLINE, ended, finish, processes, raftcheck, until};

/// No node starts here, so the host needs no Python.
fn store() -> Twin {
    twin("register").replace("/usr/bin/python3", "/bin/false")
}

#[test]
fn a_store_file_and_a_suite_are_told_apart() {
    let place = store().place();
    place.write("plan.yaml", "version: 1\nname: plan\nsystem: { use: raftkv }\nsteps: [kill: n1]\n");
    place
        .typed("run store.yaml --seed 4")
        .exits(64)
        .complains("raftcheck run partition --store store.yaml --seed 4");
    place.typed("run plan.yaml store.yaml").exits(64).complains("raftcheck run plan.yaml --store store.yaml");
    for line in ["try plan.yaml", "run kill --store plan.yaml"] {
        place.typed(line).exits(64).complains("plan.yaml is a suite").complains("raftcheck run plan.yaml");
    }
    place.typed("try store.yaml --out node.py").exits(70).complains("node.py: this is no directory");
}

#[test]
fn a_failing_build_shows_its_output_and_only_a_missing_tool_is_to_be_installed() {
    let with = |build: &str| store().store(&format!("install: get-it\nbuild: {build}")).tried();
    let done = with("sh -c 'echo line 7 is $((6*7)); exit 2'").exits(64).complains("line 7 is 42");
    assert!(!done.stderr.contains("get-it"), "{done}");
    with("no-such-compiler").exits(77).complains("get-it");
}

#[test]
fn a_build_and_a_version_end_with_raftcheck_and_leave_nothing() {
    for (key, line, signal) in [
        ("build", "run partition --store store.yaml", Signal::SIGINT),
        ("version", "hunt store.yaml", Signal::SIGINT),
        ("build", "try store.yaml", Signal::SIGKILL),
    ] {
        let place = store().store(&format!("{key}: sh slow.sh")).place();
        place.write(
            "slow.sh",
            "trap '' TERM INT; setsid --fork sh -c 'touch begun; exec sleep 600'; sleep 600\n",
        );
        let marker = place.path().display().to_string();
        let log = place.path().join("stderr");
        let mut command = place.raftcheck(line);
        command.env("MARKER", &marker).stdout(Stdio::null());
        let mut child = command.stderr(std::fs::File::create(&log).unwrap()).spawn().unwrap();
        let is_told = || std::fs::read_to_string(&log).unwrap().contains("slow.sh");
        until(DEADLINE, || (place.path().join("begun").exists() && is_told()).then_some(()))
            .expect("it says that it runs");
        kill(Pid::from_raw(child.id() as i32), signal).unwrap();
        assert_eq!(ended(&mut child).code(), (signal == Signal::SIGINT).then_some(130), "{line}");
        let left = || processes::marked(place.path(), &marker);
        assert!(until(DEADLINE, || left().is_empty().then_some(())).is_some(), "{line}: {:?}", left());
    }
}

#[test]
fn a_store_that_is_not_installed_is_unavailable_and_says_how_to_get_it() {
    let folder = tempfile::tempdir().expect("a folder");
    let text = "name: missing\ninstall: make the-server\nstart: no-such-server {address}\n\
                client: { port: 1, read: { get: /a }, write: { put: /a } }\n";
    std::fs::write(folder.path().join("missing.yaml"), text).expect("written");
    let mut command = raftcheck(&["run", "partition", "--store", "missing.yaml"]);
    command.current_dir(folder.path());
    let done = finish(&mut command).exits(77);
    assert!(done.stderr.contains("no-such-server") && done.stderr.contains("make the-server"), "{done}");
}

#[test]
fn a_damaged_image_is_bad_input_and_a_missing_one_is_not() {
    let place = store().store("image: ./layout").place();
    let tried =
        || finish(place.raftcheck("try store.yaml").env("XDG_CACHE_HOME", place.path().join("cache")));
    tried().exits(77).complains("cannot be unpacked");
    place.write("layout", "no archive");
    tried().exits(64).complains("it is no whole tar archive").complains("download it again");
}
