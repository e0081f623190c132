//! The traces of a run in the form in which long ones are held.
//!
//! Invariant: [`PackedTrace::events`] gives back what was pushed, event by event, in the same order. Most events say of their
//! node what could be expected after the one before, so they are held as the difference to that: in about six bytes. An
//! entry of the log takes 24, however many nodes append and apply it. What it lacks: a way to look at an event without
//! unpacking those of its block before it, so a property keeps what it needs of one and asks again only for its evidence.

use rustc_hash::FxHashMap;

use super::{
    Boot, Commit, Span, Torn, Trace, TraceEvent, TraceEventKind, TracedConfig, TracedEntry, TracedNode,
    TracedReadMode,
};

/// Events that are packed one after the other.
const BLOCK: usize = 4096;

/// The traces of all nodes of a run, merged and packed.
#[derive(Clone, Debug, Default)]
pub struct PackedTrace {
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// Lines that were cut off.
    pub torn: Vec<Torn>,
    /// Whether there are lines that were not read.
    pub(super) is_cut: bool,
    numbers: FxHashMap<String, TracedNode>,
    entries: Vec<TracedEntry>,
    lists: Vec<TracedNode>,
    known_lists: FxHashMap<Vec<TracedNode>, Span>,
    /// Events that are too rare to be worth packing.
    rare: Vec<TraceEventKind>,
    blocks: Vec<Block>,
    /// The bytes of all blocks but the last.
    closed: usize,
    /// The state from which the next event is predicted.
    state: State,
    len: usize,
}

/// Some events in a row.
#[derive(Clone, Debug)]
struct Block {
    /// The state from which the first event of the block was predicted.
    before: State,
    bytes: Vec<u8>,
}

/// The state that the next event is compared with.
#[derive(Clone, Debug, Default)]
struct State {
    time: u64,
    /// How many rare events there were.
    rare: usize,
    nodes: Vec<Cursor>,
}

/// The latest state of one node, from which its next event is predicted.
#[derive(Clone, Copy, Debug, Default)]
struct Cursor {
    term: u64,
    /// The position in the table of entries that follows the node's last appended entry.
    appended: u32,
    /// The position in the table of entries that follows the node's last applied entry.
    applied: u32,
    /// The last index that the node appended, synced or acknowledged.
    index: u64,
    committed: u64,
    acknowledged_to: u16,
}

/// The kind of a packed event, in 3 bits. The next bit says that the term is another one, the upper four name the node.
mod kind {
    pub(super) const RARE: u8 = 0;
    pub(super) const APPEND: u8 = 1;
    pub(super) const APPLY: u8 = 2;
    pub(super) const FSYNC: u8 = 3;
    pub(super) const ACK: u8 = 4;
    pub(super) const COMMIT: u8 = 5;
    pub(super) const READ: u8 = 6;
    pub(super) const LEASE: u8 = 7;
    pub(super) const MASK: u8 = 7;
}
const OTHER_TERM: u8 = 1 << 3;
/// Marks a node whose number does not fit into four bits. The number follows the first byte.
const FAR_NODE: u8 = 15;

impl PackedTrace {
    /// Packs the events of a trace.
    pub fn of(trace: &Trace) -> Self {
        let mut packed = Self { torn: trace.torn.clone(), ..Self::default() };
        let nodes = packed.numbers(&trace.nodes);
        trace.events.iter().for_each(|event| packed.push(trace, &nodes, event));
        packed
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Whether there were lines that nobody has read: then nothing follows from what is not there.
    pub fn lacks_lines(&self) -> bool {
        self.is_cut || !self.torn.is_empty()
    }

    /// All events with their positions, in the order of time.
    pub fn events(&self) -> Events<'_> {
        Events { trace: self, block: 0, bytes: &[], state: State::default(), position: 0 }
    }

    /// The event at this position. It takes some microseconds.
    ///
    /// # Panics
    ///
    /// If the position is not less than [`PackedTrace::len`].
    pub fn event(&self, position: usize) -> TraceEvent {
        let start = position - position % BLOCK;
        let mut events = Events { block: position / BLOCK, position: start, ..self.events() };
        events.nth(position - start).expect("the position is one of the trace").1
    }

    /// The entries of an append or apply.
    pub fn entries(&self, span: Span) -> &[TracedEntry] {
        &self.entries[span.start as usize..span.end as usize]
    }

    /// The nodes of a list: votes, acks.
    pub fn list(&self, span: Span) -> &[TracedNode] {
        &self.lists[span.start as usize..span.end as usize]
    }

    pub fn name(&self, node: TracedNode) -> &str {
        self.nodes.get(node.0 as usize).map_or("?", String::as_str)
    }

