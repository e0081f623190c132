//! Turns a run directory into its verdicts.
//!
//! The judge is separate from the process that records a run. So `raftcheck check` can judge a run again,
//! on another machine or with more memory, and a killed run can still prove a violation. A judgement has
//! these steps:
//!
//! 1. `evidence` reads what the run has left behind, however it ended.
//! 2. `checks` judges the properties that the suite names. To save memory, it reads, judges and drops the
//!    traces before it reads the history. `audit`, `claims`, `recovery` and `guests` add their own checks.
//! 3. `exercised` derives what the run has tested: the faults that took effect, what each check has
//!    examined, and an [`Omission`] for each thing that was left out. A run that tested too little is
//!    vacuous, because its checks would hold on a broken store too.
//! 4. `implied` marks the violations that follow from an expected violation, because several checks often
//!    see the same wrong answer. `measures` compares the run with the suite's thresholds.
//! 5. `expectation` turns all this into an exit code and a headline. An unexpected violation outranks
//!    everything else, even a failure of the harness.
//!
//! The result is a [`Judged`], which `verdict.json` holds and every reporter shows.
//!
//! Invariants:
//!
//! * Only the files of the directory are read, so a recorded run gives the same verdicts whenever it is
//!   judged. The [`RecorderExit`] is stored in `verdict.json` for that purpose.
//! * The result reports what is missing or cut off, and decides whatever can still be decided. A history
//!   or a trace that was read only in part can prove a violation, but not a pass.
//! * If the harness may have broken a node through its clocks or its breakpoints, all checks are dropped,
//!   because a violation could be a false alarm.
//! * A claim such as "fixed" needs a [`Covered`] from [`Exercised::covers`]. An exit code is not enough.

mod audit;
mod checks;
mod claims;
mod doubt;
mod evidence;
mod exceptions;
mod exercised;
mod expectation;
mod freezes;
mod guests;
mod impact;
mod implied;
mod judged;
mod leaks;
mod leases;
mod limits;
mod measures;
mod processes;
mod promise;
pub mod proof;
mod recovery;
mod refusals;
mod reported;
pub mod stack;
pub mod store_message;

use std::collections::BTreeSet;
use std::io;
use std::sync::{Mutex, PoisonError};

pub use audit::{AuditCoverage, ReplicaDamage, rules as audit_rules};
use checker::verdict::{Cause, Counterexample, Evidence, Verdict, counted};
pub use checks::shows_loss;
pub use claims::Stretch;
pub use claims::{CONTROL, ControlRun};
pub use evidence::{FaultsRecord, RecordedRun, history_of, traces_again};
pub use exceptions::{ExceptionKind, Exceptions, LoggedException};
pub use exercised::vacuity::UNUSED_DISKS;
pub use exercised::{
    CallSuccess, ClientAnswers, Covered, Exercised, FailingCalls, Item, NotTested, Omission, Required,
    Skipped, clause,
};
use exercised::{unchecked, vacuity};
use expectation::{Interrupted, RunContext};
pub use freezes::describe_freeze;
pub use judged::{Check, Expected, FaultCounts, Judged, JudgedThreshold, ThresholdMeaning};
pub use leaks::{Leak, LeakCheck, Resource, may_show_leaks};
pub use limits::{JudgeLimits, MemoryCeiling};
pub use promise::{READ_AFTER_WRITE, read_after_write_note, weaker_promise};
pub use recovery::{Recovery, is_outage_confirmed};
pub use reported::assertions::{FailedAssertion, failed_assertions};
pub use reported::reports;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{EndRecord, Lack, StepFailure};
pub use suite::AUDIT;
use suite::{Claim, ClaimedEvent, Expect, Suite, When};
use util::exit::Exit;

/// The check that a healed cluster serves writes and reads again, and that each node comes back. Part of every run.
pub const RECOVERS: &str = "recovers";
/// The check that no node exits by itself. Part of every run.
pub const NODES_STAY_UP: &str = "nodes-stay-up";
/// The check that the command beside a run ends with exit code 0.
pub const COMMAND: &str = "command";
/// The check that compares the replicas at the end.
const CONVERGES: &str = "converges";

/// A judged run with what it was judged from.
pub struct Judgement {
    pub judged: Judged,
    pub recorded: RecordedRun,
    pub plan: Plan,
    /// The bytes of the memory budget that the history leaves for building reports.
    pub room: usize,
}

