//! The director in virtual time, driven by a cluster that answers as the test says.

use checker::history::{Key, Op, Outcome, ProcessId, Reply, Value};
use rundir::{Nanos, Phase};
use suite::WritesStep;
use workloads::{Context, Step, Workload};

use super::{
    Cue, Cues, Director, DirectorCommand, DirectorEvent, DirectorSettings, FaultTime, FinalReadMode, Readers,
    RunEnd,
};

const MS: Nanos = 1_000_000;

/// Writes forever; reads two keys at the end.
struct Writes(i64);

impl Workload for Writes {
    fn next(&mut self, _: &Context) -> Step {
        self.0 += 1;
        Step::Call(Op::Write { key: Key::new("a"), value: Value::Int(self.0) })
    }

    fn completed(&mut self, _: ProcessId, _: &Op, _: &Outcome) {}

    fn final_reads(&mut self) -> Vec<Op> {
        ["a", "b"].map(|key| Op::Read { key: Key::new(key) }).to_vec()
    }

    fn follow_up(&self, update: &Op, _: &Reply) -> Option<Op> {
        Some(Op::Read { key: update.key().clone() })
    }
}

pub(super) fn settings() -> DirectorSettings {
    DirectorSettings {
        clients: 2,
        rate: Some(100.0),
        warm_up: 0,
        warm_up_calls: 4,
        warm_up_limit: 1000 * MS,
        duration: 500 * MS,
        faults: vec![
            FaultTime { id: 1, at: 100 * MS, lasts: 50 * MS },
            FaultTime { id: 2, at: 400 * MS, lasts: 900 * MS },
        ],
        quiesce: 300 * MS,
        recovery_calls: 3,
        settle_limit: 100 * MS,
        final_reads_limit: 200 * MS,
        final_reads: FinalReadMode::WithWrites,
        rereads: false,
        background: super::Background::Clients,
    }
}

/// One entry of the log of a driven run.
#[derive(Clone, Debug, PartialEq)]
struct Entry {
    at: Nanos,
    action: DirectorCommand,
}

/// Runs a director to its end: every call is answered 1 ms later by `answer`, faults install at once.
fn drive(
    settings: DirectorSettings,
    interrupt_at: Option<Nanos>,
    answer: impl Fn(Nanos, &Op) -> Outcome,
) -> Vec<Entry> {
    drive_director(Director::new(settings, Box::new(Writes(0))), interrupt_at, answer)
}

/// Likewise for a director with cues. A step of writes takes 20 ms.
fn drive_director(
    mut director: Director,
    interrupt_at: Option<Nanos>,
    answer: impl Fn(Nanos, &Op) -> Outcome,
) -> Vec<Entry> {
    let mut log = Vec::new();
    let mut open: Vec<(Nanos, DirectorEvent)> = vec![(0, DirectorEvent::Ready)];
    open.extend(interrupt_at.map(|at| (at, DirectorEvent::Interrupted)));
    let mut now = 0;
    for _ in 0..100_000 {
        let incoming = open.iter().map(|(at, _)| *at).min();
        let due = director.next_due(now);
        now = incoming.into_iter().chain(due).min().expect("something happens next").max(now);
        let event = match open.iter().position(|(at, _)| *at <= now) {
            Some(position) => open.remove(position).1,
            None => DirectorEvent::Due,
        };
        let mut actions = Vec::new();
        director.handle(now, event, &mut actions);
        for action in actions {
            log.push(Entry { at: now, action: action.clone() });
            match action {
                DirectorCommand::Call { client, process, op } => {
                    let outcome = answer(now, &op);
                    open.push((now + MS, DirectorEvent::Completed { client, process, op, outcome }));
                }
                DirectorCommand::Inject { id, .. } => open.push((now, DirectorEvent::Installed { id })),
                DirectorCommand::Write { .. } => open.push((now + 20 * MS, DirectorEvent::Written)),
                DirectorCommand::Heal => open.push((now + 5 * MS, DirectorEvent::Healed)),
                DirectorCommand::Enter(Phase::Settling) => {
                    open.push((now + 7 * MS, DirectorEvent::Converged))
                }
                DirectorCommand::Intervene => {
                    open.push((now, DirectorEvent::Intervened { has_acted: false }))
                }
                DirectorCommand::ChooseReaders => open
                    .push((now, DirectorEvent::Readers(Readers { clients: vec![0, 1], is_sample: false }))),
                DirectorCommand::Undo { .. } | DirectorCommand::Enter(_) | DirectorCommand::Script(_) => {}
                DirectorCommand::Stop(_) => return log,
                DirectorCommand::FollowUp { .. } => panic!("no call is held"),
            }
        }
    }
    panic!("the run did not end");
}

