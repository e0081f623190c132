//! A document as lines for the terminal. [`crate::terminal::fit`] wraps them.

use checker::history::visible;

use super::{Block, Document, Text, join};
use crate::Style;

/// A longer cell does not widen its column.
const CELL_MAX: usize = 25;

impl Document {
    /// An empty line parts two blocks, unless the first is a heading.
    pub fn terminal(&self, style: Style) -> String {
        let mut screen = String::new();
        for (position, one) in self.blocks.iter().enumerate() {
            if position > 0 && !matches!(self.blocks[position - 1], Block::Heading(..)) {
                screen.push('\n');
            }
            screen += &block(one, style);
        }
        screen
    }
}

fn block(block: &Block, style: Style) -> String {
    match block {
        Block::Heading(_, text) => style.bold(&inline(text, Style::Plain)) + "\n",
        Block::Paragraph(text) => inline(text, style) + "\n",
        Block::List { is_numbered, items } => {
            let item = |(number, text): (usize, &Text)| match is_numbered {
                true => format!("  {number}. {}\n", inline(text, style)),
                false => format!("  {}\n", inline(text, style)),
            };
            (1..).zip(items).map(item).collect()
        }
        Block::Table { header, rows } => table(header, rows),
        Block::Code(_, text) => text.lines().map(|line| format!("  {}\n", visible(line))).collect(),
        Block::Folded(title, part) => format!("{}\n{}", style.bold(title), part.terminal(style)),
    }
}

fn table(header: &[Text], rows: &[Vec<Text>]) -> String {
    let rows = [header].into_iter().chain(rows.iter().map(Vec::as_slice)).filter(|row| !row.is_empty());
    let rows: Vec<Vec<String>> =
        rows.map(|row| row.iter().map(|cell| inline(cell, Style::Plain)).collect()).collect();
    let width_of = |column: usize| {
        let widths = rows.iter().filter_map(|row| Some(row.get(column)?.chars().count()));
        widths.filter(|width| *width <= CELL_MAX).max().unwrap_or(0)
    };
    let mut lines = String::new();
    for row in &rows {
        for (column, cell) in row.iter().enumerate() {
            let width = if column + 1 == row.len() { 0 } else { width_of(column) };
            lines += &format!("  {cell:width$}");
        }
        lines.push('\n');
    }
    lines
}

fn inline(text: &Text, style: Style) -> String {
    match text {
        Text::Prose(words) => words.clone(),
        Text::Quoted(words) => visible(words).into_owned(),
        Text::Strong(text) => style.bold(&inline(text, Style::Plain)),
        Text::Small(text) => style.faint(&inline(text, Style::Plain)),
        Text::Link(text, address) => format!("{} ({})", inline(text, style), visible(address)),
        Text::Joined(texts) => join(texts, "", |text| inline(text, style)),
        Text::Lines(texts) => join(texts, ", ", |text| inline(text, style)),
    }
}
