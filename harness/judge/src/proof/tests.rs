//! Proofs of made-up histories.

use checker::history::padding::{self, Padded};
use checker::history::{Key, Op, Outcome, ProcessId, Recorder, Recording, Reply, Value};
use checker::params::Params;
use checker::properties::{self, Run};
use checker::verdict::{Budget, Counterexample, Verdict, ViolationKind};

use super::{client_name, in_chinese, is_loss_only_read, restate_in};
use crate::{Check, Expected};

const SECOND: u64 = 1_000_000_000;
const LARGE: Padded = Padded { number: 7, bytes: 1000 };

/// Calls such as `n1 write x 5`, one each second and each by its own client. `?` ends a call whose outcome is unknown.
fn history(calls: &str) -> Recording {
    let mut recorder = Recorder::default();
    for (at, call) in (1..).zip(calls.split("; ")) {
        let words: Vec<&str> = call.split(' ').collect();
        let key = Key::new(words[2]);
        let value = |text: &str| match text {
            "large" => LARGE.value(),
            "truncated" => padding::collapse(&padding::expand(&LARGE.to_string())[..500]),
            _ => text.parse().map_or(Value::Nil, Value::Int),
        };
        let (op, reply) = match words[1] {
            "write" => (Op::Write { key, value: value(words[3]) }, Reply::Done),
            "append" => (Op::Append { key, value: value(words[3]) }, Reply::Done),
            "cas" => (Op::Cas { key, expected: value(words[3]), new: value(words[4]) }, Reply::Done),
            "list" => {
                (Op::Read { key }, Reply::Value(Value::List(words[3..].iter().copied().map(value).collect())))
            }
            _ => (Op::Read { key }, Reply::Value(value(words[3]))),
        };
        let outcome = match words.last() {
            Some(&"?") => Outcome::Unknown(String::new()),
            Some(&"failed") => Outcome::Failed(String::new()),
            _ => Outcome::Ok(reply),
        };
        recorder.invoke(at * SECOND, ProcessId(at), Some(words[0]), op).unwrap();
        recorder.complete(at * SECOND + SECOND / 5, ProcessId(at), Some(words[0]), outcome).unwrap();
    }
    recorder.finish()
}

/// What a check finds, if the last `final_reads` calls are final reads.
fn found(check: &str, history: &Recording, final_reads: usize) -> Counterexample {
    let run = Run::of_history(history, Some(2 * (history.len() - final_reads)));
    let budget = Budget { expired: &|| false, memory_bytes: 1 << 24 };
    match (properties::find(check).unwrap().judge)(&run, &Params::default(), &budget) {
        Verdict::Violated(found) => found,
        other => panic!("{other:?}"),
    }
}

fn restated(check: &str, history: &Recording) -> Counterexample {
    restate_in(check, found(check, history, 1), history, &[])
}

/// The seconds in which the calls of a proof began.
fn starts(proof: &Counterexample) -> Vec<u64> {
    proof.evidence.iter().map(|call| call.start / SECOND).collect()
}

#[test]
fn the_proof_of_a_damaged_value_has_its_write() {
    let history = history("n1 write x large; n1 read x large; n2 read x truncated");
    for check in ["linearizable", "lost-commits"] {
        let proof = restated(check, &history);
        assert_eq!(
            proof.summary,
            "client 1 wrote \"7 (1000 bytes)\" to x, acknowledged by n1 at 1.200 s. At 3.200 s, n2 returned it truncated to 500 bytes"
        );
        assert_eq!(starts(&proof), [1, 3]);
        assert_eq!(proof.kind, ViolationKind::DamagedValue { write: 0, read: 4 });
    }
}

const STALE: &str = "n1 write x 5; n2 write x 6; n2 write x 7; n1 read x 5; n2 read x 7; n1 read x 5";

#[test]
fn a_proof_has_the_last_good_answer_and_the_first_wrong_one() {
    let history = history(STALE);
    let proof = restated("linearizable", &history);
    assert_eq!(
        proof.summary,
        "client 3 wrote 7 to x, acknowledged by n2 at 3.200 s. At 4.200 s, n1 returned the older value 5"
    );
    assert_eq!(starts(&proof), [1, 3, 4]);
    assert_eq!(
        in_chinese("linearizable", &proof, &history).unwrap(),
        "客户端 3 向 x 写入 7，n2 在 3.200 秒时确认。4.200 秒时，n1 返回了旧值 5"
    );
    assert_eq!(proof.kind, ViolationKind::MissedUpdate { good: 4, wrong: 6, seen_again: Some(8) });
    assert_eq!(proof.title, "A client got a stale value of x");
}

#[test]
fn a_proof_of_an_older_release_is_completed_from_its_history() {
    for calls in [STALE, "n1 write x large; n2 read x truncated"] {
        let history = history(calls);
        let proof = restated("linearizable", &history);
        let check = Check::new("linearizable", Expected::Holds, Verdict::Violated(proof));
        let mut stored = serde_json::json!(check);
        let verdict = stored["verdict"].as_object_mut().unwrap();
        verdict.retain(|field, _| field != "kind" && field != "title");
        for item in verdict["evidence"].as_array_mut().unwrap() {
            item.as_object_mut().unwrap().retain(|field, _| field != "actor" && field != "call");
        }
        let mut old: Check = serde_json::from_value(stored).unwrap();
        assert_ne!(old.verdict, check.verdict);
        crate::older_releases::convert_proof(&mut old, &history);
        assert_eq!(old.verdict, check.verdict);
    }
}

