//! `hunt`, `replay` and `shrink` on real processes, and the suite keys that they rest on.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::support::{self, Done, finish, raftcheck, slot, until};

/// Runs a command in a folder, and returns its JSON.
fn json(folder: &Path, command: &str, exit: i32) -> Value {
    let words: Vec<&str> = command.split(' ').chain(["--format", "json"]).collect();
    let done = finish(raftcheck(&words).current_dir(folder)).exits(exit);
    serde_json::from_str(&done.stdout).unwrap_or_else(|_| panic!("{done}"))
}

fn suite(folder: &Path, system: &str, faults: &str) {
    let text = format!(
        "version: 1\nname: s\nsystem: {{ use: raftkv, nodes: 3, data: memory, {system} }}\nworkload: {{ kind: register, clients: 3, rate: 60/s }}\nwarm-up: 0s\nduration: 30s\nfaults: {faults}\n"
    );
    fs::write(folder.join("s.yaml"), text).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_violation_is_found_kept_replayed_and_shrunk() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    let run = |command: &str, exit| json(folder.path(), command, exit);
    let hunt = "hunt --set persist_log=false --jobs 2 --seed 1 --for 40s";
    let finding = run(hunt, 1)["findings"][0].take();
    let directory = finding["directory"].as_str().unwrap();
    assert_eq!(run(hunt, 1)["findings"][0]["file"], finding["file"], "the kept suite comes first");
    assert_eq!(run("hunt --merge raftcheck-runs", 1)["findings"][0]["file"], finding["file"]);
    assert_eq!(run(&format!("replay {directory}"), 1)["again"]["durable-before-ack"]["failed"], 1);
    let shrunk = run(
        &format!("shrink {directory} --check durable-before-ack --runs 2 --jobs 2 --for 15s --to small.yaml"),
        0,
    );
    assert_eq!(shrunk["rate"]["failed"], 2);
    run("run small.yaml", 1);
    run("run small.yaml --set persist_log=true", 0);
}

#[test]
#[ignore = "slow"]
fn the_language_changes_the_screen_and_nothing_that_is_stored() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    let run = |command: &str| {
        finish(raftcheck(&Vec::from_iter(command.split(' '))).current_dir(folder.path())).exits(1)
    };
    run("hunt --set persist_log=false --jobs 2 --seed 1 --for 40s --lang zh --junit junit.xml")
        .prints("FAIL  发现违例");
    run("hunt --merge raftcheck-runs").prints("FAIL  found a violation");
    let merged = json(folder.path(), "hunt --merge raftcheck-runs --lang zh", 1);
    assert_eq!(merged, json(folder.path(), "hunt --merge raftcheck-runs", 1));
    for file in
        ["junit.xml", "raftcheck-runs/hunt-1-of-1.json", merged["findings"][0]["file"].as_str().unwrap()]
    {
        let text = fs::read_to_string(folder.path().join(file)).unwrap();
        assert!(!text.contains(|character| ('一'..='龥').contains(&character)), "{file}: {text}");
    }
}

#[test]
fn a_majority_must_go_on_under_a_permanent_fault() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    suite(folder.path(), "", "{ steps: [wait: write], permanent: { kill: { target: any } } }");
    json(folder.path(), "run s.yaml", 0);
    let stalled = json(folder.path(), "run s.yaml --set quorum=replication=all", 1);
    assert_eq!(stalled["runs"][0]["headline"], "violated: recovers");
}

#[test]
fn the_nodes_and_the_run_go_by_one_faster_clock() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    // At the true speed, no election would begin within these 20 s of the run.
    let system = "speed: 10x, rules: { election_timeout: 3s..5s, heartbeat_interval: 500ms }";
    suite(
        folder.path(),
        system,
        "{ within: 20s, steps: [wait: leader, pause: { target: actor }, wait: campaign] }",
    );
    json(folder.path(), "run s.yaml", 0);
    let record: Value =
        serde_json::from_slice(&fs::read(folder.path().join("raftcheck-runs/s/latest/run.json")).unwrap())
            .unwrap();
    assert!(record["moments"]["campaign"].as_u64() >= Some(1), "{record}");
}

