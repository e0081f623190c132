//! Small recorded histories with a known verdict, from their text on, each of which was judged wrong once.

use checker::history::formats::{self, Format, NilReads, Reading, Specification};
use checker::linearizability::{self, FailedCas};
use checker::verdict::{Budget, Cause, Verdict};

/// As much as a small search may hold, in bytes.
const MEMORY: usize = 32 << 20;

/// The number of budget checks after which a judgement takes too long.
const BUDGET_CHECKS: usize = 10_000;

fn judge(text: &str, format: Format, specification: Specification, nil_reads: NilReads) -> Verdict {
    let looks = std::sync::atomic::AtomicUsize::new(0);
    let expired = || looks.fetch_add(1, std::sync::atomic::Ordering::Relaxed) > BUDGET_CHECKS;
    let budget = Budget { expired: &expired, memory_bytes: MEMORY };
    let reading = Reading { nil_reads, ..Reading::default() };
    let mut recorded = formats::read(format, text.as_bytes(), &reading).unwrap();
    specification.settle(&mut recorded, nil_reads).unwrap();
    linearizability::check_recording(&recorded.recording, specification, FailedCas::Drop, &budget)
}

/// Judges lines of Jepsen's `history.txt`, with spaces instead of tabs.
fn judge_lines(text: &str, specification: Specification) -> Verdict {
    let lines: Vec<String> = text.lines().map(|line| line.trim().replacen(' ', "\t", 3)).collect();
    judge(&lines.join("\n"), Format::JepsenText, specification, NilReads::Exact)
}

fn holds(verdict: &Verdict) -> bool {
    match verdict {
        Verdict::Holds(_) => true,
        Verdict::Violated(_) => false,
        Verdict::Inconclusive(cause) => panic!("{cause:?}"),
    }
}

/// 1 and 2 must both have been taken by the dequeues of processes 2 and 4, and the first of these only ever finds 2. What
/// was put last of the two was acknowledged first.
#[test]
fn the_first_unknown_dequeue_takes_what_was_acknowledged_first() {
    let queue = "0 :invoke :enqueue 1
        1 :invoke :enqueue 2
        2 :invoke :dequeue nil
        1 :ok :enqueue 2
        3 :invoke :dequeue nil
        3 :ok :dequeue nil
        0 :ok :enqueue 1
        1 :invoke :enqueue 3
        1 :ok :enqueue 3
        4 :invoke :dequeue nil
        3 :invoke :dequeue nil
        3 :ok :dequeue 3";
    let verdict = judge_lines(queue, Specification::FifoQueue);
    assert!(holds(&verdict), "{verdict:?}");
    // Without the first of them nobody can have taken 2 before the queue was found empty.
    let later = queue.replacen("2 :invoke :dequeue nil\n", "5 :invoke :enqueue 9\n", 1);
    let verdict = judge_lines(&later, Specification::FifoQueue);
    assert!(!holds(&verdict), "{verdict:?}");
}

/// A dequeue that may have taken one of two elements belongs to the proof that the other one was there.
#[test]
fn who_may_have_emptied_a_queue_is_part_of_the_proof_that_it_was_not_empty() {
    let queue = "0 :invoke :enqueue 1
        0 :ok :enqueue 1
        0 :invoke :enqueue 2
        0 :ok :enqueue 2
        2 :invoke :dequeue nil
        3 :invoke :dequeue nil
        3 :ok :dequeue nil
        0 :invoke :enqueue 3
        0 :ok :enqueue 3
        4 :invoke :dequeue nil
        3 :invoke :dequeue nil
        3 :ok :dequeue 3";
    let Verdict::Violated(found) = judge_lines(queue, Specification::FifoQueue) else { panic!("it holds") };
    let shown: Vec<&str> = found.evidence.iter().map(|evidence| evidence.what.as_str()).collect();
    let expected = ["enqueue x 1", "enqueue x 2", "dequeue x (outcome unknown)", "dequeue x -> nil"];
    assert_eq!(shown, expected, "{}", found.summary);
}

/// Elements that nobody saw leave, dequeues of unknown outcome, and one that found nothing: a search would try every order of
/// what was put at the same time.
#[test]
fn what_a_queue_that_was_found_empty_had_lost_is_counted() {
    let fifo = |lost: usize| {
        let pair = |n: usize| {
            format!(
                "0 :invoke :enqueue {n}\n1 :invoke :enqueue {}\n0 :ok :enqueue {n}\n1 :ok :enqueue {}\n",
                n + 1,
                n + 1
            )
        };
        let take =
            |n: usize| format!("0 :invoke :dequeue nil\n0 :ok :dequeue {}\n", n ^ usize::from(n % 6 < 2));
        let puts: String = (0..60).step_by(2).map(pair).collect();
        let takes: String = (0..60 - lost).map(take).collect();
        format!("{puts}{takes}2 :invoke :dequeue nil\n0 :invoke :dequeue nil\n0 :ok :dequeue nil")
    };
    assert!(holds(&judge_lines(&fifo(1), Specification::FifoQueue)));
    assert!(!holds(&judge_lines(&fifo(2), Specification::FifoQueue)));
    let bag = |lost: usize| {
        let unknown: String = (10..18).map(|process| format!("{process} :invoke :dequeue nil\n")).collect();
        let put = |n: usize| format!("0 :invoke :enqueue {n}\n0 :ok :enqueue {n}\n");
        let take = |n: usize| format!("0 :invoke :dequeue nil\n0 :ok :dequeue {n}\n");
        let puts: String = (0..160).map(put).collect();
        let takes: String = (lost..160).map(take).collect();
        format!("{unknown}{puts}{takes}0 :invoke :dequeue nil\n0 :ok :dequeue nil")
    };
    assert!(holds(&judge_lines(&bag(8), Specification::UnorderedQueue)));
    assert!(!holds(&judge_lines(&bag(9), Specification::UnorderedQueue)));
}

