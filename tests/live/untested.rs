//! Scenarios whose steps claim something that may not happen. Each has a store on which it does, and one on which it does not.

use crate::support::twin::{Twin, twin, writes};
use crate::support::{Place, finish};

const REGISTER: &str = "register, mix: { read: 1, write: 1 }";

/// A client program with one register. It says that the node in its variable NODE has answered each call, or else its home.
const CLIENT: &str = r#"import json, os, sys
node = os.environ["NODE"].replace("home", json.loads(input())["home"])
for call in map(json.loads, sys.stdin):
    path = f"{os.environ['SHARED']}/{call['key']}"
    if call["op"] == "write":
        open(path, "w").write(str(call["value"]))
    print(json.dumps({"ok": open(path).read() if os.path.exists(path) else None, "node": node}), flush=True)
"#;

fn run_with_client(node: &str, read: &str) -> crate::support::Done {
    let place = Place::new();
    place.write("client.py", CLIENT);
    let store = format!(
        "name: routed\nstart: /usr/bin/python3 -m http.server -b {{address}} 8000\nstartup: 60s\nclient:\n  port: 8000\n  \
         program: /usr/bin/python3 client.py\n  environment: {{ NODE: {node}, SHARED: \"{{shared}}\" }}\n"
    );
    place.write("store.yaml", store);
    let suite = format!(
        "version: 1\nname: s\nsystem: {{ use: ./store.yaml, nodes: 2 }}\nop-timeout: 30s\nquiesce: 60s\nsteps:\n  \
         - put: {{ at: n1, key: k, value: 1, expect: ok }}\n  - get: {{ at: n2, key: k, sees: 1, {read} }}\n"
    );
    finish(&mut place.command(&suite, &[]))
}

#[test]
fn a_step_that_another_node_answers_has_not_tested_its_node() {
    run_with_client("n1", "").exits(4).prints("n1 answered a call that was sent to n2");
    run_with_client("n1", "answered-by: any").exits(0);
    run_with_client("home", "").exits(0);
}

fn store() -> Twin {
    twin(REGISTER).rate(40)
}

#[test]
fn a_node_that_dies_in_the_step_that_restarts_it_has_crashed() {
    let run = store().bugs("never-restarts").steps(&[&writes(3), "restart: n1"]).run().exits(1);
    run.done.prints("nodes-stay-up");
}

#[test]
fn a_step_can_state_a_violation_of_a_check_of_every_run() {
    let step = "violation: { of: recovers, says: the majority stays idle }";
    let run = store().steps(&[&writes(3), step]).run().exits(1);
    let checks = run.judged["checks"].as_array().unwrap();
    assert_eq!(checks.iter().filter(|check| check["name"] == "recovers").count(), 1, "{}", run.done);
    run.done.prints("the majority stays idle");
}

#[test]
fn the_answer_of_a_command_ends_with_the_life_of_its_node() {
    // The command answers until the node has its mark, and hangs from then on.
    let leader =
        "leader: { run: \"sh -c 'test -e {data}/broken && exec sleep 60; echo leads'\", has: leads }";
    let steps = [
        "wait: role(n1) = leader",
        "break: n1",
        "restart: n1",
        "{ wait: role(n1) = leader, within: 300ms, then: [violation: { of: recovers, says: stale }], else: [] }",
    ];
    store().store(leader).suite("finish: as-is\nchecks: [linearizable]").steps(&steps).run().exits(0);
}

#[test]
fn try_reads_an_update_from_before_the_backup() {
    let with_backup = |command: &str| {
        let backup = format!("backup: {{ run: \"{command}\" }}");
        let restore = "restore: { run: \"cp -a {shared}/copy/. {data}\", before-start: true }";
        store()
            .functions(&["read", "write"])
            .replace("  break: { post: /mark/broken }\n", "")
            .action(&backup)
            .action(restore)
            .tried()
    };
    with_backup("cp -a {data} {shared}/copy").exits(0).prints("an update from before the backup is there");
    let empty = with_backup("mkdir {shared}/copy").exits(1);
    assert!(empty.to_string().contains("no node returns an update from before the backup"), "{empty}");
}
