//! The table for a terminal or a log.
//!
//! Invariant: in a log, a row is one line with its id. A narrow terminal drops the ids, then puts the numbers below
//! the verdicts, and at last shows only the verdicts, in several tables.

use std::ops::Range;

use report::Style;
use report::terminal::{columns, wrap};
use suite::localized;
use util::exit::Exit;

use super::summary::Statement;
use super::{Table, TableCell, TableRow};
use crate::AnswerVerdict;

const GAP: usize = 2;
/// A situation is wrapped, but not to less than this.
const SITUATION_WIDTH_MIN: usize = 30;
/// The numbers below a verdict are wrapped, but not to less than this.
const NUMBERS_WIDTH_MIN: usize = 18;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    WithNumbers,
    /// The numbers stand below the verdict, wrapped to this width.
    NumbersBelow(usize),
    VerdictOnly,
}

/// One of the tables on the screen.
struct Layout {
    columns: Range<usize>,
    detail: Detail,
    situation_width: usize,
    has_ids: bool,
}

impl Table {
    /// `width` is that of the terminal, or `None` for a log.
    pub fn terminal(&self, width: Option<usize>, style: Style) -> String {
        let mut text = format!("{}\n", style.bold(&self.title));
        let width = width.unwrap_or(usize::MAX);
        text += &self.terminal_summary(width, style);
        for layout in self.layouts(width) {
            text += &self.grid(&layout, style);
        }
        if !self.footnotes.is_empty() {
            text.push('\n');
        }
        for (number, note) in (1..).zip(&self.footnotes) {
            let mut parts = vec![note.text.as_str(), note.link.as_deref().unwrap_or_default()];
            parts.retain(|part| !part.is_empty());
            text += format!("[{number}] {}: {}", note.label, parts.join(" ")).trim_end_matches([':', ' ']);
            text.push('\n');
        }
        text.push('\n');
        for (heading, store) in self.headings.iter().zip(&self.stores) {
            text += &format!("{}: {store}\n", style.bold(&heading.title));
        }
        for line in &self.limits {
            text += &format!("{}\n", style.faint(line));
        }
        if let Some(warning) = &self.warning {
            text += &format!("\n{}\n", style.warn(warning));
        }
        if let Some(gate) = &self.gate {
            let word = match gate.exit {
                Exit::AsExpected => style.good(gate.word),
                Exit::Differs => style.bad(gate.word),
                _ => style.warn(gate.word),
            };
            text += &format!("\n{word} {}\n", gate.headline);
            text.extend(gate.changes.iter().map(|change| format!("  {change}\n")));
        }
        text
    }

    fn terminal_summary(&self, width: usize, style: Style) -> String {
        let labels = &self.summary.headings[1..];
        let label_width = labels.iter().map(|label| columns(label)).max().unwrap_or(0);
        let mut text = String::new();
        for summary in &self.summary.lines {
            text += &format!("\n{}\n", self.statement_text(style.bold(&summary.store.text), &summary.store));
            for (label, statement) in
                labels.iter().zip(&summary.statements).filter(|(_, statement)| !statement.text.is_empty())
            {
                let words =
                    if statement.is_harm { style.bad(&statement.text) } else { statement.text.clone() };
                let fields = [String::new(), label.clone(), self.statement_text(words, statement)];
                text += &line(&fields, &[0, label_width]);
            }
        }
        if !text.is_empty() {
            text += &format!("{}\n", style.faint(&self.summary.caption));
        }
        wrap(&text, width)
    }

    fn statement_text(&self, words: String, statement: &Statement) -> String {
        let detail = &statement.detail;
        if detail.is_empty() {
            words
        } else {
            localized!(self.language, "{words}（{detail}）", "{words} ({detail})")
        }
    }

