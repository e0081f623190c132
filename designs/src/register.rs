//! Registers with versions, for the designs that replicate values and have no log.

use std::collections::BTreeMap;
use std::sync::Arc;

use raftkv::store::{Command, CommandReply, StoredValue};
use serde::{Deserialize, Serialize};

pub(crate) const FUNCTIONS: &[&str] = &["read", "write", "cas", "delete"];

/// The content of a register. `None` is an absent key.
pub(crate) type Content = Option<Arc<str>>;

/// A content with its version. Copies are ordered by their versions.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Versioned<V> {
    pub(crate) version: V,
    pub(crate) content: Content,
}

/// The newest known copy of each register.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Copies<V>(pub(crate) BTreeMap<String, Versioned<V>>);

impl<V: Ord + Clone + Default> Copies<V> {
    pub(crate) fn get(&self, key: &str) -> Versioned<V> {
        self.0.get(key).cloned().unwrap_or_default()
    }

    /// Keeps a copy if it is newer.
    pub(crate) fn merge(&mut self, key: String, copy: Versioned<V>) {
        if copy > self.get(&key) {
            self.0.insert(key, copy);
        }
    }
}

/// The content after a command, and the reply. Commands for other types change nothing.
pub(crate) fn execute(command: &Command, content: Content) -> (Content, CommandReply) {
    let seen = content.clone().map(StoredValue::Text);
    match command {
        Command::Get(_) => (content, CommandReply::Value(seen)),
        Command::Put(_, value) => (Some(value.clone()), CommandReply::Done),
        Command::Delete(_) => (None, CommandReply::Done),
        Command::Cas(cas) if cas.expected == content => (Some(cas.new.clone()), CommandReply::Swapped),
        Command::Cas(_) => (content, CommandReply::NotSwapped(seen)),
        _ => (content, CommandReply::WrongType("text".to_owned())),
    }
}
