//! The picture of single operations: a tab for each key, the violated ones first, then the largest.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use checker::history::{Key, Op, Operation, Outcome, ProcessId, Reply, Value};
use checker::linearizability::{self, Break, describe};
use checker::verdict::{Budget, Caller, ProcessNamer};

use super::escape::{clip, cost};
use super::items;
use super::page::{BarShape, Chart, Item, Tab};
use crate::explain::{ExplainContext, ProofEntry, time};

/// Bars on the tab of a violated key.
const BARS_VIOLATED: usize = 3_000;
/// Bars on every other tab.
const BARS: usize = 800;
/// Keys with a tab of their own.
const TABS: usize = 24;
/// Further keys that are named.
const NAMED: usize = 1_000;
/// Rows that are seen at a time.
const ROWS: usize = 20;
/// The most bytes of text for all bars together.
const TEXT: usize = 1_000_000;
/// Characters of a text on a bar and after it.
const SHORT: usize = 24;
const LONG: usize = 240;
/// The longest time for finding orders, over all keys.
const ORDERS: Duration = Duration::from_secs(2);
/// The memory limit for finding the order of a key, and the approximate bytes needed for each operation.
const ORDERS_MEMORY: usize = 256 << 20;
const ORDERED: usize = 400;

/// The letter of the operation whose answer no order explains any more.
const BREAK: &str = "!";

/// One key and its operations.
struct KeyOperations<'m> {
    key: &'m Key,
    total: u64,
    /// The entries of counterexamples on it, by position of the operation.
    core: Vec<(usize, ProofEntry)>,
    /// Positions of its operations; only of keys that are drawn.
    own: Vec<u32>,
}

/// The chart of a history, and for each list of entries the tab that shows them.
/// Without `ordered`, no order is looked for, so no answer is marked as wrong only because it fits no order.
pub fn draw(
    context: &ExplainContext<'_>,
    cores: &[&[ProofEntry]],
    ordered: bool,
) -> (Chart, Vec<Option<usize>>) {
    let mut keys = keys(context, cores);
    let rest = keys.split_off(keys.len().min(TABS));
    own_operations(&mut keys, context);
    let begun = Instant::now();
    let expired = || begun.elapsed() > ORDERS;
    let budget = Budget { expired: &expired, memory_bytes: ORDERS_MEMORY.min(context.room) };
    let mut left = TEXT;
    let tabs: Vec<Tab> =
        keys.iter().map(|key| tab(key, context, ordered.then_some(&budget), &mut left)).collect();
    let shown = |core: &&[ProofEntry]| {
        let first = core.iter().find_map(|entry| entry.operation)?;
        keys.iter().position(|key| key.core.iter().any(|(at, _)| *at == first))
    };
    let shown = cores.iter().map(shown).collect();
    let named = rest.iter().take(NAMED).map(|key| (clip(&key.key.to_string(), SHORT), key.total)).collect();
    let chart = Chart {
        tabs,
        others: named,
        more: rest.len().saturating_sub(NAMED) as u64,
        unit: context.unit,
        ..Chart::new(context.clock)
    };
    (chart, shown)
}

/// The keys, the violated ones first, then the largest.
fn keys<'m>(context: &ExplainContext<'m>, cores: &[&[ProofEntry]]) -> Vec<KeyOperations<'m>> {
    let mut at: HashMap<&Key, usize> = HashMap::new();
    let mut keys: Vec<KeyOperations<'m>> = Vec::new();
    for operation in context.recording.operations().filter(|o| !context.origin.is_added(o)) {
        let key = operation.op.key();
        let slot = *at.entry(key).or_insert_with(|| {
            keys.push(KeyOperations { key, total: 0, core: Vec::new(), own: Vec::new() });
            keys.len() - 1
        });
        keys[slot].total += 1;
    }
    for entry in cores.iter().copied().flatten() {
        let Some(operation) = entry.operation else { continue };
        if let Some(&slot) = at.get(context.recording.operation(operation).op.key())
            && keys[slot].core.iter().all(|(known, _)| *known != operation)
        {
            keys[slot].core.push((operation, entry.clone()));
        }
    }
    keys.sort_by(|a, b| {
        let rank = |key: &KeyOperations<'_>| (key.core.is_empty(), std::cmp::Reverse(key.total));
        rank(a).cmp(&rank(b)).then_with(|| a.key.cmp(b.key))
    });
    keys
}

