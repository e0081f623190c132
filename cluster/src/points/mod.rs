//! Crash points in any program: each kind of change that a node makes to its data directory.
//!
//! The kernel asks before each such call. The [`CrashPointRegistry`] counts it, and hands it to an [`ArmedCrashPoint`] that waits for it. The cluster strikes.
//! Invariant: a call that nobody strikes goes on unchanged.

mod held;
mod name;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::calls::{Call, DataView, FileCall, Hearer, Listener, Operation};
use crate::system::NodeId;
pub(crate) use held::HeldCall;
pub use name::{ANY, advice, is_pattern, without_numbers};

/// A store with more points than these has random names for its files.
const POINTS_MAX: usize = 1000;
/// The last operation is kept for so many files.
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

/// Whether the call is carried out before the blow.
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

/// The order to strike nodes at points.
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
    /// How often it strikes, each time at another point.
    pub strikes: u64,
    /// How long the first node waits at a point for the others. 0: it is struck alone.
    pub together_ms: u64,
    /// How long a struck node stays down, or its call waits.
    pub down_ms: u64,
}

#[deprecated = "renamed to `ArmedCrashPoint`"]
pub type Trap = ArmedCrashPoint;

#[deprecated = "renamed to `CrashEffect`"]
pub type Blow = CrashEffect;

/// What was injected at one point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CrashPointHit {
    pub at: Instant,
    pub point: String,
    pub stage: Stage,
    pub nodes: Vec<NodeId>,
    pub blow: CrashEffect,
    pub side: Side,
    /// What a power failure has lost.
    pub losses: Vec<String>,
}

/// A call that waits at a point of a trap.
pub(crate) struct Arrival {
    pub(crate) node: NodeId,
    pub(crate) point: String,
    pub(crate) stage: Stage,
    pub(crate) call: HeldCall,
}

/// The points of one cluster, and the traps at them.
#[derive(Debug)]
pub(crate) struct CrashPointRegistry(Mutex<RegistryState>);

#[derive(Debug)]
struct RegistryState {
    is_first_start: bool,
    passes: BTreeMap<(String, Stage), u64>,
    traps: Vec<ArmedEntry>,
    strikes: Vec<CrashPointHit>,
    last: BTreeMap<NodeId, VecDeque<(Instant, String)>>,
}

#[derive(Debug)]
struct ArmedEntry {
    trap: ArmedCrashPoint,
    arrivals: mpsc::UnboundedSender<Arrival>,
    passed: u64,
    used: BTreeSet<String>,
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
    fn catches(&mut self, node: NodeId, point: &str, stage: Stage) -> bool {
        if !self.trap.nodes.contains(&node) || self.trap.stage.is_some_and(|wanted| wanted != stage) {
            return false;
        }
        match &mut self.state {
            ArmedState::Open => {
                if self.used.contains(point) || !self.trap.points.iter().any(|one| name::fits(one, point)) {
                    return false;
                }
                self.passed += 1;
                if self.passed <= self.trap.skip {
                    return false;
                }
                self.used.insert(point.to_owned());
                self.state = match self.trap.together_ms {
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
        let (passes, traps, strikes, last) = Default::default();
        Arc::new(Self(Mutex::new(RegistryState { is_first_start: true, passes, traps, strikes, last })))
    }

    /// Sets a trap. The receiver gets the calls that it catches, and ends when the trap is taken away.
    pub(crate) fn set(&self, trap: ArmedCrashPoint) -> mpsc::UnboundedReceiver<Arrival> {
        let (arrivals, receiver) = mpsc::unbounded_channel();
        let set = ArmedEntry { trap, arrivals, passed: 0, used: BTreeSet::new(), state: ArmedState::Open };
        self.pages().traps.push(set);
        receiver
    }

    pub(crate) fn take_away(&self, trap: &ArmedCrashPoint) {
        self.pages().traps.retain(|set| set.trap != *trap);
    }

    /// Lets a trap catch calls again, or no more of them.
    pub(crate) fn set_open(&self, trap: &ArmedCrashPoint, is_open: bool) {
        for set in self.pages().traps.iter_mut().filter(|set| set.trap == *trap) {
            set.state = if is_open { ArmedState::Open } else { ArmedState::Shut };
        }
    }

    pub(crate) fn end_first_start(&self) {
        self.pages().is_first_start = false;
    }

    pub(crate) fn note(&self, strike: CrashPointHit) {
        self.pages().strikes.push(strike);
    }

    pub(crate) fn strikes(&self) -> Vec<CrashPointHit> {
        self.pages().strikes.clone()
    }

    pub(crate) fn passes(&self) -> BTreeMap<(String, Stage), u64> {
        self.pages().passes.clone()
    }

    /// The last points that a node has come to, oldest first.
    pub(crate) fn take_last(&self, node: NodeId) -> VecDeque<(Instant, String)> {
        self.pages().last.remove(&node).unwrap_or_default()
    }

    fn pages(&self) -> MutexGuard<'_, RegistryState> {
        // A panic can leave no more than a count behind.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Follows the changes of files in one start of a node.
#[derive(Clone, Debug)]
pub struct LifeWatch {
    book: Arc<CrashPointRegistry>,
    node: NodeId,
    data: DataView,
    is_recovering: Arc<AtomicBool>,
    last: HashMap<PathBuf, Operation>,
}

impl LifeWatch {
    pub(crate) fn new(
        book: Arc<CrashPointRegistry>,
        node: NodeId,
        data: PathBuf,
        is_recovering: Arc<AtomicBool>,
    ) -> Self {
        Self { book, node, data: DataView::of(data), is_recovering, last: HashMap::new() }
    }
}

impl Hearer for LifeWatch {
    fn wants_all(&self) -> bool {
        true
    }

    /// Counts a call, and hands it to a trap that catches it.
    fn takes(&mut self, listener: &Arc<Listener>, call: &Call, file: &FileCall) -> bool {
        let Some(path) = self.data.find(file) else { return false };
        let Some(operation) = file.change(&self.data.directory().join(&path)) else { return false };
        if self.last.len() >= FILES_MAX {
            self.last.clear();
        }
        let point = operation.point(&path.to_string_lossy(), self.last.insert(path.clone(), operation));
        let mut pages = self.book.pages();
        let stage = match () {
            () if pages.is_first_start => Stage::FirstStart,
            () if self.is_recovering.load(Ordering::Relaxed) => Stage::Recovery,
            () => Stage::Run,
        };
        let key = (point.clone(), stage);
        if pages.passes.len() < POINTS_MAX || pages.passes.contains_key(&key) {
            *pages.passes.entry(key).or_default() += 1;
        }
        let node = self.node;
        let last = pages.last.entry(node).or_default();
        if last.back().is_some_and(|(_, known)| *known == point) {
            last.pop_back();
        } else if last.len() == LAST_POINTS {
            last.pop_front();
        }
        last.push_back((Instant::now(), point.clone()));
        let catching = pages.traps.iter_mut().find_map(|set| set.catches(node, &point, stage).then_some(set));
        let Some(set) = catching else { return false };
        // If nobody listens any more, the dropped call goes on.
        let _ = set.arrivals.send(Arrival { node, point, stage, call: HeldCall::new(listener, call) });
        true
    }
}
