//! Transactions of appends to lists and reads of whole lists, judged by the cycles of their dependencies.
//!
//! A list shows the order of the appends that made it, so the versions of a key have a known order, and from that
//! follow the dependencies of the transactions: who appended after whom (ww), who read whose append (wr), and who
//! read a list before somebody appended to it (rw). A history is serializable if these have no cycle, strictly so
//! if the order of time adds none; which edges a cycle needs is the name of the anomaly.
//! Invariants: an anomaly that is named is proved by the transactions that come with it. Without one of those that
//! a level forbids, there is an order of the transactions that explains every read (under snapshot isolation there
//! may be none in the rare case that each order of two appends that nobody read is a contradiction); where the
//! budget ended first the answer is inconclusive, unless what was found by then is forbidden. Nothing is concluded
//! from a transaction of unknown outcome unless somebody saw what it appended.
//! Transactions on registers show no such order; [`registers`] searches for one.
//! References: Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", VLDB
//! 2020; Adya, "Weak Consistency: A Generalized Theory and Optimistic Implementations for Distributed
//! Transactions", 1999.

mod anomaly;
mod calls;
mod components;
mod cycles;
mod direct;
mod explain;
mod graph;
mod level;
mod own;
mod read;
mod registers;
mod shortest;
mod survey;
#[cfg(test)]
mod tests;
mod uncommitted;
mod versions;
mod watch;

pub use crate::verdict::Anomaly;
pub use explain::describe;
pub use level::{Consistency, Isolation};
pub use read::{RecordedTransactions, TransactionReader, looks_like, objects_in, read, read_from};
pub use survey::{Survey, survey};

use crate::history::{ProcessId, Value};
use crate::sort;
use crate::verdict::{Budget, Cause, Coverage, Verdict};
use anomaly::FoundAnomaly;
use watch::BudgetWatch;

/// The outcome of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Committed,
    /// The transaction provably did not take effect.
    Aborted,
    Unknown,
}

/// What the keys of a history hold.
///
/// Transactions on registers have the form of those on lists: a write is a [`MicroOp::Append`], and a read sees one element or none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Objects {
    #[default]
    Lists,
    Registers,
}

impl Objects {
    /// The name of such histories in Elle.
    pub fn model(self) -> &'static str {
        match self {
            Objects::Lists => "list-append",
            Objects::Registers => "rw-register",
        }
    }

    /// "lists" or "registers".
    pub fn plural(self) -> &'static str {
        match self {
            Objects::Lists => "lists",
            Objects::Registers => "registers",
        }
    }
}

/// An element of a list: its number in [`Transactions::elements`]. It names its list, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Element(pub u32);

/// One step of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MicroOp {
    /// Append the element to its list.
    Append(Element),
    Read {
        /// The number of the list in [`Transactions::keys`].
        key: u32,
        /// The elements that the read saw; `None` if the transaction did not commit.
        seen: Option<Box<[Element]>>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    pub process: ProcessId,
    /// The number of its invocation among the events, from 1. It is 0 in a history that has no invocations.
    pub invoked: usize,
    /// The number of its completion; `usize::MAX` if it has none.
    pub completed: usize,
    /// The times of the invocation and the completion, in nanoseconds, or in lines if the history has no
    /// times.
    pub times: (u64, Option<u64>),
    pub fate: Fate,
    pub steps: Vec<MicroOp>,
}

/// A history of transactions, in the order of their invocations.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Transactions {
    pub list: Vec<Transaction>,
    /// The names of the lists.
    pub keys: Vec<Value>,
    /// The list and the value of each element.
    pub elements: Vec<(u32, Value)>,
}

impl Transactions {
    pub(crate) fn key_of(&self, element: Element) -> u32 {
        self.elements[element.0 as usize].0
    }

    /// The approximate memory of the transactions, in bytes.
    pub fn bytes(&self) -> usize {
        let all = self.list.iter().map(Transaction::bytes).sum::<usize>();
        all + self.elements.len() * size_of::<(u32, Value)>() + self.keys.len() * size_of::<Value>()
    }
}

