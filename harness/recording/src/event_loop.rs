//! The event loop of a run.
//!
//! The [`Director`] decides what happens next, and the event loop does the IO for it. Client calls, faults and
//! status requests run as separate tasks, so that a node that hangs cannot block the loop. Their results
//! arrive on one channel as [`Incoming`] events, together with the exits of nodes and the requests of guests.
//! Each iteration of the loop does the following:
//!
//! 1. It waits for an event, or until the director or a periodic poll is due.
//! 2. It stamps and records the event, passes it to the director, and carries out the commands that come
//!    back. It repeats this for all events that have already arrived.
//! 3. It flushes the new invocations to the history file, so that the whole batch shares one write.
//! 4. It reads the nodes' traces and logs, and polls their status, if that is due.
//!
//! Invariants:
//!
//! * Only the event loop stamps and writes the events of the history, all with one clock. So the history is in
//!   order without a lock or a merge.
//! * A call is stamped before it is sent, and its completion after it was received. A delay anywhere
//!   therefore only widens the interval of an operation. That may hide a violation, but never invents one.
//!
//! Other modules add methods to [`EventLoop`], such as `views` for the status of the nodes, `planned` for faults,
//! `scripted` for the steps of a scenario, and `guests`. [`EventLoop::into_probes`] closes the history, so later
//! calls are not part of it.

mod views;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use checker::history::{Event, EventBody, Op, Outcome, ProcessId};
use cluster::cluster::{Cluster, Life, NodeExited};
use cluster::control::{ClusterControl, ProcessState};
use director::player::{ActionResult, ScriptCommand, ScriptEvent};
use director::{Director, DirectorCommand, DirectorEvent, RunEnd};
use events::EventKind;
use events::moment::Moment;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{
    EndRecord, Intervention, MomentRecord, Nanos, Phase, PhaseRecord, RunEvent, RunRecord,
    is_between_final_reads,
};
use stores::client::{Client, Completion};
use stores::system::{NodeId, Outlook, StoreFacts, View};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};

use super::application::Application;
use super::audit_tasks::AuditTasks;
use super::census::{Baseline, BaselineState};
use super::clock::RunClock;
use super::entries::{Entered, Entries};
use super::exits::Exits;
use super::faults::FaultExecutor;
use super::guests::{GuestEvent, Guests};
use super::leaders::LeaderWatch;
use super::majority_watch::MajorityWatch;
use super::member_log::MemberLog;
use super::memory::Memory;
use super::node_probe::AwaitedReaders;
use super::observation;
use super::output::{self, PROGRESS_EVERY};
use super::planned::FaultReport;
use super::post_run_probes::{self, InterruptibleWait, LateEvent, PostRunProbes};
use super::prober::Prober;
use super::retries::Retries;
use super::scripted::{ScriptRunner, StepCall};
use super::served::Served;
use super::timer_delay::TimerDelay;
use super::traffic::Traffic;
use super::warm_up_failure::CallErrors;
use super::watch::NodeWatch;
use crate::error::{Result, failed};
use crate::recorder::HistoryFile;

/// A client for the calls that follow a hold, and the node that it asks first.
pub(super) struct FollowUpClient {
    pub(super) home: NodeId,
    pub(super) client: Arc<dyn Client>,
}

/// An event of a run.
pub(super) enum Incoming {
    Completed {
        client: usize,
        process: ProcessId,
        op: Op,
        completion: Completion,
    },
    /// A fault was installed or undone, or the harness failed at that.
    Fault(Result<FaultReport>),
    /// The status of a node, if it answered.
    Observed {
        node: NodeId,
        asked: Instant,
        /// The life of the node's process when the node was asked.
        life: Option<Life>,
        view: Option<Box<View>>,
        process: ProcessState,
    },
    /// An action of a step is done, or not.
    Executed {
        ticket: u64,
        result: ActionResult,
    },
    /// An attempt of an operation of a step ended.
    Answered {
        call: StepCall,
        completion: Completion,
    },
    /// The audit has written its first keys.
    Preloaded,
    /// A step that adds writes or pauses them lets the next step follow.
    Written,
    /// The nodes that serve were counted before the first fault. `None` if none does, or if they have changed meanwhile.
    Counted(Option<Baseline>),
    Intervened(Intervention),
    /// The first pass of the final reads has been judged. `None`: that gave no result.
    FinalReadsJudged {
        shows_loss: Option<bool>,
    },
    ReadersAwaited {
        shows_loss: Option<bool>,
        nodes: AwaitedReaders,
    },
    Exited(NodeExited),
    Entered(Entered),
    /// A call of this node is held at a crash point.
    Held(NodeId, Duration),
    FollowedUp {
        caller: FollowUpClient,
        process: ProcessId,
        op: Op,
        completion: Completion,
    },
    Guest(GuestEvent),
    /// The load of the store file has run for the last time.
    LoadEnded,
    /// The user has interrupted the run, or it cannot get a verdict any more.
    Interrupted,
    /// The hunt that has started this run has no more time for its faults.
    TimeIsUp,
}