fn ok(op: &Op) -> Outcome {
    Outcome::Ok(if op.is_read() { Reply::Value(Value::Nil) } else { Reply::Done })
}

fn phases(log: &[Entry]) -> Vec<(Nanos, Phase)> {
    log.iter()
        .filter_map(|entry| match entry.action {
            DirectorCommand::Enter(phase) => Some((entry.at / MS, phase)),
            _ => None,
        })
        .collect()
}

fn faults(log: &[Entry]) -> Vec<(Nanos, DirectorCommand)> {
    log.iter()
        .filter(|entry| {
            matches!(
                entry.action,
                DirectorCommand::Inject { .. } | DirectorCommand::Undo { .. } | DirectorCommand::Heal
            )
        })
        .map(|entry| (entry.at / MS, entry.action.clone()))
        .collect()
}

fn calls(log: &[Entry]) -> Vec<(Nanos, usize, u64, Op)> {
    log.iter()
        .filter_map(|entry| match &entry.action {
            DirectorCommand::Call { client, process, op } => Some((entry.at, *client, process.0, op.clone())),
            _ => None,
        })
        .collect()
}

#[test]
fn a_run_goes_through_its_phases_in_order() {
    let log = drive(settings(), None, |_, op| ok(op));
    let order: Vec<Phase> = phases(&log).into_iter().map(|(_, phase)| phase).collect();
    let expected = [
        Phase::WarmUp,
        Phase::Faults,
        Phase::Healing,
        Phase::Recovery,
        Phase::Settling,
        Phase::FinalReads,
        Phase::Stopping,
    ];
    assert_eq!(order, expected);
    assert_eq!(log.last().map(|entry| &entry.action), Some(&DirectorCommand::Stop(RunEnd::Complete)));
}

#[test]
fn faults_begin_and_end_as_planned_and_healing_ends_the_rest() {
    let log = drive(settings(), None, |_, op| ok(op));
    let start = phases(&log)[1].0;
    let relative: Vec<(Nanos, DirectorCommand)> =
        faults(&log).into_iter().map(|(at, action)| (at - start, action)).collect();
    let expected = [
        (100, DirectorCommand::Inject { id: 1, actor: None }),
        (150, DirectorCommand::Undo { id: 1 }),
        (400, DirectorCommand::Inject { id: 2, actor: None }),
        (500, DirectorCommand::Heal),
    ];
    assert_eq!(relative, expected);
}

#[test]
fn views_are_needed_for_each_planned_fault_and_always_while_a_cue_is_left() {
    let needs = |cues| {
        let settings = DirectorSettings { warm_up: 10 * MS, warm_up_calls: 0, ..settings() };
        let mut director = Director::new(settings, Box::new(Writes(0))).with_cues(cues);
        director.handle(0, DirectorEvent::Ready, &mut Vec::new());
        [0, 10, 109, 110, 410, 510].map(|ms| {
            director.handle(ms * MS, DirectorEvent::Due, &mut Vec::new());
            director.next_use_of_views().map(|at| at / MS)
        })
    };
    assert_eq!(needs(Cues::default()), [None, Some(110), Some(110), Some(410), Some(510), None]);
    let mut cues = Cues::default();
    cues.set_steps([Cue::Delay(900 * MS)].into());
    assert_eq!(needs(cues), [None; 6]);
}

