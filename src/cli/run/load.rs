//! `--for` and `--clients`: the length and the load of a run, in the place of those of its suite.
//!
//! Invariant: a bound on a count follows the length, so a short run is not vacuous only because it is short.

use suite::{BoundComparison, SCRIPTED, Suite};
use util::exit::Failure;

use super::sources::{GatePart, LoadedSuite};
use super::{Args, Job};

pub(super) fn duration(text: &str) -> Result<u64, String> {
    units::duration(text).map_err(|error| error.to_string()).and_then(|ns| match ns {
        0 => Err("nothing would happen".to_owned()),
        _ => Ok(ns),
    })
}

/// The options of a command line that have these values, each after a space.
pub(super) fn options(nodes: Option<u16>, duration_ns: Option<u64>, workload: Option<&str>) -> String {
    let options = [
        nodes.map(|nodes| format!(" --nodes {nodes}")),
        duration_ns.map(|ns| format!(" --for {}", units::duration_text(ns))),
        workload.map(|kind| format!(" --workload {kind}")),
    ];
    options.into_iter().flatten().collect()
}

pub(super) fn replace(args: &Args, loaded: &mut LoadedSuite) -> Result<(), Failure> {
    let suite = &mut loaded.suite;
    let file = &loaded.file;
    if let Some(duration_ns) = args.duration_ns {
        if suite.script.is_some() {
            return Err(Failure::usage(format!("{file} ends when its steps have ended: leave --for out")));
        }
        let factor = duration_ns as f64 / suite.duration_ns as f64;
        scale_counts(suite, factor, |_| true);
        suite.duration_ns = duration_ns;
    }
    if let Some(clients) = args.clients.map(|clients| clients as usize) {
        let kind = if suite.workload.kind == SCRIPTED { None } else { workloads::find(&suite.workload.kind) };
        let Some(kind) = kind else {
            return Err(Failure::usage(format!("{file} has no workload: leave --clients out")));
        };
        (kind.build)(&suite.workload.settings, clients, 0)
            .map_err(|why| Failure::usage(format!("{file} cannot run with --clients {clients}: {why}")))?;
        if clients <= suite.workload.also.len() {
            return Err(Failure::usage(format!(
                "{file} cannot run with --clients {clients}: each workload needs a client"
            )));
        }
        let factor = (clients as f64 / suite.workload.clients as f64).min(1.0);
        scale_counts(suite, factor, |measure| measure == "ops_ok");
        suite.workload.clients = clients;
    }
    Ok(())
}

/// Fails if `--for` is so short that no run has a fault: better now than after all of them.
pub(super) fn must_leave_a_fault(args: &Args, jobs: &[Job<'_>]) -> Result<(), Failure> {
    let is_idle = |job: &Job<'_>| {
        job.run(args)
            .plan()
            .is_ok_and(|plan| plan.suite.faults.is_some() && plan.faults.is_empty() && !plan.has_steps())
    };
    let mut timed = jobs.iter().filter(|job| job.loaded.part != GatePart::Rule).peekable();
    let all_are_idle = timed.peek().is_some() && timed.all(is_idle);
    let unused = if all_are_idle { args.duration_ns } else { None };
    match unused {
        Some(ns) => Err(Failure::usage(format!(
            "no fault fits into {}: give --for more time",
            units::duration_text(ns)
        ))),
        None => Ok(()),
    }
}

/// Lowers the least counts for a factor below 1, and raises the greatest counts for one above.
fn scale_counts(suite: &mut Suite, factor: f64, is_meant: impl Fn(&str) -> bool) {
    for bound in
        suite.thresholds.iter_mut().filter(|bound| bound.aggregate == "count" && is_meant(&bound.measure))
    {
        let (sign, value) = match bound.comparison {
            BoundComparison::AtLeast if factor < 1.0 => {
                (">=", (bound.value * factor).floor().max(bound.value.min(1.0)))
            }
            BoundComparison::Above if factor < 1.0 => (">", (bound.value * factor).floor()),
            BoundComparison::AtMost if factor > 1.0 => ("<=", (bound.value * factor).ceil()),
            BoundComparison::Below if factor > 1.0 => ("<", (bound.value * factor).ceil()),
            _ => continue,
        };
        (bound.value, bound.text) = (value, format!("count{sign}{value}"));
    }
}
