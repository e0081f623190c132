//! The parts of the gate after its rules, as one table. The command that repeats a run follows from its row.

use std::collections::BTreeSet;
use std::sync::Arc;

use judge::{Item, Omission};
use nemesis::traits::FaultClass;
use stores::facts::Keeps;
use stores::system::StoreFacts;
use suite::{FitError, NotTested, Options, Problems, Registry, Source, Target};

use crate::{Agenda, GatePart, LoadedSuite, Origin};

pub(crate) const PARTITION: Row =
    Row { nodes_min: 2, ..required("partition", include_str!("../../../suites/partition.yaml")) };
pub(crate) const POWER_FAILURES: Row =
    optional("disk", include_str!("../../../suites/disk.yaml"), Workloads::Usual);
const UPGRADES: Row = Row {
    class: Some(FaultClass::UPGRADE),
    duration_ns: None,
    nodes: None,
    ..optional(
        "rolling-upgrade",
        include_str!("../../../suites/black-box/rolling-upgrade.yaml"),
        Workloads::Usual,
    )
};

/// The rows in the order in which they run. Those for further workloads take turns, for one workload after the other.
const TABLE: [Row; 8] = [
    PARTITION,
    required("kill", include_str!("../../../suites/kill.yaml")),
    required("pause", include_str!("../../../suites/pause.yaml")),
    POWER_FAILURES,
    UPGRADES,
    // The workloads that show a repeated update best come first.
    optional(
        "retries",
        include_str!("../../../suites/retries.yaml"),
        Workloads::FirstWithIds(&["append", "counter", "txn", "register"]),
    ),
    // A restart shows whether each kind of data is in the log and in the snapshots.
    optional("restart", include_str!("../../../suites/restart.yaml"), Workloads::Further),
    Row { workloads: Workloads::Further, ..UPGRADES },
];

pub(crate) struct Row {
    /// The name of the built-in suite.
    suite: &'static str,
    pub(crate) text: &'static str,
    workloads: Workloads,
    /// The length in the place of that of the suite.
    duration_ns: Option<u64>,
    /// The size of the cluster, unless the store file or the command line states one.
    nodes: Option<u16>,
    nodes_min: u16,
    /// The class of faults that only this row injects. A gap then has the name of that class.
    class: Option<FaultClass>,
    part: GatePart,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Workloads {
    /// The workload of the suite, or of `--workload`.
    Usual,
    /// The first of these workloads that has a call with a request id.
    FirstWithIds(&'static [&'static str]),
    /// Each workload that calls a function of the store which no required part calls. Only the first cell of the suite runs.
    Further,
}

const fn required(suite: &'static str, text: &'static str) -> Row {
    Row {
        suite,
        text,
        workloads: Workloads::Usual,
        duration_ns: None,
        nodes: None,
        nodes_min: 1,
        class: None,
        part: GatePart::Named,
    }
}

/// An optional part is half as long as a required one, and has the smallest cluster that tolerates a fault.
const fn optional(suite: &'static str, text: &'static str, workloads: Workloads) -> Row {
    Row {
        workloads,
        duration_ns: Some(15_000_000_000),
        nodes: Some(3),
        part: GatePart::Optional,
        ..required(suite, text)
    }
}

/// The names of the parts that a store has to pass.
pub fn required_suites() -> impl Iterator<Item = &'static str> {
    TABLE.iter().filter(|row| row.part == GatePart::Named).map(|row| row.suite)
}

/// The store of the gate.
struct Subject<'a> {
    target: &'a Target,
    registry: &'a Arc<Registry>,
    facts: &'a StoreFacts,
}

impl Agenda {
    /// Adds the parts of the gate that the store of the target can run. If it can run no required one, the reader says why.
    pub fn add_gate(&mut self, target: &Target, registry: &Arc<Registry>) -> Result<(), Problems> {
        let unknown = StoreFacts::default();
        let store = target.store.as_deref().and_then(|word| registry.system(word));
        let subject = Subject { target, registry, facts: store.map_or(&unknown, |store| &store.facts) };
        let mut called = self.add_required(&subject)?;
        for row in TABLE.iter().filter(|row| row.part == GatePart::Optional) {
            match row.workloads {
                Workloads::Usual => self.add_optional(row, &subject),
                Workloads::FirstWithIds(kinds) if target.workload.is_none() => {
                    let has_id = |function: &&str| subject.facts.request_ids.iter().any(|id| id == function);
                    let mut fitted =
                        kinds.iter().filter_map(|kind| row.origin(Some(kind), &subject).fit(None).ok());
                    self.suites
                        .extend(fitted.find(|loaded| {
                            has_faults(loaded) && loaded.suite.functions().iter().any(has_id)
                        }));
                }
                Workloads::FirstWithIds(_) | Workloads::Further => {}
            }
        }
        for kind in workloads::registry().iter().filter(|_| target.workload.is_none()) {
            self.add_further(kind.name, &mut called, &subject);
        }
        Ok(())
    }

