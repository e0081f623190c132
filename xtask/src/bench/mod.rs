//! `cargo xtask bench`: what raftcheck itself costs on this host. Figures, not assertions: a host is busy when it is busy.

mod checker;
pub(crate) mod detection;
mod greedy;
mod groups;
pub(crate) mod halves;
mod large;
mod mechanisms;
mod network;
mod porcupine;
mod recorded;
mod runs;
mod victim;
mod writes;

use std::fmt::Write as _;
use std::path::Path;

use Bar::{AtLeast, AtMost};
use serde::{Deserialize, Serialize};
use util::exit::{Exit, Failure};
use util::{files, stdout};

use raftcheck::interrupt;

/// The arguments of `cargo xtask bench`.
#[derive(Clone, Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct Args {
    #[command(subcommand)]
    part: Option<Part>,
    /// How often each figure is measured
    #[arg(long, alias = "repeat", default_value = "5", value_parser = clap::value_parser!(u32).range(1..=100))]
    runs: u32,
    #[command(flatten)]
    rows: raftcheck::cli::Rows,
    /// Measure what has to be measured inside a sandbox, once
    #[arg(long, hide = true)]
    inside: bool,
    /// Be the program whose clock is changed
    #[arg(long, hide = true)]
    victim: bool,
}

impl Args {
    /// Whether a benchmark has started this process, and so has chosen its build.
    pub(crate) fn is_child(&self) -> bool {
        self.inside || self.victim || matches!(&self.part, Some(Part::Checker(args)) if args.is_child())
    }
}

/// The measurements that have a subcommand of their own.
#[derive(Clone, Debug, clap::Subcommand)]
enum Part {
    /// How long the judge takes for histories from easy to hard
    Checker(checker::Args),
    /// Puts, syncs, heartbeats and leaders of the design `multi-raft`, on loopback
    Groups,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Sample {
    figure: String,
    value: f64,
}

impl Sample {
    fn new(figure: &str, value: f64) -> Self {
        Self { figure: figure.to_owned(), value }
    }
}

#[derive(Clone, Debug, Serialize)]
struct Row {
    figure: &'static str,
    unit: &'static str,
    /// The project's target; empty for a figure that is only a baseline for others.
    bar: String,
    /// Whether the median is within it.
    met: Option<bool>,
    median: f64,
    min: f64,
    max: f64,
    samples: usize,
}

const SANDBOX: &str = "sandbox, 5 hosts and switch ready";
const CUT: &str = "cut of all links of 5 nodes in effect";
pub(crate) const SYNC: &str = "write and fdatasync on a disk that can fail";
const LEADER: &str = "first leader of 5 nodes after `run` started";
const CLOCK: &str = "a moved clock beside the kernel's, per reading";
const PATCH: &str = "clocks of its own for a starting program";
pub(crate) const RATE: &str = "operations recorded per second, 3 nodes";
pub(crate) const PROCESSOR: &str = "processor time for 10,000 calls, recorded and judged";
const END: &str = "from the last operation to the verdict";
const INSIDE_MEMORY: &str = "memory of the recording process";
const OUTSIDE_MEMORY: &str = "memory of the judging process";

pub(crate) const ADDED: &str = "round trip through the switch, beyond the kernel's bridge";
const KERNEL_TRIP: &str = "round trip over the kernel's bridge";
const STREAM: &str = "one TCP stream through the switch";
const KERNEL_STREAM: &str = "one TCP stream over the kernel's bridge";
const WRITE: &str = "a write to 3 nodes through the switch, p50";
const WRITE_RATIO: &str = "... above that over the kernel's bridge";
const SEEN_CUT: &str = "from asking for a cut to the last datagram at its victim";
const SEEN_KERNEL_CUT: &str = "... over the kernel's bridge";
const SEEN_CLOCK: &str = "from asking for a clock change until its victim sees it";

/// The project's target, in the unit of the figure.
#[derive(Clone, Copy, Debug)]
enum Bar {
    AtMost(f64),
    AtLeast(f64),
    /// Nothing: others are compared with it.
    None,
}

/// Figure, unit and bar, in the order of the table.
const FIGURES: [(&str, &str, Bar); 20] = [
    (SANDBOX, "ms", AtMost(50.0)),
    (LEADER, "ms", AtMost(500.0)),
    (KERNEL_TRIP, "us", Bar::None),
    (ADDED, "us", AtMost(15.0)),
    (KERNEL_STREAM, "Gb/s", Bar::None),
    (STREAM, "Gb/s", AtLeast(4.0)),
    (WRITE, "us", Bar::None),
    (WRITE_RATIO, "%", AtMost(10.0)),
    (CUT, "us", AtMost(1000.0)),
    (SEEN_CUT, "us", AtMost(1000.0)),
    (SEEN_KERNEL_CUT, "us", AtMost(1000.0)),
    (SEEN_CLOCK, "us", AtMost(1000.0)),
    (SYNC, "us", AtMost(40.0)),
    (CLOCK, "ns", AtMost(25.0)),
    (PATCH, "us", AtMost(1000.0)),
    (RATE, "/s", AtLeast(10_000.0)),
    (PROCESSOR, "s", Bar::None),
    (END, "s", AtMost(2.0)),
    (INSIDE_MEMORY, "MiB", AtMost(200.0)),
    (OUTSIDE_MEMORY, "MiB", AtMost(200.0)),
];

impl Bar {
    fn words(self) -> String {
        match self {
            AtMost(bound) => format!("<= {bound}"),
            AtLeast(bound) => format!(">= {bound}"),
            Bar::None => String::new(),
        }
    }