fn own_operations(keys: &mut [KeyOperations<'_>], context: &ExplainContext<'_>) {
    let at: HashMap<&Key, usize> = keys.iter().enumerate().map(|(at, key)| (key.key, at)).collect();
    for (position, operation) in context.recording.operations().enumerate() {
        if let Some(&slot) = at.get(operation.op.key())
            && !context.origin.is_added(&operation)
        {
            keys[slot].own.push(position as u32);
        }
    }
}

fn tab(
    key: &KeyOperations<'_>,
    context: &ExplainContext<'_>,
    budget: Option<&Budget<'_>>,
    left: &mut usize,
) -> Tab {
    let position = |own: usize| key.own[own] as usize;
    let at = |own: usize| context.recording.operation(position(own));
    let span = |own: usize| (at(own).invoked.time, at(own).completed.map(|point| point.time));
    let core: Vec<usize> =
        key.core.iter().filter_map(|(position, _)| key.own.binary_search(&(*position as u32)).ok()).collect();
    let limit = if core.is_empty() { BARS } else { BARS_VIOLATED };
    let mut picked = items::pick(key.own.len(), span, &core, limit);
    let order = budget.and_then(|budget| order(key, context, budget));
    let places = order.as_ref().map(|order| places(&order.operations, context)).unwrap_or_default();
    let broken = order.as_ref().and_then(|order| order.breaks_at).map(|breaks| breaks.operation);
    let entry = |position: usize| key.core.iter().find(|(at, _)| *at == position).map(|(_, entry)| entry);
    let letter = |position: usize| {
        let found = entry(position).map(|entry| entry.letter.clone());
        found.or((broken == Some(position)).then(|| BREAK.to_owned())).unwrap_or_default()
    };
    let mut items: Vec<Item> = picked
        .iter()
        .map(|&own| {
            let order = places.get(&position(own)).copied();
            let is_wrong = entry(position(own)).is_some_and(|entry| entry.is_wrong);
            Item { letter: letter(position(own)), is_wrong, order, ..item(&at(own), context) }
        })
        .collect();
    // Long values cost what others could have had; those of the counterexample are drawn in any case.
    let mut spent = 0;
    let mut fits = Vec::new();
    for item in &items {
        let texts = [&item.label, &item.words, &item.who, &item.place];
        let bytes = 80 + texts.into_iter().map(|text| cost(text)).sum::<usize>();
        let is_drawn = !item.letter.is_empty() || spent + bytes <= *left / 2;
        if is_drawn {
            spent += bytes;
        }
        fits.push(is_drawn);
    }
    *left = left.saturating_sub(spent);
    let mut keep = fits.iter();
    items.retain(|_| keep.next() == Some(&true));
    let mut keep = fits.iter();
    picked.retain(|_| keep.next() == Some(&true));
    let lanes = into_lanes(&mut items, |item| at(picked[item]).process.0, context.namer);
    let span = whole((0..key.own.len()).map(at));
    Tab {
        label: clip(&key.key.to_string(), LONG),
        unit: "operations",
        note: budget.map(|_| note(key, order.as_ref(), context, letter)).unwrap_or_default(),
        reason: String::new(),
        violated: !core.is_empty() || order.is_some_and(|order| order.breaks_at.is_some()),
        drawn: whole(picked.iter().map(|&own| at(own))),
        lanes,
        items,
        total: key.total,
        density: items::density((0..key.own.len()).map(|own| at(own).invoked.time), span),
        span,
    }
}

/// An order of a key, if there is room to look for one.
fn order(
    key: &KeyOperations<'_>,
    context: &ExplainContext<'_>,
    budget: &Budget<'_>,
) -> Option<linearizability::KeyOrder> {
    if !has_room(key, context) {
        return None;
    }
    let position = |own: usize| key.own[own] as usize;
    let operations: Vec<Operation<'_>> =
        (0..key.own.len()).map(|own| context.recording.operation(position(own))).collect();
    let specification = (context.specification, context.failed_cas);
    let found = linearizability::order(&operations, key.key, specification, budget)?;
    let breaks_at = found.breaks_at.map(|breaks| Break { operation: position(breaks.operation), ..breaks });
    Some(linearizability::KeyOrder {
        operations: found.operations.into_iter().map(position).collect(),
        breaks_at,
    })
}

fn has_room(key: &KeyOperations<'_>, context: &ExplainContext<'_>) -> bool {
    key.own.len() * ORDERED <= ORDERS_MEMORY.min(context.room)
}

/// The time span from the first invocation to the last recorded invocation or completion.
fn whole<'h>(operations: impl Iterator<Item = Operation<'h>>) -> (u64, u64) {
    let mut from = u64::MAX;
    let mut to = 0;
    for operation in operations {
        from = from.min(operation.invoked.time);
        to = to.max(operation.completed.map_or(operation.invoked.time, |point| point.time));
    }
    (from.min(to), to)
}

