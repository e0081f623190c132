//! Answers in pages and over TLS, the warnings of a store file, and the events of its log under their own names.

use crate::support::{Done, finish, raftcheck, slot};

const STORE: &str = r#"name: shelf
nodes: 1
keeps: nothing
settings: { mode: [plain, vague, short] }
start: /usr/bin/python3 shelf.py {address} - {mode}
logs:
  events: { install: restored from, got-vote: 'vote of (?<from>\w+) in term (?<term>\d+)', leader: 'leads term (?<term>\d+)' }
client:
  port: 8000
  add: { post: "/{key}/{value}" }
  members: { get: "/{key}/{page}", value: /page, page: { first: 0, next: /resume, more: /rest } }
"#;
const SUITE: &str = "version: 1\nname: sets\nsystem: { use: ./shelf.yaml }\n\
                     workload: { kind: set, clients: 1, rate: 30/s, keys: 1, op-timeout: 2s }\nquiesce: 2s\n";

fn with_files(store: &str, suite: &str, arguments: &[&str]) -> Done {
    let folder = tempfile::tempdir().expect("a folder");
    for (name, text) in [("shelf.py", include_str!("shelf.py")), ("shelf.yaml", store), ("sets.yaml", suite)]
    {
        std::fs::write(folder.path().join(name), text).expect("written");
    }
    let _slot = slot();
    finish(raftcheck(arguments).current_dir(folder.path()))
}

fn tried(store: &str, mode: &str) -> Done {
    with_files(store, "", &["try", "shelf.yaml", "--set", &format!("mode={mode}")])
}

#[test]
fn tls_may_end_without_close_notify_but_a_short_body_does_not_count() {
    let store =
        STORE.replace(" - {mode}", " {cert-and-key} {mode}").replace("port: 8000", "port: 8000\n  tls: true");
    with_files(&store, &format!("{SUITE}duration: 1s\n"), &["run", "sets.yaml"]).exits(0);
    tried(&store, "short")
        .exits(1)
        .prints("-> failed, nothing changed (end of file before message length reached)");
}

#[test]
fn try_names_a_more_that_is_no_boolean() {
    tried(STORE, "vague").exits(1).prints("`more: /rest`");
}

#[test]
fn try_notices_pages_that_are_not_followed_and_promises_only_checks_that_it_saw() {
    let store = STORE.replace("next: /resume, more: /rest", "next: /after");
    let done = tried(&store, "plain").exits(1).prints("all elements of a large set");
    done.prints("can decide vote-once\n").prints("these need: election-safety, term-monotonic");
}

#[test]
fn a_condition_knows_the_events_of_the_log_by_their_names() {
    let steps = "steps:\n  - wait: event(n1, install) and event(any, got-vote, from = n1, term = 4) and not event(n1, leader)\n    within: 20s\n";
    with_files(STORE, &format!("{SUITE}{steps}"), &["run", "sets.yaml"]).exits(0);
}

#[test]
fn a_warning_of_a_store_file_is_printed_once_and_stops_nothing() {
    let store = STORE.replace("  port: 8000", "  port: 8000\n  failed: 4xx");
    let arguments = ["run", "sets.yaml", "./sets.yaml", "--dry-run"];
    let done = with_files(&store, &format!("{SUITE}duration: 1s\n"), &arguments).exits(0);
    assert_eq!(done.stderr.matches("`failed: 4xx` can never fit").count(), 1, "{done}");
}
