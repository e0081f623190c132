//! The properties that a suite names, judged from what a run left behind.
//!
//! Invariant: what belongs to every operation is held as briefly as possible. The traces are read, judged and dropped before the
//! history is read. If only a part of either could be read, that part is judged, and can prove a violation but not a pass.

use std::time::{Duration, Instant};

use checker::properties::names::{ISOLATION, LOST_COMMITS};
use checker::properties::{self, PropertyInput, Run};
use checker::trace::PackedTrace;
use checker::verdict::{Budget, Cause, Verdict};
use rundir::layout::RunDir;
use suite::{CheckUse, Suite};

use super::evidence::RecordedRun;
use super::judged::Check;
use super::limits::JudgeLimits;
use super::{expected, leases, load_calls, mixed, proof, reported, undecided};

/// Reads traces and history into `recorded`, and judges the checks of the suite, in its order.
pub(super) fn judge(
    suite: &Suite,
    dir: &RunDir,
    recorded: &mut RecordedRun,
    limits: &JudgeLimits,
) -> Vec<Check> {
    let begun = Instant::now();
    let expired = || limits.timeout.is_some_and(|timeout| begun.elapsed() >= timeout);
    // Reading may use two thirds of the memory. The rest is left for the checks.
    let reading = Budget { expired: &expired, memory_bytes: limits.memory / 3 * 2 };
    let facts = suite.system.facts();
    let is_reported = |check: &CheckUse| reported::decides(&check.check, &facts);
    let is_of_trace = |check: &CheckUse| {
        properties::find(&check.check).is_some_and(|kind| kind.needs.is_trace()) && !is_reported(check)
    };

    // This has one slot for each check of the suite, so that the two passes keep the suite's order.
    let mut of_traces: Vec<Option<Check>> = Vec::new();
    let trace = recorded.read_traces(dir, &reading);
    let allowance = Allowance { expired: &expired, limits, held: trace.bytes() };
    for check in &suite.checks {
        of_traces.push(is_of_trace(check).then(|| property(check, suite, recorded, &trace, &allowance)));
    }
    drop(trace);

    recorded.read_history(dir, &reading);
    let trace = PackedTrace::default();
    let allowance = Allowance { held: recorded.history.bytes(), ..allowance };
    let mut checks = Vec::new();
    for (check, judged) in suite.checks.iter().zip(of_traces) {
        if let Some(judged) = judged {
            // The traces of a restored cluster begin anew.
            checks.extend(recorded.restores.is_empty().then_some(judged));
        } else if is_reported(check) {
            let begun = Instant::now();
            if let Some(verdict) = reported::verdict(check, &facts, dir, recorded) {
                checks.push(timed(check, suite, begun, verdict));
            }
        } else {
            checks.push(property(check, suite, recorded, &trace, &allowance));
        }
    }
    let of_load = load_calls::added_check(suite, &recorded.history);
    checks.extend(of_load.map(|check| property(&check, suite, recorded, &trace, &allowance)));

    // The store's own assertions count even if the suite does not ask for them.
    if recorded.assertions.are_made() && suite.checks.iter().all(|check| check.check != "assertions") {
        checks.push(Check::new("assertions", expected("assertions", suite), recorded.assertions.verdict()));
    }
    if suite.checks.iter().all(|check| check.check != "never") {
        let found = reported::sanitizer_reports(dir);
        checks.extend(found.map(|verdict| Check::new("never", expected("never", suite), verdict)));
    }
    checks
}

/// The result of a check whose judgement began at `begun`.
fn timed(check: &CheckUse, suite: &Suite, begun: Instant, verdict: Verdict) -> Check {
    let took_ms = begun.elapsed().as_millis() as u64;
    Check { took_ms, ..Check::new(&check.check, expected(&check.check, suite), verdict) }
}

