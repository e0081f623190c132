//! How much a history could have shown: whether other answers than the ones that were given would have been noticed.
//!
//! "Holds" says little about a history in which every answer can be explained: few values, many calls at once, many
//! unknown outcomes. So each answer that was seen is replaced in thought by a few others that a broken store might have
//! given, namely the values that other calls had last tried to put there when the call began; one that the cheap rule of
//! [`sources`](super::sources) refutes would have been noticed for certain. The power is the share of these.
//!
//! It is a lower bound of what the judge would notice, because the search refutes more than the cheap rule; it takes
//! O(n log n). Deliberately lacking: keys that hold lists or sets, where a read shows all that happened.

use std::sync::atomic::{AtomicBool, Ordering};

use super::numbers::Numbers;
use super::sources::{LatestCall, ValueWriters, by_return};
use super::{Call, OPEN, instants};
use crate::history::{Op, Value};
use crate::verdict::Power;

/// How many other answers are tried for each call.
const TRIED: usize = 4;

/// The power of the calls of one key; nothing was tried where it is no register. Nobody needs it any more once it is
/// `in_vain`; then there may be none.
pub(super) fn of(calls: &[Call<'_>], in_vain: &AtomicBool) -> Option<Power> {
    let register = |call: &Call<'_>| {
        matches!(call.op, Op::Read { .. } | Op::Write { .. } | Op::Cas { .. } | Op::Delete { .. })
            && !matches!(call.observes(), Some(Value::List(_)))
    };
    let mut power = Power::default();
    if !calls.iter().all(register) {
        return Some(power);
    }
    let mut by_call: Vec<usize> = (0..calls.len()).collect();
    instants::sort(&mut by_call, |&at| u64::from(calls[at].call));
    let values = Values::of(calls, &by_call);
    let changes = by_return(calls);
    let (mut latest, mut next) = (LatestCall::default(), 0);
    let mut recent = Recent { values: vec![NIL] };
    for at in by_call {
        if in_vain.load(Ordering::Relaxed) {
            return None;
        }
        let call = &calls[at];
        while let Some(&change) = changes.get(next).filter(|&&change| calls[change].ret < call.call) {
            if let Some(value) = values.left_by(change) {
                latest.add(calls[change].call, change, value);
            }
            next += 1;
        }
        let (seen, put) = values.of_calls[at];
        if seen != NONE && call.ret != OPEN {
            for value in recent.besides(seen) {
                let returned = match values.makers[value as usize].until(call.ret) {
                    Some(maker) => calls[maker].ret,
                    None => 0,
                };
                let refuted = latest.besides(value).is_some_and(|(called, _)| returned < called);
                power.tried += 1;
                power.refuted += u64::from(refuted);
            }
        }
        if put != NONE {
            recent.note(put);
        }
    }
    Some(power)
}

/// The number of the value that is there at first.
const NIL: u32 = 0;
/// No value.
const NONE: u32 = u32::MAX;

/// The values of one key by number. Each is looked at several times, and a number is cheaper to compare.
struct Values {
    /// For each call: the value that it saw, and the value that it put.
    of_calls: Vec<(u32, u32)>,
    /// The writers of each value.
    makers: Vec<ValueWriters>,
}

impl Values {
    fn of<'h>(calls: &[Call<'h>], by_call: &[usize]) -> Self {
        let mut numbers = Numbers::new(calls.len());
        // It gets the number NIL.
        numbers.of(&Value::Nil);
        let mut values =
            Values { of_calls: vec![(NONE, NONE); calls.len()], makers: vec![ValueWriters::default()] };
        for &at in by_call {
            let mut number = |value| {
                let number = numbers.of(value);
                if number as usize == values.makers.len() {
                    values.makers.push(ValueWriters::default());
                }
                number
            };
            let seen = calls[at].observes().map_or(NONE, &mut number);
            let put = calls[at].puts().map_or(NONE, &mut number);
            if put != NONE {
                values.makers[put as usize].add(calls, at);
            }
            values.of_calls[at] = (seen, put);
        }
        values
    }

    /// See [`leaves`](super::sources::leaves).
    fn left_by(&self, at: usize) -> Option<u32> {
        let (seen, put) = self.of_calls[at];
        [put, seen].into_iter().find(|&value| value != NONE)
    }
}

/// The values that calls tried to put last, the latest one last.
struct Recent {
    values: Vec<u32>,
}

impl Recent {
    fn note(&mut self, value: u32) {
        self.values.retain(|&known| known != value);
        self.values.push(value);
        if self.values.len() > TRIED + 1 {
            self.values.remove(0);
        }
    }

    fn besides(&self, seen: u32) -> impl Iterator<Item = u32> {
        self.values.iter().rev().copied().filter(move |&value| value != seen).take(TRIED)
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{Owned, view};
    use super::*;
    use crate::history::{Key, Reply};

    fn write(value: i64, call: u32, ret: u32) -> Owned {
        let op = Op::Write { key: Key::new("k"), value: Value::Int(value) };
        Owned { op, reply: (ret != OPEN).then_some(Reply::Done), call, ret }
    }

    fn read(value: i64, call: u32, ret: u32) -> Owned {
        let op = Op::Read { key: Key::new("k") };
        Owned { op, reply: Some(Reply::Value(Value::Int(value))), call, ret }
    }

    fn power(owned: &[Owned]) -> Power {
        of(&view(owned), &AtomicBool::new(false)).expect("it was not in vain")
    }

    #[test]
    fn one_after_the_other_every_wrong_answer_is_noticed() {
        let owned = [write(1, 1, 2), write(2, 3, 4), read(2, 5, 6)];
        // Nil and 1.
        assert_eq!(power(&owned), Power { tried: 2, refuted: 2 });
    }

    #[test]
    fn an_unknown_write_explains_its_value_for_ever() {
        let owned = [write(1, 1, OPEN), write(2, 3, 4), read(2, 5, 6), read(2, 7, 8)];
        assert_eq!(power(&owned), Power { tried: 4, refuted: 2 });
    }

    #[test]
    fn calls_at_the_same_time_show_nothing() {
        let owned = [write(1, 1, 9), write(2, 1, 9), read(2, 5, 6)];
        // Nil could have been read, and 1.
        assert_eq!(power(&owned), Power { tried: 2, refuted: 0 });
    }
}
