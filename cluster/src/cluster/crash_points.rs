//! Injects a fault into the nodes that have reached an armed crash point, and restarts them.
//!
//! Invariant: a hit records only what was really done. An armed crash point restarts only the processes that it killed, and has done so
//! by the time it is disarmed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use stores::error::ControlError;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::oneshot;

use super::Cluster;
use super::functions::WatchedFunction;
use super::node::NodeHost;
use super::starting::first_answer;
use crate::control::ClusterControl;
use crate::disk::{DiskEdit, Survival};
use crate::points::{
    ArmedCrashPoint, Arrival, CrashEffect, CrashPointHit, CrashPointRegistry, Held, HeldCall, Side, Stage,
    function_of,
};
use crate::process::{NodeProcess, ThrottleState};
use crate::process_state::NodeSignal;
use crate::spawn;
use crate::stalls::FunctionEntry;
use stores::system::NodeId;

/// The interval for polling the nodes that got an error.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long the next injection into a running cluster waits for the victims of the last one.
const RETURN_LIMIT: Duration = Duration::from_secs(10);

/// An armed crash point, and the receiver of its hits.
pub(super) type ArmedEntry = (ArmedCrashPoint, oneshot::Receiver<Vec<CrashPointHit>>);

/// The task that serves one armed crash point.
struct Injector {
    cluster: Arc<Cluster>,
    armed: ArmedCrashPoint,
    arrivals: UnboundedReceiver<Arrival>,
    /// The breakpoints for those of its points that are functions.
    entries: Vec<WatchedFunction>,
    /// The processes that got an error, and may exit because of it.
    erred: Vec<(NodeId, Arc<NodeProcess>)>,
}

/// A process that waits at the point.
type Caught = (Arrival, Arc<NodeProcess>);

impl Cluster {
    /// How often the nodes have passed each point. Empty unless points are watched.
    pub fn passes(&self) -> BTreeMap<(String, Stage), u64> {
        self.points.as_ref().map(|registry| registry.passes()).unwrap_or_default()
    }

    /// When the nodes of each armed crash point came to each point for the first few times, oldest first.
    pub fn first_passes(&self) -> Vec<(Instant, String)> {
        self.points.as_ref().map(|registry| registry.first_passes()).unwrap_or_default()
    }

    /// All hits of crash points, oldest first.
    pub fn crash_point_hits(&self) -> Vec<CrashPointHit> {
        self.points.as_ref().map(|registry| registry.hits()).unwrap_or_default()
    }

    /// From now on, `report` gets each node as soon as one of its calls is held, with the length of the hold. Only the first reporter counts.
    pub fn report_holds(&self, report: impl Fn(NodeId, Duration) + Send + Sync + 'static) {
        self.hold_reporter.get_or_init(|| Box::new(report));
    }

    /// Says that the new cluster has answered its first calls.
    pub fn end_first_start(&self) {
        self.points.iter().for_each(|registry| registry.end_first_start());
    }

    pub(super) fn arm_crash_point_now(&self, armed: &ArmedCrashPoint) -> Result<(), ControlError> {
        let unwatched = || ControlError::Unsupported("the files of these nodes are not watched".to_owned());
        let (registry, cluster) = self.points.as_ref().zip(self.this.upgrade()).ok_or_else(unwatched)?;
        let arrivals = registry.set(armed.clone());
        let entries = self.watch_entries_of(armed, registry).map_err(|why| {
            registry.remove_armed(armed);
            ControlError::Unsupported(why)
        })?;
        if armed.points.iter().any(|point| crate::points::function_of(point).is_none()) {
            let hosts = self.nodes.iter().filter(|node| armed.nodes.contains(&node.host()));
            hosts.for_each(|node| node.written.note_fault(crate::written::Reach::NodeDirectory));
        }
        let injector = Injector { cluster, armed: armed.clone(), arrivals, entries, erred: Vec::new() };
        let (sender, hits) = oneshot::channel();
        spawn::task(async move { drop(sender.send(injector.run().await)) });
        self.armed_points.lock().push((armed.clone(), hits));
        Ok(())
    }

    fn watch_entries_of(
        &self,
        armed: &ArmedCrashPoint,
        registry: &Arc<CrashPointRegistry>,
    ) -> Result<Vec<WatchedFunction>, String> {
        let functions = armed.points.iter().filter_map(|point| Some((point, function_of(point)?)));
        let watch = |(point, function): (&String, &str)| {
            let (point, registry) = (point.clone(), Arc::clone(registry));
            let arrive = move |entry: FunctionEntry| {
                _ = registry.arrive(entry.node, point.clone(), || Held::Entry(entry))
            };
            self.watch_function(function, &armed.nodes, arrive)
        };
        functions.map(watch).collect()
    }

