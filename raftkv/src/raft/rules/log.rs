//! The rules about replication of the log.

use super::super::switch::{Count, RuleValue, Toggle, switch};

group! {
    /// Replication of the log.
    LogRules {
        /// Whether a follower compares the term of the preceding entry.
        consistency_check: bool = true,
            "Logs with the same last entry can differ before it.";
        /// When a follower truncates its log.
        append_conflict: AppendConflict = AppendConflict::OnConflict,
            "`truncate_always` removes acknowledged entries. `trust_after_base` keeps conflicting ones.";
        /// The index that counts as replicated after a reply.
        match_from: MatchFrom = MatchFrom::Ack,
            "The leader counts entries that the follower lacks.";
        /// How far a follower commits.
        follower_commit_cap: FollowerCommitCap = FollowerCommitCap::LastNew,
            "It commits entries that differ from the leader's.";
        /// How a leader finds the last shared entry.
        backtrack: Backtrack = Backtrack::TermHint,
            "`one` takes a round trip for each conflicting entry.";
        /// Whether waiting entries share a message.
        batching: Toggle = Toggle::On,
            "Each entry needs its own message.";
        /// Whether a leader sends without awaiting replies.
        pipelining: Toggle = Toggle::On,
            "Each message needs a round trip.";
        /// The largest size of an entry.
        max_entry_bytes: Count = Count(1 << 20),
            "A large entry delays heartbeats, and can cause an election.";
        /// Whether a leader limits unanswered messages and bytes.
        flow_control: Toggle = Toggle::On,
            "A slow follower makes the leader's memory grow.";
        /// The most entries in one message.
        max_entries_per_append: Count = Count(1024),
            "A small number slows replication.";
        /// The most unanswered messages for each follower.
        max_inflight: Count = Count(256),
            "A small number slows replication.";
        /// Whether uncommitted entries survive a new term.
        log_on_new_term: LogOnNewTerm = LogOnNewTerm::Keep,
            "Entries that the leader has committed are lost.";
    }
}

switch! {
    /// The fate of uncommitted entries when a node hears of a new term.
    LogOnNewTerm {
        /// The entries stay until a leader replaces them.
        Keep = "keep",
        /// The entries are removed (CCF#5674).
        DropUncommitted = "drop_uncommitted",
    }
}

switch! {
    /// When a follower truncates its log after `prev_index`.
    AppendConflict {
        /// Only from the first entry that differs.
        OnConflict = "on_conflict",
        /// Always.
        TruncateAlways = "truncate_always",
        /// Not if the message begins at the start of its log: it compares nothing then (WRaft#1 in the SandTable paper).
        TrustAfterBase = "trust_after_base",
    }
}

switch! {
    /// The index that a leader counts as replicated after a successful reply.
    MatchFrom {
        /// The index that the follower named.
        Ack = "ack",
        /// The leader's own idea of what it has sent so far.
        NextIndex = "next_index",
        /// The index that the follower named, also in a refusal (CCF#5325).
        Hint = "hint",
    }
}

switch! {
    /// How far a follower follows the leader's commit index in AppendEntries.
    FollowerCommitCap {
        /// To the last entry that the message vouches for.
        LastNew = "last_new",
        /// To the end of its own log.
        OwnLast = "own_last",
    }
}

switch! {
    /// How a leader searches for the point where a follower's log agrees.
    Backtrack {
        /// One entry per message.
        One = "one",
        /// One term per message.
        TermHint = "term_hint",
        /// A binary search, which halves the range with each message.
        Binary = "binary",
    }
}
