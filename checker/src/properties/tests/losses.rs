//! Lost commits that later writes could hide, and stale reads that only look like them.

use super::*;

fn unit(verdict: &Verdict) -> String {
    let Verdict::Holds(coverage) = verdict else { panic!("{verdict:?}") };
    [std::slice::from_ref(&coverage.unit), &coverage.remarks].concat().join("; ")
}

const TWO_WRITES: &str = "1 invoke write r 1\n1 ok\n1 invoke write r 2\n1 ok";
const COVERED: &str = "1 invoke write r 9\n1 ok\nfinal\n2 invoke read r\n2 ok 9";

#[test]
fn a_final_value_that_nobody_wrote_to_the_key_is_a_loss() {
    let ending_in = |before: &str, value: &str| {
        on_history("lost-commits", &format!("{before}\nfinal\n2 invoke read r\n2 ok {value}"))
    };
    let written = "1 invoke write r \"abcdef\"\n1 ok";
    assert_violated(&ending_in(written, "\"abcd\""), "only the first 4 of the 6 bytes");
    assert_violated(&ending_in(written, "7"), "damaged value");
    assert_violated(
        &ending_in(&format!("{written}\n1 invoke write s 7\n1 ok"), "7"),
        "what was written to s",
    );
    for unproven in
        [format!("{written}\n1 invoke write r 7\n1 fail"), "1 invoke write r 1\n1 info".to_owned()]
    {
        assert!(matches!(ending_in(&unproven, "7"), Verdict::Inconclusive(_)), "{unproven}");
    }
}

#[test]
fn a_cas_from_the_older_value_proves_a_lost_write() {
    let lost = format!("{TWO_WRITES}\n2 invoke cas r 1 3\n2 ok\n{COVERED}");
    assert_violated(&on_history("lost-commits", &lost), "lost write: write r = 2 had replaced 1");
    let seen = format!("{TWO_WRITES}\n3 invoke cas r 1 3\n3 info\n2 invoke read r\n2 ok 3\n{COVERED}");
    assert_violated(&on_history("lost-commits", &seen), "lost write");
    for harmless in
        ["3 invoke cas r 1 3\n3 info", "2 invoke cas r 2 3\n2 mismatch 1", "2 invoke cas r 2 3\n2 ok"]
    {
        assert_holds(&on_history("lost-commits", &format!("{TWO_WRITES}\n{harmless}\n{COVERED}")));
    }
    let overlapping = "1 invoke write r 1\n1 ok\n2 invoke cas r 1 3\n1 invoke write r 2\n1 ok\n2 ok";
    assert_holds(&on_history("lost-commits", &format!("{overlapping}\n{COVERED}")));
    let again = format!("{TWO_WRITES}\n3 invoke write r 1\n3 info\n2 invoke cas r 1 3\n2 ok\n{COVERED}");
    assert_holds(&on_history("lost-commits", &again));
}

#[test]
fn holds_says_which_writes_it_could_not_judge() {
    let plain = on_history("lost-commits", &format!("{TWO_WRITES}\n{COVERED}"));
    assert_eq!(unit(&plain), "acknowledged updates; later writes replaced 2 of them, and can hide a loss");
    let missed = format!("{TWO_WRITES}\n2 invoke read r\n2 ok 1");
    assert!(
        unit(&on_history("lost-commits", &format!("{missed}\n{COVERED}"))).contains("1 of those may be lost")
    );
    let only_stale = format!("{missed}\n2 invoke read r\n2 ok 2\n{COVERED}");
    assert_eq!(unit(&on_history("lost-commits", &only_stale)), unit(&plain));
}

#[test]
fn holds_says_that_no_replica_has_all_elements() {
    let ending_in = |one: &str, other: &str| {
        let appends = "1 invoke append l 1\n1 ok\n1 invoke append l 2\n1 ok";
        on_history(
            "lost-commits",
            &format!("{appends}\nfinal\n2 invoke read l\n2 ok {one}\n3 invoke read l\n3 ok {other}"),
        )
    };
    assert!(unit(&ending_in("[1]", "[2]")).contains("the replicas of 1 key have diverged"));
    assert_eq!(unit(&ending_in("[1]", "[1,2]")), "acknowledged updates", "a replica that only lags");
    assert_violated(&ending_in("[1]", "[1]"), "is gone");
}

