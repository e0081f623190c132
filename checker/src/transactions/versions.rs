//! The writer of each element, and the order of the elements in each list.

use super::watch::BudgetWatch;
use super::{Element, Fate, MicroOp, Transactions};
use crate::verdict::Cause;

const NONE: u32 = u32::MAX;

/// The place of an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct AppendSite {
    pub(super) transaction: u32,
    /// Whether its transaction appends to the same list again.
    pub(super) place: AppendPosition,
}

/// Whether an append is the last one of its transaction to its list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AppendPosition {
    Last,
    Earlier,
}

/// The writer of each element.
pub(super) struct Writers(Vec<AppendSite>);

impl Writers {
    /// Fails where an element was appended twice, because then a list does not show who wrote it, and where the budget
    /// runs out.
    pub(super) fn new(transactions: &Transactions, watch: &mut BudgetWatch<'_>) -> Result<Self, Cause> {
        let nobody = AppendSite { transaction: NONE, place: AppendPosition::Last };
        let mut writers = vec![nobody; transactions.elements.len()];
        for (number, transaction) in transactions.list.iter().enumerate() {
            watch.visit(1 + transaction.steps.len())?;
            let mut later: Vec<u32> = Vec::new();
            for step in transaction.steps.iter().rev() {
                let MicroOp::Append(element) = step else { continue };
                let key = transactions.key_of(*element);
                let place = if later.contains(&key) { AppendPosition::Earlier } else { AppendPosition::Last };
                later.push(key);
                let writer = &mut writers[element.0 as usize];
                if writer.transaction != NONE {
                    let (_, value) = &transactions.elements[element.0 as usize];
                    let key = super::explain::called(transactions, key);
                    let reason = format!(
                        "{value} is appended to {key} twice, so a list does not show which transaction appended it"
                    );
                    return Err(Cause::Evidence { reason });
                }
                *writer = AppendSite { transaction: number as u32, place };
            }
        }
        Ok(Self(writers))
    }

    /// The append that wrote this element, if there is one.
    pub(super) fn of_element(&self, element: Element) -> Option<AppendSite> {
        Some(self.0[element.0 as usize]).filter(|writer| writer.transaction != NONE)
    }
}

/// The order of the elements of each list.
pub(super) struct Versions {
    /// For each list the longest one that was read, and by whom.
    pub(super) longest: Vec<(Vec<Element>, u32)>,
    /// Whether somebody read the element.
    pub(super) observed: Vec<bool>,
    /// The position of each element in the longest read of its list.
    places: Vec<u32>,
}

impl Versions {
    /// Derives the order of each list from its longest read. Fails if the budget ends first.
    pub(super) fn new(transactions: &Transactions, watch: &mut BudgetWatch<'_>) -> Result<Self, Cause> {
        let mut longest = vec![(Vec::new(), NONE); transactions.keys.len()];
        let mut observed = vec![false; transactions.elements.len()];
        for (number, key, seen) in reads(transactions) {
            watch.visit(1 + seen.len())?;
            let known: &mut (Vec<Element>, u32) = &mut longest[key as usize];
            if known.1 != NONE && known.0.starts_with(seen) {
                // All of it was observed before.
                continue;
            }
            for element in seen {
                observed[element.0 as usize] = true;
            }
            if known.1 == NONE || seen.len() > known.0.len() {
                known.0.clear();
                known.0.extend_from_slice(seen);
                known.1 = number;
            }
        }
        let mut places = vec![NONE; transactions.elements.len()];
        for (order, _) in &longest {
            for (place, element) in order.iter().enumerate() {
                places[element.0 as usize] = place as u32;
            }
        }
        Ok(Self { longest, observed, places })
    }

    /// Discards the order of a list whose reads contradict each other.
    pub(super) fn forget(&mut self, key: u32) {
        let (order, reader) = &mut self.longest[key as usize];
        for element in order.drain(..) {
            self.places[element.0 as usize] = NONE;
        }
        *reader = NONE;
    }

    /// Where the element stands in the longest list that was read.
    pub(super) fn place(&self, element: Element) -> Option<u32> {
        Some(self.places[element.0 as usize]).filter(|&place| place != NONE)
    }

    /// Whether `seen` is a prefix of the longest read of the list.
    pub(super) fn agrees(&self, key: u32, seen: &[Element]) -> bool {
        self.longest[key as usize].0.starts_with(seen)
    }
}

/// Every list that a committed transaction read.
pub(super) fn reads(transactions: &Transactions) -> impl Iterator<Item = (u32, u32, &[Element])> {
    let committed =
        transactions.list.iter().enumerate().filter(|(_, transaction)| transaction.fate == Fate::Committed);
    committed.flat_map(|(number, transaction)| {
        transaction.steps.iter().filter_map(move |step| match step {
            MicroOp::Read { key, seen: Some(seen) } => Some((number as u32, *key, seen.as_ref())),
            MicroOp::Read { seen: None, .. } | MicroOp::Append(_) => None,
        })
    })
}
