//! A history in the form in which large ones are held: paired operations of fixed size, and tables of what they say.
//!
//! Invariant: [`Recording::operation`] gives what [`History::operations`](super::History::operations) gives for the same
//! events, and [`Recording::history`] gives those events back. An operation costs 40 bytes, beside one entry in a table for
//! each distinct thing that it wrote, saw or failed for; reads of one key share theirs. What it lacks: more than
//! [`MOST_EVENTS`] events.

use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use super::counts::Counting;
use super::memory::HeapBytes;
use super::operations::{Malformed, Point, Problem};
use super::{Counts, Event, EventBody, History, Key, Op, Operation, Outcome, ProcessId, Reply};
use crate::sort;

/// The most events of one recording: positions are 32 bits wide, and the two highest have a meaning of their own.
pub const MOST_EVENTS: usize = u32::MAX as usize - 2;

/// No outcome, no completion, no node, nothing open.
const NONE: u32 = u32::MAX;

/// An operation, as numbers of table entries and events.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Row {
    invoked_at: u64,
    completed_at: u64,
    process: u32,
    op: u32,
    outcome: u32,
    node: u32,
    invoked: u32,
    completed: u32,
}

/// Paired operations, in the order of their invocations.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recording {
    rows: Vec<Row>,
    ops: Vec<Op>,
    outcomes: Vec<Outcome>,
    processes: Vec<ProcessId>,
    nodes: Vec<Box<str>>,
    events: u32,
}

impl Recording {
    /// Pairs the events of a history into operations. It does not check that the times never decrease.
    pub fn new(history: History) -> Result<Recording, Malformed> {
        let mut recorder = Recorder::default();
        for Event { time, process, node, body } in history.events {
            match body {
                EventBody::Invoke(op) => recorder.invoke(time, process, node.as_deref(), op)?,
                EventBody::Complete(outcome) => {
                    recorder.complete(time, process, node.as_deref(), outcome)?;
                }
            }
        }
        Ok(recorder.finish())
    }

    pub fn len(&self) -> usize {
        self.rows.len()
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// The operation at this position, which is less than [`Recording::len`].
    #[inline]
    pub fn operation(&self, at: usize) -> Operation<'_> {
        let row = &self.rows[at];
        let completed = Point { index: row.completed as usize, time: row.completed_at };
        Operation {
            process: self.processes[row.process as usize],
            node: self.nodes.get(row.node as usize).map(|node| &**node),
            op: &self.ops[row.op as usize],
            outcome: self.outcomes.get(row.outcome as usize),
            invoked: Point { index: row.invoked as usize, time: row.invoked_at },
            completed: (row.completed != NONE).then_some(completed),
        }
    }

