//! The rules about when data reaches the disk, and how far a node trusts that data.

use super::super::switch::{Millis, RuleValue, Toggle, switch};

group! {
    /// When data reaches the disk, and how far a node trusts that data.
    StorageRules {
        /// Where a node keeps its term.
        persist_term: PersistTerm = PersistTerm::Durable,
            "A restarted node follows deposed leaders, and votes again.";
        /// Whether a starting node raises its term to that of its last entry.
        term_from_log_on_boot: bool = true,
            "After losing its term, it follows outdated leaders.";
        /// The guard against a forgotten vote.
        vote_loss_guard: VoteLossGuard = VoteLossGuard::None,
            "`abstain_term` makes a lost vote harmless, but slows elections after a restart.";
        /// Whether the log is written to disk.
        persist_log: bool = true,
            "A restart loses acknowledged entries.";
        /// When writes are synced.
        fsync: Fsync = Fsync::BeforeAck,
            "A power failure loses acknowledged entries and votes.";
        /// Whether the names of new files are synced.
        fsync_dir: bool = true,
            "A power failure loses whole segments.";
        /// How the term and vote are written.
        hard_state_write: HardStateWrite = HardStateWrite::Atomic,
            "A crash tears them, so the node can vote twice.";
        /// Whether the log's checksums are verified.
        wal_checksum: bool = true,
            "A node applies a damaged entry.";
        /// How a damaged log is repaired.
        wal_tail_repair: WalTailRepair = WalTailRepair::TruncateTornLast,
            "`truncate_at_first_bad` drops acknowledged entries. `refuse` needs an operator after power failures.";
        /// Whether a leader sends entries while it writes them.
        leader_disk: LeaderDisk = LeaderDisk::Parallel,
            "Each write first waits for the leader's disk.";
        /// How many writes share a sync.
        log_sync: LogSync = LogSync::GroupCommit,
            "Each entry waits for its own sync.";
        /// The reaction to a failed sync.
        on_fsync_error: OnFsyncError = OnFsyncError::Crash,
            "A later power failure loses acknowledged entries.";
        /// The reaction to a full disk.
        on_disk_full: OnDiskFull = OnDiskFull::StopAccepting,
            "`ignore` acknowledges unwritten entries.";
        /// The reaction of a node whose log was once longer.
        on_log_regression: OnLogRegression = OnLogRegression::Accept,
            "`refuse` costs you the node, but keeps a forgetful disk from voting.";
        /// The reaction to an empty directory without `--bootstrap`.
        on_empty_dir: OnEmptyDir = OnEmptyDir::Refuse,
            "`join_as_voter` can elect a leader that lacks acknowledged entries.";
        /// How peers recognise a node.
        node_identity: NodeIdentity = NodeIdentity::DataDirUuid,
            "A wiped, cloned or restored node passes for the old one.";
        /// Whether other clusters' nodes and directories are refused.
        cluster_id_check: bool = true,
            "Two clusters mix their logs.";
        /// Whether messages have a checksum.
        rpc_checksum: Toggle = Toggle::On,
            "A flipped bit gets into the log.";
        /// Whether the commit index is stored.
        persist_commit_index: bool = false,
            "Both values are safe. `true` spares a restarted node from learning the index again.";
        /// Whether the state machine has files of its own.
        state_machine: StateMachine = StateMachine::Volatile,
            "`persistent` is only as safe as `applied_index`.";
        /// How a persistent state machine stores its index.
        applied_index: AppliedIndex = AppliedIndex::Atomic,
            "After a crash, `ahead` skips entries, and `behind` and `none` apply some twice.";
        /// How long a disk write may take before the leader steps down.
        step_down_on_slow_disk: SlowDisk = SlowDisk::Off,
            "A short limit deposes leaders needlessly. With `off`, clients wait for the slow disk.";
    }
}

switch! {
    /// Where the term lives.
    PersistTerm {
        /// On disk, before anything is said in it.
        Durable = "durable",
        /// In memory: a restart forgets it, and the vote in it.
        Memory = "memory",
    }
}