#[test]
fn the_rate_is_kept_and_no_client_has_two_calls_open() {
    let log = drive(settings(), None, |_, op| ok(op));
    let faults_begin = phases(&log)[1].0 * MS;
    let within = |at: Nanos| at >= faults_begin && at < faults_begin + 500 * MS;
    let calls = calls(&log);
    // 100 calls a second for half a second.
    let made = calls.iter().filter(|(at, ..)| within(*at)).count();
    assert!((48..=52).contains(&made), "{made} calls");
    for client in 0..2 {
        let times: Vec<Nanos> = calls.iter().filter(|call| call.1 == client).map(|call| call.0).collect();
        assert!(times.windows(2).all(|pair| pair[1] > pair[0]), "a call is open for 1 ms");
    }
}

#[test]
fn a_late_timer_does_not_slow_the_pace_and_a_long_delay_is_not_made_up_for() {
    let calls_in_a_second = |late: &dyn Fn(Nanos) -> Nanos| {
        let mut clients = super::clients::Clients::new(1, Some(100.0), Box::new(Writes(0)), 0);
        let mut made = 0;
        while let Some(now) = clients.next_due().map(|due| due + late(due)).filter(|now| *now < 1000 * MS) {
            let mut actions = Vec::new();
            clients.due_calls(now, &mut actions);
            let [DirectorCommand::Call { client, process, op }] = &actions[..] else { panic!("{actions:?}") };
            clients.completed(now + MS, *client, *process, op, &ok(op));
            made += 1;
        }
        made
    };
    assert!((99..=100).contains(&calls_in_a_second(&|_| 3 * MS)));
    assert!((49..=50).contains(&calls_in_a_second(&|due| if due == 100 * MS { 500 * MS } else { 0 })));
}

#[test]
fn in_a_rush_a_client_calls_until_an_update_is_acknowledged_and_then_keeps_its_pace() {
    let times_of_calls = |acknowledged_from: Nanos| {
        let mut clients = super::clients::Clients::new(1, Some(1.0), Box::new(Writes(0)), 0);
        clients.rush(500 * MS..600 * MS);
        let mut times = Vec::new();
        while let Some(now) = clients.next_due().filter(|now| *now < 1500 * MS) {
            let mut actions = Vec::new();
            clients.due_calls(now, &mut actions);
            let [DirectorCommand::Call { client, process, op }] = &actions[..] else { panic!("{actions:?}") };
            let outcome = if now < acknowledged_from { Outcome::Failed(String::new()) } else { ok(op) };
            clients.completed(now + MS, *client, *process, op, &outcome);
            times.push(now / MS);
        }
        times
    };
    assert_eq!(times_of_calls(502 * MS), [0, 500, 501, 502]);
    assert_eq!(times_of_calls(Nanos::MAX).len(), 1 + 12);
}

#[test]
fn an_unknown_outcome_ends_a_process_and_not_its_client() {
    let log =
        drive(
            settings(),
            None,
            |now, op| {
                if now < 50 * MS { Outcome::Unknown("timeout".to_owned()) } else { ok(op) }
            },
        );
    let mut processes: Vec<u64> = calls(&log).iter().filter(|call| call.1 == 1).map(|call| call.2).collect();
    processes.dedup();
    assert!(processes.len() > 1 && processes.iter().all(|process| process % 2 == 1), "{processes:?}");
}

#[test]
fn final_reads_are_repeated_until_answered() {
    let failures = std::cell::Cell::new(3);
    let log = drive(settings(), None, |_, op| {
        if op.is_read() && failures.get() > 0 {
            failures.set(failures.get() - 1);
            return Outcome::Failed("not the leader".to_owned());
        }
        ok(op)
    });
    let reads: Vec<Op> = calls(&log).into_iter().filter(|call| call.3.is_read()).map(|call| call.3).collect();
    // Two keys, three failures, and the key of the writes between them.
    assert_eq!(reads.len(), 6, "{reads:?}");
    assert_eq!(log.last().map(|entry| &entry.action), Some(&DirectorCommand::Stop(RunEnd::Complete)));
}

