//! The answer of one row. These types are the JSON of `ask --store` and of a saved profile, so a new field needs a default.

use std::num::NonZeroU64;
use std::path::PathBuf;

use checker::properties::Harm;
use serde::{Deserialize, Serialize};
use suite::scenario::WorstCase;
use suite::{Bilingual, Language, NotTested, localized};
use util::exit::Exit;

use crate::isolation::IsolationReport;
use crate::rows::Row;
use judge::Recovery;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnswerVerdict {
    /// No check was violated, and no outage was longer than the limit.
    Safe,
    /// The store violates a check even without a fault, and this fault added nothing to that.
    UnsafeWithoutFault,
    /// Writes or reads stopped for longer than the limit, or for as long as no majority was left.
    Stalls,
    /// A node did not come back even after a restart, or the cluster did not come back by itself.
    NeedsOperator,
    /// The fault led to a lost write, a stale read or another violation.
    Unsafe,
    NotTested,
}

impl AnswerVerdict {
    pub fn word(self, language: Language) -> &'static str {
        let (zh, en) = match self {
            AnswerVerdict::Safe => ("安全", "safe"),
            AnswerVerdict::UnsafeWithoutFault => ("无故障也出错", "wrong without faults"),
            AnswerVerdict::Stalls => ("停滞", "stalls"),
            AnswerVerdict::NeedsOperator => ("需要人工处理", "needs an operator"),
            AnswerVerdict::Unsafe => ("不安全", "unsafe"),
            AnswerVerdict::NotTested => ("未测试", "not tested"),
        };
        localized!(language, zh, en)
    }

    /// A higher number is worse. A row that was not tested has none.
    pub fn severity(self) -> Option<u8> {
        match self {
            AnswerVerdict::Safe => Some(0),
            AnswerVerdict::UnsafeWithoutFault => Some(1),
            AnswerVerdict::Stalls => Some(2),
            AnswerVerdict::NeedsOperator => Some(3),
            AnswerVerdict::Unsafe => Some(4),
            AnswerVerdict::NotTested => None,
        }
    }
}

/// What happened to the store in one situation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    pub question: String,
    pub cell: String,
    pub title: Bilingual,
    pub situation: Bilingual,
    pub verdict: AnswerVerdict,
    /// `None` if the run cannot tell, and in answers of older releases.
    #[serde(default)]
    pub data: Option<Data>,
    /// `None` if the fault was never injected, and in answers of older releases.
    #[serde(default)]
    pub service: Option<Service>,
    /// All runs of the row, in order. The other fields describe the one that has decided. Older releases have none.
    #[serde(default)]
    pub runs: Vec<RunResult>,
    /// What the worst case of the row adds to the ordinary one, if it has both.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub worst_case: Option<WorstCase>,
    /// The size of the cluster. `None` if nothing was run.
    pub nodes: Option<u16>,
    /// `None` if the fault was never injected.
    pub numbers: Option<Numbers>,
    pub stall: Option<Stall>,
    /// Whether the scenario stopped waiting for a majority before the outage limit had passed. Such a run is repeated with longer waits.
    #[serde(skip)]
    pub is_wait_cut_short: bool,
    /// Whether the run has no verdict, and could not decide if a node has come back. A run in which all nodes did does not settle that.
    #[serde(skip)]
    pub is_node_in_doubt: bool,
    /// `None` unless the clients ran transactions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub isolation: Option<IsolationReport>,
    /// The violations that the fault has caused, the most telling one first.
    pub violations: Vec<Violation>,
    /// The violations that the store shows without any fault.
    pub without_fault: Vec<Violation>,
    /// The violated checks that only relay the store's own error messages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub complaints: Option<Vec<String>>,
    pub not_tested: Option<NotTested>,
    /// All that was done to the cluster, with its effect where that is not obvious, in English.
    pub fault_evidence: Vec<String>,
    /// Further observations, and the limits of this answer.
    pub notes: Vec<Bilingual>,
    /// The notes that belong in the cell of a table, each in a few words.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub brief_notes: Vec<Bilingual>,
    pub run: Option<PathBuf>,
    pub page: Option<PathBuf>,
    /// The time that all runs of this row took.
    pub seconds: f64,
}

/// What the fault did to the data. A later variant is worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Data {
    Kept,
    /// Reads missed writes that the store still has.
    Stale,
    /// Another promise was broken, such as that of a lock or a lease.
    Wrong,
    /// An acknowledged write is at no node.
    Lost,
}

