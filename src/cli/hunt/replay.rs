//! `raftcheck replay`: the plan of a recorded run, once more.
//!
//! Invariant: a replay counts against a violation only if it has tested all that the recorded run had until that violation.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use checker::verdict::counted;
use runs::run_files;
use runs::run_pool::{Rate, RunPool, violations};
use serde_json::json;

use super::recorded::{self, StoreOptions};
use super::{Common, Format};
use hunt::lifecycle::Source;
use judge::{Check, Judged};
use report::terminal::note;
use report::{OutputFormat, Reporter, Silent};
use rundir::EndRecord;
use rundir::layout;
use rundir::plan::Plan;
use runs::{Control, RunRequest, Supervision};
use shrink::replay::Recorded;
use util::exit::{Exit, Failure};

/// The file that the run directory gets.
const RESULT: &str = "replayed.json";
const LACKS_PROGRAM: &str = "lacked the program that ran beside the recorded run. Repeat its command instead";
const WAS_STOPPED: &str = "stopped at another violation. --whole plays the whole plan";

/// The arguments of `raftcheck replay`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct Args {
    /// The directory of a run, the id of a finding, or `latest` for the newest run with a violation
    #[arg(default_value = rundir::layout::LATEST)]
    run: PathBuf,
    /// How often to run it
    #[arg(long, default_value = "1", value_parser = clap::value_parser!(u16).range(1..))]
    runs: u16,
    /// Run at this speed instead of the recorded one, such as 1x
    #[arg(long, value_parser = suite::speed)]
    speed: Option<u32>,
    /// Play the whole plan, also if the violation has come back or the recorded run was stopped early
    #[arg(long)]
    whole: bool,
    #[command(flatten)]
    store: StoreOptions,
    #[command(flatten)]
    common: Common,
}

/// Replays. The exit code is that of `raftcheck run` for the same runs, or 2 if they leave a recorded violation untested.
pub(in crate::cli) fn main(args: &Args) -> Result<Exit, Failure> {
    let run = crate::cli::finding::run_of(&args.run, &args.common.out)?;
    let recorded = args.store.read(&run)?;
    let plan = args.plan(&recorded);
    let pool = recorded::pool(&recorded, &args.common)?;
    let reporter: Box<dyn Reporter> = match args.common.format {
        Format::Human => report::reporter(OutputFormat::Human, args.runs.into()),
        Format::Json => report::with_progress(Silent, args.runs.into()),
    };
    let replays = args.run_all(&recorded, &plan, &pool, reporter.as_ref())?;
    let runs: Vec<&Judged> = replays.iter().map(|replay| &replay.judged).collect();
    if let Some(source) = args.store.source(&recorded) {
        let store = pool.runner.fingerprint(&plan.suite.system);
        runs.iter().for_each(|run| Source::write(&source, &run.directory, &store));
    }
    if let Some(last) = runs.last() {
        move_latest(&last.directory, &run);
    }
    let whole: Vec<Judged> =
        replays.iter().filter(|replay| !replay.was_cut_short).map(|replay| replay.judged.clone()).collect();
    reporter.finished(&whole);
    recorded::note_changed_store(&recorded, &pool);

    let recurrences: Vec<Recurrence<'_>> = violations(&recorded.judged)
        .into_iter()
        .map(|check| Recurrence::new(check, &recorded, &whole))
        .collect();
    // A replay with other settings says nothing about the recorded run.
    let is_same = args.store.set.is_empty() && plan.suite.system.speed == recorded.plan.suite.system.speed;
    if let Some(first) = recurrences.first().filter(|first| is_same && first.is_tested()) {
        let result = json!({
            "format": 1,
            "check": first.check.name,
            "failed": first.rate.failed,
            "runs": first.tested(),
            "version": pool.version,
        });
        recorded::save_result(&recorded, RESULT, &result);
    }
    let cut_short = runs.len() - whole.len();
    let again: serde_json::Map<_, _> = recurrences
        .iter()
        .map(|recurrence| (recurrence.check.name.clone(), json!(recurrence.rate)))
        .collect();
    args.common.print(
        &text(&recurrences, cut_short),
        &json!({ "again": again, "cut_short": cut_short, "runs": runs }),
    );

    let mut exit = runs.iter().fold(Exit::AsExpected, |exit, judged| exit.worst(judged.exit));
    if crate::interrupt::interrupted() {
        exit = exit.worst(Exit::Interrupted);
    }
    let is_open = |recurrence: &Recurrence<'_>| recurrence.check.is_unexpected() && !recurrence.is_tested();
    if matches!(exit, Exit::AsExpected | Exit::Thresholds) && recurrences.iter().any(is_open) {
        exit = Exit::Inconclusive;
    }
    Ok(exit)
}

struct Replay {
    judged: Judged,
    was_cut_short: bool,
}

