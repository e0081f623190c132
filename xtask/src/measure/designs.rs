//! The designs of replication under the same faults, as `designs/compare` measures them.

use util::exit::Failure;

use super::figures::{Figure, counted};
use super::plan::{Cost, Measurement, Sample};
use super::session::Session;

const NAME: &str = "designs";
pub(super) const MEASUREMENT: Measurement = Measurement { name: NAME, part: "tables", costs, run };

const RUNS: usize = 3;

fn costs(sample: Sample) -> Vec<Cost> {
    // The script runs nine designs in turn. Each gets four faults, six runs at a time.
    vec![Cost::new(9 * (4 * sample.count(RUNS)).div_ceil(6), "round of runs", 9)]
}

fn run(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let runs = session.sample.count(RUNS);
    let table =
        session.output(session.script("designs/compare").args(["raftcheck", &runs.to_string()]), &[0])?;
    Ok(vec![Figure::new(NAME, format!("{} for each cell", counted(runs, "run"))).with_printed_table(&table)])
}
