//! The scenarios of `raftcheck run rules`: one for each safety rule of Raft, on three nodes of any store that reports its leader.
//!
//! `raft.yaml` has their steps, and users can write such a [`RuleFile`] too. A [`Checklist`] turns each into an ordinary suite for one store and its [`Habits`], so the usual reader
//! checks it, and the usual commands replay and explain its runs.
//! Invariant: a scenario branches on what the store was seen to do and on its store file, and never on its name.

#![forbid(unsafe_code)]

mod file;
mod fitting;
mod habits;

#[cfg(test)]
mod tests;

use std::sync::Arc;

pub use file::RuleFile;
pub use habits::Habits;
use judge::{RuleOutcome, RuleVerdict};
use stores::system::StoreFacts;
use suite::{Problems, Registry, Replaced, Suite};
use yaml::tree::{MapEntry, YamlNode};

/// The name of the suite. Each rule is a cell of it.
pub const NAME: &str = "rules";
/// The cell that measures the habits of a store.
pub const HABITS: &str = "habits";
/// A built-in rule whose scenario needs disks that can fail.
const NEEDS_DISKS: &str = "follower-sync";
pub const NODES: u16 = 3;
/// The text of `raft.yaml`.
pub const TEXT: &str = include_str!("raft.yaml");
/// The cluster gets at least this many failover times to recover, and at least the time that other suites give it.
const RECOVERY_FAILOVERS: u64 = 10;
const RECOVERY_NS_MIN: u64 = 5_000_000_000;

/// The rules for one store.
#[derive(Clone)]
pub struct Checklist {
    pub files: Vec<Arc<RuleFile>>,
    /// The word for the store on the command line. `None` is the bundled one.
    pub store: Option<String>,
    pub sets: Vec<String>,
    /// It has that store.
    pub registry: Registry,
    /// The value of `--nodes`. A larger number leaves the scenarios their three nodes.
    pub nodes: Option<u16>,
}

/// A scenario that is ready to run.
pub struct Scenario {
    pub suite: Suite,
    /// The suite as a file of its own.
    pub text: String,
    /// The file of rules that it comes from.
    pub file: String,
}

/// Why a scenario cannot run.
#[derive(Debug)]
pub enum Unfit {
    /// The store or the host lacks something. The text says what would help.
    Lacks(String),
    /// The rule or a `--set` argument has a mistake.
    Invalid(Problems),
}

