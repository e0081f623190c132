//! A block of whole lines, read before it is known what stands before it.
//!
//! Invariant: its entries, their places and the error are those that a [`Stream`](super::stream::Stream) finds which takes
//! the same text between two entries. Most lines are read by their [layout](super::layout), all others in the general way.

use super::FormatError;
use super::edn::EdnReader;
use super::entry::{HistoryEntry, Sink, TextPosition};
use super::layout::{Layouts, Line};
use super::stream::{MoreInput, Notation, Stop, StreamState, StreamStep, scan, step};

/// Most lines have at least this many bytes.
const USUAL_LINE: usize = 64;

pub(super) struct Parsed<'a> {
    items: Vec<Item>,
    /// The entries that have no layout, each with its place in this text.
    entries: Vec<(HistoryEntry<'a>, TextPosition)>,
    layouts: Layouts,
    /// The number of bytes that were read. The rest of the block is the beginning of an entry.
    pub(super) consumed: usize,
    /// The position where that rest begins.
    pub(super) end: TextPosition,
    /// The error that follows the items, if there is one.
    pub(super) error: Option<FormatError>,
}

enum Item {
    Line(Line),
    /// The next of the entries.
    Entry,
}

impl Parsed<'_> {
    /// Passes the entries to `sink`. `base` is the position of the block in the whole input.
    pub(super) fn hand_over(&self, base: TextPosition, sink: &mut dyn Sink) -> Result<(), FormatError> {
        let mut entries = self.entries.iter();
        for item in &self.items {
            let (position, taken) = match item {
                Item::Line(line) => {
                    let position = base.then(line.position);
                    (position, sink.take_brief(&self.layouts.brief(line), position))
                }
                Item::Entry => {
                    let Some((entry, position)) = entries.next() else { break };
                    let position = base.then(*position);
                    (position, sink.accept(entry, position))
                }
            };
            taken.map_err(|problem| FormatError::new(position, problem))?;
        }
        Ok(())
    }
}

pub(super) fn parse(notation: Notation, text: &[u8]) -> Parsed<'_> {
    let mut block = Block { items: Vec::with_capacity(text.len() / USUAL_LINE), ..Block::default() };
    let consumed = match notation {
        Notation::Json | Notation::Lines | Notation::Log => {
            scan(notation, &mut StreamState::Plain, text, MoreInput::Comes, &mut |entry, offset| {
                block.entry(text, entry, offset);
                Ok(())
            })
        }
        Notation::Edn | Notation::Any => block.edn(text).map_err(Stop::Here),
    };
    let (consumed, end, error) = match consumed {
        Ok(consumed) => (consumed, block.position_at(text, consumed), None),
        Err(stop) => (0, block.position, Some(stop.error(TextPosition::START))),
    };
    let Block { items, entries, layouts, .. } = block;
    Parsed { items, entries, layouts, consumed, end, error }
}

/// The part of a block that was read so far.
struct Block<'a> {
    items: Vec<Item>,
    entries: Vec<(HistoryEntry<'a>, TextPosition)>,
    layouts: Layouts,
    /// An offset that was reached, and its place.
    seen: usize,
    position: TextPosition,
}

impl Default for Block<'_> {
    fn default() -> Self {
        Block {
            items: Vec::new(),
            entries: Vec::new(),
            layouts: Layouts::default(),
            seen: 0,
            position: TextPosition::START,
        }
    }
}

impl<'a> Block<'a> {
    /// The place of an offset that is not before the last one.
    fn position_at(&mut self, text: &[u8], offset: usize) -> TextPosition {
        if offset > self.seen {
            self.position = self.position.behind(&text[self.seen..offset]);
            self.seen = offset;
        }
        self.position
    }

    fn entry(&mut self, text: &[u8], entry: HistoryEntry<'a>, offset: usize) {
        let position = self.position_at(text, offset);
        self.entries.push((entry, position));
        self.items.push(Item::Entry);
    }

