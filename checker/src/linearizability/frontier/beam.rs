//! A narrow beam that widens only where it has to.
//!
//! Most of a long history is easy, and a wide beam would pay everywhere for the few places that are not. So the beam is
//! narrow; where it loses its way it goes back a little, becomes wider, and narrow again once it is past the place. If
//! that does not help it goes back further and becomes wider still. Marks to go back to are kept at distances that
//! double, so there are few.
//!
//! Invariant: what arrives is an order; being lost says nothing, unless nothing was ever dropped.

use super::configuration::SearchState;
use super::plan::SweepPlan;
use super::sweep::Sweep;
use super::{Ended, InitialValue, Preference, SweepOptions, Width};
use crate::linearizability::search::Unknowns;
use crate::verdict::Budget;

/// The width of a beam that is not in trouble.
const NARROW: usize = 2;
/// How many times wider, and further back, each attempt at the same place is.
const FACTOR: usize = 4;
/// How often one place is attempted.
const ATTEMPTS: u32 = 5;
/// Events between two marks.
const SPACING: usize = 32;
/// The beam becomes narrow again this many events after the furthest event at which it was lost.
const CALM: usize = 64;

/// A point to go back to.
struct Mark<const W: usize> {
    happened: usize,
    live: Vec<SearchState<W>>,
    dropped: bool,
    bytes: usize,
}

pub(super) struct Beam<'a, 'b, const W: usize> {
    sweep: Sweep<'a, 'b, W>,
    /// The checkpoints, oldest first. The first is the start of the history.
    marks: Vec<Mark<W>>,
    /// The furthest event at which the beam was lost.
    hardest: usize,
    /// The number of retries near `hardest`.
    pub(super) attempts: u32,
}

impl<'a, 'b, const W: usize> Beam<'a, 'b, W> {
    pub(super) fn new(plan: &'a SweepPlan, budget: &'a Budget<'b>) -> Self {
        let options = SweepOptions { width: width(0), unknowns: Unknowns::Counted, lacking: None };
        let sweep = Sweep::new(plan, options, InitialValue::Initially, budget);
        let mut beam = Beam { sweep, marks: Vec::new(), hardest: 0, attempts: 0 };
        beam.mark();
        beam
    }

    /// Advances until the history ends, no configuration is left, or the budget is spent.
    pub(super) fn go(&mut self) -> Ended {
        while !self.sweep.is_over() {
            let happened = self.sweep.shared.happened;
            if self.marks.last().is_some_and(|mark| happened >= mark.happened + SPACING) {
                self.mark();
            }
            if self.attempts > 0 && happened > self.hardest + CALM {
                self.attempts = 0;
                self.sweep.options.width = width(0);
            }
            if let Err(cause) = self.sweep.step() {
                return Ended::Spent(cause);
            }
            if self.sweep.live.is_empty() {
                return if self.sweep.dropped { Ended::Lost } else { Ended::NoWay };
            }
            if self.sweep.trail.is_due() {
                self.tidy();
            }
        }
        self.sweep.arrived()
    }

    /// Goes back to try again, with more effort. `false` if that was done often enough.
    pub(super) fn retry(&mut self) -> bool {
        if self.attempts == ATTEMPTS {
            return false;
        }
        self.attempts += 1;
        let lost_at = self.sweep.shared.happened;
        self.hardest = self.hardest.max(lost_at);
        let back_to = lost_at.saturating_sub(SPACING * FACTOR.pow(self.attempts));
        while self.marks.len() > 1 && self.marks.last().is_some_and(|mark| mark.happened > back_to) {
            self.marks.pop();
        }
        if let Some(mark) = self.marks.last() {
            self.sweep.shared.go_back(mark.happened);
            self.sweep.live.clone_from(&mark.live);
            self.sweep.dropped = mark.dropped;
        }
        self.sweep.options.width = width(self.attempts);
        true
    }

    pub(super) fn happened(&self) -> usize {
        self.sweep.shared.happened
    }

    fn mark(&mut self) {
        let live = self.sweep.live.clone();
        let bytes = live.iter().map(SearchState::bytes).sum();
        let mark = Mark { happened: self.sweep.shared.happened, live, dropped: self.sweep.dropped, bytes };
        self.marks.push(mark);
        self.thin_out();
        self.sweep.set_aside = self.marks.iter().map(|mark| mark.bytes).sum();
    }

    /// Drops every mark whose neighbours are near enough to each other, for their age.
    fn thin_out(&mut self) {
        let now = self.sweep.shared.happened;
        let mut at = self.marks.len().saturating_sub(2);
        while at > 1 {
            let age = |at: usize| now - self.marks[at].happened;
            if age(at - 1) <= 2 * age(at + 1) {
                self.marks.remove(at);
            }
            at -= 1;
        }
    }

    fn tidy(&mut self) {
        let marked = self.marks.iter_mut().flat_map(|mark| &mut mark.live);
        let mut ends: Vec<&mut u32> = marked.chain(&mut self.sweep.live).map(|c| &mut c.trail).collect();
        self.sweep.trail.sweep(&mut ends);
    }
}

/// The width at this attempt. Preferences take turns, because what misled one may not mislead the other.
fn width(attempt: u32) -> Width {
    let preference = if attempt.is_multiple_of(2) { Preference::FewUnknowns } else { Preference::FewWrites };
    Width::Beam(NARROW * FACTOR.pow(attempt), preference)
}
