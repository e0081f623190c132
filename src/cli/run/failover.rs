//! With `--store`: measures how long the store needs to replace its leader, and fits built-in suites and portable scenarios to that.
//!
//! Invariant: a violation in the measurement is not lost. It fails the command unless it needs a fault that the suite does not have.

use std::collections::BTreeMap;

use events::{EventKind, EventKinds};
use report::terminal;
use units::duration_text;

use super::sources::LoadedSuite;
use super::{Args, Job};
use crate::cli::builtin_suites;
use crate::interrupt::runner;
use crate::judge::Judged;
use crate::plan::Demands;
use crate::runs::failover::{self, Cache, NoFailover};
use crate::runs::{After, RunRequest};
use crate::suite::scenario::{self, ScenarioSource};
use crate::suite::{FaultUse, Language, Replaced, Suite};

/// Whether this suite is fitted to its store, and must see a new leader to pass.
pub(super) fn applies(args: &Args, loaded: &LoadedSuite) -> bool {
    is_built_in_for_other_store(args, loaded)
        && loaded.suite.system.nodes > 1
        && loaded.suite.faults_against_leader().next().is_some()
}

fn is_built_in_for_other_store(args: &Args, loaded: &LoadedSuite) -> bool {
    args.store.is_some() && !loaded.is_found && builtin_suites::all().any(|suite| suite.text == &*loaded.text)
}

/// Whether this is a portable scenario on a store whose failover can be measured.
fn is_measurable_scenario(args: &Args, loaded: &LoadedSuite) -> bool {
    let store = loaded.suite.system.facts();
    args.store.is_some()
        && store.may_be_slow
        && store.serving(loaded.suite.system.nodes).len() > 1
        && store.events.visible().has_all(EventKinds::of(&[EventKind::Role]))
        && scenario::is_scenario(loaded.text.as_bytes())
}

/// Fits the built-in suites as far as that needs no run: their workload, and their faults if the store file states its failover.
pub(super) fn fit_to_stated(args: &Args, loaded: &mut [LoadedSuite]) {
    for entry in loaded.iter_mut().filter(|entry| is_built_in_for_other_store(args, entry)) {
        entry.suite.fit_workload();
        if let Some(failover_ns) = stated_failover_ns(&entry.suite) {
            fit(args, entry, failover_ns);
        } else if entry.suite.faults.is_some()
            && entry.suite.system.nodes > 1
            && is_unmeasurable(&entry.suite)
        {
            terminal::note(&format!(
                "note: {}: without `leader:`, no failover can be measured. If yours takes over a second, state it: `failover: 5s`",
                entry.file
            ));
        }
    }
}

/// Whether a store may have a failover, and does not report its leader. An eventually consistent store needs none.
fn is_unmeasurable(suite: &Suite) -> bool {
    let store = suite.system.facts();
    store.may_be_slow && store.leader_question.is_none() && store.converges_ns.is_none()
}

fn stated_failover_ns(suite: &Suite) -> Option<u64> {
    suite.system.facts().failover_ns
}

/// Fits the other suites, each with its store's version, to a measured failover. Returns the measuring runs that were violated.
pub(super) fn fit_to_measured(args: &Args, ready: &mut [(LoadedSuite, String)], seed: u64) -> Vec<Judged> {
    // By the size of the cluster, and the fault that is measured if the isolation gives no time.
    let mut known: BTreeMap<(u16, Option<String>), Option<u64>> = BTreeMap::new();
    let mut violated = Vec::new();
    for (entry, version) in ready.iter_mut().filter(|(entry, _)| stated_failover_ns(&entry.suite).is_none()) {
        if crate::interrupt::interrupted() {
            break;
        }
        let is_scenario = is_measurable_scenario(args, entry);
        if !is_scenario && !applies(args, entry) {
            continue;
        }
        let nodes = entry.suite.system.nodes;
        let is_first = known.keys().all(|(size, _)| *size != nodes);
        let key = (nodes, fallback(&entry.suite).map(|used| used.fault.clone()));
        let failover = *known.entry(key).or_insert_with(|| {
            measure(args, &Job { loaded: entry, version, seed }, is_first, &mut violated)
                .inspect_err(|why| terminal::note(&format!("note: the faults keep their lengths: {why}")))
                .ok()
        });
        match failover {
            Some(failover_ns) if is_scenario => fit_scenario(args, entry, failover_ns),
            Some(failover_ns) => fit(args, entry, failover_ns),
            None => {}
        }
    }
    violated
}

