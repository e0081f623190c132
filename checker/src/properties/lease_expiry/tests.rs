//! Histories of one lease with a TTL of 2 s. Times are in milliseconds.

use super::*;
use crate::history::{Event, EventBody, History, Op, Outcome, ProcessId, Recording};
use crate::properties::Disturbances;

const MS: u64 = 1_000_000;

/// A call, from its invocation to its completion.
type Call = (Range<u64>, Op, Outcome);

fn lease(number: i64) -> Lease {
    Lease { key: Key::new(format!("lease-{number}")), value: Value::Int(number), ttl_seconds: 2 }
}

fn grant(time: Range<u64>) -> Call {
    (time, lease(1).grant(), Outcome::Ok(Reply::Done))
}

fn renewal(time: Range<u64>, outcome: Outcome) -> Call {
    (time, lease(1).renew(), outcome)
}

fn read(time: Range<u64>, value: Value) -> Call {
    (time, lease(1).read(), Outcome::Ok(Reply::Value(value)))
}

fn done() -> Outcome {
    Outcome::Ok(Reply::Done)
}

fn unknown() -> Outcome {
    Outcome::Unknown("timed out".to_owned())
}

/// Grants of other leases, twice a second.
fn traffic(time: Range<u64>) -> Vec<Call> {
    time.step_by(500).map(|at| (at..at + 1, lease(at as i64 + 2).grant(), done())).collect()
}

fn judged_with(calls: &[Call], params: &Params, disturbances: &Disturbances) -> LeaseJudgement {
    judged_at(&[], calls, params, disturbances)
}

/// `nodes` has the node of each call.
fn judged_at(nodes: &[&str], calls: &[Call], params: &Params, disturbances: &Disturbances) -> LeaseJudgement {
    let mut events = Vec::new();
    for (process, (time, op, outcome)) in (0..).zip(calls) {
        let node = || nodes.get(process as usize).map(|node| (*node).to_owned());
        let event = |ms: u64, body| Event { time: ms * MS, process: ProcessId(process), node: node(), body };
        events.push(event(time.start, EventBody::Invoke(op.clone())));
        events.push(event(time.end, EventBody::Complete(outcome.clone())));
    }
    events.sort_by_key(|event| event.time);
    let history = Recording::new(History { events }).unwrap();
    let run = Run { disturbances, ..Run::of_history(&history, None) };
    judge_leases(&run, params, &Budget { expired: &|| false, memory_bytes: 1 << 20 })
}

fn violation_with(calls: &[Call], params: &Params, disturbances: &Disturbances) -> Option<String> {
    match judged_with(calls, params, disturbances).verdict {
        Verdict::Violated(found) => Some(found.summary),
        Verdict::Holds(_) => None,
        Verdict::Inconclusive(cause) => panic!("{cause}"),
    }
}

fn violation(calls: &[Call]) -> Option<String> {
    violation_with(calls, &Params::default(), &Disturbances::default())
}

#[test]
fn a_lease_that_is_gone_within_its_ttl_has_expired_early() {
    let expired = Outcome::Ok(lease::expired());
    let found =
        violation(&[grant(0..10), renewal(1500..1510, done()), renewal(1990..2000, expired)]).unwrap();
    assert!(found.contains("a renewal found no lease only 0.50 s after its last renewal"), "{found}");
    let found = violation(&[grant(0..10), read(490..500, Value::Nil)]).unwrap();
    assert!(found.contains("a read found no key only 0.50 s after its grant"), "{found}");
}

#[test]
fn a_violation_has_the_broken_promise_and_its_calls() {
    let calls = [grant(0..10), read(490..500, Value::Nil)];
    let verdict = judged_with(&calls, &Params::default(), &Disturbances::default()).verdict;
    let Verdict::Violated(found) = verdict else { panic!("{verdict:?}") };
    assert_eq!(found.kind, ViolationKind::Lease { violation: LeaseViolation::ExpiredEarly });
    assert_eq!(Vec::from_iter(found.evidence.iter().map(|item| item.call)), [Some(0), Some(2)]);
}

#[test]
fn a_read_before_the_grant_neither_hides_an_early_expiry_nor_is_one() {
    let calls = [read(0..50, Value::Nil), grant(10..20), read(490..500, Value::Nil)];
    assert_eq!(violation(&calls[..2]), None);
    assert!(violation(&calls).unwrap().contains("only 0.49 s after its grant"));
}

