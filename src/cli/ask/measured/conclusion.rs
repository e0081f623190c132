//! The heading of a broad question, and the one sentence that answers it.
//!
//! Invariant: the sentence claims only what the rows showed. A row that was not run, or that cannot tell, never counts as clean.
//! The sentence has no "yes" or "no", because the user may have asked the opposite of the title.

use std::fmt::Write as _;

use answers::{Answer, AnswerVerdict, Data, Outage};
use checker::properties::names::LINEARIZABLE;
use report::Style;
use suite::{Language, localized};
use util::shell;

use super::Answered;
use crate::cli::ask::Args;
use catalogue::black_box::{BroadQuestion, Concern};

/// A row of a broad question: the words for its situation, and the answers of its runs.
struct Evidence<'a> {
    when: &'a str,
    answers: Vec<&'a Answer>,
}

pub(super) fn heading(opening: &str, broad: &BroadQuestion, args: &Args, language: Language) -> String {
    let style = Style::of(&std::io::stdout());
    let bundled = localized!(
        language,
        "没有指定存储，所以测的是自带的 Raft 存储。要测别的存储，请加上 --store。\n",
        "No store is named, so this measures the bundled Raft store. Use --store for another one.\n"
    );
    let store = if args.store.is_none() { bundled.as_str() } else { "" };
    format!(
        "{opening}{}\n{}\n{store}",
        style.bold(broad.title.text(language)),
        style.faint(&args.command(&broad.id))
    )
}

/// The broad questions, for the top of the list of all questions.
pub(super) fn list(questions: &[BroadQuestion], language: Language) -> String {
    let width = questions.iter().map(|broad| broad.id.len()).max().unwrap_or(0);
    let title = localized!(
        language,
        "宽泛的问题，每个会运行多种情形",
        "Broad questions, which run several situations"
    );
    let mut text = format!("{}\n", Style::of(&std::io::stdout()).bold(&title));
    for broad in questions {
        let _ = writeln!(text, "  {:width$}  {}", broad.id, broad.title.text(language));
    }
    text
}

impl Answered {
    /// A few fixed situations cannot show that a store is linearizable, so that answer points to the hunt.
    pub(super) fn deeper_test(&self, args: &Args, language: Language) -> Option<String> {
        if !matches!(self.question.broad.as_ref()?.concern, Concern::Linearizability) {
            return None;
        }
        let opening = localized!(
            language,
            "更深入的测试是 hunt，它在随机组合的故障下查找违例：",
            "The deeper test is a hunt, which tries random combinations of faults:"
        );
        let store: String = args.store.iter().map(|store| format!(" {}", shell::path(store))).collect();
        Some(format!("\n{opening}\nraftcheck hunt{store}{}\n", args.cluster_options()))
    }

    /// The answer of a broad question. There is none before a row has been run.
    pub(super) fn conclusion(&self, language: Language) -> Option<String> {
        let broad = self.question.broad.as_ref()?;
        self.answers
            .iter()
            .any(|answer| answer.run.is_some())
            .then(|| sentence(broad, &self.answers, language))
    }
}

fn sentence(broad: &BroadQuestion, answers: &[Answer], language: Language) -> String {
    let rows = broad.rows.iter().map(|row| Evidence {
        when: row.when.text(language),
        answers: answers.iter().filter(|answer| answer.id() == row.id).collect(),
    });
    let rows: Vec<Evidence<'_>> = rows.collect();
    let (finding, decided) = match broad.concern {
        Concern::LostWrites => harm(&rows, &LOST_WRITES, language),
        Concern::StaleReads => harm(&rows, &STALE_READS, language),
        Concern::Linearizability => harm(&rows, &NOT_LINEARIZABLE, language),
        Concern::FailoverTime => outages(&rows, language),
    };
    let (all, open) = (rows.len(), rows.len() - decided);
    let weaker = judge::read_after_write_note();
    let is_unpromised = matches!(broad.concern, Concern::Linearizability)
        && answers.iter().any(|answer| answer.notes.contains(&weaker));
    if decided == 0 && is_unpromised {
        let why = weaker.text(language);
        localized!(language, "无法回答：{why}。", "There is no answer. {why}.")
    } else if decided == 0 {
        localized!(
            language,
            "无法回答：{all} 种情形都没有得出结果。",
            "There is no answer, because none of the {all} situations gave a result."
        )
    } else if open == 0 {
        localized!(language, "{finding}。", "{finding}.")
    } else {
        localized!(
            language,
            "{finding}；{all} 种情形中有 {open} 种没有得出结果。",
            "{finding}; {open} of the {all} situations gave no result."
        )
    }
}

