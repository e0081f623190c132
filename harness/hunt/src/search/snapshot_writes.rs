//! Measures how many writes a node must miss until its return needs a snapshot. The filler of later episodes has that size.
//!
//! The amounts grow by a factor of four, and the large ones get runs of their own, because their writes take most of the time.

use episodes::calibration::writes_before_install;
use episodes::episode::{self, Episode};
use episodes::strategy::Strategy;
use rundir::WritesRecord;
use runs::workers::{Job, task};
use util::exit::Failure;

use super::Hunt;

/// The filler of each absence, run by run, and whether the peers restart after it.
/// The last one exceeds the 10,240 entries that hashicorp/raft keeps by default.
const PROBES: [(&[u64], bool); 4] =
    [(&[100, 400, 1600], false), (&[400], true), (&[6400], false), (&[12_800], false)];

impl Hunt<'_> {
    pub(super) async fn measure_snapshot_writes(&self) -> Result<(), Failure> {
        task::until(|| self.has_begun.get() || self.is_time_over()).await;
        if !self.has_begun.get() || !self.subject().can_measure_snapshot_writes() {
            return Ok(());
        }
        if let Some(earlier) = self.earlier_calibration().filter(|earlier| earlier.snapshot_writes.is_some())
        {
            self.use_snapshot_writes(earlier.snapshot_writes, earlier.snapshot_writes_with_restart);
            return Ok(());
        }
        self.measured().is_measuring_snapshots = true;
        let result = self.probe_snapshots().await;
        self.measured().is_measuring_snapshots = false;
        result
    }

    async fn probe_snapshots(&self) -> Result<(), Failure> {
        for (amounts, restarts_peers) in PROBES {
            let subject = self.subject();
            let Some(suite) = episode::snapshot_probe(&subject, amounts, restarts_peers) else { continue };
            if !self.has_room_for_extras() {
                break;
            }
            let (plan, text) = self.measuring_plan(Episode::new(&suite, &subject)?.suite, 1)?;
            let Some(run) = self.measure(Strategy::Calibration, Job::new(plan, text)).await? else { break };
            self.take_measurement(&run).await?;
            let Some(record) = &run.record else { break };
            match writes_before_install(record) {
                Some(writes) if restarts_peers => self.use_snapshot_writes(None, Some(writes)),
                Some(writes) => {
                    self.use_snapshot_writes(Some(writes), subject.snapshot_writes_with_restart);
                    break;
                }
                None => {}
            }
            // A store that is too slow for this filler would not take a larger one in time either.
            if record.writes.len() < amounts.len() || !record.writes.iter().all(WritesRecord::is_complete) {
                break;
            }
        }
        Ok(())
    }

    fn use_snapshot_writes(&self, writes: Option<u64>, with_restart: Option<u64>) {
        let measured = &mut self.measured();
        measured.is_measuring_snapshots = false;
        (measured.record.snapshot_writes, measured.record.snapshot_writes_with_restart) =
            (writes, with_restart);
        self.change_subject(|subject| {
            (subject.snapshot_writes, subject.snapshot_writes_with_restart) = (writes, with_restart)
        });
    }
}
