//! The sketch of a counterexample as SVG that needs no script: bars in the order of their ends, not to scale.
//!
//! Places along the time are percentages, so the whole proof fits every width.

use std::fmt::Write as _;

use super::escape::{clip, html};
use super::figures::label;
use crate::explain::{Explanation, OperationBar, ProofEntry, Sketch};

const ROW: usize = 46;
/// The most characters below a bar.
const WORDS: usize = 160;

/// Empty if there is nothing to draw.
pub(super) fn svg(explanation: &Explanation) -> String {
    let sketch = &explanation.sketch;
    if sketch.columns == 0 {
        return String::new();
    }
    let mut text = format!(
        "<div class=\"sketch\"><svg role=\"img\" aria-label=\"The operations of the counterexample as bars, a row for each \
         process; the table below has the same in words\" width=\"100%\" height=\"{}\">",
        sketch.rows.len() * ROW
    );
    for (number, row) in sketch.rows.iter().enumerate() {
        let y = number * ROW + 15;
        // Writing to a String cannot fail.
        let _ = write!(
            text,
            "<line class=\"rule\" x2=\"100%\" y1=\"{y}\" y2=\"{y}\"/><text class=\"lane\" x=\"-8\" y=\"{}\" text-anchor=\"end\">{}</text>",
            y + 4,
            html(&clip(row, 14))
        );
    }
    for (bar, entry) in sketch.bars.iter().zip(&explanation.entries[sketch.skipped..]) {
        put(&mut text, sketch, bar, entry);
    }
    text + "</svg></div>"
}

fn put(text: &mut String, sketch: &Sketch, bar: &OperationBar, entry: &ProofEntry) {
    let x = |column: usize| 3.0 + column as f64 * 97.0 / sketch.columns as f64;
    let from = x(bar.from);
    let to = bar.to.map_or(100.0, x);
    let y = bar.row * ROW + 4;
    let _ = write!(
        text,
        "<g class=\"call{}\" data-at=\"{}\" data-who=\"{}\"><title>{}</title>",
        if entry.is_wrong { " wrong" } else { "" },
        entry.start,
        html(&entry.who),
        html(&clip(&format!("{}: {}", entry.letter, entry.what), 400))
    );
    let _ = match bar.to {
        Some(end) if end == bar.from => {
            write!(
                text,
                "<svg x=\"{from:.2}%\"><path class=\"core\" d=\"M0 {}l12 13l-12 13l-12 -13z\"/></svg>",
                y - 2
            )
        }
        end => write!(
            text,
            "<rect class=\"core{}\" x=\"{from:.2}%\" y=\"{y}\" width=\"{:.2}%\" height=\"22\" rx=\"4\"/>",
            if end.is_none() { " open" } else { "" },
            to - from
        ),
    };
    let node = entry.actor.caller().and_then(|caller| caller.node.as_deref());
    let node = node.filter(|node| to - from >= 6.0 + 3.0 * node.chars().count() as f64);
    let _ = write!(
        text,
        "<text class=\"letter\" x=\"{:.2}%\" y=\"{}\" text-anchor=\"middle\">{}<tspan class=\"via\">{}</tspan></text>",
        f64::midpoint(from, to),
        y + 15,
        html(&bar.letter),
        node.map(|node| format!(" {}", html(node))).unwrap_or_default()
    );
    // The words reach up to the next bar of the row.
    let behind = sketch.bars.iter().filter(|other| other.row == bar.row && other.from > bar.from);
    let until = behind.map(|other| other.from).min().map_or(100.0, x);
    label(text, "words", from, until, y + 24, &clip(entry.what.lines().next().unwrap_or_default(), WORDS));
    text.push_str("</g>");
}
