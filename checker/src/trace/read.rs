//! Reads the traces of all nodes side by side, in the order of time, into the packed form.
//!
//! Invariant: what was read when a budget was over is everything up to one moment, of every node. A trace that is damaged
//! is read up to there, and counts as one of which lines are lost.

use std::io::{self, BufRead};
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::thread::{Builder, Scope};

use parking_lot::Mutex;

use super::parse::TraceParser;
use super::{PackedTrace, Trace, TraceBuilder, TraceError, TracedNode};
use crate::verdict::{Budget, Cause};

/// Events that are handed over at once, and after which the budget is looked at.
const PIECE: usize = 4096;
/// Pieces of one trace that may wait for the others.
const AHEAD: usize = 2;

/// The trace of one node.
pub struct TraceSource<'s> {
    /// The name of the trace in errors.
    pub name: String,
    /// The host on which the trace was written, if other nodes may have run there a second time: see
    /// [`TraceBuilder::read_of_host`].
    pub host: Option<String>,
    pub text: Box<dyn BufRead + Send + 's>,
}

/// The traces of a run, as they were read.
#[derive(Debug, Default)]
pub struct ReadTraces {
    /// The events, merged.
    pub trace: PackedTrace,
    /// Why traces were not read to their end, in the order of the sources.
    pub failed: Vec<TraceReadError>,
    /// Why reading stopped early for all traces, if the budget ended.
    pub spent: Option<Cause>,
}

/// Why a trace was not read to its end.
#[derive(Debug, thiserror::Error)]
pub enum TraceReadError {
    #[error("{0}: {1}")]
    Source(String, io::Error),
    /// A line is not a valid trace line.
    #[error("{0}")]
    Line(#[from] TraceError),
}

/// Reads the traces of a run that started at `origin`, in nanoseconds of their clock, each with a thread of its own.
pub fn read(origin: u64, sources: Vec<TraceSource<'_>>, budget: &Budget<'_>) -> ReadTraces {
    read_at_speed(origin, 1, sources, budget)
}

/// Does [`read`] for a run whose clock went `speed` times as fast as that of the traces. Events get the times of the run.
pub fn read_at_speed(
    origin: u64,
    speed: u64,
    sources: Vec<TraceSource<'_>>,
    budget: &Budget<'_>,
) -> ReadTraces {
    std::thread::scope(|scope| {
        let feeds = sources
            .into_iter()
            .map(|source| Feed::start(scope, Reader::new(TraceBuilder::new(origin).at_speed(speed), source)));
        merge(feeds.collect(), budget)
    })
}

/// The part of one trace that was read since the last time.
struct Piece {
    events: Trace,
    failed: Option<TraceReadError>,
}

struct Reader<'s> {
    builder: TraceBuilder,
    /// The source and its parser. `None` after the end of the source, or after an error.
    source: Option<(TraceSource<'s>, TraceParser)>,
    line: Vec<u8>,
}

impl<'s> Reader<'s> {
    fn new(builder: TraceBuilder, source: TraceSource<'s>) -> Self {
        let file = TraceParser::new(&source.name, source.host.as_deref());
        Self { builder, source: Some((source, file)), line: Vec::new() }
    }

    fn fill(&mut self) -> Result<(), TraceReadError> {
        while self.builder.events() < PIECE
            && let Some((source, file)) = &mut self.source
        {
            self.line.clear();
            let read = source.text.read_until(b'\n', &mut self.line);
            if read.map_err(|error| TraceReadError::Source(source.name.clone(), error))? > 0 {
                self.builder.line(file, &self.line)?;
            } else if let Some((_, file)) = self.source.take() {
                self.builder.end(file);
            }
        }
        Ok(())
    }
}

impl Iterator for Reader<'_> {
    type Item = Piece;

    fn next(&mut self) -> Option<Piece> {
        self.source.as_ref()?;
        let failed = self.fill().err();
        if failed.is_some() {
            self.source = None;
        }
        Some(Piece { events: self.builder.take(), failed })
    }
}

