//! The user's application in a run: the load and the invariants of the store file.
//!
//! Both must first work on the healthy cluster, before the clients begin. That is the control for what they show later.
//! Invariant: no fault comes before that control. So a run with faults in its first start has neither, and nor has the scenario of a
//! rule, whose steps count log entries.

mod invariants;
mod load;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::Cluster;
use parking_lot::Mutex;
use rundir::Phase;
use rundir::application::ApplicationRecord;
use tokio::sync::watch;

use crate::clock::RunClock;
use load::Load;
pub(crate) use load::LoadFolder;

/// The least time that a new cluster gets to serve the application.
const CONTROL_LIMIT_MIN: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(crate) struct Application {
    cluster: Arc<Cluster>,
    clock: RunClock,
    /// How long the cluster may take to serve.
    limit: Duration,
    record: Arc<Mutex<ApplicationRecord>>,
    /// The phase of the run, and whether the cluster has recovered.
    progress: watch::Sender<(Phase, bool)>,
}

impl Application {
    pub(crate) fn of(cluster: &Arc<Cluster>, clock: RunClock) -> Option<Self> {
        let facts = cluster.system().facts();
        let is_named = facts.load.is_some() || facts.invariants().next().is_some();
        is_named.then(|| Self {
            cluster: cluster.clone(),
            clock,
            limit: facts.recovery.unwrap_or_default().max(CONTROL_LIMIT_MIN),
            record: Arc::default(),
            progress: watch::Sender::new((Phase::Starting, false)),
        })
    }

    pub(crate) fn record(&self) -> ApplicationRecord {
        self.record.lock().clone()
    }

    pub(crate) fn enter(&self, phase: Phase, has_recovered: bool) {
        self.progress.send_replace((phase, has_recovered));
    }

    /// Shows that the application works on the new cluster, and begins to watch the invariants. The load is left running.
    pub(crate) async fn control(
        &self,
        folder: Option<Arc<LoadFolder>>,
        nodes: u16,
    ) -> Result<Option<Load>, String> {
        let mut load = folder.map(|folder| Load::new(self, folder, nodes));
        if let Some(load) = &mut load {
            load.prepare().await?;
        }
        self.control_invariants().await?;
        if let Some(load) = &mut load {
            load.control().await?;
        }
        self.watch_invariants();
        Ok(load)
    }

    /// Waits until the run has reached a phase, and returns whether the cluster has recovered.
    async fn until(&self, phase: Phase) -> bool {
        self.progress.subscribe().wait_for(|(now, _)| *now >= phase).await.is_ok_and(|progress| progress.1)
    }
}

/// For `try`: prepares the data of the load on a healthy cluster, and checks the invariants. `Err` says what is wrong.
pub async fn try_application(cluster: &Arc<Cluster>, directory: &Path, nodes: u16) -> Result<(), String> {
    let Some(application) = Application::of(cluster, RunClock::start(1)) else { return Ok(()) };
    if cluster.system().facts().load.is_some() {
        let (folder, _) =
            LoadFolder::create(directory).map_err(|error| format!("no socket for the load: {error}"))?;
        Load::new(&application, folder, nodes).prepare().await?;
    }
    application.control_invariants().await
}