    /// Reads entries in EDN, and says how much of the text they took.
    fn edn(&mut self, text: &'a [u8]) -> Result<usize, FormatError> {
        let mut reader = EdnReader::new(text);
        while reader.space() {
            let mark = reader.offset();
            let position = self.position_at(text, mark);
            if let Some((line, end)) = self.layouts.read(text, mark, position) {
                self.items.push(Item::Line(line));
                // No line of a layout has a second one within it.
                (self.seen, self.position) = match text.get(end) {
                    Some(b'\n') => (end + 1, TextPosition { line: position.line + 1, column: 1 }),
                    _ => (end, TextPosition { column: position.column + end - mark, ..position }),
                };
                reader.skip_to(self.seen);
                continue;
            }
            let step = step(&mut reader, text, StreamState::Plain);
            if reader.needs_input() {
                return Ok(mark);
            }
            let StreamStep::Entry(entry, offset) = step? else { break };
            self.layouts.learn(&text[offset..]);
            self.entry(text, entry, offset);
        }
        Ok(text.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generate::Random;

    /// The entries that were read, as text with their positions. Then the number of bytes consumed, or the error.
    type Seen = (Vec<(String, TextPosition)>, Result<usize, FormatError>);

    #[derive(Default)]
    struct Listener(Vec<(String, TextPosition)>);

    impl Sink for Listener {
        fn accept(&mut self, entry: &HistoryEntry<'_>, position: TextPosition) -> Result<(), String> {
            self.0.push((format!("{entry:?}"), position));
            Ok(())
        }

        fn held(&self) -> usize {
            0
        }
    }

    /// In the general way.
    fn plainly(text: &[u8]) -> Seen {
        let mut entries = Vec::new();
        let consumed =
            scan(Notation::Edn, &mut StreamState::Plain, text, MoreInput::Comes, &mut |entry, offset| {
                entries.push((format!("{entry:?}"), TextPosition::START.behind(&text[..offset])));
                Ok(())
            });
        (entries, consumed.map_err(|stop| stop.error(TextPosition::START)))
    }

    /// By layouts; and how many lines were read by one.
    fn shortly(text: &[u8]) -> (Seen, usize) {
        let parsed = parse(Notation::Edn, text);
        let mut listener = Listener::default();
        parsed.hand_over(TextPosition::START, &mut listener).expect("it takes everything");
        let by_layout = parsed.items.iter().filter(|item| matches!(item, Item::Line(_))).count();
        let consumed = match parsed.error {
            Some(error) => Err(error),
            None => {
                assert_eq!(parsed.end, TextPosition::START.behind(&text[..parsed.consumed]));
                Ok(parsed.consumed)
            }
        };
        ((listener.0, consumed), by_layout)
    }

    fn of<'a>(random: &mut Random, choices: &[&'a str]) -> &'a str {
        choices[random.below(choices.len() as u64) as usize]
    }

    /// A few keys in one order, and values that mostly go with them.
    fn lines(random: &mut Random) -> String {
        let head = of(random, &["{", "{", "#jepsen.history.Op{", "#a #b {", "  { ", "{#_ 1 "]);
        let between = of(random, &[", ", " ", ",", " ,\t", " #_x ", "\n "]);
        let tail = of(random, &["}\n", "}\n", " }\n", "} ", "}", ",}\n\n", "}; end\n"]);
        let mut keys = vec![":process", ":type", ":f", ":time", ":index", ":value"];
        if random.below(8) == 0 {
            keys.push(of(
                random,
                &[":key", ":error", ":time", "\"f\"", ":a-very-long-name-that-nobody-expects-here"],
            ));
        }
        for at in (1..keys.len()).rev() {
            keys.swap(at, random.below(at as u64 + 1) as usize);
        }
        let mut text = String::new();
        for _ in 0..1 + random.below(12) {
            text.push_str(head);
            for (at, key) in keys.iter().enumerate() {
                let values: &[&str] = match (*key, random.below(20)) {
                    (_, 0) => &[
                        "-1",
                        "007",
                        "\"x y\"",
                        ":a",
                        "()",
                        "nil",
                        "1.5",
                        "#t 1",
                        "{:a 1}",
                        "#_ 1 2",
                        "12345678901234567890",
                        "nils",
                        "1234567",
                        "12345678",
                        ":okay",
                        ":appends",
                    ],
                    (":process" | ":time" | ":index", _) => &["0", "17", "123456789012345678"],
                    (":type", _) => &[":invoke", ":ok", ":info", ":fail"],
                    (":f", _) => &[":read", ":write", ":cas", ":txn", ":add", ":append", ":dequeue"],
                    _ => &[
                        "nil",
                        "5",
                        "[1 2]",
                        "[3 nil]",
                        "[]",
                        "[ [:r 1 [1,2 3]][:append 2 3] ]",
                        "[7 [1 2]]",
                        "[[[[[1]]]]]",
                    ],
                };
                let value = of(random, values);
                // A value that closes itself needs nothing after it.
                let glue = if at == 0 { "" } else { between };
                text.extend([glue, key, " ", value]);
            }
            text.push_str(tail);
        }
        text
    }

    #[test]
    fn lines_are_read_by_their_layout_as_they_are_read_without() {
        let mut by_layout = 0;
        let mut all = 0;
        for seed in testkit::seeds(testkit::rounds(20_000)) {
            let mut random = Random::new(seed);
            // The window of a gap needs something after it.
            let mut text =
                (lines(&mut random) + "{:process 0, :type :ok, :f :read, :error :none}\n").into_bytes();
            if seed % 2 == 1 {
                let damage =
                    ["", "}", "{", "[", "]", " ", "\n", ":", "\"", ";", "#_", "#", "9", "n", "\\", "\u{e4}"];
                for _ in 0..1 + random.below(3) {
                    let from = random.below(text.len() as u64) as usize;
                    let to = (from + random.below(3) as usize).min(text.len());
                    text.splice(from..to, of(&mut random, &damage).bytes());
                }
            }
            let expected = plainly(&text);
            let (seen, short) = shortly(&text);
            assert_eq!(seen, expected, "seed {seed}: {}", text.escape_ascii());
            (by_layout, all) = (by_layout + short, all + expected.0.len());
        }
        assert!(by_layout * 5 > all, "only {by_layout} of {all} entries had a layout");
    }
}
