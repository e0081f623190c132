//! `raftcheck shrink`: from a failed run to a small suite file.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use checker::history::visible;
use checker::verdict::counted;
use runs::run_pool::{RunPool, violations};
use runs::workers::{Capacity, Processes, Workers};
use serde_json::{Value, json};

use super::Common;
use super::recorded::{self, StoreOptions};
use crate::cli::{amount, finding};
use crate::interrupt;
use episodes::store::Store;
use episodes::strategy::Strategy;
use hunt::found::{self, Header};
use hunt::lifecycle::Source;
use hunt::lifecycle::record::Record;
use judge::Required;
use report::terminal::{self, Busy, note};
use shrink::replay::Recorded;
use shrink::{
    Draft, Limits, Listener, RecordedFaults, SHORT_STEPS_MAX, SameViolation, Shrunk, WorkerTrials, shrink,
};
use util::exit::{Exit, Failure};
use util::{files, shell};

const RUNS: u32 = 20;
const LIMIT: Duration = Duration::from_secs(180);
/// The files that the run directory gets.
const SUITE: &str = "shrunk.yaml";
const RESULT: &str = "shrunk.json";

/// The arguments of `raftcheck shrink`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct Args {
    /// The directory of a run, the id of a finding, or `latest` for the newest run with a violation
    #[arg(default_value = rundir::layout::LATEST)]
    run: PathBuf,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    store: StoreOptions,
    #[command(flatten)]
    common: Common,
}

#[derive(Clone, Debug, Default, clap::Args)]
struct Options {
    /// The file for the suite, beside shrunk.yaml in the run directory
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
    /// The check that must stay violated [default: the first one that the run violated]
    #[arg(long, value_name = "NAME")]
    check: Option<String>,
    /// How long to shrink. The runs that have begun by then may finish [default: 3m]
    #[arg(long = "for", value_name = "TIME", value_parser = amount::duration)]
    limit: Option<Duration>,
    /// The most runs that measure the rate of the result [default: 20]
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=1000))]
    runs: Option<u32>,
}

/// Shrinks. The exit code is 0 if a suite was written, and 2 if the violation did not come back.
pub(in crate::cli) fn main(args: &Args) -> Result<Exit, Failure> {
    let run = crate::cli::finding::run_of(&args.run, &args.common.out)?;
    let (start, recorded) = (Instant::now(), args.store.read(&run)?);
    let task = Task::new(start, args.store.source(&recorded), recorded, &args.options)?;
    let pool = recorded::pool(&task.recorded, &args.common)?;
    let report = task.carry_out(&pool, &args.common);
    recorded::note_changed_store(&task.recorded, &pool);
    let Report { text, json } = report?;
    args.common.print(&text, &json);
    Ok(if interrupt::interrupted() { Exit::Interrupted } else { Exit::AsExpected })
}

/// The result, in both formats.
pub(super) struct Report {
    pub(super) text: String,
    pub(super) json: Value,
}

/// Shrinks a run with the usual options.
pub(super) fn after_hunt(
    run: &Path,
    to: Option<&Path>,
    pool: &RunPool,
    common: &Common,
) -> Result<Report, Failure> {
    let options = Options { to: to.map(Path::to_owned), ..Options::default() };
    Task::new(Instant::now(), Some(Source::name_of(run)), Recorded::read(run)?, &options)?
        .carry_out(pool, common)
}

/// A line with the counts that shrinking has changed. It is empty if only the settings of the faults differ.
fn changes(before: &Draft, after: &Draft) -> String {
    let counts = |draft: &Draft| {
        [
            ("faults", draft.faults()),
            ("turns", draft.turns() as usize),
            ("nodes", draft.suite.system.nodes.into()),
            ("clients", draft.suite.workload.clients),
        ]
    };
    let changed = counts(before).into_iter().zip(counts(after)).filter(|(old, new)| old != new);
    let parts = Vec::from_iter(changed.map(|((name, old), (_, new))| format!("{name} from {old} to {new}")));
    if parts.is_empty() { String::new() } else { format!("Changed: {}.\n", parts.join(", ")) }
}

