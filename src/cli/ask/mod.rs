//! `raftcheck ask`: a question in, its answer out, shown by running it.
//!
//! Invariant: what is printed as the result of a cell comes from a run that was just made and judged; the answer in words
//! stands beside it and never in its place. A cell that is inconclusive is a miss. A question that is not clear gets no answer.

pub(super) mod cells;
mod pick;
pub(super) mod show;
mod verdict;

use std::path::PathBuf;

use basics::exit::{Exit, Failure};
use basics::stdout::print;
use cells::{CellRunner, EntryOutcome};
use checker::verdict::counted;
use clap::ValueEnum;
use serde_json::json;
use suite::Language;

use super::failure;
use crate::catalogue::results::{EntryResult, Results, digest, host};
use crate::catalogue::{Catalogue, CatalogueEntry, EntryAnswer, GROUPS, QueryResult, Runs, group_title};
use crate::interrupt;
use crate::interrupt::runner;

/// The arguments of `raftcheck ask`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// A question's name, its number (S1-023), or words of it in English or Chinese. Leave it out to list the groups
    #[arg(value_name = "ID|NUMBER|WORDS")]
    query: Vec<String>,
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
    /// How many questions are asked at the same time. More than one makes answers about speed less exact
    #[arg(long, value_name = "N", default_value = "1", value_parser = crate::cli::jobs)]
    jobs: usize,
    /// How often each cell is run
    #[arg(long, default_value = "1", value_parser = clap::value_parser!(u64).range(1..=1000))]
    runs: u64,
    /// The seed of the first run; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// The language of questions and answers. By default it is the language of your question, or else of the environment
    #[arg(long, value_enum)]
    lang: Option<Language>,
    /// Print one JSON document instead
    #[arg(long)]
    json: bool,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
    /// Write the results into this file. They replace earlier results of the same questions
    #[arg(long, value_name = "FILE")]
    results: Option<PathBuf>,
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let catalogue = Catalogue::get()?;
    let language = args.lang.or_else(|| language_of(&args.query.join(" "))).unwrap_or_else(language);
    let entries = match chosen(args, catalogue, language)? {
        Chosen::Certain(entries) => entries,
        Chosen::Nothing => {
            print(&if args.json { contents(catalogue, language) } else { show::groups(catalogue, language) });
            return Ok(Exit::AsExpected);
        }
        Chosen::Unclear(candidates) => pick_among(args, &candidates, language)?,
    };
    check_arguments(args, &entries)?;
    interrupt::watch()?;
    let (exit, results) = answer(args, catalogue, &entries, language);
    if args.json {
        print(&format!("{:#}\n", document(&entries, &results, language)));
    }
    Ok(exit)
}

/// Shows the entries that a query may mean, and returns those that the user picks. Fails if that is none.
fn pick_among<'c>(
    args: &Args,
    candidates: &[&'c CatalogueEntry],
    language: Language,
) -> Result<Vec<&'c CatalogueEntry>, Failure> {
    let mut picked = Vec::new();
    if args.json {
        print(&unanswered(candidates, language));
    } else if !candidates.is_empty() {
        print(&pick::list(&args.query.join(" "), candidates, language));
        picked = pick::choose(candidates, language);
    }
    if candidates.is_empty() {
        return Err(Failure::usage(show::nothing_fits(language)));
    }
    if picked.is_empty() { Err(failure::printed(Exit::Usage)) } else { Ok(picked) }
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
    if query.contains(crate::catalogue::is_chinese) {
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

/// The entries that a query selects.
enum Chosen<'c> {
    /// Nothing was asked.
    Nothing,
    /// These entries are meant.
    Certain(Vec<&'c CatalogueEntry>),
    /// Any of these may be meant, the likeliest first. It is empty if nothing fits.
    Unclear(Vec<&'c CatalogueEntry>),
}

fn chosen<'c>(args: &Args, catalogue: &'c Catalogue, language: Language) -> Result<Chosen<'c>, Failure> {
    if args.all {
        let testable = catalogue.entries().filter(|entry| entry.runs().is_some() && is_installed(entry));
        return Ok(Chosen::Certain(testable.collect()));
    }
    if let Some(group) = &args.group {
        let entries = of_group(catalogue, group)?.into_iter();
        return Ok(Chosen::Certain(entries.filter(|entry| is_installed(entry)).collect()));
    }
    let query = args.query.join(" ");
    if query.trim().is_empty() {
        return Ok(Chosen::Nothing);
    }
    if of_group(catalogue, query.trim()).is_ok() {
        return Err(Failure::usage(format!(
            "`{query}` is a group: ask --group {}",
            query.trim().to_uppercase()
        )));
    }
    match catalogue.find(&query) {
        QueryResult::Entries(entries) => Ok(Chosen::Certain(entries)),
        QueryResult::Unclear(candidates) => Ok(Chosen::Unclear(candidates)),
        QueryResult::Nothing => Ok(Chosen::Unclear(Vec::new())),
        QueryResult::Near(near) => Err(Failure::usage(show::nearest(&query, &near, language))),
        QueryResult::NoNumber(Some((first, last))) => {
            Err(Failure::usage(format!("there is no question {query}; that source has {first} to {last}")))
        }
        QueryResult::NoNumber(None) => {
            Err(Failure::usage(format!("there is no question {query}, nor a source of that number")))
        }
    }
}

