//! Store files: what they come to, what is wrong with them, and suites that are run on another store than their own.

use std::path::Path;

use stores::described::{Description, Transport, WriteTime};

use crate::{
    Problems, Registry, Source, Suite, Target, fit_all, read_store, registry, store_file_of, with_store,
};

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
fn a_request_that_can_never_work_is_refused_with_its_fix() {
    for (old, new, said) in [
        ("failed: 421", "failed: { has: '' }", "fits every answer"),
        (r#"{ get: "/kv/{key}", missing: 404 }"#, "[MULTI, GET k]", "add `EXEC`"),
        ("missing: 404", "at-least: two", "whole number"),
        ("missing: 404", "value: doc.data", "`/doc/data`"),
        ("missing: 404", "value: '$.rows[0].v'", "`/rows/0/v`"),
        ("get: /status, has", "get: /status, value: raft.role, has", "`/raft/role`"),
        ("missing: 404", "headers: { 'X-{key}': a }", "cannot name a header"),
    ] {
        let problems = wrong(old, new);
        assert!(problems.contains(said), "{new}: {problems}");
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

/// The first cell of a suite for a target, and the notes.
fn fitted(text: &str, target: &Target, registry: &Registry) -> Result<(Suite, Vec<String>), Problems> {
    let mut file = fit_all(&Source::read("theirs.yaml", text.as_bytes())?, target, registry)?;
    Ok((file.cells.swap_remove(0).suite, file.notes))
}

#[test]
fn a_suite_of_another_store_runs_on_this_one_without_what_it_cannot_do() {
    let suite = "version: 1\nname: theirs\nsystem: { use: raftkv, nodes: 5, rules: { preset: paper } }\n\
                 workload: { kind: register, mix: { read: 5, write: 4, cas: 1 } }\nduration: 10s\n\
                 faults: { every: 2s..4s, mix: [{ kill: { target: leader, for: 1s } }, { transfer-leader: {} }] }\n\
                 checks: [linearizable, election-safety]\nthresholds: { ops_ok: [count>=3000] }\nexpect: safe\n";
    let registry = with_store(registry(), "my-kv.yaml", my_kv());
    let target = Target { sets: vec!["reads=local".to_owned()], ..Target::store("my-kv.yaml") };
    let (suite, notes) = fitted(suite, &target, &registry).unwrap_or_else(|problems| panic!("{problems}"));
    assert_eq!((suite.system.system.as_str(), suite.system.nodes), ("my-kv", 5));
    assert_eq!(suite.system.rules.as_ref().expect("it has settings").set["reads"], "local");
    assert_eq!(suite.system.described.as_deref(), Some(&my_kv()), "the plan needs nothing of the file");
    let faults: Vec<&str> =
        suite.faults.iter().flat_map(|faults| &faults.mix).map(|used| used.fault.as_str()).collect();
    assert_eq!(faults, ["kill"]);
    assert!(suite.checks.iter().all(|check| check.check != "election-safety"));
    assert!(suite.checks.iter().any(|check| check.check == "linearizable"));
    assert!(
        notes.iter().any(|note| note.contains("transfer-leader"))
            && notes.iter().any(|note| note.contains("no compare-and-set is tested")),
        "{notes:?}"
    );
}

#[test]
fn a_mix_that_needs_no_cas_stays_on_a_store_without_it() {
    let suite = "version: 1\nname: theirs\nsystem: { use: raftkv }\nduration: 5s\n\
                 workload: { kind: register, mix: { write: 1 }, write-once: 20% }\n";
    let registry = with_store(registry(), "my-kv.yaml", my_kv());
    let (fitted, _) = fitted(suite, &Target::store("my-kv.yaml"), &registry).unwrap();
    let written = crate::read("theirs.yaml", suite.as_bytes(), &[], &registry).unwrap();
    assert_eq!(fitted.workload.settings, written.workload.settings);
}

#[test]
fn a_check_that_another_store_does_not_get_is_named_in_a_note() {
    let suite = "version: 1\nname: theirs\nsystem: { use: etcd-gateway }\nworkload: { kind: register }\n\
                 duration: 10s\nchecks: [linearizable, exactly-once]\n";
    let registry = with_store(registry(), "my-kv.yaml", my_kv());
    let read = fitted(suite, &Target::store("my-kv.yaml"), &registry);
    let (_, notes) = read.unwrap_or_else(|problems| panic!("{problems}"));
    let dropped = Vec::from_iter(notes.iter().filter(|note| note.contains("is not checked")));
    assert!(matches!(dropped[..], [note] if note.starts_with("`exactly-once`")), "{notes:?}");
}

#[test]
fn every_general_suite_fits_other_sizes_and_other_stores() {
    let registry = with_store(registry(), "my-kv.yaml", my_kv());
    let folder = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../suites")).unwrap();
    let suites: Vec<_> =
        folder.map(|entry| entry.unwrap().path()).filter(|path| crate::is_yaml(path)).collect();
    assert!(suites.len() > 20);
    for path in suites {
        let bytes = std::fs::read(&path).unwrap();
        // These two damage one node, which must be a minority.
        let needs_three = path.ends_with("replaced-disk.yaml") || path.ends_with("forgetful-disk.yaml");
        for nodes in testkit::quick_or_full(vec![2, 7], vec![2, 3, 4, 7])
            .into_iter()
            .filter(|nodes| *nodes > 2 || !needs_three)
        {
            for store in [None, Some("my-kv.yaml"), Some("etcd-gateway")] {
                let target =
                    Target { store: store.map(str::to_owned), nodes: Some(nodes), ..Default::default() };
                if let Err(problems) = crate::read_for("suite", &bytes, &target, &registry) {
                    panic!("{} on {nodes} nodes of {store:?}: {problems}", path.display());
                }
            }
        }
    }
}

#[test]
fn fewer_nodes_keep_the_last_node_as_a_target_and_the_overlap_of_quorums() {
    let suite = "version: 1\nname: a\nsystem: { use: raftkv, nodes: 7, rules: { quorum: 'election=4,replication=5' } }\n\
                 workload: { kind: register }\nduration: 9s\nfaults: { every: 2s, mix: [{ kill: { target: n7, for: 1s } }] }\n";
    let read = |suite: &str| fitted(suite, &Target { nodes: Some(3), ..Target::default() }, &registry());
    let (smaller, notes) = read(suite).unwrap();
    assert_eq!(smaller.system.rules.as_ref().unwrap().set["quorum"], "election=2,replication=3");
    assert!(notes.iter().any(|note| note.contains("n3, in place of n7")), "{notes:?}");
    assert!(read(&suite.replace("n7", "n6")).unwrap_err().to_string().contains("no node `n6`"));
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
    let schema = store_schema();
    for name in shipped::names() {
        let (file, text) = shipped::files(name).next().unwrap();
        let store =
            read_store(file, text.as_bytes(), "/".as_ref()).unwrap_or_else(|problems| panic!("{problems}"));
        assert_eq!(store.name, name);
        assert!(!store.install.is_empty() && !store.about.is_empty(), "{name}");
        assert_eq!(invalid(&schema, &yaml(text), name), None);
    }
    assert!(invalid(&schema, &yaml("name: a\nstart: b\nreddy: {}"), "store").is_some());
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
fn a_store_that_is_added_for_each_run_takes_its_memory_once() {
    let kept = || {
        let store = read_store("my-kv.yaml", MY_KV.as_bytes(), "/".as_ref()).unwrap();
        let words = crate::registries::with_store(registry(), "my-kv.yaml", store);
        words.systems().last().unwrap().description.unwrap()
    };
    assert!(std::ptr::eq(kept(), kept()));
}
