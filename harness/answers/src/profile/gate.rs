//! Compares a profile with a saved one, the baseline.
//!
//! Invariant: a new violation fails at once and is never repeated, whatever the verdict of its row, because it has a proof. Any other
//! worsening may come from a busy host, so it fails only if every attempt shows it. A row that had a verdict and has none now is
//! never a pass.
//!
//! A new violation fails even if the scenario of its row has changed. The message then says so.

use suite::scenario::FaultModel;
use suite::{Language, localized};
use util::exit::{Exit, Failure};

use super::known::{self, KnownViolations};
use super::worsening::{self, ATTEMPTS, Reference};
use super::{Column, Growth, PartGate, Profile, RowHeading};
use crate::{Answer, AnswerVerdict};

/// Stands for the control run in a list of changes.
const CONTROL_ROW: &str = "control";

#[derive(Clone, PartialEq)]
pub struct Baseline(pub(super) Profile);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ChangeKind {
    Worse,
    /// The result is worse than the baseline, but was not repeated.
    Unconfirmed,
    NoLongerTested,
    /// The result looks worse than the baseline, but another outage limit, a changed scenario or noise
    /// explains that.
    NotCounted,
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
    pub before: Option<AnswerVerdict>,
    pub now: Option<AnswerVerdict>,
    /// The checks that are violated now, and that no violation of the baseline explains.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub new_violations: Vec<String>,
    /// The outages that every attempt has shown to be longer than noise explains.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub grown_outages: Vec<Growth>,
    /// Whether the baseline was measured with another version of the row's scenario.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_scenario_changed: bool,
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
    /// Leaves out the links and the durations of the rows, so that all copies of one baseline are equal.
    pub(super) fn new(profile: &Profile) -> Self {
        let mut profile = profile.without_links();
        for cell in profile.columns.iter_mut().flat_map(|column| column.cells.values_mut()) {
            cell.answer.iter_mut().chain(&mut cell.earlier_answers).for_each(|answer| answer.seconds = 0.0);
        }
        Self(profile)
    }

    pub fn selection(&self) -> &super::Selection {
        &self.0.selection
    }

