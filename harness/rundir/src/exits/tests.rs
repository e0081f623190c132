//! The table of cases: how a process has ended, under which circumstances, and the excuse that follows.

use super::AllowedExit::{AfterRemoval, Always, AtStart};
use super::ExitExcuse::{Damage, Expected, Fault, RefusedStart, RemovedByStore, Repair};
use super::RepairStage::{Awaited, Running, TakingEffect};
use super::*;

/// The columns of the table, each as a signal and whether the start has failed: an exit code after the node has answered, one before
/// that, a stop, a crash, and a crash before the node has answered.
const ENDINGS: [(Option<&str>, bool); 5] = [
    (None, false),
    (None, true),
    (Some("SIGTERM"), false),
    (Some("SIGABRT"), false),
    (Some("SIGABRT"), true),
];

type Row = (fn(&mut ExitFacts), [Option<ExitExcuse>; 5]);

const EXPECTED: Option<ExitExcuse> = Some(Expected);
const REFUSED: Option<ExitExcuse> = Some(RefusedStart);
const FAULT: Option<ExitExcuse> = Some(Fault);
const DAMAGE: Option<ExitExcuse> = Some(Damage);
const REMOVED: Option<ExitExcuse> = Some(RemovedByStore);
const REPAIR: Option<ExitExcuse> = Some(Repair);

fn exit(facts: ExitFacts, is_failed_start: bool) -> NodeExit {
    let record = ExitRecord {
        node: "n1".to_owned(),
        at: 0,
        status: String::new(),
        is_by_signal: facts.signal.is_some(),
        last: String::new(),
        words: None,
        is_failed_start,
    };
    NodeExit { record, basis: ExitBasis::Facts(facts) }
}

/// Each exit goes through JSON, because the judge sees only the facts that are stored.
fn assert_rows(rows: &[Row]) {
    for (circumstances, excuses) in rows {
        let mut facts = ExitFacts::default();
        circumstances(&mut facts);
        let found = ENDINGS.map(|(signal, is_failed_start)| {
            let exit =
                exit(ExitFacts { signal: signal.map(str::to_owned), ..facts.clone() }, is_failed_start);
            serde_json::from_str::<NodeExit>(&serde_json::to_string(&exit).unwrap()).unwrap().excuse()
        });
        assert_eq!(found, *excuses, "{facts:?}");
    }
}

#[test]
fn a_node_may_exit_only_if_it_was_asked_to_or_a_fault_explains_it() {
    assert_rows(&[
        (|_| {}, [None; 5]),
        (|f| f.is_in_scenario = true, [None; 5]),
        (|f| f.was_outside = true, [None; 5]),
        (|f| f.asked = Some(NodeSignal::Kill), [EXPECTED; 5]),
        (|f| f.asked = Some(NodeSignal::Terminate), [EXPECTED; 5]),
        (|f| f.had_disk_error = true, [FAULT; 5]),
        (|f| f.was_limited = true, [FAULT; 5]),
        (|f| f.was_damaged = true, [DAMAGE; 5]),
        (|f| (f.was_damaged, f.had_disk_error) = (true, true), [FAULT; 5]),
        (|f| f.was_twin = true, [EXPECTED; 5]),
        (|f| (f.was_twin, f.is_in_scenario) = (true, true), [None; 5]),
        (|f| f.was_removed_by_store = true, [REMOVED, REMOVED, None, None, None]),
        (|f| (f.was_removed_by_store, f.was_damaged) = (true, true), [DAMAGE; 5]),
    ]);
}

#[test]
fn a_failed_start_that_a_step_allows_is_reported_unless_something_explains_it() {
    assert_rows(&[
        (|f| f.allowed = Some(AtStart), [None, REFUSED, None, None, REFUSED]),
        (|f| f.allowed = Some(Always), [EXPECTED, REFUSED, EXPECTED, EXPECTED, REFUSED]),
        (|f| f.allowed = Some(AfterRemoval), [EXPECTED; 5]),
        (|f| (f.allowed, f.was_damaged) = (Some(Always), true), [EXPECTED; 5]),
        (|f| (f.allowed, f.was_twin, f.is_in_scenario) = (Some(Always), true, true), [EXPECTED; 5]),
        (
            |f| (f.allowed, f.was_damaged) = (Some(AtStart), true),
            [DAMAGE, EXPECTED, DAMAGE, DAMAGE, EXPECTED],
        ),
        (|f| (f.allowed, f.was_limited) = (Some(AtStart), true), [FAULT, EXPECTED, FAULT, FAULT, EXPECTED]),
        (|f| (f.allowed, f.was_outside) = (Some(AtStart), true), [None, EXPECTED, None, None, EXPECTED]),
    ]);
}

#[test]
fn a_failed_start_is_a_crash_if_its_step_expects_the_node_and_nothing_explains_it() {
    const DEMANDED: Option<super::AllowedExit> = Some(super::AllowedExit::AtStartForCause);
    assert_rows(&[
        (|f| f.allowed = DEMANDED, [None; 5]),
        (|f| (f.allowed, f.was_damaged) = (DEMANDED, true), [DAMAGE, EXPECTED, DAMAGE, DAMAGE, EXPECTED]),
        (|f| (f.allowed, f.was_limited) = (DEMANDED, true), [FAULT, EXPECTED, FAULT, FAULT, EXPECTED]),
        (|f| (f.allowed, f.was_outside) = (DEMANDED, true), [None, EXPECTED, None, None, EXPECTED]),
    ]);
}

#[test]
fn a_repair_explains_giving_up_and_being_stopped_but_no_crash() {
    assert_rows(&[
        (|f| f.repair = Some(Awaited), [REPAIR, REPAIR, None, None, None]),
        (|f| f.repair = Some(Running), [REPAIR, REPAIR, REPAIR, None, None]),
        (|f| f.repair = Some(TakingEffect), [None, REPAIR, REPAIR, None, None]),
        (|f| (f.repair, f.had_disk_error) = (Some(Running), true), [FAULT; 5]),
        (|f| (f.repair, f.asked) = (Some(Running), Some(NodeSignal::Kill)), [EXPECTED; 5]),
        (|f| (f.repair, f.was_damaged) = (Some(Awaited), true), [REPAIR, REPAIR, DAMAGE, DAMAGE, DAMAGE]),
        (|f| (f.repair, f.allowed) = (Some(Awaited), Some(AtStart)), [REPAIR, REPAIR, None, None, REFUSED]),
    ]);
}

#[test]
fn the_own_exits_begin_with_the_unexpected_ones_and_leave_out_the_expected_ones() {
    let excuses = [REFUSED, EXPECTED, DAMAGE, None, FAULT, None];
    let exits = (0..).zip(excuses).map(|(at, excuse)| NodeExit {
        record: ExitRecord { at, ..exit(ExitFacts::default(), false).record },
        basis: ExitBasis::Conclusion(excuse),
    });
    let record = RunRecord { exits: exits.collect(), ..RunRecord::empty() };
    assert_eq!(Vec::from_iter(record.own_exits().iter().map(|exit| exit.at)), [3, 5, 4, 2, 0]);
}
