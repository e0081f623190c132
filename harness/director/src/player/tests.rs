//! Scenarios in virtual time: the test plays the cluster.

use checker::history::{Key, Op, Outcome, Reply, Value};
use cluster::control::ProcessState;
use events::moment::Moment;
use rundir::{Nanos, StepRecord, StepStatus};
use stores::order::Order;
use stores::system::{NodeId, Role, View, WriteMode};
use stores::view::Membership;

use super::{
    Action, ActionResult, ActionStatus, Attempt, Player, ScriptCommand, ScriptEvent, ScriptProgress,
};

const MS: Nanos = 1_000_000;

/// A player and everything that it wanted.
struct Play {
    player: Player,
    now: Nanos,
    commands: Vec<ScriptCommand>,
    step_log: Vec<StepRecord>,
}

impl Play {
    fn new(steps: &str) -> Self {
        let text = format!("version: 1\nname: x\nsystem: {{ use: raftkv, nodes: 3 }}\n{steps}");
        let suite = suite::read("x.yaml", text.as_bytes(), &[], &suite::registry());
        let suite = suite.unwrap_or_else(|problems| panic!("{problems}"));
        let player = Player::new(&suite.script.expect("it has steps"), 3, 0, 1);
        let mut play = Self { player, now: 0, commands: Vec::new(), step_log: Vec::new() };
        play.step(|player, now, out| player.tick(now, out));
        play
    }

    fn step(&mut self, act: impl FnOnce(&mut Player, Nanos, &mut Vec<ScriptCommand>)) {
        let mut out = Vec::new();
        act(&mut self.player, self.now, &mut out);
        for commands in out {
            match commands {
                ScriptCommand::Log(line) => self.step_log.push(line),
                other => self.commands.push(other),
            }
        }
    }

    fn at(&mut self, now: Nanos) -> &mut Self {
        self.now = now;
        self.step(|player, now, out| player.tick(now, out));
        self
    }

    /// The node says this, asked at `asked`.
    fn says(&mut self, node: u16, asked: Nanos, role: Role, term: u64) -> &mut Self {
        let view = View { role: Some(role), term: Some(term), ..View::default() };
        let node = NodeId(node);
        let process = ProcessState::Running;
        let event = ScriptEvent::Seen { node, asked, view: Some(Box::new(view)), process };
        self.step(|player, now, out| player.hear(now, event, out));
        self
    }

    fn sees(&mut self, moment: Moment, node: u16, at: Nanos) {
        self.step(|player, now, out| {
            player.hear(now, ScriptEvent::Moment { moment, actor: NodeId(node), at }, out)
        });
    }

    /// The next action, which is done at once.
    fn action(&mut self) -> Action {
        let ScriptCommand::Execute { ticket, action, .. } = self.commands.remove(0) else {
            panic!("no action")
        };
        self.executed(ticket, ActionStatus::Done);
        action
    }

    fn executed(&mut self, ticket: u64, outcome: ActionStatus) {
        let result =
            ActionResult { outcome, said: "so it is".to_owned(), refused: Vec::new(), rewriters: Vec::new() };
        self.step(|player, now, out| player.hear(now, ScriptEvent::Executed { ticket, result }, out));
    }

    /// The node of the next action, which has to be a campaign.
    fn campaigns(&mut self) -> NodeId {
        match self.action() {
            Action::Order { orders } if orders[0].1 == Order::Campaign => orders[0].0,
            other => panic!("{other:?}"),
        }
    }

    fn call(&mut self) -> super::Invocation {
        match self.commands.remove(0) {
            ScriptCommand::Invoke(call) => call,
            other => panic!("{other:?}"),
        }
    }

    fn ends(&mut self, number: u64, outcome: Outcome) {
        self.step(|player, now, out| {
            player.hear(now, ScriptEvent::Ended { number, outcome, node: None }, out)
        });
    }
}

fn ok() -> Outcome {
    Outcome::Ok(Reply::Done)
}

