//! Whether a cell without a new violation is worse than that of a baseline.
//!
//! Invariant: only like is compared with like. `stalls` counts only under the baseline's limit, and of a scenario that has changed,
//! only the ordinary case counts. A worsening is confirmed only if every attempt shows the same one.

use super::known;
use super::outages::{Growth, KnownOutages};
use super::{Cell, Column, RowHeading};
use crate::{Answer, AnswerVerdict, NS_PER_MS, Stall};
use judge::Recovery;

/// How often a row is asked before a worsening without a proof counts.
pub(super) const ATTEMPTS: usize = 3;

/// What all attempts of a cell have shown.
pub(super) struct Worsening {
    is_of_verdict: bool,
    pub(super) grown_outages: Vec<Growth>,
    pub(super) is_confirmed: bool,
}

/// A cell of a baseline that has a verdict.
pub(super) struct Reference<'a> {
    before: &'a Answer,
    outages: KnownOutages<'a>,
    has_scenario_changed: bool,
}

impl<'a> Reference<'a> {
    pub(super) fn new(
        row: &'a RowHeading,
        baseline: &Column,
        before: &'a Answer,
        has_scenario_changed: bool,
    ) -> Self {
        let failover_ns = baseline.calibration.as_ref().and_then(|calibration| calibration.failover.ns());
        let outages = KnownOutages { row, before, failover_ms: failover_ns.unwrap_or(0) / NS_PER_MS };
        Self { before, outages, has_scenario_changed }
    }

    /// `now` is the answer of `cell`.
    pub(super) fn worsening(&self, cell: &Cell, now: &Answer) -> Option<Worsening> {
        let mut common = self.of_attempt(now)?;
        let mut tested = 1;
        for earlier in
            cell.earlier_answers.iter().filter(|earlier| earlier.verdict != AnswerVerdict::NotTested)
        {
            let other = self.of_attempt(earlier)?;
            common.is_of_verdict &= other.is_of_verdict;
            common
                .grown_outages
                .retain(|own| other.grown_outages.iter().any(|outage| outage.measure == own.measure));
            tested += 1;
        }
        let earlier = &cell.earlier_attempts;
        let is_repeated = earlier.len() + 1 >= ATTEMPTS
            && earlier.iter().any(|verdict| *verdict != AnswerVerdict::NotTested);
        common.is_confirmed = if common.is_of_verdict { is_repeated } else { tested >= ATTEMPTS };
        (common.is_of_verdict || !common.grown_outages.is_empty()).then_some(common)
    }

    /// Whether a reader who sees both cells would take the new one for worse.
    pub(super) fn looks_worse(&self, now: &Answer) -> bool {
        has_worse_verdict(self.before, now) || !self.outages.grown_in(now).is_empty()
    }

    pub(super) fn is_better(&self, now: &Answer) -> bool {
        let before = self.before;
        match (before.verdict, now.verdict) {
            (AnswerVerdict::Unsafe, AnswerVerdict::Unsafe) => {
                known::loses_writes(before) && !known::loses_writes(now)
            }
            (AnswerVerdict::Stalls, _) if !have_one_limit(before, now) => false,
            (AnswerVerdict::Stalls, AnswerVerdict::Stalls) => {
                !is_unavoidable_stall(before) && is_unavoidable_stall(now)
            }
            (before, now) => now.severity() < before.severity(),
        }
    }

    /// `None` if nothing in this attempt can be compared.
    fn of_attempt(&self, now: &Answer) -> Option<Worsening> {
        let ordinary;
        let now = if self.has_scenario_changed {
            ordinary = self.ordinary_case(now)?;
            &ordinary
        } else {
            now
        };
        let is_stall_excused = now.verdict == AnswerVerdict::Stalls
            && (!have_one_limit(self.before, now) || self.outages.is_borderline(now));
        Some(Worsening {
            is_of_verdict: has_new_trouble(self.before, now)
                || (has_worse_verdict(self.before, now) && !is_stall_excused),
            grown_outages: self.outages.grown_in(now),
            is_confirmed: false,
        })
    }

    /// The answer without the steps of the worst case. A run does not record the kind of its stall, so that counts as unchanged.
    fn ordinary_case(&self, now: &Answer) -> Option<Answer> {
        let mut runs = now.runs.clone();
        runs.retain(|run| !run.is_worst_case && run.verdict != AnswerVerdict::NotTested);
        let deciding = runs.iter().find(|run| run.is_deciding)?;
        Some(Answer {
            verdict: deciding.verdict,
            data: deciding.data,
            service: deciding.service,
            stall: self.before.stall,
            numbers: None,
            complaints: Some(Vec::new()),
            runs,
            ..now.clone()
        })
    }
}

/// Whether both answers were judged by the same outage limit. Two answers of older releases have no limit,
/// and count as equal.
pub(super) fn have_one_limit(one: &Answer, other: &Answer) -> bool {
    one.service.map(|service| service.limit_ms) == other.service.map(|service| service.limit_ms)
}

/// Whether the store has begun to complain, or its cluster now stays down.
fn has_new_trouble(before: &Answer, now: &Answer) -> bool {
    let stays_down = |answer: &Answer| {
        answer.numbers.as_ref().is_some_and(|numbers| numbers.recovery == Some(Recovery::ClusterStaysDown))
    };
    !known::shows_more_than_stale_reads(now)
        && (!known::new_complaints(before, now).is_empty() || (stays_down(now) && !stays_down(before)))
}

fn has_worse_verdict(before: &Answer, now: &Answer) -> bool {
    match (before.verdict, now.verdict) {
        // The baseline has this violation too, perhaps without a fault.
        (_, AnswerVerdict::Unsafe) if known::shows_more_than_stale_reads(now) => false,
        (_, AnswerVerdict::UnsafeWithoutFault) => false,
        (AnswerVerdict::Stalls, AnswerVerdict::Stalls) => {
            is_unavoidable_stall(before) && !is_unavoidable_stall(now)
        }
        (before, now) => now.severity() > before.severity(),
    }
}

fn is_unavoidable_stall(answer: &Answer) -> bool {
    answer.stall.is_some_and(Stall::is_inevitable)
}
