//! The processes of a node: started on its host, signalled together, reaped.
//!
//! Invariant: a node is its first process, the leader, and all that descend from it ([`members`]). When the leader exits, the rest is
//! killed; after SIGTERM it first gets time to exit. When [`NodeProcess::exited`] resolves, all of it is gone and reaped. The leader
//! is reaped last, and its process id is freed and used under one lock, so no signal ever reaches a stranger.

pub(crate) mod children;
mod launch;
mod members;
mod victims;

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use tokio::io::unix::AsyncFd;
use tokio::sync::{mpsc, watch};

use crate::calls::{self, CallHandler, CallListening};
use crate::clock::NodeClock;
use crate::disk::CacheCalls;
use crate::disk::watched::WatchedDirectory;
use crate::hosts::Netns;
use crate::limits::values::Limits;
use crate::machine::Machine;
use crate::output::NodeOutput;
use crate::points::LifeWatch;
use crate::process_state::{Answered, NodeSignal, ProcessState};
use crate::procfs::{self, Stat};
use crate::quota::Quotas;
use crate::running_clock::{self, RunningInstant};
use crate::spawn;
use crate::stalls::{NodeStalls, StallMeans};
pub use crate::tracer::ProcessExit;
use crate::tracer::{Stopping, Tracer, TracerState};
use crate::written::WriteWatch;
use children::{has_ended, open_pidfd, reap};
pub use launch::ProcessHome;
use launch::{PreExecHooks, prepare};
use members::{Mark, Members};
use stores::stop::{Recipients, StopSignal};
use stores::system::NodeCommand;
use victims::Victims;

/// The interval for polling `/proc` while the kernel changes the state of a process.
const POLL_INTERVAL: Duration = Duration::from_micros(200);
/// The interval for polling processes that take their time to exit.
const SLOW_POLL_INTERVAL: Duration = Duration::from_millis(5);
/// How long the other processes may outlive the leader after SIGTERM, unless the caller says otherwise.
const GRACE: Duration = Duration::from_secs(5);
/// How long after a limit was lifted it still excuses an exit.
pub(crate) const LATE_EXIT: Duration = Duration::from_secs(5);

/// The layers between a node and the kernel.
#[derive(Clone, Copy, Debug, Default)]
pub struct Interposers<'a> {
    /// The machine whose host name, `/dev/shm` and IPC objects the node uses instead of the sandbox's.
    pub machine: Option<&'a Machine>,
    /// The receiver of its standard output and error, if that outlives this start.
    pub output: Option<&'a NodeOutput>,
    /// The clocks that it and whatever it starts use, instead of the host's.
    pub clock: Option<&'a NodeClock>,
    /// The node's data directory, if what it does there is watched.
    pub watched: Option<&'a Arc<WatchedDirectory>>,
    /// The watcher of the node's crash points, if they are watched.
    pub points: Option<&'a LifeWatch>,
    /// The follower of the files that it opens, if there is one.
    pub writes: Option<&'a WriteWatch>,
    /// The receiver of the calls that FUSE does not pass on to its disk.
    pub cache_calls: Option<&'a CacheCalls>,
    /// The receiver of its large reservations of space.
    pub quotas: Option<&'a Quotas>,
    /// Where the processes that fail are reported, but for the first. For this the node runs under a tracer, if the host allows it.
    pub exits: Option<&'a mpsc::UnboundedSender<ProcessExit>>,
    /// The stalls of its threads.
    pub stalls: Option<&'a Arc<NodeStalls>>,
}

impl Interposers<'_> {
    /// `None` if nothing needs one.
    fn start_tracer(&self) -> io::Result<Option<Tracer>> {
        let stopping = match self.stalls.map(|stalls| stalls.means()).unwrap_or_default() {
            StallMeans { system_calls: true, .. } => Stopping::AtCalls(crate::stalls::call_filter()),
            StallMeans { breakpoints: true, .. } => Stopping::AtBreakpoints,
            StallMeans { .. } => Stopping::Nothing,
        };
        let mut tracer = match (self.clock, self.exits, stopping) {
            (Some(clock), ..) => Some(clock.tracer(stopping)?),
            (None, None, Stopping::Nothing) => None,
            (None, ..) => Tracer::exits_only(stopping)?,
        };
        if let Some((stalls, (id, stops))) = self.stalls.zip(tracer.as_mut().and_then(Tracer::take_stops)) {
            stalls.serve(id, stops)?;
        }
        Ok(tracer)
    }
}