#[test]
fn a_wait_is_fulfilled_only_by_what_was_asked_for_after_it_began() {
    let mut play = Play::new("steps:\n  - campaign: n1\n  - wait: role(n1) = leader@1\n  - campaign: n2\n");
    play.now = 10 * MS;
    assert_eq!(play.campaigns(), NodeId(1));
    assert_eq!(play.player.wants().nodes, [NodeId(1)].into());
    play.says(1, 9 * MS, Role::Leader, 1);
    assert!(play.commands.is_empty(), "that was before the wait began");
    play.at(12 * MS).says(1, 11 * MS, Role::Leader, 2);
    assert!(play.commands.is_empty(), "another term");
    play.says(1, 12 * MS, Role::Leader, 1);
    assert_eq!(play.campaigns(), NodeId(2));
    assert_eq!(play.player.progress(), ScriptProgress::Done);
}

#[test]
fn what_does_not_come_about_in_time_ends_it_with_everything_that_is_known() {
    let mut play = Play::new("steps:\n  - wait: role(n1) = leader\n    within: 50ms\n");
    play.says(1, 0, Role::Candidate, 3);
    play.at(49 * MS);
    assert_eq!(play.player.progress(), ScriptProgress::Going);
    play.at(50 * MS);
    let missed = play.player.missed().expect("it is missed").clone();
    assert_eq!((missed.line, missed.step.as_str()), (5, "wait: role(n1) = leader"));
    assert!(missed.why.contains("within 50ms: role(n1) is candidate@3"), "{}", missed.why);
    assert!(missed.views[0].starts_with("n1: candidate@3"), "{:?}", missed.views);
    assert_eq!(play.step_log.last().map(|line| line.came), Some(StepStatus::Missed));
}

#[test]
fn a_moment_counts_once_from_the_start_of_the_last_action_and_names_its_actor() {
    let mut play = Play::new(
        "steps:\n  - campaign: n1\n  - campaign: n2\n  - wait: elected\n  - wait: elected\n    within: 50ms\n  - \
         campaign: actor\n  - { fault: { pause: { target: others } }, label: p }\n",
    );
    assert_eq!(play.at(10 * MS).campaigns(), NodeId(1));
    play.at(20 * MS).sees(Moment::Elected, 1, 9 * MS);
    play.sees(Moment::Elected, 2, 11 * MS);
    assert_eq!(play.campaigns(), NodeId(2), "the election is over before this order has returned");
    assert_eq!(play.step_log.last().map(|line| line.seen.as_str()), Some("at n2"));
    assert_eq!(play.player.awaited().collect::<Vec<_>>(), [Moment::Elected]);
    play.sees(Moment::Vote, 1, 20 * MS);
    play.sees(Moment::Elected, 3, 20 * MS);
    assert_eq!(play.campaigns(), NodeId(3));
    assert!(matches!(play.action(), Action::Fault { actor: Some(NodeId(3)), .. }));

    let mut play = Play::new("steps:\n  - wait: snapshot\n    within: 50ms\n");
    assert_eq!(
        play.at(50 * MS).player.missed().map(|missed| missed.why.as_str()),
        Some("`snapshot` did not come within 50ms")
    );
}

#[test]
fn a_wait_with_an_else_goes_on_there() {
    let steps = "steps:\n  - wait: role(n1) = leader\n    within: 50ms\n    then:\n      - campaign: n1\n    else:\n      \
                 - campaign: n2\n  - campaign: n3\n";
    let mut play = Play::new(steps);
    play.at(50 * MS);
    assert_eq!((play.campaigns(), play.campaigns()), (NodeId(2), NodeId(3)));
    let mut play = Play::new(steps);
    play.says(1, 1, Role::Leader, 1);
    assert_eq!((play.campaigns(), play.campaigns()), (NodeId(1), NodeId(3)));
    assert_eq!(play.player.progress(), ScriptProgress::Done);
}

