//! The figures that a run has measured for the claims of its suite.
//!
//! The verdict of a claim keeps its figure only in its description, so the figure is read from there.
//! Invariant: a description without a figure gives none, and the answer then states the bound of the claim.

use checker::verdict::Verdict;
use judge::Judged;
use suite::Claim;

/// A suite has at most one claim of each of these kinds.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(in crate::cli) struct Figures {
    /// For `live`: the longest wait for an answer, or the time until a leader was elected.
    pub(super) wait_ns: Option<u64>,
    /// For `stalls`: the longest time without an answer.
    pub(super) outage_ns: Option<u64>,
    /// For `degrades`: how many times worse the run was than its control.
    pub(super) factor: Option<f64>,
}

impl Figures {
    pub(super) fn new(claims: &[Claim], run: &Judged) -> Self {
        let mut figures = Self::default();
        for claim in claims {
            let check = run.checks.iter().find(|check| check.name == claim.name());
            let Some(Verdict::Holds(coverage)) = check.map(|check| &check.verdict) else { continue };
            match claim {
                Claim::Live(_) => figures.wait_ns = first_time_ns(&coverage.unit),
                Claim::Stalls(_) => figures.outage_ns = first_time_ns(&coverage.unit),
                Claim::Degrades(_) => figures.factor = factor(&coverage.unit),
                Claim::Behaviour(_) => {}
            }
        }
        figures
    }
}

fn first_time_ns(description: &str) -> Option<u64> {
    number_before(" s ", description).map(|seconds| (seconds * 1000.0).round() as u64 * 1_000_000)
}

/// There is no factor if one of the two runs has measured zero.
fn factor(description: &str) -> Option<f64> {
    number_before(" times worse", description).filter(|factor| factor.is_normal())
}

fn number_before(unit: &str, description: &str) -> Option<f64> {
    description.split_once(unit)?.0.rsplit(' ').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_measured_figure_is_read_and_a_bound_is_not() {
        for (description, ns) in [
            ("attempts at writes without an answer, for 0.449 s from 0.113 s on", Some(449_000_000)),
            ("acknowledged writes, never longer than 0.035 s without one", Some(35_000_000)),
            ("election, 1.204 s after the begin: n2 leads term 3", Some(1_204_000_000)),
            ("elections in 2s", None),
        ] {
            assert_eq!(first_time_ns(description), ns, "{description}");
        }
        assert_eq!(factor("comparison: terms.count is 43, 7.17 times worse than the 6 of a"), Some(7.17));
        assert_eq!(factor("comparison: terms.count is 43, inf times worse than the 0 of a"), None);
    }
}
