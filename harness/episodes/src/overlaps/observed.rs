//! Reads from the files of a run what its probes have seen, and which of its windows have worked.
//!
//! Invariant: each window has one `crash-at`, and the faults of its second event are those between `after: held` and the end of that.

use events::moment::Moment;
use nemesis::settings;
use nemesis::traits::CRASH_AT;
use rundir::{CrashEffect, FaultSpan, Nanos, RunRecord};
use runs::workers::Run;
use suite::{FaultPlan, FaultStep};
use util::exit::Exit;

use super::ledger::{Ledger, Tries};
use super::{INSTALL, Window};

/// The numbers that the faults of a window have in the plan.
struct Faults {
    hold: u64,
    /// How long the call is held.
    length: Nanos,
    second: Vec<u64>,
}

fn faults_of_windows(plan: &FaultPlan) -> Vec<Faults> {
    let (mut windows, mut id, mut is_held) = (Vec::<Faults>::new(), 0, false);
    for step in plan.all_steps() {
        match (step, windows.last_mut()) {
            (FaultStep::Fault(used), _) if used.fault == CRASH_AT => {
                let time =
                    |name| settings::duration(&used.settings, name).ok().filter(|time| !time.is_zero());
                let length = time("hold").or_else(|| time("down")).unwrap_or_default().as_nanos() as Nanos;
                windows.push(Faults { hold: id, length, second: Vec::new() })
            }
            (FaultStep::Fault(_), Some(window)) if is_held => window.second.push(id),
            (FaultStep::After(Moment::Held), _) => is_held = true,
            _ => is_held &= !step.heals(CRASH_AT),
        }
        id += u64::from(step.fault().is_some());
    }
    windows
}

/// What a run adds to the ledger. Without a verdict, only its probes count.
pub fn of_run(windows: &[Window], run: &Run) -> Ledger {
    let Some((plan, record)) = run.plan.suite.faults.as_ref().zip(run.record.as_ref()) else {
        return Ledger::default();
    };
    let mut ledger = ledger(windows, plan, record, &runs::run_files::fault_spans(&run.judged));
    if !run.is_violated() && run.judged.exit != Exit::AsExpected {
        ledger.cells.clear();
    }
    ledger
}

/// A window that the run did not get to, or did not finish, is no try.
fn ledger(windows: &[Window], plan: &FaultPlan, record: &RunRecord, spans: &[FaultSpan]) -> Ledger {
    let (mut ledger, faults) = (Ledger::default(), faults_of_windows(plan));
    // The store could not take the windows, so the episode has other steps.
    if faults.len() != windows.len() {
        return ledger;
    }
    let span = |id: u64| spans.iter().find(|span| span.id == Some(id));
    for (window, faults) in windows.iter().zip(faults) {
        let Some(armed) = span(faults.hold).filter(|armed| armed.is_installed()) else { continue };
        let time = armed.start..=armed.end().unwrap_or(Nanos::MAX);
        let Some(overlap) = &window.overlap else {
            let passes = record.first_passes.iter().filter(|(at, _)| time.contains(at));
            ledger.note_points(&window.activity.id, passes.map(|(_, point)| point.clone()));
            continue;
        };
        let hold = record.strikes.iter().find(|hit| hit.how == CrashEffect::Hold && time.contains(&hit.at));
        let has_crashed =
            overlap.second.id == CRASH_AT && record.strikes.iter().any(|hit| time.contains(&hit.at));
        let is_done = has_crashed
            || hold.is_some_and(|hold| {
                let has_installed = record
                    .moment_times
                    .iter()
                    .any(|seen| seen.moment == Moment::Install && seen.at > hold.at);
                let is_in_time =
                    |second: &FaultSpan| second.was_injected() && second.start < hold.at + faults.length;
                faults.second.iter().all(|id| span(*id).is_some_and(is_in_time))
                    && (overlap.second.id != INSTALL
                        || has_installed
                        || !record.moments.contains_key(Moment::Install.name()))
            });
        if is_done || record.healed_at().is_some_and(|healed| !time.contains(&healed)) {
            let tries = Tries { done: is_done.into(), missed: (!is_done).into() };
            ledger.count(&overlap.row, overlap.second.column(), tries);
        }
    }
    ledger
}
