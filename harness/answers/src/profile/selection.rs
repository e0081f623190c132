//! Which rows and columns a profile was asked for.

use serde::{Deserialize, Serialize};
use util::exit::Failure;
use util::suggest;

use crate::Row;

/// A row is named as `question/cell`, and all rows of a question as `question`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Selection {
    /// Empty for all questions.
    pub questions: Vec<String>,
    pub skipped: Vec<String>,
    /// Titles. Empty for all columns.
    pub columns: Vec<String>,
}

impl Selection {
    pub fn has_all_rows(&self) -> bool {
        self.questions.is_empty() && self.skipped.is_empty()
    }

    pub fn has_row(&self, id: &str) -> bool {
        let is_among = |names: &[String]| names.iter().any(|name| names_row(name, id));
        (self.questions.is_empty() || is_among(&self.questions)) && !is_among(&self.skipped)
    }

    pub fn has_column(&self, title: &str) -> bool {
        self.columns.is_empty() || self.columns.iter().any(|own| own == title)
    }

    /// Fails if a name fits none of these rows, so that a typing error does not silently ask less.
    pub fn check(&self, rows: &[Row]) -> Result<(), Failure> {
        let ids: Vec<String> = rows.iter().map(Row::id).collect();
        for name in self.questions.iter().chain(&self.skipped) {
            if ids.iter().any(|id| names_row(name, id)) {
                continue;
            }
            let known: Vec<&str> = ids.iter().flat_map(|id| [question_of(id), id]).collect();
            let hint = suggest::did_you_mean(name, &known)
                .unwrap_or_else(|| "`raftcheck profile STORE --dry-run` lists them".to_owned());
            return Err(Failure::usage(format!("there is no black-box question `{name}`; {hint}")));
        }
        Ok(())
    }
}

/// Whether a name is this id, or the question of it.
pub(super) fn names_row(name: &str, id: &str) -> bool {
    name == id || name == question_of(id)
}

pub(super) fn question_of(id: &str) -> &str {
    id.split_once('/').map_or(id, |(question, _)| question)
}
