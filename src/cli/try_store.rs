//! `raftcheck try`: a first look at a store, without any suite. The work is done in `crate::trial`, inside a sandbox.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use std::os::unix::process::CommandExt;

use crate::exit::Exit;
use crate::interrupt;
use crate::{shell, stdout, suite, trial};

/// The arguments of `raftcheck try`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// A store file, or the name of a built-in store
    #[arg(value_name = "FILE|NAME")]
    store: PathBuf,
    /// How many nodes to start
    #[arg(long, default_value = "3", value_parser = clap::value_parser!(u16).range(1..=9))]
    nodes: u16,
    /// Choose a setting of the store file
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Where the data and the logs of the nodes go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
}

/// Tries a store.
pub(super) fn main(args: &Args) -> Exit {
    let suite = match read(args) {
        Ok(suite) => suite,
        Err(exit) => return exit,
    };
    let version = match crate::recording::probe(&suite) {
        Ok(Ok(version)) => version,
        Ok(Err(unavailable)) => return fail(&unavailable.to_string(), Exit::Unavailable),
        Err(why) => return fail(&why, Exit::Usage),
    };
    stdout::print(&format!("{}  {version}\n", suite.system.system));
    if let Err(error) = interrupt::watch() {
        return fail(&format!("cannot watch for signals: {error}"), Exit::Harness);
    }
    match carry_out(args, &suite) {
        Ok(exit) => {
            if exit == Exit::AsExpected {
                let store = shell::path(&args.store);
                stdout::print(&format!("\nNow break it: raftcheck run partition --store {store}\n"));
            }
            exit
        }
        Err(error) => fail(&error.to_string(), Exit::Harness),
    }
}

fn fail(message: &str, exit: Exit) -> Exit {
    eprintln!("error: {message}");
    exit
}

/// The smallest suite of this store: its `system` is what is tried.
fn read(args: &Args) -> Result<suite::Suite, Exit> {
    let name = args.store.display().to_string();
    let vocabulary = super::stores::with_file(suite::vocabulary(), &args.store, &name)?;
    let text = format!(
        "version: 1\nname: try\nsystem: {{ use: {}, nodes: {} }}\nworkload: {{ kind: register, mix: {{ read: 1, write: 1 }} }}\nduration: 1s\n",
        serde_json::Value::from(name.as_str()),
        args.nodes
    );
    let read = suite::read_file_for(
        suite::Replaced::store(&name),
        "the store",
        text.as_bytes(),
        &args.set,
        &vocabulary,
    );
    read.map(|(mut file, _)| file.suites.swap_remove(0)).map_err(|problems| {
        eprintln!("{problems}");
        Exit::Usage
    })
}

fn carry_out(args: &Args, suite: &suite::Suite) -> std::io::Result<Exit> {
    let directory = fresh(&args.out.join("try").join(&suite.system.system))?;
    std::fs::write(directory.join(trial::SYSTEM), serde_json::to_vec_pretty(&suite.system)?)?;
    let mut child = Command::new(crate::runs::executable()?)
        .arg("inside-try")
        .arg(&directory)
        .args(["--parent".to_owned(), std::process::id().to_string()])
        .stdin(Stdio::null())
        .process_group(0)
        .spawn()?;
    let registered = interrupt::register(child.id());
    let status = child.wait()?;
    drop(registered);
    stdout::print(&format!("  logs      {}\n", directory.join("nodes").display()));
    if interrupt::interrupted() {
        return Ok(Exit::Interrupted);
    }
    let codes = [Exit::AsExpected, Exit::Differs, Exit::Unavailable];
    Ok(codes.into_iter().find(|exit| Some(i32::from(exit.code())) == status.code()).unwrap_or(Exit::Harness))
}

/// A directory for this trial. The one before is removed: a look leaves nothing that somebody would want to keep.
fn fresh(directory: &Path) -> std::io::Result<PathBuf> {
    match std::fs::remove_dir_all(directory) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error),
        _ => std::fs::create_dir_all(directory)?,
    }
    directory.canonicalize()
}