/// A started node.
#[derive(Debug)]
pub struct NodeProcess {
    /// The leader; its session and its process group have the same number.
    leader: i32,
    members: Members,
    inner: Mutex<Inner>,
    traced: Option<Arc<TracerState>>,
    /// Whether some of its system calls wait for the harness.
    is_intercepted: bool,
    /// Whether it never starts another process.
    is_alone: bool,
    exit: watch::Sender<Option<ExitStatus>>,
}

#[derive(Debug, Default)]
struct Inner {
    /// How the leader exited; its process id is free from then on.
    reaped: Option<ExitStatus>,
    /// The last terminating signal that was requested.
    asked: Option<NodeSignal>,
    was_killed_after_sigterm: bool,
    /// Since when it is stopped with SIGTERM, or is being swept.
    ending_since: Option<Instant>,
    /// Where failed processes are reported, until all are gone.
    exits: Option<mpsc::UnboundedSender<ProcessExit>>,
    victims: Victims,
    /// Until when the other processes may outlive the leader.
    grace_until: Option<RunningInstant>,
    /// Whether the leader has exited, and the rest is being killed.
    swept: bool,
    /// Whether the last of `Pause` and `Resume` was a `Pause`.
    paused: bool,
    /// The state that a throttle requested last.
    held: ThrottleState,
    /// The limits that it is under. After its exit, those that may have caused it.
    limits: Limits,
    /// The limits that were lifted last, and when.
    lifted: Option<(Limits, RunningInstant)>,
    /// How many failpoints it was told to crash at.
    crashes: u32,
    /// Whether it is being removed from its cluster or added to it, and may exit for that reason.
    may_exit: bool,
    /// How many of its calls failed at crash points, and since when no more will.
    errors: (u64, Option<RunningInstant>),
    /// Whether it ever answered.
    answered: bool,
    /// When it was last asked in vain, before its first answer.
    silent_until: Option<Instant>,
}

/// The state that a throttle requests for a process. A pause overrides it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ThrottleState {
    /// The process runs, unless it is paused.
    #[default]
    Going,
    /// The process is stopped for a moment, but still counts as running.
    Stopped,
}

impl NodeProcess {
    /// Starts `command` on the host `netns` and watches it. Called within a tokio runtime; blocks until the program is
    /// loaded.
    pub fn spawn(
        command: &NodeCommand,
        netns: &Netns,
        home: &ProcessHome,
        interposers: Interposers<'_>,
    ) -> io::Result<Arc<Self>> {
        let mark = Mark::new()?;
        let mut tracer = interposers.start_tracer()?;
        let points = interposers.points.map(|points| Box::new(points.clone()) as Box<dyn CallHandler>);
        let watched =
            interposers.watched.map(|watched| Box::new(Arc::clone(watched)) as Box<dyn CallHandler>);
        let writes = interposers.writes.map(|writes| Box::new(writes.clone()) as Box<dyn CallHandler>);
        let cache = interposers.cache_calls.map(|calls| Box::new(calls.clone()) as Box<dyn CallHandler>);
        let mut handlers =
            Vec::from_iter([points, watched, writes, cache, crate::loads::handler()].into_iter().flatten());
        // Reservations do not count, because `fallocate` can fail with EINTR on any host.
        let is_intercepted = !handlers.is_empty();
        handlers.extend(interposers.quotas.map(|quotas| Box::new(quotas.clone()) as Box<dyn CallHandler>));
        let listening = calls::listen(handlers)?;
        let hooks = PreExecHooks {
            mark,
            filter: listening.as_ref().map(CallListening::fd),
            tracer: tracer.as_ref().and_then(Tracer::socket),
        };
        let output =
            interposers.output.cloned().unwrap_or_else(|| NodeOutput::new(&home.stdout, &home.stderr));
        let mut child = prepare(command, netns, home, interposers.machine, &output, hooks)?.spawn()?;
        tracer.iter_mut().for_each(Tracer::close_socket);
        let leader = child.id() as i32;
        let heard = listening.map_or(Ok(()), CallListening::confirm);
        let found = heard.and_then(|()| Ok((open_pidfd(leader)?, Members::new(leader, mark, netns)?)));
        let (pidfd, members) = match found {
            Ok(found) => found,
            Err(error) => {
                child.kill()?;
                child.wait()?;
                return Err(error);
            }
        };
        let (exit, _) = watch::channel(None);
        let traced = tracer.as_ref().map(Tracer::state).filter(|state| state.has_seized());
        let inner = Mutex::new(Inner { exits: interposers.exits.cloned(), ..Inner::default() });
        let is_alone = interposers.exits.is_none();
        let process = Arc::new(Self { leader, members, inner, traced, is_intercepted, is_alone, exit });
        if let Some((exits, to)) =
            tracer.as_mut().and_then(Tracer::take_exits).zip(interposers.exits.cloned())
        {
            spawn::task(exits.for_each(move |end| {
                if end.stat.id != leader {
                    // Nobody listens any more at the end of a run.
                    let _ = to.send(end);
                }
            }));
        }
        spawn::task(Arc::clone(&process).watch(pidfd, tracer));
        Ok(process)
    }