/// The pieces of one trace as they come.
enum Feed<'s> {
    Thread(Receiver<Piece>),
    /// The trace is read on the calling thread, because no other thread could be started.
    Here(Box<Reader<'s>>),
}

impl<'s> Feed<'s> {
    fn start<'scope>(scope: &'scope Scope<'scope, '_>, reader: Reader<'s>) -> Self
    where
        's: 'scope,
    {
        let (sender, receiver) = mpsc::sync_channel(AHEAD);
        let shared = std::sync::Arc::new(Mutex::new(Some(reader)));
        let theirs = shared.clone();
        let take = |shared: &Mutex<Option<Reader<'s>>>| shared.lock().take();
        let work = move || take(&theirs).into_iter().for_each(|reader| send_all(reader, &sender));
        match Builder::new().spawn_scoped(scope, work) {
            Ok(_) => Feed::Thread(receiver),
            Err(_) => match take(&shared) {
                Some(reader) => Feed::Here(Box::new(reader)),
                None => Feed::Thread(receiver),
            },
        }
    }

    fn next(&mut self) -> Option<Piece> {
        match self {
            Feed::Thread(pieces) => pieces.recv().ok(),
            Feed::Here(reader) => reader.next(),
        }
    }
}

/// Reads until there is no more, or nobody wants more.
fn send_all(reader: Reader<'_>, pieces: &SyncSender<Piece>) {
    for piece in reader {
        if pieces.send(piece).is_err() {
            return;
        }
    }
}

/// One input of the merge: the trace of a node, and how far it has been consumed.
struct Side<'s> {
    feed: Feed<'s>,
    events: Trace,
    /// For each node of this trace, its number in the merged trace.
    nodes: Vec<TracedNode>,
    /// The position of its next event.
    next: usize,
    failed: Option<TraceReadError>,
}

impl<'s> Side<'s> {
    fn new(feed: Feed<'s>) -> Self {
        Self { feed, events: Trace::default(), nodes: Vec::new(), next: 0, failed: None }
    }

    /// The time of its next event; `None` if there is no more.
    fn time(&mut self, trace: &mut PackedTrace) -> Option<u64> {
        while self.next == self.events.events.len() {
            let piece = self.feed.next()?;
            self.events = piece.events;
            self.next = 0;
            self.nodes = trace.numbers(&self.events.nodes);
            trace.torn.append(&mut self.events.torn);
            self.failed = piece.failed;
        }
        Some(self.events.events[self.next].time)
    }
}

fn merge(feeds: Vec<Feed<'_>>, budget: &Budget<'_>) -> ReadTraces {
    let mut trace = PackedTrace::default();
    let mut spent = None;
    let mut sides: Vec<Side<'_>> = feeds.into_iter().map(Side::new).collect();
    let mut times: Vec<Option<u64>> = sides.iter_mut().map(|side| side.time(&mut trace)).collect();
    while let Some((at, time)) = earliest(&times) {
        if trace.len().is_multiple_of(PIECE) {
            spent = over(&trace, time, budget);
            if spent.is_some() {
                break;
            }
        }
        let side = &mut sides[at];
        trace.push(&side.events, &side.nodes, &side.events.events[side.next]);
        side.next += 1;
        times[at] = side.time(&mut trace);
    }
    let failed: Vec<TraceReadError> = sides.into_iter().filter_map(|side| side.failed).collect();
    trace.is_cut |= spent.is_some() || !failed.is_empty();
    ReadTraces { trace, failed, spent }
}

/// The trace with the next event; of events at one time that of the first trace comes first.
fn earliest(times: &[Option<u64>]) -> Option<(usize, u64)> {
    let known = times.iter().enumerate().filter_map(|(at, time)| Some((at, (*time)?)));
    known.min_by_key(|&(at, time)| (time, at))
}

