//! The client behind a piece of evidence. [`Evidence::who`] is a stored text, and only this file writes and reads its form.

use std::fmt;

use super::Evidence;
use crate::history::ProcessId;

const PROCESS: &str = "process ";
const VIA: &str = " via ";

/// The client that made a call. As text, it is `process 12 via n3` or `T1 process 4`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Caller {
    /// The number by which the summary of an anomaly refers to the transaction.
    pub transaction: Option<usize>,
    /// The number of the process, or the name that it has in its history.
    pub process: String,
    /// The node that the call was sent to.
    pub node: Option<String>,
}

impl Caller {
    pub fn new(process: impl fmt::Display) -> Self {
        Self { transaction: None, process: process.to_string(), node: None }
    }

    /// Sets the node that the call was sent to.
    pub fn via(self, node: Option<impl fmt::Display>) -> Self {
        Self { node: node.map(|node| node.to_string()), ..self }
    }

    /// The number of the process, or `None` if the process is shown by a name.
    pub fn process_id(&self) -> Option<ProcessId> {
        self.process.parse().ok().map(ProcessId)
    }

    /// Replaces each numbered process in a text, such as `process 7`, for which `name` returns a replacement.
    pub fn rename_in(text: &str, name: impl Fn(ProcessId) -> Option<String>) -> String {
        let mut parts = text.split(PROCESS);
        let mut renamed = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (digits, rest) = part.split_at(part.bytes().take_while(u8::is_ascii_digit).count());
            let replacement = digits.parse().ok().map(ProcessId).and_then(&name);
            renamed += &replacement.unwrap_or_else(|| format!("{PROCESS}{digits}"));
            renamed += rest;
        }
        renamed
    }

    fn parse(who: &str) -> Option<Self> {
        let (before, rest) = who.split_once(PROCESS)?;
        let transaction = match before {
            "" => None,
            label => Some(label.strip_prefix('T')?.strip_suffix(' ')?.parse().ok()?),
        };
        let caller = match rest.split_once(VIA) {
            Some((process, node)) => Self::new(process).via(Some(node)),
            None => Self::new(rest),
        };
        Some(Self { transaction, ..caller })
    }
}

impl fmt::Display for Caller {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(number) = self.transaction {
            write!(f, "T{number} ")?;
        }
        write!(f, "{PROCESS}{}", self.process)?;
        if let Some(node) = &self.node {
            write!(f, "{VIA}{node}")?;
        }
        Ok(())
    }
}

impl Evidence {
    /// The `who` of a write that was not recorded, and stands for the initial value of a key.
    pub const INITIALLY: &str = "initially";

    /// The client that made the call. `None` if the evidence is no call, such as an event of a node.
    pub fn caller(&self) -> Option<Caller> {
        Caller::parse(&self.who)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_is_read_as_it_was_written() {
        for (caller, text) in [
            (Caller::new(12), "process 12"),
            (Caller::new(12).via(Some("n3 via process 1")), "process 12 via n3 via process 1"),
            (Caller { transaction: Some(10), ..Caller::new("the reader") }, "T10 process the reader"),
        ] {
            assert_eq!(caller.to_string(), text);
            assert_eq!(Caller::parse(text), Some(caller));
        }
        for other in ["n2", "all clients", Evidence::INITIALLY, "The process 3"] {
            assert_eq!(Caller::parse(other), None, "{other}");
        }
    }

    #[test]
    fn only_whole_numbers_are_renamed() {
        let name = |process: ProcessId| (process.0 == 1).then(|| "Ann".to_owned());
        assert_eq!(Caller::rename_in("process 1, process 12, process x", name), "Ann, process 12, process x");
    }
}
