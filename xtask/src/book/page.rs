//! The pages of the answer book as Markdown: a cover, one page per group and an index by number, in both languages.
//!
//! Invariant: what stands there of runs is taken from the results; what was never run says so.

use std::fmt::Write as _;

use checker::properties::names::LOST_COMMITS;
use suite::{Expect, Language, Suite, localized};

use catalogue::results::{CellResult, EntryResult, Results, digest};
use catalogue::symptom::Cause;
use catalogue::{Catalogue, CatalogueEntry, EntryAnswer, GROUPS, Runs, group_title};
use raftcheck::cli::ask::figures::Figures;
use raftcheck::cli::ask::sentence::{Mark, Violated, outcome, sentence};
use raftcheck::cli::ask::sources;
use raftcheck::cli::ask::symptom::PLACEHOLDER;

pub(super) const LANGUAGES: [Language; 2] = [Language::Zh, Language::En];

const GENERATED: &str =
    "<!-- Written by `cargo xtask book` from the suites and from results.json. Do not edit. -->\n";

pub(super) fn folder(language: Language) -> String {
    localized!(language, "zh", "en")
}

/// The file name of the page of a group.
pub(super) fn file(group: char) -> String {
    format!("group-{}.md", group.to_ascii_lowercase())
}

/// The first page: what there is, and how much of it came out as expected.
pub(super) fn cover(catalogue: &Catalogue, results: &Results) -> String {
    let mut text = format!("{GENERATED}# Answers\n\n");
    text.push_str(
        "Most of these questions about Raft were answered by runs on real processes. `raftcheck ask ID` repeats a run. By number: \
         [中文](zh/numbers.md), [English](en/numbers.md).\n\n",
    );
    text.push_str(
        "| group | 中文 | English | questions | cells | as expected |\n|---|---|---|---|---|---|\n",
    );
    for (letter, zh, en) in GROUPS {
        let entries = catalogue.group(letter);
        if entries.is_empty() {
            continue;
        }
        let cells = || {
            entries.iter().filter_map(|entry| results.entries.get(&entry.id)).flat_map(|entry| &entry.cells)
        };
        let good = cells().filter(|cell| cell.as_expected == cell.runs).count();
        let page = file(letter);
        let count = cells().count();
        let good = if count == 0 { "-".to_owned() } else { good.to_string() };
        let _ = writeln!(
            text,
            "| {letter} | [{zh}](zh/{page}) | [{en}](en/{page}) | {} | {count} | {good} |",
            entries.iter().filter(|entry| !entry.is_note()).count()
        );
    }
    let missing = catalogue.entries().filter_map(|entry| Some((entry, catalogue.brief_answer(&entry.id)?)));
    for (number, (entry, answer)) in missing.enumerate() {
        text.push_str(if number == 0 { "\n## No suite decides these yet\n" } else { "" });
        let _ = writeln!(text, "\n### {}", entry.id);
        for language in LANGUAGES {
            let _ = writeln!(text, "\n**{}** {}", entry.question.text(language), answer.text(language));
        }
    }
    text
}

/// All questions as they were found, by number, with what answers each.
pub(super) fn numbers(catalogue: &Catalogue, language: Language) -> String {
    let title = localized!(language, "按编号", "By number");
    let heads = localized!(language, "| 编号 | 问题 | 回答 |", "| number | question | answered by |");
    let mut text = format!("{GENERATED}# {title}\n\n{heads}\n|---|---|---|\n");
    for (number, question) in catalogue.numbers() {
        let links: Vec<String> = question
            .entries
            .iter()
            .filter_map(|id| catalogue.entry(id))
            .map(|entry| link(entry, language))
            .collect();
        let question = question.question.text(language).replace('|', "\\|").replace('\n', " ");
        let _ = writeln!(text, "| {number} | {question} | {} |", links.join(", "));
    }
    text
}

fn link(entry: &CatalogueEntry, language: Language) -> String {
    match entry.group {
        Some(_) => format!("[{}]({})", entry.id, place(entry)),
        None => format!("{} ({})", entry.id, localized!(language, "还没有", "not yet")),
    }
}

