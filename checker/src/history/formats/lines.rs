//! Histories of one operation a line: Jepsen's `history.txt`, and logs that hold such lines.
//!
//! ```text
//! 2       :invoke :write  4
//! 2       :fail   :cas    [1 2]   :timed-out
//! INFO  jepsen.util - 2   :info   :write  :timed-out
//! 2026-01-02 03:04:05,678 INFO [jepsen worker 2] jepsen.util: 2   :info   :write  4
//! ```
//!
//! Between the fields are tabs, or spaces where somebody has pasted the lines. An error is a text like any other: it may go on in
//! the next lines, up to one that begins like an operation.

use super::edn::{Edn, EdnReader};
use super::entry::{Field, HistoryEntry};
use super::stream::{EntrySink, MoreInput, Stop, StreamState, is_cut};
use super::{Format, FormatError};

/// What to do with lines that are not operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OtherLines {
    /// Such lines are errors, because the file should hold only operations.
    Refused,
    /// Such lines are skipped, because they are the other messages of a log.
    Skipped,
}

/// The name of the logger that writes the operations in a log.
const WRITER: &str = "jepsen.util";

/// The offset at which the message of a log line begins, and the format that its separator indicates.
fn message(line: &str) -> Option<(usize, Format)> {
    let behind = line.find(WRITER)? + WRITER.len();
    let layouts = [(" - ", Format::PorcupineEtcd), (": ", Format::JepsenLog), (" ", Format::JepsenLog)];
    let (sign, format) = layouts.into_iter().find(|(sign, _)| line[behind..].starts_with(sign))?;
    Some((behind + sign.len(), format))
}

/// The possible second words of an operation.
const TYPES: [&str; 4] = [":invoke", ":ok", ":fail", ":info"];

/// Hands out the operations of a text, and says how much of the text they took.
pub(super) fn scan<'a>(
    others: OtherLines,
    state: &mut StreamState,
    text: &'a [u8],
    more: MoreInput,
    out: EntrySink<'_, 'a>,
) -> Result<usize, Stop> {
    if *state == StreamState::Before {
        *state = StreamState::Plain;
    }
    let begins = |line: &[u8]| begins_like_one(&String::from_utf8_lossy(line));
    let mut at = 0;
    for line in text.split_inclusive(|&byte| byte == b'\n') {
        if more == MoreInput::Comes && !line.ends_with(b"\n") {
            break;
        }
        match read(others, *state, line) {
            Ok(None) => {}
            Ok(Some((entry, column, next))) => {
                out(entry, at + column)?;
                *state = next;
            }
            Err((column, _)) if is_cut(*state, line) && begins(&line[column..]) => return Ok(at),
            Err((column, problem)) => return Err(Stop::Here(FormatError::at(text, at + column, problem))),
        }
        at += line.len();
    }
    Ok(at)
}

/// An operation, where in its line it begins, and what may follow it.
type Found<'a> = (HistoryEntry<'a>, usize, StreamState);

/// Reads a line; nothing if there is no operation in it. The error has its place in the line.
fn read(others: OtherLines, state: StreamState, line: &[u8]) -> Result<Option<Found<'_>>, (usize, String)> {
    let words = match std::str::from_utf8(line) {
        Ok(words) => words,
        Err(_) if others == OtherLines::Skipped => return Ok(None),
        Err(_) => return Err((0, "this line is not UTF-8".to_owned())),
    };
    let column = match message(words) {
        Some((column, _)) => column,
        None if others == OtherLines::Skipped => return Ok(None),
        None => words.len() - words.trim_start().len(),
    };
    let rest = words[column..].trim_end();
    if rest.is_empty() {
        return Ok(None);
    }
    match fields(rest) {
        Some(fields) => match entry(fields) {
            Ok((entry, next)) => Ok(Some((entry, column, next))),
            Err(problem) => Err((column, problem)),
        },
        None if others == OtherLines::Skipped && !begins_like_one(rest) => Ok(None),
        None if state == StreamState::InErrorText && !begins_like_one(rest) => Ok(None),
        None => {
            Err((column, "this is no operation: process, :type, :function and value between tabs".to_owned()))
        }
    }
}

