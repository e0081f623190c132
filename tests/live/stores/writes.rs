//! The steps that add writes or pause them.

use serde_json::Value;

use super::audit::assert_violated;
use crate::support::twin::{Finished, LEADER, Twin, twin};

/// A run without any fault would be vacuous.
const SLOW_LINK: &str = "network: { target: n3, delay: 1ms }";

/// Three nodes whose clients write too little for a snapshot or a long tail.
fn store() -> Twin {
    twin("register, mix: { read: 1, write: 1 }")
        .nodes(3)
        .rate(10)
        .op_timeout("30s")
        .functions(&["read", "write", "delete", "local-read"])
        .store(LEADER)
        .suite("audit: { keys: 2, rate: 1/s, within: 60s }")
}

fn json_lines(run: &Finished, file: &str) -> Vec<Value> {
    let text = std::fs::read_to_string(run.place.only_run().join(file)).unwrap();
    serde_json::Deserializer::from_str(&text).into_iter().map(Result::unwrap).collect()
}

fn first_step(run: &Finished) -> Value {
    json_lines(run, "run.json")[0]["writes"][0].clone()
}

#[test]
fn filler_writes_bring_about_the_snapshot_that_a_follower_installs_wrongly() {
    let store = store().habits("snapshots").store("catch-up: 1s");
    let absence = ["wait: leader", "kill: { target: neighbour }", "fill: { writes: 100 }"];
    let correct = store.clone().replace("catch-up: 1s", "").faults(&absence).run().exits(0);
    assert!(first_step(&correct)["acknowledged"].as_u64() >= Some(100));
    assert_eq!(correct.judged["exercised"]["writes"][0], "fill");
    assert_violated(&store.bugs("installs-nothing").faults(&absence).run().exits(1).judged, "lacks the key");
}

#[test]
fn a_fill_that_does_not_finish_makes_the_run_vacuous() {
    let run = store().faults(&[SLOW_LINK, "fill: { writes: 1000000, within: 200ms }"]).run().exits(4);
    assert_eq!(
        run.notes("the step `fill` was not carried out in full").judged["exercised"]["writes"],
        Value::Null
    );
}

#[test]
fn a_burst_goes_to_the_actor_once_the_cut_is_in_force() {
    let cut = "partition: { shape: isolate, target: actor, for: 1s }";
    let run = store().faults(&["wait: leader", cut, "burst: { writes: 20 }", "wait: healed"]).run().exits(0);
    let burst = first_step(&run);
    let installed =
        json_lines(&run, "faults.jsonl").into_iter().find(|line| line["event"] == "installed").unwrap();
    assert_eq!((&burst["sent"], &burst["node"]), (&20.into(), &1.into()));
    assert!(burst["at"].as_u64() >= installed["effective"].as_u64(), "{burst} {installed}");
}

#[test]
fn no_call_begins_in_a_pause_and_the_last_change_before_it_is_a_delete() {
    let run = store()
        .rate(200)
        .faults(&[SLOW_LINK, "wait: write", "pause-writes: { for: 1s, last: delete }"])
        .run()
        .exits(0);
    let began = first_step(&run)["at"].as_u64().unwrap();
    let paused = began..first_step(&run)["until"].as_u64().unwrap() + 1_000_000_000;
    let calls = json_lines(&run, "history.jsonl").into_iter().filter(|line| line["type"] == "invoke");
    let times = Vec::from_iter(calls.map(|call| call["t"].as_u64().unwrap()));
    assert!(times[0] < began && times.iter().all(|time| !paused.contains(time)), "{began}: {times:?}");
    let audit = &json_lines(&run, "audit.json")[0];
    let changes = audit["keys"].as_object().unwrap().values();
    let last = changes
        .filter(|key| key["start"].as_u64() < Some(paused.end))
        .max_by_key(|key| key["start"].as_u64());
    assert_eq!(last.unwrap()["change"], "delete");
}

#[test]
fn a_burst_at_a_node_that_is_down_makes_the_run_vacuous() {
    let steps = ["wait: leader", "kill: { target: actor, for: 1s }", "burst: { writes: 20 }", "wait: healed"];
    let run = store().faults(&steps).run().exits(4).notes("0 acknowledged, 20 failed");
    assert_eq!(run.judged["exercised"]["writes"], Value::Null);
}
