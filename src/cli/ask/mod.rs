//! `raftcheck ask`: a question in, its answer out, shown by running it.
//!
//! Invariant: what is printed as the result of a cell comes from a run that was just made and judged; the answer in words
//! stands beside it and never in its place. A cell that is inconclusive is a miss. A question that is not clear starts no run.

mod browse;
pub mod cells;
pub mod choose;
pub mod figures;
mod json;
mod measured;
#[cfg(test)]
mod openings_tests;
mod pick;
pub mod sentence;
mod show;
pub mod sources;
mod store_file;
pub mod symptom;
mod verdict;

use std::path::PathBuf;

use cells::{CellRunner, EntryOutcome};
use checker::verdict::counted;
use choose::Chosen;
pub(super) use measured::subject;
use report::terminal::{busy, note, print};
use suite::{Language, localized};
use util::exit::{Exit, Failure};
use util::shell;

use super::failure;
use crate::interrupt;
use crate::interrupt::runner;
use catalogue::results::{EntryResult, Results, digest, host};
use catalogue::{Catalogue, CatalogueEntry, EntryAnswer, Runs};

/// The arguments of `raftcheck ask`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// Your question, in English or Chinese. Or its name, or its number (S1-023)
    #[arg(value_name = "QUESTION")]
    query: Vec<String>,
    /// Measure the answer on this store file or built-in store [default: the store file with `default: true`]
    #[arg(long, value_name = "FILE|NAME", conflicts_with = "results")]
    store: Option<PathBuf>,
    /// Replace a setting of that store
    #[arg(long, value_name = "NAME=VALUE", conflicts_with = "results")]
    set: Vec<String>,
    /// The old version of that store, for a question about an upgrade. Name its program, or each setting in which it differs
    #[arg(long, value_name = "PROGRAM|NAME=VALUE", conflicts_with = "results")]
    upgrade_from: Vec<String>,
    /// The number of nodes of that store
    #[arg(long, value_name = "N", conflicts_with = "results")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=suite::NODES_MAX as i64))]
    nodes: Option<u16>,
    /// A longer outage of that store is a stall [default: 5s]
    #[arg(long, value_name = "TIME", value_parser = answers::profile::limit::parse, conflicts_with = "results")]
    outage_limit: Option<u64>,
    /// Find a question by menus: what broke, then what you want to know
    #[arg(long, value_names = ["BROKE", "WISH"], num_args = 0..=2)]
    #[arg(conflicts_with_all = ["query", "all", "group", "list", "format", "json"])]
    browse: Option<Vec<String>>,
    /// List all questions
    #[arg(long, conflicts_with_all = ["query", "all", "group"])]
    list: bool,
    /// Ask every question that a run can decide
    #[arg(long, conflicts_with = "query")]
    all: bool,
    /// Ask the questions of the group with this letter
    #[arg(long, value_name = "LETTER", conflicts_with_all = ["query", "all"])]
    group: Option<String>,
    /// Only this cell of the matrix; may be given several times
    #[arg(long, value_name = "NAME")]
    cell: Vec<String>,
    /// Show the planned runs, and start nothing
    #[arg(long)]
    dry_run: bool,
    /// How many clusters run at the same time: 1 by default, up to 3 with --store. More make answers about speed less exact
    #[arg(long, value_name = "N", value_parser = crate::cli::jobs)]
    jobs: Option<usize>,
    /// How often each cell is run
    #[arg(long, default_value = "1", value_parser = clap::value_parser!(u64).range(1..=1000))]
    runs: u64,
    /// The seed of the first run; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// The language of questions and answers. By default it is the language of your question, or else of the environment
    #[arg(long, value_enum)]
    lang: Option<Language>,
    /// How to print results
    #[arg(long, value_enum, default_value = "human")]
    format: Format,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
    /// Write the results into this file. They replace earlier results of the same questions
    #[arg(long, value_name = "FILE")]
    results: Option<PathBuf>,
    #[arg(long, hide = true, conflicts_with = "format")]
    json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    /// For people
    Human,
    /// One JSON document
    Json,
}

