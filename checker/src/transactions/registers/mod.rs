//! Transactions of writes and reads of registers, at every level.
//!
//! A value names its writer, but a register does not show the order of its writes. [`facts`] collects who read whose write. That
//! decides the levels up to read committed. For the stronger ones, [`search`] looks for an order of the writes that leaves the
//! dependencies without a forbidden cycle. The problem is NP-complete (Biswas and Enea, "On the Complexity of Checking Transactional
//! Consistency", 2019), so the budget may end first.
//! Invariant: without an anomaly, such an order was found. An anomaly holds in every order of the writes.

mod explain;
mod facts;
mod graph;
mod search;

use super::anomaly::FoundAnomaly;
use super::watch::BudgetWatch;
use super::{Isolation, Transactions};
use crate::verdict::Cause;

/// Looks for an anomaly that the level forbids.
pub(super) fn look(
    transactions: &Transactions,
    level: Isolation,
    watch: &mut BudgetWatch<'_>,
    found: &mut Vec<FoundAnomaly>,
) -> Result<(), Cause> {
    watch.begin("the look at what was read")?;
    let facts = facts::Facts::of(transactions, level, watch, found)?;
    if found.is_empty() {
        watch.begin("the search for an order of the writes")?;
        let conflict = search::conflict(transactions, &facts, level, watch)?;
        found.extend(conflict.map(|conflict| explain::anomaly(transactions, &facts, &conflict)));
    }
    Ok(())
}
