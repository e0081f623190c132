//! After the healing, every node has to come back and the cluster has to serve. A write is lost only if no node shows it.

mod repairs;
mod serving;

use crate::support::twin::{Finished, LEADER, Twin, twin, writes};
use crate::support::{self, verdict};

const REPAIR: &str = "repair: { post: /bootstrap/now }";
const MEMBERSHIP: &str = "membership: { get: /members, value: /members }";
const READ: &str = "get: { key: k }";

/// A broken store uses up its time for recovery, so that time is short.
fn store() -> Twin {
    twin("register, keys: 1, mix: { read: 1, write: 1 }").rate(20).store(LEADER).suite("quiesce: 5s")
}

/// n3 answers a read and is killed. The healing starts it again.
fn restarted_follower(store: Twin) -> Finished {
    store.nodes(3).steps(&[&writes(5), "get: { key: k, at: n3 }", "kill: n3"]).run()
}

/// No call is in flight when the last step has restarted the only node.
fn restarted_cluster(store: Twin) -> Finished {
    store.steps(&[&writes(5), READ, "kill: n1", "start: n1"]).run()
}

#[test]
fn a_node_that_refuses_calls_after_its_restart_has_not_come_back() {
    let Finished { place, done, .. } = restarted_follower(store().bugs("serves-once")).exits(1);
    done.prints("violated: recovers").prints("n3 did not recover").prints("A restart did not help");
    support::check(&place.only_run()).exits(1);
}

#[test]
fn a_node_that_hangs_in_its_start_has_not_come_back() {
    let store = store().bugs("hangs-at-restart").replace("startup: 60s", "startup: 15s");
    restarted_follower(store)
        .done
        .exits(1)
        .prints("n3 did not recover")
        .prints("does not say that it is ready");
}

#[test]
fn a_node_that_starts_slowly_gets_only_a_note() {
    restarted_follower(store().before_start("test -e $DATA/vote && sleep 9"))
        .exits(0)
        .notes("n3 came back only");
}

#[test]
fn a_node_that_has_never_served_need_not_serve() {
    let store = store().nodes(3).habits("busy@n3");
    let run = store.faults(&["kill: { target: n3, for: 100ms }", "wait: healed"]).run();
    run.exits(0).notes("n3 did not: 429");
}

#[test]
fn a_node_with_damaged_data_may_stay_down() {
    let steps = [&*writes(5), "kill: n3", "wipe: n3"];
    let store = store().nodes(3).before_start("test -e {shared}/$NODE && exit 1; touch {shared}/$NODE");
    store.steps(&steps).run().exits(0).notes("n3 still served nothing");
}

#[test]
fn a_cluster_that_answers_no_read_has_not_recovered() {
    restarted_cluster(store().bugs("reads-once")).done.exits(1).prints("no read was answered");
}

