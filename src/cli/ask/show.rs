//! Questions, answers and cells on a terminal.

use std::fmt::Write as _;
use std::io;
use std::path::Path;

use checker::history::visible;
use checker::verdict::counted;
use report::{Style, terminal};
use suite::{Bilingual, Language, localized};

use super::sources;
use catalogue::results::Results;
use catalogue::{Catalogue, CatalogueEntry, GROUPS, Heading, Runs, Share, group_title, is_chinese, share_of};

fn style() -> Style {
    Style::of(&io::stdout())
}

/// Paragraphs of a suite, wrapped for the terminal.
pub(super) fn prose(text: &str) -> String {
    // Prose needs no hanging indent.
    paragraphs(text).lines().map(|line| terminal::fit(line).replace("\n  ", "\n") + "\n").collect()
}

pub(super) fn first_paragraph(text: &str) -> String {
    paragraphs(text).lines().next().unwrap_or_default().to_owned()
}

/// One line for each paragraph of a text that its file breaks at its own width. A line that ends a sentence ends a paragraph.
fn paragraphs(text: &str) -> String {
    let mut joined = String::new();
    for line in text.trim().lines() {
        let ends_sentence =
            joined.trim_end_matches(['"', '”', ')', '）']).ends_with(['.', '?', ':', '。', '？', '：']);
        let is_wide = |character: char| is_chinese(character) || "，、；（）“”".contains(character);
        match () {
            () if joined.is_empty() => {}
            () if ends_sentence || line.is_empty() || line.starts_with([' ', '-']) => joined.push('\n'),
            () if joined.ends_with(is_wide) && line.starts_with(is_wide) => {}
            () => joined.push(' '),
        }
        joined.push_str(line);
    }
    joined
}

/// All questions by group. `unwritten` has those without a suite.
pub(super) fn groups(unwritten: &Catalogue, language: Language) -> String {
    let mut text = by_group(&Vec::from_iter(Heading::listed()), language);
    let missing = unwritten.entries().filter(|entry| Heading::of(&entry.id).is_none()).count();
    if missing > 0 {
        let what = localized!(language, "个问题还没有套件。", "questions have no suite yet.");
        let _ = writeln!(text, "\n{missing} {what}");
    }
    format!("{text}\n{}", ways(language))
}

/// These questions under the titles of their groups.
pub(super) fn by_group(questions: &[&Heading], language: Language) -> String {
    let style = style();
    let mut text = String::new();
    for (letter, ..) in GROUPS {
        let headings = || questions.iter().filter(|heading| heading.group == letter);
        let Some(width) = headings().map(|heading| heading.id.len()).max() else { continue };
        let _ = writeln!(text, "{}", style.bold(&format!("{letter}  {}", group_title(letter, language))));
        for heading in headings() {
            let _ = writeln!(text, "  {:width$}  {}", heading.id, heading.question(language));
        }
    }
    text
}

/// The ways to a question.
pub(super) fn ways(language: Language) -> String {
    localized!(
        language,
        "用自己的话提问：raftcheck ask 五台挂了三台还能写吗\n描述症状：raftcheck ask 为什么选举一直结束不了\n\
         按菜单查找：raftcheck ask --browse\n全部问题：raftcheck ask --list\n\
         在自己的存储上实测：raftcheck ask --store my-kv.yaml 两台机器断电会怎样\n",
        "Ask in your own words: raftcheck ask three of five servers are down\n\
         Describe a symptom: raftcheck ask why do elections never end\n\
         Find a question by menus: raftcheck ask --browse\nAll questions: raftcheck ask --list\n\
         Measure it on your store: raftcheck ask --store my-kv.yaml what if two nodes lose power\n"
    )
}

/// The error for a query that the catalogue has nothing on.
pub(super) fn nothing_fits(browse_command: &str, language: Language) -> String {
    let text = localized!(
        language,
        "没有合适的问题。这里的问题都是关于 Raft 和多副本存储的。按菜单查找：",
        "nothing fits this question. The catalogue is about Raft and replicated stores. Find a question by menus: "
    );
    format!("{text}{browse_command}")
}

/// The error for an unknown name, with the questions that have similar ones.
pub(super) fn nearest(query: &str, near: &[&Heading], list_command: &str, language: Language) -> String {
    let what = localized!(
        language,
        "没有这个问题；最接近的是：",
        "nothing fits, there is no such question; the nearest names are:"
    );
    let all = localized!(language, "全部问题：", "all questions: ");
    format!("`{}`: {what}{}\n{all}{list_command}", visible(query), listed(near, language))
}

