//! A slow disk stalls the node, and never the harness.

use super::{STORE, place};
use crate::support::{json, lacks_fuse};

#[test]
fn the_files_of_a_restart_are_written_at_once_on_a_slow_disk() {
    let Some(place) = place("-g").filter(|_| !lacks_fuse("a slow disk")) else { return };
    place.write("cell.yaml", STORE.replace("keeps: nothing", "files: { node.conf: \"{name}\" }"));
    let suite = "version: 1
name: slow
system: { use: ./cell.yaml, nodes: 1 }
workload: { kind: register, clients: 2, rate: 50/s }
duration: 60s
faults:
  within: 20s
  steps: [disk-slow: { target: n1, sync: 30s }, wait: write, kill: { target: n1, for: 10ms, limit: none }, wait: restart]
";
    place.run(suite, &[]);
    let record = json(&place.only_run().join("run.json"));
    assert_eq!((record["restarts"].as_u64(), record.get("missed_moments")), (Some(1), None), "{record}");
}