#[test]
fn a_condition_has_to_hold_without_a_break() {
    let mut play = Play::new("steps:\n  - wait: role(n1) = leader\n    for: 20ms\n");
    play.at(MS).says(1, MS, Role::Leader, 1);
    play.at(15 * MS).says(1, 15 * MS, Role::Follower, 1);
    play.at(16 * MS).says(1, 16 * MS, Role::Leader, 1);
    play.at(35 * MS).says(1, 35 * MS, Role::Leader, 1);
    assert_eq!(play.player.progress(), ScriptProgress::Going);
    play.at(36 * MS);
    assert_eq!(play.player.progress(), ScriptProgress::Done);
}

#[test]
fn an_assertion_waits_until_it_is_known_and_no_longer() {
    let mut play = Play::new("steps:\n  - assert: role(n1) = leader\n");
    assert_eq!(play.player.progress(), ScriptProgress::Going);
    play.at(MS).says(1, MS, Role::Follower, 1);
    assert_eq!(play.player.progress(), ScriptProgress::Missed);
    assert!(play.player.missed().expect("missed").why.contains("role(n1) is follower@1"));
}

#[test]
fn procedures_bind_their_arguments_and_loops_end() {
    let steps = "procedures:\n  elect:\n    takes: [node]\n    steps:\n      - repeat: 2\n        until: role(node) = leader\n        \
                 do:\n          - campaign: node\n          - wait: role(node) = leader\n            within: 10ms\n            \
                 else: []\nsteps:\n  - let: { node: n3 }\n  - call: elect\n    with: { node: n1 }\n  - campaign: node\n  \
                 - for-each: { F: others(node) }\n    do:\n      - kill: F\n";
    let mut play = Play::new(steps);
    assert_eq!(play.campaigns(), NodeId(1));
    play.at(10 * MS).says(1, 10 * MS, Role::Candidate, 1);
    assert_eq!(play.campaigns(), NodeId(1), "the second turn");
    play.at(11 * MS).says(1, 11 * MS, Role::Leader, 2);
    play.at(12 * MS).says(1, 12 * MS, Role::Leader, 2);
    assert_eq!(play.campaigns(), NodeId(3), "the name means again what it meant before the call");
    for node in [1, 2] {
        assert!(matches!(play.action(), Action::Signal { nodes, .. } if nodes == [NodeId(node)]));
    }
    assert_eq!(play.player.progress(), ScriptProgress::Done);
    assert!(play.step_log.iter().any(|line| line.step == "campaign: n1"), "{:?}", play.step_log);
}

#[test]
fn parallel_branches_wait_for_one_another_only_at_the_end() {
    let steps = "steps:\n  - parallel:\n      - [{ campaign: n1 }, { kill: n2 }]\n      - [{ campaign: n3 }]\n  - kill: n1\n";
    let mut play = Play::new(steps);
    assert_eq!(play.commands.len(), 2, "both have begun");
    assert_eq!((play.campaigns(), play.campaigns()), (NodeId(1), NodeId(3)));
    assert!(matches!(play.action(), Action::Signal { nodes, .. } if nodes == [NodeId(2)]));
    assert!(matches!(play.action(), Action::Signal { nodes, .. } if nodes == [NodeId(1)]));
    assert_eq!(play.player.progress(), ScriptProgress::Done);
}

#[test]
fn an_expectation_that_does_not_hold_is_a_missed_step_and_no_verdict() {
    let mut play = Play::new("steps:\n  - put: { at: n1, key: k, value: 1, expect: ok }\n");
    let call = play.call();
    assert_eq!((call.at, call.attempt), (Some(NodeId(1)), Attempt::Only));
    play.ends(call.number, Outcome::Failed("not the leader".to_owned()));
    let why = &play.player.missed().expect("missed").why;
    assert_eq!(why, "expected ok, but it was failed: not the leader");

    let mut play = Play::new("steps:\n  - get: { key: k, sees: 2 }\n");
    let number = play.call().number;
    play.ends(number, Outcome::Ok(Reply::Value(Value::Int(1))));
    assert_eq!(play.player.progress(), ScriptProgress::Missed);

    let mut play = Play::new("steps:\n  - put: { key: k, value: 1, expect: pending }\n    for: 30ms\n");
    play.at(29 * MS);
    assert_eq!(play.player.progress(), ScriptProgress::Going);
    play.at(30 * MS);
    assert_eq!(play.player.progress(), ScriptProgress::Done);
}

