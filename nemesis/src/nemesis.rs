//! The nemesis of a run: begins, installs, undoes and heals faults, through the ledger.
//!
//! Invariants: the ledger holds a fault before anything is changed for it; a fault is never undone beside its own injection;
//! where faults overlap on a link, every change of that link takes all of them into account, under one lock.
//! It reads no clock and decides nothing: when, what and where are the caller's.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::io::Write;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cluster::control::{ClusterControl, ControlError, Link, LinkRule, ProcessState};
use parking_lot::{Mutex, MutexGuard};
use stores::system::NodeId;

use crate::baseline::{Difference, verify_baseline};
use crate::claims::{Claims, FaultId, stronger};
use crate::fault::{Fault, Injection};
use crate::ledger::{Ledger, LedgerEntry};
use crate::moves::{AfterExit, bring_back, together};
use crate::target::{Before, Effect, Links, NotUndone, Target, Undone, before, effect, undo};

/// How often healing tries what fails, and how long it waits before the second and later tries.
const HEAL_PAUSES: [Duration; 3] = [Duration::ZERO, Duration::from_millis(100), Duration::from_millis(500)];
/// How long healing waits for a node that is still shutting down after SIGTERM. It is the default grace period of Kubernetes.
const SHUTDOWN_LIMIT: Duration = Duration::from_secs(30);

/// Why the nemesis did not do what it was asked to.
#[derive(Debug, thiserror::Error)]
pub enum NemesisError {
    /// The ledger could not be written. Nothing was done for a fault that was about to begin.
    #[error("the fault ledger could not be written: {0}")]
    Ledger(#[from] io::Error),
    #[error("{0} is not active")]
    NotActive(FaultId),
    /// The number is in use, or a node is already under another process fault.
    #[error("{0}")]
    Conflict(String),
    /// The fault could not be undone; it stays in the ledger.
    #[error("{0} could not be undone: {1}")]
    Stuck(FaultId, String),
    /// The cluster did not do its part in undoing the fault; it stays in the ledger.
    #[error("{0} could not be undone: {1}")]
    Outstanding(FaultId, String),
}

/// A fault that is over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndedFault {
    /// Whether it did anything.
    pub effect: Effect,
    pub undone: Undone,
}

#[derive(Debug, Default)]
pub struct Healed {
    /// The faults that were undone, in this order.
    pub ended: Vec<(FaultId, EndedFault)>,
    /// The faults that could not be, with the last error. A harness failure.
    pub broken: Vec<(LedgerEntry, String)>,
    /// The faults that are not undone because the cluster did not do its part, with what it left undone. Whether it is still
    /// of use is for others to find out.
    pub outstanding: Vec<(LedgerEntry, String)>,
    /// The remaining differences from a healthy cluster. With nothing broken, this is what the nodes did by themselves
    /// (a process that exited), or a defect of the harness.
    pub differences: Vec<Difference>,
}

pub struct Nemesis {
    control: Arc<dyn ClusterControl>,
    faults: Mutex<ActiveFaults>,
}

struct ActiveFaults {
    ledger: Ledger,
    slots: BTreeMap<FaultId, Slot>,
    /// The targets of ended faults that may still have a delayed effect: their injection was never confirmed,
    /// or an error that they caused may yet crash a node.
    late: Vec<Target>,
    /// The targets of the fault that ended last.
    healed: Vec<NodeId>,
    /// Nodes that exited because of a fault that was already over, while another fault held them.
    missing: BTreeSet<NodeId>,
}

#[derive(Default)]
struct Slot {
    before: Before,
    certainty: Certainty,
    stage: Stage,
    /// Whether the fault was allowed to hit nodes that another fault holds.
    may_overlap: bool,
    /// Held while the fault is being installed or undone.
    busy: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Certainty {
    #[default]
    Unconfirmed,
    Installed,
}

/// Whether a fault still contributes to the rules of links.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Active,
    Ending,
}

impl Nemesis {
    /// A nemesis for this cluster, with an empty ledger that is written to `out`.
    pub fn new(control: Arc<dyn ClusterControl>, out: Box<dyn Write + Send>) -> Result<Self, NemesisError> {
        Self::with(control, Ledger::new(out)?)
    }

    /// A nemesis that takes over what a ledger file says is still active.
    pub fn resume(
        control: Arc<dyn ClusterControl>,
        out: Box<dyn Write + Send>,
        left: Vec<LedgerEntry>,
    ) -> Result<Self, NemesisError> {
        Self::with(control, Ledger::resume(out, left)?)
    }

