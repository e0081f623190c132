//! The result of a cell as an answer: `unsafe  Vote kept in memory only. A node voted twice. An acknowledged write is gone.`
//!
//! Invariant: "safe" and "unsafe" stand only for runs that came out as expected. Anything else says so, with its reason.

use std::fmt::Write as _;
use std::io::IsTerminal as _;

use checker::verdict::Verdict;
use judge::Judged;
use report::terminal::columns;
use report::{Style, html};
use rundir::layout::RunDir;
use suite::{Language, Suite, localized};
use util::exit::Exit;

use super::cells::FinishedCell;
use super::figures::Figures;
use super::sentence::{Mark, Violated, outcome, sentence};

const INDENT: &str = "          ";
/// The columns of the widest [`Mark`].
const MARK_WIDTH: usize = 6;

/// The lines of a cell. `situation` describes a cell by its name.
pub(super) fn cell(
    cell: &FinishedCell<'_>,
    situation: &dyn Fn(&str) -> String,
    language: Language,
) -> String {
    let (style, result) = (Style::of(&std::io::stdout()), cell.result);
    let (mark, mut lines) = match cell.exit {
        Exit::AsExpected => (mark(cell.suite, style, language), shown(cell, situation, language)),
        Exit::Differs => (style.bad(&localized!(language, "与预期不符", "NOT AS EXPECTED")), reasons(cell)),
        _ => (style.warn(&localized!(language, "没有结论", "NO VERDICT")), reasons(cell)),
    };
    let (good, all) = (result.as_expected, result.runs);
    if all > 1 {
        lines.push(localized!(
            language,
            "{all} 次运行中有 {good} 次符合预期。",
            "{good} of {all} runs came out as expected."
        ));
    }
    // A path seldom fits a terminal, and cannot be broken. There, one line below the cells leads to all pages.
    let shows_page = cell.exit != Exit::AsExpected || !std::io::stdout().is_terminal();
    if shows_page && let Some(run) = cell.run {
        lines.push(style.faint(&util::files::shown(&run.directory.join(html::FILE))));
    }
    // A suite without a matrix has no situation beside its question.
    let head = if result.cell.is_empty() && !lines.is_empty() {
        lines.remove(0)
    } else {
        style.bold(&sentence(&situation(&result.cell), language))
    };
    lines.iter().fold(format!("  {mark}  {head}\n"), |text, line| format!("{text}{INDENT}{line}\n"))
}

/// The expectation of each cell, for a dry run.
pub(super) fn planned(suites: &[&Suite], situation: &dyn Fn(&str) -> String, language: Language) -> String {
    let style = Style::of(&std::io::stdout());
    let mut text =
        localized!(language, "没有运行。预期的结果是：\n", "Nothing was run. These results are expected:\n");
    for suite in suites {
        let cell = suite.cell.as_deref();
        let cell = cell.map(|cell| {
            format!("{} {}", sentence(&situation(cell), language), style.faint(&format!("({cell})")))
        });
        let _ = writeln!(text, "  {}  {}", mark(suite, Style::Plain, language), cell.unwrap_or_default());
        if !suite.expect.claims().is_empty() {
            let _ = writeln!(
                text,
                "{INDENT}{}",
                outcome(suite, &Violated::default(), Figures::default(), situation, language)
            );
        }
    }
    text
}

fn mark(suite: &Suite, style: Style, language: Language) -> String {
    let mark = Mark::of(&suite.expect);
    let word = mark.word(language);
    let padded = format!("{word}{}", " ".repeat(MARK_WIDTH.saturating_sub(columns(&word))));
    match mark {
        Mark::Safe => style.good(&padded),
        Mark::Stalls => style.warn(&padded),
        Mark::Unsafe => style.bad(&padded),
    }
}

/// What a cell has shown. A Chinese answer has only the proofs that consist of calls, and leaves the others to the page.
fn shown(cell: &FinishedCell<'_>, situation: &dyn Fn(&str) -> String, language: Language) -> Vec<String> {
    let checks = cell.run.iter().flat_map(|run| &run.checks);
    let checks = checks.filter(|check| check.is_violated()).map(|check| check.name.as_str()).collect();
    let violated = Violated { checks, is_loss_only_read: cell.result.is_loss_only_read };
    let figures = cell.run.map(Figures::new).unwrap_or_default();
    let mut lines = vec![outcome(cell.suite, &violated, figures, situation, language)];
    if cell.result.runs > 1 && figures != Figures::default() {
        lines.push(localized!(language, "这些数字来自第一次运行。", "These figures are from the first run."));
    }
    lines.extend(violated.telling().filter_map(|(name, ..)| proof(cell.run?, name, language)));
    lines
}

fn proof(run: &Judged, name: &str, language: Language) -> Option<String> {
    let Verdict::Violated(found) = &run.checks.iter().find(|check| check.name == name)?.verdict else {
        return None;
    };
    let proof = localized!(
        language,
        judge::proof::in_chinese(name, found, &judge::history_of(&RunDir::open(&run.directory).ok()?))?,
        found.summary.trim_end_matches('.').to_owned()
    );
    Some(localized!(language, "证据：{proof}。", "Proof: {proof}."))
}

/// Why a cell did not come out as expected, and how to see that again.
fn reasons(cell: &FinishedCell<'_>) -> Vec<String> {
    let mut lines: Vec<String> = cell.result.verdicts.keys().cloned().collect();
    lines.extend(cell.run.map_or_else(|| cell.result.evidence.clone(), |run| vec![run.reproduce.clone()]));
    lines.dedup();
    lines
}
