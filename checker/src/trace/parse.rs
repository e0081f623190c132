//! Reads trace files, line by line, into the compact form.
//!
//! Invariant: no line is dropped silently. A node that is killed in the middle of a write leaves a piece of a line,
//! at the end of its file or just before the `boot` line of its next start, on the same line as that; both are noted in
//! [`Trace::torn`]. Any other damage is an error with line and column. Unknown fields and events are accepted.

use std::borrow::Cow;
use std::num::NonZeroU64;

use rustc_hash::FxHashMap;
use serde::Deserialize;
use serde::de::{self, Visitor};

use super::{
    Boot, Commit, ConfigState, SnapshotState, Span, Torn, Trace, TraceEvent, TraceEventKind, TracedConfig,
    TracedEntry, TracedNode, TracedReadMode, TracedRole,
};
use crate::sort;

/// A line that is no trace line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{source_name}, line {line}, column {column}: {problem}")]
pub struct TraceError {
    /// The file.
    pub source_name: String,
    /// The line, counted from 1.
    pub line: usize,
    /// The column, counted from 1.
    pub column: usize,
    pub problem: String,
}

/// A file that is being read.
#[derive(Debug)]
pub(super) struct TraceParser {
    /// The name of the file in errors.
    source: String,
    /// The host on which the file was written, if other nodes may run there a second time.
    host: Option<String>,
    /// The number of the last line that was taken, from 1.
    line: usize,
    /// The error of the last line. If no line follows, that line counts as torn instead.
    held: Option<TraceError>,
    /// The latest time so far.
    latest: u64,
}

impl TraceParser {
    pub(super) fn new(source: &str, host: Option<&str>) -> Self {
        Self { source: source.to_owned(), host: host.map(str::to_owned), line: 0, held: None, latest: 0 }
    }
}

/// Collects the files of a run.
#[derive(Debug, Default)]
pub struct TraceBuilder {
    origin: u64,
    /// How much faster the clock of the run goes than that of the traces.
    speed: Option<NonZeroU64>,
    trace: Trace,
    names: FxHashMap<String, TracedNode>,
}

impl TraceBuilder {
    /// Says that the clock of the run goes `speed` times as fast as that of the traces.
    pub(super) fn at_speed(self, speed: u64) -> Self {
        TraceBuilder { speed: NonZeroU64::new(speed), ..self }
    }

    /// A builder for a run that started at `origin`, in nanoseconds of the clock of the traces.
    pub fn new(origin: u64) -> Self {
        TraceBuilder { origin, ..Self::default() }
    }

    /// Reads one file, as its lines (with or without their newlines). `source` names it in errors.
    pub fn read<L: AsRef<[u8]>>(
        &mut self,
        source: &str,
        lines: impl IntoIterator<Item = L>,
    ) -> Result<(), TraceError> {
        self.read_lines(source, None, lines)
    }

    /// Reads the file of a host on which other nodes may run a second time. The events of such a twin do not belong to the node
    /// whose name it bears, because the two processes share no memory. It is shown as "n2 on n4".
    pub fn read_of_host<L: AsRef<[u8]>>(
        &mut self,
        source: &str,
        host: &str,
        lines: impl IntoIterator<Item = L>,
    ) -> Result<(), TraceError> {
        self.read_lines(source, Some(host), lines)
    }

    fn read_lines<L: AsRef<[u8]>>(
        &mut self,
        source: &str,
        host: Option<&str>,
        lines: impl IntoIterator<Item = L>,
    ) -> Result<(), TraceError> {
        let mut file = TraceParser::new(source, host);
        for line in lines {
            self.line(&mut file, line.as_ref())?;
        }
        self.end(file);
        Ok(())
    }