    /// The approximate memory of the trace, in bytes.
    pub fn bytes(&self) -> usize {
        self.closed
            + self.entries.len() * size_of::<TracedEntry>()
            + self.rare.len() * size_of::<TraceEventKind>()
    }

    /// The numbers of nodes of these names.
    pub(super) fn numbers(&mut self, names: &[String]) -> Vec<TracedNode> {
        let number = |name: &String| {
            let next = TracedNode(self.nodes.len() as u16);
            *self.numbers.entry(name.clone()).or_insert_with(|| {
                self.nodes.push(name.clone());
                next
            })
        };
        names.iter().map(number).collect()
    }

    /// Appends an event of another trace, whose nodes have these numbers here.
    pub(super) fn push(&mut self, from: &Trace, nodes: &[TracedNode], event: &TraceEvent) {
        let node = nodes[event.node.0 as usize];
        let cursor = self.state.cursor(node);
        let what = match event.what {
            TraceEventKind::Boot(boot) => TraceEventKind::Boot(Boot {
                voted_for: boot.voted_for.map(|node| nodes[node.0 as usize]),
                members: self.adopt_list(from.list(boot.members), nodes),
                outgoing: self.adopt_list(from.list(boot.outgoing), nodes),
                ..boot
            }),
            TraceEventKind::Role(role, votes) => {
                TraceEventKind::Role(role, self.adopt_list(from.list(votes), nodes))
            }
            TraceEventKind::Vote(to) => TraceEventKind::Vote(nodes[to.0 as usize]),
            TraceEventKind::Ack(to, index) => TraceEventKind::Ack(nodes[to.0 as usize], index),
            TraceEventKind::Append(span) => {
                TraceEventKind::Append(self.adopt_entries(from.entries(span), cursor.appended))
            }
            TraceEventKind::Apply(span) => {
                TraceEventKind::Apply(self.adopt_entries(from.entries(span), cursor.applied))
            }
            TraceEventKind::Commit(commit) => TraceEventKind::Commit(Commit {
                acks: self.adopt_list(from.list(commit.acks), nodes),
                ..commit
            }),
            TraceEventKind::Config(config) => TraceEventKind::Config(TracedConfig {
                members: self.adopt_list(from.list(config.members), nodes),
                outgoing: self.adopt_list(from.list(config.outgoing), nodes),
                ..config
            }),
            TraceEventKind::Term
            | TraceEventKind::Truncate(_)
            | TraceEventKind::Fsync(..)
            | TraceEventKind::Read(..)
            | TraceEventKind::State(..)
            | TraceEventKind::Snapshot(..)
            | TraceEventKind::Other => event.what,
        };
        self.pack(TraceEvent { node, what, ..*event });
    }

    fn adopt_list(&mut self, list: &[TracedNode], nodes: &[TracedNode]) -> Span {
        if list.is_empty() {
            return Span::default();
        }
        let list: Vec<TracedNode> = list.iter().map(|node| nodes[node.0 as usize]).collect();
        if let Some(&known) = self.known_lists.get(&list) {
            return known;
        }
        let start = self.lists.len() as u32;
        self.lists.extend(&list);
        let span = Span { start, end: self.lists.len() as u32 };
        self.known_lists.insert(list, span);
        span
    }

    /// Finds these entries where another node has put them, or puts them there. `expected` is the position at which they
    /// stand if the node goes on as before.
    fn adopt_entries(&mut self, batch: &[TracedEntry], expected: u32) -> Span {
        let Some(first) = batch.first() else { return Span::default() };
        let is_there = |row: &u32| {
            let row = *row as usize;
            self.entries.get(row..row + batch.len()) == Some(batch)
        };
        // Where any node is, the table has the log around that place.
        let near = self.state.nodes.iter().flat_map(|cursor| [cursor.appended, cursor.applied]);
        let near = near.filter_map(|behind| {
            let last = self.entries.get(behind.checked_sub(1)? as usize)?;
            u32::try_from(u64::from(behind - 1).wrapping_add(first.index).wrapping_sub(last.index)).ok()
        });
        let found = std::iter::once(expected).chain(near).find(is_there);
        let start = found.unwrap_or(self.entries.len() as u32);
        if found.is_none() {
            self.entries.extend_from_slice(batch);
        }
        Span { start, end: start + batch.len() as u32 }
    }

