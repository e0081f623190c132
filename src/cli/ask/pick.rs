//! A question that is not clear: its candidates, and the user's choice among them.
//!
//! Invariant: a candidate is shown by its question only. Any answer here would be read as the answer to what was asked.

use std::fmt::Write as _;
use std::io::{self, BufRead, IsTerminal, Write as _};

use basics::stdout::{self, print};
use suite::Language;

use super::show::word;
use crate::catalogue::{CatalogueEntry, parts};

/// The list of candidates, with numbers.
pub(super) fn list(query: &str, candidates: &[&CatalogueEntry], language: Language) -> String {
    let head = match parts(query).len() {
        0 | 1 => word(
            language,
            "不能确定你问的是哪个问题，所以没有作答。可能是：",
            "It is not clear which question you mean, so there is no answer yet. It may be one of these:",
        ),
        _ => word(
            language,
            "你的问题有几个部分，不能确定各指哪个问题，所以没有作答。可能是：",
            "Your question has several parts, so there is no answer yet. They may be among these:",
        ),
    };
    let mut text = format!("{head}\n\n");
    for (number, entry) in (1..).zip(candidates) {
        let _ = writeln!(
            text,
            "  {number}  {}\n     raftcheck ask {}",
            entry.question.text(language).trim(),
            entry.id
        );
    }
    format!("{text}\n{}\n", word(language, "全部问题：raftcheck ask", "All questions: raftcheck ask"))
}

/// Lets the user choose on a terminal. Elsewhere, nothing is chosen.
pub(super) fn choose<'c>(candidates: &[&'c CatalogueEntry], language: Language) -> Vec<&'c CatalogueEntry> {
    if !io::stdin().is_terminal() || !io::stdout().is_terminal() {
        return Vec::new();
    }
    let prompt = word(
        language,
        "输入一个或几个序号；直接回车表示都不是：",
        "Type one or more numbers, or only Enter for none: ",
    );
    loop {
        print(prompt);
        stdout::note(io::stdout().flush());
        let mut line = Vec::new();
        if io::stdin().lock().read_until(b'\n', &mut line).is_err() {
            return Vec::new();
        }
        if let Some(chosen) = positions(&String::from_utf8_lossy(&line), candidates.len()) {
            print("\n");
            return chosen.into_iter().map(|at| candidates[at]).collect();
        }
    }
}

/// The positions that a line names, each once. `None` if a word of it is no number from 1 to `count`.
fn positions(line: &str, count: usize) -> Option<Vec<usize>> {
    let mut chosen = Vec::new();
    for word in line.split(|c: char| c.is_whitespace() || ",，、".contains(c)).filter(|word| !word.is_empty())
    {
        let at = word.parse::<usize>().ok()?.checked_sub(1).filter(|at| *at < count)?;
        if !chosen.contains(&at) {
            chosen.push(at);
        }
    }
    Some(chosen)
}

#[cfg(test)]
mod tests {
    use super::positions;

    #[test]
    fn only_listed_numbers_are_a_choice() {
        assert_eq!(positions("3, 1 3\n", 3), Some(vec![2, 0]));
        assert_eq!(positions("\n", 3), Some(Vec::new()));
        for wrong in ["0", "4", "1 yes", "-1"] {
            assert_eq!(positions(wrong, 3), None, "{wrong}");
        }
    }
}
