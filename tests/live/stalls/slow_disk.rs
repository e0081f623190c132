//! A slow disk stalls the node, and never the harness.

use super::{STORE, place, plan, run};
use crate::support::{json, lacks_fuse};

#[test]
fn the_files_of_a_restart_are_written_at_once_on_a_slow_disk() {
    let Some(place) = place("-g").filter(|_| !lacks_fuse("a slow disk")) else { return };
    place.write("cell.yaml", STORE.replace("keeps: nothing", "files: { node.conf: \"{name}\" }"));
    // A sync of the harness would outlast the wait for the restart.
    let steps = plan(
        "disk-slow: { target: n1, sync: 1m }, wait: write, kill: { target: n1, for: 10ms, limit: none }, wait: restart",
    );
    run(&place, "plain", &steps).exits(4).prints("no `disk-slow` took effect");
    let record = json(&place.only_run().join("run.json"));
    assert_eq!((record["restarts"].as_u64(), record.get("missed_moments")), (Some(1), None), "{record}");
}