    fn pack(&mut self, event: TraceEvent) {
        if self.len.is_multiple_of(BLOCK) {
            if let Some(last) = self.blocks.last_mut() {
                last.bytes.shrink_to_fit();
                self.closed += last.bytes.len();
            }
            self.blocks.push(Block { before: self.state.clone(), bytes: Vec::with_capacity(BLOCK * 6) });
        }
        self.len += 1;
        let cursor = self.state.cursor(event.node);
        let Some(block) = self.blocks.last_mut() else { return };
        let bytes = &mut block.bytes;
        let (kind, fields) = cursor.differences(event);
        let term = if event.term == cursor.term { 0 } else { OTHER_TERM };
        let near = u8::try_from(event.node.0).ok().filter(|node| *node < FAR_NODE);
        bytes.push(kind | term | near.unwrap_or(FAR_NODE) << 4);
        if near.is_none() {
            put(bytes, event.node.0.into());
        }
        put(bytes, event.time.wrapping_sub(self.state.time));
        if term != 0 {
            put(bytes, difference(event.term, cursor.term));
        }
        fields.iter().take(width(kind)).for_each(|field| put(bytes, *field));
        if kind == kind::RARE {
            self.rare.push(event.what);
        }
        self.state.pass(&event, kind);
    }
}

/// How many fields an event of this kind has beside time and term.
fn width(kind: u8) -> usize {
    match kind {
        kind::RARE => 0,
        kind::FSYNC | kind::READ | kind::LEASE => 1,
        kind::APPEND | kind::APPLY | kind::ACK => 2,
        _ => 4,
    }
}

impl State {
    /// How far this node is.
    fn cursor(&mut self, node: TracedNode) -> Cursor {
        let node = node.0 as usize;
        if node >= self.nodes.len() {
            self.nodes.resize(node + 1, Cursor::default());
        }
        self.nodes[node]
    }

    /// Takes an event into account, after it was packed and after it was unpacked.
    fn pass(&mut self, event: &TraceEvent, kind: u8) {
        self.time = event.time;
        self.rare += usize::from(kind == kind::RARE);
        let cursor = &mut self.nodes[event.node.0 as usize];
        cursor.term = event.term;
        match event.what {
            TraceEventKind::Append(span) if span != Span::default() => {
                cursor.index = cursor.index.wrapping_add(u64::from(span.end - span.start));
                cursor.appended = span.end;
            }
            TraceEventKind::Apply(span) if span != Span::default() => cursor.applied = span.end,
            TraceEventKind::Fsync(index, _) => cursor.index = index,
            TraceEventKind::Ack(to, index) => (cursor.index, cursor.acknowledged_to) = (index, to.0),
            TraceEventKind::Commit(commit) => cursor.committed = commit.index,
            _ => {}
        }
    }
}

impl Cursor {
    /// The kind of an event, and its fields as differences to what could be expected.
    fn differences(&self, event: TraceEvent) -> (u8, [u64; 4]) {
        let span =
            |span: Span, expected: u32| [difference(span.start.into(), expected.into()), span.length(), 0, 0];
        match event.what {
            TraceEventKind::Append(entries) => (kind::APPEND, span(entries, self.appended)),
            TraceEventKind::Apply(entries) => (kind::APPLY, span(entries, self.applied)),
            TraceEventKind::Fsync(index, false) => (kind::FSYNC, [difference(index, self.index), 0, 0, 0]),
            TraceEventKind::Ack(to, index) => {
                let to = difference(to.0.into(), self.acknowledged_to.into());
                (kind::ACK, [difference(index, self.index), to, 0, 0])
            }
            TraceEventKind::Commit(Commit { index, entry_term, acks }) => {
                let index = difference(index, self.committed);
                let term = difference(entry_term, event.term);
                (kind::COMMIT, [index, term, acks.start.into(), acks.length()])
            }
            TraceEventKind::Read(TracedReadMode::Other, index) => {
                (kind::READ, [difference(index, self.committed), 0, 0, 0])
            }
            TraceEventKind::Read(TracedReadMode::Lease, index) => {
                (kind::LEASE, [difference(index, self.committed), 0, 0, 0])
            }
            _ => (kind::RARE, [0; 4]),
        }
    }

    /// The event that has these differences.
    fn expect(
        &self,
        kind: u8,
        term: u64,
        fields: [u64; 4],
        rare: impl FnOnce() -> TraceEventKind,
    ) -> TraceEventKind {
        let [first, second, third, fourth] = fields;
        let span = |expected: u32| {
            let start = apply(expected.into(), first) as u32;
            Span { start, end: start + second as u32 }
        };
        match kind {
            kind::APPEND => TraceEventKind::Append(span(self.appended)),
            kind::APPLY => TraceEventKind::Apply(span(self.applied)),
            kind::FSYNC => TraceEventKind::Fsync(apply(self.index, first), false),
            kind::ACK => {
                let to = TracedNode(apply(self.acknowledged_to.into(), second) as u16);
                TraceEventKind::Ack(to, apply(self.index, first))
            }
            kind::COMMIT => TraceEventKind::Commit(Commit {
                index: apply(self.committed, first),
                entry_term: apply(term, second),
                acks: Span { start: third as u32, end: (third + fourth) as u32 },
            }),
            kind::READ => TraceEventKind::Read(TracedReadMode::Other, apply(self.committed, first)),
            kind::LEASE => TraceEventKind::Read(TracedReadMode::Lease, apply(self.committed, first)),
            _ => rare(),
        }
    }
}

