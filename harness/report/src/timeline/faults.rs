//! The faults and steps of a run that its timeline shows.

use checker::verdict::Evidence;
use judge::RecordedRun;
use rundir::{CRASH_AT, FaultSpan, StepAction, StepRecord, StepStatus};

use super::relevance::Relevance;
use super::rows::{Row, RowKind};

/// The steps that make one call of a client.
const CALL_VERBS: [&str; 10] =
    ["add", "append", "cas", "delete", "get", "grant-lease", "lock", "members", "put", "unlock"];

/// The faults that were injected. The wait for a crash point is left out if the injections at it are known.
pub(super) fn injected(recorded: &RecordedRun) -> Vec<FaultSpan> {
    let is_wait = |span: &FaultSpan| span.kind == CRASH_AT && span.crash_point().is_none();
    let is_shown = |span: &&FaultSpan| span.was_injected() && !(is_wait(span) && recorded.record.is_some());
    recorded.faults.spans.iter().filter(is_shown).cloned().collect()
}

/// The kind and the target of a fault: "kill n2".
pub(crate) fn label(fault: &FaultSpan) -> String {
    format!("{} {}", fault.kind, fault.bare_target)
}

/// The steps that say something about the cluster which no other row says. A step that was missed always does.
pub(super) fn steps(steps: &[StepRecord], faults: &[FaultSpan], proof: &[Evidence]) -> Vec<Row> {
    let has_other_row = |step: &StepRecord| {
        let is_within = |at| (step.from..=step.t).contains(&at);
        match step.action {
            Some(StepAction::Start) => true,
            Some(StepAction::Edit | StepAction::Order) => false,
            None if CALL_VERBS.contains(&step.verb()) => {
                proof.iter().any(|call| is_within(call.start) && call.end.is_none_or(is_within))
            }
            None => faults.iter().any(|fault| is_within(fault.start) || fault.end().is_some_and(is_within)),
        }
    };
    let is_shown = |step: &&StepRecord| match step.came {
        StepStatus::Missed => true,
        StepStatus::Otherwise => !step.is_control_flow(),
        StepStatus::Done => !step.is_control_flow() && !has_other_row(step),
    };
    // The rounds of a `repeat` share one row, so that they do not crowd out the logs.
    let row = |equal: &[StepRecord]| {
        let mut shown = equal.iter().filter(is_shown);
        let first = shown.next()?;
        let text = match shown.count() {
            0 => first.text(),
            more => format!("({}x from here on) {}", more + 1, first.text()),
        };
        // An edit of a node's files, such as `wipe`, is a fault that has no other row.
        let relevance = match first.action {
            Some(StepAction::Edit) => Relevance::Suspect,
            _ => Relevance::Unusual,
        };
        Some(Row::new(first.t, RowKind::Step, text, relevance))
    };
    steps.chunk_by(|one, next| one.text() == next.text()).filter_map(row).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_in_a_log_do_not_crowd_out_an_edit_of_the_files() {
        let wipe = r#"{"from":1,"t":2,"line":3,"step":"wipe: n1","seen":"","came":"done","action":"edit"}"#;
        let warning = |at| Row::new(at, RowKind::Log, format!("warning {at}"), Relevance::Warning);
        let mut rows = Vec::from_iter((3..20).map(warning));
        rows.extend(steps(&[serde_json::from_str(wipe).unwrap()], &[], &[]));
        let kept = crate::timeline::rows::best_that_fit(rows, 3, 100);
        assert_eq!(
            Vec::from_iter(kept.iter().map(|row| row.kind)),
            [RowKind::Step, RowKind::Log, RowKind::Log]
        );
    }
}
