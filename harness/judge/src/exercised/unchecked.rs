//! What a suite or a store file asks for, and a run has not checked.
//!
//! Invariant: a pass names what it does not cover. It is no pass if a check that the user has named had nothing to judge, if no
//! check of the clients' calls had, or if too few calls of one function have succeeded.

use std::collections::{BTreeMap, BTreeSet};

use checker::history::{Outcome, visible};
use checker::params::Param;
use checker::properties;
use checker::properties::names::{
    COMMIT_ADVANCES, CONVERGES, ISOLATION, LEASE_EXPIRY, LINEARIZABLE, LOG_ORDER, MUTUAL_EXCLUSION,
};
use checker::verdict::Verdict;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{RunRecord, is_between_final_reads};
use stores::obstacle::excerpt;
use stores::system::{NodeId, StoreFacts};
use suite::{CheckUse, Expect, Language, NotTested, Suite};
use util::exit::Exit;

use super::clients::is_observation;
use super::{Exercised, Item, Omission};
use crate::evidence::RecordedRun;
use crate::judged::{Check, Judged};
use crate::limitations::{self, Effect, Unseen};
use crate::{RECOVERS, Resource, leases, mixed, recovery, reported};

/// Faults alone can keep a few calls of a function from succeeding.
const CALLS_MIN: u64 = 10;

pub(crate) fn omissions(
    plan: &Plan,
    dir: &RunDir,
    recorded: &RecordedRun,
    checks: &[Check],
) -> Vec<Omission> {
    let suite = &plan.suite;
    // A run that was cut off says so, and that explains everything that is missing.
    if !recorded.is_whole() || checks.is_empty() {
        return Vec::new();
    }
    let facts = suite.system.facts();
    let of_store_file = |why| Omission::unjudged(Item::StoreFile(None), why);
    let of_check =
        |check: &'static str| move |why| Omission::unjudged(Item::PartOfCheck(check.to_owned()), why);
    let mut omissions = Vec::from_iter(left_out(suite, checks));
    // The suite of a finding is a test of that finding, so it has only the checks that were violated.
    if !plan.demands.is_kept_suite {
        omissions.extend(not_named(suite, &facts));
        omissions.extend(unused_promises(suite, &facts));
    }
    omissions.extend(unwatched_resources(suite, recorded).map(of_check("leaks")));
    omissions.extend(reported::unused::remarks(&facts, dir).into_iter().map(of_store_file));
    if recorded.history_spent.is_none() {
        omissions.extend(unread_replicas(suite, &facts, recorded, checks).map(of_check(CONVERGES)));
        omissions.extend(functions_without_success(suite, recorded));
        omissions.extend(uncontended_locks(recorded, checks).map(of_check(MUTUAL_EXCLUSION)));
        if !plan.demands.is_kept_suite {
            omissions.extend(mixed::unjudged_workloads(suite, &recorded.history));
        }
        omissions.extend(leases::unchecked(suite, recorded).into_iter().map(of_check(LEASE_EXPIRY)));
    }
    omissions
}

/// What the recorder itself could not find out: whether a node came back, and whether the disk faults reached all data.
pub(crate) fn of_record(suite: &Suite, record: &RunRecord) -> Vec<Omission> {
    let of_nodes = (recovery::unexplained_refusals(suite, record).into_iter())
        .chain(recovery::failed_restarts(record))
        .map(|why| Omission::unjudged(Item::PartOfCheck(RECOVERS.to_owned()), why));
    let of_data = limitations::reasons(record, Effect::Hides(Unseen::Data));
    let of_commits = reported::uncounted_members(suite, record)
        .map(|why| Omission::unjudged(Item::PartOfCheck(COMMIT_ADVANCES.to_owned()), why));
    of_nodes.chain(of_commits).chain(of_data.map(|why| Omission::unjudged(Item::DiskData, why))).collect()
}

/// What keeps the verdicts of a judged run from being evidence.
pub(crate) fn of_verdicts(judged: &Judged, recorded: &RecordedRun) -> Vec<Omission> {
    of_run(judged, recorded).into_iter().chain(undecided_checks(judged)).collect()
}

