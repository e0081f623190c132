//! Faults in the first start of a cluster: they begin before its nodes do, and end with the warm-up.
//!
//! Invariant: a cluster that does not come up is a result about the store only if it was struck. Otherwise the harness has failed.

use std::sync::Arc;

use cluster::cluster::{Cluster, StartError};
use cluster::control::{ClusterControl, ProcessState};
use nemesis::claims::FaultId;
use nemesis::snapshot::{ClusterSnapshot, NodeSnapshot};
use records::plan::Plan;
use records::{Blow, ExitRecord, RunRecord, Unformed};

use super::clock::RunClock;
use super::error::Result;
use super::faults::{FaultExecutor, FaultRequest};
use super::points;

/// Begins the faults of the first start.
pub(super) async fn begin(plan: &Plan, cluster: &Cluster, faults: &Arc<FaultExecutor>) -> Result {
    for planned in plan.first_start_faults() {
        let about_to_start = |id| NodeSnapshot {
            id,
            process: ProcessState::Running,
            view: None,
            rules: Vec::new(),
            program: cluster.program(id),
        };
        let snapshot = ClusterSnapshot {
            nodes: cluster.nodes().into_iter().map(about_to_start).collect(),
            spares: Vec::new(),
            programs: cluster.programs(),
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

/// The record of a cluster that was struck and did not come up. `None` if the error says nothing about the store.
pub(super) fn record_of(error: &StartError, cluster: &Cluster, clock: RunClock) -> Option<RunRecord> {
    let record = Some(points::record(cluster, clock)).filter(|record| !record.strikes.is_empty())?;
    match error {
        StartError::Exited(node, status, _) => {
            let exit = ExitRecord {
                node: node.to_string(),
                at: clock.now(),
                status: status.to_string(),
                last: cluster.last_output(*node),
                words: cluster.last_words(*node),
            };
            Some(RunRecord { unexpected_exits: vec![exit], ..record })
        }
        StartError::Silent(node, waited, _) if must_come_up(&record) => {
            let why = format!(
                "{node} did not say that it is ready within {} s of the last strike",
                waited.as_secs()
            );
            Some(RunRecord { unformed: Some(Unformed { node: Some(*node), why }), ..record })
        }
        // A request of `prepare` that was cut off may not be one that can be repeated.
        StartError::Unprepared(_)
        | StartError::Silent(..)
        | StartError::Prepare(..)
        | StartError::Spawn(..) => None,
    }
}

/// Whether a cluster is to blame if it does not come up after these strikes. After an error, a node may wait for its operator.
pub(super) fn must_come_up(record: &RunRecord) -> bool {
    !record.strikes.is_empty() && record.strikes.iter().all(|strike| strike.how != Blow::Error)
}
