//! Every rule, every stage and the whole, compared with an oracle that tries all orders of small random histories.
//!
//! A history begins as a legal execution: each call takes effect at some instant of its interval and answers what the model
//! says. Then some answers are falsified, so that about as many histories are violated as hold. Instants are few, so that
//! many coincide; values are few, or each is used once; outcomes get lost. The same seed is the same sequence of histories.
//!
//! This is for tests and for the example `oracle`, which runs as long as one likes. It is no part of the interface.

mod histories;

use super::kinds::{CallTies, Judge, JudgedAgainst, Kind, OfModel};
use super::search::{self, SearchResult};
use super::shrink::{self, KeptCall};
use super::sub_budget::with_sub_budget;
use super::{Call, Decision, KeyResult, OPEN, brute, decide, explained, orders, witness};
use crate::generate::Random;
use crate::history::formats::Specification;
use crate::history::{Op, Reply, Value};
use crate::model::{
    Class, Counter, FencedLock, FifoQueue, GrowSet, List, Model, MultiRegister, Mutex, OwnerMutex, Register,
    UnorderedQueue,
};
use crate::verdict::{Budget, Cause};
use histories::{Appends, CallGenerator, Extent, RegisterKind, legal_history};

/// The result of comparing many histories.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OracleReport {
    /// How many histories hold. Each large history is judged twice.
    pub hold: u64,
    /// How many histories are violated.
    pub violated: u64,
    /// How many of the valid histories the exact rule decided.
    pub rule_holds: u64,
    /// How many of the violated histories the exact rule decided.
    pub rule_violated: u64,
    /// How many the search without a limit on unknown calls found violated.
    pub relaxed_violated: u64,
    pub calls: u64,
    /// How many of the calls have no known outcome.
    pub unknown: u64,
    /// How many operations the counterexamples have, together.
    pub evidence: u64,
    /// How many checks of large histories ran out of time.
    pub undecided: u64,
}

impl std::ops::Add for OracleReport {
    type Output = OracleReport;

    fn add(self, other: OracleReport) -> OracleReport {
        OracleReport {
            hold: self.hold + other.hold,
            violated: self.violated + other.violated,
            rule_holds: self.rule_holds + other.rule_holds,
            rule_violated: self.rule_violated + other.rule_violated,
            relaxed_violated: self.relaxed_violated + other.relaxed_violated,
            calls: self.calls + other.calls,
            unknown: self.unknown + other.unknown,
            evidence: self.evidence + other.evidence,
            undecided: self.undecided + other.undecided,
        }
    }
}

/// The models by the names of their specifications.
pub const MODELS: [Specification; 12] = Specification::ALL;

/// Compares the checker with the oracle on this many small histories. Panics at the first disagreement, with the history.
pub fn compare(specification: Specification, seed: u64, rounds: u64) -> OracleReport {
    run(specification, seed, rounds, Extent::Small)
}

/// Judges this many histories of up to a hundred calls and more that hold because of how they are made: the order that
/// they were made in is replayed first. Panics at the first one that is said to be violated.
pub fn compare_large(specification: Specification, seed: u64, rounds: u64) -> OracleReport {
    run(specification, seed, rounds, Extent::LargeAndHonest)
}

/// Asks the exact rule alone about this many histories that hold, in which it matters which call of unknown outcome did what.
/// Panics at the first one that it says to be violated.
pub fn compare_guesses(specification: Specification, seed: u64, rounds: u64) -> OracleReport {
    run(specification, seed, rounds, Extent::Guesses)
}

fn run(specification: Specification, seed: u64, rounds: u64, extent: Extent) -> OracleReport {
    let mut trial = Trial { extent, random: Random::new(seed), report: OracleReport::default() };
    for round in 0..rounds {
        let about = || format!("{specification}, seed {seed}, round {round}");
        match specification {
            Specification::Register => trial.one(&Register, Kind::Register, RegisterKind::NoCas, &about),
            Specification::CasRegister => trial.one(&Register, Kind::Register, RegisterKind::Cas, &about),
            Specification::Kv => match round % 3 {
                0 => trial.one(&Register, Kind::Register, RegisterKind::Deletes, &about),
                1 => trial.one(&List, Kind::List, Appends::ToTexts, &about),
                _ => trial.one(&List, Kind::List, Appends::ToLists, &about),
            },
            Specification::Append => trial.one(&List, Kind::List, Appends::Alone, &about),
            Specification::Set => trial.one(&GrowSet, Kind::Set, (), &about),
            Specification::Counter => trial.one(&Counter, Kind::Counter, (), &about),
            Specification::FifoQueue => trial.one(&FifoQueue, Kind::FifoQueue, (), &about),
            Specification::UnorderedQueue => trial.one(&UnorderedQueue, Kind::UnorderedQueue, (), &about),
            Specification::Mutex => trial.one(&Mutex, Kind::Mutex, (), &about),
            Specification::OwnerMutex => trial.one(&OwnerMutex, Kind::OwnerMutex, (), &about),
            Specification::FencedLock => trial.one(&FencedLock, Kind::FencedLock, (), &about),
            Specification::MultiRegister => trial.one(&MultiRegister, Kind::MultiRegister, (), &about),
        }
    }
    trial.report
}