/// The place of each operation in an order, and the earliest moment at which its effect keeps that order.
fn places(order: &[usize], context: &ExplainContext<'_>) -> HashMap<usize, (usize, u64)> {
    let mut moment = 0;
    let place = |(number, &at): (usize, &usize)| {
        moment = moment.max(context.recording.operation(at).invoked.time);
        (at, (number + 1, moment))
    };
    order.iter().enumerate().map(place).collect()
}

fn note(
    key: &KeyOperations<'_>,
    order: Option<&linearizability::KeyOrder>,
    context: &ExplainContext<'_>,
    letter: impl Fn(usize) -> String,
) -> String {
    let Some(order) = order else {
        if !has_room(key, context) {
            return format!(
                "Numbers are missing: an order of {} operations needs more memory than the picture may use.",
                key.own.len()
            );
        }
        return "Numbers are missing: no order of this key was found within the time limit of the picture."
            .to_owned();
    };
    let Some(breaks) = order.breaks_at else {
        return "The numbers are one order that explains every answer; a dot is the moment of the effect."
            .to_owned();
    };
    let operation = context.recording.operation(breaks.operation);
    format!(
        "No order explains all answers, so the numbers stop after {} operations. It breaks at {} ({}, {}).",
        order.operations.len(),
        clip(&describe(operation.op, operation.reply()), LONG),
        letter(breaks.operation),
        time(
            operation.completed.map_or(operation.invoked.time, |point| point.time),
            context.clock,
            context.unit
        ),
    )
}

/// One operation as a bar, without its place in an order.
fn item(operation: &Operation<'_>, context: &ExplainContext<'_>) -> Item {
    let with_reason = |outcome: &str, why: &str| {
        if why.is_empty() { outcome.to_owned() } else { format!("{outcome}: {why}") }
    };
    let (shape, why) = match operation.outcome {
        Some(Outcome::Ok(_)) => (BarShape::Ok, None),
        Some(Outcome::Failed(why)) => (BarShape::Failed, Some(with_reason("failed, no effect", why))),
        Some(Outcome::Unknown(why)) => (BarShape::Unknown, Some(with_reason("outcome unknown", why))),
        None => (BarShape::Unknown, Some("outcome unknown: it never ended".to_owned())),
    };
    let mut words = describe(operation.op, operation.reply());
    if let Some(why) = why {
        words.push_str(&format!(" ({why})"));
    }
    let who = Caller::new(operation.process).via(operation.node).text(context.namer);
    let lines = context.origin.lines(operation);
    Item {
        start: operation.invoked.time,
        end: operation.completed.map(|point| point.time),
        shape,
        label: clip(&label(operation.op, operation.reply()), SHORT),
        words: clip(&words, LONG),
        who: clip(&who, LONG),
        place: lines.map_or_else(String::new, |(begun, ended)| match ended {
            Some(ended) => format!("lines {begun}, {ended}"),
            None => format!("line {begun}"),
        }),
        ..Item::default()
    }
}

