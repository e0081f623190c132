//! Jepsen's `history.edn` (one map a line, Maelstrom's too), Knossos' files (one vector of maps), and both in JSON.
//!
//! Entries that belong to no client are left out (see [`processes`](super::processes)). Without `:time`, the line number
//! is the time. If a call failed or its outcome is unknown, the value in its completion is ignored.

mod record;

use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use super::brief::{Brief, BriefCall};
use super::completions::Completions;
use super::edn::Edn;
use super::entry::{Field, HistoryEntry, Sink, TextPosition};
use super::times::{CallSide, Times};
use super::{CasFailure, Clock, Function, Keys, NilReads, Reading, Recorded, shapes};
use crate::history::processes::Processes;
use crate::history::recording::Idle;
use crate::history::{Key, Op, Outcome, ProcessId, Recorder, Reply, Value, names};

/// The reason that is recorded in place of the answer when a read of nil is ignored.
pub(super) const SAYS_NOTHING: &str = "a read of nil, which says nothing";
/// The key of a history that has one only.
const ONLY: &str = "x";

/// The kind of the open call. It decides how the completion is read.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Asked {
    Read,
    Cas,
    /// A call of another function, whose answer may carry a value.
    WithAnswer,
    Other,
}

/// A key, and the number of a read of it in the recording, once there was one.
#[derive(Clone)]
struct Register {
    key: Key,
    read: Option<u32>,
}

/// Turns entries into operations.
pub(super) struct Builder<'r> {
    reading: &'r Reading,
    times: Times,
    processes: Processes,
    recorder: Recorder,
    completions: Completions,
    functions: Vec<Function>,
    /// For each [`BriefCall`]: whether it is known to be in `functions`.
    noted_calls: [bool; BriefCall::ALL.len()],
    /// The line at which each process last made a call, by its number in the recording.
    lines: Vec<usize>,
    keys: Named,
    /// The names of functions that only some models know.
    names: Vec<Arc<str>>,
    /// The keys that are numbers.
    numbered: FxHashMap<i64, Register>,
    /// The key of operations that name none, once there was one.
    only: Option<Register>,
    /// The positions of the reads that are marked as final.
    finals: Vec<usize>,
}

/// The keys by what the text calls them.
#[derive(Default)]
struct Named {
    keys: FxHashMap<Value, Key>,
    /// A second index of the keys that are strings, so that a lookup needs no allocation.
    texts: FxHashMap<Box<str>, Key>,
    names: FxHashSet<Key>,
    /// Whether two different keys would have the same name.
    alike: bool,
}

impl Named {
    /// The key of this name, one allocation for all its operations.
    fn key(&mut self, name: Value) -> Key {
        if let Some(key) = self.keys.get(&name) {
            return key.clone();
        }
        let mut key = Key::new(if name == Value::Nil { ONLY.to_owned() } else { names::plain(&name) });
        while !self.names.insert(key.clone()) {
            self.alike = true;
            key = Key::new(format!("{}'", key.0));
        }
        self.keys.insert(name, key.clone());
        key
    }

    /// The key that is called by this text.
    fn text(&mut self, name: &str) -> Key {
        if let Some(key) = self.texts.get(name) {
            return key.clone();
        }
        let key = self.key(Value::Text(name.into()));
        self.texts.insert(name.into(), key.clone());
        key
    }

    /// Gives all keys names that tell them apart, if some would have had the same.
    fn rename(self, ops: &mut [Op]) {
        if !self.alike {
            return;
        }
        let renamed: FxHashMap<Key, Key> =
            self.keys.into_iter().map(|(name, key)| (key, Key::new(name.edn()))).collect();
        for op in ops {
            if let Some(key) = renamed.get(op.key()) {
                *op.key_mut() = key.clone();
            }
        }
    }
}

impl<'r> Builder<'r> {
    /// `clock` gives the meaning of the times. With `None`, the first entry decides it.
    pub(super) fn new(reading: &'r Reading, clock: Option<Clock>) -> Self {
        Builder {
            reading,
            times: Times::new(clock),
            processes: Processes::default(),
            recorder: Recorder::default(),
            completions: Completions::default(),
            functions: Vec::new(),
            noted_calls: Default::default(),
            lines: Vec::new(),
            keys: Named::default(),
            names: Vec::new(),
            numbered: FxHashMap::default(),
            only: None,
            finals: Vec::new(),
        }
    }

    pub(super) fn finish(mut self) -> Recorded {
        self.finals.sort_unstable();
        self.finals.dedup();
        let mut recording = self.recorder.finish();
        self.completions.apply(&mut recording);
        self.keys.rename(recording.ops_mut());
        let (clock, times_back) = self.times.finish(recording.times_mut());
        Recorded {
            names: self.processes.number(recording.processes_mut().iter_mut()),
            recording,
            functions: self.functions,
            clock,
            times_back,
            finals: self.finals,
            ..Recorded::default()
        }
    }
}