/// Many histories of one model.
struct Trial {
    extent: Extent,
    random: Random,
    report: OracleReport,
}

impl Trial {
    fn one<M: CallGenerator<T>, T: Copy>(
        &mut self,
        model: &M,
        kind: Kind,
        mix: T,
        about: &dyn Fn() -> String,
    ) {
        let (owned, order) = legal_history(model, mix, self.extent, &mut self.random);
        let calls = view(&owned);
        let about = || format!("{}: {owned:#?}", about());
        match self.extent {
            Extent::Small => small(&calls, model, kind, &mut self.report, &about),
            Extent::LargeAndHonest => {
                assert!(witness::replay(&calls, model, &order), "no legal history: {}", about());
                large(&calls, model, kind, &mut self.report, &about);
            }
            Extent::Guesses => {
                assert!(witness::replay(&calls, model, &order), "no legal history: {}", about());
                honest_rule(&calls, model, kind, &mut self.report, &about);
            }
        }
        self.report.calls += calls.len() as u64;
        self.report.unknown += calls.iter().filter(|call| call.ret == OPEN).count() as u64;
    }
}

/// A call that owns what [`Call`] borrows.
#[derive(Clone, Debug)]
struct Owned {
    op: Op,
    reply: Option<Reply>,
    call: u32,
    ret: u32,
}

fn view(owned: &[Owned]) -> Vec<Call<'_>> {
    let call = |(at, o): (usize, &'_ Owned)| (at as u32, o.call, o.ret);
    let view = |(at, o)| {
        let (origin, call, ret) = call((at, o));
        Call { op: &o.op, reply: o.reply.as_ref(), call, ret, origin }
    };
    owned.iter().enumerate().map(view).collect()
}

/// How often the judgement of a large history may check the budget.
const BUDGET_CHECKS: u64 = 32;