impl Transaction {
    /// The position of its first event, as in [`Evidence::call`](crate::verdict::Evidence::call).
    pub fn call(&self) -> usize {
        if self.invoked == 0 { self.completed } else { self.invoked }.saturating_sub(1)
    }

    fn bytes(&self) -> usize {
        let seen = |step: &MicroOp| match step {
            MicroOp::Read { seen: Some(seen), .. } => size_of_val::<[Element]>(seen),
            MicroOp::Read { seen: None, .. } | MicroOp::Append(_) => 0,
        };
        size_of::<Self>()
            + self.steps.len() * size_of::<MicroOp>()
            + self.steps.iter().map(seen).sum::<usize>()
    }
}

/// Judges the transactions at a level of consistency. The memory of the budget is what the judgement may hold beside
/// them.
pub fn check(transactions: &Transactions, level: Consistency, budget: &Budget<'_>) -> Verdict {
    check_at(transactions, Objects::Lists, level.into(), budget)
}

/// Judges transactions on lists or registers, at any isolation level.
pub fn check_at(
    transactions: &Transactions,
    objects: Objects,
    level: Isolation,
    budget: &Budget<'_>,
) -> Verdict {
    let (found, looked) = forbidden(transactions, objects, level, budget);
    if let Some(first) = found.first() {
        let mut names: Vec<Anomaly> = found.iter().map(|found| found.anomaly).collect();
        sort::by(&mut names, Ord::cmp);
        names.dedup();
        let others: Vec<String> =
            names.iter().filter(|&&name| name != first.anomaly).map(Anomaly::to_string).collect();
        let also =
            if others.is_empty() { String::new() } else { format!(" (also found: {})", others.join(", ")) };
        let why = first.why.clone().opening_with(format!("{}: ", first.anomaly)).and(also);
        let named = FoundAnomaly { why, ..first.clone() };
        return Verdict::Violated(explain::counterexample(transactions, objects, named));
    }
    match looked {
        Err(cause) => Verdict::Inconclusive(cause),
        Ok(()) => Verdict::Holds(Coverage::new(
            transactions.list.iter().filter(|transaction| transaction.fate == Fate::Committed).count() as u64,
            "committed transactions",
        )),
    }
}

/// The anomalies that the level forbids, in the order in which they are reported, and whether the search came to its end.
fn forbidden(
    transactions: &Transactions,
    objects: Objects,
    level: Isolation,
    budget: &Budget<'_>,
) -> (Vec<FoundAnomaly>, Result<(), Cause>) {
    let mut found = Vec::new();
    let mut watch = BudgetWatch::new(budget);
    let looked = match (objects, level.base()) {
        (Objects::Registers, _) => registers::look(transactions, level, &mut watch, &mut found),
        (Objects::Lists, Consistency::ReadUncommitted) => {
            look(&uncommitted::left_out(transactions), level, &mut watch, &mut found)
        }
        (Objects::Lists, _) => look(transactions, level, &mut watch, &mut found),
    };
    sort::by_key(&mut found, FoundAnomaly::rank);
    found.retain(|found| level.forbids(found.anomaly));
    (found, looked)
}

/// Looks for everything that the level forbids. What was found is in `found`, also where the budget ends first.
fn look(
    transactions: &Transactions,
    level: Isolation,
    watch: &mut BudgetWatch<'_>,
    found: &mut Vec<FoundAnomaly>,
) -> Result<(), Cause> {
    watch.begin("the look at the order of the lists")?;
    let writers = versions::Writers::new(transactions, watch)?;
    let mut versions = versions::Versions::new(transactions, watch)?;
    let disputed = direct::anomalies(transactions, &writers, &versions, watch, found)?;
    disputed.into_iter().for_each(|key| versions.forget(key));
    let graph = graph::Graph::new(transactions, &writers, &versions, watch)?;
    cycles::search(transactions, &graph, &versions, level, watch, found)
}