/// The events of a packed trace.
#[derive(Clone, Debug)]
pub struct Events<'t> {
    trace: &'t PackedTrace,
    /// The number of the next block.
    block: usize,
    /// The unread bytes of the current block.
    bytes: &'t [u8],
    state: State,
    position: usize,
}

impl Iterator for Events<'_> {
    type Item = (usize, TraceEvent);

    fn next(&mut self) -> Option<(usize, TraceEvent)> {
        if self.bytes.is_empty() {
            let block = self.trace.blocks.get(self.block)?;
            self.block += 1;
            self.bytes = &block.bytes;
            self.state.clone_from(&block.before);
        }
        let (&head, rest) = self.bytes.split_first()?;
        self.bytes = rest;
        let mut field = || take(&mut self.bytes);
        let kind = head & kind::MASK;
        let node = match head >> 4 {
            FAR_NODE => TracedNode(field() as u16),
            near => TracedNode(near.into()),
        };
        let cursor = self.state.cursor(node);
        let time = self.state.time.wrapping_add(field());
        let term = if head & OTHER_TERM == 0 { cursor.term } else { apply(cursor.term, field()) };
        let mut fields = [0; 4];
        fields.iter_mut().take(width(kind)).for_each(|slot| *slot = field());
        let what = cursor.expect(kind, term, fields, || self.trace.rare[self.state.rare]);
        let event = TraceEvent { time, node, term, what };
        self.state.pass(&event, kind);
        self.position += 1;
        Some((self.position - 1, event))
    }
}

/// The difference between two numbers, small if they are close to each other in any direction.
fn difference(new: u64, old: u64) -> u64 {
    let difference = new.wrapping_sub(old) as i64;
    ((difference << 1) ^ (difference >> 63)) as u64
}

/// The inverse of [`difference`]: the new number.
fn apply(old: u64, difference: u64) -> u64 {
    old.wrapping_add((difference >> 1) ^ (difference & 1).wrapping_neg())
}

/// Seven bits a byte; the highest says that more follow.
fn put(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

fn take(bytes: &mut &[u8]) -> u64 {
    let mut number = 0;
    let mut shift = 0;
    while let Some((&byte, rest)) = bytes.split_first() {
        *bytes = rest;
        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            break;
        }
        shift += 7;
    }
    number
}

#[cfg(test)]
mod tests {
    use super::super::{ConfigState, SnapshotState, TracedRole};
    use super::*;

    #[test]
    fn numbers_of_any_size_come_back() {
        for (old, new) in [(0, 0), (7, 6), (6, 7), (0, u64::MAX), (u64::MAX, 0), (1 << 63, 1), (5, 1 << 40)] {
            let mut bytes = Vec::new();
            put(&mut bytes, difference(new, old));
            let mut rest = bytes.as_slice();
            assert_eq!((apply(old, take(&mut rest)), rest.len()), (new, 0), "{old} {new}");
        }
        assert!(difference(9, 10) < 0x80);
    }

