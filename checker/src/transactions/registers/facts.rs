//! The versions of the registers with their readers, and the anomalies that need no order of the writes.
//!
//! Invariant: a transaction of unknown outcome has a version only if somebody read one of its writes.

use rustc_hash::FxHashMap;

use crate::transactions::anomaly::FoundAnomaly;
use crate::transactions::explain::{called, element, held};
use crate::transactions::watch::BudgetWatch;
use crate::transactions::{Consistency, Element, Fate, Isolation, MicroOp, Transactions};
use crate::verdict::{Anomaly, Cause, PERHAPS_UNKNOWN, Summary};

/// A state of a register that other transactions may read.
#[derive(Default)]
pub(super) struct Version {
    pub(super) key: u32,
    /// The transaction and its last write to the register; `None` for the state before all writes.
    pub(super) write: Option<(u32, Element)>,
    /// The transactions that read this version, and did not write the register afterwards.
    pub(super) readers: Vec<u32>,
    /// The transactions that read this version, and then wrote the register.
    pub(super) updaters: Vec<u32>,
}

/// Everything that the reads say for certain.
pub(super) struct Facts {
    /// The first state of each register, then one version for each element. Some of those are never a state.
    pub(super) versions: Vec<Version>,
    /// For each register, its versions that a transaction left there.
    pub(super) written: Vec<Vec<usize>>,
    /// Whether each transaction took effect.
    pub(super) took_effect: Vec<bool>,
}

/// The place of a write.
#[derive(Clone, Copy)]
struct Write {
    transaction: u32,
    step: usize,
    /// The last write of the same transaction to the same register.
    last: Element,
}

/// Collects the facts, transaction by transaction.
struct Reader<'t> {
    all: &'t Transactions,
    level: Isolation,
    writes: Vec<Option<Write>>,
    facts: Facts,
    found: &'t mut Vec<FoundAnomaly>,
}

impl Facts {
    /// Adds the first forbidden anomaly of each kind to `found`. Fails where a value is written twice, and where the budget ends.
    pub(super) fn of(
        all: &Transactions,
        level: Isolation,
        watch: &mut BudgetWatch<'_>,
        found: &mut Vec<FoundAnomaly>,
    ) -> Result<Facts, Cause> {
        let keys = (0..all.keys.len() as u32).chain(all.elements.iter().map(|(key, _)| *key));
        let facts = Facts {
            versions: keys.map(|key| Version { key, ..Version::default() }).collect(),
            written: vec![Vec::new(); all.keys.len()],
            took_effect: all.list.iter().map(|transaction| transaction.fate == Fate::Committed).collect(),
        };
        let mut reader = Reader { all, level, writes: writes(all, watch)?, facts, found };
        for (number, transaction) in (0..).zip(&all.list) {
            watch.visit(1 + transaction.steps.len())?;
            reader.transaction(number);
        }
        let Reader { writes, mut facts, .. } = reader;
        for (element, write) in (0..).map(Element).zip(writes) {
            let Some(write) = write.filter(|write| write.last == element) else { continue };
            if facts.took_effect[write.transaction as usize] {
                let version = all.keys.len() + element.0 as usize;
                facts.versions[version].write = Some((write.transaction, element));
                facts.written[all.key_of(element) as usize].push(version);
            }
        }
        Ok(facts)
    }
}

/// The write of each element.
fn writes(all: &Transactions, watch: &mut BudgetWatch<'_>) -> Result<Vec<Option<Write>>, Cause> {
    let mut writes = vec![None; all.elements.len()];
    for (transaction, txn) in (0..).zip(&all.list) {
        watch.visit(1 + txn.steps.len())?;
        let mut last = FxHashMap::default();
        for (step, micro_op) in txn.steps.iter().enumerate().rev() {
            let MicroOp::Append(value) = *micro_op else { continue };
            let last = *last.entry(all.key_of(value)).or_insert(value);
            if writes[value.0 as usize].replace(Write { transaction, step, last }).is_some() {
                let key = called(all, all.key_of(value));
                let value = element(all, value);
                let reason = format!(
                    "{value} is written to {key} twice, so a read does not show which transaction wrote it"
                );
                return Err(Cause::Evidence { reason });
            }
        }
    }
    Ok(writes)
}

