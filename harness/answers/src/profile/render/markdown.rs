//! The table as GitHub's Markdown, with one table for the summary and one for each section.

use report::document::{Document, Text};
use report::html::grid::address;
use suite::{Language, localized};

use super::folded::{Entry, PageColumn};
use super::summary::Statement;
use super::{Footnote, Table, TableRow, words};
use crate::AnswerVerdict;

impl Table {
    pub fn markdown(&self) -> String {
        let language = self.language;
        let mut page = Document::default();
        page.heading(1, &self.title);
        if let Some(warning) = &self.warning {
            page.paragraph(Text::strong(warning));
        }
        if !self.summary.lines.is_empty() {
            page.heading(2, words::summary_heading(language));
            let rows = self.summary.lines.iter().map(|line| {
                let statements = [&line.store].into_iter().chain(&line.statements);
                statements.map(|one| statement(one, language)).collect()
            });
            page.table(self.summary.headings.iter().map(Text::from).collect(), rows.collect());
            page.paragraph(&self.summary.caption);
        }
        if let Some(gate) = &self.gate {
            page.heading(2, words::gate_heading(language));
            page.paragraph(Text::Joined(vec![Text::strong(gate.word), format!(" {}", gate.headline).into()]));
            page.list(&gate.changes);
        }
        let columns = self.page_columns();
        let mut header = vec![Text::from(words::situation_heading(language))];
        header.extend(columns.iter().map(column_heading));
        for section in &self.sections {
            page.heading(2, &section.title);
            page.table(
                header.clone(),
                section.rows.iter().map(|row| self.row_texts(row, &columns)).collect(),
            );
        }
        if !self.footnotes.is_empty() {
            page.heading(2, words::notes_heading(language));
            page.numbered_list(self.footnotes.iter().map(footnote));
        }
        page.heading(2, words::stores_heading(language));
        let stores = self.headings.iter().zip(&self.stores);
        page.list(stores.map(|(heading, text)| {
            Text::Joined(vec![Text::strong(&heading.title), format!(": {text}").into()])
        }));
        page.titled_list(&words::legend_heading(language), &self.page_legend());
        page.markdown()
    }

    fn row_texts(&self, row: &TableRow, columns: &[PageColumn]) -> Vec<Text> {
        let mut cells =
            vec![Text::Lines(vec![Text::from(&row.situation), Text::small(format!("`{}`", row.id))])];
        for column in columns {
            cells.push(Text::Lines(
                self.entries(row, column).iter().map(|entry| self.entry_text(entry)).collect(),
            ));
        }
        cells
    }

    fn entry_text(&self, entry: &Entry<'_>) -> Text {
        let cell = entry.cell;
        let mut verdict = Text::from(&cell.word);
        if cell.verdict == Some(AnswerVerdict::Unsafe) {
            verdict = Text::strong(verdict);
        }
        if let Some(page) = &cell.page {
            verdict = Text::link(verdict, address(page));
        }
        if let Some(label) = entry.label {
            verdict =
                Text::Joined(vec![localized!(self.language, "{label}： ", "{label}: ").into(), verdict]);
        }
        let mut lines = vec![verdict, Text::small(&cell.brief)];
        lines.extend(entry.footnotes().into_iter().map(|number| Text::small(self.reference(number))));
        Text::Lines(lines)
    }
}

fn column_heading(column: &PageColumn) -> Text {
    Text::Lines([Text::from(&column.title)].into_iter().chain(column.lines.iter().map(Text::small)).collect())
}

fn statement(statement: &Statement, language: Language) -> Text {
    let text = if statement.is_harm { Text::strong(&statement.text) } else { Text::from(&statement.text) };
    let detail = &statement.detail;
    if detail.is_empty() {
        return text;
    }
    Text::Joined(vec![text, localized!(language, "（{detail}）", " ({detail})").into()])
}

fn footnote(note: &Footnote) -> Text {
    let label = match &note.link {
        Some(link) => Text::link(&note.label, link),
        None => Text::from(&note.label),
    };
    if note.text.is_empty() { label } else { Text::Joined(vec![label, format!(": {}", note.text).into()]) }
}