    fn layouts(&self, width: usize) -> Vec<Layout> {
        let rows = || self.sections.iter().flat_map(|section| &section.rows);
        let titles = self.sections.iter().map(|section| columns(&section.title));
        let longest_situation =
            rows().map(|row| GAP + columns(&row.situation)).chain(titles).max().unwrap_or(0);
        let longest_id = rows().map(|row| GAP + columns(&row.id)).max().unwrap_or(0);
        let room = |range: Range<usize>, detail| {
            width.saturating_sub(range.map(|column| GAP + self.column_width(column, detail)).sum())
        };
        let count = self.headings.len();
        let share =
            (width.saturating_sub(SITUATION_WIDTH_MIN).min(width / 3 * 2) / count.max(1)).saturating_sub(GAP);
        let detail = [Detail::WithNumbers, Detail::NumbersBelow(share.max(NUMBERS_WIDTH_MIN))]
            .into_iter()
            .find(|detail| room(0..count, *detail) >= SITUATION_WIDTH_MIN)
            .unwrap_or(Detail::VerdictOnly);
        let mut layouts = Vec::new();
        let mut first = 0;
        while first < count {
            let fitting = (first + 1..=count).rfind(|end| room(first..*end, detail) >= SITUATION_WIDTH_MIN);
            let end = fitting.unwrap_or(first + 1);
            let left = room(first..end, detail);
            layouts.push(Layout {
                columns: first..end,
                detail,
                situation_width: longest_situation.min(left.max(SITUATION_WIDTH_MIN)),
                has_ids: left >= longest_situation + longest_id,
            });
            first = end;
        }
        layouts
    }

    fn column_width(&self, column: usize, detail: Detail) -> usize {
        let cells = self.cells().flat_map(|cells| self.cell_lines(&cells[column], detail, Style::Plain));
        cells.chain(self.header_lines(column, Style::Plain)).map(|line| columns(&line)).max().unwrap_or(0)
    }

    fn header_lines(&self, column: usize, style: Style) -> Vec<String> {
        let heading = &self.headings[column];
        let settings = heading.further_settings().map(|setting| style.faint(setting));
        [style.bold(&heading.title)].into_iter().chain(settings).collect()
    }

    fn grid(&self, layout: &Layout, style: Style) -> String {
        let mut widths = vec![layout.situation_width];
        widths.extend(layout.columns.clone().map(|column| self.column_width(column, layout.detail)));
        let mut text = String::new();
        for section in &self.sections {
            let mut fields = vec![vec![style.bold(&section.title)]];
            fields.extend(layout.columns.clone().map(|column| self.header_lines(column, style)));
            text.push('\n');
            text += &lines(&fields, &widths);
            for row in &section.rows {
                text += &lines(&self.row_fields(row, layout, style), &widths);
            }
        }
        text
    }

    fn row_fields(&self, row: &TableRow, layout: &Layout, style: Style) -> Vec<Vec<String>> {
        let situation = wrap(&format!("{:GAP$}{}", "", row.situation), layout.situation_width);
        let mut fields = vec![situation.lines().map(str::to_owned).collect()];
        fields.extend(
            row.cells[layout.columns.clone()].iter().map(|cell| self.cell_lines(cell, layout.detail, style)),
        );
        if layout.has_ids {
            fields.push(vec![style.faint(&row.id)]);
        }
        fields
    }

    fn cell_lines(&self, cell: &TableCell, detail: Detail, style: Style) -> Vec<String> {
        let mut text = match cell.verdict {
            Some(AnswerVerdict::Safe) => style.good(&cell.word),
            Some(AnswerVerdict::Unsafe) => style.bad(&cell.word),
            Some(AnswerVerdict::Stalls | AnswerVerdict::NeedsOperator) => style.warn(&cell.word),
            Some(AnswerVerdict::NotTested | AnswerVerdict::UnsafeWithoutFault) | None => {
                style.faint(&cell.word)
            }
        };
        if detail == Detail::WithNumbers && !cell.brief.is_empty() {
            let brief = &cell.brief;
            text += &localized!(self.language, "（{brief}）", " ({brief})");
        }
        text.extend(cell.footnotes.iter().map(|number| format!(" [{number}]")));
        let mut lines = vec![text];
        if let Detail::NumbersBelow(width) = detail {
            lines.extend(wrap(&cell.brief, width).lines().map(|line| style.faint(line.trim_start())));
        }
        lines
    }
}

/// Fields of several lines, side by side.
fn lines(fields: &[Vec<String>], widths: &[usize]) -> String {
    let height = fields.iter().map(Vec::len).max().unwrap_or(0);
    let across =
        |at: usize| fields.iter().map(|field| field.get(at).cloned().unwrap_or_default()).collect::<Vec<_>>();
    (0..height).map(|at| line(&across(at), widths)).collect()
}

/// Fields that are padded to their widths. A field beyond the widths stays as it is.
fn line(fields: &[String], widths: &[usize]) -> String {
    let mut text = String::new();
    for (position, field) in fields.iter().enumerate() {
        let padding = widths.get(position).map_or(0, |width| width.saturating_sub(columns(field)));
        text += field;
        text += &" ".repeat(padding + GAP);
    }
    format!("{}\n", text.trim_end())
}
