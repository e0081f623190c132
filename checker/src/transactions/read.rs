//! Histories of transactions as Jepsen and elle-cli write them.
//!
//! EDN: `{:type :ok, :f :txn, :value [[:append 253 1] [:r 255 [3 4]]], :process 0, :time 17}`, one map after the other or all
//! in one vector. JSON: the same with strings for keywords, one object a line or all in one array. Jepsen's `history.txt`: `0`,
//! `:ok`, `:txn` and the steps between tabs.
//! Entries that belong to no client are left out (see [`processes`](crate::history::processes)). A history can consist of
//! completions alone, as in Elle's examples. Then the start times of its transactions are unknown, and time orders none of
//! them.

mod detect;
mod record;

pub use detect::{looks_like, objects_in};

use std::io::Read;

use rustc_hash::FxHashMap;

use super::{Element, Fate, MicroOp, Objects, Transaction, Transactions};
use crate::history::formats::brief::Brief;
use crate::history::formats::edn::Edn;
use crate::history::formats::entry::{Field, HistoryEntry, Sink, TextPosition};
use crate::history::formats::meter::Meter;
use crate::history::formats::stream::Stream;
use crate::history::formats::times::{CallSide, Times};
use crate::history::formats::{Clock, FormatError, ReadError, pump};
use crate::history::processes::Processes;
use crate::history::{ProcessId, Value, names};
use crate::verdict::Budget;

/// A history that was read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecordedTransactions {
    pub transactions: Transactions,
    /// The meaning of the times.
    pub clock: Clock,
    /// The last line, if it is cut off and was left out.
    pub cut_off: Option<usize>,
    /// The first line of which the time contradicts the order of the lines.
    pub times_back: Option<usize>,
    /// The processes that have names in the text.
    pub names: Vec<(ProcessId, String)>,
}

/// Reads a history that comes in pieces.
pub struct TransactionReader {
    stream: Stream,
    builder: Builder,
}

impl Default for TransactionReader {
    fn default() -> Self {
        TransactionReader { stream: Stream::any(), builder: Builder::default() }
    }
}

impl TransactionReader {
    /// Takes more of the text.
    pub fn push(&mut self, text: &[u8]) -> Result<(), FormatError> {
        self.stream.push(text, &mut self.builder)
    }

    /// Takes whole lines, in the way in which large files are read.
    #[cfg(feature = "oracles")]
    pub(crate) fn push_lines(&mut self, lines: &[u8]) -> Result<(), FormatError> {
        self.stream.push_lines(lines, &mut self.builder)
    }

    /// Ends the input, and returns the history.
    pub fn finish(mut self) -> Result<RecordedTransactions, FormatError> {
        let cut_off = self.stream.finish(&mut self.builder)?;
        Ok(RecordedTransactions { cut_off, ..self.builder.finish() })
    }
}

/// Reads a history.
pub fn read(text: &[u8]) -> Result<RecordedTransactions, FormatError> {
    let mut reader = TransactionReader::default();
    reader.push(text)?;
    reader.finish()
}

/// Reads a history from `source` in blocks, with two threads if it is large. The parsed history counts
/// against the memory of the budget.
pub fn read_from(
    source: &mut (dyn Read + Send),
    budget: &Budget<'_>,
) -> Result<RecordedTransactions, ReadError> {
    Objects::Lists.read_from(source, budget)
}

impl Objects {
    /// Reads a history of transactions on such objects, as [`read_from`] does for lists.
    pub fn read_from(
        self,
        source: &mut (dyn Read + Send),
        budget: &Budget<'_>,
    ) -> Result<RecordedTransactions, ReadError> {
        let mut reader = TransactionReader::default();
        reader.builder.objects = self;
        pump(source, &mut reader.stream, &mut reader.builder, Meter::new(budget))?;
        Ok(reader.finish()?)
    }
}

/// The hint for transactions on registers.
const OF_REGISTERS: &str = "; registers are judged with --consistency alone, or with --model multi-register";

/// The function, the key and the value of a step.
type Step<'e> = (Option<&'e str>, u32, &'e Edn<'e>);