    /// Of every kind of event, with small steps and with wild ones, on more nodes than have room in the first byte.
    fn trace() -> Trace {
        let nodes: Vec<String> = (1..=20).map(|number| format!("n{number}")).collect();
        let entries: Vec<TracedEntry> = (0..40)
            .map(|at| TracedEntry { index: at % 30 + 1, term: at / 30 + 1, hash: at * 7919 })
            .collect();
        let lists = (0..20).map(TracedNode).collect();
        let mut trace = Trace { nodes, entries, lists, ..Trace::default() };
        let wild = [0, 1, 2, 3, u64::MAX, 40, 41, 1 << 35];
        for step in 0..3 * BLOCK as u64 {
            let number = wild[step as usize % 8].wrapping_add(step / 8);
            let span = Span { start: (step % 30) as u32, end: (step % 30 + step % 5) as u32 };
            let list = Span { start: (step % 7) as u32, end: (step % 7 + step % 4) as u32 };
            let node = TracedNode((step % 20) as u16);
            let config =
                TracedConfig { index: number, state: ConfigState::Commit, members: list, outgoing: list };
            let boot = Boot {
                count: number,
                voted_for: Some(node),
                last_index: 1,
                last_term: number,
                snapshot_index: 3,
                members: list,
                outgoing: Span::default(),
            };
            let what = match step % 16 {
                0 => TraceEventKind::Boot(boot),
                1 => TraceEventKind::Role(TracedRole::Leader, list),
                2 => TraceEventKind::Term,
                3 => TraceEventKind::Vote(node),
                4 | 5 => TraceEventKind::Append(span),
                6 => TraceEventKind::Truncate(number),
                7 => TraceEventKind::Fsync(number, step % 3 == 0),
                8 => TraceEventKind::Ack(node, number),
                9 => TraceEventKind::Commit(Commit { index: number, entry_term: step, acks: list }),
                10 => TraceEventKind::Apply(span),
                11 => TraceEventKind::Read(
                    if step % 3 == 0 { TracedReadMode::Lease } else { TracedReadMode::Other },
                    number,
                ),
                12 => TraceEventKind::State(number, step),
                13 => TraceEventKind::Config(config),
                14 => TraceEventKind::Snapshot(SnapshotState::Installed, number, step),
                _ => TraceEventKind::Other,
            };
            trace.events.push(TraceEvent { time: step * step, node, term: number, what });
        }
        trace
    }

    /// An event with what its spans stand for.
    fn in_full(
        event: TraceEvent,
        entries: impl Fn(Span) -> Vec<TracedEntry>,
        list: impl Fn(Span) -> Vec<TracedNode>,
    ) -> String {
        let none = Span::default();
        let (what, spans) = match event.what {
            TraceEventKind::Boot(boot) => (
                TraceEventKind::Boot(Boot { members: none, outgoing: none, ..boot }),
                vec![list(boot.members), list(boot.outgoing)],
            ),
            TraceEventKind::Role(role, votes) => (TraceEventKind::Role(role, none), vec![list(votes)]),
            TraceEventKind::Commit(commit) => {
                (TraceEventKind::Commit(Commit { acks: none, ..commit }), vec![list(commit.acks)])
            }
            TraceEventKind::Config(config) => (
                TraceEventKind::Config(TracedConfig { members: none, outgoing: none, ..config }),
                vec![list(config.members), list(config.outgoing)],
            ),
            TraceEventKind::Append(span) => return format!("{:?} appends {:?}", event.node, entries(span)),
            TraceEventKind::Apply(span) => return format!("{:?} applies {:?}", event.node, entries(span)),
            other => (other, Vec::new()),
        };
        format!("{:?} {spans:?}", TraceEvent { what, ..event })
    }

    #[test]
    fn what_was_packed_comes_back() {
        let trace = trace();
        let packed = PackedTrace::of(&trace);
        assert_eq!((packed.len(), &packed.nodes), (trace.events.len(), &trace.nodes));
        let original =
            |event| in_full(event, |span| trace.entries(span).to_vec(), |span| trace.list(span).to_vec());
        let unpacked =
            |event| in_full(event, |span| packed.entries(span).to_vec(), |span| packed.list(span).to_vec());
        for (position, event) in packed.events() {
            assert_eq!(unpacked(event), original(trace.events[position]), "{position}");
            assert_eq!(event.time, trace.events[position].time);
        }
        assert_eq!(packed.events().count(), trace.events.len());
        for position in [0, 1, BLOCK - 1, BLOCK, 2 * BLOCK + 77, 3 * BLOCK - 1] {
            assert_eq!(unpacked(packed.event(position)), original(trace.events[position]), "{position}");
        }
    }

    #[test]
    fn an_entry_is_held_once_whoever_appends_and_applies_it() {
        let mut trace = Trace { nodes: vec!["n1".to_owned(), "n2".to_owned()], ..Trace::default() };
        trace.entries = (1..=1000).map(|index| TracedEntry { index, term: 1, hash: index }).collect();
        let mut emit =
            |node, what| trace.events.push(TraceEvent { time: 0, node: TracedNode(node), term: 1, what });
        for start in 0..1000 {
            let one = Span { start, end: start + 1 };
            emit(0, TraceEventKind::Append(one));
            // The follower is behind, and gets ten at a time.
            if start % 10 == 9 {
                let ten = Span { start: start - 9, end: start + 1 };
                emit(1, TraceEventKind::Append(ten));
                emit(0, TraceEventKind::Apply(ten));
                emit(1, TraceEventKind::Apply(ten));
            }
        }
        let packed = PackedTrace::of(&trace);
        assert_eq!(packed.entries, trace.entries);
    }
}