/// Whether a line is an operation.
fn looks_like(line: &str) -> bool {
    let column = message(line).map_or(0, |(column, _)| column);
    fields(&line[column..]).is_some_and(|[_, kind, ..]| TYPES.contains(&kind))
}

/// The format of a text with this line, if the line shows it.
pub(super) fn format(line: &str) -> Option<Format> {
    match message(line) {
        Some((_, Format::PorcupineEtcd)) => Some(Format::PorcupineEtcd),
        found => looks_like(line).then(|| found.map_or(Format::JepsenText, |(_, format)| format)),
    }
}

fn is_number_or_keyword(process: &str) -> bool {
    process.parse::<u64>().is_ok() || (process.len() > 1 && process.starts_with(':'))
}

/// Whether a line begins like an operation. If such a line cannot be parsed, it is an error.
fn begins_like_one(line: &str) -> bool {
    let mut words = line.split_whitespace();
    words.next().is_some_and(is_number_or_keyword) && words.next().is_none_or(|kind| kind.starts_with(':'))
}

/// The first word of a text, and what follows the spaces after it.
fn word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
    (word, rest.trim_start())
}

/// Process, type, function, and whatever follows. A process may be called anything, spaces included, if a tab follows.
fn fields(line: &str) -> Option<[&str; 4]> {
    let line = line.trim();
    let keyword = |word: &str| word.len() > 1 && word.starts_with(':');
    let (mut process, mut rest) = word(line);
    let is_called = is_number_or_keyword(process) || TYPES.contains(&word(rest).0);
    if !is_called {
        (process, rest) =
            line.split_once('\t').filter(|(_, rest)| TYPES.contains(&word(rest.trim_start()).0))?;
    }
    let (kind, rest) = word(rest.trim_start());
    let (function, rest) = word(rest);
    (keyword(kind) && keyword(function)).then_some([process.trim(), kind, function, rest])
}

fn entry<'a>([process, kind, f, rest]: [&'a str; 4]) -> Result<(HistoryEntry<'a>, StreamState), String> {
    let mut entry = HistoryEntry::map();
    let process = match (process.parse(), process.strip_prefix(':')) {
        (Ok(number), _) => Edn::Int(number),
        (_, Some(name)) => Edn::Keyword(name),
        (_, None) => Edn::Text(process.into()),
    };
    let is_called = !matches!(process, Edn::Keyword(_));
    entry.put(Field::Process, process);
    entry.put(Field::Type, Edn::Keyword(&kind[1..]));
    entry.put(Field::Function, Edn::Keyword(&f[1..]));
    let answered = matches!(kind, ":invoke" | ":ok");
    let (value, error) = match value(rest) {
        Ok(detected) => detected,
        // Of what nobody called the value is of no account, and without an answer the reason can stand in its place.
        Err(_) if !answered || !is_called => (None, rest),
        Err(problem) => return Err(problem),
    };
    if answered && !error.is_empty() && !rest.contains('\t') {
        return Err(format!("{rest:?} is not one value"));
    }
    match value {
        Some(Edn::Keyword(_)) if !answered && error.is_empty() => {
            entry.put(Field::Error, Edn::Word(rest.into()));
        }
        Some(value) => entry.put(Field::Value, value),
        None => {}
    }
    if error.is_empty() {
        return Ok((entry, StreamState::Plain));
    }
    entry.put(Field::Error, Edn::Word(error.into()));
    // A keyword is whole.
    let is_whole = error.starts_with(':') && !error.contains(char::is_whitespace);
    Ok((entry, if is_whole { StreamState::Plain } else { StreamState::InErrorText }))
}

/// The value that a text begins with, and what follows it.
fn value(rest: &str) -> Result<(Option<Edn<'_>>, &str), String> {
    let mut reader = EdnReader::new(rest.as_bytes());
    let value = reader.next().map_err(|error| error.problem)?;
    Ok((value, rest[reader.offset()..].trim()))
}