#[test]
fn a_final_read_reaches_the_only_client_whose_node_serves() {
    for serving in 0..5 {
        let mut clients = crate::clients::Clients::new(5, None, Box::new(Writes(0)), 0);
        clients.begin_final_reads(0, Vec::new(), FinalReadMode::WithWrites);
        let mut open = Vec::new();
        for now in (0..20_000).map(|ms| ms * MS) {
            let mut calls = Vec::new();
            clients.due_calls(now, &mut calls);
            for call in calls {
                let DirectorCommand::Call { client, process, op } = call else { continue };
                // The node before the serving one refuses at once, and the others time out.
                let is_quick = [client, (client + 1) % 5].contains(&serving);
                open.push((now + if is_quick { 5 * MS } else { 1000 * MS }, client, process, op));
            }
            for (_, client, process, op) in open.extract_if(.., |call| call.0 == now) {
                let outcome = if client == serving { ok(&op) } else { Outcome::Failed("removed".to_owned()) };
                clients.completed(now, client, process, &op, &outcome);
            }
        }
        assert!(clients.final_reads_done(), "only the node of client {serving} serves");
    }
}

#[test]
fn a_leader_without_an_entry_of_its_term_gets_one_and_answers() {
    // It is elected when the final reads begin, and appends nothing by itself.
    let elected = std::cell::Cell::new(false);
    let has_entry = std::cell::Cell::new(true);
    let log = drive(settings(), None, |_, op| {
        if op.is_read() && !elected.replace(true) {
            has_entry.set(false);
        }
        has_entry.set(has_entry.get() || !op.is_read());
        if has_entry.get() { ok(op) } else { Outcome::Unknown("timeout".to_owned()) }
    });
    let phases = phases(&log);
    assert!(phases[6].0 - phases[5].0 < 200, "less than the time for the final reads: {phases:?}");
    let last = calls(&log).pop().expect("there were calls");
    assert!(last.3.is_read(), "{last:?}");
}

#[test]
fn a_cluster_that_never_answers_ends_the_run_before_any_fault() {
    let log = drive(settings(), None, |_, _| Outcome::Failed("connection refused".to_owned()));
    assert!(faults(&log).is_empty());
    assert_eq!(log.last().map(|entry| &entry.action), Some(&DirectorCommand::Stop(RunEnd::NeverWarm)));
}

#[test]
fn where_no_calls_are_demanded_the_warm_up_is_a_time_alone() {
    for warm_up in [0, 30 * MS] {
        let settings = DirectorSettings { warm_up, warm_up_calls: 0, ..settings() };
        let log = drive(settings, None, |_, _| Outcome::Failed("nobody leads".to_owned()));
        assert_eq!(phases(&log)[1], (warm_up / MS, Phase::Faults));
        assert_eq!(log.last().map(|entry| &entry.action), Some(&DirectorCommand::Stop(RunEnd::Complete)));
    }
}

#[test]
fn a_cluster_that_does_not_recover_is_still_read_and_ends_in_time() {
    let log =
        drive(
            settings(),
            None,
            |now, op| {
                if now > 300 * MS { Outcome::Unknown("timeout".to_owned()) } else { ok(op) }
            },
        );
    let phases = phases(&log);
    assert_eq!(phases[4].0 - phases[3].0, 300, "the whole of the time to recover: {phases:?}");
    assert_eq!(phases[5].0 - phases[4].0, 7, "the nodes agree: {phases:?}");
    assert_eq!(phases[6].0 - phases[5].0, 200, "and the whole of the time for the final reads: {phases:?}");
}

#[test]
fn an_interruption_heals_first_and_makes_no_more_calls() {
    let log = drive(settings(), Some(250 * MS), |_, op| ok(op));
    assert_eq!(faults(&log).last(), Some(&(250, DirectorCommand::Heal)));
    assert_eq!(log.last().map(|entry| &entry.action), Some(&DirectorCommand::Stop(RunEnd::Interrupted)));
    assert!(calls(&log).iter().all(|call| call.0 <= 250 * MS));
}

