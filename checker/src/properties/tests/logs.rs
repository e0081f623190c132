//! Logs, ids and the final reads of several nodes, on histories that just break each property and just do not.

use super::*;
use crate::history::formats::{self, Format, Reading};

/// Judges calls [`in_turn`]. A call is `node key function argument -> answer`, with values in EDN.
fn on(check: &str, calls: &str) -> Verdict {
    in_turn(check, calls, &|call| {
        let (call, answer) = call.split_once(" -> ").unwrap();
        let [node, key, function, argument] = call.splitn(4, ' ').collect::<Vec<_>>()[..] else {
            panic!("{call}")
        };
        (Some(node.to_owned()), op(function, key, edn(argument)), outcome(answer, edn))
    })
}

fn assert_undecided(verdict: &Verdict, words: &str) {
    assert!(
        matches!(verdict, Verdict::Inconclusive(Cause::Evidence { reason }) if reason.contains(words)),
        "{verdict:?}"
    );
}

const SENT: &str = "n1 a send 10 -> 0; n1 a send 11 -> 1; n1 b send 20 -> 0";

/// Judges calls after those of [`SENT`], without the end of the logs.
fn after_sends(calls: &str) -> Verdict {
    on("log-order tail may-lag start exact", &format!("{SENT}; {calls}"))
}

#[test]
fn a_poll_begins_at_the_offset_that_it_asks_for() {
    assert_holds(&after_sends("n1 a poll 1 -> [[1 11]]; n1 a poll 0 -> []; n1 a poll 0 -> [[0 10]]"));
    assert_violated(&after_sends("n1 a poll 0 -> [[1 11]]"), "skipped 10");
    let early = "n1 a poll 1 -> [[0 10] [1 11]]";
    assert_violated(&after_sends(early), "from offset 1 went back to offset 0");
    for allowed in ["log-order tail may-lag", "log-order tail may-lag start may-be-early"] {
        assert_holds(&on(allowed, &format!("{SENT}; {early}")));
    }
}

