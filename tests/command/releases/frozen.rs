//! The shapes of the stable types of `docs/reference/compatibility.md`, as a program of an earlier release may rely on them.
//!
//! Invariant: this file stops compiling if a struct gets a field, an enum a variant, or a trait a required item. Then change the
//! crate, never this file. It lacks the types of the fields.

#![expect(unused_variables, reason = "the patterns are the test")]

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use checker::history::formats::{self, Format, FormatError, Reading, Recorded, Specification};
use checker::history::{History, Op, Operation, Outcome, ProcessId, Recording, Reply};
use checker::linearizability::{self, FailedCas};
use checker::model::{Class, Model};
use checker::properties::{self, PropertyKind};
use checker::transactions::{self, Consistency, Transactions};
use checker::verdict::{self, Budget, Verdict};
use cluster::client::{Client, Completion};
use cluster::system::{
    BoxFuture, Capabilities, FileEdit, NodeCommand, NodeId, NodeSpec, System, Unavailable, View,
};
use nemesis::fault::FaultKind;
use raftkv::raft::io::{Effects, Input, Micros};
use raftkv::raft::rules::{RuleValue, Rules};
use raftkv::raft::{Config, Raft};
use raftkv::sim::{self, Demand, SimReport};
use workloads::{Context, Step, Workload};

/// Takes each struct apart without `..`. That works only while a literal with these fields does.
macro_rules! structs {
    ($($($module:ident)::+ { $($name:ident $fields:tt)* })*) => {$(
        const _: () = {
            use $($module)::+::{$($name),*};
            $(const _: fn(&$name) = |$name $fields| ();)*
        };
    )*};
}

/// Matches each enum without `_`.
macro_rules! enums {
    ($($($module:ident)::+ {
        $($name:ident { $($variant:ident $(($($places:tt)*))? $({ $($fields:tt)* })?),* })*
    })*) => {$(
        const _: () = {
            use $($module)::+::{$($name),*};
            $(const _: fn(&$name) = |value| match value { $($name::$variant $(($($places)*))? $({ $($fields)* })? => ()),* };)*
        };
    )*};
}

