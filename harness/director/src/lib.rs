//! Decides the next action of a run, as a pure state machine in virtual time.
//!
//! The event loop tells [`Director::handle`] what happened and when ([`DirectorEvent`]), and carries out the
//! commands that come back ([`DirectorCommand`]), in order. [`Director::next_due`] says when to call again if
//! nothing happens. The director holds no clock, socket or file, so every phase change and every pacing
//! decision can be tested with plain numbers, without a cluster.
//!
//! A complete run passes through these phases:
//!
//! 1. Warm-up: the clients work without faults, to show that the cluster can be tested at all.
//! 2. Faults: faults begin at their planned times or when their [`Cues`] are due, or the [`player`] takes the
//!    steps of a scenario.
//! 3. Healing: the event loop undoes all faults.
//! 4. Recovery: the clients work until the cluster shows progress or its time is over. Progress requires a
//!    write, because a deposed leader can still answer a read.
//! 5. Settling: the clients pause while the replicas catch up, so that lag is not mistaken for a lost write.
//! 6. Final reads: the clients read the final state, and may repeat the reads at other nodes.
//!
//! A scenario without clients skips the warm-up, and a scenario may also end the run with its faults in
//! place. An interruption heals any active faults, and then stops the run. After each event, the director
//! does whatever is due: phase changes first, then faults, then calls.
//!
//! Invariants:
//!
//! * Each client has at most one call open.
//! * A freeze of the recording process shortens no phase, no fault and no wait of a step.
//! * The director never looks into a planned fault. The event loop and `nemesis` decide whether and where it is
//!   installed. Its duration counts from [`DirectorEvent::Installed`], so a slow installation does not
//!   shorten it.
//! * The director gives no verdict. If progress or a final read is missing, the run still completes, and the
//!   judge finds that in the recorded files.

#![forbid(unsafe_code)]

mod clients;
mod cues;
mod follow_ups;
mod freezes;
mod phases;
pub mod player;
mod replicas;
mod rereads;
mod settings;
pub mod transcript;
mod writes;

use std::ops::Range;

use checker::history::{Op, Outcome, ProcessId};
use clients::Clients;
pub use cues::{Cue, Cues};
use events::moment::Moment;
use follow_ups::FollowUps;
use phases::Phases;
use player::{Player, ScriptCommand, ScriptEvent, ScriptProgress, WatchList};
pub use rereads::Readers;
use rundir::{CallCounts, EndRecord, Nanos, Phase, StepFailure};
use script::model::{Finish, Script};
use stores::system::{NodeId, System};
use suite::WritesStep;
use workloads::Workload;
use writes::WriteControl;

/// The first process of the client that comes after the steps, far from those of the steps.
const LAST_CLIENT_FROM: u64 = 1_000_000;

/// The fixed numbers of a run. All durations in nanoseconds.
#[derive(Clone, Debug)]
pub struct DirectorSettings {
    /// How many clients call at once.
    pub clients: usize,
    /// Calls per second of all clients together; `None` for as many as come back.
    pub rate: Option<f64>,
    /// The shortest warm-up.
    pub warm_up: Nanos,
    /// Acknowledged calls before the warm-up is over; 0 for none, as where a step has to make a leader first.
    pub warm_up_calls: u64,
    /// The longest warm-up; a cluster that has not acknowledged the calls by then cannot be tested.
    pub warm_up_limit: Nanos,
    /// The length of the fault phase.
    pub duration: Nanos,
    /// When each planned fault starts, from the start of the fault phase, and how long it lasts once installed.
    pub faults: Vec<FaultTime>,
    /// The longest that the cluster may take to acknowledge calls again after everything is healed.
    pub quiesce: Nanos,
    /// Acknowledged calls after healing that count as progress.
    pub recovery_calls: u64,
    /// The longest that the nodes may take until all have applied the same. A read of the final state before that would
    /// say more about the lag of the node that it went to than about what became of a write.
    pub settle_limit: Nanos,
    /// The longest that the final reads may take.
    pub final_reads_limit: Nanos,
    pub final_reads: FinalReadMode,
    /// Whether final reads are repeated at other nodes, because the first answer may have come from a node that lags.
    pub rereads: bool,
    /// The clients that work during faults or steps.
    pub background: Background,
}

