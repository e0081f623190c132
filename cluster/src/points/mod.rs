//! Crash points in any program: each kind of change that a node makes to its files, and the entries of named functions.
//!
//! The kernel asks before each such call. The [`CrashPointRegistry`] counts it, and hands it to an [`ArmedCrashPoint`] that waits for it.
//! The cluster then injects the fault. Invariant: a call at which nothing is injected goes on unchanged.

mod held;
mod name;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::calls::{Call, CallHandler, DataView, FileCall, Interest, Listener, Operation};
use crate::stalls::FunctionEntry;
use crate::written::WrittenFiles;
pub(crate) use held::HeldCall;
pub use name::{ANY, PointName, advice, fits, function_of, is_pattern, without_numbers};
use stores::system::NodeId;

/// A store with more points than these has random names for its files.
const POINTS_MAX: usize = 1000;
/// The last operation is kept for this many files.
const FILES_MAX: usize = 10_000;
/// How many of the last points of a node are kept.
const LAST_POINTS: usize = 4;

/// What happens to a node at a point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CrashEffect {
    Kill,
    /// A kill, and the loss of what was not synced.
    PowerFailure,
    /// The call fails with EIO.
    Error,
    /// The call waits.
    Hold,
}

/// Whether the call is carried out before the fault is injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Side {
    Before,
    After,
}

/// The part of its life that a node is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    /// From the start of a new cluster until it has answered its first calls.
    FirstStart,
    /// From a later start until the node says that it is ready.
    Recovery,
    Run,
}

impl CrashEffect {
    pub const WORDS: [&str; 4] = ["kill", "power-failure", "error", "hold"];
    pub const ALL: [CrashEffect; 4] =
        [CrashEffect::Kill, CrashEffect::PowerFailure, CrashEffect::Error, CrashEffect::Hold];

    pub fn word(self) -> &'static str {
        Self::WORDS[self as usize]
    }

    /// The real event at this point: "a failed sync".
    pub fn event(self, point: &str) -> String {
        let operation = point.split(' ').next().unwrap_or_default();
        match self {
            CrashEffect::Kill => "a kill".to_owned(),
            CrashEffect::PowerFailure => "a power failure".to_owned(),
            CrashEffect::Error => format!("a failed {operation}"),
            CrashEffect::Hold => format!("a slow {operation}"),
        }
    }
}

impl Side {
    pub fn word(self) -> &'static str {
        if self == Side::Before { "before" } else { "after" }
    }
}

impl Stage {
    pub const ALL: [Stage; 3] = [Stage::FirstStart, Stage::Recovery, Stage::Run];

    pub fn word(self) -> &'static str {
        ["first-start", "recovery", "run"][self as usize]
    }
}

/// Describes at which crash points of which nodes a fault is injected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ArmedCrashPoint {
    pub nodes: Vec<NodeId>,
    /// Names of points, or patterns of them.
    pub points: Vec<String>,
    pub blow: CrashEffect,
    pub side: Side,
    /// `None`: in any stage.
    pub stage: Option<Stage>,
    /// How many calls at these points go on first.
    pub skip: u64,
    /// How often the fault is injected, each time at another point.
    pub strikes: u64,
    /// How long the first node waits at a point for the others. 0: it does not wait.
    pub together_ms: u64,
    /// How long a node that was hit stays down, or how long its call waits.
    pub down_ms: u64,
    /// How long a call waits before the fault is injected.
    #[serde(default)]
    pub hold_ms: u64,
}

impl ArmedCrashPoint {
    /// How long a call that is caught waits.
    pub(crate) fn held_ms(&self) -> u64 {
        if self.blow == CrashEffect::Hold { self.down_ms } else { self.hold_ms }
    }
}

/// What was injected at one crash point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CrashPointHit {
    pub at: Instant,
    pub point: String,
    pub stage: Stage,
    pub nodes: Vec<NodeId>,
    pub effect: CrashEffect,
    pub side: Side,
    /// What a power failure has lost.
    pub losses: Vec<String>,
}

/// A thread that waits at an armed crash point.
pub(crate) struct Arrival {
    pub(crate) node: NodeId,
    pub(crate) point: String,
    pub(crate) stage: Stage,
    pub(crate) held: Held,
}

/// The thread goes on when this is dropped.
pub(crate) enum Held {
    Call(HeldCall),
    Entry(FunctionEntry),
}