/// The address of an entry in the folder of a language.
fn place(entry: &CatalogueEntry) -> String {
    format!("{}#{}", entry.group.map(file).unwrap_or_default(), entry.id)
}

/// The page of a group; `None` where there is nothing of it.
pub(super) fn group(
    catalogue: &Catalogue,
    results: &Results,
    letter: char,
    language: Language,
) -> Option<String> {
    let mut entries = catalogue.group(letter);
    if entries.is_empty() {
        return None;
    }
    // Only the index by number leads to a note.
    entries.sort_by_key(|entry| entry.is_note());
    let mut text = format!("{GENERATED}# {letter}. {}\n\n", group_title(letter, language));
    text.push_str(&cited_texts(&entries, language));
    for entry in entries.iter().filter(|entry| !entry.is_note()) {
        let _ = writeln!(text, "- [{id}](#{id}) {}", line(entry.question.text(language)), id = entry.id);
    }
    for entry in entries {
        text.push('\n');
        text.push_str(&one(catalogue, entry, results.entries.get(&entry.id), language));
    }
    Some(text)
}

/// A paragraph with a link to each text on Raft that these entries cite. It is empty if they cite none.
fn cited_texts(entries: &[&CatalogueEntry], language: Language) -> String {
    let questions = entries.iter().filter_map(|entry| entry.runs()?.suite.question.as_ref());
    let cited: Vec<String> = questions.flat_map(|question| question.sources.iter().cloned()).collect();
    let links: Vec<String> =
        sources::links(&cited, language).iter().map(|(title, url)| format!("[{title}]({url})")).collect();
    if links.is_empty() {
        return String::new();
    }
    let links = links.join(&localized!(language, "和 ", " and the "));
    localized!(
        language,
        "本页的回答引用了 {links}的章节。\n\n",
        "These answers cite sections of the {links}.\n\n"
    )
}

fn line(text: &str) -> String {
    text.trim().replace('\n', " ")
}

fn one(
    catalogue: &Catalogue,
    entry: &CatalogueEntry,
    result: Option<&EntryResult>,
    language: Language,
) -> String {
    let mut text = format!("## {}\n\n**{}**\n\n", entry.id, line(entry.question.text(language)));
    match &entry.answer {
        EntryAnswer::Words { text: answer, see, .. } => {
            let _ = writeln!(text, "{}", answer.text(language).trim_end());
            if !see.is_empty() {
                let _ = writeln!(text, "\n{}: {}", localized!(language, "参见", "See"), see.join(", "));
            }
        }
        EntryAnswer::Symptom { text: first_look, causes } => {
            let _ =
                write!(text, "{}\n\n{}", first_look.text(language), cause_table(catalogue, causes, language));
        }
        EntryAnswer::NotYet => {}
        EntryAnswer::Runs(runs) => text.push_str(&answered(catalogue, entry, runs, result, language)),
    }
    text
}

fn cause_table(catalogue: &Catalogue, causes: &[Cause], language: Language) -> String {
    let heads = localized!(
        language,
        "| 可能的原因 | 在你的存储上测试 | 原理 |",
        "| likely cause | test on your store | explanation |"
    );
    let mut text = format!("{heads}\n|---|---|---|\n");
    for cause in causes {
        let why = catalogue.entry(&cause.question).map(|entry| link(entry, language)).unwrap_or_default();
        let (what, command) = (cause.text.text(language), cause.test.command());
        let _ = writeln!(text, "| {what} | `{command} --store {PLACEHOLDER}` | {why} |");
    }
    text
}