    /// The process id of the leader.
    pub fn id(&self) -> i32 {
        self.leader
    }

    /// Waits until all of the node is gone.
    pub async fn exited(&self) -> ExitStatus {
        let mut exit = self.exit.subscribe();
        loop {
            if let Some(status) = *exit.borrow_and_update() {
                return status;
            }
            // The sender lives in `self`, so this cannot fail while somebody waits.
            let _ = exit.changed().await;
        }
    }

    /// How it exited, if all of it is gone.
    pub fn exit_status(&self) -> Option<ExitStatus> {
        *self.exit.borrow()
    }

    /// The signal that was sent to stop it, if any. A SIGKILL that it may have sent itself, because it was told to, counts as
    /// asked for.
    pub fn asked(&self) -> Option<NodeSignal> {
        let inner = self.lock();
        let killed = inner.reaped.is_some_and(|status| status.signal() == Some(libc::SIGKILL));
        inner
            .asked
            .or((killed && inner.crashes > 0).then_some(NodeSignal::Kill))
            .or(inner.may_exit.then_some(NodeSignal::Terminate))
    }

    pub(crate) fn was_killed_after_sigterm(&self) -> bool {
        self.lock().was_killed_after_sigterm
    }

    /// While this is set, its end counts as asked for. That is not taken back after the end.
    pub(crate) fn set_may_exit(&self, may_exit: bool) {
        let mut inner = self.lock();
        inner.may_exit = may_exit || (inner.may_exit && inner.reaped.is_some());
    }

    /// How many of its processes have exited. `None` if that cannot be seen.
    pub(crate) fn exited_processes(&self) -> Option<u64> {
        if self.is_alone {
            Some(0)
        } else {
            self.traced.as_ref().filter(|tracer| tracer.sees_all()).map(|tracer| tracer.ended() as u64)
        }
    }

    /// Notes that the node is about to be told to kill itself at a failpoint.
    pub(crate) fn may_crash(&self) {
        self.lock().crashes += 1;
    }

    /// Takes one [`Self::may_crash`] back.
    pub(crate) fn may_not_crash(&self) {
        let mut inner = self.lock();
        inner.crashes = inner.crashes.saturating_sub(1);
    }

    /// Notes that one of its calls is about to fail at a crash point.
    pub(crate) fn note_error(&self) {
        let mut inner = self.lock();
        inner.errors = (inner.errors.0 + 1, None);
    }

    /// Whether a call of the process has ever failed at a crash point.
    pub(crate) fn has_met_error(&self) -> bool {
        self.lock().errors.0 > 0
    }

    /// Whether the limits that were lifted last had restricted its descriptors or its memory.
    pub(crate) fn was_limited(&self) -> bool {
        self.lock().lifted.is_some_and(|(limits, _)| limits.may_crash_node())
    }

    pub(crate) fn note_errors_over(&self) {
        self.lock().errors.1 = Some(RunningInstant::now());
    }

