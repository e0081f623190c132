//! Carries planned faults out: chooses when they are due, installs and undoes them beside the clients' work, and keeps
//! the record of what became of each.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use cluster::control::ClusterControl;
use events::moment::aim;
use nemesis::baseline::Difference;
use nemesis::claims::{Claims, FaultId};
use nemesis::fault::{Fault, Injection, TargetChoice};
use nemesis::nemesis::{EndedFault, Healed, Nemesis, NemesisError};
use nemesis::schedule::Planned;
use nemesis::snapshot::ClusterSnapshot;
use nemesis::target::Target;
use records::plan::Plan;
use records::{FaultEvent, FaultLine, Nanos};
use stores::system::NodeId;
use tokio::sync::mpsc::UnboundedSender;

use super::speed::in_true_time;
use super::timeline::Incoming;
use crate::error::{Result, failed};
use crate::recorder::LineFile;

/// The result of a fault, as reported by the task that carried it out.
pub(super) enum FaultReport {
    /// An injection came back.
    Injected { id: u64, result: std::result::Result<Injection, NemesisError>, returned: Instant },
    /// An undoing came back.
    Undone { id: u64, result: std::result::Result<EndedFault, NemesisError>, returned: Instant },
    /// Everything is undone, or not.
    Healed { healed: Healed, returned: Instant },
}

/// The faults of one run.
pub(super) struct FaultRunner {
    nemesis: Arc<Nemesis>,
    planned: BTreeMap<u64, Planned>,
    plan: Plan,
    /// For each fault that was tried: its target, and the time when it was requested.
    tried: BTreeMap<u64, (String, Nanos)>,
    /// The kinds of faults that steps have begun.
    of_steps: BTreeMap<u64, String>,
    record: LineFile,
    incoming: UnboundedSender<Incoming>,
}

impl FaultRunner {
    /// The faults of a plan, with an empty ledger and record in the run directory.
    pub(super) fn new(
        plan: &Plan,
        control: Arc<dyn ClusterControl>,
        directory: &Path,
        incoming: UnboundedSender<Incoming>,
    ) -> Result<Self> {
        let ledger = directory.join("ledger.jsonl");
        let out = std::fs::File::create(&ledger)
            .map_err(|error| failed(format!("{}: {error}", ledger.display())))?;
        let nemesis = Nemesis::new(control, Box::new(out))?;
        let faults = plan.faults.iter().chain(&plan.permanent).map(|one| (one.id.0, one.clone())).collect();
        let record = LineFile::create(&directory.join("faults.jsonl"))?;
        let (nemesis, of_steps) = (Arc::new(nemesis), BTreeMap::new());
        Ok(Self {
            nemesis,
            planned: faults,
            plan: plan.clone(),
            tried: BTreeMap::new(),
            of_steps,
            record,
            incoming,
        })
    }

    /// The nemesis itself, for who takes the steps of a choreography.
    pub(super) fn nemesis(&self) -> Arc<Nemesis> {
        self.nemesis.clone()
    }

    /// Records what became of a fault of a step.
    pub(super) fn of_step(
        &mut self,
        id: u64,
        fault: &str,
        what: &str,
        t: Nanos,
        event: FaultEvent,
    ) -> Result<FaultLine> {
        self.of_steps.insert(id, fault.to_owned());
        self.tried.insert(id, (what.to_owned(), t));
        self.line(t, id, event)
    }

    /// The claims of the active faults.
    pub(super) fn claims(&self) -> Claims {
        self.nemesis.claims()
    }

    /// The nodes that the fault was done to that ended last.
    pub(super) fn let_go(&self) -> Vec<NodeId> {
        self.nemesis.healed()
    }

    /// The faults in force as short texts.
    pub(super) fn active(&self) -> Vec<String> {
        self.nemesis
            .active()
            .iter()
            .map(|entry| format!("{} {}", entry.fault, entry.target.describe()))
            .collect()
    }