    fn with(control: Arc<dyn ClusterControl>, ledger: Ledger) -> Result<Self, NemesisError> {
        let slot =
            |entry: &LedgerEntry| Slot { before: before(&entry.target, control.as_ref()), ..Slot::default() };
        let slots = ledger.active().iter().map(|entry| (entry.id, slot(entry))).collect();
        Ok(Self {
            control,
            faults: Mutex::new(ActiveFaults {
                ledger,
                slots,
                late: Vec::new(),
                healed: Vec::new(),
                missing: BTreeSet::new(),
            }),
        })
    }

    /// The faults that are active, oldest first.
    pub fn active(&self) -> Vec<LedgerEntry> {
        self.faults().ledger.active().to_vec()
    }

    /// The claims of the active faults, for a [`crate::snapshot::ClusterSnapshot`].
    pub fn claims(&self) -> Claims {
        self.faults().all_claims()
    }

    /// The targets of the fault that ended last, for a [`crate::snapshot::ClusterSnapshot`].
    pub fn healed(&self) -> Vec<NodeId> {
        self.faults().healed.clone()
    }

    /// Writes a fault to the ledger. From now on it counts as active, and [`Nemesis::inject`] may follow.
    pub fn begin(&self, id: FaultId, fault: &str, target: Target) -> Result<(), NemesisError> {
        self.enter(LedgerEntry { id, fault: fault.to_owned(), target }, false)
    }

    /// Like [`Nemesis::begin`], but another fault may hold the nodes. A scenario can so kill a node whose disk fails.
    pub fn begin_overlapping(&self, id: FaultId, fault: &str, target: Target) -> Result<(), NemesisError> {
        self.enter(LedgerEntry { id, fault: fault.to_owned(), target }, true)
    }

    /// Ends a fault without undoing it, because a later fault has taken its nodes. Returns whether the fault was active.
    pub fn supersede(&self, id: FaultId) -> bool {
        let mut faults = self.faults();
        let is_active = faults.slots.get(&id).is_some_and(|slot| slot.stage == Stage::Active);
        if is_active {
            faults.end(id);
        }
        is_active
    }

    fn enter(&self, entry: LedgerEntry, may_overlap: bool) -> Result<(), NemesisError> {
        let LedgerEntry { id, ref target, .. } = entry;
        let before = before(target, self.control.as_ref());
        let mut faults = self.faults();
        if faults.slots.contains_key(&id) {
            return Err(NemesisError::Conflict(format!("{id} is active already")));
        }
        let mut held = faults.all_claims();
        held.0.retain(|(_, other)| {
            !other.is_ambient() || std::mem::discriminant(other) == std::mem::discriminant(target)
        });
        // Crash points can be armed for the next start of a node that is down.
        held.0.retain(|(_, other)| !matches!((target, other), (Target::Trapped(_), Target::Down(_))));
        if !may_overlap && let Some(why) = target.processes().iter().find_map(|node| held.conflict(*node)) {
            return Err(NemesisError::Conflict(why));
        }
        faults.ledger.begin(entry)?;
        faults.slots.insert(id, Slot { before, may_overlap, ..Slot::default() });
        Ok(())
    }

    /// Installs a fault that has begun. One that is skipped is over; any other stays active until it is undone, also when
    /// this future is dropped half-way.
    pub async fn inject(&self, id: FaultId, fault: &dyn Fault) -> Result<Injection, NemesisError> {
        let (target, busy) = self.find(id)?;
        let _busy = busy.lock().await;
        if self.faults().slots.get(&id).is_none_or(|slot| slot.stage == Stage::Ending) {
            return Ok(Injection::Skipped("it was undone before it began".to_owned()));
        }
        let injection = match &target {
            Target::Links(cut) => cut.apply(&SharedLinks { nemesis: self, id }),
            _ => fault.inject(&target, self.control.as_ref()).await,
        };
        match injection {
            Injection::Installed(_) => {
                if let Some(slot) = self.faults().slots.get_mut(&id) {
                    slot.certainty = Certainty::Installed;
                }
            }
            Injection::Indeterminate(_) => {}
            Injection::Skipped(_) => {
                self.faults().end(id);
                self.bring_back_missing().await;
            }
        }
        Ok(injection)
    }

    /// Undoes one fault. Waits for its injection where that is still under way. After [`NemesisError::Stuck`] and
    /// [`NemesisError::Outstanding`] it may be tried again.
    pub async fn undo(&self, id: FaultId) -> Result<EndedFault, NemesisError> {
        self.end(id, false).await
    }

    /// Undoes a fault whose nodes the caller has started already. One that has exited since then is not started once more.
    pub async fn hand_back(&self, id: FaultId) -> Result<EndedFault, NemesisError> {
        self.end(id, true).await
    }