    pub(super) async fn disarm(&self, armed: &ArmedCrashPoint) -> Vec<CrashPointHit> {
        self.points.iter().for_each(|registry| registry.remove_armed(armed));
        let set = {
            let mut armed_points = self.armed_points.lock();
            armed_points.iter().position(|(set, _)| set == armed).map(|at| armed_points.remove(at))
        };
        match set {
            Some((_, hits)) => hits.await.unwrap_or_default(),
            None => Vec::new(),
        }
    }

    pub(super) fn disarm_all(&self) {
        for (armed, _) in self.armed_points.lock().drain(..) {
            self.points.iter().for_each(|registry| registry.remove_armed(&armed));
        }
    }
}

pub(super) type HoldReporter = Box<dyn Fn(NodeId, Duration) + Send + Sync>;

impl Injector {
    async fn run(mut self) -> Vec<CrashPointHit> {
        let (mut hits, mut injections) = (Vec::new(), 0);
        while let Some(first) = self.next_arrival().await {
            let mut caught = self.gather(first).await;
            let hold = self.hold_first(&mut caught).await;
            let hit = self.inject(caught).await;
            let victims = hit.as_ref().map(|hit| hit.nodes.clone()).unwrap_or_default();
            injections += u64::from(hold.is_some() || hit.is_some());
            for hit in hold.into_iter().chain(hit) {
                self.cluster.points.iter().for_each(|registry| registry.note(hit.clone()));
                hits.push(hit);
            }
            let has_more = injections < self.armed.strikes;
            if !has_more {
                self.entries.clear();
            }
            // Clients need a cluster that works between two injections. In other stages the next point may come at once.
            let rests = self.armed.stage == Some(Stage::Run);
            if matches!(self.armed.blow, CrashEffect::Kill | CrashEffect::PowerFailure) {
                self.wait(Duration::from_millis(self.armed.down_ms)).await;
                self.set_open(has_more && !rests);
                for node in &victims {
                    self.start(*node).await;
                }
            } else {
                self.set_open(has_more && !rests);
            }
            if has_more && rests {
                self.rest(&victims).await;
                self.set_open(true);
            }
        }
        self.start_those_that_gave_up().await;
        self.erred.iter().for_each(|(_, process)| process.note_errors_over());
        hits
    }

    fn set_open(&self, is_open: bool) {
        self.cluster.points.iter().for_each(|registry| registry.set_open(&self.armed, is_open));
    }

    /// `None` once the crash point is disarmed.
    async fn next_arrival(&mut self) -> Option<Arrival> {
        loop {
            match tokio::time::timeout(POLL_INTERVAL, self.arrivals.recv()).await {
                Ok(arrival) => return arrival,
                Err(_) => self.start_those_that_gave_up().await,
            }
        }
    }

    /// Waits without catching calls. Returns early if the crash point is disarmed.
    async fn wait(&mut self, time: Duration) {
        let _ = tokio::time::timeout(time, self.arrivals.recv()).await;
    }

    /// Waits until these nodes are ready again, and then for as long as they were down.
    async fn rest(&mut self, nodes: &[NodeId]) {
        let cluster = Arc::clone(&self.cluster);
        let ready = async {
            for spec in nodes.iter().filter_map(|node| cluster.spec(*node)) {
                first_answer(Arc::clone(&cluster.system), spec).await;
            }
        };
        tokio::select! {
            _ = tokio::time::timeout(RETURN_LIMIT, ready) => {}
            _ = self.next_arrival() => {}
        }
        self.wait(Duration::from_millis(self.armed.down_ms)).await;
    }

    /// The first call, and those of the other nodes that reach the same point in time.
    async fn gather(&mut self, first: Arrival) -> Vec<Caught> {
        let deadline = tokio::time::Instant::now() + Duration::from_millis(self.armed.together_ms);
        let mut arrived = vec![first];
        while arrived.len() < self.armed.nodes.len()
            && let Ok(Some(next)) = tokio::time::timeout_at(deadline, self.arrivals.recv()).await
        {
            arrived.push(next);
        }
        self.set_open(false);
        arrived.extend(std::iter::from_fn(|| self.arrivals.try_recv().ok()));
        let is_member = |host: &&NodeHost| !host.is_outside.load(Ordering::SeqCst);
        let with_process = |arrival: Arrival| {
            let process = self.cluster.node(arrival.node).ok().filter(is_member)?.running()?;
            arrival.held.is_waiting().then_some((arrival, process))
        };
        arrived.into_iter().filter_map(with_process).collect()
    }

