//! Grow-only sets that are read whole: exact, in time linear in what the reads returned.
//!
//! The reads must be ordered by inclusion; an element that first shows in some read was added just before it. As with
//! lists, everything then forms one sequence of layers: the smallest reads, the adds of what the next ones show beside
//! that, those reads, ..., and at last the acknowledged adds that no read saw. An unknown add counts only if it was
//! seen.
//!
//! Several adds of one element count as one, from the first of their calls to the first of their returns: some add made it a
//! member within that time, and the others can stand after that one, where they change nothing.

use rustc_hash::{FxHashMap, FxHashSet};

use super::calls::sort_by_call;
use super::lists::Layers;
use super::{Call, Contradiction, KeyResult, OPEN};
use crate::history::{Op, Reply, Value};
use crate::sort;
use crate::verdict::Summary;

/// The first add of an element, and the ranks of the first and the last read (by size) that show it.
struct Added {
    at: usize,
    rank: Option<usize>,
    last: Option<usize>,
}

/// Judges the calls of one key, which stand in the order of their invocations.
pub(super) fn judge(calls: &[Call<'_>]) -> KeyResult {
    // The calls, where the first add of an element returns with the one of them that returned first.
    let mut spans = calls.to_vec();
    let mut adds: FxHashMap<&Value, Added> = FxHashMap::default();
    let mut reads: Vec<(usize, &[Value])> = Vec::new();
    for (at, call) in calls.iter().enumerate() {
        match (call.op, call.reply) {
            (Op::Add { value, .. }, None | Some(Reply::Done)) => {
                let first = adds.entry(value).or_insert(Added { at, rank: None, last: None }).at;
                spans[first].ret = spans[first].ret.min(call.ret);
            }
            (Op::Members { .. }, Some(Reply::Value(Value::List(items)))) => reads.push((at, items)),
            (Op::Members { .. }, Some(Reply::Value(Value::Nil))) => reads.push((at, &[])),
            _ => return KeyResult::NotCovered,
        }
    }
    sort::by_number(&mut reads, |&(at, items)| (items.len() as u32, calls[at].call));
    let mut order = Vec::with_capacity(calls.len());
    let mut layers = Layers { calls: &spans, latest: (0, 0), order: &mut order };
    let done = grow(calls, &mut adds, &reads, &mut layers).and_then(|()| {
        let rest = adds.values().filter(|added| added.rank.is_none() && spans[added.at].ret != OPEN);
        push(calls, &mut layers, rest.map(|added| added.at).collect())
    });
    match done {
        Ok(()) => KeyResult::Holds(with_repeated(calls, order)),
        Err(found) => KeyResult::Violated(found),
    }
}

/// Adds to an order the adds of what is a member by then: each just before the first call that began after its return.
fn with_repeated(calls: &[Call<'_>], order: Vec<usize>) -> Vec<usize> {
    let mut left: Vec<bool> = calls.iter().map(|call| call.ret != OPEN).collect();
    order.iter().for_each(|&at| left[at] = false);
    let mut repeated: Vec<usize> = (0..calls.len()).filter(|&at| left[at]).collect();
    sort::by_number(&mut repeated, |&at| calls[at].ret);
    let mut repeated = repeated.into_iter().peekable();
    let mut whole = Vec::with_capacity(calls.len());
    for at in order {
        while let Some(add) = repeated.next_if(|&add| calls[add].ret < calls[at].call) {
            whole.push(add);
        }
        whole.push(at);
    }
    whole.extend(repeated);
    whole
}

fn grow<'h>(
    calls: &[Call<'h>],
    adds: &mut FxHashMap<&'h Value, Added>,
    reads: &[(usize, &'h [Value])],
    layers: &mut Layers<'_, 'h>,
) -> Result<(), Contradiction> {
    let mut size = 0;
    for (rank, &(at, items)) in reads.iter().enumerate() {
        let mut fresh = Vec::new();
        let mut known = 0;
        for item in items {
            let Some(added) = adds.get_mut(item) else {
                let why = format!("{} contains {item}, but no operation added {item}", calls[at]);
                return Err(Contradiction::new(vec![at], why));
            };
            if added.last.replace(rank) == Some(rank) {
                let why = format!("{} contains {item} twice", calls[at]);
                return Err(Contradiction::new(vec![added.at, at], why));
            }
            match added.rank {
                None => {
                    added.rank = Some(rank);
                    fresh.push(added.at);
                }
                Some(_) => known += 1,
            }
        }
        if known < size {
            return Err(torn(calls, reads, rank));
        }
        size = items.len();
        push(calls, layers, fresh)?;
        push(calls, layers, vec![at])?;
    }
    Ok(())
}

/// The contradiction when the read of this rank lacks an element of the next smaller read.
fn torn(calls: &[Call<'_>], reads: &[(usize, &[Value])], rank: usize) -> Contradiction {
    let (a, smaller) = reads[rank - 1];
    let (b, larger) = reads[rank];
    // A member listed twice makes a list look larger than its set; counting those is the later read's own affair.
    let lacks = missing(larger, smaller);
    let has = missing(smaller, larger);
    let mut picked = vec![a, b];
    let puts = |item: Option<&Value>| item.and_then(|item| calls.iter().position(|c| c.puts() == Some(item)));
    picked.extend(puts(lacks).into_iter().chain(puts(has)));
    let lacks = lacks.map(Value::to_string);
    let has = has.map(Value::to_string);
    let why = Summary::from(format!(
        "{} contains {} without {}, and {} contains {} without {}",
        calls[a],
        lacks.clone().unwrap_or_default(),
        has.clone().unwrap_or_default(),
        calls[b],
        has.unwrap_or_default(),
        lacks.unwrap_or_default(),
    ))
    .then("So neither can come first");
    Contradiction::new(picked, why)
}

fn push(calls: &[Call<'_>], layers: &mut Layers<'_, '_>, mut layer: Vec<usize>) -> Result<(), Contradiction> {
    sort_by_call(&mut layer, calls);
    layers.push(layer).map_err(|(early, late)| inverted(calls, returned_first(calls, early), late))
}

/// For an add, the add of the same element that returned first. For any other call, `at` itself.
fn returned_first(calls: &[Call<'_>], at: usize) -> usize {
    let Some(element) = calls[at].puts() else { return at };
    let same = (0..calls.len()).filter(|&other| calls[other].puts() == Some(element));
    same.min_by_key(|&other| calls[other].ret).unwrap_or(at)
}

/// `early` belongs to a later layer than `late`, yet returned before `late` began.
fn inverted(calls: &[Call<'_>], early: usize, late: usize) -> Contradiction {
    let e = &calls[early];
    let l = &calls[late];
    let mut picked = vec![early, late];
    let why = match (e.puts(), l.puts()) {
        (Some(lost), None) => format!("{l} does not contain {lost}, but {e} had ended before it began"),
        (None, Some(early)) => format!("{e} already contains {early}, but it ended before {l} began"),
        (None, None) => {
            let lacking = missing(contents(l), contents(e));
            picked.extend(lacking.and_then(|item| calls.iter().position(|c| c.puts() == Some(item))));
            let lacking = lacking.map(Value::to_string).unwrap_or_default();
            format!("{l} does not contain {lacking}, but {e} had contained it and ended before {l} began")
        }
        (Some(second), Some(first)) => {
            let shows = |c: &Call<'_>| contents(c).contains(first) && !contents(c).contains(second);
            let shown = calls.iter().position(shows);
            picked.extend(shown);
            let by = shown.map_or_else(String::new, |at| calls[at].to_string());
            format!("{e} ended before {l} began, but {by} contains {first} without {second}")
        }
    };
    Contradiction::new(picked, why)
}

/// The first element of `of` that `from` lacks.
fn missing<'h>(from: &[Value], of: &'h [Value]) -> Option<&'h Value> {
    let present: FxHashSet<&Value> = from.iter().collect();
    of.iter().find(|item| !present.contains(item))
}

fn contents<'h>(call: &Call<'h>) -> &'h [Value] {
    match call.observes() {
        Some(Value::List(items)) => items,
        _ => &[],
    }
}
