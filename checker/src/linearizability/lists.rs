//! Lists whose elements are appended once each, and read whole: exact, in time linear in what the reads returned.
//!
//! Every read shows the whole past of the list, so the reads must be prefixes of the longest one, and that one gives
//! the order of the appends. All operations then form one sequence of layers: the reads of length 0, the first append,
//! the reads of length 1, ..., and at last the acknowledged appends that no read saw. An unknown append counts only if
//! it was seen. Not covered: an element that was appended twice, writes and deletes beside the appends.

use rustc_hash::FxHashMap;

use super::calls::sort_by_call;
use super::{Call, Contradiction, KeyResult, OPEN};
use crate::history::{Op, Reply, Value};
use crate::sort;

/// Judges the calls of one key.
pub(super) fn judge(calls: &[Call<'_>]) -> KeyResult {
    let mut appends: FxHashMap<&Value, usize> = FxHashMap::default();
    let mut reads: Vec<(usize, &[Value])> = Vec::new();
    for (at, call) in calls.iter().enumerate() {
        match (call.op, call.reply) {
            (Op::Append { value, .. }, None | Some(Reply::Done)) => {
                if appends.insert(value, at).is_some() {
                    return KeyResult::NotCovered;
                }
            }
            (Op::Read { .. }, Some(Reply::Value(Value::List(items)))) => reads.push((at, items)),
            (Op::Read { .. }, Some(Reply::Value(Value::Nil))) => reads.push((at, &[])),
            _ => return KeyResult::NotCovered,
        }
    }
    sort::by_number(&mut reads, |&(at, items)| (items.len() as u32, calls[at].call));
    match contradiction(calls, &appends, &reads) {
        Some(found) => KeyResult::Violated(found),
        None => layered(calls, &appends, &reads),
    }
}

/// Reads that no list can show: of elements from nowhere, of one element twice, or of two different orders.
fn contradiction(
    calls: &[Call<'_>],
    appends: &FxHashMap<&Value, usize>,
    reads: &[(usize, &[Value])],
) -> Option<Contradiction> {
    for pair in reads.windows(2) {
        let (a, shorter) = pair[0];
        let (b, longer) = pair[1];
        if let Some(place) = shorter.iter().zip(longer).position(|(x, y)| x != y) {
            let why = format!(
                "{} and {} saw different orders: element {} is {} in one and {} in the other",
                calls[a],
                calls[b],
                place + 1,
                shorter[place],
                longer[place]
            );
            return Some(Contradiction::new(vec![a, b], why));
        }
    }
    let &(at, longest) = reads.last()?;
    let mut places: FxHashMap<&Value, usize> = FxHashMap::default();
    for (place, item) in longest.iter().enumerate() {
        let Some(&append) = appends.get(item) else {
            let why = format!("{} shows {item}, but no operation appended {item}", calls[at]);
            return Some(Contradiction::new(vec![at], why));
        };
        if let Some(before) = places.insert(item, place) {
            let why = format!(
                "{} shows {item} twice, as elements {} and {}, but it was appended only once",
                calls[at],
                before + 1,
                place + 1
            );
            return Some(Contradiction::new(vec![append, at], why));
        }
    }
    None
}

fn layered(calls: &[Call<'_>], appends: &FxHashMap<&Value, usize>, reads: &[(usize, &[Value])]) -> KeyResult {
    let longest: &[Value] = reads.last().map_or(&[], |read| read.1);
    let mut order: Vec<usize> = Vec::with_capacity(calls.len());
    let mut layers = Layers { calls, latest: (0, 0), order: &mut order };
    let mut next = reads.iter().peekable();
    for length in 0..=longest.len() {
        let mut layer = Vec::new();
        while let Some(read) = next.next_if(|read| read.1.len() == length) {
            layer.push(read.0);
        }
        if let Err((early, late)) = layers.push(layer) {
            return KeyResult::Violated(inverted(calls, appends, longest, early, late));
        }
        let Some(item) = longest.get(length) else { break };
        if let Err((early, late)) = layers.push(vec![appends[item]]) {
            return KeyResult::Violated(inverted(calls, appends, longest, early, late));
        }
    }
    let seen: rustc_hash::FxHashSet<&Value> = longest.iter().collect();
    let mut unseen: Vec<usize> = appends
        .iter()
        .filter(|(item, at)| !seen.contains(*item) && calls[**at].ret != OPEN)
        .map(|(_, &at)| at)
        .collect();
    sort_by_call(&mut unseen, calls);
    match layers.push(unseen) {
        Ok(()) => KeyResult::Holds(order),
        Err((early, late)) => KeyResult::Violated(inverted(calls, appends, longest, early, late)),
    }
}

/// `early` belongs to a later layer than `late`, yet returned before `late` began.
fn inverted(
    calls: &[Call<'_>],
    appends: &FxHashMap<&Value, usize>,
    longest: &[Value],
    early: usize,
    late: usize,
) -> Contradiction {
    let e = &calls[early];
    let l = &calls[late];
    let mut picked = vec![early, late];
    // The last element that a call's place in the order rests on, and the read that shows it.
    let witness = |item: &Value| {
        calls.iter().position(|c| matches!(c.observes(), Some(Value::List(items)) if items.contains(item)))
    };
    let why = match (e.puts(), l.puts()) {
        (Some(lost), None) => format!("{l} does not contain {lost}, but {e} had ended before it began"),
        (None, Some(early)) => format!("{e} already contains {early}, but it ended before {l} began"),
        (None, None) => {
            let newer = e.observes().and_then(list).unwrap_or(&[]);
            let older = l.observes().and_then(list).unwrap_or(&[]);
            let item = newer.get(older.len());
            picked.extend(item.and_then(|item| appends.get(item)));
            let shown = item.map(Value::to_string).unwrap_or_default();
            format!("{l} does not contain {shown}, but {e} had shown it and ended before {l} began")
        }
        (Some(second), Some(first)) => {
            let shown = witness(first);
            picked.extend(shown);
            let by = shown.map_or_else(String::new, |at| format!("{} shows ", calls[at]));
            match longest.contains(second) {
                true => format!("{e} ended before {l} began, but {by}{first} before {second}"),
                false => format!("{e} ended before {l} began, but {by}{first} without {second}"),
            }
        }
    };
    Contradiction::new(picked, why)
}

fn list(value: &Value) -> Option<&[Value]> {
    match value {
        Value::List(items) => Some(items),
        _ => None,
    }
}

/// An order that grows layer by layer; the calls within a layer may stand in any order.
pub(super) struct Layers<'a, 'h> {
    pub(super) calls: &'a [Call<'h>],
    /// The largest call instant so far, and whose it is.
    pub(super) latest: (u32, usize),
    pub(super) order: &'a mut Vec<usize>,
}

impl Layers<'_, '_> {
    /// Adds a layer, sorted by call; or says which of its calls returned before which earlier one began.
    pub(super) fn push(&mut self, layer: Vec<usize>) -> Result<(), (usize, usize)> {
        for &at in &layer {
            if self.calls[at].ret < self.latest.0 {
                return Err((at, self.latest.1));
            }
        }
        for &at in &layer {
            if self.calls[at].call > self.latest.0 {
                self.latest = (self.calls[at].call, at);
            }
        }
        self.order.extend(layer);
        Ok(())
    }
}
