//! The event loop's part in a scenario: actions and calls go out to tasks, and their results are recorded and passed to the director.
//!
//! Invariant: an operation has one invocation in the history, however often it is sent, and one completion at most; the call
//! is stamped before it is sent, its end after it was received, like any other.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use checker::history::{Event, EventBody, Op, Outcome, ProcessId};
use cluster::cluster::Cluster;
use cluster::control::ClusterControl;
use cluster::start::StartAs;
use director::player::{Action, ActionResult, ActionStatus, Attempt, Invocation, ScriptCommand, ScriptEvent};
use director::{DirectorEvent, RunEnd};
use events::moment::Moment;
use nemesis::fault::Spare;
use rundir::layout::RunDir;
use rundir::{Nanos, RunEvent};
use script::model::StartExpect;
use stores::client::{Client, Completion};
use stores::order::{MemberChange, Order};
use stores::system::{AfterRemoval, Direct, NodeId, ReadMode, WriteMode};
use suite::FaultUse;

use super::event_loop::{EventLoop, Incoming};
use super::executor::StepExecutor;
use super::exits::ExpectedExit;
use super::output;
use super::planned::FaultReport;
use crate::error::{Result, failed};
use crate::recorder::LineFile;

/// Where a client that may turn to any node begins.
const HOME: NodeId = NodeId(1);

/// The parts of the recording process that a scenario needs.
pub(super) struct ScriptRunner {
    pub(super) executor: StepExecutor,
    step_log: LineFile,
    /// Connections of clients with a name.
    clients: BTreeMap<Connection, Arc<dyn Client>>,
}

/// The client, the node that it is connected to, its read mode, and its write mode.
type Connection = (String, Option<NodeId>, &'static str, WriteMode);

/// An operation of a step on its way.
pub(super) struct StepCall {
    number: u64,
    process: ProcessId,
    attempt: Attempt,
    op: Op,
    invoked: Nanos,
}

impl ScriptRunner {
    pub(super) fn new(executor: StepExecutor, dir: &RunDir) -> Result<Self> {
        let step_log = LineFile::create(&dir.file("steps.jsonl"))?;
        Ok(Self { executor, step_log, clients: BTreeMap::new() })
    }

    /// The connection of a call: one of its own, unless its client has a name.
    fn connection(&mut self, cluster: &Cluster, call: &Invocation) -> Result<Arc<dyn Client>> {
        let op_timeout = Duration::from_nanos(call.timeout_ns);
        let connect = || match call.at {
            None => Ok(cluster.connect(call.first.unwrap_or(HOME), op_timeout)),
            Some(node) => {
                let read_mode = call.mode;
                let write_mode = call.write_mode.clone();
                cluster.connect_to(node, Direct { op_timeout, read_mode, write_mode })
            }
        };
        let Some(name) = &call.client else { return connect().map_err(failed) };
        let key = (name.clone(), call.at, mode(call.mode), call.write_mode.clone());
        let connection = match self.clients.get(&key) {
            Some(known) => known.clone(),
            None => {
                let made = connect()?;
                self.clients.insert(key, made.clone());
                made
            }
        };
        // A client keeps its session across nodes: it passes on to the next node what the last one has shown it.
        let own = self.clients.iter().filter(|((whose, ..), _)| whose == name);
        connection.has_seen(own.map(|(_, client)| client.seen()).max().unwrap_or(0));
        Ok(connection)
    }
}

fn mode(mode: ReadMode) -> &'static str {
    match mode {
        ReadMode::ByRules => "by-rules",
        ReadMode::Log => "log",
        ReadMode::ReadIndex => "read-index",
        ReadMode::Lease => "lease",
        ReadMode::Local => "local",
    }
}

impl EventLoop {
    pub(super) fn step_command(&mut self, command: ScriptCommand) -> Result {
        match command {
            ScriptCommand::Execute { ticket, action, within_ns } => {
                let snapshot = self.snapshot_with_spares();
                let Some(scripted) = &mut self.scripted else { return Ok(()) };
                let (excuse, nodes) = excused(ticket, &action, &self.cluster);
                for node in nodes {
                    self.exits.expect(node, excuse);
                }
                self.members.begin_step(ticket, &action);
                let within = within_ns.map(|ns| Duration::from_nanos(ns) / self.clock.speed());
                let mut executor = scripted.executor.for_step(within);
                if let Some(limit) = self.startup_before_repair(&action) {
                    executor.limit_startup(limit);
                }
                let sender = self.sender.clone();
                self.state.entries.under_way += 1;
                self.spawn(async move {
                    let ends_a_fault = matches!(action, Action::EndFault { .. });
                    match executor.execute(ticket, action, snapshot).await {
                        Ok(result) => {
                            if ends_a_fault && result.outcome == ActionStatus::Done {
                                let _ = sender.send(Incoming::Fault(Ok(FaultReport::Ended)));
                            }
                            Incoming::Executed { ticket, result }
                        }
                        Err(error) => Incoming::Fault(Err(error)),
                    }
                });
                Ok(())
            }
            ScriptCommand::Invoke(call) => self.invoke(call),
            ScriptCommand::Settled(missed) => {
                self.step_settled(missed);
                Ok(())
            }
            ScriptCommand::Log(line) => {
                if let Some(guests) = &mut self.guests {
                    guests.note_step(&line);
                }
                output::event(&RunEvent::Step { at: line.t, text: line.text() });
                if let Some(scripted) = &mut self.scripted {
                    scripted.step_log.json(&line)?;
                }
                Ok(())
            }
        }
    }

