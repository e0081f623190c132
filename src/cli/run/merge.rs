//! `raftcheck run --merge`: the results of the parts of one command, as one report and one exit code.

use judge::{Omission, RuleOutcome};
use report::gate::GateReport;
use report::kept::KeptTally;
use report::terminal;
use runs::part::merge;
use util::exit::{Exit, Failure};

use super::part_file::RunPart;
use super::{Args, Outcome};

/// A reporter that expects several runs prints one line for each.
const SEVERAL: usize = 2;

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    args.output.can_write()?;
    let files = merge::files(&args.merge, &RunPart::has_name);
    if files.is_empty() {
        return Err(Failure::usage(
            "these folders hold no file run-I-of-N.json. Each `raftcheck run --part I/N` writes one into its --out folder",
        ));
    }
    let parts = files.iter().map(|file| RunPart::read(file)).collect::<Result<Vec<_>, _>>()?;
    let mut not_run: Vec<Omission> = Vec::new();
    for skipped in parts.iter().flat_map(|part| &part.not_run) {
        // Every part reports a store that is not installed.
        if !not_run.contains(skipped) {
            not_run.push(skipped.clone());
        }
    }
    for problem in merge::problems(&parts) {
        not_run.push(Omission::failed("parts", Failure::new(problem.exit(), problem)));
    }
    not_run.extend(parts.iter().filter_map(RunPart::unexplained_failure));
    if let Some(warning) = merge::warning(&parts) {
        terminal::note(&format!("warning: {warning}"));
    }
    let (mut kept, mut gate) = (KeptTally::default(), GateReport::default());
    for part in &parts {
        kept.add(&part.kept_suites);
        gate.add(&part.gate);
    }
    let judged: Vec<_> = parts.into_iter().flat_map(|part| part.runs).collect();

    let reporter = args.output.reporter(judged.len().max(SEVERAL));
    judged.iter().for_each(|run| reporter.judged(run));
    gate.rules
        .iter()
        .filter(|rule| matches!(rule.outcome, RuleOutcome::NotTested(_)))
        .for_each(|rule| reporter.left_out(rule));
    not_run.iter().for_each(|skipped| terminal::note(&format!("error: {skipped}")));
    Ok(super::conclude(args, Outcome { judged, not_run, kept, gate }, reporter.as_ref(), None))
}