#[test]
fn an_operation_that_is_repeated_ends_with_an_answer_and_not_with_a_later_refusal() {
    let steps = "steps:\n  - begin: { append: { at: n1, key: l, value: 1, retries: by-hand }, as: w }\n  - wait: unanswered(w)\n  \
                 - retry: { op: w, at: n2 }\n  - wait: unanswered(w)\n  - retry: { op: w, at: n3, expect: ok }\n  - assert: \
                 acked(w)\n";
    let mut play = Play::new(steps);
    let first = play.call();
    assert_eq!(first.attempt, Attempt::First);
    play.ends(first.number, Outcome::Unknown("cut off".to_owned()));
    let second = play.call();
    assert_eq!((second.number, second.place, second.attempt), (first.number, first.place, Attempt::Later));
    play.ends(second.number, Outcome::Failed("not the leader".to_owned()));
    let third = play.call();
    assert_eq!((third.at, third.process), (Some(NodeId(3)), first.process));
    play.ends(third.number, ok());
    assert_eq!(play.player.progress(), ScriptProgress::Done);
    assert_eq!(play.player.final_reads().len(), 1);
}

#[test]
fn a_write_carries_the_token_that_its_lock_operation_was_given() {
    let steps = "checks: [mutual-exclusion]\nsteps:\n  - begin: { lock: { at: n1, key: l, client: a, ttl: 300ms, as: t } }\n  - put: { \
                 at: n2, key: x, value: 1, client: b, token: t }\n";
    let mut play = Play::new(steps);
    let lock = play.call();
    let acquire =
        Op::Other { key: Key::new("l"), function: "acquire".into(), argument: Value::Text("a".into()) };
    assert_eq!((lock.op, lock.write_mode), (acquire, WriteMode::Expiring { ttl_ms: 300 }));
    assert_eq!(play.commands, [], "the token is not known yet");
    play.ends(lock.number, Outcome::Ok(Reply::Value(Value::Int(7))));
    let put = play.call();
    assert_eq!(put.write_mode, WriteMode::Fenced { lock: "l".to_owned(), token: 7 });
    play.ends(put.number, ok());
    assert_eq!(play.player.progress(), ScriptProgress::Done);
    assert_eq!(
        play.player.final_reads(),
        [Op::Read { key: Key::new("x") }],
        "a lock is nothing that was written"
    );
}

#[test]
fn a_step_that_is_refused_is_missed_unless_that_is_expected() {
    let refused = ActionStatus::Refused;
    let not_done = ActionStatus::NotDone;
    for (steps, outcome, progress) in [
        ("steps:\n  - campaign: n1\n", refused, ScriptProgress::Missed),
        ("steps:\n  - campaign: { node: n1, expect: refused }\n", refused, ScriptProgress::Done),
        ("steps:\n  - campaign: { node: n1, expect: any }\n", refused, ScriptProgress::Done),
        // A node that is down has refused nothing.
        ("steps:\n  - campaign: { node: n1, expect: refused }\n", not_done, ScriptProgress::Missed),
    ] {
        let mut play = Play::new(steps);
        let ScriptCommand::Execute { ticket, .. } = play.commands.remove(0) else { panic!("no action") };
        play.executed(ticket, outcome);
        assert_eq!(play.player.progress(), progress, "{steps} {outcome:?}");
    }
}

