//! Which isolation the transactions of a run got, whatever their store promises, and the table of several such runs.
//!
//! Invariant: an anomaly that the promise allows is reported, and fails nothing. Only the check `isolation` decides the verdict.

use std::borrow::Cow;
use std::time::{Duration, Instant};

use checker::params::Param;
use checker::properties::names::{ISOLATION, LOST_COMMITS};
use checker::transactions::{self, Anomaly, Fate, Transactions};
use checker::verdict::{Budget, Counterexample, Verdict, counted};
use judge::{JudgeLimits, Judgement};
use report::document::{Document, Text};
use serde::{Deserialize, Serialize};
use stores::isolation::{Level, Reads, TransactionOptions};
use suite::{Bilingual, Language, localized};

use crate::answer::Answer;

const SURVEY_TIMEOUT: Duration = Duration::from_secs(60);

/// The verdict of `lost-commits`, also if `isolation` has judged that in its place.
pub(crate) fn verdict_on_loss(judgement: &Judgement) -> Option<Cow<'_, Verdict>> {
    let check = |name| judgement.judged.checks.iter().find(|check| check.name == name);
    if let Some(check) = check(LOST_COMMITS) {
        return Some(Cow::Borrowed(&check.verdict));
    }
    check(ISOLATION)?;
    judgement.recorded.lost_commits(&judgement.plan.suite).map(Cow::Owned)
}

/// The isolation of one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IsolationReport {
    /// The level that the SQL client asked for. `None` is the default of the store.
    pub asked: Option<Level>,
    pub reads_at_replicas: bool,
    /// The level that the check `isolation` demanded.
    pub promised: String,
    /// The strongest level that the history satisfies. `None` if it satisfies none, as after a lost commit.
    pub held: Option<String>,
    pub committed: u64,
    pub aborted: u64,
    pub anomalies: Vec<ProvenAnomaly>,
}

/// An anomaly with the shortest proof that the run has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProvenAnomaly {
    /// The anomaly's name in the checker, such as `G-single`.
    pub id: String,
    /// The anomaly's usual name, such as "read skew".
    pub name: Bilingual,
    /// The transactions of the proof, which calls them T1, T2 and so on.
    pub transactions: Vec<String>,
    /// In English.
    pub proof: String,
}

impl IsolationReport {
    /// `None` unless the run has committed transactions, and their levels were decided in time.
    pub(crate) fn new(judgement: &Judgement) -> Option<Self> {
        let Judgement { plan, recorded, .. } = judgement;
        let check = plan.suite.checks.iter().find(|used| used.check == ISOLATION)?;
        let Some(Param::Text(promised)) = check.settings.0.get("level") else { return None };
        let history = recorded.calls_for(ISOLATION, &plan.suite);
        let (all, objects) = Transactions::of(&history).ok().filter(|_| recorded.history_spent.is_none())?;
        let count = |fate| all.list.iter().filter(|transaction| transaction.fate == fate).count() as u64;
        let committed = Some(count(Fate::Committed)).filter(|committed| *committed > 0)?;
        let begun = Instant::now();
        let expired = || begun.elapsed() > SURVEY_TIMEOUT;
        let budget = Budget { expired: &expired, memory_bytes: JudgeLimits::default().memory };
        let survey = transactions::survey(&all, objects, &budget).ok()?;

        let verdict = verdict_on_loss(judgement);
        let lost = if let Some(Verdict::Violated(proof)) = verdict.as_deref() { Some(proof) } else { None };
        let lost_name = Bilingual::new(|language| localized!(language, "提交丢失", "lost commit"));
        // The proof of a loss names its key and its value, and refers to no transaction.
        let loss = |proof| ProvenAnomaly {
            transactions: Vec::new(),
            ..ProvenAnomaly::new("lost-commit".to_owned(), lost_name, proof)
        };
        let mut anomalies = Vec::from_iter(lost.map(loss));
        // The cycles assume that committed writes stay, so after a loss they may be its mere consequence.
        for (anomaly, proof) in survey.anomalies.iter().filter(|_| lost.is_none()) {
            anomalies.push(ProvenAnomaly::new(anomaly.to_string(), usual_name(*anomaly), proof));
        }
        let options = TransactionOptions::of(&plan.suite.workload.settings);
        let sql = plan.suite.system.facts().sql.unwrap_or_default();
        Some(Self {
            asked: options.level.or(sql.level),
            reads_at_replicas: options.reads.unwrap_or(sql.reads) == Reads::Replica,
            promised: promised.clone(),
            held: survey.strongest.filter(|_| lost.is_none()).map(|level| level.name().to_owned()),
            committed,
            aborted: count(Fate::Aborted),
            anomalies,
        })
    }

    /// The strongest level that held, in the few words of a table's cell.
    pub(crate) fn brief(&self, language: Language) -> String {
        self.held.clone().unwrap_or_else(|| localized!(language, "不满足任何级别", "no level"))
    }

