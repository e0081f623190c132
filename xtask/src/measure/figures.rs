//! The saved figures, from which the pages are written.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};
use util::exit::Failure;
use util::files;

use crate::commit::Commit;
use crate::optimised::{Build, root};

const FILE: &str = "docs/evidence/figures.json";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Figure {
    pub(super) id: String,
    /// The row of the figure in the table of scores.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) score: Option<Score>,
    /// What ran, as a phrase.
    pub(super) sample: String,
    /// The stores that could not be installed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) not_run: Vec<String>,
    pub(super) origin: Origin,
    /// Texts that a sentence can quote, by their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) values: BTreeMap<String, String>,
    /// The lines of its own table, in Markdown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) table: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Score {
    pub(super) title: String,
    pub(super) result: String,
}

impl Figure {
    pub(super) fn new(id: &str, sample: impl Into<String>) -> Self {
        Self { id: id.to_owned(), sample: sample.into(), ..Self::default() }
    }

    pub(super) fn scored(self, title: &str, result: impl Into<String>) -> Self {
        Self { score: Some(Score { title: title.to_owned(), result: result.into() }), ..self }
    }

    pub(super) fn with_value(mut self, name: &str, value: impl ToString) -> Self {
        self.values.insert(name.to_owned(), value.to_string());
        self
    }

    pub(super) fn with_table(self, head: &[&str], rows: &[Vec<String>]) -> Self {
        Self { table: table(head, rows), ..self }
    }

    /// Takes the table that a benchmark has printed.
    pub(super) fn with_printed_table(self, output: &str) -> Self {
        Self { table: output.lines().map(str::to_owned).collect(), ..self }
    }
}

pub(super) fn table(head: &[&str], rows: &[Vec<String>]) -> Vec<String> {
    let head = [format!("| {} |", head.join(" | ")), format!("|{}", "---|".repeat(head.len()))];
    head.into_iter().chain(rows.iter().map(|row| format!("| {} |", row.join(" | ")))).collect()
}

/// A count with its noun, such as `1 hunt` or `2,538 episodes`.
pub(super) fn counted(count: usize, noun: &str) -> String {
    let mut digits = count.to_string();
    for at in (1..digits.len()).rev().skip(2).step_by(3) {
        digits.insert(at, ',');
    }
    format!("{digits} {noun}{}", if count == 1 { "" } else { "s" })
}

/// The code and the host that have given a figure.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Origin {
    pub(super) build: String,
    pub(super) hardware: String,
}

impl Origin {
    pub(super) fn of_this_host(commit: &Commit, build: Build) -> Self {
        let info = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
        let model = info.lines().find_map(|line| Some(line.strip_prefix("model name")?.split_once(':')?.1));
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let flaw = if build == Build::Unoptimised { ", unoptimised" } else { "" };
        Self {
            build: format!("{} at {commit}{flaw}", env!("CARGO_PKG_VERSION")),
            hardware: format!(
                "{} of {}",
                counted(cores, "core"),
                model.unwrap_or(std::env::consts::ARCH).trim()
            ),
        }
    }
}

/// The figures below `out`. A new copy begins with those of the manual.
pub(super) fn load(out: &Path) -> Result<Vec<Figure>, Failure> {
    let file = if out.join(FILE).exists() { out } else { root() }.join(FILE);
    let bytes = std::fs::read(&file).map_err(|error| files::named(&file, error))?;
    serde_json::from_slice(&bytes)
        .map_err(|error| Failure::harness(format!("{}: {error}. Restore it from git", file.display())))
}

/// Saves these figures in place of those with the same ids, and returns all.
pub(super) fn add(out: &Path, measured: Vec<Figure>) -> Result<Vec<Figure>, Failure> {
    let mut all = load(out)?;
    for figure in measured {
        match all.iter_mut().find(|old| old.id == figure.id) {
            Some(old) => *old = figure,
            None => all.push(figure),
        }
    }
    save(&out.join(FILE), &(serde_json::to_string_pretty(&all).map_err(Failure::harness)? + "\n"))?;
    Ok(all)
}

/// Replaces a file in one step, so that an interruption leaves the old text or the new one.
pub(super) fn save(file: &Path, text: &str) -> Result<(), Failure> {
    if let Some(folder) = file.parent() {
        std::fs::create_dir_all(folder).map_err(|error| files::named(folder, error))?;
    }
    Ok(files::replace(file, text.as_bytes())?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_has_its_thousands_and_its_plural() {
        let words = [1, 999, 2538, 1_000_000].map(|count| counted(count, "run"));
        assert_eq!(words, ["1 run", "999 runs", "2,538 runs", "1,000,000 runs"]);
    }
}
