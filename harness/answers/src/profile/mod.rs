//! A profile: the answers of one or several stores to the black-box questions, as one table.
//!
//! These types are the format of `profile.json`, so a new field needs a default. Invariant: a cell that was planned and has no
//! answer stays in the table, and keeps the profile from being complete.

mod columns;
pub mod file;
pub mod gate;
mod known;
mod label;
pub mod limit;
pub mod merge;
mod notes;
mod outages;
pub mod render;
pub mod resume;
mod selection;
#[cfg(test)]
mod tests;
mod worsening;

use std::collections::{BTreeMap, BTreeSet};

pub use columns::{ColumnPlan, ColumnsFile};
pub use label::Label;
pub use notes::{Note, NoteKind};
pub use outages::Growth;
use runs::StoreMatch;
use runs::part::Part;
pub use selection::Selection;
use serde::{Deserialize, Serialize};
use suite::scenario::{FaultModel, Majority, Topic};
use suite::{Bilingual, Language};
use util::exit::Exit;

use crate::{Answer, AnswerVerdict, Calibration, Identity, Row, Violation};

const FORMAT: u32 = 1;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Profile {
    format: u32,
    /// The release of raftcheck that wrote it.
    release: String,
    pub title: Option<Text>,
    pub selection: Selection,
    /// In every column, a longer outage is a stall. Profiles of older releases have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage_limit_ms: Option<u64>,
    /// A part has only its own cells, but the rows and columns of all parts.
    pub part: Option<Part>,
    /// The baseline and the exit code of a part. `None` in a whole profile, and in parts of older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part_gate: Option<PartGate>,
    /// Whether the command came to its end.
    pub is_finished: bool,
    /// Whether it was made of parts.
    #[serde(default)]
    is_merged: bool,
    /// A checksum of the cells that the last `--update` was to ask.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    update: Option<u32>,
    #[serde(serialize_with = "util::json_records::list")]
    pub rows: Vec<RowHeading>,
    pub columns: Vec<Column>,
    #[serde(default)]
    pub notes: Vec<Note>,
}

/// What a part was compared with, and how it ended. The merge needs both.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PartGate {
    /// A copy of the baseline, because the CI job that merges the parts may not have its file.
    pub baseline: Option<Box<Profile>>,
    /// `None` until the command has ended.
    pub exit: Option<Exit>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RowHeading {
    /// `question/cell`.
    pub id: String,
    pub topic: Topic,
    pub question: Bilingual,
    pub situation: Bilingual,
    pub fault_model: FaultModel,
    /// Whether the fault leaves no majority. Profiles of older releases do not say.
    #[serde(default)]
    loses_majority: bool,
    /// Whether the fault is undone at once. Profiles of older releases do not say.
    #[serde(default)]
    is_brief: bool,
    /// The checksum of the scenario's file.
    scenario: u32,
}

/// One store with its settings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Column {
    pub title: String,
    #[serde(default, skip_serializing_if = "Label::is_empty")]
    pub label: Label,
    pub store: Identity,
    /// `None` until the store has been started.
    pub calibration: Option<Calibration>,
    pub measured: Option<Measured>,
    /// The name of the folder with its runs and its calibration.
    pub folder: Option<String>,
    /// By the id of the row. A row that was not asked of this store has no cell.
    #[serde(serialize_with = "util::json_records::map")]
    pub cells: BTreeMap<String, Cell>,
}

/// When a column was measured, and under what load.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Measured {
    pub date: String,
    pub cores: usize,
    /// The number of clusters that ran at the same time.
    pub jobs: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Cell {
    /// The checksum of the scenario's file when the cell was asked.
    scenario: u32,
    pub answer: Option<Answer>,
    /// The verdicts of earlier attempts, each of which was worse than a baseline.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_attempts: Vec<AnswerVerdict>,
    /// The answers of those attempts. Profiles of older releases have none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    earlier_answers: Vec<Answer>,
    /// Why the harness could not answer it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
}

/// A text of the user, in one language or in both.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged, expecting = "a text, or one for each language as { en: ..., zh: ... }")]
pub enum Text {
    Plain(String),
    Both(Bilingual),
}

impl Text {
    fn get(&self, language: Language) -> &str {
        match self {
            Text::Plain(text) => text,
            Text::Both(texts) => texts.text(language),
        }
    }
}