#[test]
fn a_shorter_proof_ends_after_the_same_faults() {
    let history = history(STALE);
    let proof = restate_in("linearizable", found("linearizable", &history, 1), &history, &[5 * SECOND]);
    assert_eq!(starts(&proof), [1, 3, 6]);
}

#[test]
fn of_several_lost_writes_the_last_one_is_shown() {
    let history = history("n1 write x 1; n1 write y 2; n1 write y 3; n2 read x nil; n2 read y nil");
    let proof = restate_in("lost-commits", found("lost-commits", &history, 2), &history, &[]);
    assert_eq!(
        proof.summary,
        "lost write: client 3 wrote 3 to y, acknowledged by n1 at 3.200 s. At 5.200 s, n2 returned no value to the final read"
    );
    assert_eq!(starts(&proof), [3, 5]);
}

#[test]
fn a_write_of_unknown_outcome_counts_only_through_a_read() {
    let proof = restated("linearizable", &history("n1 write x 5; n2 write x 7 ?; n2 read x 7; n1 read x 5"));
    assert!(proof.summary.starts_with("client 3 read 7 from x, answered by n2 at 3.200 s"), "{proof:?}");
    assert_eq!(starts(&proof), [1, 2, 3, 4]);
}

#[test]
fn a_compare_and_set_shows_that_a_write_of_unknown_outcome_took_effect() {
    let proof = restated("lost-commits", &history("n1 write x 5 ?; n1 cas x 5 6; n2 write x 7; n1 read x 5"));
    assert!(
        proof.summary.ends_with("At 4.200 s, n1 returned the older value 5 to the final read"),
        "{proof:?}"
    );
}

#[test]
fn the_loss_of_an_update_has_nodes_and_times_even_if_the_old_value_was_written_twice() {
    let proof = restated("lost-commits", &history("n1 write x 1; n1 write x 1; n2 write x 2; n1 read x 1"));
    let end = "client 3 wrote 2 to x, acknowledged by n2 at 3.200 s; client 4 read 1 from x, answered by n1 at 4.200 s. \
               That final read lacks an update of x";
    assert!(proof.summary.starts_with("lost write: ") && proof.summary.ends_with(end), "{proof:?}");
}

#[test]
fn a_lost_write_is_called_acknowledged_only_if_it_was() {
    for (calls, is_only_read) in [
        ("n1 write x 5; n1 write x 7 ?; n1 read x 7; n2 read x 5", true),
        ("n1 write x 7 ?; n1 read x 7; n2 read x nil", true),
        ("n1 write x 5; n1 write x 5; n1 write x 7 ?; n1 read x 7; n2 read x 5", true),
        ("n1 append l 1; n1 append l 2 ?; n1 list l 1 2; n2 list l 1", true),
        ("n1 write x 5; n1 write x 7; n1 read x 7; n2 read x 5", false),
        ("n1 write x 5 ?; n1 read x 5; n1 write x 7; n2 read x 5", false),
        ("n1 write x 5; n1 write x 5; n1 write x 7; n2 read x 5", false),
        ("n1 append l 1; n1 append l 2; n2 list l 1", false),
    ] {
        let history = history(calls);
        let proof = restated("lost-commits", &history);
        assert!(!(is_only_read && proof.title.contains("An acknowledged")), "{calls}: {proof:?}");
        let check = Check::new("lost-commits", Expected::Holds, Verdict::Violated(proof));
        assert_eq!(is_loss_only_read(&[check], &history), is_only_read, "{calls}");
    }
    let history = history("n1 write x 7 ?; n1 read x 7; n2 read x nil");
    assert_eq!(restated("lost-commits", &history).title, "A write to x was read, and then lost");
    let title = restated("linearizable", &history).title;
    assert_eq!(title, "A client did not see a write to x that had already been read");
}

#[test]
fn a_list_lacks_an_element() {
    let proof =
        restated("linearizable", &history("n1 append l 1; n1 append l 2; n1 append l 3; n2 list l 1"));
    assert!(proof.summary.ends_with("At 4.200 s, n2 returned l without 3"), "{proof:?}");
}

#[test]
fn a_compare_and_set_may_be_the_wrong_answer() {
    let proof = restated("linearizable", &history("n1 write x 1; n1 write x 2; n2 cas x 1 3"));
    assert!(
        proof.summary.ends_with("n2 accepted a compare-and-set from the older value 1 to 3"),
        "{proof:?}"
    );
}

#[test]
fn other_proofs_stay_as_they_are() {
    for calls in [
        "n1 write x 1; n1 read x 9",
        "n1 write x 1; n1 write x 2 failed; n1 read x 2",
        "n1 write x 1; n1 write x 1; n1 write x 2; n1 read x 1",
    ] {
        let history = history(calls);
        let proof = restated("linearizable", &history);
        assert_eq!(proof, found("linearizable", &history, 1), "{calls}");
        assert!(in_chinese("linearizable", &proof, &history).unwrap().contains("从 x 读到 "), "{calls}");
    }
}

#[test]
fn clients_with_large_numbers_get_names() {
    let names = [7, 1_000_000, 1_000_000_002].map(ProcessId).map(client_name);
    assert_eq!(names, ["client 7", "last client", "scenario client 3"]);
}