#[test]
fn an_interruption_before_the_faults_has_nothing_to_heal() {
    let log = drive(settings(), Some(1), |_, op| ok(op));
    assert!(faults(&log).is_empty());
    assert_eq!(log.last().map(|entry| &entry.action), Some(&DirectorCommand::Stop(RunEnd::Interrupted)));
}

/// The times in ms, from the first one, at which key `a` is read at the end, if the n-th of those reads sees `value(n)`.
fn final_reads_of_two_replicas(value: impl Fn(i64) -> i64) -> Vec<Nanos> {
    let settings = DirectorSettings { final_reads: FinalReadMode::AtEachNode(2), ..settings() };
    let of_a = Op::Read { key: Key::new("a") };
    let count = std::cell::Cell::new(0);
    let log = drive(settings, None, |_, op| {
        if *op != of_a {
            return ok(op);
        }
        Outcome::Ok(Reply::Value(Value::Int(value(count.replace(count.get() + 1)))))
    });
    let calls = calls(&log);
    assert_eq!(calls.iter().filter(|call| call.3.key().0.as_ref() == "b").count(), 2, "they agree in b");
    let times: Vec<Nanos> = calls.iter().filter(|call| call.3 == of_a).map(|call| call.0 / MS).collect();
    times.iter().map(|time| time - times[0]).collect()
}

#[test]
fn replicas_that_differ_are_read_again_after_their_time_to_agree() {
    assert_eq!(final_reads_of_two_replicas(|_| 7), [0, 0]);
    assert_eq!(final_reads_of_two_replicas(|read| read.min(1)), [0, 0, 102, 102], "they come to agree");
    assert_eq!(final_reads_of_two_replicas(|read| read % 2), [0, 0, 102, 102], "the difference lasts");
    assert_eq!(final_reads_of_two_replicas(|read| read).len(), 8, "they never stop changing");
}

#[test]
fn a_final_read_is_repeated_through_each_node_and_a_dead_node_is_given_up() {
    let of_a = Op::Read { key: Key::new("a") };
    let readers_of_a = |fails_after: usize| {
        let count = std::cell::Cell::new(0);
        let log = drive(DirectorSettings { rereads: true, ..settings() }, None, |_, op| {
            let has_failed = *op == of_a && count.replace(count.get() + 1) >= fails_after;
            if has_failed { Outcome::Failed("down".to_owned()) } else { ok(op) }
        });
        let mut readers: Vec<usize> =
            calls(&log).iter().filter(|call| call.3 == of_a).map(|call| call.1).collect();
        readers[1..].sort_unstable();
        readers.split_off(1)
    };
    assert_eq!(readers_of_a(usize::MAX), [0, 1]);
    assert_eq!(readers_of_a(1), [0, 0, 0, 1, 1, 1]);
}

#[test]
fn final_reads_that_differ_are_repeated_in_more_rounds() {
    let of_a = Op::Read { key: Key::new("a") };
    let count = std::cell::Cell::new(0);
    let log = drive(DirectorSettings { rereads: true, ..settings() }, None, |_, op| {
        if *op == of_a {
            Outcome::Ok(Reply::Value(Value::Int(count.replace(count.get() + 1) % 2)))
        } else {
            ok(op)
        }
    });
    assert_eq!(calls(&log).iter().filter(|call| call.3 == of_a).count(), 1 + 2 * 10);
    assert_eq!(log.iter().filter(|entry| entry.action == DirectorCommand::ChooseReaders).count(), 1);
}