impl Args {
    fn is_json(&self) -> bool {
        self.json || self.format == Format::Json
    }

    /// The command that asks something else of the same store.
    fn command(&self, what: &str) -> String {
        let mut command = format!("raftcheck ask {what}{}", self.store_options());
        command.extend(self.upgrade_from.iter().map(|old| format!(" --upgrade-from {}", shell::quote(old))));
        command.extend(
            self.outage_limit
                .map(|limit| format!(" --outage-limit {}", answers::profile::limit::text(limit))),
        );
        command
    }

    /// The `--store`, `--set` and `--nodes` options, each with a leading space.
    fn store_options(&self) -> String {
        let store = self.store.iter().map(|store| format!(" --store {}", shell::path(store)));
        store.chain([self.cluster_options()]).collect()
    }

    /// The `--set` and `--nodes` options, each with a leading space.
    fn cluster_options(&self) -> String {
        let sets = self.set.iter().map(|set| format!(" --set {}", shell::quote(set)));
        sets.chain(self.nodes.map(|nodes| format!(" --nodes {nodes}"))).collect()
    }

    /// Whether the options ask to measure a store as a black box. Without `--store`, the settings, the size
    /// and the outage limit apply to the bundled node.
    fn names_store(&self) -> bool {
        self.store.is_some()
            || !self.set.is_empty()
            || !self.upgrade_from.is_empty()
            || self.nodes.is_some()
            || self.outage_limit.is_some()
    }
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let mut args = store_file::take_from_query(args)?;
    // `--results` keeps the answers of the bundled store.
    if args.store.is_none() && args.results.is_none() {
        args.store = super::default_store::instead_of_bundled("ask --store")?;
    }
    let args = &args;
    let language = args.lang.or_else(|| language_of(&args.query.join(" "))).unwrap_or_else(language);
    if args.names_store() {
        return measured::main(args, language);
    }
    let chosen = choose::chosen(args, language)?;
    if chosen.broad.is_some() {
        if args.results.is_some() {
            return Err(Failure::usage("--results keeps no answer to a broad question: leave it out"));
        }
        // Only black-box scenarios decide it, and those run on the bundled node too.
        return measured::main(args, language);
    }
    if chosen.names.is_empty() {
        return Ok(Exit::AsExpected);
    }
    let _busy = busy(&localized!(language, "正在读取问题", "reading the questions"));
    let catalogue = Catalogue::part(&chosen.names.iter().map(String::as_str).collect::<Vec<_>>())?;
    let entries = entries(args, &catalogue, &chosen);
    check_arguments(args, &entries)?;
    interrupt::watch()?;
    let opening = if args.query.is_empty() {
        String::new()
    } else {
        localized!(language, "理解为：", "Understood as: ")
    };
    let (mut exit, mut results) = answer(args, &catalogue, &entries, &opening, language);
    let outcome = measured::on_bundled_node(args, &entries, language)?;
    exit = exit.worst(outcome.exit);
    if args.is_json() {
        let mut document = json::answered(&catalogue, &entries, &results, &chosen.open, args, language);
        outcome.add_to(&mut document, language);
        json::print(&document);
        return Ok(exit);
    }
    if chosen.is_in_words && entries.iter().all(|entry| entry.runs().is_none() && !entry.has_only_scenario())
    {
        (exit, results) = demonstrate(args, &entries, language)?;
    }
    print(&show::summary(&results, args.runs, language));
    print(&pick::unanswered_part(&chosen.open, args, language));
    Ok(exit)
}

