//! `raftcheck hunt`, and the options that it shares with `replay` and `shrink`.

mod junit;
mod live;
mod merge;
mod recorded;
pub(super) mod replay;
pub(super) mod shrink;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ::stores::registry::BUNDLED;
use checker::verdict::counted;
use runs::run_pool::RunPool;
use runs::workers::{Capacity, Processes};
use suite::localized;

use self::live::LiveView;
use super::run::sources;
use super::{amount, builtin_suites, default_store, failure, kept_suites, stores};
use crate::interrupt;
use crate::interrupt::runner;
use episodes::optional_fault::OptionalFault;
use episodes::options::SearchOptions;
use episodes::subject::Subject;
use hunt::accepted::Accepted;
use hunt::found::selection::{OfSubject, Selection};
use hunt::found::{KeptSuite, Wanted};
use hunt::lifecycle::record::Record;
use hunt::results::{self, ResultFile, StoredResult};
use hunt::search::Search;
use hunt::summary::Summary;
use hunt::text::Detail;
use report::html;
use report::kept::KeptTally;
use report::terminal::{self, note};
use runs::part::Part;
use suite::{Language, NotTested, Suite, Target};
use util::exit::{Exit, Failure};
use util::stdout;

/// The arguments of `raftcheck hunt`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// A store or a suite, as a file or by name. A suite gives its store, workload, faults and checks [default: the store file with `default: true`, or else raftkv]
    #[arg(value_name = "STORE|SUITE")]
    subject: Option<PathBuf>,
    /// How long to search
    #[arg(long = "for", aliases = ["duration", "time-limit"], value_name = "TIME", default_value = "10m", value_parser = amount::duration)]
    limit: Duration,
    /// Use the whole time, and list the findings by their causes. Accepted findings fail nothing
    #[arg(long, conflicts_with = "shrink")]
    keep_going: bool,
    /// Leave out these faults or actions, such as power-failure,clock
    #[arg(long, value_name = "FAULT", value_delimiter = ',')]
    without: Vec<String>,
    /// Also draw these faults: stall-thread for races between threads, new-address, and bit-rot and lost-files on one node
    #[arg(long, value_name = "FAULT", value_delimiter = ',')]
    with: Vec<OptionalFault>,
    /// Look for file descriptors, threads or memory of the nodes that grow steadily, and fail if they do
    #[arg(long)]
    fail_on_leaks: bool,
    /// Do not note which functions of the store are reached. That takes a breakpoint in each
    #[arg(long)]
    no_coverage: bool,
    /// Let each episode draw these settings of the store
    #[arg(long, value_name = "SETTING", value_delimiter = ',')]
    vary: Vec<String>,
    /// Begin each episode with an older version of the store, and upgrade the nodes one by one. Name its program, or each setting in which it differs
    #[arg(long, value_name = "PROGRAM|NAME=VALUE")]
    upgrade_from: Vec<String>,
    /// Replace a setting of the store (see `raftcheck list rules` for the bundled one)
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Hunt with the suite on this store
    #[arg(long, value_name = "FILE|NAME")]
    store: Option<PathBuf>,
    /// The cell of the suite's matrix
    #[arg(long, value_name = "NAME")]
    cell: Option<String>,
    /// The seed of the first run; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// The number of nodes in every episode
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=suite::NODES_MAX as i64))]
    nodes: Option<u16>,
    /// Speed up the clocks by this factor, such as 10x. By default, a hunt uses up to 5x where more clusters do not help
    #[arg(long, value_parser = suite::speed)]
    speed: Option<u32>,
    /// Judge the histories of the clients only, and no traces of the nodes
    #[arg(long)]
    clients_only: bool,
    /// Shrink a violation at once
    #[arg(long)]
    shrink: bool,
    /// Take only this share of the seeds, such as 2/5. `auto` asks Slurm, GitLab, Buildkite or CircleCI; on Kubernetes, write auto/5
    #[arg(long, value_name = "I/N|auto", default_value = "1/1")]
    part: Part,
    /// Join the results of parts, and run nothing. Name their JSON files, or folders that hold them
    #[arg(long, value_name = "FILE|DIR", num_args = 1.., conflicts_with_all = ["subject", "set", "part", "shrink"])]
    merge: Vec<PathBuf>,
    /// The folder of the suites that hunts have kept. Those of the same store and settings run first. By default it is raftcheck-found, here or near the store file
    #[arg(long, value_name = "DIR")]
    found: Option<PathBuf>,
    /// Do not run the suites of --found
    #[arg(long)]
    no_found: bool,
    /// Do not use what the earlier hunts in the --out folder have measured and tried
    #[arg(long = "fresh", alias = "forget")]
    forget: bool,
    /// List all that was and was not tested. By default, only the overview does
    #[arg(long = "verbose", alias = "details")]
    details: bool,
    /// The language of the progress and the result in the terminal
    #[arg(long, value_enum, default_value = "en")]
    lang: Language,
    /// Also write a JUnit report, with a test case for each finding
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    #[command(flatten)]
    common: Common,
}

