//! `raftcheck run`: suites in, verdicts and an exit code out.

mod agenda;
mod cells;
mod defaults;
mod dry;
pub(super) mod gaps;
mod jobs;
mod kept;
mod merge;
pub(super) mod part_file;
pub(super) mod regressions;
mod resolved;
mod share;
pub(super) mod sources;
mod stored;

use std::ffi::OsString;
use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use cluster::network::NetworkKind;
use gate::{Agenda, GatePart, LoadedSuite, Measurements, Ready, Setup};
use jobs::Job;
use judge::{Judged, Omission};
use part_file::PartFile;
use regressions::is_kept;
use report::Reporter;
use report::gate::GateReport;
use report::kept::KeptTally;
use report::{OutputFormat, terminal};
use rundir::plan::Packets;
use runs::part::Part;
use runs::random_seed;
use share::Share;
use util::exit::{Exit, Failure};

use super::up::program;
use super::{Output, failure};
use crate::interrupt;
use crate::interrupt::runner;

/// The arguments of `raftcheck run`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// Suite files, directories to search for them, or built-in suites (see `raftcheck list suites`) [default: the gate, which is rules, partition, kill, pause, disk and each workload of the store]
    #[arg(value_name = "FILE|DIR|NAME")]
    paths: Vec<PathBuf>,
    /// The seed of the first run; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// How often to run each suite, each time with the next seed
    #[arg(long, alias = "repeat", value_name = "N", default_value = "1", value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    runs: u64,
    /// How long the faults of each run go on, such as 10s
    #[arg(long = "for", aliases = ["duration", "time-limit"], value_name = "DURATION", value_parser = duration)]
    duration_ns: Option<u64>,
    /// How many clients call at once
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=workloads::CLIENTS_MAX as u64))]
    clients: Option<u64>,
    /// How many runs go on side by side [default: 1; for the gate and the rules, as many as the host has time for]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=64))]
    jobs: Option<u64>,
    /// Run only this cell of the suites' matrices; may be given several times
    #[arg(long, value_name = "NAME")]
    cell: Vec<String>,
    /// Do only this share of the work, such as 2/5. `auto` asks Slurm, GitLab, Buildkite or CircleCI; on Kubernetes, write auto/5
    #[arg(long, value_name = "I/N|auto", conflicts_with = "keep_running")]
    part: Option<Part>,
    /// Join the results of parts, and run nothing. Name their JSON files, or folders that hold them
    #[arg(long, value_name = "FILE|DIR", num_args = 1..)]
    #[arg(conflicts_with_all = ["paths", "command", "part", "store", "set", "cell", "seed", "runs", "dry_run"])]
    merge: Vec<PathBuf>,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
    /// Run the suites on this store file or built-in store. By default, built-in suites take the store file with `default: true`
    #[arg(long, value_name = "FILE|NAME")]
    store: Option<PathBuf>,
    /// On your store, run this workload instead of the workload of the suites
    #[arg(long, value_name = "KIND", value_parser = workload_names())]
    workload: Option<String>,
    /// The number of nodes for the suites. A cell with its own number keeps it
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=suite::NODES_MAX as i64))]
    nodes: Option<u16>,
    /// Replace a setting of the store (see `raftcheck list rules` for the bundled one)
    #[arg(long, alias = "rule", value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Check the suites, list their runs, and start nothing. --format json adds the plan of each run
    #[arg(long, conflicts_with = "keep_running")]
    dry_run: bool,
    /// The network between the hosts. Unlike the switch, the bridge can only cut links
    #[arg(long, value_name = "KIND")]
    net: Option<Net>,
    /// Speed up the clocks of the nodes and all durations of the suites by this factor, such as 10x
    #[arg(long, value_parser = suite::speed)]
    speed: Option<u32>,
    /// The folder of the suites that hunts have kept. Those of the same store and settings run first. By default it is raftcheck-found, here or near the store file
    #[arg(long, value_name = "DIR")]
    found: Option<PathBuf>,
    /// Do not run the suites of --found
    #[arg(long)]
    no_found: bool,
    /// Write every packet and its fate to network.pcapng in the run directory
    #[arg(long)]
    pcap: bool,
    /// Keep the data of the nodes, even if the run passes
    #[arg(long)]
    keep_data: bool,
    /// Leave the nodes running at the end, until Ctrl-C
    #[arg(long)]
    keep_running: bool,
    #[command(flatten)]
    output: Output,
    /// Run this beside the faults, in the clients' network. Its exit code is a check
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
    /// Whether no suite was named.
    #[arg(skip)]
    is_gate: bool,
}