#[test]
fn the_writes_of_a_client_have_one_session_wherever_it_turns() {
    let steps = "steps:\n  - put: { at: n1, key: k, value: 1, client: c }\n  - get: { at: n2, key: k, client: c }\n  - begin: { put: \
                 { at: n2, key: k, value: 2, client: c, retries: by-hand }, as: w }\n  - wait: unanswered(w)\n  - retry: { op: w, \
                 at: n3 }\n  - put: { key: k, value: 3 }\n";
    let mut play = Play::new(steps);
    let mut places = Vec::new();
    for outcome in [ok(), ok(), Outcome::Unknown("cut off".to_owned()), ok()] {
        let call = play.call();
        places.push(call.place);
        play.ends(call.number, outcome);
    }
    let sequences: Vec<Option<u64>> = places.iter().map(|place| place.map(|place| place.sequence)).collect();
    assert_eq!(sequences, [Some(1), None, Some(2), Some(2)], "{places:?}");
    let mut sessions: Vec<u64> = places.iter().flatten().map(|place| place.session).collect();
    sessions.dedup();
    assert_eq!(sessions.len(), 1, "{places:?}");
    assert_eq!(play.call().place, None, "nobody's write, and never repeated");
}

#[test]
fn an_order_in_the_background_lets_its_step_go_on_and_is_known_when_it_has_ended() {
    for (outcome, condition) in
        [(ActionStatus::Done, "acked"), (ActionStatus::Refused, "failed"), (ActionStatus::Failed, "unknown")]
    {
        let steps = format!(
            "steps:\n  - begin: {{ remove-member: {{ at: n1, node: n3 }}, as: x }}\n  - wait: pending(x)\n  - kill: n2\n  - \
             wait: {condition}(x)\n"
        );
        let mut play = Play::new(&steps);
        let ScriptCommand::Execute { ticket, .. } = play.commands.remove(0) else { panic!("no action") };
        assert!(matches!(play.action(), Action::Signal { .. }), "the step has not waited for the order");
        assert_eq!(play.player.progress(), ScriptProgress::Going);
        play.executed(ticket, outcome);
        assert_eq!(play.player.progress(), ScriptProgress::Done, "{condition}");
        let logged = play.step_log.iter().filter(|line| line.step.starts_with("begin:")).count();
        assert_eq!(logged, 2, "when it began and when it ended: {:?}", play.step_log);
    }
}

#[test]
fn a_step_that_holds_steps_begins_with_the_first_of_them() {
    let mut play = Play::new(
        "steps:\n  - repeat: 2\n    label: storm\n    do:\n      - kill: n1\n      - parallel: [[start: n1], [kill: n2]]\n",
    );
    for at in 1..=6 {
        play.at(at * MS);
        play.action();
    }
    let line = |step: &str| play.step_log.iter().rev().find(|line| line.step.starts_with(step)).unwrap();
    assert_eq!((line("repeat").from, line("repeat").t), (0, 6 * MS));
    assert_eq!((line("parallel").from, line("parallel").t), (4 * MS, 6 * MS));
}

#[test]
fn what_is_not_known_yet_takes_another_turn() {
    let steps =
        "steps:\n  - repeat: 2\n    within: 10ms\n    do:\n      - campaign: n1\n    until: leader() == n1\n";
    let mut play = Play::new(steps);
    play.action();
    assert!(play.at(9 * MS).commands.is_empty(), "it may still become known");
    play.at(10 * MS).action();
    assert_eq!(play.at(19 * MS).player.progress(), ScriptProgress::Going);
    assert_eq!(play.at(20 * MS).player.progress(), ScriptProgress::Missed);
}

#[test]
fn a_scenario_that_never_waits_is_stopped() {
    let play = Play::new("steps:\n  - repeat: 1000000\n    do:\n      - let: { x: 1 }\n");
    assert_eq!(play.player.progress(), ScriptProgress::Missed);
}

/// The view of a node that follows n1 and has this last entry.
fn follows(index: u64, term: u64) -> View {
    View {
        role: Some(Role::Follower),
        term: Some(2),
        leader: Some(NodeId(1)),
        last_log_index: Some(index),
        last_log_term: Some(term),
        ..View::default()
    }
}

