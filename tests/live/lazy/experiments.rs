//! What is done to the store of a row, as a suite, as a session of `up`, and as a question.

use crate::support::twin::{Twin, twin};
use crate::support::{Place, lacks_fuse};

/// The name of a folder that no disk fault reaches. No message has this text, except in a path.
pub(super) const OTHER_FOLDER: &str = "other-volume";

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Experiment {
    /// The only node loses power after it has acknowledged writes.
    PowerFailure,
    /// Three nodes serve one key, and n1 is killed and started again.
    Restart,
    /// The only node grants leases, and is then left alone for more than twice their TTL.
    Expiry,
}

impl Experiment {
    pub(super) fn is_possible(self) -> bool {
        self != Self::PowerFailure || !lacks_fuse("a power failure")
    }

    fn suite(self) -> Twin {
        let writes = ["wait: write"; 10].join(", ");
        match self {
            // Each write has a key of its own, so no later write hides a loss.
            Self::PowerFailure => twin("register, mix: { read: 1, write: 1 }, write-once: 100%")
                .functions(&["read", "write"])
                .faults(&[&writes, "power-failure: { target: all, limit: none, for: 10ms }"]),
            Self::Restart => twin("register, mix: { read: 1, write: 1 }, keys: 1, write-once: 50%")
                .functions(&["read", "write"])
                .faults(&[&writes, "kill: { target: n1, for: 10ms }"]),
            Self::Expiry => twin("lease, ttl: 6s")
                .functions(&["read", "write", "grant-lease", "renew-lease"])
                .faults(&["pause: { target: n1, limit: none, for: 10ms }", "wait: healed", "wait: 18s"]),
        }
    }

    fn nodes(self) -> u16 {
        if self == Self::Restart { 3 } else { 1 }
    }

    /// The check that the suite violates on a store that drops its updates.
    pub(super) fn check(self) -> &'static str {
        if self == Self::Expiry { "lease-expiry" } else { "linearizable" }
    }

    /// The options and the input of `up`.
    pub(super) fn session(self) -> (&'static [&'static str], &'static str) {
        match self {
            Self::PowerFailure => (&["--disks"], "put x 1\npower-loss n1\nstart n1\nget x\n"),
            Self::Restart => (&[], "put x 1 at=n1\nget x at=n2\nkill n1\n"),
            Self::Expiry => (&["--checks", "lease-expiry"], "put x 1\nget x\n"),
        }
    }

    /// The arguments of `ask`.
    pub(super) fn question(self) -> &'static str {
        match self {
            Self::PowerFailure => "single-node-durability",
            Self::Restart => "restart-all-recovers",
            Self::Expiry => "ttl-lease-clock --cell jump",
        }
    }
}

/// A configuration of `tests/store`, whose `traits.py` lists the habits and the bugs.
#[derive(Clone, Copy)]
pub(super) struct Store {
    pub(super) experiment: Experiment,
    pub(super) habits: &'static str,
    pub(super) bugs: &'static str,
    /// A shell command that runs before each start of a node.
    pub(super) before_start: Option<&'static str>,
    /// Whether runs wait for this store in vain. Its timeouts are then short.
    pub(super) has_outage: bool,
}

/// The folders of one cell.
pub(super) struct Project {
    /// The working directory, with `store.yaml` and `suite.yaml`.
    pub(super) place: Place,
    /// The parent of [`OTHER_FOLDER`], which lies outside the folders of the store and of its runs.
    _outside: Place,
}

impl Store {
    /// The traits are the defaults of the store file, because a kept suite does not count for a store with other `--set` arguments.
    pub(super) fn project(self) -> Project {
        let (startup, timeout) = if self.has_outage { ("20s", "6s") } else { ("60s", "30s") };
        let (nodes, outside) = (self.experiment.nodes(), Place::new());
        let mut twin = self.experiment.suite().nodes(nodes).rate(30).op_timeout(timeout);
        if let Some(command) = self.before_start {
            twin = twin.before_start(command);
        }
        let place = twin
            .replace("habits: { default: none", &format!("habits: {{ default: {}", self.habits))
            .replace("bugs: { default: none", &format!("bugs: {{ default: {}", self.bugs))
            .replace("startup: 60s", &format!("startup: {startup}\nrecovery: {timeout}\nnodes: {nodes}"))
            .environment(&format!("OTHER_FOLDER: {}", outside.path().join(OTHER_FOLDER).display()))
            .store(&format!("  limits: {{ rate: 30/s, op-timeout: {timeout}, expiry-delay: 100ms }}"))
            .place();
        Project { place, _outside: outside }
    }
}
