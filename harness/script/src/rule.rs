//! The rule that a scenario puts to the test, and the labels with which its steps say how far they have come.

use serde::{Deserialize, Serialize};

/// The label of the step after which only a store that keeps the rule can pass.
pub const REACHED: &str = "reached";
/// The label of a step that is done only if the situation of the scenario may not have come about. Its `note` says why.
pub const NO_EFFECT: &str = "no_effect";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Rule {
    /// The rule in one sentence.
    pub says: String,
    /// What a store must do to keep it.
    pub must: String,
    /// The question of the catalogue that explains it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub question: Option<String>,
    /// A violation shows that the rule is broken if its proof has a call on one of these keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub keys: Vec<String>,
    /// So does any violation of one of these checks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<String>,
    /// Whether the rule holds only if a crash point has hit a removal or a rewrite of the log.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cuts_log: bool,
}