/// The loop and everything that it writes to.
pub(super) struct EventLoop {
    pub(super) clock: RunClock,
    pub(super) director: Director,
    pub(super) history: HistoryFile,
    pub(super) plan: Plan,
    pub(super) dir: RunDir,
    pub(super) facts: StoreFacts,
    pub(super) faults: Arc<FaultExecutor>,
    pub(super) exits: Exits,
    pub(super) members: Arc<MemberLog>,
    pub(super) memory: Memory,
    pub(super) traffic: Traffic,
    pub(super) cluster: Arc<Cluster>,
    pub(super) prober: Prober,
    pub(super) clients: Vec<Arc<dyn Client>>,
    /// How many runs have left the files that the cluster started from.
    pub(super) earlier_runs: u64,
    pub(super) homes: Vec<NodeId>,
    pub(super) op_timeout: Duration,
    pub(super) audit: AuditTasks,
    /// How long a node may take to report its status.
    pub(super) view_timeout: Duration,
    pub(super) awaited_nodes: observation::AwaitedNodes,
    pub(super) incoming: UnboundedReceiver<Incoming>,
    pub(super) sender: UnboundedSender<Incoming>,
    pub(super) state: TimelineState,
    /// Measures how late the harness's timers fire. It is reset when the recovery begins.
    pub(super) timer_delay: TimerDelay,
    /// The runner that takes the steps of a scenario; `None` without one.
    pub(super) scripted: Option<ScriptRunner>,
    /// `None` for a run without a socket.
    pub(super) guests: Option<Guests>,
    pub(super) application: Option<Application>,
    /// `None` unless the calls have ids.
    pub(super) retries: Option<Arc<Retries>>,
    /// `None` if nothing waits for events, and the store reports none.
    pub(super) watch: Option<NodeWatch>,
    /// How often each moment happened during the faults; `None` if nothing waits for one.
    pub(super) moments: Option<BTreeMap<Moment, u64>>,
}

/// The loop's knowledge of the cluster and of the run.
#[derive(Default)]
pub(super) struct TimelineState {
    pub(super) views: BTreeMap<NodeId, (View, Instant)>,
    asked: BTreeMap<NodeId, Instant>,
    phases: Vec<PhaseRecord>,
    pub(super) leaders: LeaderWatch,
    pub(super) readers: AwaitedReaders,
    /// When each node was first seen to be ready after its last exit.
    pub(super) ready_since: BTreeMap<NodeId, Nanos>,
    pub(super) served: Served,
    pub(super) baseline: BaselineState,
    pub(super) interventions: Vec<Intervention>,
    /// Whether an intervention is under way, which starts the nodes that it stops.
    pub(super) is_intervening: bool,
    pub(super) has_begun_repair: bool,
    pub(super) majority: MajorityWatch,
    pub(super) recovered_after: Option<Nanos>,
    pub(super) open_calls: usize,
    /// The idle clients for the calls that follow a hold.
    pub(super) follow_up_clients: Vec<FollowUpClient>,
    last_completion: Nanos,
    /// When the open call of each client began.
    called: BTreeMap<usize, Nanos>,
    last_observation: Option<Nanos>,
    pub(super) last_watch: Nanos,
    pub(super) election: events::ElectionTraffic,
    /// Whether the traffic between the nodes is read. `None` until the faults begin.
    pub(super) is_tapped: Option<bool>,
    pub(super) moment_times: Vec<MomentRecord>,
    pub(super) entries: Entries,
    next_progress: Nanos,
    warm_up_errors: CallErrors,
    /// The numbers of the freezes that the director has heard of. Earlier ones came before the clients began.
    freezes: std::ops::Range<usize>,
}

