//! What a cell shows, as whole sentences in English or Chinese. The terminal and the answer book share them.
//!
//! Invariant: a sentence says no more than the claim or the check that it comes from.

use checker::properties::names;
use suite::{
    Behaviour, Claim, ClaimedEvent, Degrades, Expect, Factor, Language, Liveness, ProgressKind, Suite, When,
    localized,
};

use super::figures::Figures;

/// The damage that a violated check means. The order is that of importance to a user of the store.
const DAMAGE: &[(&str, &str, &str)] = &[
    (names::LOST_COMMITS, "已确认的写丢了", "An acknowledged write is gone"),
    (names::EXACTLY_ONCE, "一个写生效了两次", "A write took effect twice"),
    (names::MUTUAL_EXCLUSION, "两个客户端同时持锁", "Two clients acted under one lock"),
    (names::LEASE_EXPIRY, "租约没有按时过期", "A lease expired too early, or not at all"),
    (names::READ_YOUR_WRITES, "客户端读不到自己的写", "A client missed its own write"),
    (names::MONOTONIC_READS, "客户端读到了更旧的值", "A client went back in time"),
    (names::STALE_READ, "客户端读到旧值", "A client read an old value"),
    (names::READ_AFTER_WRITE, "客户端得到错误的结果", "A client got a wrong answer"),
    (names::LINEARIZABLE, "客户端得到错误的结果", "A client got a wrong answer"),
];
/// The damage of `lost-commits` if the write in its proof was never acknowledged.
const LOST_AFTER_READ: (&str, &str, &str) =
    (names::LOST_COMMITS, "一个被读到过的写丢了", "A write that a client had read is gone");
/// The cause of the damage, by the violated check of the nodes.
const CAUSES: &[(&str, &str, &str)] = &[
    (names::VOTE_ONCE, "一个节点投了两票", "A node voted twice"),
    (names::ELECTION_SAFETY, "一个 term 有两个 leader", "A term had two leaders"),
    (names::QUORUM_OVERLAP, "两个多数派不相交", "Two majorities did not meet"),
    (names::COMMIT_HAS_QUORUM, "没有多数派就提交了", "A commit had no majority"),
    (names::LEADER_COMPLETENESS, "leader 缺少已提交的日志", "A leader lacked a committed entry"),
    (names::LOG_MATCHING, "日志分叉了", "The logs diverged"),
    (names::STATE_MACHINE_SAFETY, "副本应用了不同的日志", "Replicas applied different entries"),
    (names::STATE_HASH_EQUAL, "副本的状态不同", "The states of replicas differ"),
    (names::COMMIT_MONOTONIC, "提交被撤回", "A commit was taken back"),
];
const MEASURES: &[(&str, &str, &str)] = &[
    ("latency.p50", "延迟的中位数", "the median latency"),
    ("latency.max", "最大延迟", "the longest latency"),
    ("throughput.mean", "吞吐量", "the throughput"),
    ("memory.max", "内存峰值", "the peak memory"),
    ("elections.count", "选举的次数", "the number of elections"),
    ("terms.count", "用掉的 term 数", "the number of terms"),
    ("leader_changes.count", "leader 更换的次数", "the number of leader changes"),
    ("leaderless.total", "没有 leader 的时间", "the time without a leader"),
];

/// The answer of a cell in one word.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    Safe,
    Stalls,
    Unsafe,
}

impl Mark {
    pub fn of(expect: &Expect) -> Self {
        match expect {
            Expect::Violates(_) => Mark::Unsafe,
            _ if expect.claims().iter().any(|claim| matches!(claim, Claim::Stalls(_))) => Mark::Stalls,
            _ => Mark::Safe,
        }
    }

    pub fn word(self, language: Language) -> String {
        match self {
            Mark::Safe => localized!(language, "安全", "safe"),
            Mark::Stalls => localized!(language, "停滞", "stalls"),
            Mark::Unsafe => localized!(language, "不安全", "unsafe"),
        }
    }
}

/// What the run of a cell has violated.
#[derive(Default)]
pub struct Violated<'a> {
    pub checks: Vec<&'a str>,
    pub is_loss_only_read: bool,
}

impl Violated<'_> {
    /// The checks that explain the result: one for the cause, and one for the damage.
    pub(super) fn telling(
        &self,
    ) -> impl Iterator<Item = &'static (&'static str, &'static str, &'static str)> {
        let first =
            |table: &'static [(&str, &str, &str)]| table.iter().find(|(name, ..)| self.checks.contains(name));
        let damage = if self.is_loss_only_read { Some(&LOST_AFTER_READ) } else { first(DAMAGE) };
        first(CAUSES).into_iter().chain(damage)
    }
}

