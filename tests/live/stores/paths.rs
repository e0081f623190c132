//! A store file and its runs in a folder whose name a shell would take apart.

use std::fs;

use crate::support::{finish, raftcheck};

const FOLDER: &str = "Our Stores & 'co' $x\"";

/// The node gets its directory through a configuration file and a script, and neither has quotes.
const SCRIPT: &str = r#". $1
touch $dir/started $HOME/started $TMPDIR/started
exec $2 node --id $3 --members $4 --data-dir $dir/kv --bootstrap
"#;

#[test]
fn paths_with_special_characters_work_and_nothing_is_written_beside_them() {
    let root = tempfile::tempdir().expect("a folder");
    let folder = root.path().join(FOLDER).join("store");
    fs::create_dir_all(&folder).expect("made");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_raftcheck"), folder.join("../server")).expect("linked");
    let store = r#"name: spaced
members: "{name}={address}"
build: sh -c 'cp {folder}/template {folder}/node.sh'
files: { node.conf: "dir={data}" }
start: sh -c 'echo up >> {data}/starts; exec sh {folder}/node.sh {data}/node.conf {folder}/../server {name} {members}'
ready: { run: "sh -c 'test -e {data}/started'" }
startup: 60s
recovery: 30s
client:
  port: 7001
  read: { get: "/kv/{key}", value: /value }
  write: { put: "/kv/{key}", body: "{value}" }
"#;
    let suite = "version: 1\nname: calm\nsystem: { use: ./spaced.yaml, nodes: 1 }\nwarm-up: 0s\nduration: 100ms\n\
                 workload: { kind: register, clients: 2, rate: 50/s, mix: { read: 1, write: 1 }, op-timeout: 30s }\nexpect: safe\n";
    for (name, text) in [("spaced.yaml", store), ("template", SCRIPT), ("calm.yaml", suite)] {
        fs::write(folder.join(name), text).expect("written");
    }
    finish(raftcheck(&["run", "calm.yaml", "--out", "runs"]).current_dir(&folder)).exits(0);
    let beside: Vec<_> =
        fs::read_dir(root.path()).expect("listed").flatten().map(|entry| entry.file_name()).collect();
    assert_eq!(beside, [FOLDER]);
    assert!(folder.join("runs/calm/latest/nodes/n1/stderr.log").exists());

    fs::write(folder.join("template"), "echo last words >&2; exit 3").expect("written");
    let failed = finish(raftcheck(&["run", "calm.yaml", "--out", "runs"]).current_dir(&folder)).exits(64);
    let log = failed.stdout.lines().find(|line| line.contains("the end of")).unwrap_or_default();
    assert!(log.contains("/store/runs/calm/"), "the user does not know the second path\n{failed}");
}