structs! {
    checker::generate {
        Impossible(_)
        Settings { model, operations, clients, unknown, keys, values, violation, seed }
        Truth { violation, operations, unknown }
    }
    checker::history {
        Counts { by_function }
        Event { time, process, node, body }
        History { events }
        Key(_)
        Malformed { index, problem }
        Operation { process, node, op, outcome, invoked, completed }
        ProcessId(_)
        Tally { ok, mismatch, failed, unknown }
    }
    checker::history::formats {
        FormatError { line, column, problem }
        Function { name, line, column }
        Reading { cas_failure, nil_reads, keys }
        Recorded { recording, functions, clock, cut_off, times_back, first_line, names, finals }
        UnknownFunction { function, against }
    }
    checker::history::operations {
        Point { index, time }
    }
    checker::linearizability {
        Break { operation, event }
        KeyOrder { operations, breaks_at }
        Witness { keys }
    }
    checker::linearizability::twin {
        TwinReport { hold, violated, rule_holds, rule_violated, relaxed_violated, calls, unknown, evidence, undecided }
    }
    checker::model {
        Holding { holder, last }
    }
    checker::params {
        Params(_)
        Setting { name, kind, default, doc }
    }
    checker::properties {
        PackedRun { history, final_reads_from, trace }
        PropertyKind { name, summary, example, settings, needs, judge, judge_packed }
        Run { history, final_reads_from, trace }
    }
    checker::trace {
        Boot { count, voted_for, last_index, last_term, snapshot_index, members, outgoing }
        Commit { index, entry_term, acks }
        ReadTraces { trace, failed, spent }
        Torn { source, line }
        TraceError { source_name, line, column, problem }
        TraceEvent { time, node, term, what }
        TraceSource { name, host, text }
        TracedConfig { index, state, members, outgoing }
        TracedEntry { index, term, hash }
        TracedNode(_)
    }
    checker::transactions {
        Dependency { from, to, kind, why }
        Element(_)
        RecordedTransactions { transactions, clock, cut_off, times_back, names }
        Transaction { process, invoked, completed, times, fate, steps }
        Transactions { list, keys, elements }
    }
    checker::verdict {
        Budget { expired, memory_bytes }
        Counterexample { summary, evidence }
        Coverage { examined, unit, power }
        Evidence { start, end, who, what }
        Power { tried, refuted }
    }
    cluster::client {
        Completion { outcome, node }
        RequestNumber { session, sequence }
    }
    cluster::system {
        Capabilities { ops, trace, edits, roles, orders, write_modes, starts, returns }
        Direct { op_timeout, read_mode, write_mode }
        NodeCommand { program, args, env }
        NodeId(_)
        NodeSpec { id, address, members, hosts, data_dir, trace_file, seed, start }
        StartOptions { rules, failpoints, bootstrap, entry, cluster }
        Unavailable { what, fix }
        View { role, term, leader, voted_for, commit_index, last_applied, last_log_index, last_log_term, durable_index,
            snapshot_index, log, progress, config, transfer, lease, held, messages, boot }
    }
    nemesis::fault {
        FaultKind { name, summary, source, settings, needs, build }
    }
    raftkv::raft {
        Config { id, members, rules, hard_state, snapshot, log, commit, standing, chunk_bytes, apply_max, seed }
    }
    raftkv::raft::io {
        Effects { halt, trace, send, persist, trace_durable, send_durable, acknowledged, restore, apply, commit, applied, reads,
            snapshots, ordered, refused, dropped, deadline }
        HardState { term, voted_for }
        Micros(_)
        NodeId(_)
        Now { monotonic, lease }
        Persist { id, hard_state, reset, truncate_from, entries, compact, commit, cached, flush }
        PersistId(_)
        ReadAsk { mode, seen }
        RequestId(_)
    }
    raftkv::raft::log {
        Entry { index, term, payload }
        Position { index, term }
        SliceLimit { entries, bytes }
    }
    raftkv::raft::message {
        AppendEntries { term, prev_index, prev_term, entries, commit }
        AppendReply { term, outcome }
        Heartbeat { term, commit, round }
        HeartbeatReply { term, round, last_index }
        InstallReply { term, outcome }
        InstallSnapshot { term, id, total, offset, data }
        ReadIndex { term, tag }
        ReadIndexReply { term, tag, index }
        Rejection { prev_index, hint_index, hint_term }
        StateHash { term, index, hash, is_agreed }
        StateHashReply { term, index, hash }
        TimeoutNow { term }
        VoteReply { term, ballot, granted, asker, committed }
        VoteRequest { term, last_index, last_term, occasion, asker }
    }
    raftkv::raft::rules {
        ClientRules { dedup_sessions, session_expiry, session_timeout, ttl_clock, timeout_reply, forward_writes, client_retry,
            leader_hint, periodic_hash_check, apply_nondeterminism, on_apply_panic }
        CommitRules { commit_only_current_term, noop_on_election, uncommitted_on_election, heartbeat_commit, leader_counts_self,
            apply_at, ack_at, follower_commit, match_order }
        Count(_)
        LogRules { consistency_check, append_conflict, match_from, follower_commit_cap, backtrack, batching, pipelining,
            max_entry_bytes, flow_control, max_entries_per_append, max_inflight, log_on_new_term }
        MembershipRules { quorum, read_confirm_quorum, membership, config_effective, config_requires_current_term_commit,
            config_one_at_a_time, step_down_when_removed, learners, promote_check, witness, witness_can_lead,
            campaign_guard_unapplied, campaign_when_not_in_config, config_rollback, campaign_guard_by }
        Millis(_)
        MillisRange { min, max }
        ReadRules { read_mode, read_index_confirm, read_index_requires_current_term_commit, read_wait_apply, read_batch,
            lease_duration, lease_clock_drift_bound, lease_clock, lease_revoke_on_transfer, session_index, read_timeout,
            read_redirect }
        RuleDescription { group, name, values, default, governs, breaks }
        Rules { vote, log, commit, read, storage, client, membership, snapshot }
        SnapshotRules { snapshot, log_keep, snapshot_at, snapshot_contents, snapshot_write, snapshot_checksum,
            snapshot_install_guard, snapshot_install_keep_suffix, snapshot_transfer, snapshot_mode, compact,
            snapshot_install_term, snapshot_install_config }
        StorageRules { persist_term, term_from_log_on_boot, vote_loss_guard, persist_log, fsync, fsync_dir, hard_state_write,
            wal_checksum, wal_tail_repair, leader_disk, log_sync, on_fsync_error, on_disk_full, on_log_regression, on_empty_dir,
            node_identity, cluster_id_check, rpc_checksum, persist_commit_index, state_machine, applied_index,
            step_down_on_slow_disk }
        VoteRules { persist_vote, term_check, reply_term_check, election_restriction, vote_compare, vote_self, votes, pre_vote,
            check_quorum, leader_stickiness, vote_wait_after_restart, initial_role, restart_role, election_priority,
            leader_transfer, leader_transfer_on_stop, election_timer, election_timeout, heartbeat_interval, vote_reset,
            heartbeat_term }
    }
    raftkv::raft::snapshot {
        Chunk { id, offset, data }
        SendChunk { to, term, id, total, offset, len }
        SnapshotId { last, checksum }
        SnapshotMeta { id, size, configuration }
        SnapshotRequest { last, beyond, configuration, sessions }
    }
    raftkv::raft::status {
        PeerStatus { id, match_index, next_index, inflight, inflight_bytes }
        Status { id, role, term, leader, voted_for, commit, applied, last_index, last_term, first_log_index, snapshot_index,
            durable_index, members, outgoing, learners, witnesses, config_index, config_committed, transfer, lease_until, progress
            }
    }
    raftkv::raft::trace {
        BootEvent { boot, voted_for, last_index, last_term, snapshot_index, members, outgoing, rules }
        CommitEvent { index, entry_term, acks }
        ConfigEvent { index, configuration, state }
        EntryMark(_, _, _)
        FsyncEvent { index, hard_state }
        RaftEvent { term, kind }
        VoteEvent { to, last_index, last_term }
    }
    raftkv::sim {
        Finding { at, invariant, detail }
        MembershipPlan { spares, every_ms, way, learners }
        Scenario { nodes, loss_permille, duplicate_permille, straggler_permille, latency_us_max, fsync_us_max, fault_every_ms,
            operation_every_us, faults_ms, entries_per_append, chunk_bytes, apply_max, batch_us_max, storm, slow_disk,
            echo_us_max, overtaken_us_max, votes_us_max, coming, clocks_permille, rules }
        SimReport { shape, steps, elections, writes, reads, crashes, snapshots, installs, cuts, transfers, changes, finding }
    }
    workloads {
        Context { client, process, now_ns }
    }
}

