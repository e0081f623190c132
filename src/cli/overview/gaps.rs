//! What a hunt has not tested, as the tables of its overview.
//!
//! Invariant: each piece of advice stands once. What several remedies have in common is the title of their table.

use checker::history::visible;
use checker::verdict::counted;
use episodes::scope::{Gap, Priority, Topic};
use hunt::summary::Summary;
use hunt::text::{gap_phrase, why_unaudited};
use report::html::overview::{GapRow, GapTable};
use suite::{Language, NotTested};

/// The phrase of a situation is long, so more than this many are only counted until the reader opens them.
const SITUATIONS_NAMED_MAX: usize = 2;

/// The gaps that are most worth closing come first, and only they are open.
pub(super) fn tables(summary: &Summary) -> Vec<GapTable> {
    let table = |title, column| GapTable { title, column, rows: Vec::new() };
    let mut urgent = table(None, "what to do");
    let mut keys = table(Some("What further keys in the store file would add"), "keys");
    let mut options = table(Some("What other options would add"), "what to do");
    let mut others = table(Some("What could not be tested"), "why");
    for gap in summary.scope.gaps() {
        let remedy = summary.remedy(&gap, Language::En);
        let (table, remedy) = match (gap.priority, gap.reason) {
            (Priority::OtherKey, Some(NotTested::MissingKeys { keys: missing })) => {
                (&mut keys, format!("`{}`", missing.join("`, `")))
            }
            (Priority::OtherKey, _) => (&mut keys, remedy),
            (Priority::Option, _) => (&mut options, remedy),
            (Priority::Impossible, _) => (&mut others, remedy),
            _ => (&mut urgent, remedy),
        };
        table.rows.push(GapRow { phrases: phrases(&gap), remedy: visible(&remedy).into_owned() });
    }
    others.rows.extend(summary.scope.unaudited().iter().map(|(why, count)| GapRow {
        phrases: vec![(format!("the audit of {}", counted(*count, "replicas")), Vec::new())],
        remedy: visible(why_unaudited(why, Language::En)).into_owned(),
    }));
    [urgent, keys, options, others].into_iter().filter(|table| !table.rows.is_empty()).collect()
}

fn phrases(gap: &Gap<'_>) -> Vec<(String, Vec<String>)> {
    let words = |items: &[(Topic, &str)]| visible(&gap_phrase(items, Language::En)).into_owned();
    let phrase = |items: &[(Topic, &str)]| match items[0].0 {
        Topic::Situations if items.len() > SITUATIONS_NAMED_MAX => {
            (format!("faults in {} situations of a node", items.len()), items.chunks(1).map(words).collect())
        }
        Topic::Faults if items.len() == 1 => (format!("the fault {}", words(items)), Vec::new()),
        Topic::Faults => (format!("the faults {}", words(items)), Vec::new()),
        _ => (words(items), Vec::new()),
    };
    gap.items.chunk_by(|one, next| one.0 == next.0).map(phrase).collect()
}
