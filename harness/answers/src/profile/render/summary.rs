//! The first screen of a profile: for each column, when it loses data, when it reads stale, how long a failover takes, and what its
//! settings change.
//!
//! Invariant: every statement is derived from the cells. A row counts only if its run could tell, and no loss is called "not seen"
//! without the number of situations that this holds for. Columns are compared only in the situations that all
//! of them have tested, but harm in any other situation is still reported.

use checker::properties::names::{LOST_COMMITS, MONOTONIC_READS, READ_YOUR_WRITES, STALE_READ};
use checker::verdict::counted;
use suite::scenario::FaultModel;
use suite::{Language, localized};

use super::headings::Heading;
use super::{OUTSIDE_MARK, alike, code, faults, words};
use crate::profile::outages::is_cut_short;
use crate::profile::{Column, Profile, RowHeading, known};
use crate::sentences::duration;
use crate::{Answer, Data, Outage, Verdict};

/// The most kinds of faults that a statement names.
const NAMED_FAULTS_MAX: usize = 3;
/// Only a stale read violates these checks.
const STALE_READ_CHECKS: [&str; 3] = [STALE_READ, READ_YOUR_WRITES, MONOTONIC_READS];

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

#[derive(Clone, Copy)]
enum Harm {
    Loss,
    StaleReads,
    /// A loss or a stale read. Faults outside the fault model are counted this way, because they can leave
    /// one replica with writes that the others lack. Which of the two a run then shows depends only on
    /// whether its reads reach that replica.
    Either,
}

/// The rows in which a run could tell whether a harm happened, and those in which it did.
struct Tally<'a> {
    tested: usize,
    harmed: Vec<&'a RowHeading>,
}

impl Summary {
    pub(super) fn new(profile: &Profile, headings: &[Heading], language: Language) -> Self {
        let effects: Vec<Option<Statement>> =
            (0..headings.len()).map(|position| effect(profile, headings, position, language)).collect();
        let has_effects = effects.iter().any(Option::is_some);
        let has_outside = rows_of(profile, FaultModel::Outside).next().is_some();
        let mut lines = Vec::new();
        for ((column, heading), effect) in profile.columns.iter().zip(headings).zip(effects) {
            let mut statements = vec![
                Harm::Loss.statement(profile, column, language),
                Harm::StaleReads.statement(profile, column, language),
            ];
            statements.extend(has_outside.then(|| outside_statement(profile, column, language)));
            statements.push(failover(column, language));
            statements.extend(has_effects.then(|| effect.unwrap_or_default()));
            lines.push(Line { store: store(heading, language), statements });
        }
        let mut headings = vec![
            localized!(language, "存储", "store"),
            localized!(language, "何时丢数据", "loses data"),
            localized!(language, "何时读到旧值", "reads stale"),
        ];
        headings.extend(has_outside.then(|| Harm::Either.name(language)));
        headings.push(localized!(language, "故障切换", "failover"));
        headings.extend(has_effects.then(|| localized!(language, "设置的影响", "what the settings change")));
        Self { headings, lines, caption: caption(profile, has_effects, language) }
    }
}

fn caption(profile: &Profile, has_effects: bool, language: Language) -> String {
    let mut text = localized!(
        language,
        "只统计测试过的情形。故障切换是 leader 崩溃后无法写入的时间。",
        "Only situations that were tested are counted. A failover is the time without writes after a crash of the leader."
    );
    text.extend(words::runs_of_cells(profile, language));
    if profile.columns.len() > 1 {
        text += &localized!(
            language,
            "计数只比较所有配置都测试过的情形，其他情形中的损害另行列出。",
            " The counts compare the situations tested in all configurations, and list harm in others \
             separately."
        );
    }
    if has_effects {
        text += &localized!(
            language,
            "箭头从同一存储的第一个配置指向这个配置，只统计两者都测试过、且重复运行结果一致的情形。",
            " An arrow leads from the store's first configuration to this one. It counts the situations \
             tested in both, except those whose repeated runs disagreed."
        );
    }
    if profile.rows.iter().any(|row| row.fault_model == FaultModel::Outside) {
        text += &localized!(
            language,
            "{OUTSIDE_MARK} 故障超出故障模型，例如磁盘被清空，它们造成的丢数据和读到旧值合并统计。",
            " {OUTSIDE_MARK} faults, such as erased disks, are outside the fault model. Their losses and \
             stale reads are counted together."
        );
    }
    text
}