/// Whether the stores of a question are on this host. If not, a note says that the question is left out.
pub(super) fn is_installed(entry: &CatalogueEntry) -> bool {
    let suites = entry.runs().into_iter().flat_map(|runs| &runs.suite.suites);
    let mut stores: Vec<_> = suites.filter(|suite| suite.system.facts().needs_installing).collect();
    stores.dedup_by_key(|suite| &suite.system.system);
    let missing = stores.into_iter().find_map(|suite| runner().probe(suite, &entry.id).err());
    let missing = missing.filter(|failure| failure.exit != Exit::Interrupted);
    missing.inspect(|why| eprintln!("note: left out: {why}")).is_none()
}

/// The entries of a group.
pub(super) fn of_group<'c>(
    catalogue: &'c Catalogue,
    group: &str,
) -> Result<Vec<&'c CatalogueEntry>, Failure> {
    let letter = group.to_uppercase();
    let mut letters = letter.chars();
    let known = letters.next().filter(|letter| GROUPS.iter().any(|(known, ..)| known == letter));
    match (known, letters.next()) {
        (Some(letter), None) => {
            let entries = catalogue.group(letter);
            if entries.is_empty() {
                return Err(Failure::usage(format!("nothing of group {letter} is written yet")));
            }
            Ok(entries)
        }
        _ => {
            let known: Vec<String> = GROUPS.iter().map(|(letter, ..)| letter.to_string()).collect();
            Err(Failure::usage(format!("there is no group `{group}`; the groups are {}", known.join(", "))))
        }
    }
}

/// Shows and runs all entries.
fn answer(
    args: &Args,
    catalogue: &Catalogue,
    entries: &[&CatalogueEntry],
    language: Language,
) -> (Exit, Results) {
    let cell_runner = CellRunner::new(&args.out, args.seed, args.runs);
    let opening =
        if args.query.is_empty() { "" } else { show::word(language, "理解为：", "Understood as: ") };
    let one = |at: usize, entry: &&CatalogueEntry, say: &dyn Fn(String)| {
        let say = |text: &str| {
            if !args.json {
                say(text.to_owned());
            }
        };
        say(if at > 0 { "\n" } else { "" });
        say(&show::question(opening, entry, language));
        match &entry.answer {
            EntryAnswer::Words { text, see } => say(&show::words(text, see, language)),
            EntryAnswer::NotYet => say(&show::not_yet(entry, catalogue, language)),
            EntryAnswer::Runs(runs) => {
                let show = |cell: &cells::FinishedCell<'_>| {
                    let name = &cell.result.cell;
                    say(&verdict::cell(
                        cell,
                        catalogue.situation(&entry.id, name).map_or(name, |words| words.text(language)),
                        language,
                    ));
                };
                let run = run_cells(args, &cell_runner, entry, runs, &say, &show)
                    .unwrap_or_else(|failure| (failure::print(failure), None));
                say(&show::why(runs, language));
                return run;
            }
        }
        (Exit::AsExpected, None)
    };
    let done = runner().in_order(args.jobs, entries, one, print);
    let mut exit = done.iter().fold(Exit::AsExpected, |exit, (worst, _)| exit.worst(*worst));
    let left = entries.len() - done.len();
    let mut results = Results::default();
    for (entry, (_, result)) in entries.iter().zip(done) {
        results.entries.extend(result.map(|result| (entry.id.clone(), result)));
    }
    if interrupt::interrupted() {
        exit = exit.worst(Exit::Interrupted);
    }
    if !args.json && !results.entries.is_empty() {
        print(&show::summary(&results, args.runs, language));
    }
    if left > 0 {
        eprintln!("interrupted: {left} of {} not asked", counted(entries.len() as u64, "questions"));
    }
    (exit, results)
}

