//! The exits of the nodes, and why an exit is no violation of `nodes-stay-up`.
//!
//! The recording asks for the excuse to end a run early, and the judge asks for it to accuse a node. Invariant: the excuse is a pure
//! function of the facts in `run.json`, so `raftcheck check` applies a corrected rule to a saved run.

use cluster::control::NodeSignal;
use cluster::crash_message::Alarm;
use serde::{Deserialize, Serialize};
use stores::system::NodeId;

use crate::RunRecord;

/// The signals with which a command stops a process.
const STOP_SIGNALS: [&str; 3] = ["SIGTERM", "SIGINT", "SIGKILL"];

/// The exit of the first process of a node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NodeExit {
    #[serde(flatten)]
    pub record: ExitRecord,
    #[serde(flatten)]
    pub basis: ExitBasis,
}

/// How a node has exited.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ExitRecord {
    pub node: String,
    /// When, in nanoseconds since the start of the run.
    pub at: u64,
    pub status: String,
    /// Whether the process died by a signal, and so has no exit code.
    #[serde(default)]
    pub is_by_signal: bool,
    /// The last lines that it printed. They are not read if the exit is expected.
    pub last: String,
    /// The one line that says best why it exited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub words: Option<String>,
    /// Whether the process exited before it had answered anything. Older releases did not record this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_failed_start: bool,
}

impl ExitRecord {
    /// How the node exited: "crashed (exit status: 1)".
    pub fn summary(&self) -> String {
        format!("crashed ({})", self.status)
    }

    /// Whether the process called `exit`, and did not die by a signal.
    pub fn has_exit_code(&self) -> bool {
        !self.is_by_signal
    }

    /// The lines of `last` as the node printed them.
    pub fn printed_lines(&self) -> impl Iterator<Item = &str> {
        cluster::logs::quoted_lines(&self.last)
    }

    /// The crash message, if a long stack trace has pushed it out of `last`.
    pub fn earlier_crash_message(&self) -> Option<&str> {
        let alarms = self.printed_lines().map(|line| Alarm::of(line.trim_start()));
        let highest = alarms.max().unwrap_or(Alarm::None);
        self.words.as_deref().filter(|message| Alarm::of(message) > highest)
    }
}

/// What decides whether an exit has an excuse.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ExitBasis {
    Facts(ExitFacts),
    /// A run of format 1 has no facts, so the conclusion of its recording stands.
    Conclusion(Option<ExitExcuse>),
}

/// The circumstances of an exit.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ExitFacts {
    /// The name of the signal by which the process died: "SIGSEGV".
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signal: Option<String>,
    /// The signal with which the harness had asked the process to exit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asked: Option<NodeSignal>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allowed: Option<AllowedExit>,
    /// Whether a fault had made the node's disk return an error shortly before.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub had_disk_error: bool,
    /// Whether a fault had limited the node's memory or descriptors.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub was_limited: bool,
    /// Whether a fault had damaged the node's stored data.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub was_damaged: bool,
    /// Whether the process had the identity of another node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub was_twin: bool,
    /// Whether a fault had taken the node out of the cluster.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub was_outside: bool,
    /// Whether the store had removed the node by itself, according to [`crate::roster::Roster::had_removed`] while exits still counted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub was_removed_by_store: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_in_scenario: bool,
    /// `None` if the cluster needed no repair, or worked again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repair: Option<RepairStage>,
}

/// When a step allows a node to exit by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AllowedExit {
    /// As long as it has not answered: the step has started the node, and it may refuse.
    AtStart,
    /// Likewise, but only if something explains the refusal, such as damaged data. The step expects the node to come up.
    AtStartForCause,
    /// At any time.
    Always,
    /// At any time, because the step has removed the node from the cluster.
    AfterRemoval,
}

/// How far the operator's repair has come when a node exits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RepairStage {
    /// The cluster is down, after an event that calls for its repair.
    Awaited,
    Running,
    /// The repair is done, and the cluster has not yet acknowledged a write.
    TakingEffect,
}

/// Why an exit is no violation. Reports prefer the message of an exit whose excuse comes earlier here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ExitExcuse {
    /// A fault of the node's disk, memory or descriptors explains the exit.
    Fault,
    /// The node may refuse to run on data that a fault has damaged.
    Damage,
    /// The store had removed the node by itself.
    RemovedByStore,
    /// The node waited for the operator's repair, or the repair has stopped it.
    Repair,
    /// A step has allowed the start to fail, but nothing explains why it did. A scenario tolerates failed starts so that it can
    /// continue, but its result must still report this one.
    RefusedStart,
    /// The harness has asked for the exit, or a step expects it.
    Expected,
}