impl Args {
    fn setup(&self) -> Setup<'_> {
        let packets = if self.pcap { Packets::Captured } else { Packets::Forgotten };
        Setup { runner: runner(), out: &self.out, packets, keeps_data: self.keep_data }
    }
}

fn duration(text: &str) -> Result<u64, String> {
    match units::duration(text).map_err(|error| error.to_string())? {
        0 => Err("nothing would happen".to_owned()),
        ns => Ok(ns),
    }
}

fn workload_names() -> PossibleValuesParser {
    PossibleValuesParser::new(workloads::registry().iter().map(|kind| kind.name))
}

/// The network that connects nodes and clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Net {
    /// The packet switch
    Switch,
    /// A bridge of the kernel
    Kernel,
}

impl From<Net> for NetworkKind {
    fn from(net: Net) -> Self {
        match net {
            Net::Switch => NetworkKind::Switch,
            Net::Kernel => NetworkKind::Kernel,
        }
    }
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    if !args.merge.is_empty() {
        return merge::main(args);
    }
    let args = &defaults::apply(with_suites_after_dashes(args.clone()))?;
    let part_file =
        args.part.filter(|_| !args.dry_run).map(|part| PartFile::begin(args, part)).transpose()?;
    let Agenda { suites: mut loaded, rules, mut untested, left_out: unfit_parts, .. } = agenda::of(args)?;
    let (found, left_out) = regressions::kept_suites(args, &loaded)?;
    loaded.splice(..0, found);
    program::must_exist(&args.command)?;
    let first = args.seed.unwrap_or_else(random_seed);
    if args.dry_run {
        print_remarks(&loaded);
        for rule in &untested {
            terminal::note(report::gate::rule_line(rule, rule.outcome.word()).trim_end());
        }
        return dry::main(args, &loaded, left_out, first);
    }
    super::can_write_runs(&args.out, loaded.iter().map(|loaded| loaded.suite.title()))?;
    args.output.can_write()?;
    interrupt::watch()?;
    let share = Share::of(args, &loaded);
    if let Some(file) = &part_file {
        file.set_suites(&loaded);
    }
    let (mut ready, mut not_run) = probe(&loaded);
    if let Some(file) = &part_file {
        file.set_stores(&ready);
    }
    ready.retain(|(loaded, _)| share.runs_of(loaded).next().is_some());
    let reporter = args.output.reporter(jobs::of(&ready, first, &share).len());
    let side_by_side = args.jobs.unwrap_or(1) as usize;
    let mut measurements = Measurements::new(args.setup(), &loaded, first, side_by_side, reporter.as_ref());
    let mut ready = measurements.fit(ready).map_err(sources::printed)?;
    for (loaded, _) in ready.iter_mut().filter(|(loaded, _)| is_kept(args, loaded)) {
        loaded.suite.fit_checks_to_promise();
    }
    print_remarks(ready.iter().map(|(loaded, _)| loaded));
    untested.extend(measurements.untested);
    for Omission { item, reason } in &measurements.not_run {
        terminal::note(&format!(
            "error: {item} asks for a capability that could not be measured: {}",
            reason.why()
        ));
    }
    not_run.extend(measurements.not_run);
    untested.iter().filter(|_| !interrupt::interrupted()).for_each(|rule| reporter.left_out(rule));
    let jobs = jobs::of(&ready, first, &share);
    if jobs.is_empty() && not_run.is_empty() && untested.is_empty() {
        terminal::note("note: there are more parts than runs, so this part has nothing to do");
    }
    if measurements.failed.is_empty() {
        jobs::must_leave_a_fault(args, &jobs)?;
    }
    let (mut judged, failures) = jobs::carry_out(args, &jobs, reporter.as_ref(), part_file.as_ref());
    judged.extend(measurements.failed);
    let reviews = kept::retest(args, &ready, &mut judged, reporter.as_ref());
    kept::print(&reviews, args.output.format);
    let kept = left_out.map(|left_out| tally(args, &loaded, &judged, left_out)).unwrap_or_default();
    let mut gate = gaps::report(args, &loaded, untested, unfit_parts, &judged);
    gate.rules.sort_by_key(|rule| rules.iter().position(|name| *name == rule.name));
    if args.part.is_none() {
        gaps::save(&args.out, &gate);
    }
    if jobs.len() > 1 {
        super::overview::announce(&args.out);
    }
    for failure in &failures {
        terminal::note(&format!("error: {failure}"));
    }
    not_run.extend(failures);
    Ok(conclude(args, Outcome { judged, not_run, kept, gate }, reporter.as_ref(), part_file.as_ref()))
}

