//! A cluster of real processes grows from three to five and shrinks again, under writes.

use crate::cluster::{Cluster, until};
use serde_json::{Value, json};

/// All nodes run, but only the `first` ones are members. n1 leads.
fn with_spares(count: u8, first: u8, extra: &str) -> Cluster {
    let mut cluster = Cluster::new(count);
    cluster.first = first;
    cluster.start_all(extra);
    cluster.elect(&[1]);
    cluster
}

/// Orders the leader to change the members, which must then be these.
fn change(cluster: &Cluster, order: &Value, members: &[u8]) {
    let leader = cluster.leader();
    cluster.order(leader, "members", &order.to_string());
    let names = Value::from_iter(members.iter().map(|id| format!("n{id}")));
    let status = cluster.wait_for_status(leader);
    assert_eq!((&status["members"], &status["learners"]), (&names, &json!([])));
    assert_eq!(status["config_committed"], true);
}

fn write(cluster: &Cluster, key: &str) {
    assert_eq!(cluster.ask("PUT", &format!("/kv/{key}"), &[], "1").status, 200);
}

/// Every one of these nodes has applied what the leader has.
fn all_have(cluster: &Cluster, members: &[u8], keys: u64) {
    until(&format!("{keys} keys on n{members:?}"), || {
        let has = |&id: &u8| cluster.status(id).is_some_and(|status| status["keys"] == keys);
        members.iter().all(has).then_some(())
    });
}

#[test]
fn a_cluster_grows_and_shrinks() {
    let cluster = with_spares(5, 3, "");
    write(&cluster, "a");

    let add =
        |id: u8| json!({ "add": { "node": format!("n{id}"), "address": cluster.addresses.client(id).ip() } });
    change(&cluster, &add(4), &[1, 2, 3, 4]);
    write(&cluster, "b");
    change(&cluster, &add(5), &[1, 2, 3, 4, 5]);
    write(&cluster, "c");
    all_have(&cluster, &[1, 2, 3, 4, 5], 3);

    // A leader that came later is found by clients of the others as well.
    cluster.order(1, "transfer", r#"{"to":"n5"}"#);
    cluster.settle();
    let at = json!(cluster.addresses.client(5).to_string());
    for id in 1..=4 {
        assert_eq!(cluster.wait_for_status(id)["leader_addr"], at);
        assert_eq!(cluster.request(id, "PUT", "/kv/c", "1").unwrap().json()["addr"], at);
    }

    // The leader is removed first, and then a follower.
    change(&cluster, &json!({ "remove": "n5" }), &[1, 2, 3, 4]);
    cluster.elect(&[2, 3, 4]);
    write(&cluster, "d");
    change(&cluster, &json!({ "remove": "n1" }), &[2, 3, 4]);
    write(&cluster, "e");
    all_have(&cluster, &[2, 3, 4], 5);
}

/// "A server accepts AppendEntries requests from a leader that is not part of the server's latest configuration" (thesis,
/// section 4.1).
#[test]
fn a_node_that_was_away_follows_a_leader_that_it_has_never_heard_of() {
    let mut cluster = with_spares(4, 3, "");
    write(&cluster, "a");
    all_have(&cluster, &[1, 2, 3], 1);
    cluster.kill(3);

    let at = cluster.addresses.client(4).ip();
    change(&cluster, &json!({ "add": { "node": "n4", "address": at } }), &[1, 2, 3, 4]);
    // A leader keeps its last messages for a node that is down. Each read is a round of heartbeats, so none of them has entries.
    (0..20).for_each(|_| assert_eq!(cluster.ask("GET", "/kv/a", &[], "").status, 200));
    cluster.order(1, "transfer", r#"{"to":"n4"}"#);
    write(&cluster, "b");

    cluster.start(3);
    all_have(&cluster, &[3], 2);
    assert_eq!(cluster.leader(), 4, "nobody else has told it");
}

#[test]
fn the_log_of_a_witness_does_not_grow_for_ever() {
    let cluster = with_spares(3, 2, "--rule witness=log_full --rule snapshot=10 --rule log_keep=0");
    write(&cluster, "a");
    let at = cluster.addresses.client(3).ip();
    change(&cluster, &json!({ "add": { "node": "n3", "address": at, "part": "witness" } }), &[1, 2, 3]);
    assert_eq!(cluster.wait_for_status(3)["first_log_index"], 1, "it has everything from the beginning");
    (0..30).for_each(|number| write(&cluster, &format!("k{number}")));
    until("n3 has given up its log", || {
        let status = cluster.status(3)?;
        (status["first_log_index"].as_u64()? > 10).then_some(())
    });
}
