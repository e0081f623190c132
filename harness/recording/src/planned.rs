//! The event loop's part in the faults of a plan: it hands them to the executor when the director says so, beside the clients' work.

use director::{DirectorEvent, RunEnd};
use events::moment::Moment;
use nemesis::claims::FaultId;
use nemesis::fault::Injection;
use rundir::Nanos;
use stores::system::NodeId;

use super::error::{Result, failed};
use super::event_loop::{EventLoop, Incoming};
use super::faults::FaultRequest;

/// What a task has done about faults.
pub(super) enum FaultReport {
    /// A planned fault is in force, in full or in part.
    Installed {
        id: u64,
    },
    Skipped {
        id: u64,
    },
    /// A fault has ended that lasted for a time.
    Ended,
    /// Everything is undone.
    Healed,
    /// Nothing that the director must know.
    Nothing,
}

impl EventLoop {
    pub(super) fn inject(&mut self, now: Nanos, id: u64, actor: Option<NodeId>) -> Result<Option<RunEnd>> {
        let planned = self.plan.fault(id).ok_or_else(|| failed(format!("the plan has no fault {id}")))?;
        let request = FaultRequest {
            kind: &planned.kind,
            settings: &planned.params,
            actor,
            recorded: self.plan.targets.get(&id),
            random: &mut planned.rng(),
        };
        let installing = match self.faults.aim(request, self.snapshot()) {
            Ok(aimed) => self.faults.begin(FaultId(id), aimed),
            Err(why) => {
                self.faults.skip(FaultId(id), &planned.kind, why)?;
                return self.handle_at(now, DirectorEvent::Skipped { id });
            }
        };
        self.state.entries.under_way += 1;
        self.spawn(async move {
            Incoming::Fault(installing.await.map(|injection| match injection {
                Injection::Skipped(_) => FaultReport::Skipped { id },
                _ => FaultReport::Installed { id },
            }))
        });
        Ok(None)
    }

    pub(super) fn undo(&self, id: u64) {
        // An order is over at once, and its end is no moment.
        let faults = self.faults.clone();
        let lasts = self.plan.fault(id).is_some_and(|fault| fault.for_ns > 0);
        self.spawn(async move {
            let ended = faults.end(FaultId(id)).await;
            Incoming::Fault(ended.map(|event| {
                if event.is_some() && lasts { FaultReport::Ended } else { FaultReport::Nothing }
            }))
        });
    }

    pub(super) fn heal(&self) {
        let faults = self.faults.clone();
        let steps = self.scripted.as_ref().map(|scripted| scripted.executor.clone());
        self.spawn(async move {
            let healed = match steps {
                Some(steps) => steps.finish().await,
                None => faults.heal().await,
            };
            Incoming::Fault(healed.map(|()| FaultReport::Healed))
        });
    }

    pub(super) fn take_report(&mut self, now: Nanos, report: FaultReport) -> Result<Option<RunEnd>> {
        if matches!(report, FaultReport::Installed { .. } | FaultReport::Skipped { .. }) {
            self.state.entries.under_way -= 1;
        }
        match report {
            FaultReport::Installed { id } => self.handle_at(now, DirectorEvent::Installed { id }),
            FaultReport::Skipped { id } => self.handle_at(now, DirectorEvent::Skipped { id }),
            FaultReport::Healed => self.handle_at(now, DirectorEvent::Healed),
            FaultReport::Ended => match self.faults.nemesis.healed().first() {
                Some(actor) => self.moment(Moment::Healed, *actor, now),
                None => Ok(None),
            },
            FaultReport::Nothing => Ok(None),
        }
    }
}
