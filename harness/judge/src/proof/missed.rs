//! The most common wrong answer: a call that has missed an update which was complete before the call began.
//!
//! Invariant: only positions in the history decide what came before what. A value counts as old only if a single call has written it.

use checker::history::{Key, Op, Operation, Recording, Reply, Value};
use checker::verdict::{Counterexample, ViolationKind};
use rundir::Nanos;

use super::{ValueCheck, calls_in};

/// A wrong answer, and the update that it has missed.
#[derive(Clone, Copy)]
pub(super) struct MissedUpdate<'h> {
    pub(super) check: ValueCheck,
    history: &'h Recording,
    pub(super) key: KeyKind<'h>,
    /// The last good answer: an acknowledged update, or a read that saw one.
    pub(super) good: Operation<'h>,
    pub(super) wrong: Operation<'h>,
}

#[derive(Clone, Copy)]
pub(super) enum KeyKind<'h> {
    /// A register, with the origin of the stale value. The origin is `None` if the wrong answer found no
    /// value at all.
    Register(Option<Origin<'h>>),
    /// A list or a set from which nothing is removed.
    Growing,
}

/// Where a value of a register came from.
#[derive(Clone, Copy)]
pub(super) struct Origin<'h> {
    writer: Operation<'h>,
    /// The first answer that proves that the write has taken effect: its own, or that of a call that saw its value.
    witness: Operation<'h>,
}

impl<'h> MissedUpdate<'h> {
    /// `None` unless the counterexample is of this kind.
    pub(super) fn new(check: &str, found: &Counterexample, history: &'h Recording) -> Option<Self> {
        let check = ValueCheck::named(check)?;
        let mut calls = calls_in(found, history)?;
        // A failed call is in a proof because its effect was seen. The check has a hint for that.
        if calls.iter().any(Operation::failed) {
            return None;
        }
        calls.retain(|call| call.acknowledged().is_some());
        // The last answer in the evidence that shows a value is taken as the wrong one.
        let wrong = *calls.iter().filter(|call| seen(call).is_some()).max_by_key(|call| answered(call))?;
        let key = KeyKind::of(&wrong, history)?;
        // `good` is only a placeholder until `with_last_of` finds a missed update.
        let unproven = Self { check, history, key, good: wrong, wrong };
        if check == ValueCheck::Session {
            calls.retain(|call| call.process == wrong.process);
        }
        let missed = unproven.with_last_of(calls.into_iter());
        match (check, key) {
            // The evidence may have an update of unknown outcome, and not the answer that shows its effect.
            (ValueCheck::Linearizable | ValueCheck::LostCommits, KeyKind::Register(_)) => {
                missed.or_else(|| unproven.with_last_of(unproven.calls_on_key()))
            }
            _ => missed,
        }
    }

    /// Gives a counterexample the kind and the title of this violation.
    pub(super) fn label(&self, mut found: Counterexample) -> Counterexample {
        found.title = self.title();
        found.of_kind(ViolationKind::MissedUpdate {
            good: self.good.invoked.index,
            wrong: self.wrong.invoked.index,
            seen_again: self.seen_again().map(|read| read.invoked.index),
        })
    }

    /// Replaces the wrong answer by the first one like it that came after this time.
    pub(super) fn with_first_wrong_answer(self, after: Nanos) -> Self {
        let missed = self.calls_on_key().filter(|call| self.is_missed(call));
        let Some(first) = missed.min_by_key(answered) else { return self };
        let is_wrong = |call: &Operation<'h>| {
            let is_alike = matches!(self.key, KeyKind::Growing) || seen(call) == seen(&self.wrong);
            let is_late_enough = call.acknowledged().is_some_and(|point| point.time > after);
            call.op.is_read() && is_alike && is_late_enough && Self { wrong: *call, ..self }.is_missed(&first)
        };
        match self.calls_on_key().filter(is_wrong).min_by_key(answered) {
            Some(wrong) if answered(&wrong) < answered(&self.wrong) => {
                Self { wrong, ..self }.with_last_of(self.calls_on_key()).unwrap_or(self)
            }
            _ => self,
        }
    }

    /// Replaces the good answer by the last update that the wrong one has missed.
    pub(super) fn with_last_update(self) -> Self {
        self.with_last_of(self.calls_on_key()).unwrap_or(self)
    }

    /// Replaces the good answer by the last of `calls` that the wrong answer has missed.
    /// An update says more than a read of it, so a read is taken only if no update is known to be complete.
    fn with_last_of(self, calls: impl Iterator<Item = Operation<'h>>) -> Option<Self> {
        let missed = calls.filter(|call| self.is_missed(call));
        let good = missed.max_by_key(|call| (stored(call).is_some(), answered(call)))?;
        let missed = Self { good, ..self };
        missed.is_good_answer_sound().then_some(missed)
    }

    /// A read may be wrong itself. It counts only if its value cannot be older than that of the wrong answer.
    fn is_good_answer_sound(&self) -> bool {
        let (KeyKind::Register(origin), None) = (self.key, stored(&self.good)) else { return true };
        seen(&self.good).and_then(|value| self.writer_of(value)).is_some_and(|writer| {
            writer.invoked.index < answered(&self.good)
                && origin.is_none_or(|origin| answered(&writer) > origin.writer.invoked.index)
        })
    }

    /// Whether the wrong answer would have had to show the effect of this call, or of a later one.
    fn is_missed(&self, call: &Operation<'_>) -> bool {
        let Some(shown) = seen(&self.wrong) else { return false };
        if answered(call) > self.wrong.invoked.index || call.op.key() != self.wrong.op.key() {
            return false;
        }
        match self.key {
            KeyKind::Growing => stored(call).is_some_and(|element| !contains(shown, element)),
            KeyKind::Register(origin) => {
                let is_newer = origin.is_none_or(|origin| answered(&origin.witness) < call.invoked.index);
                // A read that finds nothing may be wrong itself, so it proves no update.
                let read = seen(call).filter(|value| call.op.is_read() && **value != Value::Nil);
                is_newer && stored(call).or(read).is_some_and(|left| left != shown)
            }
        }
    }

    /// The calls of the proof, in the order of their beginnings.
    pub(super) fn calls(&self) -> Vec<Operation<'h>> {
        debug_assert!(self.is_missed(&self.good), "the wrong answer has missed the good one");
        let mut calls = vec![self.good, self.wrong];
        if let KeyKind::Register(Some(origin)) = self.key {
            calls.extend([origin.writer, origin.witness]);
        }
        if self.good.op.is_read() {
            calls.extend(seen(&self.good).and_then(|value| self.writer_of(value)));
        }
        calls.sort_by_key(|call| call.invoked.index);
        calls.dedup_by_key(|call| call.invoked.index);
        calls
    }

    /// Whether the missed update was acknowledged. Otherwise, only a read has shown that it took effect.
    pub(super) fn is_acknowledged(&self) -> bool {
        let writer = || self.writer_of(seen(&self.good)?);
        stored(&self.good).is_some() || writer().is_some_and(|writer| writer.acknowledged().is_some())
    }

    /// The first read after the wrong answer that shows the missed update. If there is one, the update was not lost.
    fn seen_again(&self) -> Option<Operation<'h>> {
        let value = stored(&self.good).or(seen(&self.good)).filter(|value| **value != Value::Nil)?;
        self.writer_of(value)?;
        let shows_it = |shown: &Value| shown == value || contains(shown, value);
        let is_later_read =
            |call: &Operation<'h>| call.op.is_read() && call.invoked.index > answered(&self.wrong);
        self.calls_on_key().filter(is_later_read).find(|call| seen(call).is_some_and(shows_it))
    }

    fn writer_of(&self, value: &Value) -> Option<Operation<'h>> {
        only_writer(self.history, self.wrong.op.key(), value)
    }

    fn calls_on_key(&self) -> impl Iterator<Item = Operation<'h>> + use<'h> {
        calls_on(self.history, self.wrong.op.key())
    }
}

