//! The table as a page, on which each cell links to its run.

use report::html::Tone;
use report::html::grid::{self, Grid};
use suite::localized;
use util::exit::Exit;

use super::folded::{Entry, PageColumn};
use super::summary::{Line, Statement};
use super::{Table, TableCell, TableRow, legend, words};
use crate::AnswerVerdict;

impl Table {
    pub fn html(&self) -> String {
        let language = self.language;
        let columns = self.page_columns();
        let section = |section: &super::Section| grid::Section {
            title: section.title.clone(),
            rows: section.rows.iter().map(|row| self.grid_row(row, &columns)).collect(),
        };
        let footnote = |note: &super::Footnote| grid::Footnote {
            label: note.label.clone(),
            text: note.text.clone(),
            link: note.link.clone(),
        };
        let stores = self
            .headings
            .iter()
            .zip(&self.stores)
            .map(|(heading, text)| format!("{}: {text}", heading.title));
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
            language: localized!(language, "zh", "en"),
            title: self.title.clone(),
            warning: self.warning.clone(),
            outcome: result,
            summary: self.grid_summary(),
            columns: columns
                .iter()
                .map(|column| grid::Column { title: column.title.clone(), lines: column.lines.clone() })
                .collect(),
            sections: self.sections.iter().map(section).collect(),
            footnotes_title: words::notes_heading(language),
            footnotes: self.footnotes.iter().map(footnote).collect(),
            lists: vec![
                grid::List { title: words::stores_heading(language), lines: stores.collect() },
                grid::List { title: words::legend_heading(language), lines: self.page_legend() },
            ],
        })
    }

    fn grid_summary(&self) -> grid::Summary {
        let statement = |statement: &Statement| grid::Statement {
            text: statement.text.clone(),
            detail: statement.detail.clone(),
            is_bad: statement.is_harm,
        };
        let row = |line: &Line| [&line.store].into_iter().chain(&line.statements).map(statement).collect();
        grid::Summary {
            title: words::summary_heading(self.language),
            headings: self.summary.headings[1..].to_vec(),
            rows: self.summary.lines.iter().map(row).collect(),
            caption: self.summary.caption.clone() + &legend::times_in_short(self.language),
        }
    }

    fn grid_row(&self, row: &TableRow, columns: &[PageColumn]) -> grid::Row {
        let cell = |column| self.entries(row, column).iter().map(|entry| self.grid_entry(entry)).collect();
        grid::Row {
            title: row.situation.clone(),
            id: row.id.clone(),
            cells: columns.iter().map(cell).collect(),
        }
    }

    fn grid_entry(&self, entry: &Entry<'_>) -> grid::Entry {
        grid::Entry {
            footnotes: entry.footnotes(),
            alike: entry.alike.iter().map(|(label, cell)| self.grid_result(Some(label), cell)).collect(),
            ..self.grid_result(entry.label, entry.cell)
        }
    }

    fn grid_result(&self, label: Option<&str>, cell: &TableCell) -> grid::Entry {
        let details = localized!(self.language, "详情", "details");
        let has_only_details = cell.brief.is_empty() && !cell.details.is_empty();
        grid::Entry {
            label: label.map(str::to_owned),
            tone: match cell.verdict {
                Some(AnswerVerdict::Safe) => Some(Tone::Good),
                Some(AnswerVerdict::Unsafe) => Some(Tone::Bad),
                Some(AnswerVerdict::Stalls) => Some(Tone::Expected),
                Some(AnswerVerdict::NeedsOperator) => Some(Tone::Unclear),
                Some(AnswerVerdict::NotTested | AnswerVerdict::UnsafeWithoutFault) | None => None,
            },
            word: cell.word.clone(),
            link: cell.page.clone(),
            summary: if has_only_details { details } else { cell.brief.clone() },
            details: cell.details.clone(),
            footnotes: Vec::new(),
            alike: Vec::new(),
        }
    }
}
