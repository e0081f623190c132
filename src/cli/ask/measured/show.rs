//! Measured answers on a terminal.

use std::fmt::Write as _;
use std::path::Path;

use answers::{Answer, AnswerVerdict, Calibration, Row, Violation};
use checker::history::visible;
use checker::verdict::counted;
use report::Style;
use stores::described::UNKNOWN_VERSION;
use suite::scenario::{Hits, TargetRole, Topic};
use suite::{Language, localized};

use super::Answered;
use super::select::{Question, Reading};
use crate::cli::ask::sentence::sentence;
use crate::cli::ask::show::{by_group, prose};
use crate::cli::ask::{Args, symptom};
use catalogue::black_box::{Mismatch, Relation};
use catalogue::symptom::CauseTest;
use catalogue::{Catalogue, EntryAnswer, Heading};

const INDENT: &str = "      ";

fn style() -> Style {
    Style::of(&std::io::stdout())
}

/// The question, and the experiment that is run for it.
pub(super) fn heading(
    opening: &str,
    answered: &Answered,
    catalogue: &Catalogue,
    args: &Args,
    language: Language,
) -> String {
    let style = style();
    let question = &answered.question;
    let titled = |opening: &str, title: &str, id: &str| {
        format!("{opening}{}\n{}\n", style.bold(title.trim()), style.faint(&args.command(id)))
    };
    let scenario = |opening: &str, row: &Row| titled(opening, row.title.text(language), &row.question);
    let Some(entry) = catalogue.entry(&question.id).filter(|_| !question.is_one_of_many) else {
        return question.rows.last().map(|row| scenario(opening, row)).unwrap_or_default();
    };
    let title = entry.question.text(language);
    let mut text = titled(opening, title, &entry.id);
    if let EntryAnswer::Symptom { text: first_look, causes } = &entry.answer {
        return text + &symptom::answer(first_look, causes, args, language);
    }
    if question.relation == Relation::Same && answered.can_run() {
        let experiment = question.rows.last().map(|row| row.title.text(language)).filter(|own| *own != title);
        let opening = localized!(language, "对应的实验：", "The experiment: ");
        text.extend(experiment.map(|experiment| format!("{opening}{experiment}\n")));
        text.extend(question.reading.map(|source| reading(source, language)));
        return text;
    }
    let answer = catalogue.general_answer(entry).map_or("", |answer| answer.text(language));
    let label = localized!(language, "一般性的回答是：", " The general answer:");
    let _ = write!(text, "\n{}{label}\n\n{}", why_not_measured(question, language), prose(answer));
    if question.relation == Relation::Same {
        return text;
    }
    text.push('\n');
    if let Some(test) = CauseTest::of_rules_on(&entry.id) {
        let opening = localized!(
            language,
            "检查你的存储是否遵守这条规则：",
            "To test whether your store keeps this rule: "
        );
        let _ = writeln!(text, "{opening}{}\n", symptom::command(&test, args));
    }
    text + &match (question.rows.last(), &question.closest) {
        (Some(row), _) => scenario(
            &localized!(
                language,
                "违反这条规则的存储可能通不过这个实验：",
                "A store that breaks this rule may fail this experiment: "
            ),
            row,
        ),
        (None, Some(row)) => scenario(
            &localized!(
                language,
                "没有在你的存储上运行任何实验。可以实测的最接近的问题：",
                "Nothing was run on your store. The closest question that can be measured: "
            ),
            row,
        ),
        (None, None) => {
            let nothing = localized!(
                language,
                "没有相近的问题可以实测。全部问题：",
                "No question near it can be measured. All that can: "
            );
            format!("{nothing}{}\n", args.command("--list"))
        }
    }
}

fn why_not_measured(question: &Question, language: Language) -> String {
    match (question.mismatch, question.relation) {
        (Some(Mismatch::Role(TargetRole::Follower)), _) => localized!(
            language,
            "你问的是 follower，而最接近的实验把故障注入 leader。",
            "You ask about a follower, but the closest experiment injects its fault into the leader."
        ),
        (Some(Mismatch::Role(TargetRole::Leader)), _) => localized!(
            language,
            "你问的是 leader，而最接近的实验把故障注入 follower。",
            "You ask about the leader, but the closest experiment injects its fault into a follower."
        ),
        (Some(Mismatch::Count), _) => localized!(
            language,
            "最接近的实验中，发生故障的节点数与你问的不同。",
            "The closest experiment injects its fault into another number of nodes than you ask about."
        ),
        (Some(Mismatch::DeniedFault), _) => localized!(
            language,
            "最接近的实验注入的正是你排除了的故障。",
            "The closest experiment injects a fault that your question rules out."
        ),
        (None, Relation::Same) => localized!(
            language,
            "这个问题无法在这个存储上实测。",
            "This question cannot be measured on this store."
        ),
        (None, Relation::Rule) => localized!(
            language,
            "这个问题问的是 Raft 的一条规则，真实的存储没有这样的开关。",
            "This question is about a rule of Raft, and a real store has no switch for it."
        ),
        (None, Relation::Related) => localized!(
            language,
            "这个问题无法通过从外部做实验来回答。",
            "No experiment from outside a store answers this question."
        ),
    }
}

