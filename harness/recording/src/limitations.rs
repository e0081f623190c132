//! Asks the cluster for the limitations of raftcheck that a run has met. Those of the host are in `host_limits.rs`.
//!
//! Invariant: of two limitations with the same effect, the one that gives the better reason comes first.

use cluster::cluster::Cluster;
use rundir::{FilledDisk, Limitation, RunRecord};

/// The limitations that are known even if the cluster never came up.
pub(super) fn of_any_run(cluster: &Cluster) -> Vec<Limitation> {
    let of_faults = [
        cluster.are_disks_unused().then_some(Limitation::UnusedDisks),
        cluster.is_reach_unknown().then_some(Limitation::UnknownReach),
        cluster.possibly_unreached_data().map(Limitation::PossiblyUnreachedData),
        cluster.has_stalls_in_stripped_file().then_some(Limitation::StallsInStrippedFile),
    ];
    let unreached = cluster.unreached_data().into_iter().map(Limitation::UnreachedData);
    unreached.chain(of_faults.into_iter().flatten()).chain(of_files(cluster)).collect()
}

/// Adds the limitations that matter to a history.
pub(super) fn note_end_of_history(record: &mut RunRecord, cluster: &Cluster) {
    record.limitations.extend(cluster.unscaled_time().map(|why| Limitation::UnscaledTime { why }));
    note_skipped_logs(record, cluster.skipped_log_bytes());
}

pub(super) fn note_skipped_logs(record: &mut RunRecord, bytes: Option<u64>) {
    record.limitations.retain(|known| !matches!(known, Limitation::SkippedLogs { .. }));
    record.limitations.extend(bytes.map(|bytes| Limitation::SkippedLogs { bytes }));
}

/// Renews the limitations that bear on exits and deaths, which still count after the history is closed.
pub(super) fn renew_for_exits(record: &mut RunRecord, cluster: &Cluster) {
    use Limitation::{Breakpoint, FilledDisk, InterruptibleNode, NearlyFilledDisk, UntracedProcess};
    record.limitations.retain(|known| {
        !matches!(
            known,
            FilledDisk(_) | NearlyFilledDisk(_) | InterruptibleNode(_) | Breakpoint { .. } | UntracedProcess
        )
    });
    record.limitations.extend(of_files(cluster));
    record.limitations.extend(cluster.breakpoint_doubt().map(|why| Breakpoint { why }));
    record.limitations.extend((!cluster.sees_all_deaths()).then_some(UntracedProcess));
}

/// The ways in which raftcheck may have failed a node's calls on its files.
fn of_files(cluster: &Cluster) -> impl Iterator<Item = Limitation> {
    let limitations = [
        cluster.filled_disk().map(Limitation::FilledDisk),
        cluster.nearly_filled_disk().map(Limitation::NearlyFilledDisk),
        cluster.interruptible_node().map(Limitation::InterruptibleNode),
    ];
    limitations.into_iter().flatten()
}

pub(super) fn has_filled_disk(record: &RunRecord) -> bool {
    record.limitations.iter().any(|known| matches!(known, Limitation::FilledDisk(_)))
}

/// The simulated disk that a node has filled, or else the one that a node has found nearly full.
pub(super) fn small_disk(record: &RunRecord) -> Option<FilledDisk> {
    record.limitations.iter().find_map(|known| match known {
        Limitation::FilledDisk(disk) | Limitation::NearlyFilledDisk(disk) => Some(*disk),
        _ => None,
    })
}