    async fn end(&self, id: FaultId, are_started: bool) -> Result<EndedFault, NemesisError> {
        let (target, busy) = self.find(id)?;
        let _busy = busy.lock().await;
        let (before, certainty) = self.faults().ending(id).ok_or(NemesisError::NotActive(id))?;
        let effect = effect(&target, &before, self.control.as_ref());
        let undone = match &target {
            Target::Links(cut) => cut.release(&SharedLinks { nemesis: self, id }),
            Target::Down(_) | Target::DiskEdited(_) if are_started => {
                bring_back(target.processes(), AfterExit::WasStarted, self.control.as_ref()).await
            }
            _ => undo(&target, self.control.as_ref()).await,
        };
        match undone {
            Err(NotUndone::Lever(why)) => Err(NemesisError::Stuck(id, why)),
            Err(NotUndone::Cluster(why)) => Err(NemesisError::Outstanding(id, why)),
            Ok(undone) => {
                self.faults().undone(id, target, certainty);
                self.bring_back_missing().await;
                let effect = undone.effect.clone().unwrap_or(effect);
                Ok(EndedFault { effect, undone })
            }
        }
    }

    /// Leaves a node down that is down: no healing starts it again.
    pub fn abandon(&self, node: NodeId) {
        let mut faults = self.faults();
        let down = |target: &Target| {
            matches!(target, Target::Down(_) | Target::DiskEdited(_)) && target.processes() == [node]
        };
        let entries: Vec<FaultId> =
            faults.ledger.active().iter().filter(|entry| down(&entry.target)).map(|entry| entry.id).collect();
        entries.into_iter().for_each(|id| faults.end(id));
        faults.late.retain(|target| !down(target));
    }

    /// Undoes everything, newest first, tries again what fails, and compares the cluster with an unharmed one.
    pub async fn heal(&self) -> Healed {
        let mut healed = Healed { ended: self.defer_overlapping().await, ..Healed::default() };
        let mut errors: BTreeMap<FaultId, NemesisError> = BTreeMap::new();
        for pause in HEAL_PAUSES {
            let left = self.active();
            if left.is_empty() {
                break;
            }
            if !pause.is_zero() {
                tokio::time::sleep(pause).await;
            }
            let (last, first): (Vec<_>, Vec<_>) =
                left.iter().rev().partition(|entry| entry.target.needs_cluster());
            for entry in first.into_iter().chain(last) {
                match self.undo(entry.id).await {
                    Ok(ended) => healed.ended.push((entry.id, ended)),
                    Err(error) => drop(errors.insert(entry.id, error)),
                }
            }
        }
        self.undo_late_effects().await;
        for entry in self.active() {
            match errors.remove(&entry.id) {
                Some(NemesisError::Outstanding(_, why)) => healed.outstanding.push((entry, why)),
                error => {
                    let why = error.map_or_else(String::new, |error| error.to_string());
                    healed.broken.push((entry, why));
                }
            }
        }
        healed.differences = verify_baseline(self.control.as_ref());
        healed
    }

    /// Ends the faults that have hit a node of another active fault, and leaves their undoing to the end of the healing. Otherwise, a
    /// node would be restarted on a disk that still fails, and the earlier fault would seem to have had no effect.
    async fn defer_overlapping(&self) -> Vec<(FaultId, EndedFault)> {
        let mut ended = Vec::new();
        for LedgerEntry { id, target, .. } in self.active() {
            let Some(busy) = self.faults().lock_if_overlapping(id, &target) else { continue };
            let _busy = busy.lock().await;
            if self.supersede(id) {
                let effect = Effect::Seen("in force until the healing".to_owned());
                ended.push((
                    id,
                    EndedFault { effect, undone: Undone::new("after the other faults of its node") },
                ));
                self.faults().late.push(target);
            }
        }
        ended
    }

    /// Starts the nodes that another fault held when they exited late, if none does any more.
    async fn bring_back_missing(&self) {
        let missing = std::mem::take(&mut self.faults().missing);
        for node in missing {
            if let Err(error) = self.bring_back(node).await {
                tracing::warn!("{node} crashed from a fault that was already over: {error}");
            }
        }
    }

