//! The calls that the load of a store file records. They are judged like one more workload, against the promise of the store.
//!
//! Invariant: a key belongs to the load only if no client of raftcheck has called it. Any other key is judged with all its calls.

use std::collections::HashSet;

use checker::history::{Key, Operation, Recording};
use checker::properties::names::{LINEARIZABLE, READ_AFTER_WRITE};
use rundir::GUEST_PROCESSES;
use stores::facts::Consistency;
use suite::{CheckUse, Suite};

pub(crate) fn keys<'h>(suite: &Suite, history: &'h Recording) -> HashSet<&'h Key> {
    if suite.system.facts().load.is_none() {
        return HashSet::new();
    }
    let is_of_load = |call: &Operation<'_>| GUEST_PROCESSES.contains(&call.process.0);
    let mut keys: HashSet<&Key> = history.operations().filter(is_of_load).map(|call| call.op.key()).collect();
    for call in history.operations().filter(|call| !is_of_load(call)) {
        keys.remove(call.op.key());
    }
    keys
}

/// The check for the calls of the load. There is none for an eventually consistent store, because no final read has the load's keys.
/// Nor is there one if the suite could have that check for its own calls, and has left it out.
pub(crate) fn check(suite: &Suite) -> Option<&'static str> {
    let facts = suite.system.facts();
    let promised = match facts.consistency {
        Consistency::Linearizable => LINEARIZABLE,
        Consistency::ReadAfterWrite => READ_AFTER_WRITE,
    };
    let fits = is_in(suite, promised) || suite.workload.judged_by(promised).is_empty();
    (fits && facts.converges_ns.is_none()).then_some(promised)
}

pub(crate) fn is_in(suite: &Suite, check: &str) -> bool {
    suite.checks.iter().any(|used| used.check == check)
}

/// The check that a run has only for its load, as under a workload of transactions.
pub(crate) fn added_check(suite: &Suite, history: &Recording) -> Option<CheckUse> {
    let check = check(suite).filter(|check| !is_in(suite, check) && !keys(suite, history).is_empty())?;
    let timeout_ns = suite.checks.iter().map(|used| used.timeout_ns).max()?;
    Some(CheckUse { check: check.to_owned(), named: false, timeout_ns, settings: Default::default() })
}