/// Writes the results of the command, and returns its exit code.
fn conclude(
    args: &Args,
    mut outcome: Outcome,
    reporter: &dyn Reporter,
    part_file: Option<&PartFile>,
) -> Exit {
    let of_gaps = outcome
        .judged
        .extract_if(.., |run| run.is_gap)
        .fold(Exit::AsExpected, |exit, run| exit.worst(run.exit));
    // The other parts may have tested something.
    let mut exit = if args.part.is_none() && outcome.has_tested_nothing() {
        if of_gaps == Exit::AsExpected { Exit::Vacuous } else { of_gaps }
    } else {
        outcome.exit()
    };
    // Ctrl-C is how nodes that were kept running are let go; a run that it cut short says so itself.
    if interrupt::interrupted() && !args.keep_running {
        exit = exit.worst(Exit::Interrupted);
    }
    let Outcome { judged, not_run, kept, gate } = &outcome;
    exit = exit.worst(failure::exit_of(args.output.write_junit(judged, not_run, &gate.not_tested)));
    if let Some(file) = part_file {
        exit = exit.worst(failure::exit_of(file.finish(&outcome, exit)));
    }
    reporter.concluded(judged, not_run, kept, gate, exit);
    exit
}

/// All that a command, or one part of it, has found.
struct Outcome {
    judged: Vec<Judged>,
    not_run: Vec<Omission>,
    kept: KeptTally,
    gate: GateReport,
}

impl Outcome {
    fn exit(&self) -> Exit {
        let exits = self
            .judged
            .iter()
            .map(|run| run.exit)
            .chain(self.not_run.iter().map(|skipped| skipped.reason.exit()));
        exits.fold(Exit::AsExpected, Exit::worst)
    }

    /// Whether there is nothing but gaps. That is no pass.
    fn has_tested_nothing(&self) -> bool {
        self.judged.is_empty() && self.not_run.is_empty() && !self.gate.not_tested.is_empty()
    }
}

/// Completes the tally of the kept suites, and saves it.
fn tally(args: &Args, loaded: &[LoadedSuite], judged: &[Judged], mut tally: KeptTally) -> KeptTally {
    let has_ended = |run: &&Judged| {
        !matches!(run.exit, Exit::Interrupted | Exit::Unavailable | Exit::Usage | Exit::Harness)
    };
    let has_run =
        |suite: &LoadedSuite| judged.iter().filter(has_ended).any(|run| kept::is_run_of(suite, run));
    regressions::count(args, loaded, has_run, &mut tally);
    if args.part.is_none() {
        regressions::save(&args.out, &tally);
    }
    if args.output.format != OutputFormat::Human && !tally.is_empty() {
        terminal::note(tally.text("ran").trim_end());
    }
    tally
}

/// Treats the words after `--` as suites rather than a command, if no suite precedes them or if all of them
/// name suites. This lets the name of a suite begin with a dash.
fn with_suites_after_dashes(mut args: Args) -> Args {
    if args.paths.is_empty() || args.command.iter().all(|word| sources::names_suites(word.as_ref())) {
        args.paths.extend(args.command.drain(..).map(PathBuf::from));
    }
    args
}

/// Says what was changed in the named suites. Those that the gate adds would only repeat it.
fn print_remarks<'a>(suites: impl IntoIterator<Item = &'a LoadedSuite>) {
    for loaded in suites.into_iter().filter(|loaded| loaded.part == GatePart::Named) {
        loaded.remarks.iter().for_each(|remark| terminal::note(&format!("note: {remark}")));
    }
}

/// Leaves out the suites whose system is not on this host, and says how to get it, and those whose faults the chosen network cannot
/// make.
fn probe(loaded: &[LoadedSuite]) -> (Vec<Ready>, Vec<Omission>) {
    let mut ready = Vec::new();
    let mut not_run = Vec::new();
    for entry in loaded {
        let waiting = terminal::busy(&format!("preparing {}", entry.suite.system.system));
        let probed = runner().probe(&entry.suite, &entry.file);
        drop(waiting);
        match probed {
            Ok(version) => ready.push((entry.clone(), version)),
            Err(failure) => {
                not_run.push(Omission::failed(entry.suite.title(), failure.clone()));
                failure::print(failure);
            }
        }
    }
    (ready, not_run)
}