#[test]
fn an_episode_ends_when_a_node_ends_by_itself() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    let long = include_str!("../suites/found/nodes-stay-up-260277.yaml")
        .replace("duration: 1s400ms", "duration: 50s")
        .replace("repeat: 4", "repeat: 100");
    fs::write(folder.path().join("s.yaml"), long).unwrap();
    let done =
        finish(raftcheck(&["hunt", "s.yaml", "--jobs", "1", "--for", "60s"]).current_dir(folder.path()));
    if done.stderr.contains("/dev/fuse") {
        return support::not_tested(done.stderr);
    }
    done.exits(1).prints("nodes-stay-up");
    let runs = support::run_dirs(&folder.path().join("raftcheck-runs"));
    assert_eq!(support::json(&runs.last().unwrap().join("run.json"))["end"], "interrupted");
}

/// Runs the command that follows `label` in a text, as a shell would.
fn paste(folder: &Path, text: &str, label: &str) -> Done {
    let (_, rest) = text.split_once(label).unwrap_or_else(|| panic!("no `{label}` in {text}"));
    let line = format!("raftcheck() {{ \"$0\" \"$@\"; }}; {}", rest.trim_start().lines().next().unwrap());
    finish(Command::new("sh").args(["-c", &line, env!("CARGO_BIN_EXE_raftcheck")]).current_dir(folder))
}

#[test]
fn a_finding_is_tried_at_the_true_speed_and_its_commands_can_be_pasted() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    let here = folder.path();
    let out = "Anna's runs & more";
    let typed = |words: &[&str]| finish(raftcheck(words).current_dir(here));
    let stale = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3, data: memory, rules: { election_timer: manual } }\nsteps:\n  - elect: n1\n  - isolate: n2\n  - put: { at: n1, key: k, value: 1, expect: ok }\n  - get: { at: n2, key: k }\nchecks: [linearizable]\n";
    fs::write(here.join("my suite.yaml"), stale).unwrap();
    let hunt =
        |more: &[&str]| typed(&[&["hunt", "my suite.yaml", "--jobs", "1", "--out", out], more].concat());
    let found =
        hunt(&["--set", "read_mode=local", "--speed", "2x"]).exits(1).prints("At 1x a violation came again");

    let latest = here.join(out).join("s/latest");
    let finding = latest.canonicalize().unwrap();
    let annotations = typed(&["summary", out, "--annotations"]).exits(0).stdout;
    paste(here, &annotations, "REPRODUCE WITH: ").exits(1).prints("violated again in 1 of 1");
    typed(&["replay", latest.to_str().unwrap(), "--out", out]).exits(1);
    assert_eq!(latest.canonicalize().unwrap(), finding, "a replay has moved `latest`");
    paste(here, &found.stdout.replace("--runs 20", ""), "to try it at 1x: ").exits(1);

    let second = hunt(&["--for", "1ms"]).exits(4).prints("too little was tested");
    typed(&["hunt", "--merge", out]).exits(1).prints("linearizable");
    typed(&["summary", out]).exits(0).prints("raftcheck hunt (earlier)");
    paste(here, &second.stderr, "result:").exits(0);
    typed(&["hunt", "--merge", out]).exits(4);
}

