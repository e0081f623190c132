//! One occurrence of an anomaly.

use crate::verdict::{Anomaly, Dependency, Summary};

/// An occurrence of an anomaly.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FoundAnomaly {
    pub(super) anomaly: Anomaly,
    /// The transactions that prove it; of a cycle in its order.
    pub(super) transactions: Vec<u32>,
    /// Why these transactions prove it, in words.
    pub(super) why: Summary,
    /// The dependencies of the transactions, if they prove it by a cycle.
    pub(super) cycle: Vec<Dependency>,
}

impl FoundAnomaly {
    /// An anomaly whose proof needs no cycle.
    pub(super) fn direct(anomaly: Anomaly, transactions: Vec<u32>, why: impl Into<Summary>) -> Self {
        Self { anomaly, transactions, why: why.into(), cycle: Vec::new() }
    }

    /// An anomaly that a cycle of dependencies proves.
    pub(super) fn of_cycle(anomaly: Anomaly, transactions: Vec<u32>, cycle: Vec<Dependency>) -> Self {
        let conclusion =
            if cycle.len() == 2 { "So neither can be the first" } else { "So none of them can be the first" };
        let why = Summary::default().then_all(cycle.iter().map(|edge| &edge.why)).then(conclusion);
        Self { anomaly, transactions, why, cycle }
    }

    /// The sort key for reporting. Anomalies that need fewer assumptions come first, and within a kind those
    /// with fewer transactions.
    pub(super) fn rank(&self) -> (Anomaly, usize, Anomaly) {
        (self.anomaly.at_any_time(), self.transactions.len(), self.anomaly)
    }
}
