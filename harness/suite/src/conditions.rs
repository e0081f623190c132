//! The keys that say for which stores a suite, a cell or a step is meant.
//!
//! Invariant: the fitter removes these keys, so the reader of sections never sees them.

use serde_json::Value;
use yaml::forms::{Choice, Custom, Flag};
use yaml::key::{Key, key, keys};
use yaml::shape::{some, text};

/// What happens to a step that the store cannot take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Optional {
    No,
    Yes,
    OneOf,
}

keys! {
    /// The conditions of a suite, a cell or a rule.
    pub(crate) fn of_suite;

    /// The capabilities without which it is not tested on a store.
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
    some(text())
}