/// What a cell has shown, if it came out as expected. `situation` describes another cell by its name.
/// A claim is stated with its measured figure if `figures` has one, and otherwise with its bound.
pub fn outcome(
    suite: &Suite,
    violated: &Violated<'_>,
    figures: Figures,
    situation: &dyn Fn(&str) -> String,
    language: Language,
) -> String {
    let mut sentences: Vec<String> = match &suite.expect {
        Expect::Safe => vec![localized!(language, "没有发现错误", "No error was found")],
        Expect::Shows(claims) => shown(suite, claims, figures, situation, language),
        Expect::Violates(_) => {
            violated.telling().map(|(_, zh, en)| localized!(language, zh, en).to_string()).collect()
        }
    };
    if sentences.is_empty() {
        let opening = localized!(language, "这些检查发现了错误：", "These checks found an error: ");
        sentences.push(format!("{opening}{}", violated.checks.join(", ")));
    }
    sentences.dedup();
    sentences
        .iter()
        .map(|text| sentence(text, language))
        .collect::<Vec<_>>()
        .join(&localized!(language, "", " "))
}

/// A text with a full stop, and with a capital letter unless it begins with a name such as `n1` or `commitIndex`.
pub fn sentence(text: &str, language: Language) -> String {
    localized!(language, "{text}。", capitalized(text) + ".")
}

fn capitalized(text: &str) -> String {
    let mut text = text.to_owned();
    let first = text.split([' ', ',', '-', '\'']).next().unwrap_or_default();
    if !first.is_empty() && first.bytes().all(|byte| byte.is_ascii_lowercase()) {
        text[..1].make_ascii_uppercase();
    }
    text
}

/// The claims in the order of the steps. Two of them may say the opposite about different parts of the run, so "later" parts them.
fn shown(
    suite: &Suite,
    claims: &[Claim],
    figures: Figures,
    situation: &dyn Fn(&str) -> String,
    language: Language,
) -> Vec<String> {
    let mut told: Vec<(Option<usize>, String)> = claims
        .iter()
        .map(|claim| match claim {
            Claim::Live(claim) => {
                (begin(suite, claim.part.after.as_deref()), live(claim, figures.wait_ns, language))
            }
            Claim::Stalls(claim) => {
                (begin(suite, claim.part.after.as_deref()), stalls(claim, figures.outage_ns, language))
            }
            Claim::Behaviour(claim) => {
                (begin(suite, claim.part.after.as_deref()), behaviour(claim, language))
            }
            Claim::Degrades(claim) => {
                (None, degrades(claim, figures.factor, &situation(&claim.control), language))
            }
        })
        .collect();
    told.sort_by_key(|(line, _)| *line);
    let is_later = |at: usize| at > 0 && told[at - 1].0.is_some() && told[at - 1].0 < told[at].0;
    let opening =
        |at| if is_later(at) { localized!(language, "之后，", "later, ") } else { String::new() };
    told.iter().enumerate().map(|(at, (_, text))| format!("{}{text}", opening(at))).collect()
}

/// The line of the step after which a claim begins.
fn begin(suite: &Suite, label: Option<&str>) -> Option<usize> {
    let (label, mut line) = (label?, None);
    suite.script.as_ref()?.walk(&mut |step| {
        if step.label.as_deref() == Some(label) {
            line = Some(step.line);
        }
    });
    line
}

/// "1.2 s", "350 毫秒".
fn time(ns: u64, language: Language) -> String {
    match ns {
        0 => localized!(language, "不到 1 毫秒", "less than 1 ms"),
        1..1_000_000_000 => format!("{} {}", ns as f64 / 1e6, localized!(language, "毫秒", "ms")),
        _ => format!("{} {}", ns as f64 / 1e9, localized!(language, "秒", "s")),
    }
}

fn live(claim: &Liveness, measured_ns: Option<u64>, language: Language) -> String {
    let time = time(measured_ns.unwrap_or(claim.bound_ns), language);
    let text = match (claim.of, measured_ns) {
        (ProgressKind::Writes, None) => localized!(
            language,
            "写入能够成功，中断不超过 {time}",
            "writes succeed, with no gap of more than {time}"
        ),
        (ProgressKind::Writes, Some(_)) => localized!(
            language,
            "写入能够成功，最长中断 {time}",
            "writes succeed, and the longest gap is {time}"
        ),
        (ProgressKind::Reads, None) => localized!(
            language,
            "读能得到回答，中断不超过 {time}",
            "reads get answers, with no gap of more than {time}"
        ),
        (ProgressKind::Reads, Some(_)) => localized!(
            language,
            "读能得到回答，最长中断 {time}",
            "reads get answers, and the longest gap is {time}"
        ),
        (ProgressKind::Elections, None) => {
            localized!(language, "{time}之内选出了 leader", "a leader is elected within {time}")
        }
        (ProgressKind::Elections, Some(_)) => {
            localized!(language, "{time}之后选出了 leader", "a leader is elected after {time}")
        }
    };
    // Chinese has a space before a digit, but not before a word.
    text.replace(" 不到", "不到")
}

fn stalls(claim: &Liveness, measured_ns: Option<u64>, language: Language) -> String {
    let time = time(measured_ns.unwrap_or(claim.bound_ns), language);
    let (zh, en) = match claim.of {
        ProgressKind::Writes => ("没有写入成功", "no write succeeds"),
        ProgressKind::Reads => ("没有读得到回答", "no read gets an answer"),
        ProgressKind::Elections => ("选不出 leader", "no leader is elected"),
    };
    match measured_ns {
        // The scenario usually ends the outage, so the figure is no property of the store.
        Some(_) => {
            localized!(language, "{zh}（实验观察了 {time}）", "{en} (the experiment watched this for {time})")
        }
        None => localized!(language, "至少 {time}{zh}", "{en} for at least {time}"),
    }
}