#[test]
fn keys_that_are_written_once_are_sampled() {
    let writes = "1 invoke write once-1 1\n1 ok\n1 invoke write once-2 2\n1 ok\nfinal";
    let on = |reads: &str| on_history("lost-commits", &format!("{writes}\n{reads}"));
    assert_eq!(
        unit(&on("2 invoke read once-1\n2 ok 1")),
        "acknowledged updates; 1 more were not read at the end"
    );
    assert_violated(&on("2 invoke read once-1\n2 ok nil"), "lost write");
    assert!(matches!(on(""), Verdict::Inconclusive(_)));
}

/// Judges committed transactions of one step [`in_turn`]. A call is `node function key value`, or `node r key values...`.
fn isolation(level: &str, calls: &str) -> Verdict {
    in_turn(&format!("isolation level {level}"), calls, &|call| {
        let words: Vec<&str> = call.split_whitespace().collect();
        let [node, function, key, ref values @ ..] = words[..] else { panic!("{call}") };
        let values: Vec<Value> = values.iter().map(|value| edn(value)).collect();
        let is_list = function == "r" && calls.contains("append");
        let told = if is_list { Value::List(values) } else { values.first().cloned().unwrap_or_default() };
        let txn = |value| {
            Value::List(vec![Value::List(vec![Value::Text(function.into()), Value::Text(key.into()), value])])
        };
        let argument = txn(if function == "r" { Value::Nil } else { told.clone() });
        (Some(node.to_owned()), op("txn", "t", argument), Outcome::Ok(Reply::Value(txn(told))))
    })
}

#[test]
fn no_level_allows_a_lost_commit() {
    for level in crate::transactions::Isolation::WORDS {
        for calls in [
            "n1 append x 1; n1 append y 2; final; n1 r x; n1 r y 2",
            "n1 append x 1; +n1 append x 2; +final; +n1 r x 2",
            "n1 append x 1; final; n1 r x",
            "n1 append x 1; n1 append y 2; n1 r y; n1 r y; n1 r y; n1 r y; n1 append y 3; final; n1 r x; n1 r y 2 3",
            "n1 w x 1; n1 w x 2; final; n1 r x 1",
            "n1 w x 1; final; n1 r x",
        ] {
            assert_violated(&isolation(level, calls), "lost commit");
        }
        assert_holds(&isolation(level, "n1 append x 1; n1 append x 2; final; n2 r x 1 2"));
        assert!(
            unit(&isolation(level, "n1 w x 1; n1 w x 2; final; n2 r x 2"))
                .ends_with("1 update overwritten, which can hide a loss")
        );
        assert!(unit(&isolation(level, "n1 append x 1")).ends_with("1 update not read at the end"));
    }
}

#[test]
fn a_stale_final_read_loses_no_commit() {
    for calls in [
        // The node is known to lag.
        "n1 append x 1; n1 r x; n1 append x 2; final; n1 r x 1",
        // Its reads have different ages.
        "n1 append x 1; n1 r x; n1 append x 2; n1 append y 3; final; n1 r x 1; n1 r y 3",
        // The commit is very young.
        "n1 append x 1; n1 append x 2; +final; +n1 r x 1",
        // Another node has not come so far.
        "n1 append x 1; n1 append x 2; final; n2 r x 1",
    ] {
        assert!(
            unit(&isolation("serializable", calls))
                .ends_with("1 update missing from final reads that may be stale")
        );
        assert_violated(&isolation("strict-serializable", calls), "");
    }
}

#[test]
fn nodes_that_commit_by_themselves_need_not_agree() {
    let apart = "n1 append x 1; n2 append y 2; final; n2 r x; n2 r y 2";
    assert_holds(&isolation("read-committed", apart));
    assert_violated(&isolation("snapshot-isolation", apart), "lost commit");
    assert_holds(&isolation("read-committed", "n2 w x 1; n1 w x 2; final; n1 r x 1"));
    // After a failover the old primary commits nothing any more.
    let later: String = (2..60).map(|value| format!("n2 w y {value}; ")).collect();
    assert_violated(
        &isolation("read-committed", &format!("n1 w x 1; {later} final; n2 r x; n2 r y 59")),
        "lost commit",
    );
}