/// Shows the progress, with the seconds since the start.
struct Status {
    start: Instant,
    line: Busy,
}

impl Status {
    fn timed(&self, line: &str) -> String {
        format!("{:>4} s  {}", self.start.elapsed().as_secs(), visible(line))
    }
}

impl Listener for Status {
    fn log(&self, line: &str) {
        note(&self.timed(line));
    }

    fn show(&self, time_left: Duration, line: &str) {
        self.line.show(&format!("{} s left, {}", time_left.as_secs(), visible(line)));
    }
}

/// A failed run to shrink.
struct Task<'a> {
    start: Instant,
    /// The run that the example and the runs of the new suite belong to.
    source: Option<String>,
    recorded: Recorded,
    options: &'a Options,
    recorded_faults: RecordedFaults,
    store: Store,
    check: String,
}

impl<'a> Task<'a> {
    fn new(
        start: Instant,
        source: Option<String>,
        recorded: Recorded,
        options: &'a Options,
    ) -> Result<Self, Failure> {
        let violated = violations(&recorded.judged);
        let Some(first) = violated.first() else {
            return Err(Failure::usage("this run has no violation; `raftcheck hunt` searches for one"));
        };
        let check = options.check.as_ref().unwrap_or(&first.name).clone();
        let Some(violation) = violated.iter().find(|violation| violation.name == check) else {
            let names: Vec<&str> = violated.iter().map(|violation| violation.name.as_str()).collect();
            return Err(Failure::usage(format!(
                "this run did not violate `{check}`, but {}",
                names.join(", ")
            )));
        };
        if recorded.plan.suite.script.as_ref().is_some_and(|script| script.is_argument()) {
            return Err(Failure::usage(
                "this scenario cannot be shrunk, because its verdict rests on all of its steps\n  `raftcheck explain` shows its proof, and `raftcheck replay` repeats it",
            ));
        }
        options.to.iter().try_for_each(|file| crate::cli::can_write("--to", file))?;
        let recorded_faults = RecordedFaults::new(&recorded, violation)?;
        let store = Store::new(&recorded.plan.suite.system);
        Ok(Self { start, source, recorded, options, recorded_faults, store, check })
    }

    fn carry_out(&self, pool: &RunPool, common: &Common) -> Result<Report, Failure> {
        let Self { start, source, recorded, options, recorded_faults, store, check } = self;
        let limits = Limits { time: options.limit.unwrap_or(LIMIT), runs: options.runs.unwrap_or(RUNS) };
        let time = units::duration_text(limits.time.as_nanos() as u64);
        note(&format!("shrinking the violation of `{check}` for {time}"));
        let status = Status { start: *start, line: terminal::busy("shrinking") };
        let before = recorded_faults.whole.faults();
        let injected = recorded_faults.start.faults();
        status.log(&format!(
            "{injected} of {} took effect before the violation",
            counted(before as u64, "faults")
        ));
        let shrunk = {
            let mut processes = Processes::new(pool, *start);
            let workers = Workers::new(&mut processes, Capacity::from_host(pool.jobs, common.jobs.is_some()));
            let sought = SameViolation::new(store, recorded, check);
            let mut trials = WorkerTrials::new(&workers, &sought, Duration::ZERO);
            let shrunk = workers
                .serve_only(Strategy::Findings, shrink(recorded_faults, &mut trials, &status, limits))?;
            sought.keep_only(&shrunk.example);
            shrunk
        };
        drop(status);

        if let Some(source) = source.as_ref().filter(|_| shrunk.example != recorded.dir.path()) {
            Source::write(source, &shrunk.example, &pool.runner.fingerprint(&recorded.plan.suite.system));
        }
        let file = self.save(&shrunk, pool)?;
        let Shrunk { draft, rate, without, example, is_complete } = &shrunk;
        let json = json!({
            "format": 1, "check": check, "file": file.to_string_lossy(), "failed": rate.failed, "runs": rate.runs, "rate": rate,
            "faults_before": before, "faults": draft.faults(), "turns": draft.turns(), "without": without,
            "example": example.to_string_lossy(), "version": pool.version, "complete": is_complete, "reduced": recorded_faults.is_reduced_in(draft),
            "seconds": start.elapsed().as_secs_f64(),
        });
        recorded::save_result(recorded, RESULT, &json);
        Ok(Report { text: self.text(&shrunk, &file, &common.out), json })
    }

