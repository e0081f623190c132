//! Names the places of the faults that stall threads, and gives them more chances. Pure.
//!
//! A fault with `at: any` draws other places in each run. With their names, it stalls there every time, also after a rebuild.

use checker::params::Param;
use nemesis::faults::{STALL_CALLEES, STALL_PLACES, STALL_THREAD, stall_means, stalled_places};
use suite::{FaultStep, FaultUse, Suite};

use super::faults;
use super::forms::TURNS_MAX;

/// A race shows in a small share of the stalls, so a suite needs hundreds of them, however short the failover time of its store is.
pub(super) const DURATION_NS_MIN: u64 = 12_000_000_000;
/// The factor for longer stalls. On a busy host, the calls that must overtake a stalled thread take longer than the usual stall.
const LONGER_HOLD: u64 = 3;

/// The places that a fault names. `None` if it draws them, or stalls nothing.
pub(super) fn named_places(used: &FaultUse) -> Option<Vec<&str>> {
    stalled_places(&used.fault, &used.settings).filter(|places| !places.is_empty())
}

/// The fault that stalls at these places alone. `None` if there are none.
pub(super) fn at_places(used: &FaultUse, places: &[&str]) -> Option<FaultUse> {
    let list = places.iter().map(|place| Param::Text((*place).to_owned())).collect();
    let mut used = used.clone();
    used.settings.0.insert(STALL_PLACES.to_owned(), Param::List(list));
    (!places.is_empty()).then_some(used)
}

/// The suite whose stalls include the callees of their functions. Moving a race into a helper must not make its suite pass.
pub fn with_callees(suite: &Suite) -> Suite {
    faults::with_plan(suite, |plan| {
        for step in &mut plan.steps {
            if let FaultStep::Fault(used) = step
                && named_places(used).is_some()
                && stall_means(&used.fault, &used.settings).breakpoints
            {
                used.settings.0.insert(STALL_CALLEES.to_owned(), Param::Flag(true));
            }
        }
    })
}

/// The suite whose stalls are all at these places, whichever they had before.
pub fn moved_to(suite: &Suite, places: &[&str]) -> Suite {
    faults::rebuilt(suite, &mut |_, used| match stalled_places(&used.fault, &used.settings) {
        Some(_) => at_places(used, places),
        None => Some(used.clone()),
    })
}

/// The suite with enough turns and time to last this long.
pub(super) fn prolonged(suite: &Suite, duration_ns: u64) -> Suite {
    let mut longer = Suite { duration_ns: suite.duration_ns.max(duration_ns), ..suite.clone() };
    if let Some(plan) = &mut longer.faults {
        let delay = |step: &FaultStep| if let FaultStep::Delay(ns) = step { *ns } else { 0 };
        let turn_ns = plan.steps.iter().map(delay).fold(1, u64::saturating_add);
        plan.repeat = (duration_ns.div_ceil(turn_ns).min(TURNS_MAX.into()) as u32).max(plan.repeat);
    }
    longer
}

/// The suite with longer stalls. They stay well below the failover time, so that none causes an election.
pub(super) fn with_longer_hold(suite: &Suite) -> Suite {
    let hold_max = episodes::fault_patterns::round(0.3 * crate::replay::failover_ns(suite) as f64);
    faults::rebuilt(suite, &mut |_, used| {
        let mut used = used.clone();
        if let (STALL_THREAD, Some(Param::Duration(hold))) = (&*used.fault, used.settings.0.get_mut("hold")) {
            *hold = hold.saturating_mul(LONGER_HOLD).min(hold_max).max(*hold);
        }
        Some(used)
    })
}

/// The suite whose steps stall at none but these places. `None` if that changes nothing.
pub fn only_at(suite: &Suite, places: &[String]) -> Option<Suite> {
    let has_steps = suite.faults.as_ref().is_some_and(|plan| !plan.steps.is_empty());
    if places.is_empty() || !has_steps {
        return None;
    }
    let mut is_changed = false;
    let narrowed = faults::rebuilt(suite, &mut |_, used| {
        let Some(own) = stalled_places(&used.fault, &used.settings) else { return Some(used.clone()) };
        let mut left = Vec::from_iter(places.iter().map(String::as_str));
        left.retain(|place| own.is_empty() || own.contains(place));
        is_changed |= left.len() != own.len();
        at_places(used, &left)
    });
    is_changed.then_some(narrowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn suite(steps: &str) -> Suite {
        let text = format!(
            "version: 1\nname: s\nsystem: {{ use: raftkv, nodes: 3 }}\nworkload: {{ kind: register }}\nduration: 9s\n\
             faults: {{ steps: [{steps}, wait: 1s, kill: {{ target: n1 }}] }}\n"
        );
        suite::read_file("s", text.as_bytes(), &[], &suite::registry()).unwrap().suites.remove(0)
    }

    #[test]
    fn drawn_places_get_their_names_and_are_then_parts_of_their_own() {
        let places = ["kv::commit", "raft.(*raft).step"].map(str::to_owned);
        let named = only_at(&suite("stall-thread: { target: all }"), &places).unwrap();
        assert_eq!(named, suite("stall-thread: { target: all, at: ['kv::commit', 'raft.(*raft).step'] }"));
        assert_eq!(only_at(&named, &places), None);
        assert_eq!((faults::count(&named), faults::parts(&named).len()), (3, 3));
        assert_eq!(Some(faults::without(&named, &|part| part == 1)), only_at(&named, &places[..1]));
    }
}
