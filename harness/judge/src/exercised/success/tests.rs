//! Histories of stores that refuse too much, and of correct stores that refuse as often.

use checker::history::padding::Padded;
use checker::history::{Key, Op, Recorder, Recording, Reply, Value};

use super::*;

/// Each letter is a call: a read, a write, a cas, a large write, or a read by the client of a follower. A capital one succeeds, and `?`
/// is a cas with an unknown outcome. Brackets enclose a fault.
pub(in crate::exercised) fn history(letters: &str) -> (Recording, Vec<Range<Nanos>>) {
    let (mut recorder, mut faults) = (Recorder::default(), Vec::<Range<Nanos>>::new());
    for (at, letter) in (0..).zip(letters.chars()) {
        let key = Key::new("k");
        let (client, op) = match letter.to_ascii_lowercase() {
            'r' => (0, Op::Read { key }),
            'f' => (1, Op::Read { key }),
            'w' => (0, Op::Write { key, value: Value::Int(1) }),
            'l' => (0, Op::Write { key, value: Padded { number: at, bytes: 9000 }.value() }),
            'c' | '?' => (2 + at, Op::Cas { key, expected: Value::Int(1), new: Value::Int(1) }),
            '[' => {
                faults.push(at..Nanos::MAX);
                continue;
            }
            _ => {
                faults.last_mut().unwrap().end = at;
                continue;
            }
        };
        let outcome = match letter {
            'R' => Outcome::Ok(Reply::Value(Value::Int(1))),
            'W' | 'L' | 'C' => Outcome::Ok(Reply::Done),
            '?' => Outcome::Unknown("503".to_owned()),
            _ => Outcome::Failed("429".to_owned()),
        };
        recorder.invoke(at, ProcessId(client), None, op).unwrap();
        recorder.complete(at, ProcessId(client), None, outcome).unwrap();
    }
    (recorder.finish(), faults)
}

/// A star repeats the word before it 30 times.
fn success(words: &str) -> CallSuccess {
    let expand = |word: &str| word.strip_suffix('*').map_or(word.to_owned(), |word| word.repeat(30));
    let (history, faults) = history(&words.split(' ').map(expand).collect::<String>());
    CallSuccess::from_calls(history.operations(), usize::MAX, faults)
}

#[test]
fn failures_count_only_if_nothing_explains_them() {
    for (why, words, failing) in [
        ("most reads fail", "W rrrrrrrR*", Some("read")),
        ("most writes fail", "RWwwwwwww*", Some("write")),
        ("reads fail with and without a fault", "W rrrr [ r* ] W rrrr", Some("read")),
        ("reads fail ever since a fault", "W RRR [ ] Wr*", Some("read")),
        ("every cas is refused", "W c*", Some("cas")),
        ("most cas calls end in an error", "W C ?*", Some("cas")),
        ("every second read fails", "W rR*", None),
        ("few calls", "W rrrrrrrrrr R", None),
        ("few calls, of which none reads anything", "W rrr", Some("read")),
        ("the first election is slow", "rw* WR", None),
        ("a long fault", "WR [ rw* ] WR", None),
        ("a fault that lets writes through", "WR [ Wr* ] WR", None),
        ("a fault that is never undone", "WR [ Wr*", None),
        ("a slow recovery", "WR [ ] rw* WR", None),
        ("reads begin later than writes", "W rrrrrrrrrr [ R* ]", None),
        ("followers refuse", "W ffffffffR*", None),
        ("most cas calls meet a conflict", "W C c*", None),
        ("a few conflicts before a long fault", "W cccccccccc [ c* ]", None),
        ("large values are refused", "W l*", None),
    ] {
        assert_eq!(success(words).failing().map(|calls| calls.function), failing, "{why}");
    }
}

#[test]
fn short_runs_add_up() {
    let mut sum = success("W rrrrrrrrrR");
    sum.add(sum.clone());
    assert_eq!(
        sum.failing().unwrap().text(Language::En),
        "18 of 20 `read` calls (90 %) failed, and no fault explains that; the last error was: 429"
    );
}

#[test]
fn the_last_error_is_not_a_conflict_that_was_left_out() {
    let text = success("W C ?* c").failing().unwrap().text(Language::En);
    assert!(text.ends_with("the last error was: 503"), "{text}");
}

/// Each of `calls` is an argument with its answer. The first always succeeds, and the second at most as a final read.
fn with_wrong_shapes(function: &str, calls: [(Value, Value); 2], has_final_answer: bool) -> CallSuccess {
    let [(empty_call, empty_answer), (reading_call, data)] = calls;
    let call = |argument: &Value| Op::Other {
        key: Key::new("k"),
        function: function.into(),
        argument: argument.clone(),
    };
    let mut calls = vec![(Op::Write { key: Key::new("k"), value: Value::Int(1) }, Outcome::Ok(Reply::Done))];
    for _ in 0..20 {
        calls.push((call(&empty_call), Outcome::Ok(Reply::Value(empty_answer.clone()))));
        calls.push((call(&reading_call), Outcome::Unknown("a wrong shape".to_owned())));
    }
    let final_reads_from = 2 * calls.len();
    calls.extend(has_final_answer.then(|| (call(&reading_call), Outcome::Ok(Reply::Value(data)))));
    let mut recorder = Recorder::default();
    for (at, (op, outcome)) in (0..).zip(calls) {
        recorder.invoke(at, ProcessId(at), None, op).unwrap();
        recorder.complete(at, ProcessId(at), None, outcome).unwrap();
    }
    CallSuccess::from_calls(recorder.finish().operations(), final_reads_from, Vec::new())
}

#[test]
fn successes_that_read_nothing_do_not_make_up_for_answers_of_a_wrong_shape() {
    let list = |items: &[Value]| Value::List(items.to_vec());
    let txn = |verb: &str, value| list(&[list(&[Value::Text(verb.into()), Value::Int(1), value])]);
    let (append, read) = (txn("append", Value::Int(7)), txn("r", Value::Nil));
    let reading = (read.clone(), txn("r", list(&[Value::Int(7)])));
    let polls = [(Value::Int(9), list(&[])), (Value::Int(0), list(&[list(&[Value::Int(0), Value::Int(7)])]))];
    for (function, calls) in [
        ("txn", [(append.clone(), append), reading.clone()]),
        ("txn", [(read.clone(), read), reading]),
        ("poll", polls.clone()),
        ("watch", polls),
        ("dequeue", [(Value::Nil, Value::Nil), (Value::Nil, Value::Int(7))]),
    ] {
        let text = with_wrong_shapes(function, calls.clone(), false).failing().unwrap().text(Language::En);
        assert!(text.starts_with(&format!("no `{function}` call has read any data")), "{text}");
        assert!(text.ends_with("a wrong shape"), "{text}");
        assert_eq!(with_wrong_shapes(function, calls, true).failing(), None, "{function}");
    }
}