    /// Takes the next line of a file, with or without its newline.
    pub(super) fn line(&mut self, file: &mut TraceParser, line: &[u8]) -> Result<(), TraceError> {
        file.line += 1;
        if line.trim_ascii().is_empty() {
            return Ok(());
        }
        // Only the last line may be cut off, and only now is it known that another one follows.
        if let Some(error) = file.held.take() {
            return Err(error);
        }
        let parsed = match serde_json::from_slice::<Line<'_>>(line) {
            Ok(parsed) => Some(parsed),
            Err(error) => {
                let rescued = boot_behind(line);
                match rescued.is_some() {
                    true => self.trace.torn.push(Torn { source: file.source.clone(), line: file.line }),
                    false => file.held = Some(damage(&file.source, file.line, &error)),
                }
                rescued
            }
        };
        if let Some(parsed) = parsed {
            // Within a file the order of lines is the truth, even if the clock disagrees.
            file.latest = parsed.t.max(file.latest);
            self.push(file.latest, &parsed, file.host.as_deref());
        }
        Ok(())
    }

    /// There are no more lines in a file.
    pub(super) fn end(&mut self, file: TraceParser) {
        if let Some(error) = file.held {
            self.trace.torn.push(Torn { source: error.source_name, line: error.line });
        }
    }

    /// How many events were read since they were last handed over.
    pub(super) fn events(&self) -> usize {
        self.trace.events.len()
    }

    /// Hands over what was read since the last time, in the order of the lines. The numbers of nodes stay the same.
    pub(super) fn take(&mut self) -> Trace {
        let nodes = self.trace.nodes.clone();
        std::mem::replace(&mut self.trace, Trace { nodes, ..Trace::default() })
    }

    /// The merged trace.
    pub fn finish(mut self) -> Trace {
        // Stable: events of one node keep their order.
        sort::by_number(&mut self.trace.events, |event| event.time);
        self.trace
    }

    fn push(&mut self, time: u64, line: &Line<'_>, host: Option<&str>) {
        let node = match host.filter(|host| line.n != *host) {
            None => self.node(&line.n),
            Some(host) => self.node(&format!("{} on {host}", line.n)),
        };
        let what = self.what(line);
        let time = time.saturating_sub(self.origin).saturating_mul(self.speed.map_or(1, NonZeroU64::get));
        self.trace.events.push(TraceEvent { time, node, term: line.term, what });
    }

    fn what(&mut self, line: &Line<'_>) -> TraceEventKind {
        match line.ev.as_ref() {
            "boot" => TraceEventKind::Boot(Boot {
                count: line.boot,
                voted_for: line.voted_for.as_ref().map(|name| self.node(name)),
                last_index: line.last_index,
                last_term: line.last_term,
                snapshot_index: line.snapshot_index,
                members: self.list(&line.members),
                outgoing: self.list(&line.outgoing),
            }),
            "role" => match line.role.as_deref() {
                Some("follower") => TraceEventKind::Role(TracedRole::Follower, Span::default()),
                Some("pre_candidate") => TraceEventKind::Role(TracedRole::PreCandidate, Span::default()),
                Some("candidate") => TraceEventKind::Role(TracedRole::Candidate, Span::default()),
                Some("leader") => TraceEventKind::Role(TracedRole::Leader, self.list(&line.votes)),
                _ => TraceEventKind::Other,
            },
            "term" => TraceEventKind::Term,
            "vote" => {
                line.to.as_ref().map_or(TraceEventKind::Other, |to| TraceEventKind::Vote(self.node(to)))
            }
            "append" => TraceEventKind::Append(self.entries(line)),
            "truncate" => TraceEventKind::Truncate(line.from),
            "fsync" => TraceEventKind::Fsync(line.index, line.hard_state),
            "ack" => line
                .to
                .as_ref()
                .map_or(TraceEventKind::Other, |to| TraceEventKind::Ack(self.node(to), line.index)),
            "commit" => {
                let acks = self.list(&line.acks);
                TraceEventKind::Commit(Commit { index: line.index, entry_term: line.entry_term, acks })
            }
            "apply" => TraceEventKind::Apply(self.entries(line)),
            "read" => match line.mode.as_deref() {
                Some("lease") => TraceEventKind::Read(TracedReadMode::Lease, line.index),
                _ => TraceEventKind::Read(TracedReadMode::Other, line.index),
            },
            "state" => line
                .hash
                .as_ref()
                .map_or(TraceEventKind::Other, |hash| TraceEventKind::State(line.index, hash.0)),
            "config" => self.config(line),
            "snapshot" => match line.state.as_deref() {
                Some("taken") => TraceEventKind::Snapshot(SnapshotState::Taken, line.index, line.entry_term),
                Some("installed") => {
                    TraceEventKind::Snapshot(SnapshotState::Installed, line.index, line.entry_term)
                }
                Some("compacted") => {
                    TraceEventKind::Snapshot(SnapshotState::Compacted, line.index, line.entry_term)
                }
                _ => TraceEventKind::Other,
            },
            _ => TraceEventKind::Other,
        }
    }

    fn config(&mut self, line: &Line<'_>) -> TraceEventKind {
        let state = match line.state.as_deref() {
            Some("append") => ConfigState::Append,
            Some("commit") => ConfigState::Commit,
            Some("rollback") => ConfigState::Rollback,
            _ => return TraceEventKind::Other,
        };
        let members = self.list(&line.members);
        let outgoing = self.list(&line.outgoing);
        TraceEventKind::Config(TracedConfig { index: line.index, state, members, outgoing })
    }

    fn node(&mut self, name: &str) -> TracedNode {
        if let Some(&node) = self.names.get(name) {
            return node;
        }
        let node = TracedNode(self.trace.nodes.len() as u16);
        self.trace.nodes.push(name.to_owned());
        self.names.insert(name.to_owned(), node);
        node
    }

    fn list(&mut self, names: &[Cow<'_, str>]) -> Span {
        let start = self.trace.lists.len() as u32;
        for name in names {
            let node = self.node(name);
            self.trace.lists.push(node);
        }
        Span { start, end: self.trace.lists.len() as u32 }
    }

    fn entries(&mut self, line: &Line<'_>) -> Span {
        let start = self.trace.entries.len() as u32;
        self.trace.entries.extend(line.entries.iter().map(|e| TracedEntry {
            index: e.0,
            term: e.1,
            hash: e.2.0,
        }));
        Span { start, end: self.trace.entries.len() as u32 }
    }
}

