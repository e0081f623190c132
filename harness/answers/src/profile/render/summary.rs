//! The first screen of a profile: for each column, whether it loses data, whether it reads stale, and how long a failover takes.
//!
//! Invariant: every statement is derived from the cells. A harm gets a "no" only if some run could have shown it, and all counts of
//! a line have one base, which is the situations that were tested.

use std::collections::BTreeSet;

use checker::properties::Harm;
use checker::verdict::counted;
use suite::scenario::FaultModel;
use suite::{Language, localized};

use super::headings::Heading;
use super::{OUTSIDE_MARK, code, faults, plain, words};
use crate::profile::outages::is_cut_short;
use crate::profile::{Column, NoteKind, Profile, RowHeading, known};
use crate::sentences::duration;
use crate::{Answer, AnswerVerdict, Data, Outage};

/// The most kinds of faults that a statement names.
const NAMED_FAULTS_MAX: usize = 3;

pub(super) struct Summary {
    /// The title of the column of stores, and then one for each statement of a line.
    pub(super) headings: Vec<String>,
    /// One for each column of the profile.
    pub(super) lines: Vec<Line>,
    /// Says how to read the counts.
    pub(super) caption: String,
}

pub(super) struct Line {
    pub(super) store: Statement,
    pub(super) statements: Vec<Statement>,
}

/// A few words, and the numbers behind them. Both may be empty.
#[derive(Default)]
pub(super) struct Statement {
    pub(super) text: String,
    pub(super) detail: String,
    pub(super) is_harm: bool,
}

/// What a column of the summary asks about each store.
#[derive(Clone, Copy)]
enum Question {
    Loss,
    StaleReads,
    /// A loss, a stale read or another violation. Faults outside the fault model are counted this way, because they can leave
    /// one replica with writes that the others lack. Whether a run then shows a loss depends only on
    /// whether its reads reach that replica.
    AnyHarm,
}

impl Summary {
    pub(super) fn new(profile: &Profile, headings: &[Heading], language: Language) -> Self {
        let has_outside = rows_of(profile, FaultModel::Outside).next().is_some();
        let questions = [Question::Loss, Question::StaleReads]
            .into_iter()
            .chain(has_outside.then_some(Question::AnyHarm));
        let has_others = profile.columns.iter().any(|column| !other_violations(profile, column).is_empty());
        let mut lines = Vec::new();
        for (column, heading) in profile.columns.iter().zip(headings) {
            let mut statements = Vec::from_iter(
                questions.clone().map(|question| question.statement(profile, column, language)),
            );
            statements.extend(has_others.then(|| others_statement(profile, column, language)));
            statements.extend([failover(column, language), tested(column, language)]);
            let version = heading.further_version().cloned().unwrap_or_default();
            lines.push(Line {
                store: Statement { text: heading.title.clone(), detail: version, is_harm: false },
                statements,
            });
        }
        let mut headings = vec![localized!(language, "存储", "store")];
        headings.extend(questions.map(|question| question.heading(language)));
        headings.extend(has_others.then(|| localized!(language, "其他违规", "other violations")));
        headings.push(localized!(language, "故障切换", "failover"));
        headings.push(localized!(language, "已测试", "tested"));
        Self { headings, lines, caption: caption(profile, has_outside, language) }
    }
}

fn caption(profile: &Profile, has_outside: bool, language: Language) -> String {
    let mut text = localized!(
        language,
        "“否”表示测试过的情形都没有出现这种损害，hunt 仍可能找到它。故障切换是 leader 崩溃后无法写入的时间。",
        "\"No\" means that no tested situation showed it, although a hunt may still find it. A failover is the time without writes after \
         a crash of the leader."
    );
    if has_outside {
        text += &localized!(
            language,
            "共识协议不承诺能承受超出故障模型（{OUTSIDE_MARK}）的故障，例如数据被清空或损坏，所以它们造成的损害单独统计。",
            " Consensus does not promise to survive faults outside the fault model ({OUTSIDE_MARK}), such as erased or corrupted data, so their \
             harm is counted separately."
        );
    }
    text.extend(words::runs_of_cells(profile, language));
    text
}

fn yes_or_no(count: usize, language: Language) -> Statement {
    let situations = counted(count as u64, "situations");
    let text = match count {
        0 => localized!(language, "否", "no"),
        _ => localized!(language, "是，{count} 种情形", "yes, in {situations}"),
    };
    Statement { text, detail: String::new(), is_harm: count > 0 }
}