fn store(heading: &Heading, language: Language) -> Statement {
    let version = heading.further_version().cloned();
    let facts: Vec<String> =
        version.into_iter().chain(heading.further_settings().map(|setting| code(setting))).collect();
    Statement { text: heading.title.clone(), detail: words::list(&facts, language), is_harm: false }
}

impl Harm {
    fn name(self, language: Language) -> String {
        match self {
            Harm::Loss => localized!(language, "丢数据", "data loss"),
            Harm::StaleReads => localized!(language, "读到旧值", "stale reads"),
            Harm::Either => {
                localized!(language, "{OUTSIDE_MARK} 故障的损害", "harm by {OUTSIDE_MARK} faults")
            }
        }
    }

    /// The rows in which this harm is counted.
    fn rows(self, profile: &Profile) -> impl Iterator<Item = &RowHeading> {
        rows_of(profile, if matches!(self, Harm::Either) { FaultModel::Outside } else { FaultModel::Inside })
    }

    /// `None` if the answer cannot tell.
    fn is_in(self, answer: &Answer) -> Option<bool> {
        if answer.verdict == Verdict::NotTested {
            return None;
        }
        let numbers = answer.numbers.as_ref();
        let violates = |checks: &[&str]| {
            answer.violations.iter().any(|violation| checks.contains(&violation.check.as_str()))
        };
        let (count, is_proved) = match self {
            Harm::Loss => (numbers.and_then(|numbers| numbers.lost_writes), violates(&[LOST_COMMITS])),
            Harm::StaleReads => {
                let mut results = answer.runs.iter().map(|run| (run.verdict, run.data));
                let is_proved = results.any(|result| result == (Verdict::Unsafe, Some(Data::Stale)));
                (numbers.and_then(|numbers| numbers.stale_reads), is_proved)
            }
            Harm::Either if Harm::StaleReads.is_in(answer) == Some(true) => return Some(true),
            Harm::Either => return Harm::Loss.is_in(answer),
        };
        if is_proved { Some(true) } else { count.map(|count| count > 0) }
    }

    /// Whether only some of the repeated runs of a race have shown this harm.
    fn depends_on_luck(self, answer: &Answer) -> bool {
        let least = if matches!(self, Harm::Loss) { Data::Lost } else { Data::Stale };
        let results = || answer.runs.iter().filter(|run| run.is_worst_case).filter_map(|run| run.data);
        results().any(|data| data >= least) && results().any(|data| data < least)
    }

    fn needs_no_fault(self, column: &Column) -> bool {
        let checks: &[&str] = match self {
            Harm::Loss => &[LOST_COMMITS],
            Harm::StaleReads => &STALE_READ_CHECKS,
            Harm::Either => {
                return Harm::Loss.needs_no_fault(column) || Harm::StaleReads.needs_no_fault(column);
            }
        };
        known::violated_without_fault(column).any(|check| checks.contains(&check))
    }

    fn in_cell(self, column: &Column, row: &RowHeading) -> Option<bool> {
        self.is_in(column.answer(&row.id)?)
    }

