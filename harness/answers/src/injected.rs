//! What a run has done to its cluster: the faults, the edits of files, and the orders to the store.
//!
//! Invariant: every kind is named, also one that has only prepared the fault. Only repetitions are left out.

use judge::Judgement;
use nemesis::target::{Effect, Target};
use rundir::layout::RunDir;
use rundir::{CRASH_AT, FaultSpan, Nanos, StepAction, StepRecord, StepStatus};

/// More targets of one kind of fault would bury the answer. The page has all of them.
const TARGETS_MAX: usize = 5;
/// One step hits all of its targets within this time.
const AT_ONCE_NS: Nanos = 500_000_000;

/// One line for each kind, in the order of time. What was over before `fault_from` follows the rest.
pub(crate) fn all(judgement: &Judgement, fault_from: Nanos) -> Vec<String> {
    let mut spans: Vec<&FaultSpan> =
        judgement.recorded.faults.spans.iter().filter(|span| span.was_injected()).collect();
    // Of a fault at crash points, the hits tell more than the fault that armed them.
    if spans.iter().any(|span| span.crash_point().is_some()) {
        spans.retain(|span| span.kind != CRASH_AT || span.crash_point().is_some());
    }
    let (earlier, later) = spans.into_iter().partition(|span| span.end().is_some_and(|end| end < fault_from));
    let lines = |spans, is_earlier: bool| {
        let steps = judgement.judged.steps.iter();
        let steps = steps.filter(|step| step.came == StepStatus::Done && (step.t < fault_from) == is_earlier);
        let mut lines = by_kind(spans);
        lines.extend(steps.filter_map(|step| Some((step.from, step_line(step)?))));
        lines.sort_by_key(|(at, _)| *at);
        let mut lines: Vec<String> = lines.into_iter().map(|(_, line)| line).collect();
        lines.dedup();
        lines
    };
    let preparation = lines(earlier, true).into_iter().map(|line| format!("beforehand {line}"));
    lines(later, false).into_iter().chain(preparation).collect()
}

/// "wipe (n1: removed all 4 files)". The result of an edit tells what it did, and that of an order is only the store's reply.
fn step_line(step: &StepRecord) -> Option<String> {
    match step.action? {
        StepAction::Edit if !step.seen.is_empty() => Some(format!("{} ({})", step.verb(), step.seen)),
        StepAction::Edit | StepAction::Order => Some(step.step.clone()),
        StepAction::Start => None,
    }
}

/// Each kind of fault with its beginning and its targets. Where its effect is not obvious, the recorded effect follows.
fn by_kind(mut spans: Vec<&FaultSpan>) -> Vec<(Nanos, String)> {
    let mut lines = Vec::new();
    while let Some(&first) = spans.first() {
        let mut alike: Vec<&FaultSpan> = Vec::new();
        for span in spans.extract_if(.., |span| span.kind == first.kind) {
            if alike.iter().all(|known| known.bare_target != span.bare_target) {
                alike.push(span);
            }
        }
        let mut targets = vec![first.bare_target.clone()];
        for pair in alike.windows(2) {
            let then = if pair[1].start.saturating_sub(pair[0].start) > AT_ONCE_NS { "then " } else { "" };
            targets.push(format!("{then}{}", pair[1].bare_target));
        }
        // A crash point has a long name.
        let most = if first.crash_point().is_some() { 1 } else { TARGETS_MAX };
        let more = match targets.len().saturating_sub(most) {
            0 => String::new(),
            more => format!(", and {more} more"),
        };
        targets.truncate(most);
        let effect = match first.undone.as_ref().map(|undone| &undone.effect) {
            Some(Effect::Seen(seen)) if nemesis::traits::silence(&first.kind).is_none() => {
                format!(" ({seen})")
            }
            _ => String::new(),
        };
        let colon = if begins_with_node(&first.target) { "" } else { ":" };
        lines.push((first.start, format!("{}{colon} {}{more}{effect}", first.kind, targets.join(", "))));
    }
    lines
}

fn begins_with_node(target: &str) -> bool {
    target.strip_prefix('n').is_some_and(|rest| rest.starts_with(|first: char| first.is_ascii_digit()))
}

/// The writes that the store has acknowledged during a fault of syncs, in which its target has made no sync.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnsyncedWrites {
    pub(crate) nodes: String,
    pub(crate) writes: u64,
}

impl UnsyncedWrites {
    pub(crate) fn new(judgement: &Judgement) -> Option<Self> {
        let span = judgement.recorded.faults.spans.iter().find(|span| span.had_no_effect())?;
        let ledger = RunDir::open(&judgement.judged.directory).and_then(|dir| dir.ledger_entries()).ok()?;
        let entry = ledger.into_iter().find(|entry| Some(entry.id.0) == span.id)?;
        let Target::DiskTroubled(disks) = entry.target else { return None };
        // A fault that fails only some of the syncs may have spared all of them.
        let meets_every_sync =
            disks.trouble.is_of_syncs() && matches!(disks.trouble.sync_error_ppm, 0 | 1_000_000);
        let calls = judgement.recorded.history.operations().filter(|call| !call.op.is_read());
        let end = span.end()?;
        let within = calls.filter(|call| call.invoked.time > span.start);
        let writes =
            within.filter(|call| call.acknowledged().is_some_and(|done| done.time < end)).count() as u64;
        let nodes = disks.nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        (meets_every_sync && writes > 0).then_some(Self { nodes, writes })
    }
}
