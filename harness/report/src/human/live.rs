//! The status line of a run that goes on.
//!
//! Invariant: the time and the fault in force always get their room. The counts and the leader follow if they fit.

use records::plan::Plan;
use records::{CallCounts, Phase};

use crate::terminal::{columns, shorten};

/// A longer name of a suite would push the fault out.
const TITLE_MAX: usize = 24;

/// One moment of a run.
pub(super) struct Moment<'a> {
    pub(super) at_ns: u64,
    pub(super) phase: Phase,
    pub(super) calls: CallCounts,
    pub(super) leader: Option<&'a str>,
    pub(super) active: &'a [String],
}

/// `run` is the number of this run, and of all runs.
pub(super) fn line(plan: &Plan, run: (usize, usize), moment: &Moment<'_>, room: usize) -> String {
    let seconds = |ns: u64| (ns as f64 / 1e9).round();
    let planned_ns = plan.suite.warm_up_ns + plan.suite.duration_ns;
    // Nobody knows how long steps take, or the recovery after the faults.
    let time = match plan.suite.script.is_none() && moment.phase <= Phase::Faults {
        true => format!("{}/{} s", seconds(moment.at_ns.min(planned_ns)), seconds(planned_ns)),
        false => format!("{} s", seconds(moment.at_ns)),
    };
    let number = if run.1 > 1 { format!(" (run {} of {})", run.0.min(run.1), run.1) } else { String::new() };
    let head = format!("{}{number}  {time}  ", shorten(&plan.suite.title(), TITLE_MAX));
    let doing = match moment.phase {
        _ if !moment.active.is_empty() => moment.active.join("; "),
        Phase::Faults => "no fault".to_owned(),
        phase => phase.label().to_owned(),
    };
    let mut line = format!("{head}{}", shorten(&doing, room.saturating_sub(columns(&head))));
    let CallCounts { ok, failed, unknown } = moment.calls;
    let (all, least) = (format!("{ok} ok, {failed} failed, {unknown} unknown"), format!("{ok} ok"));
    let leader = moment.leader.map(|leader| format!("  {leader}")).unwrap_or_default();
    let tails = [format!("  {all}{leader}"), format!("  {least}{leader}"), format!("  {least}")];
    let left = room.saturating_sub(columns(&line));
    line.extend(tails.into_iter().find(|tail| columns(tail) <= left));
    line
}