/// The clients that work during faults or steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Background {
    /// Clients with a workload.
    Clients,
    /// Nobody: the operations of the steps are all. A client comes at the end, to see whether writes are acknowledged, and
    /// for the final reads.
    Nobody,
}

/// How the final state is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FinalReadMode {
    /// Each read is repeated until some node answers it.
    Plain,
    /// As `Plain`, but a read without an answer is followed by a write to a register.
    WithWrites,
    /// For an eventually consistent store with this many nodes: it gets all of `settle_limit`, and then every node must answer.
    /// Keys in which the nodes differ are read again after another `settle_limit`.
    AtEachNode(usize),
}

/// When one planned fault is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultTime {
    /// The number of the fault in the plan.
    pub id: u64,
    /// From the start of the fault phase.
    pub at: Nanos,
    /// From its installation to its end.
    pub lasts: Nanos,
}

/// An input of the director.
#[derive(Clone, Debug)]
pub enum DirectorEvent {
    /// All nodes answer.
    Ready,
    /// Something that the first fault waits for is done, such as the first writes of the audit.
    Prepared,
    /// The open call of a client ended.
    Completed {
        /// The client, from 0.
        client: usize,
        /// Under which process it called.
        process: ProcessId,
        op: Op,
        outcome: Outcome,
    },
    /// The answer to [`DirectorCommand::FollowUp`].
    FollowedUp { op: Op, outcome: Outcome },
    /// A fault that was asked for is in force, in full or in part.
    Installed { id: u64 },
    /// A fault that was asked for was skipped.
    Skipped { id: u64 },
    /// A moment has happened at a node, at this time.
    Moment { moment: Moment, actor: NodeId, at: Nanos },
    /// The answer to [`DirectorCommand::Write`].
    Written,
    /// Every fault has been undone.
    Healed,
    /// The answer to [`DirectorCommand::Intervene`]. A cluster that has got help gets its time for recovery once more.
    Intervened { has_acted: bool },
    /// The answer to [`DirectorCommand::ChooseReaders`].
    Readers(Readers),
    /// No call is open, and all nodes have applied the same, as far as they report it.
    Converged,
    /// An event that a scenario waits for, or may wait for.
    Script(ScriptEvent),
    /// The command that the final reads wait for has ended.
    Released,
    /// A time that was asked for has come.
    Due,
    /// The user has interrupted the run.
    Interrupted,
    /// The faults are to end now, as if their duration were over. The rest of the run goes on as usual.
    TimeIsUp,
}

