//! The writes that a call has seen: a value, the elements of a list, or the pieces of a text.
//!
//! Invariant: whatever a call can have seen is among it. A text shows every piece that is somewhere in it; that may be too much
//! where pieces are parts of each other, and is never too little.

use rustc_hash::FxHashMap;

use crate::history::{Op, Value};
use crate::linearizability::Call;
use crate::model::pieces;

const NIL: &Value = &Value::Nil;

/// The parts that a call stores when it puts this value: the value itself and its pieces. An empty value also counts as nil.
pub(super) fn parts(value: &Value) -> impl Iterator<Item = &Value> + Clone {
    let nothing = pieces(value).is_empty().then_some(NIL);
    std::iter::once(value).chain(pieces(value)).chain(nothing)
}

/// The pieces that texts are made of, if any text is appended.
pub(super) struct TextPieces<'h> {
    pieces: FxHashMap<&'h str, &'h Value>,
    lengths: Vec<usize>,
}

impl<'h> TextPieces<'h> {
    pub(super) fn new<'c>(calls: impl Iterator<Item = &'c Call<'h>> + Clone) -> Self
    where
        'h: 'c,
    {
        let mut text_pieces = TextPieces { pieces: FxHashMap::default(), lengths: Vec::new() };
        let appends = |call: &Call<'_>| matches!(call.op, Op::Append { value: Value::Text(_), .. });
        if calls.clone().any(appends) {
            for value in calls.filter_map(Call::puts) {
                if let Value::Text(piece) = value {
                    text_pieces.pieces.insert(piece, value);
                    text_pieces.lengths.push(piece.len());
                }
            }
            text_pieces.lengths.sort_unstable();
            text_pieces.lengths.dedup();
        }
        text_pieces
    }

    /// Hands out what a call saw, or would see if it happened.
    pub(super) fn seen_by(&self, call: &Call<'h>, see: &mut dyn FnMut(&'h Value)) {
        let Some(seen) = call.observes() else { return };
        parts(seen).for_each(&mut *see);
        let Value::Text(text) = seen else { return };
        if text.is_empty() {
            see(NIL);
        }
        for from in 0..text.len() {
            let ends = self.lengths.iter().filter_map(|len| text.get(from..from + len));
            ends.filter_map(|piece| self.pieces.get(piece)).for_each(|piece| see(piece));
        }
    }
}
