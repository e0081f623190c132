//! Measures the capabilities that no store file states: how a store elects and restarts, and whether its disks can fail on this host.

use std::collections::BTreeSet;
use std::sync::Arc;

use judge::Check;
use report::terminal;
use rundir::StepStatus;
use runs::run_files;
use suite::{FitError, Lack, Measured, NotTested, Source, SystemUse, clause};
use util::exit::Exit;

use super::{Measurements, is_same_store};
use crate::{LoadedSuite, rules, table};

/// The labels that the steps of one file have reached on one store.
pub(super) struct Known {
    system: SystemUse,
    source: Arc<Source>,
    labels: Result<BTreeSet<String>, NotTested>,
}

impl Measurements<'_> {
    pub(super) fn lacks_disks(&mut self, loaded: &LoadedSuite) -> bool {
        if self.lacks_disks.is_none() {
            let with_disks = loaded
                .built_in_on_its_cluster(table::POWER_FAILURES.text)
                .filter(|suite| suite.faults.is_some());
            self.lacks_disks = with_disks
                .map(|suite| matches!(self.setup.runner.host_lack(&suite), Ok(Some((Lack::Disks, _)))));
        }
        self.lacks_disks == Some(true)
    }

    /// The labels of the steps that the store of this suite does in the measuring scenario.
    pub(super) fn labels(
        &mut self,
        loaded: &LoadedSuite,
        version: &str,
        measured: &Measured,
    ) -> Result<BTreeSet<String>, FitError> {
        let (system, source) = (&loaded.suite.system, source_for(loaded));
        let is_it =
            |known: &&Known| Arc::ptr_eq(&known.source, &source) && is_same_store(&known.system, system);
        if let Some(known) = self.capabilities.iter().find(is_it) {
            return Ok(known.labels.clone()?);
        }
        let labels = self.watch(&scenario(loaded, measured)?, version);
        self.capabilities.push(Known { system: system.clone(), source, labels: labels.clone() });
        Ok(labels?)
    }

    fn watch(&mut self, scenario: &LoadedSuite, version: &str) -> Result<BTreeSet<String>, NotTested> {
        let waiting =
            terminal::busy(&format!("watching how {} elects and restarts", scenario.suite.system.system));
        let judged =
            self.setup.execute(&self.setup.request(scenario, version, self.seed), &report::Silent)?;
        drop(waiting);
        let has_ended = judged.missed.is_none()
            && matches!(judged.exit, Exit::AsExpected | Exit::Differs | Exit::Vacuous);
        let why = judged.steps.last().filter(|_| judged.missed.is_some()).and_then(|step| step.note.clone());
        let why = clause(&why.unwrap_or_else(|| judged.headline.clone()));
        let done = judged.steps.iter().filter(|step| step.came == StepStatus::Done);
        let labels = done.filter_map(|step| step.label.clone()).collect();
        if judged.checks.iter().any(Check::is_unexpected)
            || matches!(judged.exit, Exit::Usage | Exit::Harness)
        {
            self.add_failed(judged);
        } else {
            run_files::discard(&judged);
            let _ = judged.directory.parent().map(std::fs::remove_dir);
        }
        if has_ended && !self.setup.is_interrupted() { Ok(labels) } else { Err(NotTested::Undecided { why }) }
    }
}

/// The file with the measuring steps: that of the suite if it has its own, or else the built-in rules.
fn source_for(loaded: &LoadedSuite) -> Arc<Source> {
    let own = loaded.source.as_ref().map(|(source, _)| Arc::clone(source));
    own.filter(|source| source.has_measurement()).unwrap_or_else(rules::built_in)
}

/// The measuring scenario, on three nodes of the store of this suite.
pub(super) fn scenario(loaded: &LoadedSuite, measured: &Measured) -> Result<LoadedSuite, FitError> {
    let mut origin = loaded
        .origin_on_its_store()
        .ok_or_else(|| NotTested::unsupported("a recorded run is not measured"))?;
    (origin.source, origin.target.measured) = (source_for(loaded), measured.clone());
    let LoadedSuite { mut suite, file, text, .. } = origin.fit(Some(suite::MEASUREMENT))?;
    suite.system =
        SystemUse { nodes: suite.system.nodes, spares: suite.system.spares, ..loaded.suite.system.clone() };
    Ok(LoadedSuite { file, text, ..loaded.measured_by(suite) })
}
