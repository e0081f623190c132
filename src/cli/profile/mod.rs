//! `raftcheck profile`: all black-box questions on one or several stores, as one table.

mod measure;
mod plan;
mod progress;

use std::path::{Path, PathBuf};

use answers::profile::gate::{Baseline, Comparison};
use answers::profile::merge::{self, Merged};
use answers::profile::render::Table;
use answers::profile::{Note, Profile, file, limit};
use report::{Style, terminal};
use runs::part::Part;
use suite::Language;
use util::exit::{Exit, Failure};
use util::stdout;

/// The options that say what to measure. Saved profiles have answered that already.
const MEASURING: [&str; 16] = [
    "stores",
    "store",
    "columns",
    "set",
    "vary",
    "title",
    "nodes",
    "question",
    "skip",
    "column",
    "part",
    "fresh",
    "update",
    "seed",
    "dry_run",
    "outage_limit",
];

/// The arguments of `raftcheck profile`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// Store files, or names of built-in stores. Each is a column of the table [default: the store file of this folder]
    #[arg(value_name = "STORE")]
    stores: Vec<PathBuf>,
    /// Add a store as the last column; may be given several times
    #[arg(long, value_name = "FILE")]
    store: Vec<PathBuf>,
    /// Read the columns from this file: their stores, settings and titles
    #[arg(long, value_name = "FILE", conflicts_with_all = ["stores", "store", "title"])]
    columns: Option<PathBuf>,
    /// Replace a setting in all columns
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Make one column for each value of this setting
    #[arg(long, value_name = "NAME=A,B")]
    vary: Vec<String>,
    /// The title of a column. Give it once for each column, in their order
    #[arg(long, value_name = "TEXT")]
    title: Vec<String>,
    /// The usual number of nodes
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=suite::NODES_MAX as i64))]
    nodes: Option<u16>,
    /// In all columns, a longer outage is a stall. By default it is the limit of --columns, then that of --baseline, then 5s
    #[arg(long, value_name = "TIME", value_parser = limit::parse)]
    outage_limit: Option<u64>,
    /// Ask only these questions, or single rows as QUESTION/CELL
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    question: Vec<String>,
    /// Leave out these questions or rows
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    skip: Vec<String>,
    /// Ask only the column with this title; may be given several times
    #[arg(long, value_name = "TITLE")]
    column: Vec<String>,
    /// Ask the selected cells again, and keep the other cells of the profile in --out
    #[arg(long, conflicts_with_all = ["part", "fresh"])]
    update: bool,
    /// Do not resume an unfinished profile in --out
    #[arg(long)]
    fresh: bool,
    /// Fail if a row is worse than in this saved profile
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,
    /// Mark cells as documented or as suspected bugs, with the notes in this file
    #[arg(long, value_name = "FILE")]
    notes: Option<PathBuf>,
    /// Do only this share of the work, such as 2/5. `auto` asks Slurm, GitLab, Buildkite or CircleCI; on Kubernetes, write auto/5
    #[arg(long, value_name = "I/N|auto")]
    part: Option<Part>,
    /// Run nothing. Join parts, or saved profiles side by side, and write the result to --out
    #[arg(long, value_name = "FILE|DIR", num_args = 1.., conflicts_with_all = MEASURING)]
    merge: Vec<PathBuf>,
    /// Like --merge, but only print the table
    #[arg(long, value_name = "FILE|DIR", num_args = 1.., conflicts_with_all = MEASURING, conflicts_with = "merge")]
    show: Vec<PathBuf>,
    /// List the cells, and start nothing
    #[arg(long)]
    dry_run: bool,
    /// How many rows run side by side. By default, two for each core, and 8 at most. Rows on latency
    /// always run alone
    #[arg(long, value_parser = super::jobs)]
    jobs: Option<usize>,
    /// The seed of the runs; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// Where the table and the run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-profile")]
    out: PathBuf,
    /// How to print the table. The files in --out have all formats
    #[arg(long, value_enum, default_value = "human")]
    format: Format,
    /// Print no links to run directories, for a table that is published without them
    #[arg(long)]
    no_links: bool,
    /// The language of the table. By default it is that of the environment
    #[arg(long, value_enum)]
    lang: Option<Language>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    /// For people
    Human,
    /// For a pull request or a manual
    Markdown,
    /// The saved profile
    Json,
}

impl Args {
    fn language(&self) -> Language {
        self.lang.unwrap_or_else(super::ask::language)
    }

    /// The JSON file that this command writes.
    fn file(&self) -> PathBuf {
        file::path(&self.out, self.part)
    }

