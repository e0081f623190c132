//! The figures that a run has measured for the claims of its suite.
//!
//! Invariant: a claim without a figure gives none, and the answer then states the bound of the claim.

use judge::{Figure, Judged};

/// A suite has at most one claim of each of these kinds.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Figures {
    /// For `live`: the longest wait for an answer, or the time until a leader was elected.
    pub(super) wait_ns: Option<u64>,
    /// For `stalls`: the longest time without an answer.
    pub(super) outage_ns: Option<u64>,
    /// For `degrades`: how many times worse the run was than its control.
    pub(super) factor: Option<f64>,
}

impl Figures {
    /// The figures have the precision of the verdict: whole milliseconds, and two decimals of a factor.
    pub(super) fn new(run: &Judged) -> Self {
        let whole_milliseconds = |ns: u64| ns - ns % 1_000_000;
        let mut figures = Self::default();
        for figure in run.checks.iter().filter_map(|check| check.figure) {
            match figure {
                Figure::WaitNs(ns) => figures.wait_ns = Some(whole_milliseconds(ns)),
                Figure::OutageNs(ns) => figures.outage_ns = Some(whole_milliseconds(ns)),
                Figure::Factor(factor) => {
                    figures.factor =
                        Some((factor * 100.0).round() / 100.0).filter(|factor| factor.is_normal());
                }
            }
        }
        figures
    }
}
