//! The registry of this raftcheck, from the registries of the layers below.
//!
//! The only file of the reader that knows real systems, workloads, faults, checks and rules; a registry entry that is
//! added below shows up here by itself. Deliberately absent: words of its own, apart from the measures.

use std::borrow::Cow;
use std::sync::LazyLock;

use checker::properties::names::COMMIT_ADVANCES;
use checker::properties::{self, PropertyKind};
use nemesis::fault::FaultKind;
use parking_lot::Mutex;
use script::expr::Function;
use stores::described::Description;
use stores::registry::{SystemKind, SystemOptions};
use workloads::WorkloadKind;

use super::bundled;
use super::entries::{
    CheckEntry, CountCeiling, EvidenceSource, FaultEntry, MeasureEntry, Registry, RegistryEntry,
    ShippedSystem, SystemEntry, Unit, WorkloadEntry, WorseDirection,
};
use super::{etcd, shipped};

/// All the words that a suite can use.
pub fn registry() -> Registry {
    static SHIPPED: LazyLock<Vec<(&str, ShippedSystem)>> = LazyLock::new(|| {
        let read = |name| described(shipped::description(name)?).map(etcd::with_keys);
        shipped::names().map(|name| (name, ShippedSystem::new(Box::new(move || read(name))))).collect()
    });
    Registry { shipped: &SHIPPED, ..registry_of(bundled::built_in_systems()) }
}

/// The registry with only these systems.
pub(super) fn registry_of(systems: &[SystemKind]) -> Registry {
    Registry {
        own: systems.iter().filter_map(system).collect(),
        shipped: &[],
        workloads: workloads::registry().iter().map(workload).collect(),
        faults: nemesis::faults::registry().iter().map(fault).collect(),
        checks: properties::registry().iter().map(check).chain(OF_REPORTS.map(check_of_reports)).collect(),
        measures: measures(),
    }
}

/// A system as it is with its defaults; one that does not even build from those can be in no suite.
fn system(kind: &SystemKind) -> Option<SystemEntry> {
    let built = (kind.build)(&SystemOptions::default()).ok()?;
    let entry = RegistryEntry {
        name: kind.name,
        summary: kind.summary,
        example: Cow::Borrowed(kind.example),
        settings: kind.settings,
    };
    let is_reported =
        |function: &Function| function.reads_view().iter().all(|field| kind.tells.contains(field));
    Some(SystemEntry {
        entry,
        facts: built.facts().clone(),
        failpoints: kind.failpoints,
        tells: Function::ALL.iter().copied().filter(is_reported).collect(),
        rules: kind.rules.cloned(),
        quiesce: kind.recovery,
        build: kind.build,
        description: None,
        old_version: None,
        file: None,
    })
}

/// Adds the store of `description` to `registry`, under the name of its file.
pub(super) fn with_store(mut registry: Registry, file: &str, description: Description) -> Registry {
    registry
        .own
        .extend(described(description).map(|entry| SystemEntry { file: Some(file.to_owned()), ..entry }));
    registry
}

/// An entry lives as long as the process, and each run asks for that of its store. So equal descriptions share one.
fn described(description: Description) -> Option<SystemEntry> {
    static KNOWN: Mutex<Vec<SystemEntry>> = Mutex::new(Vec::new());
    let mut known = KNOWN.lock();
    if let Some(entry) = known.iter().find(|entry| entry.description == Some(&description)) {
        return Some(entry.clone());
    }
    let description: &'static Description = Box::leak(Box::new(description));
    let entry = SystemEntry {
        description: Some(description),
        old_version: description.old_version(),
        ..system(&stores::described::kind(description))?
    };
    known.push(entry.clone());
    Some(entry)
}

fn workload(kind: &WorkloadKind) -> WorkloadEntry {
    let entry = RegistryEntry {
        name: kind.name,
        summary: kind.summary,
        example: Cow::Borrowed(kind.example),
        settings: kind.settings,
    };
    WorkloadEntry {
        entry,
        functions: kind.functions,
        checks: kind.checks,
        optional_checks: kind.optional_checks,
        build: kind.build,
    }
}

fn fault(kind: &FaultKind) -> FaultEntry {
    let entry = RegistryEntry {
        name: kind.name,
        summary: kind.summary,
        example: Cow::Owned(kind.example()),
        settings: kind.settings,
    };
    FaultEntry { entry, needs: kind.needs, build: kind.build }
}