    /// How many errors at crash points may explain an exit at this moment.
    pub(crate) fn errors_to_blame(&self) -> u64 {
        let (count, over) = self.lock().errors;
        if over.is_some_and(|since| since.elapsed() > LATE_EXIT) { 0 } else { count }
    }

    pub(crate) fn has_answered(&self) {
        self.lock().answered = true;
    }

    pub(crate) fn has_not_answered(&self, asked: Instant) {
        let mut inner = self.lock();
        if !inner.answered {
            inner.silent_until = inner.silent_until.max(Some(asked));
        }
    }

    pub(crate) fn silent_until(&self) -> Option<Instant> {
        self.lock().silent_until
    }

    /// Notes that the node is under these limits from now on, unless it has exited.
    pub(crate) fn note_limits(&self, limits: Limits) {
        let mut inner = self.lock();
        if !self.is_over(&inner) {
            inner.limits = limits;
        }
    }

    /// Notes that the limits are lifted, unless the node has exited.
    pub(crate) fn note_lifted(&self) {
        let mut inner = self.lock();
        if !self.is_over(&inner) {
            inner.lifted = Some((std::mem::take(&mut inner.limits), RunningInstant::now()));
        }
    }

    /// The limits that it is under, or was under when it exited or a moment before.
    pub fn limits(&self) -> Limits {
        self.lock().limits
    }

    /// Whether it ever answered.
    pub fn answered(&self) -> Answered {
        if self.lock().answered { Answered::Once } else { Answered::Never }
    }

    /// The node's state, according to the kernel. The leader stands for all; [`Self::awake`] looks at each.
    pub fn state(&self) -> ProcessState {
        let inner = self.lock();
        if inner.reaped.is_some() || inner.swept {
            return ProcessState::Down;
        }
        let leader = procfs::process(self.leader).filter(|stat| !is_dead(stat.state));
        let heir = || self.members.living().into_iter().find(|stat| !is_dead(stat.state));
        let Some(stat) = leader.or_else(|| inner.is_in_grace().then(heir).flatten()) else {
            return ProcessState::Down;
        };
        match stat.state {
            state if inner.paused && stands_still(state) => ProcessState::Paused,
            _ if inner.held == ThrottleState::Stopped => ProcessState::Running,
            // A tracer stops a thread for moments, and that is `t`.
            'T' => ProcessState::Paused,
            _ => ProcessState::Running,
        }
    }

    /// Sends a signal to all its processes. False if the node has exited.
    pub fn signal(&self, signal: NodeSignal) -> io::Result<bool> {
        let mut inner = self.lock();
        // One that has crashed a moment ago and is not reaped yet must not look as if this signal had killed it.
        if self.is_over(&inner) {
            return Ok(false);
        }
        match signal {
            NodeSignal::Kill => {
                inner.ending_since.get_or_insert_with(Instant::now);
                inner.was_killed_after_sigterm |= inner.asked == Some(NodeSignal::Terminate);
                (inner.asked, inner.grace_until) = (Some(signal), None);
                self.members.kill()?;
            }
            NodeSignal::Terminate => self.begin_stop(&mut inner, Some(StopSignal::default()))?,
            NodeSignal::Pause => {
                inner.paused = true;
                self.members.stop()?;
            }
            NodeSignal::Resume => {
                inner.paused = false;
                self.members.resume()?;
            }
        }
        Ok(true)
    }

    /// Notes that the node is to exit, and sends it this signal, if any. False if the node has exited.
    pub(crate) fn stop(&self, signal: Option<StopSignal>) -> io::Result<bool> {
        let mut inner = self.lock();
        if self.is_over(&inner) { Ok(false) } else { self.begin_stop(&mut inner, signal).map(|()| true) }
    }

    /// Only processes that have got the signal themselves may outlive the leader.
    fn begin_stop(&self, inner: &mut Inner, signal: Option<StopSignal>) -> io::Result<()> {
        inner.ending_since.get_or_insert_with(Instant::now);
        inner.asked = Some(NodeSignal::Terminate);
        inner.grace_until =
            signal.filter(|signal| signal.to == Recipients::All).map(|_| RunningInstant::now() + GRACE);
        signal.map_or(Ok(()), |signal| self.members.terminate(signal))
    }

