//! The processes of a node: started on its host, signalled together, reaped.
//!
//! Invariant: a node is its first process, the leader, and all that descend from it ([`members`]). When the leader ends, the rest
//! is killed; after SIGTERM it first gets time to end. When [`NodeProcess::exited`] resolves, all of it is gone and reaped. The
//! leader is reaped last, and its process id is freed and used under one lock, so no signal ever reaches a stranger.

pub(crate) mod children;
mod launch;
mod members;
mod victims;

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::io::unix::AsyncFd;
use tokio::sync::{mpsc, watch};

use crate::calls::{self, Hearer, Hearing};
use crate::clock::NodeClock;
use crate::disk::watched::WatchedDirectory;
use crate::hosts::Netns;
use crate::limits::values::Limits;
use crate::machine::Machine;
use crate::output::NodeOutput;
use crate::points::LifeWatch;
use crate::process_state::{Answered, NodeSignal, ProcessState};
use crate::procfs::{self, Stat};
use crate::spawn;
use crate::system::NodeCommand;
pub use crate::tracer::ProcessEnd;
use crate::tracer::{Tracer, TracerState};
use children::{has_ended, open_pidfd, reap};
pub use launch::ProcessHome;
use launch::{PreExecHooks, prepare};
use members::{Mark, Members};
use victims::Victims;

/// Between two looks at `/proc` while the kernel changes the state of a process.
const LOOK_INTERVAL: Duration = Duration::from_micros(200);
/// Between two looks at processes that end in their own time.
const PATIENT_INTERVAL: Duration = Duration::from_millis(5);
/// How long the other processes may outlive the leader after SIGTERM, unless the caller says otherwise.
const GRACE: Duration = Duration::from_secs(5);
/// How long a program may take to end of what it was refused, once it would get it again.
pub(crate) const LATE_END: Duration = Duration::from_secs(5);

/// The layers between a node and the kernel.
#[derive(Clone, Copy, Debug, Default)]
pub struct Interposers<'a> {
    /// Its host name, `/dev/shm` and IPC objects, instead of the sandbox's.
    pub machine: Option<&'a Machine>,
    /// The receiver of its standard output and error, if that outlives this start.
    pub output: Option<&'a NodeOutput>,
    /// The clocks that it and whatever it starts go by, instead of the host's.
    pub clock: Option<&'a NodeClock>,
    /// The node's data directory, if what it does there is watched.
    pub watched: Option<&'a Arc<WatchedDirectory>>,
    /// Its crash points, if they are watched.
    pub points: Option<&'a LifeWatch>,
    /// Where the processes that fail are reported, but for the first. For this the node runs under a tracer, if the host allows it.
    pub ends: Option<&'a mpsc::UnboundedSender<ProcessEnd>>,
}

/// A started node.
#[derive(Debug)]
pub struct NodeProcess {
    /// The leader; its session and its process group have the same number.
    leader: i32,
    members: Members,
    inner: Mutex<Inner>,
    traced: Option<Arc<TracerState>>,
    /// Whether it never starts another process.
    is_alone: bool,
    exit: watch::Sender<Option<ExitStatus>>,
}

#[derive(Debug, Default)]
struct Inner {
    /// How the leader ended; its process id is free from then on.
    reaped: Option<ExitStatus>,
    /// The last signal that was asked for and that ends a process.
    asked: Option<NodeSignal>,
    /// Since when it is asked to end, or is being swept.
    ending_since: Option<Instant>,
    /// Where failed processes are reported, until all are gone.
    ends: Option<mpsc::UnboundedSender<ProcessEnd>>,
    victims: Victims,
    /// Until when the other processes may outlive the leader.
    grace_until: Option<Instant>,
    /// Whether the leader has ended, and the rest is being killed.
    swept: bool,
    /// Whether the last of `Pause` and `Resume` was a `Pause`.
    paused: bool,
    /// The state that a throttle requested last.
    held: ThrottleState,
    /// The limits that it is under; at its end, those that it may have ended of.
    limits: Limits,
    /// The limits that were lifted last, and when.
    lifted: Option<(Limits, Instant)>,
    /// How many failpoints it was told to crash at.
    crashes: u32,
    /// Whether it is being removed from its cluster or added to it, and may end of that.
    may_end: bool,
    /// How many of its calls failed at crash points, and since when no more will.
    errors: (u64, Option<Instant>),
    /// Whether it ever answered.
    answered: bool,
}

