//! Measured answers on a terminal.

use std::fmt::Write as _;
use std::path::Path;

use answers::{Answer, Calibration, Verdict, Violation};
use checker::history::visible;
use checker::verdict::counted;
use report::Style;
use stores::described::UNKNOWN_VERSION;
use suite::Language;
use suite::scenario::{Hits, Topic};

use super::Answered;
use super::select::{Question, Reading};
use crate::catalogue::Catalogue;
use crate::catalogue::black_box::Relation;
use crate::cli::ask::Args;
use crate::cli::ask::sentence::sentence;
use crate::cli::ask::show::prose;

const INDENT: &str = "      ";

fn style() -> Style {
    Style::of(&std::io::stdout())
}

/// The question, and what is run for it if that is another question.
pub(super) fn heading(
    opening: &str,
    question: &Question,
    catalogue: &Catalogue,
    args: &Args,
    language: Language,
) -> String {
    let style = style();
    let scenario = question.rows.last().map(|row| (row.title.text(language), row.question.as_str()));
    let titled = |opening: &str, title: &str, id: &str| {
        format!("{opening}{}\n{}\n", style.bold(title.trim()), style.faint(&args.command(id)))
    };
    let entry = if question.relation == Relation::Same { None } else { catalogue.entry(&question.id) };
    let Some(entry) = entry else {
        let (title, id) = scenario.unwrap_or((&question.id, &question.id));
        let reading = question.reading.map(|source| reading(source, language)).unwrap_or_default();
        return titled(opening, title, id) + &reading;
    };
    let mut text = titled(opening, entry.question.text(language), &entry.id);
    text += match question.relation {
        Relation::Rule => language.pick(
            "\n这个问题问的是 Raft 的一条规则，真实的存储没有这样的开关。一般性的回答是：\n",
            "\nThis question is about a rule of Raft, and a real store has no switch for it. The general answer:\n",
        ),
        Relation::Same | Relation::Related => language.pick(
            "\n这个问题无法通过从外部做实验来回答。一般性的回答是：\n",
            "\nNo experiment from outside a store answers this question. The general answer:\n",
        ),
    };
    if let Some(answer) = catalogue.general_answer(entry) {
        let _ = writeln!(text, "\n{}", prose(answer.text(language)));
    }
    match scenario {
        Some((title, id)) => {
            let opening =
                language.pick("可以实测的最接近的问题：", "The closest question that can be measured: ");
            text + &titled(opening, title, id)
        }
        None => {
            let nothing = language.pick(
                "没有相近的问题可以实测。全部问题：",
                "No question near it can be measured. All that can: ",
            );
            format!("{text}{nothing}{}\n", args.command("--list"))
        }
    }
}

fn reading(Reading { hits, cluster_size }: Reading, language: Language) -> String {
    let meaning = match hits {
        Hits::One => return String::new(),
        Hits::Minority => language.pick("少数", "a minority"),
        Hits::Majority => language.pick("剩下的不到多数", "enough to leave no majority"),
        Hits::All => language.pick("全部节点", "all of them"),
    };
    match (language, hits) {
        (Language::Zh, Hits::Majority) => format!("在 {cluster_size} 个节点的集群中，这意味着{meaning}。\n"),
        (Language::Zh, _) => format!("在 {cluster_size} 个节点的集群中，这是{meaning}。\n"),
        (Language::En, _) => format!("Of {cluster_size} nodes, that is {meaning}.\n"),
    }
}

/// What is measured, and what the calibration has shown.
pub(super) fn store(calibration: &Calibration, language: Language) -> String {
    let store = &calibration.store;
    let version = Some(&store.version).filter(|version| *version != UNKNOWN_VERSION);
    let about: Vec<&str> = version.into_iter().chain(&store.settings).map(String::as_str).collect();
    let about = if about.is_empty() { String::new() } else { format!(" ({})", about.join(", ")) };
    let name = visible(&format!("{}{about}", store.name)).into_owned();
    let mut text = match language {
        Language::Zh => format!("存储：{name}，{} 个节点。\n", store.nodes),
        Language::En => format!("Store: {name}, {}.\n", counted(store.nodes.into(), "nodes")),
    };
    for line in calibration.sentences(language) {
        let _ = writeln!(text, "{line}");
    }
    if !calibration.control.violations.is_empty() {
        let _ = writeln!(text, "{}", page(&calibration.control.page));
    }
    text
}

fn page(path: &Path) -> String {
    style().faint(&util::files::shown(path))
}

fn mark(verdict: Verdict, language: Language) -> String {
    let text = verdict.word(language);
    match verdict {
        Verdict::Safe => style().good(text),
        Verdict::Stalls | Verdict::NeedsOperator | Verdict::UnsafeWithoutFault => style().warn(text),
        Verdict::Unsafe => style().bad(text),
        Verdict::NotTested => style().faint(text),
    }
}

/// The runs of one row. The worst one is shown.
pub(super) fn row(answers: &[Answer], calibration: &Calibration, language: Language) -> String {
    let Some(worst) = answers.iter().max_by_key(|answer| (answer.verdict.severity(), answer.data)) else {
        return String::new();
    };
    let mut lines = Vec::new();
    if let Some(nodes) = worst.nodes
        && nodes != calibration.store.nodes
    {
        lines.push(match language {
            Language::Zh => format!("这种情形用了 {nodes} 个节点。"),
            Language::En => format!("This was run with {}.", counted(nodes.into(), "nodes")),
        });
    }
    lines.extend(worst.sentences(language));
    if answers.len() > 1 {
        let tally = tally(answers.iter(), language);
        lines.push(match language {
            Language::Zh => format!("{} 次运行：{tally}。", answers.len()),
            Language::En => format!("{} runs: {tally}.", answers.len()),
        });
    }
    lines.extend(worst.page.as_deref().map(page));
    lines.extend(worst.violations.first().and_then(|violation| explain_command(violation, language)));
    block(&mark(worst.verdict, language), worst.situation.text(language), &lines, language)
}

