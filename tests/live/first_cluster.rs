//! The mistakes that show only when the parts of a first store file meet: the nodes, `prepare` and `ready`, and the client program.

use crate::support::Place;
use crate::support::twin::{LEADER, Twin, twin};

const PREPARE: &str = "prepare: { post: /format/now }";

fn store() -> Twin {
    twin("register, mix: { read: 1, write: 1 }").functions(&["read", "write"])
}

fn with_program(script: &str, start: &str) -> Place {
    let client = format!("program: sh client.sh\n  limits: {{ start: {start} }}");
    let place = store().functions(&[]).replace("failed: [413, 421, 429]", &client).store(LEADER).place();
    place.write("client.sh", script);
    place
}

#[test]
fn nodes_that_each_found_a_cluster_are_a_mistake() {
    let alone = store().nodes(2).habits("failover").replace("{members}", "{address}").store(LEADER);
    alone.tried().exits(1).prints("n2 does not return what n1 acknowledged").prints("learn of each other");
}

#[test]
fn replicas_that_answer_from_their_own_state_share_their_data() {
    let done = store().nodes(3).habits("failover+local-reads").tried().exits(0);
    done.prints("returns what another node acknowledged");
}

#[test]
fn a_node_that_is_ready_only_after_prepare_gets_it_once() {
    let store = store().habits("needs-format+unready-until-format").store(PREPARE);
    store.tried().exits(0);
    store.steps(&["wait: write"]).run().exits(0);
}

#[test]
fn a_ready_command_that_needs_prepare_gets_it_after_the_startup_time() {
    let store = store().replace("get: /ready", "run: 'test -e {data}/format'").store(PREPARE);
    store.replace("startup: 60s", "startup: 15s").tried().exits(0).prints("`prepare` was not sent");
}

#[test]
fn a_program_without_a_first_answer_gets_the_key_for_its_start() {
    let done = with_program("sleep 600", "1s").typed("run race --store store.yaml --nodes 1").exits(64);
    done.prints("never gave a first answer").prints("`start` under `limits`");
}

#[test]
fn a_failed_measurement_keeps_its_logs_and_is_no_run() {
    let place = with_program("echo no driver >&2", "60s");
    let done = place.typed("run partition --store store.yaml --nodes 3 --out runs").exits(64);
    let folder = done.stderr.split_whitespace().find(|word| word.contains("failover-measurement/"));
    let folder = place.path().join(folder.expect("a folder"));
    assert!(std::fs::read_to_string(folder.join("harness.log")).unwrap().contains("no driver"));
    assert!(!folder.join("plan.json").exists());
}
