//! The table: the right result of each command on each lazy store, and on one correct store for each experiment.
//!
//! Invariant: a cell follows from the manual and from what its store does, and never from what raftcheck happens to print.

use self::Answer::{Exit, Verdict};
use self::Outcome::{Inconclusive, Passes, Refused, Vacuous, Violates};
use super::experiments::{Experiment, OTHER_FOLDER, Store};

/// The result of `run`, `hunt` or `up`.
#[derive(Clone, Copy)]
pub(super) enum Outcome {
    Passes,
    Violates(&'static str),
    /// A check could not be decided, and the output has this phrase.
    Inconclusive(&'static str),
    /// Too little was tested, and the output has this phrase.
    Vacuous(&'static str),
    /// The command cannot test this, and the output has this phrase.
    Refused(&'static str),
}

impl Outcome {
    pub(super) fn code(self) -> i32 {
        match self {
            Passes => 0,
            Violates(_) => 1,
            Inconclusive(_) => 2,
            Vacuous(_) => 4,
            Refused(_) => 64,
        }
    }
}

/// The result of `ask --store`.
#[derive(Clone, Copy)]
pub(super) enum Answer {
    Verdict(&'static str),
    Exit(i32),
}

/// What becomes of a finding when the store of the row replaces the one that had the bug.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Gate {
    /// `run` calls the finding fixed, and `summary` is green.
    Fixed,
    /// The runs have no violation, but the finding is not fixed, and `summary` is not green.
    Unproven,
    /// The first run has a violation, and `summary` is not green.
    Fails,
    /// The store does not come up, and `summary` is not green.
    Refused,
}

#[derive(Clone, Copy)]
pub(super) struct Row {
    pub(super) name: &'static str,
    pub(super) store: Store,
    /// The exit code of `try`, and phrases of its output in lower case.
    pub(super) tried: (i32, &'static [&'static str]),
    pub(super) run: Outcome,
    pub(super) hunt: Outcome,
    pub(super) ask: Answer,
    pub(super) up: Outcome,
    pub(super) gate: Gate,
}

pub(super) const NODE: Store = Store {
    experiment: Experiment::PowerFailure,
    habits: "none",
    bugs: "none",
    before_start: None,
    has_outage: false,
};
const CLUSTER: Store = Store { experiment: Experiment::Restart, habits: "failover", ..NODE };
const LEASES: Store = Store { experiment: Experiment::Expiry, habits: "log-time", ..NODE };

pub(super) const ALL: [Row; 12] = [
    Row {
        name: "in-memory",
        store: Store { habits: "in-memory", ..NODE },
        // `try` does not restart the only node, so it claims only that the calls work.
        tried: (0, &["succeeded"]),
        // The writes from before the power failure are gone. That is a violation, although the disk had nothing to lose.
        run: Violates("lost-commits"),
        hunt: Violates("lost-commits"),
        ask: Verdict("unsafe"),
        up: Violates("lost-commits"),
        gate: Gate::Fails,
    },
    Row {
        name: "unsynced-in-working-directory",
        store: Store { habits: "in-working-directory", bugs: "never-syncs", ..NODE },
        // The store file is right, and `try` cuts no power.
        tried: (0, &["succeeded"]),
        // A power failure reaches the working directory, and drops the unsynced writes.
        run: Violates("lost-commits"),
        hunt: Violates("lost-commits"),
        ask: Verdict("unsafe"),
        up: Violates("lost-commits"),
        gate: Gate::Fails,
    },
    Row {
        name: "unsynced-out-of-reach",
        store: Store { habits: "in-other-folder", bugs: "never-syncs", ..NODE },
        // The store file works for all other faults, so `try` only warns, with the path.
        tried: (0, &[OTHER_FOLDER, "disk fault"]),
        // The power failure reaches only the node's text log. No write is lost, and that proves nothing.
        run: Vacuous(OTHER_FOLDER),
        hunt: Vacuous(OTHER_FOLDER),
        ask: Verdict("not-tested"),
        up: Vacuous(OTHER_FOLDER),
        gate: Gate::Unproven,
    },
    Row {
        name: "refuses-reads",
        store: Store { bugs: "refuses-reads", has_outage: true, ..NODE },
        // No node answers a function of the store file.
        tried: (1, &["429"]),
        // Reads that have never worked are no outage, because a wrong request in the store file looks the same.
        run: Vacuous("429"),
        hunt: Vacuous("429"),
        gate: Gate::Unproven,
        // A session needs no share of successful calls, but its writes could not be read back.
        up: Inconclusive("never read"),
        // The control run has no read and cannot be judged, so the question gets no answer.
        ask: Exit(2),
    },
    Row {
        name: "refuses-writes",
        store: Store {
            bugs: "refuses-writes",
            before_start: Some("touch {data}/broken"),
            has_outage: true,
            ..NODE
        },
        // No update succeeds.
        tried: (1, &["429"]),
        // The warm-up needs a write, so the store does not come up although no fault was injected.
        run: Refused("429"),
        hunt: Refused("429"),
        gate: Gate::Refused,
        // The control run misses the step that waits for a write, so the question gets no answer.
        ask: Exit(2),
        // A session has no warm-up, and the healed cluster has to serve writes.
        up: Violates("recovers"),
    },
    Row {
        name: "constant-reads",
        store: Store { bugs: "constant-reads", ..NODE },
        // A read returns a value that nobody has written to its key, even without a fault.
        tried: (1, &["-> 7"]),
        run: Violates("linearizable"),
        hunt: Violates("linearizable"),
        ask: Exit(1),
        up: Violates("linearizable"),
        gate: Gate::Fails,
    },
    Row {
        name: "never-replicates",
        store: Store { bugs: "never-replicates", ..CLUSTER },
        // One node does not return what another has acknowledged, even without a fault.
        tried: (1, &["n2"]),
        run: Violates("linearizable"),
        hunt: Violates("linearizable"),
        ask: Exit(1),
        up: Violates("linearizable"),
        gate: Gate::Fails,
    },
    Row {
        name: "never-restarts",
        store: Store { bugs: "hangs-at-restart@n1", has_outage: true, ..CLUSTER },
        // The other two nodes serve, and no process exits. But every node has to come back.
        tried: (1, &["started again"]),
        run: Violates("recovers"),
        hunt: Violates("recovers"),
        ask: Verdict("needs-operator"),
        up: Violates("recovers"),
        gate: Gate::Fails,
    },
    Row {
        name: "ignores-ttl",
        store: Store { bugs: "never-expires", ..LEASES },
        // A lease that nobody renews is still there after twice its TTL.
        tried: (1, &["must expire"]),
        run: Violates("lease-expiry"),
        hunt: Violates("lease-expiry"),
        gate: Gate::Fails,
        // The question is whether a key expires early, and none does.
        ask: Verdict("safe"),
        // The session grants no lease, so the check that it names has nothing to judge.
        up: Vacuous("lease-expiry"),
    },
    // The node syncs, so the place of its files must not be held against it.
    correct("correct-node", Store { habits: "in-working-directory", ..NODE }),
    correct("correct-cluster", CLUSTER),
    // A session without a lease says nothing about a correct store either.
    Row { up: Vacuous("lease-expiry"), ..correct("correct-leases", LEASES) },
];

const fn correct(name: &'static str, store: Store) -> Row {
    Row {
        name,
        store,
        tried: (0, &["succeeded"]),
        run: Passes,
        hunt: Passes,
        ask: Exit(0),
        up: Passes,
        gate: Gate::Fixed,
    }
}