/// The entries of the chosen names and numbers, each once.
fn entries<'c>(args: &Args, catalogue: &'c Catalogue, chosen: &Chosen) -> Vec<&'c CatalogueEntry> {
    let mut entries: Vec<&CatalogueEntry> = Vec::new();
    for name in &chosen.names {
        let mut named = catalogue.named(name);
        if chosen.is_in_words
            && let Some(number) = catalogue.number(name)
        {
            named.sort_by_key(|entry| entry.id != number.best);
        }
        named.retain(|entry| entries.iter().all(|earlier| earlier.id != entry.id));
        entries.extend(named);
    }
    if args.all || args.group.is_some() {
        entries.retain(|entry| !entry.has_only_scenario() && is_installed(entry));
    }
    entries
}

/// Runs the suite that shows an answer in words. That answer stands without it, so a host that cannot run it is no failure.
fn demonstrate(
    args: &Args,
    texts: &[&CatalogueEntry],
    language: Language,
) -> Result<(Exit, Results), Failure> {
    let shown_by = texts.iter().find_map(|entry| match &entry.answer {
        EntryAnswer::Words { shown_by, .. } => shown_by.as_deref(),
        EntryAnswer::Runs(_) | EntryAnswer::Symptom { .. } | EntryAnswer::NotYet => None,
    });
    let catalogue = Catalogue::part(shown_by.as_slice())?;
    let entries: Vec<&CatalogueEntry> = shown_by.and_then(|id| catalogue.entry(id)).into_iter().collect();
    if let Err(failure) = check_arguments(args, &entries) {
        note(&format!("note: no run shows this answer: {failure}"));
        return Ok((Exit::AsExpected, Results::default()));
    }
    let opening = localized!(language, "\n用运行来演示：", "\nA run shows it: ");
    let (exit, results) = answer(args, &catalogue, &entries, &opening, language);
    // The words are the answer. A run that decides nothing does not take it back.
    Ok((if matches!(exit, Exit::Differs | Exit::Interrupted) { exit } else { Exit::AsExpected }, results))
}

/// Fails if the arguments do not fit these entries, or if what is to come could not be written.
fn check_arguments(args: &Args, entries: &[&CatalogueEntry]) -> Result<(), Failure> {
    for (entry, runs) in entries.iter().filter_map(|entry| Some((entry, entry.runs()?))) {
        cells::chosen(entry, runs, &args.cell)?;
    }
    if let Some(path) = &args.results {
        if !args.cell.is_empty() || args.dry_run {
            return Err(Failure::usage("--results takes whole questions: leave --cell and --dry-run out"));
        }
        crate::cli::can_write("--results", path)?;
        Results::read(path)?;
    }
    let suites = entries.iter().filter_map(|entry| entry.runs()).flat_map(|runs| &runs.suite.suites);
    match args.dry_run {
        true => Ok(()),
        false => crate::cli::can_write_runs(&args.out, suites.map(|suite| suite.title())),
    }
}

/// The language of a question. A name, a number or a single term has none.
fn language_of(query: &str) -> Option<Language> {
    if query.contains(catalogue::is_chinese) {
        Some(Language::Zh)
    } else {
        (query.split_whitespace().count() > 2).then_some(Language::En)
    }
}

/// The language that the environment asks for.
pub(super) fn language() -> Language {
    let set = ["LC_ALL", "LC_MESSAGES", "LANG"].into_iter().filter_map(std::env::var_os);
    let first = set.into_iter().find(|value| !value.is_empty());
    match first {
        Some(value) if value.to_string_lossy().starts_with("zh") => Language::Zh,
        _ => Language::En,
    }
}

/// Whether the stores of a question are on this host. If not, a note says that the question is left out.
pub fn is_installed(entry: &CatalogueEntry) -> bool {
    let suites = entry.runs().into_iter().flat_map(|runs| &runs.suite.suites);
    let mut stores: Vec<_> = suites.filter(|suite| suite.system.facts().needs_installing).collect();
    stores.dedup_by_key(|suite| &suite.system.system);
    let missing = stores.into_iter().find_map(|suite| runner().probe(suite, &entry.id).err());
    let missing = missing.filter(|failure| failure.exit != Exit::Interrupted);
    missing.inspect(|why| note(&format!("note: left out: {why}"))).is_none()
}

