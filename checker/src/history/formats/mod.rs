//! Histories that other tools recorded, and our own: one interface for all formats.
//!
//! Each reader turns text into a [`Recording`] in our own vocabulary and nothing else; what cannot be expressed in it is an
//! error with line and column, never a guess. Text comes in pieces of any size, and none of it is held longer than until
//! its entry is complete. What only some models know is [`Op::Other`](super::Op), and [`Specification::settle`] spells it
//! as its model does. There are no files here; the caller hands in the bytes. Transactions of lists are read elsewhere,
//! in `crate::transactions`.

mod block;
pub(crate) mod brief;
mod completions;
mod detect;
pub(crate) mod edn;
pub(crate) mod entry;
mod finals;
mod jepsen;
mod json;
mod layout;
mod line_feed;
mod lines;
mod maps;
pub(crate) mod meter;
mod own;
mod porcupine;
mod pump;
mod reader;
mod settle;
mod shapes;
mod specification;
pub(crate) mod stream;
#[cfg(test)]
mod tests;
pub(crate) mod times;
mod typed;
mod usual;

pub use detect::{detect, has_collections};
pub(crate) use pump::pump;
pub use reader::{Reader, read, read_from};
pub use specification::{Specification, UnknownFunction};

use super::{History, Outcome, ProcessId, Recording, Value};
use crate::verdict::Cause;
use entry::TextPosition;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// `history.jsonl` of raftcheck.
    Raftcheck,
    /// Jepsen and Maelstrom: EDN maps, one after the other.
    JepsenEdn,
    /// Jepsen's operations in JSON: one object a line, or all in one array.
    JepsenJson,
    /// Jepsen's `history.txt`: process, type, function and value between tabs.
    JepsenText,
    /// The lines of a `history.txt` among the others of a `jepsen.log`.
    JepsenLog,
    /// Knossos: EDN maps in one vector or list.
    KnossosEdn,
    /// `INFO  jepsen.util - 2<TAB>:invoke<TAB>:write<TAB>4`: a register with CAS, one key.
    PorcupineEtcd,
    /// `{:process 9, :type :invoke, :f :append, :key "0", :value "x 9 0 y"}`: put, append and get of strings per key.
    PorcupineKv,
}

/// The meaning of `:fail` for a CAS.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CasFailure {
    /// The CAS did not happen, whatever the reason was (Knossos).
    #[default]
    NothingHappened,
    /// The CAS found another value than the expected one (Porcupine's etcd model).
    Mismatch,
}

/// The meaning of a read of nil.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NilReads {
    /// The key was absent.
    #[default]
    Exact,
    /// The read proves nothing and is ignored, as in Knossos.
    Ignored,
}

/// How many keys the values speak of.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Keys {
    /// One, unless the operations have a `:key`; values that look like `[key value]` are refused, because a verdict on
    /// the wrong reading would be worthless.
    #[default]
    Unsaid,
    /// One, unless the operations have a `:key`; a vector of two is a value like any other.
    One,
    /// `jepsen.independent`: every value is `[key value]`.
    Independent,
}

/// How to understand a recorded history. The text itself does not say.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reading {
    /// The meaning of `:fail` for a CAS.
    pub cas_failure: CasFailure,
    /// The meaning of a read of nil.
    pub nil_reads: NilReads,
    /// How many keys there are.
    pub keys: Keys,
}

/// A history, and what its text said beside the events.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recorded {
    pub recording: Recording,
    /// The functions that were called, each with the place where it first was.
    pub functions: Vec<Function>,
    /// The meaning of the times.
    pub clock: Clock,
    /// The last line, if it is cut off and was left out.
    pub cut_off: Option<usize>,
    /// The first line of which the time contradicts the order of the lines.
    pub times_back: Option<usize>,
    /// The line of the first event, if the events are on consecutive lines.
    pub first_line: Option<usize>,
    /// The processes that have names in the text.
    pub names: Vec<(ProcessId, String)>,
    /// The reads that the text marks as final, by their position among the operations: a look at a time after which nothing
    /// changes.
    pub finals: Vec<usize>,
}

impl Recorded {
    /// The number of reads whose answer was ignored because it is nil.
    pub fn ignored_reads(&self) -> usize {
        let is_ignored = |outcome: Option<&Outcome>| matches!(outcome, Some(Outcome::Unknown(why)) if why == jepsen::SAYS_NOTHING);
        self.recording.operations().filter(|operation| is_ignored(operation.outcome)).count()
    }

    /// The events. A large recording takes several times its own memory in this form. Their times never decrease: an event
    /// that the text puts earlier than its predecessor gets the time of that predecessor.
    pub fn history(&self) -> History {
        let mut history = self.recording.history();
        let mut latest = 0;
        for event in &mut history.events {
            latest = event.time.max(latest);
            event.time = latest;
        }
        history
    }
}

/// The meaning of the times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Clock {
    /// Nanoseconds, as the recorder took them.
    #[default]
    Nanoseconds,
    /// The text has no times, so line numbers stand in for them.
    Lines,
    /// Nanoseconds, shifted so that none is negative. The field is the time in the text that became 0.
    Since(i64),
}

impl Clock {
    /// Converts a time of the recording back into the time that the text gave.
    pub fn told(self, time: u64) -> i64 {
        match self {
            Clock::Since(zero) => (time as i64).wrapping_add(zero),
            Clock::Nanoseconds | Clock::Lines => time as i64,
        }
    }
}

/// A function of a history, and where it was first called. Line and column count from 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Function {
    /// The name as the text spells it, without a colon.
    pub name: String,
    pub line: usize,
    /// The column, in bytes.
    pub column: usize,
}

/// Why a text is no history of its format. Line and column count from 1.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {problem}")]
pub struct FormatError {
    pub line: usize,
    /// The column, in bytes.
    pub column: usize,
    pub problem: String,
}

impl FormatError {
    pub(crate) fn at(text: &[u8], offset: usize, problem: impl Into<String>) -> Self {
        Self::new(TextPosition::START.behind(&text[..offset.min(text.len())]), problem.into())
    }

    pub(crate) fn new(position: TextPosition, problem: String) -> Self {
        FormatError { line: position.line, column: position.column, problem }
    }

    /// Makes the position of this error absolute. `base` is where the parsed part of the text begins.
    fn within(self, base: TextPosition) -> Self {
        Self::new(base.then(TextPosition { line: self.line, column: self.column }), self.problem)
    }
}

/// Why nothing was read from a source.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The source failed.
    #[error("{0}")]
    Source(#[from] std::io::Error),
    /// The text is no history.
    #[error("{0}")]
    Format(#[from] FormatError),
    /// The budget was over before the text was.
    #[error("the budget was over before the text was read")]
    Spent(Cause),
}

/// Reads one value, written as EDN: `0`, `nil`, `"text"`, `[1 2]`.
pub fn value(text: &str) -> Result<Value, FormatError> {
    let mut reader = edn::EdnReader::new(text.as_bytes());
    let problem = |problem: &str| FormatError { line: 1, column: 1, problem: problem.to_owned() };
    let first = reader.next()?.ok_or_else(|| problem("a value was expected"))?;
    match reader.next()? {
        Some(_) => Err(problem("one value was expected, and here are several")),
        None => Ok(first.value()),
    }
}
