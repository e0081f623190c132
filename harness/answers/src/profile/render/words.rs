//! The sentences around the cells of a profile, in English and Chinese.

use std::collections::{BTreeMap, BTreeSet};

use checker::verdict::counted;
use suite::scenario::Topic;
use suite::{Language, NotTested, localized};
use util::exit::Exit;

use super::headings::{self, Heading};
use super::{Gate, code, plain};
use crate::profile::gate::{Change, ChangeKind, Comparison};
use crate::profile::{Column, Measured, NoteKind, Profile};
use crate::{Answer, AnswerVerdict};

pub(super) const VERDICTS: [AnswerVerdict; 6] = [
    AnswerVerdict::Safe,
    AnswerVerdict::Stalls,
    AnswerVerdict::NeedsOperator,
    AnswerVerdict::Unsafe,
    AnswerVerdict::UnsafeWithoutFault,
    AnswerVerdict::NotTested,
];

/// The word in a cell. The summary says once that a store is wrong without any fault, so its cells say only what their fault did.
pub fn verdict(verdict: AnswerVerdict, language: Language) -> String {
    match verdict {
        AnswerVerdict::UnsafeWithoutFault => localized!(language, "无额外损害", "no added harm"),
        other => other.word(language).to_owned(),
    }
}

pub(super) fn title(headings: &[Heading], language: Language) -> String {
    let stores = list(&headings.iter().map(|heading| heading.title.clone()).collect::<Vec<_>>(), language);
    localized!(language, "{stores} 在故障下的表现", "Profile of {stores}")
}

pub(super) fn summary_heading(language: Language) -> String {
    localized!(language, "概要", "Summary")
}

pub(super) fn same_result_heading(language: Language) -> String {
    localized!(language, "各列结果相同", "The same in every column")
}

/// The word for a cell without an answer.
pub(super) fn no_answer(is_asked: bool, language: Language) -> String {
    if is_asked {
        localized!(language, "没有结果", "no answer")
    } else {
        localized!(language, "未提问", "not asked")
    }
}

pub(super) fn stores_heading(language: Language) -> String {
    localized!(language, "存储", "Stores")
}

pub(super) fn notes_heading(language: Language) -> String {
    localized!(language, "注释", "Notes")
}

pub(super) fn legend_heading(language: Language) -> String {
    localized!(language, "如何阅读", "How to read the table")
}

pub(super) fn gate_heading(language: Language) -> String {
    localized!(language, "与基线比较", "Compared with the baseline")
}

pub(super) fn situation_heading(language: Language) -> String {
    localized!(language, "情形", "situation")
}

pub(super) fn topic(topic: Topic, language: Language) -> String {
    match topic {
        Topic::Nodes => localized!(language, "节点", "Nodes"),
        Topic::Network => localized!(language, "网络", "Network"),
        Topic::Disks => localized!(language, "磁盘", "Disks"),
        Topic::Clocks => localized!(language, "时钟", "Clocks"),
        Topic::Operations => localized!(language, "运维操作", "Operations"),
        Topic::Transactions => localized!(language, "事务", "Transactions"),
    }
}

pub(super) fn note_kind(kind: NoteKind, language: Language) -> String {
    match kind {
        NoteKind::Documented => localized!(language, "文档已说明", "documented"),
        NoteKind::SuspectedBug => localized!(language, "疑似缺陷", "suspected bug"),
        NoteKind::OutsideFaultModel => localized!(language, "超出故障模型", "outside the fault model"),
        NoteKind::Remark => localized!(language, "说明", "note"),
    }
}

pub(super) fn warning(profile: &Profile, language: Language) -> Option<String> {
    let pending = profile.pending();
    let all = profile.cells().count();
    if pending == 0 && !profile.is_finished {
        return Some(localized!(
            language,
            "这张表还没有完成：命令或它的某个部分没有运行到最后。",
            "This profile is unfinished: its command, or one of its parts, did not come to an end."
        ));
    }
    if pending > 0 {
        return Some(localized!(
            language,
            "这张表还没有完成：{all} 个单元格中有 {pending} 个没有结果。",
            "This profile is unfinished: {pending} of {all} cells have no answer."
        ));
    }
    let part = profile.part?;
    Some(localized!(
        language,
        "这只是第 {part} 部分。用 `raftcheck profile --merge` 合并所有部分。",
        "This is only part {part}. `raftcheck profile --merge` joins all parts."
    ))
}

