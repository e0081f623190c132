//! The fast path into a recording, for operations on registers, lists and sets of numbers.
//!
//! Invariant: what it records is what `Builder::accept` would have recorded. Unusual and malformed entries
//! are left to that method, so this path reports no errors.

use super::Builder;
use crate::history::formats::brief::{Atom, Brief, BriefCall, BriefKind};
use crate::history::formats::entry::TextPosition;
use crate::history::formats::{CasFailure, Keys, NilReads, shapes};
use crate::history::{Op, Outcome, ProcessId, Reply, Value};

impl Builder<'_> {
    /// Records an ordinary operation. Returns `None` if the entry needs the general path.
    #[inline]
    pub(super) fn record(&mut self, brief: &Brief<'_>, position: TextPosition) -> Option<()> {
        if !self.processes.are_numbers() {
            return None;
        }
        let time = self.times.brief(brief, position)?;
        let (key, value) = match (self.reading.keys, brief.value) {
            (Keys::Independent, [Atom::List(_), Atom::Int(key), value @ ..]) => {
                (Some(*key), BriefValue::of(value)?)
            }
            (Keys::Unsaid | Keys::One, []) => (None, BriefValue::One(Value::Nil)),
            (Keys::Unsaid | Keys::One, value) => (None, BriefValue::of(value)?),
            (Keys::Independent, _) => return None,
        };
        let process = ProcessId(brief.process);
        match brief.kind {
            BriefKind::Invoke => {
                let is_noted = &mut self.noted_calls[brief.call as usize];
                *is_noted = *is_noted || self.functions.iter().any(|known| known.name == brief.call.name());
                if !*is_noted {
                    return None;
                }
                let idle = self.recorder.idle(process)?;
                let op = self.number_of(brief.call, key, value)?;
                self.note_line(idle, position);
                self.recorder.invoke_idle(time, idle, op);
            }
            kind => {
                let call = self.recorder.busy(process)?;
                let outcome = self.end_of(kind, self.recorder.asked(call), key, value)?;
                self.recorder.end(time, call, outcome);
            }
        }
        Some(())
    }

    /// Stores the request in the recorder, and returns its index there.
    #[inline]
    fn number_of(&mut self, asked: BriefCall, key: Option<i64>, value: BriefValue) -> Option<u32> {
        let register = match key {
            Some(key) => self.numbered.get_mut(&key)?,
            None => self.only.as_mut()?,
        };
        let key = || register.key.clone();
        let op = match (asked, value) {
            (BriefCall::Read, BriefValue::One(_)) => {
                let recorder = &mut self.recorder;
                return Some(
                    *register.read.get_or_insert_with(|| recorder.op(Op::Read { key: register.key.clone() })),
                );
            }
            (BriefCall::Write, BriefValue::One(value)) => Op::Write { key: key(), value },
            (BriefCall::Append, BriefValue::One(value)) => Op::Append { key: key(), value },
            (BriefCall::Add, BriefValue::One(value)) => Op::Add { key: key(), value },
            (BriefCall::Cas, BriefValue::Two(expected, new)) => Op::Cas { key: key(), expected, new },
            _ => return None,
        };
        Some(self.recorder.op(op))
    }

    #[inline]
    fn end_of(&self, kind: BriefKind, asked: &Op, key: Option<i64>, value: BriefValue) -> Option<Outcome> {
        Some(match (kind, asked) {
            (_, Op::Other { .. }) | (BriefKind::Invoke, _) => return None,
            (BriefKind::Ok, Op::Read { key: open } | Op::Members { key: open }) => {
                let BriefValue::One(seen) = value else { return None };
                let other = key.is_some_and(|key| self.numbered.get(&key).is_none_or(|of| of.key != *open));
                if other || (seen == Value::Nil && self.reading.nil_reads == NilReads::Ignored) {
                    return None;
                }
                Outcome::Ok(Reply::Value(seen))
            }
            (BriefKind::Ok, _) if value.repeats(asked) => Outcome::Ok(Reply::Done),
            (BriefKind::Ok, _) => return None,
            (BriefKind::Fail, Op::Cas { .. }) if self.reading.cas_failure == CasFailure::Mismatch => {
                Outcome::Ok(Reply::Mismatch(None))
            }
            (BriefKind::Fail, _) => Outcome::Failed(String::new()),
            (BriefKind::Info, _) => Outcome::Unknown(String::new()),
        })
    }
}

/// The argument or the result of an operation.
enum BriefValue {
    One(Value),
    Two(Value, Value),
}

impl BriefValue {
    /// Whether a completion with this value adds nothing to its call.
    #[inline]
    fn repeats(&self, call: &Op) -> bool {
        match (self, call) {
            (Self::One(value), _) => *value == Value::Nil || shapes::written(call) == Some(value),
            (Self::Two(first, second), Op::Cas { expected, new, .. }) => (first, second) == (expected, new),
            (Self::Two(..), _) => false,
        }
    }

    /// Converts one scalar or a pair of scalars. Returns `None` for any other value.
    #[inline]
    fn of(value: &[Atom]) -> Option<BriefValue> {
        let one = |atom: &Atom| match *atom {
            Atom::Nil => Some(Value::Nil),
            Atom::Int(number) => Some(Value::Int(number)),
            Atom::R | Atom::Append | Atom::List(_) => None,
        };
        match value {
            [atom] => one(atom).map(BriefValue::One),
            [Atom::List(2), first, second] => Some(BriefValue::Two(one(first)?, one(second)?)),
            _ => None,
        }
    }
}
