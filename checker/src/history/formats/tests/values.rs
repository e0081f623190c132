//! Values as tools write them: which are equal, and that all of EDN is read.

use super::super::*;
use super::edn_history as history;
use crate::history::{EventBody, Op, Reply, Value};

/// Parses a history of one write and one read. Returns the written value and the value that was read.
fn written_and_read(format: Format, written: &str, read: &str) -> (Value, Value) {
    let text = match format {
        Format::JepsenJson => format!(
            "{{\"type\":\"invoke\",\"f\":\"write\",\"value\":{written},\"process\":0}}\n\
             {{\"type\":\"ok\",\"f\":\"write\",\"value\":{written},\"process\":0}}\n\
             {{\"type\":\"invoke\",\"f\":\"read\",\"value\":null,\"process\":0}}\n\
             {{\"type\":\"ok\",\"f\":\"read\",\"value\":{read},\"process\":0}}\n"
        ),
        Format::JepsenText => format!(
            "0\t:invoke\t:write\t{written}\n0\t:ok\t:write\t{written}\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\t{read}\n"
        ),
        Format::Raftcheck => format!(
            "{{\"format\":\"raftcheck-history\",\"version\":1}}\n{{\"p\":0,\"type\":\"invoke\",\"f\":\"put\",\"value\":{written}}}\n\
             {{\"p\":0,\"type\":\"ok\"}}\n{{\"p\":0,\"type\":\"invoke\",\"f\":\"get\"}}\n\
             {{\"p\":0,\"type\":\"ok\",\"value\":{read}}}\n"
        ),
        _ => history(&[(":write", written, written), (":read", "nil", read)]),
    };
    let reading = Reading { keys: Keys::One, ..Reading::default() };
    let recorded = read_text(format, &text, &reading);
    let Op::Write { value, .. } = recorded.recording.operation(0).op else { panic!("{text}") };
    let Some(Reply::Value(seen)) = recorded.recording.operation(1).reply() else { panic!("{text}") };
    (value.clone(), seen.clone())
}

fn read_text(format: Format, text: &str, reading: &Reading) -> Recorded {
    read(format, text.as_bytes(), reading).unwrap_or_else(|error| panic!("{text}: {error}"))
}

#[test]
fn each_kind_of_scalar_is_a_value_of_its_own() {
    let edn = [
        "nil",
        "\"nil\"",
        "true",
        ":true",
        "\"true\"",
        "1",
        "\"1\"",
        "1.0",
        "\\1",
        "1/2",
        "1.0M",
        "x",
        ":x",
        "\"x\"",
        "[1]",
        "#{1}",
        "{1 nil}",
        "#inst \"2024\"",
        "\"2024\"",
        "##NaN",
        "12345678901234567890",
    ];
    let json = [
        "null",
        "\"null\"",
        "true",
        "\"true\"",
        "1",
        "\"1\"",
        "1.5",
        "\"1.5\"",
        "[1]",
        "{\"1\":null}",
        "18446744073709551615",
    ];
    let own: Vec<&str> =
        json.into_iter().filter(|value| *value != "1.5" && !value.starts_with("18")).collect();
    for (format, values) in [
        (Format::JepsenEdn, &edn[..]),
        (Format::JepsenText, &edn),
        (Format::JepsenJson, &json),
        (Format::Raftcheck, &own),
    ] {
        for (at, one) in values.iter().enumerate() {
            for (with, other) in values.iter().enumerate() {
                let (written, seen) = written_and_read(format, one, other);
                assert_eq!(written == seen, at == with, "{format:?}: {one} and {other}");
            }
        }
    }
}