#[test]
fn a_freeze_shortens_neither_a_fault_nor_the_time_in_which_replicas_may_agree() {
    let final_reads = FinalReadMode::AtEachNode(2);
    let settings = DirectorSettings { background: super::Background::Nobody, final_reads, ..settings() };
    let mut director = Director::new(settings, Box::new(Writes(0)));
    let mut commands_at = |ms, freeze: Option<std::ops::Range<Nanos>>, event| {
        let mut commands = Vec::new();
        freeze.into_iter().for_each(|ms| director.note_freeze(ms.start * MS..ms.end * MS));
        director.handle(ms * MS, event, &mut commands);
        commands
    };
    commands_at(0, None, DirectorEvent::Ready);
    assert_eq!(commands_at(100, None, DirectorEvent::Due), [DirectorCommand::Inject { id: 1, actor: None }]);
    commands_at(100, None, DirectorEvent::Installed { id: 1 });
    assert_eq!(commands_at(1120, Some(120..1120), DirectorEvent::Due), []);
    assert_eq!(commands_at(1150, None, DirectorEvent::Due), [DirectorCommand::Undo { id: 1 }]);
    assert_eq!(commands_at(1500, None, DirectorEvent::Due)[0], DirectorCommand::Enter(Phase::Healing));
    commands_at(1500, None, DirectorEvent::Healed);
    commands_at(1800, None, DirectorEvent::Due);
    let settling = commands_at(1800, None, DirectorEvent::Intervened { has_acted: false });
    assert_eq!(settling, [DirectorCommand::Enter(Phase::Settling)]);
    assert_eq!(commands_at(2899, Some(1810..2810), DirectorEvent::Due), []);
    assert_eq!(commands_at(2900, None, DirectorEvent::Due)[0], DirectorCommand::Enter(Phase::FinalReads));
}

fn with_steps(steps: &[Cue]) -> Director {
    let mut cues = Cues::new(100 * MS, None);
    cues.set_steps(steps.iter().copied().collect());
    let settings = DirectorSettings { faults: Vec::new(), rate: None, ..settings() };
    Director::new(settings, Box::new(Writes(0))).with_cues(cues)
}

fn time_of(log: &[Entry], is_it: impl Fn(&DirectorCommand) -> bool) -> Nanos {
    log.iter().find(|entry| is_it(&entry.action)).unwrap().at
}

#[test]
fn a_pause_begins_after_the_open_writes_and_the_next_step_comes_within_it() {
    let pause = WritesStep::PauseWrites { for_ns: 100 * MS, ends_with_delete: true };
    let fault = FaultTime { id: 1, at: 0, lasts: 5 * MS };
    let steps = [Cue::Delay(10 * MS + MS / 2), Cue::Writes(pause), Cue::Fault(fault)];
    let log = drive_director(with_steps(&steps), None, |_, op| ok(op));
    let began = time_of(&log, |action| matches!(action, DirectorCommand::Write { .. }));
    let times = Vec::from_iter(calls(&log).into_iter().map(|(at, ..)| at));
    let after = times.partition_point(|at| *at < began);
    assert_eq!((times[after - 1] + MS, times[after]), (began, began + 120 * MS));
    assert_eq!(time_of(&log, |action| matches!(action, DirectorCommand::Inject { .. })), began + 20 * MS);
    assert_eq!(time_of(&log, |action| *action == DirectorCommand::Heal), began + 120 * MS);
}

#[test]
fn a_burst_waits_until_the_fault_before_it_is_in_force() {
    let burst = WritesStep::Burst { writes: 9 };
    let mut director =
        with_steps(&[Cue::Fault(FaultTime { id: 1, at: 0, lasts: 900 * MS }), Cue::Writes(burst)]);
    director.settings.warm_up_calls = 0;
    let mut bursts_after = |event| {
        let mut actions = Vec::new();
        director.handle(0, event, &mut actions);
        actions.iter().filter(|action| matches!(action, DirectorCommand::Write { .. })).count()
    };
    let events =
        [DirectorEvent::Ready, DirectorEvent::Due, DirectorEvent::Installed { id: 1 }, DirectorEvent::Due];
    assert_eq!(events.map(&mut bursts_after), [0, 0, 1, 0]);
}

#[test]
fn the_healing_ends_a_pause() {
    let pause = WritesStep::PauseWrites { for_ns: 9000 * MS, ends_with_delete: false };
    let log = drive_director(with_steps(&[Cue::Writes(pause)]), None, |_, op| ok(op));
    let healing = time_of(&log, |action| *action == DirectorCommand::Heal);
    assert!(healing < 600 * MS && calls(&log).iter().any(|(at, ..)| *at == healing));
}