impl Reader<'_> {
    fn note<S: Into<Summary>>(&mut self, anomaly: Anomaly, transactions: &[u32], why: impl FnOnce() -> S) {
        if self.level.forbids(anomaly) && self.found.iter().all(|known| known.anomaly != anomaly) {
            self.found.push(FoundAnomaly::direct(anomaly, transactions.to_vec(), why()));
        }
    }

    fn transaction(&mut self, number: u32) {
        let all = self.all;
        // The value that the transaction last wrote or read in each register, and the versions that it read since it wrote there.
        let mut known: FxHashMap<u32, Option<Element>> = FxHashMap::default();
        let mut read: FxHashMap<u32, Vec<usize>> = FxHashMap::default();
        for (step, micro_op) in all.list[number as usize].steps.iter().enumerate() {
            match micro_op {
                MicroOp::Append(value) => {
                    known.insert(all.key_of(*value), Some(*value));
                    for version in read.remove(&all.key_of(*value)).unwrap_or_default() {
                        self.update(number, version);
                    }
                }
                MicroOp::Read { key, seen: Some(seen) } => {
                    let seen = seen.first().copied();
                    if let Some(before) = known.insert(*key, seen).filter(|before| *before != seen) {
                        let key = called(all, *key);
                        let seen = held(all, seen);
                        let before = held(all, before);
                        self.note(Anomaly::Internal, &[number], || {
                            format!("T1 contradicts itself: it read {key} as {seen}, but after its own earlier steps it is {before}")
                        });
                    }
                    let version = seen.map_or(Some(*key as usize), |value| self.source(number, step, value));
                    let versions = read.entry(*key).or_default();
                    versions.extend(version.filter(|version| !versions.contains(version)));
                }
                MicroOp::Read { seen: None, .. } => {}
            }
        }
        read.into_values().flatten().for_each(|version| self.facts.versions[version].readers.push(number));
    }

    /// A transaction wrote a register after it had read this version.
    fn update(&mut self, number: u32, version: usize) {
        let all = self.all;
        let Version { key, updaters, .. } = &mut self.facts.versions[version];
        let key = *key;
        let first = updaters.first().copied();
        updaters.push(number);
        if let Some(first) = first.filter(|first| *first != number) {
            let seen = version.checked_sub(all.keys.len()).map(|value| Element(value as u32));
            self.note(Anomaly::LostUpdate, &[first, number], || {
                let key = called(all, key);
                let seen = held(all, seen);
                Summary::from(format!("T1 and T2 both read {key} as {seen} and then wrote it"))
                    .then("Neither saw the write of the other")
            });
        }
    }

    /// The version that a step read, if another transaction left it there.
    fn source(&mut self, reader: u32, step: usize, value: Element) -> Option<usize> {
        let all = self.all;
        let read = |who: &str| {
            format!("{who} read {} and saw {}", called(all, all.key_of(value)), element(all, value))
        };
        let Some(write) = self.writes[value.0 as usize] else {
            self.note(Anomaly::GarbageRead, &[reader], || read("T1") + ", which no transaction wrote there");
            return None;
        };
        let pair = [write.transaction, reader];
        let fate = all.list[write.transaction as usize].fate;
        if write.transaction == reader {
            if step < write.step {
                self.note(Anomaly::FutureRead, &[reader], || {
                    read("T1") + ", but T1 itself wrote that only later"
                });
            }
        } else if fate == Fate::Aborted {
            self.note(Anomaly::G1a, &pair, || {
                Summary::from(format!("{}, but T1, which wrote that, was reported as failed", read("T2")))
                    .then(PERHAPS_UNKNOWN)
            });
        } else if write.last != value {
            self.note(Anomaly::G1b, &pair, || {
                format!(
                    "{}, but T1 replaced that by {} before it ended",
                    read("T2"),
                    element(all, write.last)
                )
            });
        } else if fate == Fate::Committed || self.level.base() > Consistency::ReadUncommitted {
            // Only a dirty read may see a write that is rolled back later.
            self.facts.took_effect[write.transaction as usize] = true;
            return Some(all.keys.len() + value.0 as usize);
        }
        None
    }
}
