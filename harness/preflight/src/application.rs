//! Tries what a store file says about the user's application: the data of its load, its invariants, and its backup.

use std::path::Path;
use std::time::Instant;

use checker::params::Param;
use checker::verdict::counted;
use nemesis::faults::RESTORE_BACKUP;
use nemesis::traits::ACTION;
use stores::action::{BACKUP, RESTORE};

use super::report::{say, took};
use super::store::Trial;

impl Trial {
    pub(super) async fn application(&self, directory: &Path) -> Result<(), String> {
        let begun = Instant::now();
        recording::try_application(&self.cluster, directory, self.hosts().count() as u16).await?;
        if let Some(load) = &self.facts.load {
            let prepared = if load.has_prepare {
                format!("its data is there after {}; ", took(begun))
            } else {
                String::new()
            };
            say("load", &format!("{prepared}`raftcheck run` starts it"));
        }
        if let count @ 1.. = self.facts.invariants().count() {
            say("holds", &counted(count as u64, "invariants"));
        }
        Ok(())
    }

    /// Takes a backup and restores it. This is the last step of `try`, because the restore takes writes back.
    pub(super) async fn backup(&self) -> Result<(), String> {
        let target = if self.facts.reports_leader { "leader" } else { "n1" };
        let faults =
            [(BACKUP, ACTION, &[("name", BACKUP), ("target", target)][..]), (RESTORE, RESTORE_BACKUP, &[])];
        for (name, fault, given) in faults.into_iter().filter(|_| self.facts.restore.is_some()) {
            let Some(kind) = nemesis::faults::find(fault) else { continue };
            let mut settings = suite::defaults(kind.settings);
            settings.0.extend(
                given.iter().map(|(name, word)| ((*name).to_owned(), Param::Text((*word).to_owned()))),
            );
            self.act(name, kind, &settings).await.map_err(|why| super::actions::does_not_work(name, &why))?;
        }
        Ok(())
    }
}
