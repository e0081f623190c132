//! `cargo xtask planted-bugs`: the score of `hunt`. Each unsafe rule value of the bundled node is one bug to find.

use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use runs::run_pool::{self, RunPool};
use runs::workers::{Capacity, Processes};

use super::halves::Half;
use episodes::options::SearchOptions;
use episodes::subject::Subject;
use hunt::finding::Finding;
use hunt::search::Search;
use raftcheck::cli::{amount, stores};
use raftcheck::interrupt;
use raftcheck::interrupt::runner;
use runs::part::Part;
use suite::Suite;
use util::exit::{Exit, Failure};
use util::stdout;

/// The last lines count the values that were found within each of these times, in seconds.
const SUMMARY_BOUNDS: [f64; 2] = [10.0, 60.0];
/// How often the suite of a finding runs on the correct node.
const CONTROL_RUNS: u64 = 4;
/// With --seed, the first seeds of two searches lie this far apart, so that they share no episode.
const SEED_DISTANCE: u64 = 1_000_003;
/// The bundled node as a user would describe it. Its settings `rule-1` and so on take the rules of a bug.
const STORE_FILE: &str = include_str!("../../../benches/raftkv-store-file.yaml");
/// The values of `--sample`: mistakes in elections, replication, syncs, reads and snapshots. None needs a lease or an operator's command.
const SAMPLE: [&str; 15] = [
    "persist_vote=memory",
    "fsync=never",
    "term_check=false",
    "vote_compare=index_only",
    "vote_compare=term_only",
    "consistency_check=false",
    "append_conflict=truncate_always",
    "match_from=next_index",
    "follower_commit_cap=own_last",
    "leader_counts_self=immediately",
    "ack_at=first_ack",
    "read_index_confirm=none",
    "read_index_confirm=stale_acks",
    "read_index_requires_current_term_commit=false",
    "snapshot_contents=no_term",
];

/// The arguments of `cargo xtask planted-bugs`.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Args {
    /// Only the values that contain one of these texts
    #[arg(long, value_name = "TEXT", num_args = 1..)]
    only: Vec<String>,
    /// Only one half of the values that can show through a store file
    #[arg(long, value_enum)]
    half: Option<Half>,
    /// Only 15 values that earlier releases were developed against
    #[arg(long)]
    sample: bool,
    /// Only the first N of the chosen values
    #[arg(long, value_name = "N")]
    first: Option<NonZero<usize>>,
    /// Also write the median seconds of the first column to this file, as a JSON list with `null` for each miss
    #[arg(long, value_name = "FILE")]
    totals: Option<PathBuf>,
    /// With `--checks store-file`, the raftcheck program that runs the nodes; this one if not given
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
    /// How many searches for each value
    #[arg(long, default_value = "5", value_parser = clap::value_parser!(u32).range(1..=100))]
    searches: u32,
    /// The time of one search
    #[arg(long = "for", value_name = "TIME", default_value = "5m", value_parser = amount::duration)]
    limit: Duration,
    /// The columns to measure
    #[arg(long, value_enum, value_delimiter = ',', default_value = "all,clients")]
    checks: Vec<Checks>,
    /// How the episodes are chosen. Each strategy gets its own columns
    #[arg(long, value_enum, value_delimiter = ',', default_value = "tuned")]
    strategy: Vec<Strategy>,
    /// End each search after this many episodes, and list the episodes that it needed. They depend less on the machine than seconds do
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    episodes: Option<u64>,
    /// The seed of the first search; random if not given. All strategies get the same seeds
    #[arg(long)]
    seed: Option<u64>,
    /// How many episodes go on side by side
    #[arg(long, value_parser = raftcheck::cli::jobs)]
    jobs: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Checks {
    /// All checks
    All,
    /// The checks that need no traces
    Clients,
    /// What any store gets: the node is hunted through an ordinary store file, and the time includes the calibration
    StoreFile,
}

