//! Questions, answers and cells on a terminal.

use std::fmt::Write as _;
use std::io;

use checker::history::visible;
use checker::verdict::counted;
use report::Style;
use suite::{Bilingual, Language, Suite};

use crate::catalogue::results::Results;
use crate::catalogue::{Catalogue, CatalogueEntry, GROUPS, Runs, group_title};

fn style() -> Style {
    Style::of(&io::stdout())
}

/// One of two texts, by the language.
pub(in crate::cli) fn word(language: Language, zh: &'static str, en: &'static str) -> &'static str {
    match language {
        Language::Zh => zh,
        Language::En => en,
    }
}

/// The groups, with how much there is of each.
pub(super) fn groups(catalogue: &Catalogue, language: Language) -> String {
    let style = style();
    let mut text = String::new();
    for (letter, ..) in GROUPS {
        let entries = catalogue.group(letter);
        if !entries.is_empty() {
            let title = style.bold(&format!("{letter}  {}", group_title(letter, language)));
            let _ = writeln!(text, "{title}");
            let width = entries.iter().map(|entry| entry.id.len()).max().unwrap_or(0);
            for entry in entries {
                let _ = writeln!(text, "  {:width$}  {}", entry.id, entry.question.text(language));
            }
        }
    }
    let missing = catalogue.entries().filter(|entry| entry.group.is_none()).count();
    if missing > 0 {
        let what = word(language, "个问题还没有套件。", "questions have no suite yet.");
        let _ = writeln!(text, "\n{missing} {what}");
    }
    let how = word(
        language,
        "raftcheck ask ID、编号（S1-023）或关键词；--group A；--all",
        "raftcheck ask ID, a number (S1-023), or words; --group A; --all",
    );
    let _ = writeln!(text, "{how}");
    text
}

/// The error for a query that the catalogue has nothing on.
pub(super) fn nothing_fits(language: Language) -> &'static str {
    word(
        language,
        "没有合适的问题。这里的问题都是关于 Raft 和多副本存储的；全部问题：raftcheck ask",
        "nothing fits this question. The catalogue is about Raft and replicated stores; all questions: raftcheck ask",
    )
}

/// The error for an unknown name, with the questions that have similar ones.
pub(super) fn nearest(query: &str, near: &[&CatalogueEntry], language: Language) -> String {
    let what = word(
        language,
        "没有这个问题；最接近的是：",
        "nothing fits, there is no such question; the nearest names are:",
    );
    let all = word(language, "全部问题：raftcheck ask", "all questions: raftcheck ask");
    format!("`{}`: {what}{}\n{all}", visible(query), listed(near, language))
}

fn listed(entries: &[&CatalogueEntry], language: Language) -> String {
    entries
        .iter()
        .map(|entry| format!("\n  {}  {}", entry.id, entry.question.text(language).trim()))
        .collect()
}

/// The head of an entry: the question after these opening words, its name, the short answer.
pub(super) fn question(opening: &str, entry: &CatalogueEntry, language: Language) -> String {
    let style = style();
    let mut text = format!("{opening}{}\n{}", style.bold(entry.question.text(language).trim()), entry.id);
    if let Some(group) = entry.group {
        let _ = write!(text, "  {group}  {}", group_title(group, language));
    }
    if !entry.asked.is_empty() {
        let _ = write!(text, "  {}", style.faint(&entry.asked.join(" ")));
    }
    text.push('\n');
    if let Some(question) = entry.runs().and_then(|runs| runs.suite.question.as_ref()) {
        let _ = writeln!(text, "\n{}\n", question.answer.text(language).trim());
    }
    text
}

pub(super) fn words(answer: &Bilingual, see: &[String], language: Language) -> String {
    let mut text = format!("\n{}\n", answer.text(language).trim_end());
    if !see.is_empty() {
        let _ = writeln!(text, "\n{}: {}", word(language, "参见", "see"), see.join(", "));
    }
    text
}

/// The answer of an entry without a suite, and the entries that share its numbers.
pub(super) fn not_yet(entry: &CatalogueEntry, catalogue: &Catalogue, language: Language) -> String {
    let mut text = format!(
        "{}\n\n{}\n",
        catalogue.brief_answer(&entry.id).map_or("", |answer| answer.text(language)),
        word(language, "还没有套件用运行来验证它。", "No suite shows this by a run yet.")
    );
    let numbers = entry.asked.iter().filter_map(|number| catalogue.number(number));
    let mut others: Vec<&str> = numbers
        .flat_map(|number| &number.entries)
        .filter(|id| **id != entry.id && catalogue.entry(id).is_some_and(|other| other.group.is_some()))
        .map(String::as_str)
        .collect();
    others.sort_unstable();
    others.dedup();
    if !others.is_empty() {
        let _ = writeln!(text, "{}: {}", word(language, "参见", "see"), others.join(", "));
    }
    text
}

/// Lists the expectation of each cell, for a dry run.
pub(super) fn planned(suites: &[&Suite]) -> String {
    let cells =
        || suites.iter().map(|suite| (suite.cell.as_deref().unwrap_or_default(), suite.expect.words()));
    let width = cells().map(|(cell, _)| cell.len()).max().unwrap_or(0);
    let mut text = String::new();
    for (cell, expected) in cells() {
        let _ = writeln!(text, "  {cell:width$}  {}", in_short(&expected));
    }
    text
}

/// "violates vote-once or 6 others": any one of them is enough, and the proof names it.
fn in_short(expected: &str) -> String {
    match expected.split_once(" or ").map(|(first, rest)| (first, rest.split(" or ").count())) {
        Some((first, others)) if others > 1 => format!("{first} or {others} others"),
        _ => expected.to_owned(),
    }
}

/// Why it is so, and where to read about it.
pub(super) fn why(runs: &Runs, language: Language) -> String {
    let Some(question) = &runs.suite.question else { return String::new() };
    let mut text = format!("\n{}\n", question.why.text(language).trim_end());
    if !question.sources.is_empty() {
        let _ = writeln!(text, "{}", style().faint(&question.sources.join("; ")));
    }
    text
}

/// How many cells came out as expected, where more than one question was asked; and how to find out whether that was luck.
pub(super) fn summary(results: &Results, runs: u64, language: Language) -> String {
    let cells = || results.entries.values().flat_map(|entry| &entry.cells);
    let mut text = String::from("\n");
    if results.entries.len() > 1 {
        let good = cells().filter(|cell| cell.as_expected == cell.runs).count();
        let seconds: f64 = cells().map(|cell| cell.seconds_mean * cell.runs as f64).sum();
        let entries = counted(results.entries.len() as u64, "questions");
        let all = counted(cells().count() as u64, "cells");
        let _ = writeln!(text, "{good} of {all} of {entries} as expected, in {seconds:.0} s");
    }
    if runs == 1 {
        let luck = word(
            language,
            "每格只运行了一次，也可能是运气：--runs 20 会显示这种结果出现的次数。",
            "One run of a cell may be luck: --runs 20 shows how often it ends like this.",
        );
        let _ = writeln!(text, "{luck}");
    }
    if text == "\n" { String::new() } else { text }
}
