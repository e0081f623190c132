//! `raftcheck try`: a first look at a store, without any suite. The work is done in the crate `preflight`, inside a sandbox.

use std::fs::{File, TryLockError};
use std::io::{BufRead, BufReader, Read};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use report::terminal;
use stores::described::UNKNOWN_VERSION;
use util::exit::{Exit, Failure};
use util::files::named;
use util::{files, shell};

use super::{builtin_suites, default_store, failure};
use crate::interrupt;
use crate::interrupt::runner;

const OUT: &str = "raftcheck-runs";
const NODES: u16 = 3;

/// The arguments of `raftcheck try`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// A store file, or the name of a built-in store [default: the store file of this folder]
    #[arg(value_name = "FILE|NAME")]
    store: Option<PathBuf>,
    /// The store, instead of the argument
    #[arg(long = "store", value_name = "FILE|NAME", conflicts_with = "store")]
    store_option: Option<PathBuf>,
    /// How many nodes to start [default: `nodes` of the store file, or 3]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=suite::NODES_MAX as i64))]
    nodes: Option<u16>,
    /// Replace a setting of the store (see `raftcheck list rules` for the bundled one)
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Where the data and the logs of the nodes go
    #[arg(long, value_name = "DIR", default_value = OUT)]
    out: PathBuf,
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let named = args.store.clone().or(args.store_option.clone());
    let store = named.clone().map_or_else(|| default_store::required("try"), Ok)?;
    let name = store.display().to_string();
    let registry = super::stores::with_file(suite::registry(), &store, &name)?;
    let suite = read(args, &name, &registry)?;
    let (directory, _lock) = util::output_folder::create(&args.out)
        .and_then(|()| claim(&args.out.join("try"), &suite.system.system))
        .map_err(|error| Failure::harness(format!("{error}; choose another place with --out DIR")))?;
    interrupt::watch()?;
    let version = runner().probe(&suite, &name)?;
    let version = if version == UNKNOWN_VERSION { String::new() } else { format!("  {version}") };
    terminal::print(&format!("{}{version}\n", suite.system.system));
    let exit = carry_out(&directory, &suite)?;
    let next = match named.is_none() && default_store::exists() {
        true => Some("raftcheck hunt".to_owned()),
        false => first_run(args, &store, suite.system.nodes, &registry),
    };
    if exit == Exit::AsExpected
        && let Some(command) = next
    {
        let command = command + &options(args);
        terminal::print(&format!("\nNow break it: {command}\n"));
    }
    Ok(exit)
}

/// The command that runs the first suite that fits the store as it was tried. One node has no partition, for example.
fn first_run(args: &Args, store: &Path, nodes: u16, registry: &suite::Registry) -> Option<String> {
    let name = store.display().to_string();
    let target = suite::Target { nodes: args.nodes, sets: args.set.clone(), ..suite::Target::store(&name) };
    // A file or folder of that name would be run instead.
    let fits = |suite: &&str| !Path::new(suite).exists() && builtin_suites::fits(suite, &target, registry);
    let suite = (nodes > 1).then_some("partition").into_iter().chain(["kill", "pause", "race"]).find(fits)?;
    Some(format!("raftcheck run {suite} --store {}", shell::path(store)))
}

/// The options that the next command needs to test the same cluster, each with a leading space.
fn options(args: &Args) -> String {
    let mut command = String::new();
    command.extend(args.nodes.map(|nodes| format!(" --nodes {nodes}")));
    command.extend(args.set.iter().map(|set| format!(" --set {}", shell::quote(set))));
    if args.out != Path::new(OUT) {
        command += &format!(" --out {}", shell::path(&args.out));
    }
    command
}

/// The smallest suite of this store: its `system` is what is tried.
fn read(args: &Args, name: &str, registry: &suite::Registry) -> Result<suite::Suite, Failure> {
    let text = format!(
        "version: 1\nname: try\nsystem: {{ use: {}, nodes: {NODES} }}\nworkload: {{ kind: register, mix: {{ read: 1, write: 1 }} }}\nduration: 1s\n",
        serde_json::Value::from(name)
    );
    let nodes = args.nodes.or_else(|| registry.system(name)?.facts.sizes.first().copied());
    let target = suite::Target { nodes, sets: args.set.clone(), ..suite::Target::store(name) };
    suite::read_for("the store", text.as_bytes(), &target, registry).map_err(|problems| {
        terminal::note(&problems.to_string());
        failure::printed(Exit::Usage)
    })
}

fn carry_out(directory: &Path, suite: &suite::Suite) -> std::io::Result<Exit> {
    rundir::plan::write_system(&directory.join(preflight::SYSTEM), &suite.system)?;
    let mut command = Command::new(runner().executable()?);
    runner().pass_secrets(&suite.system, &mut command)?;
    let mut child = command
        .arg("inside-try")
        .arg(directory)
        .args(["--parent".to_owned(), std::process::id().to_string()])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .process_group(0)
        .spawn()?;
    let registered = runner().interrupt().register(child.id());
    let said = child.stdout.take();
    let errors = child.stderr.take();
    let errors = std::thread::spawn(|| lines(errors).collect::<Vec<_>>());
    let secrets = runner().secrets(&suite.system);
    lines(said).for_each(|line| terminal::print(&format!("{}\n", secrets.mask_text(&line))));
    // An error ends the trial, so it belongs below the last entry.
    errors.join().unwrap_or_default().iter().for_each(|line| terminal::note(&secrets.mask_text(line)));
    let status = child.wait()?;
    drop(registered);
    runner().mask_files(&suite.system, directory)?;
    runs::free_zeros(directory);
    terminal::print(&format!("\n  logs      {}\n", files::shown(&directory.join("nodes"))));
    let log = directory.join(preflight::LOG);
    if log.metadata().is_ok_and(|log| log.len() > 0) {
        terminal::print(&format!("            {}, of the client programs\n", files::shown(&log)));
    }
    if interrupt::interrupted() {
        return Ok(Exit::Interrupted);
    }
    let codes = [Exit::AsExpected, Exit::Differs, Exit::Unavailable];
    Ok(codes.into_iter().find(|exit| Some(i32::from(exit.code())) == status.code()).unwrap_or(Exit::Harness))
}

/// The lines of the trial. They pass through this process, which knows the terminal.
fn lines(pipe: Option<impl Read>) -> impl Iterator<Item = String> {
    let lines = pipe.into_iter().flat_map(|pipe| BufReader::new(pipe).split(b'\n').map_while(Result::ok));
    lines.map(|line| String::from_utf8_lossy(&line).into_owned())
}

/// A directory for this trial, which is its own as long as the returned file is open. It has the name of the store, and a number
/// if another trial is using that name. On a file system without locks, the trial goes on unlocked.
fn claim(folder: &Path, store: &str) -> std::io::Result<(PathBuf, File)> {
    std::fs::create_dir_all(folder).map_err(|error| named(folder, error))?;
    let mut number = 1;
    loop {
        let name = if number == 1 { store.to_owned() } else { format!("{store}.{number}") };
        let path = folder.join(format!(".{name}.lock"));
        let lock = File::create(&path).map_err(|error| named(&path, error))?;
        if !matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            return Ok((fresh(&folder.join(name))?, lock));
        }
        number += 1;
    }
}

/// Empties the directory of a trial. What the previous one has left is not worth keeping.
fn fresh(directory: &Path) -> std::io::Result<PathBuf> {
    let made = match std::fs::remove_dir_all(directory) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => std::fs::create_dir_all(directory),
    };
    made.and_then(|()| directory.canonicalize()).map_err(|error| named(directory, error))
}
