//! Faults in the first start of a cluster: they begin before its nodes do, and end with the warm-up.
//!
//! Invariant: a cluster that does not come up is a finding only if a fault was injected, or if a node crashed after all were ready.
//! Otherwise nobody can tell it from a mistake in the store file, and it is a setup error.

use std::sync::Arc;

use cluster::cluster::{Cluster, StartError};
use cluster::control::{ClusterControl, ProcessState};
use nemesis::claims::FaultId;
use nemesis::snapshot::{ClusterSnapshot, NodeSnapshot};
use rundir::plan::Plan;
use rundir::{CrashEffect, RunRecord, Unformed};

use super::clock::RunClock;
use super::error::{RecordingError, Result};
use super::faults::{FaultExecutor, FaultRequest};
use super::{exits, points};

/// Begins the faults of the first start.
pub(super) async fn begin(plan: &Plan, cluster: &Cluster, faults: &Arc<FaultExecutor>) -> Result {
    for planned in plan.first_start_faults() {
        let about_to_start = |id| NodeSnapshot {
            id,
            process: ProcessState::Running,
            view: None,
            rules: Vec::new(),
            program: cluster.program(id),
            programs: cluster.programs(id),
        };
        let snapshot = ClusterSnapshot {
            nodes: cluster.nodes().into_iter().map(about_to_start).collect(),
            spares: Vec::new(),
            healed: Vec::new(),
            active: faults.nemesis.claims(),
            fresh: std::time::Duration::ZERO,
        };
        let request = FaultRequest {
            kind: &planned.kind,
            settings: &planned.params,
            actor: None,
            recorded: plan.targets.get(&planned.id.0),
            random: &mut planned.rng(),
        };
        match faults.aim(request, snapshot) {
            Ok(aimed) => drop(faults.begin(FaultId(planned.id.0), aimed).await?),
            Err(why) => faults.skip(planned.id, &planned.kind, why)?,
        }
    }
    Ok(())
}

/// What follows from a start that has failed.
pub(super) enum AfterFailedStart {
    /// The run is over, with this record.
    End(Box<RunRecord>),
    /// The crash may have come after `prepare` had done its work. The warm-up will show whether the cluster serves.
    WarmUp { why_unprepared: String },
}

/// Returns an error if the failure says nothing about the store.
pub(super) fn after_failure(
    error: StartError,
    plan: &Plan,
    cluster: &Cluster,
    clock: RunClock,
) -> Result<AfterFailedStart> {
    let mut record = points::record(cluster, clock);
    let has_faults = !record.strikes.is_empty();
    let can_go_on = has_faults && plan.demands.is_question && cluster.system().facts().prepare_is_one_request;
    match error {
        // An answer must tell a node that stays down from a cluster that does.
        StartError::Exited(node, ..) if can_go_on => {
            return Ok(AfterFailedStart::WarmUp { why_unprepared: format!("{node} exited") });
        }
        StartError::Exited(node, status, _)
            if has_faults || (cluster.was_ready(node) && !status.success()) =>
        {
            record.exits.push(exits::in_first_start(cluster, node, clock.now(), status));
        }
        StartError::Silent(node, waited, _) if has_faults => {
            let why = format!("{node} was not ready within {} s of the last fault", waited.as_secs());
            note_unformed(&mut record, cluster, Unformed { node: Some(node), why });
        }
        StartError::Unprepared(why) if has_faults => {
            let why = why.lines().next().unwrap_or_default().to_owned();
            if cluster.system().facts().prepare_is_one_request {
                return Ok(AfterFailedStart::WarmUp { why_unprepared: why });
            }
            record.undecided_start = Some(format!(
                "a fault in the first start may have interrupted `prepare`, and a program may not be able to repeat its steps: {why}"
            ));
        }
        error => return Err(with_interruption(error.into(), cluster)),
    }
    Ok(AfterFailedStart::End(Box::new(record)))
}

/// Begins a setup error with the EINTR that may explain it.
pub(super) fn with_interruption(error: RecordingError, cluster: &Cluster) -> RecordingError {
    let interrupted = cluster.interruptible_node().filter(|node| node.has_logged_eintr);
    match (error, interrupted) {
        (RecordingError::Setup(why), Some(node)) => RecordingError::Setup(format!("{node}\n{why}")),
        (error, _) => error,
    }
}

/// Records a cluster that did not come up after faults in its first start.
pub(super) fn note_unformed(record: &mut RunRecord, cluster: &Cluster, unformed: Unformed) {
    let excuse = if record.strikes.iter().any(|hit| hit.how == CrashEffect::Error) {
        "after an I/O error in its first start, a node may wait for its operator"
    } else if cluster.system().facts().has_repair {
        "after a crash in its first start, the cluster may wait for its `repair`"
    } else {
        record.unformed = Some(unformed);
        return;
    };
    record.undecided_start = Some(format!("{excuse}: {}", unformed.why));
}
