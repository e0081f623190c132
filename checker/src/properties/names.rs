//! The names of the checks, as suites and results write them.

pub const COMMIT_HAS_QUORUM: &str = "commit-has-quorum";
pub const COMMIT_MONOTONIC: &str = "commit-monotonic";
pub const CONFIG_IN_LOG: &str = "config-in-log";
pub const CONVERGES: &str = "converges";
pub const DELIVERY: &str = "delivery";
pub const DURABLE_BEFORE_ACK: &str = "durable-before-ack";
pub const ECHOES: &str = "echoes";
pub const ELECTION_HAS_QUORUM: &str = "election-has-quorum";
pub const ELECTION_SAFETY: &str = "election-safety";
pub const EXACTLY_ONCE: &str = "exactly-once";
pub const ISOLATION: &str = "isolation";
pub const KEEPS_PROMISES: &str = "keeps-promises";
pub const LEADER_APPEND_ONLY: &str = "leader-append-only";
pub const LEADER_COMPLETENESS: &str = "leader-completeness";
pub const LEASE_EXPIRY: &str = "lease-expiry";
pub const LEASE_OVERLAP: &str = "lease-overlap";
pub const LINEARIZABLE: &str = "linearizable";
pub const LOG_MATCHING: &str = "log-matching";
pub const LOG_ORDER: &str = "log-order";
pub const LOST_COMMITS: &str = "lost-commits";
pub const MONOTONIC_READS: &str = "monotonic-reads";
pub const MUTUAL_EXCLUSION: &str = "mutual-exclusion";
pub const QUORUM_OVERLAP: &str = "quorum-overlap";
pub const READ_AFTER_WRITE: &str = "read-after-write";
pub const READ_YOUR_WRITES: &str = "read-your-writes";
pub const ROLE_TRANSITIONS: &str = "role-transitions";
pub const STALE_READ: &str = "stale-read";
pub const STATE_HASH_EQUAL: &str = "state-hash-equal";
pub const STATE_MACHINE_SAFETY: &str = "state-machine-safety";
pub const TERM_MONOTONIC: &str = "term-monotonic";
pub const TOTAL_BALANCE: &str = "total-balance";
pub const UNIQUE_IDS: &str = "unique-ids";
pub const VOTE_ONCE: &str = "vote-once";
pub const WATCH_ORDER: &str = "watch-order";

/// The judge of a run decides this check from the status of the nodes, so it is not in the registry.
pub const COMMIT_ADVANCES: &str = "commit-advances";
