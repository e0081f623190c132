//! The parts of hunting that start no node: mistakes in suites, and the explanation of a saved finding.

mod timeline;

use crate::support::Place;

/// A folder with the suite `s.yaml`, whose faults are in line 6.
fn place_with(faults: &str) -> Place {
    let place = Place::new();
    let head =
        "version: 1\nname: s\nsystem: { use: raftkv, nodes: 5 }\nworkload: { kind: register }\nduration: 20s";
    place.write("s.yaml", format!("{head}\nfaults: {faults}\n"));
    place
}

#[test]
fn mistakes_in_a_crash_point_are_reported_with_their_place() {
    for (settings, words) in [
        ("point: renmae snap.tmp", "such as `rename snap.tmp`"),
        ("point: sync, how: error, side: after", "a call that fails is not carried out"),
        ("point: sync, during: first-start, for: 1s", "begins before the nodes do"),
    ] {
        let place = place_with(&format!("{{ steps: [crash-at: {{ {settings} }}] }}"));
        place.typed("run s.yaml").exits(64).complains(words).complains(":6:");
    }
}

#[test]
fn a_hunt_with_fewer_nodes_leaves_out_the_shapes_that_need_more() {
    let place = place_with("{ every: 1s, mix: [partition: { shape: [ring, isolate], for: 500ms }] }");
    place.typed("hunt s.yaml --nodes 3 --jobs 1 --for 1us").exits(4).complains("ring");
}
