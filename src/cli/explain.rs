//! `raftcheck explain`: the timeline of a violation in the terminal, and as a draft of a bug report.

use std::path::{Path, PathBuf};
use std::time::Duration;

use hunt::finding::Finding;
use judge::{JudgeLimits, Judged, Judgement};
use report::Style;
use report::terminal::wrap;
use report::timeline::{self, Focus, RunTimeline};
use rundir::layout::{LATEST, PLAN, RunDir};
use util::exit::{Exit, Failure};
use util::{shell, stdout};

#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// The directory of a run, the id of a finding, or `latest` for the newest run with a violation
    #[arg(default_value = LATEST)]
    run: PathBuf,
    /// The --out folder in which to look for an id, or for the newest run
    #[arg(long, value_name = "DIR", default_value = super::finding::OUT)]
    out: PathBuf,
    /// The violated check to explain [default: that of the finding, or the first one]
    #[arg(long, value_name = "NAME")]
    check: Option<String>,
    /// Begin at this time of the run, such as 2.5s
    #[arg(long, value_name = "TIME", value_parser = time)]
    from: Option<Duration>,
    /// End at this time of the run [default: at the violation]
    #[arg(long, value_name = "TIME", value_parser = time)]
    to: Option<Duration>,
    /// Show the log of this node alone. You can repeat it
    #[arg(long, value_name = "NODE")]
    node: Vec<String>,
    /// The most lines to print
    #[arg(long, default_value_t = 40, value_parser = clap::value_parser!(u32).range(10..=1_000_000))]
    lines: u32,
}

/// A duration, or seconds as the timeline prints them.
fn time(text: &str) -> Result<Duration, String> {
    let seconds = text.strip_suffix('s').unwrap_or(text).parse().ok();
    seconds
        .and_then(|seconds| Duration::try_from_secs_f64(seconds).ok())
        .map_or_else(|| super::amount::duration(text).map_err(|error| error.to_string()), Ok)
}

/// Prints the timeline. The exit code does not depend on the verdict.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    if args.from.zip(args.to).is_some_and(|(from, to)| from > to) {
        return Err(Failure::usage("--from lies after --to"));
    }
    let run = super::finding::look_up(&args.run, &args.out)?;
    let (dir, judgement) = read(&run.directory)?;
    let violated: Vec<_> = judgement.judged.checks.iter().filter(|check| check.is_violated()).collect();
    let of_finding = run.check.as_ref().filter(|name| violated.iter().any(|check| check.name == **name));
    let timeline = match args.check.as_ref().or(of_finding) {
        None => RunTimeline::read(&dir, &judgement),
        Some(name) => {
            let check = violated.iter().find(|check| check.name == *name).ok_or_else(|| {
                let names: Vec<&str> = violated.iter().map(|check| &*check.name).collect();
                let others = if names.is_empty() {
                    "nor any other check".to_owned()
                } else {
                    format!("but {}", names.join(", "))
                };
                Failure::usage(format!("this run did not violate `{name}`, {others}"))
            })?;
            RunTimeline::from_check(&dir, &judgement, Some(check))
        }
    };
    let nodes: Vec<&str> = timeline.nodes.iter().map(|node| &*node.name).collect();
    if let Some(node) = args.node.iter().find(|node| !nodes.contains(&node.as_str())) {
        return Err(Failure::usage(format!("this run has no node `{node}`, but {}", nodes.join(", "))));
    }
    let nanos = |time: Duration| u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
    let from = args.from.map(nanos);
    // If --from lies after the violation, the timeline goes on to the end of the run.
    let is_after =
        from.zip(timeline.violation.as_ref()).is_some_and(|(from, violation)| from > violation.end());
    let to = args.to.map(nanos).or(is_after.then_some(u64::MAX));
    let width = report::terminal::width(&std::io::stdout()).unwrap_or(Focus::default().width);
    let of_violation = timeline.violation.as_ref().map(|violation| violation.title.clone());
    let title =
        run.title.filter(|_| args.check.is_none()).or(of_violation).map(|title| wrap(&(title + "\n"), width));
    let title = title.unwrap_or_default();
    let lines = (args.lines as usize).saturating_sub(title.lines().count());
    let focus = Focus { from, to, nodes: args.node.clone(), lines, width };
    stdout::print(&title);
    stdout::print(&timeline.text(&focus, Style::of(&std::io::stdout())));
    Ok(Exit::AsExpected)
}

/// The title of the stored violation of this check, as the page of the run has it.
pub(super) fn title(run: &Path, name: &str) -> Option<String> {
    let (dir, judgement) = read(run).ok()?;
    let stored = Judged::read_with_calls(&dir, &judgement.recorded.history).ok()?;
    let check = stored.checks.iter().find(|check| check.name == name && check.is_unexpected())?;
    Some(RunTimeline::from_check(&dir, &judgement, Some(check)).violation?.title)
}

/// The draft of a bug report about a run.
pub(super) fn draft(run: &Path) -> Result<String, Failure> {
    let (dir, judgement) = read(run)?;
    let finding = super::finding::of_run(run);
    let title = finding.as_ref().map(Finding::title);
    let rate = finding.and_then(|finding| finding.rate);
    timeline::draft(&dir, &judgement, title.as_deref(), rate.map(|rate| (rate.failed, rate.runs)))
        .ok_or_else(|| Failure::usage(format!("{}: this run has no violation to report", run.display())))
}

fn read(path: &Path) -> Result<(RunDir, Judgement), Failure> {
    let failed = |why: String| Failure::usage(format!("{}: {why}", path.display()));
    if !path.join(PLAN).is_file() && path.is_dir() {
        let latest = path.join(LATEST);
        return Err(failed(match latest.join(PLAN).is_file() {
            true => format!("this is a folder of runs. Its latest one is {}", shell::path(&latest)),
            false => format!("this is no run directory, because it has no {PLAN}"),
        }));
    }
    let dir = RunDir::open(path).map_err(|error| failed(error.to_string()))?;
    if dir.is_going_on() {
        return Err(failed("this run is still going on; wait for its end".to_owned()));
    }
    let judgement = judge::look(&dir, &JudgeLimits::default()).map_err(|error| failed(error.to_string()))?;
    Ok((dir, judgement))
}
