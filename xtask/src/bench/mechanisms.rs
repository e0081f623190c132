//! The cost of the mechanisms inside a sandbox, measured in a process of its own: a sandbox is entered once.

use std::time::{Duration, Instant};

use cluster::clock::NodeClock;
use cluster::control::{Endpoint, Link, LinkRule};
use cluster::sandbox::{self, Entered};
use cluster::switch::Switch;
use stores::system::NodeId;
use util::exit::{Exit, Failure};

use super::{CLOCK, CUT, PATCH, SANDBOX, SYNC, Sample, network, victim};
use raftcheck::cli::child::{self, StderrMode};

const NODES: u16 = 5;
/// Cuts and heals that are timed.
const CUTS: usize = 200;

/// Syncs that are timed.
const SYNCS: usize = 2000;

/// Starts the measuring process and reads what it prints.
pub(super) fn measure() -> Result<Vec<Sample>, Failure> {
    let output = child::run(&["bench", "--inside"], StderrMode::Shown)?;
    let text = String::from_utf8_lossy(&output.stdout);
    let samples: Vec<Sample> = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    if samples.is_empty() {
        return Err(Failure::harness(format!(
            "the measuring process ended without a figure ({})",
            output.status
        )));
    }
    Ok(samples)
}

/// The measuring process.
pub(super) fn inside() -> Result<Exit, Failure> {
    let begun = Instant::now();
    if let Entered::Outer(ended) = sandbox::enter().map_err(|error| Failure::new(Exit::Unavailable, error))? {
        std::process::exit(ended.code().into());
    }
    for sample in [switch_figures(begun)?, clock_figures(), network::figures()?, seen_clock()?].concat() {
        println!("{}", serde_json::to_string(&sample).unwrap_or_default());
    }
    Ok(Exit::AsExpected)
}

fn switch_figures(begun: Instant) -> Result<Vec<Sample>, Failure> {
    let (_hosts, switch) = Switch::build(NODES, 1).map_err(Failure::harness)?;
    let ready = begun.elapsed();
    let mut cuts: Vec<Duration> = Vec::new();
    for round in 0..CUTS {
        let rule = if round % 2 == 0 { LinkRule::Drop } else { LinkRule::Pass };
        let rules: Vec<(Link, LinkRule)> = all_links().into_iter().map(|link| (link, rule)).collect();
        let before = Instant::now();
        switch.set_links(&rules).map_err(Failure::harness)?;
        cuts.push(before.elapsed());
    }
    cuts.sort();
    let milliseconds = |duration: Duration| duration.as_secs_f64() * 1e3;
    let mut samples = vec![Sample::new(SANDBOX, milliseconds(ready))];
    samples.extend(cuts.into_iter().map(|cut| Sample::new(CUT, cut.as_secs_f64() * 1e6)));
    // A host without FUSE has no such figure; `doctor` says why.
    if cluster::disk::available().is_ok() {
        let directory = tempfile::tempdir()?;
        let trial = cluster::disk::trial(directory.path(), SYNCS).map_err(Failure::harness)?;
        let value = trial.syncs[trial.syncs.len() / 2].as_secs_f64() * 1e6;
        samples.push(Sample::new(SYNC, value));
    }
    Ok(samples)
}

/// None where this host has no moved clocks; `raftcheck doctor` says why.
fn clock_figures() -> Vec<Sample> {
    let reading =
        cluster::clock::reading_cost_ns().ok().map(|(plain, moved)| Sample::new(CLOCK, moved - plain));
    let patch = NodeClock::trial().ok().map(|trial| Sample::new(PATCH, trial.patch.as_secs_f64() * 1e6));
    reading.into_iter().chain(patch).collect()
}

/// None where this host has no moved clocks.
fn seen_clock() -> Result<Vec<Sample>, Failure> {
    if NodeClock::trial().is_err() {
        return Ok(Vec::new());
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime?.block_on(victim::figures())
}

fn all_links() -> Vec<Link> {
    let nodes = || (1..=NODES).map(NodeId);
    let pairs = nodes().flat_map(|from| nodes().filter(move |to| *to != from).map(move |to| (from, to)));
    pairs.map(|(from, to)| Link { from: Endpoint::Node(from), to: Endpoint::Node(to) }).collect()
}
