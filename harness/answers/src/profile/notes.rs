//! What a person has found out about a cell: that the store documents this behaviour, that it looks like a bug, or that no
//! store survives the fault.
//!
//! Invariant: a note explains one verdict, so it is hidden when the cell has another. It never changes a verdict or an exit code.

use std::path::Path;

use serde::{Deserialize, Serialize};
use util::exit::Failure;

use super::file::read_yaml;
use super::selection::names_row;
use super::{Column, Profile, Text};
use crate::AnswerVerdict;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Note {
    /// The title of a column, or a product for all its columns.
    pub column: String,
    /// `question/cell`, or `question` for all its rows.
    pub row: String,
    #[serde(default = "usual_verdict")]
    pub verdict: AnswerVerdict,
    pub kind: NoteKind,
    pub link: Option<String>,
    pub text: Option<Text>,
    /// A few words that the cell itself shows before its numbers, such as "split cluster".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brief: Option<Text>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoteKind {
    Documented,
    #[serde(alias = "suspected bug")]
    SuspectedBug,
    /// No store can promise to survive the fault, such as a restore of all nodes from old copies.
    OutsideFaultModel,
    Remark,
}

fn usual_verdict() -> AnswerVerdict {
    AnswerVerdict::Unsafe
}

impl Note {
    pub fn read_all(file: &Path) -> Result<Vec<Note>, Failure> {
        let notes: Vec<Note> = read_yaml(file)?;
        for note in &notes {
            let mistake = if note.link.is_some() && note.web_link().is_none() {
                "has a `link` that is no http:// or https:// address"
            } else if note.kind == NoteKind::Documented && note.link.is_none() {
                "is `documented`, so it needs the `link` to that documentation"
            } else {
                continue;
            };
            let file = file.display();
            return Err(Failure::usage(format!(
                "{file}: the note on {} of {} {mistake}",
                note.row, note.column
            )));
        }
        Ok(notes)
    }

    /// The link, if it is safe to put on a page. A saved profile may come from anywhere.
    pub(super) fn web_link(&self) -> Option<&str> {
        let link = self.link.as_deref()?;
        let is_web = link.starts_with("https://") || link.starts_with("http://");
        let is_plain = !link.contains(|c: char| c.is_whitespace() || c.is_control() || "<>\"|\\".contains(c));
        if is_web && is_plain { Some(link) } else { None }
    }

    pub(super) fn names(&self, column: &Column) -> bool {
        self.column == column.title || column.label.product.as_ref() == Some(&self.column)
    }

    pub(super) fn applies_to(&self, column: &Column, id: &str) -> bool {
        let answer = column.cells.get(id).and_then(|cell| cell.answer.as_ref());
        self.names(column)
            && names_row(&self.row, id)
            && answer.is_some_and(|answer| answer.verdict == self.verdict)
    }
}

impl Profile {
    /// The notes that fit no cell, although their row and their column were asked for.
    pub fn unused_notes(&self) -> impl Iterator<Item = &Note> {
        self.notes.iter().filter(|note| {
            let is_used = |column: &Column| column.cells.keys().any(|id| note.applies_to(column, id));
            self.selection.has_row(&note.row)
                && self.selection.has_column(&note.column)
                && !self.columns.iter().any(is_used)
        })
    }
}