    pub fn operations(&self) -> impl ExactSizeIterator<Item = Operation<'_>> {
        (0..self.len()).map(|at| self.operation(at))
    }

    /// The position of the operation whose invocation is the event at the position `call`.
    pub fn position_of(&self, call: usize) -> Option<usize> {
        self.rows.binary_search_by_key(&call, |row| row.invoked as usize).ok()
    }

    /// The operation whose invocation is the event at this position.
    pub fn call(&self, call: usize) -> Option<Operation<'_>> {
        self.position_of(call).map(|at| self.operation(at))
    }

    /// The position of the first operation that was invoked at this time or later.
    pub fn since(&self, time: u64) -> usize {
        self.rows.partition_point(|row| row.invoked_at < time)
    }

    /// How the operations ended, by function.
    pub fn counts(&self) -> Counts {
        let mut counting = Counting::default();
        self.operations().for_each(|operation| counting.count(operation.op.name(), operation.outcome));
        counting.finish()
    }

    /// The keys that were used, in their order.
    pub fn keys(&self) -> Vec<Key> {
        // Readers share the text of a key among its operations, so that few are left to compare.
        let mut texts: FxHashSet<*const str> = FxHashSet::default();
        let runs = self.ops.chunk_by(|a, b| Arc::ptr_eq(&a.key().0, &b.key().0));
        let fresh = runs.map(|run| run[0].key()).filter(|key| texts.insert(Arc::as_ptr(&key.0)));
        let mut keys: Vec<Key> = fresh.cloned().collect();
        sort::by(&mut keys, Ord::cmp);
        keys.dedup();
        keys
    }

    /// The distinct outcomes. Many operations may share one.
    pub(super) fn outcomes(&self) -> &[Outcome] {
        &self.outcomes
    }

    /// The processes that made the operations.
    pub fn processes(&self) -> &[ProcessId] {
        &self.processes
    }

    /// The processes that made the operations, one entry for each.
    pub(super) fn processes_mut(&mut self) -> &mut [ProcessId] {
        &mut self.processes
    }

    /// The times at which operations began and ended.
    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        self.rows.iter_mut().flat_map(|row| [&mut row.invoked_at, &mut row.completed_at])
    }

    /// The requests. Several operations with the same request may share one entry.
    pub(super) fn ops_mut(&mut self) -> &mut [Op] {
        &mut self.ops
    }

    /// The request of the operation at this position. Only reads and deletes share theirs.
    pub(super) fn op_mut(&mut self, at: usize) -> &mut Op {
        &mut self.ops[self.rows[at].op as usize]
    }

    /// How operations ended: one entry, or one for many that ended in the same way.
    pub(super) fn outcomes_mut(&mut self) -> &mut [Outcome] {
        &mut self.outcomes
    }

    /// The request and the outcome of each operation. A value that was read belongs to one operation only.
    pub(super) fn ends_mut(&mut self) -> impl Iterator<Item = (&Op, &mut Outcome)> {
        let ops = &self.ops;
        let outcomes = &mut self.outcomes;
        let ended = self.rows.iter().filter(|row| row.outcome != NONE);
        let mut ended: Vec<(u32, u32)> = ended.map(|row| (row.outcome, row.op)).collect();
        ended.sort_unstable();
        ended.dedup_by_key(|(outcome, _)| *outcome);
        let mut numbers = ended.into_iter().peekable();
        outcomes.iter_mut().enumerate().filter_map(move |(number, outcome)| {
            let (_, op) = numbers.next_if(|(next, _)| *next as usize == number)?;
            Some((&ops[op as usize], outcome))
        })
    }

    /// Puts operations before all others, one after the other, all of them successful.
    pub fn begin_with(&mut self, process: ProcessId, ops: impl ExactSizeIterator<Item = Op>) {
        let added = ops.len() as u32 * 2;
        let time = self.rows.first().map_or(0, |row| row.invoked_at);
        for row in &mut self.rows {
            row.invoked += added;
            row.completed = if row.completed == NONE { NONE } else { row.completed + added };
        }
        let process_number = self.processes.len() as u32;
        let outcome = self.outcomes.len() as u32;
        self.processes.push(process);
        self.outcomes.push(Outcome::Ok(Reply::Done));
        let first = self.ops.len() as u32;
        self.ops.extend(ops);
        let rows = (0..added / 2).map(|at| Row {
            invoked_at: time,
            completed_at: time,
            process: process_number,
            op: first + at,
            outcome,
            node: NONE,
            invoked: at * 2,
            completed: at * 2 + 1,
        });
        self.rows.splice(0..0, rows.collect::<Vec<Row>>());
        self.events += added;
    }

    /// The operations on some of the keys. Each keeps the positions of its events.
    pub fn on_keys(&self, is_wanted: impl Fn(&Key) -> bool) -> Recording {
        let mut part = self.clone();
        part.rows.retain(|row| is_wanted(self.ops[row.op as usize].key()));
        // Checks also look at the tables, so those must not keep the requests of other keys.
        let mut numbers: FxHashMap<u32, u32> = FxHashMap::default();
        part.ops.clear();
        for row in &mut part.rows {
            row.op = *numbers.entry(row.op).or_insert_with(|| {
                part.ops.push(self.ops[row.op as usize].clone());
                part.ops.len() as u32 - 1
            });
        }
        part
    }

    /// The approximate memory of the recording, in bytes.
    pub fn bytes(&self) -> usize {
        let values = self.ops.iter().map(Op::heap_bytes).chain(self.outcomes.iter().map(Outcome::heap_bytes));
        self.tables() + values.sum::<usize>()
    }

    /// The bytes of the tables, without the heap memory of their values.
    fn tables(&self) -> usize {
        self.rows.len() * size_of::<Row>()
            + self.ops.len() * size_of::<Op>()
            + self.outcomes.len() * size_of::<Outcome>()
    }

    /// The events. A large recording takes several times its own memory in this form.
    pub fn history(&self) -> History {
        let mut events: Vec<Option<Event>> = vec![None; self.events as usize];
        for operation in self.operations() {
            let event = |point: Point, body| {
                let node = operation.node.map(str::to_owned);
                Some(Event { time: point.time, process: operation.process, node, body })
            };
            events[operation.invoked.index] =
                event(operation.invoked, EventBody::Invoke(operation.op.clone()));
            if let (Some(point), Some(outcome)) = (operation.completed, operation.outcome) {
                events[point.index] = event(point, EventBody::Complete(outcome.clone()));
            }
        }
        History { events: events.into_iter().flatten().collect() }
    }
}

