//! The files that one run leaves to another, and the keys that go with them.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use checker::params::Params;
use cluster::cluster::Cluster;
use nemesis::traits::{self, FaultClass};
use rundir::audit::{AuditRecord, START_FILES};
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{FaultSpan, Nanos, saved_cluster};
use suite::Suite;

use crate::error::{RecordingError, Result};

/// Lays out the files that a run begins with, and returns their record. It is empty for a new cluster.
pub(crate) fn inherit(suite: &Suite, dir: &RunDir) -> Result<AuditRecord> {
    let nodes = suite.system.nodes;
    let Some(folder) = suite.start_files() else { return Ok(AuditRecord::new(nodes)) };
    let refused = |why: String| {
        RecordingError::Setup(format!(
            "the nodes cannot start from {}: {why}\n  to start a new cluster, remove `from` under `audit`",
            folder.display()
        ))
    };
    let earlier = saved_cluster::open(folder, &dir.file(START_FILES)).map_err(|error| {
        // A replay of this run must not start from a part of the files.
        let _ = std::fs::remove_dir_all(dir.file(START_FILES));
        if error.kind() == io::ErrorKind::InvalidData { refused(error.to_string()) } else { error.into() }
    })?;
    if earlier.nodes != nodes {
        return Err(refused(format!("it has the files of {} nodes, not of {nodes}", earlier.nodes)));
    }
    Ok(earlier.inherited())
}

/// Copies the files of the stopped nodes into a folder, and then writes their list and the record of the audit.
pub(crate) fn save_files(
    folder: &Path,
    cluster: &Cluster,
    audit: &AuditRecord,
    plan: &Plan,
    spans: &[FaultSpan],
) -> io::Result<()> {
    if let Some(data) = cluster.members().iter().find_map(|(node, _)| cluster.unreachable_data(*node)) {
        return Err(io::Error::other(data.to_string()));
    }
    cluster.save_files(folder)?;
    saved_cluster::list_contents(folder)?;
    audit.for_saved_files(fault_classes(plan, spans)).write(folder)
}

/// The faults that the saved files have lived through, by the ids and phrases of their classes.
fn fault_classes(plan: &Plan, spans: &[FaultSpan]) -> BTreeMap<String, String> {
    let named = |class: FaultClass| (class.id.to_owned(), class.phrase.to_owned());
    // The run ends with a stop of all nodes, which may turn into a kill.
    let mut classes = BTreeMap::from([named(FaultClass::KILL)]);
    if plan.suite.system.speed > 1 {
        // The time of day goes back at the next start.
        let (id, phrase) = named(FaultClass::CLOCK);
        classes.insert(id, phrase);
    }
    let no_settings = Params::default();
    for span in spans.iter().filter(|span| span.may_have_caused(Nanos::MAX)) {
        let planned = span.id.and_then(|id| plan.fault(id));
        let settings = planned.map_or(&no_settings, |fault| &fault.params);
        let fault = match span.crash_point() {
            Some(hit) => traits::timed_fault(hit.how),
            None if nemesis::faults::strikes_at_files(&span.kind, settings) => continue,
            None => span.kind.as_str(),
        };
        classes.insert(traits::class_id(fault, settings), traits::phrase(fault, settings).en);
    }
    classes
}
