//! Decides registers whose values repeat: instant by instant, with the set of possible configurations.
//!
//! Calls take effect as late as possible: when one returns, or when an open call needs what another one makes. What
//! keeps the set of configurations small (each rule is compared with the brute-force oracle, which notices when one of
//! the [`Condition`]s is left out):
//!
//! * A read that is legal takes effect at once.
//! * Unknown calls are counted per kind; a configuration that used fewer of each is better ([`configuration`]).
//! * Hiding: an open write may sit unseen just before any blind write that takes effect while it is open.
//! * A write takes effect early only if an open call needs its value, directly or through unknown CAS.
//! * Absorbing: an open write whose remaining readers are all open sits with them just before the next blind write.
//! * Of open calls that are alike the one that returns first takes effect first. (A write that could be hidden is no
//!   exception here, since it can hide behind its like; with appends it would be one.)
//! * A value that nobody will look for is like any other such; a value that is looked for, is gone, and cannot be made
//!   again ends a configuration.
//!
//! A narrow beam that widens where it has to ([`beam`]) proves "holds"; a stretch of the history with everything
//! before it forgotten ([`window`]), or no limit on unknown calls, proves "violated"; a sweep with nothing left out is
//! exact. Deliberately lacking: more than 4,096 calls open at once, and values that are built from values (lists).
//!
//! References: Lowe, Testing for Linearizability, 2017 (just-in-time linearization).

mod beam;
mod configuration;
mod plan;
mod shared;
mod slots;
mod sweep;
mod trail;
mod window;

#[cfg(test)]
mod tests;

use rustc_hash::{FxHashMap, FxHashSet};

use super::facts::{Facts, ShortestCalls};
use super::kinds::Kind;
use super::search::Unknowns;
use super::shrink::{self, KeptCall};
use super::{Call, OPEN, witness};
use crate::history::Value;
use crate::model::Register;
use crate::verdict::{Budget, Cause};
use beam::Beam;
use plan::SweepPlan;
use sweep::Sweep;
#[cfg(test)]
pub(super) use window::cut;
pub(super) use window::is_contradiction;

/// A condition that makes a pruning rule sound. Tests leave one out to show that it is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Condition {
    /// No write is absorbed while a refused CAS is still to find the state different from something.
    AbsorbOnlyWithoutRefusals,
    /// A write of the value that is there already takes effect anyway: it hides others.
    RewriteHides,
    /// Among equal open calls, the call that returns first takes effect first.
    EarliestLikeFirst,
}

/// How much of the frontier is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Width {
    Whole,
    /// Only this many configurations are kept, chosen by this preference.
    Beam(usize, Preference),
}

/// The criterion by which a configuration counts as promising.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Preference {
    /// Few unknown calls used.
    FewUnknowns,
    /// Few unknown calls used and few open writes gone, taken together.
    FewWrites,
}

/// The value of the register before the first call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InitialValue {
    /// Nil, as at the start of a history.
    Initially,
    Whatever,
}

#[derive(Clone, Copy)]
struct SweepOptions {
    width: Width,
    unknowns: Unknowns,
    /// The condition that a test leaves out.
    lacking: Option<Condition>,
}

/// How a sweep over all events ended.
#[derive(Debug)]
enum Ended {
    /// A configuration arrived, in this order.
    Arrived(Vec<usize>),
    /// A configuration arrived that used more unknown calls than there are.
    Overdrawn,
    /// No configuration is left and none was dropped, so no order exists.
    NoWay,
    /// The sweep gave up or dropped configurations, so its failure proves nothing.
    Lost,
    Spent(Cause),
}

pub(super) enum Decided<'h> {
    Holds(Vec<usize>),
    /// The given calls have no order if the register starts with the given value.
    Violated(Vec<KeptCall<'h>>, InitialValue),
    Undecided(Cause),
}

/// Calls a function with the smallest width that has a slot for every open call of a plan; `$otherwise` where there are
/// too many.
macro_rules! by_width {
    ($plan:expr, $function:ident($($argument:expr),*), $otherwise:expr) => {
        match $plan.width {
            0..=64 => $function::<1>($($argument),*),
            65..=128 => $function::<2>($($argument),*),
            129..=256 => $function::<4>($($argument),*),
            257..=1024 => $function::<16>($($argument),*),
            1025..=4096 => $function::<64>($($argument),*),
            _ => $otherwise,
        }
    };
}

/// Decides the calls of one register; `None` where that is beyond this procedure.
pub(super) fn decide<'h>(calls: &[Call<'h>], budget: &Budget<'_>) -> Option<Decided<'h>> {
    let facts = Facts::of_one(calls);
    let tight = facts.tightened(calls).unwrap_or_else(|| ShortestCalls::loose(calls));
    let plan = SweepPlan::new(&tight.calls, &facts)?;
    match by_width!(plan, by_beam(calls, &tight, &plan, budget), None) {
        None | Some(Decided::Undecided(Cause::Memory { .. })) => {}
        decided => return decided,
    }
    let exact = SweepOptions { width: Width::Whole, unknowns: Unknowns::Counted, lacking: None };
    let relaxed = (!plan.kinds.is_empty()).then_some(SweepOptions { unknowns: Unknowns::Unlimited, ..exact });
    let mut last = None;
    for options in relaxed.into_iter().chain([exact]) {
        last = match sweep_all(&plan, options, InitialValue::Initially, budget) {
            // An order that does not replay would be a bug in this code. In that case another method decides.
            (Ended::Arrived(order), _) if witness::replay(calls, &Register, &order) => {
                Some(Decided::Holds(order))
            }
            (Ended::NoWay, at) => Some(located(calls, &tight, &plan, at, budget)),
            (Ended::Spent(cause), _) => Some(Decided::Undecided(cause)),
            (Ended::Arrived(_) | Ended::Overdrawn | Ended::Lost, _) => None,
        };
        if !matches!(last, Some(Decided::Undecided(Cause::Memory { .. })) | None) {
            break;
        }
    }
    last
}

