//! `raftcheck hunt --merge`: the results of the jobs of a CI matrix, as one report.

use std::path::PathBuf;

use super::Args;
use hunt::lifecycle::record::Record;
use hunt::results::{self, StoredResult};
use util::exit::{Exit, Failure};

/// Artifacts of a CI lie a few folders deep.
const DEPTH: usize = 3;

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let mut files: Vec<PathBuf> = args
        .merge
        .iter()
        .flat_map(|path| if path.is_dir() { results::below(path, DEPTH) } else { vec![path.clone()] })
        .collect();
    files.sort();
    files.dedup();
    if files.is_empty() {
        let why = "these folders hold no file hunt-I-of-N.json; each hunt writes one into its --out folder";
        return Err(Failure::usage(why));
    }
    let mut stored = Vec::new();
    let mut problems = Vec::new();
    for file in files {
        match StoredResult::read(&file) {
            Ok(result) => stored.push(result),
            Err(why) => problems.push(format!("{}: {why}", file.display())),
        }
    }
    results::infer_times(&mut stored);
    match hunt::merge::merge(&stored, &Record::of(&stored, &[])) {
        Ok(all) if problems.is_empty() => {
            args.common.print(&args.text(&all, &stored), &serde_json::json!(all));
            Ok(all.exit().worst(args.write_junit(&all)))
        }
        merged => {
            problems.extend(merged.err().unwrap_or_default());
            Err(Failure::usage(problems.join("\nerror: ")))
        }
    }
}
