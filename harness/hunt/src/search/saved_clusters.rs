//! Keeps the files that an episode has left, so that later episodes start from them.

use episodes::episode::Episode;
use episodes::grown::{self, Reuse, SavedCluster, Start};
use episodes::strategy::Strategy;
use runs::run_pool;
use runs::workers::{Job, Run};
use util::exit::Failure;

use super::Hunt;

impl Hunt<'_> {
    /// A place for the files of an episode with this start, if the search has a use for them.
    pub(super) fn folder_for_files(&self, start: &Start) -> Result<Option<SavedCluster>, Failure> {
        if !self.state().reuse.wants(start, &self.search.options.audit) {
            return Ok(None);
        }
        let out = std::path::absolute(&self.search.pool.out)?;
        let folder = tempfile::Builder::new().prefix("saved-cluster-").tempdir_in(out)?;
        let earlier = if let Start::Saved(saved) = start { saved.episodes } else { 0 };
        // The size of the cluster is drawn later.
        Ok(Some(SavedCluster { folder, nodes: 0, episodes: earlier + 1 }))
    }

    /// Offers the files of an episode that has passed to later episodes.
    pub(super) async fn keep_cluster(&self, saved: SavedCluster, run: Run) -> Result<(), Failure> {
        let plan = run.plan.clone();
        let saved = SavedCluster { nodes: plan.suite.system.nodes, ..saved };
        // The run directory must be gone, so that a store which has remembered that path fails the trial.
        drop(run);
        if matches!(self.state().reuse, Reuse::Untried) {
            let trial = grown::trial_of(&plan.suite, &saved, &self.search.options.audit);
            let Episode { suite, text } = Episode::new(&trial, self.search.subject)?;
            let job = Job::new(run_pool::plan(suite, plan.seed)?, text);
            let trial = self.measure(Strategy::Calibration, job).await?;
            let Some(Run { judged, .. }) = &trial.filter(|trial| !trial.status.is_stopped()) else {
                return Ok(());
            };
            let has_worked = grown::has_left_sound_files(judged);
            let mut state = self.state();
            if !has_worked && matches!(state.reuse, Reuse::Untried) {
                state.reuse = Reuse::Impossible;
                state.summary.remarks.push(format!(
                    "no episode started from the files of an earlier one, because a trial with a copy of them in another \
                     folder did not pass in full ({})",
                    judged.headline
                ));
            }
            if !has_worked {
                return Ok(());
            }
        }
        self.state().reuse.adopt(saved);
        Ok(())
    }
}
