//! Each node is a host of its own: its name, its `/dev/shm`, its output and its clocks.

use std::fs;
use std::path::Path;

use crate::support::{Done, Place, finish, lacks_fuse, not_tested, raftcheck, slot};

const CALM: &str = "duration: 300ms";

/// A store whose nodes run a shell script at each start, and then serve at their host name.
struct Store {
    place: Place,
    file: String,
}

impl Store {
    fn new(script: &str) -> Self {
        let place = Place::new();
        place.write("node.py", include_str!("node.py"));
        place.write("script.sh", script);
        let file = "name: scripted
start: python3 node.py {folder}/register script.sh
environment: { DATA: '{data}', FOLDER: '{folder}' }
logs: { never: [FATAL], files: '*.log' }
startup: 60s
client:
  port: 8000
  read: { get: '/{key}', missing: 404 }
  write: { put: '/{key}', body: '{value}' }
";
        Self { place, file: file.to_owned() }
    }

    /// Writes the store file, and returns a suite with these keys of `system` and these further lines.
    fn suite(&self, system: &str, rest: &str) -> String {
        format!(
            "version: 1
name: hosts
system: {{ use: {}, {system} }}
workload: {{ kind: register, clients: 2, rate: 40/s, keys: 2, mix: {{ read: 1, write: 1 }}, op-timeout: 20s }}
quiesce: 30s
expect: safe
{rest}
",
            self.place.write("store.yaml", &self.file).display()
        )
    }

    fn run(&self, system: &str, rest: &str) -> Done {
        self.place.run(&self.suite(system, rest), &[])
    }

    fn printed(&self, node: &str) -> Vec<String> {
        let log = fs::read_to_string(self.place.only_run().join("nodes").join(node).join("stdout.log"));
        log.unwrap().lines().map(str::to_owned).collect()
    }
}

/// The lines of a suite that crash n1 with each of these steps, and start it again.
fn faults(verbs: &[&str]) -> String {
    let steps: Vec<String> = verbs.iter().map(|verb| format!("{{ {verb}: n1 }}, {{ start: n1 }}")).collect();
    format!("within: 60s\nsteps: [{}]", steps.join(", "))
}

#[test]
fn names_resolve_at_nodes_in_commands_and_in_your_own_test() {
    let resolve = "python3 -c 'import socket as s; print(s.gethostname(), *map(s.gethostbyname, [\"n1\", \"n3\", \"localhost\"]))'";
    let mut store =
        Store::new(&format!("{resolve}; echo '10.1.1.1 mine' >>/etc/hosts; touch /dev/shm/of-$(uname -n)"));
    store
        .place
        .write("ready.sh", "test $(uname -n) = $1 && test -e /dev/shm/of-$1 && grep -q ' n2$' /etc/hosts");
    store.file.push_str("ready: { run: 'sh ready.sh {name}' }\n");
    let hosts = fs::read("/etc/hosts").unwrap();
    let own_test = format!("{resolve} >{}/resolved", store.place.path().display());
    store.place.run(&store.suite("nodes: 2, spares: 1", CALM), &["--", "sh", "-c", &own_test]).exits(0);
    assert_eq!(store.printed("n2"), ["n2 10.77.0.1 10.77.0.3 127.0.0.1"]);
    let resolved = fs::read_to_string(store.place.path().join("resolved")).unwrap();
    assert!(resolved.ends_with(" 10.77.0.1 10.77.0.3 127.0.0.1\n"), "{resolved}");
    assert_eq!(fs::read("/etc/hosts").unwrap(), hosts);
}

#[test]
fn shared_memory_is_private_and_survives_a_kill_but_no_power_failure() {
    if lacks_fuse("a power failure") {
        return;
    }
    let name = format!("raftcheck-test-{}", std::process::id());
    let store = Store::new(&format!(
        "files=$(ls /dev/shm | grep -c {name} || :) segments=$(tail -n +2 /proc/sysvipc/shm | wc -l)
         test $files = 1 || touch /dev/shm/{name}
         test $segments = 1 || python3 -c 'import ctypes; ctypes.CDLL(None).shmget(7, 1, 0o1600)'
         echo $files $segments"
    ));
    store.run("nodes: 2", &faults(&["kill", "power-failure"])).exits(0);
    assert_eq!(store.printed("n1"), ["0 0", "1 1", "0 0"]);
    assert_eq!(store.printed("n2"), ["0 0"]);
    assert!(!Path::new("/dev/shm").join(name).exists());
}