    fn tally<'a>(self, column: &Column, rows: impl Iterator<Item = &'a RowHeading>) -> Tally<'a> {
        let tested: Vec<(&RowHeading, bool)> =
            rows.filter_map(|row| Some((row, self.in_cell(column, row)?))).collect();
        let harmed = tested.iter().filter(|(_, is_harmed)| *is_harmed).map(|(row, _)| *row).collect();
        Tally { tested: tested.len(), harmed }
    }

    /// The count in the situations that all columns have tested, and then that in the column's other
    /// situations if any of them did harm. A column that has tested nothing is not compared.
    fn counts(self, profile: &Profile, column: &Column, language: Language) -> Vec<String> {
        let compared: Vec<&Column> = profile
            .columns
            .iter()
            .filter(|column| self.tally(column, self.rows(profile)).tested > 0)
            .collect();
        let (shared, others): (Vec<&RowHeading>, Vec<&RowHeading>) = self
            .rows(profile)
            .partition(|row| compared.iter().all(|column| self.in_cell(column, row).is_some()));
        let mut counts = Vec::from_iter(self.tally(column, shared.into_iter()).share(language));
        let others = self.tally(column, others.into_iter());
        let (harmed, tested) = (others.harmed.len(), others.tested);
        if harmed > 0 || (tested > 0 && counts.is_empty()) {
            let others = counted(tested as u64, "others");
            counts.push(localized!(language, "其他 {tested} 种中有 {harmed} 种", "{harmed} of {others}"));
        }
        counts
    }

    fn statement(self, profile: &Profile, column: &Column, language: Language) -> Statement {
        let [inside, outside] = [FaultModel::Inside, FaultModel::Outside]
            .map(|model| self.tally(column, rows_of(profile, model)));
        let needs_no_fault = self.needs_no_fault(column);
        let text = if needs_no_fault {
            localized!(language, "没有故障时也会", "even without a fault")
        } else if !inside.harmed.is_empty() {
            named_faults(&inside.harmed, language)
        } else if !outside.harmed.is_empty() {
            localized!(language, "仅见于 {OUTSIDE_MARK} 故障", "seen only with {OUTSIDE_MARK} faults")
        } else if inside.tested + outside.tested > 0 {
            localized!(language, "未发现", "not seen")
        } else {
            Verdict::NotTested.word(language).to_owned()
        };
        let mut counts = self.counts(profile, column, language);
        if matches!(self, Harm::StaleReads) {
            counts.extend(other_violations(column, language));
        }
        let detail = counts.join(&localized!(language, "；", "; "));
        Statement { text, detail, is_harm: needs_no_fault || !inside.harmed.is_empty() }
    }
}

impl Tally<'_> {
    fn share(&self, language: Language) -> Option<String> {
        let (harmed, tested) = (self.harmed.len(), self.tested);
        let situations = counted(tested as u64, "situations");
        (tested > 0)
            .then(|| localized!(language, "{tested} 种情形中有 {harmed} 种", "{harmed} of {situations}"))
    }
}

/// How many of the faults outside the fault model have led to a loss or a stale read.
fn outside_statement(profile: &Profile, column: &Column, language: Language) -> Statement {
    let mut counts = Harm::Either.counts(profile, column, language).into_iter();
    let text = counts.next().unwrap_or_else(|| Verdict::NotTested.word(language).to_owned());
    Statement { text, detail: counts.next().unwrap_or_default(), is_harm: false }
}

fn rows_of(profile: &Profile, model: FaultModel) -> impl Iterator<Item = &RowHeading> {
    profile.rows.iter().filter(move |row| row.fault_model == model)
}

/// "leader crash, power loss, network partition and 9 more situations".
fn named_faults(rows: &[&RowHeading], language: Language) -> String {
    let (names, counts): (Vec<String>, Vec<usize>) =
        faults::of(rows, language).into_iter().take(NAMED_FAULTS_MAX).unzip();
    let names = words::list(&names, language);
    match rows.len() - counts.iter().sum::<usize>() {
        0 => names,
        rest => localized!(language, "{names}，另有 {rest} 种", "{names} and {rest} more"),
    }
}