/// Turns entries into transactions.
#[derive(Default)]
struct Builder {
    objects: Objects,
    transactions: Transactions,
    keys: FxHashMap<Value, u32>,
    /// The lists whose names are numbers.
    numbered: FxHashMap<i64, u32>,
    elements: FxHashMap<(u32, Value), Element>,
    /// The elements that are numbers, by list. One table a list: those that are in use fit into a cache.
    numbers: Vec<FxHashMap<i64, Element>>,
    /// The last read of each list. The next read begins with the same elements.
    latest_reads: Vec<Vec<(i64, Element)>>,
    open: FxHashMap<ProcessId, usize>,
    entries: usize,
    times: Times,
    processes: Processes,
    /// Whether the history has only completions, and no invocations.
    uncalled: bool,
    /// The memory that the transactions use, in bytes.
    transactions_bytes: usize,
}

impl Sink for Builder {
    fn accept(&mut self, entry: &HistoryEntry<'_>, position: TextPosition) -> Result<(), String> {
        if !entry.is_map {
            return Err("an entry is a map".to_owned());
        }
        let name = entry.get(Field::Process).map_or(Value::Nil, Edn::value);
        let Some(process) = self.processes.of(name)? else { return Ok(()) };
        let kind = entry.get(Field::Type).and_then(Edn::word).ok_or("an entry without :type")?;
        let open = self.open.contains_key(&process);
        if kind == "info" && !open && self.processes.notes(process, position.line) {
            return Ok(());
        }
        let f = entry.get(Field::Function).and_then(Edn::word);
        // Jepsen's workload `long-fork` names a transaction after its steps.
        if f.is_some_and(|f| !["txn", "read", "write"].contains(&f)) {
            return Err(format!("the function :{} is no transaction (:txn)", f.unwrap_or_default()));
        }
        self.entries += 1;
        let side = if kind == "invoke" { CallSide::Call } else { CallSide::End };
        let time = self.times.take(entry, side, position);
        match kind {
            "invoke" => self.invoke(time, process, entry),
            "ok" => self.complete(time, process, Fate::Committed, entry),
            "fail" => self.complete(time, process, Fate::Aborted, entry),
            "info" => self.complete(time, process, Fate::Unknown, entry),
            other => Err(format!("there is no :type :{other}")),
        }
    }

    fn take_brief(&mut self, brief: &Brief<'_>, position: TextPosition) -> Result<(), String> {
        match self.record(brief, position) {
            Some(()) => Ok(()),
            // An unusual or wrong entry takes the general path.
            None => self.accept(&brief.entry(), position),
        }
    }

    fn held(&self) -> usize {
        // An element stands in its table, in the table of numbers or names, and in what was last read.
        let element =
            size_of::<(u32, Value)>() + size_of::<((u32, i64), Element)>() + size_of::<(i64, Element)>();
        self.transactions_bytes + self.transactions.elements.len() * element
    }
}

impl Builder {
    fn invoke(&mut self, time: u64, process: ProcessId, entry: &HistoryEntry<'_>) -> Result<(), String> {
        self.processes.calls(process)?;
        if self.uncalled {
            return Err("the transactions before this one have no :invoke, and this one has".to_owned());
        }
        if self.open.insert(process, self.transactions.list.len()).is_some() {
            let who = self.processes.called(process);
            return Err(format!("{who} invokes a transaction while its last one is still open"));
        }
        let steps = self.steps(entry, Fate::Unknown)?;
        let transaction = Transaction {
            process,
            invoked: self.entries,
            completed: usize::MAX,
            times: (time, None),
            fate: Fate::Unknown,
            steps,
        };
        self.transactions_bytes += transaction.bytes();
        self.transactions.list.push(transaction);
        Ok(())
    }

