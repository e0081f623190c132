//! A suite that `hunt` has kept may aim at a crash point, or wait for a moment, that the fix of its bug has removed.
//!
//! Invariant: only that excuses a run without faults. Every other lack of evidence leaves it vacuous.

use checker::history::visible;
use events::moment::Moment;
use rundir::plan::Plan;
use suite::FaultStep;

use super::evidence::RecordedRun;

/// What a kept suite aims at and this run never reached: "the crash point `sync log`".
pub(super) fn unreached(plan: &Plan, recorded: &RecordedRun) -> Option<String> {
    let record = recorded.record.as_ref()?;
    if !plan.demands.is_kept_suite || !recorded.is_whole() {
        return None;
    }
    for span in &recorded.faults.spans {
        if span.had_no_effect()
            && record.strikes.is_empty()
            && let Some(fault) = span.id.and_then(|id| plan.fault(id))
            && nemesis::faults::strikes_at_files(&fault.kind, &fault.params)
        {
            let points = nemesis::settings::words(&fault.params, "point").unwrap_or_default();
            return Some(format!("the crash point `{}`", visible(&points.join("`, `"))));
        }
    }
    if recorded.faults.counts.installed > 0 {
        return None;
    }
    let steps = &plan.suite.faults.as_ref()?.steps;
    let last_fault = steps.iter().rposition(|step| step.fault().is_some())?;
    steps[..last_fault].iter().find_map(|step| match step {
        // No fix removes these. They are missing because the store does not work, or because no fault was injected.
        FaultStep::Wait(Moment::Write | Moment::Leader | Moment::Healed | Moment::Restart) => None,
        FaultStep::Wait(moment) if !record.moments.contains_key(moment.name()) => {
            Some(format!("the moment `{}`", moment.name()))
        }
        _ => None,
    })
}

pub(super) fn remark(unreached: &str) -> String {
    format!(
        "this kept suite never reached {unreached}. If your fix has removed that, the suite has done its job, and you can delete it"
    )
}
