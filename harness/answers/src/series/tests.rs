//! Series of synthetic runs: how many are made, and which one is the answer.

use suite::scenario::WorstCase;
use suite::{Bilingual, Language};

use super::*;
use crate::answer::{Numbers, Outage, Violation};

const SECOND: u64 = 1_000_000_000;

/// `.` is safe, `s` stalls for 8 s, `w` waits 8 s for the healing, `c` waits 2 s for it, `L` loses writes, `o` needs an operator, `?`
/// is not tested, and `e` has stale reads before its fault and stalls. In `m`, the scenario stops waiting for a majority too early.
/// `d` leaves a node in doubt.
fn run(letter: char) -> Answer {
    let mut answer = Answer::blank(&crate::rows::control().unwrap());
    if letter == '?' {
        answer.not_tested = Some(NotTested::NoEffect { why: "too early".to_owned() });
        return answer;
    }
    if letter == 'd' {
        answer.not_tested = Some(NotTested::Undecided { why: "n2 may not have come back".to_owned() });
        return Answer { is_node_in_doubt: true, ..answer };
    }
    let (verdict, ms) = match letter {
        's' | 'w' | 'e' | 'm' => (AnswerVerdict::Stalls, 8000),
        'c' => (AnswerVerdict::Stalls, 2000),
        'L' => (AnswerVerdict::Unsafe, 100),
        'o' => (AnswerVerdict::NeedsOperator, 100),
        _ => (AnswerVerdict::Safe, 100),
    };
    let lasted_until_healing = matches!(letter, 'w' | 'c');
    let outage = Outage {
        ms,
        lasted_until_healing,
        after_healing_ms: lasted_until_healing.then_some(700),
        has_ended: true,
    };
    if letter == 'e' {
        let check = "stale-read".to_owned();
        answer.without_fault.push(Violation {
            check,
            proof: String::new(),
            proof_zh: None,
            page: "page".into(),
        });
    }
    Answer {
        verdict,
        stall: (verdict == AnswerVerdict::Stalls).then_some(Stall::DespiteMajority),
        is_wait_cut_short: letter == 'm',
        data: Some(if letter == 'L' { Data::Lost } else { Data::Kept }),
        numbers: Some(Numbers {
            lost_writes: Some(if letter == 'L' { 12 } else { 0 }),
            ..Numbers::default()
        }),
        service: Some(Service {
            writes: Some(outage),
            reads: Some(outage),
            limit_ms: 5000,
            before_fault: None,
            during_fault: None,
        }),
        ..answer
    }
}

/// Plays a series, which must ask for exactly these runs. Returns it with the failover times of the runs, in seconds.
#[track_caller]
fn play(case: Case, is_race: bool, letters: &str) -> (Series, Vec<u64>) {
    let mut series = Series::new(case, is_race, SECOND);
    let mut times = Vec::new();
    for letter in letters.chars() {
        times.push(series.next_failover_ns().unwrap_or_else(|| panic!("{letters} ends early")) / SECOND);
        series.add(run(letter));
    }
    assert_eq!(series.next_failover_ns(), None, "{letters} goes on");
    (series, times)
}

fn both_cases(ordinary: &str, worst: &str) -> Answer {
    let text = |en: &str| Bilingual { en: en.to_owned(), zh: String::new() };
    let series = [play(Case::Ordinary, false, ordinary).0, play(Case::Worst, false, worst).0];
    let worst_case = WorstCase { with: text("with lag"), without: text("without lag") };
    Answer { worst_case: Some(worst_case), ..combine(&series).unwrap() }
}

