//! The tables of docs/evidence/performance.md.

use std::time::Instant;

use serde::Deserialize;
use util::exit::{Exit, Failure};

use super::figures::{Figure, counted};
use super::plan::{Cost, Measurement};
use super::session::{Session, parse};
use crate::bench::{self, number};

const PART: &str = "speed";
const RUNS: usize = 3;

pub(super) const LARGE_HISTORY: Measurement = Measurement {
    name: "large-history",
    part: PART,
    costs: |sample| vec![Cost::new(1, "`generate`", 5), Cost::new(sample.count(RUNS), "`check`", 1)],
    run: large_history,
};
pub(super) const HARNESS: Measurement = Measurement {
    name: "harness",
    part: PART,
    costs: |sample| vec![Cost::new(sample.count(RUNS), "round of `bench`", 45)],
    run: harness,
};
pub(super) const CHECKER: Measurement = Measurement {
    name: "checker",
    part: PART,
    // Porcupine gives up on about ten histories, and is then not asked again.
    costs: |sample| vec![Cost::new(10, "timeout", 10), Cost::new(sample.count(RUNS), "round", 10)],
    run: checker,
};

/// A row of `cargo xtask bench`.
#[derive(Deserialize)]
struct Row {
    figure: String,
    median: f64,
    min: f64,
    max: f64,
}

fn cell([median, min, max]: [f64; 3], unit: &str) -> String {
    format!("{}{unit} ({}..{})", number(median), number(min), number(max))
}

fn large_history(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let (runs, operations) = (session.sample.count(RUNS), session.sample.count(1_000_000));
    let raftcheck = |line: &str| session.output(session.raftcheck().args(line.split(' ')), &[0]);
    raftcheck(&format!(
        "generate history --operations {operations} --clients 50 --unknown 1% --format edn --out history.edn"
    ))?;
    let mut times = Vec::new();
    for _ in 0..runs {
        let begun = Instant::now();
        raftcheck("check history.edn")?;
        times.push(begun.elapsed().as_secs_f64());
    }
    times.sort_by(f64::total_cmp);
    let row =
        vec![counted(operations, "operation"), cell([times[runs / 2], times[0], times[runs - 1]], " s")];
    let head = ["history", "from the file to the verdict"];
    Ok(vec![Figure::new(LARGE_HISTORY.name, counted(runs, "run")).with_table(&head, &[row])])
}

fn harness(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let runs = session.sample.count(RUNS);
    let mut command = session.xtask()?;
    let output =
        session.output(command.args(["bench", "--format", "json", "--runs", &runs.to_string()]), &[0])?;
    let measured: Vec<Row> = output.lines().map(parse).collect::<Result<_, _>>()?;
    let mut rows = Vec::new();
    for (figure, title, unit) in [
        (bench::ADDED, "what a healthy link adds to a round trip over the kernel's bridge", " µs"),
        (bench::SYNC, "write and `fdatasync` on the fault-injecting disk, in a loop", " µs"),
        (bench::PROCESSOR, "CPU time for 10,000 calls, at 400 a second", " s"),
        (bench::RATE, "calls recorded in a second, at most", ""),
    ] {
        let missing = || Failure::new(Exit::Unavailable, format!("this host cannot measure the {figure}"));
        let row = measured.iter().find(|row| row.figure == figure).ok_or_else(missing)?;
        rows.push(vec![title.to_owned(), cell([row.median, row.min, row.max], unit)]);
    }
    Ok(vec![Figure::new(HARNESS.name, counted(runs, "round")).with_table(&["figure", "result"], &rows)])
}

fn checker(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let Some(porcupine) = &session.porcupine else {
        return Err(Failure::new(Exit::Inconclusive, "not run, because it needs --porcupine DIR"));
    };
    let mut git = session.command("git");
    let commit = session.output(git.arg("-C").arg(porcupine).args(["rev-parse", "--short", "HEAD"]), &[0])?;
    let go = session.output(session.command("go").args(["env", "GOVERSION"]), &[0])?;
    let runs = session.sample.count(RUNS);
    let mut command = session.xtask()?;
    command.args(["bench", "checker", "--runs", &runs.to_string(), "--porcupine"]).arg(porcupine);
    let table = session.output(&mut command, &[0])?;
    let (runs, commit, go) = (counted(runs, "run"), commit.trim(), go.trim());
    let sample = format!("{runs} for each history, with Porcupine `{commit}` and {go}");
    Ok(vec![Figure::new(CHECKER.name, sample).with_printed_table(&table)])
}
