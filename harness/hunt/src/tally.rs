//! Adds a finished episode to the result of its hunt.
//!
//! Invariant: a drawn episode counts if any of its faults was injected. It is usual that one of them is skipped, and only the sums can tell
//! whether a kind of fault never works.

use std::collections::BTreeSet;

use episodes::exercised::{self, ExercisedTotals, Needs, Skipped};
use episodes::scope::Scope;
use episodes::situations::observed::Reached;
use episodes::subject::FaultSource;
use events::moment::Moment;
use judge::{CallSuccess, Check, Judged, Required};
use rundir::{FaultOutcome, Intervention, Phase, RepairCause, RunRecord, without_numbers};
use runs::run_files;
use suite::Suite;
use util::exit::Exit;
use util::files::shown;

use super::summary::Summary;

/// How many kinds of trouble in the logs a hunt lists.
const LOGGED_MAX: usize = 8;

/// An episode that came to its end.
pub(super) struct Finished<'a> {
    pub(super) suite: &'a Suite,
    pub(super) faults: FaultSource,
    /// Whether it is a run of a kept suite.
    pub(super) is_retest: bool,
    /// Whether it has measured the failover time. Its faults are always the same and it has no audit, so a pass needs other episodes.
    pub(super) is_measurement: bool,
    pub(super) judged: &'a Judged,
    pub(super) record: Option<&'a RunRecord>,
    pub(super) reached: &'a Reached,
}