#[test]
fn an_interrupted_replay_does_not_count_the_run_that_it_cut_short() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    suite(
        folder.path(),
        "rules: { persist_log: false }",
        "{ steps: [wait: write, wait: 123ms] }\nchecks: [durable-before-ack]",
    );
    json(folder.path(), "run s.yaml", 1);
    let plan = folder.path().join("raftcheck-runs/s/latest/plan.json");
    fs::write(&plan, fs::read_to_string(&plan).unwrap().replace("123000000", "29000000000")).unwrap();

    let mut replay =
        raftcheck(&["replay", "raftcheck-runs/s/latest", "--whole", "--out", "again", "--format", "json"]);
    let child = replay.current_dir(folder.path()).stdout(Stdio::piped()).spawn().unwrap();
    let has_begun = || {
        let runs = fs::read_dir(folder.path().join("again/s")).ok()?;
        runs.flatten().find(|run| run.path().join("history.jsonl").exists())
    };
    until(Duration::from_secs(120), has_begun).expect("the replay begins");
    kill(Pid::from_raw(child.id() as i32), Signal::SIGINT).unwrap();
    let result: Value = serde_json::from_slice(&child.wait_with_output().unwrap().stdout).unwrap();
    assert_eq!(result["cut_short"], 1, "{result}");
    assert_eq!(result["again"]["durable-before-ack"]["runs"], 0, "{result}");
}

#[test]
fn a_hunt_with_fewer_nodes_leaves_out_the_shapes_that_need_more() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    let ring = "{ every: 1s, mix: [partition: { shape: [ring, isolate], for: 500ms }] }";
    suite(folder.path(), "", ring);
    let file = folder.path().join("s.yaml");
    fs::write(&file, fs::read_to_string(&file).unwrap().replace("nodes: 3", "nodes: 5")).unwrap();
    let mut hunt = raftcheck(&["hunt", "s.yaml", "--nodes", "3", "--jobs", "1", "--for", "100ms"]);
    finish(hunt.current_dir(folder.path())).exits(4).complains("ring");
}

/// A store that serves until it is killed. The first kill of all leaves it dead permanently, and later kills do no harm.
const DIES_ONCE: &str = r#"
import http.server, os, socketserver, sys
address, data, marks = sys.argv[1:]
if os.path.exists(data + "/started") and not os.path.exists(marks + "/died"):
    for name in (data + "/dead", marks + "/died"): open(name, "w").close()
open(data + "/started", "w").close()
class Handler(http.server.BaseHTTPRequestHandler):
    def say(self, status, body=b""):
        self.wfile.write(b"HTTP/1.0 %d X\r\ncontent-length: %d\r\n\r\n%s" % (status, len(body), body))
    def do_GET(self):
        if self.path == "/": self.say(200)
        else: self.say(200, open(data + self.path, "rb").read()) if os.path.exists(data + self.path) else self.say(404)
    def do_PUT(self):
        value = self.rfile.read(int(self.headers["content-length"]))
        if os.path.exists(data + "/dead"): return self.say(421)
        with open(data + "/new", "wb") as new: new.write(value)
        os.rename(data + "/new", data + self.path); self.say(200)
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer((address, 8000), Handler).serve_forever()
"#;

#[test]
#[ignore = "slow"]
fn an_outage_that_waiting_does_not_end_is_a_finding_although_it_never_comes_back() {
    let folder = tempfile::tempdir().unwrap();
    let _slot = slot();
    let store = format!(
        "name: once\nstart: [python3, once.py, '{{address}}', '{{data}}', '{}']\nready: {{ get: / }}\nrecovery: 2s\nclient:\n  port: 8000\n  read: {{ get: '/{{key}}', missing: 404 }}\n  write: {{ put: '/{{key}}', body: '{{value}}' }}\n  failed: 421\n",
        folder.path().display()
    );
    let suite = "version: 1\nname: s\nsystem: { use: ./once.yaml, nodes: 1 }\nworkload: { kind: register, clients: 2, rate: 20/s, mix: { read: 1, write: 1 } }\nwarm-up: 0s\nduration: 5s\nfaults: { steps: [kill: { target: all, limit: none, for: 100ms }, wait: 1s] }\nquiesce: 2s\nchecks: [linearizable]\n";
    for (name, text) in [("once.py", DIES_ONCE), ("once.yaml", &store), ("s.yaml", suite)] {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let hunt = json(folder.path(), "hunt s.yaml --jobs 1 --for 60s", 1);
    assert_eq!(hunt["findings"][0]["violated"][0][0], "recovers", "{hunt}");
}
