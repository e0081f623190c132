//! The checker against the oracle, on random histories of every model.

use super::*;

/// How many histories of each model: more of them with `RAFTCHECK_ORACLE_ROUNDS`, or with the example `oracle`.
fn rounds() -> u64 {
    let typed = std::env::var("RAFTCHECK_ORACLE_ROUNDS").ok();
    typed.map_or(testkit::quick_or_full(200, 20_000), |text| {
        text.parse().expect("RAFTCHECK_ORACLE_ROUNDS is a number")
    })
}

fn agrees(specification: Specification) {
    let report = compare(specification, testkit::seed(), rounds());
    println!("{specification}: {report:?}");
    let few = rounds() / 10;
    assert!(report.hold > few && report.violated > few, "lopsided: {report:?}");
}

/// A dequeue of unknown outcome may have taken one element or another.
#[test]
fn no_rule_accuses_for_a_wrong_guess_at_what_unknown_calls_did() {
    let histories = rounds() * testkit::quick_or_full(2, 5);
    for specification in MODELS {
        let report = compare_guesses(specification, testkit::seed(), histories);
        println!("{specification}: {report:?}");
        let is_queue = matches!(specification, Specification::FifoQueue | Specification::UnorderedQueue);
        let decided = report.rule_holds > histories / 20 * 19;
        assert!(decided || !is_queue, "{specification}: too little is decided: {report:?}");
    }
}

/// Large histories that hold: most must be found to, and none to be violated.
#[test]
fn large_histories_that_hold_are_not_accused() {
    // A handful of histories says nothing about the share that is decided.
    let is_small_sample = rounds() < 10_000;
    for specification in MODELS {
        let report =
            compare_large(specification, testkit::seed(), rounds() / testkit::quick_or_full(100, 40));
        println!("{specification}: {report:?}");
        assert!(report.hold > 0 && report.violated == 0, "{specification}: {report:?}");
        assert!(
            is_small_sample || report.hold > report.undecided * 4,
            "{specification}: too little is decided: {report:?}"
        );
    }
}

#[test]
fn registers_agree_with_the_oracle() {
    [Specification::Register, Specification::CasRegister, Specification::Kv].into_iter().for_each(agrees);
}

#[test]
fn collections_agree_with_the_oracle() {
    [Specification::Append, Specification::Set, Specification::Counter].into_iter().for_each(agrees);
}

#[test]
fn queues_agree_with_the_oracle() {
    [Specification::FifoQueue, Specification::UnorderedQueue].into_iter().for_each(agrees);
}

#[test]
fn locks_agree_with_the_oracle() {
    [Specification::Mutex, Specification::OwnerMutex, Specification::FencedLock].into_iter().for_each(agrees);
}

#[test]
fn multi_registers_agree_with_the_oracle() {
    agrees(Specification::MultiRegister);
}
