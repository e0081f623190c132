//! Several workloads in one run, and the calls that follow a hold.

use serde_json::Value;

use crate::support::twin::{Finished, LEADER, Twin, twin};
use crate::support::{Place, json_lines, verdict};

/// A run without any fault would be vacuous.
const SLOW_CLIENTS: &str = "network: { target: n1, links: clients, delay: 1ms }";

const WORKLOADS: &str = "register, keys: 1, mix: { read: 3, write: 1 }, \
    also: [set, lock, queue, log, watch: { keys: 1, mix: { change: 3, watch: 1 } }, lease: { ttl: 2s, renewed: 0 }]";

const CHECKS: [&str; 4] = ["linearizable", "mutual-exclusion", "watch-order", "lease-expiry"];

fn with_all_workloads() -> Twin {
    let steps =
        [&[SLOW_CLIENTS][..], &["wait: write"; 150], &["wait: 2500ms"], &["wait: write"; 50]].concat();
    // `linearizable` judges the registers, and must not demand an order of the queue.
    twin(WORKLOADS).habits("unordered").clients(7).faults(&steps)
}

#[test]
fn leases_that_expire_beside_other_workloads_are_no_lost_writes() {
    let run = with_all_workloads().run().exits(0);
    for check in [&CHECKS[..], &["lost-commits", "delivery", "log-order"]].concat() {
        assert_eq!(verdict(&run.judged, check), "holds", "{check}: {}", run.done);
    }
    let remarks = run.judged["remarks"].to_string();
    assert!(
        !remarks.contains("whether a lease that nobody renews expires"),
        "no lease has expired: {remarks}"
    );
}

#[test]
fn each_of_several_workloads_catches_its_own_bug() {
    let run = with_all_workloads().bugs("stale+skips+token-falls+drops-short-leases").run().exits(1);
    for check in CHECKS {
        assert_eq!(verdict(&run.judged, check), "violated", "{check}: {}", run.done);
    }
}

/// One model for all keys would take the registers for counters.
#[test]
fn registers_and_counters_are_judged_apart() {
    let steps = [&[SLOW_CLIENTS][..], &["wait: write"; 40]].concat().join(", ");
    let suite = format!(
        "version: 1\nname: short\nsystem: {{ use: raftkv, nodes: 3, data: memory }}\nduration: 4m\nquiesce: 30s\n\
         workload: {{ kind: register, clients: 2, op-timeout: 30s, also: [counter] }}\n\
         faults: {{ within: 60s, steps: [{steps}] }}\n"
    );
    Place::new().run(&suite, &[]).exits(0).prints("of `counter`");
}

#[test]
fn a_pass_says_that_no_two_clients_have_asked_for_a_lock() {
    const NOTE: &str = "not checked: whether a lock excludes others";
    let with = |clients| twin("lock, keys: 1").clients(clients).run().exits(0);
    with(1).notes(NOTE);
    assert!(!with(3).judged["remarks"].to_string().contains(NOTE));
}

#[test]
fn a_pass_names_the_workload_that_its_checks_leave_out() {
    let store =
        twin("register, mix: { read: 1, write: 1 }, also: [lock]").clients(2).suite("checks: [linearizable]");
    let run = store.faults(&[&[SLOW_CLIENTS][..], &["wait: write"; 30]].concat()).run().exits(0);
    run.notes("not checked: the workload `lock`. Add `mutual-exclusion` to `checks`");
}

/// The calls of a run that no client of its workload has made.
fn follow_ups(run: &Finished) -> Vec<Value> {
    let mut events = json_lines(&run.place.only_run().join("history.jsonl"));
    events.retain(|event| {
        event["type"] == "invoke" && event["p"].as_u64() >= Some(rundir::FOLLOW_UP_PROCESSES_FROM)
    });
    events
}

#[test]
fn an_update_is_read_at_the_held_node_if_a_step_has_waited_for_the_hold() {
    let store = twin("register, mix: { write: 1 }").nodes(3).store(LEADER);
    let hold = "crash-at: { target: n3, point: any, how: hold, down: 1m }";
    let with = |wait| store.clone().faults(&[&[hold, wait][..], &["wait: write"; 5]].concat()).run().exits(0);
    let calls = follow_ups(&with("after: held"));
    assert!(
        !calls.is_empty() && calls.iter().all(|call| call["f"] == "read" && call["node"] == "n3"),
        "{calls:?}"
    );
    assert_eq!(follow_ups(&with("wait: write")), [Value::Null; 0]);
}