fn check(kind: &PropertyKind) -> CheckEntry {
    let evidence = match kind.needs {
        properties::PropertyInput::History => EvidenceSource::Model,
        properties::PropertyInput::HistoryAndFinalReads => EvidenceSource::FinalReads,
        properties::PropertyInput::Trace(events) => EvidenceSource::Trace(events),
    };
    let entry = RegistryEntry {
        name: kind.name,
        summary: kind.summary,
        example: Cow::Borrowed(kind.example),
        settings: kind.settings,
    };
    CheckEntry { entry, evidence }
}

/// The checks that only reports can decide: name, summary, and what a store file needs for it.
const OF_REPORTS: [(&str, &str, &str); 3] = [
    (
        COMMIT_ADVANCES,
        "After the healing, the commit index of no node stands still while its group goes on.",
        "`commit` in its `status`",
    ),
    ("never", "No node prints a line that the store file forbids.", "`never` in its `logs`"),
    (
        "assertions",
        "No assertion fails that the store makes with the SDK of Antithesis.",
        "a program that uses that SDK",
    ),
];

fn check_of_reports((name, summary, needs): (&'static str, &'static str, &'static str)) -> CheckEntry {
    let entry = RegistryEntry { name, summary, example: format!("checks: [{name}]").into(), settings: &[] };
    CheckEntry { entry, evidence: EvidenceSource::Reports(needs) }
}

/// The measures for thresholds, and for comparing the cells of a matrix.
pub fn measures() -> Vec<MeasureEntry> {
    measures_of_clients().into_iter().chain(measures_of_nodes()).collect()
}

fn measure(
    name: &'static str,
    summary: &'static str,
    aggregates: &'static [(&'static str, Unit)],
    direction: WorseDirection,
) -> MeasureEntry {
    MeasureEntry {
        name,
        summary,
        aggregates,
        direction,
        of_nodes: false,
        ceiling: CountCeiling::Open,
        default: None,
    }
}

/// What the harness and the clients can see.
fn measures_of_clients() -> Vec<MeasureEntry> {
    use Unit::{Number, Time};
    use WorseDirection::{LessIsWorse, MoreIsWorse};
    vec![
        MeasureEntry {
            ceiling: CountCeiling::Calls,
            default: Some("count>=1"),
            ..measure(
                "ops_ok",
                "The acknowledged calls, without the final reads.",
                &[("count", Number)],
                LessIsWorse,
            )
        },
        MeasureEntry {
            ceiling: CountCeiling::Faults,
            default: Some("count>=1"),
            ..measure(
                "faults_installed",
                "The faults that were seen to take effect.",
                &[("count", Number)],
                MoreIsWorse,
            )
        },
        measure(
            "unavailability",
            "The times without an acknowledged call during the faults: the longest one, and all of 100 ms or more.",
            &[("max", Time), ("total", Time), ("windows", Number)],
            MoreIsWorse,
        ),
        measure(
            "recovery",
            "The time from the end of healing until calls were acknowledged again.",
            &[("max", Time)],
            MoreIsWorse,
        ),
        measure(
            "latency",
            "The duration of acknowledged calls during the faults.",
            &[("p50", Time), ("p99", Time), ("max", Time)],
            MoreIsWorse,
        ),
        measure(
            "throughput",
            "The acknowledged calls per second during the faults.",
            &[("mean", Number)],
            LessIsWorse,
        ),
    ]
}

/// What the nodes report, or the kernel reports about them.
fn measures_of_nodes() -> Vec<MeasureEntry> {
    use Unit::{Bytes, Number, Time};
    use WorseDirection::MoreIsWorse;
    vec![
        measure(
            "elections",
            "The elections that were won during the faults.",
            &[("count", Number), ("per-minute", Number)],
            MoreIsWorse,
        ),
        measure(
            "terms",
            "The terms that began during the faults.",
            &[("count", Number), ("per-minute", Number)],
            MoreIsWorse,
        ),
        measure(
            "leader_changes",
            "How often another node became the leader during the faults.",
            &[("count", Number)],
            MoreIsWorse,
        ),
        measure(
            "leaderless",
            "The times without a leader during the faults. A killed leader counts until the last line of its trace.",
            &[("max", Time), ("total", Time)],
            MoreIsWorse,
        ),
        MeasureEntry {
            of_nodes: true,
            ..measure(
                "memory",
                "The most resident memory of a node's processes during the faults. It is measured every 100 ms.",
                &[("max", Bytes)],
                MoreIsWorse,
            )
        },
        measure(
            "leaks",
            "How many of file descriptors, sockets, threads and memory grew steadily over repeated cycles of one fault.",
            &[("count", Number)],
            MoreIsWorse,
        ),
    ]
}