/// A command for the event loop.
#[derive(Clone, Debug, PartialEq)]
pub enum DirectorCommand {
    /// Record the invocation and send the call.
    Call {
        /// The client, from 0.
        client: usize,
        /// Under which process to record it.
        process: ProcessId,
        op: Op,
    },
    /// Record the invocation, and send the call through a further client that is at home at this node.
    FollowUp {
        node: NodeId,
        process: ProcessId,
        op: Op,
    },
    /// The cluster has acknowledged no write in its time for recovery. Restart the nodes that had disk errors
    /// or run the store's repair, if either applies, and then report [`DirectorEvent::Intervened`].
    Intervene,
    /// Connect the clients that repeat the final reads to one node each, and then say [`DirectorEvent::Readers`].
    ChooseReaders,
    /// Choose, record and install a planned fault. The actor of a moment may aim it.
    Inject {
        id: u64,
        actor: Option<NodeId>,
    },
    Undo {
        id: u64,
    },
    /// Carry out a step that adds writes or pauses them, and say [`DirectorEvent::Written`] when the next step may follow.
    Write {
        step: WritesStep,
        actor: Option<NodeId>,
    },
    /// Undo everything that is in force, newest first, then say [`DirectorEvent::Healed`].
    Heal,
    /// A command from a step of a scenario.
    Script(ScriptCommand),
    /// A phase begins; the next invocation belongs to it.
    Enter(Phase),
    Stop(RunEnd),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunEnd {
    /// Every phase was carried out. Where progress or a final read is missing, the history shows it.
    Complete,
    /// The user cut it short.
    Interrupted,
    /// The cluster never acknowledged enough calls before any fault.
    NeverWarm,
    /// The scenario could not be played to its end.
    Missed,
}

impl From<RunEnd> for EndRecord {
    fn from(end: RunEnd) -> Self {
        match end {
            RunEnd::Complete => EndRecord::Complete,
            RunEnd::Interrupted => EndRecord::Interrupted,
            RunEnd::NeverWarm => EndRecord::Failed,
            RunEnd::Missed => EndRecord::Missed,
        }
    }
}

pub struct Director {
    settings: DirectorSettings,
    phases: Phases,
    clients: Clients,
    follow_ups: FollowUps,
    calls: CallCounts,
    cues: Cues,
    writes: WriteControl,
    player: Option<(Player, Finish)>,
    /// How many times the final reads still wait for [`DirectorEvent::Released`].
    holds: u32,
    /// How many times the first fault still waits for [`DirectorEvent::Prepared`].
    preparations: u32,
    /// Whether the phase cannot end before the event loop has answered a command.
    awaits_event_loop: bool,
}

impl Director {
    /// A run of this workload that has not begun.
    pub fn new(settings: DirectorSettings, workload: Box<dyn Workload>) -> Self {
        let first = match settings.background {
            Background::Clients => 0,
            Background::Nobody => LAST_CLIENT_FROM,
        };
        let clients = Clients::new(settings.clients, settings.rate, workload, first);
        Self {
            phases: Phases::new(&settings),
            settings,
            clients,
            follow_ups: FollowUps::default(),
            calls: CallCounts::default(),
            player: None,
            holds: 0,
            preparations: 0,
            awaits_event_loop: false,
            cues: Cues::default(),
            writes: WriteControl::default(),
        }
    }

    /// Takes the steps of a scenario instead of planned faults.
    #[must_use]
    pub fn playing(mut self, script: &Script, store: &dyn System, nodes: u16, spares: u16) -> Self {
        let first = match self.settings.background {
            Background::Clients => rundir::STEP_PROCESSES_FROM,
            Background::Nobody => 1,
        };
        let mut player = Player::new(script, nodes, spares, first);
        player.set_store(store);
        self.player = Some((player, script.finish));
        self
    }

    /// Takes more steps after those of the scenario, until [`ScriptEvent::Closed`].
    pub fn stay_open(&mut self) {
        self.player.iter_mut().for_each(|(player, _)| player.stay_open());
    }

    /// Lets the calls follow the hold of a node's file operation, which ends with `rush`. In that time, each client makes an update.
    pub fn follow_hold(&mut self, node: NodeId, rush: Range<Nanos>) {
        self.clients.rush(rush.clone());
        self.follow_ups.hold(node, rush);
    }

    /// Lets the final reads wait for [`DirectorEvent::Released`].
    pub fn hold(&mut self) {
        self.holds += 1;
    }

    /// Whether the run is only waiting for [`DirectorEvent::Released`].
    pub fn is_holding(&self) -> bool {
        self.holds > 0 && self.phases.phase() == Phase::Settling
    }

    /// Lets the first fault wait for one more [`DirectorEvent::Prepared`].
    pub fn await_preparation(&mut self) {
        self.preparations += 1;
    }

    /// Whether the warm-up is only waiting for [`DirectorEvent::Prepared`].
    fn is_preparing(&self, now: Nanos) -> bool {
        self.preparations > 0 && self.phases.phase() == Phase::WarmUp && self.phases.warm(now, &self.settings)
    }