/// Why a run shows nothing, unless it has a violation.
fn of_run(judged: &Judged, recorded: &RecordedRun) -> Option<Omission> {
    let first_line = |text: &String| text.lines().next().unwrap_or_default().to_owned();
    let undecided_start = recorded.record.as_ref().and_then(|record| record.undecided_start.clone());
    let reason = if let Some(why) = &judged.unavailable {
        NotTested::Host { lack: judged.lack, why: why.clone() }
    } else if let Some(why) = undecided_start.or(judged.harness_failure.as_ref().map(first_line)) {
        NotTested::NoStart { why }
    } else if let Some(why) = recorded.limit.clone() {
        NotTested::Undecided { why }
    } else if let Some(missed) = &judged.missed {
        NotTested::NoEffect { why: first_line(missed) }
    } else if !recorded.is_whole() {
        NotTested::Undecided { why: "the run was stopped before its end".to_owned() }
    } else if judged.exit == Exit::Vacuous {
        NotTested::Undecided { why: judged.headline.clone() }
    } else {
        return None;
    };
    Some(Omission { item: Item::Run, reason })
}

/// The checks that came to no verdict.
fn undecided_checks(judged: &Judged) -> impl Iterator<Item = Omission> {
    judged.checks.iter().filter_map(|check| match &check.verdict {
        Verdict::Inconclusive(cause) => {
            Some(Omission::unjudged(Item::Check(check.name.clone()), format!("{}: {cause}", check.name)))
        }
        Verdict::Holds(_) | Verdict::Violated(_) => None,
    })
}

/// One omission for several checks that were left out for one reason. It goes by the first of them.
fn of_checks(names: &[&str], why: &str) -> Option<Omission> {
    let item = Item::Check((*names.first()?).to_owned());
    Some(Omission::unjudged(item, format!("not checked: {}. {why}", names.join(", "))))
}

fn find<'s>(suite: &'s Suite, name: &str) -> Option<&'s CheckUse> {
    suite.checks.iter().find(|used| used.check == name)
}

fn holds(checks: &[Check], name: &str) -> bool {
    checks.iter().any(|check| check.name == name && matches!(check.verdict, Verdict::Holds(_)))
}

/// The checks of logs and status that had nothing to examine, and so have no verdict.
fn left_out(suite: &Suite, checks: &[Check]) -> Option<Omission> {
    let names = Vec::from_iter(without_reports(suite, checks).map(|used| used.check.as_str()));
    of_checks(&names, "The logs and the status showed nothing to examine")
}

fn without_reports<'s>(suite: &'s Suite, checks: &[Check]) -> impl Iterator<Item = &'s CheckUse> {
    let facts = suite.system.facts();
    // `never` gets a remark of its own, which says where to look.
    suite.checks.iter().filter(move |used| {
        used.check != "never"
            && reported::decides(&used.check, &facts)
            && checks.iter().all(|check| check.name != used.check)
    })
}

/// The checks that the logs and the status of the store could decide, and that the suite does not list.
fn not_named(suite: &Suite, facts: &StoreFacts) -> Option<Omission> {
    // Assertions are judged without being named.
    let is_left_out = |name: &&str| *name != "assertions" && find(suite, name).is_none();
    let names: Vec<&str> = facts.reported_checks.iter().copied().filter(is_left_out).collect();
    of_checks(&names, "The store reports enough for that, but `checks` of the suite leaves it out")
}

/// The promises of the store file that no check of the suite holds the store to.
fn unused_promises(suite: &Suite, facts: &StoreFacts) -> Vec<Omission> {
    let mut promises = Vec::new();
    let may_lag = Param::Text("may-lag".to_owned());
    let judges_tail =
        find(suite, LOG_ORDER).is_some_and(|used| used.settings.0.get("tail") != Some(&may_lag));
    if facts.converges_ns.is_some() && find(suite, CONVERGES).is_none() && !judges_tail {
        promises.push((
            CONVERGES,
            "No check of this suite compares the replicas. The check `converges` does that for registers, sets, lists and counters",
        ));
    }
    if facts.isolation.is_some() && find(suite, ISOLATION).is_none() {
        promises.push((ISOLATION, "That needs the workload `transactions` and the check `isolation`"));
    }
    let omission = |(key, why): (&str, &str)| {
        Omission::unjudged(
            Item::StoreFile(Some(key.to_owned())),
            format!("not checked: `{key}` of the store file. {why}"),
        )
    };
    promises.into_iter().map(omission).collect()
}

