//! A pass needs evidence: runs on a small store with planted weaknesses that a careless run would not meet.

mod calls;

use crate::support::twin::{Finished, LEADER, REFUSED_WRITE, Twin, twin};
use crate::support::{self, Live, verdict};

fn store() -> Twin {
    twin("register, mix: { read: 1, write: 1 }").rate(40).store(LEADER)
}

/// The built-in `partition` on three nodes of a store that states this failover time.
fn partition(failover: &str, arguments: &str) -> Finished {
    let keys =
        format!("  limits: {{ rate: 40/s, clients: 3 }}\n{LEADER}\nrecovery: 30s\nfailover: {failover}");
    let place = twin("register").store(&keys).place();
    let done = place.typed(&format!("run partition --store store.yaml --nodes 3 --out runs {arguments}"));
    Finished::new(place, done)
}

#[test]
fn a_failover_that_takes_longer_than_the_cuts_of_the_suite_is_met_and_its_lost_writes_are_found() {
    let run = partition("7s", "--for 17s --set habits=failover+slow-after-cuts+async+shares-log").exits(1);
    assert_eq!(verdict(&run.judged, "lost-commits"), "violated");
    assert!(run.judged["exercised"]["leader_changes"].as_u64() >= Some(1), "{}", run.done);
    run.done.complains("times as long");
}

#[test]
fn a_suite_that_takes_the_leader_out_is_vacuous_without_a_new_one() {
    let done = partition("500ms", "--for 7s").done.exits(4);
    assert!(!done.stderr.contains("measuring"), "the file states the failover\n{done}");
    done.prints("0 leader changes").prints("no other node ever took over");
}

#[test]
fn a_declared_leader_that_is_never_seen_is_no_pass() {
    let run = store().replace("has: 'true'", "has: master").steps(&["wait: ready(n1)"]).run();
    run.done.exits(4).prints("no node ever said that it leads").prints("master");
}

#[test]
fn a_leader_that_is_slow_to_say_so_is_seen() {
    let steps = ["wait: leader", "pause: { target: leader, limit: none, for: 10ms }"];
    store().habits("slow-role").faults(&steps).run().exits(0);
}

#[test]
fn a_fault_that_is_always_skipped_is_no_pass() {
    let steps =
        ["wait: leader", "pause: { target: n1, for: 50ms }", "wait: healed", "kill: { target: follower }"];
    let Finished { place, done, .. } = store().faults(&steps).run().exits(4);
    done.prints("`kill` could never be installed: no free follower")
        .prints("1 fault installed (pause), 1 skipped (kill: no free follower is known: ")
        .prints("); 0 leader changes, 0 restarts");
    support::check(&place.only_run()).exits(4);
}

fn with_restarted_follower() -> Twin {
    store().nodes(3).faults(&["wait: leader", "kill: { target: n3, for: 100ms }"])
}

#[test]
fn a_follower_is_not_named_if_no_follower_serves() {
    let store =
        with_restarted_follower().clients(2).habits("redirects").replace("failed: [", "failed: [307, ");
    let done = store.run().done.exits(0).prints("no client has read from n3");
    assert!(!done.stdout.contains("served nothing"), "{done}");
}

fn with_outage(bug: &str) -> Twin {
    store().bugs(bug).suite("quiesce: 5s").steps(&["wait: write", "break: n1", REFUSED_WRITE])
}

#[track_caller]
fn assert_outage(run: Finished, end: &str, words: &str) {
    let Finished { place, done, judged } = run.exits(1);
    assert_eq!(support::json(&place.only_run().join("run.json"))["outage"]["end"], end, "{done}");
    assert_eq!([verdict(&judged, "recovers"), verdict(&judged, "nodes-stay-up")], ["violated", "holds"]);
    done.prints(words);
}

#[test]
fn an_outage_may_end_by_waiting() {
    let store = with_outage("refuses-writes");
    let place = store.place();
    let mut live = Live::start(&mut store.command(&place));
    live.wait_for("the confirmation of the outage", |event| event.to_string().contains("waiting longer"));
    std::fs::remove_file(place.only_run().join("nodes/n1/data/broken")).unwrap();
    assert_outage(Finished::new(place, live.finish().0), "waiting", "Waiting helped");
}

#[test]
fn an_outage_may_end_by_a_restart() {
    assert_outage(with_outage("refuses-until-restart").run(), "restart", "but a restart of all nodes did");
}

#[test]
fn an_outage_may_outlast_a_restart() {
    assert_outage(with_outage("refuses-writes").run(), "nothing", "Neither waiting");
}

#[test]
fn of_two_leaders_without_terms_faults_steps_and_the_status_mean_the_same() {
    let store = store().nodes(2).bugs("all-lead").replace(", term: /term", "");
    store.clone().steps(&["wait: 'leaders() = {n1, n2} and leader() = n1'"]).run().exits(0);

    // At the rate of the workload, these writes last for several progress events.
    let store = store.faults(&[&["wait: write"; 40].join(", "), "pause: { target: leader, for: 50ms }"]);
    let place = store.place();
    let events = Live::start(&mut store.command(&place)).finish().0.exits(0);
    let (before, _) = events.stdout.split_once("pause n1").unwrap_or_else(|| panic!("{events}"));
    assert!(
        before.rsplit("\"leader\":").next().is_some_and(|last| last.starts_with("\"n1 leads")),
        "{events}"
    );
}

#[test]
fn the_crash_of_a_side_process_is_a_note_unless_the_file_asks_for_more() {
    let crashing = twin("echo").before_start(r#"/usr/bin/python3 -S -c "import os; os.abort()""#);
    crashing.run().done.exits(0).prints("note n1: its process `python3").prints("died by SIGABRT");
    let done = crashing.store("crashes: violation").run().done;
    done.exits(1).prints("violated: nodes-stay-up").prints("died by SIGABRT");
}
