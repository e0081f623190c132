//! `raftcheck demo`: one rule of Raft switched off and what becomes of it, then the same with the rule on.

use std::path::PathBuf;

use judge::Judged;
use report::terminal::print;
use runs::{RunRequest, random_seed};
use util::exit::{Exit, Failure};

use super::{Output, OutputFormat};
use crate::interrupt;
use crate::interrupt::runner;

/// The arguments of `raftcheck demo`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// The seed; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
    /// Show every check, also those that went as expected
    #[arg(long)]
    all_checks: bool,
}

const UNSAFE: &str = include_str!("unsafe.yaml");
const SAFE: &str = include_str!("safe.yaml");

const BEFORE: &str = "\
Three real nodes serve clients while the network is cut around the leader.
First, each node answers reads from its own copy (read_mode: local).
That copy may be old.
";
const BETWEEN: &str = "
Now only the leader answers. First a majority must confirm that it still leads
(read_mode: read_index).
";
const AFTER: &str = "
Next, try:
  raftcheck run partition    a longer test with five nodes
  raftcheck init my-kv       a file that describes your own store
  raftcheck list suites      all built-in tests
";

/// Shows both sides.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    interrupt::watch()?;
    super::can_write_runs(&args.out, ["demo-local-reads", "demo-read-index"].map(str::to_owned))?;
    let seed = args.seed.unwrap_or_else(random_seed);
    let mut exit = Exit::AsExpected;
    for (text, suite_text) in [(BEFORE, UNSAFE), (BETWEEN, SAFE)] {
        print(&format!("{text}\n"));
        exit = exit.worst(side(args, suite_text, seed)?.exit);
        if interrupt::interrupted() {
            return Ok(exit.worst(Exit::Interrupted));
        }
    }
    print(AFTER);
    Ok(exit)
}

fn side(args: &Args, text: &str, seed: u64) -> Result<Judged, Failure> {
    let suite = suite::read("demo", text.as_bytes(), &[], &suite::vocabulary()).map_err(Failure::harness)?;
    let reporter =
        Output { format: OutputFormat::Human, junit: None, all_checks: args.all_checks }.reporter(1);
    let judged = runner().execute(
        &RunRequest::new(&suite, text, "raftcheck demo", seed),
        &args.out,
        reporter.as_ref(),
    )?;
    reporter.judged(&judged);
    Ok(judged)
}