/// A few characters for a bar.
fn label(op: &Op, reply: Option<&Reply>) -> String {
    match (op, reply) {
        (Op::Read { .. } | Op::Members { .. }, Some(Reply::Value(Value::List(items)))) => {
            match items.last() {
                Some(last) => format!("r […{last}]"),
                None => "r []".to_owned(),
            }
        }
        (Op::Read { .. } | Op::Members { .. }, Some(Reply::Value(seen))) => format!("r {seen}"),
        (Op::Read { .. } | Op::Members { .. }, _) => "r ?".to_owned(),
        (Op::Write { value, .. }, _) => format!("w {value}"),
        (Op::Append { value, .. } | Op::Add { value, .. }, _) => format!("+ {value}"),
        (Op::Delete { .. }, _) => "delete".to_owned(),
        (Op::Cas { expected, new, .. }, Some(Reply::Mismatch(_))) => format!("cas {expected}→{new} ✗"),
        (Op::Cas { expected, new, .. }, _) => format!("cas {expected}→{new}"),
        (Op::Other { function, .. }, Some(Reply::Value(value))) => format!("{function} → {value}"),
        (Op::Other { function, argument, .. }, _) => format!("{function} {argument}"),
    }
}

/// Puts the bars into rows. Processes that follow each other share a row. One of the counterexample has its own, with its name.
pub(super) fn into_lanes(
    items: &mut [Item],
    process: impl Fn(usize) -> u64,
    namer: ProcessNamer<'_>,
) -> Vec<String> {
    let mut processes: Vec<u64> = (0..items.len()).map(&process).collect();
    let of: Vec<u64> = processes.clone();
    processes.sort_unstable();
    processes.dedup();
    let mut lives = vec![(u64::MAX, 0); processes.len()];
    let index = |process: u64| processes.binary_search(&process).unwrap_or(0);
    for (item, &process) in items.iter().zip(&of) {
        let life = &mut lives[index(process)];
        life.0 = life.0.min(item.start);
        life.1 = life.1.max(item.end.unwrap_or(u64::MAX));
        if !item.letter.is_empty() {
            *life = (0, u64::MAX);
        }
    }
    let (mut row, count) = items::rows(&lives);
    // The rows in the order of their first processes: those are the clients in theirs. Where there are more than one sees at
    // a time, those of the counterexample come first.
    let mut rank = vec![(true, usize::MAX); count];
    for (at, &row) in row.iter().enumerate() {
        rank[row].1 = rank[row].1.min(at);
    }
    if count > ROWS {
        for (item, &process) in items.iter().zip(&of) {
            if !item.letter.is_empty() {
                rank[row[index(process)]].0 = false;
            }
        }
    }
    let mut sorted: Vec<usize> = (0..count).collect();
    sorted.sort_by_key(|&row| rank[row]);
    let mut new = vec![0; count];
    for (place, &old) in sorted.iter().enumerate() {
        new[old] = place;
    }
    for index in &mut row {
        *index = new[*index];
    }
    for (item, &process) in items.iter_mut().zip(&of) {
        item.lane = row[index(process)];
    }
    let mut names = vec![Vec::new(); count];
    for (at, process) in processes.iter().enumerate() {
        names[row[at]].push(*process);
    }
    names
        .into_iter()
        .map(|processes| match processes.as_slice() {
            [first, others @ ..] if !others.is_empty() => {
                format!("{} +{}", namer(ProcessId(*first)), others.len())
            }
            [only, ..] => namer(ProcessId(*only)),
            [] => String::new(),
        })
        .collect()
}
