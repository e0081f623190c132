//! A suite that a command may run, with all that is needed to fit it again and to write the command that repeats its run.

use std::path::Path;
use std::sync::Arc;

use cluster::network::NetworkKind;
use suite::{FitError, Fitted, Measured, Needs, Options, Registry, Source, Suite, Target};
use util::shell;

/// A suite that was read, or a cell of one.
#[derive(Clone)]
pub struct LoadedSuite {
    /// The name of its file in messages.
    pub file: String,
    /// The word that names the suite on a command line. No other file has the same word.
    pub word: String,
    /// The text that its runs keep.
    pub text: Arc<str>,
    pub suite: Suite,
    /// Whether `hunt` has kept it. The options of the command line do not change such a suite.
    pub is_found: bool,
    pub part: GatePart,
    /// A sentence for each change that a measurement may still undo.
    pub remarks: Vec<String>,
    pub target: Target,
    /// The cell of its source. The gate may give the suite another one as a title.
    pub(crate) cell: Option<String>,
    pub(crate) needs: Needs,
    /// `None` for the suite of a recorded run, which needs no measurement.
    pub(crate) source: Option<(Arc<Source>, Arc<Registry>)>,
}

/// Why a command runs a suite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GatePart {
    Named,
    /// A cell of a file of rules.
    Rule,
    /// A suite that the gate has added. If it tests too little, that is a gap and no failure.
    Optional,
}

/// A file, and what its cells are fitted to.
#[derive(Clone)]
pub struct Origin {
    pub source: Arc<Source>,
    pub word: String,
    pub part: GatePart,
    pub target: Target,
    pub registry: Arc<Registry>,
}

impl Origin {
    /// Fits one cell, or the first one.
    pub fn fit(&self, cell: Option<&str>) -> Result<LoadedSuite, FitError> {
        suite::fit(&self.source, cell, &self.target, &self.registry).map(|fitted| self.loaded(fitted))
    }

    pub fn loaded(&self, Fitted { suite, text, needs, remarks, .. }: Fitted) -> LoadedSuite {
        LoadedSuite {
            needs,
            remarks,
            part: self.part,
            source: Some((Arc::clone(&self.source), Arc::clone(&self.registry))),
            ..LoadedSuite::recorded(
                self.source.file.clone(),
                self.word.clone(),
                text,
                suite,
                self.target.clone(),
            )
        }
    }
}

impl LoadedSuite {
    /// A suite that is fitted to this target already.
    pub fn recorded(file: String, word: String, text: Arc<str>, suite: Suite, target: Target) -> Self {
        Self {
            file,
            word,
            text,
            cell: suite.cell.clone(),
            suite,
            is_found: false,
            part: GatePart::Named,
            remarks: Vec::new(),
            target,
            needs: Needs::default(),
            source: None,
        }
    }

    pub(crate) fn origin(&self) -> Option<Origin> {
        let (source, registry) = self.source.clone()?;
        Some(Origin {
            source,
            registry,
            word: self.word.clone(),
            part: self.part,
            target: self.target.clone(),
        })
    }

    /// Fits the suite again for the measured store, and keeps its title.
    pub(crate) fn fitted_to(&self, measured: Measured) -> Result<Self, FitError> {
        let Some(mut origin) = self.origin() else { return Ok(self.clone()) };
        origin.target.measured = measured;
        let fitted = origin.fit(self.cell.as_deref())?;
        let suite = Suite { name: self.suite.name.clone(), cell: self.suite.cell.clone(), ..fitted.suite };
        Ok(Self { suite, is_found: self.is_found, ..fitted })
    }

    /// The command that runs it alone, without the seed and the settings.
    pub(crate) fn command(&self) -> String {
        let Target { store, workload, nodes, options, .. } = &self.target;
        let Options { duration_ns, usual_duration_ns, clients, network, speed } = *options;
        let network = network.map(|network| if network == NetworkKind::Kernel { "kernel" } else { "switch" });
        let options = [
            nodes.filter(|_| self.part != GatePart::Rule).map(|nodes| format!(" --nodes {nodes}")),
            duration_ns.or(usual_duration_ns).map(|ns| format!(" --for {}", units::duration_text(ns))),
            workload.as_ref().map(|kind| format!(" --workload {kind}")),
            clients.map(|clients| format!(" --clients {clients}")),
            speed.map(|speed| format!(" --speed {speed}x")),
            (self.cell.as_ref())
                .filter(|_| self.part != GatePart::Optional && !self.is_found)
                .map(|cell| format!(" --cell {}", shell::quote(cell))),
            store.as_ref().map(|store| format!(" --store {}", shell::path(Path::new(store)))),
            network.map(|network| format!(" --net {network}")),
        ];
        format!("raftcheck run {}{}", self.word, String::from_iter(options.into_iter().flatten()))
    }
}