/// Runs the cells of an entry, or says what would be run.
fn run_cells(
    args: &Args,
    cell_runner: &CellRunner<'_>,
    entry: &CatalogueEntry,
    runs: &Runs,
    say: &dyn Fn(&str),
    show: &dyn Fn(&cells::FinishedCell<'_>),
) -> Result<(Exit, Option<EntryResult>), Failure> {
    if args.dry_run {
        say(&show::planned(&cells::chosen(entry, runs, &args.cell)?));
        return Ok((Exit::AsExpected, None));
    }
    let outcome = cell_runner.entry(entry, runs, &args.cell, show)?;
    let kept = failure::exit_of(keep(args, entry, runs, &outcome));
    Ok((outcome.exit.worst(kept), (!outcome.cells.is_empty()).then(|| result(runs, &outcome))))
}

fn result(runs: &Runs, outcome: &EntryOutcome) -> EntryResult {
    let raftcheck = env!("CARGO_PKG_VERSION").to_owned();
    EntryResult { digest: digest(runs.text), raftcheck, host: host(), cells: outcome.cells.clone() }
}

/// Puts the results of an entry into the file that was asked for, at once. What is not whole leaves there what was there.
fn keep(args: &Args, entry: &CatalogueEntry, runs: &Runs, outcome: &EntryOutcome) -> Result<(), Failure> {
    let Some(path) = &args.results else { return Ok(()) };
    if let Some(gap) = &outcome.gap {
        eprintln!("note: {} was not changed for {}: {gap}", path.display(), entry.id);
        return Ok(());
    }
    Results::keep(path, &entry.id, result(runs, outcome)).map_err(|error| {
        Failure::harness(format!("the results of {} could not be written: {error}", entry.id))
    })
}

/// All questions and their groups as one JSON document.
fn contents(catalogue: &Catalogue, language: Language) -> String {
    let entries: Vec<&CatalogueEntry> = catalogue.entries().collect();
    let group =
        |(letter, ..): (char, &str, &str)| json!({ "group": letter, "title": group_title(letter, language) });
    let groups: Vec<serde_json::Value> = GROUPS.into_iter().map(group).collect();
    let mut document = document(&entries, &Results::default(), language);
    document["groups"] = groups.into();
    format!("{document:#}\n")
}

/// The document of a query that is not clear. Its candidates have no answers.
fn unanswered(candidates: &[&CatalogueEntry], language: Language) -> String {
    let candidate = |entry: &&CatalogueEntry| json!({ "id": entry.id, "group": entry.group, "question": entry.question.text(language) });
    let mut document = document(&[], &Results::default(), language);
    document["candidates"] = candidates.iter().map(candidate).collect();
    format!("{document:#}\n")
}

/// The output of `--json`.
fn document(entries: &[&CatalogueEntry], results: &Results, language: Language) -> serde_json::Value {
    let entry = |entry: &&CatalogueEntry| {
        let answer = match &entry.answer {
            EntryAnswer::Runs(runs) => runs.suite.question.as_ref().map(|question| &question.answer),
            EntryAnswer::Words { text, .. } => Some(text),
            EntryAnswer::NotYet => {
                Catalogue::get().ok().and_then(|catalogue| catalogue.brief_answer(&entry.id))
            }
        };
        json!({
            "id": entry.id,
            "group": entry.group,
            "asked": entry.asked,
            "question": entry.question.text(language),
            "answer": answer.map(|answer| answer.text(language)),
            "result": results.entries.get(&entry.id),
        })
    };
    let language = language.to_possible_value().map(|value| value.get_name().to_owned());
    let entries: Vec<serde_json::Value> = entries.iter().map(entry).collect();
    json!({ "format": 1, "language": language, "questions": entries, "candidates": [] })
}
