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
use super::sources::LatestCall;
use super::{Call, OPEN};
use crate::history::{Op, Value};
use crate::sort;
use crate::verdict::Power;

/// How many other answers are tried for each call.
const TRIED: usize = 4;

/// Measures the power of the calls of one key. No answer is tried if the key is not a register. Returns
/// `None` if the flag `in_vain` cancels the measurement.
pub(super) fn of(calls: &[Call<'_>], in_vain: &AtomicBool) -> Option<Power> {
    let register = |call: &Call<'_>| {
        matches!(call.op, Op::Read { .. } | Op::Write { .. } | Op::Cas { .. } | Op::Delete { .. })
            && !matches!(call.observes(), Some(Value::List(_)))
    };
    let mut power = Power::default();
    if !calls.iter().all(register) {
        return Some(power);
    }
    let (steps, writers) = steps(calls);
    // The completed calls that left a known value, by the instant of the return.
    let left =
        |step: &Step| (step.ret != OPEN && step.left() != NONE).then(|| (step.ret, step.call, step.left()));
    let mut changes: Vec<(u32, u32, u32)> = Vec::with_capacity(steps.len());
    changes.extend(steps.iter().filter_map(left));
    sort::by_counting(&mut changes, |&(ret, ..)| ret);
    let mut latest = LatestCall::default();
    let mut next = 0;
    let mut recent = Recent::new();
    for step in &steps {
        if in_vain.load(Ordering::Relaxed) {
            return None;
        }
        while let Some(&(_, call, value)) = changes.get(next).filter(|&&(ret, ..)| ret < step.call) {
            latest.add(call, next, value);
            next += 1;
        }
        if step.seen != NONE && step.ret != OPEN {
            for value in recent.besides(step.seen) {
                let returned = writers.last_return(value, step.ret);
                let refuted = latest.besides(value).is_some_and(|(called, _)| returned < called);
                power.tried += 1;
                power.refuted += u64::from(refuted);
            }
        }
        if step.put != NONE {
            recent.note(step.put);
        }
    }
    Some(power)
}

/// The number of the value that is there at first.
const NIL: u32 = 0;
const NONE: u32 = u32::MAX;

/// A call with its values by number. Each is looked at several times, and a number is cheaper to compare.
#[derive(Clone, Copy)]
struct Step {
    call: u32,
    ret: u32,
    seen: u32,
    put: u32,
}

impl Step {
    /// See [`leaves`](super::sources::leaves).
    fn left(&self) -> u32 {
        if self.put == NONE { self.seen } else { self.put }
    }
}

/// The calls by the instant of the call, and the writers of their values.
fn steps<'h>(calls: &[Call<'h>]) -> (Vec<Step>, Writers) {
    let mut numbers = Numbers::new(calls.len());
    // It gets the number NIL.
    numbers.of(&Value::Nil);
    let mut number = |value: Option<&'h Value>| value.map_or(NONE, |value| numbers.of(value));
    let step = |call: &Call<'h>| Step {
        call: call.call,
        ret: call.ret,
        seen: number(call.observes()),
        put: number(call.puts()),
    };
    let mut steps: Vec<Step> = calls.iter().map(step).collect();
    sort::by_counting(&mut steps, |step| step.call);
    let writers = Writers::new(&steps, numbers.len());
    (steps, writers)
}

/// The writers of all values, in one table.
struct Writers {
    /// For each value, where its writers end. They begin where those of the value before it end.
    ends: Vec<u32>,
    /// The instant of each call, and the last return of a writer of this value up to that one.
    instants: Vec<(u32, u32)>,
}

impl Writers {
    fn new(steps: &[Step], values: usize) -> Self {
        let writes = || steps.iter().filter(|step| step.put != NONE);
        let mut ends = vec![0; values];
        for step in writes() {
            ends[step.put as usize] += 1;
        }
        let mut count = 0;
        // A prefix sum: each count becomes the number of writes before it.
        for end in &mut ends {
            let own = *end;
            *end = count;
            count += own;
        }
        let mut instants = vec![(0, 0); count as usize];
        for step in writes() {
            let end = &mut ends[step.put as usize];
            instants[*end as usize] = (step.call, step.ret);
            *end += 1;
        }
        let mut from = 0;
        for &end in &ends {
            let mut last = 0;
            for (_, ret) in &mut instants[std::mem::replace(&mut from, end as usize)..end as usize] {
                last = last.max(*ret);
                *ret = last;
            }
        }
        Self { ends, instants }
    }

    /// The last return among the writers of a value that were called by this instant; 0 if there is none.
    fn last_return(&self, value: u32, instant: u32) -> u32 {
        let from = self.ends[..value as usize].last().map_or(0, |&end| end as usize);
        let writers = &self.instants[from..self.ends[value as usize] as usize];
        writers[..writers.partition_point(|&(call, _)| call <= instant)].last().map_or(0, |&(_, ret)| ret)
    }
}

/// The values that calls tried to put last, the latest one first.
struct Recent([u32; TRIED + 1]);

impl Recent {
    fn new() -> Self {
        let mut values = [NONE; TRIED + 1];
        values[0] = NIL;
        Self(values)
    }

    fn note(&mut self, value: u32) {
        let mut moved = value;
        for known in &mut self.0 {
            moved = std::mem::replace(known, moved);
            if moved == value {
                break;
            }
        }
    }

    fn besides(&self, seen: u32) -> impl Iterator<Item = u32> {
        self.0.into_iter().filter(move |&value| value != seen && value != NONE).take(TRIED)
    }
}

#[cfg(test)]
mod tests {
    use super::super::sources::leaves;
    use super::super::tests::{Owned, view};
    use super::*;
    use crate::generate::Random;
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

    /// The power as the head of this file defines it, with a look at all calls for each answer.
    fn by_definition(calls: &[Call<'_>]) -> Power {
        let mut by_call = calls.to_vec();
        by_call.sort_by_key(|call| call.call);
        let mut power = Power::default();
        let mut put = vec![&Value::Nil];
        for call in by_call {
            let others = put.iter().rev().take(TRIED + 1).filter(|&&value| Some(value) != call.observes());
            let tries = if call.observes().is_some() && call.ret != OPEN { TRIED } else { 0 };
            for &value in others.take(tries) {
                let writers =
                    calls.iter().filter(|other| other.puts() == Some(value) && other.call <= call.ret);
                let returned = writers.map(|writer| writer.ret).max().unwrap_or(0);
                let hides = |other: &Call<'_>| {
                    returned < other.call
                        && other.ret < call.call
                        && leaves(other).is_some_and(|left| left != value)
                };
                power = power.and(Power { tried: 1, refuted: calls.iter().any(hides).into() });
            }
            put.retain(|&value| Some(value) != call.puts());
            put.extend(call.puts());
        }
        power
    }

    #[test]
    fn the_tables_give_the_power_of_the_definition() {
        let mut refuted = 0;
        for seed in testkit::seeds(500) {
            let mut random = Random::new(seed);
            let values = 1 + random.below(12);
            let draw = |_| {
                let value = random.below(values) as i64;
                let call = 1 + random.below(100) as u32;
                let ret = call + 1 + random.below(12) as u32;
                match random.below(10) {
                    0 => write(value, call, OPEN),
                    1..5 => write(value, call, ret),
                    _ => read(value, call, ret),
                }
            };
            let owned: Vec<Owned> = (0..40).map(draw).collect();
            let expected = by_definition(&view(&owned));
            assert_eq!(power(&owned), expected, "seed {seed}");
            refuted += expected.refuted;
        }
        assert!(refuted > 1000, "{refuted}");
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