    /// Writes the suite into the run directory and to `--to`. Returns the file to name.
    fn save(&self, shrunk: &Shrunk, pool: &RunPool) -> Result<PathBuf, Failure> {
        let example = Recorded::read(&shrunk.example).ok();
        let example = example.as_ref().unwrap_or(&self.recorded);
        let violation = example.judged.checks.iter().find(|check| check.name == self.check);
        let required =
            violation.map_or_else(|| Required::check(&self.check), |check| example.required(check));
        let store = pool.runner.fingerprint(&self.recorded.plan.suite.system);
        let comment = |file: &Path| {
            let header =
                Header::of_shrunk(file, store.clone(), &shrunk.rate, required.clone(), self.source.clone());
            [shrunk.comment(&self.check), header.lines()].concat()
        };
        let dir = &self.recorded.dir;
        let save = |file: PathBuf| {
            let draft = shrunk.draft.for_file(&file)?;
            found::save(&file, &comment(&file), &|store| draft.text(store), &self.store).map(|()| file)
        };
        // A run of an older release gets its copy of the store now.
        pool.runner.carry_store(&self.recorded.plan.suite.system, dir);
        // The directory may move away from the store's own folder, so only its copy gets a relative path.
        let is_bundled = self.recorded.uses_bundled_store();
        let word = if is_bundled { self.store.word_in(dir.path()) } else { self.store.word.clone() };
        let draft = shrunk.draft.for_file(&dir.file(SUITE))?;
        let own = files::replace(
            &dir.file(SUITE),
            (found::comment(&comment(&dir.file(SUITE))) + &draft.text(&word)).as_bytes(),
        );
        Ok(match (&self.options.to, own) {
            (Some(file), _) => save(file.clone())?,
            (None, Ok(())) => dir.file(SUITE),
            (None, Err(_)) => save(found::free_file(&pool.out, "shrunk"))?,
        })
    }

    fn text(&self, shrunk: &Shrunk, file: &Path, out: &Path) -> String {
        let table: String =
            shrunk.comment(&self.check).iter().map(|line| format!("{}\n", visible(line))).collect();
        let suite = match shrunk.draft.steps() {
            ..=SHORT_STEPS_MAX => shrunk.draft.text(&self.store.word),
            steps => format!("The suite has {steps} steps: {}\n", shell::near(file)),
        };
        let mut text = format!("\n{suite}\n{table}");
        let is_reduced = self.recorded_faults.is_reduced_in(&shrunk.draft);
        if is_reduced {
            text += &changes(&self.recorded_faults.whole, &shrunk.draft);
        } else {
            text += "Nothing was reduced: this suite has all the faults and the load of the recorded run.\n";
        }
        if !shrunk.is_complete {
            text += "Not every change was tried. To go on, shrink the run that the next line names.\n";
        }
        let example = shell::near(&shrunk.example);
        let file = shell::near(file);
        text += &format!(
            "\nTo see why: raftcheck explain {example}\nTo run it: raftcheck run {file} --runs 20\n"
        );
        if let Some(kept) = self.kept_suite(out).filter(|_| is_reduced && self.options.to.is_none()) {
            let out = if out == Path::new(finding::OUT) {
                String::new()
            } else {
                format!(" --out {}", shell::path(out))
            };
            text += &format!(
                "To replace the kept suite: raftcheck shrink {example} --to {}{out}\n",
                shell::path(&kept)
            );
        }
        text
    }

    /// The file of the suite that is kept for the finding of the recorded run, if there is one.
    fn kept_suite(&self, out: &Path) -> Option<PathBuf> {
        Record::read(out).suite_of(self.source.as_ref()?).map(PathBuf::from).filter(|file| file.is_file())
    }
}
