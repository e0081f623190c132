//! One short run of the small store in `tests/store`, with some of its habits and bugs. Its `traits.py` lists them.
//!
//! Invariant: by default a run ends after a number of writes and not after a time, so a slow host only makes it longer.

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::support::{Done, Place, finish, json};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/store");
/// The keys with which the store reports its leader, its status and the events of its log.
pub(crate) const REPORTS: &str = r"leader: { get: /leader, has: 'true' }
status: { get: /status, term: /term, commit: /commit }
logs:
  files: store.log
  never: PANIC
  events: { term: '^in term (?<term>\d+)', leader: '^leads term (?<term>\d+)', vote: 'voted for (?<to>\S+) in term (?<term>\d+)' }";

/// The key with which the store reports only its leader.
pub(crate) const LEADER: &str = "leader: { get: /role, value: /leads, has: 'true', term: /term }";
/// The action that starts an election. With the habit `shares-log`, its target always wins.
pub(crate) const CAMPAIGN: &str = "campaign: { post: /campaign/now, within: 60s }";
/// The step that waits until a broken n1 has refused a write. A single client has no earlier write in flight then.
pub(crate) const REFUSED_WRITE: &str = r#"wait: 'event(n1, log, has = "refused a write")'"#;

/// A store with its suite.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Twin {
    /// The `kind` of the workload, and its settings.
    workload: &'static str,
    nodes: u16,
    clients: Option<u16>,
    /// The calls of all clients in a second.
    rate: u32,
    op_timeout: &'static str,
    /// The arguments of `--set`.
    settings: Vec<String>,
    store_file: String,
    /// Further lines of the suite.
    suite: String,
}

/// A run that has ended.
pub(crate) struct Finished {
    pub(crate) place: Place,
    pub(crate) done: Done,
    pub(crate) judged: Value,
}

/// One correct node with one client, whose calls therefore have the same order in every run.
pub(crate) fn twin(workload: &'static str) -> Twin {
    let store_file = include_str!("../store/store.yaml").to_owned();
    Twin {
        workload,
        nodes: 1,
        clients: None,
        rate: 150,
        op_timeout: "5s",
        settings: Vec::new(),
        store_file,
        suite: String::new(),
    }
}

/// The step that waits for this many acknowledged writes.
pub(crate) fn writes(count: u32) -> String {
    format!("{{ repeat: {count}, do: [wait: write] }}")
}

impl Twin {
    /// Each node gets a client.
    pub(crate) fn nodes(self, nodes: u16) -> Self {
        Self { nodes, ..self }
    }

    pub(crate) fn clients(self, clients: u16) -> Self {
        Self { clients: Some(clients), ..self }
    }

    pub(crate) fn rate(self, rate: u32) -> Self {
        Self { rate, ..self }
    }

    pub(crate) fn op_timeout(self, op_timeout: &'static str) -> Self {
        Self { op_timeout, ..self }
    }

    pub(crate) fn habits(self, habits: &str) -> Self {
        self.set("habits", habits)
    }

    pub(crate) fn bugs(self, bugs: &str) -> Self {
        self.set("bugs", bugs)
    }

    /// The data of the nodes stays, even if the run passes.
    pub(crate) fn keeping_data(mut self) -> Self {
        self.settings.push("--keep-data".to_owned());
        self
    }

    fn set(mut self, setting: &str, value: &str) -> Self {
        self.settings.extend(["--set".to_owned(), format!("{setting}={value}")]);
        self
    }

    /// Adds lines to the store file. It ends with `client`, so indented lines belong to that.
    pub(crate) fn store(self, lines: &str) -> Self {
        Self { store_file: format!("{}{lines}\n", self.store_file), ..self }
    }

    /// Replaces a text of the store file.
    pub(crate) fn replace(self, old: &str, new: &str) -> Self {
        assert!(self.store_file.contains(old), "the store file lacks {old:?}");
        Self { store_file: self.store_file.replace(old, new), ..self }
    }

    /// Removes all other functions from the store file, so that `try`, a hunt or the audit cannot use them.
    pub(crate) fn functions(self, kept: &[&str]) -> Self {
        let (nodes, client) = self.store_file.split_once("\nclient:\n").expect("a client");
        let is_kept = |line: &&str| {
            !line.contains("{key}") || kept.iter().any(|name| line.starts_with(&format!("  {name}:")))
        };
        let client: String = client.split_inclusive('\n').filter(is_kept).collect();
        Self { store_file: format!("{nodes}\nclient:\n{client}"), ..self }
    }

    /// Adds an entry to `actions` of the store file.
    pub(crate) fn action(self, entry: &str) -> Self {
        self.replace("\nactions:", &format!("\nactions:\n  {entry}"))
    }

