//! The record of the operator's steps for single nodes.

use cluster::cluster::Cluster;
use rundir::{NodeRepairRecord, RunRecord};

use crate::clock::RunClock;

/// Records the steps so far. Those for the first start, and for the pauses and restarts of the probes, say nothing
/// about the faults of the run.
pub(super) fn note(record: &mut RunRecord, cluster: &Cluster, clock: RunClock) {
    let (Some(first), Some(last)) = (record.phases.first(), record.phases.last()) else { return };
    let steps = cluster.node_repairs().into_iter().map(|step| NodeRepairRecord {
        node: step.node,
        after: step.cause,
        at: clock.at(step.caused_at),
        is_cause_certain: step.is_cause_certain,
        error: step.error,
    });
    // A step that has failed may explain an outage, whenever it was due.
    record.node_repairs =
        steps.filter(|step| step.error.is_some() || (first.at..=last.at).contains(&step.at)).collect();
}
