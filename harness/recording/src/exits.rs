//! Collects the exits of the nodes with their facts. `rundir::exits` says which of them have an excuse.
//!
//! Invariant: the same facts are collected before and after the history is closed. So the verdict on a node that crashes at its restart does
//! not depend on whether it does so before the last call.

use std::collections::BTreeMap;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::{Answered, Cluster, NodeExited, ProcessDeath};
use cluster::control::{ClusterControl, ProcessState};
use nix::sys::signal::Signal;
use rundir::exits::{AllowedExit, ExitBasis, ExitExcuse, ExitFacts, NodeExit, RepairStage};
use rundir::roster::Roster;
use rundir::{DeathRecord, ExitRecord, Nanos, RunEvent, RunRecord};
use stores::system::NodeId;
use tokio::time::Instant;

use super::clock::RunClock;
use super::member_log::MemberLog;
use super::{limitations, output};

/// How long the report of an exit may take.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);

/// When a node may exit by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ExpectedExit {
    /// As long as it has not answered, and only for a cause: the step with this ticket started it, and expects it to come up.
    MustStart(u64),
    /// As long as it has not answered: the step with this ticket started it, and it may refuse.
    Started(u64),
    /// As long as it has not answered, after a step that did not wait for that. This many processes of the cluster had ended by then.
    BeforeAnswer(u64),
    /// At any time.
    Always,
    /// At any time, because a step has removed it from the cluster.
    Removed,
}

impl From<ExpectedExit> for AllowedExit {
    fn from(expected: ExpectedExit) -> Self {
        match expected {
            ExpectedExit::MustStart(_) => Self::AtStartForCause,
            ExpectedExit::Started(_) | ExpectedExit::BeforeAnswer(_) => Self::AtStart,
            ExpectedExit::Always => Self::Always,
            ExpectedExit::Removed => Self::AfterRemoval,
        }
    }
}

/// An exit with the facts that were known at its time.
#[derive(Clone)]
struct NotedExit {
    node: NodeId,
    record: ExitRecord,
    facts: ExitFacts,
}

