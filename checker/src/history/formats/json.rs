//! Entries that are JSON objects, one after the other or all in one array, with strings where EDN has keywords.

use std::borrow::Cow;

use super::FormatError;
use super::edn::Edn;
use super::entry::{Field, HistoryEntry};
use super::stream::{EntrySink, MoreInput, Stop, StreamState, is_cut, unfinished};

/// Whether a text is JSON rather than EDN, by its first bytes; `None` if there are too few.
pub(super) fn looks_like(text: &[u8]) -> Option<bool> {
    let mut bytes = text.iter().filter(|byte| !byte.is_ascii_whitespace());
    match bytes.next()? {
        b'{' => Some(bytes.next()? == &b'"'),
        b'[' => Some(bytes.next()? == &b'{' && bytes.next()? == &b'"'),
        _ => Some(false),
    }
}

/// Hands out the objects of a text, and says how much of the text they took.
pub(super) fn scan<'a>(
    state: &mut StreamState,
    text: &'a [u8],
    more: MoreInput,
    out: EntrySink<'_, 'a>,
) -> Result<usize, Stop> {
    let mut at = 0;
    loop {
        at += text[at..].iter().take_while(|byte| byte.is_ascii_whitespace()).count();
        let Some(&byte) = text.get(at) else { return Ok(at) };
        match (*state, byte) {
            (StreamState::Before, b'[') => (*state, at) = (StreamState::Listed(b']'), at + 1),
            (StreamState::Before, _) => *state = StreamState::Plain,
            (StreamState::Listed(close), _) if byte == close => (*state, at) = (StreamState::After, at + 1),
            (StreamState::Listed(_), b',') => at += 1,
            (StreamState::After, _) => {
                let error = FormatError::at(text, at, "something follows the list of operations");
                return Err(Stop::Here(error));
            }
            _ => match object(text, at, more) {
                Ok(Some((value, end))) => {
                    let wrong = |problem| Stop::Here(FormatError::at(text, at, problem));
                    out(entry(value).map_err(wrong)?, at)?;
                    at = end;
                }
                Ok(None) => return Ok(at),
                Err(Wrong::Unfinished(_)) if is_cut(*state, &text[at..]) => return Ok(at),
                Err(Wrong::Unfinished(error) | Wrong::Damaged(error)) => {
                    return Err(Stop::Here(unfinished(text, at, error)));
                }
            },
        }
    }
}

/// Why there is no value.
enum Wrong {
    /// The text ends first.
    Unfinished(FormatError),
    Damaged(FormatError),
}

/// The value that begins here and where it ends; `None` if more text could change it.
fn object(text: &[u8], start: usize, more: MoreInput) -> Result<Option<(serde_json::Value, usize)>, Wrong> {
    let rest = &text[start..];
    let mut values = serde_json::Deserializer::from_slice(rest).into_iter::<serde_json::Value>();
    let value = values.next();
    let end = values.byte_offset();
    match value {
        None => Ok(None),
        // A value that is not an object, such as a number, may continue in the next input.
        Some(Ok(value)) if value.is_object() || end < rest.len() || more == MoreInput::Never => {
            Ok(Some((value, start + end)))
        }
        Some(Ok(_)) => Ok(None),
        Some(Err(error)) if error.is_eof() && more == MoreInput::Comes => Ok(None),
        Some(Err(error)) => {
            let message = error.to_string();
            let message = message.rfind(" at line ").map_or(message.as_str(), |at| &message[..at]);
            let at = start + offset_of(rest, &error);
            // A number that is already too large may have more digits, and the error is after the last of them.
            if more == MoreInput::Comes && at + 1 >= text.len() {
                return Ok(None);
            }
            let wrong = |at| FormatError::at(text, at, format!("no JSON: {message}"));
            Err(match error.is_eof() {
                true => Wrong::Unfinished(wrong(text.len())),
                false => Wrong::Damaged(wrong(at)),
            })
        }
    }
}

/// Where in `text` an error of the JSON reader is.
fn offset_of(text: &[u8], error: &serde_json::Error) -> usize {
    let before: usize = text
        .split_inclusive(|&byte| byte == b'\n')
        .take(error.line().saturating_sub(1))
        .map(<[u8]>::len)
        .sum();
    (before + error.column().saturating_sub(1)).min(text.len())
}

fn entry<'a>(value: serde_json::Value) -> Result<HistoryEntry<'a>, String> {
    let serde_json::Value::Object(fields) = value else { return Ok(HistoryEntry::default()) };
    let mut entry = HistoryEntry::map();
    for (name, value) in fields {
        if let Some(field) = Field::of(name.as_bytes()) {
            entry.put(field, edn(value)?);
        }
    }
    Ok(entry)
}

fn edn<'a>(value: serde_json::Value) -> Result<Edn<'a>, String> {
    Ok(match value {
        serde_json::Value::Null => Edn::Nil,
        serde_json::Value::Bool(value) => Edn::Bool(value),
        serde_json::Value::Number(number) => self::number(&number)?,
        serde_json::Value::String(text) => Edn::Text(Cow::Owned(text)),
        serde_json::Value::Array(items) => Edn::List(items.into_iter().map(edn).collect::<Result<_, _>>()?),
        serde_json::Value::Object(fields) => {
            let entry = |(name, value)| Ok((Edn::Text(Cow::Owned(name)), edn(value)?));
            Edn::Map(fields.into_iter().map(entry).collect::<Result<_, String>>()?)
        }
    })
}

/// A number. JSON has one kind of them, so `1.0` is `1`.
fn number<'a>(number: &serde_json::Number) -> Result<Edn<'a>, String> {
    /// From here on a float holds no fraction, and not every integer.
    const EXACT: f64 = 9_007_199_254_740_992.0;
    if let Some(number) = number.as_i64() {
        return Ok(Edn::Int(number));
    }
    match number.as_f64() {
        _ if number.is_u64() => Ok(Edn::Word(Cow::Owned(number.to_string()))),
        Some(float) if float.fract() == 0.0 && float.abs() < EXACT => Ok(Edn::Int(float as i64)),
        Some(float) if float.fract() != 0.0 => Ok(Edn::Word(Cow::Owned(format!("{float:?}")))),
        _ => Err(format!("{number} is too large to be told from its neighbours: write it as a string")),
    }
}