impl Sink for Builder<'_> {
    fn accept(&mut self, entry: &HistoryEntry<'_>, position: TextPosition) -> Result<(), String> {
        if !entry.is_map {
            return Err("an operation is a map".to_owned());
        }
        let name = entry.get(Field::Process).map_or(Value::Nil, Edn::value);
        let Some(process) = self.processes.of(name)? else { return Ok(()) };
        let Some(kind) = entry.get(Field::Type).and_then(Edn::word) else {
            return Err("an operation without :type".to_owned());
        };
        let open = self.recorder.busy(process).is_some();
        if kind == "info" && !open && self.processes.notes(process, position.line) {
            return Ok(());
        }
        let side = if kind == "invoke" { CallSide::Call } else { CallSide::End };
        let time = self.times.take(entry, side, position);
        let node = match entry.get(Field::Node) {
            Some(Edn::Text(node)) => Some(&**node),
            _ => None,
        };
        match kind {
            "invoke" => self.invoke(time, process, node, entry, position),
            "ok" | "fail" | "info" => {
                let Some(op) = self.recorder.open(process) else {
                    let who = self.processes.called(process);
                    return Err(format!(
                        "a completion of a call that was never invoked: {who} has none open"
                    ));
                };
                let asked = match op {
                    Op::Cas { .. } => Asked::Cas,
                    Op::Other { .. } => Asked::WithAnswer,
                    op if op.is_read() => Asked::Read,
                    _ => Asked::Other,
                };
                let outcome = self.outcome(kind, process, asked, entry)?;
                if kind == "ok" {
                    self.note_completion(process, entry);
                }
                self.note_final(process, entry);
                let done = self.recorder.complete(time, process, node, outcome);
                done.map_err(|malformed| malformed.problem.to_string())
            }
            other => Err(format!("there is no :type :{other}")),
        }
    }

    fn take_brief(&mut self, brief: &Brief<'_>, position: TextPosition) -> Result<(), String> {
        match self.record(brief, position) {
            Some(()) => Ok(()),
            // The entry is unusual or wrong, so it takes the general path.
            None => self.accept(&brief.entry(), position),
        }
    }

    fn held(&self) -> usize {
        self.recorder.held() + self.completions.bytes
    }
}