impl NodeExit {
    /// `None` if the exit violates `nodes-stay-up`.
    pub fn excuse(&self) -> Option<ExitExcuse> {
        match &self.basis {
            ExitBasis::Facts(facts) => facts.excuse(&self.record),
            ExitBasis::Conclusion(excuse) => *excuse,
        }
    }
}

impl ExitFacts {
    /// Whether a fault may explain the exit: the node was signalled, its disk failed, or it was refused descriptors or memory.
    pub fn is_of_fault(&self) -> bool {
        self.asked.is_some() || self.had_disk_error || self.was_limited
    }

    /// `None` if an exit under these circumstances violates `nodes-stay-up`.
    pub fn excuse(&self, exit: &ExitRecord) -> Option<ExitExcuse> {
        let is_expected = self.is_expected(exit);
        if is_expected && !self.is_unexplained_refusal(exit) {
            Some(ExitExcuse::Expected)
        } else if self.is_of_fault() {
            Some(ExitExcuse::Fault)
        } else if self.is_of_repair(exit) {
            Some(ExitExcuse::Repair)
        } else if is_expected {
            Some(ExitExcuse::RefusedStart)
        } else if self.was_damaged {
            Some(ExitExcuse::Damage)
        } else if self.was_removed_by_store && exit.has_exit_code() {
            Some(ExitExcuse::RemovedByStore)
        } else {
            None
        }
    }

    /// An exit is expected only if the harness has asked for it, or if a step allows it. An active fault on the node is not enough:
    /// a node that cannot start again after the fault has exited by itself.
    fn is_expected(&self, exit: &ExitRecord) -> bool {
        let is_allowed = match self.allowed {
            Some(AllowedExit::Always | AllowedExit::AfterRemoval) => true,
            Some(AllowedExit::AtStart) => exit.is_failed_start,
            Some(AllowedExit::AtStartForCause) => exit.is_failed_start && !self.is_unexplained_refusal(exit),
            None => false,
        };
        // A twin may exit when it notices its original. In a scenario, that depends on what the steps wanted.
        self.asked.is_some() || is_allowed || (self.was_twin && !self.is_in_scenario)
    }

    /// Whether an undamaged member has exited during its start, and no fault explains that.
    fn is_unexplained_refusal(&self, exit: &ExitRecord) -> bool {
        exit.is_failed_start
            && !self.is_of_fault()
            && self.allowed != Some(AllowedExit::AfterRemoval)
            && !(self.was_damaged || self.was_twin || self.was_outside)
    }

    /// A node may give up while it finds no cluster, and the command of a repair may stop it. The signal of a crash is never explained.
    fn is_of_repair(&self, exit: &ExitRecord) -> bool {
        let has_given_up = exit.has_exit_code();
        let is_stopped = self.signal.as_deref().is_some_and(|signal| STOP_SIGNALS.contains(&signal));
        match self.repair {
            None => false,
            Some(RepairStage::Awaited) => has_given_up,
            Some(RepairStage::Running) => has_given_up || is_stopped,
            Some(RepairStage::TakingEffect) => (has_given_up && exit.is_failed_start) || is_stopped,
        }
    }
}

impl RunRecord {
    /// The exits that violate `nodes-stay-up`, in the order of their times.
    pub fn unexpected_exits(&self) -> impl Iterator<Item = &ExitRecord> {
        self.exits.iter().filter(|exit| exit.excuse().is_none()).map(|exit| &exit.record)
    }

    pub fn first_unexpected_exit(&self) -> Option<&ExitRecord> {
        self.unexpected_exits().next()
    }

    /// Whether the node has violated `nodes-stay-up`.
    pub fn has_crashed(&self, node: NodeId) -> bool {
        self.unexpected_exits().any(|exit| exit.node == node.to_string())
    }

    /// The exits that have this excuse, in the order of their times.
    pub fn excused_exits(&self, excuse: ExitExcuse) -> impl Iterator<Item = &ExitRecord> {
        self.exits.iter().filter(move |exit| exit.excuse() == Some(excuse)).map(|exit| &exit.record)
    }

    /// The exits that neither the harness nor a step wanted. Those without an excuse come first.
    pub fn own_exits(&self) -> Vec<&ExitRecord> {
        let is_own = |exit: &&NodeExit| exit.excuse() != Some(ExitExcuse::Expected);
        let mut exits = Vec::from_iter(self.exits.iter().filter(is_own));
        exits.sort_by_key(|exit| exit.excuse());
        exits.into_iter().map(|exit| &exit.record).collect()
    }
}

#[cfg(test)]
mod tests;
