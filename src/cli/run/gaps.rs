//! What a command has not tested, and the file that passes this on to `summary`.

use std::path::Path;

use gate::{GatePart, LoadedSuite};
use judge::{Item, Judged, Omission, RuleVerdict};
use report::gate::GateReport;
use suite::NotTested;

use super::{Args, stored};

/// The file in the `--out` folder that has the report of the last command. A part has its own file.
pub(in crate::cli) const FILE: &str = "gate.json";
const FORMAT: u64 = 1;

/// `untested` has the rules whose scenarios did not run, and `left_out` has such parts of the gate.
pub(super) fn report(
    args: &Args,
    loaded: &[LoadedSuite],
    untested: Vec<RuleVerdict>,
    left_out: Vec<Omission>,
    judged: &[Judged],
) -> GateReport {
    let mut report = GateReport::default();
    untested.into_iter().for_each(|rule| report.add_rule(rule));
    judged.iter().for_each(|run| report.add_run(run));
    let own = Vec::from_iter(loaded.iter().filter(|loaded| args.is_gate && !loaded.is_found));
    let Some(largest) = own.iter().max_by_key(|loaded| loaded.suite.system.nodes) else { return report };
    let has_run =
        |loaded: &LoadedSuite| judged.iter().any(|run| run.suite == loaded.suite.title() && !run.is_gap);
    report.nodes =
        own.iter().filter(|loaded| has_run(loaded)).map(|loaded| loaded.suite.system.nodes).collect();
    report.add_unchecked(judged);
    left_out.into_iter().for_each(|part| report.add_gap(part.item, part.reason));
    let with_clients = own.iter().filter(|loaded| loaded.part != GatePart::Rule);
    let called = Vec::from_iter(with_clients.flat_map(|loaded| loaded.suite.functions()));
    let why = if args.workload.is_some() { "leave `--workload` out" } else { "`raftcheck hunt` tests these" };
    for function in largest.suite.system.facts().ops.iter().filter(|function| !called.contains(function)) {
        report.add_gap(Item::Calls(Some((*function).to_owned())), NotTested::not_chosen(why));
    }
    // The faults of a rule only set up its situation.
    let runs = judged.iter().filter(|run| run.rule.is_none() && !run.is_gap);
    let (tested, gaps) = episodes::scope::of_gate(&largest.suite, runs.map(|run| &run.exercised));
    tested.into_iter().for_each(|item| report.add_tested(item));
    gaps.into_iter().for_each(|gap| report.add_gap(gap.item, gap.reason));
    report
}

/// Replaces the report of the last command in the `--out` folder.
pub(super) fn save(out: &Path, report: &GateReport) {
    stored::save(
        &out.join(FILE),
        FORMAT,
        Some(report).filter(|report| !report.is_empty()),
        "what was not tested",
    );
}

pub(in crate::cli) fn read(file: &Path) -> GateReport {
    stored::read(file, FORMAT)
}
