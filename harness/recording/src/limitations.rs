//! Asks the cluster for the limitations of raftcheck that a run has met. Those of the host are in `host_limits.rs`.
//!
//! Invariant: of two limitations with the same effect, the one that gives the better reason comes first.

use cluster::cluster::Cluster;
use rundir::plan::Plan;
use rundir::{EndRecord, Limitation, RunRecord};

use crate::error::RecordingError;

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

/// A layer may fill at any time, also while the probes confirm an outage. So this comes before each write of the record.
pub(super) fn renew_filled_layer(record: &mut RunRecord, cluster: &Cluster) {
    record.limitations.retain(|known| !matches!(known, Limitation::FilledLayer(_)));
    record.limitations.extend(cluster.filled_layer().map(Limitation::FilledLayer));
}

pub(super) fn has_filled_space(record: &RunRecord) -> bool {
    record
        .limitations
        .iter()
        .any(|known| matches!(known, Limitation::FilledDisk(_) | Limitation::FilledLayer(_)))
}

/// Says which disk or layer is full, if one is. The run will then have no verdict.
pub fn filled_space(cluster: &Cluster) -> Option<String> {
    let of_layer = || Some(cluster.filled_layer()?.to_string());
    cluster.filled_disk().map(|disk| disk.to_string()).or_else(of_layer)
}

/// As [`filled_space`], or else says which simulated disk a node has found nearly full.
pub(super) fn small_space(cluster: &Cluster) -> Option<String> {
    filled_space(cluster).or_else(|| Some(cluster.nearly_filled_disk()?.to_string()))
}

/// Looks for a file of the clients that an invariant cannot see, and notes it. Returns the mistake of the store file.
pub(super) async fn note_unshared_file(
    record: &mut RunRecord,
    cluster: &Cluster,
    plan: &Plan,
) -> Option<String> {
    if record.end == EndRecord::Interrupted {
        return None;
    }
    let file = cluster.unshared_file(|| plan.suite.system.build().ok()).await?;
    record.limitations.push(Limitation::UnsharedFile(file.clone()));
    Some(file.to_string())
}

/// Begins an error with its likely cause in the store file, if there is one. A setup error also names the missing paths of `writable`.
pub(super) fn explain(error: RecordingError, cause: Option<String>, cluster: &Cluster) -> RecordingError {
    use RecordingError::{Failed, Lacks, Setup};
    match (cause, cluster.unused_writable_paths(), error) {
        (Some(cause), _, Setup(why) | Failed(why) | Lacks(_, why)) => Setup(format!("{cause}\n{why}")),
        (None, Some(paths), Setup(why)) => Setup(format!("{}\n  note: {paths}", why.trim_end())),
        (.., error) => error,
    }
}
