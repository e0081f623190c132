//! Adapts the reader of raftcheck's own `history.jsonl` ([`jsonl`]) to the interface of the other formats.

use super::{Clock, FormatError, Function, Keys, NilReads, Reading, Recorded};
use crate::history::jsonl::{self, Ending, JsonlError};
use crate::history::{Event, EventBody, Op, Outcome, Recorder, Reply, Value};

/// Reads line after line.
pub(super) struct Own {
    nil_reads: NilReads,
    reader: jsonl::JsonlReader,
    recorder: Recorder,
    functions: Vec<Function>,
    /// The line of the first event, and whether the events so far are on consecutive lines.
    lines: Option<(usize, bool)>,
}

impl Own {
    /// Fails if the reading does not go with this format.
    pub(super) fn new(reading: &Reading) -> Result<Own, FormatError> {
        if reading.keys == Keys::Independent {
            let problem =
                "a raftcheck history names its keys, so its values are not independent pairs".to_owned();
            return Err(FormatError { line: 1, column: 1, problem });
        }
        Ok(Own {
            nil_reads: reading.nil_reads,
            reader: jsonl::JsonlReader::default(),
            recorder: Recorder::default(),
            functions: Vec::new(),
            lines: None,
        })
    }

    /// Takes the line of this number.
    pub(super) fn line(&mut self, number: usize, line: &[u8]) -> Result<(), FormatError> {
        match self.reader.line(number, line).map_err(format_error)? {
            Some(event) => self.event(number, event),
            None => Ok(()),
        }
    }

    fn event(&mut self, line: usize, event: Event) -> Result<(), FormatError> {
        let (first, dense) = self.lines.unwrap_or((line, true));
        self.lines = Some((first, dense && line - first == self.recorder.events()));
        let node = event.node.as_deref();
        let taken = match event.body {
            EventBody::Invoke(op) => {
                if self.functions.iter().all(|known| known.name != op.name()) {
                    self.functions.push(Function { name: op.name().to_owned(), line, column: 1 });
                }
                self.recorder.invoke(event.time, event.process, node, op)
            }
            EventBody::Complete(mut outcome) => {
                // This applies to reads only. If another call answers nil, the model decides its meaning.
                let read = self.recorder.open(event.process).is_some_and(Op::is_read);
                let nil = outcome == Outcome::Ok(Reply::Value(Value::Nil));
                if read && nil && self.nil_reads == NilReads::Ignored {
                    outcome = Outcome::Unknown(super::jepsen::SAYS_NOTHING.to_owned());
                }
                self.recorder.complete(event.time, event.process, node, outcome)
            }
        };
        taken.map_err(|malformed| FormatError { line, column: 1, problem: malformed.problem.to_string() })
    }

    /// About how many bytes are held of what was read.
    pub(super) fn held(&self) -> usize {
        self.recorder.held()
    }

    pub(super) fn finish(self) -> Result<Recorded, FormatError> {
        let mut reader = self.reader;
        let cut_off = match reader.end().map_err(format_error)? {
            Ending::Complete => None,
            Ending::Truncated(line) => Some(line),
        };
        let mut recording = self.recorder.finish();
        let clock = if reader.is_timed() { Clock::Nanoseconds } else { Clock::Lines };
        Ok(Recorded {
            names: reader.into_processes().number(recording.processes_mut().iter_mut()),
            recording,
            functions: self.functions,
            clock,
            cut_off,
            first_line: self.lines.filter(|(_, dense)| *dense).map(|(first, _)| first),
            ..Recorded::default()
        })
    }
}

fn format_error(error: JsonlError) -> FormatError {
    let whole = error.to_string();
    let (line, column, problem) = match error {
        JsonlError::NotAHistory(line) | JsonlError::Version(line, _) => {
            (line, 1, whole.split_once(": ").map_or(whole.clone(), |(_, problem)| problem.to_owned()))
        }
        JsonlError::Line(line, column, problem) => (line, column, problem),
        JsonlError::Order(line, problem) => (line, 1, problem),
    };
    FormatError { line, column: column.max(1), problem }
}