    fn complete(
        &mut self,
        time: u64,
        process: ProcessId,
        fate: Fate,
        entry: &HistoryEntry<'_>,
    ) -> Result<(), String> {
        self.uncalled |= self.transactions.list.is_empty();
        if self.uncalled {
            let steps = self.steps(entry, fate)?;
            let times = (time, (fate != Fate::Unknown).then_some(time));
            let transaction =
                Transaction { process, invoked: 0, completed: self.entries, times, fate, steps };
            self.transactions_bytes += transaction.bytes();
            self.transactions.list.push(transaction);
            return Ok(());
        }
        let Some(at) = self.open.remove(&process) else {
            let who = self.processes.called(process);
            return Err(format!("a completion of a transaction that was never invoked: {who} has none open"));
        };
        if fate == Fate::Committed {
            let steps = self.steps(entry, fate)?;
            if !same_shape(&self.transactions.list[at].steps, &steps) {
                return Err("this completes other steps than were invoked".to_owned());
            }
            let transaction = &mut self.transactions.list[at];
            self.transactions_bytes -= transaction.bytes();
            transaction.steps = steps;
            self.transactions_bytes += transaction.bytes();
        }
        let transaction = &mut self.transactions.list[at];
        (transaction.fate, transaction.completed) = (fate, self.entries);
        transaction.times.1 = (fate != Fate::Unknown).then_some(time);
        Ok(())
    }

    fn steps(&mut self, entry: &HistoryEntry<'_>, fate: Fate) -> Result<Vec<MicroOp>, String> {
        let Some(Edn::List(list)) = entry.get(Field::Value) else {
            return Err("the :value of a transaction is a list of steps".to_owned());
        };
        list.iter().map(|step| self.step(step, fate)).collect()
    }

    fn step(&mut self, step: &Edn<'_>, fate: Fate) -> Result<MicroOp, String> {
        let Edn::List(parts) = step else { return Err(self.no_step()) };
        let (f, key, value) = match parts.as_slice() {
            [f, key, value] => (f, key, value),
            [f, _] if f.word() == Some("r") && fate == Fate::Committed => {
                return Err("a read of a committed transaction needs its answer: [:r key answer]".to_owned());
            }
            [f, key] if f.word() == Some("r") => (f, key, &Edn::Nil),
            _ => return Err(self.no_step()),
        };
        let key = self.key(key)?;
        match self.objects {
            Objects::Lists => self.step_on_list((f.word(), key, value), fate),
            Objects::Registers => self.step_on_register((f.word(), key, value), fate),
        }
    }

    fn no_step(&self) -> String {
        match self.objects {
            Objects::Lists => "a step is [:append key value] or [:r key list]".to_owned(),
            Objects::Registers => "a step is [:w key value] or [:r key value]".to_owned(),
        }
    }

    fn step_on_register(&mut self, (f, key, value): Step<'_>, fate: Fate) -> Result<MicroOp, String> {
        match (f, value) {
            (Some("w" | "write"), Edn::Nil) => {
                Err("a write of nil cannot be told from a register that nobody wrote".to_owned())
            }
            (Some("w" | "write"), value) => Ok(MicroOp::Append(self.element(key, value)?)),
            (Some("r" | "read"), _) if fate != Fate::Committed => Ok(MicroOp::Read { key, seen: None }),
            (Some("r" | "read"), Edn::Nil) => Ok(MicroOp::Read { key, seen: Some(Box::default()) }),
            (Some("r" | "read"), value) => {
                Ok(MicroOp::Read { key, seen: Some([self.element(key, value)?].into()) })
            }
            _ => Err(self.no_step()),
        }
    }

    fn step_on_list(&mut self, (f, key, value): Step<'_>, fate: Fate) -> Result<MicroOp, String> {
        match (f, value) {
            (Some("append"), value) => Ok(MicroOp::Append(self.element(key, value)?)),
            (Some("r"), Edn::Nil) => {
                // A committed read of nil saw a list that does not exist yet, which is empty.
                Ok(MicroOp::Read { key, seen: (fate == Fate::Committed).then(Box::default) })
            }
            (Some("r"), Edn::List(items)) => {
                let seen = self.elements(key, items)?;
                Ok(MicroOp::Read { key, seen: (fate == Fate::Committed).then_some(seen) })
            }
            (Some("r"), Edn::Set(_)) => {
                Err("the answer of a read must be a list. A set does not show the order of the appends"
                    .to_owned())
            }
            (Some("r"), _) => Err(format!("the answer of a read must be a list{OF_REGISTERS}")),
            (Some("w"), _) => Err(format!(
                "writes of registers (:w) do not show the order of versions, as :append does{OF_REGISTERS}"
            )),
            _ => Err(self.no_step()),
        }
    }

