//! With `--store`: measures how long the store needs to replace its leader, and fits the built-in suites to that.
//!
//! Invariant: the measurement is a run like any other, with a fault that the suite has too. A violation in it is not lost.

use std::collections::BTreeMap;

use checker::params::{Param, Params};
use report::terminal;
use units::duration_text;

use super::sources::LoadedSuite;
use super::{Args, Job};
use crate::cli::builtin_suites;
use crate::hunt::failover::{self, Measured, NoFailover};
use crate::hunt::lab;
use crate::interrupt::runner;
use crate::judge::{Check, Judged};
use crate::plan::Demands;
use crate::runs::{After, RunRequest};
use crate::suite::{FaultUse, Suite, write};

/// The shortest wait for a new leader.
const PATIENCE_NS_MIN: u64 = 10_000_000_000;
/// The most calls a second during the measurement.
const RATE_MAX: f64 = 40.0;

/// Whether this suite is fitted to its store, and must see a new leader to pass.
pub(super) fn applies(args: &Args, one: &LoadedSuite) -> bool {
    is_built_in_for_other_store(args, one)
        && one.suite.system.nodes > 1
        && one.suite.faults_against_leader().next().is_some()
}

fn is_built_in_for_other_store(args: &Args, one: &LoadedSuite) -> bool {
    args.store.is_some() && !one.is_found && builtin_suites::all().any(|suite| suite.text == &*one.text)
}

/// Fits the built-in suites as far as that needs no run: their workload, and their faults if the store file states its failover.
pub(super) fn fit_to_stated(args: &Args, loaded: &mut [LoadedSuite]) {
    for one in loaded.iter_mut().filter(|one| is_built_in_for_other_store(args, one)) {
        one.suite.fit_workload();
        if let Some(failover_ns) = stated_failover_ns(&one.suite) {
            fit(args, one, failover_ns);
        } else if one.suite.faults.is_some() && one.suite.system.nodes > 1 && is_unmeasurable(&one.suite) {
            terminal::note(&format!(
                "note: {}: without `leader:`, no failover can be measured. If yours takes over a second, state it: `failover: 5s`",
                one.file
            ));
        }
    }
}

/// Whether a store may have a failover, and does not tell who leads. An eventually consistent store needs none.
fn is_unmeasurable(suite: &Suite) -> bool {
    let store = suite.system.facts();
    store.may_be_slow && store.leader_question.is_none() && store.converges_ns.is_none()
}

fn stated_failover_ns(suite: &Suite) -> Option<u64> {
    suite.system.facts().failover_ns
}

/// Fits the other suites, each with its store's version, to a measured failover. Returns the measuring runs that were violated.
pub(super) fn fit_to_measured(args: &Args, ready: &mut [(LoadedSuite, String)], seed: u64) -> Vec<Judged> {
    let mut known: BTreeMap<(String, u16), Option<u64>> = BTreeMap::new();
    let mut violated = Vec::new();
    for (one, version) in
        ready.iter_mut().filter(|(one, _)| applies(args, one) && stated_failover_ns(&one.suite).is_none())
    {
        let Some(fault) = fault_to_measure(&one.suite).filter(|_| !crate::interrupt::interrupted()) else {
            continue;
        };
        let failover = *known.entry((fault.fault.clone(), one.suite.system.nodes)).or_insert_with(|| {
            let store = &one.suite.system.system;
            let waiting = terminal::busy(&format!("measuring how long {store} needs to replace its leader"));
            let measured = measure(args, &Job { loaded: one, version, seed }, fault, &mut violated);
            drop(waiting);
            measured
                .inspect_err(|why| terminal::note(&format!("note: the faults keep their lengths: {why}")))
                .ok()
        });
        if let Some(failover_ns) = failover {
            fit(args, one, failover_ns);
        }
    }
    violated
}

/// Says so only if the faults have changed.
fn fit(args: &Args, one: &mut LoadedSuite, failover_ns: u64) {
    let factor = one.suite.fit_to_failover(failover_ns);
    one.suite.duration_ns = args.duration_ns.unwrap_or(one.suite.duration_ns);
    if factor > 1.0 {
        terminal::note(&format!(
            "note: a failover takes {:.1} s, so faults last {factor:.1} times as long, for {}",
            failover_ns as f64 / 1e9,
            duration_text(one.suite.duration_ns)
        ));
    }
}

/// The fault of the suite whose failover takes longest, without an end. A store notices a kill sooner than silence.
fn fault_to_measure(suite: &Suite) -> Option<FaultUse> {
    let slowest = suite.faults_against_leader().min_by_key(|used| nemesis::traits::silence(&used.fault))?;
    let mut settings: Params = slowest.settings.clone();
    settings.0.remove("for");
    if let Some(shape) = settings.0.get_mut("shape") {
        *shape = Param::List(vec![Param::Text("isolate-leader".to_owned())]);
    }
    Some(FaultUse { fault: slowest.fault.clone(), weight: 1, settings })
}

/// Takes the leader out until another node leads. `Err` is the note for the user if no time could be measured.
fn measure(args: &Args, job: &Job<'_>, fault: FaultUse, violated: &mut Vec<Judged>) -> Result<u64, String> {
    let mut suite =
        Suite { name: "failover-measurement".to_owned(), thresholds: Vec::new(), ..job.loaded.suite.clone() };
    let patience_ns = suite.quiesce_ns.max(PATIENCE_NS_MIN);
    suite.faults = Some(failover::faults(fault, patience_ns));
    suite.duration_ns = 2 * patience_ns;
    suite.workload.rate = Some(suite.workload.rate.map_or(RATE_MAX, |rate| rate.min(RATE_MAX)));
    let text = write::suite(&suite, &suite.system.word_and_vocabulary().0);
    let request = RunRequest {
        suite: &suite,
        text: &text,
        demands: Demands::default(),
        after: After::Stop,
        guests: None,
        ..job.run(args)
    };
    let Measured { judged, failover_ns } =
        failover::measure(runner(), &request, &args.out, Some(PATIENCE_NS_MIN / 2), None)
            .map_err(|failure| failure.to_string())?;
    let failover_ns = failover_ns.map_err(|why| match why {
        NoFailover::NoLeader => "no node said that it leads".to_owned(),
        NoFailover::NoRun => judged.headline.clone(),
        NoFailover::NoSuccessor => {
            format!("no other node took over within {} (`recovery`)", duration_text(patience_ns))
        }
    });
    if judged.checks.iter().any(Check::is_unexpected) {
        violated.push(judged);
    } else {
        lab::discard(&judged);
        let _ = judged.directory.parent().map(std::fs::remove_dir);
    }
    failover_ns
}
