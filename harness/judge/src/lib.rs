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
//!    see the same wrong answer. `harm` says what each violation shows, and `measures` compares the run with
//!    the suite's thresholds.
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
//!   because a violation could be a false alarm. `limitations` lists all such cases.
//! * A claim such as "fixed" needs a [`Covered`] from [`Exercised::covers`]. An exit code is not enough.

mod application;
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
mod harm;
mod host_limits;
mod impact;
mod implied;
mod judged;
mod leaks;
mod leases;
mod limitations;
mod limits;
mod load_calls;
mod load_failures;
mod measures;
mod mixed;
mod older_releases;
mod processes;
mod promise;
pub mod proof;
mod recovery;
mod refusals;
mod reported;
mod restores;
mod rule;
mod stated;
pub mod store_message;
mod verdict_file;
mod versions;

use std::collections::BTreeSet;
use std::io;

pub use audit::{AuditCoverage, ReplicaDamage, WHY_NO_MEMBER_LISTS, rules as audit_rules};
use checker::verdict::{Cause, Counterexample, Evidence, Summary, Verdict, counted};
pub use checks::shows_loss;
pub use claims::Stretch;
pub use claims::{CONTROL, ControlRun};
pub use evidence::{FaultsRecord, RecordedRun, history_of, traces_again};
pub use exceptions::{ExceptionKind, Exceptions, LoggedException};
pub use exercised::{
    CallSuccess, ClientAnswers, Covered, Exercised, FailingCalls, Feature, Item, Omission, Required, Skipped,
};
use exercised::{unchecked, vacuity};
use expectation::{Interrupted, RunContext};
pub use freezes::describe_freeze;
pub use harm::harm_of;
pub use judged::{Check, Expected, FaultCounts, Figure, Judged, JudgedThreshold, ThresholdMeaning};
pub use leaks::{Leak, LeakCheck, Resource, may_show_leaks};
use limitations::{Effect, Remedy};
pub use limitations::{blames_breakpoints, blames_eintr, unknown_reach};
pub use limits::{JudgeLimits, MemoryCeiling};
use parking_lot::Mutex;
pub use promise::{read_after_write_note, weaker_promise};
pub use recovery::{Recovery, describe_silence, is_in_doubt, is_outage_confirmed};
pub use reported::assertions::{FailedAssertion, failed_assertions};
pub use reported::reports;
pub use restores::Restores;
pub use rule::{RuleOutcome, RuleVerdict};
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{EndRecord, StepFailure};
pub use suite::AUDIT;
use suite::{Claim, ClaimedEvent, Expect, Lack, Suite, When};
use util::exit::Exit;
pub use versions::versions_of_nodes;

/// The check that a healed cluster serves writes and reads again, and that each node comes back. Part of every run.
pub const RECOVERS: &str = "recovers";
/// The check that no node exits by itself. Part of every run.
pub const NODES_STAY_UP: &str = "nodes-stay-up";
/// The check that the command beside a run ends with exit code 0.
pub const COMMAND: &str = "command";

/// The checks of the load and of the invariants that a store file names.
pub const LOAD: &str = "load";
pub const INVARIANTS: &str = "invariants";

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
    let _alone = is_long.then(|| LONG.lock());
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
    Check::new(NODES_STAY_UP, expected(NODES_STAY_UP, suite), verdict)
}

/// What the files of a run show, before it is weighed against the way in which the run ended.
struct Examination {
    checks: Vec<Check>,
    exercised: Exercised,
    thresholds: Vec<JudgedThreshold>,
    /// Why the clocks of the nodes could not be trusted. There are no checks then.
    unscaled: Option<String>,
    /// Why the harness may have made a node fail in another way. There are no checks then either.
    doubt: Option<String>,
    /// Why the run has tested too little for a pass.
    vacuous: Option<String>,
    /// Whether the store file is the cause of that.
    is_store_file_wrong: bool,
    /// Why the load of the store file is of no use.
    refusal: Option<String>,
    remarks: Vec<String>,
}