impl EventLoop {
    /// Runs until the director stops it. An error is one of the harness; what was recorded until then is on the disk.
    pub(super) async fn run(&mut self) -> Result<RunEnd> {
        let result = self.play().await;
        self.state.entries.end();
        self.note_last_exits().await;
        let flushed = self.history.flush();
        let now = self.clock.now();
        self.cluster.include_open_lines();
        let read = match &mut self.watch {
            Some(watch) => watch.read_logs(now),
            None => Ok(()),
        };
        // The errors have waited until here, so that a run that fails still keeps its history and its logs.
        let end = result?;
        flushed?;
        read?;
        Ok(end)
    }

    /// The record of a run that has ended like this.
    pub(super) fn run_record(&self, end: EndRecord) -> RunRecord {
        let state = &self.state;
        let has_roles = self.cluster.system().facts().reports_leader;
        let moments = self.moments.iter().flatten();
        let no_leader =
            if state.leaders.seen.is_empty() { self.cluster.system().why_no_leader() } else { None };
        let mut record = RunRecord {
            end,
            calls: self.director.calls(),
            phases: state.phases.clone(),
            peak_memory_bytes: super::peak_memory_bytes(),
            processor_ns: super::processor_ns(),
            damaged: self.cluster.nodes().into_iter().filter(|node| self.cluster.is_damaged(*node)).collect(),
            recovered_after: state.recovered_after,
            interventions: state.interventions.clone(),
            are_final_reads_cut_short: end == EndRecord::Interrupted
                && state.phases.iter().any(|begun| begun.phase == Phase::FinalReads),
            missed: self.director.missed().cloned(),
            moments: moments.map(|(moment, count)| (moment.name().to_owned(), *count)).collect(),
            missed_moments: self
                .director
                .missed_moments()
                .map(|(moment, count)| (moment.name().to_owned(), count))
                .collect(),
            moment_times: state.moment_times.clone(),
            leaders: has_roles.then(|| state.leaders.seen.clone()),
            leader_answer: no_leader.and_then(|why| why.cause.lines().next().map(str::to_owned)),
            serving_before_faults: state.baseline.result.as_ref().map(|baseline| baseline.count.clone()),
            restarts: Some(self.exits.restarts()),
            freezes: self.clock.freezes(self.state.freezes.start),
            log_lines: self.watch.as_ref().map_or(0, |watch| watch.log_lines),
            guests: self.guests.as_ref().map(Guests::record),
            application: self.application.as_ref().map(Application::record),
            retries: self.retries.as_ref().map(|retries| *retries.counts.lock()),
            ..super::points::record(&self.cluster, self.clock)
        };
        super::limitations::note_end_of_history(&mut record, &self.cluster);
        self.exits.update(&mut record);
        record.note_timer_delay(self.timer_delay.mean_ns());
        record
    }

    /// The errors of the calls before any fault.
    pub(super) fn warm_up_errors(&self) -> &CallErrors {
        &self.state.warm_up_errors
    }

