//! The files that one run leaves to another: the keys that go with them, and fresh keys for the workload of the later run.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

use checker::history::{Key, Op, ProcessId};
use checker::params::Params;
use cluster::cluster::Cluster;
use nemesis::traits::{self, FaultClass};
use rundir::audit::{AuditRecord, START_FILES};
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{FaultSpan, Nanos, saved_cluster};
use stores::client::{Client, Completion};
use stores::system::BoxFuture;
use suite::Suite;

use super::Auditor;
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
        classes.extend([named(FaultClass::CLOCK)]);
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
        classes.insert(traits::class_id(fault, settings), traits::phrase(fault, settings));
    }
    classes
}

impl Auditor {
    /// The client for a workload. The checks of a history take each key for absent at first, so the keys of each later run
    /// get a suffix in the store.
    pub(super) fn with_fresh_keys(&self, client: Arc<dyn Client>) -> Arc<dyn Client> {
        match self.keys().record.earlier_runs {
            0 => client,
            earlier => Arc::new(Suffixed { client, suffix: format!("-run{}", earlier.saturating_add(1)) }),
        }
    }
}

struct Suffixed {
    client: Arc<dyn Client>,
    suffix: String,
}

impl Client for Suffixed {
    fn call<'a>(&'a self, process: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        let mut renamed = op.clone();
        *renamed.key_mut() = Key::new(format!("{}{}", op.key().0, self.suffix));
        Box::pin(async move { self.client.call(process, &renamed).await })
    }
}
