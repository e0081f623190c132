//! The cost of whole runs: to the first leader, per operation, after the last one.

use std::time::{SystemTime, UNIX_EPOCH};

use checker::trace::{TraceBuilder, TraceEventKind, TracedRole};
use judge::Judged;
use nix::sys::resource::{UsageWho, getrusage};
use recording::processor_ns;
use report::Silent;
use rundir::layout::RunDir;
use rundir::{Phase, Started};
use runs::RunRequest;
use tempfile::TempDir;
use util::exit::{Exit, Failure};

use super::{END, INSIDE_MEMORY, LEADER, OUTSIDE_MEMORY, PROCESSOR, RATE, Sample};
use raftcheck::cli::failure;
use raftcheck::interrupt;
use raftcheck::interrupt::runner;

/// Five nodes with default timers, and faults, as in the suites.
const FAULTS: &str = "\
version: 1
name: bench-faults
system: { use: raftkv, nodes: 5 }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 1s }
duration: 10s
faults:
  every: 1s..2s
  mix:
    - partition: { shape: [majority, isolate-leader], for: 1s..2s }
quiesce: 5s
checks: [linearizable, lost-commits, election-safety, log-matching, leader-completeness, state-machine-safety]
expect: safe
";

/// The suite that measures throughput: its clients send operations as fast as the answers come back.
const LOAD: &str = "\
version: 1
name: bench-load
system: { use: raftkv, nodes: 3, data: memory }
workload: { kind: register, clients: 64, rate: max, keys: 64, mix: { read: 1, write: 1 }, op-timeout: 2s }
duration: 5s
quiesce: 5s
checks: [linearizable]
expect: safe
";

pub(super) fn measure() -> Result<Vec<Sample>, Failure> {
    let mut samples = with_faults()?;
    samples.extend(under_load()?);
    let memory = getrusage(UsageWho::RUSAGE_SELF).map_err(Failure::harness)?.max_rss() as f64 / 1024.0;
    samples.push(Sample::new(OUTSIDE_MEMORY, memory));
    Ok(samples)
}

fn with_faults() -> Result<Vec<Sample>, Failure> {
    let begun = now();
    let spent = processor_ns();
    let Measured { judged, dir, _out } = run(FAULTS)?;
    let ended = now();
    let judging_ns = processor_ns() - spent;
    let started = dir.started()?;
    let record = dir.record()?;
    let leader = first_leader(&dir, &started)?;
    let leader_ms = (started.unix_ns.saturating_sub(begun) + leader) as f64 / 1e6;
    let calls = judged.calls.ok + judged.calls.failed + judged.calls.unknown;
    let last_operation = started.unix_ns + judged.lasted;
    Ok(vec![
        Sample::new(LEADER, leader_ms),
        Sample::new(PROCESSOR, (record.processor_ns + judging_ns) as f64 / 1e9 * 10_000.0 / calls as f64),
        Sample::new(END, ended.saturating_sub(last_operation) as f64 / 1e9),
        Sample::new(INSIDE_MEMORY, record.peak_memory_bytes as f64 / f64::from(1 << 20)),
    ])
}

fn under_load() -> Result<Vec<Sample>, Failure> {
    let Measured { judged, dir, _out } = run(LOAD)?;
    let record = dir.record()?;
    let at = |phase| record.phases.iter().find(|record| record.phase == phase).map(|record| record.at);
    let (Some(from), Some(to)) = (at(Phase::WarmUp), at(Phase::FinalReads)) else {
        return Err(Failure::harness(format!("the load run did not get to its end: {}", judged.headline)));
    };
    Ok(vec![Sample::new(RATE, judged.calls.ok as f64 * 1e9 / (to - from) as f64)])
}

/// Nanoseconds since the start of the run at which the first node became leader.
fn first_leader(dir: &RunDir, started: &Started) -> Result<u64, Failure> {
    let mut builder = TraceBuilder::new(started.clock_origin);
    for (node, directory) in dir.node_dirs()? {
        let text = std::fs::read(rundir::trace_file(&directory))?;
        builder.read(&node, text.split(|byte| *byte == b'\n')).map_err(Failure::harness)?;
    }
    let trace = builder.finish();
    let leads =
        trace.events.iter().find(|event| matches!(event.what, TraceEventKind::Role(TracedRole::Leader, _)));
    leads.map(|event| event.time).ok_or_else(|| Failure::harness("no node ever led"))
}

/// A run and its directory, which goes with this value.
pub(super) struct Measured {
    pub(super) judged: Judged,
    pub(super) dir: RunDir,
    pub(super) _out: TempDir,
}

/// Makes a run of this suite, which must come out as expected.
pub(super) fn run(text: &str) -> Result<Measured, Failure> {
    let out = tempfile::Builder::new().prefix("raftcheck-bench-").tempdir_in(".")?;
    let suite = suite::read("bench", text.as_bytes(), &[], &suite::registry()).map_err(Failure::harness)?;
    let judged =
        runner().execute(&RunRequest::new(&suite, text, "cargo xtask bench", 1), out.path(), &Silent)?;
    if interrupt::interrupted() {
        return Err(failure::printed(Exit::Interrupted));
    }
    if judged.exit != Exit::AsExpected {
        return Err(Failure::harness(format!(
            "the run for the figures went wrong: {} ({})",
            judged.headline,
            out.keep().display()
        )));
    }
    let dir = RunDir::open(&judged.directory)?;
    Ok(Measured { judged, dir, _out: out })
}

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64)
}
