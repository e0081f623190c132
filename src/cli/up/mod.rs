//! `raftcheck up`: a cluster that stays up, and takes its steps from a prompt, from other terminals or from your own tests.
//!
//! Invariant: a session is a run like any other. It has a run directory, and the judge reads only that.

mod completion;
mod editor;
pub(super) mod host;
pub(super) mod program;
mod prompt;
mod socket;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use director::transcript::Opening;
use host::Host;
use judge::Judged;
use prompt::{Line, Prompt};
use report::OutputFormat;
use report::terminal;
use rundir::plan::Demands;
use rundir::{StepRecord, StepStatus};
use runs::{Guests, RunRequest, random_seed};
use serde_json::json;
use socket::Connection;
use suite::Suite;
use util::exit::{Exit, Failure};
use util::shell;

use super::{Output, failure, stores};
use crate::interrupt::{self, runner};

const EXAMPLES: &str = "\
Examples:
  raftcheck up my-kv.yaml                 a cluster, and a prompt to break it
  raftcheck up my-kv.yaml -- pytest       your own tests drive the faults
  raftcheck up --do 'isolate leader'      one step, from another terminal
  raftcheck up --attach -- redis-cli      any program, in the clients' network";

/// The arguments of `raftcheck up`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(group = clap::ArgGroup::new("guest").multiple(true).args(["attach", "steps", "socket"])
    .conflicts_with_all(["store", "store_option", "nodes", "spares", "set", "checks", "disks", "clocks", "crash_points", "stalls", "seed", "out", "save", "no_prompt", "junit"]))]
pub(super) struct Args {
    /// A store file, or the name of a built-in store [default: the store file with `default: true`, or else raftkv]
    #[arg(value_name = "FILE|NAME")]
    store: Option<PathBuf>,
    /// The store, instead of the argument
    #[arg(long = "store", value_name = "FILE|NAME", conflicts_with = "store")]
    store_option: Option<PathBuf>,
    /// The number of nodes; by default that of the store file, or 3
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=suite::NODES_MAX as i64))]
    nodes: Option<u16>,
    /// The number of further hosts, for nodes that you add later
    #[arg(long, value_name = "N", default_value = "0")]
    spares: u16,
    /// Replace a setting of the store (see `raftcheck list rules` for the bundled one)
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Make only these checks, and not all that fit
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    checks: Vec<String>,
    /// Give the nodes disks that can fail, as `power-loss` needs
    #[arg(long)]
    disks: bool,
    /// Give each node its own clock, as the fault `clock` needs
    #[arg(long)]
    clocks: bool,
    /// Watch the files of the nodes, as the fault `crash-at` needs
    #[arg(long)]
    crash_points: bool,
    /// Let steps hold single threads, as the fault `stall-thread` does
    #[arg(long)]
    stalls: bool,
    /// The seed of the nodes and the faults; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
    /// At the end, write the session as a suite
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    /// Read no input, and stay up until `raftcheck up --do quit`
    #[arg(long, conflicts_with = "command")]
    no_prompt: bool,
    #[command(flatten)]
    output: Output,
    /// Open a prompt on the running cluster, or run COMMAND in its clients' network
    #[arg(long, help_heading = "With a cluster that is up")]
    attach: bool,
    /// Send that cluster this step, or any other line of the prompt; may be repeated
    #[arg(
        long = "do",
        value_name = "STEP",
        conflicts_with = "command",
        help_heading = "With a cluster that is up"
    )]
    steps: Vec<String>,
    /// The socket of that cluster, if several clusters are up
    #[arg(long, value_name = "PATH", help_heading = "With a cluster that is up")]
    socket: Option<PathBuf>,
    /// Run this in the clients' network, instead of the prompt. Its exit code is a check
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

impl Args {
    fn store(&self) -> &Path {
        self.store_option
            .as_deref()
            .or(self.store.as_deref())
            .unwrap_or(Path::new(::stores::registry::BUNDLED.name))
    }
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    program::must_exist(&args.command)?;
    if args.attach || args.socket.is_some() || !args.steps.is_empty() {
        return attach(args);
    }
    let mut args = args.clone();
    if args.store.is_none() && args.store_option.is_none() {
        args.store = super::default_store::instead_of_bundled("up")?;
    }
    let args = &args;
    let (suite, text) = opening(args)?;
    super::can_write_runs(&args.out, [suite.title()])?;
    args.output.can_write()?;
    args.save.iter().try_for_each(|file| super::can_write("--save", file))?;
    interrupt::watch()?;
    let version = {
        let _waiting = terminal::busy(&format!("preparing {}", suite.system.system));
        runner().probe(&suite, &args.store().display().to_string())?
    };
    let request = RunRequest {
        version: &version,
        demands: Demands { crash_points: args.crash_points, ..Demands::verdict() },
        ..RunRequest::new(&suite, &text, command_line(args), args.seed.unwrap_or_else(random_seed))
    };
    let reporter = args.output.reporter(1);
    let host = Host { out: &args.out, reporter: reporter.as_ref(), format: args.output.format };
    let judged = [session(args, &host, request)?];
    rundir::layout::make_latest(&judged[0].directory);
    let saved = failure::exit_of(keep(&judged[0], args));
    reporter.judged(&shown(&judged[0], args));
    reporter.finished(&judged);
    Ok(judged[0].exit.worst(saved).worst(failure::exit_of(args.output.write_junit(&judged, &[], &[]))))
}