fn answered(
    catalogue: &Catalogue,
    entry: &CatalogueEntry,
    runs: &Runs,
    result: Option<&EntryResult>,
    language: Language,
) -> String {
    let mut text = String::new();
    let question = runs.suite.question.as_ref();
    if let Some(question) = question {
        let _ = writeln!(text, "{}\n", question.answer.text(language).trim_end());
    }
    match result {
        None => {
            let _ = writeln!(text, "{}\n", localized!(language, "还没有运行过。", "It was not run yet."));
        }
        Some(result) => {
            let is_current = result.digest == digest(runs.text);
            if !is_current {
                let changed = localized!(
                    language,
                    "这个套件在运行之后改动过。",
                    "The suite was changed after this run."
                );
                let _ = writeln!(text, "{changed}\n");
            }
            let suites = if is_current { runs.suite.suites.as_slice() } else { &[] };
            let situation = |cell: &str| catalogue.situation(&entry.id, cell, language);
            text.push_str(&table(suites, &result.cells, &situation, language));
            // The checks write their evidence in English.
            let english_page = place(entry);
            text.push_str(&localized!(
                language,
                "[各次运行的证据（英文）](../en/{english_page})\n\n",
                result.cells.iter().map(evidence).collect()
            ));
            let made = localized!(language, "运行环境", "Run with");
            let _ = writeln!(text, "{made}: raftcheck {}, {}.\n", result.raftcheck, result.host);
        }
    }
    if let Some(question) = question {
        let _ = writeln!(text, "{}\n", question.why.text(language).trim_end());
        if !question.sources.is_empty() {
            let _ = writeln!(text, "{}\n", sources::line(&question.sources, language));
        }
    }
    let _ = writeln!(text, "`raftcheck ask {}`", entry.id);
    text
}

/// The results of the cells. `suites` are those that were run; it is empty if they were changed since.
fn table(
    suites: &[Suite],
    cells: &[CellResult],
    situation: &dyn Fn(&str) -> String,
    language: Language,
) -> String {
    let heads = localized!(
        language,
        "| 情形 | 结果 | 符合预期的运行 | 秒（中位数） |",
        "| situation | result | runs as expected | seconds (median) |"
    );
    let mut text = format!("{heads}\n|---|---|---|---|\n");
    for cell in cells {
        let name = match cell.cell.as_str() {
            "" => "-".to_owned(),
            name => format!("{} (`{name}`)", situation(name)),
        };
        let suite = suites.iter().find(|suite| suite.cell.as_deref().unwrap_or_default() == cell.cell);
        let result = result(suite, cell, situation, language).replace('|', "\\|");
        let _ = writeln!(
            text,
            "| {name} | {result} | {}/{} | {:.1} |",
            cell.as_expected, cell.runs, cell.seconds_median
        );
    }
    text.push('\n');
    text
}

/// What a cell has shown. If a run did not come out as expected, it is the verdicts as they were recorded.
fn result(
    suite: Option<&Suite>,
    cell: &CellResult,
    situation: &dyn Fn(&str) -> String,
    language: Language,
) -> String {
    let suite = if cell.as_expected == cell.runs { suite } else { None };
    let Some(suite) = suite else {
        let verdicts = cell.verdicts.iter().map(|(verdict, times)| format!("{times} x {verdict}"));
        return verdicts.collect::<Vec<_>>().join("; ");
    };
    // The file of results names the violated checks only in its verdicts.
    let words: Vec<&str> = cell.verdicts.keys().flat_map(|verdict| verdict.split([' ', ','])).collect();
    let expected = match &suite.expect {
        Expect::Violates(names) => names.as_slice(),
        _ => &[],
    };
    let checks: Vec<&str> = expected.iter().map(String::as_str).filter(|name| words.contains(name)).collect();
    let is_loss_only_read = cell.is_loss_only_read && checks.contains(&LOST_COMMITS);
    let violated = Violated { checks, is_loss_only_read };
    let mark = sentence(&format!("**{}**", Mark::of(&suite.expect).word(language)), language);
    let shown = outcome(suite, &violated, Figures::default(), situation, language);
    format!("{mark}{}{shown}", localized!(language, "", " "))
}

fn evidence(cell: &CellResult) -> String {
    if cell.evidence.is_empty() {
        return String::new();
    }
    let name = if cell.cell.is_empty() { String::new() } else { format!("{}:\n", cell.cell) };
    format!("```text\n{name}{}\n```\n\n", cell.evidence.join("\n"))
}