    /// Returns the functions that the required parts call.
    fn add_required(&mut self, subject: &Subject<'_>) -> Result<BTreeSet<&'static str>, Problems> {
        let size = subject.target.nodes.or(subject.facts.sizes.first().copied());
        let (first, mut mistake) = (self.suites.len(), None);
        for row in TABLE.iter().filter(|row| row.part == GatePart::Named) {
            let origin = row.origin(None, subject);
            let is_too_small = size.is_some_and(|size| size < row.nodes_min);
            let file = match suite::fit_all(&origin.source, &origin.target, subject.registry) {
                Ok(file) => (!is_too_small).then_some(file),
                Err(problems) => {
                    mistake = mistake.or(Some(problems));
                    None
                }
            };
            if file.as_ref().is_none_or(|file| file.cells.iter().all(|fitted| fitted.suite.faults.is_none()))
            {
                let reason = match is_too_small {
                    true => NotTested::not_chosen("it needs several nodes, as with `--nodes 3`"),
                    false => row.why_without_faults(subject.facts),
                };
                self.leave_out(row, reason);
            }
            let Some(file) = file else {
                self.notes.push(format!("`{}` does not fit this store, and is left out", row.suite));
                continue;
            };
            self.notes.extend(file.notes.iter().map(|note| format!("{}: {note}", row.suite)));
            self.suites.extend(file.cells.into_iter().map(|fitted| origin.loaded(fitted)));
        }
        match mistake {
            Some(problems) if self.suites.len() == first => Err(problems),
            _ => Ok(self.suites[first..].iter().flat_map(|loaded| loaded.suite.functions()).collect()),
        }
    }

    fn add_optional(&mut self, row: &Row, subject: &Subject<'_>) {
        let origin = row.origin(None, subject);
        let (first, mut reason) = (self.suites.len(), None);
        for cell in origin.source.cells() {
            match origin.fit(cell) {
                Ok(loaded) => self.suites.extend(Some(loaded).filter(has_faults)),
                Err(FitError::NotTested(why)) => reason = reason.or(Some(why)),
                Err(FitError::Invalid(_)) => {}
            }
        }
        if self.suites.len() == first {
            self.leave_out(row, reason.unwrap_or_else(|| row.why_without_faults(subject.facts)));
        }
    }

    fn leave_out(&mut self, row: &Row, reason: NotTested) {
        let item = row
            .class
            .map_or_else(|| Item::Suite(row.suite.to_owned()), |class| Item::FaultClass(class.id.to_owned()));
        self.left_out.push(Omission { item, reason });
    }

    /// Adds the rows for further workloads with this one, if the first of them calls a function that is not `called` yet.
    fn add_further(&mut self, kind: &str, called: &mut BTreeSet<&'static str>, subject: &Subject<'_>) {
        let rows = TABLE.iter().filter(|row| row.workloads == Workloads::Further);
        let mut fitted = rows.map(|row| row.origin(Some(kind), subject).fit(None).ok());
        let Some(first) = fitted.next().flatten() else { return };
        let before = called.len();
        called.extend(first.suite.functions());
        if called.len() == before {
            return;
        }
        for mut loaded in std::iter::once(first).chain(fitted.flatten()) {
            match &loaded.suite.cell {
                Some(_) => loaded.suite.name += &format!("-{kind}"),
                None => loaded.suite.cell = Some(kind.to_owned()),
            }
            self.suites.push(loaded);
        }
    }
}

fn has_faults(loaded: &LoadedSuite) -> bool {
    loaded.suite.faults.is_some() || loaded.suite.script.is_some()
}

impl Row {
    /// The suite of this row with its options, and with this kind of workload if one is given.
    fn origin(&self, workload: Option<&str>, subject: &Subject<'_>) -> Origin {
        let Subject { target, registry, facts } = *subject;
        let source = Source::read(self.suite, self.text.as_bytes()).expect("the built-in suites are YAML");
        // Steps end by themselves.
        let duration_ns = target.options.duration_ns.filter(|_| source.scenario().is_none());
        let target = Target {
            workload: workload.map(str::to_owned).or_else(|| target.workload.clone()),
            nodes: target.nodes.or(self.nodes.filter(|_| facts.sizes.is_empty() && facts.roles.len() <= 1)),
            options: Options { duration_ns, usual_duration_ns: self.duration_ns, ..target.options },
            ..target.clone()
        };
        Origin {
            source: source.into(),
            word: self.suite.to_owned(),
            part: self.part,
            target,
            registry: Arc::clone(registry),
        }
    }

    fn why_without_faults(&self, store: &StoreFacts) -> NotTested {
        NotTested::unsupported(match store.keeps {
            Keeps::Nothing => "it restarts nodes, and the store file says `keeps: nothing`".to_owned(),
            _ => format!("it does not fit this store, and `raftcheck run {} --dry-run` says why", self.suite),
        })
    }
}