/// Why nothing more is read.
fn over(trace: &PackedTrace, time: u64, budget: &Budget<'_>) -> Option<Cause> {
    let reached =
        || format!("the traces were read up to {}.{} s", time / 1_000_000_000, time / 100_000_000 % 10);
    if (budget.expired)() {
        return Some(Cause::Time { reached: reached() });
    }
    (trace.bytes() > budget.memory_bytes).then(|| Cause::Memory { reached: reached() })
}

#[cfg(test)]
mod tests {
    use super::super::{TraceEvent, TraceEventKind};
    use super::*;

    fn line(t: u64, node: &str, rest: &str) -> String {
        format!("{{\"t\":{t},\"n\":\"{node}\",\"term\":{t},\"ev\":{rest}}}\n")
    }

    /// Three traces with many events at one time, and one that is longer than a piece.
    fn texts() -> Vec<(String, String)> {
        let events = |node: &'static str, count: u64, step: u64| -> String {
            (1..=count)
                .map(|at| line(at / 3 * step, node, &format!("\"vote\",\"to\":\"n{}\"", at % 4 + 1)))
                .collect()
        };
        vec![
            ("n1".to_owned(), events("n1", 2 * PIECE as u64 + 7, 2)),
            ("n2".to_owned(), events("n2", 500, 9)),
            ("n3".to_owned(), String::new()),
            ("n4".to_owned(), events("n4", 900, 3)),
        ]
    }

    fn read_texts(texts: &[(String, String)], memory_bytes: usize) -> ReadTraces {
        let source = |(name, text): &(String, String)| TraceSource {
            name: name.clone(),
            host: None,
            text: Box::new(io::Cursor::new(text.clone())),
        };
        let budget = Budget { expired: &|| false, memory_bytes };
        read(2, texts.iter().map(source).collect(), &budget)
    }

    /// The events, with node names instead of numbers.
    fn events_of(trace: &PackedTrace) -> Vec<(u64, String, String)> {
        let to = |event: TraceEvent| match event.what {
            TraceEventKind::Vote(to) => trace.name(to).to_owned(),
            other => format!("{other:?}"),
        };
        trace.events().map(|(_, event)| (event.time, trace.name(event.node).to_owned(), to(event))).collect()
    }

    #[test]
    fn traces_are_merged_as_if_they_were_read_one_after_the_other() {
        let texts = texts();
        let mut builder = TraceBuilder::new(2);
        texts.iter().for_each(|(name, text)| builder.read(name, text.lines()).unwrap());
        let found = read_texts(&texts, 1 << 20);
        assert!(found.failed.is_empty() && found.spent.is_none() && !found.trace.lacks_lines());
        assert_eq!(events_of(&found.trace), events_of(&PackedTrace::of(&builder.finish())));
    }

    #[test]
    fn a_damaged_trace_is_read_up_to_there_and_the_others_to_their_end() {
        let mut texts = texts();
        texts[1].1 = format!("{}what\n{}", line(1, "n2", "\"term\""), line(2, "n2", "\"term\""));
        let found = read_texts(&texts, 1 << 20);
        let [failed] = found.failed.as_slice() else { panic!("{:?}", found.failed) };
        assert!(failed.to_string().starts_with("n2, line 2, column 1: "), "{failed}");
        let of = |name: &str| events_of(&found.trace).iter().filter(|(_, node, _)| node == name).count();
        assert_eq!((of("n1"), of("n2"), of("n4")), (2 * PIECE + 7, 1, 900));
        assert!(found.trace.lacks_lines());
    }

    #[test]
    fn what_there_is_no_memory_for_is_left_out_of_all_traces() {
        let texts = texts();
        let whole = events_of(&read_texts(&texts, 1 << 20).trace);
        let found = read_texts(&texts, 1000);
        let Some(Cause::Memory { reached }) = found.spent else { panic!("{:?}", found.spent) };
        assert_eq!(reached, "the traces were read up to 0.0 s");
        assert_eq!(events_of(&found.trace), whole[..PIECE]);
        assert!(found.trace.lacks_lines());
    }
}