/// The options of all three commands.
#[derive(Clone, Debug, clap::Args)]
struct Common {
    /// How many runs go on side by side. By default each core gets one, or three with the bundled node. `hunt` and `shrink` add more while cores are idle
    #[arg(long, value_parser = super::jobs)]
    jobs: Option<usize>,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
    /// How to print results
    #[arg(long, value_enum, default_value = "human")]
    format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    /// For people
    Human,
    /// One JSON document at the end
    Json,
}

/// Prints the reason of a failure, unless that was done already.
fn exit(result: Result<Exit, Failure>) -> Exit {
    result.map_err(failure::unless_interrupted).unwrap_or_else(failure::print)
}

impl Args {
    fn subject(&self) -> &Path {
        self.subject.as_deref().unwrap_or(Path::new(BUNDLED.name))
    }

    /// A built-in suite names no store of the user's, so it gets the default store too.
    fn with_default_store(&self) -> Result<Self, Failure> {
        let mut args = self.clone();
        match &self.subject {
            _ if self.store.is_some() => {}
            None => args.subject = default_store::instead_of_bundled("hunt")?,
            Some(word) if builtin_suites::is_meant(word) => {
                args.store = default_store::instead_of_bundled(&format!("hunt {} --store", word.display()))?;
            }
            Some(_) => {}
        }
        Ok(args)
    }

    /// The result for people. `results` are those that its known findings may have come from.
    fn text(&self, summary: &Summary, results: &[StoredResult]) -> String {
        let detail = if self.details { Detail::All } else { Detail::Short };
        summary.with_quotes_in(self.lang, results).text(detail, self.lang)
    }

    fn write_junit(&self, summary: &Summary) -> Exit {
        failure::exit_of(self.junit.as_deref().map_or(Ok(()), |path| junit::write(path, summary)))
    }
}

impl Common {
    /// Makes sure that runs of this suite can begin, and begins to watch for Ctrl-C.
    fn pool(&self, suite: &Suite) -> Result<RunPool, Failure> {
        super::can_write_runs(&self.out, [suite.title()])?;
        interrupt::watch()?;
        let version = runner().probe(suite, &suite.system.system)?;
        Ok(RunPool {
            runner: runner().clone(),
            out: self.out.clone(),
            jobs: self.jobs.unwrap_or_else(|| Subject::usual_jobs(suite)),
            version,
        })
    }

    fn print(&self, text: &str, json: &serde_json::Value) {
        match self.format {
            Format::Human => terminal::print(text),
            Format::Json => stdout::print(&format!("{json:#}\n")),
        }
    }
}

/// Searches, or joins the results of searches.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    if let Some(path) = &args.junit {
        super::can_write("--junit", path)?;
    }
    if !args.merge.is_empty() {
        return merge::main(args);
    }
    let out = &args.common.out;
    let args =
        &args.with_default_store().inspect_err(|failure| ResultFile::fail_early(out, args.part, failure))?;
    let (subject, wanted) =
        configured_subject(args).inspect_err(|failure| ResultFile::fail_early(out, args.part, failure))?;
    super::can_write_runs(out, [subject.suite().title()])
        .inspect_err(|failure| ResultFile::fail_early(out, args.part, failure))?;
    let seed = args.seed.unwrap_or_else(runs::random_seed);
    let Selection { mut subjects, left_out } =
        kept_suites::select(&[wanted], args.found.as_deref(), &[args.subject()]);
    let own = subjects.swap_remove(0);
    let key = own.name();
    // From here on, no earlier pass is the newest result of this part, even if the build of the store fails or is killed.
    let mut result = ResultFile::begin(out, &key, args.part, seed);
    let (summary, kept, pool) = match search(args, subject, &own, left_out, seed, &mut result) {
        Ok(searched) => searched,
        Err(failure) => {
            result.fail(&failure);
            super::overview::end_live(out);
            return Err(failure);
        }
    };
    title_pages(&summary);
    let record = Record::read(out);
    for reminder in
        results::read_all(results::in_folder(out)).iter().filter_map(|result| result.reminder(&record))
    {
        note(&format!("note: {reminder}"));
    }
    let saved = result.finish().map(|()| Exit::AsExpected).map_err(Failure::harness);
    let ending = exit(saved).worst(args.write_junit(&summary)).worst(report(args, &summary, &kept, &pool));
    // The live view has named the page, and the verdict stays the last line.
    super::overview::update(out);
    Ok(ending)
}

