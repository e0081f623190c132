//! The suites that measure a store, and the record of their results. The module `calibration` of a hunt's search runs them.

use std::hash::{DefaultHasher, Hash, Hasher};

use events::moment::Moment;
use judge::{JudgeLimits, Judged};
use rundir::RunRecord;
use rundir::layout::RunDir;
use runs::LateCode;
use runs::failover;
use serde::{Deserialize, Serialize};
use stores::described::Keeps;
use suite::Suite;

use super::fault_patterns::{WITHIN_FAILOVERS, round};
use super::subject::Subject;
use super::value_sizes::ValueRange;

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000_000_000;
/// The assumed failover time of a store whose change of leaders cannot be seen.
const ASSUMED_FAILOVER_NS: u64 = SECOND;
const FAILOVER_NS_MIN: u64 = 100 * MILLISECOND;
/// The wall-clock time that a call gets while nobody knows how long it takes.
const CALL_TIMEOUT_NS: u64 = 10 * SECOND;
/// The load during a measurement. It is light, so that it does not slow the failover down.
const CALLS_PER_SECOND: f64 = 20.0;
const CLIENTS_PER_NODE: usize = 2;
/// A smaller cluster has no majority without its leader.
const FAILOVER_NODES_MIN: u16 = 3;
const SLOW_START_NS: u64 = 10 * SECOND;

/// The result of a calibration. The next hunt uses it if the store, its version and its code are the same.
/// The failover time is only a record: hunts take it from the cache that all commands share.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Calibration {
    /// A hash of what was measured.
    pub of: String,
    /// The fingerprint of the store. Earlier releases wrote none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
    #[serde(default, skip_serializing_if = "LateCode::is_empty")]
    pub late_code: LateCode,
    /// `None`: no other node was seen to take over.
    pub failover_ns: Option<u64>,
    /// The median time of a call, in wall-clock time.
    pub call_ns: u64,
    /// From the start to a cluster that works, in wall-clock time. 0 if a copy of its files does not shorten that.
    pub start_ns: u64,
    /// The highest speed that a hunt may choose. It is 1 after faster clocks have harmed the store.
    pub speed: u32,
    /// `None` if the store was not probed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub values: Option<ValueRange>,
    /// How many writes a node must miss until it needs a snapshot. `None` if that was not seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot_writes: Option<u64>,
    /// How many writes a node must miss until it needs a snapshot, if its peers restart after them. `None` if that was not seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot_writes_with_restart: Option<u64>,
}

impl Subject {
    /// The value of [`Calibration::of`] for this version of the store, and the speed that the user has given.
    pub fn calibration_key(&self, version: &str, speed: Option<u32>) -> String {
        let mut hasher = DefaultHasher::new();
        (format!("{:?}", self.suite().system), version, self.sizes[0], speed).hash(&mut hasher);
        format!("{:016x}", hasher.finish())
    }

    /// Times all faults for this failover time, or for an assumed one.
    pub fn set_failover(&mut self, failover_ns: Option<u64>) {
        self.fails_over = failover_ns.is_some() && self.shows_failover();
        self.failover_ns = round(failover_ns.unwrap_or(ASSUMED_FAILOVER_NS).max(FAILOVER_NS_MIN) as f64);
    }

    pub fn shows_failover(&self) -> bool {
        self.sizes[0] >= FAILOVER_NODES_MIN && failover::is_measurable(&self.measuring_suite(1).system)
    }

    /// Whether a start takes long, and also longer than a step of an episode waits for it.
    pub fn starts_slowly(&self) -> bool {
        self.start_ns > SLOW_START_NS.max(WITHIN_FAILOVERS * self.failover_ns)
    }

    /// Whether a run can show after how many writes a node needs a snapshot.
    pub fn can_measure_snapshot_writes(&self) -> bool {
        super::grown::is_audited(self)
            && self.fails_over
            && self.moments().any(|moment| moment == Moment::Install)
    }

    /// Whether it is worth trying to start episodes from the files of a prepared cluster.
    pub fn may_gain_from_copy(&self) -> bool {
        let facts = self.suite().system.facts();
        self.start_ns > SLOW_START_NS
            && facts.keeps != Keeps::Nothing
            && !facts.repair.has_start
            && self.varied.is_empty()
    }

    /// A suite without faults, which shows whether the store runs at this speed. The samples of the failover time are made from it.
    pub fn measuring_suite(&self, speed: u32) -> Suite {
        let mut suite = Suite {
            name: "hunt".to_owned(),
            cell: None,
            faults: None,
            duration_ns: MILLISECOND,
            ..self.suite().clone()
        };
        let facts = suite.system.facts();
        self.set_size(&mut suite, self.sizes[0]);
        suite.system.speed = speed;
        suite.workload.rate =
            Some(facts.limits.rate().map_or(CALLS_PER_SECOND, |most| most.min(CALLS_PER_SECOND)));
        suite.workload.clients = (CLIENTS_PER_NODE * facts.serving(self.sizes[0]).len())
            .min(facts.limits.clients.unwrap_or(usize::MAX));
        suite.workload.op_timeout_ns =
            CALL_TIMEOUT_NS.max(facts.limits.timeout_ns.unwrap_or(0)).saturating_mul(speed.into());
        suite.quiesce_ns = suite.quiesce_ns.max(suite.workload.op_timeout_ns);
        suite
    }
}

/// The median time of the acknowledged calls.
pub fn median_call_ns(judged: &Judged) -> Option<u64> {
    let again = RunDir::open(&judged.directory).and_then(|dir| judge::again(&dir, &JudgeLimits::default()));
    let calls = again.iter().flat_map(|again| again.recorded.history.operations());
    let mut times: Vec<u64> =
        calls.filter_map(|call| Some(call.acknowledged()?.time.saturating_sub(call.invoked.time))).collect();
    times.sort_unstable();
    times.get(times.len().saturating_sub(1) / 2).copied()
}

/// The remark of a hunt that gives up a speed.
pub fn speed_remark(speed: u32, why: &str) -> String {
    format!(
        "the hunt went on at 1x, because a run at {speed}x said: {}",
        why.lines().next().unwrap_or_default()
    )
}

/// The size of the last fill that began before the first snapshot was installed.
pub fn writes_before_install(record: &RunRecord) -> Option<u64> {
    let first_fill = record.writes.first()?.at;
    let mut moments = record.moment_times.iter();
    let install = moments.find(|seen| seen.moment == Moment::Install && seen.at > first_fill)?;
    let fill = record.writes.iter().rfind(|fill| fill.at < install.at)?;
    Some(fill.step.writes().min(fill.acknowledged))
}

#[cfg(test)]
mod tests {
    use rundir::{MomentRecord, WritesRecord};
    use suite::WritesStep;

    use super::*;

    #[test]
    fn the_amount_is_that_of_the_absence_which_ended_with_a_snapshot() {
        let fill = |(at, writes)| WritesRecord {
            acknowledged: writes,
            ..WritesRecord::new(WritesStep::Fill { writes, within_ns: 1 }, at, None)
        };
        let amount = |installs: &[u64]| {
            let install = |at: &u64| MomentRecord {
                moment: Moment::Install,
                node: serde_json::from_str("2").unwrap(),
                at: *at,
            };
            writes_before_install(&RunRecord {
                writes: [(10, 100), (20, 400), (30, 1600)].map(fill).to_vec(),
                moment_times: installs.iter().map(install).collect(),
                ..RunRecord::empty()
            })
        };
        assert_eq!([amount(&[]), amount(&[5]), amount(&[5, 25, 35])], [None, None, Some(400)]);
    }
}
