//! Splits the text of a key into its parts: what was put, and what was appended to it.
//!
//! Invariant: an origin is the only one that a state can have had, given all calls of the key.

use std::ops::Range;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::history::{Op, Value};
use crate::linearizability::Call;
use crate::model::pieces;

pub(super) const NIL: &Value = &Value::Nil;

/// The content of a key: a text, or the items of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum KeyContent<'h> {
    Text(&'h str),
    Items(&'h [Value]),
}

impl<'h> KeyContent<'h> {
    /// The length, in bytes or in elements.
    fn len(self) -> usize {
        match self {
            KeyContent::Text(text) => text.len(),
            KeyContent::Items(items) => items.len(),
        }
    }

    /// The content in this range; `None` if the range would split a character.
    fn part(self, range: Range<usize>) -> Option<KeyContent<'h>> {
        match self {
            KeyContent::Text(text) => text.get(range).map(KeyContent::Text),
            KeyContent::Items(items) => items.get(range).map(KeyContent::Items),
        }
    }

    /// The length of the common prefix of `self` and `other`.
    fn common(self, other: KeyContent<'_>) -> usize {
        fn count<T: PartialEq>(a: &[T], b: &[T]) -> usize {
            a.iter().zip(b).take_while(|(a, b)| a == b).count()
        }
        match (self, other) {
            (KeyContent::Text(a), KeyContent::Text(b)) => count(a.as_bytes(), b.as_bytes()),
            (KeyContent::Items(a), KeyContent::Items(b)) => count(a, b),
            _ => 0,
        }
    }
}

/// An append that was called.
#[derive(Clone, Copy)]
pub(super) struct Append<'h> {
    pub(super) at: usize,
    pub(super) element: &'h Value,
}

/// How a state was produced.
pub(super) enum StateOrigin<'h> {
    /// The key was empty at first, or something removed what was there.
    Empty,
    Put(&'h Value),
    /// An append, and the content before it.
    Appended(Append<'h>, KeyContent<'h>),
    /// No calls can have produced the state.
    Nowhere,
    /// The state can have been produced in several ways.
    Unclear,
}

/// How a prefix of a state can have been produced.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PrefixOrigin {
    No,
    Empty,
    Put,
    /// The beginning ends with an appended piece of this length.
    Appended(u32),
    Several,
}

/// The pieces that were put and appended, and the states that can be built from them.
pub(super) struct Pieces<'h> {
    /// Whether keys hold texts; otherwise they hold lists.
    texts: bool,
    appended: FxHashMap<KeyContent<'h>, Append<'h>>,
    /// The lengths of what was appended, the smallest first.
    ends: Vec<usize>,
    put: FxHashMap<KeyContent<'h>, &'h Value>,
    put_lengths: FxHashSet<usize>,
    /// The last state that was parsed, and for each length how that prefix can have been produced. States mostly go on from one
    /// another, and then only what is new is looked at.
    state: KeyContent<'h>,
    prefix_origins: Vec<PrefixOrigin>,
}

