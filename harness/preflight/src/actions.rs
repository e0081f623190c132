//! Carries out each action of a store on trial once, as its fault would, and takes it back.
//!
//! Invariant: a store may refuse an action for a while after its start, so only a lasting refusal is a mistake.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use checker::params::{Param, Params};
use cluster::control::ClusterControl;
use nemesis::claims::{Claims, FaultId};
use nemesis::fault::{FaultKind, Injection};
use nemesis::nemesis::Nemesis;
use nemesis::snapshot::ClusterSnapshot;
use nemesis::target_selector::{TargetRequest, TargetSelector};
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;
use stores::obstacle::excerpt;
use stores::order::OrderKind;

use super::report::{say, took};
use super::store::{ANSWER_LIMIT, ELECTION_LIMIT, Trial};

const RETRY_AFTER: Duration = Duration::from_millis(500);
const ELECTION_TRIES: u64 = 3;

pub(super) fn does_not_work(action: &str, why: &str) -> String {
    format!(
        "the action `{action}` does not work: {}\n  to fix it: check its request, `at` and `done`. If it is slow, raise `within`",
        checker::history::visible(why)
    )
}

impl Trial {
    /// The faults that the actions make possible, each with its name for the user.
    fn faults_of_actions(&self) -> Vec<(String, &'static FaultKind, Params)> {
        let made = |name: &str, fault: &str, given: &[(&str, &str)]| {
            let kind = nemesis::faults::find(fault)?;
            let mut settings = suite::defaults(kind.settings);
            settings.0.extend(
                given.iter().map(|(setting, word)| ((*setting).to_owned(), Param::Text((*word).to_owned()))),
            );
            Some((name.to_owned(), kind, settings))
        };
        let follower = [("target", if self.facts.reports_leader { "follower" } else { "any" })];
        let known = [
            (OrderKind::Snapshot, "take-snapshot"),
            (OrderKind::Transfer, "transfer-leader"),
            (OrderKind::Campaign, "campaign"),
            (OrderKind::Members, "remove-member"),
        ];
        let can = |order: &OrderKind| match order {
            OrderKind::Members => {
                self.facts.roles.iter().any(|role| role.rejoin.is_some()) && self.hosts().count() > 2
            }
            _ => {
                self.facts.speaker != stores::facts::Speaker::BuiltIn
                    && self.facts.orders.contains(order)
                    && self.hosts().count() > 1
            }
        };
        let known = known
            .iter()
            .filter(|(order, _)| can(order))
            .filter_map(|(_, fault)| made(fault, fault, &follower));
        known
            .chain(self.facts.harmless_actions().filter_map(|action| {
                made(&action.name, "action", &[("name", &action.name), ("target", &action.target)])
            }))
            .collect()
    }

    /// Tries the actions of the store file, and returns a message for each action that does not work.
    pub(super) async fn actions(&self) -> Vec<String> {
        let mut mistakes = Vec::new();
        if self.facts.starts_by_rules_only
            && self
                .facts
                .roles
                .iter()
                .any(|role| role.orders.contains(&OrderKind::Members) && role.rejoin.is_none())
        {
            say(
                "action",
                "members are not tried, and only steps can change them: the faults need both `remove-member` and `add-member`",
            );
        }
        for (name, kind, settings) in self.faults_of_actions() {
            if let Err(why) = self.act(&name, kind, &settings).await {
                mistakes.push(does_not_work(&name, &why));
            }
        }
        mistakes
    }

    pub(super) async fn act(&self, name: &str, kind: &FaultKind, settings: &Params) -> Result<(), String> {
        let control: Arc<dyn ClusterControl> = self.cluster.clone();
        let nemesis = Nemesis::new(Arc::clone(&control), Box::new(std::io::sink()))
            .map_err(|error| error.to_string())?;
        let mut selector = TargetSelector::new(self.facts.clone(), 0);
        let mut random = ChaCha12Rng::seed_from_u64(1);
        let shot = TargetRequest {
            kind,
            settings,
            hosts: control.nodes().len(),
            shard: &|node| control.shard(node),
        };
        let deadline = Instant::now() + self.facts.recovery.unwrap_or_default().max(ELECTION_LIMIT);
        let is_election = matches!(kind.name, "transfer-leader" | "campaign");
        for id in (1..).map(FaultId) {
            let begun = Instant::now();
            let why = match selector.aim(&shot, &self.snapshot().await, &mut random) {
                Err(why) => why,
                Ok((fault, target)) => {
                    nemesis.begin(id, kind.name, target.clone()).map_err(|error| error.to_string())?;
                    match nemesis.inject(id, fault.as_ref()).await.map_err(|error| error.to_string())? {
                        Injection::Skipped(why) => why,
                        // A successor that has just restarted may lose its election.
                        Injection::Indeterminate(why) if is_election && id.0 < ELECTION_TRIES => {
                            nemesis.undo(id).await.map_err(|error| error.to_string())?;
                            why
                        }
                        Injection::Indeterminate(why) => return Err(why),
                        Injection::Installed(installed) => {
                            let what = if kind.name == "action" {
                                target.describe()
                            } else {
                                format!("{name}, {}", target.describe())
                            };
                            say(
                                "action",
                                &format!("{what} -> {}, {}", excerpt(&installed.proof), took(begun)),
                            );
                            let undone =
                                nemesis.undo(id).await.map_err(|error| error.to_string())?.undone.done;
                            if undone != "nothing to undo" {
                                say("undo", &excerpt(&undone));
                            }
                            return Ok(());
                        }
                    }
                }
            };
            if Instant::now() >= deadline {
                return Err(why);
            }
            tokio::time::sleep(RETRY_AFTER).await;
        }
        Ok(())
    }

    pub(super) async fn snapshot(&self) -> ClusterSnapshot {
        let mut views = BTreeMap::new();
        for node in self.hosts() {
            views.extend(self.cluster.observe(node, ANSWER_LIMIT).await.map(|view| (node, view)));
        }
        ClusterSnapshot::take(self.cluster.as_ref(), Claims::default(), Duration::MAX, |node| {
            Some((views.get(&node)?.clone(), Duration::ZERO))
        })
    }
}
