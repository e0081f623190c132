//! The scores that the scripts of `real-stores` compute.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::Command;

use report::terminal::note;
use util::exit::{Exit, Failure};

use crate::commit::Commit;
use crate::optimised::{Build, path_with, root};

#[derive(Clone, Debug, clap::Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Args {
    /// The arguments of the script
    #[arg(allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

pub(crate) fn print_commit() {
    note(&Commit::of_checkout().map_or_else(|failure| failure.message, |commit| format!("commit {commit}")));
}

/// Replaces this process by a script of `real-stores`, which finds that build of `raftcheck` on its path. It returns only if that fails.
pub(crate) fn run(script: &str, args: &Args, build: Build) -> Result<Exit, Failure> {
    let script = root().join("real-stores").join(script);
    let mut command = Command::new(&script);
    if !args.arguments.iter().any(|argument| argument == "--help") {
        command.env("PATH", path_with(&build.raftcheck()?)?);
        print_commit();
    }
    let error = command.args(&args.arguments).exec();
    Err(Failure::harness(format!("{} cannot be started: {error}", script.display())))
}
