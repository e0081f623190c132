//! A run that starts from a saved cluster, which has arrived whole or has not.

use std::fs;

use rundir::audit::{AuditRecord, Change, KnownKey, key_name, value_of};
use rundir::saved_cluster;
use serde_json::json;

use super::audit::assert_violated;
use crate::support::twin::twin;
use crate::support::{self, Place, finish, raftcheck};

const WORKLOAD: &str = "register, mix: { read: 1, write: 1 }";
const RUN: &str = "run suite.yaml --out runs";

/// A place whose suite starts `from` this path. `saved/n1` has the files of a node with the keys of the workload, and with the first
/// keys of the audit.
fn place_with_saved_node(from: &str, audit_keys: u64) -> Place {
    let put = |key| {
        format!("put: {{ key: {}, value: {}, timeout: 30s, expect: ok }}", key_name(key), value_of(key))
    };
    let puts = Vec::from_iter((0..audit_keys).map(put)).join(", ");
    let earlier = twin(WORKLOAD).steps(&["wait: write", &puts]).keeping_data().run().exits(0);
    let place =
        twin(WORKLOAD).suite(&format!("duration: 100ms\naudit: {{ within: 60s, from: {from} }}")).place();
    support::copy_run(&earlier.place.only_run().join("nodes/n1/data"), &place.path().join("saved/n1"));
    place
}

#[test]
fn the_nodes_start_from_a_whole_archive_and_never_from_a_part_of_their_files() {
    let place = place_with_saved_node("grown.files", 5);
    let (folder, archive) = (place.path().join("saved"), place.path().join("grown.files"));
    let mut record = AuditRecord { next_key: 5, ..AuditRecord::new(1) };
    record
        .keys
        .extend((0..5).map(|key| (key, KnownKey { change: Change::Write, start: 1, end: 2, node: None })));
    record.write(&folder).unwrap();
    saved_cluster::pack(&folder, &archive).unwrap();

    place.typed(RUN).exits(0);
    assert_eq!(
        support::json(&place.only_run().join("verdict.json"))["exercised"]["audit"]["earlier_runs"],
        1
    );

    let whole = fs::read(&archive).unwrap();
    fs::write(&archive, &whole[..whole.len() - 4]).unwrap();
    place.typed(RUN).exits(64).prints("truncated");

    fs::remove_file(&archive).unwrap();
    fs::remove_dir_all(folder.join("n1")).unwrap();
    fs::create_dir(folder.join("n1")).unwrap();
    fs::rename(folder, archive).unwrap();
    place.typed(RUN).exits(64).prints("data files of n1");
}

#[test]
fn a_run_from_earlier_files_knows_their_keys_and_is_replayed_without_them() {
    let place = place_with_saved_node("saved", 1);
    let folder = place.path().join("saved");
    // The files lack a key that their record knows.
    let mut record = AuditRecord { next_key: 2, ..AuditRecord::new(1) };
    let written = KnownKey { change: Change::Write, start: 1, end: 2, node: None };
    // The first inherited key is deleted.
    record.keys.extend([(0, written), (1, written)]);
    record.earlier_faults.insert("power-failure".to_owned(), "a power failure".to_owned());
    record.write(&folder).unwrap();

    place.typed(RUN).exits(1);
    let run = place.only_run();
    let judged = support::json(&run.join("verdict.json"));
    assert_violated(&judged, "n1 has lost the key audit-1, whose write was acknowledged in an earlier run");
    assert_eq!(judged["exercised"]["audit"]["earlier_runs"], 1);
    assert_eq!(judged["exercised"]["audit"]["earlier_faults"], json!({ "power-failure": "a power failure" }));
    place.typed("explain --out runs").exits(0).prints("started from a saved cluster");

    fs::remove_dir_all(folder).unwrap();
    let replay = finish(raftcheck(&["replay", "--runs", "1"]).arg(run).current_dir(place.path()));
    replay.exits(1).prints("`audit` was violated again in 1 of 1 runs");
}

#[test]
fn the_final_reads_at_each_node_do_not_see_the_keys_of_an_earlier_run() {
    let replicas = || twin(WORKLOAD).nodes(3);
    let earlier = replicas().steps(&["wait: write"; 30]).keeping_data().run().exits(0);
    let place = replicas().suite("duration: 1s\naudit: { within: 60s, from: saved }").place();
    let saved = place.path().join("saved");
    for node in ["n1", "n2", "n3"] {
        support::copy_run(&earlier.place.only_run().join(format!("nodes/{node}/data")), &saved.join(node));
    }
    AuditRecord::new(3).write(&saved).unwrap();
    place.typed(RUN).exits(0);
}
