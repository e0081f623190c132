//! An anomaly in words.

use super::anomaly::FoundAnomaly;
use super::graph::DependencyKind;
use super::shortest::Link;
use super::versions::Versions;
use super::{Element, Fate, MicroOp, Objects, Transaction, Transactions};
use crate::history::{Value, visible};
use crate::verdict::{Actor, Caller, Counterexample, Dependency, Evidence, ViolationKind};

/// Longer lists are shown by their ends.
const SHOWN: usize = 12;

/// An element as the history spells it.
pub(super) fn element(transactions: &Transactions, element: Element) -> String {
    transactions.elements[element.0 as usize].1.to_string()
}

/// The name of a list, without quotes.
pub(super) fn name(transactions: &Transactions, key: u32) -> String {
    match &transactions.keys[key as usize] {
        Value::Text(text) => visible(text).into_owned(),
        other => other.to_string(),
    }
}

/// A list in a sentence: a number alone could be an element.
pub(super) fn called(transactions: &Transactions, key: u32) -> String {
    match &transactions.keys[key as usize] {
        Value::Text(text) => visible(text).into_owned(),
        other => format!("key {other}"),
    }
}

/// A list as the history spells it, the middle left out if it is long.
pub(super) fn list(transactions: &Transactions, elements: &[Element]) -> String {
    let all = |elements: &[Element]| {
        elements.iter().map(|item| element(transactions, *item)).collect::<Vec<_>>().join(" ")
    };
    match elements.len() > SHOWN {
        false => format!("[{}]", all(elements)),
        true => {
            let head = &elements[..SHOWN / 2];
            let tail = &elements[elements.len() - SHOWN / 2..];
            format!("[{} ... {}]", all(head), all(tail))
        }
    }
}

/// A transaction on lists as the history spells it.
pub fn describe(transactions: &Transactions, transaction: &Transaction) -> String {
    Objects::Lists.describe(transactions, transaction)
}

impl Objects {
    /// A transaction as the history spells it.
    pub fn describe(self, transactions: &Transactions, transaction: &Transaction) -> String {
        let step = |step: &MicroOp| match (step, self) {
            (MicroOp::Append(one), _) => {
                let (key, value) = &transactions.elements[one.0 as usize];
                let verb = if self == Objects::Lists { "append" } else { "write" };
                format!("{verb} {} {value}", name(transactions, *key))
            }
            (MicroOp::Read { key, seen: None }, _) => format!("read {}", name(transactions, *key)),
            (MicroOp::Read { key, seen: Some(seen) }, Objects::Lists) => {
                format!("read {} -> {}", name(transactions, *key), list(transactions, seen))
            }
            (MicroOp::Read { key, seen: Some(seen) }, Objects::Registers) => {
                format!("read {} -> {}", name(transactions, *key), held(transactions, seen.first().copied()))
            }
        };
        let steps: Vec<String> = transaction.steps.iter().map(step).collect();
        steps.join(", ")
            + match transaction.fate {
                Fate::Committed => "",
                Fate::Aborted => " (aborted)",
                Fate::Unknown => " (outcome unknown)",
            }
    }
}

/// The value of a register.
pub(super) fn held(transactions: &Transactions, value: Option<Element>) -> String {
    value.map_or_else(|| Value::Nil.to_string(), |value| element(transactions, value))
}

/// The proof of an anomaly. Its transactions are called T1, T2... in the order in which the summary names them.
pub(super) fn counterexample(
    transactions: &Transactions,
    objects: Objects,
    found: FoundAnomaly,
) -> Counterexample {
    let named = found.transactions.iter().enumerate().map(|(position, &number)| {
        let transaction = &transactions.list[number as usize];
        Evidence {
            start: transaction.times.0,
            end: transaction.times.1,
            actor: Actor::Client(Caller {
                transaction: Some(position + 1),
                ..Caller::new(transaction.process)
            }),
            call: Some(transaction.call()),
            what: objects.describe(transactions, transaction),
        }
    });
    let kind = ViolationKind::Anomaly { name: found.anomaly, cycle: found.cycle.into() };
    Counterexample::new(found.why, named.collect()).of_kind(kind)
}

/// Why each transaction of a cycle has to come before the next. They are called T1, T2...
pub(super) fn cycle(transactions: &Transactions, versions: &Versions, cycle: &[Link]) -> Vec<Dependency> {
    let dependency = |(at, link): (usize, &Link)| {
        let next = (at + 1) % cycle.len();
        let (from, to) = (at + 1, next + 1);
        let why =
            reason(transactions, versions, &format!("T{from}"), &format!("T{to}"), link, cycle[next].from);
        Dependency { from, to, relation: link.kind.relation(), why }
    };
    cycle.iter().enumerate().map(dependency).collect()
}

fn reason(
    transactions: &Transactions,
    versions: &Versions,
    from: &str,
    to: &str,
    link: &Link,
    later: u32,
) -> String {
    let key = || called(transactions, link.key);
    let appends = |number: u32| {
        transactions.list[number as usize].steps.iter().filter_map(|step| match step {
            MicroOp::Append(element) if transactions.key_of(*element) == link.key => Some(*element),
            _ => None,
        })
    };
    // Of several appends the first that was seen, and the last: between these the order is known.
    let place = |element: &Element| versions.place(*element).unwrap_or(u32::MAX);
    let first =
        || appends(link.from).min_by_key(place).map_or_else(String::new, |item| element(transactions, item));
    let last =
        || appends(later).max_by_key(place).map_or_else(String::new, |item| element(transactions, item));
    match link.kind {
        DependencyKind::Ww => {
            format!("{from} appended {} to {} before {to} appended {}", first(), key(), last())
        }
        DependencyKind::Wr => format!("{from} appended {} to {} before {to} saw it there", first(), key()),
        DependencyKind::Rw | DependencyKind::Update => {
            format!("{from} read {} before {to} appended {} to it", key(), last())
        }
        DependencyKind::Process => format!("{from} completed before {to} was invoked by the same process"),
        DependencyKind::Realtime => format!("{from} completed before {to} was invoked"),
    }
}
