//! The leaks in the result of a hunt.

use episodes::leaks::LeakTotals;
use judge::{Leak, LeakCheck, Resource};
use suite::Language;
use util::exit::Exit;

use crate::summary::Summary;
use crate::tests::clean;
use crate::text::Detail;

/// A hunt with one episode of this many cycles of a fault.
fn hunted(fault: &str, cycles: u64, grows: bool) -> Summary {
    let leak = Leak {
        resource: Resource::Threads,
        nodes: vec!["n1".to_owned()],
        fault: fault.to_owned(),
        growth: 40,
        cycles: 20,
        elections: 20,
    };
    let found = Vec::from_iter(grows.then_some(leak));
    let check = LeakCheck { checked: vec![Resource::Threads], found, fault: fault.to_owned(), cycles };
    Summary { leaks: LeakTotals::from_episode(&check, "run"), ..clean(cycles) }
}

#[test]
fn only_a_long_episode_of_the_same_fault_confirms_or_clears_a_growth() {
    let short = || hunted("pause", 29, true);
    for (other, exit) in [
        (hunted("pause", 59, true), Exit::Thresholds),
        (hunted("pause", 59, false), Exit::AsExpected),
        (hunted("pause", 10, false), Exit::Vacuous),
        (hunted("pause", 30, true), Exit::Vacuous),
        (hunted("kill", 59, false), Exit::Vacuous),
    ] {
        for (mut all, second) in [(short(), other.clone()), (other.clone(), short())] {
            all.leaks.add(second.leaks);
            all.leaks.is_failure = true;
            assert_eq!(all.exit(), exit, "{:?}", all.leaks);
        }
    }
}

#[test]
fn the_leaks_of_parts_add_up_and_fail_only_on_request() {
    let mut all = hunted("pause", 29, true);
    all.add(serde_json::from_str(&serde_json::to_string(&hunted("pause", 59, true)).unwrap()).unwrap());
    let text = all.text(Detail::Short, Language::En);
    assert!(text.contains("by 2.0 per election") && text.contains("in 2 of 2 episodes"), "{text}");
    assert_eq!(all.exit(), Exit::AsExpected);
    all.leaks.is_failure = true;
    assert_eq!((all.exit(), all.verdict(Language::En).0), (Exit::Thresholds, "FAIL"));
}

#[test]
fn a_hunt_that_was_to_fail_on_leaks_does_not_pass_without_looking_for_them() {
    let leaks = LeakTotals { is_failure: true, ..LeakTotals::default() };
    assert_eq!(Summary { leaks, ..clean(1) }.exit(), Exit::Vacuous);
}
