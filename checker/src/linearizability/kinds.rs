//! Which rule and which search decide the calls of one key.
//!
//! Invariant: every judge answers for one sequential specification only, and its model alone replays an order. In a
//! key-value store the operations show the type of a key. For everything else the caller names the model.

use super::dyn_model::DynModel;
use super::search::{self, SearchResult};
use super::{
    Call, Contradiction, KeyResult, appends, counters, lists, locks, multi_register, mutex, queues, register,
    sets, unique,
};
use crate::history::formats::Specification;
use crate::history::{Op, Value};
use crate::model::{
    Counter, FencedLock, FifoQueue, GrowSet, List, MultiRegister, Mutex, OwnerMutex, Register, UnorderedQueue,
};
use crate::verdict::Budget;

/// How the calls of one key are decided.
pub(super) trait Judge: Sync {
    fn rule(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult;

    /// The search, for what the rule does not cover.
    fn search(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> SearchResult;

    fn model(&self) -> &dyn DynModel;

    /// Explains a violation that the search found, where there is a better way than to shrink the calls.
    fn explain(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> Option<Contradiction>;

    /// The ties between calls. They decide which calls may be left out of a violation.
    fn ties(&self) -> CallTies;
}

/// The kind of tie between calls. A tied call must not be left out of a violation alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CallTies {
    /// Calls are tied by the values that they wrote and read, as in registers, lists and sets.
    Values,
    /// Calls are tied by the values that they wrote and read in several registers.
    Registers,
    /// See [`Model::part`](crate::model::Model::part).
    Parts,
}

/// Makes judges of models of this crate: the name of each, its model, its exact rule.
macro_rules! kinds {
    ($($kind:ident: $model:ident, $rule:expr;)*) => {
        /// The specifications that have a judge here.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Kind {
            $($kind,)*
        }

        impl Kind {
            fn as_judge(self) -> &'static dyn Judge {
                match self {
                    $(Kind::$kind => &Kind::$kind,)*
                }
            }

            fn model_and_rule(self) -> (&'static dyn DynModel, Rule) {
                match self {
                    $(Kind::$kind => (&$model, $rule),)*
                }
            }
        }
    };
}