/// The state that a throttle requests for a process. A pause overrides it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ThrottleState {
    /// It runs, unless it is paused.
    #[default]
    Going,
    /// It stands still for a moment, and counts as running.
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
        let mut tracer = match (interposers.clock, interposers.ends) {
            (Some(clock), _) => Some(clock.tracer()?),
            (None, Some(_)) => Tracer::ends_only()?,
            (None, None) => None,
        };
        let points = interposers.points.map(|points| Box::new(points.clone()) as Box<dyn Hearer>);
        let watched = interposers.watched.map(|watched| Box::new(Arc::clone(watched)) as Box<dyn Hearer>);
        let hearing = calls::listen(points.into_iter().chain(watched).collect())?;
        let hooks = PreExecHooks {
            mark,
            filter: hearing.as_ref().map(Hearing::fd),
            tracer: tracer.as_ref().and_then(Tracer::socket),
        };
        let output =
            interposers.output.cloned().unwrap_or_else(|| NodeOutput::new(&home.stdout, &home.stderr));
        let mut child = prepare(command, netns, home, interposers.machine, &output, hooks)?.spawn()?;
        tracer.iter_mut().for_each(Tracer::close_socket);
        let leader = child.id() as i32;
        let heard = hearing.map_or(Ok(()), Hearing::confirm);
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
        let inner = Mutex::new(Inner { ends: interposers.ends.cloned(), ..Inner::default() });
        let process =
            Arc::new(Self { leader, members, inner, traced, is_alone: interposers.ends.is_none(), exit });
        if let Some((ends, to)) = tracer.as_mut().and_then(Tracer::take_ends).zip(interposers.ends.cloned()) {
            spawn::task(ends.for_each(move |end| {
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

    /// How it ended, if all of it is gone.
    pub fn exit_status(&self) -> Option<ExitStatus> {
        *self.exit.borrow()
    }

    /// The signal that was sent to end it, if any. A SIGKILL that it may have sent itself, because it was told to, counts as
    /// asked for.
    pub fn asked(&self) -> Option<NodeSignal> {
        let inner = self.lock();
        let killed = inner.reaped.is_some_and(|status| status.signal() == Some(libc::SIGKILL));
        inner
            .asked
            .or((killed && inner.crashes > 0).then_some(NodeSignal::Kill))
            .or(inner.may_end.then_some(NodeSignal::Terminate))
    }

    /// While this is set, its end counts as asked for. That is not taken back after the end.
    pub(crate) fn set_may_end(&self, may_end: bool) {
        let mut inner = self.lock();
        inner.may_end = may_end || (inner.may_end && inner.reaped.is_some());
    }

    /// How many of its processes have ended. `None` if that cannot be seen.
    pub(crate) fn ended_processes(&self) -> Option<u64> {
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

    pub(crate) fn note_errors_over(&self) {
        self.lock().errors.1 = Some(Instant::now());
    }

    /// How many errors at crash points it may end of at this moment.
    pub(crate) fn errors_to_blame(&self) -> u64 {
        let (count, over) = self.lock().errors;
        if over.is_some_and(|since| since.elapsed() > LATE_END) { 0 } else { count }
    }

    pub(crate) fn has_answered(&self) {
        self.lock().answered = true;
    }

    /// Notes that the node is under these limits from now on, unless it has ended.
    pub(crate) fn note_limits(&self, limits: Limits) {
        let mut inner = self.lock();
        if !self.is_over(&inner) {
            inner.limits = limits;
        }
    }

    /// Notes that the limits are lifted, unless the node has ended.
    pub(crate) fn note_lifted(&self) {
        let mut inner = self.lock();
        if !self.is_over(&inner) {
            inner.lifted = Some((std::mem::take(&mut inner.limits), Instant::now()));
        }
    }

    /// The limits that it is under, or was under when it ended or a moment before.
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

    /// Sends a signal to all its processes. False if the node has ended.
    pub fn signal(&self, signal: NodeSignal) -> io::Result<bool> {
        let mut inner = self.lock();
        // One that has crashed a moment ago and is not reaped yet must not look as if this signal had ended it.
        if self.is_over(&inner) {
            return Ok(false);
        }
        if matches!(signal, NodeSignal::Kill | NodeSignal::Terminate) {
            inner.ending_since.get_or_insert_with(Instant::now);
        }
        match signal {
            NodeSignal::Kill => {
                (inner.asked, inner.grace_until) = (Some(signal), None);
                self.members.kill()?;
            }
            NodeSignal::Terminate => {
                (inner.asked, inner.grace_until) = (Some(signal), Some(Instant::now() + GRACE));
                self.members.terminate()?;
            }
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

    /// Waits until all of the node is gone; false if its leader still runs after `limit`. After SIGTERM, this is also the time
    /// that the other processes get.
    pub(crate) async fn ends_within(&self, limit: Duration, sweep_limit: Duration) -> bool {
        if let Some(until) = &mut self.lock().grace_until {
            *until = Instant::now().checked_add(limit).unwrap_or(*until);
        }
        if tokio::time::timeout(limit, self.exited()).await.is_ok() {
            return true;
        }
        let is_over = self.is_over(&self.lock());
        is_over && tokio::time::timeout(sweep_limit, self.exited()).await.is_ok()
    }

    /// Lets all its processes stand still for a moment, or go on. A pause stays a pause. False if the node has ended.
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

    /// The node's processes that have not ended.
    pub(crate) fn members(&self) -> Vec<i32> {
        self.members.living().iter().map(|stat| stat.id).collect()
    }

    /// Whether this process or zombie belongs to the node.
    pub(crate) fn contains(&self, process: i32) -> bool {
        self.members.contains(process)
    }

    /// The names of its processes in which a thread does not stand still.
    pub(crate) fn awake(&self) -> Vec<String> {
        let runs = |state: char| !stands_still(state) && !is_dead(state);
        let mut awake = self.members.all();
        awake.retain(|id| procfs::threads(*id).iter().any(|thread| runs(thread.state)));
        awake.into_iter().filter_map(procfs::name).collect()
    }

    /// How long its processes that have not ended were on a processor, to 10 ms.
    pub(crate) fn processor_time(&self) -> Duration {
        self.members().into_iter().filter_map(procfs::processor_time).sum()
    }

    /// Waits until every thread of every process stands still, or none is stopped. False if that did not happen within `limit`,
    /// or the node has ended.
    pub async fn settled(&self, wanted: ProcessState, limit: Duration) -> bool {
        let deadline = Instant::now() + limit;
        loop {
            match self.is_settled(wanted) {
                Some(false) if Instant::now() < deadline => tokio::time::sleep(LOOK_INTERVAL).await,
                settled => return settled == Some(true),
            }
        }
    }

    /// One look. `None` if the node has ended.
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
        if let Some((status, ends)) = failed.zip(self.lock().ends.as_ref()) {
            let _ = ends.send(ProcessEnd { at: Instant::now(), status, program, stat: *zombie });
        }
    }

    /// Whether the end of each of its processes is seen.
    pub(crate) fn sees_all_ends(&self) -> bool {
        self.traced.as_ref().is_some_and(|tracer| tracer.sees_all())
    }

    /// Whether the node as a whole was ending at this instant.
    pub(crate) fn was_ending(&self, at: Instant) -> bool {
        self.lock().ending_since.is_some_and(|since| since <= at)
    }

    /// Whether a process that ends at this moment may end of the node's limits.
    pub(crate) fn may_end_of_limits(&self) -> bool {
        self.lock().limits_to_blame().may_end_it()
    }

    /// This process has failed, and a fault may be to blame.
    pub(crate) fn note_victim(&self, end: ProcessEnd) {
        if let Some(leader) = procfs::process(self.leader) {
            self.lock().victims.note(end, &leader);
        }
    }

    /// The servers that it has lost to a fault, and has not started again.
    pub(crate) fn lost_servers(&self) -> Vec<String> {
        self.lock().victims.missing(&self.members.living())
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        // A panic cannot leave the plain fields half changed.
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the leader has ended, and nothing else may go on.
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
            tokio::time::sleep(PATIENT_INTERVAL).await;
        }
        while !self.sweep() || !tracer.as_mut().is_none_or(Tracer::has_ended) {
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
        let mut inner = self.lock();
        (inner.reaped, inner.ends) = (reap(self.leader), None);
        self.exit.send_replace(inner.reaped);
    }

    /// The leader has ended. False while the others still have time to end by themselves.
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
            // What cannot be killed is still there at the next look.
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
        self.grace_until.is_some_and(|until| Instant::now() < until)
    }

    /// The limits that it may end of at this moment.
    fn limits_to_blame(&self) -> Limits {
        match self.lifted {
            Some((lifted, since)) if !self.limits.may_end_it() && since.elapsed() < LATE_END => lifted,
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

/// Stopped, or in the kernel where no signal gets it out: it waits for a disk, or in vfork for a child that is stopped itself.
/// With a stop pending it executes nothing more of its program.
fn stands_still(state: char) -> bool {
    is_stopped(state) || state == 'D'
}

#[deprecated(note = "renamed to `ProcessHome`")]
#[doc(hidden)]
pub type Place = ProcessHome;

#[deprecated(note = "renamed to `Interposers`")]
#[doc(hidden)]
pub use self::Interposers as Under;
