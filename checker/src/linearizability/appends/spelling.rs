//! The calls of a key to which is appended, in the words of a register.
//!
//! A state is named by what was put, or by what was appended last. An append that somebody saw is a CAS from the state before it,
//! one that nobody saw is a write of something that nobody looks for.
//!
//! Invariant: an order of the key is one of the register, as long as the register is given no more than is certain
//! ([`IncludedStates::Certain`]). What only a refused CAS, or one of unknown outcome, speaks of may never have been there.

use rustc_hash::FxHashMap;

use super::pieces::{Append, KeyContent, NIL, Pieces, StateOrigin};
use crate::history::{Op, Reply, Value};
use crate::linearizability::{Call, Contradiction, OPEN};

/// Why the calls of a key cannot be translated into calls on a register.
pub(super) enum Unclear {
    Contradiction(Contradiction),
    NotCovered,
}

/// An append that somebody saw.
#[derive(Clone, Copy)]
struct Seen<'h> {
    left: KeyContent<'h>,
    /// The name of the state before it.
    before: &'h Value,
    /// The position of the call that saw the append.
    by: usize,
}

/// The name of a state that was perhaps never there.
enum Name<'h> {
    Is(&'h Value),
    /// The state has this name if it ever existed.
    Perhaps(&'h Value),
    /// The state never existed.
    None,
}

/// The assumptions that the register gets about states that may never have existed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IncludedStates {
    /// No refused CAS found these states, whatever was before, and no CAS of unknown outcome did. An order of this
    /// register mostly is one of the key.
    Guesses,
    /// No assumption is made, so a violation of the register is a violation of the key.
    Certain,
}

pub(super) struct Spelling<'h> {
    pieces: Pieces<'h>,
    /// The appends that some call observed, by their position.
    seen: FxHashMap<usize, Seen<'h>>,
    /// By position of the call: the name of the state that it saw.
    names: Vec<Option<&'h Value>>,
}

