//! Anomalies without a cycle: one or two transactions show it.

use rustc_hash::{FxHashMap, FxHashSet};

use super::anomaly::FoundAnomaly;
use super::explain::{called, element, list};
use super::own;
use super::versions::{AppendPosition, Versions, Writers, reads};
use super::watch::BudgetWatch;
use super::{Element, Fate, MicroOp, Transactions};
use crate::verdict::{Anomaly, Cause, PERHAPS_UNKNOWN, Summary};

/// The first occurrence of each kind of anomaly, as far as the budget reaches. Returns the lists whose reads contradict
/// each other or themselves, so that nobody knows the order of their elements.
pub(super) fn anomalies(
    transactions: &Transactions,
    writers: &Writers,
    versions: &Versions,
    watch: &mut BudgetWatch<'_>,
    found: &mut Vec<FoundAnomaly>,
) -> Result<FxHashSet<u32>, Cause> {
    // There are so few kinds that looking through them costs less than a table.
    let mut note = |one: Option<FoundAnomaly>| {
        if let Some(one) = one
            && found.iter().all(|known| known.anomaly != one.anomaly)
        {
            found.push(one);
        }
    };
    watch.begin("the look at what was read")?;
    let mut marks = Marks::new(transactions);
    let mut disputed = FxHashSet::default();
    // For each list, the length of the prefix of its longest read that was checked and has no duplicates. A read within
    // that prefix shows nothing new.
    let mut plain = vec![0; versions.longest.len()];
    for (reader, key, seen) in reads(transactions) {
        watch.visit(1 + seen.len())?;
        let agrees = versions.agrees(key, seen);
        let plain = &mut plain[key as usize];
        let mut fresh = seen;
        if agrees && seen.len() <= *plain {
            fresh = &[];
        } else if let Some(found) = duplicate(transactions, reader, key, seen, &mut marks) {
            disputed.insert(key);
            note(Some(found));
        } else if agrees {
            fresh = &seen[*plain..];
            *plain = seen.len();
        }
        if !agrees {
            disputed.insert(key);
            note(incompatible(transactions, versions, reader, key, seen));
        }
        for &element in fresh {
            // Its writer is the same for every later read of it.
            if marks.is_new(element) {
                note(wrong_writer(transactions, writers, reader, key, element));
            }
        }
        if let Some(&last) = seen.last() {
            note(intermediate(transactions, writers, reader, key, last));
        }
    }
    watch.begin("the look at single transactions")?;
    let mut known = FxHashMap::default();
    for number in 0..transactions.list.len() as u32 {
        watch.visit(1 + transactions.list[number as usize].steps.len())?;
        own::anomalies(transactions, versions, number, &mut known, &mut note, &mut disputed);
    }
    watch.begin("the look for lost updates")?;
    note(lost_update(transactions, watch)?);
    Ok(disputed)
}

/// Marks for each element, set during the pass over the reads. They are a table, because there may be hundreds of millions of
/// lookups.
struct Marks {
    /// For each element: the last read that showed it, counted from 1.
    latest: Vec<u32>,
    /// For each element: whether its writer has been checked.
    looked: Vec<bool>,
    read: u32,
}

impl Marks {
    fn new(transactions: &Transactions) -> Self {
        let elements = transactions.elements.len();
        Marks { latest: vec![0; elements], looked: vec![false; elements], read: 0 }
    }

    /// The first element that a read shows twice.
    fn twice(&mut self, seen: &[Element]) -> Option<Element> {
        self.read += 1;
        let read = self.read;
        seen.iter()
            .find(|element| std::mem::replace(&mut self.latest[element.0 as usize], read) == read)
            .copied()
    }

    fn is_new(&mut self, element: Element) -> bool {
        !std::mem::replace(&mut self.looked[element.0 as usize], true)
    }
}

pub(super) fn found_anomaly(
    anomaly: Anomaly,
    transactions: Vec<u32>,
    text: impl Into<Summary>,
) -> Option<FoundAnomaly> {
    Some(FoundAnomaly::direct(anomaly, transactions, text))
}

fn duplicate(
    transactions: &Transactions,
    reader: u32,
    key: u32,
    seen: &[Element],
    marks: &mut Marks,
) -> Option<FoundAnomaly> {
    let twice = element(transactions, marks.twice(seen)?);
    let text = format!(
        "T1 read {} and saw {twice} twice, but nobody appended {twice} twice",
        called(transactions, key)
    );
    found_anomaly(Anomaly::DuplicateElements, vec![reader], text)
}

