//! Runs a whole search on a scripted store and a simulated clock, without processes. Only the executor is replaced.

mod store;
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::time::Duration;

use judge::Check;
use rundir::plan::Plan;
use rundir::{Phase, RunEvent};
use runs::Control;
use runs::workers::{Executor, HostLoad, Job, News, Run};

use self::store::{Fault, Recording, Store};

const TICK: Duration = Duration::from_millis(500);
const FOR_EVER: Duration = Duration::from_secs(3600);

struct Simulation {
    store: Store,
    out: PathBuf,
    now: Duration,
    interrupted_at: Duration,
    running: BTreeMap<u64, Cluster>,
    ended: Vec<Cluster>,
    /// The number of clusters in each tick.
    busy: Vec<usize>,
}

struct Cluster {
    plan: Plan,
    text: String,
    is_sought: Box<dyn Fn(&Check) -> bool + Send>,
    began: Duration,
    control: Control,
    pending: VecDeque<Fault>,
    recording: Recording,
    /// The wall-clock time of its next step, since `began`.
    next_step: Duration,
}

impl Cluster {
    fn phase(&self) -> Phase {
        self.recording.phases.last().map_or(Phase::Starting, |(phase, _)| *phase)
    }

    /// Takes one step. Each fault lasts until the failover, or else until the step that waits for one gives up.
    fn step(&mut self, store: &Store, number: u64) -> Vec<RunEvent> {
        let suite = &self.plan.suite;
        let at = (self.next_step * suite.system.speed).as_nanos() as u64;
        let is_over = |began: u64| at - began >= suite.duration_ns || self.control == Control::EndFaults;
        let (phase, lasts) = match self.recording.phases.last() {
            None if store.hangs_in == Some(Phase::WarmUp)
                && self.pending.iter().any(|fault| fault.point.is_some()) =>
            {
                self.recording.faults.extend(self.pending.drain(..));
                (Phase::WarmUp, FOR_EVER)
            }
            None => (Phase::Faults, Duration::from_micros(1)),
            Some(&(Phase::Faults, began)) => {
                let mut events = vec![RunEvent::Fault { at, text: String::new() }];
                match self.pending.pop_front().filter(|_| !is_over(began)) {
                    Some(mut fault) => {
                        fault.at = at;
                        self.recording.faults.push(fault);
                        let within = Duration::from_nanos(
                            suite.faults.as_ref().and_then(|plan| plan.within_ns).unwrap_or(0),
                        );
                        self.next_step += store.failover.unwrap_or(within) / suite.system.speed;
                        self.trigger_bugs(store, number, at);
                    }
                    None => events.push(self.enter(Phase::Healing, at)),
                }
                return events;
            }
            Some((Phase::Healing, _)) if self.recording.faults.is_empty() => (Phase::Recovery, TICK),
            Some((Phase::Healing, _)) => (Phase::Recovery, store.recovery),
            Some(_) if store.hangs_in == Some(Phase::FinalReads) && !self.recording.faults.is_empty() => {
                (Phase::FinalReads, FOR_EVER)
            }
            Some(_) => (Phase::Stopping, Duration::ZERO),
        };
        self.next_step += lasts;
        self.trigger_bugs(store, number, at);
        vec![self.enter(phase, at)]
    }

    fn trigger_bugs(&mut self, store: &Store, number: u64, at: u64) {
        for bug in store.bugs.iter().filter(|bug| (bug.is_in)(&self.plan, number)) {
            self.recording.trigger(bug, at + 1);
        }
    }

    fn enter(&mut self, phase: Phase, at: u64) -> RunEvent {
        self.recording.phases.push((phase, at));
        RunEvent::Phase { at, phase }
    }

    fn has_ended(&self) -> bool {
        self.phase() == Phase::Stopping
            || self.control >= Control::Stop
            || self.recording.violations.iter().any(&self.is_sought)
    }
}

impl Executor for Simulation {
    fn now(&self) -> Duration {
        self.now
    }

    fn is_interrupted(&self) -> bool {
        self.now >= self.interrupted_at
    }

    fn load(&mut self) -> HostLoad {
        let speeds: u32 = self.running.values().map(|cluster| cluster.plan.suite.system.speed).sum();
        HostLoad { busy_share: (self.store.load * f64::from(speeds)).min(1.0), free_ram_share: 1.0 }
    }

    fn start(&mut self, id: u64, Job { prepare, is_sought, .. }: Job) {
        let (plan, text) = prepare().unwrap();
        let pending = store::faults_of(&plan).into();
        let (began, next_step, control) = (self.now, self.store.start, Control::Continue);
        self.running.insert(
            id,
            Cluster {
                plan,
                text,
                is_sought,
                began,
                control,
                pending,
                recording: Recording::default(),
                next_step,
            },
        );
    }

    fn control(&mut self, id: u64, control: Control) {
        self.running.entry(id).and_modify(|cluster| cluster.control = control);
    }

    fn wait(&mut self) -> Vec<(u64, News)> {
        self.now += TICK;
        assert!(self.now < FOR_EVER, "the hunt does not end");
        self.busy.push(self.running.len());
        let mut news = Vec::new();
        for (&id, cluster) in &mut self.running {
            while !cluster.has_ended() && cluster.began + cluster.next_step <= self.now {
                news.extend(cluster.step(&self.store, id).into_iter().map(|event| (id, News::Event(event))));
            }
        }
        for (id, cluster) in self.running.extract_if(.., |_, cluster| cluster.has_ended()) {
            let Cluster { plan, text, recording, .. } = &cluster;
            let judged = recording.write(&self.out, plan, text, cluster.phase() == Phase::Stopping);
            news.push((id, News::Ended(Box::new(Ok(Run::new(plan.clone(), text.clone(), judged))))));
            self.ended.push(cluster);
        }
        news
    }
}