/// A run may have violated other checks too, so the command names the check of the answer's proof.
fn explain_command(violation: &Violation, language: Language) -> Option<String> {
    let run = util::shell::near(violation.page.parent()?);
    let opening = language.pick("查看原因：", "To see why: ");
    Some(format!("{opening}raftcheck explain {run} --check {}", util::shell::quote(&violation.check)))
}

fn block(mark: &str, situation: &str, lines: &[String], language: Language) -> String {
    let mut text = format!("\n  {mark}  {}\n", style().bold(&sentence(situation, language)));
    for line in lines {
        let _ = writeln!(text, "{INDENT}{line}");
    }
    text
}

/// The rows of a question for which nothing is run.
pub(super) fn planned(answered: &Answered, language: Language) -> String {
    let mut text = String::new();
    for row in &answered.question.rows {
        let situation = row.situation.text.text(language);
        text += &match answered.answers.iter().find(|answer| answer.id() == row.id()) {
            Some(answer) => {
                block(&mark(answer.verdict, language), situation, &answer.sentences(language), language)
            }
            None => {
                block(language.pick("将运行", "would run"), situation, &[style().faint(&row.id())], language)
            }
        };
    }
    text
}

/// All questions by topic, with what keeps their rows from running on this store.
pub(super) fn list(questions: &[Answered], args: &Args, language: Language) -> String {
    let style = style();
    let width = questions.iter().map(|answered| answered.question.id.len()).max().unwrap_or(0);
    let mut text = String::new();
    let mut current = None;
    for Answered { question, answers } in questions {
        let Some(first) = question.rows.first() else { continue };
        if current.replace(first.topic) != Some(first.topic) {
            let _ = writeln!(text, "{}", style.bold(topic(first.topic, language)));
        }
        let _ = writeln!(text, "  {:width$}  {}", question.id, first.title.text(language));
        for answer in answers {
            let untested =
                format!("{} ({}): {}", answer.verdict.word(language), answer.cell, answer.brief(language));
            let _ = writeln!(text, "  {:width$}    {}", "", style.warn(&untested));
        }
    }
    let all = questions.len();
    let possible =
        questions.iter().filter(|answered| answered.answers.len() < answered.question.rows.len()).count();
    let command = args.command(language.pick("问题", "QUESTION"));
    let _ = match language {
        Language::Zh => writeln!(text, "\n{all} 个问题中有 {possible} 个可以在这个存储上实测：{command}"),
        Language::En => {
            writeln!(text, "\n{possible} of {all} questions can be measured on this store: {command}")
        }
    };
    text
}

fn topic(topic: Topic, language: Language) -> &'static str {
    match topic {
        Topic::Nodes => language.pick("节点", "Nodes"),
        Topic::Network => language.pick("网络", "Network"),
        Topic::Disks => language.pick("磁盘", "Disks"),
        Topic::Clocks => language.pick("时钟", "Clocks"),
        Topic::Operations => language.pick("运维操作", "Operations"),
    }
}

/// "3 safe, 1 stalls".
fn tally<'a>(answers: impl Iterator<Item = &'a Answer>, language: Language) -> String {
    let mut verdicts: Vec<Verdict> = answers.map(|answer| answer.verdict).collect();
    verdicts.sort_by_key(|verdict| verdict.severity().unwrap_or(u8::MAX));
    let counts = verdicts.chunk_by(|one, other| one == other).map(|same| match language {
        Language::Zh => format!("{} {} 次", same[0].word(language), same.len()),
        Language::En => format!("{} {}", same[0].word(language), same.len()),
    });
    counts.collect::<Vec<_>>().join(language.pick("，", ", "))
}

/// The verdicts of several questions in one line, and how to find out whether a pass was luck.
pub(super) fn summary(questions: &[Answered], args: &Args, language: Language) -> String {
    let answers = || questions.iter().flat_map(|answered| &answered.answers);
    let mut text = String::new();
    if questions.len() > 1 {
        let _ = writeln!(
            text,
            "\n{}",
            sentence(
                &(language.pick("合计：", "in all: ").to_owned() + &tally(answers(), language)),
                language
            )
        );
    }
    if args.runs == 1 && answers().any(|answer| answer.verdict == Verdict::Safe) {
        text += language.pick(
            "\n“安全”表示这些运行没有发现错误，而不是证明。--runs 10 会重复运行。\n",
            "\n\"Safe\" means that raftcheck found nothing wrong, which is no proof. --runs 10 tries more often.\n",
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_answer_keeps_its_screen_in_both_languages() {
        let saved: Vec<(Calibration, Answer)> =
            serde_json::from_str(include_str!("../../../../tests/command/screens/answers.json")).unwrap();
        for (name, language) in [("answers-en", Language::En), ("answers-zh", Language::Zh)] {
            let screen = |(calibration, answer): &(Calibration, Answer)| {
                store(calibration, language) + &row(std::slice::from_ref(answer), calibration, language)
            };
            let text = Vec::from_iter(saved.iter().map(screen)).join("\n");
            // The styles depend on the terminal of the test.
            let text = String::from_utf8_lossy(&stores::logs::without_colours(text.as_bytes())).into_owned();
            let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/command/screens");
            insta::with_settings!({ snapshot_path => folder, prepend_module_to_snapshot => false, omit_expression => true }, {
                insta::assert_snapshot!(name, report::terminal::wrap(&text, 80));
            });
        }
    }
}
