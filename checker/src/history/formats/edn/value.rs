//! Converts an EDN value into a value of a history.

use super::Edn;
use crate::history::Value;

impl Edn<'_> {
    pub(crate) fn value(&self) -> Value {
        match self {
            Edn::Nil => Value::Nil,
            Edn::Int(number) => Value::Int(*number),
            Edn::Bool(flag) => Value::boolean(*flag),
            Edn::Text(text) => Value::Text((**text).into()),
            Edn::Keyword(word) => Value::Word(format!(":{word}").into()),
            Edn::Word(word) => Value::Word((**word).into()),
            Edn::List(items) => Value::List(items.iter().map(Edn::value).collect()),
            Edn::Set(items) => Value::set(items.iter().map(Edn::value).collect()),
            Edn::Map(entries) => {
                Value::map(entries.iter().map(|(key, held)| (key.value(), held.value())).collect())
            }
        }
    }

    /// A keyword or, as JSON has none, a string.
    pub(crate) fn word(&self) -> Option<&str> {
        match self {
            Edn::Keyword(word) => Some(word),
            Edn::Text(text) => Some(text),
            _ => None,
        }
    }
}
