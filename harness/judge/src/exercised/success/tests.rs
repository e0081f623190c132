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
    CallSuccess::from_calls(history.operations(), faults)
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
        ("few calls", "W rrrrrrrrrr", None),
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
