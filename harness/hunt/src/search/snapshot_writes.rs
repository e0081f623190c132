//! Measures how many writes a node must miss until its return needs a snapshot. The filler of later episodes has that size.
//!
//! The amounts grow by a factor of four, and the large ones get runs of their own, because their writes take most of the time.

use episodes::episode::{self, Episode};
use episodes::strategy::Strategy;
use events::moment::Moment;
use rundir::{RunRecord, WritesRecord};
use runs::workers::{Job, task};
use util::exit::Failure;

use super::Hunt;

/// The filler of each absence, run by run. The last one exceeds the 10,240 entries that hashicorp/raft keeps by default.
const AMOUNTS: [&[u64]; 3] = [&[100, 400, 1600], &[6400], &[12_800]];

impl Hunt<'_> {
    pub(super) async fn measure_snapshot_writes(&self) -> Result<(), Failure> {
        task::until(|| self.has_begun.get() || self.is_time_over()).await;
        if !self.has_begun.get() || !self.subject().can_measure_snapshot_writes() {
            return Ok(());
        }
        if let Some(writes) = self.earlier_calibration().and_then(|earlier| earlier.snapshot_writes) {
            self.use_snapshot_writes(writes);
            return Ok(());
        }
        self.measured().is_measuring_snapshots = true;
        let result = self.probe_snapshots().await;
        self.measured().is_measuring_snapshots = false;
        result
    }

    async fn probe_snapshots(&self) -> Result<(), Failure> {
        for amounts in AMOUNTS {
            let subject = self.subject();
            let Some(suite) = episode::snapshot_probe(&subject, amounts) else { break };
            if !self.has_room_for_extras() {
                break;
            }
            let (plan, text) = self.measuring_plan(Episode::new(&suite, &subject)?.suite, 1)?;
            let Some(run) = self.measure(Strategy::Calibration, Job::new(plan, text)).await? else { break };
            self.take_measurement(&run).await?;
            let Some(record) = &run.record else { break };
            if let Some(writes) = writes_before_install(record) {
                self.use_snapshot_writes(writes);
                break;
            }
            // A store that is too slow for this filler would not take a larger one in time either.
            if record.writes.len() < amounts.len() || !record.writes.iter().all(WritesRecord::is_complete) {
                break;
            }
        }
        Ok(())
    }

    fn use_snapshot_writes(&self, writes: u64) {
        self.measured().record.snapshot_writes = Some(writes);
        self.change_subject(|subject| subject.snapshot_writes = Some(writes));
    }
}

/// The size of the last fill that began before the first snapshot was installed.
fn writes_before_install(record: &RunRecord) -> Option<u64> {
    let first_fill = record.writes.first()?.at;
    let mut moments = record.moment_times.iter();
    let install = moments.find(|seen| seen.moment == Moment::Install && seen.at > first_fill)?;
    let fill = record.writes.iter().rfind(|fill| fill.at < install.at)?;
    Some(fill.step.writes().min(fill.acknowledged))
}

#[cfg(test)]
mod tests {
    use rundir::MomentRecord;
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
