//! The keys that say for which stores a rule or a step is meant, and the names that they take.
//!
//! Invariant: the fitter removes these keys, so the reader of sections never sees them.

use serde_json::Value;
use yaml::forms::{Choice, Custom, Flag};
use yaml::key::{Key, key, keys};
use yaml::shape::{some, words};

pub(crate) const DISKS: &str = "disks";
pub(crate) const LARGE_VALUES: &str = "large_values";
pub(crate) const RESTARTS: &str = "restarts";

/// The capabilities that the store file and the host decide.
pub(crate) const STATED: [&str; 8] =
    ["term", "commit", "last_index", "keeps", DISKS, "requests", LARGE_VALUES, "takes_snapshots"];
/// The capabilities that are labels in the steps of the measurement, and whether Raft as in the paper has each.
pub(crate) const WATCHED: [(&str, bool); 4] =
    [("pre_vote", false), ("leads_alone", true), (RESTARTS, true), ("votes_at_once", true)];

/// The capabilities that a suite can ask for.
pub fn capability_names() -> impl Iterator<Item = &'static str> {
    STATED.into_iter().chain(WATCHED.map(|(name, _)| name))
}

/// What happens to a step that the store cannot take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Optional {
    No,
    Yes,
    /// The step is left out only if the store can take another such step of the same list.
    OneOf,
}

keys! {
    /// The conditions of a rule.
    pub(crate) fn of_rule;

    /// The capabilities without which the rule is not tested on a store.
    pub(crate) const NEEDS: Key<Custom> = key("needs", Custom(capabilities));
}

keys! {
    /// The conditions that stand beside the verb of a step.
    pub(crate) fn of_step;

    /// The step stays if the store has all of these capabilities.
    pub(crate) const ONLY_IF: Key<Custom> = key("only-if", Custom(capabilities));
    /// The step stays if the store has none of these capabilities.
    pub(crate) const UNLESS: Key<Custom> = key("unless", Custom(capabilities));
    /// Whether the step is left out for a store that cannot take it. With `one-of`, it must be able to take one such step of the list.
    pub(crate) const OPTIONAL: Key<Choice<Optional>> =
        key("optional", Choice(&[("true", Optional::Yes), ("false", Optional::No), ("one-of", Optional::OneOf)]));
    /// With `true`, only the worst case has the step. With `false`, only the ordinary case has it.
    pub(crate) const WORST_CASE: Key<Flag> = key("worst-case", Flag);
}

/// The name of a capability, or a list of them.
fn capabilities() -> Value {
    some(words(&Vec::from_iter(capability_names())))
}