#[test]
fn runs_and_programs_may_lie_in_the_shared_memory_of_the_host() {
    let folders = [(); 3].map(|()| tempfile::tempdir_in("/dev/shm"));
    let [Ok(runs), Ok(programs), Ok(other)] = folders else { return not_tested("a run in /dev/shm") };
    let script = programs.path().join("script.sh");
    fs::write(&script, format!("test ! -e {}; echo kept >$DATA/file", other.path().display())).unwrap();
    let mut store = Store::new("");
    store.file = store.file.replace("script.sh", &script.display().to_string());
    let suite = store.place.write("suite.yaml", store.suite("nodes: 1", CALM));
    let _slot = slot();
    finish(raftcheck(&["run"]).arg(suite).arg("--out").arg(runs.path())).exits(0);
    assert_eq!(fs::read_to_string(runs.path().join("hosts/latest/nodes/n1/data/file")).unwrap(), "kept\n");
}

#[test]
fn a_line_is_judged_although_it_is_overwritten_or_never_ends() {
    for script in [
        "echo FATAL >&2; echo fine >/dev/stderr; rm stderr.log",
        "printf FATAL",
        "printf FATAL >$DATA/server.log",
    ] {
        Store::new(script).run("nodes: 1", CALM).exits(1).prints("never: VIOLATED");
    }
}

#[test]
fn a_line_without_an_end_is_neither_excused_by_a_later_kill_nor_continued_after_it() {
    let once =
        |first: &str, later: &str| format!("if mkdir seen; then printf {first}; else echo {later}; fi");
    Store::new(&once("FATAL", "fine")).run("nodes: 1", &faults(&["kill"])).exits(1).prints("never: VIOLATED");
    let store = Store::new(&once("FAT", "AL"));
    store.run("nodes: 1", &faults(&["kill"])).exits(0);
    assert_eq!(store.printed("n1"), ["FAT", "AL"]);
}

#[test]
fn a_later_process_does_not_erase_a_failed_assertion() {
    let write = |condition: bool| {
        let assertion = serde_json::json!({ "antithesis_assert": {
            "assert_type": "always", "hit": true, "must_hit": true, "condition": condition, "message": "the index is sorted",
        } });
        format!("echo '{assertion}' >$ANTITHESIS_SDK_LOCAL_OUTPUT\n")
    };
    let mut store = Store::new(&(write(false) + &write(true)));
    store.run("nodes: 1", CALM).exits(1).prints("the index is sorted");
    store.file = store.file.replace("start: python3", "services:\n  server:\n    start: python3");
    store.run("nodes: 1", CALM).exits(1).prints("the index is sorted");
}

#[cfg(target_arch = "x86_64")]
#[test]
fn every_source_of_time_has_the_speed_of_the_run() {
    let store = Store::new("python3 $FOLDER/clocks.py");
    store.place.write("clocks.py", include_str!("clocks.py"));
    store.run("nodes: 1, speed: 10x", "duration: 3s").exits(0);
    let lines = store.printed("n1");
    assert_eq!(lines.len(), 7, "{lines:?}");
    for line in lines {
        let numbers: Vec<f64> = line.split(' ').skip(2).map(|number| number.parse().unwrap()).collect();
        // Some count whole seconds, and /proc/uptime may lag. In true time, they would be off by nine.
        assert!((numbers[1] - 4.0..numbers[2] + 4.0).contains(&numbers[0]), "{line}");
    }
}

#[cfg(target_arch = "x86_64")]
#[test]
fn timestamps_of_packets_leave_a_faster_run_without_a_verdict() {
    let store =
        Store::new("python3 -c 'import socket; socket.socket().setsockopt(socket.SOL_SOCKET, 29, 1)'");
    let done = store.run("nodes: 1, speed: 2x", CALM);
    assert!(done.code() > 1 && done.to_string().contains("timestamps of packets"), "{done}");
}

#[test]
fn a_node_with_a_preloaded_leak_sanitizer_exits_normally() {
    let library = format!("/usr/lib/{}-linux-gnu/libasan.so.8", std::env::consts::ARCH);
    if !Path::new(&library).exists() {
        return not_tested(format!("a sanitizer in LD_PRELOAD ({library} is not installed)"));
    }
    Store::new(&format!("env LD_PRELOAD={library} cat /dev/null")).run("nodes: 1", CALM).exits(0);
}