/// How the recording process exited, if not as it should.
#[derive(Debug, Default)]
pub struct RecorderExit {
    /// Why it failed.
    pub failure: Option<String>,
    /// Whether that failure is a store that did not come up.
    pub is_setup_error: bool,
    /// Why this host cannot run it.
    pub unavailable: Option<String>,
    pub lack: Option<Lack>,
    /// Whether the user had the recording process killed at once, whatever state it was in.
    pub killed_by_user: bool,
}

/// Held while a long run is judged, because each of several runs that finish together may need all the memory.
static LONG: Mutex<()> = Mutex::new(());
/// A run counts as long if its history has more bytes than this.
const LONG_HISTORY: u64 = 64 << 20;

/// Judges a run and writes `verdict.json`.
pub fn judge(dir: &RunDir, recorder: RecorderExit, limits: &JudgeLimits) -> io::Result<Judgement> {
    let is_long = dir.file("history.jsonl").metadata().is_ok_and(|history| history.len() > LONG_HISTORY);
    let _alone = is_long.then(|| LONG.lock().unwrap_or_else(PoisonError::into_inner));
    let Judgement { mut judged, recorded, plan, room } = verdicts(dir, recorder, limits)?;
    if let Err(error) = judged.write(dir) {
        // A full disk must not hide what was found; it only keeps a run from passing.
        let worst = judged.exit.worst(Exit::Harness);
        // Whatever else has failed, the disk is the likely cause.
        if worst == Exit::Harness {
            judged.headline = format!("no verdict: it could not be written: {error}");
            judged.exit = worst;
        }
        judged.remarks.push(format!("the verdict could not be written: {error}"));
    }
    Ok(Judgement { judged, recorded, plan, room })
}

/// The checks of a run that is still going on. Its files end at different times, so a violation here is only a suspicion.
pub fn checks_so_far(suite: &Suite, dir: &RunDir) -> Vec<Check> {
    let limits =
        JudgeLimits { timeout: Some(std::time::Duration::from_millis(200)), ..JudgeLimits::default() };
    let mut checks = checks::judge(suite, dir, &mut evidence::read(dir), &limits);
    implied::mark(&mut checks, suite);
    checks
}

/// The check that a run violates once a node has exited by itself.
pub fn check_of_exit(suite: &Suite) -> Check {
    let verdict = violated(String::new(), Vec::new());
    Check { name: NODES_STAY_UP.to_owned(), expected: expected(NODES_STAY_UP, suite), took_ms: 0, verdict }
}