    fn met(self, value: f64) -> Option<bool> {
        match self {
            AtMost(bound) => Some(value <= bound),
            AtLeast(bound) => Some(value >= bound),
            Bar::None => None,
        }
    }
}

/// Measures and prints the table.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    match &args.part {
        Some(Part::Checker(args)) => return checker::main(args),
        Some(Part::Groups) => return Ok(groups::main()?),
        None => {}
    }
    if args.inside {
        return mechanisms::inside();
    }
    if args.victim {
        return Ok(victim::main());
    }
    files::can_hold_directories(Path::new(".")).map_err(|error| {
        Failure::harness(format!("runs cannot be written here: {error}; change to a directory of yours"))
    })?;
    interrupt::watch()?;
    let mut samples = Vec::new();
    for round in 1..=args.runs {
        let _busy = report::terminal::busy(&format!("round {round} of {}", args.runs));
        samples.extend(mechanisms::measure()?);
        samples.extend(runs::measure()?);
        samples.extend(writes::measure()?);
    }
    let rows = rows(&samples);
    stdout::print(&if args.rows.is_json() { lines(&rows) } else { table(&rows) });
    Ok(Exit::AsExpected)
}

fn rows(samples: &[Sample]) -> Vec<Row> {
    let row = |&(figure, unit, bar): &(&'static str, &'static str, Bar)| {
        let mut values: Vec<f64> =
            samples.iter().filter(|sample| sample.figure == figure).map(|sample| sample.value).collect();
        values.sort_by(f64::total_cmp);
        let min = *values.first()?;
        let max = *values.last()?;
        let median = values[values.len() / 2];
        let met = bar.met(median);
        let bar = bar.words();
        Some(Row { figure, unit, bar, met, median, min, max, samples: values.len() })
    };
    FIGURES.iter().filter_map(row).collect()
}

fn lines(rows: &[Row]) -> String {
    rows.iter().map(|row| serde_json::to_string(row).unwrap_or_default() + "\n").collect()
}

fn table(rows: &[Row]) -> String {
    let mut out = String::new();
    let width = rows.iter().map(|row| row.figure.len()).max().unwrap_or(0);
    let _ = writeln!(
        out,
        "{:width$}  {:>10}  {:>10}  {:>10}  {:4}  {:8}  {:6}  samples",
        "", "median", "min", "max", "", "bar", "median"
    );
    for row in rows {
        let _ = writeln!(
            out,
            "{:width$}  {:>10}  {:>10}  {:>10}  {:4}  {:8}  {:6}  {}",
            row.figure,
            number(row.median),
            number(row.min),
            number(row.max),
            row.unit,
            row.bar,
            match row.met {
                Some(true) => "met",
                Some(false) => "MISSED",
                None => "",
            },
            row.samples
        );
    }
    out
}

/// Three figures are enough for a noisy machine.
pub(crate) fn number(value: f64) -> String {
    match value {
        value if value.abs() >= 100.0 => format!("{value:.0}"),
        value if value.abs() >= 1.0 => format!("{value:.1}"),
        value => format!("{value:.3}"),
    }
}
