//! Adds a finished episode to the result of its hunt.
//!
//! Invariant: a drawn episode counts if any of its faults struck. That one of them was skipped is usual, and only the sums can tell
//! whether a kind of fault never works.

use std::fs;

use basics::exit::Exit;
use judge::Judged;
use records::{FaultEvent, FaultLine, Phase, RunRecord};
use suite::Suite;

use super::exercise::{self, Exercised, Needs, Skipped};
use super::subject::Faults;
use super::summary::Summary;

/// An episode that came to its end.
pub(super) struct Finished<'a> {
    pub(super) suite: &'a Suite,
    pub(super) faults: Faults,
    pub(super) judged: &'a Judged,
    pub(super) record: Option<&'a RunRecord>,
}

impl Finished<'_> {
    pub(super) fn add_to(&self, summary: &mut Summary) {
        let mut exercised = self.exercised();
        summary.episodes += 1;
        summary.calls += self.judged.calls.ok;
        for name in self.record.iter().flat_map(|record| record.moments.keys()) {
            summary.reached.entry(name.clone()).and_modify(|count| *count += 1);
        }
        let lines = fs::read_to_string(self.judged.directory.join("faults.jsonl")).unwrap_or_default();
        for line in lines.lines().filter_map(|line| serde_json::from_str::<FaultLine>(line).ok()) {
            match line.event {
                FaultEvent::Installed { .. } => *summary.faults.entry(line.fault).or_default() += 1,
                FaultEvent::Skipped { why } => {
                    summary.faults.entry(line.fault.clone()).or_default();
                    exercised.skipped.entry(line.fault).or_insert(Skipped { count: 0, why }).count += 1;
                }
                _ => {}
            }
        }
        summary.exercised.get_or_insert_default().add(exercised);
    }

    fn exercised(&self) -> Exercised {
        let mut exercised = Exercised {
            calls: self.judged.calls.ok,
            leader_changes: self.judged.exercised.leader_changes,
            restarts: self.judged.exercised.restarts.unwrap_or(0),
            needs: Needs { calls: self.calls_needed(), ..Needs::default() },
            ..Exercised::default()
        };
        if matches!(self.judged.exit, Exit::AsExpected | Exit::Thresholds | Exit::Vacuous | Exit::Differs) {
            match self.vacuity() {
                Some(why) => exercised.vacuous.extend([(why, 1)]),
                None => exercised.counting = 1,
            }
        }
        exercised
    }

    /// Why the episode has tested nothing.
    fn vacuity(&self) -> Option<String> {
        if self.judged.exit == Exit::Vacuous {
            return Some(self.judged.headline.clone());
        }
        let is_idle = self.faults != Faults::AsWritten && self.judged.exercised.struck.is_empty();
        is_idle.then(|| "no fault struck".to_owned())
    }

    /// A suite that runs as it is has thresholds of its own.
    fn calls_needed(&self) -> u64 {
        let start = |phase| Some(self.record?.phases.iter().find(|one| one.phase == phase)?.at);
        match (start(Phase::Faults), start(Phase::Healing)) {
            (Some(begin), Some(end)) if self.faults != Faults::AsWritten => {
                exercise::calls_needed(self.suite.workload.rate, end.saturating_sub(begin))
            }
            _ => 0,
        }
    }
}