fn listed(headings: &[&Heading], language: Language) -> String {
    headings.iter().map(|heading| format!("\n  {}  {}", heading.id, heading.question(language))).collect()
}

/// The head of an entry: the question after these opening words, its command, the short answer.
pub(super) fn question(opening: &str, entry: &CatalogueEntry, query: &str, language: Language) -> String {
    let style = style();
    let mut text = format!("{opening}{}\n", style.bold(entry.question.text(language).trim()));
    let _ = writeln!(text, "{}", style.faint(&format!("raftcheck ask {}", entry.id)));
    // The entry may have other numbers than the query.
    let about = Heading::of(&entry.id).and_then(|heading| heading.share);
    text += &match share_of(query).filter(|share| about == Some(*share)) {
        Some(Share::Few) => {
            localized!(language, "按你给的数字，多数派还在。\n", "With your numbers, a majority is left.\n")
        }
        Some(Share::Most) => {
            localized!(
                language,
                "按你给的数字，已经没有多数派。\n",
                "With your numbers, no majority is left.\n"
            )
        }
        Some(Share::Untold) | None => String::new(),
    };
    if let Some(question) = entry.runs().and_then(|runs| runs.suite.question.as_ref()) {
        let _ = writeln!(text, "\n{}", prose(question.answer.text(language)));
    }
    text
}

pub(super) fn words(answer: &Bilingual, see: &[String], language: Language) -> String {
    let mut text = format!("\n{}", prose(answer.text(language)));
    if !see.is_empty() {
        let _ = writeln!(text, "\n{}{}", localized!(language, "参见：", "See also: "), see.join(", "));
    }
    text
}

/// The answer of an entry without a suite, and the entries that share its numbers.
pub(super) fn not_yet(entry: &CatalogueEntry, catalogue: &Catalogue, language: Language) -> String {
    let mut text = format!(
        "{}\n\n{}\n",
        catalogue.brief_answer(&entry.id).map_or("", |answer| answer.text(language)),
        localized!(language, "还没有套件用运行来验证它。", "No suite shows this by a run yet.")
    );
    let numbers = entry.asked.iter().filter_map(|number| catalogue.number(number));
    let mut others: Vec<&str> = numbers
        .flat_map(|number| &number.entries)
        .filter(|id| **id != entry.id && Heading::of(id).is_some())
        .map(String::as_str)
        .collect();
    others.sort_unstable();
    others.dedup();
    if !others.is_empty() {
        let _ = writeln!(text, "{}: {}", localized!(language, "参见", "see"), others.join(", "));
    }
    text
}

/// The way to the pages of the runs in a folder.
pub(super) fn pages(folder: &Path, language: Language) -> String {
    let opening = localized!(language, "每次运行的页面: ", "A page for each run: ");
    format!("\n{opening}raftcheck report {}\n", util::shell::path(folder))
}

/// Why it is so, and where to read about it.
pub(super) fn why(runs: &Runs, language: Language) -> String {
    let Some(question) = &runs.suite.question else { return String::new() };
    let mut text = prose(question.why.text(language));
    if !question.sources.is_empty() {
        let _ = writeln!(text, "{}", style().faint(&sources::line(&question.sources, language)));
    }
    for (title, url) in sources::links(&question.sources, language) {
        let link = format!("{title}{}{url}", localized!(language, "：", ": "));
        let _ = writeln!(text, "{}", style().faint(&link));
    }
    text + "\n"
}

/// How many cells came out as expected, where more than one question was asked; and how to find out whether that was luck.
pub(super) fn summary(results: &Results, runs: u64, language: Language) -> String {
    let cells = || results.entries.values().flat_map(|entry| &entry.cells);
    let mut text = String::from("\n");
    if results.entries.len() > 1 {
        let good = cells().filter(|cell| cell.as_expected == cell.runs).count();
        let seconds: f64 = cells().map(|cell| cell.seconds_mean * cell.runs as f64).sum();
        let (entries, all) = (results.entries.len(), cells().count() as u64);
        let cells = counted(all, "cells");
        text += &localized!(
            language,
            "{entries} 个问题的 {all} 种情形中，{good} 种符合预期，用时 {seconds:.0} 秒。\n",
            "{good} of {cells} of {entries} questions as expected, in {seconds:.0} s\n"
        );
    }
    if runs == 1 && !results.entries.is_empty() {
        let luck = localized!(
            language,
            "每种情形只运行了一次，也可能是运气：--runs 20 会显示这种结果出现的次数。",
            "One run may be luck: --runs 20 shows how often it ends like this."
        );
        let _ = writeln!(text, "{luck}");
    }
    if text == "\n" { String::new() } else { text }
}