fn behaviour(claim: &Behaviour, language: Language) -> String {
    // The Chinese verb, the English one, and its negation.
    let (zh, does, does_not) = match claim.event {
        ClaimedEvent::Elected => ("当选 leader", "wins an election", "wins no election"),
        ClaimedEvent::Campaigns => ("发起选举", "starts an election", "starts no election"),
        ClaimedEvent::AsksPreVote => {
            ("试探自己能否当选", "asks whether it could win", "never asks whether it could win")
        }
        ClaimedEvent::Follows => ("退为 follower", "steps down", "does not step down"),
        ClaimedEvent::Votes => ("投票给别人", "votes for another", "votes for no other"),
        ClaimedEvent::Truncates => ("截断日志", "cuts off the end of its log", "does not cut its log"),
        ClaimedEvent::TakesSnapshot => ("生成快照", "takes a snapshot", "takes no snapshot"),
        ClaimedEvent::InstallsSnapshot => ("安装快照", "installs a snapshot", "installs no snapshot"),
        ClaimedEvent::Restarts => ("重新启动", "starts again", "does not start again"),
        ClaimedEvent::CommitsOldTerm => {
            ("提交旧 term 的日志", "commits an entry of an old term", "commits no entry of an old term")
        }
        ClaimedEvent::Exits => ("自行退出", "stops by itself", "does not stop by itself"),
    };
    let text = match (claim.node.as_deref(), claim.when) {
        (Some(node), When::Occurs) => localized!(language, "节点 {node} {zh}", "node {node} {does}"),
        (Some(node), When::Never) => localized!(language, "节点 {node} 没有{zh}", "node {node} {does_not}"),
        (None, When::Occurs) => localized!(language, "有节点{zh}", "a node {does}"),
        (None, When::Never) => localized!(language, "没有节点{zh}", "no node {does}"),
    };
    match claim.term {
        None => text,
        Some(term) => localized!(language, "在 term {term}，{text}", "{text} in term {term}"),
    }
}

fn degrades(claim: &Degrades, measured: Option<f64>, control: &str, language: Language) -> String {
    let name = format!("{}.{}", claim.measure, claim.aggregate);
    let known = MEASURES.iter().find(|(known, ..)| *known == name);
    let what = known.map_or(name.as_str(), |(_, zh, en)| localized!(language, zh, en));
    let (factor, is_floor) = match claim.factor {
        Factor::AtLeast(factor) => (factor, true),
        Factor::AtMost(factor) => (factor, false),
    };
    let factor = measured.unwrap_or(factor);
    // Less throughput is worse, and more of anything else.
    let is_rate = claim.measure == "throughput";
    let bound = if measured.is_some() {
        String::new()
    } else if is_floor == is_rate {
        localized!(language, "至多", "at most ")
    } else {
        localized!(language, "至少", "at least ")
    };
    let (size, unit) = match is_rate {
        true => ((100.0 / factor).round(), localized!(language, "%", " % of")),
        false => (factor, localized!(language, " 倍", " times")),
    };
    let what = match &claim.node {
        None => what.to_owned(),
        Some(node) => localized!(language, "节点 {node} 的{what}", "{what} of node {node}"),
    };
    localized!(
        language,
        "{what}{bound}是“{control}”时的 {size}{unit}",
        "{what} is {bound}{size}{unit} that with \"{control}\""
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_factor_of_throughput_turns_into_a_share() {
        let claim = |measure: &str, aggregate: &str, factor| Degrades {
            measure: measure.to_owned(),
            aggregate: aggregate.to_owned(),
            node: None,
            control: String::new(),
            factor,
        };
        let slower = claim("throughput", "mean", Factor::AtLeast(4.0));
        assert_eq!(
            degrades(&slower, None, "batches", Language::En),
            "the throughput is at most 25 % of that with \"batches\""
        );
        let later = claim("latency", "max", Factor::AtLeast(1.5));
        assert_eq!(degrades(&later, None, "批量", Language::Zh), "最大延迟至少是“批量”时的 1.5 倍");
        assert_eq!(degrades(&later, Some(4.07), "批量", Language::Zh), "最大延迟是“批量”时的 4.07 倍");
        assert_eq!(
            degrades(&slower, Some(5.0), "batches", Language::En),
            "the throughput is 20 % of that with \"batches\""
        );
    }

    #[test]
    fn a_name_keeps_its_small_letter() {
        assert_eq!(sentence("no node votes", Language::En), "No node votes.");
        assert_eq!(sentence("n1 votes", Language::En), "n1 votes.");
        assert_eq!(sentence("commitIndex on disk", Language::En), "commitIndex on disk.");
        assert_eq!(time(1_200_000_000, Language::Zh), "1.2 秒");
    }
}
