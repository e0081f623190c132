//! The latency of a write over each network: whole runs of three nodes, one client, nothing broken.
//!
//! Invariant: the runs are alike but for the network, and are made one after the other.

use checker::history::jsonl;
use rundir::layout::RunDir;
use util::exit::Failure;

use super::runs::{self, Measured};
use super::{Sample, WRITE, WRITE_RATIO};

/// A suite with one client, which sends each write as soon as the previous write is answered.
const WRITES: &str = "\
version: 1
name: bench-writes
system: { use: raftkv, nodes: 3, data: memory, network: NETWORK }
workload: { kind: register, clients: 1, rate: max, keys: 1, mix: { write: 1 }, op-timeout: 2s }
duration: 2s
quiesce: 5s
checks: [linearizable]
expect: safe
";

/// The median of a write through the switch, and by how much it is above that over the kernel's bridge, in percent.
pub(super) fn measure() -> Result<Vec<Sample>, Failure> {
    let switch = median_us("switch")?;
    let mut samples = vec![Sample::new(WRITE, switch)];
    // A host without the bridge has no such figure; `doctor` says why. A trial needs a sandbox of its own: the run will show it.
    if let Ok(kernel) = median_us("kernel") {
        samples.push(Sample::new(WRITE_RATIO, (switch / kernel - 1.0) * 100.0));
    }
    Ok(samples)
}

fn median_us(network: &str) -> Result<f64, Failure> {
    let Measured { dir, _out, .. } = runs::run(&WRITES.replace("NETWORK", network))?;
    let mut times = times_ns(&dir)?;
    times.sort_unstable();
    let median = times.get(times.len() / 2).ok_or_else(|| Failure::harness("no write was acknowledged"))?;
    Ok(*median as f64 / 1e3)
}

/// How long each acknowledged call took.
fn times_ns(dir: &RunDir) -> Result<Vec<u64>, Failure> {
    let text = std::fs::read(dir.file("history.jsonl"))?;
    let (history, _) = jsonl::read(text.split(|byte| *byte == b'\n')).map_err(Failure::harness)?;
    let operations = history.operations().map_err(Failure::harness)?;
    let took = operations
        .iter()
        .filter_map(|operation| Some(operation.acknowledged()?.time - operation.invoked.time));
    Ok(took.collect())
}