impl Builder<'_> {
    fn invoke(
        &mut self,
        time: u64,
        process: ProcessId,
        node: Option<&str>,
        entry: &HistoryEntry<'_>,
        position: TextPosition,
    ) -> Result<(), String> {
        self.processes.calls(process)?;
        let op = self.op(entry)?;
        self.note_function(entry, position);
        match self.recorder.idle(process) {
            Some(idle) => self.note_line(idle, position),
            None => {
                if let Some(open) = self.recorder.busy(process) {
                    let line = self.lines[open.process()];
                    let why = format!("while its call of line {line} is still open");
                    return Err(format!("{} invokes a call {why}", self.processes.called(process)));
                }
            }
        }
        let made = self.recorder.invoke(time, process, node, op);
        made.map_err(|malformed| malformed.problem.to_string())?;
        self.note_final(process, entry);
        Ok(())
    }

    /// Keeps the value in the completion of an update.
    fn note_completion(&mut self, process: ProcessId, entry: &HistoryEntry<'_>) {
        let value = match (self.reading.keys, entry.get(Field::Value)) {
            (Keys::Independent, Some(Edn::List(pair))) if pair.len() == 2 => &pair[1],
            (Keys::One | Keys::Unsaid, Some(value)) => value,
            _ => return,
        };
        let Some(call) = self.recorder.busy(process) else { return };
        let op = self.recorder.asked(call);
        if shapes::written(op).is_some() {
            self.completions.note(call.operation(), op, value.value());
        }
    }

    /// Marks the open call of a process as a final read, if its entry has `:final? true`.
    fn note_final(&mut self, process: ProcessId, entry: &HistoryEntry<'_>) {
        if matches!(entry.get(Field::Final), Some(Edn::Bool(true))) {
            self.finals.extend(self.recorder.busy(process).map(|call| call.operation()));
        }
    }

    #[inline]
    fn note_line(&mut self, process: Idle, position: TextPosition) {
        match self.lines.get_mut(process.number()) {
            Some(line) => *line = position.line,
            // Each process gets the next number at its first call.
            None => self.lines.push(position.line),
        }
    }

    fn note_function(&mut self, entry: &HistoryEntry<'_>, TextPosition { line, column }: TextPosition) {
        if let Some(name) = entry.get(Field::Function).and_then(Edn::word)
            && self.functions.iter().all(|known| known.name != name)
        {
            self.functions.push(Function { name: name.to_owned(), line, column });
        }
    }

    fn op(&mut self, entry: &HistoryEntry<'_>) -> Result<Op, String> {
        let Some(f) = entry.get(Field::Function).and_then(Edn::word) else {
            return Err("an operation without :f".to_owned());
        };
        if self.reading.keys == Keys::Unsaid && entry.get(Field::Key).is_none() {
            refuse_pairs(f, entry.get(Field::Value).unwrap_or(&Edn::Nil))?;
        }
        let (key, argument) = self.key_and_value(entry)?;
        let value = || argument.value();
        Ok(match f {
            "read" | "get" => Op::Read { key },
            "write" | "put" => Op::Write { key, value: value() },
            "cas" => match argument {
                Edn::List(pair) if pair.len() == 2 => {
                    Op::Cas { key, expected: pair[0].value(), new: pair[1].value() }
                }
                _ => return Err("the :value of a :cas is [expected new]".to_owned()),
            },
            "delete" => Op::Delete { key },
            "append" => Op::Append { key, value: value() },
            "add" => Op::Add { key, value: value() },
            "members" => Op::Members { key },
            other => Op::Other { key, function: self.function(other), argument: value() },
        })
    }

    fn outcome(
        &mut self,
        kind: &str,
        process: ProcessId,
        asked: Asked,
        entry: &HistoryEntry<'_>,
    ) -> Result<Outcome, String> {
        let why = || match entry.get(Field::Error) {
            None => String::new(),
            Some(Edn::Keyword(word)) => (*word).to_owned(),
            Some(Edn::Word(text) | Edn::Text(text)) => text.clone().into_owned(),
            Some(other) => other.value().to_string(),
        };
        Ok(match kind {
            "ok" if asked == Asked::Read => {
                let (key, seen) = self.key_and_value(entry)?;
                // A completion may leave out the key, and then means that of its call.
                let named = self.reading.keys == Keys::Independent || entry.get(Field::Key).is_some();
                if let Some(op) = self.recorder.open(process).filter(|op| named && key != *op.key()) {
                    return Err(format!("this reads {key}, and the open call reads {}", op.key()));
                }
                match seen.value() {
                    Value::Nil if self.reading.nil_reads == NilReads::Ignored => {
                        Outcome::Unknown(SAYS_NOTHING.to_owned())
                    }
                    seen => Outcome::Ok(Reply::Value(seen)),
                }
            }
            "ok" if asked == Asked::WithAnswer => {
                let (_, returned) = self.key_and_value(entry)?;
                Outcome::Ok(Reply::Value(returned.value()))
            }
            "ok" => Outcome::Ok(Reply::Done),
            "fail" => match (asked, self.reading.cas_failure) {
                // One that failed for a reason of its own (`:timed-out`) did not compare anything.
                (Asked::Cas, CasFailure::Mismatch) if entry.get(Field::Error).is_none() => {
                    Outcome::Ok(Reply::Mismatch(None))
                }
                _ => Outcome::Failed(why()),
            },
            _ => Outcome::Unknown(why()),
        })
    }

    fn key_and_value<'e, 'a>(&mut self, entry: &'e HistoryEntry<'a>) -> Result<(Key, &'e Edn<'a>), String> {
        let argument = entry.get(Field::Value).unwrap_or(&Edn::Nil);
        match (self.reading.keys, argument, entry.get(Field::Key)) {
            (Keys::Independent, Edn::List(pair), _) if pair.len() == 2 => Ok((self.key(&pair[0])?, &pair[1])),
            (Keys::Independent, _, _) => Err("with independent keys a :value is [key value]".to_owned()),
            (_, value, Some(name)) => Ok((self.key(name)?, value)),
            (_, value, None) => {
                let key = self.keys.key(Value::Nil);
                self.only.get_or_insert_with(|| Register { key: key.clone(), read: None });
                Ok((key, value))
            }
        }
    }

    fn key(&mut self, edn: &Edn<'_>) -> Result<Key, String> {
        match edn {
            Edn::Int(number) => {
                if let Some(register) = self.numbered.get(number) {
                    return Ok(register.key.clone());
                }
                let key = self.keys.key(Value::Int(*number));
                self.numbered.insert(*number, Register { key: key.clone(), read: None });
                Ok(key)
            }
            Edn::Nil => Err("nil is no key".to_owned()),
            Edn::Text(name) => Ok(self.keys.text(name)),
            edn => Ok(self.keys.key(edn.value())),
        }
    }

    /// The name of a function, one allocation for all its operations.
    fn function(&mut self, name: &str) -> Arc<str> {
        if let Some(known) = self.names.iter().find(|known| &***known == name) {
            return known.clone();
        }
        self.names.push(name.into());
        self.names[self.names.len() - 1].clone()
    }
}

/// Refuses a value that looks like `[key value]` when the user has not said how to read such pairs. Judging
/// several registers as one would raise a false alarm.
fn refuse_pairs(f: &str, argument: &Edn<'_>) -> Result<(), String> {
    let Edn::List(pair) = argument else { return Ok(()) };
    let suspicious = match (f, pair.as_slice()) {
        ("cas", [_, Edn::List(inner)]) => inner.len() == 2,
        ("cas", _) => false,
        // The logs of a consumer.
        ("assign" | "subscribe" | "debug-topic-partitions", _) => false,
        // The steps of a transaction: no key is a list.
        (_, [Edn::List(_), _]) => false,
        (_, [_, _]) => true,
        _ => false,
    };
    match suspicious {
        true => Err("this value looks like the [key value] of jepsen.independent: say whether it is, with \
                     --independent or --independent=no"
            .to_owned()),
        false => Ok(()),
    }
}