/// Gives the page of each finding its title. Of two findings that share a run, the worse one names the page.
fn title_pages(summary: &Summary) {
    for finding in Vec::from_iter(summary.all_findings()).into_iter().rev() {
        // The run may have been removed to save disk space.
        let _ = html::replace_heading(&finding.directory().join(html::FILE), &finding.title());
    }
}

/// The subject with the options applied, and the key to its kept suites.
fn configured_subject(args: &Args) -> Result<(Subject, Wanted), Failure> {
    let (mut subject, wanted) = subject(args)?;
    if let Some(nodes) = args.nodes {
        subject.fix_nodes(nodes);
    }
    if args.clients_only {
        subject.judge_clients_only();
    }
    subject.leave_out(&args.without)?;
    subject.include(&args.with)?;
    subject.fails_on_leaks = args.fail_on_leaks;
    subject.vary(&args.vary)?;
    if !args.upgrade_from.is_empty() {
        subject.upgrade_from(&args.upgrade_from)?;
    }
    Ok((subject, wanted))
}

/// Builds the store, and searches. Also returns the kept suites that it began with.
fn search(
    args: &Args,
    subject: Subject,
    own: &OfSubject,
    mut left_out: KeptTally,
    seed: u64,
    result: &mut ResultFile,
) -> Result<(Summary, Vec<KeptSuite>, RunPool), Failure> {
    let key = &own.name();
    let accepted = args.keep_going.then(|| accepted(own, &args.common.out)).transpose()?;
    let kept = kept(args, own, accepted.as_ref(), &mut left_out)?;
    let pool = args.common.pool(&subject.suite_with_all_versions())?;
    let capacity = Capacity::from_host(pool.jobs, args.common.jobs.is_some());
    let (limit, jobs) = (units::duration_text(args.limit.as_nanos() as u64), capacity.most);
    let clusters = counted(jobs as u64, "clusters");
    note(&localized!(
        args.lang,
        "正在搜索 {key}，时长 {limit}，起始种子 {seed}，最多同时运行 {jobs} 个集群",
        "hunting {key} for {limit} from seed {seed}, with up to {clusters} at a time"
    ));
    if cfg!(debug_assertions) {
        note("note: this build is not optimised, so it hunts slowly. Build it with --release");
    }
    let start = Instant::now();
    let coverage = if args.forget { Default::default() } else { results::coverage(&pool.out, key) };
    let search = Search {
        subject: &subject,
        options: &SearchOptions::TUNED,
        name: key,
        pool: &pool,
        limit: args.limit,
        seed,
        part: args.part,
        episodes_max: None,
        kept: &kept,
        left_out,
        keep_in: Some(own.home.clone()),
        keep_going: accepted.as_ref(),
        coverage,
        capacity,
        speed: args.speed,
        cache: Some(runs::failover::Cache { out: &pool.out, may_reuse: !args.forget }),
        // `shrink` replaces the suite.
        reduces_findings: !args.shrink,
        covers_functions: !args.no_coverage,
        language: args.lang,
        note: &note,
    };
    let mut live = LiveView::new(&pool.out, start + args.limit, args.lang);
    let summary = search
        .run(&mut Processes::new(&pool, start), Some(result), |summary, step| live.update(summary, step))?;
    drop(live);
    Ok((summary, kept, pool))
}

