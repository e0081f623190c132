//! Judges a history in which reads may see writes that are rolled back later.
//!
//! Such a read proves nothing of the transactions that were rolled back, nor of those that may have been.

use super::{Fate, MicroOp, Transactions};

/// A copy of the history without the elements of transactions that did not certainly commit. The numbers of everything stay.
pub(super) fn left_out(transactions: &Transactions) -> Transactions {
    let mut rest = transactions.clone();
    let mut dirty = vec![false; transactions.elements.len()];
    for transaction in rest.list.iter_mut().filter(|transaction| transaction.fate != Fate::Committed) {
        transaction.fate = Fate::Aborted;
        for step in &transaction.steps {
            if let MicroOp::Append(element) = step {
                dirty[element.0 as usize] = true;
            }
        }
    }
    for step in rest.list.iter_mut().flat_map(|transaction| &mut transaction.steps) {
        if let MicroOp::Read { seen: Some(seen), .. } = step
            && seen.iter().any(|element| dirty[element.0 as usize])
        {
            *seen = seen.iter().copied().filter(|element| !dirty[element.0 as usize]).collect();
        }
    }
    rest
}