#[test]
fn each_log_of_a_poll_is_judged() {
    let poll = |answer: &str| after_sends(&format!(r#"n1 a poll-keys [["a" 1] ["b" 0]] -> {answer}"#));
    assert_holds(&poll(r#"[["b" [[0 20]]]]"#));
    assert_violated(
        &poll(r#"[["a" [[1 11]]] ["b" [[0 20] [1 11]]]]"#),
        "b holds 11, which nobody sent there",
    );
    assert_violated(&poll(r#"[["a" [[0 10]]]]"#), "went back");
    assert_undecided(&poll(r#"[["a" [10]]]"#), "no call of a log");
}

#[test]
fn a_committed_offset_may_lag_and_never_passes_a_message() {
    let list = |commit: &str, listed: &str| {
        after_sends(&format!(
            r#"n1 b commit-offsets [["b" 0]] -> nil; n1 a commit-offsets [["a" 0]] -> {commit}; n1 a list-offsets ["a"] -> {listed}"#
        ))
    };
    assert_holds(&list("nil", "[]"));
    assert_holds(&list("?", r#"[["a" 1]]"#));
    assert_violated(&list("!", r#"[["a" 1]]"#), "no client had committed 10");
    assert_violated(&list("nil", r#"[["a" 2]]"#), "no client had committed 11");
    assert_undecided(&list("nil", "?"), "no `list-offsets` succeeded: timeout");
}

#[test]
fn final_polls_reach_the_end_where_the_store_promises_it() {
    let end = |tail: &str, polls: &str| {
        on(&format!("log-order tail {tail}"), &format!("n1 a send 10 -> 0; final; {polls}"))
    };
    let lags = "n1 a poll 0 -> [[0 10]]; n2 a poll 0 -> []";
    assert_holds(&end("at-some-node", lags));
    assert_violated(&end("at-each-node", lags), "a at n2 ends before it");
    for tail in ["complete", "at-each-node", "at-some-node"] {
        assert_holds(&end(tail, "n1 a poll 0 -> []; n1 a poll 0 -> [[0 10]]"));
        assert_violated(&end(tail, "n1 a poll 0 -> []; n2 a poll 0 -> []"), "10 at offset 0 is gone");
        assert_undecided(&end(tail, "n1 a poll 0 -> ?"), "not read to its end");
    }
    assert_undecided(&end("at-some-node", "n1 a poll 0 -> []; n2 a poll 0 -> ?"), "a at n2 was not read");
}

#[test]
fn the_balances_of_a_bank_add_up_to_zero() {
    let read = |balances: &str| {
        on("total-balance", &format!("n1 b transfer [1 2 5] -> ?; n2 b balances nil -> {balances}"))
    };
    assert_holds(&read("[[1 -5] [2 5]]"));
    assert_violated(&read("[[1 -5] [2 12]]"), "an amount of 7 has appeared");
    assert_violated(&read("[[1 -5]]"), "an amount of 5 has vanished");
    assert_undecided(&read("[]"), "no reads that show a transfer");
    assert_undecided(&read("[5]"), "is no list of [account, balance]");
}

#[test]
fn ids_differ() {
    assert_holds(&on(
        "unique-ids",
        r#"n1 u generate nil -> 1; n2 u generate nil -> "1"; n1 u generate nil -> ?"#,
    ));
    assert_violated(
        &on("unique-ids", "n1 u generate nil -> [1 2]; n2 u generate nil -> [1 2]"),
        "[1, 2] was given out twice",
    );
    assert_undecided(&on("unique-ids", "n1 u generate nil -> ?"), "no ids");
}

#[test]
fn a_node_that_differs_at_the_end_is_named() {
    let reads = |last: &str| {
        on(
            "converges",
            &format!("n1 s add 1 -> nil; final; n1 s members nil -> [1]; n3 s members nil -> {last}"),
        )
    };
    assert_violated(&reads("[]"), "a final read at n3 does not show it");
    assert_undecided(&reads("!"), "n3 did not answer");
}

#[test]
fn a_queue_says_which_losses_it_excuses() {
    let verdict =
        on("delivery", "n1 q enqueue 1 -> nil; n1 q dequeue nil -> ?; final; n1 q dequeue nil -> nil");
    assert!(
        matches!(&verdict, Verdict::Holds(coverage) if coverage.unit.contains("1 missing")),
        "{verdict:?}"
    );
}

/// Judges a history of Jepsen. A call is `process function value -> type value`.
fn recorded(calls: &str) -> Verdict {
    let lines = calls.split(';').map(|call| {
        let (call, end) = call.trim().split_once(" -> ").unwrap();
        let [process, function, value] = call.splitn(3, ' ').collect::<Vec<_>>()[..] else {
            panic!("{call}")
        };
        let (kind, answer) = end.split_once(' ').unwrap_or((end, value));
        let line =
            |kind, value| format!("{{:type :{kind} :process {process} :f :{function} :value {value}}}\n");
        line("invoke", value) + &line(kind, answer)
    });
    let text: String = lines.collect();
    let recording = formats::read(Format::JepsenEdn, text.as_bytes(), &Reading::default()).unwrap().recording;
    RecordedExercise::detect(&recording).unwrap().judge(&recording, &BUDGET)
}

#[test]
fn a_kafka_history_of_jepsen_is_judged_by_the_places_of_its_consumers() {
    let sends = "0 txn [[:send 7 1] [:send 7 2]] -> ok [[:send 7 [0 1]] [:send 7 [2 2]]]; 0 send [[:send 7 3]] -> ok [[:send 7 [5 3]]]";
    let poll = |messages: &str| format!("1 poll [[:poll]] -> ok [[:poll {{7 [{messages}]}}]]");
    let all = poll("[0 1] [2 2] [5 3]");
    let first = poll("[0 1]");
    let last = poll("[5 3]");
    let judge = |calls: &[&str]| recorded(&[&[sends], calls].concat().join(";"));
    assert_holds(&judge(&[&all, "1 assign [7 8] -> ok", &first, "1 poll [[:poll]] -> fail", &last]));
    assert_holds(&judge(&["1 subscribe [7] -> ok", &all, &first, &last]));
    assert_violated(&judge(&[&all, &first]), "went back");
    assert_violated(&judge(&[&first, &last]), "skipped 2");
    assert_violated(&judge(&[&all, "2 send [[:send 7 4]] -> ok [[:send 7 [5 4]]]"]), "holds both 3 and 4");
    assert_violated(
        &judge(&["1 poll [[:poll]] -> ok [[:poll {}]]"]),
        "no poll ever returned 3 acknowledged messages",
    );
    assert_undecided(
        &judge(&["1 assign [8] -> ok", "1 poll [[:poll]] -> ok [[:poll {}]]"]),
        "not polled at the end",
    );
    let late = poll("[6 4]");
    assert_holds(&judge(&["2 send [[:send 7 4]] -> info", &all, &late]));
    assert_violated(&judge(&["2 send [[:send 7 4]] -> fail", &all, &late]), "had failed");
}

#[test]
fn histories_of_ids_and_echoes_are_judged() {
    assert_holds(&recorded(r#"0 generate nil -> ok ["n0" 1]; 1 generate nil -> ok ["n1" 1]"#));
    assert_violated(&recorded("0 generate nil -> ok 1; 1 generate nil -> ok 1"), "twice");
    assert_holds(&recorded(r#"0 echo "a" -> ok {:type "echo_ok", :echo "a"}"#));
    assert_violated(&recorded(r#"0 echo "a" -> ok {:type "echo_ok", :echo "b"}"#), "the echo of");
}
