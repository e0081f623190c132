//! Compares a profile with a saved one, the baseline.
//!
//! Invariant: a new violation fails at once, because it has a proof. Any other worsening may come from a busy host, so it fails
//! only if every attempt shows it. A row that had a verdict and has none now is never a pass.

use std::path::Path;

use suite::Language;
use util::exit::{Exit, Failure};

use super::{Cell, Column, Profile, file};
use crate::{Answer, Stall, Verdict};

/// How often a row is asked before a worsening without a proof counts.
const ATTEMPTS: usize = 3;

pub struct Baseline(pub(super) Profile);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ChangeKind {
    Worse,
    /// It is worse, but was not repeated.
    Unconfirmed,
    NoLongerTested,
    Better,
    /// The baseline has no verdict to compare it with.
    New,
}

#[derive(Clone, Debug, PartialEq, serde::Serialize)]
pub struct Change {
    pub kind: ChangeKind,
    pub column: String,
    pub row: String,
    /// `None` if the row was not asked, or has no answer.
    pub before: Option<Verdict>,
    pub now: Option<Verdict>,
    #[serde(skip)]
    answers: [Option<Answer>; 2],
}

#[derive(Clone, Debug, Default, PartialEq, serde::Serialize)]
pub struct Comparison {
    /// The worst comes first.
    pub changes: Vec<Change>,
    /// The number of cells that have a verdict on both sides.
    pub compared: usize,
    /// The number of the baseline's verdicts that `--question`, `--skip` or `--column` has left out.
    pub not_selected: usize,
    #[serde(skip)]
    is_part: bool,
}

impl Baseline {
    /// `path` is a saved profile, or its folder.
    pub fn read(path: &Path) -> Result<Self, Failure> {
        let saved = if path.is_dir() { file::path(path, None) } else { path.to_owned() };
        let profile = file::read(&saved)?;
        let mistake = if profile.part.is_some() {
            "it is only a part. Merge the parts first"
        } else if !profile.is_complete() {
            "it is unfinished. Run its command again to finish it"
        } else if !profile.has_verdicts() {
            "none of its rows was tested"
        } else {
            return Ok(Self(profile));
        };
        Err(Failure::usage(format!("{} cannot be a baseline: {mistake}", saved.display())))
    }

    pub fn selection(&self) -> &super::Selection {
        &self.0.selection
    }

    /// Columns are matched by their titles. A baseline with one column holds for every column.
    fn column_for(&self, title: &str) -> Result<&Column, Failure> {
        if let [only] = self.0.columns.as_slice() {
            return Ok(only);
        }
        self.0.column(title).ok_or_else(|| {
            let titles: Vec<&str> = self.0.columns.iter().map(|column| column.title.as_str()).collect();
            Failure::usage(format!(
                "the baseline has no column `{title}`. Its columns are: {}",
                titles.join(", ")
            ))
        })
    }

    /// Whether a cell is worse than the baseline for a reason that may be noise, and has attempts left.
    pub fn wants_repetition(&self, column: &Column, id: &str) -> bool {
        let before = self.column_for(&column.title).ok().and_then(|column| answer_of(column, id));
        let Some(cell) = column.cells.get(id) else { return false };
        let is_doubtful = match kind_of_change(before, Some(cell)) {
            Some(ChangeKind::Unconfirmed) => true,
            Some(ChangeKind::NoLongerTested) => {
                let reason = cell.answer.as_ref().and_then(|answer| answer.not_tested.as_ref());
                reason.is_some_and(|reason| reason.may_be_transient())
            }
            _ => false,
        };
        is_doubtful && cell.earlier_attempts.len() + 1 < ATTEMPTS
    }

    /// It fails if the baseline has no column for one of the profile.
    pub fn compare(&self, profile: &Profile) -> Result<Comparison, Failure> {
        let mut comparison = Comparison { is_part: profile.part.is_some(), ..Comparison::default() };
        for column in &profile.columns {
            comparison.add_column(profile, self.column_for(&column.title)?, column);
        }
        if self.0.columns.len() > 1 {
            for dropped in self.0.columns.iter().filter(|column| profile.column(&column.title).is_none()) {
                comparison.add_column(
                    profile,
                    dropped,
                    &Column::new(dropped.title.clone(), dropped.store.clone()),
                );
            }
        }
        comparison.changes.sort_by_key(|change| change.kind);
        Ok(comparison)
    }
}

