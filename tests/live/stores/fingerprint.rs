//! The fingerprint, on a store whose code lies outside the folder of its store file, and the caches that rest on it.

use std::fs;
use std::path::Path;

use runs::{Runner, StoreMatch};

use crate::failover::Calibrating;
use crate::support::twin::twin;
use crate::support::{self, Place, finish, lacks_program};

const STORE: &str = r#"name: apart
nodes: 1
start: sh {folder}/../bin/launch
startup: 60s
recovery: 30s
failover: 1s
members: "{address}"
environment:
  STATUS_FILE: "{folder}/started-as"
  NODE: "{name}"
  ADDRESS: "{address}"
  MEMBERS: "{members}"
  DATA: "{data}"
  HABITS: none
  BUGS: none
client:
  port: 8000
  limits: { op-timeout: 10s }
  read: { post: "/read/{key}", missing: 404 }
  write: { post: "/write/{key}", body: "{value}" }
"#;
const LAUNCH: &str = "top=$(dirname $0)/..\nPYTHONPATH=$top/src exec /usr/bin/python3 -S -m kv\n";
/// A launcher of the store of `tests/store`. It imports `recovery` only at a restart, and at each write it loads a hook by a name that
/// no source has.
const MAIN: &str = r#"import os
import machine
here = os.path.dirname(__file__)
open(os.path.join(here, "conf", "sync.ini")).read()
with open(os.path.join(here, "../../ci/started-as"), "w") as file:
    file.write(os.urandom(8).hex())
if os.listdir(os.environ["DATA"]):
    import recovery
write = machine.Machine.write
def write_after_hook(*arguments: object) -> object:
    exec(open(here + "/../../hoo" + "ks/write.p" + "y").read())
    return write(*arguments)
machine.Machine.write = write_after_hook
import node
"#;

fn append(place: &Place, name: &str, text: &str) {
    place.write(name, fs::read_to_string(place.path().join(name)).unwrap() + text);
}

fn checkout() -> Place {
    let place = Place::new();
    support::copy_run(twin("register").place().path(), &place.path().join("src"));
    for (name, text) in [
        ("ci/apart.yaml", STORE),
        ("bin/launch", LAUNCH),
        ("src/kv/__init__.py", "# The package.\n"),
        ("src/kv/__main__.py", MAIN),
        ("src/kv/conf/sync.ini", "sync = always\n"),
        ("src/recovery.py", "# The recovery.\n"),
        ("hooks/write.py", "# The hook.\n"),
    ] {
        place.write(name, text);
    }
    place
}

fn suite(store: &Path, nodes: u16, rest: &str) -> String {
    format!("version: 1\nname: s\nsystem: {{ use: {}, nodes: {nodes} }}\n{rest}", store.display())
}

/// The fingerprint before any run.
fn fingerprint(place: &Place) -> String {
    let text = fs::read(place.path().join("ci/apart.yaml")).unwrap();
    let folder = place.path().canonicalize().unwrap().join("ci");
    let store = suite::read_store("apart.yaml", &text, &folder).unwrap();
    let registry = suite::with_store(suite::registry(), "./apart.yaml", store);
    let text = suite("./apart.yaml".as_ref(), 1, "steps: [kill: n1]\n");
    let system = suite::read("s.yaml", text.as_bytes(), &[], &registry).unwrap().system;
    Runner::new(env!("CARGO_BIN_EXE_raftcheck")).fingerprint(&system)
}

#[track_caller]
fn assert_each_edit_changes(place: &Place, files: &[&str]) {
    let mut before = fingerprint(place);
    for file in files {
        append(place, file, "# An edit.\n");
        let after = fingerprint(place);
        assert_eq!(StoreMatch::of(&before, &after), StoreMatch::Different, "{file}: {after}");
        before = after;
    }
}

#[test]
fn code_outside_the_folder_counts_also_if_it_is_loaded_lazily() {
    assert_each_edit_changes(
        &checkout(),
        &["bin/launch", "src/kv/__main__.py", "src/recovery.py", "src/kv/conf/sync.ini"],
    );
}

#[test]
fn a_run_in_another_checkout_has_the_same_fingerprint() {
    let (place, other) = (checkout(), checkout());
    for name in [
        "src/kv/debug.log",
        "src/kv/__pycache__/__init__.cpython-30.pyc",
        "src/kv/test_log.py",
        "src/test_kv.py",
        "ci/report.py",
        "ci/junit.xml",
        "bin/release.sh",
    ] {
        other.write(name, name);
    }
    let rest = "workload: { kind: register, clients: 1, rate: 50/s, mix: { write: 1 }, op-timeout: 30s }\nwarm-up: 0s\nduration: 200ms\n";
    other.run(&suite(&other.path().join("ci/apart.yaml"), 2, rest), &[]).exits(0);
    let environment = support::json(&other.only_run().join("env.json"));
    let of_run = environment["fingerprint"].as_str().unwrap();
    assert_eq!(StoreMatch::of(of_run, &fingerprint(&place)), StoreMatch::Same, "{of_run}");
    assert_eq!(fingerprint(&other), of_run);
}

#[test]
fn the_modules_of_a_client_program_count() {
    let place = checkout();
    let client = "client:\n  port: 8000\n  program: /usr/bin/python3 -S client.py\n";
    place.write("ci/apart.yaml", format!("{}{client}", &STORE[..STORE.find("client:").unwrap()]));
    let program =
        "import sys\nsys.path.append(__file__[:-12] + 'dri' + 'vers')\nimport wire\nsys.stdin.readline()\n";
    place.write("ci/client.py", program);
    place.write("drivers/wire.py", "# The driver.\n");
    assert_each_edit_changes(&place, &["drivers/wire.py"]);
}

#[test]
fn a_store_that_does_not_start_matches_no_other() {
    let place = checkout();
    let before = fingerprint(&place);
    place.write("src/kv/__init__.py", "raise SystemExit(1)\n");
    assert_eq!(StoreMatch::of(&before, &fingerprint(&place)), StoreMatch::Unknown);
}

#[test]
fn a_shared_library_behind_a_wrapper_counts() {
    if lacks_program("cc", "the fingerprint of a shared library") {
        return;
    }
    let place = checkout();
    place.write("bin/launch", format!("$(dirname $0)/check || exit\n{LAUNCH}"));
    place.write("check.c", "int answer(void);\nint main(void) { return answer() < 0; }\n");
    let compile = |arguments: &str| {
        finish(std::process::Command::new("cc").args(arguments.split(' ')).current_dir(place.path()))
            .exits(0);
    };
    let with_answer = |answer: u8| {
        place.write("lib/answer.c", format!("int answer(void) {{ return {answer}; }}\n"));
        compile("-shared -fPIC -o lib/libanswer.so lib/answer.c");
    };
    with_answer(1);
    compile("-o bin/check check.c -Llib -lanswer -Wl,-rpath,$ORIGIN/../lib");
    let before = fingerprint(&place);
    with_answer(2);
    assert_eq!(StoreMatch::of(&before, &fingerprint(&place)), StoreMatch::Different);
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_control_run_is_reused_only_while_all_code_that_ran_is_unchanged() {
    let place = checkout();
    let ask = Calibrating {
        line: "ask unavailability-during-election --store ci/apart.yaml",
        marker: "The stated failover time is",
    };
    let is_reused = || ask.output(&place).contains("control run is reused");
    assert!(!is_reused());
    assert!(is_reused());
    for file in ["src/kv/__init__.py", "hooks/write.py"] {
        append(&place, file, "# An edit.\n");
        assert!(!is_reused(), "{file}");
    }
}