impl<'h> Spelling<'h> {
    pub(super) fn new(calls: &[Call<'h>]) -> Result<Self, Unclear> {
        let pieces = Pieces::new(calls).ok_or(Unclear::NotCovered)?;
        let mut spelling = Spelling { pieces, seen: FxHashMap::default(), names: vec![None; calls.len()] };
        let swaps = spelling.swaps_of_unknown_outcome(calls);
        let mut open: Vec<usize> = (0..calls.len()).rev().filter(|&at| calls[at].ret != OPEN).collect();
        while let Some(at) = open.pop() {
            if spelling.names[at].is_some() {
                continue;
            }
            let Some(seen) = calls[at].observes() else { continue };
            let name = spelling.name(calls, seen, at)?;
            spelling.names[at] = Some(name);
            // A CAS whose value somebody saw did happen.
            open.extend(swaps.get(name));
        }
        Ok(spelling)
    }

    /// The CAS of unknown outcome that alone put a value, by the value.
    fn swaps_of_unknown_outcome(&self, calls: &[Call<'h>]) -> FxHashMap<&'h Value, usize> {
        let mut makers: FxHashMap<&Value, (usize, usize)> = FxHashMap::default();
        for (at, call) in calls.iter().enumerate().filter(|(_, c)| !matches!(c.op, Op::Append { .. })) {
            if let Some(value) = call.puts() {
                makers.entry(self.pieces.put(value)).or_insert((at, 0)).1 += 1;
            }
        }
        makers.remove(NIL);
        let swap = |at: usize| calls[at].ret == OPEN && matches!(calls[at].op, Op::Cas { .. });
        makers
            .into_iter()
            .filter(|&(_, (at, count))| count == 1 && swap(at))
            .map(|(value, (at, _))| (value, at))
            .collect()
    }

    /// The register value that stands for the state `seen`, which the call `by` observed. The predecessor of
    /// each append in that state is recorded too.
    fn name(&mut self, calls: &[Call<'h>], seen: &'h Value, by: usize) -> Result<&'h Value, Unclear> {
        let mut state = self.pieces.content(seen);
        let mut named = None;
        // The append whose state before it is looked at.
        let mut above: Option<usize> = None;
        loop {
            let (name, below) = match self.pieces.origin(state) {
                StateOrigin::Empty => (NIL, None),
                StateOrigin::Put(value) => (value, None),
                StateOrigin::Appended(append, before) => match self.seen.get(&append.at) {
                    Some(known) if known.left == state => (append.element, None),
                    Some(known) => return Err(disagree(calls, by, known.by, append)),
                    None => (append.element, Some((append.at, before))),
                },
                StateOrigin::Unclear => return Err(Unclear::NotCovered),
                StateOrigin::Nowhere => {
                    let unexplained = self.pieces.unexplained(state);
                    let why =
                        format!("{} shows {unexplained}, which nobody ever tried to put there", calls[by]);
                    return Err(Unclear::Contradiction(Contradiction::new(vec![by], why)));
                }
            };
            if let Some(seen) = above.and_then(|at| self.seen.get_mut(&at)) {
                seen.before = name;
            }
            named = named.or(Some(name));
            let Some((at, before)) = below else { return Ok(named.unwrap_or(NIL)) };
            self.seen.insert(at, Seen { left: state, before: NIL, by });
            (above, state) = (Some(at), before);
        }
    }

    /// The calls in the words of a register, in their places. Without guesses there is only one way to translate them.
    pub(super) fn translated(&mut self, calls: &[Call<'h>], included: IncludedStates) -> RegisterCalls {
        let mut translated = RegisterCalls { operations: Vec::with_capacity(calls.len()), guesses: false };
        for (at, call) in calls.iter().enumerate() {
            let operation = self.translate(at, call, included, &mut translated.guesses);
            translated.operations.push(operation);
        }
        translated
    }

    fn translate(
        &mut self,
        at: usize,
        call: &Call<'h>,
        included: IncludedStates,
        guesses: &mut bool,
    ) -> (Op, Option<Reply>) {
        let key = call.op.key().clone();
        let reply = call.reply.cloned();
        let put = || call.puts().map_or(NIL, |value| self.pieces.put(value)).clone();
        match (call.op, self.names[at], call.reply) {
            (Op::Append { value, .. }, ..) => match self.seen.get(&at) {
                Some(seen) => (Op::Cas { key, expected: seen.before.clone(), new: value.clone() }, reply),
                None => (Op::Write { key, value: value.clone() }, reply),
            },
            (Op::Read { .. }, name, _) => (call.op.clone(), name.cloned().map(Reply::Value)),
            (Op::Write { .. }, ..) => (Op::Write { key, value: put() }, reply),
            (Op::Cas { expected, new, .. }, name, Some(Reply::Mismatch(_))) => {
                let expected = match self.name_of(expected) {
                    // A store may distinguish an absent key from an empty text.
                    Name::Is(Value::Nil) if *expected != Value::Nil => nothing(expected),
                    Name::Is(name) => name.clone(),
                    Name::Perhaps(name) => {
                        *guesses = true;
                        if included == IncludedStates::Guesses { name.clone() } else { nothing(expected) }
                    }
                    Name::None => nothing(expected),
                };
                (Op::Cas { key, expected, new: new.clone() }, Some(Reply::Mismatch(name.cloned())))
            }
            (Op::Cas { .. }, Some(name), _) => (Op::Cas { key, expected: name.clone(), new: put() }, reply),
            (Op::Cas { expected, .. }, None, _) => {
                let new = put();
                match self.name_of(expected) {
                    Name::Is(name) => (Op::Cas { key, expected: name.clone(), new }, reply),
                    Name::Perhaps(_) if included == IncludedStates::Certain => {
                        (Op::Write { key, value: new }, reply)
                    }
                    name => {
                        *guesses |= matches!(name, Name::Perhaps(_));
                        (Op::Cas { key, expected: nothing(expected), new }, reply)
                    }
                }
            }
            (other, ..) => (other.clone(), reply),
        }
    }

    /// The name of a state that was perhaps never there.
    fn name_of(&mut self, value: &'h Value) -> Name<'h> {
        let state = self.pieces.content(value);
        match self.pieces.origin(state) {
            StateOrigin::Empty => Name::Is(NIL),
            StateOrigin::Put(value) => Name::Is(value),
            StateOrigin::Appended(append, _) => match self.seen.get(&append.at) {
                Some(seen) if seen.left == state => Name::Is(append.element),
                Some(_) => Name::None,
                None => Name::Perhaps(append.element),
            },
            StateOrigin::Nowhere => Name::None,
            // It has several, so any will do.
            StateOrigin::Unclear => Name::Perhaps(value),
        }
    }
}

/// A placeholder value that matches no state of the register.
fn nothing(value: &Value) -> Value {
    Value::List(vec![Value::List(vec![value.clone()])])
}

fn disagree(calls: &[Call<'_>], a: usize, b: usize, append: Append<'_>) -> Unclear {
    let first = &calls[a.min(b)];
    let second = &calls[a.max(b)];
    let element = append.element;
    let why = match a == b {
        true => format!("{first} shows {element} twice, and it was appended once"),
        false => format!("{first} and {second} disagree on the elements before {element}"),
    };
    Unclear::Contradiction(Contradiction::new(vec![a, b, append.at], why))
}

/// The calls of the key, translated into operations on a register.
pub(super) struct RegisterCalls {
    /// By position of the call.
    operations: Vec<(Op, Option<Reply>)>,
    /// Whether the register may have been given states that never existed, or may lack some that did.
    pub(super) guesses: bool,
}

impl RegisterCalls {
    /// The calls of the register, in their places.
    pub(super) fn calls<'s>(&'s self, calls: &[Call<'_>]) -> Vec<Call<'s>> {
        let operation = |(call, (op, reply)): (&Call<'_>, &'s (Op, Option<Reply>))| Call {
            op,
            reply: reply.as_ref(),
            call: call.call,
            ret: call.ret,
            origin: call.origin,
        };
        calls.iter().zip(&self.operations).map(operation).collect()
    }

    /// Rewords a contradiction of the translated calls in terms of the original calls.
    pub(super) fn of_the_key(&self, calls: &[Call<'_>], found: Contradiction) -> Contradiction {
        let register = self.calls(calls);
        let names: Vec<(String, String)> =
            found.calls.iter().map(|&at| (register[at].to_string(), calls[at].to_string())).collect();
        Contradiction { why: found.why.map_words(|words| reworded(words, &names)), ..found }
    }
}

/// A sentence in which calls have other names.
fn reworded(why: &str, names: &[(String, String)]) -> String {
    let mut included = String::new();
    let mut rest = why;
    while let Some(first) = rest.chars().next() {
        let begins = names.iter().filter(|(from, _)| rest.starts_with(from.as_str()));
        // One name may be the beginning of another.
        let (from, to) = match begins.max_by_key(|(from, _)| from.len()) {
            Some((from, to)) => (from.len(), to.as_str()),
            None => (first.len_utf8(), &rest[..first.len_utf8()]),
        };
        included.push_str(to);
        rest = &rest[from..];
    }
    included
}
