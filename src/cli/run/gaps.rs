//! What a command has not tested, and the file that passes this on to `summary`.

use std::collections::BTreeSet;
use std::path::Path;

use cluster::stalls::{FAULTS_IN_FUNCTIONS, NO_BREAKPOINTS};
use judge::{Item, Judged, RuleVerdict};
use report::gate::GateReport;
use stores::application::{BACKUPS, RETRIES};
use stores::order::OrderKind;
use stores::system::StoreFacts;
use suite::clause;

use super::{Args, stored};
use gate::{GatePart, LoadedSuite};

/// The file in the `--out` folder that has the report of the last command. A part has its own file.
pub(in crate::cli) const FILE: &str = "gate.json";
const FORMAT: u64 = 1;
const HUNT: &str = "`raftcheck hunt` tests these";

/// `untested` has the rules whose scenarios did not run.
pub(super) fn report(
    args: &Args,
    loaded: &[LoadedSuite],
    untested: Vec<RuleVerdict>,
    left_out: Vec<(&str, suite::NotTested)>,
    judged: &[Judged],
) -> GateReport {
    let mut report = GateReport::default();
    untested.into_iter().for_each(|rule| report.add_rule(rule));
    judged.iter().for_each(|run| report.add_run(run));
    let own = Vec::from_iter(loaded.iter().filter(|loaded| args.is_gate && !loaded.is_found));
    let Some(first) = own.first() else { return report };
    let has_run =
        |loaded: &LoadedSuite| judged.iter().any(|run| run.suite == loaded.suite.title() && !run.is_gap);
    report.nodes =
        own.iter().filter(|loaded| has_run(loaded)).map(|loaded| loaded.suite.system.nodes).collect();
    add_unchecked(&mut report, judged);
    let store = first.suite.system.facts();
    left_out.into_iter().for_each(|(name, reason)| report.add_gap(format!("suite {name}"), reason.why()));
    add_functions(&mut report, args, &own, &store);
    add_other_faults(&mut report, &store);
    add_application(&mut report, &own, &store);
    for role in store.roles.iter().filter(|role| !role.holds_data()) {
        report.add_gap(
            format!("the loss of the role `{}`", role.name),
            format!("`raftcheck ask role-{}` tests this", role.name),
        );
    }
    report
}

/// A key of the store file, such as a log pattern, is no gap if it has delivered in any run, which may be that of a rule.
fn add_unchecked(report: &mut GateReport, judged: &[Judged]) {
    let runs = || judged.iter().filter(|run| !run.is_gap);
    let is_unused_key = |run: &Judged, note: &String| {
        let mut omissions = run.exercised.omissions.iter();
        omissions.any(|omission| omission.item == Item::StoreFile(None) && omission.to_string() == *note)
    };
    for run in runs().filter(|run| run.rule.is_none()) {
        for note in &run.exercised.unchecked {
            if !is_unused_key(run, note) {
                report.add_gap(format!("a part of {}", run.suite), clause(note));
            } else if runs().all(|other| other.calls.ok == 0 || is_unused_key(other, note)) {
                report.add_gap("a part of the store file", clause(note));
            }
        }
    }
}

fn add_functions(report: &mut GateReport, args: &Args, own: &[&LoadedSuite], store: &StoreFacts) {
    let with_clients = own.iter().filter(|loaded| loaded.part != GatePart::Rule);
    let called: BTreeSet<&str> = with_clients.flat_map(|loaded| loaded.suite.functions()).collect();
    let why = if args.workload.is_some() { "leave `--workload` out" } else { HUNT };
    for function in store.ops.iter().filter(|function| !called.contains(*function)) {
        report.add_gap(format!("`{function}`"), why);
    }
}

fn add_other_faults(report: &mut GateReport, store: &StoreFacts) {
    for faults in ["clock jumps", "slow networks", "slow and failing disks", "damaged data"] {
        report.add_gap(faults, HUNT);
    }
    if let Some(why) = NO_BREAKPOINTS {
        report.add_gap(FAULTS_IN_FUNCTIONS, why);
    }
    if store.orders.contains(&OrderKind::Members) {
        report.add_gap("changes of members", HUNT);
    } else {
        report.add_gap(
            "changes of members",
            "add `add-member` and `remove-member` under `actions`, and run `raftcheck hunt`",
        );
    }
    for action in store.harmless_actions() {
        report.add_gap(format!("`{}`", action.name), HUNT);
    }
    report.add_gap(
        "a node that has lost its disk",
        "`raftcheck ask what if a node restarts with an empty disk` tests this. Raft alone is not safe against it",
    );
}

fn add_application(report: &mut GateReport, own: &[&LoadedSuite], store: &StoreFacts) {
    let tests_retries = own.iter().any(|loaded| loaded.suite.needs_answered_retry);
    for (part, missing) in store.application_parts() {
        let keys = Vec::from_iter(missing.iter().map(|key| (*key).to_owned()));
        match part {
            _ if !keys.is_empty() => {
                let condition = if part == RETRIES { "if the store deduplicates requests, " } else { "" };
                report.add_gap(part, condition.to_owned() + &suite::NotTested::MissingKeys { keys }.why());
            }
            RETRIES if !tests_retries => report.add_gap(part, "`raftcheck run retries` tests this"),
            BACKUPS => report.add_gap(part, "`raftcheck ask can I restore my backup` tests this"),
            _ => {}
        }
    }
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
