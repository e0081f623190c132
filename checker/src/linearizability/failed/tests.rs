//! One history for each model in which the effect of a failed call was seen.

use crate::history::formats::{self, CasFailure, Format, NilReads, Reading, Specification};
use crate::linearizability::{FailedCas, check_recording};
use crate::verdict::{Budget, Counterexample, Verdict};

/// Judges calls that were made one after the other: process, function, argument, how it ended, answer.
fn violation(calls: &[(u32, &str, &str, &str, &str)], specification: Specification) -> Counterexample {
    let mut text = String::new();
    for (process, function, argument, end, answer) in calls {
        text += &format!(
            "{{:process {process} :type :invoke :f :{function} :value {argument}}}
             {{:process {process} :type :{end} :f :{function} :value {answer}{}}}\n",
            if *end == "fail" { " :error :timeout" } else { "" }
        );
    }
    judge(&text, &Reading::default(), specification)
}

fn judge(text: &str, reading: &Reading, specification: Specification) -> Counterexample {
    let mut recorded = formats::read(Format::JepsenEdn, text.as_bytes(), reading).unwrap();
    specification.settle(&mut recorded, NilReads::Exact).unwrap();
    let budget = Budget { expired: &|| false, memory_bytes: usize::MAX };
    match check_recording(&recorded.recording, specification, FailedCas::Observe, &budget) {
        Verdict::Violated(found) => found,
        other => panic!("{other:?}\n{text}"),
    }
}

#[test]
#[expect(clippy::too_many_lines, reason = "a table of cases")]
fn the_effect_of_a_failed_call_is_traced_to_it() {
    use Specification::*;
    for (specification, calls, expected) in [
        (
            Register,
            &[(4, "write", "12", "fail", "12"), (5, "read", "nil", "ok", "12")][..],
            "read x -> 12 saw 12, but the call that put 12 there was reported as failed (timeout). If that was a timeout or a lost \
             connection, record it as unknown",
        ),
        (
            CasRegister,
            &[
                (0, "write", "1", "ok", "1"),
                (1, "cas", "[1 2]", "fail", "[1 2]"),
                (2, "read", "nil", "ok", "2"),
            ],
            "saw 2, but the call that put 2 there",
        ),
        (
            Append,
            &[
                (0, "append", "1", "ok", "1"),
                (1, "append", "2", "fail", "2"),
                (2, "read", "nil", "ok", "[1 2]"),
            ],
            "saw 2, but the call that put 2 there",
        ),
        (
            Set,
            &[(0, "add", "1", "ok", "1"), (1, "add", "2", "fail", "2"), (2, "read", "nil", "ok", "[2 1]")],
            "saw 2, but the call that put 2 there",
        ),
        (
            Counter,
            &[(0, "add", "1", "ok", "1"), (1, "add", "5", "fail", "5"), (2, "read", "nil", "ok", "6")],
            "would explain that, but it was reported as failed (timeout)",
        ),
        (
            UnorderedQueue,
            &[(0, "enqueue", "1", "fail", "1"), (1, "dequeue", "nil", "ok", "1")],
            "would explain that, but it was reported as failed (timeout)",
        ),
        (
            FifoQueue,
            &[(0, "enqueue", "1", "fail", "1"), (1, "dequeue", "nil", "ok", "1")],
            "would explain that, but it was reported as failed (timeout)",
        ),
        (
            Mutex,
            &[
                (0, "acquire", "nil", "ok", "nil"),
                (0, "release", "nil", "fail", "nil"),
                (1, "acquire", "nil", "ok", "nil"),
            ],
            "would explain that, but it was reported as failed (timeout)",
        ),
        (
            OwnerMutex,
            &[
                (0, "acquire", "nil", "ok", "nil"),
                (0, "release", "nil", "fail", "nil"),
                (1, "acquire", "nil", "ok", "nil"),
            ],
            "would explain that, but it was reported as failed (timeout)",
        ),
        (
            MultiRegister,
            &[(0, "txn", "[[:w x 1]]", "fail", "[[:w x 1]]"), (1, "txn", "[[:r x nil]]", "ok", "[[:r x 1]]")],
            "would explain that, but it was reported as failed (timeout)",
        ),
    ] {
        let found = violation(calls, specification);
        println!("{}\n", found.summary);
        assert!(found.summary.contains(expected), "{specification:?}: {found:?}");
        assert!(found.summary.contains("record it as unknown"), "{specification:?}: {found:?}");
        let failed = |evidence: &crate::verdict::Evidence| {
            evidence.what.ends_with("(reported as failed)") && evidence.end.is_some()
        };
        assert_eq!(
            found.evidence.iter().filter(|evidence| failed(evidence)).count(),
            1,
            "{specification:?}: {found:?}"
        );
    }
}

#[test]
fn the_effect_of_a_mismatch_is_traced_to_it() {
    let history = |new| {
        let text = format!(
            "{{:process 0 :type :invoke :f :cas :value [1 {new}]}} {{:process 0 :type :fail :f :cas :value [1 {new}]}}
             {{:process 1 :type :invoke :f :read :value nil}} {{:process 1 :type :ok :f :read :value 2}}"
        );
        let reading = Reading { cas_failure: CasFailure::Mismatch, ..Reading::default() };
        judge(&text, &reading, Specification::CasRegister)
    };
    let found = history(2);
    assert!(found.summary.contains("put 2 there was answered with a mismatch"), "{found:?}");
    assert_eq!(found.evidence.len(), 2, "{found:?}");
    assert!(history(3).summary.contains("no operation wrote 2"));
}

/// A failed call that explains nothing is not mentioned.
#[test]
fn other_failed_calls_are_no_suspects() {
    let stale = [
        (0, "write", "1", "ok", "1"),
        (1, "write", "3", "fail", "3"),
        (0, "write", "2", "ok", "2"),
        (1, "write", "1", "fail", "1"),
        (2, "read", "nil", "ok", "1"),
    ];
    let found = violation(&stale, Specification::Register);
    assert!(!found.summary.contains("failed") && found.evidence.len() == 3, "{found:?}");
    let empty = [(0, "add", "1", "ok", "1"), (1, "add", "7", "fail", "7"), (2, "read", "nil", "ok", "5")];
    let found = violation(&empty, Specification::Counter);
    assert!(!found.summary.contains("failed"), "{found:?}");
}