fn verdicts(dir: &RunDir, recorder: RecorderExit, limits: &JudgeLimits) -> io::Result<Judgement> {
    let RecorderExit { failure, is_setup_error, unavailable, lack, killed_by_user } = recorder;
    let plan = dir.plan()?;
    let mut recorded = evidence::read(dir);
    let suite = &plan.suite;
    let unscaled = recorded.record.as_ref().and_then(|record| record.unscaled_time.clone());
    let (mut checks, audit) = all_checks(&plan, dir, &mut recorded, limits);
    let doubt = recorded.record.as_ref().and_then(|record| doubt::of_run(record, &checks));
    if unscaled.is_some() || doubt.is_some() {
        // The harness has set the clocks of a node against its timers, has changed its code, or has given it too small a disk.
        checks.clear();
    }
    let lack = lack.or(unscaled.as_ref().map(|_| Lack::Timers));
    let unavailable = unavailable.or(unscaled);
    let (logged, exceptions) = add_remarks_on_nodes(suite, dir, &mut recorded);
    let mut exercised =
        Exercised { logged, exceptions, audit: audit.coverage, ..Exercised::new(&plan, &recorded, &checks) };
    let unchecked = [unchecked::omissions(&plan, dir, &recorded, &checks), audit.unchecked].concat();
    recorded.remarks.extend(exercised.add_unchecked(unchecked));
    let vacuous = vacuity::vacuity(&plan, &recorded, &exercised)
        .or_else(|| guests::vacuity(suite, &recorded))
        .or_else(|| unchecked::vacuity(&plan, dir, &recorded, &checks, &exercised));
    add_remarks_on_limits(&plan, &checks, &mut recorded);
    implied::mark(&mut checks, suite);
    // A fix may have removed the aim of a kept suite. Such a run fails no gate, and is no evidence of the fix either.
    let missed_aim = exercised.missed_aim().filter(|_| plan.demands.is_kept_suite).map(Omission::to_string);
    let thresholds = thresholds(suite, missed_aim.as_deref(), &mut recorded);
    let interrupted = interruption(&recorded, killed_by_user);
    // A run that the host does not allow leaves nothing to read. That is not a separate failure.
    let harness = match interrupted {
        Some(Interrupted::AtOnce) => failure,
        _ if unavailable.is_some() => failure,
        _ => failure.or_else(|| damage(&recorded)),
    };
    let missed =
        recorded.record.as_ref().and_then(|record| Some(missed_in_words(&plan, record.missed.as_ref()?)));
    let unread = add_remarks_on_budgets(&checks, limits, &mut recorded);
    let unmeasured = measures::doubt(suite, &thresholds, unread, &recorded);
    let context = RunContext {
        harness: harness.as_deref(),
        is_setup_error,
        unavailable: unavailable.as_deref(),
        doubt: doubt.as_deref(),
        interrupted,
        missed: missed.as_deref(),
        unmeasured: unmeasured.as_deref(),
        vacuous: vacuous.as_deref(),
        do_calls_fail: vacuous.is_some() && exercised.call_success.failing().is_some(),
    };
    let (exit, mut headline) = expectation::result(&checks, &thresholds, context);
    headline.extend((exit == Exit::AsExpected).then(|| caveats(&plan, &exercised, &recorded)));
    let counts = recorded.history.counts().all();
    let mut judged = Judged {
        format: rundir::layout::FORMAT,
        suite: suite.title(),
        seed: plan.seed,
        directory: dir.path().to_owned(),
        cluster: format!("{} of {}", counted(suite.system.nodes.into(), "nodes"), suite.system.system),
        expect: suite.expect.words(),
        exit,
        headline,
        lasted: lasted(&recorded),
        calls: rundir::CallCounts { ok: counts.ok, failed: counts.failed, unknown: counts.unknown },
        faults: recorded.faults.counts,
        exercised,
        first_violation: first_violation(&checks),
        checks,
        thresholds,
        harness_failure: harness,
        killed_by_user,
        unavailable,
        lack,
        missed,
        steps: recorded.steps.clone(),
        remarks: recorded.remarks.clone(),
        reproduce: if plan.has_command() { plan.reproduce() } else { rundir::layout::reproduce(dir.path()) },
    };
    judged.exercised.omissions.extend(unchecked::of_verdicts(&judged, &recorded));
    Ok(Judgement { room: limits.memory.saturating_sub(recorded.history.bytes()), judged, recorded, plan })
}

/// What qualifies a pass. It belongs in the headline, because a list of runs shows nothing else.
fn caveats(plan: &Plan, exercised: &Exercised, recorded: &RecordedRun) -> String {
    let missed_stall = || exercised.omission_of(&Item::Fault(nemesis::faults::STALL_THREAD.to_owned()));
    let missed_aim =
        exercised.missed_aim().cloned().or_else(missed_stall).filter(|_| plan.demands.is_kept_suite);
    let mut caveats = missed_aim.map(|why| format!(", but {why}")).unwrap_or_default();
    if recorded.record.as_ref().is_some_and(|record| record.repair().is_some()) {
        caveats.push_str(", after the cluster was repaired");
    }
    caveats
}

/// The checks of the suite, of the audit, of its claims, and those of every run. The audit's check is among them.
fn all_checks(
    plan: &Plan,
    dir: &RunDir,
    recorded: &mut RecordedRun,
    limits: &JudgeLimits,
) -> (Vec<Check>, audit::JudgedAudit) {
    if plan.suite.faults.is_some() && plan.faults.is_empty() && !plan.has_steps() {
        recorded.remarks.push(
            "the plan holds no fault: with these `every` and `for`, none fits into `duration`".to_owned(),
        );
    }
    let suite = &plan.suite;
    let mut checks = checks::judge(suite, dir, recorded, limits);
    let mut audit = audit::judge(plan, dir, recorded);
    checks.extend(audit.check.take());
    checks.extend(claims::judge(suite, dir, recorded));
    checks.extend(recovery::always(suite, recorded));
    let of_guests = guests::amend(suite, recorded, &mut checks);
    recorded.remarks.extend(of_guests);
    (checks, audit)
}

