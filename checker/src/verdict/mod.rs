//! The verdict of a property: three answers, and the evidence for each.

mod caller;
mod render;

pub use caller::Caller;
pub use render::{milliseconds, render, render_in_seconds, render_since, seconds};
pub use vocabulary::counted;

use serde::{Deserialize, Serialize};

/// The answer of one property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "verdict")]
pub enum Verdict {
    /// No violation was found, and the whole of the evidence was looked at.
    Holds(Coverage),
    /// The property does not hold; these few operations or events show it.
    Violated(Counterexample),
    /// The evidence does not decide it within the budget, or there is too little of it.
    Inconclusive(Cause),
}

/// How much was looked at to say "holds".
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    /// Operations or trace events judged.
    pub examined: u64,
    /// The unit of `examined`: "operations", "votes", "commits"...
    pub unit: String,
    /// How much the evidence could have shown, where that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub power: Option<Power>,
}

impl Coverage {
    /// Stands before each remark in `unit`. The struct is frozen, so the remarks cannot have a field of their own.
    const REMARK_SEPARATOR: &str = "; ";

    /// Adds remarks on the count, such as how many updates were not read at the end.
    pub(crate) fn with_remarks(mut self, remarks: impl IntoIterator<Item = String>) -> Self {
        for remark in remarks {
            self.unit += Self::REMARK_SEPARATOR;
            self.unit += &remark;
        }
        self
    }

    /// The unit without the remarks on the count.
    pub fn bare_unit(&self) -> &str {
        self.unit.split_once(Self::REMARK_SEPARATOR).map_or(&self.unit, |(unit, _)| unit)
    }

    /// Whether remarks on the count follow the unit.
    pub fn has_remarks(&self) -> bool {
        self.bare_unit().len() < self.unit.len()
    }
}

/// How much a history could have shown: other answers that were tried in thought, and those of them that a cheap argument
/// refutes. Few values, many calls at once and unknown outcomes make the share small, and then "holds" says little.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Power {
    /// Answers that were tried: for each answer that was seen, the other values that were last put there.
    pub tried: u64,
    /// The tried answers that would certainly have been noticed. At most `tried`.
    pub refuted: u64,
}

impl Power {
    /// Whole percent, from 0 to 100, rounded down; `None` if nothing was tried.
    pub fn percent(&self) -> Option<u64> {
        (self.refuted * 100).checked_div(self.tried)
    }

    /// The power of two histories together.
    pub(crate) fn and(self, other: Power) -> Power {
        Power { tried: self.tried + other.tried, refuted: self.refuted + other.refuted }
    }
}

/// The hint for a call that is recorded as failed, although another call saw its effect.
pub(crate) const PERHAPS_UNKNOWN: &str =
    "If that was a timeout or a lost connection, record it as unknown (:info): it may have taken effect";

/// The smallest evidence known for a violation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counterexample {
    /// The contradiction, in a few short sentences.
    pub summary: String,
    /// The operations or events that prove it, in the order of time.
    pub evidence: Vec<Evidence>,
}

/// One operation or event of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    /// When the operation or event began, in nanoseconds since the start of the run.
    pub start: u64,
    /// When the operation ended, in nanoseconds since the start of the run. It is `None` for an open
    /// operation, and equal to `start` for an event.
    pub end: Option<u64>,
    /// The actor: "process 12 via n3" or "n2".
    pub who: String,
    /// The action, in words: "read r3 -> 17".
    pub what: String,
}

/// Why a property could not be decided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "cause")]
pub enum Cause {
    Time {
        /// How far the judgement came.
        reached: String,
    },
    Memory {
        /// How far the judgement came.
        reached: String,
    },
    /// The evidence is missing or cut off.
    Evidence { reason: String },
    /// The model does not know an operation of this history.
    Model { reason: String },
}

/// The most that one judgement may cost. Both limits are looked at inside the steps of a search, not between them.
#[derive(Clone, Copy)]
pub struct Budget<'a> {
    /// Asked every some thousand steps: true once the caller wants an answer now. This crate knows no clock, so the
    /// caller brings one.
    pub expired: &'a (dyn Fn() -> bool + Sync),
    /// Bytes that one search may hold at once.
    pub memory_bytes: usize,
}