switch! {
    /// How a restarted node guards against a vote that it may have forgotten.
    VoteLossGuard {
        /// Nothing: the vote is on disk.
        None = "none",
        /// The node gives no vote in the term that it started with.
        AbstainTerm = "abstain_term",
    }
}

switch! {
    /// When a leader's entries leave for its followers.
    LeaderDisk {
        /// While its own disk is still writing them.
        Parallel = "parallel",
        /// Once its own disk has them.
        BeforeSend = "before_send",
    }
}

switch! {
    /// How many writes share a sync.
    LogSync {
        /// One entry each.
        Serial = "serial",
        /// All that wait.
        GroupCommit = "group_commit",
    }
}

switch! {
    /// How a node reacts when the disk refuses to sync.
    OnFsyncError {
        /// The node stops, because it is unknown how much of the write is on disk.
        Crash = "crash",
        /// The node retries the sync once, and trusts the result.
        Retry = "retry",
        /// The node goes on as if nothing had happened.
        Ignore = "ignore",
    }
}

switch! {
    /// How a node handles a damaged frame of the log.
    WalTailRepair {
        /// The frame is discarded if it is a torn tail that was never synced. Otherwise the node does not
        /// start.
        TruncateTornLast = "truncate_torn_last",
        /// The frame and everything after it are discarded.
        TruncateAtFirstBad = "truncate_at_first_bad",
        /// The node does not start.
        Refuse = "refuse",
    }
}

switch! {
    /// How term and vote are written.
    HardStateWrite {
        /// In one piece.
        Atomic = "atomic",
        /// Over the old ones.
        InPlace = "in_place",
    }
}

switch! {
    /// How a node reacts when there is no room for its log.
    OnDiskFull {
        /// The node acknowledges nothing until there is room again.
        StopAccepting = "stop_accepting",
        /// The node stops.
        Crash = "crash",
        /// The node goes on as if it had written.
        Ignore = "ignore",
    }
}

switch! {
    /// How a node reacts to an empty data directory when it was not told that this is its first start.
    OnEmptyDir {
        /// The node joins as a voter, as if it had never voted or acknowledged an entry.
        JoinAsVoter = "join_as_voter",
        /// The node does not start.
        Refuse = "refuse",
        /// The node receives the log and keeps out of elections for as long as this directory lives.
        RejoinAsLearner = "rejoin_as_learner",
    }
}

switch! {
    /// By what a node is known to the others.
    NodeIdentity {
        /// By its name alone.
        Configured = "configured",
        /// By its name and the number that its data directory drew.
        DataDirUuid = "data_dir_uuid",
    }
}

switch! {
    /// How a node reacts when it learns that its log was once longer.
    OnLogRegression {
        /// The node receives the entries again and goes on.
        Accept = "accept",
        /// The node stops: a disk that lost these entries may have lost others.
        Refuse = "refuse",
    }
}

switch! {
    /// When a write is forced to the disk.
    Fsync {
        /// Before any message that depends on the write is sent.
        BeforeAck = "before_ack",
        /// When the operating system likes to.
        Never = "never",
    } or {
        /// At most this long after it was acknowledged.
        Interval(Millis) = "interval:" "1000ms",
    }
}

switch! {
    /// Whether the state machine outlives its process.
    StateMachine {
        /// The state is built again from snapshot and log.
        Volatile = "volatile",
        /// The state machine has files of its own.
        Persistent = "persistent",
    }
}

switch! {
    /// How the index of the last applied entry is kept.
    AppliedIndex {
        /// Together with what the entry did.
        Atomic = "atomic",
        /// In a file of its own, afterwards.
        Behind = "behind",
        /// In a file of its own, before.
        Ahead = "ahead",
        /// Not at all: everything after the snapshot is applied.
        None = "none",
    }
}

switch! {
    /// For how long a leader's disk may take over a write.
    SlowDisk {
        /// For any time.
        Off = "off",
    } or {
        /// For this long.
        After(Millis) = "" "a duration such as 200ms",
    }
}
