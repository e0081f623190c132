//! Measures what the suites of a command need to know about their stores, and has each suite fitted again.
//!
//! Invariant: a violation in a measurement fails the command, as that of any run does.
//! Invariant: steps are never chosen by a guess. A suite that asks for a capability which could not be measured does not run.

mod capabilities;
mod failover;

use std::collections::BTreeSet;
use std::sync::Arc;

use judge::{Item, Judged, Omission, RuleVerdict};
use report::{Reporter, terminal};
use suite::{FaultPlan, FitError, Measured, NotTested, Problems, Suite, SystemUse, Target, clause};

use crate::{GatePart, LoadedSuite, Origin, Setup, rules};

/// A suite whose store is on this host, with the version of that store.
pub type Ready = (LoadedSuite, String);

/// The measuring runs of one command.
pub struct Measurements<'a> {
    /// The runs that fail the command. They have been reported.
    pub failed: Vec<Judged>,
    /// The rules that the measured store cannot run.
    pub untested: Vec<RuleVerdict>,
    /// The other suites that it cannot run.
    pub not_run: Vec<Omission>,
    setup: Setup<'a>,
    seed: u64,
    /// How many samples of a failover are taken side by side.
    jobs: usize,
    reporter: &'a dyn Reporter,
    /// Whether any suite of the command cuts links.
    has_partitions: bool,
    failovers: Vec<failover::Known>,
    capabilities: Vec<capabilities::Known>,
    lacks_disks: Option<bool>,
    /// The reasons for a missing failover time that the user has been told.
    noted: BTreeSet<String>,
}

impl<'a> Measurements<'a> {
    /// `all` has the suites of all parts of the command.
    pub fn new(
        setup: Setup<'a>,
        all: &[LoadedSuite],
        seed: u64,
        jobs: usize,
        reporter: &'a dyn Reporter,
    ) -> Self {
        let cuts_links = |loaded: &LoadedSuite| {
            let mut faults = loaded.suite.faults.iter().flat_map(FaultPlan::uses);
            loaded.needs.labels || faults.any(|used| used.fault == runs::failover::ISOLATION)
        };
        Self {
            failed: Vec::new(),
            untested: Vec::new(),
            not_run: Vec::new(),
            setup,
            seed,
            jobs,
            reporter,
            has_partitions: all.iter().any(cuts_links),
            failovers: Vec::new(),
            capabilities: Vec::new(),
            lacks_disks: None,
            noted: BTreeSet::new(),
        }
    }

    /// The suites for their measured stores, without those that cannot run on them.
    pub fn fit(&mut self, ready: Vec<Ready>) -> Result<Vec<Ready>, Problems> {
        let mut suites = Vec::from_iter(ready.into_iter().enumerate());
        // The rules can use a failover time that was measured under the clients of another suite.
        suites.sort_by_key(|(_, (loaded, _))| loaded.part == GatePart::Rule);
        let mut fitted = Vec::new();
        for (at, (loaded, version)) in suites {
            if !loaded.needs.is_any() || self.setup.is_interrupted() {
                fitted.push((at, (loaded, version)));
                continue;
            }
            match self.measure(&loaded, &version).and_then(|measured| loaded.fitted_to(measured)) {
                Ok(loaded) => fitted.push((at, (loaded, version))),
                Err(FitError::NotTested(reason)) => self.leave_out(&loaded, reason),
                Err(FitError::Invalid(problems)) => return Err(problems),
            }
        }
        fitted.sort_by_key(|(at, _)| *at);
        Ok(fitted.into_iter().map(|(_, ready)| ready).collect())
    }

    fn measure(&mut self, loaded: &LoadedSuite, version: &str) -> Result<Measured, FitError> {
        let needs = loaded.needs;
        let mut measured =
            Measured { lacks_disks: needs.disks && self.lacks_disks(loaded), ..Measured::default() };
        if needs.labels {
            // A store that cannot be watched is not worth the time of a failover.
            capabilities::scenario(loaded, &measured)?;
            let failover_ns =
                self.failover(loaded, version).map_err(|why| NotTested::Undecided { why: clause(&why) })?;
            measured.failover_ns = Some(failover_ns);
            measured.labels = Some(self.labels(loaded, version, &measured)?);
        } else if needs.failover {
            match self.failover(loaded, version) {
                Ok(failover_ns) => measured.failover_ns = Some(failover_ns),
                Err(why) if self.noted.insert(why.clone()) => {
                    terminal::note(&format!("note: the faults keep their lengths: {why}"))
                }
                Err(_) => {}
            }
        }
        Ok(measured)
    }

    fn leave_out(&mut self, loaded: &LoadedSuite, reason: NotTested) {
        match (&loaded.source, &loaded.cell) {
            (Some((source, _)), Some(rule)) if loaded.part == GatePart::Rule => {
                self.untested.push(rules::untested(source, rule, reason));
            }
            _ => self.not_run.push(Omission { item: Item::Suite(loaded.suite.title()), reason }),
        }
    }

    fn add_failed(&mut self, run: Judged) {
        self.reporter.judged(&run);
        self.failed.push(run);
    }
}

/// Whether two clusters have the same store with the same settings, so that one measurement holds for both.
fn is_same_store(one: &SystemUse, other: &SystemUse) -> bool {
    (&one.system, &one.described, &one.settings, &one.rules)
        == (&other.system, &other.described, &other.settings, &other.rules)
}

impl LoadedSuite {
    /// What another file must be fitted to in order to run on the store of this suite.
    fn origin_on_its_store(&self) -> Option<Origin> {
        let mut origin = self.origin()?;
        let Target { mut store, sets, nodes, .. } = origin.target;
        if store.is_none() && self.suite.system.system != stores::registry::BUNDLED.name {
            let (word, registry) = self.suite.system.word_and_registry();
            (store, origin.registry) = (Some(word), Arc::new(registry));
        }
        Some(Origin { target: Target { store, sets, nodes, ..Target::default() }, ..origin })
    }

    /// A built-in suite on the cluster of this one. `None` if it does not fit that store.
    fn built_in_on_its_cluster(&self, text: &str) -> Option<Suite> {
        let Origin { target, registry, .. } = self.origin_on_its_store()?;
        let target = Target { nodes: Some(self.suite.system.nodes), ..target };
        let suite = suite::read_for(&self.file, text.as_bytes(), &target, &registry).ok()?;
        Some(Suite { system: self.suite.system.clone(), ..suite })
    }

    /// A measuring suite, whose run is repeated by the command of this one. One measurement serves all rules.
    fn measured_by(&self, suite: Suite) -> Self {
        Self { suite, cell: self.cell.clone().filter(|_| self.part != GatePart::Rule), ..self.clone() }
    }
}
