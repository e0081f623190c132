//! A store that a file describes, from `try` to a verdict. The store is the bundled node, described as if it were somebody else's.

mod answers;
mod audit;
mod deployments;
mod fingerprint;
mod image;
mod maelstrom;
mod paths;
mod read_errors;
mod real;
mod reports;
mod saved_clusters;
mod services;
mod sql;
mod storage;
mod writes;

use std::path::Path;

use crate::support::twin::twin;
use crate::support::{finish, raftcheck};

/// Reads are `log` or `local`. Without pre-vote and leases nothing else of the node shows.
fn describe(folder: &Path) {
    let node = env!("CARGO_BIN_EXE_raftcheck");
    // With the default timeout, a busy host would start elections.
    let rules = "--rule read_mode={reads} --rule election_timeout=1500ms..2s";
    let text = format!(
        r#"name: their-kv
settings: {{ reads: [log, local] }}
members: "{{name}}={{address}}"
start:
  first: {node} node --id {{name}} --members {{members}} --data-dir {{data}} {rules} --bootstrap --control
  again: {node} node --id {{name}} --members {{members}} --data-dir {{data}} {rules} --control
startup: 60s
recovery: 60s
ready: {{ get: /status }}
leader: {{ get: /status, value: /role, has: leader, term: /term }}
client:
  port: 7001
  limits: {{ op-timeout: 10s }}
  read: {{ get: "/kv/{{key}}", value: /value }}
  write: {{ put: "/kv/{{key}}", body: "{{value}}" }}
  failed: 421
"#
    );
    std::fs::write(folder.join("their-kv.yaml"), text).expect("written");
}

#[test]
fn a_described_store_is_tried_and_its_old_reads_are_found() {
    let folder = tempfile::tempdir().expect("a folder");
    describe(folder.path());
    let here = |arguments: &[&str]| {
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
    // The only client overwrites its key at the other nodes, so a local read at n3 is stale.
    let suite = "version: 1
name: theirs
system: { use: ./their-kv.yaml, nodes: 3 }
workload: { kind: register, clients: 1, rate: 50/s, keys: 1, mix: { write: 1 }, op-timeout: 2s }
warm-up: 0s
within: 60s
steps:
  - isolate: n3
  - wait: leader() != n3
  - { repeat: 10, do: [wait: write] }
  - get: { at: n3, key: r0-0, timeout: 10s }
";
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
fn a_node_that_refuses_root_runs_as_an_ordinary_user() {
    let store = twin("echo").functions(&["echo"]).before_start("test $(id -u) != 0 || exit 9");
    store.clone().store("user: root").tried().exits(1).complains("exit status: 9");
    store.store("user: ordinary").tried().exits(0);
}

#[test]
fn a_copy_of_a_store_that_comes_with_raftcheck_works_and_is_not_written_over() {
    let folder = tempfile::tempdir().expect("a folder");
    let here = |arguments: &[&str]| finish(raftcheck(arguments).current_dir(folder.path()));
    here(&["init", "mine", "--like", "course-raft"]).exits(0);
    here(&["init", "mine", "--like", "course-raft"]).exits(64).complains("nothing was written");
    here(&["run", "kill", "--store", "mine.yaml", "--dry-run"]).exits(0).complains("`keeps: nothing`");
    here(&["try", "mine.yaml"]).exits(0).prints("the next write succeeded");
}
