//! A recorded run as something to run again: as its plan, or as a suite of steps.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use basics::files::named;
use checker::params::Param;
use judge::{JudgeLimits, Judged};
use nemesis::target::Target;
use records::plan::{Plan, moment_of};
use records::rundir::RunDir;
use suite::{FaultPlan, FaultStep, FaultUse, SEED, Suite, WHEN};

use super::storms::round;

/// A run directory that was read.
pub struct Recorded {
    pub plan: Plan,
    pub judged: Judged,
    /// The text of the suite file.
    pub text: String,
    /// The target of each fault that was begun.
    targets: BTreeMap<u64, Target>,
}

impl Recorded {
    /// Reads a run directory. A run without a verdict is judged first.
    pub fn read(path: &Path) -> io::Result<Self> {
        let dir = RunDir::open(path).map_err(|error| named(path, error))?;
        if dir.is_going_on() {
            return Err(named(path, io::Error::other("this run is still going on; wait for its end")));
        }
        let judged = Judged::read(&dir)
            .or_else(|_| judge::again(&dir, &JudgeLimits::default()).map(|again| again.judged))?;
        let mut targets = BTreeMap::new();
        targets.extend(dir.ledger_entries()?.into_iter().map(|entry| (entry.id.0, entry.target)));
        let (plan, file) = (dir.plan()?, dir.file("suite.yaml"));
        let text = fs::read_to_string(&file).map_err(|error| named(&file, error))?;
        Ok(Self { plan, judged, text, targets })
    }

    /// The plan with the targets of the ledger. A fault that is aimed by a role or by an actor chooses anew, because another node
    /// may lead this time.
    pub fn replay(&self) -> Plan {
        // The recorded command may work only in the folder where it was typed.
        let mut plan = Plan { command: String::new(), copy: None, ..self.plan.clone() };
        if !plan.has_steps() {
            plan.faults.retain(|fault| self.targets.contains_key(&fault.id.0));
        }
        for fault in &plan.faults {
            let by_role =
                nemesis::faults::find(&fault.kind).is_none_or(|kind| (kind.needs)(&fault.params).roles);
            let by_event = events::moment::aim(&fault.params, None, plan.suite.system.nodes).is_err()
                || fault.params.0.get("target") == Some(&Param::Text("healed".to_owned()));
            if let Some(target) = self.targets.get(&fault.id.0).filter(|_| !by_role && !by_event) {
                plan.targets.insert(fault.id.0, target.clone());
            }
        }
        plan
    }

    /// The suite with its faults as steps, up to the first violation. `None` for a choreography.
    pub fn as_steps(&self) -> Option<Suite> {
        let mut suite = self.plan.suite.clone();
        if suite.script.is_some() || self.plan.has_steps() {
            return suite.script.is_none().then_some(suite);
        }
        let until = self.judged.first_violation.unwrap_or(u64::MAX);
        let (mut steps, mut now) = (Vec::new(), 0);
        for fault in self.replay().faults.iter().filter(|fault| fault.at_ns <= until) {
            steps.push(FaultStep::Delay(round(fault.at_ns.saturating_sub(now) as f64)));
            steps.extend(moment_of(fault).map(FaultStep::Wait));
            now = fault.at_ns;
            let mut settings = fault.params.clone();
            let lasts = round(fault.for_ns as f64);
            settings.0.entry("for".to_owned()).and_modify(|range| *range = Param::Range(lasts, lasts));
            settings.0.remove(WHEN);
            settings.0.insert(SEED.to_owned(), Param::Count(fault.seed));
            steps.push(FaultStep::Fault(FaultUse { fault: fault.kind.clone(), weight: 1, settings }));
        }
        let (within_ns, permanent) =
            suite.faults.take().map_or((None, None), |faults| (faults.within_ns, faults.permanent));
        suite.faults = Some(FaultPlan { within_ns, permanent, ..FaultPlan::of_steps(steps) });
        Some(suite)
    }
}
