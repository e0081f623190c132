//! Stores as they are deployed: behind a proxy, with their own way to stop, and in two versions.

use std::fs;

use crate::support::twin::{Finished, LEADER, Twin, twin, writes};
use crate::support::{Place, finish, json};

const REGISTER: &str = "register, keys: 1, mix: { read: 1, write: 1 }";
const START: &str = "start: /usr/bin/python3 -B -S node.py";

/// n1 to n3 are databases, and n4 passes each connection on to n3.
fn behind_proxy() -> Twin {
    let roles = format!(
        "roles:
  db:
    nodes: 3
    port: 8000
    ready: {{ get: /ready }}
    {LEADER}
  proxy: {{ start: '/usr/bin/python3 -B -S proxy.py {{address}} {{db-members}}' }}"
    );
    twin(REGISTER).nodes(4).clients(2).rate(20).store(&roles)
}

fn output(place: &Place, node: &str) -> String {
    fs::read_to_string(place.only_run().join(format!("nodes/{node}/stdout.log"))).expect("a log")
}

#[test]
fn the_leader_is_a_database_and_its_audit_reads_no_proxy() {
    let steps = [&writes(5), "let: { L: leader() }", "restart: L", &writes(5)];
    let run = behind_proxy().steps(&steps).run().exits(0);
    let exits = json(&run.place.only_run().join("run.json"))["exits"].take();
    assert_eq!(Vec::from_iter(exits.as_array().unwrap().iter().map(|exit| &exit["node"])), ["n1"]);
}

/// A shell is the first process of each node, and the server is its child. The shell says which signal it has got, and whether the server
/// has lived to see that.
#[cases]
fn a_node_gets_the_stop_signal_of_its_store_file() -> Vec<testkit::Case> {
    const SHELL: &str = r#"
/usr/bin/python3 -B -S "$1" &
stop() { kill -KILL $!; wait $!; echo "got $1, and the server ended with $?"; exit; }
trap 'stop USR1' USR1
trap 'stop TERM' TERM
trap 'while kill -0 $! 2>/dev/null; do wait $!; done; echo "got USR2, and so has the server"; exit' USR2
wait
"#;
    let service = "services: { db: sh shell.sh node.py, side: sleep 1000 }";
    let cases = [
        (
            "signal",
            "start: sh shell.sh node.py\nstop: SIGUSR1".to_owned(),
            "got USR1, and the server ended with 137",
        ),
        ("services", format!("{service}\nstop: {{ to: main }}"), "got TERM, and the server ended with 137"),
        (
            "all",
            "start: sh shell.sh node.py\nstop: { signal: USR2, to: all }".to_owned(),
            "got USR2, and so has the server",
        ),
    ];
    let case = |(name, start, said): (&str, String, &'static str)| {
        testkit::Case::new(name, move || {
            let store = twin(REGISTER).replace(START, &start).steps(&[&writes(1), "stop: n1", "start: n1"]);
            let place = store.place();
            place.write("shell.sh", SHELL);
            let done = finish(&mut store.command(&place));
            let run = Finished::new(place, done).exits(0);
            assert!(output(&run.place, "n1").contains(said), "{}", output(&run.place, "n1"));
        })
    };
    cases.into_iter().map(case).collect()
}

#[test]
fn a_restarted_node_gets_the_step_of_its_operator() {
    let store =
        twin(REGISTER).habits("needs-bootstrap").store("repair: { after: restart, post: /bootstrap/now }");
    store.steps(&[&writes(1), "restart: n1", &writes(1)]).run().exits(0).notes("for n1 after a restart");
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn a_version_is_a_setting_of_one_role_and_the_result_names_it() {
    let store = behind_proxy().replace("settings: {", "settings: { version: [new, old],");
    let store =
        store.environment("VERSION: '{version}'").store("upgrade: { from: { version: old }, role: db }");
    let steps =
        [&writes(1), "restart: { node: [n2, n4], program: old }", "put: { via: leader, key: k, value: 1 }"];
    let steps = [&steps[..], &["restart: { node: n2, program: own }"]].concat();
    let run = store.steps(&steps).run().exits(0);
    run.notes("n1 n3 ran `own` (version=new); n2 ran `own`, then `old` (version=old), then `own`");
}

#[test]
fn a_function_that_the_new_version_refuses_has_not_recovered() {
    let store = twin("register, keys: 1, mix: { read: 1, write: 1, delete: 2 }")
        .replace("settings: {", "settings: { version: [new, old],");
    let store = store.environment("VERSION: '{version}'").store("upgrade: { from: { version: old } }");
    // The deletes that the old version answers are the control, so they must outnumber those that fail before it has started.
    let steps = [
        "restart: { node: n1, program: old }",
        &writes(100),
        "restart: { node: n1, program: own }",
        &writes(50),
    ];
    let store = store.steps(&steps);
    store.run().exits(0);
    store.bugs("drops-deletes").run().exits(1).done.prints("`delete` no longer works");
}
