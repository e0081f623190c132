//! The one executor of faults. Mixes, `faults: steps` and scenarios all begin and end their faults here.
//!
//! Invariant: a fault is in the ledger before anything is changed for it, and all that becomes of it is a line of `faults.jsonl`.
//! Deliberately absent: when a fault is due, which is the director's decision.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::sync::Arc;

use checker::params::Params;
use cluster::control::ClusterControl;
use events::moment::aim;
use nemesis::baseline::Difference;
use nemesis::claims::FaultId;
use nemesis::fault::{Fault, Injection, TargetChoice};
use nemesis::nemesis::{EndedFault, Nemesis, NemesisError};
use nemesis::node_fault::{NodeFault, NodeFaultKind};
use nemesis::snapshot::ClusterSnapshot;
use nemesis::target::{Effect, Target};
use nemesis::target_selector::{TargetRequest, TargetSelector};
use parking_lot::{Mutex, MutexGuard};
use rand::Rng;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{FaultEvent, FaultLine, Nanos, RunEvent};
use stores::system::NodeId;

use super::clock::RunClock;
use super::error::{Result, failed};
use super::member_log::MemberLog;
use super::output;
use super::recorder::LineFile;
use super::speed::in_real_time;

/// A fault of the registry that is due, and has no target yet.
pub(super) struct FaultRequest<'a, R> {
    pub(super) kind: &'a str,
    pub(super) settings: &'a Params,
    /// The node of the last moment, for targets such as `actor`.
    pub(super) actor: Option<NodeId>,
    /// The target that it had in the run that is replayed.
    pub(super) recorded: Option<&'a Target>,
    pub(super) random: &'a mut R,
}

/// How the lines of `faults.jsonl` name a fault.
#[derive(Clone, Default)]
struct FaultLabel {
    kind: String,
    /// The target in words.
    what: String,
    /// The target without the words that only repeat the kind of the fault.
    bare_target: String,
}

impl FaultLabel {
    fn of_target(kind: &str, target: &Target) -> Self {
        Self { kind: kind.to_owned(), what: target.describe(), bare_target: target.describe_after(kind) }
    }

    /// For a target that needs no more words than these.
    fn new(kind: &str, what: String) -> Self {
        Self { kind: kind.to_owned(), bare_target: what.clone(), what }
    }
}

/// A fault with its target. Each notation of faults is decoded to this form.
pub(super) struct AimedFault {
    label: FaultLabel,
    pub(super) target: Target,
    fault: Box<dyn Fault>,
    /// Whether it may hit a node that another fault holds.
    may_overlap: bool,
}

impl AimedFault {
    /// A fault whose target a step has named.
    pub(super) fn at(target: Target, kind: &str, what: String) -> Self {
        let fault = Box::new(Given(target.clone()));
        Self { label: FaultLabel::new(kind, what), fault, target, may_overlap: false }
    }

    pub(super) fn overlapping(self) -> Self {
        Self { may_overlap: true, ..self }
    }

    /// A process fault of a node that a step has named.
    pub(super) fn at_node(fault: NodeFault) -> Self {
        Self {
            label: FaultLabel::new(fault.kind.name(), fault.node.to_string()),
            target: fault.target(),
            fault: Box::new(fault),
            may_overlap: true,
        }
    }
}

/// What has a node running again that a step had taken down or paused.
#[derive(Clone, Copy)]
pub(super) enum RestoredBy {
    Step,
    /// A crash point restarts its victim after `down`, whatever else has hit the node meanwhile.
    OtherFault,
}

struct Given(Target);

impl Fault for Given {
    fn choose(&self, _: &ClusterSnapshot, _: &mut dyn Rng) -> TargetChoice {
        TargetChoice::Target(self.0.clone())
    }
}

pub(super) struct FaultExecutor {
    pub(super) nemesis: Nemesis,
    pub(super) members: Arc<MemberLog>,
    control: Arc<dyn ClusterControl>,
    selector: Mutex<TargetSelector>,
    clock: RunClock,
    nodes: u16,
    /// How many hosts a fault may name. A scenario can name the spare ones too.
    hosts: u16,
    /// Whether an author has put the faults in order. One of them may then crash a node whose disk an earlier one has made slow.
    is_ordered: bool,
    record: Mutex<Record>,
}

struct Record {
    file: LineFile,
    /// Each fault so far.
    known: BTreeMap<FaultId, FaultLabel>,
    /// The entries of the ledger for which nothing was injected. The record does not show them as faults.
    reserved: BTreeSet<FaultId>,
}