    pub fn is_interrupted(&self) -> bool {
        self.phases.interrupted()
    }

    /// Adds the faults that wait for moments.
    #[must_use]
    pub fn with_cues(self, cues: Cues) -> Self {
        Self { cues, ..self }
    }

    /// The moments that steps have waited for in vain, and how often.
    pub fn missed_moments(&self) -> impl Iterator<Item = (Moment, u64)> {
        self.cues.missed.iter().map(|(moment, count)| (*moment, *count))
    }

    /// The moments that a fault or a step waits for now.
    pub fn awaited(&self) -> impl Iterator<Item = Moment> {
        let of_steps = self.player.iter().flat_map(|(player, _)| player.awaited());
        let has_faults = self.phases.phase() == Phase::Faults;
        has_faults.then(|| self.cues.awaited().chain(of_steps)).into_iter().flatten()
    }

    /// The things that the event loop should poll as often as it can.
    pub fn wants(&self) -> WatchList {
        match (&self.player, self.phases.phase()) {
            (Some((player, _)), Phase::Faults) => player.wants(),
            // Whether the nodes agree.
            (Some((player, _)), Phase::Settling) if self.holds == 0 => player.everybody(),
            _ => WatchList::default(),
        }
    }

    /// When a decision may next depend on the views of the nodes. `None` if that may be at any time.
    pub fn next_use_of_views(&self) -> Option<Nanos> {
        let is_planned = self.player.is_none() && !self.cues.is_pending();
        (is_planned && self.phases.phase() == Phase::Faults)
            .then(|| self.phases.next_fault_or_end(&self.settings))
    }

    /// Why the scenario could not be played to its end, if so.
    pub fn missed(&self) -> Option<&StepFailure> {
        self.player.as_ref()?.0.missed()
    }

    /// Takes note of a time in which the recording process did not run. Call it before the first event after that time.
    pub fn note_freeze(&mut self, freeze: std::ops::Range<Nanos>) {
        if self.phases.phase() == Phase::FinalReads {
            self.clients.postpone_calls(&freeze);
        }
        self.player.iter_mut().for_each(|(player, _)| player.freezes.add(freeze.clone()));
        self.phases.note_freeze(freeze);
    }

    /// Takes note of an event and says what to do, in order.
    pub fn handle(&mut self, now: Nanos, event: DirectorEvent, actions: &mut Vec<DirectorCommand>) {
        if let DirectorEvent::Installed { id } | DirectorEvent::Skipped { id } = event {
            self.writes.fault_was_answered(id);
        }
        match event {
            // Without clients nobody warms anything up.
            DirectorEvent::Ready if self.settings.background == Background::Nobody => {
                self.begin_faults(now, actions)
            }
            DirectorEvent::Ready => self.enter(now, Phase::WarmUp, actions),
            DirectorEvent::Prepared => self.preparations = self.preparations.saturating_sub(1),
            DirectorEvent::Script(event) => self.hear(now, event, actions),
            DirectorEvent::Completed { client, process, op, outcome } => {
                self.completed(now, client, process, &op, &outcome);
                actions.extend(self.follow_up(now, &op, &outcome));
            }
            DirectorEvent::FollowedUp { op, outcome } => {
                self.count(&outcome);
                self.follow_ups.completed(&op);
            }
            DirectorEvent::Written => {
                self.writes.step_has_ended(self.phases.lasted(now));
                self.cues.writes_have_ended(self.phases.lasted(now));
            }
            DirectorEvent::Moment { moment, actor, at } => {
                if self.phases.phase() == Phase::Faults && at >= self.phases.since() {
                    if self.cues.ends_early {
                        self.phases.reacted(moment, at);
                    }
                    self.cues.happened(moment, actor, self.phases.lasted(at.min(now)));
                    self.hear(now, ScriptEvent::Moment { moment, actor, at }, actions);
                }
            }
            DirectorEvent::Installed { id } | DirectorEvent::Skipped { id }
                if self.cues.permanent == Some(id) =>
            {
                self.after_healing(now, actions)
            }
            DirectorEvent::Installed { id } => self.phases.installed(now, id),
            DirectorEvent::Skipped { id } => self.phases.forget(id),
            DirectorEvent::Healed => match self.cues.permanent {
                Some(id) if !self.phases.interrupted() => {
                    actions.push(DirectorCommand::Inject { id, actor: None })
                }
                _ => self.after_healing(now, actions),
            },
            DirectorEvent::Intervened { has_acted } => self.intervened(now, has_acted, actions),
            DirectorEvent::Readers(readers) => {
                self.awaits_event_loop = false;
                self.clients.set_readers(readers);
                if self.clients.reread(now) {
                    self.phases.restart(now);
                }
            }
            DirectorEvent::Converged if matches!(self.settings.final_reads, FinalReadMode::AtEachNode(_)) => {
            }
            DirectorEvent::Released => {
                self.holds = self.holds.saturating_sub(1);
                self.restart_convergence(now);
            }
            DirectorEvent::Converged if self.phases.phase() == Phase::Settling && self.holds == 0 => {
                self.enter(now, Phase::FinalReads, actions);
            }
            DirectorEvent::Due if self.steps_began() => self.play(now, actions, Player::tick),
            DirectorEvent::Due => {}
            DirectorEvent::TimeIsUp if self.phases.phase() == Phase::Faults => self.heal(now, actions),
            DirectorEvent::Converged | DirectorEvent::TimeIsUp => {}
            DirectorEvent::Interrupted => self.interrupt(now, actions),
        }
        self.advance(now, actions);
    }

