//! The rules about commitment.

use super::super::switch::{RuleValue, switch};

group! {
    /// Commitment.
    CommitRules {
        /// Whether a leader counts copies only for entries of its own term.
        commit_only_current_term: bool = true,
            "A committed entry is overwritten (figure 8 of the paper).";
        /// Whether a new leader appends an empty entry.
        noop_on_election: bool = true,
            "Commits and reads wait for the next write.";
        /// What a new leader does with entries above its commit index.
        uncommitted_on_election: UncommittedOnElection = UncommittedOnElection::Keep,
            "Acknowledged entries are lost.";
        /// The commit index in a heartbeat.
        heartbeat_commit: HeartbeatCommit = HeartbeatCommit::MinMatch,
            "A follower commits entries that differ from the leader's.";
        /// When a leader counts its own copy.
        leader_counts_self: LeaderCountsSelf = LeaderCountsSelf::AfterFsync,
            "A crash loses an acknowledged entry.";
        /// When an entry is applied.
        apply_at: ApplyAt = ApplyAt::Commit,
            "Replicas keep writes that are never committed.";
        /// When a write is acknowledged, unless its result depends on the state.
        ack_at: AckAt = AckAt::Commit,
            "A crash loses an acknowledged write.";
        /// How a follower treats a lower commit index.
        follower_commit: FollowerCommit = FollowerCommit::OnlyRises,
            "Its commit index falls.";
        /// How a leader sorts the match indexes.
        match_order: MatchOrder = MatchOrder::Sorted,
            "With over three voters, it commits without a quorum.";
    }
}

switch! {
    /// How a leader sorts the match indexes to find the middle one.
    MatchOrder {
        /// Fully.
        Sorted = "sorted",
        /// With one pass of swaps, which can leave an index in the wrong place (after openraft#1802).
        OnePass = "one_pass",
    }
}

switch! {
    /// The reaction of a follower to a lower commit index than its own.
    FollowerCommit {
        /// The follower keeps its own commit index.
        OnlyRises = "only_rises",
        /// The follower takes the lower index (PySyncObj#2 in the SandTable paper).
        AsTold = "as_told",
    }
}

switch! {
    /// Which commit index a heartbeat carries.
    HeartbeatCommit {
        /// At most what the follower is known to have.
        MinMatch = "min_match",
        /// The leader's own.
        Raw = "raw",
    }
}

switch! {
    /// When a leader counts its own copy of an entry.
    LeaderCountsSelf {
        /// Once it is durable.
        AfterFsync = "after_fsync",
        /// At once.
        Immediately = "immediately",
    }
}

switch! {
    /// How a new leader handles entries that it does not know to be committed.
    UncommittedOnElection {
        /// The leader keeps the entries, and commits them together with an entry of its own term.
        Keep = "keep",
        /// The leader removes the entries.
        Discard = "discard",
    }
}

switch! {
    /// When an entry is handed to the state machine.
    ApplyAt {
        /// Once it is committed.
        Commit = "commit",
        /// Once it is in this node's own log.
        Append = "append",
    }
}

switch! {
    /// When the client of a write is told that it is done.
    AckAt {
        /// Once its entry is committed and applied.
        Commit = "commit",
        /// Once this leader's own disk has it: asynchronous replication.
        LocalAppend = "local_append",
        /// Once one follower's disk has it, whether the leader's has or not: semi-synchronous replication.
        FirstAck = "first_ack",
    }
}