fn anomalies(lines: &str) -> Anomalies {
    let (history, final_reads_from) = history(lines);
    let recording = Recording::new(history).unwrap();
    let run = Run::of_history(&recording, final_reads_from);
    count_anomalies(&run, &BUDGET).unwrap()
}

/// The checked updates, the lost updates, and the ages of the stale reads in milliseconds.
fn counts(lines: &str) -> (u64, u64, Vec<u64>) {
    let found = anomalies(lines);
    let ages = found.stale_reads.iter().map(|read| read.age_ns / 1_000_000).collect();
    (found.checked_updates, found.lost_updates, ages)
}

#[test]
fn losses_are_counted_over_all_keys_and_an_unknown_write_is_none() {
    let registers =
        "1 invoke write once-1 1\n1 ok\n1 invoke write once-2 2\n1 ok\n1 invoke write once-3 3\n1 ok
                     3 invoke write once-4 4\n3 info\n1 invoke write once-5 5\n1 ok\nfinal
                     2 invoke read once-1\n2 ok 1\n2 invoke read once-2\n2 ok nil
                     2 invoke read once-3\n2 ok nil\n2 invoke read once-4\n2 ok nil";
    assert_eq!(counts(registers), (3, 2, vec![]), "a lost write is no stale read");
    let list = "1 invoke append l 1\n1 ok\n1 invoke append l 2\n1 ok\n1 invoke append l 3\n1 ok
                3 invoke append l 4\n3 info\nfinal\n2 invoke read l\n2 ok [1]";
    assert_eq!(counts(list), (3, 2, vec![]));
    let kinds = |found: Anomalies| (found.discarded_updates, found.lost_elements);
    assert_eq!([kinds(anomalies(registers)), kinds(anomalies(list))], [(2, 0), (0, 2)]);
    let split = anomalies(&format!("{list}\n4 invoke read l\n4 ok [2,3]"));
    assert_eq!((split.lost_updates, split.diverged_keys, anomalies(list).diverged_keys), (0, 1, 0));
}

#[test]
fn an_update_is_discarded_only_if_every_node_ends_with_a_value_that_was_acknowledged_before_it() {
    let discarded = |before: &str, finals: &[u8]| {
        let reads: String = finals.iter().map(|value| format!("\n2 invoke read r\n2 ok {value}")).collect();
        anomalies(&format!("{before}\nfinal{reads}")).discarded_updates
    };
    assert_eq!(discarded(TWO_WRITES, &[1, 1]), 1);
    assert_eq!(discarded(TWO_WRITES, &[1, 2]), 0, "one node lags");
    assert_eq!(
        discarded("1 invoke write r 1\n3 invoke write r 2\n1 ok\n3 ok", &[1]),
        0,
        "the writes overlap"
    );
    let seen = "1 invoke write r 1\n1 ok\n3 invoke write r 2\n3 info\n2 invoke read r\n2 ok 2";
    assert_eq!(discarded(seen, &[1]), 0, "the later write was never acknowledged");
    let late = "3 invoke write r 1\n3 info\n1 invoke write r 2\n1 ok";
    assert_eq!(discarded(late, &[1]), 0, "a write of unknown outcome may land late");
}

#[test]
fn a_write_is_missed_if_no_read_sees_it_between_a_stale_read_and_the_next_write() {
    let missed = |reads: &str| anomalies(&format!("{TWO_WRITES}\n{reads}\n{COVERED}")).missed_updates;
    assert_eq!(missed("2 invoke read r\n2 ok 1"), 1);
    assert_eq!(missed("2 invoke read r\n2 ok 1\n2 invoke read r\n2 ok 2"), 0);
    assert_eq!(missed("2 invoke read r\n2 ok 2"), 0);
}

#[test]
fn each_stale_read_is_counted_with_its_age() {
    let twice = format!("{TWO_WRITES}\n2 invoke read r\n2 ok 1\n2 invoke read r\n2 ok 1\n{COVERED}");
    assert_eq!(counts(&twice), (3, 0, vec![1, 3]));
    let unknown = "1 invoke write r 1\n1 ok\n3 invoke write r 2\n3 info\n2 invoke read r\n2 ok 1";
    assert_eq!(counts(unknown), (0, 0, vec![]));
}
