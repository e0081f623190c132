use stores::logs::{LogReader, LogRules, shipped};
use stores::roles::RoleFacts;

use super::*;
use crate::reported::LogLine;

fn facts(has_shards: bool) -> StoreFacts {
    let mut facts = StoreFacts::default();
    let mut role = RoleFacts::default();
    (role.has_shards, role.judged.term, role.judged.commit) = (has_shards, true, true);
    facts.roles.push(role);
    facts
}

/// What etcd's patterns make of the lines, each of a node and of one of its starts.
fn lines(lines: &[(u16, u64, &str)]) -> Vec<Report> {
    let reader = LogReader::new(&LogRules::of(shipped::find("etcd-raft").unwrap())).unwrap();
    let reports = |(node, start, text): &(u16, u64, &str)| {
        let line = |finding| {
            Reported::Line(LogLine { finding, file: 1, is_excused: false, text: (*text).to_owned() })
        };
        let found = reader.read(text.as_bytes());
        assert!(!found.is_empty(), "{text}");
        found
            .into_iter()
            .map(|finding| Report { t: 0, node: NodeId(*node), life: Some((*start, 0)), what: line(finding) })
            .collect::<Vec<_>>()
    };
    lines.iter().flat_map(reports).collect()
}

fn status(node: u16, life: (u64, u64), role: Role, term: u64, commit: u64, shard: &str) -> Report {
    let status = Status {
        role: Some(role),
        term: Some(term),
        commit: Some(commit),
        shard: Some(shard.to_owned()),
        is_fresh: false,
    };
    Report { t: 0, node: NodeId(node), life: Some(life), what: Reported::Status(status) }
}

#[test]
fn the_answer_of_a_command_counts_only_if_it_was_awaited() {
    let mut facts = facts(false);
    let commands = &mut facts.roles[0].from_commands;
    (commands.role, commands.term, commands.commit) = (true, true, true);
    let views = [(1, 9), (1, 9), (2, 9), (2, 9), (2, 4)];
    let mut reports = views.map(|(node, number)| status(node, (1, 0), Role::Leader, number, number, "a"));
    assert_eq!(violated(&facts, &reports), [""; 0]);
    for report in &mut reports {
        if let Reported::Status(status) = &mut report.what {
            status.is_fresh = true;
        }
    }
    assert_eq!(violated(&facts, &reports), ["election-safety", "term-monotonic", "commit-monotonic"]);
}

fn violated(facts: &StoreFacts, reports: &[Report]) -> Vec<&'static str> {
    let is_violated = |check: &&str| {
        matches!(judge(check, facts, &|| Box::new(reports.iter().cloned())), Some(Verdict::Violated(_)))
    };
    ["election-safety", "vote-once", "term-monotonic", "commit-monotonic"]
        .into_iter()
        .filter(is_violated)
        .collect()
}

#[test]
fn a_node_may_forget_what_it_has_not_stored() {
    let reports = lines(&[
        (1, 1, "a1 became candidate at term 3"),
        (1, 1, "a1 received MsgVoteResp from a1 at term 3"),
        (1, 2, "a1 became follower at term 2"),
        (1, 2, "a1 [logterm: 2, index: 9, vote: 0] cast MsgVote for b2 [logterm: 2, index: 9] at term 3"),
        (1, 3, "a1 [logterm: 2, index: 9, vote: 0] cast MsgVote for c3 [logterm: 2, index: 9] at term 3"),
        (3, 1, "c3 received MsgVoteResp from a1 at term 3"),
    ]);
    assert_eq!(violated(&facts(false), &reports), [""; 0]);
}

#[test]
fn each_rule_is_violated_by_two_lines() {
    let vote = |to| {
        format!("a1 [logterm: 2, index: 9, vote: 0] cast MsgVote for {to} [logterm: 2, index: 9] at term 3")
    };
    for (check, first, second) in [
        ("election-safety", (1, 1, "a1 became leader at term 3"), (2, 1, "b2 became leader at term 3")),
        ("term-monotonic", (1, 1, "a1 became candidate at term 3"), (1, 1, "a1 became follower at term 2")),
        ("vote-once", (1, 1, &vote("b2")), (1, 1, &vote("c3"))),
        (
            "vote-once",
            (2, 1, "b2 received MsgVoteResp from a1 at term 3"),
            (3, 5, "c3 received MsgVoteResp from a1 at term 3"),
        ),
    ] {
        assert_eq!(violated(&facts(false), &lines(&[first, second])), [check]);
    }
}

#[test]
fn a_status_makes_a_leader_only_if_the_next_one_confirms_it() {
    let leads = |node, shard| status(node, (1, 0), Role::Leader, 4, 9, shard);
    assert_eq!(violated(&facts(false), &[leads(1, "a"), leads(1, "a"), leads(2, "a")]), [""; 0]);
    assert_eq!(
        violated(&facts(false), &[leads(1, "a"), leads(1, "a"), leads(2, "a"), leads(2, "a")]),
        ["election-safety"]
    );
    assert_eq!(
        violated(&facts(true), &[leads(1, "a"), leads(1, "a"), leads(2, "b"), leads(2, "b")]),
        [""; 0]
    );
}

#[test]
fn a_commit_index_may_fall_when_a_process_of_the_node_has_ended() {
    let at = |life, commit| status(1, life, Role::Follower, 4, commit, "a");
    assert_eq!(
        violated(&facts(false), &[at((1, 0), 9), at((1, 1), 2), at((2, 0), 1), at((2, 0), 0)]),
        [""; 0]
    );
    assert_eq!(violated(&facts(false), &[at((1, 0), 9), at((1, 0), 8)]), ["commit-monotonic"]);
}