    /// Chooses the target of a planned fault and begins to install it. Returns the line if it is skipped at once; a
    /// [`FaultReport`] follows otherwise.
    pub(super) fn inject(
        &mut self,
        id: u64,
        now: Nanos,
        actor: Option<NodeId>,
        snapshot: ClusterSnapshot,
    ) -> Result<Option<FaultLine>> {
        let Some(planned) = self.planned.get(&id) else {
            return Err(failed(format!("the plan has no fault {id}")));
        };
        let (fault, target) = match self.choose(planned, actor, snapshot) {
            Ok(chosen) => chosen,
            Err(why) => {
                self.tried.insert(id, (String::new(), now));
                return self.line(now, id, FaultEvent::Skipped { why }).map(Some);
            }
        };
        self.tried.insert(id, (target.describe(), now));
        match self.nemesis.begin(FaultId(id), &planned.kind, target) {
            Ok(()) => {}
            Err(NemesisError::Conflict(why)) => {
                return self.line(now, id, FaultEvent::Skipped { why }).map(Some);
            }
            Err(error) => return Err(error.into()),
        }
        let (nemesis, incoming) = (self.nemesis.clone(), self.incoming.clone());
        tokio::spawn(async move {
            let result = nemesis.inject(FaultId(id), fault.as_ref()).await;
            let _ = incoming.send(Incoming::Fault(FaultReport::Injected {
                id,
                result,
                returned: Instant::now(),
            }));
        });
        Ok(None)
    }

    /// Makes a fault and chooses its target. `Err` says why it is skipped.
    fn choose(
        &self,
        planned: &Planned,
        actor: Option<NodeId>,
        mut snapshot: ClusterSnapshot,
    ) -> std::result::Result<(Box<dyn Fault>, Target), String> {
        let system = &self.plan.suite.system;
        let kind = nemesis::faults::find(&planned.kind)
            .ok_or_else(|| format!("no fault is called {}", planned.kind))?;
        let settings = in_true_time(&planned.kind, aim(&planned.params, actor, system.nodes)?, system.speed);
        let fault = (kind.build)(&settings, system.nodes.into())?;
        if self.plan.has_steps() {
            // A step may crash a node whose disk an earlier step has made slow.
            snapshot.active.0.retain(|(_, target)| !target.is_ambient());
        }
        match fault.choose(&snapshot, &mut planned.rng()) {
            TargetChoice::Skipped(why) => Err(why),
            TargetChoice::Target(chosen) => {
                let is_free = |target: &&Target| {
                    target.processes().iter().all(|node| snapshot.obstacle(*node).is_none())
                };
                Ok((fault, self.plan.targets.get(&planned.id.0).filter(is_free).cloned().unwrap_or(chosen)))
            }
        }
    }

    /// Whether a fault stays during recovery.
    pub(super) fn has_permanent(&self) -> bool {
        self.plan.permanent.is_some()
    }

    /// Whether a fault lasts for a time, and is no order that is over at once.
    pub(super) fn lasts(&self, id: u64) -> bool {
        self.planned.get(&id).is_some_and(|planned| planned.for_ns > 0)
    }

    /// Begins to undo one fault. A [`FaultReport`] follows.
    pub(super) fn undo(&self, id: u64) {
        let (nemesis, incoming) = (self.nemesis.clone(), self.incoming.clone());
        tokio::spawn(async move {
            let result = nemesis.undo(FaultId(id)).await;
            let _ =
                incoming.send(Incoming::Fault(FaultReport::Undone { id, result, returned: Instant::now() }));
        });
    }

    /// Begins to undo everything. A [`FaultReport`] follows.
    pub(super) fn heal(&self) {
        let (nemesis, incoming) = (self.nemesis.clone(), self.incoming.clone());
        tokio::spawn(async move {
            let healed = nemesis.heal().await;
            let _ = incoming.send(Incoming::Fault(FaultReport::Healed { healed, returned: Instant::now() }));
        });
    }

    /// Has a node started again that a fault has ended, if that fault is over by now.
    pub(super) fn bring_back(&self, node: NodeId) {
        let nemesis = self.nemesis.clone();
        tokio::spawn(async move {
            match nemesis.bring_back(node).await {
                Ok(true) => {
                    tracing::info!("{node} ended late of a fault that was over, and was started again")
                }
                Ok(false) => {}
                Err(error) => tracing::warn!("{node} ended late of a fault that was over: {error}"),
            }
        });
    }