/// The harm that a question is about, with its words in Chinese and in English.
struct HarmToData {
    /// Whether a run has shown it. `None` if the run cannot tell.
    is_shown: fn(&Answer) -> Option<bool>,
    seen: [&'static str; 2],
    not_seen: [&'static str; 2],
}

const LOST_WRITES: HarmToData = HarmToData {
    is_shown: has_lost_writes,
    seen: ["有写入丢失", "Writes were lost"],
    not_seen: ["没有丢失已确认的写入", "no acknowledged write was lost"],
};

const STALE_READS: HarmToData = HarmToData {
    is_shown: has_stale_reads,
    seen: ["读到了旧数据", "Reads were stale"],
    not_seen: ["没有读到旧数据", "no read was stale"],
};

const NOT_LINEARIZABLE: HarmToData = HarmToData {
    is_shown: violates_linearizability,
    seen: ["历史不满足线性一致性", "The history was not linearizable"],
    not_seen: [
        "没有读到旧数据，也没有丢失已确认的写入",
        "no read was stale and no acknowledged write was lost",
    ],
};

/// A lost write or a stale read is a violation. A run counts as clean only if it rules out both, and was held to linearizability.
fn violates_linearizability(answer: &Answer) -> Option<bool> {
    let harms = [has_lost_writes(answer), has_stale_reads(answer)];
    let mut violations = answer.violations.iter().chain(&answer.without_fault);
    if harms.contains(&Some(true)) || violations.any(|violation| violation.check == LINEARIZABLE) {
        return Some(true);
    }
    let is_unchecked = answer.notes.contains(&judge::read_after_write_note());
    (!harms.contains(&None) && !is_unchecked).then_some(false)
}

/// A loss counts even if the store file allows it.
fn has_lost_writes(answer: &Answer) -> Option<bool> {
    match answer.data? {
        Data::Lost => Some(true),
        _ if answer.numbers.as_ref().is_some_and(|numbers| numbers.lost_writes > Some(0)) => Some(true),
        Data::Wrong => None,
        _ if answer.numbers.as_ref().is_some_and(|numbers| numbers.has_diverged) => None,
        Data::Kept | Data::Stale => (answer.verdict != AnswerVerdict::NotTested).then_some(false),
    }
}

/// Stale reads count even if the store file allows them, or if they also occur without a fault.
fn has_stale_reads(answer: &Answer) -> Option<bool> {
    let count = answer.numbers.as_ref().and_then(|numbers| numbers.stale_reads);
    if answer.data == Some(Data::Stale) || count.is_some_and(|count| count > 0) {
        return Some(true);
    }
    let is_clean = answer.data == Some(Data::Kept) && count == Some(0) && answer.without_fault.is_empty();
    (is_clean && answer.verdict != AnswerVerdict::NotTested).then_some(false)
}

/// The finding, and the number of rows that it rests on.
fn harm(rows: &[Evidence<'_>], question: &HarmToData, language: Language) -> (String, usize) {
    let result =
        |row: &Evidence<'_>| row.answers.iter().filter_map(|answer| (question.is_shown)(answer)).max();
    let with = |wanted: bool| -> Vec<&str> {
        rows.iter().filter(|row| result(row) == Some(wanted)).map(|row| row.when).collect()
    };
    let (harmed, spared) = (with(true), with(false));
    let words = |[zh, en]: [&'static str; 2]| localized!(language, zh, en);
    let finding = if harmed.is_empty() {
        let what = words(question.not_seen);
        let when = localized!(language, spared.join("、"), joined(&spared, "or when"));
        localized!(
            language,
            "在这些运行中，{when}时{what}，其他故障没有测试",
            "In these runs, {what} when {when}, and other faults were not tested"
        )
    } else {
        let what = words(question.seen);
        let when = localized!(language, harmed.join("、"), joined(&harmed, "and when"));
        localized!(language, "{when}时，{what}", "{what} when {when}")
    };
    (finding, harmed.len() + spared.len())
}

/// "A, B, and when C".
fn joined(parts: &[&str], conjunction: &str) -> String {
    match parts {
        [first @ .., last] if !first.is_empty() => format!("{}, {conjunction} {last}", first.join(", when ")),
        _ => parts.concat(),
    }
}

/// The longest outage of writes in each row, and the number of rows that have one.
fn outages(rows: &[Evidence<'_>], language: Language) -> (String, usize) {
    let part = |row: &Evidence<'_>| {
        let tested = row.answers.iter().filter(|answer| answer.verdict != AnswerVerdict::NotTested);
        let outages = tested.filter_map(|answer| answer.service?.writes);
        let worst =
            outages.max_by_key(|outage| (!outage.has_ended, outage.lasted_until_healing, outage.ms))?;
        let (when, duration) = (row.when, duration(worst, language));
        Some(localized!(language, "{when}时{duration}", "{duration} when {when}"))
    };
    let parts: Vec<String> = rows.iter().filter_map(part).collect();
    let list = match parts.as_slice() {
        [first @ .., last] if !first.is_empty() => {
            localized!(language, parts.join("，"), format!("{}, and {last}", first.join(", ")))
        }
        _ => parts.concat(),
    };
    let finding = localized!(language, "在这些运行中，写入在 {list}", "In these runs, writes stopped {list}");
    (finding, parts.len())
}

/// An outage that the scenario had to end has no duration of its own.
fn duration(outage: Outage, language: Language) -> String {
    let seconds = outage.ms as f64 / 1000.0;
    if !outage.has_ended {
        localized!(language, "中断到运行结束", "until the run ended")
    } else if outage.lasted_until_healing {
        localized!(language, "中断到故障结束", "until the fault was ended")
    } else {
        localized!(language, "中断了 {seconds:.1} 秒", "for {seconds:.1} s")
    }
}

#[cfg(test)]
mod tests;
