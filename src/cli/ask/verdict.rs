//! The result of a cell as an answer: `unsafe  vote kept in memory only: an acknowledged write is gone`.
//!
//! Invariant: "safe" and "unsafe" stand only for runs that came out as expected. Anything else says so, with its reason.

use std::fmt::Write;

use basics::exit::Exit;
use checker::verdict::Verdict;
use judge::Judged;
use report::{Style, html};
use suite::{Claim, Expect, Language};

use super::cells::FinishedCell;
use super::show::word;

/// The damage that a violated check means. The order is that of importance to a user of the store.
const DAMAGE: &[(&str, &str, &str)] = &[
    ("lost-commits", "已确认的写丢了", "an acknowledged write is gone"),
    ("exactly-once", "一个写生效了两次", "a write took effect twice"),
    ("mutual-exclusion", "两个客户端同时持锁", "two clients acted under one lock"),
    ("read-your-writes", "客户端读不到自己的写", "a client missed its own write"),
    ("monotonic-reads", "客户端读到了更旧的值", "a client went back in time"),
    ("stale-read", "客户端读到旧值", "a client read an old value"),
    ("linearizable", "客户端得到错误的结果", "a client got a wrong answer"),
];
/// The cause of the damage, by the violated check of the nodes.
const CAUSES: &[(&str, &str, &str)] = &[
    ("vote-once", "一个节点投了两票", "a node voted twice"),
    ("election-safety", "一个 term 有两个 leader", "a term had two leaders"),
    ("quorum-overlap", "两个多数派不相交", "two majorities did not meet"),
    ("commit-has-quorum", "没有多数派就提交了", "a commit had no majority"),
    ("leader-completeness", "leader 缺少已提交的日志", "a leader lacked a committed entry"),
    ("log-matching", "日志分叉了", "the logs diverged"),
    ("state-machine-safety", "副本应用了不同的日志", "replicas applied different entries"),
    ("state-hash-equal", "副本的状态不同", "the states of replicas differ"),
    ("commit-monotonic", "提交被撤回", "a commit was taken back"),
];
const INDENT: &str = "          ";

/// The lines of a cell.
pub(super) fn cell(cell: &FinishedCell<'_>, situation: &str, language: Language) -> String {
    let (style, result) = (Style::of(&std::io::stdout()), cell.result);
    let stalls = cell.suite.expect.claims().iter().any(|claim| matches!(claim, Claim::Stalls(_)));
    let mark = match (cell.exit, &cell.suite.expect) {
        (Exit::AsExpected, Expect::Violates(_)) => style.bad(word(language, "不安全", "unsafe")),
        (Exit::AsExpected, _) if stalls => style.warn(word(language, "停滞  ", "stalls")),
        (Exit::AsExpected, _) => style.good(word(language, "安全  ", "safe  ")),
        (Exit::Differs, _) => style.bad(word(language, "与预期不符", "NOT AS EXPECTED")),
        _ => style.warn(word(language, "没有结论", "NO VERDICT")),
    };
    let violations = cell
        .run
        .iter()
        .flat_map(|run| [CAUSES, DAMAGE].map(|table| first_violated(run, table, language)))
        .flatten();
    let (mut outcome, mut details): (Vec<String>, Vec<String>) = violations.unzip();
    if cell.exit != Exit::AsExpected {
        outcome = result.verdicts.keys().cloned().collect();
        details.extend(cell.run.map_or_else(|| result.evidence.clone(), |run| vec![run.reproduce.clone()]));
    } else if outcome.is_empty() {
        outcome = match &cell.suite.expect {
            Expect::Violates(_) => result.verdicts.keys().cloned().collect(),
            other => other.claims().iter().map(Claim::words).collect(),
        };
    }
    let mut text = format!("  {mark}  {}", style.bold(situation));
    if !outcome.is_empty() {
        let _ = write!(text, "{}{}", word(language, "：", ": "), outcome.join(word(language, "，", ", ")));
    }
    if result.runs > 1 {
        let _ = write!(text, "  ({}/{})", result.as_expected, result.runs);
    }
    details.extend(cell.run.map(|run| style.faint(&basics::files::shown(&run.directory.join(html::FILE)))));
    details.iter().fold(text + "\n", |text, line| format!("{text}{INDENT}{line}\n"))
}

/// The first check of a table that the run violated: its meaning, and its proof in one sentence.
fn first_violated(
    run: &Judged,
    table: &[(&str, &'static str, &'static str)],
    language: Language,
) -> Option<(String, String)> {
    table.iter().find_map(|(name, zh, en)| {
        match &run.checks.iter().find(|check| check.name == *name)?.verdict {
            Verdict::Violated(found) => Some((word(language, zh, en).to_owned(), found.summary.clone())),
            _ => None,
        }
    })
}
