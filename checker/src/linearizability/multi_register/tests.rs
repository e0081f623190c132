//! Contradictions that no single register shows, and histories of which many outcomes are unknown.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;
use crate::generate::{Settings, Values, generate};
use crate::history::{Event, EventBody, History, Key, Op, Outcome, ProcessId, Reply, Value};
use crate::linearizability::tests::{Owned, unlimited, view};
use crate::linearizability::{FailedCas, OPEN, check_specification};
use crate::verdict::Verdict;

fn step(word: &str, register: &str, value: Value) -> Value {
    Value::List(vec![Value::Text(word.into()), Value::Text(register.into()), value])
}

fn txn(steps: Vec<Value>) -> Op {
    Op::Other { key: Key::new("0"), function: "txn".into(), argument: Value::List(steps) }
}

/// Both registers are written, or seen, at once.
fn both(word: &str, x: i64, y: i64) -> Value {
    Value::List(vec![step(word, "x", Value::Int(x)), step(word, "y", Value::Int(y))])
}

fn write(value: i64, call: u32, ret: u32) -> Owned {
    let Value::List(steps) = both("w", value, value) else { panic!() };
    Owned { op: txn(steps), reply: (ret != OPEN).then_some(Reply::Done), call, ret }
}

fn read(x: i64, y: i64, call: u32, ret: u32) -> Owned {
    let asked = vec![step("r", "x", Value::Nil), step("r", "y", Value::Nil)];
    Owned { op: txn(asked), reply: Some(Reply::Value(both("r", x, y))), call, ret }
}

#[test]
fn halves_of_two_writes_are_a_circle() {
    let torn = [write(1, 1, 10), write(2, 1, 10), read(2, 1, 11, 12)];
    let calls = view(&torn);
    assert_eq!(
        projections::judge(&calls, &unlimited()),
        KeyResult::NotCovered,
        "each register alone can be explained"
    );
    match judge(&calls, &unlimited()) {
        KeyResult::Violated(found) => {
            assert!(found.why.to_string().ends_with(", and after it"), "{}", found.why)
        }
        other => panic!("{other:?}"),
    }
    let whole = [write(1, 1, 10), write(2, 1, 10), read(2, 2, 11, 12), read(2, 2, 11, 12)];
    assert_eq!(judge(&view(&whole), &unlimited()), KeyResult::NotCovered);
}

/// A write of unknown outcome happened if somebody saw it, and then it has an end like any other.
#[test]
fn what_was_seen_of_an_unknown_write_ends_it() {
    let owned = [write(1, 1, OPEN), read(1, 1, 5, 6), write(2, 7, OPEN)];
    let calls = view(&owned);
    let facts = Facts::of(&calls, Some(Specification::MultiRegister)).expect("registers");
    let ends: Vec<u32> =
        facts.tightened(&calls).expect("an order").calls.iter().map(|call| call.ret).collect();
    assert_eq!(ends, [6, 6, OPEN]);
}

const SETTINGS: Settings = Settings {
    model: Specification::MultiRegister,
    operations: 2_000,
    clients: 25,
    unknown: 0.05,
    keys: 1,
    values: Values::Unique,
    violation: None,
    seed: 1,
};

fn events(settings: &Settings) -> Vec<Event> {
    let mut events = Vec::new();
    generate(settings, &mut |event| events.push(event.clone())).expect("possible settings");
    events
}

/// Judges with a fixed number of budget checks, which does not depend on the machine.
fn judged(events: Vec<Event>) -> Verdict {
    let looks = AtomicUsize::new(0);
    let expired = || looks.fetch_add(1, Ordering::Relaxed) > 2_000;
    let budget = Budget { expired: &expired, memory_bytes: 1 << 28 };
    check_specification(&History { events }, Specification::MultiRegister, FailedCas::Observe, &budget)
}

#[test]
fn many_unknown_outcomes_are_no_obstacle() {
    for seed in 0..5 {
        let verdict = judged(events(&Settings { seed, ..SETTINGS }));
        assert!(matches!(verdict, Verdict::Holds(_)), "seed {seed}: {verdict:?}");
    }
}

#[test]
fn a_torn_read_is_found_among_thousands_of_transactions() {
    let mut events = events(&SETTINGS);
    // Two writes at once, then a read of one half of each.
    let torn = [write(-1, 0, 0), write(-2, 0, 0), read(-1, -2, 0, 0)];
    let middle = events.len() / 2;
    let time = events[middle - 1].time;
    let event =
        |process: u64, body| Event { time, process: ProcessId(1_000_000 + process), node: None, body };
    let [a, b, c] = [0, 1, 2].map(|at| event(at, EventBody::Invoke(torn[at as usize].op.clone())));
    let ended = |at: u64| {
        let reply = torn[at as usize].reply.clone().expect("it answered");
        event(at, EventBody::Complete(Outcome::Ok(reply)))
    };
    events.splice(middle..middle, [a, b, ended(0), ended(1), c, ended(2)]);
    match judged(events) {
        Verdict::Violated(found) => {
            assert_eq!(found.evidence.len(), 3, "{found:?}");
            assert!(found.summary.ends_with(", and after it"), "{}", found.summary);
        }
        other => panic!("{other:?}"),
    }
}