type Rule = fn(&[Call<'_>], &Budget<'_>) -> KeyResult;

kinds! {
    Register: Register, unique::judge;
    List: List, lists_or_appends;
    Set: GrowSet, |calls, _| sets::judge(calls);
    Counter: Counter, |calls, _| counters::judge(calls);
    FifoQueue: FifoQueue, |calls, _| queues::fifo(calls);
    UnorderedQueue: UnorderedQueue, |calls, _| queues::unordered(calls);
    Mutex: Mutex, |calls, _| mutex::judge(calls);
    OwnerMutex: OwnerMutex, |calls, _| locks::owned(calls);
    FencedLock: FencedLock, |calls, _| locks::fenced(calls);
    MultiRegister: MultiRegister, multi_register::judge;
}

impl Judge for Kind {
    fn rule(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
        (self.model_and_rule().1)(calls, budget)
    }

    fn search(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> SearchResult {
        match self {
            Kind::Register => register::decide(calls, budget),
            Kind::List => appends::decide(calls, budget),
            Kind::MultiRegister => multi_register::decide(calls, budget),
            _ => search::search(calls, self.model(), budget),
        }
    }

    fn model(&self) -> &dyn DynModel {
        self.model_and_rule().0
    }

    fn explain(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> Option<Contradiction> {
        match self {
            Kind::Register => register::explain(calls, budget),
            Kind::List => appends::explain(calls, budget),
            Kind::MultiRegister => multi_register::explain(calls, budget),
            _ => None,
        }
    }

    fn ties(&self) -> CallTies {
        match self {
            Kind::Register | Kind::List | Kind::Set => CallTies::Values,
            Kind::MultiRegister => CallTies::Registers,
            _ => CallTies::Parts,
        }
    }
}

/// Tries the rule for append-only lists first, because it explains a contradiction better.
fn lists_or_appends(calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
    match lists::judge(calls) {
        KeyResult::NotCovered => appends::judge(calls, budget),
        result => result,
    }
}

impl Kind {
    /// `None` if what a key is depends on its operations.
    pub(super) fn of(specification: Specification) -> Option<Kind> {
        match specification {
            Specification::Register
            | Specification::CasRegister
            | Specification::Kv
            | Specification::Append => None,
            Specification::MultiRegister => Some(Kind::MultiRegister),
            Specification::Set => Some(Kind::Set),
            Specification::Counter => Some(Kind::Counter),
            Specification::FifoQueue => Some(Kind::FifoQueue),
            Specification::UnorderedQueue => Some(Kind::UnorderedQueue),
            Specification::Mutex => Some(Kind::Mutex),
            Specification::OwnerMutex => Some(Kind::OwnerMutex),
            Specification::FencedLock => Some(Kind::FencedLock),
        }
    }
}

/// The judge for a model that the caller has supplied.
pub(super) struct OfModel<'m>(pub(super) &'m dyn DynModel);

impl OfModel<'_> {
    /// The built-in kind that the model declares as its specification.
    fn kind(&self) -> Option<Kind> {
        match self.0.specification()? {
            Specification::Register | Specification::CasRegister => Some(Kind::Register),
            Specification::Append | Specification::Kv => Some(Kind::List),
            other => Kind::of(other),
        }
    }
}

impl Judge for OfModel<'_> {
    fn rule(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
        self.kind().map_or(KeyResult::NotCovered, |kind| kind.rule(calls, budget))
    }

    fn search(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> SearchResult {
        match self.kind() {
            Some(kind) => kind.search(calls, budget),
            None => search::search(calls, self.0, budget),
        }
    }

    fn model(&self) -> &dyn DynModel {
        self.0
    }

    fn explain(&self, calls: &[Call<'_>], budget: &Budget<'_>) -> Option<Contradiction> {
        self.kind()?.explain(calls, budget)
    }

    fn ties(&self) -> CallTies {
        self.kind().map_or(CallTies::Parts, |kind| kind.ties())
    }
}

/// The model against which the keys of a history are judged.
#[derive(Clone, Copy)]
pub(super) enum JudgedAgainst<'m> {
    /// Each key against what its operations call for.
    Store,
    /// All against one model of this crate.
    Kind(Kind),
    /// All against one model of the caller.
    Model(&'m dyn Judge),
}

impl<'m> JudgedAgainst<'m> {
    /// The model against which keys of this specification are judged.
    pub(super) fn of(specification: Specification) -> Self {
        Kind::of(specification).map_or(JudgedAgainst::Store, JudgedAgainst::Kind)
    }

    /// The judge of these calls, or why there is none.
    pub(super) fn judge(self, calls: &[Call<'_>]) -> Result<&'m dyn Judge, String> {
        match self {
            JudgedAgainst::Store => kind_of(calls).map(Kind::as_judge),
            JudgedAgainst::Kind(kind) => Ok(kind.as_judge()),
            JudgedAgainst::Model(judge) => Ok(judge),
        }
    }
}

fn kind_of(calls: &[Call<'_>]) -> Result<Kind, String> {
    let mut list = None;
    let mut set = None;
    let mut other = None;
    for call in calls {
        match call.op {
            Op::Append { .. } => list = list.or(Some(call)),
            Op::Add { .. } | Op::Members { .. } => set = set.or(Some(call)),
            Op::Write { .. } | Op::Delete { .. } | Op::Read { .. } | Op::Cas { .. } => {
                other = other.or(Some(call))
            }
            Op::Other { .. } => return Err(format!("{call} is no operation of a key-value store")),
        }
    }
    match (list, set, other) {
        (Some(a), Some(b), _) | (None, Some(a), Some(b)) => {
            Err(format!("{a} and {b} share a key, and no model knows both"))
        }
        (Some(_), None, _) => Ok(Kind::List),
        (None, Some(_), None) => Ok(Kind::Set),
        // If nothing was written to a key, the reads alone show its type: a list begins empty. A list that was written is a value
        // like any other.
        (None, None, _)
            if calls.iter().all(|call| call.puts().is_none_or(|put| *put == Value::Nil))
                && calls.iter().any(|call| matches!(call.observes(), Some(Value::List(_)))) =>
        {
            Ok(Kind::List)
        }
        (None, None, _) => Ok(Kind::Register),
    }
}
