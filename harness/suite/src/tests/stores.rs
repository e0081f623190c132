//! Store files: what they come to, what is wrong with them, and suites that are run on another store than their own.

use std::path::Path;

use stores::described::{Description, Transport, WriteTime};

use crate::{read_file_for, read_store, store_file_of, vocabulary, with_store};

const MY_KV: &str = r#"
name: my-kv
settings: { reads: [verify, local] }
members: "{name}={address}"
files: { node.conf: "own {address}", state.conf: { once: "first {first}" } }
start: ./kv -id {name} -peers "{members}" -data {data} -reads {reads}
ready:  { get: /status }
leader: { get: /status, has: '"role":"leader"' }
client:
  port: 8000
  read:  { get: "/kv/{key}", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  failed: 421
"#;

fn my_kv() -> Description {
    read_store("my-kv.yaml", MY_KV.as_bytes(), Path::new("/here"))
        .unwrap_or_else(|problems| panic!("{problems}"))
}

/// Everything that is wrong with the file after this replacement.
#[track_caller]
fn wrong(old: &str, new: &str) -> String {
    assert!(MY_KV.contains(old), "{old}");
    let text = MY_KV.replacen(old, new, 1);
    match read_store("my-kv.yaml", text.as_bytes(), Path::new("/here")) {
        Err(problems) => problems.to_string(),
        Ok(_) => panic!("{new} is taken"),
    }
}

#[test]
fn a_store_file_is_read() {
    let store = my_kv();
    assert_eq!(
        store.start,
        ["./kv", "-id", "{name}", "-peers", "{members}", "-data", "{data}", "-reads", "{reads}"]
    );
    assert_eq!(store.files[1].written, WriteTime::Once);
    let write = store.client.calls.iter().find(|call| call.op == "write").expect("it writes");
    assert_eq!(
        write.steps[0].meanings.failed[0].code, "421",
        "what stands under `client` holds for each call"
    );
    assert!(matches!(&write.steps[0].request.how, Transport::Http { method, .. } if method == "PUT"));
}

#[test]
fn mistakes_are_shown_with_their_places_and_a_way_out() {
    let peers = wrong("{members}", "{membres}");
    assert!(peers.contains("my-kv.yaml:6") && peers.contains("did you mean `members`?"), "{peers}");
    assert!(wrong("failed: 421", "failed: 503").contains("does not prove that nothing was done"));
    assert!(wrong("failed: 421", "faild: 421").contains("did you mean `failed`?"));
    assert!(wrong("get: /status }", "get: status }").contains("does not begin with `/`"));
    assert!(wrong("-id {name}", "-id '{name}").contains("quote"));
    assert!(wrong("port: 8000", "port: 80000").contains("port"));
    assert!(wrong("  read:  { get: \"/kv/{key}\", missing: 404 }\n", "").contains("reads nothing"));
    assert!(wrong("{value}", "{new}").contains("`{new}` stands for nothing here"));
}

#[test]
fn a_row_that_cannot_decide_is_refused_with_its_cure() {
    let read = r#"{ get: "/kv/{key}", missing: 404 }"#;
    for (old, new, said) in [
        ("missing: 404", "missing: 4xx", "list each one"),
        ("failed: 421", "failed: not leader", r#"{ has: "not leader" }"#),
        ("failed: 421", "failed: [421, 404]", "`failed` takes its answers"),
        ("failed: 421", "failed: 202\n  ok: [200, 202]", "`failed` takes its answers"),
        ("failed: 421", "failed: { has: '' }", "fits every answer"),
        ("missing: 404", "missing: { has: not found, lacks: found }", "fits no answer"),
        (read, "{ resp: GET k, missing: 404 }", "a status of HTTP"),
        (read, "{ resp: GET k, missing: (nil) }", "write `nil`"),
        (read, "{ resp: GET k, failed: -LOADING }", "write `LOADING`"),
        (read, "{ resp: GET k, failed: ERR no leader }", "only the first word"),
        (read, "{ line: get, missing: none }", "has no status"),
        (read, "{ resp: GET k, body: x }", "sends no `body`"),
        (read, "[MULTI, GET k]", "add `EXEC`"),
        (read, "[MULTI, { resp: GET k, missing: nil }, EXEC]", "only `QUEUED`"),
        (read, "[{ get: /a, value: /v }, { get: /b }]", "from request 2"),
        ("missing: 404", "equals: 1", "would hide"),
        ("missing: 404", "at-least: two", "whole number"),
        ("missing: 404", "value: doc.data", "`/doc/data`"),
        ("missing: 404", "value: '$.rows[0].v'", "`/rows/0/v`"),
        ("missing: 404", "value: '/rows[0]'", "`/rows/0`"),
        ("get: /status, has", "get: /status, value: raft.role, has", "`/raft/role`"),
    ] {
        let problems = wrong(old, new);
        assert!(problems.contains(said), "{new}: {problems}");
    }
    let program = "name: a\nstart: b\nclient: { port: 1, program: c, failed: 421 }";
    let problems = read_store("a.yaml", program.as_bytes(), Path::new("/")).unwrap_err().to_string();
    assert!(problems.contains("a program speaks"), "{problems}");
}

#[test]
fn what_nobody_would_fill_is_refused() {
    for (old, new, said) in [
        ("missing: 404", "value: '/{kye}'", "did you mean `key`?"),
        ("missing: 404", "missing: { has: '{value}' }", "stands for nothing"),
        ("missing: 404", "take: { Version: /v }", "would not be filled"),
        ("missing: 404", "headers: { 'X-{key}': a }", "cannot name a header"),
        ("missing: 404", "headers: { A: 'Bearer ${TOKEN}' }", "`${TOKEN}` is not filled"),
        ("  port: 8000", "  port: 8000\n  headers: { A: Bearer $TOKEN }", "`$TOKEN` is not filled"),
        ("-id {name}", "-token ${TOKEN}", "`${TOKEN}` is not filled"),
        ("-id {name}", "-log=$HOME/log", "`$HOME` is not filled"),
        ("-data {data}", "-data ${data}", "keeps its `$`"),
        ("/kv/{key}", "/kv/{KEY}", "did you mean `{key}`?"),
        ("/kv/{key}", "/kv#{key}", "`%23`"),
        ("{value}", "{valeu:base64}", "stands for nothing"),
        ("[verify, local]", "[verify, '{data}/x']", "value of a setting"),
        ("node.conf:", "'{nmae}.conf':", "did you mean `name`?"),
        ("ready: ", "lists: { all: { between: '{port},' } }\nready: ", "no placeholder is filled here"),
        ("ready: ", "environment: { PATH: '/opt:${PATH}' }\nready: ", "`${PATH}` is not filled"),
    ] {
        let problems = wrong(old, new);
        assert!(problems.contains(said), "{new}: {problems}");
    }
}

#[test]
fn dollars_and_rows_that_somebody_reads_are_taken() {
    for (old, new) in [
        ("./kv -id {name}", "sh -c 'exec ./kv ${TOKEN} $HOME'"),
        ("./kv -id {name}", "perl -e 'print ${X}'"),
        ("own {address}", "log ${LOG_DIR}"),
        ("/kv/{key}", "/$SYS/{key}"),
        ("missing: 404", "missing: 404, ok: [200, 404]"),
        ("missing: 404", "missing: { has: '{undefined}', lacks: '{key}' }"),
        ("body: \"{value}\"", "body: \"{value}\", mismatch: 421"),
    ] {
        let read = read_store("my-kv.yaml", MY_KV.replacen(old, new, 1).as_bytes(), Path::new("/here"));
        read.unwrap_or_else(|problems| panic!("{problems}"));
    }
}

#[test]
fn a_placeholder_in_a_long_text_is_marked_on_its_own_line() {
    let text = "name: a\nstart: b\nmaelstrom: echo\nfiles:\n  a.conf: |\n    one\n    {name}\n    at {adress}\n    end\n";
    let problems = read_store("a.yaml", text.as_bytes(), Path::new("/")).unwrap_err().to_string();
    assert!(problems.contains("a.yaml:8:8"), "{problems}");
    assert_eq!(wrong("name: my-kv", "name: my-kv\nzzz: 1").matches("maelstrom").count(), 1);
}

#[test]
fn headers_of_the_client_go_to_every_http_request_that_has_none_of_that_name() {
    let text = MY_KV
        .replace("  port: 8000", "  port: 8000\n  headers: { X-Token: all }")
        .replace("missing: 404", "missing: 404, headers: { x-token: own }");
    let store = read_store("my-kv.yaml", text.as_bytes(), Path::new("/here")).unwrap();
    let values = |how: &Transport| match how {
        Transport::Http { headers, .. } => headers.iter().map(|(_, value)| value.clone()).collect::<Vec<_>>(),
        other => panic!("{other:?}"),
    };
    assert_eq!(values(&store.client.calls[0].steps[0].request.how), ["own"]);
    assert_eq!(values(&store.client.calls[1].steps[0].request.how), ["all"]);
    assert_eq!(values(&store.leader.unwrap().request.how), ["all"]);
}

#[test]
fn a_file_may_say_its_failover_and_what_a_crash_means() {
    assert_eq!((my_kv().failover_ns, my_kv().crash_is_violation), (0, false));
    let text = format!("{MY_KV}failover: 25s\ncrashes: violation\n");
    let store = read_store("my-kv.yaml", text.as_bytes(), Path::new("/here")).unwrap();
    assert_eq!((store.failover_ns, store.crash_is_violation), (25_000_000_000, true));
}

#[test]
fn braces_of_other_languages_are_left_alone() {
    let text = MY_KV.replace("own {address}", "jetstream { dir: {data} } {{ a }} {}");
    let store = read_store("my-kv.yaml", text.as_bytes(), Path::new("/here"));
    assert!(
        store.unwrap_or_else(|problems| panic!("{problems}")).files[0]
            .text
            .starts_with("jetstream { dir: {data} }")
    );
}

#[test]
fn a_suite_of_another_store_runs_on_this_one_without_what_it_cannot_do() {
    let suite = "version: 1\nname: theirs\nsystem: { use: raftkv, nodes: 5, rules: { preset: paper } }\n\
                 workload: { kind: register, mix: { read: 5, write: 4, cas: 1 } }\nduration: 10s\n\
                 faults: { every: 2s..4s, mix: [{ kill: { target: leader, for: 1s } }, { transfer-leader: {} }] }\n\
                 checks: [linearizable, election-safety]\nthresholds: { ops_ok: [count>=3000] }\nexpect: safe\n";
    let vocabulary = with_store(vocabulary(), "my-kv.yaml", my_kv());
    let read = read_file_for(
        crate::Replaced { store: Some("my-kv.yaml"), workload: None, nodes: None },
        "theirs.yaml",
        suite.as_bytes(),
        &["reads=local".to_owned()],
        &vocabulary,
    );
    let (file, notes) = read.unwrap_or_else(|problems| panic!("{problems}"));
    let suite = &file.suites[0];
    assert_eq!((suite.system.system.as_str(), suite.system.nodes), ("my-kv", 5));
    assert_eq!(suite.system.rules.as_ref().expect("it has settings").set["reads"], "local");
    assert_eq!(suite.system.described.as_deref(), Some(&my_kv()), "the plan needs nothing of the file");
    let faults: Vec<&str> =
        suite.faults.iter().flat_map(|faults| &faults.mix).map(|one| one.fault.as_str()).collect();
    assert_eq!(faults, ["kill"]);
    assert!(suite.checks.iter().all(|check| check.check != "election-safety"));
    assert!(suite.checks.iter().any(|check| check.check == "linearizable"));
    assert!(
        notes.iter().any(|note| note.contains("transfer-leader"))
            && notes.iter().any(|note| note.contains("mix: { read: 5, write: 4 }")),
        "{notes:?}"
    );
}

#[test]
fn a_suite_names_its_store_file() {
    let of = |system: &str| store_file_of(format!("version: 1\nsystem: {{ use: {system} }}\n").as_bytes());
    assert_eq!(of("./my-kv.yaml").as_deref(), Some("./my-kv.yaml"));
    assert_eq!(of("raftkv"), None);
    assert_eq!(store_file_of(b"- no suite"), None);
}

#[test]
fn every_store_that_comes_with_raftcheck_is_read_and_fits_the_schema() {
    use super::schema::{invalid, yaml};
    use crate::{shipped, store_schema};
    for name in shipped::names() {
        let (file, text) = shipped::files(name).next().unwrap();
        let store =
            read_store(file, text.as_bytes(), "/".as_ref()).unwrap_or_else(|problems| panic!("{problems}"));
        assert_eq!(store.name, name);
        assert!(!store.install.is_empty() && !store.about.is_empty(), "{name}");
        assert_eq!(invalid(&store_schema(), &yaml(text), name), None);
    }
    assert!(invalid(&store_schema(), &yaml("name: a\nstart: b\nreddy: {}"), "store").is_some());
}

#[test]
fn mistakes_in_logs_status_roles_and_actions_are_named() {
    for (line, message) in [
        ("logs: etcd_raft", "did you mean `etcd-raft`"),
        ("logs: { events: { leader: 'won (' } }", "unclosed group"),
        ("logs: { events: { leader: 'won (?<epoch>.)' } }", "can capture `term` or `group`"),
        ("logs: { never: '.*' }", "it fits every line"),
        ("logs: { files: ../x.log }", "names no log file"),
        ("status: { get: /status }", "takes nothing from this answer"),
        ("actions: { transfer: { post: '/to/{target-id}' } }", "needs the id of a node"),
        ("actions: { remove: { delete: /m, returns: empty } }", "add `membership:`"),
        ("actions: { compact: { call: compact } }", "the client has no `program`"),
        ("roles: { a: {}, b: {} }", "the role `a` has no `nodes`"),
        ("roles: { a: { nodes: 3, ready: { get: / } }, b: {} }", "has no `port`"),
        ("nodes: 3\nroles: { a: { nodes: 3 }, b: {} }", "leave none for the role `b`"),
        ("services: { db: ./db }", "`start` or `services`, not both"),
        ("nodes: 33", "from 1 to 32"),
    ] {
        let said = wrong("client:", &format!("{line}\nclient:"));
        assert!(said.contains(message), "{line}: {said}");
    }
}

#[test]
fn a_role_inherits_the_probes_only_if_clients_call_it() {
    let text = MY_KV.replace(
        "client:",
        "roles: { meta: { nodes: 2, start: './meta {members} {db-first}' }, db: {} }\nclient:",
    );
    let store = read_store("my-kv.yaml", text.as_bytes(), Path::new("/here"))
        .unwrap_or_else(|problems| panic!("{problems}"));
    let [meta, db] = [0, 1].map(|at| &store.roles[at].description);
    assert_eq!((store.sizes.as_slice(), meta.leader.is_some(), db.leader.is_some()), (&[5][..], false, true));
    assert_eq!(
        (meta.start[0].as_str(), db.start[0].as_str(), meta.client.port, db.client.port),
        ("./meta", "./kv", 0, 8000)
    );
}

#[test]
fn the_reference_of_the_keys_is_current() {
    let page =
        std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/store-keys.md"));
    assert!(
        page.is_ok_and(|page| page == crate::store_reference()),
        "raftcheck list store-keys --markdown > docs/store-keys.md"
    );
}