    fn completed(&mut self, now: Nanos, client: usize, process: ProcessId, op: &Op, outcome: &Outcome) {
        self.count(outcome);
        self.clients.completed(now, client, process, op, outcome);
        // A write from before a permanent fault says nothing about the cluster under that fault.
        let is_old = self.cues.permanent.is_some()
            && self.phases.phase() == Phase::Recovery
            && self.clients.called_at(client) < self.phases.since();
        if matches!(outcome, Outcome::Ok(_)) && !is_old {
            self.phases.acknowledged(!workloads::is_write(op));
            self.restart_convergence(now);
        }
    }

    fn follow_up(&mut self, now: Nanos, op: &Op, outcome: &Outcome) -> Option<DirectorCommand> {
        let Outcome::Ok(reply) = outcome else { return None };
        let is_due = self.phases.phase() == Phase::Faults;
        self.follow_ups.call(now, || is_due.then(|| self.clients.follow_up(op, reply))?)
    }

    /// When to come back with [`DirectorEvent::Due`] if nothing else happens.
    pub fn next_due(&self, now: Nanos) -> Option<Nanos> {
        let is_waiting = self.is_holding() || self.is_preparing(now) || self.awaits_event_loop;
        let phase = if is_waiting { None } else { self.phases.next_due(&self.settings) };
        let call = match self.pause_end(now) {
            Some(end) => Some(self.phases.time_after(end)),
            None if self.clients_work() => self.clients.next_due(),
            None => None,
        };
        let has_faults = self.phases.phase() == Phase::Faults;
        let playing = if has_faults { self.player.as_ref() } else { None };
        let step = playing.and_then(|(player, _)| player.next_due(now));
        let cue = if has_faults { self.cues.next_due() } else { None };
        phase.into_iter().chain(call).chain(step).chain(cue.map(|at| self.phases.time_after(at))).min()
    }

    /// Replicas get their full time to agree after the last answer to a client.
    fn restart_convergence(&mut self, now: Nanos) {
        if self.phases.phase() == Phase::Settling
            && matches!(self.settings.final_reads, FinalReadMode::AtEachNode(_))
        {
            self.phases.restart(now);
        }
    }