/// Remarks on the processes, their resources and their logs. Returns the alarming lines that nothing excuses, and the exceptions.
fn add_remarks_on_nodes(
    suite: &Suite,
    dir: &RunDir,
    recorded: &mut RecordedRun,
) -> (Vec<String>, Exceptions) {
    recorded.remarks.extend(recorded.record.iter().flat_map(|record| processes::remarks(suite, record)));
    recorded.remarks.extend(processes::unconfirmed_stop(&recorded.faults.spans));
    recorded.remarks.extend(audit::exits_of_new_member(&recorded.faults.spans));
    recorded.leaks = leaks::check(suite, recorded);
    recorded.remarks.extend(recorded.leaks.iter().flat_map(LeakCheck::remarks));
    let troubles = reported::troubles(suite, dir);
    recorded
        .remarks
        .extend(troubles.iter().map(reported::Trouble::remark).chain(recorded.assertions.remarks()));
    let unexplained = troubles.into_iter().filter(|trouble| !trouble.is_excused);
    (unexplained.map(|trouble| trouble.text).collect(), Exceptions::of_run(suite, dir, recorded))
}

/// Remarks on what the run has not tested, and on what its verdict takes for granted.
fn add_remarks_on_limits(plan: &Plan, checks: &[Check], recorded: &mut RecordedRun) {
    let suite = &plan.suite;
    recorded.remarks.extend(promise::remarks(suite, checks, recorded));
    let untested = recovery::remarks(plan, recorded)
        .into_iter()
        .chain(vacuity::untested_faults(plan, recorded))
        .chain(vacuity::unknown_reach(recorded))
        .chain(reported::skipped_lines(recorded))
        .chain(exercised::faults::idle_steps(plan, recorded))
        .chain(exercised::faults::unreached_places(plan, recorded));
    recorded.remarks.extend(untested);
    if suite.system.facts().has_stated_refusals {
        recorded.remarks.extend(refusals::remarks(&recorded.history, recorded.final_reads_from()));
    }
    if suite.system.speed > 1 {
        let speed = suite.system.speed;
        let seconds = lasted(recorded) as f64 / 1e9;
        recorded.remarks.push(format!("time ran at {speed}x. All times are those of the nodes: their {seconds:.1} s took {:.1} s of wall-clock time", seconds / f64::from(speed)));
    }
}

/// Remarks on the budgets of time and memory that ran out. Returns the first reason why a part of the run was not read.
fn add_remarks_on_budgets(
    checks: &[Check],
    limits: &JudgeLimits,
    recorded: &mut RecordedRun,
) -> Option<String> {
    let spent = [&recorded.trace_spent, &recorded.history_spent].into_iter().flatten();
    let unread: Vec<String> = spent.map(|cause| format!("not all was read: {cause}")).collect();
    let advice: BTreeSet<String> = checks.iter().filter_map(|check| limits.advice(&check.verdict)).collect();
    recorded.remarks.extend(unread.iter().cloned().chain(advice));
    unread.into_iter().next()
}

/// Judges the suite's thresholds. If a kept suite has missed the crash point or moment that it aims at, the
/// threshold on installed faults is dropped.
fn thresholds(suite: &Suite, missed_aim: Option<&str>, recorded: &mut RecordedRun) -> Vec<JudgedThreshold> {
    let mut thresholds = measures::thresholds(suite, recorded);
    if let Some(why) = missed_aim {
        thresholds.retain(|threshold| threshold.measure != "faults_installed");
        recorded.remarks.push(format!("this run of a kept suite does not show that its bug is fixed: {why}"));
    }
    thresholds
}

/// How the user interrupted the run, if at all. A kill that came after the run had written its record does
/// not count, because the run was over.
fn interruption(recorded: &RecordedRun, killed_by_user: bool) -> Option<Interrupted> {
    match recorded.record.as_ref().map(|record| record.end) {
        None if killed_by_user => Some(Interrupted::AtOnce),
        Some(EndRecord::Interrupted) => Some(Interrupted::InOrder),
        _ => None,
    }
}

/// Why the files of a run are not whole.
fn damage(recorded: &RecordedRun) -> Option<String> {
    let end = recorded.record.as_ref().map(|record| record.end);
    recorded.damage.clone().or(match end {
        // Without its record nobody knows which part of the run is missing: such a run is never green.
        None => Some("the recording process exited before the run did".to_owned()),
        Some(EndRecord::Failed) => Some("the run failed (see harness.log in the run directory)".to_owned()),
        Some(EndRecord::Complete | EndRecord::Interrupted | EndRecord::Missed) => None,
    })
}

