//! Adds the runs of kept and shrunk suites to the record of their findings, and says what has become of those.

use std::path::Path;

use hunt::found::KeptSuite;
use hunt::lifecycle::gate::{self as retesting, FurtherRuns, Retested};
use hunt::lifecycle::{Review, Source, review};
use hunt::text::known_findings;
use judge::Judged;
use report::{OutputFormat, Reporter, terminal};
use rundir::layout::RunDir;
use runs::run_pool::RunPool;
use suite::Language;

use super::Args;
use crate::interrupt::{self, runner};
use gate::LoadedSuite;

/// Records the runs of each kept suite. One that `run` has added by itself runs again until the state of its finding is clear, and a
/// run that fails is added to `judged`. Each run of the suite gets the state as a remark, for JSON and JUnit.
pub(super) fn retest(
    args: &Args,
    suites: &[(LoadedSuite, String)],
    judged: &mut Vec<Judged>,
    reporter: &dyn Reporter,
) -> Vec<Review> {
    let mut reviews = Vec::new();
    for (loaded, version) in suites.iter().filter(|(loaded, _)| loaded.is_found || runs_as_written(args)) {
        let kept = KeptSuite::new(loaded.file.clone(), loaded.suite.clone(), loaded.text.to_string());
        let is_kept = super::regressions::is_kept(args, loaded);
        if !is_kept && kept.header.source.is_none() {
            continue;
        }
        let own: Vec<usize> = (0..judged.len()).filter(|at| is_run_of(loaded, &judged[*at])).collect();
        if let Some(source) = kept.header.source.as_ref().filter(|_| !is_kept) {
            let store = runner().fingerprint(&loaded.suite.system);
            own.iter().for_each(|at| Source::write(source, &judged[*at].directory, &store));
            continue;
        }
        // The parts of a CI matrix share the runs of a suite, and a command of the user would be missing from further runs.
        let may_add =
            loaded.is_found && args.part.is_none() && args.command.is_empty() && !interrupt::interrupted();
        let further = if may_add { FurtherRuns::Allowed } else { FurtherRuns::Forbidden };
        let pool =
            RunPool { runner: runner().clone(), out: args.out.clone(), jobs: 1, version: version.clone() };
        let busy = terminal::busy(&format!("{}  checking whether it is fixed", loaded.suite.title()));
        let retested =
            retesting::retest(&kept, &Vec::from_iter(own.iter().map(|at| &judged[*at])), further, &pool);
        drop(busy);
        let Retested { reviews: its, failure } = match retested {
            Ok(retested) => retested,
            Err(why) => {
                terminal::note(&format!("warning: {} could not be run again: {why}", loaded.file));
                continue;
            }
        };
        let remarks: Vec<String> = review::per_bug(&its)
            .iter()
            .map(|bug| format!("{}: {}", bug.state().words(), bug.sentence(Language::En)))
            .collect();
        own.iter().for_each(|at| judged[*at].remarks.extend(remarks.clone()));
        if let Some(mut run) = failure {
            run.remarks.extend(remarks);
            reporter.judged(&run);
            judged.push(run);
        }
        reviews.extend(its);
    }
    reviews
}

/// Whether no option changes the suites. A changed suite says nothing about its finding.
fn runs_as_written(args: &Args) -> bool {
    let Args { set, store, workload, nodes, duration_ns, clients, speed, net, .. } = args;
    set.is_empty()
        && (store, workload, nodes, net) == (&None, &None, &None, &None)
        && (duration_ns, clients, speed) == (&None, &None, &None)
}

/// Whether `run` was made from `suite`.
/// Two folders may have a suite of one name, so the file in the plan decides.
pub(super) fn is_run_of(suite: &LoadedSuite, run: &Judged) -> bool {
    let plan = || RunDir::open(&run.directory).and_then(|dir| dir.plan());
    run.suite == suite.suite.title()
        && plan().is_ok_and(|plan| plan.file.as_deref().map(Path::new) == Some(Path::new(&suite.file)))
}

pub(super) fn print(reviews: &[Review], format: OutputFormat) {
    if format == OutputFormat::Human && !reviews.is_empty() {
        terminal::print(&format!(
            "\nKnown findings:\n  {}\n",
            known_findings(reviews, Language::En).join("\n  ")
        ));
    }
}