#[test]
fn what_is_equal_in_clojure_or_json_is_one_value() {
    for (one, other) in [
        ("#{1 2 3}", "#{3 2 1}"),
        ("{:a #{1 2}, :b 2}", "{:b 2, :a #{2 1}}"),
        ("[{1 2, 3 4}]", "[{3 4 1 2}]"),
        ("1N", "1"),
        ("1.50", "1.5"),
        ("\\a", "\\u0061"),
        ("#:db{:id 1}", "{:db/id 1}"),
        ("^{:line 3} [1]", "[1]"),
        ("(1 2)", "[1 2]"),
        ("[1 #_2 3]", "[1, 3]"),
    ] {
        let (written, seen) = written_and_read(Format::JepsenEdn, one, other);
        assert_eq!(written, seen, "{one} and {other}");
    }
    let (written, seen) =
        written_and_read(Format::JepsenJson, "{\"a\":1,\"b\":[1.0]}", "{\"b\":[1],\"a\":1}");
    assert_eq!(written, seen);
}

/// The forms that Clojure prints are accepted, both in ignored fields and in values.
#[test]
fn all_that_clojure_prints_is_read() {
    for value in [
        "\\(",
        "\\newline",
        "\\\\",
        "\\;",
        "\\\"",
        "#\"a b\"",
        "#\"a\\\"} b\\\\\"",
        "#'clojure.core/inc",
        "#<Atom@1f: 5 >>",
        "#object[java.lang.Object 0x1f \"java.lang.Object@1f\"]",
        "#uuid \"f81d4fae\"",
        "-1.5E-7",
        "3.14M",
        "22/7",
        "foo/bar$baz",
        "#user.Record{:a 1}",
        "#:user{:a 1 :_/b 2 :c/d 3}",
        "##Inf",
        "#^:old [1]",
        "\"a\\nb\"",
        "#_ {:a 1} 5",
    ] {
        let text = history(&[(":write", value, value), (":read", "nil", value)])
            .replace("}\n", &format!(", :error {value}}}\n"));
        let recorded =
            read_text(Format::JepsenEdn, &text, &Reading { keys: Keys::One, ..Reading::default() });
        let events = recorded.history().events;
        assert_eq!(events.len(), 4, "{value}");
        let EventBody::Invoke(Op::Write { value: written, .. }) = &events[0].body else { panic!("{value}") };
        assert_eq!(
            super::value(&written.edn()).as_ref(),
            Ok(written),
            "{value} is printed as {}",
            written.edn()
        );
    }
    for wrong in ["\\nonsense", "#\"", "#", "#:a 1", "{:a}", "^"] {
        let text = history(&[(":write", wrong, "1")]);
        assert!(read(Format::JepsenEdn, text.as_bytes(), &Reading::default()).is_err(), "{wrong}");
    }
}

#[test]
fn keys_that_differ_are_different_keys() {
    let reading = Reading { keys: Keys::Independent, ..Reading::default() };
    let text = history(&[
        (":write", "[1 5]", "[1 5]"),
        (":write", "[\"1\" 6]", "[\"1\" 6]"),
        (":read", "[:a nil]", "[:a nil]"),
    ]);
    let keys = read_text(Format::JepsenEdn, &text, &reading).recording.keys();
    assert_eq!(keys.iter().map(|key| &*key.0).collect::<Vec<_>>(), ["\"1\"", "1", ":a"]);
    // As long as it is clear which is which, a name is enough.
    let text = history(&[(":write", "[\"k 1\" 5]", "[\"k 1\" 5]"), (":read", "[:a nil]", "[:a nil]")]);
    let keys = read_text(Format::JepsenEdn, &text, &reading).recording.keys();
    assert_eq!(keys.iter().map(|key| &*key.0).collect::<Vec<_>>(), ["a", "k 1"]);
    let own = |key: &str| {
        format!(
            "{{\"format\":\"raftcheck-history\",\"version\":1}}\n{{\"p\":0,\"type\":\"invoke\",\"f\":\"get\",\"key\":1}}\n{{\"p\":1,\"type\":\"invoke\",\"f\":\"get\",\"key\":{key}}}\n"
        )
    };
    assert_eq!(read_text(Format::Raftcheck, &own("1"), &Reading::default()).recording.keys().len(), 1);
    let error = read(Format::Raftcheck, own("\"1\"").as_bytes(), &Reading::default()).unwrap_err();
    assert!(error.line == 3 && error.problem.contains("write all keys as texts"), "{error}");
}