/// Pairs events as they come.
#[derive(Default)]
pub struct Recorder {
    recording: Recording,
    /// The number of each process.
    numbers: FxHashMap<ProcessId, u32>,
    /// The open operation of each process, by its number.
    open: Vec<u32>,
    /// The ops that have no argument, of which there is one for each key.
    plain: FxHashMap<Op, u32>,
    /// The outcomes that many operations share.
    shared: FxHashMap<Outcome, u32>,
    /// The index of the outcome `Ok(Done)`, which is cached because it is so common.
    done: Option<u32>,
    nodes: FxHashMap<Box<str>, u32>,
    /// The heap memory that the values of the recording own, in bytes.
    heap: usize,
}

/// A process without an open call, by its number.
#[derive(Clone, Copy)]
pub(super) struct Idle(u32);

impl Idle {
    /// Processes are numbered from 0 on, in the order in which they were first seen.
    pub(super) fn number(self) -> usize {
        self.0 as usize
    }
}

/// An open call and its process.
#[derive(Clone, Copy)]
pub(super) struct Busy {
    number: u32,
    row: u32,
}

impl Busy {
    /// The number of the process that made the call.
    pub(super) fn process(self) -> usize {
        self.number as usize
    }

    /// The position of the call among the operations.
    pub(super) fn operation(self) -> usize {
        self.row as usize
    }
}

/// Outcomes are shared until there are this many kinds of them.
const SHARED: usize = 1 << 12;

impl Recorder {
    /// A call is made. Fails if its process has one open.
    pub fn invoke(
        &mut self,
        time: u64,
        process: ProcessId,
        node: Option<&str>,
        op: Op,
    ) -> Result<(), Malformed> {
        let index = self.recording.events as usize;
        let refuse = |problem| Err(Malformed { index, problem });
        if index + 1 >= MOST_EVENTS {
            return refuse(Problem::TooMany);
        }
        let number = self.number(process);
        let open = self.open[number as usize];
        if open != NONE {
            let since = self.recording.rows[open as usize].invoked as usize;
            return refuse(Problem::AlreadyOpen(process, since));
        }
        let op = self.op(op);
        let node = self.node(node);
        self.begin(time, number, op, node);
        Ok(())
    }

    #[inline]
    fn begin(&mut self, time: u64, number: u32, op: u32, node: u32) {
        self.open[number as usize] = self.recording.rows.len() as u32;
        let row = Row {
            invoked_at: time,
            completed_at: 0,
            process: number,
            op,
            outcome: NONE,
            node,
            invoked: self.recording.events,
            completed: NONE,
        };
        self.recording.rows.push(row);
        self.recording.events += 1;
    }

    /// A process, if it has no open call and there is room for one. It need not have been seen before.
    #[inline]
    pub(super) fn idle(&mut self, process: ProcessId) -> Option<Idle> {
        if self.recording.events as usize + 1 >= MOST_EVENTS {
            return None;
        }
        let number = self.number(process);
        (self.open[number as usize] == NONE).then_some(Idle(number))
    }

    /// Records a call of an idle process. `op` is a number from [`Recorder::op`].
    #[inline]
    pub(super) fn invoke_idle(&mut self, time: u64, process: Idle, op: u32) {
        self.begin(time, process.0, op, NONE);
    }

    /// The open call of a process.
    #[inline]
    pub(super) fn busy(&self, process: ProcessId) -> Option<Busy> {
        let number = *self.numbers.get(&process)?;
        let row = self.open[number as usize];
        (row != NONE).then_some(Busy { number, row })
    }