    /// Lets the calls of these nodes wait. Returns early if the crash point is disarmed.
    async fn hold(&mut self, caught: &[Caught]) {
        let length = Duration::from_millis(self.armed.held_ms());
        for (arrival, _) in caught {
            self.cluster.hold_reporter.get().into_iter().for_each(|report| report(arrival.node, length));
        }
        self.wait(length).await;
    }

    /// Holds the calls before another fault, if that was asked for. It keeps those that still wait then, unless the crash point was
    /// disarmed meanwhile.
    async fn hold_first(&mut self, caught: &mut Vec<Caught>) -> Option<CrashPointHit> {
        let (first, _) = caught.first().filter(|_| self.armed.hold_ms > 0)?;
        let hit = CrashPointHit {
            at: Instant::now(),
            point: first.point.clone(),
            stage: first.stage,
            nodes: caught.iter().map(|(arrival, _)| arrival.node).collect(),
            effect: CrashEffect::Hold,
            side: Side::Before,
            losses: Vec::new(),
        };
        self.hold(caught).await;
        caught.retain(|(arrival, _)| arrival.held.is_waiting() && !self.arrivals.is_closed());
        Some(hit)
    }

    /// `None` if there was no process to inject the fault into.
    async fn inject(&mut self, caught: Vec<Caught>) -> Option<CrashPointHit> {
        let (point, stage) = caught.first().map(|(first, _)| (first.point.clone(), first.stage))?;
        let ArmedCrashPoint { blow: effect, side, .. } = self.armed;
        let mut ready = Vec::new();
        for (arrival, process) in caught {
            let is_ready = match arrival.held.call() {
                Some(call) if side == Side::After => call.finish_and_stop().await,
                _ => true,
            };
            if is_ready {
                ready.push((arrival, process));
            } else {
                let _ = process.hold(ThrottleState::Going);
            }
        }
        let mut hit = CrashPointHit {
            at: Instant::now(),
            point,
            stage,
            nodes: Vec::new(),
            effect,
            side,
            losses: Vec::new(),
        };
        match effect {
            // All get their signal before any is waited for.
            CrashEffect::Kill | CrashEffect::PowerFailure => {
                ready.retain(|(_, process)| process.signal(NodeSignal::Kill).unwrap_or(false))
            }
            CrashEffect::Error => {
                ready.iter().for_each(|(_, process)| process.note_error());
                ready.retain(|(arrival, _)| arrival.held.call().is_some_and(HeldCall::fail));
                self.erred.extend(ready.iter().map(|(arrival, process)| (arrival.node, Arc::clone(process))));
            }
            CrashEffect::Hold => self.hold(&ready).await,
        }
        for (arrival, process) in &ready {
            match effect {
                CrashEffect::Kill | CrashEffect::PowerFailure => {
                    self.finish_kill(arrival.node, process, &mut hit).await
                }
                CrashEffect::Hold if side == Side::After => drop(process.hold(ThrottleState::Going)),
                CrashEffect::Error | CrashEffect::Hold => {}
            }
            hit.nodes.push(arrival.node);
        }
        hit.nodes.sort_unstable();
        if effect == CrashEffect::PowerFailure && hit.losses.is_empty() {
            hit.effect = CrashEffect::Kill;
        }
        (!hit.nodes.is_empty()).then_some(hit)
    }

    /// Waits until a killed process is gone, and takes its unsynced data if the power fails.
    async fn finish_kill(&self, node: NodeId, process: &NodeProcess, hit: &mut CrashPointHit) {
        let disk = self.cluster.node(node).ok().and_then(|host| host.disk.as_ref());
        let failing = disk.and_then(|disk| disk.fail_waiting());
        let _ = tokio::time::timeout(super::SETTLE_LIMIT, process.exited()).await;
        drop(failing);
        if hit.effect == CrashEffect::PowerFailure {
            match self
                .cluster
                .edit_disk(node, DiskEdit::PowerFailure { survival: Survival::Nothing }, 0)
                .await
            {
                Ok(lost) => hit.losses.push(format!("{node}: {lost}")),
                Err(error) => tracing::warn!("{node} was killed at a point, and kept its power: {error}"),
            }
        }
    }

    async fn start_those_that_gave_up(&mut self) {
        while let Some(at) = self.erred.iter().position(|(_, process)| process.exit_status().is_some()) {
            let (node, process) = self.erred.remove(at);
            // Another fault may have killed it, and wants it down.
            if process.asked().is_none() {
                self.start(node).await;
            }
        }
    }

    async fn start(&self, node: NodeId) {
        if self.cluster.is_outside(node) {
            return;
        }
        match self.cluster.start_again(node).await {
            // Somebody else has started it, or the run is over.
            Ok(()) | Err(ControlError::WrongState(_)) => {}
            Err(error) => tracing::warn!("{node} could not be started after an injected crash: {error}"),
        }
    }
}
