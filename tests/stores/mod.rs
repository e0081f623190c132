//! A store that a file describes, from `try` to a verdict. The store is the bundled node, described as if it were somebody else's.

mod answers;
mod audit;
mod fingerprint;
mod image;
mod maelstrom;
mod paths;
mod read_errors;
mod real;
mod reports;
mod saved_clusters;
mod storage;

use std::path::Path;

use crate::support::{finish, raftcheck, slot};

/// Reads are `log` or `local`. Without pre-vote and leases nothing else of the node shows.
fn describe(folder: &Path) {
    let node = env!("CARGO_BIN_EXE_raftcheck");
    let text = format!(
        r#"name: their-kv
settings: {{ reads: [log, local] }}
members: "{{name}}={{address}}"
start:
  first: {node} node --id {{name}} --members {{members}} --data-dir {{data}} --rule read_mode={{reads}} --bootstrap --control
  again: {node} node --id {{name}} --members {{members}} --data-dir {{data}} --rule read_mode={{reads}} --control
ready: {{ get: /status }}
leader: {{ get: /status, value: /role, has: leader, term: /term }}
client:
  port: 7001
  read: {{ get: "/kv/{{key}}", value: /value }}
  write: {{ put: "/kv/{{key}}", body: "{{value}}" }}
  failed: 421
"#
    );
    std::fs::write(folder.join("their-kv.yaml"), text).expect("written");
}

#[test]
#[ignore = "slow"]
fn a_described_store_is_tried_and_its_old_reads_are_found() {
    let folder = tempfile::tempdir().expect("a folder");
    describe(folder.path());
    let here = |arguments: &[&str]| {
        let _slot = slot();
        let mut command = raftcheck(arguments);
        command.current_dir(folder.path());
        finish(&mut command)
    };
    let tried = here(&["try", "their-kv.yaml"]).exits(0);
    for line in [
        "3 nodes answer",
        "says that it leads",
        "the next write succeeded",
        "the last acknowledged write is there",
    ] {
        assert!(tried.stdout.contains(line), "{line}: {tried}");
    }
    let suite = "version: 1\nname: theirs\nsystem: { use: ./their-kv.yaml, nodes: 3 }\n\
                 workload: { kind: register, rate: 400/s, keys: 2, mix: { read: 1, write: 1 }, op-timeout: 500ms }\nduration: 4s\n\
                 faults: { every: 1s..1500ms, mix: [{ partition: { shape: isolate-leader, for: 800ms } }] }\nquiesce: 10s\n";
    std::fs::write(folder.path().join("safe.yaml"), format!("{suite}expect: safe\n")).expect("written");
    here(&["run", "safe.yaml", "--seed", "1"]).exits(0);
    std::fs::write(
        folder.path().join("old.yaml"),
        format!("{suite}expect: {{ violates: [linearizable] }}\n"),
    )
    .expect("written");
    here(&["run", "old.yaml", "--seed", "1", "--set", "reads=local"]).exits(0);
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
fn a_node_that_refuses_root_runs_as_an_ordinary_user() {
    let folder = tempfile::tempdir().expect("a folder");
    describe(folder.path());
    let file = folder.path().join("their-kv.yaml");
    let text = std::fs::read_to_string(&file).expect("read");
    let text = text.replace("first: ", r#"first: sh -c 'test $(id -u) != 0 && exec "$@"' - "#);
    for (user, exit) in [("root", 1), ("ordinary", 0)] {
        std::fs::write(&file, format!("{text}user: {user}\n")).expect("written");
        let _slot = slot();
        finish(raftcheck(&["try", "their-kv.yaml"]).current_dir(folder.path())).exits(exit);
    }
}

#[test]
fn another_store_gets_disks_that_behave_like_ext4() {
    let planned =
        finish(&mut raftcheck(&["run", "disk", "--store", "etcd-gateway", "--dry-run", "--format", "json"]));
    let planned = planned.exits(0).complains("`directories: strict` is left out");
    assert!(planned.stdout.contains("power-failure") && !planned.stdout.contains(r#""strict""#), "{planned}");
}

#[test]
fn a_copy_of_a_store_that_comes_with_raftcheck_works_and_is_not_written_over() {
    let folder = tempfile::tempdir().expect("a folder");
    let here = |arguments: &[&str]| finish(raftcheck(arguments).current_dir(folder.path()));
    here(&["init", "mine", "--like", "course-raft"]).exits(0);
    here(&["init", "mine", "--like", "course-raft"]).exits(64).complains("nothing was written");
    here(&["run", "kill", "--store", "mine.yaml", "--dry-run"]).exits(0).complains("`keeps: nothing`");
    let _slot = slot();
    here(&["try", "mine.yaml"]).exits(0).prints("the next write succeeded");
}
