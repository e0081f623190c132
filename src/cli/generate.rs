//! `raftcheck generate history`: a history whose verdict is known, to try a checker on.

use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, IsTerminal, Write};
use std::path::PathBuf;

use checker::generate::{self, EdnWriter, Settings, Values};
use checker::history::formats::Specification;
use checker::history::jsonl;
use checker::properties::names::LINEARIZABLE;
use clap::ValueEnum;
use report::terminal;
use util::exit::{Exit, Failure};

use super::model::{self, ModelOption};

/// The arguments of `raftcheck generate`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    #[command(subcommand)]
    what: What,
}

#[derive(Clone, Debug, clap::Subcommand)]
enum What {
    /// Write a history whose verdict is known; the verdict goes to standard error
    History(HistoryArgs),
}

#[derive(Clone, Debug, clap::Args)]
struct HistoryArgs {
    /// The kind of store
    #[arg(long, default_value = "register", value_parser = model::named())]
    model: ModelOption,
    /// How many operations
    #[arg(long, default_value = "1000", value_parser = clap::value_parser!(u64).range(1..))]
    operations: u64,
    /// How many clients at once
    #[arg(long, default_value = "10", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    clients: u32,
    /// The share of operations whose outcome is unknown
    #[arg(long, default_value = "0%", value_name = "PERCENT", value_parser = percent)]
    unknown: f64,
    /// How many keys
    #[arg(long, default_value = "1", value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    keys: u32,
    /// The number of different values, or `unique` to write each value only once
    #[arg(long, default_value = "unique", value_name = "unique|N", value_parser = values)]
    values: Values,
    /// The bug to put into the history
    #[arg(long, value_enum, default_value = "none")]
    violation: Violation,
    /// The seed of the random choices. The same seed gives the same bytes
    #[arg(long, default_value = "1")]
    seed: u64,
    /// The file to write; standard output if not given
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// history.jsonl of raftcheck, or history.edn of Jepsen [default: jsonl; edn for list-append]
    #[arg(long, value_enum)]
    format: Option<Format>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Violation {
    /// It is linearizable
    None,
    /// One read returns the value from before an acknowledged change
    Stale,
    /// An acknowledged change never takes effect
    Lost,
    /// Two changes take effect in the opposite order
    Reordered,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    Jsonl,
    Edn,
}

fn percent(text: &str) -> Result<f64, String> {
    let number = text.strip_suffix('%').and_then(|number| number.parse::<f64>().ok());
    match number.filter(|percent| (0.0..=100.0).contains(percent)) {
        Some(percent) => Ok(percent / 100.0),
        None => Err("a share is between 0% and 100%, such as 5%".to_owned()),
    }
}

fn values(text: &str) -> Result<Values, String> {
    match (text, text.parse()) {
        ("unique", _) => Ok(Values::Unique),
        (_, Ok(count)) if count > 0 => Ok(Values::Few(count)),
        _ => Err("write `unique`, or the number of different values".to_owned()),
    }
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let What::History(args) = &args.what;
    let format = match (args.model, args.format) {
        (ModelOption::ListAppend, Some(Format::Jsonl)) => {
            return Err(Failure::usage("--format jsonl has no transactions; list-append is written as edn"));
        }
        (ModelOption::ListAppend, _) => Format::Edn,
        (_, format) => format.unwrap_or(Format::Jsonl),
    };
    // Before a file that exists is written over.
    settings(args).check().map_err(Failure::usage)?;
    let out: Box<dyn Write> = match &args.out {
        None => Box::new(io::stdout().lock()),
        Some(path) => Box::new(
            File::create(path).map_err(|error| Failure::usage(format!("{}: {error}", path.display())))?,
        ),
    };
    let _busy = (args.out.is_some() || !io::stdout().is_terminal()).then(|| terminal::busy("generating"));
    let sink = Sink { out: BufWriter::new(out), error: None };
    match args.model {
        ModelOption::ListAppend => transactions(args, sink),
        _ => history(args, format, sink),
    }?;
    Ok(Exit::AsExpected)
}

fn settings(args: &HistoryArgs) -> Settings {
    Settings {
        model: match args.model {
            ModelOption::Of(specification) => specification,
            // Transactions have a generator of their own, to which the model means nothing.
            ModelOption::Auto | ModelOption::ListAppend | ModelOption::RwRegister => Specification::Append,
        },
        operations: args.operations,
        clients: args.clients,
        unknown: args.unknown,
        keys: args.keys,
        values: args.values,
        violation: match args.violation {
            Violation::None => None,
            Violation::Stale => Some(generate::Violation::Stale),
            Violation::Lost => Some(generate::Violation::Lost),
            Violation::Reordered => Some(generate::Violation::Reordered),
        },
        seed: args.seed,
    }
}

fn history(args: &HistoryArgs, format: Format, mut sink: Sink) -> Result<(), Failure> {
    let mut jsonl = jsonl::Writer::new();
    let mut edn = EdnWriter::new(args.keys);
    let mut line = String::new();
    if format == Format::Jsonl {
        jsonl.header(&mut line);
    }
    let truth = generate::generate(&settings(args), &mut |event| {
        match format {
            Format::Jsonl => jsonl.event(event, &mut line),
            Format::Edn => edn.event(event, &mut line),
        }
        sink.write(&line);
        line.clear();
    });
    finish(truth, sink, LINEARIZABLE, "operations")?;
    if format == Format::Edn && args.keys > 1 {
        terminal::note("note: its values are [key value], so judge it with --independent");
    }
    Ok(())
}

fn transactions(args: &HistoryArgs, mut sink: Sink) -> Result<(), Failure> {
    let truth = generate::transactions(&settings(args), &mut |line| sink.write(line));
    finish(truth, sink, "strict-serializable", "transactions")
}

/// Where the lines go, until that fails.
struct Sink {
    out: BufWriter<Box<dyn Write>>,
    error: Option<io::Error>,
}

impl Sink {
    fn write(&mut self, line: &str) {
        if self.error.is_none() {
            self.error = self.out.write_all(line.as_bytes()).err();
        }
    }

    fn finish(mut self) -> io::Result<()> {
        self.error.map_or_else(|| self.out.flush(), Err)
    }
}

/// Ends the file, and says what was generated.
fn finish(
    truth: Result<generate::Truth, generate::Impossible>,
    sink: Sink,
    property: &str,
    unit: &str,
) -> Result<(), Failure> {
    let truth = truth.map_err(Failure::usage)?;
    match sink.finish() {
        // The reader has seen enough.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(()),
        Err(error) => return Err(Failure::harness(format!("the history could not be written: {error}"))),
        Ok(()) => {}
    }
    let verdict = match &truth.violation {
        None => property.to_owned(),
        Some(proof) => format!("not {property}: {proof}"),
    };
    terminal::note(&format!(
        "truth: {verdict} ({} {unit}, {} of them unknown)",
        truth.operations, truth.unknown
    ));
    Ok(())
}
