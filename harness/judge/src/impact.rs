//! What a part of a run has cost the clients, in numbers. The checks and the claims only say whether a bound was kept.

use std::borrow::Cow;
use std::ops::Range;
use std::time::{Duration, Instant};

use checker::history::Recording;
use checker::history::{Key, Operation, Outcome};
use checker::params::{Param, Params};
use checker::properties::names::{ISOLATION, LOST_COMMITS};
use checker::properties::{self, Anomalies, Deliveries, Run, count_anomalies_with, count_deliveries};
use checker::verdict::{Budget, Verdict};
use rundir::Nanos;
use suite::{ProgressKind, Suite};

use super::{JudgeLimits, RecordedRun, claims};

/// The time limit for counting the anomalies of a run. It equals the default timeout of a check.
const COUNTING_TIMEOUT: Duration = Duration::from_secs(60);

impl RecordedRun {
    /// The lost updates and the stale reads of the whole run. `None` if not all of the history could be examined.
    pub fn anomalies(&self, suite: &Suite) -> Option<Anomalies> {
        self.anomalies_with(suite, &suite.loss_settings())
    }

    /// Likewise, but a write that was only read, and never acknowledged, does not count as lost.
    pub fn anomalies_of_acknowledged(&self, suite: &Suite) -> Option<Anomalies> {
        let mut settings = suite.loss_settings();
        settings.0.insert("updates".to_owned(), Param::Text("acknowledged".to_owned()));
        self.anomalies_with(suite, &settings)
    }

    fn anomalies_with(&self, suite: &Suite, settings: &Params) -> Option<Anomalies> {
        let history = self.calls_for(LOST_COMMITS, suite);
        self.count(|run, budget| {
            count_anomalies_with(&Run { history: &history, ..*run }, settings, budget).ok()
        })
    }

    /// The verdict of `lost-commits` on the transactions. `isolation` includes that check, but does not report it apart.
    pub fn lost_commits(&self, suite: &Suite) -> Option<Verdict> {
        let history = self.calls_for(ISOLATION, suite);
        let judge = properties::find(LOST_COMMITS)?.judge;
        self.count(|run, budget| {
            Some(judge(&Run { history: &history, ..*run }, &suite.loss_settings(), budget))
        })
    }

    /// The calls that a check judges, without those of a load or of other workloads.
    pub fn calls_for(&self, check: &str, suite: &suite::Suite) -> Cow<'_, Recording> {
        super::mixed::calls_for(check, suite, &self.history)
    }

    /// What became of the elements of all queues, likewise.
    pub fn deliveries(&self) -> Option<Deliveries> {
        self.count(count_deliveries)
    }

    fn count<T>(&self, count: impl FnOnce(&Run<'_>, &Budget<'_>) -> Option<T>) -> Option<T> {
        if self.history_spent.is_some() || self.damage.is_some() {
            return None;
        }
        let begun = Instant::now();
        let expired = || begun.elapsed() > COUNTING_TIMEOUT;
        let budget = Budget { expired: &expired, memory_bytes: JudgeLimits::default().memory };
        count(&Run::of_history(&self.history, self.final_reads_from()), &budget)
    }

    /// The times within `span` in which the clients asked for reads or writes, and none of them got one. `None` if nobody asked,
    /// or if not all of the history was read.
    pub fn outages(&self, of: ProgressKind, span: Range<Nanos>) -> Option<Vec<claims::Stretch>> {
        if self.history_spent.is_some() || span.is_empty() {
            return None;
        }
        claims::outages(self, of, span)
    }

    /// The outages of single keys, which calls of other keys may hide. That is how a dead shard looks.
    pub fn outages_of_keys(&self, of: ProgressKind, span: Range<Nanos>) -> Vec<(&Key, claims::Stretch)> {
        claims::outages_of_keys(self, of, span)
    }

    /// When each write of the workload was sent within `span`, and whether it was answered.
    pub fn workload_writes(&self, span: Range<Nanos>) -> Vec<(Nanos, bool)> {
        let writes = self.history.operations().filter(|call| workloads::is_write(call.op));
        let within = writes
            .filter(|call| call.process.0 < rundir::STEP_PROCESSES_FROM && span.contains(&call.invoked.time));
        within.map(|call| (call.invoked.time, call.acknowledged().is_some())).collect()
    }

    /// The latencies of the writes that were sent and acknowledged within `span`, the shortest first. Then follows a `None` for each
    /// write that has timed out.
    pub fn write_latencies(&self, span: Range<Nanos>) -> Vec<Option<Nanos>> {
        let writes = self.history.operations().filter(|call| workloads::is_write(call.op));
        let is_within = |call: &Operation<'_>| {
            span.contains(&call.invoked.time) && call.completed.is_some_and(|end| span.contains(&end.time))
        };
        let within =
            writes.filter(is_within).filter(|call| !matches!(call.outcome, Some(Outcome::Failed(_))));
        let mut latencies: Vec<_> =
            within.map(|call| Some(call.acknowledged()?.time - call.invoked.time)).collect();
        latencies.sort_unstable_by_key(|latency| latency.unwrap_or(Nanos::MAX));
        latencies
    }
}

#[cfg(test)]
mod tests {
    use checker::history::{Op, ProcessId, Recorder, Reply, Value};
    use rundir::{Phase, PhaseRecord, RunRecord};

    use super::*;

    #[test]
    fn a_lost_write_that_was_only_read_is_not_counted_among_the_acknowledged_ones() {
        let write = |key| Op::Write { key: Key::new(key), value: Value::Int(1) };
        let read = |key, value| (Op::Read { key: Key::new(key) }, Outcome::Ok(Reply::Value(value)));
        let calls = [
            (write("a"), Outcome::Unknown(String::new())),
            read("a", Value::Int(1)),
            (write("b"), Outcome::Ok(Reply::Done)),
            read("a", Value::Nil),
            read("b", Value::Nil),
        ];
        let mut recorder = Recorder::default();
        for (at, (op, outcome)) in (0..).zip(calls) {
            recorder.invoke(at, ProcessId(at), None, op).unwrap();
            recorder.complete(at, ProcessId(at), None, outcome).unwrap();
        }
        let phases = vec![PhaseRecord { phase: Phase::FinalReads, at: 3, events: 6 }];
        let record = Some(RunRecord { phases, ..RunRecord::empty() });
        let run = RecordedRun { history: recorder.finish(), record, ..RecordedRun::default() };
        let text =
            "version: 1\nname: s\nsystem: { use: raftkv }\nworkload: { kind: register }\nduration: 9s\n";
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
        let counts = [run.anomalies(&suite), run.anomalies_of_acknowledged(&suite)];
        assert_eq!(counts.map(|found| found.unwrap().lost_updates), [2, 1]);
    }
}