/// Reads `accepted.txt`, and what earlier hunts have recorded about its ids.
fn accepted(own: &OfSubject, out: &Path) -> Result<Accepted, Failure> {
    let mut accepted = kept_suites::accepted(own)?;
    let earlier: Vec<StoredResult> =
        results::near(out).into_iter().filter(|result| result.summary.subject == own.name()).collect();
    accepted.learn_origins(&earlier, &Vec::from_iter(own.suites.iter().map(|suite| suite.file.clone())));
    Ok(accepted)
}

/// The suites to try first. The other suites of the subject go into `left_out`.
fn kept(
    args: &Args,
    own: &OfSubject,
    accepted: Option<&Accepted>,
    left_out: &mut KeptTally,
) -> Result<Vec<KeptSuite>, Failure> {
    let mut kept = Vec::new();
    if args.no_found {
        for suite in &own.suites {
            left_out
                .leave_out(&suite.file.display().to_string(), NotTested::not_chosen(kept_suites::NO_FOUND));
        }
        return Ok(kept);
    }
    for loaded in kept_suites::load(&Vec::from_iter(&own.suites), left_out)? {
        let mut suite = KeptSuite::new(loaded.file, loaded.suite, loaded.text.to_string());
        suite.is_accepted = accepted.is_some_and(|accepted| accepted.has_suite(suite.file.as_ref()));
        kept.push(suite);
    }
    Ok(kept)
}

/// Prints the result, and shrinks its finding if that is wanted.
fn report(args: &Args, summary: &Summary, kept: &[KeptSuite], pool: &RunPool) -> Exit {
    let mut json = serde_json::json!(summary);
    let mut ending = summary.exit();
    let mut text = "\n".to_owned();
    if ending == Exit::Interrupted {
        let seed = summary.next_seed;
        text += &localized!(
            args.lang,
            "要继续搜索，请运行同一条命令并加上 --seed {seed}\n\n",
            "To go on, run the same command with --seed {seed}\n\n"
        );
    }
    text += &args.text(summary, &results::read_all(results::in_folder(&pool.out)));
    if args.shrink
        && !interrupt::interrupted()
        && let Some(finding) = summary.findings.first()
    {
        if args.common.format == Format::Human {
            terminal::print(&std::mem::take(&mut text));
        }
        // The file of an earlier hunt may have been edited by hand, so only a new one is replaced.
        let file = finding.file.as_deref().filter(|file| kept.iter().all(|known| known.file != *file));
        let shrunk =
            shrink::after_hunt(Path::new(&finding.directory), file.map(Path::new), pool, &args.common);
        ending = ending.worst(exit(shrunk.map(|report| {
            text = report.text;
            json["shrunk"] = report.json;
            Exit::AsExpected
        })));
    }
    args.common.print(&text, &json);
    ending
}

/// Reads the subject, and returns it with the key to its kept suites.
fn subject(args: &Args) -> Result<(Subject, Wanted), Failure> {
    let word = args.subject().display().to_string();
    let registry = suite::registry();
    let is_suite = match std::fs::read(args.subject()) {
        _ if registry.system(&word).is_some() => false,
        Ok(bytes) => suite::has_system(&bytes),
        Err(_) => builtin_suites::find(&word).is_some(),
    };
    if !is_suite {
        let word = args.store.as_ref().map_or(word, |store| store.display().to_string());
        let registry = stores::with_file(registry, Path::new(&word), &word)?;
        let subject = Subject::from_store(&word, &args.set, &registry)?;
        let wanted = Wanted::new(&subject.suite().system, None, &args.set);
        return Ok((subject, wanted));
    }
    let source = sources::of(&[args.subject().to_owned()])?;
    let store = args.store.as_ref().map(|store| store.display().to_string());
    let target = Target { store, nodes: args.nodes, sets: args.set.clone(), ..Target::default() };
    let cells = sources::load(&source, &target, &sources::registry_for(&target)?)?;
    let Some(one) = cells.iter().find(|loaded| loaded.suite.cell == args.cell) else {
        let names: Vec<&str> = cells.iter().filter_map(|loaded| loaded.suite.cell.as_deref()).collect();
        let advice = if names.is_empty() {
            "has no matrix: leave out --cell".to_owned()
        } else {
            format!("has a matrix: give --cell one of {}", names.join(", "))
        };
        return Err(Failure::usage(format!("{word} {advice}")));
    };
    Ok((
        Subject::from_suite(one.suite.clone(), &one.text),
        Wanted::new(&one.suite.system, Some(&one.suite.title()), &args.set),
    ))
}
