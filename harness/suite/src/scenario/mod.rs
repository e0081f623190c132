//! Portable scenarios: suites of steps that ask a question of any store, and expect no particular answer.
//!
//! A file with a `scenario:` section is written in terms of roles and failover times. [`crate::fit()`] turns one of its cells into an
//! ordinary suite for one store, so the usual reader checks it and the usual player runs it. This module has what the file says about itself.

mod outline;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use outline::outline;
pub(crate) use outline::{SITUATION, scenario as read_outline};
pub use script::rule::NO_EFFECT;

use crate::Bilingual;

/// The label of the step that begins the fault.
pub const FAULT: &str = "fault";
/// The label of the step that undoes the fault.
pub const HEALED: &str = "healed";
/// The label of a step that is done only if a majority is back and does not serve, so that the scenario starts the other nodes too.
pub const STILL_DOWN: &str = "still_down";
/// The label of the waits in which a majority serves, and the scenario still holds the other nodes back.
pub const MAJORITY_ALONE: &str = "majority_alone";

/// A scenario with the usual clients and no fault. It shows what a store does when nothing goes wrong.
pub const CONTROL: &str = include_str!("control.yaml");

/// The key that marks a file as a portable scenario.
pub(crate) const SECTION: &str = "scenario";

/// What a scenario file says about itself, for any store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scenario {
    pub name: String,
    pub topic: Topic,
    pub question: Bilingual,
    /// One for each cell, in the order of the file.
    pub situations: Vec<Situation>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    Nodes,
    Network,
    Disks,
    Clocks,
    Operations,
    Transactions,
}

/// What one cell does to the cluster, and what the store is entitled to meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Situation {
    pub cell: String,
    pub text: Bilingual,
    pub hits: Hits,
    /// The role of the node that the fault hits, if that matters.
    pub role: Option<TargetRole>,
    /// The role of the store file that the fault hits, if it is not the one that holds the data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store_role: Option<String>,
    /// `None` unless the cluster begins with the old version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub versions: Option<Versions>,
    pub majority: Majority,
    /// Whether the fault is undone at once, as in a restart.
    pub is_brief: bool,
    pub fault_model: FaultModel,
    pub size: ClusterSize,
    /// What the steps of the worst case add. If this is set, the answer compares a run with them and one without.
    pub worst_case: Option<WorstCase>,
    /// Whether timing decides the outcome, so that one run is not enough.
    pub is_race: bool,
    /// Whether the question asks how slow the store gets.
    pub is_about_slowness: bool,
    /// Whether the cell injects no fault, so that it needs no control run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_without_fault: bool,
    /// Sentences by label. Each is true of a run in which the step with that label was done.
    pub reports: BTreeMap<String, Report>,
}

/// What a step has shown about the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub sentence: Bilingual,
    /// The content of `sentence` in a few words, if it belongs in the cell of a table.
    pub brief: Option<Bilingual>,
}

/// The conditions of the two runs of a cell, as the ends of sentences.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorstCase {
    /// For example "with 300 ms of lag".
    pub with: Bilingual,
    /// For example "if the followers are up to date".
    pub without: Bilingual,
}

/// How many nodes a fault hits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Hits {
    One,
    Minority,
    Majority,
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TargetRole {
    Leader,
    Follower,
}

/// What a cell does with the old version of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Versions {
    Upgrade,
    /// The replicas of the data run both versions side by side.
    Mixed,
    Downgrade,
}

/// Whether a healthy, connected majority is left during the fault. Without one, a consistent store must stall.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Majority {
    Kept,
    Lost,
}

/// Whether consensus promises to survive the fault. It does not promise that for lost synced data, or for a cloned node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultModel {
    Inside,
    Outside,
}

/// The number of replicas that a cell needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterSize {
    Any,
    TwoOrMore,
    ThreeOrMore,
    FiveOrMore,
    Even,
    Single,
}

/// Whether a file is a portable scenario.
pub fn is_scenario(bytes: &[u8]) -> bool {
    crate::has_any_key(bytes, &[SECTION])
}
