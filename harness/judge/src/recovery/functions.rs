//! The part of `recovers` that is about a function which no longer works in another version of the store.
//!
//! Invariant: a function is accused only beside two controls. It was answered earlier in the run, and other functions of its kind
//! were answered while it was not.

use std::collections::BTreeSet;

use checker::history::{Operation, Outcome, visible};
use checker::verdict::{Actor, Evidence, Verdict};
use rundir::{FaultSpan, Nanos, RunRecord};

use super::excerpt;
use crate::{RecordedRun, violated};

/// A function is lost only if luck explains all of its failures with a lower probability than this.
const LUCK_MAX: f64 = 1e-6;
/// Even a short sample of answered calls promises no higher share of answers than this.
const ANSWERED_SHARE_MAX: f64 = 0.8;

fn answered_share(calls: &[Operation<'_>]) -> f64 {
    calls.iter().filter(|call| call.reply().is_some()).count() as f64 / calls.len().max(1) as f64
}

/// The violation of a run whose nodes have changed their version, and then answered no call of one function.
pub(super) fn lost_function(recorded: &RecordedRun, record: &RunRecord) -> Option<Verdict> {
    let faults = || recorded.faults.spans.iter().filter(|span| span.was_injected());
    let calm = faults().map(|span: &FaultSpan| span.end().unwrap_or(Nanos::MAX)).max()?;
    record.versions.values().find(|versions| versions.len() > 1)?;
    let later = Vec::from_iter(recorded.history.operations().filter(|call| call.invoked.time > calm));
    BTreeSet::from_iter(later.iter().map(|call| call.op.name())).into_iter().find_map(|name| {
        let (own, mut others): (Vec<Operation<'_>>, Vec<_>) = later.iter().partition(|call| call.op.name() == name);
        let last = own.last().filter(|_| answered_share(&own) == 0.0)?;
        others.retain(|other| other.op.is_read() == last.op.is_read());
        let mut before = Vec::from_iter(recorded.history.operations().filter(|call| call.op.name() == name));
        before.truncate(before.iter().rposition(|call| call.reply().is_some())? + 1);
        let share = answered_share(&before).min(answered_share(&others)).min(ANSWERED_SHARE_MAX);
        if (1.0 - share).powi(own.len() as i32) >= LUCK_MAX {
            return None;
        }
        let what = match last.outcome {
            Some(Outcome::Failed(why) | Outcome::Unknown(why)) => format!("the last one ended with: {}", excerpt(why)),
            _ => "the last one got no answer".to_owned(),
        };
        let summary = format!(
            "`{}` no longer works after the change of version: none of its {} calls after the last fault succeeded, and {what}",
            visible(name),
            own.len()
        );
        let actor = Actor::node(last.node.unwrap_or("the cluster"));
        Some(violated(summary, vec![Evidence::period(own[0].invoked.time, Some(last.invoked.time), actor, what)]))
    })
}
