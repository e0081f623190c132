//! `raftcheck replay`: the plan of a recorded run, once more.

use std::path::{Path, PathBuf};

use checker::verdict::counted;
use serde_json::json;

use super::again::{self, StoreOptions};
use super::{Common, Format};
use crate::exit::{Exit, Failure};
use crate::hunt::lab::{Lab, Rate, violations};
use crate::hunt::replay::Recorded;
use crate::hunt::run_files;
use crate::judge::{Check, Judged};
use crate::plan::Plan;
use crate::records::EndRecord;
use crate::report::terminal::note;
use crate::report::{self, OutputFormat, Reporter, Silent};
use crate::rundir;
use crate::runs::{RunRequest, Supervision};

/// The file that the run directory gets.
const RESULT: &str = "replayed.json";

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
    /// Play the whole plan. Without this, a run stops soon after the time of the violation
    #[arg(long)]
    whole: bool,
    #[command(flatten)]
    store: StoreOptions,
    #[command(flatten)]
    common: Common,
}

/// Replays. The exit code is that of `raftcheck run` for the same runs.
pub(in crate::cli) fn main(args: &Args) -> Result<Exit, Failure> {
    let recorded = args.store.read(&args.run)?;
    let (plan, lab) = (args.plan(&recorded), again::lab(&recorded, &args.common)?);
    let reporter: Box<dyn Reporter> = match args.common.format {
        Format::Human => report::reporter(OutputFormat::Human, args.runs.into()),
        Format::Json => Box::new(Silent),
    };
    let (runs, cut_short): (Vec<Judged>, Vec<bool>) =
        args.run_all(&recorded, &plan, &lab, reporter.as_ref())?.into_iter().unzip();
    if let Some(last) = runs.last() {
        move_latest(&last.directory, &args.run);
    }
    let whole: Vec<Judged> =
        runs.iter().zip(cut_short).filter(|(_, is_cut)| !is_cut).map(|(judged, _)| judged.clone()).collect();
    reporter.finished(&whole);

    let rates: Vec<(&str, Rate)> = violations(&recorded.judged)
        .iter()
        .map(|check| (check.name.as_str(), Rate::of(&check.name, &whole)))
        .collect();
    // A replay with other settings says nothing about the recorded run.
    let is_same = args.store.set.is_empty() && plan.suite.system.speed == recorded.plan.suite.system.speed;
    if let Some((check, rate)) = rates.first().filter(|(_, rate)| is_same && rate.runs > rate.undecided) {
        let result = json!({ "format": 1, "check": check, "failed": rate.failed, "runs": rate.runs, "version": lab.version });
        again::leave(&recorded, RESULT, &result);
    }
    let cut_short = runs.len() - whole.len();
    let again: serde_json::Map<_, _> =
        rates.iter().map(|(check, rate)| ((*check).to_owned(), json!(rate))).collect();
    args.common
        .print(&text(&rates, cut_short), &json!({ "again": again, "cut_short": cut_short, "runs": runs }));
    let start = if crate::interrupt::interrupted() { Exit::Interrupted } else { Exit::AsExpected };
    Ok(runs.iter().fold(start, |exit, judged| exit.worst(judged.exit)))
}

impl Args {
    fn plan(&self, recorded: &Recorded) -> Plan {
        let short = recorded.short_replay().filter(|_| !self.whole).inspect(|short| {
            let [now, before] = [short, &recorded.plan].map(|plan| units::duration_text(plan.suite.duration_ns));
            note(&format!("note: the faults end after {now}, soon after the time of the violation. --whole plays all {before}"));
        });
        let mut plan = short.unwrap_or_else(|| recorded.replay());
        plan.suite.system.speed = self.speed.unwrap_or(plan.suite.system.speed);
        plan
    }

    /// Each run, and whether Ctrl-C has cut it short.
    fn run_all(
        &self,
        recorded: &Recorded,
        plan: &Plan,
        lab: &Lab,
        reporter: &dyn Reporter,
    ) -> Result<Vec<(Judged, bool)>, Failure> {
        let request = RunRequest {
            version: &lab.version,
            ..RunRequest::new(&plan.suite, &recorded.text, "", plan.seed)
        };
        let violated = violations(&recorded.judged);
        let first = violated.first().filter(|_| !self.whole && recorded.may_end_at_proof());
        let work = |_, (): &(), _: &dyn Fn(String)| {
            let is_sought =
                |one: &Check| one.is_violated() && first.is_some_and(|first| first.name == one.name);
            let supervision = Supervision { is_cancelled: &|| false, is_sought: &is_sought };
            let judged =
                lab.runner.execute_plan(&request, plan, first.map(|_| supervision), &lab.out, reporter)?;
            reporter.judged(&judged);
            let is_cut = was_cut_short(&judged);
            Ok((judged, is_cut))
        };
        lab.runner.in_order(lab.jobs, &vec![(); self.runs.into()], work, |_| ()).into_iter().collect()
    }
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
