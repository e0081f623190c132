//! The command line: what can be typed, and which file does it. `xtask` builds its commands from the public modules.

pub mod amount;
pub mod ask;
mod builtin_suites;
pub mod check;
mod check_docs;
pub mod child;
mod default_store;
mod demo;
mod doctor;
mod explain;
pub mod failure;
mod finding;
mod functions;
mod generate;
mod help;
mod hunt;
mod init;
mod kept_suites;
mod list;
mod model;
mod overview;
mod profile;
mod reference;
mod run;
mod setting_text;
pub mod stores;
mod summary;
mod try_store;
mod up;

use std::path::{Path, PathBuf};

use clap::builder::Styles;
use clap::builder::styling::{AnsiColor, Effects};
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use judge::{Judged, Omission};
pub use report::OutputFormat;
use report::{Reporter, Style, terminal};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::prelude::*;
use util::exit::{Exit, Failure};
use util::{files, stdout};

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Green.on_default().effects(Effects::BOLD))
    .usage(AnsiColor::Green.on_default().effects(Effects::BOLD))
    .literal(AnsiColor::Cyan.on_default().effects(Effects::BOLD))
    .placeholder(AnsiColor::Cyan.on_default());

/// Breaks real processes of a replicated store and checks what its clients saw.
#[derive(Parser)]
#[command(name = "raftcheck", version, styles = STYLES, max_term_width = help::WIDTH)]
pub struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Ask "is it safe if...?", and get the answer of a real run
    Ask(ask::Args),
    /// Measure a store under every kind of fault, as one table
    Profile(profile::Args),
    /// Write a first store file, or a first suite
    Init(init::Args),
    /// Try a store of your own: start it, call it, kill its leader
    Try(try_store::Args),
    /// Run suites of faults, and judge what the clients saw
    Run(run::Args),
    /// Search for violations with many short runs of random faults
    Hunt(hunt::Args),
    /// Start a cluster, and break it by hand or from your own tests
    Up(up::Args),
    /// Show the timeline of a violation: faults, leaders, calls and logs
    Explain(explain::Args),
    /// Write one page for a folder of runs, or a bug report for a run
    Report(overview::Args),
    /// Repeat a recorded run, and count how often it fails again
    Replay(hunt::replay::Args),
    /// Reduce a failed run to the smallest suite that still fails
    Shrink(hunt::shrink::Args),
    /// Judge a recorded run again, or a history of another tool
    Check(check::Args),
    /// Sum up recorded runs and hunts for a CI server
    Summary(summary::Args),
    /// Write a history whose verdict is known
    Generate(generate::Args),
    /// See raftcheck find a bug, in 10 seconds
    Demo(demo::Args),
    /// List the built-in suites, stores, workloads, faults and checks
    List(list::Args),
    /// Test this host, and tell you how to fix each problem
    Doctor(doctor::Args),
    /// Print the JSON schema of suites or store files
    Schema {
        /// Print the schema of store files instead
        #[arg(long)]
        store: bool,
    },
    /// Print a completion script for a shell
    Completions {
        /// Which shell
        shell: clap_complete::Shell,
    },
    /// Write the manual pages
    Man {
        /// Their folder, such as ~/.local/share/man/man1
        dir: PathBuf,
    },
    /// Run one node of the bundled Raft KV
    #[command(
        override_usage = "raftcheck node --id <NODE> --members <NODE=IP,...>\n         --data-dir <DIR> [OPTIONS]"
    )]
    Node(raftkv::node::Args),
    /// Run one node of another bundled design, such as Paxos
    #[command(
        override_usage = "raftcheck design-node <DESIGN> --id <ID> --members <MEMBERS>\n         --data-dir <DATA_DIR> [OPTIONS]"
    )]
    DesignNode(designs::Args),
    /// Run a program that speaks the protocol of Maelstrom, as one node
    #[command(hide = true)]
    MaelstromHost { settings: String, command: Vec<String> },
    /// Run the services of one node
    #[command(hide = true)]
    NodeServices { headers: String, command: Vec<String> },
    /// Run a program of a container image, as one node
    #[command(hide = true)]
    InImage { settings: String, command: Vec<String> },
    /// Run a command, and kill every process that it leaves behind
    #[command(hide = true)]
    Guard { command: Vec<String> },
    /// Edit the files of a stopped node
    #[command(hide = true)]
    NodeEdit(raftkv::offline::Args),
    /// Carry out the plan of a run directory inside a sandbox
    #[command(hide = true)]
    Record(recording::Args),
    /// Try the store of a directory inside a sandbox
    #[command(hide = true)]
    InsideTry(preflight::Args),
}