    /// Takes note that a node was seen running, which ends the fault of a step that had taken it down.
    pub(super) fn seen_running(&self, node: NodeId) {
        let Some(scripted) = &self.scripted else { return };
        if !scripted.executor.holds_down(node) {
            return;
        }
        let executor = scripted.executor.clone();
        self.spawn(async move {
            Incoming::Fault(executor.release_restarted(node).await.map(|()| FaultReport::Nothing))
        });
    }

    fn invoke(&mut self, mut call: Invocation) -> Result {
        call.timeout_ns /= Nanos::from(self.clock.speed());
        let Some(scripted) = &mut self.scripted else { return Ok(()) };
        let client = scripted.connection(&self.cluster, &call)?;
        if call.attempt != Attempt::Later {
            let node = call.at.map(|node| node.to_string());
            let body = EventBody::Invoke(call.op.clone());
            self.record(&Event { time: self.clock.now(), process: call.process, node, body })?;
        }
        let invoked = self.clock.now();
        self.spawn(async move {
            let Invocation { number, process, op, place, attempt, .. } = call;
            let completion = match place {
                None => client.call(process, &op).await,
                Some(place) => client.call_as(process, &op, place).await,
            };
            let call = StepCall { number, process, attempt, op, invoked };
            Incoming::Answered { call, completion }
        });
        Ok(())
    }

    /// Handles the end of an attempt. The operation is recorded as complete, unless it can be retried and its
    /// outcome is still uncertain.
    pub(super) fn answered(
        &mut self,
        now: Nanos,
        call: StepCall,
        completion: Completion,
    ) -> Result<Option<RunEnd>> {
        debug_assert!(call.invoked <= now, "a call is stamped before its completion");
        let phase = self.phase();
        self.state.served.note(&call.op, call.invoked, &completion, phase);
        let outcome = completion.outcome;
        let ends = match call.attempt {
            Attempt::Only => true,
            Attempt::First => !matches!(outcome, Outcome::Unknown(_)),
            // A failure says nothing about the earlier attempts, which may still have taken effect.
            Attempt::Later => matches!(outcome, Outcome::Ok(_)),
        };
        if ends {
            let node = completion.node.map(|node| node.to_string());
            let body = EventBody::Complete(outcome.clone());
            self.record(&Event { time: now, process: call.process, node, body })?;
        }
        let has_written = workloads::is_write(&call.op) && matches!(outcome, Outcome::Ok(_));
        let mut end = None;
        if has_written && let Some(actor) = completion.node {
            end = self.moment(Moment::Write, actor, now)?;
        }
        let ended = ScriptEvent::Ended { number: call.number, outcome, node: completion.node };
        Ok(end.or(self.notify_scenario(now, ended)?))
    }

    pub(super) fn executed(
        &mut self,
        now: Nanos,
        ticket: u64,
        result: ActionResult,
    ) -> Result<Option<RunEnd>> {
        self.state.entries.under_way -= 1;
        self.members.end_step(ticket, result.outcome);
        if matches!(result.outcome, ActionStatus::Done | ActionStatus::Refused) {
            self.exits.note_started(ticket, &result.refused);
        }
        self.notify_scenario(now, ScriptEvent::Executed { ticket, result })
    }

    /// Passes an event to the scenario, if the run has one.
    pub(super) fn notify_scenario(&mut self, now: Nanos, event: ScriptEvent) -> Result<Option<RunEnd>> {
        if self.scripted.is_some() { self.handle_at(now, DirectorEvent::Script(event)) } else { Ok(None) }
    }
}

/// The nodes that may exit by themselves after this action, and when.
fn excused(ticket: u64, action: &Action, cluster: &Cluster) -> (ExpectedExit, Vec<NodeId>) {
    match action {
        // A twin may exit when it notices its original.
        Action::Start { nodes, how, .. } if how.twin.is_some() => (ExpectedExit::Always, nodes.clone()),
        Action::Fault { used, .. } if starts_twin(used) => (ExpectedExit::Always, cluster.spares()),
        Action::Order { orders } if cluster.system().after_removal() == AfterRemoval::Ends => {
            (ExpectedExit::Removed, orders.iter().filter_map(|(_, order)| removed(order)).collect())
        }
        Action::Start { nodes, expect: StartExpect::Running, .. } => {
            (ExpectedExit::BeforeAnswer(cluster.ended() as u64), nodes.clone())
        }
        // A node may rightly refuse to start with other options, such as the name of another cluster.
        Action::Start { nodes, how, expect: StartExpect::Up, .. } if *how == StartAs::default() => {
            (ExpectedExit::MustStart(ticket), nodes.clone())
        }
        Action::Start { nodes, .. } => (ExpectedExit::Started(ticket), nodes.clone()),
        // A node may notice damaged or lost data late.
        Action::Edit { nodes, .. } | Action::PowerLoss { nodes } => (ExpectedExit::Always, nodes.clone()),
        // A node that is killed, or kills itself because it was told to, needs none.
        _ => (ExpectedExit::Always, Vec::new()),
    }
}

fn starts_twin(used: &FaultUse) -> bool {
    nemesis::faults::find(&used.fault)
        .is_some_and(|kind| (kind.needs)(&used.settings).spare == Some(Spare::Twin))
}

/// The member that this order removes.
fn removed(order: &Order) -> Option<NodeId> {
    match order {
        Order::Members(MemberChange::Remove { node }) => Some(*node),
        _ => None,
    }
}