/// No store promises to survive these faults, so their harm is not highlighted.
fn harm_outside(count: usize, language: Language) -> Statement {
    let situations = counted(count as u64, "situations");
    let text = match count {
        0 => localized!(language, "数据完好", "data kept"),
        _ => localized!(language, "{count} 种情形下数据受损", "data harmed in {situations}"),
    };
    Statement { text, ..Statement::default() }
}

fn tested(column: &Column, language: Language) -> Statement {
    let count = column.answers().filter(|answer| answer.verdict != AnswerVerdict::NotTested).count();
    let all = column.cells.len();
    Statement {
        text: localized!(language, "{all} 种中的 {count} 种", "{count} of {all}"),
        ..Statement::default()
    }
}

impl Question {
    fn heading(self, language: Language) -> String {
        match self {
            Question::Loss => localized!(language, "丢数据", "loses data"),
            Question::StaleReads => localized!(language, "读到旧值", "reads stale"),
            Question::AnyHarm => localized!(language, "超出故障模型", "outside the fault model"),
        }
    }

    /// `None` if the answer cannot tell.
    fn is_in(self, answer: &Answer) -> Option<bool> {
        if answer.verdict == AnswerVerdict::NotTested {
            return None;
        }
        let numbers = answer.numbers.as_ref();
        let (count, is_proved) = match self {
            Question::Loss => {
                let is_proved = answer.violations.iter().any(|violation| violation.harm() == Harm::LostWrite);
                (numbers.and_then(|numbers| numbers.lost_writes), is_proved)
            }
            Question::StaleReads => {
                let mut results = answer.runs.iter().map(|run| (run.verdict, run.data));
                let is_proved = results.any(|result| result == (AnswerVerdict::Unsafe, Some(Data::Stale)));
                (numbers.and_then(|numbers| numbers.stale_reads), is_proved)
            }
            Question::AnyHarm if answer.verdict == AnswerVerdict::Unsafe => return Some(true),
            Question::AnyHarm if Question::StaleReads.is_in(answer) == Some(true) => return Some(true),
            Question::AnyHarm => return Question::Loss.is_in(answer),
        };
        if is_proved { Some(true) } else { count.map(|count| count > 0) }
    }

    fn needs_no_fault(self, column: &Column) -> bool {
        let harm = match self {
            Question::Loss
                if column.calibration.as_ref().is_some_and(|measured| measured.control.loses_writes) =>
            {
                return true;
            }
            Question::Loss => Harm::LostWrite,
            Question::StaleReads => Harm::StaleRead,
            Question::AnyHarm => return false,
        };
        known::violated_without_fault(column).any(|check| judge::harm_of(check) == harm)
    }

    fn statement(self, profile: &Profile, column: &Column, language: Language) -> Statement {
        let is_outside = matches!(self, Question::AnyHarm);
        let rows = rows_of(profile, if is_outside { FaultModel::Outside } else { FaultModel::Inside });
        let tested = Vec::from_iter(rows.filter_map(|row| Some((row, self.is_in(column.answer(&row.id)?)?))));
        let harmed = Vec::from_iter(tested.iter().filter(|(_, is_harmed)| *is_harmed).map(|(row, _)| *row));
        let mut statement = yes_or_no(harmed.len(), language);
        let mut details = Vec::new();
        if self.needs_no_fault(column) {
            statement.text = localized!(language, "是，没有故障时也会", "yes, even without a fault");
            statement.is_harm = true;
        } else if tested.is_empty() {
            statement.text = AnswerVerdict::NotTested.word(language).to_owned();
        } else if is_outside {
            return harm_outside(harmed.len(), language);
        } else if !harmed.is_empty() {
            details.push(named_faults(&harmed, language));
        }
        let is_documented = |row: &&RowHeading| {
            profile
                .notes
                .iter()
                .any(|note| note.kind == NoteKind::Documented && note.applies_to(column, &row.id))
        };
        // A cell in which the fault has added nothing needs no note of its own.
        let is_unsafe = |row: &&RowHeading| {
            column.answer(&row.id).is_some_and(|answer| answer.verdict == AnswerVerdict::Unsafe)
        };
        let by_faults = Vec::from_iter(harmed.iter().copied().filter(is_unsafe));
        if !by_faults.is_empty() && by_faults.iter().all(is_documented) {
            details.push(words::note_kind(NoteKind::Documented, language));
        }
        Statement { detail: details.join(&localized!(language, "；", "; ")), ..statement }
    }
}

