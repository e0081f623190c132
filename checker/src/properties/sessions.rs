//! The certain facts about the age of a value: which value of a key replaced which, by the order in real time alone.
//!
//! Invariant: a value is called older than another only if the one call that can have put it there had returned before the
//! one call that can have put the other there was made; a value that two calls can have put there is of no age. So
//! nothing is concluded from an unknown outcome, and the properties that build on this accuse nobody falsely where
//! updates take effect between their call and their return.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::history::{Key, Op, Operation, Recording, Reply, Value};
use crate::linearizability;
use crate::sort;
use crate::verdict::{Budget, Cause, Counterexample, Evidence, Summary, Verdict};

/// The operations of a history, and the updates of each key.
pub(super) struct SessionIndex<'h> {
    recording: &'h Recording,
    keys: FxHashMap<&'h Key, Updates<'h>>,
    budget: &'h Budget<'h>,
    /// The memory used for the keys, in bytes.
    held: usize,
}

/// Several calls can have put the value there.
const SEVERAL: u32 = u32::MAX;

/// The updates of one key, as positions in the operations.
#[derive(Default)]
struct Updates<'h> {
    /// The only call that can have put this value there, or [`SEVERAL`].
    writers: FxHashMap<&'h Value, u32>,
    /// Whether the key can become absent again.
    deletes: bool,
    /// Whether some call appends or adds to the key.
    collects: bool,
    /// Whether some call replaces the whole value of the key.
    replaces: bool,
    /// Acknowledged updates, by their invocation, with the earliest return from there on.
    acknowledged: Vec<(u32, u32)>,
}

impl Updates<'_> {
    /// Whether the key holds a list or a set that only grows.
    fn grows(&self) -> bool {
        self.collects && !self.replaces
    }

    /// Whether the key is both appended to and overwritten, so that its content does not show its age.
    fn is_mixed(&self) -> bool {
        self.collects && self.replaces
    }
}

/// The memory for one update: its value in a half-empty table, and its entry in the list.
const UPDATE: usize = 2 * size_of::<(&Value, u32)>() + size_of::<(u32, u32)>();

/// Operations between two checks of the budget.
const LOOK: usize = 1024;

impl<'h> SessionIndex<'h> {
    /// Indexes the updates of each key. Fails if the budget ends first.
    pub(super) fn new(recording: &'h Recording, budget: &'h Budget<'h>) -> Result<Self, Cause> {
        let mut sessions = Self { recording, keys: FxHashMap::default(), budget, held: 0 };
        for (at, operation) in sessions.operations() {
            if let Some(cause) = sessions.over(at) {
                return Err(cause);
            }
            if operation.failed() {
                continue;
            }
            let updates = sessions.keys.entry(operation.op.key()).or_default();
            match operation.op {
                Op::Delete { .. } => (updates.deletes, updates.replaces) = (true, true),
                Op::Write { .. } | Op::Cas { .. } => updates.replaces = true,
                Op::Append { .. } | Op::Add { .. } => updates.collects = true,
                _ => {}
            }
            if !changes(&operation) {
                continue;
            }
            sessions.held += UPDATE;
            if let Some(value) = puts(&operation) {
                updates.writers.entry(value).and_modify(|writer| *writer = SEVERAL).or_insert(at as u32);
            }
            if operation.acknowledged().is_some() {
                updates.acknowledged.push((at as u32, at as u32));
            }
        }
        for updates in sessions.keys.values_mut() {
            let mut earliest: Option<u32> = None;
            for (at, replaced) in updates.acknowledged.iter_mut().rev() {
                let sooner = |best: u32| returned(recording, best) < returned(recording, *at);
                let best = earliest.filter(|best| sooner(*best)).unwrap_or(*at);
                earliest = Some(best);
                *replaced = best;
            }
        }
        Ok(sessions)
    }

    /// Why nothing more is looked at, if the budget is over at this operation.
    pub(super) fn over(&self, at: usize) -> Option<Cause> {
        if !at.is_multiple_of(LOOK) {
            return None;
        }
        let reached = || format!("after {at} of {} operations", self.recording.len());
        if (self.budget.expired)() {
            return Some(Cause::Time { reached: reached() });
        }
        (self.held > self.budget.memory_bytes).then(|| Cause::Memory { reached: reached() })
    }

    /// All operations with their positions.
    pub(super) fn operations(&self) -> impl Iterator<Item = (usize, Operation<'h>)> + use<'h> {
        self.recording.operations().enumerate()
    }

    pub(super) fn operation(&self, at: usize) -> Operation<'h> {
        self.recording.operation(at)
    }