fn reading(Reading { hits, cluster_size }: Reading, language: Language) -> String {
    let meaning = match hits {
        Hits::One => return String::new(),
        Hits::Minority => localized!(language, "这是少数", "that is a minority"),
        Hits::Majority => {
            localized!(language, "这意味着剩下的不到多数", "that is enough to leave no majority")
        }
        Hits::All => localized!(language, "这是全部节点", "that is all of them"),
    };
    localized!(
        language,
        "在 {cluster_size} 个节点的集群中，{meaning}。\n",
        "Of {cluster_size} nodes, {meaning}.\n"
    )
}

fn count_of_nodes(nodes: u16, language: Language) -> String {
    localized!(language, "{nodes} 个节点", counted(nodes.into(), "nodes"))
}

/// What is measured, and what the calibration has shown.
pub(super) fn store(calibration: &Calibration, language: Language) -> String {
    let store = &calibration.store;
    let version = Some(&store.version).filter(|version| *version != UNKNOWN_VERSION);
    let about: Vec<&str> = version.into_iter().chain(&store.settings).map(String::as_str).collect();
    let about = if about.is_empty() { String::new() } else { format!(" ({})", about.join(", ")) };
    let name = visible(&format!("{}{about}", store.name)).into_owned();
    let nodes = count_of_nodes(store.nodes, language);
    let mut text = localized!(language, "存储：{name}，{nodes}。\n", "Store: {name}, {nodes}.\n");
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

fn mark(verdict: AnswerVerdict, language: Language) -> String {
    let text = verdict.word(language);
    match verdict {
        AnswerVerdict::Safe => style().good(text),
        AnswerVerdict::Stalls | AnswerVerdict::NeedsOperator | AnswerVerdict::UnsafeWithoutFault => {
            style().warn(text)
        }
        AnswerVerdict::Unsafe => style().bad(text),
        AnswerVerdict::NotTested => style().faint(text),
    }
}

/// The runs of one row. The worst one is shown.
pub(super) fn row(answers: &[Answer], calibration: &Calibration, language: Language) -> String {
    let Some(worst) = answers.iter().max_by_key(|answer| (answer.verdict.severity(), answer.data)) else {
        return String::new();
    };
    let in_doubt = answers.iter().find(|answer| answer.is_node_in_doubt);
    let worst = in_doubt.filter(|_| worst.verdict == AnswerVerdict::Safe).unwrap_or(worst);
    let mut lines = Vec::new();
    if let Some(nodes) = worst.nodes
        && nodes != calibration.store.nodes
    {
        let nodes = count_of_nodes(nodes, language);
        lines.push(localized!(language, "这种情形用了 {nodes}。", "This was run with {nodes}."));
    }
    lines.extend(worst.sentences(language));
    if answers.len() > 1 {
        let tally = tally(answers.iter(), language);
        let runs = answers.len();
        lines.push(localized!(language, "{runs} 次运行：{tally}。", "{runs} runs: {tally}."));
    }
    lines.extend(worst.page.as_deref().map(page));
    lines.extend(worst.violations.first().and_then(|violation| explain_command(violation, language)));
    block(&mark(worst.verdict, language), worst.situation.text(language), &lines, language)
}

/// A run may have violated other checks too, so the command names the check of the answer's proof.
fn explain_command(violation: &Violation, language: Language) -> Option<String> {
    let run = util::shell::near(violation.page.parent()?);
    let opening = localized!(language, "查看原因：", "To see why: ");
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
    let answer_to = |row: &Row| answered.answers.iter().find(|answer| answer.id() == row.id());
    let mut rows = answered.question.rows.iter().peekable();
    while let Some(row) = rows.next() {
        let situation = row.situation.text.text(language);
        text += &match answer_to(row) {
            Some(answer) => {
                // Adjacent rows that have the same reason share it.
                let lines = answer.sentences(language);
                let next = rows.peek().and_then(|row| answer_to(row));
                let is_shared = next.is_some_and(|next| next.sentences(language) == lines);
                block(
                    &mark(answer.verdict, language),
                    situation,
                    if is_shared { &[] } else { &lines },
                    language,
                )
            }
            None => block(
                &localized!(language, "将运行", "would run"),
                situation,
                &[style().faint(&row.id())],
                language,
            ),
        };
    }
    text
}

/// All questions by topic, with what keeps their rows from running on this store. The `general` ones follow.
pub(super) fn list(questions: &[Answered], general: &[&Heading], args: &Args, language: Language) -> String {
    let style = style();
    let width = questions.iter().map(|answered| answered.question.id.len()).max().unwrap_or(0);
    let mut text = String::new();
    let mut current = None;
    for Answered { question, answers } in questions {
        let Some(first) = question.rows.first() else { continue };
        if current.replace(first.topic) != Some(first.topic) {
            let _ = writeln!(text, "{}", style.bold(&topic(first.topic, language)));
        }
        let _ = writeln!(text, "  {:width$}  {}", question.id, first.title.text(language));
        for answer in answers {
            let untested =
                format!("{} ({}): {}", answer.verdict.word(language), answer.cell, answer.brief(language));
            let _ = writeln!(text, "  {:width$}    {}", "", style.warn(&untested));
        }
    }
    let title = localized!(
        language,
        "以下问题会得到一般性的回答，不在你的存储上实测。",
        "The following questions get a general answer, which is not measured on your store."
    );
    let _ = write!(text, "\n{title}\n\n{}", by_group(general, language));
    let (all, others) = (questions.len(), general.len());
    let possible = questions.iter().filter(|answered| answered.can_run()).count();
    let command = args.command(&localized!(language, "问题", "QUESTION"));
    text += &localized!(
        language,
        "\n{all} 个问题中有 {possible} 个可以在这个存储上实测，另有 {others} 个问题有一般性的回答：{command}\n",
        "\n{possible} of {all} questions can be measured on this store, and {others} more have a general answer: {command}\n"
    );
    text
}

fn topic(topic: Topic, language: Language) -> String {
    match topic {
        Topic::Nodes => localized!(language, "节点", "Nodes"),
        Topic::Network => localized!(language, "网络", "Network"),
        Topic::Disks => localized!(language, "磁盘", "Disks"),
        Topic::Clocks => localized!(language, "时钟", "Clocks"),
        Topic::Operations => localized!(language, "运维操作", "Operations"),
        Topic::Transactions => localized!(language, "事务", "Transactions"),
    }
}

/// "3 safe, 1 stalls".
fn tally<'a>(answers: impl Iterator<Item = &'a Answer>, language: Language) -> String {
    let mut verdicts: Vec<AnswerVerdict> = answers.map(|answer| answer.verdict).collect();
    verdicts.sort_by_key(|verdict| verdict.severity().unwrap_or(u8::MAX));
    let counts = verdicts.chunk_by(|one, other| one == other).map(|same| {
        let (verdict, count) = (same[0].word(language), same.len());
        localized!(language, "{verdict} {count} 次", "{verdict} {count}")
    });
    counts.collect::<Vec<_>>().join(&localized!(language, "，", ", "))
}

/// The table of isolation levels, if these answers have any.
pub(super) fn isolation(answers: &[Answer], language: Language) -> String {
    let table = answers::isolation_table(answers, language);
    if table.is_empty() { String::new() } else { format!("\n{}", table.terminal(style())) }
}

/// The verdicts of several questions in one line, and how to find out whether a pass was luck.
pub(super) fn summary(questions: &[Answered], args: &Args, language: Language) -> String {
    let answers = || questions.iter().flat_map(|answered| &answered.answers);
    let mut text = String::new();
    if questions.len() > 1 {
        let _ = writeln!(
            text,
            "\n{}",
            sentence(&(localized!(language, "合计：", "in all: ") + &tally(answers(), language)), language)
        );
    }
    if args.runs == 1 && answers().any(|answer| answer.verdict == AnswerVerdict::Safe) {
        text += &localized!(
            language,
            "\n“安全”表示这些运行没有发现错误，而不是证明。--runs 10 会重复运行。\n",
            "\n\"Safe\" means that raftcheck found nothing wrong, which is no proof. --runs 10 tries more often.\n"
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