/// Runs the beam search. When the beam is lost at one place for the second or the fourth time, the events
/// before that place are checked for a contradiction. `None` if neither method decides.
fn by_beam<'h, const W: usize>(
    calls: &[Call<'h>],
    tight: &ShortestCalls<'h>,
    plan: &SweepPlan,
    budget: &Budget<'_>,
) -> Option<Decided<'h>> {
    let mut beam = Beam::<W>::new(plan, budget);
    loop {
        match beam.go() {
            Ended::Arrived(order) if witness::replay(calls, &Register, &order) => {
                return Some(Decided::Holds(order));
            }
            Ended::Arrived(_) | Ended::Overdrawn => return None,
            Ended::NoWay => return Some(located(calls, tight, plan, beam.happened(), budget)),
            Ended::Spent(cause) => return Some(Decided::Undecided(cause)),
            Ended::Lost => {}
        }
        if matches!(beam.attempts, 1 | 3)
            && let Some(stretch) = window::find(calls, plan, beam.happened(), budget)
        {
            return Some(Decided::Violated(stretch, InitialValue::Whatever));
        }
        if (budget.expired)() || !beam.retry() {
            return None;
        }
    }
}

/// The evidence for a sweep that failed at the event `at`: a short window that contradicts itself, or else
/// the calls up to that event.
fn located<'h>(
    calls: &[Call<'h>],
    tight: &ShortestCalls<'h>,
    plan: &SweepPlan,
    at: usize,
    budget: &Budget<'_>,
) -> Decided<'h> {
    match (window::find(calls, plan, at, budget), window::last_return(plan, at)) {
        (Some(stretch), _) => Decided::Violated(stretch, InitialValue::Whatever),
        (None, Some(until)) => Decided::Violated(up_to(calls, tight, until), InitialValue::Initially),
        (None, None) => {
            Decided::Violated(shrink::prefix(calls, &Kind::Register, u32::MAX - 1), InitialValue::Initially)
        }
    }
}

/// The calls that were made up to an instant, and of those that come later one for each value that they look for and that no
/// call makes any more: a configuration ends also where such a value is gone.
fn up_to<'h>(calls: &[Call<'h>], tight: &ShortestCalls<'h>, until: u32) -> Vec<KeptCall<'h>> {
    let later = || tight.calls.iter().enumerate().filter(|(_, call)| call.call > until);
    // A CAS from a value to itself makes nothing.
    let makes = |call: &Call<'h>| call.puts().filter(|value| call.observes() != Some(*value));
    let to_come: FxHashSet<&Value> = later().filter_map(|(_, call)| makes(call)).collect();
    let mut wanted: FxHashMap<&Value, usize> = FxHashMap::default();
    for (at, call) in later().filter(|(_, call)| call.ret != OPEN) {
        let Some(seen) = call.observes().filter(|seen| !to_come.contains(seen)) else { continue };
        let rank = |at: usize| (!calls[at].is_read_only(), calls[at].ret);
        let known = wanted.entry(seen).or_insert(at);
        if rank(at) < rank(*known) {
            *known = at;
        }
    }
    let begun = (0..calls.len()).filter(|&at| calls[at].call <= until);
    let picked = tight.reasons(begun.chain(wanted.into_values()).collect());
    shrink::chosen(calls, picked.into_iter().collect())
}

/// One sweep over everything, and the event at which it ended.
fn sweep_all(
    plan: &SweepPlan,
    options: SweepOptions,
    start: InitialValue,
    budget: &Budget<'_>,
) -> (Ended, usize) {
    by_width!(plan, sweep_with(plan, options, start, budget), (Ended::Lost, 0))
}

fn sweep_with<const W: usize>(
    plan: &SweepPlan,
    options: SweepOptions,
    start: InitialValue,
    budget: &Budget<'_>,
) -> (Ended, usize) {
    let mut sweep = Sweep::<W>::new(plan, options, start, budget);
    while !sweep.is_over() {
        if let Err(cause) = sweep.step() {
            return (Ended::Spent(cause), sweep.shared.happened);
        }
        if sweep.live.is_empty() {
            let ended = if sweep.dropped { Ended::Lost } else { Ended::NoWay };
            return (ended, sweep.shared.happened);
        }
        if sweep.trail.is_due() {
            let mut ends: Vec<&mut u32> = sweep.live.iter_mut().map(|c| &mut c.trail).collect();
            sweep.trail.sweep(&mut ends);
        }
    }
    (sweep.arrived(), sweep.shared.happened)
}
