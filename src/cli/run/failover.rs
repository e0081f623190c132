//! Measures how long a store needs to replace its leader, and fits portable scenarios and the suites with `stretch` to that.
//!
//! Invariant: a violation in a measurement fails the command, as that of any run does. So a command without partitions is measured
//! with its own faults.

use std::collections::{BTreeMap, BTreeSet};

use events::{EventKind, EventKinds};
use report::{Reporter, terminal};
use units::duration_text;

use super::sources::{GatePart, LoadedSuite};
use super::{Args, Job};
use crate::interrupt::runner;
use judge::Judged;
use rundir::plan::Demands;
use runs::failover::{self, Cache, NoFailover};
use runs::{After, RunRequest};
use suite::scenario::{self, ScenarioSource};
use suite::{FaultPlan, FaultUse, Language, Replaced, Suite};

/// Whether this suite is fitted to its store, and must see a new leader to pass.
pub(super) fn applies(args: &Args, loaded: &LoadedSuite) -> bool {
    is_stretched(args, loaded)
        && loaded.suite.system.nodes > 1
        && loaded.suite.faults_against_leader().next().is_some()
}

fn is_stretched(args: &Args, loaded: &LoadedSuite) -> bool {
    loaded.suite.stretch && (args.store.is_some() || loaded.suite.system.facts().has_store_file)
}

/// Whether this is a portable scenario on a store whose failover can be measured.
fn is_measurable_scenario(args: &Args, loaded: &LoadedSuite) -> bool {
    let store = loaded.suite.system.facts();
    args.store.is_some()
        && store.may_be_slow
        && store.replicas(loaded.suite.system.nodes).len() > 1
        && store.events.visible().has_all(EventKinds::of(&[EventKind::Role]))
        && scenario::is_scenario(loaded.text.as_bytes())
}

/// Fits the suites with `stretch` as far as that needs no run: their workload, and their faults if the store file states its failover.
pub(super) fn fit_to_stated(args: &Args, loaded: &mut [LoadedSuite]) {
    for entry in loaded.iter_mut().filter(|entry| is_stretched(args, entry)) {
        entry.suite.fit_workload();
        if let Some(failover_ns) = stated_failover_ns(&entry.suite) {
            fit(args, entry, failover_ns);
        } else if entry.suite.faults.is_some()
            && entry.part == GatePart::Named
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

/// The measuring runs of one command.
pub(super) struct Measurements<'a> {
    pub(super) args: &'a Args,
    pub(super) seed: u64,
    /// The runs that fail the command. They have been reported.
    pub(super) failed: Vec<Judged>,
    reporter: &'a dyn Reporter,
    /// Whether any suite of the command cuts links.
    has_partitions: bool,
    /// The times by the size of the cluster, and by the suite's own fault. `Err` says why there is none.
    known: BTreeMap<(u16, Option<String>), Result<u64, String>>,
    /// The times of measurements with a violation, by the size of the cluster. Another measurement would only repeat the proof.
    violated: BTreeMap<u16, Result<u64, String>>,
}

impl<'a> Measurements<'a> {
    /// `all` has the suites of all parts of the command.
    pub(super) fn new(args: &'a Args, all: &[LoadedSuite], seed: u64, reporter: &'a dyn Reporter) -> Self {
        let cuts_links = |loaded: &LoadedSuite| {
            let mut faults = loaded.suite.faults.iter().flat_map(FaultPlan::uses);
            loaded.part == GatePart::Rule || faults.any(|used| used.fault == failover::ISOLATION)
        };
        let has_partitions = all.iter().any(cuts_links);
        Self {
            args,
            seed,
            failed: Vec::new(),
            reporter,
            has_partitions,
            known: BTreeMap::new(),
            violated: BTreeMap::new(),
        }
    }

    /// Fits the suites, each with its store's version, whose store does not state its failover.
    pub(super) fn fit(&mut self, ready: &mut [(LoadedSuite, String)]) {
        let mut noted = BTreeSet::new();
        for (entry, version) in
            ready.iter_mut().filter(|(entry, _)| stated_failover_ns(&entry.suite).is_none())
        {
            let is_scenario = is_measurable_scenario(self.args, entry);
            if crate::interrupt::interrupted() || !(is_scenario || applies(self.args, entry)) {
                continue;
            }
            match self.failover(entry, version) {
                Ok(failover_ns) if is_scenario => fit_scenario(self.args, entry, failover_ns),
                Ok(failover_ns) => fit(self.args, entry, failover_ns),
                Err(why) if noted.insert(why.clone()) => {
                    terminal::note(&format!("note: the faults keep their lengths: {why}"))
                }
                Err(_) => {}
            }
        }
    }

    /// The failover time of the cluster of this suite.
    pub(super) fn failover(&mut self, loaded: &LoadedSuite, version: &str) -> Result<u64, String> {
        let nodes = loaded.suite.system.nodes;
        let key = (nodes, fallback(&loaded.suite).map(|used| used.fault.clone()));
        if let Some(known) = self.known.get(&key).or(self.violated.get(&nodes)) {
            return known.clone();
        }
        let (is_first, failed) = (self.known.is_empty(), self.failed.len());
        let measured = self.measure(&Job { loaded, version, seed: self.seed }, is_first);
        if self.failed.len() > failed {
            self.violated.insert(nodes, measured.clone());
        }
        self.known.insert(key, measured.clone());
        measured
    }

    pub(super) fn add_failed(&mut self, run: Judged) {
        self.reporter.judged(&run);
        self.failed.push(run);
    }

    /// `Err` is the note for the user if there is no time. Only the first measurement says that a time is reused.
    fn measure(&mut self, job: &Job<'_>, is_first: bool) -> Result<u64, String> {
        let args = self.args;
        let suite = Suite { name: failover::SUITE_NAME.to_owned(), ..job.loaded.suite.clone() };
        let mut run = RunRequest {
            suite: &suite,
            demands: Demands::verdict(),
            after: After::Stop,
            guests: None,
            ..job.run(args)
        };
        let (fault, fallback) = match fallback(&suite).cloned() {
            Some(own) if !self.has_partitions => (own, None),
            own => (failover::sample::isolation(), own),
        };
        if fallback.is_some() {
            // On its own, this suite would be measured with its own fault.
            run.command = run.command.replacen("raftcheck run", "raftcheck run partition", 1);
        }
        let request = failover::Request {
            fault,
            fallback,
            jobs: args.jobs.unwrap_or(1) as usize,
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
            Some(run) if run.is_violated() => self.add_failed(run.judged),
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
}

/// Reads a scenario again with the measured failover, and takes over the times that depend on it.
fn fit_scenario(args: &Args, loaded: &mut LoadedSuite, failover_ns: u64) {
    let (store, registry) = loaded.suite.system.word_and_registry();
    let of_gate = matches!(loaded.part, GatePart::Optional(_)).then(|| loaded.suite.workload.kind.clone());
    let replaced = Replaced {
        store: Some(&store),
        workload: of_gate.as_deref().or(args.workload.as_deref()),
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
    match scenario::fit(replaced, source, &args.set, &registry) {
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
    // The suites that the gate adds would only repeat the note.
    if factor > 1.0 && loaded.part == GatePart::Named {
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
