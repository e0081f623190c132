//! The runs of a command: which there are, in which order they are made, and how many side by side.

use judge::{Judged, Omission};
use parking_lot::Mutex;
use report::Reporter;
use rundir::plan::{Demands, Packets};
use runs::workers::{Admission, Capacity};
use runs::{After, Guests, RunRequest, run_files};
use util::exit::{Exit, Failure};
use util::shell;

use super::gate::is_kept;
use super::part_file::PartFile;
use super::share::Share;
use super::sources::{GatePart, LoadedSuite};
use super::{Args, Net, cells, failover, load};
use crate::cli::up::host::Host;
use crate::interrupt::{self, runner};

/// The cluster of a rule mostly waits for its timers. That of another suite serves hundreds of calls a second.
const RULES_PER_CORE_MAX: usize = 3;

/// One run to be made.
pub(super) struct Job<'a> {
    pub(super) loaded: &'a LoadedSuite,
    pub(super) version: &'a str,
    pub(super) seed: u64,
}

/// The runs of one batch end before those of the next one begin.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Batch {
    /// The suites that hunts have kept.
    Kept,
    /// Their timing suffers beside a cluster under load.
    Rules,
    Others,
    /// The cells that are compared with another cell.
    Compared,
}

/// The runs of these suites, each with its system's version.
pub(super) fn of<'a>(suites: &'a [(LoadedSuite, String)], first_seed: u64, share: &Share) -> Vec<Job<'a>> {
    let of_suite = |(loaded, version): &'a (LoadedSuite, String)| {
        share.runs_of(loaded).map(move |run| Job { loaded, version, seed: first_seed.wrapping_add(run) })
    };
    suites.iter().flat_map(of_suite).collect()
}

/// Makes the runs, and reports each as soon as it is judged.
pub(super) fn carry_out(
    args: &Args,
    jobs: &[Job<'_>],
    reporter: &dyn Reporter,
    part_file: Option<&PartFile>,
) -> (Vec<Judged>, Vec<Omission>) {
    let mut judged = Vec::new();
    let mut failures = Vec::new();
    let reporting = Mutex::new(());
    for batch in [Batch::Kept, Batch::Rules, Batch::Others, Batch::Compared] {
        let numbers = Vec::from_iter((0..jobs.len()).filter(|number| jobs[*number].batch(args) == batch));
        let capacity = batch.capacity(args);
        let admission = Admission::new(capacity);
        let work = |_, number: &usize, _: &dyn Fn(String)| {
            let job = &jobs[*number];
            let run = RunRequest { control: cells::control(jobs, *number, &judged), ..job.run(args) };
            let done = admission
                .when_admitted(|| (!interrupt::interrupted()).then(|| execute(args, run, reporter)))?;
            let report = |done: Judged| {
                let _alone = reporting.lock();
                if let Some(file) = part_file {
                    file.keep_violation(&done);
                }
                util::panics::contain(|| reporter.judged(&done)).map(|()| (*number, done))
            };
            Some(done.and_then(report).map_err(|error| {
                let message = format!("{} seed {}: {error}", job.loaded.file, job.seed);
                Omission::failed(job.loaded.suite.title(), Failure::harness(message))
            }))
        };
        for result in runner().in_order(capacity.most, &numbers, work, |_| ()).into_iter().flatten() {
            match result {
                Ok(done) => judged.push(done),
                Err(failure) => failures.push(failure),
            }
        }
    }
    judged.sort_by_key(|(number, _)| *number);
    (judged.into_iter().map(|(_, judged)| judged).collect(), failures)
}

/// Makes one run. A scenario that is missed gets all of its attempts, and only the last one stays.
pub(super) fn execute(args: &Args, run: RunRequest<'_>, reporter: &dyn Reporter) -> Result<Judged, Failure> {
    if let Some(guests) = run.guests {
        return Host { out: &args.out, reporter, format: args.output.format }.with_command(run, guests);
    }
    let mut attempts = run.suite.script.as_ref().and_then(|script| script.attempts).unwrap_or(1);
    loop {
        let judged = runner().execute(&run, &args.out, reporter)?;
        attempts -= 1;
        let is_missed = judged.exit == Exit::Inconclusive && judged.missed.is_some();
        if !is_missed
            || attempts == 0
            || interrupt::interrupted()
            || judged.checks.iter().any(judge::Check::is_violated)
        {
            return Ok(judged);
        }
        run_files::discard(&judged);
    }
}

impl Batch {
    fn capacity(self, args: &Args) -> Capacity {
        let cores = runs::load::cores();
        let filling = |most| Capacity::filling(1, cores).at_most(most);
        match (args.jobs, self) {
            (Some(jobs), _) => Capacity::fixed(jobs as usize),
            (None, Batch::Rules) => filling(cores * RULES_PER_CORE_MAX),
            (None, _) if args.is_gate => filling(cores),
            (None, _) => Capacity::fixed(1),
        }
    }
}

impl Job<'_> {
    fn batch(&self, args: &Args) -> Batch {
        match self.loaded {
            loaded if loaded.suite.control().is_some() => Batch::Compared,
            loaded if loaded.part == GatePart::Rule => Batch::Rules,
            loaded if is_kept(args, loaded) => Batch::Kept,
            _ => Batch::Others,
        }
    }

    pub(super) fn run<'a>(&'a self, args: &'a Args) -> RunRequest<'a> {
        let LoadedSuite { file, word, suite, text, is_found, part } = self.loaded;
        let mut command = format!("raftcheck run {word}");
        let needs_leader_change = failover::applies(args, self.loaded);
        let demands = if is_kept(args, self.loaded) {
            Demands::gate_of_kept_suite(needs_leader_change)
        } else if *part == GatePart::Rule {
            Demands::verdict()
        } else {
            Demands {
                is_optional: matches!(part, GatePart::Optional(_)),
                answered_retry: suite.needs_answered_retry && suite.system.facts().has_store_file,
                ..Demands::gate(needs_leader_change)
            }
        };
        if *is_found {
            return RunRequest {
                demands,
                file: Some(file),
                keeps_data: args.keep_data,
                version: self.version,
                ..RunRequest::new(suite, text, command, self.seed)
            };
        }
        match part {
            GatePart::Named => {
                command.push_str(&load::options(args.nodes, args.duration_ns, args.workload.as_deref()))
            }
            GatePart::Optional(options) => command.push_str(options),
            GatePart::Rule => {}
        }
        command.extend(
            args.clients.filter(|_| *part != GatePart::Rule).map(|clients| format!(" --clients {clients}")),
        );
        command.extend(args.speed.map(|speed| format!(" --speed {speed}x")));
        if let Some(cell) = suite.cell.as_ref().filter(|_| !demands.is_optional) {
            command.push_str(&format!(" --cell {}", shell::quote(cell)));
        }
        if let Some(store) = &args.store {
            command.push_str(&format!(" --store {}", shell::path(store)));
        }
        command.push_str(match args.net {
            None => "",
            Some(Net::Switch) => " --net switch",
            Some(Net::Kernel) => " --net kernel",
        });
        command.push_str(if args.pcap { " --pcap" } else { "" });
        RunRequest {
            file: Some(file),
            overrides: &args.set,
            demands,
            version: self.version,
            packets: if args.pcap { Packets::Captured } else { Packets::Forgotten },
            guests: (!args.command.is_empty())
                .then(|| Guests { command: &args.command, ..Guests::default() }),
            keeps_data: args.keep_data,
            after: if args.keep_running { After::Keep } else { After::Stop },
            ..RunRequest::new(suite, text, command, self.seed)
        }
    }
}
