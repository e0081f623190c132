//! From a text in pieces to a history: which reader a format has.

use std::io::Read;

use super::entry::Sink;
use super::jepsen::Builder;
use super::line_feed::LineFeed;
use super::meter::Meter;
use super::own::Own;
use super::pump::{pump, read_pieces};
use super::stream::{Notation, Stream};
use super::{Clock, Format, FormatError, ReadError, Reading, Recorded, porcupine};
use crate::verdict::Budget;

/// Reads a history that comes in pieces.
pub struct Reader<'r> {
    format: Format,
    parser: Parser<'r>,
}

#[expect(clippy::large_enum_variant, reason = "there is one parser for a whole history")]
enum Parser<'r> {
    Entries(Stream, Builder<'r>),
    Own(LineFeed, Own),
}

impl<'r> Reader<'r> {
    /// Fails if the reading does not go with the format.
    pub fn new(format: Format, reading: &'r Reading) -> Result<Self, FormatError> {
        let (notation, clock) = match format {
            Format::Raftcheck => {
                return Ok(Reader { format, parser: Parser::Own(LineFeed::default(), Own::new(reading)?) });
            }
            Format::JepsenText => (Notation::Lines, Some(Clock::Lines)),
            Format::JepsenLog | Format::PorcupineEtcd => (Notation::Log, Some(Clock::Lines)),
            Format::JepsenJson => (Notation::Json, None),
            Format::JepsenEdn | Format::KnossosEdn | Format::PorcupineKv => (Notation::Edn, None),
        };
        let parser = Parser::Entries(Stream::new(notation), Builder::new(reading, clock));
        Ok(Reader { format, parser })
    }

    /// Takes more of the text.
    pub fn push(&mut self, text: &[u8]) -> Result<(), FormatError> {
        match &mut self.parser {
            Parser::Entries(stream, builder) => stream.push(text, builder),
            Parser::Own(feed, own) => feed.push(text, &mut |number, line| own.line(number, line)),
        }
    }

    /// Takes whole lines, in the way in which large files are read.
    #[cfg(feature = "oracles")]
    pub(crate) fn push_lines(&mut self, lines: &[u8]) -> Result<(), FormatError> {
        match &mut self.parser {
            Parser::Entries(stream, builder) => stream.push_lines(lines, builder),
            _ => self.push(lines),
        }
    }

    fn held(&self) -> usize {
        match &self.parser {
            Parser::Entries(_, builder) => builder.held(),
            Parser::Own(_, own) => own.held(),
        }
    }

    /// Ends the input, and returns the history.
    pub fn finish(self) -> Result<Recorded, FormatError> {
        match self.parser {
            Parser::Entries(mut stream, mut builder) => {
                let cut_off = stream.finish(&mut builder)?;
                settled(self.format, Recorded { cut_off, ..builder.finish() })
            }
            Parser::Own(feed, mut own) => {
                feed.finish(&mut |number, line| own.line(number, line))?;
                own.finish()
            }
        }
    }
}

/// Makes the changes that need the whole history.
fn settled(format: Format, mut recorded: Recorded) -> Result<Recorded, FormatError> {
    if format == Format::PorcupineKv {
        porcupine::as_lists(&mut recorded)?;
    }
    Ok(recorded)
}

/// Reads a history.
pub fn read(format: Format, text: &[u8], reading: &Reading) -> Result<Recorded, FormatError> {
    let mut reader = Reader::new(format, reading)?;
    reader.push(text)?;
    reader.finish()
}

/// Reads a history from `source` in blocks, with two threads if it is large. The parsed history counts
/// against the memory of the budget.
pub fn read_from(
    format: Format,
    source: &mut (dyn Read + Send),
    reading: &Reading,
    budget: &Budget<'_>,
) -> Result<Recorded, ReadError> {
    let mut reader = Reader::new(format, reading)?;
    let mut meter = Meter::new(budget);
    if let Parser::Entries(stream, builder) = &mut reader.parser {
        pump(source, stream, builder, meter)?;
    } else {
        read_pieces(source, |text| {
            meter.take(text.len(), reader.held())?;
            Ok::<(), ReadError>(reader.push(text)?)
        })?;
    }
    Ok(reader.finish()?)
}