/// Whether the history of a run that is still going on shows a lost write. Its final reads begin at the event `from`. `None` if that
/// cannot be told quickly and in little memory.
pub fn shows_loss(suite: &Suite, dir: &RunDir, from: usize) -> Option<bool> {
    const HISTORY_BYTES_MAX: u64 = 8 << 20;
    const TIMEOUT: Duration = Duration::from_secs(10);
    if !suite.checks.iter().any(|used| [LOST_COMMITS, ISOLATION].contains(&used.check.as_str())) {
        return Some(false);
    }
    if dir.file("history.jsonl").metadata().ok()?.len() > HISTORY_BYTES_MAX {
        return None;
    }
    let history = super::history_of(dir);
    let history = mixed::calls_for(LOST_COMMITS, suite, &history);
    let run = Run::of_history(&history, Some(from));
    let begun = Instant::now();
    let budget =
        Budget { expired: &|| begun.elapsed() > TIMEOUT, memory_bytes: JudgeLimits::default().memory };
    match (properties::find(LOST_COMMITS)?.judge)(&run, &suite.loss_settings(), &budget) {
        Verdict::Inconclusive(Cause::Time { .. } | Cause::Memory { .. }) => None,
        verdict => Some(matches!(verdict, Verdict::Violated(_))),
    }
}

/// What a check may spend.
struct Allowance<'c> {
    /// Whether the time for all checks is over.
    expired: &'c (dyn Fn() -> bool + Sync),
    limits: &'c JudgeLimits,
    /// The memory that the evidence uses, in bytes.
    held: usize,
}

fn property(
    check: &CheckUse,
    suite: &Suite,
    recorded: &RecordedRun,
    trace: &PackedTrace,
    allowance: &Allowance<'_>,
) -> Check {
    let begun = Instant::now();
    // An overall timeout is shared by all checks, and replaces their own timeouts.
    let expired = || match allowance.limits.timeout {
        Some(_) => (allowance.expired)(),
        None => begun.elapsed() > check.timeout(),
    };
    let budget =
        Budget { expired: &expired, memory_bytes: allowance.limits.memory.saturating_sub(allowance.held) };
    let Some(kind) = properties::find(&check.check) else {
        let verdict = undecided(format!("this raftcheck knows no property called {}", check.check));
        return timed(check, suite, begun, verdict);
    };
    let disturbances = &leases::disturbances(suite, recorded);
    let (final_reads_from, convergence_ns) = (recorded.final_reads_from(), suite.convergence_ns());
    let verdict = mixed::verdict(kind.name, suite, &recorded.history, |history| {
        let run = Run { history, final_reads_from, trace, convergence_ns, disturbances };
        (kind.judge)(&run, &check.settings, &budget)
    });
    let verdict = match verdict {
        // Incomplete evidence can still prove a violation. It can never prove that there is none.
        Verdict::Violated(found) => Verdict::Violated(proof::restate(kind.name, found, recorded)),
        Verdict::Inconclusive(cause) => {
            Verdict::Inconclusive(spent(kind.needs, recorded).cloned().unwrap_or(cause))
        }
        Verdict::Holds(coverage) => match missing(kind.needs, recorded) {
            Some(missing) => Verdict::Inconclusive(missing),
            // A user who names a check wants an answer, and a run with nothing to examine did not test it.
            // Checks of client operations have a threshold instead.
            None if coverage.examined == 0 && check.named && kind.needs.is_trace() => {
                undecided(format!("there were no {}", coverage.unit))
            }
            None => Verdict::Holds(coverage),
        },
    };
    timed(check, suite, begun, verdict)
}

/// The budget that ran out before the input of a property was read in full, if any did.
fn spent(needs: PropertyInput, recorded: &RecordedRun) -> Option<&Cause> {
    match needs {
        PropertyInput::Trace(_) => recorded.trace_spent.as_ref(),
        PropertyInput::History | PropertyInput::HistoryAndFinalReads => recorded.history_spent.as_ref(),
    }
}

/// The evidence that a property needs and the run does not have, or that was not read.
fn missing(needs: PropertyInput, recorded: &RecordedRun) -> Option<Cause> {
    if let Some(cause) = spent(needs, recorded) {
        Some(cause.clone())
    } else if needs.is_trace() {
        recorded.trace_damage.clone().map(|reason| Cause::Evidence { reason })
    } else {
        None
    }
}