/// A broken lock or lease is neither a loss nor a stale read, and must not leave the summary looking clean.
fn other_violations(column: &Column, language: Language) -> Option<String> {
    let is_other = |answer: &&Answer| {
        matches!(answer.verdict, Verdict::Unsafe | Verdict::UnsafeWithoutFault)
            && [Harm::Loss, Harm::StaleReads].iter().all(|harm| {
                let is_usual = answer.verdict == Verdict::UnsafeWithoutFault && harm.needs_no_fault(column);
                harm.is_in(answer) != Some(true) && !is_usual
            })
    };
    let count = column.answers().filter(is_other).count();
    (count > 0).then(|| localized!(language, "另有 {count} 种出现其他违规", "other violations in {count}"))
}

fn failover(column: &Column, language: Language) -> Statement {
    let only = |text: String| Statement { text, ..Statement::default() };
    let Some(answer) = column.answer(faults::failover_row()) else {
        return only(words::no_answer(column.cells.contains_key(faults::failover_row()), language));
    };
    let Some(outage) = outage_of_writes(answer) else {
        return only(Verdict::NotTested.word(language).to_owned());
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
        0 if runs > 1 => localized!(language, "{runs} 次运行", "{runs} runs"),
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
    if answer.verdict == Verdict::NotTested {
        return None;
    }
    if let Some(service) = answer.service {
        return service.writes;
    }
    // An older release saved only the length of the outage, and that of the fault.
    let numbers = answer.numbers.as_ref()?;
    let ms = numbers.writes_unavailable_ms?;
    Some(Outage { ms, lasted_until_healing: ms >= numbers.fault_ms, after_healing_ms: None, has_ended: true })
}

/// The settings in which a column differs from the first one of its store, and what differs in the rows that both have tested.
fn effect(profile: &Profile, headings: &[Heading], position: usize, language: Language) -> Option<Statement> {
    let own = &headings[position];
    let first = &headings[own.first_of_store];
    let only_in = |one: &Heading, other: &Heading| {
        let settings = one.settings.iter().filter(|setting| !other.settings.contains(setting));
        words::list(&settings.map(|setting| code(setting)).collect::<Vec<_>>(), language)
    };
    let text = match (only_in(own, first), only_in(first, own)) {
        (added, _) if !added.is_empty() => added,
        (_, removed) if !removed.is_empty() => localized!(language, "去掉 {removed}", "without {removed}"),
        _ => return None,
    };
    let pair = [own.first_of_store, position].map(|position| &profile.columns[position]);
    let mut changes: Vec<String> = [Harm::Loss, Harm::StaleReads, Harm::Either]
        .into_iter()
        .filter_map(|harm| change(profile, pair, harm, language))
        .collect();
    changes.extend(change_of_failover(pair, language));
    if changes.is_empty() {
        changes.push(localized!(language, "未发现这些数字有明显变化", "no clear change in these figures"));
    }
    Some(Statement { text, detail: changes.join(&localized!(language, "；", "; ")), is_harm: false })
}

/// A text such as "data loss: 21 → 3". It counts the rows that both columns have tested, except those in
/// which luck has decided. Returns `None` if the two counts are equal.
fn change(profile: &Profile, pair: [&Column; 2], harm: Harm, language: Language) -> Option<String> {
    let is_clear = |answer: &Answer| harm.is_in(answer).is_some() && !harm.depends_on_luck(answer);
    let is_shared =
        |row: &&RowHeading| pair.iter().all(|column| column.answer(&row.id).is_some_and(is_clear));
    let [from, to] = pair.map(|column| harm.tally(column, harm.rows(profile).filter(is_shared)).harmed.len());
    let name = harm.name(language);
    (from != to).then(|| localized!(language, "{name}：{from} → {to}", "{name}: {from} → {to}"))
}

/// `None` unless the two failovers differ by more than noise.
fn change_of_failover(pair: [&Column; 2], language: Language) -> Option<String> {
    let [one, other] = pair.map(|column| outage_of_writes(column.answer(faults::failover_row())?));
    let [from, to] = pair.map(|column| failover(column, language).text);
    (!alike::are_like_outages(one?, other?) && from != to)
        .then(|| localized!(language, "故障切换：{from} → {to}", "failover: {from} → {to}"))
}
