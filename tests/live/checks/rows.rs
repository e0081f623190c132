//! The table: for every check, correct stores that it must pass, and a mild and a severe bug that it must catch.
//!
//! Invariant: equal stores share one run. So a row adds its bug to a run of other rows where it can. The slowest rows come first.

use crate::support::twin::{CAMPAIGN, REFUSED_WRITE, REPORTS, Twin, twin, writes};

/// The search for leaks is no check, and is tested like one.
pub(super) const LEAKS: &str = "leaks";
pub(super) const AUDIT: &str = "audit";

/// A set that is read only at the end.
pub(super) const SET: &str = "set, keys: 1, mix: { add: 1 }";
pub(super) const REGISTER: &str = "register, keys: 1, mix: { read: 2, write: 1 }";
/// Values of many sizes.
pub(super) const SIZED: &str = "register, keys: 1, mix: { read: 1, write: 3 }, value-size: 64KiB";

/// The lines of a suite that pauses its only node this many times. Each pause is an opportunity for a leak.
pub(super) fn pauses(count: u32) -> String {
    let cycle = "pause: { target: n1, limit: none, for: 20ms }, wait: healed, wait: 130ms, wait: write";
    format!("duration: 4m\nfaults: {{ within: 60s, steps: [{cycle}], repeat: {count} }}")
}

pub(super) struct Row {
    pub(super) check: &'static str,
    pub(super) correct: Vec<Twin>,
    pub(super) mild: Twin,
    /// A worse bug must not make a pass more likely.
    pub(super) severe: Twin,
}

pub(super) fn all() -> Vec<Row> {
    [reports, processes, audit, leases, disk_errors, registers, workloads, traces]
        .iter()
        .flat_map(|rows| rows())
        .collect()
}

/// The rows of checks that share their stores.
fn rows(checks: &[&'static str], correct: &[Twin], mild: &Twin, severe: &Twin) -> Vec<Row> {
    let row = |check: &&'static str| Row {
        check,
        correct: correct.to_vec(),
        mild: mild.clone(),
        severe: severe.clone(),
    };
    checks.iter().map(row).collect()
}

/// The leader crashes, another node takes over, and the old leader comes back. n3 has no data.
fn failover() -> Twin {
    let steps = [&*writes(10), "kill: n1", "wait: leader() = n2", &writes(10), "start: n1", &writes(10)];
    twin(REGISTER).nodes(3).store(REPORTS).habits("failover+witness@n3").steps(&steps)
}

/// The checks of logs, status and assertions.
fn reports() -> Vec<Row> {
    let reporting = |bugs| twin("echo").nodes(3).rate(40).store(REPORTS).bugs(bugs);
    let read_often = |bugs| {
        let polled = "{ repeat: 8, do: [let: { C: commit(n2) }, wait: commit(n2) > C] }";
        reporting(bugs).steps(&["wait: commit(n2) > 5", "wait: commit(n3) > 5", polled])
    };
    let mild = read_often(
        "second-leader@n2:3+votes-twice@n1:3+term-falls@n3:3+commit-falls@n2/3+panics@n3:3+asserts@n3:3",
    );
    let severe = read_often("all-lead+votes-twice+term-falls+commit-resets/3+panics+asserts");
    let checks =
        ["election-safety", "vote-once", "term-monotonic", "commit-monotonic", "never", "assertions"];
    // The probe waits 30 s for each of these two.
    let standing = rows(
        &["commit-advances"],
        &[failover()],
        &reporting("commit-stands@n3"),
        &reporting("commit-stands"),
    );
    standing.into_iter().chain(rows(&checks, &[failover()], &mild, &severe)).collect()
}

fn audit() -> Vec<Row> {
    let within = |limit: &str| {
        let audit = format!("audit: {{ keys: 40, within: {limit} }}");
        twin(REGISTER).nodes(3).suite(&audit).suite("duration: 100ms")
    };
    let audited = || within("60s");
    // The audit waits for a lagging replica until its time is over.
    let correct = [
        audited().habits("read-repair@n3/3"),
        within("5s").habits("lagging-range@n3"),
        within("5s").habits("witness@n3"),
        audited().habits("async"),
    ];
    let limited = audited().store("catch-up: 1s");
    vec![
        Row {
            check: AUDIT,
            correct: correct.to_vec(),
            mild: audited().bugs("drifts/7"),
            severe: audited().bugs("drifts/2"),
        },
        Row {
            check: AUDIT,
            correct: vec![limited.clone().habits("async")],
            mild: limited.clone().bugs("keeps-deleted@n3:2"),
            severe: limited.bugs("drifts"),
        },
    ]
}

