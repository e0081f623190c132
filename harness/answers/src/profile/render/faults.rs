//! The kinds of faults, in the few words that a summary has room for.
//!
//! Invariant: a kind names only what a scenario injects, and never its outcome. A row of no kind is named by its own situation.

use std::sync::LazyLock;

use serde::Deserialize;
use suite::{Language, localized};

use super::plain;
use crate::profile::RowHeading;
use crate::profile::selection::names_row;

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Index {
    failover_row: String,
    kinds: Vec<Kind>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Kind {
    en: String,
    zh: String,
    rows: Vec<String>,
}

/// The test below fails if the file cannot be read.
static INDEX: LazyLock<Index> =
    LazyLock::new(|| serde_yaml::from_str(include_str!("faults.yaml")).unwrap_or_default());

/// The id of the row that measures a failover.
pub(super) fn failover_row() -> &'static str {
    &INDEX.failover_row
}

/// The names of the faults of these rows, each with its number of rows.
pub(super) fn of(rows: &[&RowHeading], language: Language) -> Vec<(String, usize)> {
    let mut positions: Vec<(usize, &RowHeading)> = rows.iter().map(|row| (position(&row.id), *row)).collect();
    positions.sort_by_key(|(position, _)| *position);
    let name = |(position, row): (usize, &RowHeading)| match INDEX.kinds.get(position) {
        Some(kind) => localized!(language, &kind.zh, &kind.en).clone(),
        None => format!("\"{}\"", plain(row.situation.text(language))),
    };
    let names: Vec<String> = positions.into_iter().map(name).collect();
    names.chunk_by(|one, other| one == other).map(|alike| (alike[0].clone(), alike.len())).collect()
}

fn position(id: &str) -> usize {
    INDEX
        .kinds
        .iter()
        .position(|kind| kind.rows.iter().any(|name| names_row(name, id)))
        .unwrap_or(INDEX.kinds.len())
}

#[cfg(test)]
mod tests {
    use suite::scenario::FaultModel;

    use super::*;

    #[test]
    fn each_row_within_the_fault_model_has_a_kind_and_each_kind_names_rows() {
        let rows = crate::rows().unwrap();
        for row in rows.iter().filter(|row| row.situation.fault_model == FaultModel::Inside) {
            assert!(position(&row.id()) < INDEX.kinds.len(), "add {} to faults.yaml", row.id());
        }
        for name in INDEX.kinds.iter().flat_map(|kind| &kind.rows) {
            assert!(rows.iter().any(|row| names_row(name, &row.id())), "there is no row {name}");
        }
    }
}
