//! The messages between nodes of earlier releases: `tests/releases/` of the workspace has a list for each release.

#[path = "live/kept.rs"]
mod kept;

use std::path::Path;

use raftkv::peers::codec::{self, FRAME_MAX, Hello, PROTOCOL};
use raftkv::peers::known::Incarnation;
use raftkv::raft::io::NodeId;
use raftkv::raft::log::{Entry, Payload, Position};
use raftkv::raft::message::*;
use raftkv::raft::quorum::Configuration;
use raftkv::raft::rules::Rules;
use raftkv::raft::snapshot::SnapshotId;

use crate::kept::kept;

/// A message of every kind, with every kind of entry and outcome.
fn messages() -> Vec<Message> {
    let term = 7;
    let at = Position { index: 300, term: 6 };
    let id = SnapshotId { last: at, checksum: 0xdead_beef };
    let vote = VoteRequest {
        term,
        last_index: 300,
        last_term: 6,
        occasion: CampaignReason::Timeout,
        asker: 1 << 40,
    };
    let reply = VoteReply { term, ballot: Ballot::PreVote, granted: true, asker: 1 << 40, committed: at };
    let members = Configuration::new(vec![NodeId(1), NodeId(2), NodeId(3)]);
    let payloads = [
        Payload::Noop,
        Payload::Command(vec![0, 255, 7].into()),
        Payload::Configuration(members.into()),
        Payload::Digest(u64::MAX),
    ];
    let entry = |(payload, index)| Entry { index, term, payload };
    let entries = payloads.into_iter().zip(301..).map(entry).collect();
    let rejection = Rejection { prev_index: 300, hint_index: 280, hint_term: 5 };
    let append = |outcome| Message::AppendReply(AppendReply { term, outcome });
    let install = |outcome| Message::InstallReply(InstallReply { term, outcome });
    vec![
        Message::RequestPreVote(vote.clone()),
        Message::RequestVote(VoteRequest { occasion: CampaignReason::Transfer, ..vote }),
        Message::VoteReply(reply.clone()),
        Message::VoteReply(VoteReply { ballot: Ballot::Vote, granted: false, ..reply }),
        Message::AppendEntries(AppendEntries { term, prev_index: 300, prev_term: 6, entries, commit: 299 }),
        append(AppendOutcome::Matched(304)),
        append(AppendOutcome::Rejected(rejection)),
        append(AppendOutcome::StaleTerm),
        Message::Heartbeat(Heartbeat { term, commit: 299, round: 12 }),
        Message::HeartbeatReply(HeartbeatReply { term, round: 12, last_index: 304 }),
        Message::TimeoutNow(TimeoutNow { term }),
        Message::StateHash(StateHash { term, index: 256, hash: 99, is_agreed: true }),
        Message::StateHashReply(StateHashReply { term, index: 256, hash: 99 }),
        Message::InstallSnapshot(InstallSnapshot { term, id, total: 500, offset: 3, data: vec![1, 2, 3] }),
        install(InstallOutcome::Wanted(id, 6)),
        install(InstallOutcome::Covered(300)),
        install(InstallOutcome::StaleTerm),
        Message::ReadIndex(ReadIndex { term, tag: 5 }),
        Message::ReadIndexReply(ReadIndexReply { term, tag: 5, index: 299 }),
    ]
}

fn hello() -> Hello {
    let directory = "0123456789abcdef0123456789abcdef".to_owned();
    Hello {
        protocol: PROTOCOL,
        cluster: "raftkv/n1,n2,n3".to_owned(),
        from: NodeId(1),
        at: ([10, 77, 0, 1], 7002).into(),
        to: NodeId(2),
        incarnation: Incarnation { directory, boot: 3, start: u64::MAX, ..Incarnation::default() },
    }
}

/// All of them as frames, in hexadecimal digits, each on a line after its name.
fn spoken() -> String {
    let line = |name: &str, frame: Vec<u8>| {
        let digits: String = frame.iter().map(|byte| format!("{byte:02x}")).collect();
        format!("{name} {digits}\n")
    };
    let mut frame = Vec::new();
    codec::encode(&hello(), &mut frame);
    let mut lines = line("Hello", std::mem::take(&mut frame));
    for message in messages() {
        codec::encode(&message, &mut frame);
        let name = format!("{message:?}");
        let name = name.split('(').next().unwrap_or_default();
        lines += &line(name, std::mem::take(&mut frame));
    }
    lines
}

fn bytes(digits: &str) -> Vec<u8> {
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap()).collect()
}

#[test]
fn what_earlier_releases_say_is_understood() {
    for file in kept("-messages.txt") {
        let text = std::fs::read_to_string(&file).unwrap();
        let mut lines = text.lines().map(|line| line.split_once(' ').unwrap());
        let (_, first) = lines.next().unwrap();
        let understood = codec::decode_hello(&Rules::default(), &bytes(first)).unwrap().unwrap().0;
        assert_eq!(understood, hello(), "{}", file.display());
        let understood: Vec<Message> =
            lines.map(|(_, digits)| codec::decode(&bytes(digits), FRAME_MAX).unwrap().unwrap().0).collect();
        assert_eq!(understood, messages(), "{}", file.display());
        assert_eq!(spoken(), text, "{} understands this release", file.display());
    }
}

/// Not a test: writes what this release says. `cargo test -p raftkv --test messages write_messages -- --ignored`
#[test]
#[ignore = "writes a file"]
fn manual_write_messages() {
    let name = format!("../tests/releases/{}-messages.txt", raftkv::versions::RELEASE);
    std::fs::write(Path::new(env!("CARGO_MANIFEST_DIR")).join(name), spoken()).unwrap();
}