/// A suffix such as " (5 nodes)" for a row that did not run on the usual number of nodes.
pub(super) fn unusual_size(profile: &Profile, id: &str, language: Language) -> Option<String> {
    let size = |column: &Column| column.answer(id)?.nodes;
    if profile.columns.iter().all(|column| size(column).is_none_or(|nodes| nodes == column.store.nodes)) {
        return None;
    }
    let sizes: BTreeSet<u16> = profile.columns.iter().filter_map(size).collect();
    let sizes =
        sizes.iter().map(u16::to_string).collect::<Vec<_>>().join(&localized!(language, " 或 ", " or "));
    let nodes = if sizes == "1" { "node" } else { "nodes" };
    Some(localized!(language, "（{sizes} 个节点）", " ({sizes} {nodes})"))
}

/// Says how many runs the verdicts rest on. Answers of older releases do not list their runs.
pub(super) fn runs_of_cells(profile: &Profile, language: Language) -> Option<String> {
    let counts: Vec<usize> = profile
        .answers()
        .filter(|answer| answer.verdict != AnswerVerdict::NotTested)
        .map(|answer| answer.runs.iter().filter(|run| run.verdict != AnswerVerdict::NotTested).count())
        .collect();
    let (fewest, most) = (*counts.iter().min()?, *counts.iter().max()?);
    let (all, single) = (counts.len(), counts.iter().filter(|count| **count == 1).count());
    let runs = counted(most as u64, "runs");
    match fewest {
        0 => None,
        _ if fewest == most => {
            Some(localized!(language, "每个结论基于 {most} 次运行。", " Each verdict rests on {runs}."))
        }
        _ => Some(localized!(
            language,
            "每个结论基于 {fewest} 至 {most} 次运行，{all} 个中有 {single} 个只有一次。",
            " A verdict rests on {fewest} to {runs}, and {single} of the {all} on only one."
        )),
    }
}

pub(super) fn attempts(earlier: &[AnswerVerdict], language: Language) -> Option<String> {
    if earlier.is_empty() {
        return None;
    }
    let words: Vec<String> = earlier.iter().map(|verdict| verdict.word(language).to_owned()).collect();
    let words = list(&words, language);
    Some(localized!(
        language,
        "这一行比基线差，所以重新运行过。其他几次的结果：{words}。",
        "The row was repeated because it was worse than the baseline. The other attempts: {words}."
    ))
}

/// The counts of a column's verdicts, and then what was measured.
pub(super) fn store(column: &Column, heading: &Heading, language: Language) -> String {
    let answers: Vec<&Answer> = column.cells.values().filter_map(|cell| cell.answer.as_ref()).collect();
    let mut lines = Vec::new();
    let mut counts = Vec::new();
    for verdict in VERDICTS {
        let count = answers.iter().filter(|answer| answer.verdict == verdict).count();
        if count > 0 {
            counts.push(format!("{count} × {}", self::verdict(verdict, language)));
        }
    }
    if !counts.is_empty() {
        lines.push(sentence(&counts, language));
    }
    let version =
        heading.version.as_ref().map(|version| localized!(language, "版本 {version}", "Version {version}"));
    let size = headings::size(column, language);
    let settings = heading.settings.iter().filter(|setting| **setting != size).map(|setting| code(setting));
    let facts: Vec<String> = version.into_iter().chain([size.clone()]).chain(settings).collect();
    lines.push(sentence(&facts, language));
    if let Some(Measured { date, cores, jobs }) = &column.measured {
        let host = counted(*cores as u64, "cores");
        lines.push(localized!(
            language,
            "测量于 {date}，{cores} 核，`--jobs {jobs}`。",
            "Measured on {date}, on {host} with `--jobs {jobs}`."
        ));
    }
    lines.extend(column.calibration.iter().flat_map(|calibration| calibration.sentences(language)));
    lines.extend(missing_keys(&answers, language));
    plain(&lines.join(&localized!(language, "", " ")))
}