#[test]
fn a_key_that_is_granted_twice_is_reported_as_not_checked() {
    for first in [done(), unknown()] {
        let calls = [(0..10, lease(1).grant(), first), grant(20..30), read(490..500, Value::Nil)];
        let judged = judged_with(&calls, &Params::default(), &Disturbances::default());
        assert!(matches!(judged.verdict, Verdict::Holds(Coverage { examined: 0, .. })), "{judged:?}");
        assert!(judged.unchecked[0].contains("more than once, such as lease-1"), "{judged:?}");
    }
}

#[test]
fn a_ttl_may_be_off_by_its_resolution() {
    let verdict = |ttl_seconds, resolution_ms: u64, gone_at: u64| {
        let grant = (0..10, Lease { ttl_seconds, ..lease(1) }.grant(), done());
        let params = Params([("resolution".to_owned(), Param::Duration(resolution_ms * MS))].into());
        judged_with(&[grant, read(gone_at - 1..gone_at, Value::Nil)], &params, &Disturbances::default())
            .verdict
    };
    assert_eq!(violation(&[grant(0..10), read(1000..1001, Value::Nil)]), None);
    assert!(matches!(verdict(6, 1000, 5001), Verdict::Holds(_)));
    assert!(matches!(verdict(6, 1000, 3000), Verdict::Violated(_)));
    assert!(matches!(verdict(2, 1, 1500), Verdict::Violated(_)));
    assert!(matches!(verdict(1, 1, 20), Verdict::Violated(_)));
    assert!(matches!(verdict(1, 1000, 1001), Verdict::Holds(_)));
    assert!(
        matches!(verdict(1, 1000, 20), Verdict::Inconclusive(_)),
        "a key that vanishes at once is no pass"
    );
}

#[test]
fn rounding_ends_short_leases_only_once_a_second() {
    let verdict = |second: Range<u64>| {
        let life = |number, time: Range<u64>| {
            let lease = Lease { ttl_seconds: 1, ..lease(number) };
            let gone = (time.end - 1..time.end, lease.read(), Outcome::Ok(Reply::Value(Value::Nil)));
            [(time.start..time.start + 1, lease.grant(), done()), gone]
        };
        judged_with(
            &[life(1, 0..250), life(2, second)].concat(),
            &Params::default(),
            &Disturbances::default(),
        )
        .verdict
    };
    assert!(matches!(verdict(300..550), Verdict::Violated(_)));
    for one_tick_each in [200..450, 800..1050] {
        assert!(matches!(verdict(one_tick_each), Verdict::Inconclusive(_)));
    }
}

#[test]
fn slow_calls_unknown_outcomes_and_stale_reads_prove_no_early_expiry() {
    let gone = || read(2190..2200, Value::Nil);
    for calls in [
        vec![grant(0..2100), gone()],
        vec![grant(0..10), read(100..2500, Value::Nil)],
        vec![grant(0..10), renewal(1500..1510, unknown()), gone()],
        vec![grant(0..10), renewal(1500..2600, done()), gone()],
        vec![(2000..2010, lease(1).grant(), unknown()), gone()],
        vec![grant(2000..2010), gone(), read(2600..2610, Value::Int(1))],
    ] {
        assert_eq!(violation(&calls), None, "{calls:?}");
    }
}

#[test]
fn a_clock_fault_excuses_an_early_expiry_unless_the_suite_asks() {
    let calls = [grant(0..10), read(490..500, Value::Nil)];
    let moved_at = |ms: u64| Disturbances { first_clock_fault: Some(ms * MS), ..Disturbances::default() };
    let excused = judged_with(&calls, &Params::default(), &moved_at(495));
    assert!(matches!(excused.verdict, Verdict::Holds(Coverage { examined: 0, .. })));
    assert!(excused.unchecked[0].contains("from the first clock fault on"));
    assert!(violation_with(&calls, &Params::default(), &moved_at(600)).is_some());
    let strict = Params([("clock-faults".to_owned(), Param::Text("judge".to_owned()))].into());
    assert!(violation_with(&calls, &strict, &moved_at(100)).is_some());
}

