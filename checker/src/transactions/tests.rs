//! Named anomalies one by one, and the notations.

mod orders;
mod registers;
mod sentences;
mod shortest;

use super::*;
use crate::verdict::render;

fn judge(transactions: &Transactions, level: impl Into<Isolation>) -> Verdict {
    check_at(
        transactions,
        Objects::Lists,
        level.into(),
        &Budget { expired: &|| false, memory_bytes: usize::MAX },
    )
}

/// A history from the steps of committed transactions that ran one after the other in processes of their own.
fn serial(transactions: &[&str]) -> Transactions {
    let mut text = String::new();
    for (process, steps) in transactions.iter().enumerate() {
        for kind in ["invoke", "ok"] {
            text += &format!("{{:process {process} :type :{kind} :f :txn :value [{steps}]}}\n");
        }
    }
    read(text.as_bytes()).unwrap().transactions
}

/// A history of these transactions, all of them open at the same time.
fn concurrent(transactions: &[&str]) -> Transactions {
    let mut text = String::new();
    for kind in ["invoke", "ok"] {
        for (process, steps) in transactions.iter().enumerate() {
            text += &format!("{{:process {process} :type :{kind} :f :txn :value [{steps}]}}\n");
        }
    }
    read(text.as_bytes()).unwrap().transactions
}

/// The weakest level at which it is violated, and the name of the anomaly there.
fn verdict(transactions: &Transactions) -> String {
    for &(level, name) in Consistency::ALL {
        match judge(transactions, level) {
            Verdict::Violated(counterexample) => {
                let anomaly = counterexample.summary.split(':').next().unwrap_or_default();
                return format!("{name} {anomaly}");
            }
            Verdict::Holds(_) => {}
            Verdict::Inconclusive(cause) => panic!("{cause:?}"),
        }
    }
    "holds".to_owned()
}

#[test]
fn each_anomaly_has_its_name_and_its_level() {
    let cases: &[(&str, &[&str])] = &[
        ("holds", &["[:append x 1]", "[:append x 2]", "[:r x [1 2]]"]),
        (
            "read-uncommitted G0",
            &["[:append x 1] [:append y 1]", "[:append x 2] [:append y 2]", "[:r x [1 2]] [:r y [2 1]]"],
        ),
        ("read-committed future-read", &["[:r x [1]] [:append x 1]"]),
        ("read-committed future-read", &["[:r x [1]] [:append x 1]", "[:r x [1]]"]),
        // Among older ones, of several later ones, and after the first own append.
        ("read-committed future-read", &["[:append x 1]", "[:r x [1 2]] [:append x 2]", "[:r x [1 2]]"]),
        ("read-committed future-read", &["[:r x [1]] [:append x 1] [:append x 2]", "[:r x [1 2]]"]),
        ("read-committed future-read", &["[:append x 1] [:r x [1 2]] [:append x 2]"]),
        ("read-committed future-read", &["[:r x [1]] [:r x []] [:append x 1]"]),
        ("read-committed G1b", &["[:append x 1] [:append x 2]", "[:r x [1]]", "[:r x [1 2]]"]),
        ("read-committed G1c", &["[:append x 1] [:r y [1]]", "[:append y 1] [:r x [1]]"]),
        ("snapshot-isolation internal", &["[:append x 1] [:r x []]", "[:r x [1]]"]),
        (
            "snapshot-isolation lost-update",
            &["[:r x []] [:append x 1]", "[:r x []] [:append x 2]", "[:r x [1 2]]"],
        ),
        (
            "snapshot-isolation G-single",
            &["[:r x []] [:r y [1]]", "[:append x 1] [:append y 1]", "[:r x [1]]"],
        ),
        ("serializable G2", &["[:r x []] [:append y 1]", "[:r y []] [:append x 1]"]),
        ("read-uncommitted garbage-read", &["[:r x [7]]"]),
        ("read-uncommitted duplicate-elements", &["[:append x 1]", "[:r x [1 1]]"]),
        (
            "read-committed incompatible-order",
            &["[:append x 1]", "[:append x 2]", "[:r x [1 2]]", "[:r x [2]]"],
        ),
    ];
    for (expected, steps) in cases {
        assert_eq!(&verdict(&concurrent(steps)), expected, "{steps:?}");
    }
}

#[test]
fn the_order_of_time_counts_only_where_it_is_asked_for() {
    assert_eq!(verdict(&serial(&["[:append x 1]", "[:r x []]"])), "strict-serializable G-single-realtime");
    let one_process = "{:process 1 :type :invoke :f :txn :value [[:append x 1]]}
        {:process 1 :type :ok :f :txn :value [[:append x 1]]}
        {:process 1 :type :invoke :f :txn :value [[:r x nil]]}
        {:process 1 :type :ok :f :txn :value [[:r x nil]]}";
    let recorded = read(one_process.as_bytes()).unwrap();
    assert_eq!(verdict(&recorded.transactions), "strong-session-serializable G-single-process");
    assert_eq!(recorded.clock, crate::history::formats::Clock::Lines);
}