/// Reads a scenario again with the measured failover, and takes over the times that depend on it.
fn fit_scenario(args: &Args, loaded: &mut LoadedSuite, failover_ns: u64) {
    let (store, vocabulary) = loaded.suite.system.word_and_vocabulary();
    let replaced = Replaced {
        store: Some(&store),
        workload: args.workload.as_deref(),
        nodes: Some(loaded.suite.system.nodes),
        failover_ns: Some(failover_ns),
    };
    let cell = loaded.suite.cell.as_deref().unwrap_or_default();
    let source = ScenarioSource {
        file: &loaded.file,
        bytes: loaded.text.as_bytes(),
        cell,
        case: scenario::Case::Worst,
    };
    match scenario::fit(replaced, source, &args.set, &vocabulary) {
        Ok(scenario::Fitted { suite: fitted, .. }) => {
            loaded.suite.script = fitted.script;
            loaded.suite.quiesce_ns = fitted.quiesce_ns;
            loaded.suite.workload.op_timeout_ns = fitted.workload.op_timeout_ns;
            loaded.suite.workload.settings = fitted.workload.settings;
        }
        Err(unfit) => {
            terminal::note(&format!("note: {}: the faults keep their lengths: {unfit}", loaded.file))
        }
    }
}

/// Stretches the faults of a suite to the failover time, and prints a note if they have become longer.
fn fit(args: &Args, loaded: &mut LoadedSuite, failover_ns: u64) {
    let factor = loaded.suite.fit_to_failover(failover_ns);
    loaded.suite.duration_ns = args.duration_ns.unwrap_or(loaded.suite.duration_ns);
    if factor > 1.0 {
        terminal::note(&format!(
            "note: a failover takes {:.1} s, so faults last {factor:.1} times as long, for {}",
            failover_ns as f64 / 1e9,
            duration_text(loaded.suite.duration_ns)
        ));
    }
}

/// The fault of the suite whose failover takes longest, unless that is a partition. A store notices a kill sooner than silence.
fn fallback(suite: &Suite) -> Option<&FaultUse> {
    let slowest = suite.faults_against_leader().min_by_key(|used| nemesis::traits::silence(&used.fault));
    slowest.filter(|used| used.fault != failover::ISOLATION)
}

/// `Err` is the note for the user if there is no time. Only the first suite of a size says that a time is reused.
fn measure(args: &Args, job: &Job<'_>, is_first: bool, violated: &mut Vec<Judged>) -> Result<u64, String> {
    let suite = Suite { name: failover::SUITE_NAME.to_owned(), ..job.loaded.suite.clone() };
    let run = RunRequest {
        suite: &suite,
        demands: Demands::default(),
        after: After::Stop,
        guests: None,
        ..job.run(args)
    };
    let request = failover::Request {
        fallback: fallback(&suite).cloned(),
        has_partitions: fallback(&suite).is_none(),
        jobs: args.jobs as usize,
        ..failover::Request::new(runner(), run, &args.out)
    };
    let store = &suite.system.system;
    let waiting = terminal::busy(&format!("measuring how long {store} needs to replace its leader"));
    let found =
        request.find(Cache { out: &args.out, may_reuse: true }).map_err(|failure| failure.to_string())?;
    drop(waiting);
    if let Some(file) = found.reused_from.filter(|_| is_first) {
        terminal::note(&format!("note: {}", failover::reuse_sentence(&file, Language::En)));
    }
    let mut why = match found.kept.as_ref().map(|run| (run.failover_ns, &run.judged)) {
        _ if crate::interrupt::interrupted() => "the measurement was interrupted".to_owned(),
        Some((Err(NoFailover::NoLeader), _)) => "no node said that it leads".to_owned(),
        Some((Err(NoFailover::NoRun), judged)) => {
            let cause = judged.harness_failure.as_ref().unwrap_or(&judged.headline);
            format!("the failover time could not be measured: {}", cause.trim_end())
        }
        _ => format!("no other node took over within {} (`recovery`)", duration_text(request.timeout_ns)),
    };
    match found.kept {
        Some(run) if run.is_violated() => violated.push(run.judged),
        Some(run)
            if found.failover.ns().is_none()
                && run.judged.unavailable.is_none()
                && !crate::interrupt::interrupted() =>
        {
            why += &format!("\n  {}", run.keep_logs());
        }
        Some(run) => run.discard(),
        None => {}
    }
    found.failover.ns().ok_or(why)
}
