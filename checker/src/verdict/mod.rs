//! The verdict of a property: three answers, and the evidence for each.

mod anomaly;
mod counterexample;
mod evidence;
mod render;
mod summary;

pub use anomaly::{Anomaly, Time};
pub use counterexample::{Counterexample, Dependency, LeaseViolation, Relation, ViolationKind};
pub use evidence::{Actor, Caller, Evidence, ProcessNamer, process_name};
pub use render::{
    column_width, distinct_decimals, milliseconds, milliseconds_with, render, render_in_seconds,
    render_since, seconds, seconds_with,
};
pub use summary::Summary;
pub use vocabulary::counted;

use serde::{Deserialize, Serialize, Serializer};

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
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Coverage {
    /// Operations or trace events judged.
    pub examined: u64,
    /// The unit of `examined`: "operations", "votes", "commits"...
    #[serde(rename = "counted")]
    pub unit: String,
    /// Remarks on the count, such as how many updates were not read at the end.
    #[serde(default)]
    pub remarks: Vec<String>,
    /// How much the evidence could have shown, where that is known.
    pub power: Option<Power>,
}

impl Coverage {
    pub fn new(examined: u64, unit: impl Into<String>) -> Self {
        Self { examined, unit: unit.into(), remarks: Vec::new(), power: None }
    }

    pub fn with_remarks(mut self, remarks: impl IntoIterator<Item = String>) -> Self {
        self.remarks.extend(remarks);
        self
    }

    /// The count with its unit and its remarks: "12 leases; 3 renewed".
    pub fn text(&self) -> String {
        self.before_remarks(counted(self.examined, &self.unit))
    }

    fn before_remarks(&self, words: String) -> String {
        self.remarks.iter().fold(words, |text, remark| format!("{text}; {remark}"))
    }
}

/// In JSON, `unit` has the remarks too, and `counted` is the unit alone.
impl Serialize for Coverage {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct Json<'c> {
            examined: u64,
            unit: String,
            counted: &'c str,
            #[serde(skip_serializing_if = "<[_]>::is_empty")]
            remarks: &'c [String],
            #[serde(skip_serializing_if = "Option::is_none")]
            power: Option<Power>,
        }
        let &Self { examined, unit: ref counted, ref remarks, power } = self;
        let unit = self.before_remarks(counted.clone());
        Json { examined, unit, counted, remarks, power }.serialize(serializer)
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
    #[must_use]
    pub fn and(self, other: Power) -> Power {
        Power { tried: self.tried + other.tried, refuted: self.refuted + other.refuted }
    }
}

/// The hint for a call that is recorded as failed, although another call saw its effect.
pub(crate) const PERHAPS_UNKNOWN: &str =
    "If that was a timeout or a lost connection, record it as unknown (:info): it may have taken effect";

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