#[test]
fn an_aborted_append_must_not_be_seen_and_an_unknown_one_may() {
    let history = |fate: &str| {
        let text = format!(
            "{{:process 0 :type :invoke :f :txn :value [[:append x 1]]}}
             {{:process 0 :type :{fate} :f :txn :value [[:append x 1]]}}
             {{:process 1 :type :invoke :f :txn :value [[:r x nil]]}}
             {{:process 1 :type :ok :f :txn :value [[:r x [1]]]}}"
        );
        verdict(&read(text.as_bytes()).unwrap().transactions)
    };
    assert_eq!(history("fail"), "read-committed G1a");
    assert_eq!(history("info"), "holds");
    assert_eq!(history("ok"), "holds");
}

/// A transaction of unknown outcome may take effect after what its process does next.
#[test]
fn a_process_that_goes_on_does_not_wait_for_what_it_gave_up() {
    let history = |end: &str, seen: &str| {
        let text = format!(
            "{{:process 0 :type :invoke :f :txn :value [[:r x nil]]}}
             {{:process 0 :type :ok :f :txn :value [[:r x {seen}]]}}
             {{:process 0 :type :invoke :f :txn :value [[:append x 1]]}}
             {{:process 0 :type :{end} :f :txn :value [[:append x 1]]}}
             {{:process 0 :type :invoke :f :txn :value [[:r x nil]]}}
             {{:process 0 :type :ok :f :txn :value [[:r x []]]}}
             {{:process 1 :type :invoke :f :txn :value [[:r x nil]]}}
             {{:process 1 :type :ok :f :txn :value [[:r x [1]]]}}"
        );
        verdict(&read(text.as_bytes()).unwrap().transactions)
    };
    assert_eq!(history("info", "[]"), "holds");
    assert_eq!(history("ok", "[]"), "strong-session-serializable G-single-process");
    // It takes no effect before it was invoked.
    assert_eq!(history("info", "[1]"), "strong-session-serializable G1c-process");
}

#[test]
fn a_cycle_is_explained_dependency_by_dependency() {
    let skew = concurrent(&["[:r x []] [:append y 1]", "[:r y []] [:append x 1]"]);
    let message = render("strict-serializable", &judge(&skew, Consistency::Serializable));
    insta::assert_snapshot!(message, @r"
    strict-serializable: VIOLATED
      G2: T1 read x before T2 appended 1 to it. T2 read y before T1 appended 1 to it. So neither can be the first
      0.000001 .. 0.000003 ms  T1 process 0  read x -> [], append y 1
      0.000002 .. 0.000004 ms  T2 process 1  read y -> [], append x 1
    ");
}

#[test]
fn the_notations_of_elle_cli_say_the_same() {
    let edn = "[{:index 0 :process 1 :time 5 :type :invoke :f :txn :value [[:append 253 1] [:r 255 nil]]}
                {:index 1 :process :nemesis :time 6 :type :info :f :start :value nil}
                {:index 2 :process 1 :time 9 :type :ok :f :txn :value [[:append 253 1] [:r 255 [3]]]}]";
    let lines = r#"{"index":0,"process":1,"time":5,"type":"invoke","value":[["append",253,1],["r",255,null]]}
                   {"index":2,"process":1,"time":9,"type":"ok","value":[["append",253,1],["r",255,[3]]]}"#;
    let array = format!("[{}]", lines.replace("}\n", "},\n"));
    let first = read(edn.as_bytes()).unwrap();
    assert_eq!(first.transactions.list[0].times, (5, Some(9)));
    for text in [lines, &array] {
        let other = read(text.as_bytes()).unwrap();
        let steps = |recorded: &RecordedTransactions| recorded.transactions.list[0].steps.clone();
        assert_eq!(steps(&other), steps(&first), "{text}");
        assert!(looks_like(text.as_bytes()));
    }
    assert!(looks_like(edn.as_bytes()));
    assert!(!looks_like(b"{:process 0 :type :invoke :f :write :value 3}"));
    assert!(!looks_like(b"{:process 0 :type :invoke :f :append :value [1 2]}"));
}

/// If the reads alone do not show the kind of history, the later entries decide.
#[test]
fn lists_and_registers_are_told_apart_by_their_writes_or_by_what_was_read() {
    let reads = "{:process 0 :type :invoke :f :txn :value [[:r x nil] [:r y nil]]}\n";
    let call = |value: &str| format!("{{:process 1 :type :invoke :f :txn :value [{value}]}}");
    let answer = |value: &str| format!("{{:process 0 :type :ok :f :txn :value [{value}]}}");
    for (rest, lists) in [
        (String::new(), true),
        (call("[:r x nil] [:append x 1]"), true),
        (call("[:r x nil] [:w x 1]"), false),
        (answer("[:r x nil] [:r y [1]]"), true),
        (answer("[:r x nil] [:r y 1]"), false),
        (answer("[:r x nil] [:r y nil]"), true),
    ] {
        assert_eq!(looks_like(format!("{reads}{rest}").as_bytes()), lists, "{rest}");
    }
    assert!(!looks_like(b"{:process 0 :type :invoke :f :read :value [[:r x nil]]}"));
}