    /// Adds an entry to `environment` of the store file.
    pub(crate) fn environment(self, entry: &str) -> Self {
        self.replace("\nenvironment:", &format!("\nenvironment:\n  {entry}"))
    }

    /// Runs a shell command before each start of a node.
    pub(crate) fn before_start(self, command: &str) -> Self {
        self.replace("\nstart:", &format!("\nstart: sh -c '{command}; exec \"$@\"' -"))
    }

    /// The nodes know one another by their host names.
    pub(crate) fn by_name(self) -> Self {
        self.replace("\"{address}\"", "\"{name}\"")
    }

    /// Gives the suite these `steps` of `faults`, in the place of a scenario. The run ends after the last of them.
    pub(crate) fn faults(self, steps: &[&str]) -> Self {
        self.suite(&format!("duration: 4m\nfaults: {{ within: 60s, steps: [{}] }}", steps.join(", ")))
    }

    pub(crate) fn suite(self, lines: &str) -> Self {
        Self { suite: format!("{}{lines}\n", self.suite), ..self }
    }

    /// Leaves the time for recovery to raftcheck's default.
    pub(crate) fn without_quiesce(self) -> Self {
        self.suite("# quiesce: the default")
    }

    pub(crate) fn steps(self, steps: &[&str]) -> Self {
        self.suite(&format!("within: 60s\nsteps: [{}]", steps.join(", ")))
    }

    pub(crate) fn title(&self) -> String {
        format!("the store with `{}` under `{}`", self.settings.join(" "), self.workload)
    }

    /// A folder with `store.yaml`, its program and `suite.yaml`.
    pub(crate) fn place(&self) -> Place {
        let place = Place::new();
        for file in Path::new(FOLDER).read_dir().expect(FOLDER).flatten().filter(|file| file.path().is_file())
        {
            std::fs::copy(file.path(), place.path().join(file.file_name())).expect("a copy");
        }
        place.write("store.yaml", &self.store_file);
        place.write("suite.yaml", self.suite_text());
        place
    }

    fn suite_text(&self) -> String {
        let Self { workload, nodes, rate, op_timeout, suite, .. } = self;
        let clients = self.clients.unwrap_or(*nodes);
        if !suite.contains("steps:") && !suite.contains("duration:") {
            return self.clone().steps(&[&writes(30)]).suite_text();
        }
        if !suite.contains("quiesce:") && !self.store_file.contains("recovery:") {
            return self.clone().suite("quiesce: 30s").suite_text();
        }
        if !suite.contains("warm-up:") {
            return self.clone().suite("warm-up: 0s").suite_text();
        }
        format!(
            "version: 1\nname: short\nsystem: {{ use: ./store.yaml, nodes: {nodes} }}\n{suite}\
             workload: {{ kind: {workload}, clients: {clients}, rate: {rate}/s, op-timeout: {op_timeout} }}\n"
        )
    }

    /// The command that runs the suite in a [`Self::place`].
    pub(crate) fn command(&self, place: &Place) -> Command {
        let arguments = ["--seed", "1"].into_iter().chain(self.settings.iter().map(String::as_str));
        place.command(&self.suite_text(), &Vec::from_iter(arguments))
    }

    pub(crate) fn run(&self) -> Finished {
        let place = self.place();
        let done = finish(&mut self.command(&place));
        Finished::new(place, done)
    }

    /// Runs `raftcheck try`. Unless the store file has its own `limits`, the calls get a generous timeout.
    pub(crate) fn tried(&self) -> Done {
        if !self.store_file.contains("limits:") {
            return self
                .clone()
                .replace("\nclient:", "\nrecovery: 30s\nclient:\n  limits: { op-timeout: 30s }")
                .tried();
        }
        let place = self.place();
        finish(place.raftcheck(&format!("try store.yaml --nodes {}", self.nodes)).args(&self.settings))
    }
}

impl Finished {
    pub(crate) fn new(place: Place, done: Done) -> Self {
        let [run] = &place.runs()[..] else { panic!("there is not one run: {done}") };
        let judged = json(&run.join("verdict.json"));
        Self { place, done, judged }
    }

    /// Fails unless the terminal, `verdict.json` and the page all have a note with this text.
    #[track_caller]
    pub(crate) fn notes(self, text: &str) -> Self {
        let page = std::fs::read_to_string(self.place.only_run().join("report.html")).expect("a page");
        let plain = |text: &str| text.replace("<code>", "").replace("</code>", "").replace('`', "");
        for output in [&self.done.stdout, &self.judged["remarks"].to_string(), &page] {
            assert!(plain(output).contains(&plain(text)), "no note says {text:?}: {}", self.done);
        }
        self
    }

    #[track_caller]
    pub(crate) fn exits(self, code: i32) -> Self {
        Self { done: self.done.exits(code), ..self }
    }
}