impl Held {
    pub(crate) fn is_waiting(&self) -> bool {
        match self {
            Held::Call(call) => call.is_waiting(),
            Held::Entry(entry) => entry.is_waiting(),
        }
    }

    /// Only a call can fail, or be carried out first.
    pub(crate) fn call(&self) -> Option<&HeldCall> {
        match self {
            Held::Call(call) => Some(call),
            Held::Entry(_) => None,
        }
    }
}

/// How many passes of each point are noted for an armed crash point.
const FIRST_PASSES: u64 = 3;

/// The crash points of one cluster, and which of them are armed.
#[derive(Debug)]
pub(crate) struct CrashPointRegistry(Mutex<RegistryState>);

#[derive(Debug)]
struct RegistryState {
    is_first_start: bool,
    /// Whether each node is between a restart and its `ready`.
    is_recovering: BTreeMap<NodeId, Arc<AtomicBool>>,
    passes: BTreeMap<(String, Stage), u64>,
    armed_points: Vec<ArmedEntry>,
    hits: Vec<CrashPointHit>,
    first_passes: Vec<(Instant, String)>,
    last: BTreeMap<NodeId, VecDeque<(Instant, String)>>,
}

#[derive(Debug)]
struct ArmedEntry {
    armed: ArmedCrashPoint,
    arrivals: mpsc::UnboundedSender<Arrival>,
    passed: u64,
    used: BTreeSet<String>,
    /// How often its nodes have come to each point.
    seen: BTreeMap<String, u64>,
    state: ArmedState,
}

#[derive(Debug)]
enum ArmedState {
    Open,
    /// These nodes wait at this point for the others.
    Gathering(String, Vec<NodeId>),
    Shut,
}

impl ArmedEntry {
    fn watches(&self, node: NodeId, stage: Stage) -> bool {
        self.armed.nodes.contains(&node) && self.armed.stage.is_none_or(|wanted| wanted == stage)
    }

    /// Counts a pass, and returns its number.
    fn count(&mut self, point: &str) -> u64 {
        let passes = self.seen.entry(point.to_owned()).or_default();
        *passes += 1;
        *passes
    }

    fn catches(&mut self, node: NodeId, point: &str, stage: Stage) -> bool {
        if !self.watches(node, stage) {
            return false;
        }
        match &mut self.state {
            ArmedState::Open => {
                if self.used.contains(point)
                    || !self.armed.points.iter().any(|armed| name::fits(armed, point))
                {
                    return false;
                }
                self.passed += 1;
                if self.passed <= self.armed.skip {
                    return false;
                }
                self.used.insert(point.to_owned());
                self.state = match self.armed.together_ms {
                    0 => ArmedState::Shut,
                    _ => ArmedState::Gathering(point.to_owned(), vec![node]),
                };
                true
            }
            ArmedState::Gathering(at, nodes) if at == point && !nodes.contains(&node) => {
                nodes.push(node);
                true
            }
            ArmedState::Gathering(..) | ArmedState::Shut => false,
        }
    }
}

