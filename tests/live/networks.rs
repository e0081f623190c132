//! Runs over the kernel's bridge instead of the packet switch get the same verdicts.

use serde_json::Value;

use crate::runs::{during_writes, suite};
use crate::steps;
use crate::support::saved::STALE_SUITE;
use crate::support::{Done, LONG_TIMEOUTS, Place, json, json_lines, not_tested};

/// Runs a suite over the bridge. Returns `None` if this host lacks what the bridge needs.
fn over_the_bridge(place: &Place, suite: &str) -> Option<Done> {
    let done = place.run(suite, &["--net", "kernel"]);
    if done.code() == 77 {
        not_tested(done);
        return None;
    }
    Some(done)
}

/// The network that the suite actually ran on.
fn network(place: &Place) -> Value {
    json(&place.only_run().join("plan.json"))["suite"]["system"]["network"].clone()
}

#[test]
fn cuts_by_the_kernel_are_made_proved_and_healed() {
    let place = Place::new();
    let cuts = "  - { fault: { partition: { shape: isolate, target: n1 } }, label: nodes }
  - put: { at: n1, key: k, value: 1, expect: pending, as: w }
  - wait: durable(n1) = 2
  - heal: nodes
  - wait: acked(w)
  - { fault: { partition: { shape: clients, target: n1 } }, label: callers }
  - put: { at: n1, key: k, value: 2, expect: pending }
  - heal: callers
";
    let Some(done) = over_the_bridge(&place, &steps::suite("", "", cuts)) else { return };
    done.exits(0).prints("PASS no violation found");
    assert_eq!(network(&place), "kernel");
    let plan = json(&place.only_run().join("plan.json"));
    assert!(plan["command"].as_str().is_some_and(|command| command.ends_with(" --net kernel")), "{plan:#}");
    let faults = json_lines(&place.only_run().join("faults.jsonl"));
    let dropped = |line: &&Value| {
        line["event"] == "undone"
            && line["effect"]["seen"].as_str().is_some_and(|seen| seen.contains(" dropped on "))
    };
    assert!(faults.iter().filter(dropped).count() == 2, "{faults:#?}");
    assert!(
        faults.iter().all(|line| line["event"] != "indeterminate" && line["event"] != "stuck"),
        "{faults:#?}"
    );
}

#[test]
fn stale_reads_are_caught_over_the_kernels_bridge() {
    let Some(done) = over_the_bridge(&Place::new(), STALE_SUITE) else { return };
    done.exits(1).prints("FAIL violated: linearizable\n");
}

#[test]
fn the_verdict_and_the_json_name_a_suite_that_could_not_run() {
    let place = Place::new();
    let with_step = |step: &str| {
        format!(
            "version: 1\nname: short\nsystem: {{ use: raftkv, nodes: 3, data: memory, network: kernel }}\n\
             {LONG_TIMEOUTS}steps: [{step}]\nexpect: safe\n"
        )
    };
    let other =
        place.write("other.yaml", with_step("{ fault: { network: { target: n1, delay: 20ms } }, label: f }"));
    let (own, other) = (with_step("put: { key: a, value: 1, via: leader }"), other.to_str().expect("UTF-8"));
    let done = place.run(&own, &[other]).exits(77);
    let last = done.stdout.lines().last().unwrap_or_default();
    assert!(last.starts_with("UNAVAILABLE: not all could run, see 1 error above; 1 of 1 run"), "{done}");
    let done = place.run(&own, &[other, "--format", "json"]).exits(77);
    let result: serde_json::Value = serde_json::from_str(&done.stdout).expect("JSON");
    assert!(result["problems"][0].to_string().contains("the suite injects network"), "{done}");
}

#[test]
fn the_switch_can_be_asked_for_where_a_suite_says_kernel() {
    let place = Place::new();
    let text = suite(", network: kernel", &[&during_writes("network", "delay: 5ms")]);
    place.run(&text, &["--net", "switch"]).exits(0);
    assert_eq!(network(&place), "switch");
}
