//! Which isolation a history has: the strongest level that it satisfies, and the anomalies that keep it from the stronger ones.
//!
//! Invariant: a level is named only after a complete search has found nothing that it forbids.

use super::{Anomaly, Consistency, Isolation, Objects, Transactions, explain, forbidden};
use crate::verdict::{Budget, Cause, Counterexample};

/// The levels that a survey tells apart, strongest first. Each implies the next.
const LEVELS: [Consistency; 5] = [
    Consistency::StrictSerializable,
    Consistency::Serializable,
    Consistency::SnapshotIsolation,
    Consistency::ReadCommitted,
    Consistency::ReadUncommitted,
];

/// The result of [`survey`].
#[derive(Clone, Debug)]
pub struct Survey {
    /// `None` if the history satisfies no level.
    pub strongest: Option<Isolation>,
    /// Each kind of anomaly that was found, with its shortest proof. Those that need the fewest assumptions come first.
    pub anomalies: Vec<(Anomaly, Counterexample)>,
}

/// Judges the transactions at each level, until one holds. It fails if the budget ends before that is decided.
pub fn survey(transactions: &Transactions, objects: Objects, budget: &Budget<'_>) -> Result<Survey, Cause> {
    let mut anomalies: Vec<(Anomaly, Counterexample)> = Vec::new();
    for level in LEVELS.map(Isolation::from) {
        if anomalies.iter().any(|(anomaly, _)| level.forbids(*anomaly)) {
            continue;
        }
        let (found, looked) = forbidden(transactions, objects, level, budget);
        if found.is_empty() {
            return looked.map(|()| Survey { strongest: Some(level), anomalies });
        }
        for one in found {
            if anomalies.iter().all(|(known, _)| *known != one.anomaly) {
                anomalies.push((one.anomaly, explain::counterexample(transactions, objects, one)));
            }
        }
    }
    Ok(Survey { strongest: None, anomalies })
}
