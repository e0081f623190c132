//! Detects from its beginning whether a history has transactions, and on which objects.
//!
//! Reads alone may be of registers as well: the first append or write decides, or the first read that saw something. Where all of
//! them saw nothing it is taken for one of lists.

use crate::history::Value;
use crate::history::formats::edn::Edn;
use crate::history::formats::entry::{Field, HistoryEntry, Sink, TextPosition};
use crate::history::formats::stream::Stream;
use crate::history::formats::{Format, detect};
use crate::history::processes::Processes;
use crate::transactions::Objects;

/// The most entries that detection reads.
const MOST: usize = 1000;

/// Whether a text that begins like this is a history of transactions on lists.
pub fn looks_like(text: &[u8]) -> bool {
    objects_in(text) == Some(Objects::Lists)
}

/// The objects of a history that begins like this, if it is one of transactions as Jepsen writes them.
pub fn objects_in(text: &[u8]) -> Option<Objects> {
    if detect(text) == Some(Format::Raftcheck) {
        return None;
    }
    let mut signs = Signs::default();
    // The reader of the whole text reports any mistake in it.
    let mut stream = Stream::any();
    let _ = stream.push(text, &mut signs).and_then(|()| stream.finish(&mut signs));
    match signs.latest? {
        Sign::Lists | Sign::Reads => Some(Objects::Lists),
        Sign::Registers => Some(Objects::Registers),
        Sign::Others => None,
    }
}

/// The kind of history that an entry or a step indicates.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sign {
    Lists,
    Registers,
    /// Transactions on lists or on registers.
    Reads,
    Others,
}

/// Looks for the first decisive sign.
#[derive(Default)]
struct Signs {
    entries: usize,
    latest: Option<Sign>,
    processes: Processes,
}

impl Sink for Signs {
    fn accept(&mut self, entry: &HistoryEntry<'_>, _: TextPosition) -> Result<(), String> {
        self.entries += 1;
        // A nemesis or a setup may come first, and notes.
        let name = entry.get(Field::Process).map_or(Value::Nil, Edn::value);
        let is_note = entry.get(Field::Type).and_then(Edn::word) == Some("info");
        if !is_note && matches!(self.processes.of(name), Ok(Some(_))) {
            self.latest = of_entry(entry).or(self.latest);
        }
        match matches!(self.latest, Some(Sign::Lists | Sign::Registers | Sign::Others)) || self.entries > MOST
        {
            true => Err("this is enough".to_owned()),
            false => Ok(()),
        }
    }

    fn held(&self) -> usize {
        0
    }
}

/// The kind of history that an entry indicates. `None` if the entry has neither a function nor a value.
fn of_entry(entry: &HistoryEntry<'_>) -> Option<Sign> {
    match (entry.get(Field::Function).and_then(Edn::word), entry.get(Field::Value)) {
        (Some("txn") | None, Some(Edn::List(steps))) if !steps.is_empty() => {
            steps.iter().map(of_step).find(|sign| *sign != Sign::Reads).or(Some(Sign::Reads))
        }
        (Some("read" | "write"), Some(Edn::List(steps)))
            if !steps.is_empty() && steps.iter().all(is_of_register) =>
        {
            Some(Sign::Registers)
        }
        (Some("txn"), _) => Some(Sign::Reads),
        (None, None | Some(Edn::Nil | Edn::List(_))) => None,
        _ => Some(Sign::Others),
    }
}

fn is_of_register(step: &Edn<'_>) -> bool {
    matches!(step, Edn::List(parts) if parts.len() == 3 && matches!(parts[0].word(), Some("r" | "w")))
}

fn of_step(step: &Edn<'_>) -> Sign {
    let Edn::List(parts) = step else { return Sign::Others };
    match (parts.as_slice(), parts.first().and_then(Edn::word)) {
        (_, Some("append")) | ([_, _, Edn::List(_)], Some("r")) => Sign::Lists,
        ([_, _, Edn::Nil] | [_, _], Some("r")) => Sign::Reads,
        ([_, _, _], Some("r" | "read" | "w" | "write")) => Sign::Registers,
        _ => Sign::Others,
    }
}
