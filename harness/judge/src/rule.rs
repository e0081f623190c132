//! What a run shows of the rule that its scenario puts to the test.
//!
//! Invariant: a rule is `held` or `broken` only after the step with the label `reached`. It is `broken` only by the evidence that the
//! rule expects. Any other violation fails the run too, and leaves the rule untested.

use checker::history::Recording;
use checker::verdict::{Evidence, Verdict};
use rundir::{PointName, RunRecord, Stage, StepRecord, StepStatus};
use script::rule::{REACHED, Rule};
use serde::{Deserialize, Serialize};
use suite::{NotTested, Suite, clause};
use util::exit::Exit;

use crate::{Check, Item, Judged, RecordedRun};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RuleVerdict {
    /// The cell of the suite, or else the suite.
    pub name: String,
    pub says: String,
    #[serde(flatten)]
    pub outcome: RuleOutcome,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "outcome")]
pub enum RuleOutcome {
    Broken,
    Held,
    #[serde(
        serialize_with = "NotTested::serialize_with_why",
        deserialize_with = "NotTested::deserialize_or_why"
    )]
    NotTested(NotTested),
}

impl RuleOutcome {
    pub fn word(&self) -> &'static str {
        match self {
            Self::Broken => "broken",
            Self::Held => "held",
            Self::NotTested(_) => "not tested",
        }
    }
}

/// Adds the verdict on the rule. A run that has not tested its rule is no pass.
pub(super) fn add(suite: &Suite, recorded: &RecordedRun, judged: &mut Judged) {
    let Some(rule) = suite.script.as_ref().and_then(|script| script.rule.as_ref()) else { return };
    let outcome = outcome(rule, recorded, judged);
    match &outcome {
        RuleOutcome::Broken => {
            let question =
                rule.question.as_ref().map(|id| format!(" `raftcheck ask {id} --dry-run` explains why."));
            let remark = format!(
                "the store breaks a rule: {} {}{}",
                rule.says,
                rule.must,
                question.unwrap_or_default()
            );
            judged.remarks.insert(0, remark);
            // What the scenario has missed after the violation would only distract from the proof.
            judged.missed = None;
        }
        RuleOutcome::NotTested(reason) if judged.exit == Exit::AsExpected => {
            judged.exit = Exit::Vacuous;
            judged.headline = format!("the rule was not tested: {}", reason.why());
        }
        _ => {}
    }
    let name = suite.cell.as_ref().unwrap_or(&suite.name).clone();
    judged.rule = Some(RuleVerdict { name, says: rule.says.clone(), outcome });
}

fn outcome(rule: &Rule, recorded: &RecordedRun, judged: &Judged) -> RuleOutcome {
    let is_reached = judged
        .steps
        .iter()
        .any(|step| step.came == StepStatus::Done && step.label.as_deref() == Some(REACHED));
    if is_reached && judged.checks.iter().any(|check| shows_breach(check, rule, &recorded.history)) {
        return RuleOutcome::Broken;
    }
    let reason = |step: &StepRecord| step.note.clone().unwrap_or_else(|| step.text());
    let missed = judged.steps.iter().find(|step| step.came == StepStatus::Missed).map(reason);
    let situation = judged.exercised.omission_of(&Item::Situation).map(|omission| omission.to_string());
    let undecided = |why: &str| NotTested::Undecided { why: clause(why) };
    let no_effect = |why: &str| NotTested::NoEffect { why: clause(why) };
    RuleOutcome::NotTested(if judged.checks.iter().any(Check::is_violated) {
        undecided("its scenario has met another violation")
    } else if let Some(why) = missed.or(situation).filter(|_| !judged.is_void()) {
        no_effect(&why)
    } else if judged.exit != Exit::AsExpected {
        undecided(&judged.headline)
    } else if rule.cuts_log && !recorded.record.as_ref().is_some_and(has_crashed_at_cut) {
        no_effect(
            "nothing was lost, but no crash came at a cut of the log. Let the store keep less of it after a snapshot, or run `raftcheck hunt`",
        )
    } else if is_reached {
        return RuleOutcome::Held;
    } else {
        no_effect(&format!("no step with the label `{REACHED}` was done"))
    })
}

fn shows_breach(check: &Check, rule: &Rule, history: &Recording) -> bool {
    let Verdict::Violated(found) = &check.verdict else { return false };
    let is_on_key = |evidence: &Evidence| {
        let call = evidence.call.and_then(|call| history.call(call));
        call.is_some_and(|call| rule.keys.iter().any(|key| **key == *call.op.key().0))
    };
    rule.checks.contains(&check.name) || found.evidence.iter().any(is_on_key)
}

/// The log is the file that is changed most often. A rewrite of it renames a file whose name begins with that of the log.
fn has_crashed_at_cut(record: &RunRecord) -> bool {
    let running = record.points.iter().filter(|point| point.stage == Stage::Run);
    let Some(busiest) = running.max_by_key(|point| point.passes) else { return false };
    let log = PointName::of(&busiest.point).path;
    record.strikes.iter().any(|hit| {
        let PointName { operation, path, .. } = PointName::of(&hit.point);
        matches!(operation, "remove" | "rename" | "truncate") && path.starts_with(log)
    })
}