    fn make_out(&self) -> Result<(), Failure> {
        util::output_folder::create(&self.out)
            .map_err(|error| Failure::harness(format!("{error}; choose another place with --out DIR")))
    }
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    if let Some(part) = args.part.filter(|_| !args.dry_run) {
        args.make_out()?;
        file::begin_part(&args.out, part, args.language())?;
    }
    let mut baseline = args.baseline.as_deref().map(|path| read_baseline(args, path)).transpose()?;
    let Outcome { mut profile, exit } = if args.merge.is_empty() && args.show.is_empty() {
        let request = plan::Request::of(args, baseline.as_ref())?;
        if args.dry_run {
            return plan::dry_run(args, &request);
        }
        measure::main(args, &request, baseline.as_ref())?
    } else {
        from_saved(args, &mut baseline)?
    };
    let comparison = baseline.map(|baseline| baseline.compare(&profile)).transpose()?;
    let mut exit = exit.worst(exit_of(&profile, comparison.as_ref()));
    print(args, &profile, comparison.as_ref())?;
    if profile.is_complete() && profile.part.is_none() {
        for note in profile.unused_notes() {
            let verdict = note.verdict.word(Language::En);
            terminal::note(&format!(
                "warning: the note on {:?} of {:?} is not shown, because no such cell is `{verdict}`",
                note.row, note.column
            ));
        }
    }
    if let Some(gate) = &mut profile.part_gate {
        gate.exit = Some(exit);
    }
    if args.show.is_empty() {
        exit = exit.worst(super::failure::exit_of(save(args, &profile, comparison.as_ref())));
    }
    Ok(exit)
}

/// A table, with the worst failure on the way to it.
struct Outcome {
    profile: Profile,
    exit: Exit,
}

/// Reads the baseline. Fails if this command would overwrite it, because the next run would then pass with
/// whatever this run finds.
fn read_baseline(args: &Args, path: &Path) -> Result<Baseline, Failure> {
    let baseline = Baseline::read(path)?;
    let is_replaced = path.canonicalize().is_ok_and(|path| {
        [args.out.clone(), file::path(&args.out, None)]
            .iter()
            .any(|own| own.canonicalize().is_ok_and(|own| own == path))
    });
    if is_replaced && args.show.is_empty() {
        return Err(Failure::usage(format!(
            "this command would replace its own baseline {}. Copy the baseline elsewhere, or choose another --out",
            path.display()
        )));
    }
    Ok(baseline)
}

/// Parts bring their own baseline, which takes the place of a missing `baseline`.
fn from_saved(args: &Args, baseline: &mut Option<Baseline>) -> Result<Outcome, Failure> {
    let paths = if args.merge.is_empty() { &args.show } else { &args.merge };
    let Merged { mut profile, problems, warning, baseline: of_parts } =
        merge::merge(merge::read_all(paths)?)?;
    if let Some(of_parts) = of_parts
        && *baseline.get_or_insert_with(|| of_parts.clone()) != of_parts
    {
        return Err(Failure::usage(
            "the parts were compared with another baseline. Leave out --baseline, or run the parts again with this one",
        ));
    }
    if let Some(warning) = warning {
        terminal::note(&format!("warning: {warning}"));
    }
    let exit = problems.into_iter().map(super::failure::print).fold(Exit::AsExpected, Exit::worst);
    if let Some(notes) = &args.notes {
        profile.notes = Note::read_all(notes)?;
    }
    if args.show.is_empty() {
        args.make_out()?;
        if args.file().exists() {
            file::keep_earlier(&args.file())?;
        }
    }
    Ok(Outcome { profile, exit })
}

/// A profile is a measurement, so its verdicts fail it only against a baseline.
fn exit_of(profile: &Profile, comparison: Option<&Comparison>) -> Exit {
    let own = if !profile.is_complete() {
        Exit::Inconclusive
    } else if !profile.has_verdicts() && profile.part.is_none() {
        Exit::Vacuous
    } else {
        Exit::AsExpected
    };
    own.worst(comparison.map_or(Exit::AsExpected, Comparison::exit))
}

fn print(args: &Args, profile: &Profile, comparison: Option<&Comparison>) -> Result<(), Failure> {
    let profile =
        if args.no_links { profile.without_links() } else { profile.seen_from(&std::env::current_dir()?) };
    let table = Table::new(&profile, comparison, args.language());
    let output = std::io::stdout();
    match (args.format, comparison) {
        (Format::Human, _) => terminal::print(&table.terminal(terminal::width(&output), Style::of(&output))),
        (Format::Markdown, _) => stdout::print(&table.markdown()),
        (Format::Json, None) => stdout::print(&file::json(&profile)?),
        (Format::Json, Some(comparison)) => {
            let mut document = serde_json::to_value(&profile).map_err(Failure::harness)?;
            document["comparison"] = serde_json::json!(comparison);
            stdout::print(&format!("{document:#}\n"));
        }
    }
    Ok(())
}

fn save(args: &Args, profile: &Profile, comparison: Option<&Comparison>) -> Result<(), Failure> {
    let json = args.file();
    file::write(&json, profile, comparison, args.language())?;
    terminal::note(&format!("page: {}", json.with_extension("html").display()));
    terminal::note(&format!("saved: {} and {}", json.display(), json.with_extension("md").display()));
    Ok(())
}
