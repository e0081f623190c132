//! Decides whether a history is linearizable: whether one order of all operations respects real time, and
//! gives the answers that a sequential store would give (Herlihy & Wing 1990).
//!
//! Linearizability is local, so each key is decided by itself. Failed calls and unanswered reads are dropped.
//! An update of unknown outcome never returns: it may take effect at any time after its invocation, or never.
//! The general problem is NP-complete, so the cheap methods come first:
//!
//! 1. The exact rule of the key's model decides without a search, if it covers the calls. For example, when
//!    each value is written once, a read names its write. The rules are in [`unique`], [`lists`], [`sets`],
//!    [`appends`], [`queues`], [`locks`], [`mutex`], [`counters`] and [`projections`].
//! 2. Other keys go to the depth-first search of Wing & Gong with Lowe's memo ([`search`]). It works for any
//!    model, and prunes by the classes that the model gives to its operations.
//! 3. For registers, that search has stages ([`register`]): a cheap test for stale reads ([`sources`]), a
//!    short depth-first search, a sweep over the possible configurations ([`frontier`]), and the full search
//!    if the sweep cannot decide.
//!
//! [`kinds`] says which rule and which search belong to which model. [`shrink`] reduces a violation to a few
//! calls that still contradict each other, and [`failed`] names a failed call that would explain them.
//!
//! A violation of one key is final, and outweighs any inconclusive key. So [`keys`] gives every key a small
//! part of the budget before any gets a large one, and a hard key does not hide the violation of an easy one.
//!
//! Invariants:
//!
//! * "Holds" rests on an order that [`witness::replay`] has accepted. The replay uses only the model and the
//!   intervals of the calls, so a bug in a rule or a search cannot cause a false pass.
//! * "Violated" rests on a complete argument. A heuristic that finds no order proves nothing.
//! * A key whose budget runs out, or whose operations no model knows, is inconclusive.
//!
//! Models that span keys are left out on purpose: make such keys one key with a larger state.
//! `checker/DESIGN.md` describes the rules and the stages in more detail.

mod appends;
mod calls;
mod counters;
mod dyn_model;
mod facts;
mod failed;
mod frontier;
mod keys;
mod kinds;
mod lists;
mod locks;
mod multi_register;
mod mutex;
mod numbers;
#[cfg(feature = "oracles")]
#[doc(hidden)]
pub mod oracle;
mod orders;
mod placement;
mod power;
mod precedence;
mod projections;
mod pruning;
mod queues;
mod register;
mod search;
mod sets;
mod shrink;
mod sources;
mod states;
mod sub_budget;
mod unique;
mod witness;
mod zones;

#[cfg(any(test, feature = "oracles"))]
mod brute;
#[cfg(test)]
mod tests;

use rustc_hash::FxHashMap;

use keys::KeyWork;
use kinds::{JudgedAgainst, OfModel};

pub use calls::describe;
pub(crate) use calls::{Call, OPEN};
pub use orders::{Break, KeyOrder, order};

use crate::history::formats::Specification;
use crate::history::{History, Key, Operation, Recording, Reply, visible};
use crate::model::Model;
use crate::sort;
use crate::verdict::{Actor, Budget, Caller, Cause, Counterexample, Coverage, Evidence, Summary, Verdict};

/// The meaning of a CAS that found another value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FailedCas {
    /// At one point during the call the key did not hold the expected value, and held the reported value if there is one.
    #[default]
    Observe,
    /// The CAS proves nothing and is ignored, as in Knossos.
    Drop,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum KeyResult {
    /// Linearizable, in this order (positions in the slice of calls; unknown calls that are left out had no effect).
    Holds(Vec<usize>),
    Violated(Contradiction),
    /// The rule does not cover these calls.
    NotCovered,
    Undecided(Cause),
}

/// Calls that cannot all be true, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Contradiction {
    /// Positions in the slice of calls.
    pub(crate) calls: Vec<usize>,
    pub(crate) why: Summary,
}

impl Contradiction {
    pub(crate) fn new(calls: Vec<usize>, why: impl Into<Summary>) -> Self {
        Self { calls, why: why.into() }
    }
}

/// Judges a whole history of a key-value store: the operations show whether a key is a register, a list or a set.
pub fn check(history: &History, failed_cas: FailedCas, budget: &Budget<'_>) -> Verdict {
    judge_history(history, JudgedAgainst::Store, failed_cas, budget)
}