/// What the fault did to the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Service {
    /// `None` if the clients made no such calls.
    pub writes: Option<Outage>,
    pub reads: Option<Outage>,
    /// The limit that the outages were compared with.
    pub limit_ms: u64,
    /// The speed of writes before and during the fault. Both are `None` unless the question is about
    /// slowness.
    pub before_fault: Option<Speed>,
    pub during_fault: Option<Speed>,
}

/// The longest time in which no call of one kind was acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outage {
    pub ms: u64,
    /// Whether it lasted until the scenario ended the fault. Most of `ms` is then the scenario's own wait.
    pub lasted_until_healing: bool,
    /// The time from the healing to the first acknowledgement, if the outage went on beyond the healing.
    pub after_healing_ms: Option<u64>,
    /// False if the run ended without another acknowledgement.
    pub has_ended: bool,
}

/// The acknowledged writes of a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Speed {
    /// `None` if there was none, or if half of the writes timed out.
    pub median_latency_us: Option<u64>,
    pub writes_per_minute: u64,
}

/// One run of a row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunResult {
    pub verdict: AnswerVerdict,
    pub data: Option<Data>,
    pub service: Option<Service>,
    /// False for the run that leaves out the steps of the worst case.
    pub is_worst_case: bool,
    /// Whether this run decides the result of its case, which is the ordinary case or the worst case.
    #[serde(default)]
    pub is_deciding: bool,
    pub page: Option<PathBuf>,
}

/// The measurements of a run, from the fault until the clients stopped. `None` means that the run cannot tell.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Numbers {
    /// The acknowledged writes whose keys were read at the end.
    pub checked_writes: u64,
    /// A lower bound, because a later write may hide a loss. A write of unknown outcome counts only if a read has seen it. A key that
    /// may have lost a write is read again through each node, because a node may pass a read on to a lagging replica.
    pub lost_writes: Option<u64>,
    /// Whether each replica of a list or a set ended without some writes that another one has. That proves no loss, and rules out none.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_diverged: bool,
    /// Whether the store file allows the loss: with `converges`, a register may end with the older write of another client.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_loss_allowed: bool,
    /// Whether some of the lost writes were read, and never acknowledged.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_loss_only_read: bool,
    /// Whether the writes are committed transactions.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub are_transactions: bool,
    /// If the store is a queue, its messages count as the writes, and this has the rest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub messages: Option<Messages>,
    /// Writes that a read missed, and that were overwritten before any read saw them again. Each was either late or lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed_writes: Option<NonZeroU64>,
    /// Reads that missed a write which was acknowledged before they began. Reads of a lost write do not count.
    pub stale_reads: Option<u64>,
    pub oldest_stale_read_ms: Option<u64>,
    /// The longest time in which no client had a write acknowledged.
    pub writes_unavailable_ms: Option<u64>,
    /// The longest time in which no client had a read answered.
    pub reads_unavailable_ms: Option<u64>,
    pub fault_ms: u64,
    pub calls: u64,
    /// The calls that failed, or whose outcome is unknown.
    pub unsuccessful_calls: u64,
    pub leader_changes: Option<u64>,
    pub recovery: Option<Recovery>,
    /// The nodes that exited by themselves, or did not serve at the end.
    pub troubled_nodes: Vec<NodeReport>,
    /// The nodes that came back by themselves, but needed seconds for that.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub slow_nodes: Vec<NodeReturn>,
    /// The longest outage of one key, if that is much longer than those of all keys together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_outage: Option<KeyOutage>,
    /// The writes after the healing, if most of them went on failing for seconds although some were acknowledged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failing_writes: Option<FailingWrites>,
    /// The restart of all nodes, if the cluster stayed down.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_restart: Option<Restart>,
    /// Whether the cluster took writes again, and stayed down only for reads.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub are_only_reads_down: bool,
}

/// The messages of all queues that were not simply delivered once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Messages {
    /// The deliveries of a message after its first one.
    pub duplicates: u64,
    /// The missing messages that dequeues of unknown outcome may have taken.
    pub excused: u64,
}