/// The verdict for people leaves out the waits that nobody typed, if they succeeded: the first step of a session, and those of a
/// program's client library.
fn shown(judged: &Judged, args: &Args) -> Judged {
    let mut shown = judged.clone();
    if args.output.format == OutputFormat::Human && !args.output.all_checks {
        let is_internal = |at: usize, step: &StepRecord| {
            let is_wait = step.verb() == "wait";
            step.came == StepStatus::Done && (at == 0 || is_wait && !args.command.is_empty())
        };
        let steps = judged.steps.iter().enumerate().filter(|(at, step)| !is_internal(*at, step));
        shown.steps = steps.map(|(_, step)| step.clone()).collect();
        // After typed steps, the next command is `explain`. The page has the command that repeats them.
        if args.command.is_empty() && judged.exit == Exit::Differs {
            shown.reproduce.clear();
        }
    }
    shown
}

fn opening(args: &Args) -> Result<(Suite, String), Failure> {
    let store = args.store().display().to_string();
    let registry = stores::with_file(suite::registry(), args.store(), &store)?;
    let opening = Opening {
        store: &store,
        nodes: args.nodes,
        spares: args.spares,
        sets: &args.set,
        checks: &args.checks,
    };
    opening.read(&registry).map_err(|problems| {
        failure::print_problems(&problems);
        failure::printed(Exit::Usage)
    })
}

/// The command that repeats a session. There is none for steps that were typed: the run directory repeats those.
fn command_line(args: &Args) -> String {
    if args.command.is_empty() {
        return String::new();
    }
    let mut line = format!("raftcheck up {}", shell::path(args.store()));
    line.extend(args.nodes.map(|nodes| format!(" --nodes {nodes}")));
    if args.spares > 0 {
        line += &format!(" --spares {}", args.spares);
    }
    line.extend(args.set.iter().map(|set| format!(" --set {}", shell::quote(set))));
    line.extend(args.checks.iter().map(|check| format!(" --checks {}", shell::quote(check))));
    if args.disks {
        line += " --disks";
    }
    if args.clocks {
        line += " --clocks";
    }
    if args.crash_points {
        line += " --crash-points";
    }
    if args.stalls {
        line += " --stalls";
    }
    line
}

fn session(args: &Args, host: &Host<'_>, request: RunRequest<'_>) -> Result<Judged, Failure> {
    let guests = Guests {
        is_live: true,
        has_disks: args.disks,
        has_clocks: args.clocks,
        has_stalls: args.stalls,
        command: &args.command,
        socket: None,
    };
    if !args.command.is_empty() {
        return host.with_command(request, guests);
    }
    host.with_guest(request, guests, |visit| match Prompt::new(&mut visit.connection, visit.socket) {
        Ok(mut prompt) => {
            prompt.has_stdout = args.output.format == OutputFormat::Human;
            if args.no_prompt {
                terminal::note(&format!("the cluster is up, with the socket {}", visit.socket.display()));
                prompt.watch();
            } else {
                prompt.converse();
            }
        }
        Err(failure) => drop(failure::print(failure)),
    })
}

/// Saves the session, or says where its steps are.
fn keep(judged: &Judged, args: &Args) -> Result<(), Failure> {
    let recorded = judged.directory.join("suite.yaml");
    let Some(file) = &args.save else {
        if args.command.is_empty() && judged.steps.len() > 1 && judged.exit == Exit::AsExpected {
            terminal::note(&format!("To replay it: raftcheck run {}", shell::near(&recorded)));
        }
        return Ok(());
    };
    let saved = std::fs::read_to_string(&recorded).and_then(|text| prompt::save(&text, file));
    terminal::note_unwrapped(
        saved.map_err(|error| Failure::harness(format!("the session was not saved: {error}")))?.trim_start(),
    );
    Ok(())
}

/// Visits a cluster that is up.
fn attach(args: &Args) -> Result<Exit, Failure> {
    let socket = args.socket.clone().map_or_else(socket::find, Ok)?;
    let mut connection = Connection::open(&socket)?;
    if !args.command.is_empty() {
        return Err(become_program(&mut connection, &args.command));
    }
    let last = visit(args, &mut connection, &socket)?;
    if last == Line::Quit {
        connection.ask(&json!({ "op": "leave" })).map_err(Failure::usage)?;
    }
    Ok(if last == Line::Failed { Exit::Inconclusive } else { Exit::AsExpected })
}

fn visit(args: &Args, connection: &mut Connection, socket: &Path) -> Result<Line, Failure> {
    let _quiet = terminal::quiet();
    let mut prompt = Prompt::new(connection, socket)?;
    if args.steps.is_empty() {
        interrupt::watch()?;
        return Ok(prompt.converse());
    }
    Ok(args.steps.iter().map(|step| prompt.take(step)).find(|line| *line != Line::Done).unwrap_or(Line::Done))
}

/// Returns only if the program cannot take the place of this process.
fn become_program(connection: &mut Connection, words: &[OsString]) -> Failure {
    use std::os::unix::process::CommandExt;
    let error = program::command(connection, words).map_or_else(|error| error, |mut command| command.exec());
    Failure::harness(format!("the command cannot be run: {error}"))
}