/// Judges a history against a specification that was named, or found in it.
pub fn check_specification(
    history: &History,
    specification: Specification,
    failed_cas: FailedCas,
    budget: &Budget<'_>,
) -> Verdict {
    judge_history(history, JudgedAgainst::of(specification), failed_cas, budget)
}

/// Judges a history against a model, also one of your own, key by key. See the [crate](crate) for an example.
///
/// The classes that the model gives to its operations choose what the search may leave out; the exact rules apply to the
/// models of this crate. A CAS that found another value is an observation. The verdict is inconclusive where the budget ends
/// first, or where the model does not know an operation.
pub fn check_against<M: Model>(history: &History, model: &M, budget: &Budget<'_>) -> Verdict {
    judge_history(history, JudgedAgainst::Model(&OfModel(model)), FailedCas::Observe, budget)
}

fn judge_history(
    history: &History,
    against: JudgedAgainst<'_>,
    failed_cas: FailedCas,
    budget: &Budget<'_>,
) -> Verdict {
    match history.operations() {
        Ok(operations) => judge_operations(&operations, against, failed_cas, budget).0,
        Err(malformed) => {
            Verdict::Inconclusive(Cause::Evidence { reason: format!("the history is damaged: {malformed}") })
        }
    }
}

/// Judges operations, which stand in the order of their invocations.
pub fn check_operations(operations: &[Operation<'_>], failed_cas: FailedCas, budget: &Budget<'_>) -> Verdict {
    check_with_witness(operations, failed_cas, budget).0
}

/// Judges a recording of a key-value store: the operations show whether a key is a register, a list or a set.
pub fn check_store(recording: &Recording, failed_cas: FailedCas, budget: &Budget<'_>) -> Verdict {
    check_recording(recording, specification_of_run(recording), failed_cas, budget)
}

/// The specification of a history that raftcheck has recorded: counters, queues, or else a key-value store.
///
/// The whole history decides. A single key cannot: a counter that was only read looks like a register that holds 0.
pub fn specification_of_run(recording: &Recording) -> Specification {
    let names = || recording.operations().map(|operation| operation.op.name());
    let is_of = |update: &str, other: &str| {
        names().all(|name| name == update || name == other) && names().any(|name| name == update)
    };
    if is_of("increment", "read") {
        Specification::Counter
    } else if is_of("enqueue", "dequeue") {
        Specification::FifoQueue
    } else {
        Specification::Kv
    }
}

/// Judges a recording against a specification that was named, or found in it.
pub fn check_recording(
    recording: &Recording,
    specification: Specification,
    failed_cas: FailedCas,
    budget: &Budget<'_>,
) -> Verdict {
    let against = JudgedAgainst::of(specification);
    let keys = split_all(recording.operations(), failed_cas);
    check_keys(keys, &|at| recording.operation(at), recording.len(), against, budget).0
}

/// An order that explains a history: for every key the positions of its operations, in the order in which they took
/// effect. Left out are those that had no effect, and reads without an answer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Witness<'h> {
    /// One order for each key, the key with the most operations first.
    pub keys: Vec<(&'h Key, Vec<usize>)>,
}

/// Judges operations, and hands out the order that "holds" rests on. It has been replayed by code that shares nothing
/// with the search. Without a "holds" it is `None`.
pub fn check_with_witness<'h>(
    operations: &[Operation<'h>],
    failed_cas: FailedCas,
    budget: &Budget<'_>,
) -> (Verdict, Option<Witness<'h>>) {
    judge_operations(operations, JudgedAgainst::Store, failed_cas, budget)
}

fn judge_operations<'h>(
    operations: &[Operation<'h>],
    against: JudgedAgainst<'_>,
    failed_cas: FailedCas,
    budget: &Budget<'_>,
) -> (Verdict, Option<Witness<'h>>) {
    let keys = split(operations, failed_cas);
    check_keys(keys, &|at| operations[at], operations.len(), against, budget)
}

/// Judges the calls of each key. `operation` looks up the `origin` of a call, and `operations` is the number
/// of operations in the history.
fn check_keys<'h>(
    mut keys: Vec<(&'h Key, Vec<Call<'h>>)>,
    operation: &dyn Fn(usize) -> Operation<'h>,
    operations: usize,
    against: JudgedAgainst<'_>,
    budget: &Budget<'_>,
) -> (Verdict, Option<Witness<'h>>) {
    // The largest first: it is the one that a budget would hit.
    sort::by_key(&mut keys, |(key, calls)| (std::cmp::Reverse(calls.len()), *key));
    let mut undecided = None;
    let mut witness = Witness::default();
    let work = KeyWork::new(&keys, against, budget);
    for ((key, calls), result) in keys.iter().zip(work.results()) {
        match result {
            KeyResult::Holds(order) => {
                let origins = order.into_iter().map(|at| calls[at].origin as usize).collect();
                witness.keys.push((*key, origins));
            }
            KeyResult::Violated(contradiction) => {
                let all = (0..operations).map(operation);
                let found = match failed::suspects(key, calls, &contradiction, all, against, budget) {
                    Some(suspects) => from_origins(operation, suspects.origins, suspects.why),
                    None => counterexample(operation, calls, &contradiction),
                };
                return (Verdict::Violated(found), None);
            }
            KeyResult::NotCovered => {
                let reason = format!("no model covers the operations on {key}");
                undecided = undecided.or(Some(Cause::Model { reason }));
            }
            KeyResult::Undecided(cause) => undecided = undecided.or(Some(at_key(key, cause))),
        }
    }
    match undecided {
        Some(cause) => (Verdict::Inconclusive(cause), None),
        None => {
            let coverage = Coverage { power: work.power(), ..Coverage::new(operations as u64, "operations") };
            (Verdict::Holds(coverage), Some(witness))
        }
    }
}