/// Only time lets a lease expire. So most of these runs grant one, wait, and read it, while the workload does the same with many others.
fn leases() -> Vec<Row> {
    let read_after = |workload: &'static str, wait: &str| {
        let (_, ttl) = workload.split_once(", ").expect("a TTL");
        let grant = format!("grant-lease: {{ key: k, value: 1, {ttl}, expect: ok }}");
        let steps = ["wait: write", &grant, wait, "get: { key: k, expect: ok }", &writes(20)];
        twin(workload).rate(60).suite("op-timeout: 30s").steps(&steps)
    };
    let many_grants = writes(100);
    let in_milliseconds = |workload, wait| read_after(workload, wait).replace("{ttl}]", "{ttl}000]");
    let in_seconds = Row {
        check: "lease-expiry",
        correct: vec![read_after("lease, ttl: 2s", "wait: 2s").habits("whole-seconds")],
        mild: read_after("lease, ttl: 12s", "wait: 6s").bugs("halves-ttl"),
        severe: twin("lease, ttl: 60s").bugs("forgets"),
    };
    let exact = Row {
        check: "lease-expiry",
        correct: vec![in_milliseconds("lease, ttl: 2s", "wait: 2s").habits("ttl-in-ms")],
        // This habit breaks the promise of a store that takes milliseconds.
        mild: in_milliseconds("lease, ttl: 2s", &many_grants).habits("ttl-in-ms+whole-seconds"),
        // Steps would excuse a late expiry, and so would a gap of half a TTL between two grants.
        severe: twin("lease, ttl: 6s")
            .rate(40)
            .suite("duration: 16s")
            .replace("{ttl}]", "{ttl}000]")
            .store("  limits: { expiry-delay: 100ms }")
            .habits("ttl-in-ms")
            .bugs("never-expires"),
    };
    vec![in_seconds, exact]
}

fn processes() -> Vec<Row> {
    let paused = || twin("echo").rate(40).suite(&pauses(20)).suite("thresholds: { leaks: [count<=0] }");
    let leaks =
        rows(&[LEAKS], &[paused().habits("file-cache")], &paused().bugs("leaks"), &paused().bugs("floods"));
    let stop = ["wait: write", "stop: { target: n1, grace: 60s, for: 10ms }"];
    let correct = [failover(), twin(REGISTER).nodes(3).rate(40).habits("drains").faults(&stop)];
    let broken = |bugs, last_step| {
        twin(REGISTER).clients(1).rate(40).bugs(bugs).suite("quiesce: 5s").steps(&[
            "wait: write",
            "break: all",
            last_step,
        ])
    };
    let mild = broken("refuses-writes+exits@n3", REFUSED_WRITE).nodes(3);
    let severe = broken("crashes", "get: { key: k, expect: [failed, unknown] }");
    let stay_up = rows(&[judge::RECOVERS, judge::NODES_STAY_UP], &correct, &mild, &severe);
    leaks.into_iter().chain(stay_up).collect()
}

/// A node may give up after a disk error. That excuses no other node.
fn disk_errors() -> Vec<Row> {
    let failing = |bugs, broken| {
        let fault = "{ fault: { disk-error: { target: n2, on: sync } }, label: failing }";
        let steps = ["wait: write", fault, "wait: exited(n2)", "heal: failing", &writes(5), broken];
        twin(REGISTER).nodes(5).store(REPORTS).bugs(bugs).steps(&steps)
    };
    let (mild, severe) =
        (failing("blames-disk", "break: n3"), failing("blames-disk", "break: n3, break: n4"));
    rows(&["assertions", "never", judge::NODES_STAY_UP], &[failing("none", "break: n3")], &mild, &severe)
}

