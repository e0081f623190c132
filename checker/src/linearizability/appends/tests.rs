//! Tests with put, append and get on one key, as in the stores of courses.

use super::*;
use crate::generate::{BARS, BenchCase};
use crate::history::{Key, Op, Reply, Value};
use crate::linearizability::kinds::JudgedAgainst;
use crate::linearizability::tests::{Owned, unlimited, view};
use crate::linearizability::{FailedCas, OPEN, check_specification, explained};
use crate::verdict::Verdict;

fn key() -> Key {
    Key::new("x")
}

fn text(text: &str) -> Value {
    Value::Text(text.into())
}

fn call(op: Op, reply: Reply, call: u32, ret: u32) -> Owned {
    Owned { op, reply: (ret != OPEN).then_some(reply), call, ret }
}

fn put(value: &str, from: u32, to: u32) -> Owned {
    call(Op::Write { key: key(), value: text(value) }, Reply::Done, from, to)
}

fn append(value: &str, from: u32, to: u32) -> Owned {
    call(Op::Append { key: key(), value: text(value) }, Reply::Done, from, to)
}

fn get(seen: Value, from: u32, to: u32) -> Owned {
    call(Op::Read { key: key() }, Reply::Value(seen), from, to)
}

fn judged(owned: &[Owned]) -> KeyResult {
    let calls = view(owned);
    let decision = crate::linearizability::decide(&calls, JudgedAgainst::Store, &unlimited());
    let ruling = explained(&calls, decision, JudgedAgainst::Store, &unlimited());
    assert_eq!(
        matches!(ruling, KeyResult::Holds(_)),
        crate::linearizability::brute::linearizable(&calls, &List)
    );
    ruling
}

fn why(owned: &[Owned]) -> String {
    match judged(owned) {
        KeyResult::Violated(found) => found.why.to_string(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn an_append_goes_on_from_what_was_put() {
    let start = [put("a.", 1, 2), append("b.", 3, 4)];
    let held =
        |seen: Value| matches!(judged(&[&start[..], &[get(seen, 5, 6)]].concat()), KeyResult::Holds(_));
    assert!(held(text("a.b.")));
    assert!(held(Value::List(vec![text("a."), text("b.")])), "a store of lists shows both");
    assert!(!held(text("b.")) && !held(text("a.")) && !held(text("b.a.")) && !held(Value::Nil));
}

#[test]
fn an_append_after_a_delete_stands_alone() {
    let delete = call(Op::Delete { key: key() }, Reply::Done, 3, 4);
    let start = [put("a.", 1, 2), delete, append("b.", 5, 6)];
    assert!(matches!(judged(&[&start[..], &[get(text("b."), 7, 8)]].concat()), KeyResult::Holds(_)));
    assert!(matches!(judged(&[&start[..], &[get(text("a.b."), 7, 8)]].concat()), KeyResult::Violated(_)));
}

#[test]
fn a_violation_is_explained_in_the_words_of_the_key() {
    let stale = [put("a.", 1, 2), append("b.", 3, 4), put("c.", 5, 6), get(text("a.b."), 7, 8)];
    let why = why(&stale);
    assert!(why.contains("read x -> \"a.b.\"") && !why.contains("cas"), "{why}");
}

#[test]
fn a_piece_from_nowhere_and_two_pasts_are_named() {
    let nowhere = [put("a.", 1, 2), get(text("a.z."), 3, 4)];
    assert_eq!(why(&nowhere), "read x -> \"a.z.\" saw \"a.z.\", but no operation wrote \"a.z.\"");
    let pasts = [
        put("a.", 1, 2),
        put("b.", 1, 3),
        append("c.", 1, 4),
        get(text("a.c."), 5, 6),
        get(text("b.c."), 7, 8),
    ];
    assert!(why(&pasts).ends_with("disagree on the elements before \"c.\""), "{}", why(&pasts));
}

/// `1.` is the end of `11.`, and still there is one way only to take a text apart.
#[test]
fn numbered_pieces_need_no_search() {
    let mut owned: Vec<Owned> = (0..30).map(|n| append(&format!("{n}."), 1, OPEN)).collect();
    let mut seen = String::new();
    let mut now = 2;
    for n in (0..30).rev() {
        seen += &format!("{n}.");
        owned.push(get(text(&seen), now, now + 1));
        now += 2;
    }
    assert!(matches!(judge(&view(&owned), &unlimited()), KeyResult::Holds(_)));
    owned.push(get(text("29."), now, now + 1));
    assert!(matches!(judge(&view(&owned), &unlimited()), KeyResult::Violated(_)));
}

/// If a piece is appended twice, or a value can be split in two ways, the checker searches for an order.
#[test]
fn ambiguous_pieces_are_searched() {
    let twice = [append("a", 1, 2), append("a", 1, 3), put("aa", 4, 5), append("a", 4, 5)];
    let held =
        |seen: &str| matches!(judged(&[&twice[..], &[get(text(seen), 6, 7)]].concat()), KeyResult::Holds(_));
    assert!(held("aaa") && held("aa") && !held("aaaa") && !held("a"));
}

/// The limit counts checks of the budget, so it does not depend on the machine.
#[test]
fn ten_thousand_puts_and_appends_are_decided_soon() {
    let Some(bar) = BARS.iter().find(|bar: &&BenchCase| bar.name.starts_with("put, append")) else {
        panic!()
    };
    let looks = std::sync::atomic::AtomicUsize::new(0);
    let expired = || looks.fetch_add(1, std::sync::atomic::Ordering::Relaxed) > 200;
    let budget = Budget { expired: &expired, memory_bytes: 1 << 28 };
    let verdict = check_specification(&bar.history(), bar.specification(), FailedCas::Observe, &budget);
    assert!(matches!(verdict, Verdict::Holds(_)), "{verdict:?}");
}