impl Command {
    /// What the status line says until the command names a phase of its own. A command that prompts, streams to standard output
    /// or enters a sandbox has none.
    fn activity(&self) -> Option<&'static str> {
        Some(match self {
            Command::Try(_) => "trying the store",
            Command::Run(_) | Command::Demo(_) | Command::Replay(_) => "running",
            Command::Hunt(_) => "hunting",
            Command::Shrink(_) => "shrinking",
            Command::Check(_) => "judging",
            Command::Explain(_) | Command::Report(_) | Command::Summary(_) => "reading the runs",
            _ => return None,
        })
    }
}

/// The settings that `run` and `check` share.
#[derive(Clone, Debug, clap::Args)]
pub struct Output {
    /// How to print results
    #[arg(long, value_enum, default_value = "human")]
    pub format: OutputFormat,
    /// Also write a JUnit report
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Show every check, threshold and step, also those that went as expected
    #[arg(long = "verbose", alias = "all-checks", overrides_with = "all_checks")]
    pub all_checks: bool,
}

/// How a command prints that has rows, and no runs.
#[derive(Clone, Debug, clap::Args)]
pub struct Rows {
    /// How to print results
    #[arg(long, value_enum, default_value = "human")]
    format: RowFormat,
    #[arg(long, hide = true, conflicts_with = "format")]
    json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum RowFormat {
    /// For people
    Human,
    /// One JSON object for each row
    #[value(alias = "jsonl")]
    Json,
}

impl Rows {
    pub fn is_json(&self) -> bool {
        self.json || self.format == RowFormat::Json
    }
}

/// The definition of the whole command line, with its help arranged for display.
pub fn command() -> clap::Command {
    help::arrange(Cli::command(), help::Length::Full)
}

/// Whether `raftcheck` has a command of this name, also a hidden one.
pub fn has_command(name: &std::ffi::OsStr) -> bool {
    name.to_str().is_some_and(Command::has_subcommand)
}

/// Parses the arguments and carries the command out.
pub fn main() -> Exit {
    main_of(help::arrange(Cli::command(), help::Length::asked_by(std::env::args_os())), carry_out)
}

/// Parses the arguments as `command` defines them, carries them out, and prints any failure.
pub fn main_of<T: FromArgMatches>(command: clap::Command, carry_out: fn(T) -> Result<Exit, Failure>) -> Exit {
    runs::interrupt::stop_ignoring_ctrl_c();
    let exit = match command.try_get_matches().and_then(|matches| T::from_arg_matches(&matches)) {
        Ok(cli) => util::panics::contain(|| carry_out(cli)).flatten().unwrap_or_else(failure::print),
        // The user asked for help or for the version.
        Err(error) if !error.use_stderr() => {
            stdout::note(error.print());
            Exit::AsExpected
        }
        Err(error) => {
            let message = error.render();
            let is_coloured = Style::of(&std::io::stderr()) == Style::Ansi;
            let coloured = || util::printable::with_own_colours(&message.ansi().to_string());
            terminal::note(if is_coloured { coloured() } else { message.to_string() }.trim_end());
            Exit::Usage
        }
    };
    let written =
        stdout::finish().map_err(|error| Failure::harness(format!("the output is incomplete: {error}")));
    exit.worst(failure::exit_of(written))
}

fn carry_out(cli: Cli) -> Result<Exit, Failure> {
    if !matches!(cli.command, Command::Node(_) | Command::NodeEdit(_)) {
        log();
    }
    if matches!(cli.command, Command::Node(_) | Command::DesignNode(_) | Command::Record(_)) {
        // These run an event loop on this thread.
        util::allocator::reuse_small_blocks();
    }
    if matches!(cli.command, Command::Record(_) | Command::InsideTry(_)) {
        ::stores::secrets::receive()?;
    }
    let _busy = cli.command.activity().map(terminal::busy);
    match cli.command {
        Command::Ask(args) => ask::main(&args),
        Command::Profile(args) => profile::main(&args).map_err(failure::unless_interrupted),
        Command::Init(args) => init::main(&args),
        Command::Try(args) => try_store::main(&args),
        Command::Run(args) => run::main(&args),
        Command::Hunt(args) => hunt::main(&args).map_err(failure::unless_interrupted),
        Command::Replay(args) => hunt::replay::main(&args).map_err(failure::unless_interrupted),
        Command::Shrink(args) => hunt::shrink::main(&args).map_err(failure::unless_interrupted),
        Command::Up(args) => up::main(&args),
        Command::Explain(args) => explain::main(&args),
        Command::Report(args) => overview::main(&args),
        Command::Check(args) => check::main(&args),
        Command::Generate(args) => generate::main(&args),
        Command::Demo(args) => demo::main(&args),
        Command::List(args) => list::main(&args),
        Command::Doctor(args) => doctor::main(&args),
        Command::Schema { store } => Ok(list::schema(store)),
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut command(), "raftcheck", &mut script);
            stdout::print(&String::from_utf8_lossy(&script));
            Ok(Exit::AsExpected)
        }
        Command::Summary(args) => summary::main(&args),
        Command::Man { dir } => outcome_of(
            std::fs::create_dir_all(&dir)
                .and_then(|()| clap_mangen::generate_to(command(), &dir))
                .map_err(|error| format!("{}: {error}", dir.display())),
        ),
        Command::Node(args) => outcome_of(raftkv::node::run(args)),
        Command::DesignNode(args) => outcome_of(designs::run(&args)),
        Command::MaelstromHost { settings, command } => {
            outcome_of(::stores::described::maelstrom::host::run(&settings, &command))
        }
        Command::NodeServices { headers, command } => {
            end_node(::stores::described::services::run(&headers, &command))
        }
        Command::InImage { settings, command } => {
            end_node(image::enter(&settings, &command).map(|never| match never {}))
        }
        Command::Guard { command } => runs::guard::main(&command),
        Command::NodeEdit(args) => outcome_of(raftkv::offline::run(&args)),
        Command::Record(args) => Ok(recording::main(&args)),
        Command::InsideTry(args) => Ok(preflight::main(&args)),
    }
}