/// Reads the traces and the history into `recorded`, and judges all checks and thresholds.
fn examine(plan: &Plan, dir: &RunDir, recorded: &mut RecordedRun, limits: &JudgeLimits) -> Examination {
    let suite = &plan.suite;
    // This reads the history, so it comes before everything else that looks at calls.
    let mut checks = checks::judge(suite, dir, recorded, limits);
    let of_idle_checks = mixed::drop_idle_checks(plan, &mut checks);
    stated::add(suite, &recorded.steps, &mut checks);
    recorded.leaks = leaks::check(suite, recorded);
    let mut remarks = recorded.reading_remarks.clone();
    remarks.extend(vacuity::empty_plan(plan));
    remarks.extend(recorded.record.as_ref().and_then(|record| Some(versions_of_nodes(plan, record)?.en)));
    let mut audit = audit::judge(plan, dir, recorded);
    checks.extend(audit.check.take());
    checks.extend(claims::judge(suite, dir, recorded));
    checks.extend(recovery::always(suite, recorded));
    remarks.extend(guests::amend(suite, recorded, &mut checks));
    let mut application = application::judge(plan, recorded);
    checks.append(&mut application.checks);
    remarks.append(&mut application.remarks);

    let of_host = host_limits::excuse(dir, recorded, &mut checks);
    let record = recorded.record.as_ref();
    let voided = |remedy| limitations::reason(record?, Effect::VoidsAllChecks(remedy));
    let (unscaled, of_breakpoint) = (voided(Remedy::OtherTimers), voided(Remedy::NoBreakpoints));
    let low_disk = record.and_then(limitations::low_host_disk).filter(|_| of_host.is_some());
    remarks.extend(low_disk.map(|(disk, _)| disk.amounts()));
    let of_restore =
        recorded.restores.failure.as_ref().map(|why| format!("the backup was not restored: {why}"));
    recorded.limit = of_host.or(of_restore).or_else(|| doubt::of_run(record?, &checks));
    let recorded = &*recorded;
    let doubt = recorded.limit.clone().or(of_breakpoint);
    if unscaled.is_some() || doubt.is_some() {
        // The harness has set the clocks of a node against its timers, has changed its code, has given it too small
        // a disk, or has interrupted its calls. Or the host had too little room or time.
        checks.clear();
    }

    // Coverage is derived only now, so that a dropped check does not count as tested.
    let mut exercised = Exercised { audit: audit.coverage, ..exercised(plan, dir, recorded, &checks) };
    remarks.extend(exercised.crash_notes.iter().cloned());
    remarks.extend(remarks_on_nodes(recorded));
    let of_record = recorded.record.as_ref().map(|record| unchecked::of_record(suite, record));
    let unchecked = [
        unchecked::omissions(plan, dir, recorded, &checks),
        audit.unchecked,
        of_record.unwrap_or_default(),
        of_idle_checks,
        application.unchecked,
    ];
    remarks.extend(exercised.add_unchecked(unchecked.concat()));
    let of_store_file = vacuity::of_store_file(plan, recorded, &exercised)
        .or(application.vacuous)
        .or_else(|| unchecked::wrong_status(plan, dir, recorded))
        .or_else(|| unchecked::failing_calls(dir, &exercised));
    let is_store_file_wrong = of_store_file.is_some();
    let vacuous = of_store_file
        .or_else(|| vacuity::of_faults(plan, recorded, &exercised))
        .or_else(|| guests::vacuity(suite, recorded))
        .or_else(|| vacuity::stated_by_steps(plan, recorded))
        .or_else(|| unchecked::vacuity(plan, dir, recorded, &checks));
    remarks.extend(remarks_on_limits(plan, &checks, recorded));
    implied::mark(&mut checks, suite);
    harm::assign(&mut checks, suite, recorded.record.as_ref());

    let mut thresholds = measures::thresholds(suite, recorded);
    // A fix may have removed the aim of a kept suite. Such a run fails no gate, and is no evidence of the fix
    // either.
    if plan.demands.is_kept_suite
        && let Some(why) = exercised.missed_aim()
    {
        thresholds.retain(|threshold| threshold.measure != "faults_installed");
        remarks.push(format!("this run of a kept suite does not show that its bug is fixed: {why}"));
    }
    let refusal = application.refusal;
    Examination {
        checks,
        exercised,
        thresholds,
        unscaled,
        doubt,
        vacuous,
        is_store_file_wrong,
        refusal,
        remarks,
    }
}

