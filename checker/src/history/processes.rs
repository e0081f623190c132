//! The processes of a history.
//!
//! A client has a number or a name; two names are two clients. No clients are the nemesis, whatever it is called
//! (`:nemesis`, `"nemesis-2"`), and a named process that only makes notes: `:info` without a call. Where nobody is named at all,
//! there is one client. Invariant: no operation is left out of a process that makes calls.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{ProcessId, Value, names};

/// The first temporary id of a named process. All process numbers in a text are smaller.
const NAMES: u64 = 1 << 63;

/// The client that has neither a number nor a name.
const NAMELESS: ProcessId = ProcessId(u64::MAX);

/// The processes so far.
#[derive(Default)]
pub(crate) struct Processes {
    numbers: FxHashMap<Value, u64>,
    named: Vec<Named>,
    /// Whether entries say who made them; unknown before the first one.
    say_who: Option<bool>,
}

struct Named {
    name: Value,
    calls: bool,
    /// The line of the first `:info` entry that the process made before any call.
    noted: Option<usize>,
}

impl Processes {
    /// The id of the client with this number or name, or `None` for the nemesis. `name` is nil if the entry
    /// has no `:process`.
    pub(crate) fn of(&mut self, name: Value) -> Result<Option<ProcessId>, String> {
        match name {
            Value::Int(number) if number >= 0 => {
                return self.says_who(true).map(|()| Some(ProcessId(number as u64)));
            }
            Value::Nil => return self.says_who(false).map(|()| Some(NAMELESS)),
            _ => {}
        }
        if is_nemesis(&names::plain(&name)) {
            return Ok(None);
        }
        self.says_who(true)?;
        let next = self.named.len() as u64;
        let number = *self.numbers.entry(name.clone()).or_insert(next);
        if number == next {
            self.named.push(Named { name, calls: false, noted: None });
        }
        Ok(Some(ProcessId(NAMES + number)))
    }

    /// Whether all clients so far are numbers, and there were some.
    pub(crate) fn are_numbers(&self) -> bool {
        self.named.is_empty() && self.say_who == Some(true)
    }

    /// Whether nobody says who made the calls.
    pub(crate) fn are_nameless(&self) -> bool {
        self.say_who == Some(false)
    }

    fn says_who(&mut self, says: bool) -> Result<(), String> {
        match *self.say_who.get_or_insert(says) == says {
            true => Ok(()),
            false if says => Err("operations before this one have no :process, and this one has".to_owned()),
            false => Err("an operation without :process".to_owned()),
        }
    }

    fn named(&mut self, process: ProcessId) -> Option<&mut Named> {
        self.named.get_mut(usize::try_from(process.0.checked_sub(NAMES)?).ok()?)
    }

    /// Whether an `:info` without a call is a note, because this process has made no call so far.
    pub(crate) fn notes(&mut self, process: ProcessId, line: usize) -> bool {
        match self.named(process) {
            Some(named) if !named.calls => {
                named.noted.get_or_insert(line);
                true
            }
            _ => false,
        }
    }

    /// A process makes a call. Fails if it had ended one that it never made.
    pub(crate) fn calls(&mut self, process: ProcessId) -> Result<(), String> {
        let Some(named) = self.named(process) else { return Ok(()) };
        named.calls = true;
        match named.noted {
            Some(line) => Err(format!("line {line} ends a call that this process had never made")),
            None => Ok(()),
        }
    }

    /// A process in an error message.
    pub(crate) fn called(&self, process: ProcessId) -> String {
        match process.0.checked_sub(NAMES).and_then(|at| self.named.get(at as usize)) {
            Some(named) => format!("process {}", named.name),
            None if process == NAMELESS => "the only process".to_owned(),
            None => format!("process {}", process.0),
        }
    }

    /// Replaces the temporary ids in `processes` with unused numbers, and returns the name of each new id.
    pub(crate) fn number<'p>(
        self,
        processes: impl Iterator<Item = &'p mut ProcessId>,
    ) -> Vec<(ProcessId, String)> {
        if self.are_numbers() {
            return Vec::new();
        }
        let mut processes: Vec<&mut ProcessId> = processes.collect();
        let used: FxHashSet<u64> = processes.iter().map(|process| process.0).collect();
        let mut free = (0..).filter(|number| !used.contains(number));
        let values: Vec<Value> = self.named.into_iter().map(|named| named.name).collect();
        let mut given: FxHashMap<u64, u64> = FxHashMap::default();
        for process in processes.iter_mut().filter(|process| process.0 >= NAMES) {
            let number = given.entry(process.0).or_insert_with(|| free.next().unwrap_or(process.0));
            process.0 = *number;
        }
        let names = names::of(&values).into_iter().enumerate();
        let owned = names.filter_map(|(at, name)| Some((ProcessId(*given.get(&(NAMES + at as u64))?), name)));
        owned.collect()
    }
}

/// Whether a process name denotes a nemesis, such as `nemesis` or `nemesis-2`.
fn is_nemesis(name: &str) -> bool {
    const NEMESIS: &str = "nemesis";
    let begins = name.get(..NEMESIS.len()).is_some_and(|begin| begin.eq_ignore_ascii_case(NEMESIS));
    begins && !name[NEMESIS.len()..].starts_with(char::is_alphabetic)
}
