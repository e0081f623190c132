//! Which format a text is in, by its first entry.
//!
//! The beginning of the text is enough if it holds that entry.

use super::edn::{Edn, EdnReader};
use super::entry::{Field, HistoryEntry, Sink, TextPosition};
use super::stream::Stream;
use super::{Format, json, lines};

/// The format, or `None` if the text begins like none of them.
pub fn detect(text: &[u8]) -> Option<Format> {
    let mut reader = EdnReader::new(text);
    let first = match reader.blank() {
        Ok(()) => text.get(reader.offset()).copied(),
        Err(_) => None,
    };
    match first {
        Some(b'{') => match json::looks_like(&text[reader.offset()..]) {
            Some(true) if is_jepsens(&text[reader.offset()..]) => Some(Format::JepsenJson),
            Some(true) => Some(Format::Raftcheck),
            _ if is_text_store(reader) => Some(Format::PorcupineKv),
            _ => Some(Format::JepsenEdn),
        },
        Some(b'[') if json::looks_like(&text[reader.offset()..]) == Some(true) => Some(Format::JepsenJson),
        Some(b'[' | b'(') => Some(Format::KnossosEdn),
        Some(b'#') => Some(Format::JepsenEdn),
        _ => of_lines(text),
    }
}

/// Whether the first entry is a call on a store of strings, as in Porcupine's test data.
fn is_text_store(mut reader: EdnReader<'_>) -> bool {
    let Ok(entry) = reader.entry() else { return false };
    matches!(entry.get(Field::Key), Some(Edn::Text(_)))
        && matches!(entry.get(Field::Function), Some(Edn::Keyword("put" | "append" | "get")))
        && matches!(entry.get(Field::Value), None | Some(Edn::Nil | Edn::Text(_)))
}

/// Whether an object of JSON is an operation as Jepsen has them. Our own history begins with an object that names its format.
fn is_jepsens(text: &[u8]) -> bool {
    let first = serde_json::Deserializer::from_slice(text).into_iter::<serde_json::Value>().next();
    let Some(Ok(serde_json::Value::Object(fields))) = first else { return false };
    let has = |names: &[&str]| names.iter().any(|name| fields.contains_key(*name));
    has(&["type"]) && !has(&["format", "t", "p"])
}

fn of_lines(text: &[u8]) -> Option<Format> {
    let lines = text.split(|&byte| byte == b'\n').filter_map(|line| std::str::from_utf8(line).ok());
    lines.into_iter().find_map(lines::format)
}

/// Whether a history that begins like this works on queues, sets or counters, and not on registers.
pub fn has_collections(text: &[u8]) -> bool {
    struct Seen(bool);
    impl Sink for Seen {
        fn accept(&mut self, entry: &HistoryEntry<'_>, _: TextPosition) -> Result<(), String> {
            let function = entry.get(Field::Function).and_then(Edn::word);
            self.0 |= matches!(function, Some("enqueue" | "dequeue" | "add"));
            Ok(())
        }

        fn held(&self) -> usize {
            0
        }
    }
    let mut seen = Seen(false);
    // The reader of the whole text reports any mistake in it.
    let _ = Stream::any().push(text, &mut seen);
    seen.0
}