impl Comparison {
    fn add_column(&mut self, profile: &Profile, baseline: &Column, column: &Column) {
        let dropped = baseline.cells.keys().filter(|id| !column.cells.contains_key(*id));
        for id in column.cells.keys().chain(dropped) {
            let before = answer_of(baseline, id);
            let now = answer_of(column, id);
            let cell = column.cells.get(id);
            if cell.is_none()
                && !(profile.selection.has_row(id) && profile.selection.has_column(&column.title))
            {
                self.not_selected += usize::from(before.is_some_and(is_tested));
                continue;
            }
            // Another part has this cell, and the merge notices if none has.
            if cell.is_none() && self.is_part {
                continue;
            }
            self.compared += usize::from(before.is_some_and(is_tested) && now.is_some_and(is_tested));
            if let Some(kind) = kind_of_change(before, cell) {
                self.changes.push(Change {
                    kind,
                    column: column.title.clone(),
                    row: id.clone(),
                    before: before.map(|answer| answer.verdict),
                    now: now.map(|answer| answer.verdict),
                    answers: [before.cloned(), now.cloned()],
                });
            }
        }
    }

    pub fn exit(&self) -> Exit {
        match self.changes.first().map(|change| change.kind) {
            Some(ChangeKind::Worse) => Exit::Differs,
            Some(ChangeKind::Unconfirmed | ChangeKind::NoLongerTested) => Exit::Inconclusive,
            _ if self.compared == 0 && !self.is_part => Exit::Vacuous,
            _ => Exit::AsExpected,
        }
    }
}

impl Change {
    /// "safe → stalls (12.0 s)".
    pub(super) fn transition(&self, language: Language) -> String {
        let text = |answer: &Option<Answer>| {
            let Some(answer) = answer else { return localized!(language, "没有结果", "no answer") };
            let word = answer.verdict.word(language);
            let brief = answer.brief(language);
            if brief.is_empty() {
                word.to_owned()
            } else {
                localized!(language, "{word}（{brief}）", "{word} ({brief})")
            }
        };
        self.answers.each_ref().map(text).join(" → ")
    }
}

fn answer_of<'a>(column: &'a Column, id: &str) -> Option<&'a Answer> {
    column.cells.get(id)?.answer.as_ref()
}

fn is_tested(answer: &Answer) -> bool {
    answer.verdict != Verdict::NotTested
}

fn has_violation(answer: &Answer) -> bool {
    matches!(answer.verdict, Verdict::Unsafe | Verdict::UnsafeWithoutFault)
        || !answer.without_fault.is_empty()
}

fn kind_of_change(before: Option<&Answer>, cell: Option<&Cell>) -> Option<ChangeKind> {
    let now = cell.and_then(|cell| cell.answer.as_ref());
    let Some(before) = before else {
        // A new release of raftcheck may bring new questions. They fail no job until they are in the baseline.
        return now.filter(|now| is_tested(now)).map(|_| ChangeKind::New);
    };
    let Some(now) = now.filter(|now| is_tested(now)) else {
        return if is_tested(before) { Some(ChangeKind::NoLongerTested) } else { None };
    };
    if has_violation(now) && !has_violation(before) {
        return Some(ChangeKind::Worse);
    }
    if !is_tested(before) {
        return Some(ChangeKind::New);
    }
    if is_worse(before, now) {
        let earlier = cell.map_or(&[][..], |cell| &cell.earlier_attempts);
        let is_confirmed =
            earlier.len() + 1 >= ATTEMPTS && earlier.iter().any(|verdict| *verdict != Verdict::NotTested);
        return Some(if is_confirmed { ChangeKind::Worse } else { ChangeKind::Unconfirmed });
    }
    if is_worse(now, before) { Some(ChangeKind::Better) } else { None }
}

/// Durations are not compared, because they depend on the host.
fn is_worse(before: &Answer, now: &Answer) -> bool {
    let loses_writes =
        |answer: &Answer| answer.numbers.as_ref().is_some_and(|numbers| numbers.lost_writes > Some(0));
    let is_unavoidable = |answer: &Answer| answer.stall == Some(Stall::WithoutMajority);
    match (before.verdict, now.verdict) {
        (Verdict::Unsafe, Verdict::Unsafe) => loses_writes(now) && !loses_writes(before),
        (Verdict::Stalls, Verdict::Stalls) => is_unavoidable(before) && !is_unavoidable(now),
        (before, now) => now.severity() > before.severity(),
    }
}
