//! An anomaly in words.

use std::fmt::Write;

use super::anomaly::FoundAnomaly;
use super::graph::DependencyKind;
use super::shortest::Link;
use super::versions::Versions;
use super::{Element, Fate, MicroOp, Objects, Transaction, Transactions};
use crate::history::{Value, visible};
use crate::verdict::{Caller, Counterexample, Evidence};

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

/// The transactions of an anomaly, called T1, T2... in the order in which the sentence names them.
pub(super) fn evidence(transactions: &Transactions, objects: Objects, found: &FoundAnomaly) -> Vec<Evidence> {
    let named = found.transactions.iter().enumerate().map(|(position, &number)| {
        let transaction = &transactions.list[number as usize];
        let caller = Caller { transaction: Some(position + 1), ..Caller::new(transaction.process.0) };
        Evidence {
            start: transaction.times.0,
            end: transaction.times.1,
            who: caller.to_string(),
            what: objects.describe(transactions, transaction),
        }
    });
    named.collect()
}

/// Why there is no order of the transactions of a cycle, which are called T1, T2...: a reason for each to come
/// before the next.
pub(super) fn cycle(transactions: &Transactions, versions: &Versions, cycle: &[Link]) -> String {
    let mut text = String::new();
    for (at, link) in cycle.iter().enumerate() {
        let next = (at + 1) % cycle.len();
        let from = format!("T{}", at + 1);
        let to = format!("T{}", next + 1);
        // Writing to a String cannot fail.
        let _ = write!(text, "{}. ", reason(transactions, versions, &from, &to, link, cycle[next].from));
    }
    text + conclusion(cycle.len())
}

/// The last sentence about a cycle of `length` transactions.
pub(super) fn conclusion(length: usize) -> &'static str {
    if length == 2 { NEITHER } else { NONE }
}

const NEITHER: &str = "So neither can be the first";
const NONE: &str = "So none of them can be the first";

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

/// A dependency of one transaction on another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// The transaction that comes first, as the counterexample calls it: T1, T2...
    pub from: String,
    /// The transaction that comes later.
    pub to: String,
    /// `ww`, `wr`, `rw`, `process` or `realtime`.
    pub kind: &'static str,
    /// Why, in words.
    pub why: String,
}

/// The dependencies of the transactions of a counterexample that is a cycle, from each to the next; none of any other.
pub fn dependencies(counterexample: &Counterexample) -> Vec<Dependency> {
    let count = counterexample.evidence.len();
    let Some((_, mut rest)) = counterexample.summary.split_once(": ") else { return Vec::new() };
    let mut found = Vec::new();
    for at in 0..count {
        let from = format!("T{}", at + 1);
        let to = format!("T{}", (at + 1) % count + 1);
        let end = match at + 1 == count {
            true => [NEITHER, NONE].iter().find_map(|end| rest.rfind(&format!(". {end}"))),
            false => rest.find(&format!(". {to} ")),
        };
        let Some((why, kind)) = end.and_then(|end| Some((&rest[..end], kind(&rest[..end], &from, &to)?)))
        else {
            return Vec::new();
        };
        rest = &rest[why.len() + 2..];
        found.push(Dependency { from, to, kind, why: why.to_owned() });
    }
    found
}

/// The inverse of [`reason`].
fn kind(why: &str, from: &str, to: &str) -> Option<&'static str> {
    let (first, second) = why.strip_prefix(from)?.rsplit_once(&format!(" before {to} "))?;
    let updates = second.starts_with("appended ") || second.starts_with("wrote ");
    match (first.split(' ').nth(1)?, second) {
        ("appended" | "wrote", "saw it there") => Some("wr"),
        ("appended" | "wrote", _) if updates => Some("ww"),
        ("read", _) if updates => Some("rw"),
        ("completed", "was invoked by the same process") => Some("process"),
        ("completed", "was invoked") => Some("realtime"),
        _ => None,
    }
}