impl Checks {
    fn title(self) -> &'static str {
        match self {
            Checks::All => "all checks",
            Checks::Clients => "clients only",
            Checks::StoreFile => "a store file",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Strategy {
    /// That of `raftcheck hunt`
    Tuned,
    /// A baseline that prefers no episode to another
    Uniform,
}

/// One kind of search, which gets a few columns of the table.
struct Setup {
    checks: Checks,
    strategy: Strategy,
    /// The median seconds of each value so far.
    medians: Vec<f64>,
}

impl Setup {
    fn title(&self) -> String {
        match self.strategy {
            Strategy::Tuned => self.checks.title().to_owned(),
            Strategy::Uniform => format!("{}, uniform", self.checks.title()),
        }
    }

    fn options(&self) -> &'static SearchOptions {
        match self.strategy {
            Strategy::Tuned => &SearchOptions::TUNED,
            Strategy::Uniform => &SearchOptions::UNIFORM,
        }
    }
}

/// The result of one search.
struct Searched {
    /// The time until the finding. It is infinite if there was none.
    seconds: f64,
    episodes: u64,
    /// The check that proved the bug, and the strategy whose episode it was.
    check: Option<String>,
    /// Whether the suite of its finding fails on the correct node too. Such a finding does not count.
    fails_control: bool,
}

impl Searched {
    fn episodes_text(&self) -> String {
        if self.check.is_some() { self.episodes.to_string() } else { format!("> {}", self.episodes) }
    }
}

/// Prints the table as Markdown, a row at a time.
pub(crate) fn main(args: &Args) -> Result<Exit, Failure> {
    let values: Vec<&str> = raftkv::raft::rules::UNSAFE_RULES
        .iter()
        .copied()
        .filter(|value| !args.sample || SAMPLE.contains(value))
        .filter(|value| args.half.is_none() || Half::of(value) == args.half)
        .filter(|value| args.only.is_empty() || args.only.iter().any(|text| value.contains(text)))
        .take(args.first.map_or(usize::MAX, NonZero::get))
        .collect();
    if values.is_empty() {
        return Err(Failure::usage(
            "no unsafe rule value contains a text of --only; docs/raft/rules.md lists the rules",
        ));
    }
    interrupt::watch()?;
    let mut setups = Vec::new();
    for &checks in &args.checks {
        setups.extend(args.strategy.iter().map(|&strategy| Setup { checks, strategy, medians: Vec::new() }));
    }
    let mut titles = Vec::new();
    for setup in &setups {
        titles.extend([
            format!("{}: median, s", setup.title()),
            "worst".to_owned(),
            "first proof".to_owned(),
        ]);
        if args.episodes.is_some() {
            titles.push("episodes".to_owned());
        }
    }
    stdout::print(&format!("| rule | {} |\n|---|{}\n", titles.join(" | "), "---|".repeat(titles.len())));
    let mut seed = args.seed.unwrap_or_else(runs::random_seed);
    for value in &values {
        let mut cells = Vec::new();
        for setup in &mut setups {
            let searched = searches(args, value, setup, seed)?;
            setup.medians.push(seconds_of(&searched, args.searches / 2));
            cells.extend(cells_of(args, &searched));
        }
        stdout::print(&format!("| `{value}` | {} |\n", cells.join(" | ")));
        seed = seed.wrapping_add(SEED_DISTANCE * u64::from(args.searches));
    }
    let limit = args.limit.as_secs_f64();
    for setup in &setups {
        let mut counts = Vec::new();
        for bound in SUMMARY_BOUNDS.into_iter().filter(|bound| *bound < limit).chain([limit]) {
            let found = setup.medians.iter().filter(|median| **median <= bound).count();
            counts.push(format!("{found} within {bound} s"));
        }
        stdout::print(&format!(
            "\nFound with {}, of {}: {}.\n",
            setup.title(),
            values.len(),
            counts.join(", ")
        ));
    }
    if let (Some(file), Some(setup)) = (&args.totals, setups.first()) {
        util::files::replace(file, serde_json::json!(setup.medians).to_string().as_bytes())?;
    }
    Ok(Exit::AsExpected)
}

/// The time of the search of this rank. A search that was left out counts as one without a finding.
fn seconds_of(searched: &[Searched], rank: u32) -> f64 {
    searched.get(rank as usize).map_or(f64::INFINITY, |search| search.seconds)
}

fn cells_of(args: &Args, searched: &[Searched]) -> Vec<String> {
    let time = |rank| match seconds_of(searched, rank) {
        seconds if seconds.is_finite() => format!("{seconds:.1}"),
        _ if args.episodes.is_some() => "not found".to_owned(),
        _ => format!("> {}", args.limit.as_secs_f64()),
    };
    let mut proof = searched.first().and_then(|search| search.check.clone()).unwrap_or_default();
    if searched.iter().any(|search| search.fails_control) {
        proof += " (a finding does not count, because the correct node has it too)";
    }
    let mut cells = vec![time(args.searches / 2), time(args.searches - 1), proof];
    if args.episodes.is_some() {
        cells.push(searched.iter().map(Searched::episodes_text).collect::<Vec<_>>().join(", "));
    }
    cells
}

/// The bundled node with the rules of one value. A store file is written to `folder`, and starts `program`.
fn subject(value: &str, checks: Checks, folder: &Path, program: &Path) -> Result<Subject, Failure> {
    let rules = value.split_whitespace();
    if checks == Checks::StoreFile {
        let file = folder.join("raftkv-store-file.yaml");
        std::fs::write(&file, STORE_FILE)?;
        let mut sets = vec![format!("program={}", program.display())];
        sets.extend(rules.zip(1..).map(|(rule, number)| format!("rule-{number}={rule}")));
        let word = file.display().to_string();
        return Subject::from_store(&word, &sets, &stores::with_file(suite::registry(), &file, &word)?);
    }
    let sets: Vec<String> = rules.map(str::to_owned).collect();
    let mut subject = Subject::from_store("raftkv", &sets, &suite::registry())?;
    if checks == Checks::Clients {
        subject.judge_clients_only();
    }
    Ok(subject)
}

/// The searches for one value, the fastest first.
fn searches(args: &Args, value: &str, setup: &Setup, seed: u64) -> Result<Vec<Searched>, Failure> {
    let program = args.program.as_ref().map_or_else(std::env::current_exe, std::path::absolute)?;
    let mut searched: Vec<Searched> = Vec::new();
    for number in 0..args.searches {
        // If half of the searches have failed, the median and the worst time are known.
        let failed = searched.iter().filter(|search| search.check.is_none()).count();
        if failed >= args.searches.div_ceil(2) as usize {
            break;
        }
        let out = tempfile::tempdir()?;
        let subject = subject(value, setup.checks, out.path(), &program)?;
        let pool = RunPool {
            runner: runner().clone(),
            out: out.path().to_owned(),
            jobs: args.jobs.unwrap_or_else(|| Subject::usual_jobs(subject.suite())),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        };
        let search = Search {
            subject: &subject,
            options: setup.options(),
            name: "raftkv",
            speed: None,
            cache: None,
            note: &|_| (),
            pool: &pool,
            limit: args.limit,
            seed: seed.wrapping_add(SEED_DISTANCE * u64::from(number)),
            part: Part::WHOLE,
            episodes_max: args.episodes,
            kept: &[],
            left_out: Default::default(),
            keep_in: None,
            keep_going: None,
            coverage: Default::default(),
            capacity: Capacity::from_host(pool.jobs, args.jobs.is_some()),
            reduces_findings: false,
            covers_functions: false,
            language: suite::Language::En,
        };
        let summary = search.run(&mut Processes::new(&pool, Instant::now()), None, |_, _| ())?;
        if summary.interrupted {
            return Err(Failure::new(Exit::Interrupted, ""));
        }
        let finding = summary.findings.first();
        if let (None, exit @ (Exit::Harness | Exit::Unavailable)) = (finding, summary.exit()) {
            let folder = util::shell::path(&out.keep());
            return Err(Failure::new(
                exit,
                format!("the hunt of `{value}` has failed. Its runs are in {folder}"),
            ));
        }
        let fails_control =
            finding.map_or(Ok(false), |finding| fails_on_correct_node(finding, &subject, value, &pool))?;
        if fails_control {
            let folder = util::shell::path(&out.keep());
            report::terminal::note(&format!(
                "warning: the correct node fails the suite that was found for `{value}`. Its runs are in {folder}"
            ));
        }
        let finding = finding.filter(|_| !fails_control);
        searched.push(Searched {
            seconds: finding.map_or(f64::INFINITY, |finding| finding.after_seconds),
            episodes: summary.episodes,
            fails_control,
            check: finding.map(|finding| {
                let strategy = finding.cause.as_ref().and_then(|cause| cause.found_by.as_deref());
                format!("{} ({})", finding.violated[0].0, strategy.unwrap_or_default())
            }),
        });
    }
    searched.sort_by(|one, other| one.seconds.total_cmp(&other.seconds));
    Ok(searched)
}

/// The suite of a finding without the rules of its planted bug. The rules that its episode has drawn stay.
fn without_bug(text: &str, subject: &Subject, value: &str) -> Result<Suite, Failure> {
    let mut suite = subject.store.read(text).map_err(Failure::harness)?;
    let planted = Vec::from_iter(value.split_whitespace());
    for rules in suite.system.rules.iter_mut() {
        // A store file has the rules as the values of its own settings.
        rules.set.retain(|name, set| {
            !planted.contains(&set.as_str()) && !planted.contains(&&*format!("{name}={set}"))
        });
    }
    Ok(suite)
}

/// Whether the correct node violates any check in the suite of a finding.
fn fails_on_correct_node(
    finding: &Finding,
    subject: &Subject,
    value: &str,
    pool: &RunPool,
) -> Result<bool, Failure> {
    let mut suite = without_bug(&finding.suite, subject, value)?;
    // The saved files are those of the node with the bug.
    suite.audit.iter_mut().for_each(|audit| audit.from = None);
    let text = suite::write::suite(&suite, &subject.store.word);
    let fails = |seed| {
        let supervision = runs::Supervision { control: &|| runs::Control::Continue, is_sought: &|_| true };
        let judged = pool.run(&run_pool::plan(suite.clone(), seed)?, &text, supervision, &report::Silent)?;
        Ok(!run_pool::violations(&judged).is_empty())
    };
    std::thread::scope(|scope| {
        let runs = Vec::from_iter((1..=CONTROL_RUNS).map(|seed| scope.spawn(move || fails(seed))));
        runs.into_iter().try_fold(false, |has_failed, run| {
            let result: Result<bool, Failure> =
                run.join().map_err(|_| Failure::harness("a control run panicked"))?;
            Ok(has_failed | result?)
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_value_of_the_sample_is_a_planted_bug() {
        let sampled = raftkv::raft::rules::UNSAFE_RULES.iter().filter(|value| SAMPLE.contains(value));
        assert_eq!(sampled.count(), SAMPLE.len());
    }

    #[test]
    fn the_control_has_none_of_the_rules_of_the_bug() {
        let (value, folder) = ("read_mode=lease fsync=never", tempfile::tempdir().unwrap());
        for checks in [Checks::StoreFile, Checks::All] {
            let subject = subject(value, checks, folder.path(), Path::new("raftcheck")).unwrap();
            let text = suite::write::suite(subject.suite(), &subject.store.word);
            let control = suite::write::suite(&without_bug(&text, &subject, value).unwrap(), "store");
            assert!(
                text.contains("never") && !control.contains("never") && !control.contains("read_mode"),
                "{control}"
            );
        }
    }

    #[test]
    fn the_store_file_takes_the_longest_bug_and_gives_no_trace() {
        let values = raftkv::raft::rules::UNSAFE_RULES.iter();
        let longest = values.max_by_key(|value| value.split_whitespace().count()).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let subject = subject(longest, Checks::StoreFile, folder.path(), Path::new("raftcheck")).unwrap();
        let moments: Vec<&str> = subject.moments().map(|moment| moment.name()).collect();
        assert_eq!(
            moments,
            ["leader", "campaign", "vote", "elected", "deposed", "restart", "healed", "write"]
        );
    }
}