    /// Takes back a stop whose request has failed, so that it excuses no later crash.
    pub(crate) fn withdraw_stop(&self) {
        let mut inner = self.lock();
        if !self.is_over(&inner) && inner.asked == Some(NodeSignal::Terminate) {
            (inner.asked, inner.ending_since) = (None, None);
        }
    }

    /// Waits until all of the node is gone; false if its leader still runs after `limit`. After SIGTERM, this is also the time
    /// that the other processes get.
    pub(crate) async fn ends_within(&self, limit: Duration, sweep_limit: Duration) -> bool {
        if let Some(until) = &mut self.lock().grace_until {
            *until = RunningInstant::now().checked_add(limit).unwrap_or(*until);
        }
        if running_clock::timeout(limit, self.exited()).await.is_some() {
            return true;
        }
        let is_over = self.is_over(&self.lock());
        is_over && tokio::time::timeout(sweep_limit, self.exited()).await.is_ok()
    }

    /// Stops all its processes for a moment, or continues them. A pause stays a pause. False if the node has exited.
    pub(crate) fn hold(&self, hold: ThrottleState) -> io::Result<bool> {
        let mut inner = self.lock();
        if self.is_over(&inner) {
            return Ok(false);
        }
        inner.held = hold;
        match hold {
            ThrottleState::Stopped => self.members.stop()?,
            ThrottleState::Going if inner.paused => {}
            ThrottleState::Going => self.members.resume()?,
        }
        Ok(true)
    }

    /// The node's processes that have not exited.
    pub(crate) fn members(&self) -> Vec<i32> {
        self.members.living().iter().map(|stat| stat.id).collect()
    }

    /// Whether this process or zombie belongs to the node.
    pub(crate) fn contains(&self, process: i32) -> bool {
        self.members.contains(process)
    }

    /// The names of its processes in which a thread is not stopped.
    pub(crate) fn awake(&self) -> Vec<String> {
        let runs = |state: char| !stands_still(state) && !is_dead(state);
        let mut awake = self.members.all();
        awake.retain(|id| procfs::threads(*id).iter().any(|thread| runs(thread.state)));
        awake.into_iter().filter_map(procfs::name).collect()
    }

    /// How long its processes that have not exited were on a processor, to 10 ms.
    pub(crate) fn processor_time(&self) -> Duration {
        self.members().into_iter().filter_map(procfs::processor_time).sum()
    }

    /// Waits until every thread of every process is stopped, or none is. False if that did not happen within `limit`, or the node has
    /// exited.
    pub async fn settled(&self, wanted: ProcessState, limit: Duration) -> bool {
        let deadline = Instant::now() + limit;
        loop {
            match self.is_settled(wanted) {
                Some(false) if Instant::now() < deadline => tokio::time::sleep(POLL_INTERVAL).await,
                settled => return settled == Some(true),
            }
        }
    }

    /// Checks once. `None` if the node has exited.
    fn is_settled(&self, wanted: ProcessState) -> Option<bool> {
        let inner = self.lock();
        if inner.reaped.is_some() {
            return None;
        }
        let members = self.members.all();
        if inner.paused {
            // For a child that was forked while the signal was on its way.
            self.members.stop().ok()?;
        }
        let threads = members.iter().flat_map(|id| procfs::threads(*id));
        let states: Vec<char> = threads.map(|thread| thread.state).filter(|state| !is_dead(*state)).collect();
        let held = self.traced.as_ref().map(|tracer| tracer.stopped());
        let stopped = states.iter().filter(|state| is_stopped(**state)).count();
        let there = match wanted {
            ProcessState::Paused => {
                let in_tracer = states.iter().filter(|state| **state == 't').count();
                states.iter().all(|state| stands_still(*state))
                    && held.is_none_or(|held| held >= in_tracer)
                    && self.members.all() == members
            }
            ProcessState::Running => stopped == 0 || (held == Some(0) && !states.contains(&'T')),
            ProcessState::Down => false,
        };
        Some(there && !states.is_empty())
    }