    /// Records how an injection ended. `effective` is when, where the cluster told, and else when it returned.
    pub(super) fn injected(
        &mut self,
        id: u64,
        now: Nanos,
        effective: Nanos,
        result: std::result::Result<Injection, NemesisError>,
    ) -> Result<FaultLine> {
        let requested = self.tried.get(&id).map_or(now, |(_, requested)| *requested);
        let event = match result {
            Ok(Injection::Installed(installed)) => {
                FaultEvent::Installed { requested, effective, proof: installed.proof }
            }
            Ok(Injection::Skipped(why)) => FaultEvent::Skipped { why },
            Ok(Injection::Indeterminate(why)) => FaultEvent::Indeterminate { why },
            // Healing undid it before its injection was begun.
            Err(NemesisError::NotActive(_)) => FaultEvent::Skipped { why: "the faults had ended".to_owned() },
            Err(error) => return Err(error.into()),
        };
        self.line(now, id, event)
    }

    /// Records how an undoing ended; `None` if healing had undone it already.
    pub(super) fn undone(
        &mut self,
        id: u64,
        now: Nanos,
        result: std::result::Result<EndedFault, NemesisError>,
    ) -> Result<Option<FaultLine>> {
        match result {
            Ok(ended) => {
                let event = FaultEvent::Undone { how: ended.undone.done, effect: ended.effect };
                self.line(now, id, event).map(Some)
            }
            Err(NemesisError::NotActive(_)) => Ok(None),
            Err(NemesisError::Stuck(_, why) | NemesisError::Outstanding(_, why)) => {
                self.line(now, id, FaultEvent::Stuck { why }).map(Some)
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Records what healing did. What stays broken, or different from an unharmed cluster, is an error of the harness; what the
    /// cluster itself left undone is not: then it has not recovered for certain.
    pub(super) fn healed(&mut self, now: Nanos, healed: Healed) -> Result<Vec<FaultLine>> {
        let mut lines = Vec::new();
        for (id, ended) in healed.ended {
            let event = FaultEvent::Undone { how: ended.undone.done, effect: ended.effect };
            lines.push(self.line(now, id.0, event)?);
        }
        for (entry, why) in healed.outstanding {
            lines.push(self.line(now, entry.id.0, FaultEvent::Stuck { why })?);
        }
        let broken: Vec<String> = healed
            .broken
            .iter()
            .map(|(entry, why)| format!("{} {}: {why}", entry.fault, entry.target.describe()))
            .collect();
        if !broken.is_empty() {
            return Err(failed(format!("could not undo {}", broken.join("; "))));
        }
        let (processes, links): (Vec<_>, Vec<_>) =
            healed.differences.iter().partition(|difference| matches!(difference, Difference::Process(..)));
        // A node that ended by itself is a finding, and is reported as one.
        for difference in processes {
            tracing::warn!("after healing, {difference}");
        }
        if !links.is_empty() {
            let links: Vec<String> = links.iter().map(ToString::to_string).collect();
            return Err(failed(format!("after healing, {}", links.join("; "))));
        }
        Ok(lines)
    }

    /// Hands the record to the kernel.
    pub(super) fn flush(&mut self) -> Result {
        self.record.flush().map_err(failed)
    }

    fn line(&mut self, t: Nanos, id: u64, event: FaultEvent) -> Result<FaultLine> {
        let planned = self.planned.get(&id).map(|planned| &planned.kind);
        let fault = planned.or(self.of_steps.get(&id)).cloned().unwrap_or_default();
        let what = self.tried.get(&id).map_or_else(String::new, |(what, _)| what.clone());
        let line = FaultLine { t, id, fault, what, event };
        let text = serde_json::to_string(&line)?;
        self.record
            .line(|buffer| {
                buffer.push_str(&text);
                buffer.push('\n');
            })
            .and_then(|()| self.record.flush())?;
        Ok(line)
    }
}