impl Profile {
    /// A table without answers. The cells are dealt out to the parts in turn.
    pub fn plan(rows: &[Row], mut columns: Vec<Column>, selection: Selection, part: Option<Part>) -> Self {
        let rows: Vec<RowHeading> = rows.iter().map(RowHeading::new).collect();
        let cells = (0..columns.len()).flat_map(|column| rows.iter().map(move |row| (column, row)));
        for (column, row) in part.unwrap_or(Part::WHOLE).share_of(cells) {
            columns[column].cells.insert(row.id.clone(), Cell::pending(row));
        }
        Self {
            format: FORMAT,
            release: env!("CARGO_PKG_VERSION").to_owned(),
            title: None,
            selection,
            outage_limit_ms: None,
            part,
            part_gate: None,
            is_finished: false,
            is_merged: false,
            update: None,
            rows,
            columns,
            notes: Vec::new(),
        }
    }

    pub fn cells(&self) -> impl Iterator<Item = &Cell> {
        self.columns.iter().flat_map(|column| column.cells.values())
    }

    pub fn answers(&self) -> impl Iterator<Item = &Answer> {
        self.columns.iter().flat_map(Column::answers)
    }

    /// The number of cells without an answer.
    pub fn pending(&self) -> usize {
        self.cells().filter(|cell| cell.answer.is_none()).count()
    }

    /// Whether the profile has any columns. A part has none if its command has not got as far as looking at
    /// its stores.
    pub fn is_planned(&self) -> bool {
        !self.columns.is_empty()
    }

    pub fn is_complete(&self) -> bool {
        self.is_finished && self.pending() == 0
    }

    /// Whether any cell has a verdict other than `not-tested`.
    pub fn has_verdicts(&self) -> bool {
        self.answers().any(|answer| answer.verdict != AnswerVerdict::NotTested)
    }

    pub fn column(&self, title: &str) -> Option<&Column> {
        self.columns.iter().find(|column| column.title == title)
    }

    /// Adds the rows of another profile, whose cells are in this one already. Rows without any cell are dropped.
    fn add_rows_of(&mut self, other: &Profile) {
        for row in &other.rows {
            match self.rows.iter_mut().find(|own| own.id == row.id) {
                Some(own) => own.clone_from(row),
                None => self.rows.push(row.clone()),
            }
        }
        let asked: BTreeSet<&String> = self.columns.iter().flat_map(|column| column.cells.keys()).collect();
        self.rows.retain(|row| asked.contains(&row.id));
        self.rows.sort_by_cached_key(|row| (row.topic, selection::question_of(&row.id).to_owned()));
        self.selection = if self.selection.has_all_rows() || other.selection.has_all_rows() {
            Selection::default()
        } else {
            Selection {
                questions: self.rows.iter().map(|row| row.id.clone()).collect(),
                ..Selection::default()
            }
        };
    }
}

impl RowHeading {
    fn new(row: &Row) -> Self {
        Self {
            id: row.id(),
            topic: row.topic,
            question: row.title.clone(),
            situation: row.situation.text.clone(),
            fault_model: row.situation.fault_model,
            loses_majority: row.situation.majority == Majority::Lost,
            is_brief: row.situation.is_brief,
            scenario: crc32fast::hash(row.text.as_bytes()),
        }
    }
}

impl Column {
    pub fn new(title: String, store: Identity) -> Self {
        Self {
            title,
            label: Label::default(),
            store,
            calibration: None,
            measured: None,
            folder: None,
            cells: BTreeMap::new(),
        }
    }

    fn answer(&self, id: &str) -> Option<&Answer> {
        self.cells.get(id)?.answer.as_ref()
    }

    fn answers(&self) -> impl Iterator<Item = &Answer> {
        self.cells.values().filter_map(|cell| cell.answer.as_ref())
    }

    fn control_violations(&self) -> &[Violation] {
        self.calibration.as_ref().map_or(&[], |calibration| &calibration.control.violations)
    }

    fn store_match(&self, other: &Column) -> StoreMatch {
        self.store.compare(&other.store)
    }

    fn has_same_store(&self, other: &Column) -> bool {
        self.store_match(other) == StoreMatch::Same
    }
}

impl Cell {
    /// The answer, and those of the earlier attempts.
    pub(crate) fn answers_mut(&mut self) -> impl Iterator<Item = &mut Answer> {
        self.answer.iter_mut().chain(&mut self.earlier_answers)
    }

    fn pending(row: &RowHeading) -> Self {
        Self { scenario: row.scenario, ..Self::default() }
    }

    /// Records a new answer, and moves the previous answer to the earlier attempts. If the new answer would
    /// hide the proof of a violation, it goes there instead, and the previous answer stays.
    pub fn record(&mut self, mut answer: Answer) {
        self.failure = None;
        let Some(own) = &mut self.answer else {
            self.answer = Some(answer);
            return;
        };
        if !known::would_hide_proof(&answer, own) {
            std::mem::swap(own, &mut answer);
        }
        self.earlier_attempts.push(answer.verdict);
        self.earlier_answers.push(answer);
    }
}