    /// Reaps a zombie of the node that pid 1 has inherited, but never the leader. Without a tracer, only such ends are seen.
    pub(crate) fn reap_orphan(&self, zombie: &Stat) {
        if zombie.id == self.leader {
            return;
        }
        let program = procfs::name(zombie.id).unwrap_or_default();
        let failed = reap(zombie.id).filter(|status| !status.success() && self.traced.is_none());
        if let Some((status, exits)) = failed.zip(self.lock().exits.as_ref()) {
            let _ = exits.send(ProcessExit { at: Instant::now(), status, program, stat: *zombie });
        }
    }

    pub(crate) fn is_intercepted(&self) -> bool {
        self.is_intercepted
    }

    /// Whether the exit of each of its processes is seen.
    pub(crate) fn sees_all_exits(&self) -> bool {
        self.traced.as_ref().is_some_and(|tracer| tracer.sees_all())
    }

    /// Whether the node as a whole was ending at this instant.
    pub(crate) fn was_ending(&self, at: Instant) -> bool {
        self.lock().ending_since.is_some_and(|since| since <= at)
    }

    /// Whether the node's limits may be the cause if a process exits now.
    pub(crate) fn limits_excuse_exit(&self) -> bool {
        self.lock().limits_to_blame().may_crash_node()
    }

    /// This process has failed, and a fault may be to blame.
    pub(crate) fn note_victim(&self, end: ProcessExit) {
        if let Some(leader) = procfs::process(self.leader) {
            self.lock().victims.note(end, &leader);
        }
    }

    /// The servers that it has lost to a fault, and has not started again.
    pub(crate) fn lost_servers(&self) -> Vec<String> {
        self.lock().victims.missing(&self.members.living())
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    /// Whether the leader has exited, and nothing else may go on.
    fn is_over(&self, inner: &Inner) -> bool {
        let lingers = || inner.is_in_grace() && !self.members.living().is_empty();
        inner.swept || (has_ended(self.leader) && !lingers())
    }

    async fn watch(self: Arc<Self>, pidfd: AsyncFd<OwnedFd>, mut tracer: Option<Tracer>) {
        while !has_ended(self.leader) {
            // An error means that the runtime is going away, and the sandbox with it.
            let Ok(mut ready) = pidfd.readable().await else { return };
            ready.clear_ready();
        }
        drop(pidfd);
        while !self.begin_sweep() {
            tokio::time::sleep(SLOW_POLL_INTERVAL).await;
        }
        while !self.sweep() || !tracer.as_mut().is_none_or(Tracer::has_exited) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        let mut inner = self.lock();
        (inner.reaped, inner.exits) = (reap(self.leader), None);
        self.exit.send_replace(inner.reaped);
    }

    /// The leader has exited. False while the others still have time to exit by themselves.
    fn begin_sweep(&self) -> bool {
        let mut inner = self.lock();
        if self.is_over(&inner) {
            inner.swept = true;
            inner.ending_since.get_or_insert_with(Instant::now);
            inner.limits = inner.limits_to_blame();
        }
        inner.swept
    }

    /// Kills and reaps what the leader left behind, so that a second start never meets the first one's children. True
    /// once nothing is left.
    fn sweep(&self) -> bool {
        let mut left = self.members.all();
        left.retain(|id| *id != self.leader);
        if !left.is_empty() {
            // What cannot be killed is still there at the next scan.
            let _ = self.members.kill();
            for id in &left {
                reap(*id);
            }
        }
        left.is_empty()
    }
}

impl Inner {
    fn is_in_grace(&self) -> bool {
        self.grace_until.is_some_and(|until| RunningInstant::now() < until)
    }

    /// The limits that may explain an exit at this moment.
    fn limits_to_blame(&self) -> Limits {
        match self.lifted {
            Some((lifted, since)) if !self.limits.may_crash_node() && since.elapsed() < LATE_EXIT => lifted,
            _ => self.limits,
        }
    }
}

fn is_dead(state: char) -> bool {
    matches!(state, 'Z' | 'X' | 'x')
}

fn is_stopped(state: char) -> bool {
    matches!(state, 'T' | 't')
}

/// Whether a thread in this `/proc` state counts as stopped. That includes uninterruptible sleep, in which it
/// waits for a disk, or in vfork for a stopped child. With a stop pending, such a thread executes no more of
/// its program.
fn stands_still(state: char) -> bool {
    is_stopped(state) || state == 'D'
}