/// Why n2 does not lead, after these steps, where the nodes say this of themselves.
fn why_not_n2(before: &str, said: [(View, ProcessState); 3]) -> String {
    let mut play = Play::new(&format!("steps:\n{before}  - wait: role(n2) = leader\n    within: 50ms\n"));
    while !play.commands.is_empty() {
        play.action();
    }
    play.now = 10 * MS;
    for (number, (view, process)) in (1..).zip(said) {
        let node = NodeId(number);
        let asked = 10 * MS;
        let view = Some(Box::new(view));
        play.step(|player, now, out| player.hear(now, ScriptEvent::Seen { node, asked, view, process }, out));
    }
    play.at(60 * MS);
    play.player.missed().expect("n2 does not lead").why.clone()
}

#[test]
fn an_election_that_cannot_be_won_says_why() {
    use ProcessState::{Down, Paused, Running};
    let leads = || View { role: Some(Role::Leader), ..follows(3, 2) };
    let outside = || {
        let voters = vec![NodeId(1), NodeId(3)];
        View { config: Some(Membership { voters, index: 2, ..Membership::default() }), ..follows(3, 2) }
    };
    let all = |one: View, two: View, three: View| [(one, Running), (two, Running), (three, Running)];
    for (before, said, why) in [
        (
            "",
            all(leads(), follows(3, 2), follows(3, 2)),
            "n1 leads and n2, n3 hear it: isolate or kill n1 before",
        ),
        (
            "",
            all(follows(3, 2), follows(9, 1), follows(2, 2)),
            "n1, n3 have newer logs than n2, which ends with 9/1",
        ),
        ("", all(outside(), follows(3, 2), outside()), "n2 is no voter: those are n1, n3"),
        ("  - isolate: n2\n", all(leads(), follows(3, 2), follows(3, 2)), "and n1 is cut off, n3 is cut off"),
        (
            "  - cut: n2 -> n3\n",
            [(follows(3, 2), Paused), (follows(3, 2), Running), (follows(3, 2), Running)],
            "n2 needs 2 votes of n1, n2, n3, and n1 is paused, n3 is cut off",
        ),
        ("", [(leads(), Running), (follows(3, 2), Down), (follows(3, 2), Running)], "n2 is down"),
        ("", [(leads(), Running), (follows(3, 2), Paused), (follows(3, 2), Running)], "n2 is paused"),
    ] {
        let logged = why_not_n2(before, said);
        assert!(logged.contains(why), "{logged}");
    }
    // Healed links are no reason, and neither is a log that one voter alone has.
    let logged = why_not_n2(
        "  - isolate: n2\n  - heal: all\n",
        all(follows(3, 2), follows(3, 2), View { leader: None, ..follows(4, 2) }),
    );
    assert!(logged.ends_with("role(n2) is follower@2"), "{logged}");
}

#[test]
fn a_fault_waits_until_the_role_that_it_aims_at_is_known() {
    waits_for_roles("pause: { target: follower }");
    waits_for_roles("partition: { shape: isolate-leader }");
}

fn waits_for_roles(fault: &str) {
    let steps = &format!("steps:\n  - {{ fault: {{ {fault} }}, label: p, within: 1s }}\n  - campaign: n2\n");
    let unaimed = || {
        let mut play = Play::new(steps);
        let ScriptCommand::Execute { ticket, .. } = play.commands.remove(0) else { panic!("no action") };
        play.executed(ticket, ActionStatus::Unaimed);
        assert!(play.at(500 * MS).commands.is_empty(), "nothing new is known");
        play
    };

    let mut play = unaimed();
    assert!(matches!(play.says(2, 499 * MS, Role::Follower, 1).action(), Action::Fault { .. }));
    assert_eq!(play.campaigns(), NodeId(2));

    let mut play = unaimed();
    assert_eq!(play.at(1000 * MS).player.missed().unwrap().why, "after 1s, so it is");
}