impl<'h> Pieces<'h> {
    /// Gathers what was appended and put; `None` if the pieces cannot be told apart.
    pub(super) fn new(calls: &[Call<'h>]) -> Option<Self> {
        let all = || calls.iter().flat_map(|call| call.puts().into_iter().chain(call.observes()));
        let texts = all().all(|value| matches!(value, Value::Text(_) | Value::Nil));
        // A text in a list of texts may stand for all of them.
        if !texts && calls.iter().any(|call| matches!(call.observes(), Some(Value::Text(_)))) {
            return None;
        }
        let mut known = Pieces {
            texts,
            appended: FxHashMap::default(),
            ends: Vec::new(),
            put: FxHashMap::default(),
            put_lengths: FxHashSet::default(),
            state: KeyContent::Text(""),
            prefix_origins: vec![PrefixOrigin::Empty],
        };
        for (at, call) in calls.iter().enumerate() {
            let Some(value) = call.puts() else { continue };
            let content = known.content(value);
            let is_empty = content.len() == 0;
            match call.op {
                Op::Append { value: element, .. } => {
                    let fits = !is_empty && !matches!(element, Value::List(_));
                    if !fits || known.appended.insert(content, Append { at, element }).is_some() {
                        return None;
                    }
                    known.ends.push(content.len());
                }
                // A store may distinguish an empty text from an absent key.
                _ if is_empty && texts && *value != Value::Nil => return None,
                _ if is_empty => {}
                _ => {
                    known.put.entry(content).or_insert(value);
                    known.put_lengths.insert(content.len());
                }
            }
        }
        known.ends.sort_unstable();
        known.ends.dedup();
        let apart = known.appended.keys().all(|content| !known.put.contains_key(content));
        apart.then_some(known)
    }

    pub(super) fn content(&self, value: &'h Value) -> KeyContent<'h> {
        match value {
            Value::Text(text) if self.texts => KeyContent::Text(text),
            Value::Nil if self.texts => KeyContent::Text(""),
            value => KeyContent::Items(pieces(value)),
        }
    }

    /// The first written value that has the same content as `value`, or nil if there is none.
    pub(super) fn put(&self, value: &'h Value) -> &'h Value {
        self.put.get(&self.content(value)).copied().unwrap_or(NIL)
    }

    /// How a state was produced, if it can have been.
    pub(super) fn origin(&mut self, state: KeyContent<'h>) -> StateOrigin<'h> {
        self.take_apart(state);
        let len = state.len();
        let origin = match self.prefix_origins[len] {
            PrefixOrigin::Empty => Some(StateOrigin::Empty),
            PrefixOrigin::Put => self.put.get(&state).map(|value| StateOrigin::Put(value)),
            PrefixOrigin::Appended(end) => {
                let before = len - end as usize;
                let append = state.part(before..len).and_then(|end| self.appended.get(&end));
                append
                    .zip(state.part(0..before))
                    .map(|(&append, before)| StateOrigin::Appended(append, before))
            }
            PrefixOrigin::No => None,
            PrefixOrigin::Several => Some(StateOrigin::Unclear),
        };
        origin.unwrap_or(StateOrigin::Nowhere)
    }

    /// For a state that no calls can produce: what follows the longest prefix that they can produce.
    pub(super) fn unexplained(&mut self, state: KeyContent<'h>) -> String {
        self.take_apart(state);
        let known =
            (0..state.len()).rev().find(|&len| self.prefix_origins[len] != PrefixOrigin::No).unwrap_or(0);
        match state.part(known..state.len()).unwrap_or(state) {
            KeyContent::Text(text) => format!("{text:?}"),
            KeyContent::Items(items) => items.first().unwrap_or(NIL).to_string(),
        }
    }

    /// Works out how the prefixes of a state can have been produced.
    fn take_apart(&mut self, state: KeyContent<'h>) {
        let common = self.state.common(state);
        if common == state.len() {
            return;
        }
        self.prefix_origins.truncate(common + 1);
        self.state = state;
        for len in common + 1..=state.len() {
            let is_put = self.put_lengths.contains(&len)
                && state.part(0..len).is_some_and(|beginning| self.put.contains_key(&beginning));
            let ends = self.ends.iter().take_while(|&&end| end <= len).filter(|&&end| {
                self.prefix_origins[len - end] != PrefixOrigin::No
                    && state.part(len - end..len).is_some_and(|end| self.appended.contains_key(&end))
            });
            let ends = ends.map(|&end| PrefixOrigin::Appended(end as u32));
            let mut all = is_put.then_some(PrefixOrigin::Put).into_iter().chain(ends);
            let prefix_origin = match (all.next(), all.next()) {
                (None, _) => PrefixOrigin::No,
                (Some(prefix_origin), None) => prefix_origin,
                (Some(_), Some(_)) => PrefixOrigin::Several,
            };
            self.prefix_origins.push(prefix_origin);
        }
    }
}
