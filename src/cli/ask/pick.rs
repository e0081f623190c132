//! A list of questions, and the user's choice among them.
//!
//! Invariant: only the closest candidate is shown with an answer. That stands below its own question and is marked, because it may
//! not be the answer to what was asked.

use std::fmt::Write as _;
use std::io::{self, BufRead, IsTerminal, Write as _};

use report::terminal::print;
use suite::{Language, localized};
use util::exit::Failure;
use util::stdout;

use super::Args;
use super::show::{first_paragraph, prose};
use catalogue::{Catalogue, Heading};

/// The questions under a title, with numbers.
pub(super) fn list(title: &str, questions: &[&Heading], args: &Args, language: Language) -> String {
    format!("{title}\n\n{}\n", numbered(1, questions, args, language))
}

fn numbered(first: usize, questions: &[&Heading], args: &Args, language: Language) -> String {
    let mut text = String::new();
    for (number, question) in (first..).zip(questions) {
        let _ =
            writeln!(text, "{number:3}  {}\n     {}", question.question(language), args.command(question.id));
    }
    text
}

/// The candidates for a question that is not clear: the closest with its short answer, and then the others.
pub(super) fn closest_first(
    candidates: &[&Heading],
    args: &Args,
    language: Language,
) -> Result<String, Failure> {
    let Some((closest, others)) = candidates.split_first() else { return Ok(String::new()) };
    let title = localized!(
        language,
        "不能确定你问的是哪个问题。最接近的是：",
        "It is not clear which question you mean. This is the closest one:"
    );
    let mut text = list(&title, &[*closest], args, language);
    let catalogue = Catalogue::part(&[closest.id])?;
    if let Some(answer) = catalogue.entry(closest.id).and_then(|entry| catalogue.general_answer(entry)) {
        let label = match args.names_store() {
            true => localized!(
                language,
                "它的一般答案（没有在你的存储上实测）：",
                "Its general answer, not measured on your store: "
            ),
            false => localized!(language, "它的简答（没有运行）：", "Its short answer, without a run: "),
        };
        text += &prose(&format!("{label}{}", first_paragraph(answer.text(language))));
        text.push('\n');
    }
    if !others.is_empty() {
        let title = localized!(language, "也可能是：", "You may also mean:");
        let _ = writeln!(text, "{title}\n\n{}", numbered(2, others, args, language));
    }
    Ok(text)
}

/// The candidates for a part of the question that was not clear, if there are any.
pub(super) fn unanswered_part(candidates: &[&Heading], args: &Args, language: Language) -> String {
    if candidates.is_empty() {
        return String::new();
    }
    let title = localized!(
        language,
        "\n问题的另一部分还没有作答。可能是：",
        "\nAnother part of your question has no answer yet. It may be one of these:"
    );
    list(&title, candidates, args, language)
}

/// Whether somebody sits at a terminal.
pub(super) fn is_possible() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal()
}

/// Lets the user choose questions of a [`list`].
pub(super) fn choose(questions: &[&'static Heading], language: Language) -> Vec<&'static Heading> {
    let prompt = localized!(
        language,
        "输入一个或几个序号；直接回车表示都不是：",
        "Type one or more numbers, or only Enter for none: "
    );
    numbers(&prompt, questions.len()).into_iter().map(|at| questions[at]).collect()
}

/// The positions that the user types on a terminal. Elsewhere, nothing is chosen.
pub(super) fn numbers(prompt: &str, count: usize) -> Vec<usize> {
    while is_possible() {
        stdout::print(prompt);
        stdout::note(io::stdout().flush());
        let mut line = Vec::new();
        if io::stdin().lock().read_until(b'\n', &mut line).is_err() {
            break;
        }
        if let Some(chosen) = positions(&String::from_utf8_lossy(&line), count) {
            print("\n");
            return chosen;
        }
    }
    Vec::new()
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
