//! The result of one run: what `verdict.json` holds and every reporter shows.

use std::path::PathBuf;

use checker::properties::Harm;
use checker::verdict::Actor;
use checker::verdict::{Coverage, Verdict};
use rundir::{CallCounts, StepRecord};
use serde::{Deserialize, Serialize};
use util::exit::{Exit, Failure};

use super::exercised::Exercised;
use super::harm;
use super::older_releases::{omissions, verdict};
use super::rule::RuleVerdict;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Judged {
    /// The version of this file's format.
    pub format: u32,
    /// The suite's name.
    pub suite: String,
    pub seed: u64,
    #[serde(serialize_with = "rundir::layout::path_as_text")]
    pub directory: PathBuf,
    /// "5 nodes of raftkv".
    pub cluster: String,
    /// The expectation, in words: "safe", "violates linearizable".
    pub expect: String,
    /// The exit code that this run alone would give.
    pub exit: Exit,
    /// One sentence that says why.
    pub headline: String,
    /// From the first to the last event of the history, in nanoseconds.
    pub lasted: u64,
    /// Completed calls.
    pub calls: CallCounts,
    pub faults: FaultCounts,
    /// What the run has put the store through.
    #[serde(
        default,
        deserialize_with = "omissions::read",
        serialize_with = "Exercised::serialize_with_unchecked"
    )]
    pub exercised: Exercised,
    /// The properties, in the order of the suite.
    pub checks: Vec<Check>,
    /// The measures that the suite sets thresholds for.
    pub thresholds: Vec<JudgedThreshold>,
    /// When the first violation was complete, in nanoseconds since the start of the run.
    pub first_violation: Option<u64>,
    /// Why the run could not be carried out: the harness failed, or the store did not come up. `exit` says which.
    pub harness_failure: Option<String>,
    /// The user had the recording process killed.
    #[serde(default)]
    pub killed_by_user: bool,
    /// The missing requirement that ended the run, and how to get it.
    #[serde(default)]
    pub unavailable: Option<String>,
    /// The kind of that requirement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lack: Option<suite::Lack>,
    /// Which step of the scenario was missed and why, followed by one line with the last view of each node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missed: Option<String>,
    /// The step log of the scenario.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<StepRecord>,
    /// Further remarks for the reader: a history that is cut off, a fault that had no effect.
    pub remarks: Vec<String>,
    /// What the run shows of the rule that its scenario puts to the test.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<RuleVerdict>,
    /// Whether the run has not tested what it is for, and need not. A command lists that as not tested, and does not count the run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_gap: bool,
    /// The command that runs the same plan again.
    pub reproduce: String,
}

impl Judged {
    /// The bare command of [`Self::reproduce`].
    pub fn command(&self) -> &str {
        self.reproduce.strip_prefix(rundir::layout::REPRODUCE_WITH).unwrap_or(&self.reproduce)
    }

    /// Why the run could not be carried out, with the exit code for that.
    pub fn failure(&self) -> Option<Failure> {
        let exit = if self.exit == Exit::Usage { Exit::Usage } else { Exit::Harness };
        self.harness_failure.as_ref().map(|why| Failure::new(exit, why))
    }

    /// Whether all checks were dropped, because raftcheck or the host may have made a node fail.
    pub fn is_void(&self) -> bool {
        self.exit == Exit::Inconclusive && self.checks.is_empty()
    }
}

/// The outcomes of the planned faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultCounts {
    /// In force, as the cluster confirmed.
    pub installed: u64,
    /// Not tried, for a stated reason.
    pub skipped: u64,
    /// Tried, with an unclear result.
    pub indeterminate: u64,
    /// Installed, and without any observable effect ("no frame was dropped").
    pub idle: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Check {
    /// The property's name in suite files.
    pub name: String,
    /// Whether the suite expects a violation of it, or allows one.
    pub expected: Expected,
    /// Milliseconds that the judgement took.
    pub took_ms: u64,
    #[serde(deserialize_with = "verdict::read")]
    pub verdict: Verdict,
    /// What its violation shows in this run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) harm: Option<Harm>,
    /// What was measured for a claim that holds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub figure: Option<Figure>,
}

/// The measurement that a claim rests on.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Figure {
    /// For `live`: the longest wait for an answer, or the time until a leader was elected.
    WaitNs(u64),
    /// For `stalls`: the longest time without an answer.
    OutageNs(u64),
    /// For `degrades`: how many times worse the run was than its control. There is none if only one of them has measured zero.
    Factor(f64),
}

impl Check {
    /// A check that took no time worth mentioning.
    pub fn new(name: &str, expected: Expected, verdict: Verdict) -> Self {
        Self { name: name.to_owned(), expected, took_ms: 0, verdict, harm: None, figure: None }
    }

    /// What a violation of it shows: the harm that the judge has stored, or else the one that the check declares.
    pub fn harm(&self) -> Harm {
        self.harm.unwrap_or_else(|| harm::harm_of(&self.name))
    }

    pub fn is_violated(&self) -> bool {
        matches!(self.verdict, Verdict::Violated(_))
    }

    /// Whether its proof has a call that a load or another guest has recorded.
    pub fn rests_on_guest(&self) -> bool {
        let Verdict::Violated(proof) = &self.verdict else { return false };
        let is_guest = |actor: &Actor| matches!(actor, Actor::Client(caller) if rundir::GUEST_PROCESSES.contains(&caller.process.0));
        proof.evidence.iter().any(|evidence| is_guest(&evidence.actor))
    }

    /// Whether it is a claim of the suite. A claim may be that nothing happens.
    pub fn is_claim(&self) -> bool {
        ["live", "stalls", "degrades", "behaviour"].contains(&self.name.as_str())
    }

    /// Whether it holds only because there was nothing to examine.
    pub fn had_nothing_to_judge(&self) -> bool {
        matches!(self.verdict, Verdict::Holds(Coverage { examined: 0, .. })) && !self.is_claim()
    }

    /// Whether it is violated although the suite expects it to hold.
    pub fn is_unexpected(&self) -> bool {
        self.is_violated() && self.expected == Expected::Holds
    }
}

/// The suite's expectation for one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Expected {
    /// The property has to hold.
    Holds,
    /// The property may be violated, and at least one of the properties with this expectation has to be.
    Violated,
    /// The suite does not ask about the property: a violation is shown and changes nothing.
    Tolerated,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct JudgedThreshold {
    pub measure: String,
    /// The bound as the suite writes it: "count>=5000".
    pub bound: String,
    /// The measured value, with its unit.
    pub measured: String,
    pub kept: bool,
    pub meaning: ThresholdMeaning,
}

/// The meaning of a missed threshold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ThresholdMeaning {
    /// Too little happened for the verdicts to mean anything.
    Coverage,
    /// The system was slower or less available than asked.
    Performance,
}