/// A drain does not prove that the queue is empty, as in Jepsen's `total-queue`. A dequeue that found nothing does prove it.
#[test]
fn a_drain_does_not_say_that_nothing_is_left() {
    let lost = |end: &str| format!("0 :invoke :enqueue 1\n0 :ok :enqueue 1\n0 :invoke {end}\n0 :ok {end}");
    assert!(holds(&judge_lines(&lost(":drain []"), Specification::UnorderedQueue)));
    assert!(!holds(&judge_lines(&lost(":dequeue nil"), Specification::UnorderedQueue)));
}

/// Calls of our own format, one after the other, each with its answer.
fn own(calls: &[(&str, &str)]) -> String {
    let mut text = "{\"format\":\"raftcheck-history\",\"version\":1}\n".to_owned();
    for (at, (call, answer)) in calls.iter().enumerate() {
        text += &format!("{{\"t\":{at},\"p\":{at},\"type\":\"invoke\",\"key\":\"a\",{call}}}\n");
        text += &format!("{{\"t\":{at},\"p\":{at},\"type\":\"ok\"{answer}}}\n");
    }
    text
}

/// That a nil says nothing of a read does not mean that nobody knows what became of another call.
#[test]
fn a_nil_that_says_nothing_makes_no_call_unknown_that_may_change_something() {
    let queue = own(&[
        ("\"f\":\"enqueue\",\"value\":1", ""),
        ("\"f\":\"enqueue\",\"value\":2", ""),
        ("\"f\":\"dequeue\"", ",\"value\":null"),
        ("\"f\":\"dequeue\"", ",\"value\":2"),
    ]);
    let verdict = judge(&queue, Format::Raftcheck, Specification::FifoQueue, NilReads::Ignored);
    assert!(!holds(&verdict), "a dequeue that says nothing took an element: {verdict:?}");
    let acquire = ("\"f\":\"acquire\"", ",\"value\":null");
    let verdict =
        judge(&own(&[acquire, acquire]), Format::Raftcheck, Specification::Mutex, NilReads::Ignored);
    assert!(!holds(&verdict), "two hold a lock: {verdict:?}");
    let register = own(&[("\"f\":\"write\",\"value\":1", ""), ("\"f\":\"read\"", ",\"value\":null")]);
    let verdict = judge(&register, Format::Raftcheck, Specification::Register, NilReads::Ignored);
    assert!(holds(&verdict), "{verdict:?}");
}

/// An add that was tried again: as a search it would hold every set that there ever was.
#[test]
fn a_retried_add_needs_no_search() {
    let add = |n: usize| format!("0 :invoke :add {n}\n0 :ok :add {n}\n");
    let adds: String = (0..2_000).chain([0]).map(add).collect();
    let verdict = judge_lines(&adds, Specification::Set);
    assert!(holds(&verdict), "{verdict:?}");
}

/// Every state of a list is as long as the list is by then, and all of them count as memory.
#[test]
fn the_states_of_a_search_count_as_memory() {
    let append = |n: usize| format!("0 :invoke :append {n}\n0 :ok :append {n}\n");
    // 5,000 * 5,000 / 2 elements of 24 bytes are 300 MB.
    let appends: String = (0..5_000).chain([0]).map(append).collect();
    let verdict = judge_lines(&appends, Specification::Append);
    assert!(matches!(verdict, Verdict::Inconclusive(Cause::Memory { .. })), "{verdict:?}");
}

/// Without an append anywhere an empty list is still what an absent list reads as.
#[test]
fn a_deleted_list_reads_as_an_empty_one() {
    let deleted = own(&[("\"f\":\"delete\"", ""), ("\"f\":\"read\"", ",\"value\":[]")]);
    let verdict = judge(&deleted, Format::Raftcheck, Specification::Kv, NilReads::Exact);
    assert!(holds(&verdict), "{verdict:?}");
}