/// How often the replays have repeated one violation of the recorded run.
struct Recurrence<'a> {
    check: &'a Check,
    /// A run with an omission is among the undecided ones.
    rate: Rate,
    /// How many runs without the violation have left out something, by the reason.
    omissions: BTreeMap<String, u32>,
}

impl<'a> Recurrence<'a> {
    fn new(check: &'a Check, recorded: &Recorded, replays: &[Judged]) -> Self {
        let required = recorded.required(check);
        let mut omissions = BTreeMap::new();
        let mut counted = Vec::new();
        for replay in replays {
            let has_recurred =
                replay.checks.iter().any(|replayed| replayed.name == check.name && replayed.is_violated());
            let is_stopped =
                || run_files::record(replay).is_some_and(|record| record.end == EndRecord::Interrupted);
            let why = match replay.exercised.covers(&required) {
                _ if has_recurred => None,
                _ if recorded.had_program() => Some(LACKS_PROGRAM.to_owned()),
                Err(_) if is_stopped() => Some(WAS_STOPPED.to_owned()),
                covered => covered.err().map(|omission| format!("could not have shown it: {omission}")),
            };
            match why {
                Some(why) => *omissions.entry(why).or_default() += 1,
                None => counted.push(replay),
            }
        }
        let mut rate = Rate::requiring(|name| name == check.name, &required, counted);
        let omitted: u32 = omissions.values().sum();
        rate.runs += omitted;
        rate.undecided += omitted;
        Self { check, rate, omissions }
    }

    /// The runs that could have shown the violation.
    fn tested(&self) -> u32 {
        self.rate.runs - self.rate.undecided
    }

    fn is_tested(&self) -> bool {
        self.tested() > 0
    }

    fn text(&self) -> String {
        let name = &self.check.name;
        let mut text = if self.is_tested() {
            format!("`{name}` was violated again in {} runs", self.rate)
        } else {
            format!("`{name}` was not tested again: no run has a verdict on it")
        };
        for (what, count) in &self.omissions {
            text += &format!("\n  {} {what}", counted((*count).into(), "runs"));
        }
        text
    }
}

impl Args {
    fn plan(&self, recorded: &Recorded) -> Plan {
        let mut plan = recorded.replay();
        if !self.whole
            && let Some(short) = recorded.short_replay()
        {
            let [now, before] = [&short, &plan].map(|plan| units::duration_text(plan.suite.duration_ns));
            note(&format!(
                "note: the recorded run was stopped early, so the faults end after {now}. --whole plays all {before}"
            ));
            plan = short;
        }
        if let Some(speed) = self.speed {
            plan.change_speed(speed);
        }
        plan
    }

    fn run_all(
        &self,
        recorded: &Recorded,
        plan: &Plan,
        pool: &RunPool,
        reporter: &dyn Reporter,
    ) -> Result<Vec<Replay>, Failure> {
        let request = RunRequest {
            version: &pool.version,
            ..RunRequest::new(&plan.suite, &recorded.text, "", plan.seed)
        };
        let last = if self.whole { None } else { recorded.last_violation() };
        let work = |_, (): &(), _: &dyn Fn(String)| {
            let is_sought = |replayed: &Check| {
                replayed.is_violated() && last.is_some_and(|last| last.name == replayed.name)
            };
            let supervision = Supervision { control: &Control::default, is_sought: &is_sought };
            let judged =
                pool.runner.execute_plan(&request, plan, last.map(|_| supervision), &pool.out, reporter)?;
            reporter.judged(&judged);
            Ok(Replay { was_cut_short: was_cut_short(&judged), judged })
        };
        pool.runner.in_order(pool.jobs, &vec![(); self.runs.into()], work, |_| ()).into_iter().collect()
    }
}

/// Points `latest` at a replay, unless it leads to the replayed run. People go on with `shrink .../latest`.
fn move_latest(replay: &Path, replayed: &Path) {
    let latest = replay.with_file_name(layout::LATEST).canonicalize().ok();
    if latest.is_none() || latest != replayed.canonicalize().ok() {
        layout::make_latest(replay);
    }
}

/// Whether Ctrl-C has ended a run. To count only those of them that had failed already would raise the rate.
fn was_cut_short(judged: &Judged) -> bool {
    crate::interrupt::interrupted()
        && !run_files::record(judged)
            .is_some_and(|record| matches!(record.end, EndRecord::Complete | EndRecord::Missed))
}

fn text(recurrences: &[Recurrence<'_>], cut_short: usize) -> String {
    let mut lines: Vec<String> =
        recurrences.iter().filter(|recurrence| recurrence.rate.runs > 0).map(Recurrence::text).collect();
    if recurrences.is_empty() {
        lines.push("the recorded run had no violation".to_owned());
    }
    if cut_short > 0 {
        lines.push(format!("not counted: {} that Ctrl-C cut short", counted(cut_short as u64, "runs")));
    }
    format!("\n{}\n", lines.join("\n"))
}
