//! Each violation in its own words, and the few transactions that prove it.

use super::*;

/// The sentence, and the transactions by their processes.
fn described(transactions: &Transactions) -> (String, Vec<String>) {
    let Verdict::Violated(found) = judge(transactions, Consistency::StrictSerializable) else {
        panic!("nothing is wrong with {transactions:?}");
    };
    (found.summary, found.evidence.into_iter().map(|evidence| evidence.actor.to_string()).collect())
}

#[test]
fn a_sentence_names_the_transactions_and_the_elements() {
    let cases: &[(&[&str], &str)] = &[
        (
            &["[:append x 1] [:append y 1]", "[:append x 2] [:append y 2]", "[:r x [1 2]] [:r y [2 1]]"],
            "G0: T1 appended 1 to x before T2 appended 2. T2 appended 2 to y before T1 appended 1. So neither can be the first",
        ),
        (
            &["[:append x 1] [:r y [1]]", "[:append y 1] [:r x [1]]"],
            "G1c: T1 appended 1 to x before T2 saw it there. T2 appended 1 to y before T1 saw it there. So neither can be the first",
        ),
        (
            &["[:r x []] [:append y 1]", "[:r y []] [:append x 1]"],
            "G2: T1 read x before T2 appended 1 to it. T2 read y before T1 appended 1 to it. So neither can be the first",
        ),
        (
            &["[:append x 1] [:append x 2]", "[:r x [1]]", "[:r x [1 2]]"],
            "G1b: T2 saw half of T1: it read x with 1 as the last element, but T1 appended 1 and 2",
        ),
        (
            &["[:r x [1]] [:append x 1] [:append x 2]", "[:r x [1 2]]"],
            "future-read: T1 read x and saw 1, but T1 itself appended 1 only later",
        ),
        (
            &["[:append x 1] [:r x []]", "[:r x [1]]"],
            "internal: T1 contradicts itself: it read x as [], but after its own earlier steps the list ends with [1]",
        ),
        (
            &["[:r x [1]] [:r x []]", "[:append x 1]"],
            "internal: T1 contradicts itself: it read x as [], but after its own earlier steps the list is [1]",
        ),
        (
            &["[:r x []] [:append x 1]", "[:r x []] [:append x 2]", "[:r x [1 2]]"],
            "lost-update: T1 and T2 both read x as [] and then appended to it. Neither saw the append of the other",
        ),
        (&["[:r x [7]]"], "garbage-read: T1 read x and saw 7, but no transaction appended 7"),
        (
            &["[:append x 1]", "[:r x [1 1]]"],
            "duplicate-elements: T1 read x and saw 1 twice, but nobody appended 1 twice",
        ),
        (
            &["[:append x 1]", "[:append x 2]", "[:r x [1 2]]", "[:r x [2]]"],
            "incompatible-order: there is no single order of x: as element 1, T1 and T2 saw 2 and 1. Appends never change \
             what is already there",
        ),
        (
            &["[:append x 1] [:append x 2]", "[:r x [2]]"],
            "incompatible-order: T1 appended 1 to x before it appended 2, but T2 read x and saw 2 without 1",
        ),
    ];
    for (steps, expected) in cases {
        let (sentence, _) = described(&concurrent(steps));
        assert_eq!(sentence.split(" (also").next().unwrap(), *expected, "{steps:?}");
    }
}

#[test]
fn a_read_of_a_failed_append_asks_whether_that_was_a_timeout() {
    let text = "{:process 4 :type :invoke :f :txn :value [[:append x 12]]}
                {:process 4 :type :fail :f :txn :value [[:append x 12]] :error :timeout}
                {:process 5 :type :invoke :f :txn :value [[:r x nil]]}
                {:process 5 :type :ok :f :txn :value [[:r x [12]]]}";
    let (sentence, who) = described(&read(text.as_bytes()).unwrap().transactions);
    assert_eq!(
        sentence,
        "G1a: T2 read x and saw 12, but T1, which appended 12, was reported as failed. If that was a timeout or a lost \
         connection, record it as unknown (:info): it may have taken effect"
    );
    assert_eq!(who, ["T1 process 4", "T2 process 5"]);
}

/// However many appends are missing, and however they were ordered in time.
#[test]
fn two_transactions_prove_a_stale_read() {
    let transactions = serial(&[
        "[:append x 1]",
        "[:append x 2]",
        "[:append x 3]",
        "[:append x 4]",
        "[:r x []]",
        "[:r x [1 2 3 4]]",
    ]);
    let (sentence, who) = described(&transactions);
    assert_eq!(
        sentence,
        "G-single-realtime: T1 read x before T2 appended 1 to it. T2 completed before T1 was invoked. So neither can be the \
         first"
    );
    assert_eq!(who, ["T1 process 4", "T2 process 0"]);
}

/// Process 2 read y and then x, as if T0 and T1 had never been: the order of the processes proves it, too, but with
/// more.
#[test]
fn a_short_proof_by_the_clock_comes_before_a_long_one_without() {
    let text = "{:process 0 :type :invoke :f :txn :value [[:append x 1]]}
                {:process 0 :type :ok :f :txn :value [[:append x 1]]}
                {:process 0 :type :invoke :f :txn :value [[:append y 1]]}
                {:process 0 :type :ok :f :txn :value [[:append y 1]]}
                {:process 1 :type :invoke :f :txn :value [[:r y nil]]}
                {:process 1 :type :ok :f :txn :value [[:r y [1]]]}
                {:process 1 :type :invoke :f :txn :value [[:r x nil]]}
                {:process 1 :type :ok :f :txn :value [[:r x []]]}";
    let (sentence, who) = described(&read(text.as_bytes()).unwrap().transactions);
    assert!(
        sentence.starts_with("G-single-realtime: T1 read x before T2 appended 1 to it. T2 completed"),
        "{sentence}"
    );
    assert!(sentence.ends_with("(also found: G-single-process)"), "{sentence}");
    assert_eq!(who, ["T1 process 1", "T2 process 0"]);
}

#[test]
fn a_cycle_comes_with_its_dependencies() {
    use crate::verdict::Relation::{Realtime, Rw, Wr};
    use crate::verdict::ViolationKind;

    let edges = |transactions: Transactions| {
        let verdict = judge(&transactions, Consistency::StrictSerializable);
        assert_eq!(serde_json::from_value::<Verdict>(serde_json::json!(verdict)).unwrap(), verdict);
        let Verdict::Violated(found) = verdict else { panic!("{verdict:?}") };
        let ViolationKind::Anomaly { cycle, .. } = &found.kind else { panic!("{found:?}") };
        assert!(cycle.iter().all(|edge| found.summary.contains(&edge.why)), "{found:?}");
        Vec::from_iter(cycle.iter().map(|edge| (edge.from, edge.relation, edge.to)))
    };
    let skew = concurrent(&["[:r x []] [:append y 1]", "[:r y []] [:append x 1]"]);
    assert_eq!(edges(skew), [(1, Rw, 2), (2, Rw, 1)]);
    assert_eq!(edges(serial(&["[:append x 1]", "[:r x []]"])), [(1, Rw, 2), (2, Realtime, 1)]);
    let dirty = concurrent(&["[:append x 1] [:r y [1]]", "[:append y 1] [:r x [1]]"]);
    assert_eq!(edges(dirty), [(1, Wr, 2), (2, Wr, 1)]);
    assert_eq!(edges(concurrent(&["[:r x [7]]"])), []);
}