    /// Restarts a node that exited because of a fault that is over by now. Returns whether it did. One that another fault holds comes
    /// back when that ends. What ran on a spare host does not, and neither does a removed member.
    pub async fn bring_back(&self, node: NodeId) -> Result<bool, ControlError> {
        // An undoing that is under way may have seen it alive.
        let undoing = self.faults().undoing(node);
        if let Some(busy) = undoing {
            drop(busy.lock().await);
        }
        if !self.control.nodes().contains(&node) || self.control.process(node) != ProcessState::Down {
            return Ok(false);
        }
        if self.claims().holder(node).is_some() {
            self.faults().missing.insert(node);
            return Ok(false);
        }
        if self.control.is_outside(node) {
            return Ok(false);
        }
        match self.control.start(node).await {
            Ok(()) => Ok(true),
            // Somebody else has started it meanwhile.
            Err(ControlError::WrongState(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Undoes the faults that may have had a delayed effect once more. For example, a node that ignored
    /// SIGTERM for a long time may have exited since. A node that is still shutting down is awaited, because
    /// nothing would restart it after the run's last call.
    async fn undo_late_effects(&self) {
        let late = std::mem::take(&mut self.faults().late);
        let nodes =
            late.iter().flat_map(Target::processes).filter(|node| self.control.is_shutting_down(**node));
        together(nodes.map(|node| self.control.wait_down(*node, SHUTDOWN_LIMIT)).collect()).await;
        let free = |target: &Target| {
            let claims = self.claims();
            target.processes().iter().all(|node| claims.holder(*node).is_none())
        };
        for target in late.iter().filter(|target| !target.processes().is_empty() && free(target)) {
            if let Err(why) = undo(target, self.control.as_ref()).await {
                tracing::warn!("{} could not be undone: {why}", target.describe());
            }
        }
    }

    fn find(&self, id: FaultId) -> Result<(Target, Arc<tokio::sync::Mutex<()>>), NemesisError> {
        let faults = self.faults();
        let entry = faults.ledger.active().iter().find(|entry| entry.id == id);
        let found = entry.and_then(|entry| Some((entry.target.clone(), faults.slots.get(&id)?.busy.clone())));
        found.ok_or(NemesisError::NotActive(id))
    }

    fn faults(&self) -> MutexGuard<'_, ActiveFaults> {
        self.faults.lock()
    }
}

impl ActiveFaults {
    /// The claims of all active faults, including those that are being undone.
    fn all_claims(&self) -> Claims {
        Claims(self.ledger.active().iter().map(|entry| (entry.id, entry.target.clone())).collect())
    }

    /// The claims of the other faults on the rules of links. Faults that are being undone no longer count.
    fn claims_beside(&self, id: FaultId) -> Claims {
        let counts = |other: FaultId| {
            other != id && self.slots.get(&other).is_some_and(|slot| slot.stage == Stage::Active)
        };
        let entries = self.ledger.active().iter().filter(|entry| counts(entry.id));
        Claims(entries.map(|entry| (entry.id, entry.target.clone())).collect())
    }

    /// The lock of a fault that shares a node with another active fault; `None` for any other fault.
    fn lock_if_overlapping(&self, id: FaultId, target: &Target) -> Option<Arc<tokio::sync::Mutex<()>>> {
        let slot = self.slots.get(&id).filter(|slot| slot.may_overlap)?;
        let others = self.claims_beside(id);
        target.processes().iter().any(|node| others.holder(*node).is_some()).then(|| slot.busy.clone())
    }

    /// A fault was undone.
    fn undone(&mut self, id: FaultId, target: Target, certainty: Certainty) {
        let touched = target.family().touched();
        if !touched.is_empty() {
            self.healed = touched;
        }
        if certainty == Certainty::Unconfirmed || target.family().may_crash_late() {
            self.late.push(target);
        }
        self.end(id);
    }

    /// The lock that is held while the process fault of this node is being undone; `None` at other times.
    fn undoing(&self, node: NodeId) -> Option<Arc<tokio::sync::Mutex<()>>> {
        let slot = self.slots.get(&self.all_claims().holder(node)?)?;
        (slot.stage == Stage::Ending).then(|| slot.busy.clone())
    }

    /// Marks a fault as being undone, so that it no longer contributes to the rules of links.
    fn ending(&mut self, id: FaultId) -> Option<(Before, Certainty)> {
        let slot = self.slots.get_mut(&id)?;
        slot.stage = Stage::Ending;
        Some((slot.before.clone(), slot.certainty))
    }

    /// Forgets a fault that has no effect any more. A failure to write the ledger is only logged: a reader of
    /// the file would undo the fault once more, which is harmless.
    fn end(&mut self, id: FaultId) {
        self.slots.remove(&id);
        if let Err(error) = self.ledger.end(id) {
            tracing::warn!("the end of {id} could not be written to the fault ledger: {error}");
        }
    }
}

/// Combines the rules of one fault with those of the other active faults.
struct SharedLinks<'a> {
    nemesis: &'a Nemesis,
    id: FaultId,
}

impl Links for SharedLinks<'_> {
    fn set(&self, rules: &[(Link, LinkRule)]) -> Result<Instant, ControlError> {
        // The lock is held while the switch is updated, or two overlapping faults could each set what was right before
        // the other moved.
        let faults = self.nemesis.faults();
        let others = faults.claims_beside(self.id);
        let rules: Vec<(Link, LinkRule)> =
            rules.iter().map(|(link, rule)| (*link, stronger(*rule, others.rule(*link)))).collect();
        self.nemesis.control.set_links(&rules)
    }

    fn rule(&self, link: Link) -> LinkRule {
        self.nemesis.control.link(link).0
    }
}
