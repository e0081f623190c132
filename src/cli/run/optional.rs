//! The suites that the gate adds as far as the store file makes them possible: a power failure, restarts under each further workload,
//! retries, and the upgrade.

use std::collections::BTreeSet;

use suite::scenario::{self, Case, ScenarioSource};
use suite::{Registry, Replaced, Suite};
use util::exit::Failure;

use super::sources::{GatePart, LoadedSuite};
use super::{Args, load};
use crate::cli::{builtin_suites, stores};

pub(super) const POWER_FAILURES: &str = "disk";
/// The portable scenario of an upgrade.
pub(in crate::cli) const UPGRADE: &str = "rolling-upgrade";
/// A restart shows whether each kind of data is in the log and in the snapshots.
const FOR_WORKLOADS: &str = "restart";
/// The suite in which answers are lost, and the workloads that it can take. Those that show a repeated update best come first.
const RETRIES: &str = "retries";
const RETRIED: [&str; 4] = ["append", "counter", "txn", "register"];
/// These suites are half as long as the others.
const DURATION_NS: u64 = 15_000_000_000;
/// They take three nodes, unless the store file or the command line states a size.
const NODES: u16 = 3;

/// `named` has the other suites of the gate.
pub(super) fn suites(args: &Args, named: &[LoadedSuite]) -> Result<Vec<LoadedSuite>, Failure> {
    let Some(store) = args.store.as_deref().filter(|_| args.is_gate) else { return Ok(Vec::new()) };
    let store_name = store.display().to_string();
    let registry = stores::with_file(suite::registry(), store, &store_name)?;
    let read = |name, workload| read(args, name, workload, &store_name, &registry);
    let mut added = Vec::from_iter(
        read(POWER_FAILURES, args.workload.as_deref()).filter(|disk| disk.suite.faults.is_some()),
    );
    let mut called: BTreeSet<&str> = named.iter().flat_map(|loaded| loaded.suite.functions()).collect();
    added.extend(upgrades(args, None, &store_name, &registry)?);
    let has_id = |function: &&str| {
        registry
            .system(&store_name)
            .is_some_and(|store| store.facts.request_ids.iter().any(|id| id == function))
    };
    let retried =
        RETRIED.into_iter().filter(|_| args.workload.is_none()).filter_map(|kind| read(RETRIES, Some(kind)));
    added.extend(
        retried
            .filter(|loaded| loaded.suite.faults.is_some() && loaded.suite.functions().iter().any(has_id))
            .take(1),
    );
    for kind in workloads::registry().iter().filter(|_| args.workload.is_none()) {
        let Some(mut loaded) = read(FOR_WORKLOADS, Some(kind.name)) else { continue };
        let own = loaded.suite.functions();
        if own.iter().any(|function| !called.contains(function)) {
            called.extend(own);
            loaded.suite.cell = Some(kind.name.to_owned());
            added.push(loaded);
            added.extend(upgrades(args, Some(kind.name), &store_name, &registry)?);
        }
    }
    Ok(added)
}

/// The cells of the question about an upgrade, if the store file names an old version. A `further` workload gets only the first one.
fn upgrades(
    args: &Args,
    further: Option<&str>,
    store: &str,
    registry: &Registry,
) -> Result<Vec<LoadedSuite>, Failure> {
    if registry.system(store).is_none_or(|store| store.old_version.is_none()) {
        return Ok(Vec::new());
    }
    let workload = further.or(args.workload.as_deref());
    let replaced = Replaced { workload, nodes: args.nodes, ..Replaced::store(store) };
    let loaded = |row: answers::Row| {
        let source = ScenarioSource {
            file: UPGRADE,
            bytes: row.text.as_bytes(),
            cell: &row.situation.cell,
            case: Case::Worst,
        };
        let mut suite = scenario::fit(replaced, source, &args.set, registry).ok()?.suite;
        suite.name.extend(further.map(|kind| format!("-{kind}")));
        Some(LoadedSuite {
            file: UPGRADE.to_owned(),
            word: UPGRADE.to_owned(),
            text: row.text.into(),
            suite,
            is_found: false,
            part: GatePart::Optional(load::options(args.nodes, None, workload)),
        })
    };
    let rows = answers::rows()?.into_iter().filter(|row| row.question == UPGRADE);
    Ok(rows.take(if further.is_some() { 1 } else { usize::MAX }).filter_map(loaded).collect())
}

/// `None` if the store cannot run it.
fn read(
    args: &Args,
    name: &str,
    workload: Option<&str>,
    store: &str,
    registry: &Registry,
) -> Option<LoadedSuite> {
    let text = builtin_suites::find(name)?.text;
    let facts = &registry.system(store)?.facts;
    let nodes = args.nodes.or((facts.sizes.is_empty() && facts.roles.len() <= 1).then_some(NODES));
    let replaced = Replaced { workload, nodes, ..Replaced::store(store) };
    let (mut file, _) = suite::read_file_for(replaced, name, text.as_bytes(), &args.set, registry).ok()?;
    let duration_ns = args.duration_ns.unwrap_or(DURATION_NS);
    Some(LoadedSuite {
        file: name.to_owned(),
        word: name.to_owned(),
        text: text.into(),
        suite: Suite { duration_ns, ..file.suites.swap_remove(0) },
        is_found: false,
        part: GatePart::Optional(load::options(nodes, Some(duration_ns), workload)),
    })
}