/// A lease that is still there after 9 s.
fn lingering(others: Vec<Call>) -> Vec<Call> {
    [vec![grant(0..10), read(9010..9020, Value::Int(1))], others].concat()
}

#[test]
fn a_lease_must_expire_in_a_calm_period() {
    let found = violation(&lingering(traffic(0..10_000))).unwrap();
    assert!(found.contains("lease-1 did not expire") && found.contains("after 9.00 s"), "{found}");
    let patient = Params([("expiry-delay".to_owned(), Param::Duration(6000 * MS))].into());
    assert_eq!(violation_with(&lingering(traffic(0..10_000)), &patient, &Disturbances::default()), None);
}

#[test]
fn whatever_may_have_restarted_the_ttl_excuses_a_lease_that_lingers() {
    let beside_traffic = |call: Call| [traffic(0..10_000), vec![call]].concat();
    for others in [
        [traffic(0..3000), traffic(4500..10_000)].concat(),
        beside_traffic(renewal(3000..3010, done())),
        beside_traffic(renewal(100..200, unknown())),
        beside_traffic(renewal(9015..9030, done())),
        beside_traffic((3000..3200, lease(0).grant(), unknown())),
    ] {
        let judged = judged_with(&lingering(others), &Params::default(), &Disturbances::default());
        assert!(matches!(judged.verdict, Verdict::Holds(_)), "{judged:?}");
        assert!(judged.unchecked[0].contains("whether a lease that nobody renews expires"));
    }
    let election = 3200 * MS..3200 * MS;
    let new_leader = Disturbances { periods: vec![election], ..Disturbances::default() };
    let moved_clock = Disturbances { first_clock_fault: Some(100 * MS), ..Disturbances::default() };
    for disturbances in [new_leader, moved_clock] {
        assert_eq!(violation_with(&lingering(traffic(0..10_000)), &Params::default(), &disturbances), None);
    }
}

/// A lease that is gone after 3 s, and back after 5 s.
fn returning(others: Vec<Call>) -> Vec<Call> {
    [vec![grant(0..10), read(3000..3010, Value::Nil), read(5000..5010, Value::Int(1))], others].concat()
}

#[test]
fn an_expired_key_stays_gone_unless_a_renewal_a_clock_or_a_stale_read_explains_it() {
    assert!(violation(&returning(vec![renewal(500..510, done())])).unwrap().contains("lease-1 came back"));
    for calls in [
        returning(vec![renewal(500..510, unknown())]),
        returning(vec![renewal(500..3005, done())]),
        returning(vec![renewal(4000..4010, done())]),
        returning(vec![read(20..30, Value::Nil)]),
        vec![
            (0..10, lease(1).grant(), unknown()),
            read(3000..3010, Value::Nil),
            read(5000..5010, Value::Int(1)),
        ],
        vec![grant(0..10), read(3000..3010, Value::Nil), read(3005..3020, Value::Int(1))],
        vec![
            grant(0..10),
            renewal(3000..3010, Outcome::Ok(lease::expired())),
            read(3100..3110, Value::Int(1)),
        ],
    ] {
        assert_eq!(violation(&calls), None, "{calls:?}");
    }
    for disturbances in [
        Disturbances { first_clock_fault: Some(4000 * MS), ..Disturbances::default() },
        Disturbances { allows_stale_reads: true, ..Disturbances::default() },
    ] {
        assert_eq!(violation_with(&returning(Vec::new()), &Params::default(), &disturbances), None);
    }
}

#[test]
fn a_key_is_back_only_if_the_nodes_of_both_reads_have_caught_up() {
    let is_violated = |nodes: [&str; 4], leader: &str| {
        let disturbances =
            Disturbances { leaders: [(0, leader.to_owned())].into(), ..Disturbances::default() };
        let judged = judged_at(&nodes, &returning(traffic(4000..4001)), &Params::default(), &disturbances);
        let is_violated = matches!(judged.verdict, Verdict::Violated(_));
        assert!(is_violated || judged.unchecked[0].contains("may have been stale"));
        is_violated
    };
    assert!(!is_violated(["n1", "n1", "n2", "n1"], "n1") && !is_violated(["n1", "n2", "n1", "n1"], "n1"));
    assert!(is_violated(["n1", "n1", "n2", "n2"], "n1") && is_violated(["n1", "n1", "n2", "n1"], "n2"));
}