fn incompatible(
    transactions: &Transactions,
    versions: &Versions,
    reader: u32,
    key: u32,
    seen: &[Element],
) -> Option<FoundAnomaly> {
    let (longest, other) = &versions.longest[key as usize];
    let place = seen.iter().zip(longest).position(|(one, other)| one != other)?;
    let one = element(transactions, seen[place]);
    let two = element(transactions, longest[place]);
    let (who, readers) = match *other == reader {
        true => ("T1 read it twice and saw", vec![reader]),
        false => ("T1 and T2 saw", vec![reader, *other]),
    };
    let text = Summary::from(format!(
        "there is no single order of {}: as element {}, {who} {one} and {two}",
        called(transactions, key),
        place + 1
    ))
    .then("Appends never change what is already there");
    found_anomaly(Anomaly::IncompatibleOrder, readers, text)
}

/// An element that nobody appended, or whose transaction aborted.
fn wrong_writer(
    transactions: &Transactions,
    writers: &Writers,
    reader: u32,
    key: u32,
    seen: Element,
) -> Option<FoundAnomaly> {
    let key = called(transactions, key);
    let shown = element(transactions, seen);
    match writers.of_element(seen) {
        None => {
            let text = format!("T1 read {key} and saw {shown}, but no transaction appended {shown}");
            found_anomaly(Anomaly::GarbageRead, vec![reader], text)
        }
        Some(writer) if transactions.list[writer.transaction as usize].fate == Fate::Aborted => {
            let text = Summary::from(format!(
                "T2 read {key} and saw {shown}, but T1, which appended {shown}, was reported as failed"
            ))
            .then(PERHAPS_UNKNOWN);
            found_anomaly(Anomaly::G1a, vec![writer.transaction, reader], text)
        }
        Some(_) => None,
    }
}

/// A list that ends in the middle of somebody else's appends.
fn intermediate(
    transactions: &Transactions,
    writers: &Writers,
    reader: u32,
    key: u32,
    last: Element,
) -> Option<FoundAnomaly> {
    let writer = writers.of_element(last)?;
    if writer.transaction == reader || writer.place == AppendPosition::Last {
        return None;
    }
    let steps = &transactions.list[writer.transaction as usize].steps;
    let next =
        steps.iter().skip_while(|step| **step != MicroOp::Append(last)).skip(1).find_map(
            |step| match step {
                MicroOp::Append(next) if transactions.key_of(*next) == key => Some(*next),
                _ => None,
            },
        )?;
    let text = format!(
        "T2 saw half of T1: it read {} with {1} as the last element, but T1 appended {1} and {2}",
        called(transactions, key),
        element(transactions, last),
        element(transactions, next)
    );
    found_anomaly(Anomaly::G1b, vec![writer.transaction, reader], text)
}

/// Two transactions that read a list in the same version and then appended to it.
fn lost_update(
    transactions: &Transactions,
    watch: &mut BudgetWatch<'_>,
) -> Result<Option<FoundAnomaly>, Cause> {
    let mut updates: FxHashMap<(u32, usize, Option<Element>), u32> = FxHashMap::default();
    for (number, transaction) in transactions.list.iter().enumerate() {
        watch.visit(1 + transaction.steps.len())?;
        if transaction.fate != Fate::Committed {
            continue;
        }
        let mut first: FxHashMap<u32, Option<&[Element]>> = FxHashMap::default();
        for step in &transaction.steps {
            match step {
                MicroOp::Read { key, seen: Some(seen) } => {
                    first.entry(*key).or_insert(Some(seen));
                }
                MicroOp::Read { seen: None, .. } => {}
                MicroOp::Append(element) => {
                    let key = transactions.key_of(*element);
                    // A read after the transaction's own append says nothing about the version before.
                    let Some(read) = first.entry(key).or_insert(None).take() else { continue };
                    let version = (key, read.len(), read.last().copied());
                    if let Some(other) = updates.insert(version, number as u32) {
                        let text = Summary::from(format!(
                            "T1 and T2 both read {} as {} and then appended to it",
                            called(transactions, key),
                            list(transactions, read)
                        ))
                        .then("Neither saw the append of the other");
                        return Ok(found_anomaly(Anomaly::LostUpdate, vec![other, number as u32], text));
                    }
                }
            }
        }
    }
    Ok(None)
}
