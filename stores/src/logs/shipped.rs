//! The patterns that come with raftcheck. Each is tested on a real log, in `testdata`.
//!
//! Invariant: a pattern captures a term only where the library promises Raft's rules for it. A timeline of PostgreSQL is no term,
//! and openraft allows several leaders in one.

use super::LogEvent::{self, *};
use super::{PatternSet, compile, without_colours};

/// The patterns for one library or server.
pub struct Shipped {
    pub name: &'static str,
    /// The programs that write such lines.
    pub about: &'static str,
    /// A pattern for a line that this library prints in every cluster, and that no other library prints.
    sign: &'static str,
    events: &'static [(LogEvent, &'static str)],
    notes: &'static [&'static str],
}

pub const ALL: &[Shipped] = &[
    Shipped {
        name: "etcd-raft",
        about: "etcd-io/raft, as in etcd",
        sign: r"\b[0-9a-f]+ became follower at term \d+",
        events: &[
            (Leader, r"became leader at term (?<term>\d+)"),
            (Follower, r"became follower at term (?<term>\d+)"),
            (Candidate, r"became candidate at term (?<term>\d+)"),
            (Vote, r"cast MsgVote for (?<to>[0-9a-f]+) .* at term (?<term>\d+)"),
            (
                GotVote,
                r"\b(?<to>[0-9a-f]+) received MsgVoteResp from (?<from>[0-9a-f]+) at term (?<term>\d+)",
            ),
            (Transfer, r"(sends|sent) MsgTimeoutNow to"),
            (Truncate, r"found conflict at index (?<index>\d+) \[existing term: [1-9]"),
            (Config, r"switched to configuration"),
            (Snapshot, r#"saved snapshot\b.*?\bindex"?[=: ] ?(?<index>\d+)"#),
            (Install, r"restored snapshot \[index: (?<index>\d+)"),
        ],
        notes: &[r"conflicts? with committed entry", r"to_?commit.* out of range"],
    },
    Shipped {
        name: "raft-rs",
        about: "tikv/raft-rs",
        sign: r"became follower at term \d+.*\braft_id\b",
        events: &[
            (Leader, r"became leader at term (?<term>\d+)"),
            (Follower, r"became follower at term (?<term>\d+)"),
            (Candidate, r"became candidate at term (?<term>\d+)"),
            // The same line reports a pre-vote, and only its field `msg type` differs.
            (Vote, r"cast vote for (?<to>\d+) \[[^\]]*\] at term (?<term>\d+).*\bMsgRequestVote\b"),
            (Transfer, r"(sends|sent) MsgTimeoutNow to"),
            (Truncate, r"found conflict at index (?<index>\d+)"),
            (Config, r"switched to configuration"),
            (Install, r"restored snapshot"),
        ],
        notes: &[r"conflicts? with committed entry", r"to_?commit.* out of range"],
    },
    Shipped {
        name: "hashicorp-raft",
        about: "hashicorp/raft, as in Consul, Nomad, Vault and rqlite",
        sign: r"entering [fF]ollower state",
        events: &[
            // A number counts only after its own name. In JSON, the time stamp comes between the message and the fields.
            (Leader, r#"[eE]lection won(?:.*[ "]term"?[=:] ?"?(?<term>\d+))?"#),
            (Follower, r"entering [fF]ollower state"),
            // It names the term that it is about to ask for. After a pre-vote, the node may never come into that term.
            (Candidate, r"entering [cC]andidate state"),
            (Truncate, r#"[cC]learing log suffix(?:.*[ "]from"?[=: ] ?"?(?<index>\d+))?"#),
            (Config, r"[uU]pdating configuration"),
            (Snapshot, r#"snapshot complete up to(?:.*[ "]index"?[=:] ?"?(?<index>\d+))?"#),
            (Snapshot, r"Snapshot to (?<index>\d+) complete"),
            (Install, r"Installed remote snapshot"),
        ],
        notes: &[],
    },
    Shipped {
        name: "openraft",
        about: "databendlabs/openraft",
        sign: r"vote is changing from",
        events: &[
            (Leader, r#"\bid=\S+ becomes? leader|\bbecome leader(?: id=|")"#),
            (Follower, r#"\bid=\S+ (steps down from|quit) leader|\bquit leader(?: id=|")"#),
            (Vote, r#"handle vote request result\b.*\bresult(?:: |=|":")(Some|Ok)"#),
            (Snapshot, r"update_snapshot: "),
            (Install, r"install full snapshot, meta|install_full_snapshot: meta"),
        ],
        notes: &[],
    },
    Shipped {
        name: "zookeeper",
        about: "Apache ZooKeeper",
        sign: r"Peer state changed: ",
        events: &[
            // The upper half of a zxid is the epoch.
            (Leader, r"Have quorum of supporters.*zxid: (?<term>0x[0-9a-f]+)00000000\b"),
            (Follower, r"Peer state changed: following - broadcast"),
            (Candidate, r"New election\. My id"),
            (Ack, r"Learner received NEWLEADER message"),
            (Truncate, r"Truncating log to get in sync with the leader (?<index>0x[0-9a-f]+)"),
            (Snapshot, r"Snapshotting: (?<index>0x[0-9a-f]+)"),
            (Install, r"Getting a snapshot from leader (?<index>0x[0-9a-f]+)"),
        ],
        notes: &[r"Severe unrecoverable error", r"Digests are not matching", r"Unable to load database"],
    },
    Shipped {
        name: "nats",
        about: "NATS JetStream",
        sign: r"JetStream cluster new metadata leader|Self is new JetStream cluster metadata leader",
        events: &[(Leader, r"JetStream cluster new stream leader for '(?<group>[^']+)'")],
        notes: &[r"checksums do not match", r"Resetting WAL state", r"\[FTL\]"],
    },
    Shipped {
        name: "redis",
        about: "Redis and Valkey, with Sentinel or in cluster mode",
        sign: r"(Redis|Valkey) is starting",
        events: &[
            (Leader, r"configEpoch set to (?<term>\d+) after successful failover"),
            (Leader, r"(MASTER|PRIMARY) MODE enabled"),
            (Follower, r"REPLICAOF \S+ enabled|Reconfiguring myself as a replica"),
            (Candidate, r"Starting a failover election|\+try-failover"),
            (Vote, r"Failover auth granted to (?<to>[0-9a-f]+) .*for epoch (?<term>\d+)"),
            // A Sentinel votes once in an epoch for each master, and this line does not name the master.
            (Vote, r"\+vote-for-leader"),
            (Transfer, r"Manual failover requested by replica|FAILOVER requested"),
            (Truncate, r"sync: Flushing old data"),
            (Snapshot, r"DB saved on disk|Background AOF rewrite finished successfully"),
            (Install, r"sync: Finished with success"),
        ],
        notes: &[r"BUG REPORT START"],
    },
    Shipped {
        name: "postgresql",
        about: "PostgreSQL, also under Patroni",
        sign: r"database system is ready to accept",
        events: &[
            (Leader, r"selected new timeline ID"),
            (Follower, r"entering standby mode"),
            (Transfer, r"(switchover|manual failover): demot"),
            (Truncate, r"running pg_rewind from"),
            (Snapshot, r"(checkpoint|restartpoint) complete"),
            (Install, r"replica has been created using"),
        ],
        notes: &[r"was terminated by signal", r"^TRAP: "],
    },
];

/// The patterns of this name.
pub fn find(name: &str) -> Option<PatternSet> {
    let name = if name == "valkey" { "redis" } else { name };
    let shipped = ALL.iter().find(|shipped| shipped.name == name)?;
    Some(PatternSet {
        name: name.to_owned(),
        events: shipped.events.iter().map(|(event, pattern)| (*event, (*pattern).to_owned())).collect(),
        notes: shipped.notes.iter().map(|pattern| (*pattern).to_owned()).collect(),
    })
}

/// The names of the patterns that fit a log with these lines.
pub fn recognise(lines: &[&[u8]]) -> Vec<&'static str> {
    let fits = |shipped: &&Shipped| {
        compile(shipped.sign).is_ok_and(|sign| lines.iter().any(|line| sign.is_match(&without_colours(line))))
    };
    ALL.iter().filter(fits).map(|shipped| shipped.name).collect()
}
