//! The table for a terminal or a log.
//!
//! Invariant: in a log, a row is one line with its id. A narrow terminal drops the ids, then the numbers, and at last shows the
//! columns in several tables.

use std::ops::Range;

use report::Style;
use report::terminal::{columns, wrap};
use util::exit::Exit;

use super::{Table, TableCell, TableRow};
use crate::Verdict;

const GAP: usize = 2;
/// A situation is wrapped, but not to less than this.
const SITUATION_WIDTH_MIN: usize = 30;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    WithNumbers,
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
        for layout in self.layouts(width.unwrap_or(usize::MAX)) {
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
        for (title, store) in self.columns.iter().zip(&self.stores) {
            text += &format!("{}: {store}\n", style.bold(title));
        }
        text.push('\n');
        for line in &self.legend {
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

    fn layouts(&self, width: usize) -> Vec<Layout> {
        let rows = || self.sections.iter().flat_map(|section| &section.rows);
        let longest_situation = rows().map(|row| GAP + columns(&row.situation)).max().unwrap_or(0);
        let longest_id = rows().map(|row| GAP + columns(&row.id)).max().unwrap_or(0);
        let room = |range: Range<usize>, detail| {
            width.saturating_sub(range.map(|column| GAP + self.column_width(column, detail)).sum())
        };
        let count = self.columns.len();
        let fits_numbers = room(0..count, Detail::WithNumbers) >= SITUATION_WIDTH_MIN;
        let detail = if fits_numbers { Detail::WithNumbers } else { Detail::VerdictOnly };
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
        let cells = self.cells().map(|cells| columns(&self.cell_text(&cells[column], detail, Style::Plain)));
        cells.max().unwrap_or(0).max(columns(&self.columns[column]))
    }

    fn grid(&self, layout: &Layout, style: Style) -> String {
        let mut widths = vec![layout.situation_width];
        widths.extend(layout.columns.clone().map(|column| self.column_width(column, layout.detail)));
        let mut text = String::new();
        for section in &self.sections {
            let titles = [&section.title].into_iter().chain(&self.columns[layout.columns.clone()]);
            text.push('\n');
            text += &line(&titles.map(|title| style.bold(title)).collect::<Vec<_>>(), &widths);
            for row in &section.rows {
                text += &self.row_text(row, layout, &widths, style);
            }
        }
        text
    }

    fn row_text(&self, row: &TableRow, layout: &Layout, widths: &[usize], style: Style) -> String {
        let situation = wrap(&format!("{:GAP$}{}", "", row.situation), layout.situation_width);
        let mut lines = situation.lines();
        let mut fields = vec![lines.next().unwrap_or_default().to_owned()];
        fields.extend(
            row.cells[layout.columns.clone()].iter().map(|cell| self.cell_text(cell, layout.detail, style)),
        );
        if layout.has_ids {
            fields.push(style.faint(&row.id));
        }
        lines.fold(line(&fields, widths), |text, rest| text + rest + "\n")
    }

    fn cell_text(&self, cell: &TableCell, detail: Detail, style: Style) -> String {
        let mut text = match cell.verdict {
            Some(Verdict::Safe) => style.good(&cell.word),
            Some(Verdict::Unsafe | Verdict::UnsafeWithoutFault) => style.bad(&cell.word),
            Some(Verdict::Stalls | Verdict::NeedsOperator) => style.warn(&cell.word),
            Some(Verdict::NotTested) | None => style.faint(&cell.word),
        };
        if detail == Detail::WithNumbers && !cell.brief.is_empty() {
            let brief = &cell.brief;
            text += &localized!(self.language, "（{brief}）", " ({brief})");
        }
        text.extend(cell.footnotes.iter().map(|number| format!(" [{number}]")));
        text
    }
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
