//! The runs of a command: which there are, in which order they are made, and how many side by side.

use judge::{Judged, Omission};
use parking_lot::Mutex;
use report::Reporter;
use rundir::plan::Demands;
use runs::workers::{Admission, Capacity};
use runs::{After, Guests, RunRequest};
use util::exit::Failure;

use super::part_file::PartFile;
use super::regressions::is_kept;
use super::share::Share;
use super::{Args, cells};
use crate::cli::up::host::Host;
use crate::interrupt::{self, runner};
use gate::{GatePart, LoadedSuite, Ready};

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
pub(super) fn of<'a>(suites: &'a [Ready], first_seed: u64, share: &Share) -> Vec<Job<'a>> {
    let of_suite = |(loaded, version): &'a Ready| {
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

fn execute(args: &Args, run: RunRequest<'_>, reporter: &dyn Reporter) -> Result<Judged, Failure> {
    match run.guests {
        Some(guests) => {
            Host { out: &args.out, reporter, format: args.output.format }.with_command(run, guests)
        }
        None => args.setup().execute(&run, reporter),
    }
}

/// Fails if `--for` is so short that no run has a fault: better now than after all of them.
pub(super) fn must_leave_a_fault(args: &Args, jobs: &[Job<'_>]) -> Result<(), Failure> {
    let Some(duration_ns) = args.duration_ns else { return Ok(()) };
    let is_idle = |job: &Job<'_>| {
        job.run(args)
            .plan()
            .is_ok_and(|plan| plan.suite.faults.is_some() && plan.faults.is_empty() && !plan.has_steps())
    };
    let mut timed = jobs.iter().filter(|job| job.loaded.suite.script.is_none()).peekable();
    if timed.peek().is_some() && timed.all(is_idle) {
        let duration = units::duration_text(duration_ns);
        return Err(Failure::usage(format!("no fault fits into {duration}: give --for more time")));
    }
    Ok(())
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
        let LoadedSuite { suite, part, is_found, .. } = self.loaded;
        let demands = if is_kept(args, self.loaded) {
            Demands::gate_of_kept_suite(suite.must_change_leader())
        } else if *part == GatePart::Rule {
            Demands::verdict()
        } else {
            Demands {
                is_optional: *part == GatePart::Optional,
                answered_retry: suite.needs_answered_retry && suite.system.facts().has_store_file,
                ..Demands::gate(suite.must_change_leader())
            }
        };
        let has_command = !is_found && !args.command.is_empty();
        RunRequest {
            demands,
            guests: has_command.then(|| Guests { command: &args.command, ..Guests::default() }),
            after: if args.keep_running && !is_found { After::Keep } else { After::Stop },
            ..args.setup().request(self.loaded, self.version, self.seed)
        }
    }
}