    /// The request of this open call.
    #[inline]
    pub(super) fn asked(&self, call: Busy) -> &Op {
        &self.recording.ops[self.recording.rows[call.row as usize].op as usize]
    }

    /// Records the end of an open call.
    #[inline]
    pub(super) fn end(&mut self, time: u64, call: Busy, outcome: Outcome) {
        let outcome = self.outcome(outcome);
        self.open[call.number as usize] = NONE;
        let row = &mut self.recording.rows[call.row as usize];
        (row.outcome, row.completed, row.completed_at) = (outcome, self.recording.events, time);
        self.recording.events += 1;
    }

    /// The open call of a process.
    pub fn open(&self, process: ProcessId) -> Option<&Op> {
        let row = self.recording.rows.get(*self.open.get(*self.numbers.get(&process)? as usize)? as usize)?;
        Some(&self.recording.ops[row.op as usize])
    }

    /// The open call of a process ends. Fails if it has none.
    pub fn complete(
        &mut self,
        time: u64,
        process: ProcessId,
        node: Option<&str>,
        outcome: Outcome,
    ) -> Result<(), Malformed> {
        let index = self.recording.events as usize;
        let refuse = |problem| Err(Malformed { index, problem });
        let Some(call) = self.busy(process) else {
            return refuse(Problem::CompletionWithoutInvocation(process));
        };
        self.end(time, call, outcome);
        let node = self.node(node);
        if node != NONE {
            self.recording.rows[call.row as usize].node = node;
        }
        Ok(())
    }

    /// How many events were taken.
    pub(super) fn events(&self) -> usize {
        self.recording.events as usize
    }

    pub fn len(&self) -> usize {
        self.recording.len()
    }

    pub fn is_empty(&self) -> bool {
        self.recording.is_empty()
    }

    /// About how many bytes the recording holds so far.
    pub fn held(&self) -> usize {
        self.recording.tables() + self.heap
    }

    /// The finished recording; calls that are still open stay so.
    pub fn finish(self) -> Recording {
        self.recording
    }

    #[inline]
    fn number(&mut self, process: ProcessId) -> u32 {
        self.numbers.get(&process).copied().unwrap_or_else(|| self.new_number(process))
    }

    #[cold]
    fn new_number(&mut self, process: ProcessId) -> u32 {
        let number = self.open.len() as u32;
        self.numbers.insert(process, number);
        self.open.push(NONE);
        self.recording.processes.push(process);
        number
    }

    /// Stores a request, and returns its index. Equal requests without an argument share one entry.
    #[inline]
    pub(super) fn op(&mut self, op: Op) -> u32 {
        let next = self.recording.ops.len() as u32;
        if matches!(op, Op::Read { .. } | Op::Members { .. } | Op::Delete { .. }) {
            if let Some(&known) = self.plain.get(&op) {
                return known;
            }
            self.plain.insert(op.clone(), next);
        }
        self.heap += op.heap_bytes();
        self.recording.ops.push(op);
        next
    }

    #[inline]
    fn outcome(&mut self, outcome: Outcome) -> u32 {
        let is_done = matches!(outcome, Outcome::Ok(Reply::Done));
        if is_done && let Some(done) = self.done {
            return done;
        }
        let next = self.recording.outcomes.len() as u32;
        if is_done {
            self.done = Some(next);
        }
        // A value that was read may yet be spelled in other words, for that read alone.
        if !matches!(outcome, Outcome::Ok(Reply::Value(_))) {
            if let Some(&known) = self.shared.get(&outcome) {
                return known;
            }
            if self.shared.len() < SHARED {
                self.shared.insert(outcome.clone(), next);
            }
        }
        self.heap += outcome.heap_bytes();
        self.recording.outcomes.push(outcome);
        next
    }

    fn node(&mut self, node: Option<&str>) -> u32 {
        let Some(node) = node else { return NONE };
        if let Some(&known) = self.nodes.get(node) {
            return known;
        }
        let next = self.recording.nodes.len() as u32;
        self.recording.nodes.push(node.into());
        self.nodes.insert(node.into(), next);
        next
    }
}