impl Checklist {
    /// The names of the rules, in the order in which they run.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.files.iter().flat_map(|file| file.names())
    }

    /// The verdict on a rule whose scenario does not run.
    pub fn untested(&self, name: &str, why: &str) -> RuleVerdict {
        let says =
            self.rule(name).into_iter().flat_map(|(_, rule)| file::words(&rule.value, "says")).collect();
        RuleVerdict {
            name: name.to_owned(),
            says,
            outcome: RuleOutcome::NotTested(suite::NotTested::unsupported(why)),
        }
    }

    /// The habits that the store file shows. The others are those of Raft as in the paper, until a run has measured them.
    pub fn assumed_habits(&self) -> Result<Habits, Unfit> {
        let plain = format!("version: 1\nname: {NAME}\nsystem: {{ use: raftkv }}\nsteps: [wait: 1ms]\n");
        let facts = self.registry.system(self.word()).map(|store| &store.facts);
        if let Some(why) = facts.and_then(|facts| self.obstacle(facts)) {
            return Err(Unfit::Lacks(why.to_owned()));
        }
        Ok(Habits::of_store(&self.read(NAME, &plain, None)?.system.facts()))
    }

    /// The scenario whose run [`Habits::learn`] reads.
    pub fn measurement(&self, habits: &Habits) -> Result<Scenario, Unfit> {
        let own = self.files.iter().find(|file| file.root.entry(HABITS).is_some());
        let file = own.cloned().unwrap_or_else(RuleFile::built_in);
        self.fit(&file, file.section(HABITS), habits)
    }

    /// A scenario that only a host with disks that can fail is able to run.
    pub fn scenario_with_disks(&self, habits: &Habits) -> Option<Scenario> {
        let built_in = Self { files: vec![RuleFile::built_in()], ..self.clone() };
        built_in.scenario(NEEDS_DISKS, habits).ok()
    }

    pub fn scenario(&self, rule: &str, habits: &Habits) -> Result<Scenario, Unfit> {
        let Some((file, scenario)) = self.rule(rule) else {
            return Err(Unfit::Lacks(format!("there is no rule `{rule}`")));
        };
        if habits.elects_without_majority() {
            return Err(Unfit::Lacks(
                "a node that was cut off became a leader, so the store does not elect as Raft does"
                    .to_owned(),
            ));
        }
        match file::words(&scenario.value, "needs").find(|habit| !habits.has(habit)) {
            Some(habit) => {
                let reasons = [file.section("lacks"), file::built_in("lacks")];
                let why = reasons.into_iter().find_map(|lacks| file::words(&lacks.value, habit).next());
                Err(Unfit::Lacks(why.unwrap_or(habit).to_owned()))
            }
            None => self.fit(file, scenario, habits),
        }
    }

    fn rule(&self, name: &str) -> Option<(&RuleFile, &MapEntry)> {
        self.files.iter().find_map(|file| Some((&**file, file.rule(name)?)))
    }

    fn fit(&self, file: &RuleFile, scenario: &MapEntry, habits: &Habits) -> Result<Scenario, Unfit> {
        let tree = fitting::suite(file, scenario, self.word(), habits);
        if !std::ptr::eq(file, &*RuleFile::built_in()) {
            // Its mistakes are shown in the user's file, but the steps of a run have the lines of the text.
            self.read(&file.file, &file.source, Some(&tree))?;
        }
        let text = fitting::text(&tree);
        let mut suite = self.read(&file.file, &text, None)?;
        let recovery_ns = habits.failover_ns().saturating_mul(RECOVERY_FAILOVERS).max(RECOVERY_NS_MIN);
        suite.quiesce_ns = suite.quiesce_ns.max(recovery_ns);
        suite.fit_workload();
        Ok(Scenario { suite, text, file: file.file.clone() })
    }

    fn read(&self, file: &str, text: &str, generated: Option<&YamlNode>) -> Result<Suite, Unfit> {
        let replaced = Replaced { store: self.store.as_deref(), nodes: Some(NODES), ..Replaced::default() };
        let read =
            suite::read_generated(replaced, file, text.as_bytes(), &self.sets, &self.registry, generated);
        read.map(|(mut file, _)| file.suites.swap_remove(0)).map_err(|problems| {
            match suite::scenario::Unfit::of(problems) {
                suite::scenario::Unfit::Invalid(problems) => Unfit::Invalid(problems),
                lack => Unfit::Lacks(lack.to_string()),
            }
        })
    }

    fn word(&self) -> &str {
        self.store.as_deref().unwrap_or(stores::registry::BUNDLED.name)
    }

    /// Why no scenario can run on such a store.
    fn obstacle(&self, store: &StoreFacts) -> Option<&'static str> {
        let allows_size =
            store.sizes.is_empty() || store.sizes.iter().chain(&store.hunt.nodes).any(|size| *size == NODES);
        if self.nodes.map_or(!allows_size, |nodes| nodes < NODES || (nodes > NODES && !allows_size)) {
            Some("the scenarios need three nodes. Add 3 to `nodes` in the store file")
        } else if store.converges_ns.is_some() {
            Some("the store file says `converges`, so it promises nothing that these rules protect")
        } else if !store.reports_leader {
            Some("add `leader` to the store file")
        } else if store.roles.len() > 1 || store.roles.iter().any(|role| role.has_shards) {
            Some(
                "the scenarios need one group of nodes that elects its leader by itself, and the store has several roles or shards",
            )
        } else if !store.has_registers {
            Some("add `read` and `write` under `client` to the store file")
        } else {
            None
        }
    }
}
