//! `raftcheck bench detection`: the score of `hunt`. Each unsafe rule value of the bundled node is one bug to find.

use std::time::Duration;

use crate::cli::amount;
use crate::exit::{Exit, Failure};
use crate::hunt::lab::Lab;
use crate::hunt::search::Search;
use crate::hunt::subject::Subject;
use crate::interrupt::runner;
use crate::{interrupt, runs, stdout, suite};

/// The arguments of `raftcheck bench detection`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// Only the values that contain one of these texts
    #[arg(long, value_name = "TEXT", num_args = 1..)]
    only: Vec<String>,
    /// How many searches for each value
    #[arg(long, default_value = "5", value_parser = clap::value_parser!(u32).range(1..=100))]
    searches: u32,
    /// The time of one search
    #[arg(long = "for", value_name = "TIME", default_value = "5m", value_parser = amount::duration)]
    limit: Duration,
    /// The columns to measure
    #[arg(long, value_enum, value_delimiter = ',', default_value = "all,clients")]
    checks: Vec<Checks>,
    /// How many episodes go on side by side
    #[arg(long, value_parser = crate::cli::jobs)]
    jobs: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Checks {
    /// All checks
    All,
    /// The checks that need no traces
    Clients,
}

impl Checks {
    fn title(self) -> &'static str {
        match self {
            Checks::All => "all checks",
            Checks::Clients => "clients only",
        }
    }
}

/// Prints the table as Markdown, a row at a time.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let values: Vec<&str> = raftkv::raft::rules::UNSAFE_RULES
        .iter()
        .copied()
        .filter(|value| args.only.is_empty() || args.only.iter().any(|text| value.contains(text)))
        .collect();
    if values.is_empty() {
        return Err(Failure::usage(
            "no unsafe rule value contains a text of --only; docs/planted-bugs.csv lists them",
        ));
    }
    interrupt::watch()?;
    let limit = args.limit.as_secs_f64();
    let seconds = |time: f64| if time.is_finite() { format!("{time:.1}") } else { format!("> {limit}") };
    let head: String = args
        .checks
        .iter()
        .map(|checks| format!(" {}: median, s | worst | first proof |", checks.title()))
        .collect();
    stdout::print(&format!("| rule |{head}\n|---|{}\n", "---|".repeat(3 * args.checks.len())));
    let mut medians = vec![Vec::new(); args.checks.len()];
    for value in &values {
        let mut row = format!("| `{value}` |");
        for (checks, medians) in args.checks.iter().zip(&mut medians) {
            let found = searches(args, value, *checks)?;
            let time = |rank: u32| found.get(rank as usize).map_or(f64::INFINITY, |(time, _)| *time);
            medians.push(time(args.searches / 2));
            row += &format!(
                " {} | {} | {} |",
                seconds(time(args.searches / 2)),
                seconds(time(args.searches - 1)),
                found.first().map_or("", |(_, check)| check)
            );
        }
        stdout::print(&(row + "\n"));
    }
    for (checks, medians) in args.checks.iter().zip(medians) {
        let bounds = [10.0, 60.0].into_iter().filter(|bound| *bound < limit).chain([limit]);
        let counts: Vec<String> = bounds
            .map(|bound| {
                format!("{} within {bound} s", medians.iter().filter(|median| **median <= bound).count())
            })
            .collect();
        stdout::print(&format!(
            "\nFound with {}, of {}: {}.\n",
            checks.title(),
            values.len(),
            counts.join(", ")
        ));
    }
    Ok(Exit::AsExpected)
}

/// The seconds and the check of each search that found something, the fastest first.
fn searches(args: &Args, value: &str, checks: Checks) -> Result<Vec<(f64, String)>, Failure> {
    let sets: Vec<String> = value.split_whitespace().map(str::to_owned).collect();
    let mut subject = Subject::of_store("raftkv", &sets, &suite::vocabulary())?;
    if checks == Checks::Clients {
        subject.judge_clients_only();
    }
    let out = tempfile::tempdir()?;
    let lab = Lab {
        runner: runner().clone(),
        out: out.path().to_owned(),
        jobs: args.jobs.unwrap_or_else(|| Subject::usual_jobs(subject.suite())),
        version: env!("CARGO_PKG_VERSION").to_owned(),
    };
    subject.calibrate(None, None, &lab, std::time::Instant::now() + args.limit)?;
    let mut found = Vec::new();
    for done in 0..args.searches {
        // If half of the searches have failed, the median and the worst time are known.
        if done - found.len() as u32 >= args.searches.div_ceil(2) {
            break;
        }
        let search = Search {
            subject: &subject,
            name: "raftkv",
            fingerprint: String::new(),
            earlier: &[],
            lab: &lab,
            limit: args.limit,
            seed: runs::random_seed(),
            part: (1, 1),
            kept: &[],
            keep_in: None,
            start: std::time::Instant::now(),
            keep_going: None,
            memory: Default::default(),
            fills_host: args.jobs.is_none(),
        };
        let summary = search.run(None, |_| ())?;
        if summary.interrupted {
            return Err(Failure::new(Exit::Interrupted, ""));
        }
        found.extend(
            summary.findings.first().map(|finding| (finding.after_seconds, finding.violated[0].0.clone())),
        );
    }
    found.sort_by(|one, other| one.0.total_cmp(&other.0));
    Ok(found)
}