    /// Ends the run, unless the replicas differ and get more time, or reads are repeated at other nodes.
    fn after_final_reads(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        let again_at = now.saturating_add(self.settings.settle_limit);
        if self.clients.final_reads_done() && self.clients.read_differences_again(again_at) {
            self.phases.restart(again_at);
        } else if self.settings.rereads && self.clients.begin_rereads() {
            self.awaits_event_loop = true;
            actions.push(DirectorCommand::ChooseReaders);
        } else if self.clients.final_reads_done() && self.clients.reread(now) {
            self.phases.restart(now);
        } else {
            self.enter(now, Phase::Stopping, actions);
            actions.push(DirectorCommand::Stop(RunEnd::Complete));
        }
    }

    fn intervened(&mut self, now: Nanos, has_acted: bool, actions: &mut Vec<DirectorCommand>) {
        self.awaits_event_loop = false;
        if has_acted {
            self.phases.restart(now);
        } else if self.phases.phase() == Phase::Recovery {
            self.settle(now, actions);
        }
    }

    fn settle(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        self.enter(now, Phase::Settling, actions);
        // The final reads should see every node.
        actions.extend(self.cues.permanent.map(|id| DirectorCommand::Undo { id }));
    }

    fn after_healing(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        if self.phases.interrupted() {
            self.enter(now, Phase::Stopping, actions);
            actions.push(DirectorCommand::Stop(RunEnd::Interrupted));
        } else {
            self.enter(now, Phase::Recovery, actions);
        }
    }

    /// Asks for the cued faults that are due. The fault phase ends with the last fault of its steps.
    fn follow_cues(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        let due = self.cues.due(self.phases.lasted(now));
        for (fault, actor) in due.faults {
            if fault.lasts < self.settings.duration {
                self.phases.ask(fault);
            }
            self.writes.fault_was_asked_for(fault.id);
            actions.push(DirectorCommand::Inject { id: fault.id, actor });
        }
        // One partition can then replace another without an instant in which all links work.
        for id in due.healed {
            self.phases.forget(id);
            actions.push(DirectorCommand::Undo { id });
        }
        if let Some((step, actor)) = self.cues.writes()
            && self.writes.begins(step, self.clients.has_open_writes())
        {
            actions.push(DirectorCommand::Write { step, actor });
        }
        if self.cues.steps_are_done() && !self.phases.has_timed_faults() && self.pause_end(now).is_none() {
            self.heal(now, actions)
        }
    }

    /// When the clients go on, in the time of the fault phase. `None` unless a step pauses them.
    fn pause_end(&self, now: Nanos) -> Option<Nanos> {
        self.writes.pause_end(self.phases.lasted(now)).filter(|_| self.phases.phase() == Phase::Faults)
    }

    fn clients_work(&self) -> bool {
        let alone = matches!(self.phases.phase(), Phase::Recovery | Phase::FinalReads);
        self.phases.clients_work() && (self.settings.background == Background::Clients || alone)
    }

    /// The faults begin, or the steps.
    fn begin_faults(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        self.enter(now, Phase::Faults, actions);
        self.play(now, actions, Player::tick);
    }

    fn hear(&mut self, now: Nanos, event: ScriptEvent, actions: &mut Vec<DirectorCommand>) {
        if let ScriptEvent::Ended { outcome, .. } = &event {
            self.count(outcome);
        }
        if self.steps_began() {
            self.play(now, actions, |player, now, commands| player.hear(now, event, commands));
        } else if let Some((player, _)) = &mut self.player {
            // A step that was taken while clients warm the cluster up would be lost.
            player.note(now, event, &mut Vec::new());
        }
    }

    fn steps_began(&self) -> bool {
        !matches!(self.phases.phase(), Phase::Starting | Phase::WarmUp)
    }

