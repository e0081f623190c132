//! `cargo xtask bench checker --large`: histories of a million calls and more, from the file to the verdict.
//!
//! Each file is written by `raftcheck generate` and judged by `raftcheck check`, as anybody would, so a figure has all in it:
//! starting, reading, judging, and the memory at its peak. The files lie in the directory for temporary files (`TMPDIR`) and
//! are gone afterwards.

use std::ffi::OsStr;
use std::time::Instant;

use nix::sys::resource::{UsageWho, getrusage};
use serde::Serialize;
use util::exit::{Exit, Failure};
use util::stdout::print;

use super::number;
use raftcheck::cli::child::{self, StderrMode};

struct Case {
    name: &'static str,
    /// For `raftcheck generate history`.
    make: &'static [&'static str],
    /// For `raftcheck check`.
    judge: &'static [&'static str],
    most_seconds: f64,
    most_mb: f64,
}

/// The cases, the smallest first, because only the peak memory over all cases so far can be measured.
const CASES: [Case; 3] = [
    Case {
        name: "register, 1,000,000 ops, 50 clients, 1 % unknown",
        make: &["--operations", "1000000", "--clients", "50", "--unknown", "1%"],
        judge: &[],
        most_seconds: 1.0,
        most_mb: 300.0,
    },
    Case {
        name: "list-append, 1,000,000 transactions",
        make: &["--model", "list-append", "--operations", "1000000", "--keys", "1000"],
        judge: &[],
        most_seconds: 5.0,
        most_mb: 2000.0,
    },
    Case {
        name: "register, 10,000,000 ops, 1,000 keys, 1 % unknown",
        make: &["--operations", "10000000", "--clients", "50", "--keys", "1000", "--unknown", "1%"],
        judge: &["--independent"],
        most_seconds: 10.0,
        most_mb: 2000.0,
    },
];

#[derive(Debug, Serialize)]
struct Measured {
    case: &'static str,
    file_mb: f64,
    median_s: f64,
    min_s: f64,
    max_s: f64,
    memory_mb: f64,
    most_s: f64,
    most_mb: f64,
    met: bool,
    verdict: &'static str,
}

/// Measures and prints the table.
pub(super) fn main(repeat: u32, json: bool) -> Result<Exit, Failure> {
    if !json {
        print(&format!(
            "{:52} {:>8} {:>8} {:>8} {:>8} {:>8}  bar\n",
            "file to verdict in s", "file MB", "median", "min", "max", "MB"
        ));
    }
    for case in &CASES {
        let found =
            measure(case, repeat).map_err(|error| Failure::harness(format!("{}: {error}", case.name)))?;
        print(&if json { serde_json::to_string(&found).unwrap_or_default() + "\n" } else { row(&found) });
    }
    Ok(Exit::AsExpected)
}

fn measure(case: &Case, repeat: u32) -> Result<Measured, Failure> {
    let directory = tempfile::tempdir()?;
    let file = directory.path().join("history.edn");
    let mut make: Vec<&OsStr> = ["generate", "history", "--format", "edn", "--out"].map(OsStr::new).to_vec();
    make.push(file.as_os_str());
    make.extend(case.make.iter().map(OsStr::new));
    let made = child::run(&make, StderrMode::Dropped)?.status;
    if !made.success() {
        return Err(Failure::harness(format!("the history was not written ({made})")));
    }
    let file_mb = file.metadata()?.len() as f64 / 1e6;
    let mut judge: Vec<&OsStr> = vec![OsStr::new("check"), file.as_os_str()];
    judge.extend(case.judge.iter().map(OsStr::new));
    let mut times = Vec::new();
    let mut verdict = "";
    for _ in 0..repeat {
        let begun = Instant::now();
        let ended = child::run(&judge, StderrMode::Dropped)?.status;
        times.push(begun.elapsed().as_secs_f64());
        verdict = match ended.code() {
            Some(0) => "holds",
            Some(2) => "inconclusive",
            _ => {
                return Err(Failure::harness(format!(
                    "`raftcheck check` ended otherwise than it should ({ended})"
                )));
            }
        };
    }
    times.sort_by(f64::total_cmp);
    // Of all children so far: the files grow from case to case.
    let peak = getrusage(UsageWho::RUSAGE_CHILDREN).map_err(Failure::harness)?.max_rss();
    let median_s = times[times.len() / 2];
    let memory_mb = peak as f64 * 1024.0 / 1e6;
    Ok(Measured {
        case: case.name,
        file_mb,
        median_s,
        min_s: times[0],
        max_s: times[times.len() - 1],
        memory_mb,
        most_s: case.most_seconds,
        most_mb: case.most_mb,
        met: verdict == "holds" && median_s <= case.most_seconds && memory_mb <= case.most_mb,
        verdict,
    })
}

fn row(found: &Measured) -> String {
    format!(
        "{:52} {:>8} {:>8} {:>8} {:>8} {:>8}  <= {} s, {} MB {}  {}\n",
        found.case,
        number(found.file_mb),
        number(found.median_s),
        number(found.min_s),
        number(found.max_s),
        number(found.memory_mb),
        found.most_s,
        found.most_mb,
        if found.met { "met" } else { "MISSED" },
        found.verdict,
    )
}