    /// Closes the history, and keeps what later questions to the cluster need.
    pub(super) fn into_probes(self, plan: &Plan) -> PostRunProbes<'_> {
        self.clock.close_history();
        let mut incoming = self.incoming;
        let events = Box::new(move |context: &mut Context<'_>| {
            while let Some(event) = ready!(incoming.poll_recv(context)) {
                match event {
                    Incoming::Interrupted => return Poll::Ready(LateEvent::Interrupted),
                    Incoming::Exited(exited) => return Poll::Ready(LateEvent::Exited(exited)),
                    _ => {}
                }
            }
            Poll::Pending
        });
        let wait = InterruptibleWait {
            clock: self.clock,
            calls: self.director.calls(),
            events,
            exits: self.exits,
            logs: Ok(if self.state.recovered_after.is_some() { self.watch } else { None }),
            is_interrupted: false,
        };
        PostRunProbes {
            plan,
            cluster: self.cluster,
            prober: self.prober.with_timeout_min(post_run_probes::OP_TIMEOUT_MIN),
            served: self.state.served,
            baseline: self.state.baseline.result,
            is_counted: self.state.baseline.is_counted,
            timer_delay: self.timer_delay,
            first_freeze: self.state.freezes.start,
            members: self.members,
            dir: self.dir,
            absent_until: self.state.readers.absent_until,
            overdue: self.state.readers.overdue,
            application: self.application,
            wait,
        }
    }

    async fn play(&mut self) -> Result<RunEnd> {
        if let Some(end) = self.begin_application().await? {
            return Ok(end);
        }
        let moments = rundir::plan::moments(&self.plan.suite);
        self.state
            .entries
            .watch(&moments, &self.cluster, &self.sender)
            .map_err(crate::error::RecordingError::Setup)?;
        let sender = self.sender.clone();
        self.cluster.report_holds(move |node, lasts| drop(sender.send(Incoming::Held(node, lasts))));
        self.members.follow_store();
        let earlier_freezes = self.clock.freezes(0).len();
        self.state.freezes = earlier_freezes..earlier_freezes;
        // The first steps need the first views of the nodes.
        self.poll_nodes()?;
        if let Some(end) = self.handle(DirectorEvent::Ready)? {
            return Ok(end);
        }
        loop {
            let incoming = self.next().await;
            let mut end = match incoming {
                Some(incoming) => self.handle_incoming(incoming)?,
                None => self.handle(DirectorEvent::Due)?,
            };
            // All events that have arrived share one write to the disk.
            while end.is_none() {
                match self.incoming.try_recv() {
                    Ok(incoming) => end = self.handle_incoming(incoming)?,
                    Err(_) => break,
                }
            }
            if let Some(end) = end {
                return Ok(end);
            }
            self.state.entries.release();
            self.history.flush_invocations()?;
            if let Some(end) = self.watch_events()? {
                return Ok(end);
            }
            self.poll_nodes()?;
        }
    }

    /// Waits for the next thing to happen; `None` if a time has come.
    async fn next(&mut self) -> Option<Incoming> {
        let due = self.director.next_due(self.clock.now()).unwrap_or(Nanos::MAX);
        let due = due
            .min(self.next_observation())
            .min(self.next_watch())
            .min(self.state.next_progress)
            .min(self.memory.next());
        if due <= self.clock.now() {
            // The clients and the faults run on this thread too. If each turn of the loop outlasts the next
            // deadline, as it does while a node floods its log, this is their only chance to run.
            tokio::task::yield_now().await;
            return self.incoming.try_recv().ok();
        }
        let until = self.clock.instant(due).unwrap_or_else(Instant::now);
        tokio::select! {
            biased;
            incoming = self.incoming.recv() => incoming,
            () = tokio::time::sleep_until(until.into()) => None,
        }
    }

    fn handle_incoming(&mut self, incoming: Incoming) -> Result<Option<RunEnd>> {
        // A condition may compare a line with the next event.
        if let Some(watch) = &mut self.watch
            && watch.is_asked_for(EventKind::Log)
        {
            watch.read_logs(self.clock.now())?;
        }
        let now = self.clock.now();
        match incoming {
            Incoming::Completed { client, process, op, completion } => {
                self.completed(now, client, process, op, completion)
            }
            Incoming::Fault(report) => {
                self.watch_majority(now);
                self.take_report(now, report?)
            }
            Incoming::Held(node, lasts) => self.held(now, node, lasts),
            Incoming::FollowedUp { caller, process, op, completion } => {
                self.followed_up(now, caller, process, op, completion)
            }
            Incoming::Entered(entered) => self.entered(entered, now),
            Incoming::Observed { node, asked, life, view, process } => {
                self.observed(now, node, asked, life, view, process)
            }
            Incoming::Exited(exited) => self.exited(now, exited),
            Incoming::Preloaded => self.handle_at(now, DirectorEvent::Prepared),
            Incoming::Written => self.handle_at(now, DirectorEvent::Written),
            Incoming::Counted(baseline) => {
                let was_awaited = self.note_baseline(baseline);
                if was_awaited { self.handle_at(now, DirectorEvent::Prepared) } else { Ok(None) }
            }
            Incoming::Intervened(intervention) => self.intervened(now, intervention),
            Incoming::FinalReadsJudged { shows_loss } => {
                self.await_readers(shows_loss);
                Ok(None)
            }
            Incoming::ReadersAwaited { shows_loss, nodes } => self.choose_readers(now, shows_loss, nodes),
            Incoming::Executed { ticket, result } => self.executed(now, ticket, result),
            Incoming::Answered { call, completion } => self.answered(now, call, completion),
            Incoming::LoadEnded => self.handle_at(now, DirectorEvent::Released),
            Incoming::Guest(event) => self.handle_guest_event(now, event),
            // On such a host the healing would take as long as the rest of the run.
            Incoming::Interrupted if super::host_limits::is_overloaded() => Ok(Some(RunEnd::Interrupted)),
            Incoming::Interrupted => self.handle_at(now, DirectorEvent::Interrupted),
            Incoming::TimeIsUp => self.handle_at(now, DirectorEvent::TimeIsUp),
        }
    }

    /// Handles the end of a status request. `view` is `None` if the node has not answered.
    fn observed(
        &mut self,
        now: Nanos,
        node: NodeId,
        asked: Instant,
        life: Option<Life>,
        mut view: Option<Box<View>>,
        process: ProcessState,
    ) -> Result<Option<RunEnd>> {
        if self.state.asked.get(&node) == Some(&asked) {
            self.state.asked.remove(&node);
        }
        if process == ProcessState::Running {
            self.seen_running(node);
        }
        if let Some(view) = &view {
            self.note_view(now, node, view, asked);
            if let Some(watch) = &mut self.watch {
                watch.viewed(node, view, life, now)?;
            }
        }
        // For steps, `leader` is that of the nodes that hold the data.
        if let Some(view) = view.as_mut()
            && !self.facts.holds_data(node)
        {
            (view.role, view.leader) = (None, None);
        }
        if let Some(shard) = self.cluster.shard(node)
            && let Some(end) = self.notify_scenario(now, ScriptEvent::Shard { node, shard })?
        {
            return Ok(Some(end));
        }
        let event = ScriptEvent::Seen { node, asked: self.clock.at(asked), view, process };
        if let Some(end) = self.notify_scenario(now, event)? {
            return Ok(Some(end));
        }
        if self.converged() { self.handle_at(now, DirectorEvent::Converged) } else { Ok(None) }
    }

    fn exited(&mut self, now: Nanos, exited: NodeExited) -> Result<Option<RunEnd>> {
        let facts = self.exits.note(now, exited, self.repair_stage());
        self.state.ready_since.remove(&exited.node);
        self.watch_majority(now);
        // After a quick restart, its last view would still be fresh, and faults would take it for the leader.
        if let Some((view, _)) = self.state.views.get_mut(&exited.node) {
            view.role = None;
        }
        if facts.is_of_fault() {
            self.bring_back(exited.node);
        }
        if let Some(watch) = &mut self.watch {
            watch.exited(&exited, now)?;
        }
        let process = self.cluster.process(exited.node);
        self.notify_scenario(now, ScriptEvent::Process { node: exited.node, process })
    }

    /// Records the end of a call of the workload.
    fn completed(
        &mut self,
        now: Nanos,
        client: usize,
        process: ProcessId,
        op: Op,
        completion: Completion,
    ) -> Result<Option<RunEnd>> {
        if let Some(why) = stores::client::lack() {
            return Err(failed(format!(
                "a client could not connect because this host ran out of something ({why}): with fewer clients it fits"
            )));
        }
        self.state.open_calls -= 1;
        self.state.last_completion = now;
        let invoked = self.state.called.get(&client).copied().unwrap_or(now);
        debug_assert!(invoked <= now, "a call is stamped before its completion");
        let phase = self.phase();
        self.state.served.note(&op, invoked, &completion, phase);
        let outcome = completion.outcome;
        if matches!(outcome, Outcome::Ok(_)) {
            self.begin_baseline();
        }
        let node = completion.node.map(|node| node.to_string());
        self.note_recovery(now, client, &op, &outcome);
        let has_written = matches!(outcome, Outcome::Ok(_)) && workloads::is_write(&op);
        let writer = if has_written { completion.node } else { None };
        let body = EventBody::Complete(outcome.clone());
        self.record(&Event { time: now, process, node, body })?;
        if phase == Phase::WarmUp {
            self.state.warm_up_errors.note(&op, &outcome);
            // Waiting does not end a permanent error. After a crash point, though, the error may be a
            // finding, so the warm-up gets all of its time.
            if self.state.warm_up_errors.are_steadily(Outlook::Lasting)
                && self.cluster.crash_point_hits().is_empty()
            {
                return Ok(Some(RunEnd::NeverWarm));
            }
        }
        let mut end = self.handle_at(now, DirectorEvent::Completed { client, process, op, outcome })?;
        if let Some(actor) = writer {
            end = end.or(self.moment(Moment::Write, actor, now)?);
        }
        Ok(end)
    }

    /// Spawns work beside the loop, and sends its result to the loop. Once the run is over, nobody listens.
    pub(super) fn spawn(&self, work: impl Future<Output = Incoming> + Send + 'static) {
        let sender = self.sender.clone();
        tokio::spawn(async move { drop(sender.send(work.await)) });
    }

    fn handle(&mut self, event: DirectorEvent) -> Result<Option<RunEnd>> {
        self.handle_at(self.clock.now(), event)
    }

    pub(super) fn handle_at(&mut self, now: Nanos, event: DirectorEvent) -> Result<Option<RunEnd>> {
        for freeze in self.clock.freezes(self.state.freezes.end) {
            self.state.freezes.end += 1;
            self.director.note_freeze(freeze);
        }
        let mut actions = Vec::new();
        self.director.handle(now, event, &mut actions);
        let mut end = None;
        for action in actions {
            if let Some(stop) = self.perform(now, action)? {
                end = Some(stop);
            }
        }
        Ok(end)
    }

    fn perform(&mut self, now: Nanos, action: DirectorCommand) -> Result<Option<RunEnd>> {
        let changes_cluster = matches!(
            action,
            DirectorCommand::Inject { .. }
                | DirectorCommand::Script(ScriptCommand::Execute { .. })
                | DirectorCommand::Heal
        );
        if changes_cluster {
            self.close_baseline();
        }
        match action {
            DirectorCommand::Call { client, process, op } => self.call(client, process, op)?,
            DirectorCommand::FollowUp { node, process, op } => self.follow_up(node, process, op)?,
            DirectorCommand::Intervene => return self.intervene(now),
            DirectorCommand::ChooseReaders => {
                let first_read = self.state.phases.last().map_or(0, |reads| reads.events);
                self.look_for_loss(first_read)?;
            }
            DirectorCommand::Inject { id, actor } => return self.inject(now, id, actor),
            DirectorCommand::Undo { id } => self.undo(id),
            DirectorCommand::Write { step, actor } => {
                if !self.audit.request((step, actor)) {
                    return Err(failed(format!("the step `{}` needs an audit", step.name())));
                }
            }
            DirectorCommand::Heal => self.heal(),
            DirectorCommand::Script(command) => self.step_command(command)?,
            DirectorCommand::Enter(phase) => self.enter_phase(now, phase),
            DirectorCommand::Stop(end) => return Ok(Some(end)),
        }
        Ok(None)
    }

    fn enter_phase(&mut self, now: Nanos, phase: Phase) {
        if phase == Phase::Faults {
            // The faults of the first start end with the warm-up.
            self.cluster.end_first_start();
            for fault in self.plan.first_start_faults() {
                self.undo(fault.id.0);
            }
        }
        if phase > Phase::Faults {
            // Only the moments of the fault phase count, so no thread has to stop at a function any more.
            self.state.entries.end();
        }
        if phase == Phase::Recovery {
            self.timer_delay.reset();
            self.members.note_healing();
        }
        self.audit.enter(phase);
        if let Some(application) = &self.application {
            application.enter(phase, phase == Phase::Settling && self.state.recovered_after.is_some());
        }
        self.state.phases.push(PhaseRecord { phase, at: now, events: self.history.events() });
        output::event(&RunEvent::Phase { at: now, phase });
    }

    pub(super) fn phase(&self) -> Phase {
        self.state.phases.last().map_or(Phase::Starting, |last| last.phase)
    }

    pub(super) fn healed_at(&self) -> Option<Nanos> {
        self.state.phases.iter().find(|record| record.phase == Phase::Recovery).map(|record| record.at)
    }

    /// When a phase began, if the run is in that phase.
    pub(super) fn in_phase(&self, phase: Phase) -> Option<Nanos> {
        self.state.phases.last().filter(|last| last.phase == phase).map(|last| last.at)
    }

    fn call(&mut self, client: usize, process: ProcessId, op: Op) -> Result {
        let (Some(connection), Some(home)) = (self.clients.get(client), self.homes.get(client)) else {
            return Err(failed(format!("the run has no client {client}")));
        };
        let connection = connection.clone();
        let body = EventBody::Invoke(op.clone());
        let event = Event { time: self.clock.now(), process, node: Some(home.to_string()), body };
        self.record(&event)?;
        self.state.open_calls += 1;
        self.state.called.insert(client, event.time);
        self.spawn(async move {
            let completion = connection.call(process, &op).await;
            Incoming::Completed { client, process, op, completion }
        });
        Ok(())
    }

    pub(super) fn record(&mut self, event: &Event) -> Result {
        self.history.event(event).map_err(failed)
    }

    /// Polls the status of every node, and emits the progress of the run, each at its own interval.
    fn poll_nodes(&mut self) -> Result {
        let now = self.clock.now();
        self.memory.sample(now, &self.cluster)?;
        self.traffic.sample(now, &self.cluster)?;
        for node in self.awaited_nodes.due(&self.clock, now, self.director.wants().nodes) {
            self.observe(node);
        }
        if now >= self.next_observation() {
            self.state.last_observation = Some(now);
            self.watch_majority(now);
            for node in self.nodes_and_newcomers() {
                self.observe(node);
            }
        }
        if now >= self.state.next_progress {
            self.state.next_progress = now + self.clock.span(PROGRESS_EVERY);
            if self.cluster.unscaled_time().is_some() || crate::filled_space(&self.cluster).is_some() {
                // The run will have no verdict, so it ends as at Ctrl-C.
                let _ = self.sender.send(Incoming::Interrupted);
            }
            // The reader of this event may judge the history up to now.
            self.history.flush()?;
            output::event(&RunEvent::Progress {
                at: now,
                calls: self.director.calls(),
                leader: self.leader(),
                active: self.faults.active(),
            });
        }
        Ok(())
    }

    fn note_recovery(&mut self, now: Nanos, client: usize, op: &Op, outcome: &Outcome) {
        let Some(last) = self.state.phases.last() else { return };
        let after_healing = if self.plan.permanent.is_some() {
            // Only a write that began and ended under that fault shows that the other nodes suffice.
            last.phase == Phase::Recovery
                && self.state.called.get(&client).is_some_and(|called| *called >= last.at)
        } else {
            matches!(last.phase, Phase::Recovery | Phase::Settling | Phase::FinalReads)
        };
        if after_healing
            && self.state.recovered_after.is_none()
            && workloads::is_write(op)
            && !is_between_final_reads(op)
            && matches!(outcome, Outcome::Ok(_))
        {
            self.state.recovered_after = self.healed_at().map(|healed| now - healed);
        }
    }

    async fn note_last_exits(&mut self) {
        let repair = self.repair_stage();
        let next_report = async || loop {
            if let Incoming::Exited(exited) = self.incoming.recv().await? {
                return Some(exited);
            }
        };
        self.exits.note_outstanding(repair, next_report).await;
    }

    /// Restarts a node that has exited because of a fault that was already over, since a program may take a
    /// while to exit. In a scenario, only the steps start nodes until the healing begins.
    fn bring_back(&self, node: NodeId) {
        let healing = self.state.phases.last().is_some_and(|last| last.phase >= Phase::Healing);
        if (self.scripted.is_none() || healing) && !self.state.is_intervening {
            let faults = self.faults.clone();
            tokio::spawn(async move { faults.bring_back(node).await });
        }
    }
}
