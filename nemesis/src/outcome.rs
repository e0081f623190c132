//! The results of installing and of undoing a fault.

use std::time::Instant;

use serde::{Deserialize, Serialize};

/// How an injection ended.
#[derive(Clone, Debug, PartialEq)]
pub enum Injection {
    /// The fault is in place.
    Installed(Installed),
    /// Nothing at all was changed, for this reason.
    Skipped(String),
    /// The fault may be in place, wholly or in part, and the text says what is known. It is undone like an
    /// installed fault.
    Indeterminate(String),
}

impl Injection {
    /// An installed fault whose exact instant is not known.
    pub(crate) fn installed(proof: impl Into<String>) -> Self {
        Injection::Installed(Installed { proof: proof.into(), effective: None })
    }
}

/// The evidence of an installed fault.
#[derive(Clone, Debug, PartialEq)]
pub struct Installed {
    /// The proof that it is in place.
    pub proof: String,
    /// The instant at which it took effect, if the cluster reports that. Where it does not, the fault was in place at the
    /// latest when the injection returned.
    pub effective: Option<Instant>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Undone {
    /// The actions, in words.
    pub done: String,
    /// The instant at which the fault stopped having an effect, if the cluster reports that.
    pub effective: Option<Instant>,
    /// Whether the fault did anything, where only undoing it shows that.
    pub effect: Option<Effect>,
}

impl Undone {
    /// This was done, and nothing more is known.
    pub(crate) fn new(done: impl Into<String>) -> Self {
        Self { done: done.into(), effective: None, effect: None }
    }
}

/// Why a fault is not undone. What could be done of it was.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotUndone {
    /// The harness failed.
    #[error("{0}")]
    Lever(String),
    /// The harness did its part, and the nodes did not. That is a state of the cluster, not a failure of the harness.
    #[error("{0}")]
    Cluster(String),
}

impl From<String> for NotUndone {
    fn from(why: String) -> Self {
        NotUndone::Lever(why)
    }
}

/// Whether a fault did anything while it lasted, by what was read just before it was undone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// The fault did something, and this shows it.
    Seen(String),
    /// The fault did nothing, or nobody could have noticed. The text says why.
    None(String),
}