#[test]
fn lines_between_tabs_say_the_same_as_maps() {
    let text = "0\t:invoke\t:txn\t[[:append 1 1] [:r 2 nil]]\n:nemesis\t:info\t:start\tnil\n\
                0\t:ok\t:txn\t[[:append 1 1] [:r 2 [3]]]\n1\t:invoke\t:txn\t[[:r 1 nil]]\n\
                1\t:info\t:txn\t[[:r 1 nil]]\t:timeout\n";
    let maps = "{:process 0 :type :invoke :f :txn :value [[:append 1 1] [:r 2 nil]]}
                {:process :nemesis :type :info :f :start}
                {:process 0 :type :ok :f :txn :value [[:append 1 1] [:r 2 [3]]]}
                {:process 1 :type :invoke :f :txn :value [[:r 1 nil]]}
                {:process 1 :type :info :f :txn :value [[:r 1 nil]]}";
    assert!(looks_like(text.as_bytes()));
    assert_eq!(read(text.as_bytes()).unwrap(), read(maps.as_bytes()).unwrap());
    assert!(!looks_like(b"0\t:invoke\t:write\t4\n"));
    let log =
        text.lines().map(|line| format!("INFO [jepsen worker 0] jepsen.util: {line}\n")).collect::<String>();
    let log = format!("starting\n{log}");
    assert!(looks_like(log.as_bytes()));
    assert_eq!(read(log.as_bytes()).unwrap().transactions.list.len(), 2);
}

#[test]
fn what_is_no_history_is_refused_with_its_place() {
    let cases = [
        (
            "{:process 1 :type :invoke :f :txn :value []}\n{:process 0 :type :ok :f :txn :value []}",
            "2:1: a completion of a transaction that was never invoked",
        ),
        (
            "{:process 0 :type :ok :f :txn :value []}\n{:process 0 :type :invoke :f :txn :value []}",
            "2:1: the transactions before this one have no :invoke",
        ),
        ("{:process 0 :type :invoke :f :txn :value [[:w x 1]]}", "1:1: writes of registers"),
        (
            "{:process 0 :type :invoke :f :txn :value []}\n {:process 0 :type :ok :f :txn :value [[:r x []]]}",
            "2:2: this completes other",
        ),
        ("{:process 0 :type :invoke :f :txn :value [[:r x", "the text ends in the middle"),
        ("{\"process\":0,\"type\":\"invoke\",\n\"value\":[[\"r\",1", "1:1: the text ends"),
        ("nil", "1:1: an entry is a map"),
        ("0\t:invoke\t:txn\t[[:r x nil]]\n7\n", "2:1: this is no operation"),
        ("{:process 0 :type :invoke :f :txn :value [[:w x 1]]}", "--model multi-register"),
        (
            "{:process 0 :type :invoke :f :txn :value [[:r x nil]]}
             {:process 0 :type :ok :f :txn :value [[:r x 1]]}",
            "--model multi-register",
        ),
    ];
    for (text, expected) in cases {
        let error = read(text.as_bytes()).unwrap_err();
        let message = format!("{}:{}: {}", error.line, error.column, error.problem);
        assert!(message.contains(expected), "{text}: {message}");
    }
    let twice = concurrent(&["[:append x 1]", "[:append x 1]"]);
    assert!(matches!(
        judge(&twice, Consistency::Serializable),
        Verdict::Inconclusive(Cause::Evidence { .. })
    ));
}

#[test]
fn generated_histories_get_their_known_verdict() {
    use crate::generate::{self, Settings, Values, Violation};
    use crate::history::formats::Specification;
    let violations = [None, Some(Violation::Stale), Some(Violation::Lost), Some(Violation::Reordered)];
    for (seed, violation) in testkit::seeds(testkit::quick_or_full(12, 60))
        .flat_map(|seed| violations.map(|violation| (seed, violation)))
    {
        let settings = Settings {
            model: Specification::Append,
            operations: 20 + seed % 60 * 10,
            clients: 1 + seed as u32 % 12,
            unknown: seed as f64 % 5.0 / 20.0,
            keys: 1 + seed as u32 % 4,
            values: Values::Unique,
            violation,
            seed,
        };
        let mut text = String::new();
        let truth = generate::transactions(&settings, &mut |line| text += line).unwrap();
        let recorded = read(text.as_bytes()).unwrap();
        let verdict = judge(&recorded.transactions, Consistency::StrictSerializable);
        let violated = matches!(verdict, Verdict::Violated(_));
        assert_eq!(violated, truth.violation.is_some(), "{settings:?}: {verdict:?}");
        let weaker = judge(&recorded.transactions, Consistency::Serializable);
        assert!(
            matches!(weaker, Verdict::Holds(_)),
            "only the order of time is broken, {settings:?}: {weaker:?}"
        );
    }
}