/// The resources that a threshold on `leaks` says nothing about.
fn unwatched_resources(suite: &Suite, recorded: &RecordedRun) -> Option<String> {
    if suite.thresholds.iter().all(|bound| bound.measure != "leaks") {
        return None;
    }
    let leaks = recorded.leaks.as_ref()?;
    let unwatched = Resource::ALL.into_iter().filter(|resource| !leaks.checked.contains(resource));
    let names: Vec<&str> = unwatched.map(Resource::name).collect();
    (!names.is_empty()).then(|| {
        format!("not checked: leaks of {}. They need 25 cycles of one fault, without lost packets or large values", names.join(", "))
    })
}

/// The replicas that `converges` could not compare, because other nodes answered in their place.
fn unread_replicas(
    suite: &Suite,
    facts: &StoreFacts,
    recorded: &RecordedRun,
    checks: &[Check],
) -> Option<String> {
    if !holds(checks, CONVERGES) {
        return None;
    }
    let from = recorded.final_reads_from()?;
    let finals = recorded.history.operations().filter(|call| call.invoked.index >= from && call.op.is_read());
    let read: BTreeSet<&str> =
        finals.filter(|call| call.reply().is_some()).filter_map(|call| call.node).collect();
    let serving = facts.serving(suite.system.nodes);
    if let [only] = serving[..] {
        return Some(format!("not checked: whether replicas agree. Clients call only {only}"));
    }
    let unread: Vec<NodeId> =
        serving.into_iter().filter(|node| !read.contains(node.to_string().as_str())).collect();
    (!unread.is_empty()).then(|| {
        format!(
            "not checked: whether all replicas agree. No final read was answered by {}. With `converges` in its store file, \
             each node must answer for itself",
            stores::ids::list(&unread)
        )
    })
}

fn uncontended_locks(recorded: &RecordedRun, checks: &[Check]) -> Option<String> {
    super::situation::uncontended_locks(recorded).filter(|_| holds(checks, MUTUAL_EXCLUSION))
}

/// The calls of one function of the clients.
#[derive(Default)]
struct FunctionCalls<'h> {
    count: u64,
    has_succeeded: bool,
    last_error: &'h str,
}

/// The functions of the workload that the store never carried out. The checks hold for them, because they had no effect.
fn functions_without_success(suite: &Suite, recorded: &RecordedRun) -> Vec<Omission> {
    // Steps may be meant to fail.
    if suite.script.is_some() {
        return Vec::new();
    }
    let mut functions: BTreeMap<&str, FunctionCalls<'_>> = BTreeMap::new();
    for call in recorded.history.operations().filter(|call| !is_between_final_reads(call.op)) {
        let calls = functions.entry(call.op.name()).or_default();
        calls.count += 1;
        match call.outcome {
            Some(Outcome::Ok(_)) => calls.has_succeeded = true,
            Some(Outcome::Failed(why) | Outcome::Unknown(why)) => calls.last_error = why,
            None => {}
        }
    }
    functions.retain(|_, calls| calls.count >= CALLS_MIN && !calls.has_succeeded);
    let remark = |(name, FunctionCalls { count, last_error, .. }): (&str, FunctionCalls<'_>)| {
        let error = excerpt(last_error);
        let why = format!(
            "not checked: `{}`. None of its {count} calls succeeded; the last error was: {error}",
            visible(name)
        );
        Omission::unjudged(Item::Calls(Some(name.to_owned())), why)
    };
    functions.into_iter().map(remark).collect()
}

/// The cells of a question share one list of checks, and some are meant to make the calls fail.
fn is_question(dir: &RunDir) -> bool {
    std::fs::read(dir.file("suite.yaml")).is_ok_and(|text| suite::has_any_key(&text, &["question"]))
}

