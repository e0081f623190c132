//! The pairs of the nodes that need not serve at the end of a run. n3 has the excuse. In most twins, n2 fails in the same way without one.

use super::{Pair, store};
use crate::support::twin::{CAMPAIGN, Twin, writes};

pub(super) const MEMBERSHIP: &str = "membership: { get: /members, value: /members }";
pub(super) const HAS_REMOVED: &str = r#"wait: 'event(n1, log, has = "has removed")'"#;
const N2_IS_ABSENT: &str = "n2 did not recover";

/// n2 and n3 serve a read, and are paused for a moment. `excusing` comes before that.
fn paused_after(store: Twin, excusing: &[&str]) -> Twin {
    let before = [&*writes(5), "get: { key: k, at: n2 }", "get: { key: k, at: n3 }"];
    let pauses = ["pause: n2", "resume: n2", "pause: n3", "resume: n3", &*writes(5)];
    store.steps(&[&before, excusing, &pauses].concat())
}

fn only_n3_may_fail(store: Twin, excusing: &[&str]) -> Pair {
    let store = paused_after(store.nodes(5), excusing);
    Pair::new(store.clone().bugs("sulks@n3"), store.bugs("sulks"), N2_IS_ABSENT)
}

fn with_removal(request: &str) -> Twin {
    let store = store().by_name().action("add-member: { post: /raft/add, body: '{target}', within: 60s }");
    store.action(&format!("remove-member: {{ {request}, within: 60s }}"))
}

pub(super) fn removed() -> Pair {
    only_n3_may_fail(
        with_removal("post: /raft/remove, body: '{target}'"),
        &["remove-member: { at: n1, node: n3 }"],
    )
}

pub(super) fn maybe_removed() -> Pair {
    let store = with_removal("post: /unanswered/remove, body: '{target}'");
    only_n3_may_fail(store, &["remove-member: { at: n1, node: n3, expect: any }"])
}

pub(super) fn retired() -> Pair {
    only_n3_may_fail(store(), &["break: n3"])
}

pub(super) fn damaged() -> Pair {
    only_n3_may_fail(store(), &["kill: n3", "wipe: n3", "start: n3"])
}

pub(super) fn lost_its_state() -> Pair {
    only_n3_may_fail(store().store("keeps: nothing"), &["restart: n3"])
}

pub(super) fn half_are_damaged() -> Pair {
    let wiped = ["kill: n2", "wipe: n2", "start: n2", "kill: n4", "wipe: n4", "start: n4"];
    let of_size = |nodes| paused_after(store().nodes(nodes).bugs("sulks@n3"), &wiped);
    Pair::new(of_size(4), of_size(5), "n3 did not recover")
}

pub(super) fn removed_by_store() -> Pair {
    let store = store().nodes(5).store(MEMBERSHIP);
    let after = |fault| store.clone().steps(&[&writes(5), fault, HAS_REMOVED, &writes(5)]);
    let expelled = "the store has removed n5 from its members";
    Pair::new(after("kill: n3").habits("removes-dead:5"), after("wait: write").bugs("expels:10"), expelled)
        .and(after("kill: n3").bugs("expels:10"), expelled)
        .and(after("isolate: n3").bugs("expels:10"), expelled)
        .noting("the store has removed n3 by itself")
}

pub(super) fn never_served() -> Pair {
    let store = store().nodes(3).faults(&["wait: 1s", "kill: { target: n3, for: 100ms }", "wait: healed"]);
    Pair::new(store.clone().habits("busy@n3"), store.bugs("serves-once"), "n3 did not recover")
}

pub(super) fn slow_restart() -> Pair {
    let store = store().nodes(3).replace("startup: 60s", "startup: 15s").steps(&[&writes(5), "kill: n3"]);
    Pair::new(store.clone().habits("slow-restart"), store.bugs("hangs-at-restart"), "n3 did not recover")
}

pub(super) fn non_voter() -> Pair {
    let store = store().nodes(3).habits("lists-spare").store("status: { get: /status, commit: /commit }");
    let store = store.store("membership: { get: /members, value: /members, learner: spare }");
    Pair::new(
        store.clone().bugs("commit-stands@n3"),
        store.bugs("commit-stands@n2"),
        "commit-advances: VIOLATED",
    )
    .noting("not checked: whether the commit index of n3 advances")
}

pub(super) fn restart_after_disk_error() -> Pair {
    let fault = "{ fault: { disk-error: { target: n3, on: sync, limit: none } }, label: failing }";
    let hangs = r#"wait: 'event(n3, log, has = "hangs until")'"#;
    let store = store().nodes(3).steps(&[&writes(5), fault, hangs, "heal: failing"]);
    let twin = store.clone().bugs("hangs-until-restart+serves-once");
    Pair::new(store.bugs("hangs-until-restart"), twin, "A restart did not help").noting("A restart helped")
}

pub(super) fn outage_until_repair() -> Pair {
    let store = store().habits("needs-bootstrap").store("repair: { post: /bootstrap/now }");
    let store = store.steps(&[&writes(5), "get: { key: k }", "kill: n1", "start: n1"]);
    Pair::new(store.clone(), store.bugs("serves-once"), "did not help").noting("ran the `repair`")
}

pub(super) fn step_after_restart() -> Pair {
    let store =
        store().nodes(3).habits("needs-bootstrap").store("repair: { after: restart, post: /bootstrap/now }");
    let restarted = store.clone().steps(&[&writes(5), "restart: n3", &writes(5)]);
    let paused = store.steps(&[&writes(5), "pause: n3", "resume: n3", &writes(5)]);
    Pair::new(restarted.clone(), restarted.clone().bugs("serves-once"), "n3")
        .and(restarted.replace("/bootstrap/now", "/unanswered/now"), "Check `repair`")
        .and(paused.bugs("sulks"), "n3")
        .noting("for n3 after a restart")
}

pub(super) fn step_after_deposition() -> Pair {
    let store = store().nodes(3).habits("retires+shares-log").action(CAMPAIGN);
    let store = store.store("repair: { after: deposed, post: /rejoin/now }");
    let deposed = ["wait: 1s", "campaign: n2", "wait: role(n2) = leader", &writes(5)];
    let paused = ["pause: n3", "resume: n3", &writes(5)];
    let twin = store.clone().bugs("retires-after-pause@n3");
    Pair::new(store.steps(&deposed), twin.clone().steps(&paused), "n3")
        .and(twin.steps(&[&deposed[..], &paused].concat()), "not seen to lead")
        .noting("for n1 after the loss of the leadership")
}
