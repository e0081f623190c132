//! `linearizable`: every operation seems to take effect at one instant between its call and its return.
//!
//! ```yaml
//! checks: [linearizable]
//! checks: [{ linearizable: { failed-cas: drop } }]
//! ```
//!
//! The reader of a violation sees the few operations of one key that no order explains. Operations of unknown outcome
//! may take effect at any later time or never. Reference: Herlihy & Wing 1990.

use super::lost_commits::{Durable, of_counters};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::formats::Specification;
use crate::linearizability::{self, FailedCas};
use crate::params::{Param, Params, Setting, SettingType};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::LINEARIZABLE,
    summary: "Every operation seems to take effect at one instant between its call and its return.",
    example: "checks: [linearizable]",
    settings: &[Setting {
        name: "failed-cas",
        kind: SettingType::Word(&["observe", "drop"]),
        default: Some("observe"),
        doc: "Whether a CAS that found another value proves that the key did not hold the expected one.",
    }],
    needs: PropertyInput::History,
    shows: Harm::WrongValue,
    applies: Applies::BeyondReadAfterWrite,
    judge,
};

fn judge(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    let failed_cas = match params.0.get("failed-cas") {
        Some(Param::Text(word)) if word == "drop" => FailedCas::Drop,
        _ => FailedCas::Observe,
    };
    let specification = linearizability::specification_of_run(run.history);
    let verdict = linearizability::check_recording(run.history, specification, failed_cas, budget);
    // This is the only check of counters by default, and a loss matters more than the first wrong answer.
    if specification == Specification::Counter
        && !matches!(verdict, Verdict::Holds(_))
        && let lost @ Verdict::Violated(_) = of_counters(run, Durable::Observed, budget)
    {
        return lost;
    }
    verdict
}