    /// Reads that were answered, with what they saw, as positions in the order of their invocations.
    pub(super) fn reads(&self) -> impl Iterator<Item = (usize, &'h Value)> + use<'h> {
        self.operations().filter_map(|(at, operation)| Some((at, saw(&operation)?)))
    }

    /// The acknowledged update with the earliest return that certainly replaced what this read saw, before the read was
    /// invoked.
    pub(super) fn replaced(&self, read: usize) -> Option<usize> {
        let operation = self.operation(read);
        let seen = saw(&operation)?;
        let updates = self.keys.get(operation.op.key()).filter(|updates| !updates.is_mixed())?;
        if updates.grows() {
            let shown = elements(seen)?;
            let lacks =
                |at: &u32| puts(&self.operation(*at as usize)).is_some_and(|value| !shown.contains(value));
            let before = updates.acknowledged.iter().map(|(at, _)| *at);
            let before = before.filter(|at| returned(self.recording, *at) < operation.invoked.index);
            let first = before.filter(lacks).min_by_key(|at| returned(self.recording, *at));
            return first.map(|at| at as usize);
        }
        let invoked = |at: u32| self.operation(at as usize).invoked.index;
        let begin = |from| updates.acknowledged.partition_point(|(at, _)| invoked(*at) <= from);
        let later = match updates.writers.get(seen) {
            Some(&SEVERAL) => return None,
            _ if *seen == Value::Nil && updates.deletes => return None,
            Some(writer) => begin(returned(self.recording, *writer)),
            None if *seen == Value::Nil => 0,
            None => return None,
        };
        let (_, replaced) = *updates.acknowledged.get(later)?;
        (returned(self.recording, replaced) < operation.invoked.index).then_some(replaced as usize)
    }

    /// How long the value that this read saw had been replaced when the read began. `None` unless the read is stale.
    pub(super) fn age(&self, read: usize) -> Option<u64> {
        let returned = self.operation(self.replaced(read)?).acknowledged()?;
        Some(self.operation(read).invoked.time.saturating_sub(returned.time))
    }

    /// Whether what this read saw is certainly older than that update.
    pub(super) fn precedes(&self, read: usize, update: usize) -> bool {
        let operation = self.operation(read);
        let Some(seen) = saw(&operation) else { return false };
        let Some(updates) = self.keys.get(operation.op.key()).filter(|updates| !updates.is_mixed()) else {
            return false;
        };
        if updates.grows() {
            let put = puts(&self.operation(update));
            return elements(seen).is_some_and(|shown| put.is_some_and(|value| !shown.contains(value)));
        }
        let invoked = self.operation(update).invoked.index;
        match updates.writers.get(seen) {
            Some(&SEVERAL) => false,
            _ if *seen == Value::Nil && updates.deletes => false,
            Some(writer) => returned(self.recording, *writer) < invoked,
            None => *seen == Value::Nil,
        }
    }

    /// The only update that can have written what this read saw. `None` for nil, for a value with no writer
    /// or several, and if the writer began after the read had returned.
    pub(super) fn writer(&self, read: usize) -> Option<usize> {
        let operation = self.operation(read);
        let seen = saw(&operation).filter(|seen| **seen != Value::Nil)?;
        let writer = *self.keys.get(operation.op.key())?.writers.get(seen)?;
        let in_time =
            |writer: usize| self.operation(writer).invoked.index < returned(self.recording, read as u32);
        (writer != SEVERAL).then_some(writer as usize).filter(|&writer| in_time(writer))
    }

    /// Whether the key holds a list or a set.
    pub(super) fn grows(&self, key: &Key) -> bool {
        self.keys.get(key).is_some_and(Updates::grows)
    }

    /// Whether the whole value of the key is replaced by some update.
    pub(super) fn replaces(&self, key: &Key) -> bool {
        self.keys.get(key).is_some_and(|updates| updates.replaces)
    }

    /// A violation that these operations prove.
    pub(super) fn violated(&self, summary: impl Into<Summary>, operations: &[usize]) -> Verdict {
        let mut shown: Vec<usize> = operations.to_vec();
        shown.sort_unstable();
        shown.dedup();
        let mut evidence: Vec<Evidence> =
            shown.into_iter().map(|at| linearizability::evidence(&self.operation(at))).collect();
        sort::by_number(&mut evidence, |item| item.start);
        Verdict::Violated(Counterexample::new(summary, evidence))
    }
}

/// The position of the event at which an operation returned; past the end if that is not certain.
fn returned(recording: &Recording, at: u32) -> usize {
    recording.operation(at as usize).acknowledged().map_or(usize::MAX, |point| point.index)
}

/// The value that an answered read saw.
pub(super) fn saw<'h>(operation: &Operation<'h>) -> Option<&'h Value> {
    match (operation.op.is_read(), operation.reply()) {
        (true, Some(Reply::Value(value))) => Some(value),
        _ => None,
    }
}

/// Whether an operation changes the value of its key, if it takes effect.
pub(super) fn changes(operation: &Operation<'_>) -> bool {
    matches!(operation.op, Op::Delete { .. }) || puts(operation).is_some()
}

/// The value that an update stores, if it takes effect.
pub(super) fn puts<'h>(operation: &Operation<'h>) -> Option<&'h Value> {
    match operation.op {
        Op::Write { value, .. } | Op::Append { value, .. } | Op::Add { value, .. } => Some(value),
        Op::Cas { new, .. } if !matches!(operation.reply(), Some(Reply::Mismatch(_))) => Some(new),
        _ => None,
    }
}

/// The elements of a list or set.
fn elements(value: &Value) -> Option<FxHashSet<&Value>> {
    match value {
        Value::List(items) => Some(items.iter().collect()),
        Value::Set(items) => Some(items.iter().collect()),
        Value::Nil => Some(FxHashSet::default()),
        _ => None,
    }
}
