//! `raftcheck replay`: the plan of a recorded run, once more.

use std::path::{Path, PathBuf};

use checker::verdict::counted;

use super::{Common, Format};
use crate::exit::{Exit, Failure};
use crate::hunt::lab::{Rate, violations};
use crate::hunt::replay::Recorded;
use crate::hunt::run_files;
use crate::interrupt::runner;
use crate::judge::Judged;
use crate::records::EndRecord;
use crate::report::{self, OutputFormat, Reporter, Silent};
use crate::rundir;
use crate::runs::RunRequest;

/// The arguments of `raftcheck replay`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct Args {
    /// The run directory
    run: PathBuf,
    /// How often to run it
    #[arg(long, default_value = "1", value_parser = clap::value_parser!(u16).range(1..))]
    runs: u16,
    /// Run at this speed instead of the recorded one, such as 1x
    #[arg(long, value_parser = crate::suite::speed)]
    speed: Option<u32>,
    #[command(flatten)]
    common: Common,
}

/// Replays. The exit code is that of `raftcheck run` for the same runs.
pub(in crate::cli) fn main(args: &Args) -> Result<Exit, Failure> {
    let recorded = Recorded::read(&args.run).map_err(Failure::usage)?;
    let mut plan = recorded.replay();
    plan.suite.system.speed = args.speed.unwrap_or(plan.suite.system.speed);
    let lab = args.common.lab(&plan.suite)?;
    let reporter: Box<dyn Reporter> = match args.common.format {
        Format::Human => report::reporter(OutputFormat::Human, args.runs.into()),
        Format::Json => Box::new(Silent),
    };
    let request =
        RunRequest { version: &lab.version, ..RunRequest::new(&plan.suite, &recorded.text, "", plan.seed) };
    let work = |_, (): &(), _: &dyn Fn(String)| {
        runner()
            .execute_plan(&request, &plan, None, &lab.out, reporter.as_ref())
            .inspect(|judged| reporter.judged(judged))
    };
    let runs = runner()
        .in_order(lab.jobs, &vec![(); args.runs.into()], work, |_| ())
        .into_iter()
        .collect::<Result<Vec<_>, _>>()?;
    if let Some(last) = runs.last() {
        move_latest(&last.directory, &args.run);
    }
    let whole: Vec<Judged> = runs.iter().filter(|judged| !was_cut_short(judged)).cloned().collect();
    reporter.finished(&whole);

    let rates: Vec<(&str, Rate)> = violations(&recorded.judged)
        .iter()
        .map(|check| (check.name.as_str(), Rate::of(&check.name, &whole)))
        .collect();
    let cut_short = runs.len() - whole.len();
    let again: serde_json::Map<_, _> =
        rates.iter().map(|(check, rate)| ((*check).to_owned(), serde_json::json!(rate))).collect();
    let json = serde_json::json!({ "again": again, "cut_short": cut_short, "runs": runs });
    args.common.print(&text(&rates, cut_short), &json);
    let start = if crate::interrupt::interrupted() { Exit::Interrupted } else { Exit::AsExpected };
    Ok(runs.iter().fold(start, |exit, judged| exit.worst(judged.exit)))
}

/// Points `latest` at a replay, unless it leads to the replayed run. People go on with `shrink .../latest`.
fn move_latest(replay: &Path, replayed: &Path) {
    let latest = replay.with_file_name(rundir::LATEST).canonicalize().ok();
    if latest.is_none() || latest != replayed.canonicalize().ok() {
        rundir::make_latest(replay);
    }
}

/// Whether Ctrl-C has ended a run. To count only those of them that had failed already would flatter the rate.
fn was_cut_short(judged: &Judged) -> bool {
    crate::interrupt::interrupted()
        && !run_files::record(judged)
            .is_some_and(|record| matches!(record.end, EndRecord::Complete | EndRecord::Missed))
}

fn text(rates: &[(&str, Rate)], cut_short: usize) -> String {
    let mut lines: Vec<String> = rates
        .iter()
        .filter(|(_, rate)| rate.runs > 0)
        .map(|(check, rate)| format!("`{check}` was violated again in {rate} runs"))
        .collect();
    if rates.is_empty() {
        lines.push("the recorded run had no violation".to_owned());
    }
    if cut_short > 0 {
        lines.push(format!("not counted: {} that Ctrl-C cut short", counted(cut_short as u64, "runs")));
    }
    format!("\n{}\n", lines.join("\n"))
}