impl Numbers {
    /// The numbers that describe the data. No delay of the host can change them.
    pub(crate) fn of_data(self) -> Self {
        let Self {
            checked_writes, lost_writes, has_diverged, is_loss_allowed, messages, missed_writes, ..
        } = self;
        Self {
            checked_writes,
            lost_writes,
            has_diverged,
            is_loss_allowed,
            is_loss_only_read: self.is_loss_only_read,
            are_transactions: self.are_transactions,
            messages,
            missed_writes,
            ..Self::default()
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyOutage {
    pub key: String,
    /// Whether its writes failed. Otherwise its reads did.
    pub is_of_writes: bool,
    /// A lower bound, because the run or the healing may have ended it.
    pub ms: u64,
    /// The part of it that followed the healing.
    pub after_healing_ms: u64,
    /// Whether it outlasted the run, so that nobody knows whether it would have ended within the limit.
    pub is_ongoing: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailingWrites {
    /// How long writes went on failing, counted from the first acknowledged write.
    pub ms: u64,
    pub tried: u64,
    pub acknowledged: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReturn {
    pub node: String,
    /// How long the node took to come back, counted from the healing, or from the last start of a node if
    /// that came later.
    pub after_ms: u64,
}

/// A restart by the harness, after it had waited in vain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restart {
    /// From the healing to the restart.
    pub waited_ms: u64,
    pub has_helped: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReport {
    pub node: String,
    pub has_exited: bool,
    /// Whether it still served nothing at the end.
    pub is_absent: bool,
    /// Whether its process still ran then, so that more time might have helped.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_running: bool,
    /// The node's crash message or its last error, or else its last answer.
    pub message: Option<String>,
    /// `None` unless it served nothing when its time for recovery was over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart: Option<Restart>,
}

/// The kind of a stall.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stall {
    /// No majority was left, so a consistent store had to stop.
    WithoutMajority,
    /// The clients had no proxy left, so nothing could reach the store.
    WithoutProxy,
    /// A healthy majority could have gone on.
    DespiteMajority,
    /// The outage went on for longer than the limit after the fault had ended.
    SlowRecovery,
}

impl Stall {
    /// Whether the fault left the store no way to serve.
    pub fn is_inevitable(self) -> bool {
        matches!(self, Stall::WithoutMajority | Stall::WithoutProxy)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// The name of the check.
    pub check: String,
    /// The summary of the counterexample, in English.
    pub proof: String,
    /// The summary of the counterexample in Chinese, if the proof consists of calls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proof_zh: Option<String>,
    /// The page of the run that shows it.
    pub page: PathBuf,
}

impl Violation {
    pub(crate) fn harm(&self) -> Harm {
        judge::harm_of(&self.check)
    }
}

impl Service {
    pub fn outages(&self) -> impl Iterator<Item = Outage> {
        self.writes.into_iter().chain(self.reads)
    }
}

impl Answer {
    /// The answer of a row that has not been run.
    pub fn untested(row: &Row, reason: NotTested) -> Self {
        Self { not_tested: Some(reason), ..Self::blank(row) }
    }

    pub(crate) fn blank(row: &Row) -> Self {
        Self {
            question: row.question.clone(),
            cell: row.situation.cell.clone(),
            title: row.title.clone(),
            situation: row.situation.text.clone(),
            verdict: AnswerVerdict::NotTested,
            data: None,
            service: None,
            runs: Vec::new(),
            worst_case: None,
            brief_notes: Vec::new(),
            nodes: None,
            numbers: None,
            stall: None,
            is_wait_cut_short: false,
            is_node_in_doubt: false,
            isolation: None,
            violations: Vec::new(),
            without_fault: Vec::new(),
            complaints: None,
            not_tested: None,
            fault_evidence: Vec::new(),
            notes: Vec::new(),
            run: None,
            page: None,
            seconds: 0.0,
        }
    }

    /// `question/cell`.
    pub fn id(&self) -> String {
        format!("{}/{}", self.question, self.cell)
    }

    /// The exit code that this row alone would give.
    pub fn exit(&self) -> Exit {
        if !self.without_fault.is_empty() {
            return Exit::Differs;
        }
        match self.verdict {
            AnswerVerdict::Safe => Exit::AsExpected,
            AnswerVerdict::Stalls if self.stall.is_some_and(Stall::is_inevitable) => Exit::AsExpected,
            AnswerVerdict::Stalls | AnswerVerdict::NeedsOperator => Exit::Thresholds,
            AnswerVerdict::Unsafe | AnswerVerdict::UnsafeWithoutFault => Exit::Differs,
            AnswerVerdict::NotTested => self.not_tested.as_ref().map_or(Exit::Inconclusive, NotTested::exit),
        }
    }
}
