//! The table as a page, on which each cell links to its run.

use report::html::Tone;
use report::html::grid::{self, Grid};
use suite::Language;
use util::exit::Exit;

use super::{Table, TableCell, TableRow, words};
use crate::Verdict;

impl Table {
    pub fn html(&self) -> String {
        let language = self.language;
        let section = |section: &super::Section| grid::Section {
            title: section.title.clone(),
            rows: section.rows.iter().map(|row| self.grid_row(row)).collect(),
        };
        let footnote = |note: &super::Footnote| grid::Footnote {
            label: note.label.clone(),
            text: note.text.clone(),
            link: note.link.clone(),
        };
        let stores = self.columns.iter().zip(&self.stores).map(|(title, text)| format!("{title}: {text}"));
        let result = self.gate.as_ref().map(|gate| grid::Outcome {
            tone: match gate.exit {
                Exit::AsExpected => Tone::Good,
                Exit::Differs => Tone::Bad,
                _ => Tone::Unclear,
            },
            word: gate.word,
            headline: gate.headline.clone(),
            reasons: grid::List { title: words::gate_heading(language), lines: gate.changes.clone() },
        });
        grid::render(&Grid {
            language: if language == Language::Zh { "zh" } else { "en" },
            title: self.title.clone(),
            warning: self.warning.clone(),
            outcome: result,
            columns: self.columns.clone(),
            sections: self.sections.iter().map(section).collect(),
            footnotes_title: words::notes_heading(language),
            footnotes: self.footnotes.iter().map(footnote).collect(),
            lists: vec![
                grid::List { title: words::stores_heading(language), lines: stores.collect() },
                grid::List { title: words::legend_heading(language), lines: self.legend.clone() },
            ],
        })
    }

    fn grid_row(&self, row: &TableRow) -> grid::Row {
        let cells = row.cells.iter().map(|cell| self.grid_cell(cell)).collect();
        grid::Row { title: row.situation.clone(), id: row.id.clone(), cells }
    }

    fn grid_cell(&self, cell: &TableCell) -> grid::Cell {
        let details = localized!(self.language, "详情", "details");
        let has_only_details = cell.brief.is_empty() && !cell.details.is_empty();
        grid::Cell {
            tone: match cell.verdict {
                Some(Verdict::Safe) => Some(Tone::Good),
                Some(Verdict::Unsafe | Verdict::UnsafeWithoutFault) => Some(Tone::Bad),
                Some(Verdict::Stalls) => Some(Tone::Expected),
                Some(Verdict::NeedsOperator) => Some(Tone::Unclear),
                Some(Verdict::NotTested) | None => None,
            },
            word: cell.word.clone(),
            link: cell.page.clone(),
            summary: if has_only_details { details } else { cell.brief.clone() },
            details: cell.details.clone(),
            footnotes: cell.footnotes.clone(),
        }
    }
}