enums! {
    checker::generate {
        Values { Unique, Few(_) }
        Violation { Stale, Lost, Reordered }
    }
    checker::history {
        EventBody { Invoke(_), Complete(_) }
        Moment { Invoked(_), Completed(_) }
        Op { Read { key }, Write { key, value }, Cas { key, expected, new }, Delete { key }, Append { key, value }, Add { key,
            value }, Members { key }, Other { key, function, argument } }
        Outcome { Ok(_), Failed(_), Unknown(_) }
        Reply { Done, Value(_), Mismatch(_) }
        Value { Nil, Int(_), Text(_), List(_), Word(_), Set(_), Map(_) }
    }
    checker::history::formats {
        CasFailure { NothingHappened, Mismatch }
        Clock { Nanoseconds, Lines, Since(_) }
        Format { Raftcheck, JepsenEdn, JepsenJson, JepsenText, JepsenLog, KnossosEdn, PorcupineEtcd, PorcupineKv }
        Keys { Unsaid, One, Independent }
        NilReads { Exact, Ignored }
        ReadError { Source(_), Format(_), Spent(_) }
        Specification { Register, CasRegister, Kv, MultiRegister, Append, Set, Counter, FifoQueue, UnorderedQueue, Mutex,
            OwnerMutex, FencedLock }
    }
    checker::history::jsonl {
        Ending { Complete, Truncated(_) }
        JsonlError { NotAHistory(_), Version(_, _), Line(_, _, _), Order(_, _) }
    }
    checker::history::operations {
        Problem { CompletionWithoutInvocation(_), AlreadyOpen(_, _), TimeBackward(_, _), TooMany }
    }
    checker::linearizability {
        FailedCas { Observe, Drop }
    }
    checker::model {
        Class { ReadOnly, Blind, Total, Conditional }
    }
    checker::params {
        Param { Duration(_), Range(_, _), Count(_), Number(_), Flag(_), Text(_), List(_), Weights(_) }
        SettingType { Duration, DurationRange, Count { min, max }, Bytes { min, max }, Rate, Ratio, Flag, Text, Word(_), List(_),
            Weights(_), Target, Groups }
    }
    checker::properties {
        PropertyInput { History, HistoryAndFinalReads, Trace }
    }
    checker::trace {
        ConfigState { Append, Commit, Rollback }
        SnapshotState { Taken, Installed, Compacted }
        TraceEventKind { Boot(_), Role(_, _), Term, Vote(_), Append(_), Truncate(_), Fsync(_, _), Ack(_, _), Commit(_), Apply(_),
            Read(_, _), State(_, _), Config(_), Snapshot(_, _, _), Other }
        TraceReadError { Source(_, _), Line(_) }
        TracedReadMode { Lease, Other }
        TracedRole { Follower, PreCandidate, Candidate, Leader }
    }
    checker::trace::logs {
        LogSlot { Holds(_, _), Covered(_), Unknown, Beyond }
    }
    checker::transactions {
        Anomaly { GarbageRead, DuplicateElements, FutureRead, IncompatibleOrder, Internal, G1a, G1b, G0(_), G1c(_), LostUpdate,
            GSingle(_), GNonadjacent(_), G2(_) }
        Consistency { ReadUncommitted, ReadCommitted, SnapshotIsolation, Serializable, StrongSessionSerializable,
            StrictSerializable }
        Fate { Committed, Aborted, Unknown }
        MicroOp { Append(_), Read { key, seen } }
    }
    checker::verdict {
        Cause { Time { reached }, Memory { reached }, Evidence { reason }, Model { reason } }
        Verdict { Holds(_), Violated(_), Inconclusive(_) }
    }
    cluster::system {
        AfterRemoval { Stays, Ends }
        Bootstrap { AtFirstStart, Announced, NotAnnounced }
        FileEdit { TruncateLog { entries }, LoseVote, LoseTerm, EditHardState { term, vote }, RaiseTerm { by, vote }, SeedLog {
            entries }, CorruptRecord { index }, TornWrite { keep } }
        JoinMode { Initial, Joins }
        Outlook { MayPass, Doubtful, Lasting }
        ReadMode { ByRules, Log, ReadIndex, Lease, Local }
        Role { Follower, PreCandidate, Candidate, Leader }
        WriteMode { Plain, Expiring { ttl_ms }, Fenced { lock, token }, Poison { only } }
    }
    raftkv::raft::control {
        AdminCommand { Campaign, Transfer(_), Change(_), Snapshot, Poke(_), Timer(_) }
        MemberKind { Voter, Learner, Witness }
        MembershipChange { Add { node, address, part }, Promote(_), Remove(_), Replace(_) }
        OrderOutcome { Done(_), Refused(_), Unknown(_) }
        Poke { NextIndex(_, _), MatchIndex(_, _) }
        Timer { Armed, Manual }
    }
    raftkv::raft::io {
        DiskSpace { Free, Full }
        Flush { Now, Within(_), Never }
        Input { Tick, Message { from, message }, Propose { request, command }, Read { request, ask }, Persisted(_), Disk(_),
            Snapshot(_), Order { request, order } }
        Refusal { NotLeader { leader }, Busy(_), TooLarge { bytes, max } }
    }
    raftkv::raft::log {
        Fit { Joined, Voided }
        Payload { Noop, Command(_), Configuration(_), Digest(_) }
    }
    raftkv::raft::message {
        AppendOutcome { Matched(_), Rejected(_), StaleTerm }
        Ballot { PreVote, Vote }
        CampaignReason { Timeout, Transfer }
        GuestKind { Question, Write, Answer }
        InstallOutcome { Wanted(_, _), Covered(_), StaleTerm }
        Message { RequestPreVote(_), RequestVote(_), VoteReply(_), AppendEntries(_), AppendReply(_), Heartbeat(_),
            HeartbeatReply(_), TimeoutNow(_), StateHash(_), StateHashReply(_), InstallSnapshot(_), InstallReply(_), ReadIndex(_),
            ReadIndexReply(_), Guest(_, _) }
    }
    raftkv::raft::recovery {
        RecoveryStatus { Voter, Learner }
    }
    raftkv::raft::rules {
        AckAt { Commit, LocalAppend, FirstAck }
        AppendConflict { OnConflict, TruncateAlways, TrustAfterBase }
        AppliedIndex { Atomic, Behind, Ahead, None }
        ApplyAt { Commit, Append }
        ApplyNondeterminism { None, LocalTime, Rand, MapOrder }
        Backtrack { One, TermHint, Binary }
        CampaignGuardBy { Log, CommitIndex }
        ClientRetry { SameSeq, NewSeq }
        Compact { AfterSnapshotDurable, Before }
        ConfigEffective { OnAppend, OnApply }
        DedupSessions { Replicated, LeaderMemory, Off }
        ElectionTimer { Random, Manual, RandomIn(_), Fixed(_) }
        FollowerCommit { OnlyRises, AsTold }
        FollowerCommitCap { LastNew, OwnLast }
        ForwardWrites { Redirect, Proxy }
        Fsync { BeforeAck, Never, Interval(_) }
        HardStateWrite { Atomic, InPlace }
        HeartbeatCommit { MinMatch, Raw }
        HeartbeatTerm { StepDown, AdoptOnly }
        LeaderCountsSelf { AfterFsync, Immediately }
        LeaderDisk { Parallel, BeforeSend }
        LeaderHint { DropOnTermChange, Keep }
        LeaderTransfer { Checked, Blind }
        LeaseClock { Boottime, Monotonic, Wall }
        LeaseDuration { Auto, Fixed(_) }
        LogOnNewTerm { Keep, DropUncommitted }
        LogSync { Serial, GroupCommit }
        MatchFrom { Ack, NextIndex, Hint }
        MatchOrder { Sorted, OnePass }
        Membership { Joint, Single, Direct }
        NodeIdentity { Configured, DataDirUuid }
        OnApplyPanic { StopNode, SkipEntry }
        OnDiskFull { StopAccepting, Crash, Ignore }
        OnEmptyDir { JoinAsVoter, Refuse, RejoinAsLearner }
        OnFsyncError { Crash, Retry, Ignore }
        OnLogRegression { Accept, Refuse }
        PersistTerm { Durable, Memory }
        PersistVote { Durable, Cache, Memory }
        PreVote { Off, LogOnly, Full, StrictGt }
        PromoteCheck { CaughtUp, None }
        ReadConfirmQuorum { Auto, Of(_) }
        ReadIndexConfirm { FreshRound, None, StaleAcks }
        ReadMode { Log, ReadIndex, Lease, Local, FollowerReadIndex, FollowerLocal }
        SessionExpiry { None, LogTime, LocalClock }
        SlowDisk { Off, After(_) }
        SnapshotAt { Applied, LastLog }
        SnapshotContents { Full, NoConfig, NoSessions, NoTerm, LatestConfig }
        SnapshotInstallConfig { OfSnapshot, HighestIndex }
        SnapshotInstallTerm { Own, OfSnapshot }
        SnapshotMode { BackgroundCopy, Blocking }
        SnapshotTransfer { ChunkedVerified, ChunkedNaive }
        SnapshotWrite { Full, TmpRename, InPlace }
        StartRole { Follower, Candidate, Leader }
        StateMachine { Volatile, Persistent }
        StepDownWhenRemoved { OnCommit, OnAppend, OnAppendStrict, Never }
        TimeoutReply { Unknown, Failed }
        Toggle { On, Off }
        TtlClock { LogTime, LocalClock }
        UncommittedOnElection { Keep, Discard }
        VoteCompare { Raft, IndexOnly, TermOnly, BothGe, StrictGt, EarlierLook }
        VoteLossGuard { None, AbstainTerm }
        VoteReset { NewTerm, StepDown, LeaderHeard, Elected }
        VoteSelf { Yes, NoCount, CountNotRecorded }
        Votes { Set, Counter }
        WalTailRepair { TruncateTornLast, TruncateAtFirstBad, Refuse }
        Witness { None, VoteOnly, LogMeta, LogFull }
    }
    raftkv::raft::snapshot {
        SnapshotReport { Taken(_), NotTaken(_), Received(_), NotReceived(_, _), NotSent(_, _) }
        SnapshotSessions { Kept, LeftOut }
        SnapshotWork { Take(_), Store(_), Complete(_, _), Send(_) }
        Verification { Whole, None }
    }
    raftkv::raft::trace {
        ConfigState { Append, Commit, Rollback }
        Detail { Everything, NoEntries }
        EventKind { Boot(_), Role(_, _), Term, Vote(_), Append(_), Truncate(_), Fsync(_), Ack(_, _), Commit(_), Apply(_),
            Transfer(_, _), Snapshot(_, _), Read(_, _), State(_, _), Config(_) }
        Handover { Begun, Told, Done, GivenUp }
        Role { Follower, PreCandidate, Candidate, Leader }
        SnapshotState { Taken, Installed, Compacted }
    }
    raftkv::sim {
        Demand { Safety, Progress }
        Invariant { ElectionSafety, VoteOnce, LeaderAppendOnly, LogMatching, LeaderCompleteness, CommittedStays,
            StateMachineSafety, CommitMonotonic, LinearizableReads, RightAnswer, StateHash, ExactlyOnce, AcknowledgedStays,
            LeaseExclusive, ElectionQuorum, CommitQuorum, CommitPermanent, ConfigurationInLog, DurableAck, QuorumOverlap,
            Recovery, Progress }
        Storm { None, Members, Restarts, Leases, Disks, Echoes, Overtaking, Votes, Leaders, Ghosts }
    }
    workloads {
        Step { Call(_), WaitUntil(_), Done }
    }
}