#[test]
fn a_stall_is_confirmed_by_the_same_limit_and_a_proof_is_never_outvoted() {
    for (letters, verdict, times) in [
        (".", AnswerVerdict::Safe, &[1][..]),
        ("L", AnswerVerdict::Unsafe, &[1]),
        ("ss", AnswerVerdict::Stalls, &[1, 1]),
        ("ws", AnswerVerdict::Stalls, &[1, 3]),
        ("s.s", AnswerVerdict::Stalls, &[1, 1, 1]),
        ("s..", AnswerVerdict::Safe, &[1, 1, 1]),
        ("s?", AnswerVerdict::Stalls, &[1, 1]),
        ("sL", AnswerVerdict::Unsafe, &[1, 1]),
        ("so", AnswerVerdict::NeedsOperator, &[1, 1]),
        ("c.", AnswerVerdict::Safe, &[1, 3]),
        ("cw", AnswerVerdict::Stalls, &[1, 3]),
        ("c?", AnswerVerdict::Stalls, &[1, 3]),
        ("m.", AnswerVerdict::Safe, &[1, 3]),
        ("ms", AnswerVerdict::Stalls, &[1, 3]),
        ("?.", AnswerVerdict::Safe, &[1, 2]),
        ("??", AnswerVerdict::NotTested, &[1, 2]),
        ("e..", AnswerVerdict::UnsafeWithoutFault, &[1, 1, 1]),
    ] {
        let (series, asked) = play(Case::Worst, false, letters);
        assert_eq!((combine(&[series]).unwrap().verdict, asked.as_slice()), (verdict, times), "{letters}");
    }
}

#[test]
fn only_harm_outweighs_a_run_that_leaves_a_node_in_doubt() {
    let of_race = |letters| combine(&[play(Case::Worst, true, letters).0]).unwrap().verdict;
    assert_eq!(
        ["d", ".d.", ".dL"].map(of_race),
        [AnswerVerdict::NotTested, AnswerVerdict::NotTested, AnswerVerdict::Unsafe]
    );
    assert_eq!(both_cases("d", ".").verdict, AnswerVerdict::NotTested);
    assert_eq!(both_cases("d", "o").verdict, AnswerVerdict::NeedsOperator);
}

#[test]
fn a_race_says_how_often_it_was_lost() {
    let answer = combine(&[play(Case::Worst, true, "L.L").0]).unwrap();
    assert_eq!(answer.brief(Language::En), "12 writes lost, in 2 of 3 runs");
    assert!(answer.sentences(Language::En).contains(&"Writes were lost in 2 of 3 runs.".to_owned()));
    let noisy = combine(&[play(Case::Worst, true, ".s.").0]).unwrap();
    assert_eq!(
        (noisy.verdict, noisy.brief(Language::En).as_str()),
        (AnswerVerdict::Safe, "stalled in 1 of 3 runs")
    );
}

#[test]
fn harm_that_a_run_shows_without_the_fault_is_not_counted_as_absent() {
    let mut answer = combine(&[play(Case::Worst, true, "L.L").0]).unwrap();
    (answer.runs[1].verdict, answer.runs[1].data) = (AnswerVerdict::UnsafeWithoutFault, Some(Data::Lost));
    assert!(
        answer.sentences(Language::En).contains(&"The verdict was \"unsafe\" in 2 of 3 runs.".to_owned())
    );
}

#[test]
fn the_answer_says_what_it_took() {
    let answer = both_cases(".", "L");
    assert_eq!((answer.verdict, answer.data), (AnswerVerdict::Unsafe, Some(Data::Lost)));
    assert_eq!(
        answer.sentences(Language::En)[0],
        r#"The result of this fault is "safe" without lag, and "12 writes lost" with lag."#
    );
    assert_eq!(answer.brief(Language::En), "12 writes lost with lag");
    assert_eq!(both_cases("L", "L").brief(Language::En), "12 writes lost");
}

#[test]
fn a_row_is_not_safe_unless_its_worst_case_was_tested() {
    assert_eq!(both_cases(".", "??").verdict, AnswerVerdict::NotTested);
    assert_eq!(both_cases("L", "??").verdict, AnswerVerdict::Unsafe);
    assert_eq!(both_cases("??", ".").verdict, AnswerVerdict::Safe);
    assert_eq!(both_cases("ww", ".").brief(Language::En), "down until the fault ended, back after 700 ms");
}