    fn key(&mut self, key: &Edn<'_>) -> Result<u32, String> {
        if let Edn::Int(number) = key {
            return Ok(self.numbered_key(*number));
        }
        let value = scalar(key).ok_or("a key is a number or a word")?;
        let next = self.transactions.keys.len() as u32;
        let number = *self.keys.entry(value.clone()).or_insert(next);
        if number == next {
            self.add_key(value);
        }
        Ok(number)
    }

    fn numbered_key(&mut self, name: i64) -> u32 {
        let next = self.transactions.keys.len() as u32;
        let number = *self.numbered.entry(name).or_insert(next);
        if number == next {
            self.add_key(Value::Int(name));
        }
        number
    }

    fn add_key(&mut self, name: Value) {
        self.transactions.keys.push(name);
        self.latest_reads.push(Vec::new());
        self.numbers.push(FxHashMap::default());
    }

    /// The elements of a list that was read.
    fn elements(&mut self, key: u32, items: &[Edn<'_>]) -> Result<Box<[Element]>, String> {
        let mut latest = std::mem::take(&mut self.latest_reads[key as usize]);
        let mut seen = Vec::with_capacity(items.len());
        for (at, item) in items.iter().enumerate() {
            let known = match (item, latest.get(at)) {
                (Edn::Int(number), Some((known, element))) if known == number => Some(*element),
                _ => None,
            };
            let element = match known {
                Some(element) => element,
                None => self.element(key, item)?,
            };
            seen.push(element);
            if let (Edn::Int(number), None) = (item, known) {
                latest.truncate(at);
                if latest.len() == at {
                    latest.push((*number, element));
                }
            }
        }
        self.latest_reads[key as usize] = latest;
        Ok(seen.into_boxed_slice())
    }

    fn element(&mut self, key: u32, value: &Edn<'_>) -> Result<Element, String> {
        if let Edn::Int(number) = value {
            return Ok(self.numbered_element(key, *number));
        }
        let next = Element(self.transactions.elements.len() as u32);
        let value = scalar(value).ok_or("an element is a number or a word")?;
        let element = *self.elements.entry((key, value.clone())).or_insert(next);
        if element == next {
            self.transactions.elements.push((key, value));
        }
        Ok(element)
    }

    fn numbered_element(&mut self, key: u32, number: i64) -> Element {
        let next = Element(self.transactions.elements.len() as u32);
        let element = *self.numbers[key as usize].entry(number).or_insert(next);
        if element == next {
            self.transactions.elements.push((key, Value::Int(number)));
        }
        element
    }

    fn finish(mut self) -> RecordedTransactions {
        let list = &mut self.transactions.list;
        if self.uncalled && self.processes.are_nameless() {
            // Nobody says that they were made one after the other.
            (0..).zip(&mut *list).for_each(|(number, transaction)| transaction.process = ProcessId(number));
        }
        let names = self.processes.number(list.iter_mut().map(|transaction| &mut transaction.process));
        let times = list.iter_mut().flat_map(|transaction| {
            let (begun, ended) = &mut transaction.times;
            std::iter::once(begun).chain(ended)
        });
        let (clock, times_back) = self.times.finish(times);
        let keys = &mut self.transactions.keys;
        if keys.iter().any(|key| !matches!(key, Value::Int(_))) {
            *keys = names::of(keys).into_iter().map(|name| Value::Text(name.into())).collect();
        }
        RecordedTransactions { transactions: self.transactions, clock, times_back, names, cut_off: None }
    }
}

/// The name of a list, or an element of one.
fn scalar(edn: &Edn<'_>) -> Option<Value> {
    Some(edn.value()).filter(|value| matches!(value, Value::Int(_) | Value::Text(_) | Value::Word(_)))
}

/// Whether both are the same appends and reads of the same lists.
fn same_shape(invoked: &[MicroOp], completed: &[MicroOp]) -> bool {
    let same = |(one, other): (&MicroOp, &MicroOp)| match (one, other) {
        (MicroOp::Append(one), MicroOp::Append(other)) => one == other,
        (MicroOp::Read { key: one, .. }, MicroOp::Read { key: other, .. }) => one == other,
        _ => false,
    };
    invoked.len() == completed.len() && invoked.iter().zip(completed).all(same)
}
