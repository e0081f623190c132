//! A profile as a table in one language. The terminal, Markdown and the page all show this one table.
//!
//! Invariant: its texts are plain and have no control characters. Each format escapes them in its own way.

mod html;
mod markdown;
mod terminal;
mod words;

use std::path::PathBuf;

use checker::history::visible;
use suite::Language;
use suite::scenario::FaultModel;
use util::exit::Exit;

use super::gate::Comparison;
use super::{Column, Note, Profile, RowHeading};
use crate::Verdict;

/// Marks a row whose fault consensus does not promise to survive.
const OUTSIDE_MARK: &str = " †";

pub struct Table {
    language: Language,
    title: String,
    /// Says that cells are missing.
    warning: Option<String>,
    columns: Vec<String>,
    sections: Vec<Section>,
    /// For each column, its store and the counts of its verdicts.
    stores: Vec<String>,
    /// A cell refers to one of them by its position, counted from 1.
    footnotes: Vec<Footnote>,
    legend: Vec<String>,
    gate: Option<Gate>,
}

/// The rows of one topic.
struct Section {
    title: String,
    rows: Vec<TableRow>,
}

struct TableRow {
    id: String,
    situation: String,
    cells: Vec<TableCell>,
}

#[derive(Default)]
struct TableCell {
    /// `None` if the cell has no answer.
    verdict: Option<Verdict>,
    word: String,
    /// The number that matters most.
    brief: String,
    details: Vec<String>,
    page: Option<PathBuf>,
    footnotes: Vec<usize>,
}

#[derive(PartialEq)]
struct Footnote {
    /// "documented", "suspected bug".
    label: String,
    text: String,
    link: Option<String>,
}

/// The comparison with a baseline.
struct Gate {
    exit: Exit,
    word: &'static str,
    headline: String,
    changes: Vec<String>,
}

impl Table {
    pub fn of(profile: &Profile, comparison: Option<&Comparison>, language: Language) -> Self {
        let columns: Vec<String> = profile.columns.iter().map(|column| plain(&column.title)).collect();
        let mut table = Self {
            language,
            title: profile
                .title
                .as_ref()
                .map_or_else(|| words::title(&columns, language), |title| plain(title.get(language))),
            warning: words::warning(profile, language),
            columns,
            sections: Vec::new(),
            stores: profile.columns.iter().map(|column| words::store(column, language)).collect(),
            footnotes: Vec::new(),
            legend: words::legend(profile, language),
            gate: comparison.map(|comparison| words::gate(profile, comparison, language)),
        };
        let is_asked =
            |row: &&RowHeading| profile.columns.iter().any(|column| column.cells.contains_key(&row.id));
        let rows: Vec<&RowHeading> = profile.rows.iter().filter(is_asked).collect();
        for alike in rows.chunk_by(|one, other| one.topic == other.topic) {
            let rows = alike.iter().map(|row| table.row(profile, row)).collect();
            table.sections.push(Section { title: words::topic(alike[0].topic, language), rows });
        }
        table
    }

    fn row(&mut self, profile: &Profile, row: &RowHeading) -> TableRow {
        let mut situation = plain(row.situation.text(self.language));
        if row.fault_model == FaultModel::Outside {
            situation += OUTSIDE_MARK;
        }
        let cells = profile.columns.iter().map(|column| self.cell(column, &row.id, &profile.notes)).collect();
        TableRow { id: plain(&row.id), situation, cells }
    }

    fn cell(&mut self, column: &Column, id: &str, notes: &[Note]) -> TableCell {
        let language = self.language;
        let Some(cell) = column.cells.get(id) else {
            return TableCell {
                word: localized!(language, "未提问", "not asked"), ..TableCell::default()
            };
        };
        let Some(answer) = &cell.answer else {
            return TableCell {
                word: localized!(language, "没有结果", "no answer"),
                details: cell.failure.iter().map(|why| plain(why)).collect(),
                ..TableCell::default()
            };
        };
        let mut details: Vec<String> = answer.sentences(language).iter().map(|line| plain(line)).collect();
        details.extend(words::attempts(&cell.earlier_attempts, language));
        TableCell {
            verdict: Some(answer.verdict),
            word: answer.verdict.word(language).to_owned(),
            brief: plain(&answer.brief(language)),
            details,
            page: answer.page.clone(),
            footnotes: notes
                .iter()
                .filter(|note| note.applies_to(column, id))
                .map(|note| self.footnote(note))
                .collect(),
        }
    }

    /// The number of a note. Notes with the same content share one.
    fn footnote(&mut self, note: &Note) -> usize {
        let footnote = Footnote {
            label: words::note_kind(note.kind, self.language),
            text: note.text.as_ref().map(|text| plain(text.get(self.language))).unwrap_or_default(),
            link: note.web_link().map(str::to_owned),
        };
        if let Some(position) = self.footnotes.iter().position(|known| *known == footnote) {
            return position + 1;
        }
        self.footnotes.push(footnote);
        self.footnotes.len()
    }

    /// "documented [2]".
    fn reference(&self, number: usize) -> String {
        format!("{} [{number}]", self.footnotes[number - 1].label)
    }

    fn cells(&self) -> impl Iterator<Item = &[TableCell]> {
        self.sections.iter().flat_map(|section| &section.rows).map(|row| row.cells.as_slice())
    }
}

/// A text on one line, safe for a terminal.
fn plain(text: &str) -> String {
    visible(&text.split_whitespace().collect::<Vec<_>>().join(" ")).into_owned()
}