impl<'h> KeyKind<'h> {
    fn of(wrong: &Operation<'h>, history: &'h Recording) -> Option<Self> {
        let calls = || calls_on(history, wrong.op.key());
        let shown = seen(wrong)?;
        if calls().all(|call| call.op.is_read() || matches!(call.op, Op::Append { .. } | Op::Add { .. })) {
            return matches!(shown, Value::Nil | Value::List(_) | Value::Set(_)).then_some(Self::Growing);
        }
        let is_of_register =
            |op: &Op| matches!(op, Op::Read { .. } | Op::Write { .. } | Op::Cas { .. } | Op::Delete { .. });
        if !calls().all(|call| is_of_register(call.op)) {
            return None;
        }
        if *shown == Value::Nil {
            return calls().all(|call| stored(&call) != Some(shown)).then_some(Self::Register(None));
        }
        let writer = only_writer(history, wrong.op.key(), shown)?;
        let is_witness = |call: &Operation<'h>| *call == writer || seen(call) == Some(shown);
        let witness = calls().filter(is_witness).min_by_key(answered)?;
        // The writer alone makes a shorter proof, unless an update begins between the two answers.
        let between = answered(&witness)..answered(&writer);
        let needs_read = calls().any(|call| stored(&call).is_some() && between.contains(&call.invoked.index));
        let witness = if needs_read || writer.acknowledged().is_none() { witness } else { writer };
        Some(Self::Register(Some(Origin { writer, witness })))
    }
}

/// A failed call has had no effect, so it is left out.
fn calls_on<'h>(history: &'h Recording, key: &'h Key) -> impl Iterator<Item = Operation<'h>> + use<'h> {
    history.operations().filter(move |call| call.op.key() == key && !call.failed())
}

pub(super) fn only_writer<'h>(history: &'h Recording, key: &'h Key, value: &Value) -> Option<Operation<'h>> {
    let mut writers = calls_on(history, key).filter(|call| stored(call) == Some(value));
    let first = writers.next()?;
    writers.next().is_none().then_some(first)
}

/// The position of the answer in the history. An unknown outcome comes after everything.
fn answered(call: &Operation<'_>) -> usize {
    call.acknowledged().map_or(usize::MAX, |point| point.index)
}

/// The value that the key held, according to the answer.
pub(super) fn seen<'h>(call: &Operation<'h>) -> Option<&'h Value> {
    match (call.op, call.reply()?) {
        (Op::Read { .. } | Op::Members { .. }, Reply::Value(value)) => Some(value),
        (Op::Cas { expected, .. }, Reply::Done) => Some(expected),
        (Op::Cas { .. }, Reply::Mismatch(found)) => found.as_ref(),
        _ => None,
    }
}

/// The value or the element that a call stores, if it takes effect.
pub(super) fn stored<'h>(call: &Operation<'h>) -> Option<&'h Value> {
    const NIL: &Value = &Value::Nil;
    match call.op {
        Op::Write { value, .. } | Op::Append { value, .. } | Op::Add { value, .. } => Some(value),
        Op::Cas { new, .. } if !matches!(call.reply(), Some(Reply::Mismatch(_))) => Some(new),
        Op::Delete { .. } => Some(NIL),
        _ => None,
    }
}

fn contains(collection: &Value, element: &Value) -> bool {
    match collection {
        Value::List(items) => items.contains(element),
        Value::Set(items) => items.contains(element),
        _ => false,
    }
}
