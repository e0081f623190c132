//! The table: for every row of `ask --store`, a weakened store that must fail it, and a correct one that must pass.
//!
//! Invariant: a weak twin differs from the correct one only in its weakness. `tests/store/traits.py` describes the habits and the bugs.

use self::Outcome::{NeedsOperator, Passes, Stalls, Unsafe, UnsafeWithoutFault};

/// What a row says about a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// `safe`, or a stall that no consistent store can avoid. The exit code of `ask` is 0.
    Passes,
    /// A stall that the store could have avoided.
    Stalls,
    NeedsOperator,
    Unsafe,
    UnsafeWithoutFault,
}

/// The settings of `tests/store/cluster.yaml`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Store {
    pub(super) habits: &'static str,
    pub(super) bugs: &'static str,
}

pub(super) struct Twins {
    pub(super) row: &'static str,
    pub(super) correct: (Store, Outcome),
    pub(super) weak: (Store, Outcome),
}

pub(super) fn all() -> Vec<Twins> {
    [crashes, processes, network, disk_faults, damaged_files, snapshots, clocks, operations, transactions]
        .iter()
        .flat_map(|rows| rows().into_iter().flatten())
        .collect()
}

/// Rows that a store with these habits passes, and that it fails with other habits.
fn habit(rows: &[&'static str], correct: &'static str, weak: &'static str, outcome: Outcome) -> Vec<Twins> {
    let store = |habits| Store { habits, bugs: "none" };
    let twins =
        |row: &&'static str| Twins { row, correct: (store(correct), Passes), weak: (store(weak), outcome) };
    rows.iter().map(twins).collect()
}

/// Rows that a store with these habits passes, and that it fails with these bugs.
fn bug(rows: &[&'static str], habits: &'static str, bugs: &'static str, outcome: Outcome) -> Vec<Twins> {
    let weakened = |twins| Twins { weak: (Store { habits, bugs }, outcome), ..twins };
    habit(rows, habits, habits, outcome).into_iter().map(weakened).collect()
}

/// Rows in which the best that a store can do is to stop, because its data is gone.
fn stopping(rows: Vec<Twins>) -> Vec<Twins> {
    rows.into_iter().map(|twins| Twins { correct: (twins.correct.0, NeedsOperator), ..twins }).collect()
}

fn crashes() -> Vec<Vec<Twins>> {
    let of_the_leader = [
        "unavailability-during-election/leader",
        "crash-loop/leader",
        "restart-all-recovers/all",
        "majority-down/majority",
        "memory-exhaustion/leader",
        "rolling-restart/followers-first",
        "correlated-failure-3-of-5/minority",
    ];
    let without_power = [
        "power-loss-whole-rack/all",
        "single-node-durability/single",
        "correlated-failure-3-of-5/one",
        "correlated-failure-3-of-5/majority",
    ];
    let torn = ["wal-torn-tail/leader", "wal-torn-tail/follower"];
    vec![
        habit(&of_the_leader, "failover", "failover+async", Unsafe),
        bug(&without_power, "failover", "never-syncs", Unsafe),
        bug(&["one-of-three-down/follower", "one-of-three-down/minority"], "failover", "needs-all", Stalls),
        bug(&["crash-loop/follower"], "failover", "never-restarts", NeedsOperator),
        bug(&["node-rejoin-catchup/follower"], "failover", "stays-behind@n2", NeedsOperator),
        bug(&["reads-after-restart/all"], "failover", "serves-early", Unsafe),
        bug(&["first-start-crash/one"], "failover", "half-made", NeedsOperator),
        bug(&torn, "failover+block-aligned", "refuses-torn-tail", NeedsOperator),
    ]
}

fn processes() -> Vec<Vec<Twins>> {
    let paused = ["cascading-gc-pauses/each-node", "zombie-leader-resume/leader"];
    let exhausted = "leaks-connections+hangs-on-errors+blind-heartbeats";
    let exhausted_follower = "leaks-connections+hangs-on-errors+needs-all";
    vec![
        bug(&paused, "failover", "leader-reads", Unsafe),
        bug(&["cpu-starvation/leader", "cpu-starvation/follower"], "failover", "watchdog", NeedsOperator),
        bug(&["cascading-gc-pauses/follower", "memory-exhaustion/follower"], "failover", "needs-all", Stalls),
        bug(&["fd-and-connection-exhaustion/leader"], "failover", exhausted, Stalls),
        bug(&["fd-and-connection-exhaustion/follower"], "failover", exhausted_follower, Stalls),
        bug(&["rolling-restart/sigterm"], "failover", "botches-shutdown@n3", NeedsOperator),
    ]
}

fn network() -> Vec<Vec<Twins>> {
    let deposed =
        ["asymmetric-link/incoming", "asymmetric-link/outgoing", "read-local-deposed-leader/leader"];
    let cut_off = ["minority-leader-writes/leader", "flapping-link/leader"];
    let campaigning = ["partial-three-node-chain/one-link", "rejoin-term-inflation/follower"];
    let at_a_follower = ["asymmetric-link/follower-incoming", "asymmetric-link/follower-outgoing"];
    vec![
        bug(&at_a_follower, "none", "needs-all", Stalls),
        bug(&["flapping-link/follower"], "none", "impatient+needs-all", Stalls),
        bug(&deposed, "failover", "leader-reads", Unsafe),
        habit(&cut_off, "failover", "failover+async", Unsafe),
        bug(&campaigning, "failover", "slow-reelection:1", Stalls),
        bug(&["even-cluster-2-2-split/halves"], "failover", "half-quorum", Unsafe),
        bug(&["omni-quorum-loss/hub"], "failover+backs-off", "sticky", Stalls),
        bug(&["ghost-write/followers-paused"], "failover", "denies-timeouts", Unsafe),
        habit(&["read-lagging-follower/follower"], "failover", "failover+local-reads", Unsafe),
        habit(&["retry-duplicate/append"], "failover+deduplicates", "failover", Unsafe),
        // An election would bring new connections, and so hide these bugs.
        bug(&["network-half-open/leader"], "none", "waits-forever", Stalls),
        bug(&["network-half-open/follower"], "none", "waits-forever+needs-all", Stalls),
        bug(&["message-loss-dup-reorder/all", "wan-deployment/all"], "none", "impatient", Stalls),
    ]
}

fn disk_faults() -> Vec<Vec<Twins>> {
    let failing =
        ["disk-full-leader/leader", "fsync-eio/once", "leader-disk-dead/fails", "read-only-fs/leader"];
    let at_a_follower = [
        "disk-full-leader/follower",
        "fsync-eio/follower",
        "leader-disk-dead/follower-fails",
        "read-only-fs/follower",
    ];
    let stuck = ["leader-disk-dead/hangs", "slow-disk-leader/leader-very-slow"];
    vec![
        bug(&failing, "failover", "hangs-on-errors+blind-heartbeats", Stalls),
        bug(
            &["disk-full-leader/all", "fsync-eio/then-power-loss"],
            "failover",
            "ignores-disk-errors",
            Unsafe,
        ),
        bug(&at_a_follower, "failover", "hangs-on-errors+needs-all", Stalls),
        bug(&["leader-disk-dead/follower-hangs"], "failover", "needs-all", Stalls),
        bug(&stuck, "failover", "blind-heartbeats", Stalls),
        bug(&["slow-disk-leader/leader"], "failover", "syncs-often+blind-heartbeats", Stalls),
        bug(&["slow-disk-leader/follower"], "failover", "syncs-often+blind-heartbeats+needs-all", Stalls),
    ]
}

/// Raft alone does not survive these faults. The correct twin knows from its second disk what it has lost.
fn damaged_files() -> Vec<Vec<Twins>> {
    let beside_the_leader = [
        "amnesia-one-of-three/follower",
        "log-tail-truncated/follower",
        "restore-one-node-from-old-copy/follower",
    ];
    let in_the_next_majority = [
        "amnesia-majority/majority",
        "amnesia-one-of-three/worst-case",
        "log-tail-truncated/worst-case",
        "restore-one-node-from-old-copy/worst-case",
    ];
    vec![
        bug(&beside_the_leader, "failover", "trusts-acks", NeedsOperator),
        bug(&["amnesia-one-of-three/first-node"], "failover", "founds-again", Unsafe),
        habit(&in_the_next_majority, "failover+second-disk", "failover", Unsafe),
        stopping(habit(&["restore-from-backup-all/all"], "failover+second-disk", "failover", Unsafe)),
        stopping(bug(&["wal-bitflip-middle/follower"], "failover", "skips-damage", Unsafe)),
        bug(&["voted-for-lost/follower"], "failover", "fresh-without-vote", Unsafe),
    ]
}

fn snapshots() -> Vec<Vec<Twins>> {
    let interrupted = ["snapshot-crash-atomicity/follower", "snapshot-transfer-interrupted/follower"];
    let reading = "failover+snapshots+follower-reads";
    vec![
        bug(&interrupted, "failover+snapshots", "snapshots-in-place", NeedsOperator),
        stopping(bug(&["snapshot-corrupt/follower"], "failover+snapshots", "skips-damage", Unsafe)),
        bug(&["snapshot-lagging-follower/follower"], reading, "installs-nothing", Unsafe),
    ]
}

fn clocks() -> Vec<Vec<Twins>> {
    let jumps = ["clock-jump-forward-back/forward", "clock-jump-forward-back/back"];
    let at_a_follower = ["clock-jump-forward-back/follower-forward", "clock-jump-forward-back/follower-back"];
    vec![
        bug(&at_a_follower, "failover+stamps-on-arrival", "last-write-wins", Unsafe),
        bug(&jumps, "failover", "last-write-wins", Unsafe),
        bug(&["lease-read-clock/leader"], "failover", "lease-reads", Unsafe),
        bug(&["lock-fencing/holder"], "failover+expiring-locks", "ignores-tokens", Unsafe),
        habit(&["ttl-lease-clock/jump"], "failover+log-time", "failover", Unsafe),
        habit(&["ttl-lease-clock/failover"], "failover", "failover+async", Unsafe),
    ]
}

fn operations() -> Vec<Vec<Twins>> {
    let joining =
        ["add-empty-server/voter", "replace-node-order/remove-then-add", "replace-node-order/first-node"];
    let campaigning = ["cloned-node-same-id/follower", "removed-server-disrupts/follower"];
    let mixed_versions = [
        "rolling-upgrade/sigterm",
        "rolling-upgrade/old-leader",
        "rolling-upgrade/new-leader",
        "rolling-upgrade/downgrade",
    ];
    vec![
        bug(&joining, "failover", "ignores-new-members", Stalls),
        bug(&campaigning, "failover", "slow-reelection:1", Stalls),
        bug(&["config-change-in-partition/minority"], "failover", "overlaps-changes", Unsafe),
        bug(&["remove-leader-step-down/leader"], "failover", "leads-when-removed", Stalls),
        // Without elections by timeout, the old leader cannot win the lead back before its writes are lost.
        bug(&["leader-transfer/follower"], "none", "hasty-transfer+elects-anyone", Unsafe),
        bug(&["new-address/follower"], "failover", "resolves-once", NeedsOperator),
        bug(&mixed_versions, "failover", "new-entries", Unsafe),
        bug(&["rolling-upgrade/crash"], "failover", "migrates-in-place", NeedsOperator),
        bug(
            &[
                "restore-own-backup/under-load",
                "restore-own-backup/follower-down",
                "restore-own-backup/appends",
                "restore-own-backup/transactions",
                "restore-own-backup/slow-copy",
            ],
            "failover",
            "old-backup",
            Unsafe,
        ),
        bug(&["restore-own-backup/deletes"], "failover", "backup-revives", Unsafe),
        bug(&["big-value/leader"], "failover", "truncates", Unsafe),
    ]
}

/// The other cells ask for a level of SQL. `tests/live/stores/sql.rs` runs them on real servers.
fn transactions() -> Vec<Vec<Twins>> {
    vec![
        bug(&["isolation-levels/default"], "failover", "stale", UnsafeWithoutFault),
        habit(&["isolation-in-failover/default"], "failover", "failover+async", Unsafe),
    ]
}