impl Finished<'_> {
    pub(super) fn add_to(&self, summary: &mut Summary) {
        let mut exercised = self.exercised();
        summary.episodes += 1;
        summary.calls += self.judged.calls.ok;
        summary.leaks.add_episode(self.judged);
        for name in self.record.into_iter().flat_map(reached_moments) {
            // The result lists only the moments that the subject has.
            if let Some(count) = summary.reached.get_mut(name) {
                *count += 1;
            }
        }
        for (message, is_reached) in &self.judged.exercised.assertions {
            *summary.assertions.entry(message.clone()).or_default() += u64::from(*is_reached);
        }
        self.add_logged_lines(summary);
        self.add_interventions(summary);
        if let Some((zh, en)) = self.record.and_then(judge::unknown_reach) {
            summary.add_remark(zh, en);
        }
        self.count_evidence(&mut exercised, &mut summary.scope);
        for span in run_files::fault_spans(self.judged) {
            match span.outcome {
                FaultOutcome::Installed { .. } => *summary.faults.entry(span.kind).or_default() += 1,
                FaultOutcome::Skipped { why } => {
                    summary.faults.entry(span.kind.clone()).or_default();
                    exercised.skipped.entry(span.kind).or_insert(Skipped { count: 0, why }).count += 1;
                }
                _ => {}
            }
        }
        summary.exercised.get_or_insert_default().add(exercised);
    }

    /// Lines that differ only in their numbers count as one.
    fn add_logged_lines(&self, summary: &mut Summary) {
        for line in &self.judged.exercised.logged {
            let shape = without_numbers(line);
            let known = summary.logged.keys().find(|known| without_numbers(known) == shape).cloned();
            if known.is_some() || summary.logged.len() < LOGGED_MAX {
                let line = known.unwrap_or_else(|| line.clone());
                // The run of a violation is removed as soon as its finding has a simpler one.
                if !self.judged.checks.iter().any(Check::is_unexpected) {
                    summary.logged_runs.entry(line.clone()).or_insert_with(|| shown(&self.judged.directory));
                }
                *summary.logged.entry(line).or_default() += 1;
            }
        }
    }

    fn add_interventions(&self, summary: &mut Summary) {
        for intervention in self.record.iter().flat_map(|record| &record.interventions) {
            let (zh, en) = match intervention {
                Intervention::Restart { .. } => (
                    "有节点在磁盘错误后停止工作，已将其重启",
                    "nodes made no progress after a disk error, and were restarted",
                ),
                Intervention::Repair { cause: RepairCause::MajorityLost, .. } => (
                    "失去多数派之后集群没有恢复，因此执行了 `repair`",
                    "the cluster stayed down after the majority had been lost, so its `repair` was run",
                ),
                Intervention::Repair { cause: RepairCause::DiskFull, .. } => (
                    "磁盘写满之后集群没有恢复，因此执行了 `repair`",
                    "the cluster stayed down after a disk had been full, so its `repair` was run",
                ),
                Intervention::Repair { .. } => (
                    "所有节点都停止过之后集群没有恢复，因此执行了 `repair`",
                    "the cluster stayed down after all nodes had been down, so its `repair` was run",
                ),
            };
            summary.add_remark(zh, en);
        }
    }

    fn exercised(&self) -> ExercisedTotals {
        let is_violated = self.judged.checks.iter().any(Check::is_violated);
        ExercisedTotals {
            call_success: if is_violated {
                CallSuccess::default()
            } else {
                self.judged.exercised.call_success.clone()
            },
            calls: self.judged.calls.ok,
            leader_changes: self.judged.exercised.leader_changes,
            restarts: self.judged.exercised.restarts.unwrap_or(0),
            needs: Needs { calls: self.calls_needed(), ..Needs::default() },
            ..ExercisedTotals::default()
        }
    }

    /// Adds what this episode has tested to `totals` and `scope`.
    /// An episode without a verdict is counted elsewhere, as undecided.
    fn count_evidence(&self, totals: &mut ExercisedTotals, scope: &mut Scope) {
        let Judged { exit, exercised, checks, .. } = self.judged;
        if !matches!(exit, Exit::AsExpected | Exit::Thresholds | Exit::Vacuous | Exit::Differs) {
            return;
        }
        let required =
            if self.faults == FaultSource::AsWritten { Required::verdict() } else { Required::any_fault() };
        // An episode ends at its violation, which may be an accepted one. If that came before any fault, the episode has tested none.
        let had_fault = self.faults == FaultSource::AsWritten || !exercised.struck.is_empty();
        match exercised.covers(&required) {
            _ if had_fault && checks.iter().any(Check::is_violated) => {
                scope.add_failure(self.suite, exercised)
            }
            Ok(covered) => scope.add_pass(self.suite, exercised, &covered),
            // The suite of a fixed bug says nothing about how well the hunt went.
            Err(_) if self.is_retest && exercised.missed_aim().is_some() => return,
            Err(_) if !had_fault => {
                totals.vacuous.insert("no fault was injected".to_owned(), 1);
                return;
            }
            Err(omission) => {
                totals.vacuous.insert(omission.to_string(), 1);
                totals.unreached_data.clone_from(&exercised.unreached_data);
                return;
            }
        }
        scope.add_pairs(self.reached);
        totals.counting = u64::from(!self.is_measurement);
    }

    /// The number of answered calls that this episode must contribute to a pass. It is 0 for a measurement,
    /// and for a suite that runs as written, which has thresholds of its own.
    fn calls_needed(&self) -> u64 {
        let start = |phase| run_files::start_of(phase, self.record?);
        match (start(Phase::Faults), start(Phase::Healing)) {
            (Some(begin), Some(end)) if self.faults != FaultSource::AsWritten && !self.is_measurement => {
                exercised::calls_needed(self.suite.workload.rate, end.saturating_sub(begin))
            }
            _ => 0,
        }
    }
}

/// The names of the moments of a run. Its record has the moment `leader` only if a step has waited for it.
fn reached_moments(record: &RunRecord) -> BTreeSet<&str> {
    let mut names: BTreeSet<&str> = record.moments.keys().map(String::as_str).collect();
    if record.leaders.as_ref().is_some_and(|leaders| !leaders.is_empty()) {
        names.insert(Moment::Leader.name());
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_with_a_leader_has_reached_that_moment_although_no_step_waited_for_it() {
        let with = |leaders| RunRecord { leaders: Some(leaders), ..RunRecord::empty() };
        let leader = serde_json::from_str(r#"{ "node": 1, "at": 0 }"#).unwrap();
        assert_eq!(reached_moments(&with(vec![leader])), BTreeSet::from(["leader"]));
        assert_eq!(reached_moments(&with(Vec::new())), BTreeSet::new());
    }
}