impl CrashPointRegistry {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self(Mutex::new(RegistryState {
            is_first_start: true,
            is_recovering: Default::default(),
            passes: Default::default(),
            armed_points: Vec::new(),
            hits: Vec::new(),
            first_passes: Vec::new(),
            last: Default::default(),
        })))
    }

    /// Arms crash points. The receiver gets the calls that it catches, and is closed when it is disarmed.
    pub(crate) fn set(&self, armed: ArmedCrashPoint) -> mpsc::UnboundedReceiver<Arrival> {
        let (arrivals, receiver) = mpsc::unbounded_channel();
        let set = ArmedEntry {
            armed,
            arrivals,
            passed: 0,
            used: BTreeSet::new(),
            seen: BTreeMap::new(),
            state: ArmedState::Open,
        };
        self.locked().armed_points.push(set);
        receiver
    }

    pub(crate) fn remove_armed(&self, armed: &ArmedCrashPoint) {
        self.locked().armed_points.retain(|set| set.armed != *armed);
    }

    /// Resumes or suspends the catching of calls.
    pub(crate) fn set_open(&self, armed: &ArmedCrashPoint, is_open: bool) {
        for set in self.locked().armed_points.iter_mut().filter(|set| set.armed == *armed) {
            set.state = if is_open { ArmedState::Open } else { ArmedState::Shut };
        }
    }

    pub(crate) fn end_first_start(&self) {
        self.locked().is_first_start = false;
    }

    pub(crate) fn note(&self, hit: CrashPointHit) {
        self.locked().hits.push(hit);
    }

    pub(crate) fn hits(&self) -> Vec<CrashPointHit> {
        self.locked().hits.clone()
    }

    pub(crate) fn first_passes(&self) -> Vec<(Instant, String)> {
        self.locked().first_passes.clone()
    }

    pub(crate) fn passes(&self) -> BTreeMap<(String, Stage), u64> {
        self.locked().passes.clone()
    }

    /// The last points that a node has reached, oldest first.
    pub(crate) fn take_last(&self, node: NodeId) -> VecDeque<(Instant, String)> {
        self.locked().last.remove(&node).unwrap_or_default()
    }

    /// Notes a start of a node. The flag says whether that is still recovering.
    pub(crate) fn note_start(&self, node: NodeId, is_recovering: Arc<AtomicBool>) {
        self.locked().is_recovering.insert(node, is_recovering);
    }

    /// Counts that a node has come to a point, and hands its thread to an armed crash point that catches it. False if none does.
    pub(crate) fn arrive(&self, node: NodeId, point: String, hold: impl FnOnce() -> Held) -> bool {
        let mut locked = self.locked();
        let stage = match locked.is_recovering.get(&node) {
            _ if locked.is_first_start => Stage::FirstStart,
            Some(flag) if flag.load(Ordering::Relaxed) => Stage::Recovery,
            _ => Stage::Run,
        };
        let key = (point.clone(), stage);
        if locked.passes.len() < POINTS_MAX || locked.passes.contains_key(&key) {
            *locked.passes.entry(key).or_default() += 1;
        }
        let last = locked.last.entry(node).or_default();
        if last.back().is_some_and(|(_, known)| *known == point) {
            last.pop_back();
        } else if last.len() == LAST_POINTS {
            last.pop_front();
        }
        last.push_back((Instant::now(), point.clone()));
        let is_first = |set: &mut ArmedEntry| set.watches(node, stage) && set.count(&point) <= FIRST_PASSES;
        if locked.first_passes.len() < POINTS_MAX && locked.armed_points.iter_mut().any(is_first) {
            locked.first_passes.push((Instant::now(), point.clone()));
        }
        let catching =
            locked.armed_points.iter_mut().find_map(|set| set.catches(node, &point, stage).then_some(set));
        let Some(set) = catching else { return false };
        // If nobody listens any more, the dropped thread goes on.
        let _ = set.arrivals.send(Arrival { node, point, stage, held: hold() });
        true
    }

    fn locked(&self) -> MutexGuard<'_, RegistryState> {
        self.0.lock()
    }
}

/// Follows the changes of files in one start of a node.
#[derive(Clone, Debug)]
pub struct LifeWatch {
    book: Arc<CrashPointRegistry>,
    node: NodeId,
    data: DataView,
    written: WrittenFiles,
    last: HashMap<PathBuf, Operation>,
}

impl LifeWatch {
    pub(crate) fn new(
        book: Arc<CrashPointRegistry>,
        node: NodeId,
        data: DataView,
        written: WrittenFiles,
    ) -> Self {
        Self { book, node, data, written, last: HashMap::new() }
    }
}

impl CallHandler for LifeWatch {
    fn interests(&self) -> &'static [Interest] {
        &[Interest::Changes]
    }

    /// Counts a call, and hands it to an armed crash point that catches it.
    fn takes(&mut self, listener: &Arc<Listener>, call: &Call, file: &FileCall) -> bool {
        let Some(path) = self.data.find(file) else { return false };
        if let (Ok(beside), Some(directory)) = (path.strip_prefix(".."), self.data.directory().parent())
            && !self.written.has_crash_points(directory, beside)
        {
            return false;
        }
        let Some(operation) = file.change(&self.data.directory().join(&path)) else { return false };
        if self.last.len() >= FILES_MAX {
            self.last.clear();
        }
        let point = operation.point(&path.to_string_lossy(), self.last.insert(path.clone(), operation));
        self.book.arrive(self.node, point, || Held::Call(HeldCall::new(listener, call)))
    }
}
