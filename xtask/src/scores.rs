//! The scores that the scripts of `real-stores` compute.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::Command;

use report::terminal::note;
use util::exit::Failure;

use crate::optimised::{build_raftcheck, root};

#[derive(Clone, Debug, clap::Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Args {
    /// The arguments of the script
    #[arg(allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

/// A score means nothing without the code that has made it.
pub(crate) fn print_commit() {
    let described =
        Command::new("git").args(["describe", "--always", "--dirty"]).current_dir(root()).output();
    let commit = described.ok().filter(|output| output.status.success()).map(|output| output.stdout);
    note(&format!("commit {}", String::from_utf8_lossy(commit.as_deref().unwrap_or(b"unknown")).trim()));
}

/// Replaces this process by a script of `real-stores`, which finds the optimised `raftcheck` on its path. It returns only if that fails.
pub(crate) fn run(script: &str, args: &Args) -> Failure {
    let script = root().join("real-stores").join(script);
    let mut command = Command::new(&script);
    if !args.arguments.iter().any(|argument| argument == "--help") {
        match path_with_raftcheck() {
            Ok(path) => command.env("PATH", path),
            Err(failure) => return failure,
        };
        print_commit();
    }
    let error = command.args(&args.arguments).exec();
    Failure::harness(format!("{} cannot be started: {error}", script.display()))
}

fn path_with_raftcheck() -> Result<OsString, Failure> {
    let usual = std::env::var_os("PATH").unwrap_or_default();
    std::env::join_paths([build_raftcheck()?].into_iter().chain(std::env::split_paths(&usual)))
        .map_err(Failure::harness)
}