    pub(crate) fn sentence(&self, language: Language) -> String {
        let Self { committed, aborted, promised, .. } = self;
        let (held, count) = (self.brief(language), counted(*committed, "transactions"));
        localized!(
            language,
            "提交了 {committed} 个事务，中止了 {aborted} 个。满足的最强级别：{held}，承诺的是 {promised}。",
            "{count} committed, and {aborted} aborted. They satisfy {held}, and the promise is {promised}."
        )
    }

    fn asked_for(&self, language: Language) -> String {
        let level = self
            .asked
            .map_or_else(|| localized!(language, "默认级别", "the default"), |level| level.to_string());
        match self.reads_at_replicas {
            true => localized!(language, "{level}，读从库", "{level}, replicas"),
            false => level,
        }
    }

    fn anomaly_names(&self, language: Language) -> Vec<&str> {
        let mut names: Vec<&str> = Vec::new();
        for name in self.anomalies.iter().map(|anomaly| anomaly.name.text(language)) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }
}

impl ProvenAnomaly {
    fn new(id: String, name: Bilingual, proof: &Counterexample) -> Self {
        let transactions = proof.evidence.iter().map(|evidence| evidence.what.clone()).collect();
        Self { id, name, transactions, proof: proof.summary.clone() }
    }
}

fn usual_name(anomaly: Anomaly) -> Bilingual {
    let (zh, en) = match anomaly {
        _ if anomaly.needs_time() => ("违反实时顺序", "real-time order broken"),
        Anomaly::GarbageRead | Anomaly::FutureRead => ("读到未写入的值", "read of an unwritten value"),
        Anomaly::DuplicateElements => ("写入重复生效", "duplicate write"),
        Anomaly::IncompatibleOrder => ("写入顺序不一致", "diverging reads"),
        Anomaly::Internal => ("不可重复读", "non-repeatable read"),
        Anomaly::G1a => ("读到已中止的写入", "aborted read"),
        Anomaly::G1b => ("读到中间值", "intermediate read"),
        Anomaly::G0(_) => ("脏写", "dirty write"),
        Anomaly::G1c(_) => ("循环信息流", "circular information flow"),
        Anomaly::LostUpdate => ("丢失更新", "lost update"),
        Anomaly::GSingle(_) => ("读偏斜", "read skew"),
        Anomaly::GNonadjacent(_) => ("长分叉", "long fork"),
        Anomaly::G2(_) => ("写偏斜", "write skew"),
    };
    Bilingual { zh: zh.to_owned(), en: en.to_owned() }
}

/// One row for each level that was asked for, and then each anomaly with its shortest proof. It is empty if no answer has a report.
pub fn isolation_table(answers: &[Answer], language: Language) -> Document {
    let mut reports = Vec::from_iter(answers.iter().filter_map(|answer| answer.isolation.as_ref()));
    // Of several runs at one level, the one with the most anomalies stands for it.
    let asked = |report: &IsolationReport| (report.reads_at_replicas, report.asked);
    reports.sort_by_key(|report| {
        (asked(report), report.held.is_some(), std::cmp::Reverse(report.anomalies.len()))
    });
    reports.dedup_by_key(|report| asked(report));
    let mut document = Document::default();
    if reports.is_empty() {
        return document;
    }
    let header = localized!(
        language,
        ["请求的级别", "满足的最强级别", "异常"],
        ["asked for", "strongest that held", "anomalies"]
    );
    let row = |report: &&IsolationReport| {
        let names = report.anomaly_names(language);
        let anomalies = if names.is_empty() {
            localized!(language, "无", "none")
        } else {
            names.join(&localized!(language, "、", ", "))
        };
        [report.asked_for(language), report.brief(language), anomalies].map(Text::from).into()
    };
    document.table(header.map(Text::from).into(), reports.iter().map(row).collect());
    add_proofs(&mut document, &reports, language);
    document.paragraph(localized!(
        language,
        "异常是有证明的。某个级别成立，只表示这些运行没有违反它。按条件查询的异常（如幻读）没有测试。",
        "Each anomaly is proven. A level has held only in these runs, and anomalies of predicates, such as phantoms, were not tested."
    ));
    document
}

/// Shows each anomaly once, at the strongest level that has let it happen.
fn add_proofs(document: &mut Document, reports: &[&IsolationReport], language: Language) {
    let mut strongest_first = reports.to_vec();
    strongest_first.sort_by_key(|report| (report.reads_at_replicas, std::cmp::Reverse(report.asked)));
    let mut shown: Vec<&Bilingual> = Vec::new();
    for report in strongest_first {
        for ProvenAnomaly { id, name, transactions, proof } in &report.anomalies {
            if shown.contains(&name) {
                continue;
            }
            shown.push(name);
            let (name, level) = (name.text(language), report.asked_for(language));
            let is_named_by_id = *id == name.replace(' ', "-");
            let name = if is_named_by_id {
                name.to_owned()
            } else {
                localized!(language, "{name}（{id}）", "{name} ({id})")
            };
            document.heading(2, localized!(language, "{name}，{level}", "{name} at {level}"));
            let numbered =
                (1..).zip(transactions).map(|(number, steps)| Text::Quoted(format!("T{number}: {steps}")));
            document.list(numbered.chain([Text::Quoted(format!("{proof}."))]));
        }
    }
}
