//! Finds steps of a single transaction that contradict each other.

use rustc_hash::{FxHashMap, FxHashSet};

use super::anomaly::FoundAnomaly;
use super::direct::found_anomaly;
use super::explain::{called, element, list};
use super::versions::Versions;
use super::{Element, Fate, MicroOp, Transactions};
use crate::verdict::Anomaly;

/// A transaction's knowledge of a list, from its own earlier steps.
#[derive(Default)]
pub(super) struct KnownList<'t> {
    /// The transaction's last read of the list.
    read: Option<&'t [Element]>,
    /// The transaction's longest read of the list.
    longest: &'t [Element],
    /// The elements that the transaction has appended since its last read.
    appended: Vec<Element>,
    /// The element that the transaction appended last, and the position of that element in the longest list
    /// that anybody read.
    last: Option<(Element, Option<u32>)>,
}

impl<'t> KnownList<'t> {
    /// Whether the next read may show this.
    fn allows(&self, seen: &[Element]) -> bool {
        match (self.read, seen.strip_suffix(&self.appended[..])) {
            (_, None) => false,
            (None, Some(_)) => true,
            (Some(read), Some(before)) => read == before,
        }
    }

    fn read(&mut self, seen: &'t [Element]) {
        self.read = Some(seen);
        self.appended.clear();
        if seen.len() > self.longest.len() {
            self.longest = seen;
        }
    }

    /// Whether a read showed the element.
    fn showed(&self, versions: &Versions, element: Element) -> bool {
        let place = |element: Element| versions.place(element).map(|place| place as usize);
        // Reads that agree with all others show an element at its place, and this is asked often.
        let at_its_place = place(element).is_some_and(|place| self.longest.get(place) == Some(&element));
        let agrees = |last: &Element| place(*last) == Some(self.longest.len() - 1);
        at_its_place || (!self.longest.last().is_none_or(agrees) && self.longest.contains(&element))
    }
}

/// The anomalies of one transaction, and the lists that show its appends in a wrong order. `known` is scratch memory.
pub(super) fn anomalies<'t>(
    transactions: &'t Transactions,
    versions: &Versions,
    number: u32,
    known: &mut FxHashMap<u32, KnownList<'t>>,
    note: &mut impl FnMut(Option<FoundAnomaly>),
    disputed: &mut FxHashSet<u32>,
) {
    let transaction = &transactions.list[number as usize];
    if transaction.fate == Fate::Aborted {
        return;
    }
    known.clear();
    for step in &transaction.steps {
        match step {
            MicroOp::Append(appended) => {
                let key = transactions.key_of(*appended);
                let of_key = known.entry(key).or_default();
                if of_key.showed(versions, *appended) {
                    let text = format!(
                        "T1 read {} and saw {1}, but T1 itself appended {1} only later",
                        called(transactions, key),
                        element(transactions, *appended)
                    );
                    note(found_anomaly(Anomaly::FutureRead, vec![number], text));
                }
                let place = versions.place(*appended);
                if let Some(before) = of_key.last.replace((*appended, place))
                    && place.is_some()
                    && (before.1.is_none() || place < before.1)
                {
                    disputed.insert(key);
                    note(disordered(transactions, versions, number, before.0, before.1, *appended));
                }
                of_key.appended.push(*appended);
            }
            MicroOp::Read { key, seen: Some(seen) } => {
                let of_key = known.entry(*key).or_default();
                if !of_key.allows(seen) {
                    let expected =
                        list(transactions, &[of_key.read.unwrap_or_default(), &of_key.appended].concat());
                    let text = format!(
                        "T1 contradicts itself: it read {} as {}, but after its own earlier steps the list {} {expected}",
                        called(transactions, *key),
                        list(transactions, seen),
                        if of_key.read.is_some() { "is" } else { "ends with" },
                    );
                    note(found_anomaly(Anomaly::Internal, vec![number], text));
                }
                of_key.read(seen);
            }
            MicroOp::Read { seen: None, .. } => {}
        }
    }
}

/// A list that shows two appends of a transaction in another order than it made them, or the later without the earlier.
fn disordered(
    transactions: &Transactions,
    versions: &Versions,
    number: u32,
    before: Element,
    its_place: Option<u32>,
    appended: Element,
) -> Option<FoundAnomaly> {
    let key = transactions.key_of(appended);
    let reader = versions.longest[key as usize].1;
    let (who, shown) = match reader == number {
        true => ("T1", vec![number]),
        false => ("T2", vec![number, reader]),
    };
    let text = format!(
        "T1 appended {0} to {1} before it appended {2}, but {who} read {1} and saw {2} {3} {0}",
        element(transactions, before),
        called(transactions, key),
        element(transactions, appended),
        if its_place.is_none() { "without" } else { "before" },
    );
    found_anomaly(Anomaly::IncompatibleOrder, shown, text)
}