    pub fn outage_limit_ms(&self) -> Option<u64> {
        self.0.outage_limit_ms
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
    pub fn wants_repetition(&self, profile: &Profile, column: &Column, id: &str) -> bool {
        let (Ok(baseline), Some(cell)) = (self.column_for(&column.title), column.cells.get(id)) else {
            return false;
        };
        let is_doubtful =
            match Change::from_row(&profile.rows, baseline, column, id).map(|change| change.kind) {
                Some(ChangeKind::Unconfirmed) => true,
                Some(ChangeKind::NoLongerTested) => {
                    let reason = cell.answer.as_ref().and_then(|answer| answer.not_tested.as_ref());
                    reason.is_some_and(|reason| reason.may_be_transient())
                }
                _ => false,
            };
        is_doubtful && cell.earlier_attempts.len() + 1 < ATTEMPTS
    }

    /// Compares `profile` with the baseline. Fails if a column of the profile has no counterpart in the
    /// baseline.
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

impl PartGate {
    pub fn new(baseline: Option<&Baseline>) -> Self {
        Self { baseline: baseline.map(|baseline| Box::new(baseline.0.clone())), exit: None }
    }
}

impl Comparison {
    fn add_column(&mut self, profile: &Profile, baseline: &Column, column: &Column) {
        let dropped = baseline.cells.keys().filter(|id| !column.cells.contains_key(*id));
        for id in column.cells.keys().chain(dropped) {
            let before = baseline.answer(id);
            let now = column.answer(id);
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
            self.changes.extend(Change::from_row(&profile.rows, baseline, column, id));
        }
        self.changes.extend(Change::from_control_run(baseline, column));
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
    fn from_row(rows: &[RowHeading], baseline: &Column, column: &Column, id: &str) -> Option<Self> {
        let before = baseline.answer(id);
        let now = column.answer(id);
        let scenarios = [baseline, column].map(|column| column.cells.get(id).map(|cell| cell.scenario));
        let has_scenario_changed = matches!(scenarios, [Some(old), Some(new)] if old != new);
        let mut new_violations =
            now.map(|now| KnownViolations::new(baseline, before).new_in(now)).unwrap_or_default();
        // Such a row is not repeated to confirm a complaint. Outside the fault model, a store may rightly complain about its loss.
        if let (Some(before), Some(now)) = (before, now)
            && !has_scenario_changed
            && known::shows_more_than_stale_reads(now)
            && rows.iter().any(|row| row.id == id && row.fault_model == FaultModel::Inside)
        {
            new_violations.extend(known::new_complaints(before, now));
        }
        let mut change = Self {
            kind: ChangeKind::Worse,
            column: column.title.clone(),
            row: id.to_owned(),
            before: before.map(|answer| answer.verdict),
            now: now.map(|answer| answer.verdict),
            new_violations,
            grown_outages: Vec::new(),
            has_scenario_changed,
            answers: [before.cloned(), now.cloned()],
        };
        if change.new_violations.is_empty() {
            change.kind = change.kind_without_proof(rows, baseline, column)?;
        }
        Some(change)
    }

    /// The kind of a change that violates no new check. It also fills in the outages that have grown.
    fn kind_without_proof(
        &mut self,
        rows: &[RowHeading],
        baseline: &Column,
        column: &Column,
    ) -> Option<ChangeKind> {
        let before = baseline.answer(&self.row).filter(|before| is_tested(before));
        let Some(now) = column.answer(&self.row).filter(|now| is_tested(now)) else {
            return before.map(|_| ChangeKind::NoLongerTested);
        };
        if has_unnamed_violation(now) && !before.is_some_and(is_wrong) {
            return Some(ChangeKind::Worse);
        }
        let (Some(before), Some(row)) = (before, rows.iter().find(|row| row.id == self.row)) else {
            return Some(ChangeKind::New);
        };
        let reference = Reference::new(row, baseline, before, self.has_scenario_changed);
        if let Some(worsening) = reference.worsening(column.cells.get(&self.row)?, now) {
            self.grown_outages = worsening.grown_outages;
            Some(if worsening.is_confirmed { ChangeKind::Worse } else { ChangeKind::Unconfirmed })
        } else if reference.looks_worse(now) {
            Some(ChangeKind::NotCounted)
        } else {
            reference.is_better(now).then_some(ChangeKind::Better)
        }
    }

    /// The new violations of the control run that no row reports, for example because none could be run.
    fn from_control_run(baseline: &Column, column: &Column) -> Option<Self> {
        let mut new_violations =
            KnownViolations::new(baseline, None).new_without_fault(column.control_violations());
        let of_rows = || column.answers().flat_map(|answer| &answer.without_fault);
        new_violations.retain(|check| of_rows().all(|violation| violation.check != *check));
        (!new_violations.is_empty()).then(|| Self {
            kind: ChangeKind::Worse,
            column: column.title.clone(),
            row: CONTROL_ROW.to_owned(),
            before: None,
            now: Some(AnswerVerdict::UnsafeWithoutFault),
            new_violations,
            grown_outages: Vec::new(),
            has_scenario_changed: false,
            answers: [None, None],
        })
    }

    /// "safe → stalls (12.0 s)", and then why that counts or does not.
    pub(super) fn description(&self, language: Language) -> String {
        let mut sentences = vec![self.result(language)];
        sentences.extend(self.grown_outages.iter().map(|growth| growth.sentence(language)));
        sentences.extend(self.remark(language));
        sentences.join(&localized!(language, "。", ". "))
    }

    /// Whether the baseline was measured in another way than this answer, so that a new one should be saved.
    pub(super) fn is_outdated(&self) -> bool {
        !matches!(self.kind, ChangeKind::Better | ChangeKind::New)
            && (self.has_scenario_changed || (self.new_violations.is_empty() && self.has_other_limit()))
    }

    fn has_other_limit(&self) -> bool {
        matches!(&self.answers, [Some(before), Some(now)]
            if is_tested(before) && is_tested(now) && !worsening::have_one_limit(before, now))
    }

    fn remark(&self, language: Language) -> Option<String> {
        Some(match self.kind {
            ChangeKind::Better | ChangeKind::New => return None,
            _ if self.has_scenario_changed && !self.new_violations.is_empty() => localized!(
                language,
                "基线保存之后场景改变了，所以这个问题可能一直存在",
                "The scenario has changed since the baseline, so the store may always have had this fault"
            ),
            _ if self.has_scenario_changed => {
                localized!(language, "基线保存之后场景改变了", "The scenario has changed since the baseline")
            }
            ChangeKind::NotCounted if self.has_other_limit() => {
                localized!(
                    language,
                    "基线用的是另一个中断上限",
                    "The baseline was judged by another outage limit"
                )
            }
            ChangeKind::NotCounted => localized!(language, "这在正常波动之内", "That is within the noise"),
            _ => return None,
        })
    }

    /// The two verdicts, and the checks that are newly violated.
    fn result(&self, language: Language) -> String {
        let checks = self.new_violations.join(", ");
        let transition = self.transition(language);
        let without_fault = self.answers[1].iter().flat_map(|now| &now.without_fault);
        let needs_no_fault =
            |check: &String| without_fault.clone().any(|violation| violation.check == *check);
        if self.row == CONTROL_ROW {
            localized!(
                language,
                "无故障的运行新违反了 {checks}",
                "the run without a fault now violates {checks}"
            )
        } else if checks.is_empty() {
            transition
        } else if self.new_violations.iter().all(needs_no_fault) {
            localized!(
                language,
                "{transition}。无故障时新违反的检查：{checks}",
                "{transition}. Newly violated without a fault: {checks}"
            )
        } else {
            localized!(
                language,
                "{transition}。新违反的检查：{checks}",
                "{transition}. Newly violated: {checks}"
            )
        }
    }

    fn transition(&self, language: Language) -> String {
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

fn is_tested(answer: &Answer) -> bool {
    answer.verdict != AnswerVerdict::NotTested
}

/// Whether a verdict reports a violation although the answer names no check, as in a file that was edited.
fn has_unnamed_violation(answer: &Answer) -> bool {
    is_wrong(answer) && answer.violations.is_empty() && answer.without_fault.is_empty()
}

fn is_wrong(answer: &Answer) -> bool {
    matches!(answer.verdict, AnswerVerdict::Unsafe | AnswerVerdict::UnsafeWithoutFault)
}
