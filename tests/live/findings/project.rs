//! A user's project for tests of several commands: a folder with the store of `tests/store`, its store file and suites.
//!
//! The store file has only registers, so a hunt draws no other workload. The habits and bugs are its defaults, so a test can fix a bug
//! without a `--set`, which would make the store another subject of the hunt.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::support::twin::twin;
use crate::support::{self, DEADLINE, Done, Place, until};

/// The fault that restarts all nodes.
pub(crate) const KILL: &str = "kill: { target: all, limit: none, for: 10ms }";
/// The result of the latest hunt.
pub(crate) const RESULT: &str = "raftcheck-runs/hunt-1-of-1.json";
/// The command that starts a node.
pub(crate) const START: &str = "/usr/bin/python3 -B -S node.py";

/// One release of the store. `tests/store/traits.py` lists the habits and the bugs.
#[derive(Clone, Copy)]
pub(crate) struct Store<'a> {
    pub(crate) habits: &'a str,
    pub(crate) bugs: &'a str,
    /// The text that some habits and bugs print.
    pub(crate) message: &'a str,
    pub(crate) start: &'a str,
    /// Further lines of the store file.
    pub(crate) keys: &'a str,
}

pub(crate) const CORRECT: Store<'_> =
    Store { habits: "none", bugs: "none", message: "PANIC: the log is torn", start: START, keys: "" };
/// This store violates `never` at each start, and otherwise works.
pub(crate) const PANICKING: Store<'_> = Store { habits: "prints-message", ..CORRECT };

impl<'a> Store<'a> {
    pub(crate) fn crashing_at_restart(message: &'a str) -> Self {
        Self { bugs: "never-restarts", message, ..CORRECT }
    }

    /// The limit on values saves a hunt its probe of their sizes.
    fn file(self) -> String {
        let Self { habits, bugs, start, keys, .. } = self;
        let message = Value::from(self.message);
        format!(
            "name: twin
nodes: 1
settings: {{ habits: {{ default: '{habits}' }}, bugs: {{ default: '{bugs}' }} }}
members: '{{address}}'
start: {start}
environment:
  NODE: '{{name}}'
  ADDRESS: '{{address}}'
  MEMBERS: '{{members}}'
  DATA: '{{data}}'
  HABITS: '{{habits}}'
  BUGS: '{{bugs}}'
  MESSAGE: {message}
ready: {{ get: /ready }}
startup: 60s
logs: {{ never: [PANIC] }}
client:
  port: 8000
  limits: {{ value-size: 0 }}
  failed: [421, 429]
  read: {{ post: '/read/{{key}}', missing: 404 }}
  write: {{ post: '/write/{{key}}', body: '{{value}}' }}
{keys}
"
        )
    }
}

/// The suite `s`, with one node, one client and these planned faults. Its warm-up and its recovery each end after a number of calls.
/// Each write has a key of its own, so no later write hides a loss.
pub(crate) fn suite(faults: &str) -> String {
    format!(
        "version: 1
name: s
system: {{ use: ./store.yaml, nodes: 1 }}
workload: {{ kind: register, clients: 1, rate: 100/s, op-timeout: 60s, mix: {{ read: 1, write: 1 }}, write-once: 100% }}
warm-up: 0s
duration: 10m
quiesce: 60s
faults:
  steps: [{faults}]
"
    )
}

/// The suite `s`, with one node and these steps. It has no background clients.
pub(crate) fn scenario(steps: &[&str]) -> String {
    format!(
        "version: 1\nname: s\nsystem: {{ use: ./store.yaml, nodes: 1 }}\nwithin: 60s\nop-timeout: 60s\nquiesce: 60s\nsteps:\n  - {}\n",
        steps.join("\n  - ")
    )
}

/// A folder with `store.yaml` and `s.yaml`.
pub(crate) struct Project {
    pub(crate) place: Place,
}

impl Project {
    pub(crate) fn new(store: Store<'_>, suite: &str) -> Self {
        let project = Self { place: twin("register").place() };
        project.release(store);
        project.write("s.yaml", suite);
        project
    }

    pub(crate) fn with_nodes(self, nodes: u16) -> Self {
        for file in ["store.yaml", "s.yaml"] {
            self.edit(file, "nodes: 1", &format!("nodes: {nodes}"));
        }
        self
    }

    /// Replaces the store, which changes its fingerprint.
    pub(crate) fn release(&self, store: Store<'_>) {
        self.write("store.yaml", &store.file());
    }

    pub(crate) fn file(&self, name: impl AsRef<Path>) -> PathBuf {
        self.place.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.file(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        self.place.write(name, text);
    }

    #[track_caller]
    pub(crate) fn edit(&self, name: &str, old: &str, new: &str) {
        let text = self.read(name);
        assert!(text.contains(old), "{name} lacks {old:?}: {text}");
        self.write(name, &text.replace(old, new));
    }

    pub(crate) fn typed(&self, line: &str) -> Done {
        self.place.typed(line)
    }

    /// The directory of the latest run of the suite `s`.
    pub(crate) fn latest_run(&self) -> PathBuf {
        self.file("raftcheck-runs/s/latest").canonicalize().expect("a run")
    }

    /// The lines of a node's `stdout.log` or `stderr.log` in the latest run.
    pub(crate) fn output(&self, node: &str, log: &str) -> Vec<String> {
        self.read(&format!("raftcheck-runs/s/latest/nodes/{node}/{log}")).lines().map(str::to_owned).collect()
    }

    pub(crate) fn result(&self) -> Value {
        support::json(&self.file(RESULT))
    }

    /// The id of the latest hunt's first finding.
    pub(crate) fn finding_id(&self) -> String {
        self.result()["findings"][0]["cause"]["id"].as_str().expect("a finding").to_owned()
    }

    /// Starts a hunt, and sends it a signal as soon as its saved result meets a condition.
    pub(crate) fn hunt_until(&self, line: &str, signal: Signal, condition: impl Fn(&Value) -> bool) -> Done {
        let saved = || serde_json::from_slice::<Value>(&fs::read(self.file(RESULT)).ok()?).ok();
        let earlier_start = saved().map(|mut result| result["started"].take());
        let is_reached = || {
            saved().is_some_and(|result| {
                Some(&result["started"]) != earlier_start.as_ref() && condition(&result)
            })
        };
        let [stdout, stderr] = ["hunt.out", "hunt.err"].map(|name| File::create(self.file(name)).unwrap());
        let mut hunt = self.place.raftcheck(line).stdout(stdout).stderr(stderr).spawn().unwrap();
        let mut was_reached = false;
        until(DEADLINE, || {
            was_reached = is_reached();
            (was_reached || hunt.try_wait().unwrap().is_some()).then_some(())
        });
        if hunt.try_wait().unwrap().is_none() {
            kill(Pid::from_raw(hunt.id() as i32), signal).unwrap();
        }
        let status = support::ended(&mut hunt);
        let done = Done { status, stdout: self.read("hunt.out"), stderr: self.read("hunt.err") };
        assert!(was_reached || is_reached(), "the hunt never met its condition: {done}");
        done
    }
}
