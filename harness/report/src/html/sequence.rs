//! Draws a sequence diagram as SVG: a column for each node, and a row for each event. It needs no script.

use std::fmt::Write;

use super::escape::{clip, html};

const LEFT: usize = 100;
const ROW: usize = 24;
const WIDTH_MIN: usize = 1000;
const COLUMN_MIN: usize = 190;
/// The width of a character, in pixels.
const CHARACTER: usize = 7;

/// The messages and events around a violation.
#[derive(Debug, Default)]
pub struct Sequence {
    pub(super) nodes: Vec<String>,
    pub(super) rows: Vec<SequenceRow>,
}

#[derive(Clone, Debug)]
pub(super) struct SequenceRow {
    /// Nanoseconds since the start of the run.
    pub(super) at: u64,
    pub(super) shape: RowShape,
    pub(super) words: String,
}

/// The numbers are columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum RowShape {
    Message {
        from: usize,
        to: usize,
    },
    Event(usize),
    Elected(usize),
    /// A part of the counterexample.
    Proof(Option<usize>),
    Fault,
    /// Stands for rows that are left out.
    Gap,
}

pub(super) fn svg(sequence: &Sequence) -> String {
    let column = (WIDTH_MIN / sequence.nodes.len().max(1)).max(COLUMN_MIN);
    let (inner, height) = (column * sequence.nodes.len(), (sequence.rows.len() + 2) * ROW + 8);
    let (width, x) = (LEFT + inner, |node: usize| LEFT + node * column + column / 2);
    let mut text = format!(r#"<div class="scroll"><svg class="sequence" width="{width}" height="{height}">"#);
    for (node, name) in sequence.nodes.iter().enumerate() {
        let (x, name) = (x(node), html(&clip(name, 24)));
        let _ = write!(text, r#"<path class="life" d="M{x} 20V{}"/>"#, height - ROW);
        for y in [14, height - 8] {
            let _ = write!(text, r#"<text class="node" x="{x}" y="{y}">{name}</text>"#);
        }
    }
    for (number, row) in sequence.rows.iter().enumerate() {
        let y = (number + 1) * ROW;
        let words = clip(&row.words, inner / CHARACTER - 4);
        let half = (words.chars().count() + 2) * CHARACTER / 2;
        let boxed = |class, middle: usize, half: usize| {
            let middle = middle.max(LEFT + half).min(width - half);
            (
                class,
                middle,
                format!(
                    r#"<rect x="{}" y="{}" width="{}" height="19" rx="4"/>"#,
                    middle - half,
                    y + 1,
                    2 * half
                ),
            )
        };
        let (class, middle, figure) = match row.shape {
            RowShape::Message { from, to } => {
                let back = if from < to { -8 } else { 8 };
                let arrow =
                    format!(r#"<path d="M{} {}H{}l{back} -3v6l{} -3"/>"#, x(from), y + 19, x(to), -back);
                ("message", if from < to { x(from) + column / 2 } else { x(from) - column / 2 }, arrow)
            }
            RowShape::Event(node) => boxed("event", x(node), half),
            RowShape::Elected(node) => boxed("elected", x(node), half),
            RowShape::Proof(node) => boxed("proof", node.map_or(LEFT + inner / 2, x), half),
            RowShape::Fault => boxed("fault", 0, inner / 2),
            RowShape::Gap => boxed("skipped", 0, inner / 2),
        };
        let _ = write!(text, r#"<g class="{class}"><title>{}</title>{figure}"#, html(&clip(&row.words, 400)));
        let _ = write!(text, r#"<text x="{middle}" y="{}">{}</text></g>"#, y + 15, html(&words));
        if row.shape != RowShape::Gap {
            let _ = write!(
                text,
                r#"<text class="tick" x="{}" y="{}">{:.1} ms</text>"#,
                LEFT - 10,
                y + 15,
                row.at as f64 / 1e6
            );
        }
    }
    text + "</svg></div>\n"
}