/// Tests the exact rule alone on calls that are linearizable by construction.
fn honest_rule<M: Model>(
    calls: &[Call<'_>],
    model: &M,
    kind: Kind,
    report: &mut OracleReport,
    about: &dyn Fn() -> String,
) {
    let budget = Budget { expired: &|| false, memory_bytes: 64 << 20 };
    match kind.rule(calls, &budget) {
        KeyResult::Holds(order) => {
            report.rule_holds += 1;
            assert!(witness::replay(calls, model, &order), "bad order {order:?}: {}", about());
        }
        KeyResult::NotCovered => {}
        other => panic!("the rule says {other:?}: {}", about()),
    }
}

/// Tests the checker on calls that are linearizable by construction.
fn large<M: Model>(
    calls: &[Call<'_>],
    model: &M,
    kind: Kind,
    report: &mut OracleReport,
    about: &dyn Fn() -> String,
) {
    let budget = Budget { expired: &|| false, memory_bytes: 64 << 20 };
    honest_rule(calls, model, kind, report, about);
    for against in [JudgedAgainst::Kind(kind), JudgedAgainst::Model(&OfModel(&Opaque(model)))] {
        match with_sub_budget(&budget, BUDGET_CHECKS, |budget| decide(calls, against, budget)) {
            Decision::Holds(_) => report.hold += 1,
            Decision::Undecided(Cause::Time { .. } | Cause::Memory { .. }) => report.undecided += 1,
            Decision::Undecided(cause) => panic!("{cause:?}: {}", about()),
            Decision::Contradicted(found) => panic!("the whole says {found:?}: {}", about()),
            Decision::Unexplained => panic!("the whole says violated: {}", about()),
        }
    }
}

/// Compares the checker with the oracle, which tries all orders of the calls.
fn small<M: Model>(
    calls: &[Call<'_>],
    model: &M,
    kind: Kind,
    report: &mut OracleReport,
    about: &dyn Fn() -> String,
) {
    let truth = brute::linearizable(calls, model);
    let budget = Budget { expired: &|| false, memory_bytes: usize::MAX };
    match kind.rule(calls, &budget) {
        KeyResult::Holds(order) => {
            report.rule_holds += 1;
            assert!(truth, "the rule says holds: {}", about());
            assert!(witness::replay(calls, model, &order), "bad order {order:?}: {}", about());
        }
        KeyResult::Violated(found) => {
            report.rule_violated += 1;
            assert!(!truth, "the rule says {found:?}: {}", about());
            // A proof that rests on values is completed before it is shown, so it is not checked here.
            if kind.ties() == CallTies::Parts {
                assert_proof(calls, model, &found.calls, about);
            }
        }
        KeyResult::NotCovered => {}
        KeyResult::Undecided(cause) => panic!("{cause:?}: {}", about()),
    }
    let relaxed = search::relaxed(calls, model, &budget);
    assert!(!truth || relaxed != SearchResult::Violated, "the relaxation says violated: {}", about());
    report.relaxed_violated += u64::from(relaxed == SearchResult::Violated);
    let exact = search::blind(calls, model, &budget);
    assert_eq!(
        matches!(exact, SearchResult::Holds(_)),
        truth,
        "the blind search says {exact:?}: {}",
        about()
    );
    if let SearchResult::Holds(order) = search::search(calls, model, &budget) {
        assert!(witness::replay(calls, model, &order), "bad order {order:?}: {}", about());
    }
    // As a model of ours, and as one of somebody else, of which nothing but the classes is known.
    for against in [JudgedAgainst::Kind(kind), JudgedAgainst::Model(&OfModel(&Opaque(model)))] {
        let decision = decide(calls, against, &budget);
        assert_eq!(matches!(decision, Decision::Holds(_)), truth, "the whole is wrong: {}", about());
        match explained(calls, decision, against, &budget) {
            KeyResult::Holds(_) => {}
            KeyResult::Violated(found) => {
                report.evidence += found.calls.len() as u64;
                let small = assert_proof(calls, model, &found.calls, about);
                assert_minimal(&small, model, against.judge(calls).expect("a judge"), about);
            }
            other => panic!("{other:?}: {}", about()),
        }
    }
    assert_drawn(calls, model, kind, truth, about);
    if truth { report.hold += 1 } else { report.violated += 1 }
}

/// The order that is drawn must be one of the longest beginning that has one.
fn assert_drawn<M: Model>(
    calls: &[Call<'_>],
    model: &M,
    kind: Kind,
    truth: bool,
    about: &dyn Fn() -> String,
) {
    let budget = Budget { expired: &|| false, memory_bytes: usize::MAX };
    let Some(drawn) = orders::of_calls(calls, JudgedAgainst::Kind(kind), &budget) else {
        panic!("no order is drawn: {}", about())
    };
    assert_eq!(drawn.breaks_at.is_none(), truth, "{:?}: {}", drawn.breaks_at, about());
    let Some(breaks_at) = drawn.breaks_at else { return };
    let beginning = |until: u32| shrink::prefix(calls, &kind, until);
    let last = calls[breaks_at].ret;
    let whole = shrink::calls_of(&beginning(last));
    assert!(!brute::linearizable(&whole, model), "it goes on behind {}: {}", calls[breaks_at], about());
    // At equal instants several return at once: those before the one at which it breaks belong to the beginning.
    let before = calls.iter().map(|call| call.ret).filter(|&ret| ret < last).max().unwrap_or(0);
    let kept = beginning(before);
    let order: Option<Vec<usize>> =
        drawn.order.iter().map(|at| kept.iter().position(|kept| kept.position == *at)).collect();
    let replays = |order: &Vec<usize>| witness::replay(&shrink::calls_of(&kept), model, order);
    assert!(order.as_ref().is_some_and(replays), "{:?} is drawn: {}", drawn.order, about());
}

/// The calls of a proof must be a contradiction by themselves. Returns them.
fn assert_proof<'h, M: Model>(
    calls: &[Call<'h>],
    model: &M,
    picked: &[usize],
    about: &dyn Fn() -> String,
) -> Vec<Call<'h>> {
    let mut picked = picked.to_vec();
    picked.sort_unstable();
    picked.dedup();
    let small: Vec<Call<'_>> = picked.iter().map(|&at| calls[at]).collect();
    assert!(!brute::linearizable(&small, model), "{small:?} proves nothing: {}", about());
    small
}

/// A proof must need every call that may be left out of it (see [`shrink`]). Such a call is a read-only call, a part, or an
/// update whose value no remaining call can have seen.
fn assert_minimal<M: Model>(small: &[Call<'_>], model: &M, judge: &dyn Judge, about: &dyn Fn() -> String) {
    let kept: Vec<KeptCall<'_>> =
        small.iter().enumerate().map(|(position, &call)| KeptCall { call, position }).collect();
    for at in 0..kept.len() {
        let rest = shrink::calls_of(&shrink::without(&kept, judge, at..at + 1));
        let needed = rest.len() == small.len() || brute::linearizable(&rest, model);
        assert!(needed, "{} is not needed in {small:?}: {}", small[at], about());
    }
}

/// A model of which only the required parts and its parts are known.
struct Opaque<'m, M>(&'m M);

impl<M: Model> Model for Opaque<'_, M> {
    type State = M::State;

    fn initial(&self) -> M::State {
        self.0.initial()
    }

    fn class(&self, op: &Op) -> Option<Class> {
        self.0.class(op)
    }

    fn step(&self, state: &M::State, op: &Op, reply: Option<&Reply>) -> Option<M::State> {
        self.0.step(state, op, reply)
    }

    fn is_read_only(&self, op: &Op, reply: Option<&Reply>) -> bool {
        self.0.is_read_only(op, reply)
    }

    fn part(&self, op: &Op, reply: Option<&Reply>) -> Option<Value> {
        self.0.part(op, reply)
    }
}

#[cfg(test)]
mod tests;
