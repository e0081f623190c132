//! The rules about commitment.

use super::super::switch::{RuleValue, switch};

group! {
    /// Commitment.
    CommitRules {
        /// Whether a leader counts copies only for entries of its own term.
        commit_only_current_term: bool = true,
            "A committed entry of an older term is overwritten (figure 8 of the paper).";
        /// Whether a new leader appends an empty entry.
        noop_on_election: bool = true,
            "Until the next write, entries of earlier terms stay uncommitted and reads wait.";
        /// How a new leader handles entries above its commit index.
        uncommitted_on_election: UncommittedOnElection = UncommittedOnElection::Keep,
            "An acknowledged entry is lost if the new leader has not yet heard of its commit.";
        /// The commit index that a heartbeat carries.
        heartbeat_commit: HeartbeatCommit = HeartbeatCommit::MinMatch,
            "The follower commits entries that differ from the leader's.";
        /// When a leader counts its own copy of an entry.
        leader_counts_self: LeaderCountsSelf = LeaderCountsSelf::AfterFsync,
            "An acknowledged entry is on too few disks, so a crash loses it.";
        /// When a node applies an entry to the state machine.
        apply_at: ApplyAt = ApplyAt::Commit,
            "Reads see writes that are never committed. The replicas keep these writes.";
        /// When a write is acknowledged. The early values apply only to writes whose result does not depend on the state.
        ack_at: AckAt = AckAt::Commit,
            "An acknowledged write is lost together with the leader, or with one follower.";
        /// The reaction of a follower to a lower commit index than its own.
        follower_commit: FollowerCommit = FollowerCommit::OnlyRises,
            "The commit index of a follower falls.";
        /// How a leader sorts the match indexes to find the middle one.
        match_order: MatchOrder = MatchOrder::Sorted,
            "With more than three voters, an entry is committed without a quorum.";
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
