//! The rules about clients: what is answered when, and what the state machine does.

use super::super::switch::{Millis, RuleValue, Toggle, switch};

group! {
    /// Clients, their sessions, and what is applied when.
    ClientRules {
        /// Where the store keeps the table that recognises repeated commands.
        dedup_sessions: DedupSessions = DedupSessions::Replicated,
            "A command that a client repeats takes effect twice. With `leader_memory`, that happens only after a change of leader.";
        /// The clock that ends an unused session.
        session_expiry: SessionExpiry = SessionExpiry::LogTime,
            "With `local_clock`, the replicas that have forgotten a session run a repeated command again. With `none`, only \
             the number of sessions is limited.";
        /// How long a session is kept after its last use.
        session_timeout: Millis = Millis(3_600_000),
            "If a client retries after this time, its command is refused.";
        /// The clock that ends a key with a time to live.
        ttl_clock: TtlClock = TtlClock::LogTime,
            "A key expires at another index on each replica, so the replicas differ.";
        /// The reply to an accepted request whose outcome is not known.
        timeout_reply: TimeoutReply = TimeoutReply::Unknown,
            "A write is reported as failed, and takes effect later.";
        /// How a node handles a write if it is not the leader.
        forward_writes: ForwardWrites = ForwardWrites::Redirect,
            "`proxy` is safe, but the node then retries too. See `client_retry`.";
        /// The sequence number that a node uses when it retries a forwarded write (`forward_writes: proxy`).
        client_retry: ClientRetry = ClientRetry::SameSeq,
            "A write takes effect twice if its answer was lost.";
        /// The leader that a node names in a redirect.
        leader_hint: LeaderHint = LeaderHint::DropOnTermChange,
            "Nodes that remember old leaders send clients back and forth.";
        /// Whether replicas compare the hashes of their states.
        periodic_hash_check: Toggle = Toggle::On,
            "A replica with a wrong state is not noticed. It serves reads, and may become the leader.";
        /// The input, other than the log, that affects the results of the state machine.
        apply_nondeterminism: ApplyNondeterminism = ApplyNondeterminism::None,
            "Replicas differ, although they have applied the same entries.";
        /// The reaction of a node to a panic while it applies an entry.
        on_apply_panic: OnApplyPanic = OnApplyPanic::StopNode,
            "A replica that skips the entry differs from the replicas that apply it.";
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
