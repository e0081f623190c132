//! The calls of one register in the shape that the frontier search wants: values are numbers, calls are effects on them,
//! time is a sequence of events.
//!
//! Invariant: at equal instants calls stand before returns, because intervals that touch are concurrent.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::history::{Op, Reply, Value};
use crate::linearizability::calls::sort_by_call;
use crate::linearizability::facts::Facts;
use crate::linearizability::search::useful_unknowns;
use crate::linearizability::{Call, OPEN};

/// The number of the initial value.
pub(super) const NIL: u32 = 0;
/// The number of every value that no call looks for: nobody can tell one from the other.
const ANY: u32 = 1;
/// A state that no call will ever look for.
pub(super) const UNSEEN: u32 = u32::MAX;

/// The effect of a call on the register, if the call takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum RegisterEffect {
    /// Finds this value and leaves it.
    Read(u32),
    /// Finds any other value than this, and leaves it.
    Differs(u32),
    /// Leaves this value, whatever it finds.
    Write(u32),
    /// Finds the first value and leaves the second one.
    Cas(u32, u32),
}

impl RegisterEffect {
    /// The value that the call writes.
    pub(super) fn makes(self) -> Option<u32> {
        match self {
            RegisterEffect::Write(value) | RegisterEffect::Cas(_, value) => Some(value),
            RegisterEffect::Read(_) | RegisterEffect::Differs(_) => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CallEvent {
    Begins,
    Returns,
}

/// Unknown calls that are alike, by the instant of their call.
pub(super) struct SimilarCalls {
    pub(super) effect: RegisterEffect,
    pub(super) members: Vec<usize>,
}

pub(super) struct SweepPlan {
    /// The effect of each call, by position. `None` for an unknown call that cannot explain anything.
    pub(super) effects: Vec<Option<RegisterEffect>>,
    pub(super) returns: Vec<u32>,
    /// By position of the call: which [`SimilarCalls`] an unknown one belongs to.
    pub(super) kind_of: Vec<usize>,
    pub(super) kinds: Vec<SimilarCalls>,
    pub(super) events: Vec<(u32, CallEvent, usize)>,
    /// By position of the call: the slot that a completed one has while it is open.
    pub(super) slot_of: Vec<u32>,
    /// How many slots there are: the most completed calls that are open at once.
    pub(super) width: usize,
    /// How many different values there are.
    pub(super) values: usize,
}

impl SweepPlan {
    /// `None` if a call is none that a register knows.
    pub(super) fn new(calls: &[Call<'_>], facts: &Facts) -> Option<SweepPlan> {
        let unknowns = useful_unknowns(calls, facts);
        let mut numbers = Numbers::new(calls, &unknowns);
        let mut effects = Vec::with_capacity(calls.len());
        for call in calls {
            effects.push(match call.ret {
                OPEN => None,
                _ => Some(numbers.effect(call)?),
            });
        }
        let mut kinds: Vec<SimilarCalls> = Vec::new();
        let mut kind_of = vec![usize::MAX; calls.len()];
        let mut known = FxHashMap::default();
        for at in unknowns {
            let effect = numbers.effect(&calls[at])?;
            // An unknown call that would change nothing explains nothing.
            if effect.makes().is_none() {
                continue;
            }
            effects[at] = Some(effect);
            let kind = *known.entry(effect).or_insert(kinds.len());
            if kind == kinds.len() {
                kinds.push(SimilarCalls { effect, members: Vec::new() });
            }
            kinds[kind].members.push(at);
            kind_of[at] = kind;
        }
        kinds.iter_mut().for_each(|kind| sort_by_call(&mut kind.members, calls));
        let mut events = Vec::with_capacity(calls.len() * 2);
        for (at, call) in calls.iter().enumerate().filter(|(at, _)| effects[*at].is_some()) {
            events.push((call.call, CallEvent::Begins, at));
            if call.ret != OPEN {
                events.push((call.ret, CallEvent::Returns, at));
            }
        }
        events.sort_unstable();
        let returns = calls.iter().map(|call| call.ret).collect();
        let (slot_of, width) = assign_slots(&events, calls);
        Some(SweepPlan {
            effects,
            returns,
            kind_of,
            kinds,
            events,
            slot_of,
            width,
            values: numbers.next as usize,
        })
    }

    /// How many unknown calls are in play.
    pub(super) fn unknowns(&self) -> usize {
        self.kinds.iter().map(|kind| kind.members.len()).sum()
    }
}

/// Gives every completed call a slot that no other has while it is open.
fn assign_slots(events: &[(u32, CallEvent, usize)], calls: &[Call<'_>]) -> (Vec<u32>, usize) {
    let mut slot_of = vec![0; calls.len()];
    let mut free = Vec::new();
    let mut width = 0;
    for &(_, event, at) in events.iter().filter(|event| calls[event.2].ret != OPEN) {
        match event {
            CallEvent::Begins => {
                slot_of[at] = free.pop().unwrap_or(width);
                width = width.max(slot_of[at] + 1);
            }
            CallEvent::Returns => free.push(slot_of[at]),
        }
    }
    (slot_of, width as usize)
}

struct Numbers<'h> {
    /// The values that some call looks for, or wants to be gone.
    sought: FxHashSet<&'h Value>,
    known: FxHashMap<&'h Value, u32>,
    next: u32,
}

impl<'h> Numbers<'h> {
    fn new(calls: &[Call<'h>], unknowns: &[usize]) -> Self {
        let useful = calls.iter().filter(|call| call.ret != OPEN);
        let useful = useful.chain(unknowns.iter().map(|&at| &calls[at]));
        let sought = useful.flat_map(|call| call.observes().or(call.differs_from())).collect();
        Numbers { sought, known: FxHashMap::from_iter([(&Value::Nil, NIL)]), next: ANY + 1 }
    }

    /// The number of a value that a call puts.
    fn put(&mut self, value: &'h Value) -> u32 {
        if self.sought.contains(value) { self.of(value) } else { ANY }
    }

    fn of(&mut self, value: &'h Value) -> u32 {
        let next = self.next;
        let number = *self.known.entry(value).or_insert(next);
        if number == next {
            self.next += 1;
        }
        number
    }

    fn effect(&mut self, call: &Call<'h>) -> Option<RegisterEffect> {
        const NOTHING: &Value = &Value::Nil;
        Some(match (call.op, call.reply) {
            (Op::Read { .. }, Some(Reply::Value(seen))) => RegisterEffect::Read(self.of(seen)),
            (Op::Cas { expected, .. }, Some(Reply::Mismatch(None))) => {
                RegisterEffect::Differs(self.of(expected))
            }
            // It says that it found what it did not find: a value that nobody makes.
            (Op::Cas { expected, .. }, Some(Reply::Mismatch(Some(reported)))) if reported == expected => {
                self.next += 1;
                RegisterEffect::Read(self.next - 1)
            }
            (Op::Cas { .. }, Some(Reply::Mismatch(Some(reported)))) => {
                RegisterEffect::Read(self.of(reported))
            }
            (Op::Write { value, .. }, None | Some(Reply::Done)) => RegisterEffect::Write(self.put(value)),
            (Op::Delete { .. }, None | Some(Reply::Done)) => RegisterEffect::Write(self.put(NOTHING)),
            (Op::Cas { expected, new, .. }, None | Some(Reply::Done)) if expected == new => {
                RegisterEffect::Read(self.of(expected))
            }
            (Op::Cas { expected, new, .. }, None | Some(Reply::Done)) => {
                RegisterEffect::Cas(self.of(expected), self.put(new))
            }
            _ => return None,
        })
    }
}
