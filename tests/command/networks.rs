//! What the kernel's bridge cannot do is said before anything starts.

use crate::support::Place;

/// A suite of three nodes with these settings of the system and this mix of faults.
fn suite(system: &str, mix: &str, rest: &str) -> String {
    format!(
        "version: 1\nname: short\nsystem: {{ use: raftkv, nodes: 3, data: memory{system} }}\n\
         workload: {{ kind: register, clients: 6, rate: 300/s, keys: 3, mix: {{ read: 5, write: 4, cas: 1 }}, op-timeout: 500ms }}\n\
         duration: 3s\nfaults:\n  every: 300ms..500ms\n  mix:\n{mix}quiesce: 8s\n{rest}"
    )
}

const ALONE: &str = "    - partition: { shape: isolate-leader, for: 1s..1500ms }\n";

#[test]
fn a_suite_that_needs_link_shaping_is_not_run_over_the_kernels_bridge() {
    for (fault, word) in [
        ("    - network: { delay: 20ms, for: 1s }\n", "network"),
        ("    - flap: { for: 1s }\n", "flap"),
        ("    - hold-traffic: { for: 1s }\n", "hold-traffic"),
        ("    - connections: { how: reset, for: 1s }\n", "connections"),
    ] {
        let place = Place::new();
        let text = suite("", &(ALONE.to_owned() + fault), "checks: [linearizable]\nexpect: safe\n");
        let done = place.run(&text, &["--net", "kernel"]).exits(77);
        done.complains(&format!("the suite injects {word}, and the kernel's network only cuts links"));
        assert!(place.runs().is_empty(), "nothing was begun for {fault}");
    }
}

#[test]
fn a_step_that_needs_a_bad_line_is_not_taken_over_the_kernels_bridge() {
    let place = Place::new();
    let text = "version: 1\nname: short\nsystem: { use: raftkv, nodes: 3, data: memory, network: kernel }\nsteps:\n  \
                - fault: { network: { target: n1, delay: 20ms } }\n    label: slow\n  - heal: slow\n\
                checks: [linearizable]\nexpect: safe\n";
    place.run(text, &[]).exits(77).complains("the suite injects network");
}

#[test]
fn an_unknown_network_is_an_error_with_its_place() {
    let place = Place::new();
    let text = suite(", network: kernal", ALONE, "checks: [linearizable]\nexpect: safe\n");
    let done = place.run(&text, &[]).exits(64);
    assert!(done.stderr.contains("kernal") && done.stderr.contains("kernel"), "{done}");
    let done =
        place.run(&suite("", ALONE, "checks: [linearizable]\nexpect: safe\n"), &["--net", "wire"]).exits(64);
    assert!(done.stderr.contains("wire") && done.stderr.contains("kernel"), "{done}");
}