/// A suite that names `never` is about the logs, so other lines of the nodes do not make up for a file that stayed empty.
fn unread_named_log(plan: &Plan, dir: &RunDir) -> Option<String> {
    find(&plan.suite, "never").filter(|used| used.named && plan.demands.every_fault)?;
    reported::unused::unread_log(&plan.suite.system.facts(), dir)
}

/// Why the store file has to be corrected, if its `status` lacks a number. A scenario or an episode may end before a status comes.
pub(crate) fn wrong_status(plan: &Plan, dir: &RunDir, recorded: &RecordedRun) -> Option<String> {
    let is_long = plan.demands.every_fault && plan.demands.every_node && plan.suite.script.is_none();
    (is_long && recorded.is_whole())
        .then(|| reported::unused::absent_number(&plan.suite.system.facts(), dir))?
}

/// Why the calls say too little for a pass, if too few of them succeed without a fault.
pub(crate) fn failing_calls(dir: &RunDir, exercised: &Exercised) -> Option<String> {
    let calls = exercised.call_success.failing().filter(|_| !is_question(dir))?;
    let hint = match calls.have_read_nothing() {
        true => ". Check that function with `raftcheck try`",
        false => {
            ". Check that function with `raftcheck try`. If the store limits its rate, state a lower `rate` under `client.limits` in its file"
        }
    };
    Some(calls.text(Language::En) + hint)
}

/// Why the checks say too little for a pass, if they do.
pub(crate) fn vacuity(plan: &Plan, dir: &RunDir, recorded: &RecordedRun, checks: &[Check]) -> Option<String> {
    let suite = &plan.suite;
    let is_about_locks = plan.demands.every_fault && suite.script.is_none() && suite.workload.also.is_empty();
    let idle = idle_named_check(plan, recorded, checks)
        .or_else(|| unread_named_log(plan, dir))
        .or_else(|| uncontended_locks(recorded, checks).filter(|_| is_about_locks));
    idle.filter(|_| !is_question(dir)).or_else(|| idle_history_checks(&plan.suite, recorded, checks))
}

/// Why a check holds only because it had nothing to judge, if it does.
fn why_idle(suite: &Suite, check: &Check, recorded: &RecordedRun) -> Option<String> {
    let Verdict::Holds(coverage) = &check.verdict else { return None };
    if coverage.examined == 0 {
        return Some(format!("`{}` had no {}", check.name, coverage.unit));
    }
    // A scenario may test just that a node refuses a read, which it could have answered wrongly.
    let has_read = || {
        suite.script.as_ref().is_some_and(|script| script.expects_failed_read())
            || recorded.history.operations().any(|call| is_observation(&call))
    };
    (check.name == LINEARIZABLE && !has_read())
        .then(|| "no read was answered, so `linearizable` had nothing to compare".to_owned())
}

/// Why the run is vacuous, if a check that the suite names had nothing to judge. Kept suites are exempt: a
/// hunt has chosen their checks, and the state of the finding reports what they have missed.
fn idle_named_check(plan: &Plan, recorded: &RecordedRun, checks: &[Check]) -> Option<String> {
    if plan.demands.is_kept_suite || checks.is_empty() {
        return None;
    }
    let is_named = |check: &&Check| find(&plan.suite, &check.name).is_some_and(|used| used.named);
    let unreported = without_reports(&plan.suite, checks).find(|used| used.named && plan.demands.every_fault);
    let why = (checks.iter().filter(is_named).find_map(|check| why_idle(&plan.suite, check, recorded)))
        .or(unreported.map(|used| format!("the logs and the status showed nothing for `{}`", used.check)))?;
    Some(format!("{why}. Give that check something to judge, or do not name it"))
}

