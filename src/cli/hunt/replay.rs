//! `raftcheck replay`: the plan of a recorded run, once more.

use std::path::PathBuf;

use super::{Common, Format, failed};
use crate::exit::Exit;
use crate::hunt::Failure;
use crate::hunt::lab::{Rate, violations};
use crate::hunt::replay::Recorded;
use crate::report::{self, OutputFormat, Reporter, Silent};
use crate::runs::{RunRequest, in_order};

/// The arguments of `raftcheck replay`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct Args {
    /// The run directory
    run: PathBuf,
    /// How often to run it
    #[arg(long, default_value = "1", value_parser = clap::value_parser!(u16).range(1..))]
    runs: u16,
    #[command(flatten)]
    common: Common,
}

/// Replays. The exit code is that of `raftcheck run` for the same runs.
pub(in crate::cli) fn main(args: &Args) -> Result<Exit, Failure> {
    let recorded = Recorded::read(&args.run).map_err(|error| (Exit::Usage, error.to_string()))?;
    let plan = recorded.replay();
    let lab = args.common.lab(&plan.suite)?;
    let reporter: Box<dyn Reporter> = match args.common.format {
        Format::Human => report::reporter(OutputFormat::Human, args.runs.into()),
        Format::Json => Box::new(Silent),
    };
    let request =
        RunRequest { version: &lab.version, ..RunRequest::new(&plan.suite, &recorded.text, "", plan.seed) };
    let work = |_, (): &(), _: &dyn Fn(String)| {
        request
            .execute_plan(&plan, None, &lab.out, reporter.as_ref())
            .inspect(|judged| reporter.judged(judged))
    };
    let runs = in_order(lab.jobs, &vec![(); args.runs.into()], work, |_| ())
        .into_iter()
        .collect::<Result<Vec<_>, _>>()
        .map_err(failed)?;
    reporter.finished(&runs);

    let rates: Vec<(&str, Rate)> = violations(&recorded.judged)
        .iter()
        .map(|check| (check.name.as_str(), Rate::of(&check.name, &runs)))
        .collect();
    let mut text: String =
        rates.iter().map(|(check, rate)| format!("`{check}` was violated again in {rate} runs\n")).collect();
    if rates.is_empty() {
        text = "the recorded run had no violation\n".to_owned();
    }
    let again: serde_json::Map<_, _> =
        rates.iter().map(|(check, rate)| ((*check).to_owned(), serde_json::json!(rate))).collect();
    args.common.print(&format!("\n{text}"), &serde_json::json!({ "again": again, "runs": runs }));
    let start = if crate::interrupt::interrupted() { Exit::Interrupted } else { Exit::AsExpected };
    Ok(runs.iter().fold(start, |exit, judged| exit.worst(judged.exit)))
}