/// The result for one key, before a violation is shrunk.
enum Decision {
    Holds(Vec<usize>),
    /// Violated, as the exact rule says.
    Contradicted(Contradiction),
    /// Violated, as a search says.
    Unexplained,
    Undecided(Cause),
}

/// Decides one key: the exact rule first, the search where it does not apply.
pub(crate) fn judge_key(calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
    explained(calls, decide(calls, JudgedAgainst::Store, budget), JudgedAgainst::Store, budget)
}

fn decide(calls: &[Call<'_>], against: JudgedAgainst<'_>, budget: &Budget<'_>) -> Decision {
    let judge = match against.judge(calls) {
        Ok(judge) => judge,
        Err(reason) => return Decision::Undecided(Cause::Model { reason }),
    };
    match judge.rule(calls, budget) {
        KeyResult::Holds(order) if judge.model().replays(calls, &order) => Decision::Holds(order),
        KeyResult::Violated(found) => Decision::Contradicted(found),
        _ => match judge.search(calls, budget) {
            search::SearchResult::Holds(order) if judge.model().replays(calls, &order) => {
                Decision::Holds(order)
            }
            search::SearchResult::Holds(_) => {
                let reason = "the order that a search found does not replay; please report this".to_owned();
                Decision::Undecided(Cause::Evidence { reason })
            }
            search::SearchResult::Violated => Decision::Unexplained,
            search::SearchResult::Undecided(cause) => Decision::Undecided(cause),
        },
    }
}

/// Turns a decision into a result. A violation is shrunk and gets its explanation.
fn explained(
    calls: &[Call<'_>],
    decision: Decision,
    against: JudgedAgainst<'_>,
    budget: &Budget<'_>,
) -> KeyResult {
    let judge = match against.judge(calls) {
        Ok(judge) => judge,
        Err(reason) => return KeyResult::Undecided(Cause::Model { reason }),
    };
    match decision {
        Decision::Holds(order) => KeyResult::Holds(order),
        Decision::Undecided(cause) => KeyResult::Undecided(cause),
        Decision::Contradicted(found) => KeyResult::Violated(shrink::sharpen(calls, found, judge, budget)),
        Decision::Unexplained => {
            if let Some(found) = judge.explain(calls, budget) {
                return KeyResult::Violated(found);
            }
            let core = shrink::shrink(calls, judge, budget);
            let small = shrink::calls_of(&core);
            // The few that are left often have unique values, and then the exact rule knows why.
            let why = match explain(&small, against, budget) {
                Some(why) => why,
                None => shrink::unordered(small.len()).into(),
            };
            KeyResult::Violated(Contradiction::new(core.iter().map(|s| s.position).collect(), why))
        }
    }
}

fn explain(calls: &[Call<'_>], against: JudgedAgainst<'_>, budget: &Budget<'_>) -> Option<Summary> {
    match against.judge(calls).ok()?.rule(calls, budget) {
        KeyResult::Violated(contradiction) => Some(contradiction.why),
        _ => None,
    }
}

/// Splits operations by key into the calls that count: a failed one did nothing, and a read without an answer says
/// nothing.
pub(crate) fn split<'h>(
    operations: &[Operation<'h>],
    failed_cas: FailedCas,
) -> Vec<(&'h Key, Vec<Call<'h>>)> {
    split_all(operations.iter().copied(), failed_cas)
}

/// Does [`split`] for operations that come from an iterator.
pub(crate) fn split_all<'h>(
    operations: impl Iterator<Item = Operation<'h>>,
    failed_cas: FailedCas,
) -> Vec<(&'h Key, Vec<Call<'h>>)> {
    let mut at: FxHashMap<&'h Key, usize> = FxHashMap::default();
    // Most operations on a key share its text, and an address is found sooner than a text.
    let mut texts: FxHashMap<*const u8, usize> = FxHashMap::default();
    let mut keys: Vec<(&'h Key, Vec<Call<'h>>)> = Vec::new();
    // The key of the last call.
    let mut text = std::ptr::null();
    let mut slot = 0;
    for (origin, operation) in operations.enumerate() {
        let reply = operation.reply();
        let silent = operation.op.is_read() && reply.is_none();
        let dropped = failed_cas == FailedCas::Drop && matches!(reply, Some(Reply::Mismatch(_)));
        if operation.failed() || silent || dropped {
            continue;
        }
        let key = operation.op.key();
        if key.0.as_ptr() != text {
            text = key.0.as_ptr();
            slot = *texts.entry(text).or_insert_with(|| {
                *at.entry(key).or_insert_with(|| {
                    keys.push((key, Vec::new()));
                    keys.len() - 1
                })
            });
        }
        keys[slot].1.push(Call {
            op: operation.op,
            reply,
            // Instant 0 is before everything; positions are distinct, so no two instants are equal.
            call: operation.invoked.index as u32 + 1,
            ret: operation.acknowledged().map_or(OPEN, |point| point.index as u32 + 1),
            origin: origin as u32,
        });
    }
    keys
}

/// The evidence of a contradiction between calls that come from these operations, in the order of time.
pub(crate) fn counterexample<'h>(
    operation: &dyn Fn(usize) -> Operation<'h>,
    calls: &[Call<'_>],
    found: &Contradiction,
) -> Counterexample {
    let origins = found.calls.iter().map(|&at| calls[at].origin as usize).collect();
    from_origins(operation, origins, found.why.clone())
}

/// The operations of these origins as evidence. They stand in the order of their invocations.
fn from_origins<'h>(
    operation: &dyn Fn(usize) -> Operation<'h>,
    mut origins: Vec<usize>,
    summary: Summary,
) -> Counterexample {
    origins.sort_unstable();
    origins.dedup();
    Counterexample::new(summary, origins.into_iter().map(|origin| evidence(&operation(origin))).collect())
}

/// An operation as a piece of a counterexample.
pub fn evidence(operation: &Operation<'_>) -> Evidence {
    let actor = Actor::Client(Caller::new(operation.process).via(operation.node.map(visible)));
    let mut what = calls::describe(operation.op, operation.reply());
    if operation.failed() {
        what.push_str(" (reported as failed)");
    } else if operation.acknowledged().is_none() {
        what.push_str(" (outcome unknown)");
    }
    let end = operation.settled().map(|point| point.time);
    Evidence { start: operation.invoked.time, end, actor, call: Some(operation.invoked.index), what }
}

fn at_key(key: &Key, cause: Cause) -> Cause {
    match cause {
        Cause::Time { reached } => Cause::Time { reached: format!("key {key}: {reached}") },
        Cause::Memory { reached } => Cause::Memory { reached: format!("key {key}: {reached}") },
        Cause::Evidence { reason } => Cause::Evidence { reason: format!("key {key}: {reason}") },
        Cause::Model { reason } => Cause::Model { reason: format!("key {key}: {reason}") },
    }
}
