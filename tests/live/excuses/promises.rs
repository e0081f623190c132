//! The pairs of the promises that are weaker than linearizability.

use super::Pair;
use crate::support::twin::{Twin, twin, writes};

const REGISTERS: &str = "register, keys: 2, mix: { read: 5, write: 4, delete: 1 }";
const CONVERGES: &str = "converges: 1s";

fn eventual(workload: &'static str) -> Twin {
    twin(workload).nodes(3).rate(60).habits("async+local-reads").store(CONVERGES).suite("duration: 3s")
}

pub(super) fn lagging_registers() -> Pair {
    let store = eventual(REGISTERS);
    Pair::new(store.clone(), store.clone().bugs("first-write-wins"), "lost write")
        .and(store.clone().bugs("ignores-deletes"), "lost delete")
        .and(store.bugs("deletes-for-good"), "lost write")
}

pub(super) fn lagging_lists() -> Pair {
    let store = eventual("append, keys: 2");
    Pair::new(store.clone(), store.bugs("repeats:3"), "duplicate element")
}

/// One client writes a key twice at the only node.
fn overwrite(before: &str, between: &str) -> Twin {
    let [first, second] =
        [1, 2].map(|value| format!("put: {{ at: n1, key: k, value: {value}, client: c, expect: ok }}"));
    twin("set").rate(10).store(CONVERGES).steps(&["wait: write", before, &first, between, &second])
}

const ALLOWED: &str = "1 acknowledged update lost to an older one";

pub(super) fn order_by_wall_clock() -> Pair {
    let jump = "{ fault: { clock: { target: n1, change: back, by: 1h, clocks: wall } }, label: skewed }";
    let twin = overwrite("wait: write", "pause: n1, resume: n1").bugs("first-write-wins");
    Pair::new(overwrite("wait: write", jump).bugs("last-write-wins"), twin, "lost write").noting(ALLOWED)
}

pub(super) fn order_by_counter() -> Pair {
    let restart = "restart: n1, wait: write";
    let twin = overwrite(restart, "wait: write").bugs("first-write-wins");
    Pair::new(overwrite("wait: write", restart).bugs("first-write-wins"), twin, "lost write").noting(ALLOWED)
}

#[test]
fn an_eventually_consistent_store_that_ignores_deletes_fails_in_its_first_calls() {
    let store = twin(REGISTERS).store("converges: 100ms").steps(&[&writes(10)]);
    store.bugs("ignores-deletes").run().done.exits(1).prints("lost delete");
}

pub(super) fn loss_in_crash() -> Pair {
    let audited = |fault| {
        let store = twin("set").rate(10).store(CONVERGES).suite("audit: { keys: 30, rate: 1/s }");
        store.faults(&["wait: write", fault, "wait: healed"]).nodes(2)
    };
    let [kill, pause] =
        ["kill: { target: n2, for: 100ms }", "pause: { target: n2, for: 100ms }"].map(audited);
    Pair::new(
        kill.bugs("loses-first-keys-everywhere"),
        pause.clone().bugs("loses-first-keys-everywhere"),
        "has lost the key",
    )
    .and(pause.bugs("ignores-deletes"), "audit: VIOLATED")
    .noting("which a crash may have destroyed")
}

pub(super) fn read_after_write() -> Pair {
    let store = twin("set").rate(10).store("consistency: read-after-write");
    let flicker = [
        "put: { key: x, value: 1, expect: ok }",
        "put: { key: x, value: 99, expect: unknown }",
        "get: { key: x, sees: 99 }",
        "get: { key: x, sees: 1 }",
        "wait: write",
    ];
    let stale =
        ["put: { key: x, value: 1 }", "put: { key: x, value: 2 }", "get: { key: x }", "get: { key: x }"];
    Pair::new(
        store.clone().habits("flickers").steps(&flicker),
        store.bugs("stale:1").steps(&stale),
        "read-after-write: VIOLATED",
    )
    .noting("promises only `read-after-write`")
}

pub(super) fn lagging_replica() -> Pair {
    let store = twin("register, mix: { read: 1, write: 1 }").nodes(3).rate(60).op_timeout("30s");
    let store = store.functions(&["read", "write", "local-read"]);
    let within =
        |time: &str| store.clone().suite(&format!("duration: 100ms\naudit: {{ keys: 30, within: {time} }}"));
    Pair::new(within("5s").habits("lagging-range@n3"), within("60s").bugs("drifts@n3/2"), "audit: VIOLATED")
        .noting("not checked: the replica on n3")
}

pub(super) fn unknown_dequeue() -> Pair {
    let store = twin("queue, keys: 1").habits("unanswered-dequeues:2");
    Pair::new(store.clone(), store.bugs("forgets:3"), "lost elements").noting("1 missing")
}
