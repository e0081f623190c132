//! The picture of transactions: one tab, a row for each process.

use checker::history::formats::Clock;
use checker::transactions::{Fate, Objects, Transactions};
use checker::verdict::ProcessNamer;

use super::escape::{clip, cost};
use super::items;
use super::keys::into_lanes;
use super::page::{BarShape, Chart, Item, Tab};
use crate::explain::ProofEntry;

/// Bars that are drawn.
const BARS: usize = 2_500;
/// The most bytes of text for all bars together.
const TEXT: usize = 1_000_000;
/// Characters of a text on a bar and after it.
const SHORT: usize = 32;
const LONG: usize = 320;

/// The picture of the transactions around these entries, and the tab that shows them.
pub fn picture(
    transactions: &Transactions,
    objects: Objects,
    core: &[ProofEntry],
    clock: Clock,
    namer: ProcessNamer<'_>,
) -> (Chart, Option<usize>) {
    let list = &transactions.list;
    let position =
        |entry: &ProofEntry| list.iter().position(|transaction| Some(transaction.call()) == entry.call);
    let found: Vec<(usize, &ProofEntry)> =
        core.iter().filter_map(|entry| Some((position(entry)?, entry))).collect();
    let positions: Vec<usize> = found.iter().map(|(at, _)| *at).collect();
    let mut picked = items::pick(list.len(), |at| list[at].times, &positions, BARS);
    let mut items: Vec<Item> = picked
        .iter()
        .map(|&at| {
            let entry = found.iter().find(|(core, _)| *core == at).map(|(_, entry)| entry);
            let words = objects.describe(transactions, &list[at]);
            Item {
                start: list[at].times.0,
                end: list[at].times.1,
                shape: match list[at].fate {
                    Fate::Committed => BarShape::Ok,
                    Fate::Aborted => BarShape::Failed,
                    Fate::Unknown => BarShape::Unknown,
                },
                label: clip(&words, SHORT),
                letter: entry.map(|entry| entry.letter.clone()).unwrap_or_default(),
                is_wrong: entry.is_some_and(|entry| entry.is_wrong),
                words: clip(&words, LONG),
                who: namer(list[at].process),
                ..Item::default()
            }
        })
        .collect();
    // Long transactions cost what others could have had.
    let mut left = TEXT;
    let mut keep = Vec::with_capacity(picked.len());
    for item in &items {
        let bytes = 80 + cost(&item.label) + cost(&item.words) + cost(&item.who);
        keep.push(!item.letter.is_empty() || left >= bytes);
        left = left.saturating_sub(bytes);
    }
    let mut kept = keep.iter();
    items.retain(|_| kept.next() == Some(&true));
    let mut kept = keep.iter();
    picked.retain(|_| kept.next() == Some(&true));
    let lanes = into_lanes(&mut items, |at| list[picked[at]].process.0, namer);
    let whole = |positions: &mut dyn Iterator<Item = usize>| {
        positions.fold((u64::MAX, 0), |(from, to): (u64, u64), at| {
            let (start, end) = list[at].times;
            (from.min(start), to.max(end.unwrap_or(start)))
        })
    };
    let span = whole(&mut (0..list.len()));
    let tab = Tab {
        label: "transactions".to_owned(),
        unit: "transactions",
        note: String::new(),
        reason: String::new(),
        violated: !found.is_empty(),
        lanes,
        drawn: whole(&mut picked.iter().copied()),
        items,
        total: list.len() as u64,
        density: items::density(list.iter().map(|transaction| transaction.times.0), span),
        span: (span.0.min(span.1), span.1),
    };
    let shown = tab.violated.then_some(0);
    let chart = Chart { tabs: vec![tab], ..Chart::new(clock) };
    (chart, shown)
}