fn registers() -> Vec<Row> {
    let limited = twin(SIZED).habits("size-limit");
    let correct = [failover(), limited];
    let checks = ["linearizable", "stale-read", "monotonic-reads", "read-your-writes"];
    let mut all = rows(&checks, &correct, &twin(REGISTER).bugs("stale:3"), &twin(REGISTER).bugs("stale"));
    all.extend(rows(&["lost-commits"], &correct, &twin(SET).bugs("forgets:3"), &twin(SET).bugs("forgets")));
    let weaker = |store: Twin| store.store("consistency: read-after-write");
    all.extend(rows(
        &["read-after-write"],
        &[weaker(failover())],
        &weaker(twin(REGISTER).bugs("stale:3")),
        &weaker(twin(REGISTER).bugs("constant-reads")),
    ));
    let deposed = |habits, lone_write| {
        let steps = [
            &*writes(5),
            "isolate: n1",
            lone_write,
            "campaign: n2",
            "wait: role(n2) = leader",
            "heal: all",
            "wait: 'leaders() = {n2}'",
            &writes(10),
        ];
        twin(SET).nodes(3).store(REPORTS).action(CAMPAIGN).habits(habits).steps(&steps)
    };
    let safe = [deposed("witness@n3", "begin: { add: { at: n1, key: k, value: 1 } }")];
    // With a failover, asynchronous replication loses the writes that only the old leader has.
    all.extend(rows(
        &["lost-commits"],
        &safe,
        &deposed("witness@n3+async", "add: { at: n1, key: k, value: 1, timeout: 30s, expect: ok }"),
        &safe[0].clone().bugs("forgets"),
    ));
    let eventual = || twin(SET).nodes(3).store("converges: 5s").habits("async+local-reads");
    all.extend(rows(
        &["converges"],
        &[eventual()],
        &eventual().bugs("drifts@n3:3"),
        &eventual().bugs("drifts"),
    ));
    all
}

/// The workloads that have a check of their own. The mild bug strikes once, and the severe one always.
fn workloads() -> Vec<Row> {
    let table = [
        ("exactly-once", "append, keys: 1", "async", "repeats"),
        ("mutual-exclusion", "lock, keys: 1", "gaps", "token-falls"),
        ("delivery", "queue", "unordered", "forgets"),
        ("log-order", "log, keys: 1", "gaps+short-pages", "skips"),
        ("isolation", "transactions", "async", "stale"),
        ("total-balance", "bank, keys: 1", "async", "halves-transfer"),
        ("echoes", "echo", "async", "garbles"),
        ("unique-ids", "unique-ids", "gaps", "repeats"),
        ("watch-order", "watch, keys: 1, mix: { change: 3, watch: 1 }", "gaps+short-pages", "skips"),
    ];
    let row = |(check, workload, habits, bug)| {
        let checked = || twin(workload).suite(&format!("checks: [{check}]"));
        Row {
            check,
            correct: vec![checked().nodes(2).habits(&format!("busy/7+{habits}"))],
            mild: checked().bugs(&format!("{bug}:2")),
            severe: checked().bugs(bug),
        }
    };
    table.into_iter().map(row).collect()
}

/// The mild bugs strike in one term, and the severe ones in all.
fn traces() -> Vec<Row> {
    let (checks, bugs): (Vec<_>, Vec<_>) = [
        ("election-safety", "second-leader"),
        ("vote-once", "votes-twice"),
        ("log-matching", "appends-other-entry"),
        ("leader-completeness", "leads-without-entry"),
        ("state-machine-safety", "applies-other-entry"),
        ("commit-monotonic", "commit-falls"),
        ("state-hash-equal", "other-state"),
        ("term-monotonic", "term-falls"),
        ("role-transitions", "skips-candidacy"),
        ("leader-append-only", "leader-truncates"),
        ("commit-has-quorum", "commits-alone"),
        ("durable-before-ack", "acks-before-sync"),
        ("quorum-overlap", "removes-two"),
        ("lease-overlap", "outlives-lease"),
        ("election-has-quorum", "leads-without-votes"),
        ("keeps-promises", "drops-acked-entry"),
        ("config-in-log", "keeps-removed-config"),
    ]
    .into_iter()
    .unzip();
    let traced = || {
        (twin("echo").nodes(3).environment("TRACE: '{trace}'").steps(&["wait: write"]))
            .store("trace: [boot, role, term, vote, append, truncate, fsync, ack, commit, apply, state, config, snapshot, read]")
            .suite(&format!("checks: [{}]", checks.join(", ")))
    };
    rows(
        &checks,
        &[traced()],
        &traced().bugs(&format!("{}:1", bugs.join(":1+"))),
        &traced().bugs(&bugs.join("+")),
    )
}