/// The reasons, if all checks of the clients' calls had nothing to judge.
fn idle_history_checks(suite: &Suite, recorded: &RecordedRun, checks: &[Check]) -> Option<String> {
    // Steps, claims and the command of a guest are tests of their own.
    let has_guests = recorded.record.as_ref()?.guests.is_some();
    if suite.script.is_some() || suite.expect != Expect::Safe || has_guests {
        return None;
    }
    let is_of_history =
        |check: &&Check| properties::find(&check.name).is_some_and(|kind| !kind.needs.is_trace());
    // One check that had something to judge is enough, so it makes the whole result `None`.
    let reasons: Vec<String> = checks
        .iter()
        .filter(is_of_history)
        .map(|check| why_idle(suite, check, recorded))
        .collect::<Option<_>>()?;
    (!reasons.is_empty()).then(|| reasons.join("; "))
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Op, ProcessId, Recorder, Reply, Value};

    use super::*;
    use crate::Expected;

    fn suite() -> Suite {
        let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register }\nduration: 9s\n";
        suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap()
    }

    /// A run in which each of ten writes is followed by a read with this outcome.
    fn recorded(of_reads: &Outcome) -> RecordedRun {
        let key = Key::new("k");
        let mut recorder = Recorder::default();
        for number in 0..10 {
            let write = (Op::Write { key: key.clone(), value: Value::Int(number) }, Outcome::Ok(Reply::Done));
            for (op, outcome) in [write, (Op::Read { key: key.clone() }, of_reads.clone())] {
                recorder.invoke(0, ProcessId(0), None, op).unwrap();
                recorder.complete(0, ProcessId(0), None, outcome).unwrap();
            }
        }
        let history = recorder.finish();
        RecordedRun { history, record: Some(RunRecord::empty()), ..RecordedRun::default() }
    }

    fn held(name: &str, examined: u64) -> Check {
        let verdict = Verdict::Holds(checker::verdict::Coverage::new(examined, "calls"));
        Check::new(name, Expected::Holds, verdict)
    }

    #[test]
    fn a_store_that_answers_no_read_has_not_passed() {
        let suite = suite();
        let checks = [held("linearizable", 20), held("stale-read", 0)];
        let refusing = recorded(&Outcome::Failed("404".to_owned()));
        assert!(idle_history_checks(&suite, &refusing, &checks).unwrap().contains("no read was answered"));
        assert_eq!(
            functions_without_success(&suite, &refusing)[0].to_string(),
            "not checked: `read`. None of its 10 calls succeeded; the last error was: 404"
        );
        let answering = recorded(&Outcome::Ok(Reply::Value(Value::Nil)));
        assert_eq!(idle_history_checks(&suite, &answering, &checks), None);
        assert!(functions_without_success(&suite, &answering).is_empty());
    }

    #[test]
    fn a_read_that_a_step_expects_to_fail_is_a_test() {
        let is_idle = |get: &str| {
            let text = format!(
                "version: 1\nname: s\nsystem: {{ use: raftkv, nodes: 3 }}\nchecks: [linearizable]\nsteps: [get: {get}]\n"
            );
            let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
            let refusing = recorded(&Outcome::Failed("no leader".to_owned()));
            why_idle(&suite, &held("linearizable", 20), &refusing).is_some()
        };
        assert!(is_idle("{ key: k }"));
        assert!(!is_idle("{ key: k, expect: failed }"));
    }

    #[test]
    fn each_check_that_the_user_has_named_must_have_had_something_to_judge() {
        let mut plan = Plan::draw(suite(), "", &[], 1).unwrap();
        let run = recorded(&Outcome::Ok(Reply::Value(Value::Nil)));
        let checks = [held("linearizable", 20), held("stale-read", 0)];
        assert_eq!(idle_named_check(&plan, &run, &checks), None);
        plan.suite.checks.iter_mut().for_each(|used| used.named = true);
        assert!(idle_named_check(&plan, &run, &checks).unwrap().starts_with("`stale-read` had no calls"));
        plan.demands.is_kept_suite = true;
        assert_eq!(idle_named_check(&plan, &run, &checks), None);
    }

    #[test]
    fn some_check_of_the_calls_must_have_had_something_to_judge() {
        let suite = suite();
        let run = recorded(&Outcome::Ok(Reply::Done));
        let idle = [held("mutual-exclusion", 0), held("election-safety", 3)];
        assert_eq!(
            idle_history_checks(&suite, &run, &idle).as_deref(),
            Some("`mutual-exclusion` had no calls")
        );
        // A suite that a hunt keeps may have only the check of a rare event.
        assert_eq!(idle_history_checks(&suite, &run, &[held("lease-overlap", 0)]), None);
    }
}
