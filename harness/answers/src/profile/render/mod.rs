//! A profile as a table in one language. The terminal, Markdown and the page all show this one table.
//!
//! Invariant: its texts are plain and have no control characters. Each format escapes them in its own way.

mod alike;
mod faults;
mod folded;
mod headings;
mod html;
mod legend;
mod markdown;
mod noise;
mod summary;
mod terminal;
mod words;

use std::path::PathBuf;

use checker::history::visible;
use suite::scenario::FaultModel;
use suite::{Language, localized};
use util::exit::Exit;

use self::headings::Heading;
use self::summary::Summary;
pub use self::words::verdict as verdict_in_cell;
use super::gate::Comparison;
use super::{Column, Note, Profile, RowHeading};
use crate::{Answer, AnswerVerdict};

/// Marks a row whose fault consensus does not promise to survive.
const OUTSIDE_MARK: &str = "†";

pub struct Table {
    language: Language,
    title: String,
    /// Says that cells are missing.
    warning: Option<String>,
    headings: Vec<Heading>,
    summary: Summary,
    sections: Vec<Section>,
    /// For each column, its store and the counts of its verdicts.
    stores: Vec<String>,
    /// A cell refers to one of them by its position, counted from 1.
    footnotes: Vec<Footnote>,
    legend: Vec<String>,
    /// The part of the legend that a terminal shows too.
    limits: Vec<String>,
    gate: Option<Gate>,
}

/// The rows of one topic, or those with the same result in every column.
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
    verdict: Option<AnswerVerdict>,
    word: String,
    /// What became of the data and of the service.
    brief: String,
    details: Vec<String>,
    page: Option<PathBuf>,
    footnotes: Vec<usize>,
    /// Whether the first column of the same store has the same result.
    is_like_first_of_store: bool,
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
    pub fn new(profile: &Profile, comparison: Option<&Comparison>, language: Language) -> Self {
        let headings = Heading::of_all(profile, language);
        let mut table = Self {
            language,
            title: profile
                .title
                .as_ref()
                .map_or_else(|| words::title(&headings, language), |title| plain(title.get(language))),
            warning: words::warning(profile, language),
            summary: Summary::new(profile, &headings, language),
            sections: Vec::new(),
            stores: profile
                .columns
                .iter()
                .zip(&headings)
                .map(|(column, heading)| words::store(column, heading, language))
                .collect(),
            headings,
            footnotes: Vec::new(),
            legend: legend::lines(profile, language),
            limits: legend::limits(profile, language),
            gate: comparison.map(|comparison| words::gate(profile, comparison, language)),
        };
        let is_asked =
            |row: &&RowHeading| profile.columns.iter().any(|column| column.cells.contains_key(&row.id));
        let (same_everywhere, rows): (Vec<&RowHeading>, Vec<&RowHeading>) =
            profile.rows.iter().filter(is_asked).partition(|row| is_same_everywhere(profile, row));
        for alike in rows.chunk_by(|one, other| one.topic == other.topic) {
            let rows = alike.iter().map(|row| table.row(profile, row)).collect();
            table.sections.push(Section { title: words::topic(alike[0].topic, language), rows });
        }
        if !same_everywhere.is_empty() {
            let rows = same_everywhere.iter().map(|row| table.row(profile, row)).collect();
            table.sections.push(Section { title: words::same_result_heading(language), rows });
        }
        table
    }

    fn row(&mut self, profile: &Profile, row: &RowHeading) -> TableRow {
        let mut situation = plain(row.situation.text(self.language));
        situation.extend(words::unusual_size(profile, &row.id, self.language));
        if row.fault_model == FaultModel::Outside {
            situation += &format!(" {OUTSIDE_MARK}");
        }
        let mut cells = Vec::new();
        for (position, column) in profile.columns.iter().enumerate() {
            let first = &profile.columns[self.headings[position].first_of_store];
            let is_like_first_of_store = match [first, column].map(|column| column.answer(&row.id)) {
                [Some(of_first), Some(own)] => {
                    let brief = |answer, column| noise::filter(answer, column).brief(self.language);
                    alike::are_alike(of_first, own)
                        || (of_first.verdict == own.verdict && brief(of_first, first) == brief(own, column))
                }
                [None, None] => first.cells.contains_key(&row.id) == column.cells.contains_key(&row.id),
                _ => false,
            };
            cells.push(TableCell { is_like_first_of_store, ..self.cell(column, &row.id, &profile.notes) });
        }
        TableRow { id: plain(&row.id), situation, cells }
    }

    fn cell(&mut self, column: &Column, id: &str, notes: &[Note]) -> TableCell {
        let language = self.language;
        let Some(cell) = column.cells.get(id) else {
            return TableCell { word: words::no_answer(false, language), ..TableCell::default() };
        };
        let Some(answer) = &cell.answer else {
            return TableCell {
                word: words::no_answer(true, language),
                details: cell.failure.iter().map(|why| plain(why)).collect(),
                ..TableCell::default()
            };
        };
        let mut details: Vec<String> = answer.sentences(language).iter().map(|line| plain(line)).collect();
        details.extend(words::attempts(&cell.earlier_attempts, language));
        let notes: Vec<&Note> = notes.iter().filter(|note| note.applies_to(column, id)).collect();
        let measured = noise::filter(answer, column).brief(language);
        let noted = notes.iter().filter_map(|note| note.brief.as_ref()).map(|text| text.get(language));
        let parts: Vec<&str> = noted.chain([measured.as_str()]).filter(|part| !part.is_empty()).collect();
        TableCell {
            verdict: Some(answer.verdict),
            word: words::verdict(answer.verdict, language),
            brief: plain(&parts.join(&localized!(language, "，", ", "))),
            details,
            page: answer.page.clone(),
            footnotes: notes.iter().map(|note| self.footnote(note)).collect(),
            ..TableCell::default()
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

/// Whether a row has an answer in several columns, and tells none of them from another.
fn is_same_everywhere(profile: &Profile, row: &RowHeading) -> bool {
    let answers: Option<Vec<&Answer>> = profile.columns.iter().map(|column| column.answer(&row.id)).collect();
    answers.is_some_and(|answers| {
        answers.len() > 1
            && answers.iter().all(|one| answers.iter().all(|other| alike::are_alike(one, other)))
    })
}

/// A setting, marked as code for the formats that can show that.
fn code(text: &str) -> String {
    format!("`{}`", text.replace('`', "'"))
}

/// A text on one line, safe for a terminal.
fn plain(text: &str) -> String {
    visible(&text.split_whitespace().collect::<Vec<_>>().join(" ")).into_owned()
}
