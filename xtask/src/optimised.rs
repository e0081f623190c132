//! The optimised builds. A measurement of any other build would say nothing about what users get.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use util::exit::Failure;

/// The top of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
}

fn cargo(command: &str, package: &str) -> Command {
    let mut cargo = Command::new(env!("CARGO"));
    cargo
        .args([command, "--release", "--package", package, "--manifest-path"])
        .arg(root().join("Cargo.toml"));
    cargo
}

/// Replaces this process by the optimised `xtask`, with the same arguments. It returns only if that fails.
pub(crate) fn repeat_command() -> Failure {
    let error = cargo("run", "xtask").arg("--").args(std::env::args_os().skip(1)).exec();
    Failure::harness(format!("cargo cannot be started: {error}"))
}

/// Builds `raftcheck`, and returns the folder that holds it.
pub(crate) fn build_raftcheck() -> Result<PathBuf, Failure> {
    if !cargo("build", "raftcheck").status()?.success() {
        return Err(Failure::harness("raftcheck cannot be built"));
    }
    // The folders of all profiles lie side by side.
    let own = std::env::current_exe()?;
    Ok(own.parent().unwrap_or(&own).with_file_name("release"))
}