fn failed_sync(node: &str) -> Twin {
    let fault =
        format!("{{ fault: {{ disk-error: {{ target: {node}, on: sync, limit: none }} }}, label: failing }}");
    let hangs = format!(r#"wait: 'event({node}, log, has = "hangs until")'"#);
    store().bugs("hangs-until-restart").steps(&[&writes(5), &fault, &hangs, "heal: failing"])
}

#[test]
fn a_leader_gets_one_restart_after_a_disk_error_and_its_data_is_then_read() {
    let run =
        failed_sync("n1").op_timeout("2s").run().exits(0).notes("n1 made no progress after a disk error");
    assert_eq!(verdict(&run.judged, "lost-commits"), "holds");
}

#[test]
fn a_follower_gets_one_restart_after_a_disk_error() {
    failed_sync("n3").nodes(3).run().exits(0).notes("A restart helped");
}

#[test]
fn the_repair_follows_a_complete_outage_and_the_data_is_then_read() {
    let run =
        restarted_cluster(store().habits("needs-bootstrap").store(REPAIR)).exits(0).notes("ran the `repair`");
    assert_eq!(verdict(&run.judged, "lost-commits"), "holds");
}

#[test]
fn the_repair_does_not_excuse_an_outage_after_one_kill() {
    // The clients of the other nodes are sent to n1, which alone may lead.
    let store = store().nodes(3).habits("needs-bootstrap+redirects").replace("failed: [", "failed: [307, ");
    restarted_cluster(store.store(REPAIR)).exits(1).notes("`repair` was not run");
}

#[test]
fn an_outage_that_outlasts_the_repair_is_a_violation() {
    let store = store().habits("needs-bootstrap").store("repair: { run: 'true' }");
    restarted_cluster(store).done.exits(1).prints("The `repair` of the store file did not help");
}

#[test]
fn a_repair_that_fails_is_no_verdict() {
    let store = store().habits("needs-bootstrap").store("repair: { run: 'false' }");
    restarted_cluster(store).done.exits(2).prints("Check `repair` in the store file");
}

#[test]
fn a_write_that_another_node_shows_is_not_lost() {
    // The only client reads at n1, which falls behind for good.
    let steps = [&*writes(5), "campaign: n2", "wait: leader() = n2", "put: { key: k, value: 1, at: n2 }"];
    let store = store().nodes(3).clients(1).action(support::twin::CAMPAIGN);
    let run = store.habits("local-reads+shares-log").bugs("drifts@n1").steps(&steps).run().exits(1);
    assert_eq!(
        [verdict(&run.judged, "linearizable"), verdict(&run.judged, "lost-commits")],
        ["violated", "holds"]
    );
}

#[test]
fn an_exit_without_a_signal_points_to_the_supervisor() {
    let steps = ["wait: write", "break: n3", "wait: exited(n3)"];
    let run = store().nodes(3).bugs("exits").steps(&steps).run().exits(1).notes("`restart: always`");
    assert_eq!(verdict(&run.judged, "recovers"), "holds");
}

#[test]
fn a_repair_after_a_rolling_restart_is_no_pass() {
    let store =
        store().nodes(3).habits("needs-bootstrap@n1+redirects").replace("failed: [", "failed: [307, ");
    let [n2, n3] =
        ["n2", "n3"].map(|node| format!("kill: {node}, start: {node}, wait: ready({node}), {}", writes(5)));
    let steps = [&*writes(5), &n2, &n3, "kill: n1", "start: n1"];
    store.store(REPAIR).steps(&steps).run().done.exits(2).prints("were down in turn");
}

#[test]
fn the_final_reads_wait_for_a_slow_node_that_comes_back_with_old_data() {
    let store = twin("register, keys: 1, mix: { write: 1 }")
        .rate(20)
        .clients(1)
        .habits("local-reads")
        .bugs("stays-behind@n3");
    let steps = [&*writes(5), "get: { key: k, at: n3 }", "kill: n3", "put: { key: k, value: 1, at: n1 }"];
    let run = store.nodes(3).before_start("test -e $DATA/vote && sleep 5").steps(&steps).run().exits(1);
    assert_eq!(
        [verdict(&run.judged, "linearizable"), verdict(&run.judged, "lost-commits")],
        ["violated", "holds"]
    );
}

/// With this seed, the fault removes n4.
#[test]
fn a_node_that_change_members_has_removed_need_not_come_back() {
    let suite = "version: 1
name: removed
system: { use: raftkv, nodes: 4, rules: { preset: production, check_quorum: off, read_mode: follower_read_index, election_timer: manual, membership: joint } }
within: 60s
op-timeout: 60s
quiesce: 60s
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: a, value: 1, expect: ok }
  - wait: converged()
  - get: { at: n2, key: a, expect: ok }
  - get: { at: n3, key: a, expect: ok }
  - get: { at: n4, key: a, expect: ok }
  - { fault: { change-members: { target: n1, how: remove } }, label: removal }
  - put: { at: n1, key: a, value: 2, expect: ok }
expect: safe
";
    support::Place::new().run(suite, &["--seed", "3"]).exits(0).prints("told to remove n4");
}

#[test]
fn a_member_that_was_removed_and_added_again_has_to_come_back() {
    let store = store()
        .nodes(3)
        .by_name()
        .action("add-member: { post: /raft/add, body: '{target}', within: 60s }")
        .action("remove-member: { post: /raft/remove, body: '{target}', within: 60s }")
        .bugs("serves-once");
    let (remove, add) = ("remove-member: { at: n1, node: n3 }", "add-member: { at: n1, node: n3 }");
    let run = store.steps(&[&writes(5), "get: { key: k, at: n3 }", remove, add, "kill: n3"]).run();
    run.done.exits(1).prints("n3 did not recover");
}
