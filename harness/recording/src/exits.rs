//! The exits of the nodes, sorted by whether a fault or a step explains them.
//!
//! Invariant: the same rules apply before and after the history is closed. So the verdict on a node that crashes at its restart does
//! not depend on whether it does so before the last call.

use std::collections::BTreeMap;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::{Answered, Cluster, NodeExited, ProcessDeath};
use cluster::control::{ClusterControl, ProcessState};
use rundir::{DeathRecord, ExitRecord, Nanos, RunEvent, RunRecord};
use stores::system::NodeId;
use tokio::time::Instant;

use super::clock::RunClock;
use super::member_log::MemberLog;
use super::output;

/// How long the report of an exit may take.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);

/// When a node may exit by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ExpectedExit {
    /// As long as it has not answered: the step with this ticket started it, and it may refuse.
    Started(u64),
    /// At any time.
    Always,
    /// At any time, because a step has removed it from the cluster.
    Removed,
}

/// How far the operator's repair has come when a node exits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RepairStage {
    /// The cluster needs no repair, or works again.
    None,
    /// The cluster is down, after an event that calls for its repair.
    Awaited,
    Running,
    /// The repair is done, and the cluster has not yet acknowledged a write.
    TakingEffect,
}

impl RepairStage {
    /// Whether an exit is no crash at this stage. A node may give up while it finds no cluster, and the command of a repair may stop
    /// it. The signal of a crash is never explained.
    fn explains(self, status: ExitStatus, answered: Answered) -> bool {
        let has_given_up = status.code().is_some();
        let is_stopped = matches!(status.signal(), Some(libc::SIGTERM | libc::SIGINT | libc::SIGKILL));
        match self {
            Self::None => false,
            Self::Awaited => has_given_up,
            Self::Running => has_given_up || is_stopped,
            Self::TakingEffect => (has_given_up && answered == Answered::Never) || is_stopped,
        }
    }
}

pub(super) struct Exits {
    cluster: Arc<Cluster>,
    members: Arc<MemberLog>,
    clock: RunClock,
    is_scenario: bool,
    /// Nodes that may exit by themselves, because a step expects it.
    expected: BTreeMap<NodeId, ExpectedExit>,
    /// How many exits were reported, for each host.
    counts: BTreeMap<NodeId, u64>,
    last: BTreeMap<NodeId, Nanos>,
    unexpected: Vec<(NodeId, ExitRecord)>,
    excused: Vec<ExitRecord>,
    after_damage: Vec<ExitRecord>,
    before_repair: Vec<ExitRecord>,
    refused_starts: Vec<ExitRecord>,
    first_kill_after_sigterm: Option<Nanos>,
}

impl Exits {
    pub(super) fn new(
        cluster: Arc<Cluster>,
        members: Arc<MemberLog>,
        clock: RunClock,
        is_scenario: bool,
    ) -> Self {
        Self {
            cluster,
            members,
            clock,
            is_scenario,
            expected: BTreeMap::new(),
            counts: BTreeMap::new(),
            last: BTreeMap::new(),
            unexpected: Vec::new(),
            excused: Vec::new(),
            after_damage: Vec::new(),
            before_repair: Vec::new(),
            refused_starts: Vec::new(),
            first_kill_after_sigterm: None,
        }
    }

    pub(super) fn expect(&mut self, node: NodeId, when: ExpectedExit) {
        let known = self.expected.entry(node).or_insert(when);
        *known = when.max(*known);
    }

    /// The step with this ticket has started its nodes, except for the `refused` ones. A later start that fails is a new problem.
    pub(super) fn note_started(&mut self, ticket: u64, refused: &[NodeId]) {
        self.expected.retain(|node, when| *when != ExpectedExit::Started(ticket) || refused.contains(node));
    }

    /// An exit is expected only if we asked the process to end, or if a step expects it. An active fault on the node is not enough:
    /// a node that cannot start again after the fault has exited by itself.
    fn is_expected(&self, exited: &NodeExited) -> bool {
        let by_step = match self.expected.get(&exited.node) {
            Some(ExpectedExit::Always | ExpectedExit::Removed) => true,
            Some(ExpectedExit::Started(_)) => exited.answered == Answered::Never,
            None => false,
        };
        // A twin may exit when it notices its original. In a scenario, that depends on what the steps wanted.
        exited.asked.is_some() || by_step || (!self.is_scenario && self.cluster.is_twin(exited.node))
    }

    /// Whether an undamaged member has exited during its start, and no fault explains that. A scenario
    /// tolerates failed starts so that it can continue, but its result must still report this one.
    fn is_unexplained_refusal(&self, exited: &NodeExited) -> bool {
        let node = exited.node;
        exited.answered == Answered::Never
            && !ended_of_a_fault(exited)
            && self.expected.get(&node) != Some(&ExpectedExit::Removed)
            && !(self.cluster.is_damaged(node) || self.cluster.is_twin(node) || self.cluster.is_outside(node))
    }