/// When the last call ended or the last step, in nanoseconds since the start of the run.
fn lasted(recorded: &RecordedRun) -> u64 {
    recorded.steps.iter().map(|step| step.t).fold(recorded.history.end(), u64::max)
}

/// Which step was missed, what was awaited, and the last view of every node.
fn missed_in_words(plan: &Plan, missed: &StepFailure) -> String {
    // Plans of 0.1.0 name the file in their command only.
    let named = |word: &&str| word.ends_with(".yaml") || word.ends_with(".yml");
    let file = plan.file.as_deref().or_else(|| plan.command.split_whitespace().find(named));
    // A question that was asked by its name lies in the program.
    let place = file.map_or_else(
        || format!("line {} of the suite", missed.line),
        |file| format!("{file}:{}", missed.line),
    );
    let views: String = missed.views.iter().map(|view| format!("\n{view}")).collect();
    format!("{place}: `{}`: {}{views}", missed.step, missed.why)
}

/// Judges a run that was judged before: what the recording process said is taken from `verdict.json`, which is rewritten
/// where that is possible. A run on a medium that is read only can be judged anyway. A verdict that these limits were too
/// small for does not take the place of one that was complete.
pub fn again(dir: &RunDir, limits: &JudgeLimits) -> io::Result<Judgement> {
    let was_complete = Judged::read(dir).is_ok_and(|judged| !ran_out(&judged));
    let Judgement { mut judged, recorded, plan, room } = look(dir, limits)?;
    if was_complete && ran_out(&judged) {
        judged.remarks.push("verdict.json keeps the earlier verdict, which was complete".to_owned());
    } else if let Err(error) = judged.write(dir) {
        judged.remarks.push(format!("the verdict could not be written: {error}"));
    }
    Ok(Judgement { judged, recorded, plan, room })
}

/// Like [`again`], and writes nothing.
pub fn look(dir: &RunDir, limits: &JudgeLimits) -> io::Result<Judgement> {
    let recorder = Judged::read(dir).ok().map_or_else(RecorderExit::default, |judged| RecorderExit {
        killed_by_user: judged.killed_by_user,
        is_setup_error: judged.exit == Exit::Usage,
        failure: judged.harness_failure,
        unavailable: judged.unavailable,
        lack: judged.lack,
    });
    verdicts(dir, recorder, limits)
}

/// Whether time or memory were not enough for some check.
fn ran_out(judged: &Judged) -> bool {
    let spent = |check: &Check| {
        matches!(check.verdict, Verdict::Inconclusive(Cause::Time { .. } | Cause::Memory { .. }))
    };
    judged.checks.iter().any(spent)
}

fn violated(summary: String, evidence: Vec<Evidence>) -> Verdict {
    Verdict::Violated(Counterexample { summary, evidence })
}

fn undecided(reason: String) -> Verdict {
    Verdict::Inconclusive(Cause::Evidence { reason })
}

fn expected(name: &str, suite: &Suite) -> Expected {
    match &suite.expect {
        expect if expect.violates(name) => Expected::Violated,
        // A weakened cluster may also fall over: that is not what its suite asks about.
        Expect::Violates(_) if name == RECOVERS || name == NODES_STAY_UP => Expected::Tolerated,
        // A suite that claims that the cluster stalls does not ask whether it gets going again, and a node that exits by itself
        // may be what is claimed.
        Expect::Shows(claims) if tolerates(claims, name) => Expected::Tolerated,
        _ => Expected::Holds,
    }
}

fn tolerates(claims: &[Claim], name: &str) -> bool {
    claims.iter().any(|claim| match claim {
        Claim::Stalls(_) => name == RECOVERS,
        Claim::Behaviour(claim) => {
            name == NODES_STAY_UP && claim.when == When::Occurs && claim.event == ClaimedEvent::Exits
        }
        Claim::Live(_) | Claim::Degrades(_) => false,
    })
}

/// When the first violation was complete: the last of its operations had returned.
pub fn first_violation(checks: &[Check]) -> Option<u64> {
    let complete = |check: &Check| match &check.verdict {
        Verdict::Violated(counterexample) => counterexample
            .evidence
            .iter()
            .map(|evidence| evidence.end.unwrap_or(evidence.start))
            .max()
            .filter(|time| *time > 0),
        _ => None,
    };
    checks.iter().filter_map(complete).min()
}

#[cfg(test)]
mod tests;
