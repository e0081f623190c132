//! Reads one trace while its node writes it, with the parser that judges it later.
//!
//! Invariant: this reader skips a damaged line. The judge reads the trace again later, and reports that line.

use super::parse::TraceParser;
use super::{Trace, TraceBuilder};

/// Turns single lines into events.
#[derive(Debug)]
pub struct TraceStream(TraceBuilder);

impl TraceStream {
    /// For a run that started at `origin` by the clock of the traces, and whose clock goes `speed` times as fast.
    pub fn new(origin: u64, speed: u64) -> Self {
        Self(TraceBuilder::new(origin).at_speed(speed))
    }

    /// A trace that holds the event of this line, or none.
    pub fn line(&mut self, line: &[u8]) -> Trace {
        // Only a line that follows a damaged one is an error, and a new parser has seen none.
        let _ = self.0.line(&mut TraceParser::new("", None), line);
        self.0.take()
    }
}