#[test]
fn a_call_via_the_leader_waits_for_one_that_reaches_a_majority() {
    let mut play = Play::new("steps:\n  - isolate: n1\n  - get: { key: x, via: leader }\n");
    play.action();
    play.at(MS).says(1, MS, Role::Leader, 1).says(2, MS, Role::Candidate, 2);
    assert!(play.commands.is_empty(), "{:?}", play.commands);
    let call = play.at(2 * MS).says(2, 2 * MS, Role::Leader, 2).call();
    assert_eq!((call.at, call.first), (None, Some(NodeId(2))));
}

#[test]
fn a_call_via_the_leader_says_why_it_has_none() {
    let refused = |play: &mut Play| {
        let number = play.call().number;
        play.ends(number, Outcome::Failed("no_leader".to_owned()));
        play.step_log.last().expect("the call is logged").seen.clone()
    };
    let mut play = Play::new("steps:\n  - isolate: [n1, n2]\n  - get: { key: x, via: leader }\n");
    play.action();
    assert!(refused(&mut play).ends_with("did not wait for a leader: n2 is cut off, n3 is cut off)"));

    let mut play = Play::new("steps:\n  - isolate: n1\n  - kill: n3\n  - get: { key: x, via: leader }\n");
    play.action();
    play.action();
    let exit = ScriptEvent::Process { node: NodeId(3), process: ProcessState::Down };
    play.step(|player, now, out| player.hear(now, exit, out));
    let why = refused(&mut play);
    assert!(why.contains("n1 is cut off") && !why.contains("n2"), "{why}");

    let mut play = Play::new("within: 2s\nsteps:\n  - get: { key: x, via: leader }\n");
    assert!(play.at(1999 * MS).commands.is_empty());
    assert_eq!(
        refused(play.at(2000 * MS)),
        "failed: no_leader (no leader with a majority was elected within 2s)"
    );
}

#[test]
fn a_call_that_another_node_answers_is_logged_as_untested_unless_any_node_will_do() {
    let note = |step: &str, node| {
        let mut play = Play::new(&format!("steps:\n  - {step}\n  - wait: 1s\n"));
        let ended =
            ScriptEvent::Ended { number: play.call().number, outcome: ok(), node: Some(NodeId(node)) };
        play.step(|player, now, out| player.hear(now, ended, out));
        assert_eq!(play.player.progress(), ScriptProgress::Going);
        play.step_log.into_iter().find(|line| line.label.as_deref() == Some("no_effect"))?.note
    };
    for step in ["get: { at: n2, key: k }", "begin: { put: { at: n2, key: k, value: 1 } }"] {
        assert!(note(step, 1).unwrap().starts_with("n1 answered a call that was sent to n2"), "{step}");
        assert_eq!(note(step, 2), None, "{step}");
    }
    assert_eq!(note("get: { at: n2, answered-by: any, key: k }", 1), None);
    assert_eq!(note("get: { key: k }", 1), None);
}

#[test]
fn what_a_node_has_said_ends_with_its_process() {
    let mut play = Play::new("steps:\n  - wait: role(n1) = leader and role(n2) = follower\n");
    play.says(1, 0, Role::Leader, 1);
    let restarted = ScriptEvent::Process { node: NodeId(1), process: ProcessState::Running };
    play.step(|player, now, out| player.hear(now, restarted, out));
    assert_eq!(play.says(2, 0, Role::Follower, 1).player.progress(), ScriptProgress::Going);
    assert_eq!(play.says(1, 0, Role::Leader, 2).player.progress(), ScriptProgress::Done);
}

#[test]
fn a_condition_knows_which_nodes_rewrote_a_file_during_a_step() {
    let mut play = Play::new(
        "steps:\n  - { snapshot: n1, label: taken }\n  - assert: rewrote(n1, taken) and not rewrote(n2, taken)\n",
    );
    let (refused, rewriters) = (Vec::new(), vec![NodeId(1)]);
    let result = ActionResult { outcome: ActionStatus::Done, said: String::new(), refused, rewriters };
    play.step(|player, now, out| player.hear(now, ScriptEvent::Executed { ticket: 1, result }, out));
    assert_eq!(play.player.progress(), ScriptProgress::Done);
}