/// A register of texts, written once each, with many writes of unknown outcome.
#[test]
fn registers_of_texts_keep_their_exact_rule() {
    let mut text = String::new();
    let mut event = |process: usize, kind: &str, call: &str| {
        text += &format!("{{:process {process}, :type :{kind}, {call}}}\n");
    };
    for n in 0..60 {
        event(100 + n, "invoke", &format!(":f :put, :key \"k\", :value \"x{n}y\""));
    }
    for n in (0..60).rev() {
        event(1, "invoke", ":f :get, :key \"k\", :value nil");
        event(1, "ok", &format!(":f :get, :key \"k\", :value \"x{n}y\""));
    }
    event(1, "invoke", ":f :get, :key \"k\", :value nil");
    event(1, "ok", ":f :get, :key \"k\", :value \"x7y\"");
    let verdict = judge(&text, Format::PorcupineKv, Specification::Register, NilReads::Exact);
    assert!(!holds(&verdict), "{verdict:?}");
    // An absent text is an empty one.
    let empty = "{:process 1, :type :invoke, :f :get, :key \"k\", :value nil}
        {:process 1, :type :ok, :f :get, :key \"k\", :value \"\"}
        {:process 1, :type :invoke, :f :put, :key \"k\", :value \"\"}
        {:process 1, :type :ok, :f :put, :key \"k\", :value \"\"}
        {:process 1, :type :invoke, :f :get, :key \"k\", :value nil}
        {:process 1, :type :ok, :f :get, :key \"k\", :value nil}";
    let verdict = judge(empty, Format::PorcupineKv, Specification::Register, NilReads::Exact);
    assert!(holds(&verdict), "{verdict:?}");
}

/// Sequential calls, each written as `function argument -> completion`. A call without an arrow has an unknown outcome.
fn calls(text: &str) -> String {
    let entries = text.split("; ").enumerate().map(|(process, call)| {
        let (function, rest) = call.split_once(' ').unwrap();
        let entry =
            |kind, value| format!("{{:type :{kind} :f :{function} :value {value} :process {process}}}\n");
        match rest.split_once(" -> ") {
            Some((argument, completion)) => entry("invoke", argument) + &entry("ok", completion),
            None => entry("invoke", rest) + &entry("info", rest),
        }
    });
    entries.collect()
}

/// Whether the calls hold under the detected model. `None` if no model fits.
fn detected_verdict(text: &str) -> Option<bool> {
    let text = calls(text);
    let recorded = formats::read(Format::JepsenEdn, text.as_bytes(), &Reading::default()).unwrap();
    let specification = Specification::detect(&recorded).ok()?;
    Some(holds(&judge(&text, Format::JepsenEdn, specification, NilReads::Exact)))
}

#[test]
fn the_reads_decide_whether_a_completion_has_the_stored_value() {
    for (text, is_right) in [
        ("write :a -> {:v :a :n 3}; read nil -> {:v :a :n 3}", true),
        ("write :a -> {:v :a :n 3}; read nil -> {:v :a :n 3}; write :b; read nil -> {:v :b :n 4}", true),
        ("write :a -> {:v :a :n 3}; write :b; read nil -> {:v :b :n 4}", true),
        ("write :a -> {:v :a :n 3}; write :a -> {:v :a :n 4}; read nil -> {:v :a :n 3}", false),
        ("write 1 -> 11; cas [11 2] -> [11 12]; read nil -> 12; write 3 -> 13; read nil -> 13", true),
        ("write nil -> 7; read nil -> nil", false),
        ("write nil -> 7; write nil; read nil -> nil", false),
        ("write nil -> 1; cas [1 nil]; write nil -> 2; cas [2 nil]; read nil -> 3", true),
        ("write 50 -> 1; read nil -> 1; write 1; write 60 -> 2; read nil -> 2; read nil -> 1", false),
        ("enqueue nil -> 7; enqueue nil; dequeue nil -> 7", true),
        ("SET 1 -> 7; GET nil -> 7", true),
        ("add nil -> 7; read nil -> #{7}", true),
        ("append 1 -> 7; read nil -> [7]", true),
        ("enqueue nil -> 7; dequeue nil -> 7", true),
        ("write 1 -> true; read nil -> 1", true),
        ("write 1 -> nil; write 2 -> 1; read nil -> 1", false),
        ("add 2 -> 2; add 3 -> 5; read nil -> 5", true),
        ("append 5 -> 1; append 1 -> 2; read nil -> [5 1]", true),
    ] {
        assert_eq!(detected_verdict(text), Some(is_right), "{text}");
    }
}

#[test]
fn a_history_is_refused_if_none_of_its_reads_fits_the_model() {
    for text in [
        "inc 2 -> {2 1}; read nil -> {2 1, 3 0}",
        "inc 2 -> 2; read nil -> [0 0 1]",
        "add 2 -> 2; read nil -> {2 1}",
        "add 2 -> 2; read nil -> []; read nil -> [{:id 2}]",
        "append 2 -> 2; read nil -> {:k [2]}",
        "write 2 -> 2; read nil -> #{2}",
        "write 2 -> 2; delete nil -> nil; read nil -> {:k 2}",
        "enqueue 2 -> 2; dequeue nil -> {:body 2}",
    ] {
        assert_eq!(detected_verdict(text), None, "{text}");
    }
    assert_eq!(detected_verdict("inc 2 -> 2; read nil -> 2; read nil -> {2 1}"), Some(false));
}