impl FaultExecutor {
    /// Makes an empty ledger and record in the run directory.
    pub(super) fn new(
        plan: &Plan,
        control: Arc<dyn ClusterControl>,
        members: Arc<MemberLog>,
        dir: &RunDir,
        clock: RunClock,
    ) -> Result<Self> {
        let ledger = dir.file("ledger.jsonl");
        let ledger = File::create(&ledger).map_err(|error| util::files::named(&ledger, error))?;
        let record = Record {
            file: LineFile::create(&dir.file("faults.jsonl"))?,
            known: BTreeMap::new(),
            reserved: BTreeSet::new(),
        };
        let system = &plan.suite.system;
        let is_scripted = plan.suite.script.is_some();
        Ok(Self {
            nemesis: Nemesis::new(Arc::clone(&control), Box::new(ledger))?,
            members,
            control,
            selector: Mutex::new(TargetSelector::new(system.facts(), plan.seed)),
            clock,
            nodes: system.nodes,
            hosts: system.nodes + if is_scripted { system.spares } else { 0 },
            is_ordered: is_scripted || plan.has_steps(),
            record: Mutex::new(record),
        })
    }

    /// Makes a fault and chooses its target. `Err` says why it has none now.
    pub(super) fn aim(
        &self,
        request: FaultRequest<'_, impl Rng + Clone>,
        mut snapshot: ClusterSnapshot,
    ) -> std::result::Result<AimedFault, String> {
        let FaultRequest { kind, settings, actor, recorded, random } = request;
        let entry = nemesis::faults::find(kind).ok_or_else(|| format!("no fault is called {kind}"))?;
        let written = aim(settings, actor, self.nodes)?;
        let settings = in_real_time(entry, written.clone(), self.clock.speed());
        if self.is_ordered {
            snapshot.active.0.retain(|(_, target)| !target.is_ambient());
        }
        let shot = TargetRequest {
            kind: entry,
            settings: &settings,
            hosts: self.hosts.into(),
            shard: &|node| self.control.shard(node),
        };
        let mut selector = self.selector.lock();
        // A report gives all times by the clocks of the nodes, so it describes the same choice with the delays as they were written.
        let mut as_written = None;
        if settings != written {
            // This choice works on copies, so it does not change the real one below.
            let request = TargetRequest { settings: &written, ..shot };
            as_written = selector.clone().aim(&request, &snapshot, &mut random.clone()).ok();
        }
        let (fault, chosen) = selector.aim(&shot, &snapshot, random)?;
        // A replay keeps the recorded target, unless something now stands in the way at one of its nodes.
        let is_free =
            |target: &&Target| target.processes().iter().all(|node| snapshot.obstacle(*node).is_none());
        let target = recorded.filter(is_free).unwrap_or(&chosen).clone();
        let label = match as_written {
            Some((_, described)) if target == chosen => FaultLabel::of_target(kind, &described),
            _ => FaultLabel::of_target(kind, &target),
        };
        Ok(AimedFault { label, target, fault, may_overlap: false })
    }

    /// A number for a fault that is in no plan. Begin the fault before the next `await`.
    pub(super) fn next_id(&self) -> FaultId {
        FaultId(self.record().known.last_key_value().map_or(1, |(last, _)| last.0 + 1))
    }

    /// Records a fault that has found no target.
    pub(super) fn skip(&self, id: FaultId, kind: &str, why: String) -> Result {
        self.record().known.insert(id, FaultLabel::new(kind, String::new()));
        self.write(id, FaultEvent::Skipped { why })
    }

    /// Writes a fault to the ledger at once, so that the next fault sees its claims. The future installs it.
    pub(super) fn begin(
        self: &Arc<Self>,
        id: FaultId,
        aimed: AimedFault,
    ) -> impl Future<Output = Result<Injection>> + use<> {
        let AimedFault { label, target, fault, may_overlap } = aimed;
        let requested = self.clock.now();
        let this = Arc::clone(self);
        let begun = if may_overlap {
            self.nemesis.begin_overlapping(id, &label.kind, target.clone())
        } else {
            self.nemesis.begin(id, &label.kind, target.clone())
        };
        if begun.is_ok() {
            self.members.begin_fault(&target);
        }
        self.record().known.insert(id, label);
        async move {
            let injected = match begun {
                Ok(()) => this.nemesis.inject(id, fault.as_ref()).await,
                Err(error) => Err(error),
            };
            let injection = match injected {
                Ok(injection) => injection,
                Err(NemesisError::Conflict(why)) => Injection::Skipped(why),
                // Healing undid it before its injection was begun.
                Err(NemesisError::NotActive(_)) => Injection::Skipped("the faults had ended".to_owned()),
                Err(error) => return Err(error.into()),
            };
            let event = match injection.clone() {
                Injection::Installed(installed) => {
                    let effective =
                        installed.effective.map_or_else(|| this.clock.now(), |at| this.clock.at(at));
                    FaultEvent::Installed { requested, effective, proof: installed.proof }
                }
                Injection::Skipped(why) => FaultEvent::Skipped { why },
                Injection::Indeterminate(why) => FaultEvent::Indeterminate { why },
            };
            this.write(id, event)?;
            Ok(injection)
        }
    }

    /// Undoes a fault. Returns `Undone` or `Stuck`, or `None` if it is not in force.
    pub(super) async fn end(&self, id: FaultId) -> Result<Option<FaultEvent>> {
        self.record_end(id, self.nemesis.undo(id).await, None)
    }