    pub(super) fn note(&mut self, now: Nanos, exited: NodeExited, repair: RepairStage) {
        *self.counts.entry(exited.node).or_default() += 1;
        self.last.insert(exited.node, now);
        self.members.note_exit(exited.node);
        if exited.was_killed_after_sigterm {
            self.first_kill_after_sigterm.get_or_insert(now);
        }
        let is_expected = self.is_expected(&exited);
        if is_expected && !self.is_unexplained_refusal(&exited) {
            return;
        }
        let node = exited.node.to_string();
        let status = exited.status.to_string();
        let (last, words) = self.cluster.ending(exited.node);
        let record = ExitRecord {
            node: node.clone(),
            at: now,
            status: status.clone(),
            is_by_signal: Some(exited.status.code().is_none()),
            last,
            words,
            is_failed_start: exited.answered == Answered::Never,
        };
        let is_of_fault = ended_of_a_fault(&exited);
        if repair.explains(exited.status, exited.answered) && !is_of_fault {
            self.before_repair.push(record);
        } else if is_expected {
            // Of the expected exits, only an unexplained refusal to start gets this far.
            self.refused_starts.push(record);
        } else if is_of_fault {
            self.excused.push(record);
        } else if self.cluster.is_damaged(exited.node) {
            self.after_damage.push(record);
        } else {
            self.announce(&exited, RunEvent::NodeExited { at: now, node, status }, now);
            self.unexpected.push((exited.node, record));
        }
    }

    /// Reports a crash, which may end the run early. A node may also exit on purpose when it learns that the store has removed it,
    /// so the report of an exit without a signal waits for the store's list of members.
    fn announce(&self, exited: &NodeExited, event: RunEvent, at: Nanos) {
        if exited.status.code().is_none() || !self.members.can_ask_store() {
            return output::event(&event);
        }
        let (members, node) = (Arc::clone(&self.members), exited.node);
        members.note_own_exit(node, at);
        tokio::spawn(async move {
            members.await_list().await;
            if !members.roster().had_removed(node, at) {
                output::event(&event);
            }
        });
    }

    /// Waits for the reports of all processes that have exited. A step or a probe may see an exit a moment before it is reported.
    pub(super) async fn note_outstanding(
        &mut self,
        repair: RepairStage,
        mut next_report: impl AsyncFnMut() -> Option<NodeExited>,
    ) {
        let deadline = Instant::now() + REPORT_TIMEOUT;
        while self.counts.values().sum::<u64>() < self.cluster.ended() as u64
            && let Ok(Some(exited)) = tokio::time::timeout_at(deadline, next_report()).await
        {
            self.note(self.clock.now(), exited, repair);
        }
    }

    pub(super) fn last_exit(&self, node: NodeId) -> Option<Nanos> {
        self.last.get(&node).copied()
    }

    /// Whether the node has violated `nodes-stay-up`.
    pub(super) fn has_crashed(&self, node: NodeId) -> bool {
        let roster = self.members.roster();
        self.unexpected.iter().any(|(exited, exit)| *exited == node && !roster.had_removed(node, exit.at))
    }

    pub(super) fn restarts(&self) -> u64 {
        // The last exit of a node that is down was followed by no start.
        let of_node = |node| {
            let is_down = self.cluster.process(node) == ProcessState::Down;
            self.counts.get(&node).map_or(0, |exits| exits - u64::from(is_down))
        };
        self.cluster.nodes().into_iter().map(of_node).sum()
    }

    /// Puts all exits so far into the record, with the roster and the deaths of the nodes' other processes.
    pub(super) fn update(&self, record: &mut RunRecord) {
        record.breakpoint_doubt = self.cluster.breakpoint_doubt();
        record.filled_disk = self.cluster.filled_disk();
        record.nearly_filled_disk = self.cluster.nearly_filled_disk();
        record.interruptible_node = self.cluster.interruptible_node();
        let death = |death: ProcessDeath| DeathRecord {
            node: death.node,
            at: self.clock.at(death.at),
            program: death.program,
            signal: death.signal,
            is_crash: death.is_crash,
            is_excused: death.excused,
        };
        // The store may list a removal only after the exit, so each update sorts all exits anew.
        let roster = self.members.roster();
        record.unexpected_exits.clear();
        record.exits_after_removal.clear();
        for (node, exit) in self.unexpected.iter().cloned() {
            if roster.had_removed(node, exit.at) {
                record.exits_after_removal.push(exit);
            } else {
                record.unexpected_exits.push(exit);
            }
        }
        record.roster = Some(roster);
        record.excused_exits.clone_from(&self.excused);
        record.exits_after_damage.clone_from(&self.after_damage);
        record.exits_before_repair.clone_from(&self.before_repair);
        record.refused_starts.clone_from(&self.refused_starts);
        record.exits_of_new_members = Some(self.cluster.exits_of_new_members());
        record.first_kill_after_sigterm = self.first_kill_after_sigterm;
        record.deaths = self.cluster.process_deaths().into_iter().map(death).collect();
        record.may_lack_deaths = !self.cluster.sees_all_deaths();
    }
}

/// Whether a fault may explain the exit: the node was signalled, its disk failed, or it was refused descriptors or memory.
pub(super) fn ended_of_a_fault(exited: &NodeExited) -> bool {
    exited.asked.is_some() || exited.disk_errors > 0 || exited.limits.may_crash_node()
}

#[cfg(test)]
mod tests {
    use super::RepairStage::{Awaited, Running, TakingEffect};
    use super::*;

    /// The stages that explain an exit with this status of `wait`.
    fn stages(status: i32, answered: Answered) -> Vec<RepairStage> {
        let all = [RepairStage::None, Awaited, Running, TakingEffect];
        all.into_iter().filter(|stage| stage.explains(ExitStatus::from_raw(status), answered)).collect()
    }

    #[test]
    fn a_repair_explains_giving_up_and_being_stopped_but_no_crash() {
        const EXIT_1: i32 = 1 << 8;
        assert_eq!(stages(EXIT_1, Answered::Never), [Awaited, Running, TakingEffect]);
        assert_eq!(stages(EXIT_1, Answered::Once), [Awaited, Running]);
        assert_eq!(stages(libc::SIGTERM, Answered::Never), [Running, TakingEffect]);
        assert!(stages(libc::SIGABRT, Answered::Never).is_empty());
    }
}
