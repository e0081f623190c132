//! A recorded run as something to run again.
//!
//! Invariant: nothing here needs the place where the run was recorded. `locate_store` finds its store.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use checker::params::Param;
use episodes::fault_patterns::{WITHIN_FAILOVERS, round};
use judge::{Check, JudgeLimits, Judged, NODES_STAY_UP, Required};
use nemesis::target::Target;
use rundir::audit::START_FILES;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{EndRecord, Phase, RunRecord};
use runs::run_files;
use suite::Suite;
use util::files::named;

/// A run directory that was read.
pub struct Recorded {
    pub dir: RunDir,
    pub plan: Plan,
    pub judged: Judged,
    /// The text of the suite file.
    pub text: String,
    /// A killed run has none.
    pub(super) record: Option<RunRecord>,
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
        let mut judged = Judged::read(&dir)
            .or_else(|_| judge::again(&dir, &JudgeLimits::default()).map(|again| again.judged))?;
        dir.path().clone_into(&mut judged.directory);
        let mut targets = BTreeMap::new();
        targets.extend(dir.ledger_entries()?.into_iter().map(|entry| (entry.id.0, entry.target)));
        let mut plan = dir.plan()?;
        plan.suite.relocate_start_files(dir.file(START_FILES));
        let file = dir.file("suite.yaml");
        let text = fs::read_to_string(&file).map_err(|error| named(&file, error))?;
        Ok(Self { record: dir.record().ok(), dir, plan, judged, text, targets })
    }

    /// The version of the store in the recorded run.
    pub fn version(&self) -> Option<String> {
        self.environment("system")
    }

    /// The fingerprint of the store in the recorded run. Older releases recorded none.
    pub fn fingerprint(&self) -> Option<String> {
        self.environment("fingerprint")
    }

    fn environment(&self, key: &str) -> Option<String> {
        let environment: serde_json::Value = self.dir.read_json("env.json").ok()?;
        Some(environment[key].as_str()?.to_owned())
    }

    /// The plan with the targets of the ledger. A fault that is aimed by a role or by an actor chooses anew, because another node
    /// may lead this time.
    pub fn replay(&self) -> Plan {
        // The recorded command may work only in the folder where it was typed. A copy of a prepared cluster only saved time.
        let mut plan = Plan {
            command: String::new(),
            copy: None,
            save_files_to: None,
            covered_functions: None,
            ..self.plan.clone()
        };
        if !plan.has_steps() {
            plan.faults.retain(|fault| self.targets.contains_key(&fault.id.0));
        }
        for fault in &plan.faults {
            let by_role =
                nemesis::faults::find(&fault.kind).is_none_or(|kind| (kind.needs)(&fault.params).roles);
            let by_event = events::moment::aim(&fault.params, None, plan.suite.system.nodes).is_err()
                || fault.params.0.get("target") == Some(&Param::Text("healed".to_owned()));
            if !by_role
                && !by_event
                && let Some(target) = self.targets.get(&fault.id.0)
            {
                plan.targets.insert(fault.id.0, target.clone());
            }
        }
        plan
    }

    /// For a run that was stopped early: the same plan, with faults that end soon after the time at which it was stopped.
    /// A complete run is never shortened, because a check reports only its first violation, and may hide a later one.
    pub fn short_replay(&self) -> Option<Plan> {
        let suite = &self.plan.suite;
        // Claims are about the whole length of a suite.
        if self.record.as_ref()?.end != EndRecord::Interrupted || !suite.expect.claims().is_empty() {
            return None;
        }
        // A run that was stopped in its warm-up has no healing.
        let stopped = self.start_of(Phase::Healing).or(self.start_of(Phase::Stopping))?;
        let lasted = stopped.saturating_sub(self.start_of(Phase::Faults).unwrap_or(stopped));
        let duration_ns = with_margin(lasted, suite).saturating_add(failover_ns(suite));
        if duration_ns >= suite.duration_ns {
            return None;
        }
        let mut plan = self.replay();
        plan.faults.retain(|fault| fault.at_ns < duration_ns);
        plan.suite.duration_ns = duration_ns;
        // A part of a run cannot gather the evidence that was demanded of the whole.
        plan.suite.thresholds.retain(|bound| bound.measure == "ops_ok" && bound.value <= 1.0);
        plan.demands = plan.demands.of_part();
        Some(plan)
    }

    /// The check whose violation lets a replay stop early: the one that was complete last. `None` if the whole plan must be played,
    /// because a violation has shown only after the healing.
    pub fn last_violation(&self) -> Option<&Check> {
        let mut times = Vec::new();
        for check in self.judged.checks.iter().filter(|check| check.is_violated()) {
            let at = self.time_of(check).filter(|at| check.is_unexpected() && self.is_before_healing(*at))?;
            times.push((at, check));
        }
        times.into_iter().max_by_key(|(at, _)| *at).map(|(_, check)| check)
    }

    /// What a run must test to show that this violation is gone.
    pub fn required(&self, check: &Check) -> Required {
        let until = self.last_violation().and_then(|check| self.time_of(check)).unwrap_or(u64::MAX);
        Required::from_violations(&[check], &self.judged, &self.dir.fault_spans(), until)
            .fitted_to(&self.plan.suite)
    }

    /// Whether the user's own program made calls beside the workload. A replay lacks it, so it cannot show that a violation is gone.
    pub fn had_program(&self) -> bool {
        let guests = self.record.as_ref().and_then(|record| record.guests.as_ref());
        guests.is_some_and(|guests| guests.own_calls > 0 || guests.command.is_some())
    }

    /// When the violation of a check was complete.
    pub fn time_of(&self, check: &Check) -> Option<u64> {
        time_of(check, self.record.as_ref())
    }

    pub fn start_of(&self, phase: Phase) -> Option<u64> {
        run_files::start_of(phase, self.record.as_ref()?)
    }

    pub(super) fn is_before_healing(&self, at: u64) -> bool {
        self.start_of(Phase::Healing).is_none_or(|healing| at <= healing)
    }
}

/// When the violation of a check was complete. Of the nodes that crash, the first one counts.
pub fn time_of(check: &Check, record: Option<&RunRecord>) -> Option<u64> {
    if check.name == NODES_STAY_UP
        && let Some(exit) = record.and_then(|record| record.first_unexpected_exit())
    {
        return Some(exit.at);
    }
    judge::first_violation(std::slice::from_ref(check))
}

/// An estimate of the failover time of the store, from the time that the suite waits for a moment.
pub(super) fn failover_ns(suite: &Suite) -> u64 {
    const USUAL_NS: u64 = 500_000_000;
    let within_ns = suite.faults.as_ref().and_then(|plan| plan.within_ns);
    within_ns.map_or(USUAL_NS * u64::from(suite.system.speed), |ns| ns / WITHIN_FAILOVERS)
}

/// The time to allow for something that has taken `ns` once.
pub(super) fn with_margin(ns: u64, suite: &Suite) -> u64 {
    const FACTOR: f64 = 1.25;
    round(ns as f64 * FACTOR + failover_ns(suite) as f64)
}