/// Shows and runs all entries.
fn answer(
    args: &Args,
    catalogue: &Catalogue,
    entries: &[&CatalogueEntry],
    opening: &str,
    language: Language,
) -> (Exit, Results) {
    let cell_runner = CellRunner::new(&args.out, args.seed, args.runs);
    let one = |at: usize, entry: &&CatalogueEntry, say: &dyn Fn(String)| {
        let say = |text: &str| {
            if !args.is_json() {
                say(text.to_owned());
            }
        };
        say(if at > 0 { "\n" } else { "" });
        say(&show::question(opening, entry, &args.query.join(" "), language));
        match &entry.answer {
            EntryAnswer::Words { text, see, .. } => say(&show::words(text, see, language)),
            EntryAnswer::Symptom { text, causes } => say(&symptom::answer(text, causes, args, language)),
            EntryAnswer::NotYet => say(&show::not_yet(entry, catalogue, language)),
            EntryAnswer::Runs(runs) => {
                let situation = |cell: &str| catalogue.situation(&entry.id, cell, language);
                say(&show::why(runs, language));
                return run_cells(args, &cell_runner, (entry, runs), &say, &situation, language)
                    .unwrap_or_else(|failure| (failure::print(failure), None));
            }
        }
        (Exit::AsExpected, None)
    };
    let done = runner().in_order(args.jobs.unwrap_or(1), entries, one, print);
    let mut exit = done.iter().fold(Exit::AsExpected, |exit, (worst, _)| exit.worst(*worst));
    let left = entries.len() - done.len();
    let mut results = Results::default();
    for (entry, (_, result)) in entries.iter().zip(done) {
        results.entries.extend(result.map(|result| (entry.id.clone(), result)));
    }
    if interrupt::interrupted() {
        exit = exit.worst(Exit::Interrupted);
    }
    if left > 0 {
        note(&format!("interrupted: {left} of {} not asked", counted(entries.len() as u64, "questions")));
    }
    (exit, results)
}

/// Runs the cells of an entry, or says what would be run.
fn run_cells(
    args: &Args,
    cell_runner: &CellRunner<'_>,
    (entry, runs): (&CatalogueEntry, &Runs),
    say: &dyn Fn(&str),
    situation: &dyn Fn(&str) -> String,
    language: Language,
) -> Result<(Exit, Option<EntryResult>), Failure> {
    if args.dry_run {
        say(&verdict::planned(&cells::chosen(entry, runs, &args.cell)?, situation, language));
        return Ok((Exit::AsExpected, None));
    }
    let outcome =
        cell_runner.entry(entry, runs, &args.cell, &|cell| say(&verdict::cell(cell, situation, language)))?;
    if outcome.gap.is_none() {
        say(&show::pages(&args.out.join(&entry.id), language));
    }
    let kept = failure::exit_of(keep(args, entry, runs, &outcome));
    Ok((outcome.exit.worst(kept), (!outcome.cells.is_empty()).then(|| result(runs, &outcome))))
}

fn result(runs: &Runs, outcome: &EntryOutcome) -> EntryResult {
    let raftcheck = env!("CARGO_PKG_VERSION").to_owned();
    EntryResult { digest: digest(runs.text), raftcheck, host: host(), cells: outcome.cells.clone() }
}

/// Saves the results of an entry in the file of `--results`. An incomplete outcome leaves the file unchanged.
fn keep(args: &Args, entry: &CatalogueEntry, runs: &Runs, outcome: &EntryOutcome) -> Result<(), Failure> {
    let Some(path) = &args.results else { return Ok(()) };
    if let Some(gap) = &outcome.gap {
        note(&format!("note: {} was not changed for {}: {gap}", path.display(), entry.id));
        return Ok(());
    }
    Results::keep(path, &entry.id, result(runs, outcome)).map_err(|error| {
        Failure::harness(format!("the results of {} could not be written: {error}", entry.id))
    })
}