fn rows_of(profile: &Profile, model: FaultModel) -> impl Iterator<Item = &RowHeading> {
    profile.rows.iter().filter(move |row| row.fault_model == model)
}

/// "leader crash, power loss, network partition and others".
fn named_faults(rows: &[&RowHeading], language: Language) -> String {
    let (names, counts): (Vec<String>, Vec<usize>) =
        faults::of(rows, language).into_iter().take(NAMED_FAULTS_MAX).unzip();
    let names = words::list(&names, language);
    if counts.iter().sum::<usize>() == rows.len() {
        names
    } else {
        localized!(language, "{names}等", "{names} and others")
    }
}

/// A broken lock or lease is neither a loss nor a stale read, and must not leave the summary looking clean.
fn other_violations<'c>(profile: &Profile, column: &'c Column) -> Vec<&'c Answer> {
    let is_other = |answer: &&Answer| {
        matches!(answer.verdict, AnswerVerdict::Unsafe | AnswerVerdict::UnsafeWithoutFault)
            && [Question::Loss, Question::StaleReads].iter().all(|question| {
                let is_usual =
                    answer.verdict == AnswerVerdict::UnsafeWithoutFault && question.needs_no_fault(column);
                question.is_in(answer) != Some(true) && !is_usual
            })
    };
    let counted_answer = |row: &RowHeading| {
        // A violation that needed a fault outside the fault model is counted as the harm of those faults.
        column
            .answer(&row.id)
            .filter(|answer| row.fault_model == FaultModel::Inside || answer.verdict != AnswerVerdict::Unsafe)
    };
    profile.rows.iter().filter_map(counted_answer).filter(is_other).collect()
}

/// Names the first violated check of each of those answers.
fn others_statement(profile: &Profile, column: &Column, language: Language) -> Statement {
    let answers = other_violations(profile, column);
    let violations =
        answers.iter().filter_map(|answer| answer.violations.first().or(answer.without_fault.first()));
    let checks = BTreeSet::from_iter(violations.map(|violation| code(&plain(&violation.check))));
    Statement { detail: words::list(&Vec::from_iter(checks), language), ..yes_or_no(answers.len(), language) }
}

fn failover(column: &Column, language: Language) -> Statement {
    let only = |text: String| Statement { text, ..Statement::default() };
    let Some(answer) = column.answer(faults::failover_row()) else {
        return only(words::no_answer(column.cells.contains_key(faults::failover_row()), language));
    };
    let Some(outage) = outage_of_writes(answer) else {
        return only(AnswerVerdict::NotTested.word(language).to_owned());
    };
    let counted_runs = answer.runs.iter().filter(|run| !is_cut_short(run));
    let mut outages: Vec<Outage> = counted_runs.filter_map(|run| run.service?.writes).collect();
    if outages.is_empty() {
        outages.push(outage);
    }
    let runs = outages.len();
    let times: Vec<u64> =
        outages.iter().filter(|outage| is_failover(outage)).map(|outage| outage.ms).collect();
    let (Some(shortest), Some(longest)) = (times.iter().min(), times.iter().max()) else {
        let text = localized!(language, "leader 宕机期间没有发生", "none while the leader was down");
        return Statement { text, detail: String::new(), is_harm: true };
    };
    let [shortest, longest] = [shortest, longest].map(|ms| duration(*ms, language));
    let text = if shortest == longest {
        longest
    } else {
        localized!(language, "{shortest}至 {longest}", "{shortest} to {longest}")
    };
    let detail = match runs - times.len() {
        0 => String::new(),
        failed => {
            localized!(language, "{runs} 次中有 {failed} 次没有发生", "none in {failed} of {runs} runs")
        }
    };
    Statement { text, detail, is_harm: false }
}

/// Whether writes resumed before the old leader was started again.
fn is_failover(outage: &Outage) -> bool {
    outage.has_ended && !outage.lasted_until_healing
}

fn outage_of_writes(answer: &Answer) -> Option<Outage> {
    if answer.verdict == AnswerVerdict::NotTested {
        return None;
    }
    if let Some(service) = answer.service {
        return service.writes;
    }
    // Only the length of the outage is known, and that of the fault.
    let numbers = answer.numbers.as_ref()?;
    let ms = numbers.writes_unavailable_ms?;
    Some(Outage { ms, lasted_until_healing: ms >= numbers.fault_ms, after_healing_ms: None, has_ended: true })
}