/// The `boot` line that follows a torn one on the same line.
fn boot_behind(line: &[u8]) -> Option<Line<'_>> {
    const START: &[u8] = b"{\"t\":";
    let start =
        (1..line.len().saturating_sub(START.len())).rev().find(|&at| line[at..].starts_with(START))?;
    serde_json::from_slice::<Line<'_>>(&line[start..]).ok().filter(|line| line.ev == "boot")
}

fn damage(source: &str, line: usize, error: &serde_json::Error) -> TraceError {
    let text = error.to_string();
    let problem = text.rfind(" at line ").map_or(text.as_str(), |at| &text[..at]).to_owned();
    TraceError { source_name: source.to_owned(), line, column: error.column(), problem }
}

#[derive(Deserialize)]
struct Line<'a> {
    t: u64,
    #[serde(borrow)]
    n: Cow<'a, str>,
    term: u64,
    #[serde(borrow)]
    ev: Cow<'a, str>,
    #[serde(default)]
    boot: u64,
    #[serde(borrow, default)]
    voted_for: Option<Cow<'a, str>>,
    #[serde(default)]
    last_index: u64,
    #[serde(default)]
    last_term: u64,
    #[serde(default)]
    snapshot_index: u64,
    #[serde(borrow, default)]
    role: Option<Cow<'a, str>>,
    #[serde(borrow, default)]
    votes: Vec<Cow<'a, str>>,
    #[serde(borrow, default)]
    to: Option<Cow<'a, str>>,
    #[serde(default)]
    entries: Vec<LineEntry>,
    #[serde(default)]
    from: u64,
    #[serde(default)]
    index: u64,
    #[serde(default)]
    hard_state: bool,
    #[serde(default)]
    entry_term: u64,
    #[serde(borrow, default)]
    acks: Vec<Cow<'a, str>>,
    #[serde(borrow, default)]
    members: Vec<Cow<'a, str>>,
    #[serde(borrow, default)]
    outgoing: Vec<Cow<'a, str>>,
    #[serde(borrow, default)]
    mode: Option<Cow<'a, str>>,
    #[serde(borrow, default)]
    state: Option<Cow<'a, str>>,
    #[serde(default)]
    hash: Option<Hash>,
}

#[derive(Deserialize)]
struct LineEntry(u64, u64, Hash);

/// Up to 16 hexadecimal digits.
struct Hash(u64);

impl<'de> Deserialize<'de> for Hash {
    fn deserialize<D: de::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Hexadecimal;
        impl<'de> Visitor<'de> for Hexadecimal {
            type Value = Hash;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("a hash of 16 hexadecimal digits")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Hash, E> {
                u64::from_str_radix(text, 16)
                    .map(Hash)
                    .map_err(|_| E::invalid_value(de::Unexpected::Str(text), &self))
            }
        }
        from.deserialize_str(Hexadecimal)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOOT: &str = r#"{"t":1000,"n":"n1","term":3,"ev":"boot","boot":2,"voted_for":null,"last_index":7,"last_term":3,"snapshot_index":0,"members":["n1","n2"],"rules":{"pre_vote":"full","x":[1]}}"#;
    const VOTE: &str = r#"{"t":1500,"n":"n1","term":4,"ev":"vote","to":"n2","last_index":7,"last_term":3}"#;
    const APPEND: &str = r#"{"t":1600,"n":"n1","term":4,"ev":"append","entries":[[8,4,"00000000000000ff"],[9,4,"ffffffffffffffff"]]}"#;

    fn read(lines: &[&str]) -> Result<Trace, TraceError> {
        let mut builder = TraceBuilder::new(500);
        builder.read("n1/trace.jsonl", lines)?;
        Ok(builder.finish())
    }