    /// Ends a fault without undoing it, because a later fault of this kind has taken its node.
    pub(super) fn supersede(&self, id: FaultId, later: &str) -> Result {
        if !self.nemesis.supersede(id) {
            return Ok(());
        }
        let effect = Effect::Seen("in force until then".to_owned());
        self.write(id, FaultEvent::Undone { how: format!("a `{later}` took its place"), effect })
    }

    /// Gives a node an entry in the ledger, so that healing starts it if it is down. That is no fault, until [`Self::confirm`] says so.
    pub(super) fn reserve(&self, node: NodeId) -> Result<FaultId> {
        let id = self.next_id();
        let kill = NodeFault { node, kind: NodeFaultKind::Kill };
        self.nemesis.begin(id, kill.kind.name(), kill.target())?;
        let mut record = self.record();
        record.known.insert(id, FaultLabel::new(kill.kind.name(), node.to_string()));
        record.reserved.insert(id);
        Ok(id)
    }

    /// Records a reserved entry as a fault, because its node has accepted the order to kill itself.
    pub(super) fn confirm(&self, id: FaultId, requested: Nanos, proof: String) -> Result {
        self.record().reserved.remove(&id);
        self.write(id, FaultEvent::Installed { requested, effective: self.now(), proof })
    }

    pub(super) fn now(&self) -> Nanos {
        self.clock.now()
    }

    /// Ends a fault whose node runs again. That the node runs is no sign that the fault had no effect.
    pub(super) async fn hand_back(&self, id: FaultId, by: RestoredBy) -> Result<Option<FaultEvent>> {
        let effect = match by {
            RestoredBy::Step => "until a step had it running again",
            RestoredBy::OtherFault => "until another fault restarted it",
        };
        self.record_end(id, self.nemesis.hand_back(id).await, Some(Effect::Seen(effect.to_owned())))
    }

    fn record_end(
        &self,
        id: FaultId,
        ended: std::result::Result<EndedFault, NemesisError>,
        effect: Option<Effect>,
    ) -> Result<Option<FaultEvent>> {
        let event = match ended {
            Ok(ended) => {
                FaultEvent::Undone { how: ended.undone.done, effect: effect.unwrap_or(ended.effect) }
            }
            Err(NemesisError::NotActive(_)) => return Ok(None),
            Err(NemesisError::Stuck(_, why) | NemesisError::Outstanding(_, why)) => FaultEvent::Stuck { why },
            Err(error) => return Err(error.into()),
        };
        self.write(id, event.clone())?;
        Ok(Some(event))
    }

    /// Undoes everything. What stays broken, or different from an unharmed cluster, is an error of the harness. What the cluster
    /// itself has left undone is not: then it has not recovered for certain.
    pub(super) async fn heal(&self) -> Result {
        let healed = self.nemesis.heal().await;
        for (id, ended) in healed.ended {
            self.write(id, FaultEvent::Undone { how: ended.undone.done, effect: ended.effect })?;
        }
        for (entry, why) in healed.outstanding {
            self.write(entry.id, FaultEvent::Stuck { why })?;
        }
        let broken = healed
            .broken
            .iter()
            .map(|(entry, why)| format!("{} {}: {why}", entry.fault, entry.target.describe()));
        if !healed.broken.is_empty() {
            return Err(failed(format!("could not undo {}", broken.collect::<Vec<_>>().join("; "))));
        }
        let mut links = Vec::new();
        for difference in healed.differences {
            match difference {
                // A node that exited by itself is a violation, and is reported as one.
                Difference::Process(..) => tracing::warn!("after healing, {difference}"),
                _ => links.push(difference.to_string()),
            }
        }
        if links.is_empty() { Ok(()) } else { Err(failed(format!("after healing, {}", links.join("; ")))) }
    }

    /// Starts a node again that a fault has ended, if that fault is over by now.
    pub(super) async fn bring_back(&self, node: NodeId) {
        match self.nemesis.bring_back(node).await {
            Ok(true) => {
                tracing::info!("{node} crashed from a fault that was already over, and was started again")
            }
            Ok(false) => {}
            Err(error) => tracing::warn!("{node} crashed from a fault that was already over: {error}"),
        }
    }

    /// The faults in force as short texts.
    pub(super) fn active(&self) -> Vec<String> {
        let reserved = self.record().reserved.clone();
        self.nemesis
            .active()
            .iter()
            .filter(|entry| !reserved.contains(&entry.id))
            .map(|entry| format!("{} {}", entry.fault, entry.target.describe_after(&entry.fault)))
            .collect()
    }

    fn write(&self, id: FaultId, event: FaultEvent) -> Result {
        let mut record = self.record();
        if record.reserved.contains(&id) && matches!(event, FaultEvent::Undone { .. }) {
            return Ok(());
        }
        let FaultLabel { kind: fault, what, bare_target } =
            record.known.get(&id).cloned().unwrap_or_default();
        let line = FaultLine { t: self.clock.now(), id: id.0, fault, what, target: Some(bare_target), event };
        record.file.json(&line)?;
        output::event(&RunEvent::Fault { at: line.t, text: line.text() });
        Ok(())
    }

    fn record(&self) -> MutexGuard<'_, Record> {
        self.record.lock()
    }
}
