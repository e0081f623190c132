//! The build that is measured. Any but the optimised one says nothing about what users get, and serves only to try a tool.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use util::exit::Failure;

/// The top of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("xtask lies in the repository")
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Build {
    Optimised,
    Unoptimised,
}

impl Build {
    fn cargo(self, command: &str, package: &str) -> Command {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args([command, "--package", package, "--manifest-path"]).arg(root().join("Cargo.toml"));
        cargo.args((self == Self::Optimised).then_some("--release"));
        // `cargo run` has set these for xtask. The build script of `ring` watches them, so nearly all crates would be compiled again.
        for (name, _) in std::env::vars_os() {
            if ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|own| name.to_string_lossy().starts_with(own)) {
                cargo.env_remove(name);
            }
        }
        cargo
    }

    /// Replaces this process by the optimised `xtask` with the same arguments, unless it is the wanted build already.
    pub(crate) fn switch_to(self) -> Result<(), Failure> {
        if self == Self::Unoptimised || !cfg!(debug_assertions) {
            return Ok(());
        }
        let error = self.cargo("run", "xtask").arg("--").args(std::env::args_os().skip(1)).exec();
        Err(Failure::harness(format!("cargo cannot be started: {error}")))
    }

    /// Builds `raftcheck`, and returns its path.
    pub(crate) fn raftcheck(self) -> Result<PathBuf, Failure> {
        if !self.cargo("build", "raftcheck").status()?.success() {
            return Err(Failure::harness("raftcheck cannot be built"));
        }
        // The folders of all profiles lie side by side.
        let own = std::env::current_exe()?;
        let profile = if self == Self::Optimised { "release" } else { "debug" };
        Ok(own.parent().unwrap_or(&own).with_file_name(profile).join("raftcheck"))
    }
}

/// A value of `PATH` on which scripts and store files find this program first.
pub(crate) fn path_with(program: &Path) -> Result<OsString, Failure> {
    let usual = std::env::var_os("PATH").unwrap_or_default();
    std::env::join_paths(
        program.parent().map(Path::to_owned).into_iter().chain(std::env::split_paths(&usual)),
    )
    .map_err(Failure::harness)
}