    #[test]
    fn lines_become_events() {
        let leader = r#"{"t":1700,"n":"n2","term":4,"ev":"role","role":"leader","votes":["n2","n1"]}"#;
        let other = r#"{"t":1800,"n":"n2","term":4,"ev":"dance","partner":{"a":1}}"#;
        let trace = read(&[BOOT, VOTE, APPEND, leader, other]).unwrap();
        assert_eq!(trace.nodes, ["n1", "n2"]);
        let TraceEventKind::Boot(boot) = trace.events[0].what else { panic!() };
        assert_eq!(
            (trace.events[0].time, trace.events[0].node, trace.events[0].term),
            (500, TracedNode(0), 3)
        );
        assert_eq!((boot.count, boot.voted_for, boot.last_index, boot.last_term), (2, None, 7, 3));
        assert_eq!(trace.list(boot.members), [TracedNode(0), TracedNode(1)]);
        assert_eq!(trace.events[1].what, TraceEventKind::Vote(TracedNode(1)));
        let TraceEventKind::Append(span) = trace.events[2].what else { panic!() };
        assert_eq!(trace.entries(span)[1], TracedEntry { index: 9, term: 4, hash: u64::MAX });
        let TraceEventKind::Role(TracedRole::Leader, votes) = trace.events[3].what else { panic!() };
        assert_eq!(trace.list(votes), [TracedNode(1), TracedNode(0)]);
        assert_eq!(trace.events[4].what, TraceEventKind::Other);
        assert!(trace.torn.is_empty());
    }

    #[test]
    fn files_are_merged_by_time_without_changing_their_own_order() {
        let mut builder = TraceBuilder::new(0);
        let line = |t, n: &str| format!(r#"{{"t":{t},"n":"{n}","term":{t},"ev":"term"}}"#);
        // The clock of n1 goes backward; its order of lines does not.
        builder.read("a", [line(10, "n1"), line(30, "n1"), line(20, "n1")]).unwrap();
        builder.read("b", [line(15, "n2"), line(40, "n2")]).unwrap();
        let order: Vec<u64> = builder.finish().events.iter().map(|e| e.term).collect();
        assert_eq!(order, [10, 15, 30, 20, 40]);
    }

    /// Two processes under one name: what one of them does must not be held against the other.
    #[test]
    fn the_events_of_a_twin_are_its_own() {
        let mut builder = TraceBuilder::new(0);
        let vote = |n: &str| format!(r#"{{"t":10,"n":"{n}","term":4,"ev":"vote","to":"n2"}}"#);
        builder.read_of_host("the trace of n2", "n2", [vote("n2")]).unwrap();
        builder.read_of_host("the trace of n4", "n4", [vote("n2"), vote("n4")]).unwrap();
        let trace = builder.finish();
        let who: Vec<&str> = trace.events.iter().map(|event| trace.name(event.node)).collect();
        assert_eq!(who, ["n2", "n2 on n4", "n4"]);
        // Whom it votes for is the name.
        assert!(trace.events.iter().all(|event| event.what == TraceEventKind::Vote(TracedNode(0))));
    }

    #[test]
    fn a_torn_line_is_accepted_at_the_end_and_before_a_boot_only() {
        let torn = &VOTE[..40];
        let trace = read(&[BOOT, torn]).unwrap();
        assert_eq!((trace.events.len(), trace.torn[0].line), (1, 2));
        let joined = format!("{torn}{BOOT}");
        let trace = read(&[VOTE, &joined, APPEND]).unwrap();
        assert_eq!((trace.events.len(), trace.torn.len(), trace.torn[0].line), (3, 1, 2));
        let error = read(&[BOOT, torn, VOTE]).unwrap_err();
        assert_eq!((error.line, error.source_name.as_str()), (2, "n1/trace.jsonl"));
        assert!(read(&[BOOT, &format!("{torn}{VOTE}"), VOTE]).is_err());
    }

    #[test]
    fn damaged_lines_never_panic() {
        for line in [BOOT, VOTE, APPEND] {
            for cut in 0..line.len() {
                assert!(read(&[&line[..cut], BOOT]).is_err() || line[..cut].trim().is_empty());
                let trace = read(&[BOOT, &line[..cut]]).unwrap();
                assert_eq!(trace.events.len(), 1);
            }
        }
        let error =
            read(&[r#"{"t":1,"n":"n1","term":4,"ev":"append","entries":[[8,4,"zz"]]}"#, BOOT]).unwrap_err();
        assert!(error.to_string().contains("hexadecimal"), "{error}");
    }
}
