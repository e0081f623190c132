//! The crash points of a run: whether they are watched, and their part of the record, with that of the stalled threads.

use cluster::cluster::{Cluster, CrashPoints};
use rundir::plan::Plan;
use rundir::{CrashPointHitRecord, PointRecord, RunRecord};
use suite::Lack;

use super::clock::RunClock;
use super::error::{RecordingError, Result};
use super::limitations;

/// A run that only wants to learn the points does without them where the host refuses.
pub(super) fn watch(plan: &Plan) -> Result<CrashPoints> {
    let is_needed = plan.watches_files();
    if is_needed || plan.demands.crash_points {
        match cluster::disk::watched::trial() {
            Ok(_) => return Ok(CrashPoints::Watched),
            Err(why) if is_needed => return Err(RecordingError::Lacks(Lack::Other, why)),
            Err(_) => {}
        }
    }
    if plan.strikes_at_files() { Ok(CrashPoints::AtFunctions) } else { Ok(CrashPoints::Unwatched) }
}

/// In a live session, any later step may touch the files.
pub(super) fn prepare_files(plan: &Plan, is_live: bool, cluster: &Cluster) {
    if is_live || plan.touches_data() {
        cluster.watch_writes();
    }
    if !is_live && !plan.refuses_writes() {
        cluster.take_all_writes();
    }
}

/// A record with nothing but the crash points, their hits, the stalls, and the limitations that any run can have.
pub(super) fn record(cluster: &Cluster, clock: RunClock) -> RunRecord {
    let points =
        cluster.passes().into_iter().map(|((point, stage), passes)| PointRecord { point, stage, passes });
    let hits = cluster.crash_point_hits().into_iter().map(|hit| CrashPointHitRecord {
        at: clock.at(hit.at),
        point: hit.point,
        stage: hit.stage,
        nodes: hit.nodes,
        how: hit.effect,
        side: hit.side,
    });
    // The earliest fault comes last, so its time stays.
    let stalled =
        cluster.stalled_places().into_iter().rev().map(|stall| (stall.place, clock.at(stall.first)));
    let with_lines = cluster.stalled_places().into_iter().filter(|stall| !stall.lines.is_empty());
    RunRecord {
        stalled_lines: with_lines.map(|stall| (stall.place, stall.lines)).collect(),
        points: points.collect(),
        first_passes: cluster.first_passes().into_iter().map(|(at, point)| (clock.at(at), point)).collect(),
        strikes: hits.collect(),
        stalled_places: stalled.collect(),
        limitations: limitations::of_any_run(cluster),
        ..RunRecord::empty()
    }
}