impl NotedExit {
    /// Adds whether the store had removed the node, which it may list only after the exit.
    fn with_members(&self, roster: &Roster) -> NodeExit {
        let was_removed_by_store = roster.had_removed(self.node, self.record.at);
        let facts = ExitFacts { was_removed_by_store, ..self.facts.clone() };
        NodeExit { record: self.record.clone(), basis: ExitBasis::Facts(facts) }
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
    noted: Vec<NotedExit>,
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
            noted: Vec::new(),
            first_kill_after_sigterm: None,
        }
    }

    pub(super) fn expect(&mut self, node: NodeId, when: ExpectedExit) {
        let known = self.expected.entry(node).or_insert(when);
        *known = when.max(*known);
    }

    /// The step with this ticket has started its nodes, except for the `refused` ones. A later start that fails is a new problem.
    pub(super) fn note_started(&mut self, ticket: u64, refused: &[NodeId]) {
        let of_step = [ExpectedExit::MustStart(ticket), ExpectedExit::Started(ticket)];
        self.expected.retain(|node, when| !of_step.contains(when) || refused.contains(node));
    }

    /// Returns the facts of the exit.
    pub(super) fn note(&mut self, now: Nanos, exited: NodeExited, repair: Option<RepairStage>) -> ExitFacts {
        let node = exited.node;
        *self.counts.entry(node).or_default() += 1;
        self.last.insert(node, now);
        if self.cluster.process(node) == ProcessState::Down {
            self.cluster.system().forget_answers(node);
        }
        if exited.was_killed_after_sigterm {
            self.first_kill_after_sigterm.get_or_insert(now);
        }
        let allowed = self.take_allowance(&exited);
        let facts = ExitFacts {
            asked: exited.asked,
            allowed,
            had_disk_error: exited.disk_errors > 0,
            was_limited: exited.limits.may_crash_node(),
            was_damaged: self.cluster.is_damaged(node),
            was_twin: self.cluster.is_twin(node),
            was_outside: self.cluster.is_outside(node),
            is_in_scenario: self.is_scenario,
            repair,
            ..facts_of(exited.status)
        };
        self.members.note_exit(node, now, &facts);
        let mut record = record_of(node, now, exited.status, exited.answered == Answered::Never);
        let excuse = facts.excuse(&record);
        // Reading the logs at each kill would hold up the event loop.
        if excuse != Some(ExitExcuse::Expected) {
            (record.last, record.words) = self.cluster.ending(node);
        }
        let exit = NotedExit { node, record, facts: facts.clone() };
        if excuse.is_none() {
            self.announce(exit.clone());
        }
        self.noted.push(exit);
        facts
    }

    /// A start that does not wait excuses only its own process. The report of an earlier one may come after it.
    fn take_allowance(&mut self, exited: &NodeExited) -> Option<AllowedExit> {
        let when = *self.expected.get(&exited.node)?;
        let ExpectedExit::BeforeAnswer(ended) = when else { return Some(when.into()) };
        if self.counts.values().sum::<u64>() > ended {
            self.expected.remove(&exited.node);
        }
        (exited.answered == Answered::Never).then(|| when.into())
    }

    /// Reports a crash, which may end the run early. A node may also exit on purpose when it learns that the store has removed it,
    /// so the report of an exit without a signal waits for the store's list of members.
    fn announce(&self, exit: NotedExit) {
        let ExitRecord { at, node, status, .. } = exit.record.clone();
        let event = RunEvent::NodeExited { at, node, status };
        if !exit.record.has_exit_code() || !self.members.can_ask_store() {
            return output::event(&event);
        }
        let members = Arc::clone(&self.members);
        members.note_own_exit(exit.node, at);
        tokio::spawn(async move {
            members.await_list().await;
            if exit.with_members(&members.roster()).excuse().is_none() {
                output::event(&event);
            }
        });
    }

    /// Waits for the reports of all processes that have exited. A step or a probe may see an exit a moment before it is reported.
    pub(super) async fn note_outstanding(
        &mut self,
        repair: Option<RepairStage>,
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
        self.noted.iter().any(|exit| exit.node == node && exit.with_members(&roster).excuse().is_none())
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
        limitations::renew_for_exits(record, &self.cluster);
        let death = |death: ProcessDeath| DeathRecord {
            node: death.node,
            at: self.clock.at(death.at),
            program: death.program,
            signal: death.signal,
            is_crash: death.is_crash,
            is_excused: death.excused,
        };
        let roster = self.members.roster();
        record.exits = self.noted.iter().map(|exit| exit.with_members(&roster)).collect();
        record.roster = Some(roster);
        record.exits_of_new_members = self.cluster.exits_of_new_members();
        record.first_kill_after_sigterm = self.first_kill_after_sigterm;
        record.deaths = self.cluster.process_deaths().into_iter().map(death).collect();
    }
}

/// The exit of a node before its cluster was up. Nothing excuses it, because a launch goes on after the exits that a fault causes.
pub(super) fn in_first_start(cluster: &Cluster, node: NodeId, at: Nanos, status: ExitStatus) -> NodeExit {
    let record = ExitRecord {
        last: cluster.last_output(node),
        words: cluster.exit_message(node),
        ..record_of(node, at, status, !cluster.was_ready(node))
    };
    NodeExit { record, basis: ExitBasis::Facts(facts_of(status)) }
}

/// The record of an exit, without the lines of its logs.
fn record_of(node: NodeId, at: Nanos, status: ExitStatus, is_failed_start: bool) -> ExitRecord {
    ExitRecord {
        node: node.to_string(),
        at,
        status: status.to_string(),
        is_by_signal: status.code().is_none(),
        last: String::new(),
        words: None,
        is_failed_start,
    }
}

/// The facts that follow from the status alone.
fn facts_of(status: ExitStatus) -> ExitFacts {
    let signal = status.signal().and_then(|number| Signal::try_from(number).ok());
    ExitFacts { signal: signal.map(|signal| signal.as_str().to_owned()), ..ExitFacts::default() }
}
