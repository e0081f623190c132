//! The store that is asked, with its settings and its size, and what can be known about it without starting a cluster.

use runs::{Runner, StoreMatch};
use serde::{Deserialize, Serialize};
use stores::system::NodeId;
use suite::{Case, FitError, Fitted, Measured, NotTested, Registry, Source, Suite, Target};
use util::exit::Failure;
use util::shell;

use crate::rows::{self, Row};

/// The limit of an outage, unless the user sets one. It is five times the usual election timeout of one second.
pub const DEFAULT_OUTAGE_LIMIT_MS: u64 = 5_000;

/// A store to ask.
#[derive(Clone)]
pub struct Subject {
    /// The store's name in `registry`, as it stands after `--store`. `None` is the bundled node.
    pub store: Option<String>,
    pub registry: Registry,
    /// The arguments of `--set`.
    pub sets: Vec<String>,
    /// The arguments of `--upgrade-from`, which `registry` has already.
    pub upgrade_from: Vec<String>,
    /// `None` leaves the size to the store file.
    pub nodes: Option<u16>,
    /// A longer outage is a stall.
    pub outage_limit_ms: u64,
}

/// What an answer holds for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    pub name: String,
    pub version: String,
    /// The usual size of the cluster. Some rows need another one.
    pub nodes: u16,
    /// See [`Runner::fingerprint`].
    pub fingerprint: String,
    /// The arguments of `--set`.
    pub settings: Vec<String>,
}

impl Identity {
    /// The path of the store file does not count, because it differs between machines. The fingerprint covers the settings.
    pub(crate) fn compare(&self, other: &Identity) -> StoreMatch {
        if (&self.version, self.nodes) != (&other.version, other.nodes) {
            return StoreMatch::Different;
        }
        StoreMatch::of(&self.fingerprint, &other.fingerprint)
    }
}

impl Subject {
    /// Builds the store if it needs that, and asks for its version.
    pub fn identify(&self, runner: &Runner) -> Result<Identity, Failure> {
        let suite = self.control_suite(None)?;
        let name = suite.system.system.clone();
        let version = runner.probe(&suite, &name)?;
        Ok(Identity {
            name,
            version,
            nodes: suite.system.nodes,
            fingerprint: runner.fingerprint(&suite.system),
            settings: self.sets.clone(),
        })
    }

    /// The rows about the roles that hold no data. Every other row is about the role that does.
    pub fn role_rows(&self) -> Result<Vec<Row>, Failure> {
        let system = self.control_suite(None)?.system;
        let (facts, mut rows) = (system.facts(), Vec::new());
        for role in facts.roles.iter().filter(|role| !role.holds_data()) {
            let has_role = |node: &u16| facts.role_of(NodeId(*node)).is_some_and(|own| own.name == role.name);
            rows.extend(rows::of_role(role, (1..=system.nodes).filter(has_role).count())?);
        }
        Ok(rows)
    }

    /// Why this row cannot be tested on the store, as far as its file tells.
    pub fn obstacle(&self, row: &Row) -> Result<Option<NotTested>, Failure> {
        Ok(self.fit(row, Case::Worst, None)?.err())
    }

    /// The suite of a run without faults. It fails if the store cannot even run that.
    pub fn control_suite(&self, failover_ns: Option<u64>) -> Result<Suite, Failure> {
        self.control_suite_with(None, failover_ns)
    }

    /// The suite of a run without faults for this kind of workload, without the steps whose calls its checks could not judge.
    pub(crate) fn control_suite_with(
        &self,
        workload: Option<&str>,
        failover_ns: Option<u64>,
    ) -> Result<Suite, Failure> {
        match self.fit_with(&rows::control()?, Case::Worst, workload, failover_ns)? {
            Ok(fitted) => Ok(fitted.suite),
            Err(obstacle) => {
                let store = self.store.as_deref().unwrap_or("the bundled node");
                let why = obstacle.sentence(suite::Language::En);
                Err(Failure::usage(format!("no question can be asked of {store}. {why}")))
            }
        }
    }

    /// The suite of a row for this store. The outer error is a mistake of the user, such as an unknown setting.
    pub(crate) fn fit(
        &self,
        row: &Row,
        case: Case,
        failover_ns: Option<u64>,
    ) -> Result<Result<Fitted, NotTested>, Failure> {
        self.fit_with(row, case, None, failover_ns)
    }

    fn fit_with(
        &self,
        row: &Row,
        case: Case,
        workload: Option<&str>,
        failover_ns: Option<u64>,
    ) -> Result<Result<Fitted, NotTested>, Failure> {
        let target = Target {
            store: self.store.clone(),
            sets: self.sets.clone(),
            workload: workload.map(str::to_owned),
            nodes: self.nodes,
            case,
            measured: Measured { failover_ns, ..Measured::default() },
            ..Target::default()
        };
        let source = Source::read(&row.question, row.text.as_bytes()).map_err(FitError::Invalid);
        match source
            .and_then(|source| suite::fit(&source, Some(&row.situation.cell), &target, &self.registry))
        {
            Ok(fitted) => Ok(Ok(fitted)),
            Err(FitError::NotTested(reason)) => Ok(Err(reason)),
            Err(FitError::Invalid(problems)) => Err(Failure::usage(problems.message())),
        }
    }

    /// The command that asks this row again. The plan of a run adds the settings and the seed.
    pub(crate) fn command(&self, row: &Row) -> String {
        let store = shell::quote(self.store.as_deref().unwrap_or("raftkv"));
        let cell = shell::quote(&row.situation.cell);
        let nodes = self.nodes.map(|nodes| format!(" --nodes {nodes}")).unwrap_or_default();
        let limit = match self.outage_limit_ms {
            DEFAULT_OUTAGE_LIMIT_MS => String::new(),
            ms => format!(" --outage-limit {ms}ms"),
        };
        let old = String::from_iter(
            self.upgrade_from.iter().map(|old| format!(" --upgrade-from {}", shell::quote(old))),
        );
        format!("raftcheck ask {} --cell {cell} --store {store}{nodes}{limit}{old}", row.question)
    }
}
