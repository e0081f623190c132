//! The rules about clients: what is answered when, and what the state machine does.

use super::super::switch::{Millis, RuleValue, Toggle, switch};

group! {
    /// Clients, their sessions, and what is applied when.
    ClientRules {
        /// Where repeated commands are recognised.
        dedup_sessions: DedupSessions = DedupSessions::Replicated,
            "A retry takes effect twice. With `leader_memory`, that needs a failover.";
        /// The clock that ends idle sessions.
        session_expiry: SessionExpiry = SessionExpiry::LogTime,
            "With `local_clock`, some replicas apply a retry again. With `none`, only the number of sessions is limited.";
        /// How long an idle session is kept.
        session_timeout: Millis = Millis(3_600_000),
            "A later retry is refused.";
        /// The clock that expires keys.
        ttl_clock: TtlClock = TtlClock::LogTime,
            "Replicas differ, because keys expire at different indexes.";
        /// The reply if the outcome is unknown.
        timeout_reply: TimeoutReply = TimeoutReply::Unknown,
            "A write that is reported as failed takes effect later.";
        /// How a follower handles writes.
        forward_writes: ForwardWrites = ForwardWrites::Redirect,
            "With `proxy`, safety depends on `client_retry`.";
        /// The sequence number with which a proxy retries.
        client_retry: ClientRetry = ClientRetry::SameSeq,
            "A write takes effect twice.";
        /// The leader that a redirect names.
        leader_hint: LeaderHint = LeaderHint::DropOnTermChange,
            "Outdated hints send clients in circles.";
        /// Whether replicas compare state hashes.
        periodic_hash_check: Toggle = Toggle::On,
            "A diverged replica serves reads unnoticed.";
        /// What affects the state besides the log.
        apply_nondeterminism: ApplyNondeterminism = ApplyNondeterminism::None,
            "Replicas with equal logs differ.";
        /// The reaction to a panic in the state machine.
        on_apply_panic: OnApplyPanic = OnApplyPanic::StopNode,
            "A replica that skips the entry diverges.";
    }
}

switch! {
    /// Where the results of earlier commands are kept, so that a repetition is recognised.
    DedupSessions {
        /// In the replicated state.
        Replicated = "replicated",
        /// In the memory of the leader that answered.
        LeaderMemory = "leader_memory",
        /// Nowhere.
        Off = "off",
    }
}

switch! {
    /// By which clock an unused session ends.
    SessionExpiry {
        /// By none: only their number is bounded.
        None = "none",
        /// By the time that leaders write into the log.
        LogTime = "log_time",
        /// By the clock of each replica.
        LocalClock = "local_clock",
    }
}

switch! {
    /// By which clock a key with a time to live ends.
    TtlClock {
        /// By the time that leaders write into the log.
        LogTime = "log_time",
        /// By the clock of each replica.
        LocalClock = "local_clock",
    }
}

switch! {
    /// The input, other than the log, that affects the results of the state machine.
    ApplyNondeterminism {
        /// Nothing.
        None = "none",
        /// The clock of the replica.
        LocalTime = "local_time",
        /// Random numbers of the replica.
        Rand = "rand",
        /// The order of a hash table that every process seeds differently.
        MapOrder = "map_order",
    }
}

switch! {
    /// How a node reacts to a panic while it applies an entry.
    OnApplyPanic {
        /// The node stops.
        StopNode = "stop_node",
        /// The node goes on without the entry.
        SkipEntry = "skip_entry",
    }
}

switch! {
    /// The leader that a follower names in a redirect.
    LeaderHint {
        /// The leader of the present term, if it knows one.
        DropOnTermChange = "drop_on_term_change",
        /// The last leader that the node has known, in any term.
        Keep = "keep",
    }
}

switch! {
    /// The reply to a client whose request was accepted but has no known outcome.
    TimeoutReply {
        /// The client is told that nobody knows.
        Unknown = "unknown",
        /// The client is told that the request failed, although it may still take effect.
        Failed = "failed",
    }
}

switch! {
    /// How a node handles a write when it is not the leader.
    ForwardWrites {
        /// The node redirects the client to the leader.
        Redirect = "redirect",
        /// The node forwards the write to the leader.
        Proxy = "proxy",
    }
}

switch! {
    /// The sequence number with which a node retries a forwarded write.
    ClientRetry {
        /// The client's sequence number. A write without a number is not retried.
        SameSeq = "same_seq",
        /// The first sequence number of a new session.
        NewSeq = "new_seq",
    }
}