/// Sends warnings to standard error. RAFTCHECK_LOG chooses other levels: `debug`, or `warn,cluster=trace`.
pub fn log() {
    let asked = std::env::var("RAFTCHECK_LOG").ok().and_then(|text| text.parse().ok());
    let filter = asked.unwrap_or_else(|| Targets::new().with_default(tracing::Level::WARN));
    tracing_subscriber::registry()
        .with(tracing_subscriber::fmt::layer().with_writer(|| terminal::StandardError))
        .with(filter)
        .init();
}

/// Exits a process that stands in for a node: with its exit code, or as a shell does that cannot run a command.
fn end_node(code: std::io::Result<i32>) -> ! {
    std::process::exit(code.unwrap_or_else(|error| {
        terminal::note(&format!("error: {error}"));
        127
    }))
}

/// An error of a command that gives no verdict is a failure of the harness.
fn outcome_of(result: Result<(), impl std::fmt::Display>) -> Result<Exit, Failure> {
    result.map(|()| Exit::AsExpected).map_err(Failure::harness)
}

/// How many things go on at the same time: 1 to 64.
pub fn jobs(text: &str) -> Result<usize, String> {
    text.parse()
        .ok()
        .filter(|jobs| (1..=64).contains(jobs))
        .ok_or_else(|| "not a number from 1 to 64".to_owned())
}

impl Output {
    /// The reporter that was asked for. `runs` is how many there will be.
    pub fn reporter(&self, runs: usize) -> Box<dyn Reporter> {
        if self.all_checks {
            self.format.reporter_of_all_checks(runs)
        } else {
            report::reporter(self.format, runs)
        }
    }

    /// Fails if the JUnit report could not be written: better now than after all runs.
    fn can_write(&self) -> Result<(), Failure> {
        self.junit.as_deref().map_or(Ok(()), |path| can_write("--junit", path))
    }

    /// Writes the JUnit report, if one was asked for.
    fn write_junit(&self, all: &[Judged], not_run: &[Omission], gaps: &[Omission]) -> Result<(), Failure> {
        let Some(path) = &self.junit else { return Ok(()) };
        report::write_junit(path, all, not_run, gaps)
            .map_err(|error| Failure::harness(format!("the JUnit report could not be written: {error}")))
    }
}

/// Fails if the file of an option could not be written.
fn can_write(option: &str, path: &Path) -> Result<(), Failure> {
    files::can_replace(path).map_err(|error| {
        Failure::harness(format!("{option} cannot be written, so nothing was started: {error}"))
    })
}

/// Fails if no run directory of these suites could be made.
pub fn can_write_runs(out: &Path, suites: impl IntoIterator<Item = String>) -> Result<(), Failure> {
    let suites: std::collections::BTreeSet<String> = suites.into_iter().collect();
    suites.iter().try_for_each(|suite| files::can_hold_directories(&out.join(suite))).map_err(|error| {
        Failure::harness(format!(
            "run directories cannot be made: {error}; choose another place with --out DIR"
        ))
    })
}
