//! The status line of a run that goes on.
//!
//! Invariant: the time and the fault in force always get their room. The counts and the leader follow if they fit.

use rundir::plan::Plan;
use rundir::{CallCounts, Phase};

use crate::terminal::{columns, shorten};

/// A longer name of a suite would push the fault out.
const TITLE_MAX: usize = 24;

/// What a run is doing now.
pub(super) struct RunStatus<'a> {
    /// The number of this run, counted from 1.
    pub(super) number: usize,
    /// How many runs there will be.
    pub(super) runs: usize,
    pub(super) at_ns: u64,
    pub(super) phase: Phase,
    pub(super) calls: CallCounts,
    pub(super) leader: Option<&'a str>,
    pub(super) active: &'a [String],
}

pub(super) fn line(plan: &Plan, status: &RunStatus<'_>, room: usize) -> String {
    let seconds = |ns: u64| (ns as f64 / 1e9).round();
    let planned_ns = plan.suite.warm_up_ns + plan.suite.duration_ns;
    // Nobody knows how long steps take, or the recovery after the faults.
    let time = if plan.suite.script.is_none() && status.phase <= Phase::Faults {
        format!("{}/{} s", seconds(status.at_ns.min(planned_ns)), seconds(planned_ns))
    } else {
        format!("{} s", seconds(status.at_ns))
    };
    let number = if status.runs > 1 {
        format!(" (run {} of {})", status.number.min(status.runs), status.runs)
    } else {
        String::new()
    };
    let head = format!("{}{number}  {time}  ", shorten(&plan.suite.title(), TITLE_MAX));
    let doing = match status.phase {
        _ if !status.active.is_empty() => status.active.join("; "),
        Phase::Faults => "no fault".to_owned(),
        phase => phase.label().to_owned(),
    };
    let mut line = format!("{head}{}", shorten(&doing, room.saturating_sub(columns(&head))));
    let CallCounts { ok, failed, unknown } = status.calls;
    let all = format!("{ok} ok, {failed} failed, {unknown} unknown");
    let least = format!("{ok} ok");
    let leader = status.leader.map(|leader| format!("  {leader}")).unwrap_or_default();
    let tails = [format!("  {all}{leader}"), format!("  {least}{leader}"), format!("  {least}")];
    let left = room.saturating_sub(columns(&line));
    line.extend(tails.into_iter().find(|tail| columns(tail) <= left));
    line
}