    /// Advances the scenario, and ends its phase when it is over. What it hears later changes nothing any more.
    fn play(
        &mut self,
        now: Nanos,
        actions: &mut Vec<DirectorCommand>,
        go_on: impl FnOnce(&mut Player, Nanos, &mut Vec<ScriptCommand>),
    ) {
        let Some((player, finish)) = &mut self.player else { return };
        let mut commands = Vec::new();
        let playing = self.phases.phase() == Phase::Faults && player.progress() == ScriptProgress::Going;
        go_on(player, now, &mut commands);
        if !playing {
            return;
        }
        let progress = player.progress();
        let finish = *finish;
        actions.extend(commands.into_iter().map(DirectorCommand::Script));
        match (progress, finish) {
            (ScriptProgress::Going, _) => {}
            (ScriptProgress::Done, Finish::Heal) => self.heal(now, actions),
            (ScriptProgress::Done, Finish::AsIs) => {
                self.enter(now, Phase::Stopping, actions);
                actions.push(DirectorCommand::Stop(RunEnd::Complete));
            }
            (ScriptProgress::Missed, _) => {
                self.enter(now, Phase::Stopping, actions);
                actions.push(DirectorCommand::Stop(RunEnd::Missed));
            }
        }
    }

    pub fn calls(&self) -> CallCounts {
        self.calls
    }

    fn count(&mut self, outcome: &Outcome) {
        match outcome {
            Outcome::Ok(_) => self.calls.ok += 1,
            Outcome::Failed(_) => self.calls.failed += 1,
            Outcome::Unknown(_) => self.calls.unknown += 1,
        }
    }

    fn heal(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        self.enter(now, Phase::Healing, actions);
        actions.push(DirectorCommand::Heal);
    }

    fn interrupt(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        match self.phases.interrupt() {
            phases::Interruption::Heal => self.heal(now, actions),
            phases::Interruption::Stop => {
                self.enter(now, Phase::Stopping, actions);
                actions.push(DirectorCommand::Stop(RunEnd::Interrupted));
            }
            phases::Interruption::AlreadyEnding => {}
        }
    }

    fn enter(&mut self, now: Nanos, phase: Phase, actions: &mut Vec<DirectorCommand>) {
        self.phases.enter(now, phase);
        actions.push(DirectorCommand::Enter(phase));
        if phase == Phase::FinalReads {
            let touched = self.player.as_ref().map(|(player, _)| player.final_reads()).unwrap_or_default();
            self.clients.begin_final_reads(now, touched, self.settings.final_reads);
        }
    }

    /// Does what is due at `now`: phase changes first, then faults, then calls.
    fn advance(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        match self.phases.phase() {
            _ if self.awaits_event_loop => {}
            Phase::WarmUp if self.is_preparing(now) => {}
            Phase::WarmUp if self.phases.warm(now, &self.settings) => self.begin_faults(now, actions),
            Phase::WarmUp if self.phases.lasted(now) >= self.settings.warm_up_limit => {
                self.enter(now, Phase::Stopping, actions);
                actions.push(DirectorCommand::Stop(RunEnd::NeverWarm));
            }
            Phase::Faults if self.phases.lasted(now) >= self.settings.duration => self.heal(now, actions),
            Phase::Recovery
                if self.phases.recovered(&self.settings)
                    || self.phases.lasted(now) >= self.settings.quiesce =>
            {
                if self.phases.has_written() {
                    self.settle(now, actions);
                } else {
                    self.awaits_event_loop = true;
                    actions.push(DirectorCommand::Intervene);
                }
            }
            Phase::Settling if self.holds == 0 && self.phases.lasted(now) >= self.settings.settle_limit => {
                self.enter(now, Phase::FinalReads, actions);
            }
            Phase::FinalReads
                if self.clients.final_reads_done()
                    || self.phases.lasted(now) >= self.settings.final_reads_limit =>
            {
                self.after_final_reads(now, actions);
            }
            _ => {}
        }
        self.phases.due_faults(now, actions);
        if self.phases.phase() == Phase::Faults {
            self.follow_cues(now, actions);
        }
        if self.clients_work() && self.pause_end(now).is_none() {
            self.clients.due_calls(now, actions);
        }
    }
}

#[cfg(test)]
mod tests;