const _: fn(&History, &Outside, &Budget<'_>) -> Verdict = checker::check;
const _: fn(&History, FailedCas, &Budget<'_>) -> Verdict = linearizability::check;
const _: fn(&[Operation<'_>], FailedCas, &Budget<'_>) -> Verdict = linearizability::check_operations;
const _: fn(&Recording, Specification, FailedCas, &Budget<'_>) -> Verdict = linearizability::check_recording;
const _: fn(&Transactions, Consistency, &Budget<'_>) -> Verdict = transactions::check;
const _: fn(&[u8]) -> Option<Format> = formats::detect;
const _: fn(Format, &[u8], &Reading) -> Result<Recorded, FormatError> = formats::read;
const _: fn(&str, &Verdict) -> String = verdict::render;
const _: fn() -> &'static [PropertyKind] = properties::registry;
const _: fn(&str) -> Option<&'static PropertyKind> = properties::find;
const _: fn() -> &'static [FaultKind] = nemesis::faults::registry;
const _: fn(&str) -> Option<&'static FaultKind> = nemesis::faults::find;
const _: fn(Config, Micros) -> Result<Raft, String> = Raft::new;
const _: fn(&mut Raft, Micros, Input) -> Effects = Raft::step;
const _: fn(u64, &Rules, Demand) -> SimReport = sim::run;

/// A user's type, with only the required items of each stable trait. It has no values, so no method needs a body.
#[derive(Clone, Debug, PartialEq)]
enum Outside {}

#[rustfmt::skip]
impl System for Outside {
    fn name(&self) -> &'static str { match *self {} }
    fn capabilities(&self) -> Capabilities { match *self {} }
    fn probe(&self) -> Result<String, Unavailable> { match *self {} }
    fn command(&self, _: &NodeSpec) -> NodeCommand { match *self {} }
    fn edit(&self, _: &NodeSpec, _: &FileEdit) -> Option<NodeCommand> { match *self {} }
    fn connect(&self, _: &[(NodeId, IpAddr)], _: NodeId, _: Duration) -> Arc<dyn Client> { match *self {} }
    fn observe<'a>(&'a self, _: &'a NodeSpec, _: Duration) -> BoxFuture<'a, Option<View>> { match *self {} }
}

#[rustfmt::skip]
impl Client for Outside {
    fn call<'a>(&'a self, _: ProcessId, _: &'a Op) -> BoxFuture<'a, Completion> { match *self {} }
}

#[rustfmt::skip]
impl Workload for Outside {
    fn next(&mut self, _: &Context) -> Step { match *self {} }
    fn completed(&mut self, _: ProcessId, _: &Op, _: &Outcome) {}
    fn final_reads(&mut self) -> Vec<Op> { match *self {} }
}

#[rustfmt::skip]
impl Model for Outside {
    type State = ();
    fn initial(&self) {}
    fn class(&self, _: &Op) -> Option<Class> { None }
    fn step(&self, _: &(), _: &Op, _: Option<&Reply>) -> Option<()> { None }
}

#[rustfmt::skip]
impl RuleValue for Outside {
    fn values() -> Vec<&'static str> { Vec::new() }
    fn parse(_: &str) -> Option<Self> { None }
    fn text(&self) -> String { match *self {} }
}
