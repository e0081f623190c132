//! `raftcheck shrink`: from a failed run to a small suite file.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::Common;
use crate::cli::amount;
use crate::exit::{Exit, Failure};
use crate::hunt::found;
use crate::hunt::lab::{Lab, violations};
use crate::hunt::replay::Recorded;
use crate::hunt::shrink::{RealTrials, Shrinker, Shrunk};
use crate::hunt::store::Store;
use crate::suite::{Suite, write};
use crate::{interrupt, shell};

const RUNS: u32 = 20;
const LIMIT: Duration = Duration::from_secs(180);

/// The arguments of `raftcheck shrink`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct Args {
    /// The directory of a run with a violation
    run: PathBuf,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    common: Common,
}

#[derive(Clone, Debug, Default, clap::Args)]
struct Options {
    /// The file for the suite [default: shrunk.yaml in the run directory]
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
    /// The check that must stay violated [default: the first one that the run violated]
    #[arg(long, value_name = "NAME")]
    check: Option<String>,
    /// How long to try smaller suites. The final measurements take extra time [default: 3m]
    #[arg(long = "for", value_name = "TIME", value_parser = amount::duration)]
    limit: Option<Duration>,
    /// How many runs are used to measure a failure rate [default: 20]
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=1000))]
    runs: Option<u32>,
}

/// Shrinks. The exit code is 0 if a suite was written, and 2 if the violation did not come back.
pub(in crate::cli) fn main(args: &Args) -> Result<Exit, Failure> {
    let task = Task::read(&args.run, &args.options)?;
    let (text, json) = task.carry_out(&args.options, &args.common.lab(&task.suite)?)?;
    args.common.print(&text, &json);
    Ok(if interrupt::interrupted() { Exit::Interrupted } else { Exit::AsExpected })
}

/// Shrinks a run with the usual options, and returns the report as text and as JSON.
pub(super) fn after_hunt(run: &Path, to: Option<&Path>, lab: &Lab) -> Result<(String, Value), Failure> {
    let options = Options { to: to.map(Path::to_owned), ..Options::default() };
    Task::read(run, &options)?.carry_out(&options, lab)
}

/// A failing suite to shrink, and the file for the result.
struct Task {
    suite: Suite,
    store: Store,
    check: String,
    file: PathBuf,
}

impl Task {
    fn read(run: &Path, options: &Options) -> Result<Self, Failure> {
        let refuse = |why: &str| Failure::usage(format!("{}: {why}", run.display()));
        let recorded = Recorded::read(run).map_err(Failure::usage)?;
        let violated: Vec<&str> =
            violations(&recorded.judged).iter().map(|check| check.name.as_str()).collect();
        let first = *violated
            .first()
            .ok_or_else(|| refuse("this run has no violation; `raftcheck hunt` searches for one"))?;
        let check = options.check.as_deref().unwrap_or(first);
        if !violated.contains(&check) {
            return Err(refuse(&format!("this run did not violate `{check}`, but {}", violated.join(", "))));
        }
        let suite = recorded.as_steps().ok_or_else(|| refuse("a person has written the steps of this run, and only drawn faults can be shrunk; `raftcheck replay` runs it again"))?;
        let suite = Suite { name: format!("{check}-{}", recorded.plan.seed), cell: None, ..suite };
        let store = Store::of(&suite.system);
        store
            .read(&write::suite(&suite, &store.word))
            .map_err(|why| refuse(&format!("it cannot be written as steps:\n{why}")))?;
        let file = options
            .to
            .clone()
            .unwrap_or_else(|| run.canonicalize().unwrap_or_else(|_| run.to_owned()).join("shrunk.yaml"));
        crate::cli::can_write("--to", &file)?;
        Ok(Self { suite, store, check: check.to_owned(), file })
    }

    fn carry_out(&self, options: &Options, lab: &Lab) -> Result<(String, Value), Failure> {
        let (Self { suite, store, check, file }, start) = (self, Instant::now());
        eprintln!("shrinking the violation of `{check}`, with --jobs {}", lab.jobs);
        let shrinker = Shrinker {
            interrupt: lab.runner.interrupt().clone(),
            trials: &RealTrials { lab, store, check },
            runs: options.runs.unwrap_or(RUNS),
            deadline: start + options.limit.unwrap_or(LIMIT),
            tell: &|line| {
                if !interrupt::interrupted() {
                    eprintln!("{:>5} s  {line}", start.elapsed().as_secs())
                }
            },
        };
        let Some(shrunk) = shrinker.shrink(suite.clone(), check)? else {
            let why = "the violation did not come back, so it cannot be shrunk. The recorded run still proves it. Try more --runs, \
                       or hunt for another run";
            return Err(Failure::new(Exit::Inconclusive, why));
        };
        let written = found::save(file, &shrunk.comment(check), &shrunk.suite, store)?;
        let Shrunk { rate, without, is_complete, .. } = shrunk;
        let mut text = format!("\n{written}\nRun it: raftcheck run {} --runs 20\n", shell::near(file));
        if !is_complete {
            text += "Not every change was tried. To go on, run that suite and shrink a run that fails.\n";
        }
        let without: Vec<Value> =
            without.iter().map(|(fault, rate)| json!({ "fault": fault, "rate": rate })).collect();
        Ok((
            text,
            json!({ "check": check, "file": file.to_string_lossy(), "rate": rate, "without": without, "complete": is_complete, "seconds": start.elapsed().as_secs_f64() }),
        ))
    }
}
