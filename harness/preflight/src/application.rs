//! Tries what a store file says about the user's application: the data of its load, its invariants, and its backup.

use std::path::Path;
use std::time::{Duration, Instant};

use checker::history::{Op, Outcome, Reply, Value};
use checker::params::Param;
use checker::verdict::counted;
use nemesis::faults::RESTORE_BACKUP;
use nemesis::traits::ACTION;
use stores::action::{BACKUP, RESTORE};

use super::pace::back_off;
use super::report::{call, say, took};
use super::script::Group;
use super::store::{ELECTION_LIMIT, Trial};

/// The rounds of the update before the backup begin here.
const BACKUP_ROUNDS: i64 = 15_000;

/// The first call of a round, which was acknowledged.
struct Update {
    group: Group,
    round: i64,
    /// The call whose answer shows it.
    read: Op,
}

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

    /// Takes a backup, restores it, and reads an update from before it. This is the last step of `try`, because the restore takes
    /// writes back.
    pub(super) async fn backup(&self) -> Result<(), String> {
        if self.facts.restore.is_none() {
            return Ok(());
        }
        let update = self.update_for_backup().await;
        let target = if self.facts.reports_leader { "leader" } else { "n1" };
        let faults =
            [(BACKUP, ACTION, &[("name", BACKUP), ("target", target)][..]), (RESTORE, RESTORE_BACKUP, &[])];
        for (name, fault, given) in faults {
            let Some(kind) = nemesis::faults::find(fault) else { continue };
            let mut settings = suite::defaults(kind.settings);
            settings.0.extend(
                given.iter().map(|(name, word)| ((*name).to_owned(), Param::Text((*word).to_owned()))),
            );
            self.act(name, kind, &settings).await.map_err(|why| super::actions::does_not_work(name, &why))?;
        }
        let Some(update) = update else {
            say(
                "restore",
                "not checked: whether the data is back, because no update was made that a read could show",
            );
            return Ok(());
        };
        self.find_restored(&update).await
    }

    /// Makes an update that a later read can show, and gives it the time to reach each node, because any of them may be backed up.
    async fn update_for_backup(&self) -> Option<Update> {
        let begun = Instant::now();
        let can_be_read = |group: &&Group| {
            group.lasts() && group.follow_up(0, &Reply::Value(Value::Nil), self.clients.functions).is_some()
        };
        let group = *self.groups.iter().find(can_be_read)?;
        for (round, client) in (BACKUP_ROUNDS..).zip(self.clients.all.iter().cycle()) {
            if let Outcome::Ok(reply) = self.clients.call(client, &group.first(round)).await.outcome {
                let update =
                    Update { group, round, read: group.follow_up(round, &reply, self.clients.functions)? };
                // A dequeue would remove the update.
                while group != Group::Queue
                    && self.ask_all(&update).await.1 > 0
                    && begun.elapsed() < self.clients.lag
                {
                    back_off(begun).await;
                }
                return Some(update);
            }
            if begun.elapsed() > ELECTION_LIMIT {
                break;
            }
            back_off(begun).await;
        }
        None
    }

    /// How many nodes return the update, and how many answer without it.
    async fn ask_all(&self, update: &Update) -> (usize, usize) {
        let (mut having, mut lacking) = (0, 0);
        for client in &self.clients.all {
            if let Outcome::Ok(Reply::Value(answer)) = self.clients.call(client, &update.read).await.outcome {
                let has = update.group.shows_first(update.round, &answer, &self.clients);
                *(if has { &mut having } else { &mut lacking }) += 1;
            }
        }
        (having, lacking)
    }

    async fn find_restored(&self, update: &Update) -> Result<(), String> {
        let begun = Instant::now();
        let limit = [self.system.startup(), self.facts.recovery]
            .into_iter()
            .flatten()
            .fold(ELECTION_LIMIT, Duration::max);
        let mut lacking_since = None;
        let (what, hint) = loop {
            let is_last = begun.elapsed() > limit;
            let (having, lacking) = self.ask_all(update).await;
            if having > 0 {
                say("restore", &format!("an update from before the backup is there after {}", took(begun)));
                return Ok(());
            }
            let has_lagged = lacking == self.clients.all.len()
                && lacking_since.get_or_insert_with(Instant::now).elapsed() > self.clients.lag;
            if has_lagged || (is_last && lacking > 0) {
                break (
                    "no node returns",
                    "check that `backup` saves all data, and that `restore` reads what it has saved",
                );
            } else if is_last {
                break (
                    "no node answers a read of",
                    "check that the nodes start on the restored data. If that is slow, raise `startup`",
                );
            }
            back_off(begun).await;
        };
        let update = call(&update.group.first(update.round));
        Err(format!(
            "after `restore`, {what} an update from before the backup: {update}\n  to fix it: {hint}"
        ))
    }
}