/// What the run has exercised, with the trouble that its nodes have logged.
fn exercised(plan: &Plan, dir: &RunDir, recorded: &RecordedRun, checks: &[Check]) -> Exercised {
    let troubles = reported::troubles(&plan.suite, dir);
    let exceptions = Exceptions::of_run(&plan.suite, dir, recorded);
    let crash_notes = remarks_on_crashes(&plan.suite, &exceptions, &troubles, recorded);
    let logged =
        troubles.into_iter().filter(|trouble| !trouble.is_excused).map(|trouble| trouble.text).collect();
    Exercised { logged, exceptions, crash_notes, ..Exercised::new(plan, recorded, checks) }
}

fn verdicts(dir: &RunDir, recorder: RecorderExit, limits: &JudgeLimits) -> io::Result<Judgement> {
    let RecorderExit { failure, is_setup_error, unavailable, lack, killed_by_user } = recorder;
    let plan = dir.plan()?;
    let suite = &plan.suite;
    let mut recorded = evidence::read(dir);
    let examined = examine(&plan, dir, &mut recorded, limits);
    let Examination { checks, exercised, thresholds, unscaled, doubt, vacuous, mut remarks, .. } = examined;
    let lack = lack.or(unscaled.as_ref().map(|_| Lack::Timers));
    let unavailable = unavailable.or(unscaled);
    let interrupted = interruption(&recorded, killed_by_user);
    // A run that the host does not allow leaves nothing to read. That is not a separate failure.
    let harness = match interrupted {
        Some(Interrupted::AtOnce) => failure,
        _ if unavailable.is_some() => failure,
        _ => failure.or_else(|| damage(&recorded)),
    };
    let missed_step = recorded.record.as_ref().and_then(|record| record.missed.as_ref());
    let missed = missed_step.map(|step| missed_in_words(&plan, step));
    let unread = unread_parts(&recorded);
    let advice: BTreeSet<String> = checks.iter().filter_map(|check| limits.advice(&check.verdict)).collect();
    remarks.extend(unread.iter().cloned().chain(advice));
    let unmeasured = measures::doubt(suite, &thresholds, unread.into_iter().next(), &recorded);
    let context = RunContext {
        harness: harness.as_deref(),
        is_setup_error,
        unavailable: unavailable.as_deref(),
        doubt: doubt.as_deref(),
        refusal: examined.refusal.as_deref(),
        interrupted,
        missed: missed.as_deref(),
        unmeasured: unmeasured.as_deref(),
        vacuous: vacuous.as_deref(),
        do_calls_fail: vacuous.is_some() && exercised.call_success.failing().is_some(),
    };
    let (exit, mut headline) = expectation::result(&checks, &thresholds, context);
    debug_assert!(
        exit == Exit::Differs || !checks.iter().any(Check::is_unexpected),
        "a violation outranks everything"
    );
    debug_assert!(
        exit != Exit::AsExpected || recorded.record.is_some() || checks.iter().any(Check::is_violated),
        "a run without a record can prove a violation, but not a pass"
    );
    if exit == Exit::AsExpected {
        headline += &caveats(&plan, &exercised, &recorded);
    }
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
        remarks,
        rule: None,
        is_gap: false,
        reproduce: if plan.has_command() { plan.reproduce() } else { rundir::layout::reproduce(dir.path()) },
    };
    judged.exercised.omissions.extend(unchecked::of_verdicts(&judged, &recorded));
    rule::add(suite, &recorded, &mut judged);
    judged.is_gap = is_gap(&plan, &judged) && !is_mistake(&recorded, &judged, examined.is_store_file_wrong);
    Ok(Judgement { room: limits.memory.saturating_sub(recorded.history.bytes()), judged, recorded, plan })
}

/// Whether the store file can remove the cause of a missing verdict. The gate must not pass over such a run.
fn is_mistake(recorded: &RecordedRun, judged: &Judged, is_store_file_wrong: bool) -> bool {
    recorded.record.as_ref().is_some_and(limitations::needs_higher_limit)
        || (is_store_file_wrong && judged.rule.is_none())
}

