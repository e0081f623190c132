//! The limits of the host that a run meets: a disk with little room, and too little processor time.
//!
//! Invariant: a cluster that does not come up under such a limit is not blamed on its store file.

use std::io;
use std::path::Path;
use std::sync::OnceLock;

use cluster::cluster::Cluster;
use cluster::running_clock;
use rundir::layout::RunDir;
use rundir::{EndRecord, Limitation, Overload, RunRecord, log_tail, mentions_space};

use super::clock::RunClock;

/// The overload that ends the run. A process records only one run.
static OVERLOAD: OnceLock<Overload> = OnceLock::new();

/// Interrupts the run after a lasting overload, because its waits leave out frozen time and might never end.
pub(super) fn end_at_overload(interrupt: impl FnOnce() + Send + 'static) {
    tokio::spawn(async move {
        let overload = running_clock::lasting_overload().await;
        OVERLOAD.get_or_init(|| overload);
        interrupt();
    });
}

pub(super) fn is_overloaded() -> bool {
    OVERLOAD.get().is_some()
}

/// Writes the record of a run, with the limits that it has met so far.
pub(super) fn write(
    record: &mut RunRecord,
    cluster: &Cluster,
    clock: RunClock,
    dir: &RunDir,
) -> io::Result<()> {
    let low_disk = cluster.low_host_disk(&|instant| clock.at(instant));
    record.limitations.retain(|known| !matches!(known, Limitation::LowHostDisk(_)));
    record.limitations.extend(low_disk.map(Limitation::LowHostDisk));
    note_overload(record, OVERLOAD.get().copied());
    crate::limitations::renew_filled_layer(record, cluster);
    record.versions = cluster.versions_run().into_iter().collect();
    crate::node_repairs::note(record, cluster, clock);
    dir.write_record(record)
}

/// Ends the record of a cluster that has not come up in time, if an overload explains that. Returns whether one does.
pub(super) fn blame_overload(record: &mut RunRecord) -> bool {
    note_overload(record, running_clock::overload());
    if has_overload(record) {
        record.end = EndRecord::Interrupted;
    }
    has_overload(record)
}

pub(super) fn has_overload(record: &RunRecord) -> bool {
    record.limitations.iter().any(|known| matches!(known, Limitation::Overload(_)))
}

/// Keeps the first overload of a run.
fn note_overload(record: &mut RunRecord, overload: Option<Overload>) {
    if !has_overload(record) {
        record.limitations.extend(overload.map(Limitation::Overload));
    }
}

/// Says that the host's disk may have caused this failure of a cluster without faults, if so. `directory` has its `nodes`.
pub fn lack_of_room(cluster: &Cluster, directory: &Path, failure: &str) -> Option<String> {
    let disk = cluster.low_host_disk(&|_| 0)?;
    let is_cause = disk.is_nearly_full() || mentions_space(failure) || log_tail::mentions_space(directory);
    is_cause.then(|| format!("{disk}\n{}\n{failure}", disk.amounts()))
}