fn missing_keys(answers: &[&Answer], language: Language) -> Option<String> {
    let mut rows_by_key: BTreeMap<&str, u64> = BTreeMap::new();
    for answer in answers {
        if let Some(NotTested::MissingKeys { keys }) = &answer.not_tested {
            for key in keys {
                *rows_by_key.entry(key).or_default() += 1;
            }
        }
    }
    if rows_by_key.is_empty() {
        return None;
    }
    let entry = |(key, count): (&str, u64)| {
        let rows = counted(count, "rows");
        localized!(language, "`{key}`（{count} 行）", "`{key}` ({rows})")
    };
    let keys = list(&rows_by_key.into_iter().map(entry).collect::<Vec<_>>(), language);
    Some(localized!(
        language,
        "要测试更多的行，请在存储文件中添加：{keys}。",
        "To test more rows, add to the store file: {keys}."
    ))
}

pub(super) fn gate(profile: &Profile, comparison: &Comparison, language: Language) -> Gate {
    let mut exit = comparison.exit();
    if !profile.is_complete() {
        exit = exit.worst(Exit::Inconclusive);
    }
    let Comparison { compared, not_selected, .. } = comparison;
    let worse = comparison.changes.iter().filter(|change| change.kind == ChangeKind::Worse).count();
    let mut headline = localized!(
        language,
        "变差的单元格：{worse} 个。两边都有结论的：{compared} 个。",
        "Cells that are worse: {worse}. Tested in both profiles: {compared}."
    );
    if *not_selected > 0 {
        headline +=
            &localized!(language, "另有 {not_selected} 个没有选中。", " Not selected: {not_selected}.");
    }
    let word = match exit {
        Exit::AsExpected => "PASS",
        Exit::Differs => "FAIL",
        Exit::Vacuous => "VACUOUS",
        _ => "INCONCLUSIVE",
    };
    let mut changes: Vec<String> =
        comparison.changes.iter().map(|change| plain(&change_line(change, language))).collect();
    if comparison.changes.iter().any(Change::is_outdated) {
        changes.push(localized!(
            language,
            "基线是用别的场景或别的上限测量的。要接受现在的结果，请把它保存为新基线，DIR 是它的 --out 目录：`raftcheck profile --show DIR --format json --no-links > baseline.json`",
            "The baseline was measured with other scenarios or another limit. To accept these results, save them as the new baseline, \
             where DIR is their --out folder: `raftcheck profile --show DIR --format json --no-links > baseline.json`"
        ));
    }
    Gate { exit, word, headline, changes }
}

fn change_line(change: &Change, language: Language) -> String {
    let kind = match change.kind {
        ChangeKind::Worse => localized!(language, "变差", "worse"),
        ChangeKind::Unconfirmed => localized!(
            language,
            "变差，但没有重复确认（运行时请加 --baseline）",
            "worse, but not confirmed (run it with --baseline)"
        ),
        ChangeKind::NoLongerTested => localized!(language, "不再有结论", "no longer tested"),
        ChangeKind::NotCounted => localized!(language, "不计入", "not counted"),
        ChangeKind::Better => localized!(language, "变好", "better"),
        ChangeKind::New => localized!(language, "新增", "new"),
    };
    let Change { column, row, .. } = change;
    let description = change.description(language);
    localized!(
        language,
        "{kind}：{column} 的 `{row}`，{description}",
        "{kind}: `{row}` of {column}, {description}"
    )
}

pub(super) fn list(items: &[String], language: Language) -> String {
    items.join(&localized!(language, "、", ", "))
}

fn sentence(items: &[String], language: Language) -> String {
    let items = items.join(&localized!(language, "，", ", "));
    localized!(language, "{items}。", "{items}.")
}