/// The scenario of a rule may be missed, and so may the fault of a suite that the gate has added. Any other run that is inconclusive may hide a violation.
fn is_gap(plan: &Plan, judged: &Judged) -> bool {
    match judged.exit {
        Exit::Inconclusive => judged.rule.is_some(),
        Exit::Vacuous | Exit::Unavailable => judged.rule.is_some() || plan.demands.is_optional,
        _ => false,
    }
}

/// What qualifies a pass. It belongs in the headline, because a list of runs shows nothing else.
fn caveats(plan: &Plan, exercised: &Exercised, recorded: &RecordedRun) -> String {
    let missed_stall = || exercised.omission_of(&Item::Fault(nemesis::faults::STALL_THREAD.to_owned()));
    let mut caveats = String::new();
    if plan.demands.is_kept_suite
        && let Some(why) = exercised.missed_aim().cloned().or_else(missed_stall)
    {
        caveats.push_str(&format!(", but {why}"));
    }
    if recorded.record.as_ref().is_some_and(|record| record.repair().is_some()) {
        caveats.push_str(", after the cluster was repaired");
    } else if recorded.record.as_ref().is_some_and(|record| record.done_node_repairs().next().is_some()) {
        caveats.push_str(", with the operator's step for single nodes");
    }
    caveats
}

/// Remarks on the exits, the deaths of processes and the alarming log lines that violate nothing. Defects come first.
fn remarks_on_crashes(
    suite: &Suite,
    exceptions: &Exceptions,
    troubles: &[reported::Trouble],
    recorded: &RecordedRun,
) -> Vec<String> {
    let defects = exceptions.after_faults.iter().filter(|exception| exception.is_fatal);
    let of_processes = recorded.record.iter().flat_map(|record| processes::remarks(suite, record));
    let of_logs = troubles.iter().map(reported::Trouble::remark);
    defects.map(LoggedException::defect_remark).chain(of_processes).chain(of_logs).collect()
}

/// The other remarks on the nodes.
fn remarks_on_nodes(recorded: &RecordedRun) -> Vec<String> {
    let mut remarks = Vec::from_iter(processes::unconfirmed_stop(&recorded.faults.spans));
    remarks.extend(audit::exits_of_new_member(recorded));
    remarks.extend(recorded.leaks.iter().flat_map(LeakCheck::remarks));
    remarks.extend(recorded.assertions.remarks());
    remarks
}

/// Remarks on what the run has not tested, and on what its verdict takes for granted.
fn remarks_on_limits(plan: &Plan, checks: &[Check], recorded: &RecordedRun) -> Vec<String> {
    let suite = &plan.suite;
    let mut remarks = promise::remarks(suite, checks, recorded);
    remarks.extend(recovery::remarks(plan, recorded));
    remarks.extend(vacuity::untested_faults(plan, recorded));
    if let Some(record) = &recorded.record {
        remarks.extend(doubt::possible_interruption(record, checks));
    }
    remarks.extend(reported::skipped_lines(recorded));
    remarks.extend(exercised::faults::idle_steps(plan, recorded));
    remarks.extend(exercised::faults::unreached_places(plan, recorded));
    if suite.system.facts().has_stated_refusals {
        remarks.extend(refusals::remarks(&recorded.history, recorded.final_reads_from()));
    }
    if suite.system.speed > 1 {
        let speed = suite.system.speed;
        let seconds = lasted(recorded) as f64 / 1e9;
        let real_seconds = seconds / f64::from(speed);
        remarks.push(format!(
            "time ran at {speed}x. All times are those of the nodes: their {seconds:.1} s took {real_seconds:.1} s of wall-clock time"
        ));
    }
    remarks
}

/// The budgets of time and memory that ran out while the run was read.
fn unread_parts(recorded: &RecordedRun) -> Vec<String> {
    let spent = [&recorded.trace_spent, &recorded.history_spent].into_iter().flatten();
    spent.map(|cause| format!("not all was read: {cause}")).collect()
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
    // A question that was asked by its name lies in the program.
    let place = plan.file.as_ref().map_or_else(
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

fn violated(summary: impl Into<Summary>, evidence: Vec<Evidence>) -> Verdict {
    Verdict::Violated(Counterexample::new(summary, evidence))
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
