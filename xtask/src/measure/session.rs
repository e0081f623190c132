//! What one measurement works with: its sample, its folder, and the programs that it starts and installs.
//!
//! Invariant: the output of a program is used only if that program has ended with an exit code that stands for a verdict.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

use nix::libc::{SIGINT, SIGTERM};
use serde::de::DeserializeOwned;
use util::exit::{Exit, Failure};
use util::files;

use super::plan::Sample;
use crate::optimised::{path_with, root};

pub(super) struct Session {
    pub(super) sample: Sample,
    /// The stores are installed below this folder, and stay there.
    pub(super) work: PathBuf,
    /// The folder of this measurement, in which its programs start. It begins empty.
    pub(super) folder: PathBuf,
    pub(super) porcupine: Option<PathBuf>,
    /// The stores that could not be installed.
    pub(super) not_run: Vec<String>,
    /// What a developer has to look into although the figures are true, as a clause.
    pub(super) alarm: Option<String>,
    raftcheck: PathBuf,
    path: OsString,
}

impl Session {
    pub(super) fn new(name: &str, work: &Path, raftcheck: &Path, sample: Sample) -> Result<Self, Failure> {
        let work = std::path::absolute(work)?;
        let folder = work.join("measured").join(name);
        let emptied = if folder.exists() { fs::remove_dir_all(&folder) } else { Ok(()) };
        emptied.and_then(|()| fs::create_dir_all(&folder)).map_err(|error| files::named(&folder, error))?;
        let (path, raftcheck) = (path_with(raftcheck)?, raftcheck.to_owned());
        Ok(Self { sample, work, folder, porcupine: None, not_run: Vec::new(), alarm: None, raftcheck, path })
    }

    pub(super) fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.current_dir(&self.folder).env("PATH", &self.path).stdin(Stdio::null());
        // make-table would prefer this variable to the path.
        command.env_remove("RAFTCHECK");
        command
    }

    pub(super) fn raftcheck(&self) -> Command {
        self.command(&self.raftcheck)
    }

    /// A script of the repository.
    pub(super) fn script(&self, path: &str) -> Command {
        self.command(root().join(path))
    }

    /// A task of this program, which stays in the build of this process.
    pub(super) fn xtask(&self) -> Result<Command, Failure> {
        let mut command = self.command(std::env::current_exe()?);
        command.args(cfg!(debug_assertions).then_some("--unoptimised"));
        Ok(command)
    }

    /// The standard output of a command that ends with one of these codes.
    pub(super) fn output(&self, command: &mut Command, codes: &[i32]) -> Result<String, Failure> {
        let output = command.stderr(Stdio::inherit()).output();
        let output = output.map_err(|error| files::named(Path::new(command.get_program()), error))?;
        self.check(command, output.status, codes)?;
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Shows the output of a benchmark, and returns what it writes for its option `--totals`.
    pub(super) fn totals<T: DeserializeOwned>(
        &self,
        command: &mut Command,
        codes: &[i32],
    ) -> Result<T, Failure> {
        let folder = tempfile::tempdir()?;
        let file = folder.path().join("totals.json");
        self.output(command.arg("--totals").arg(&file).stdout(Stdio::inherit()), codes)?;
        let no_totals = |_| Failure::harness(format!("{} has ended without totals", name_of(command)));
        parse(&fs::read_to_string(&file).map_err(no_totals)?)
    }

    fn check(&self, command: &Command, status: ExitStatus, codes: &[i32]) -> Result<(), Failure> {
        if status.code().is_some_and(|code| codes.contains(&code)) {
            return Ok(());
        }
        let is_interrupted = status.code() == Some(130) || matches!(status.signal(), Some(SIGINT | SIGTERM));
        let exit = if is_interrupted { Exit::Interrupted } else { Exit::Harness };
        let (name, folder) = (name_of(command), self.folder.display());
        Err(Failure::new(
            exit,
            format!("{name} has ended without a verdict ({status}). Its files are in {folder}"),
        ))
    }

    /// Runs the command that installs a store, and says whether it has succeeded. If not, the store is noted as not run.
    pub(super) fn install(&mut self, store: &str, command: &mut Command) -> Result<bool, Failure> {
        if self.not_run.iter().any(|name| name == store) {
            return Ok(false);
        }
        match self.output(command, &[0]) {
            Ok(_) => Ok(true),
            Err(failure) if failure.exit == Exit::Interrupted => Err(failure),
            Err(_) => {
                report::terminal::note(&format!(
                    "{store} is not run: {} cannot install it",
                    name_of(command)
                ));
                self.not_run.push(store.to_owned());
                Ok(false)
            }
        }
    }

    /// Installs a subject of real-stores/benchmark/bugs.toml.
    pub(super) fn install_subject(&mut self, subject: &str) -> Result<bool, Failure> {
        let mut script = self.script("real-stores/benchmark/score.py");
        self.install(subject, script.args(["--install-only", "--only", subject, "--work"]).arg(&self.work))
    }

    /// Installs the Debian packages of a store for the whole system.
    pub(super) fn install_packages(&mut self, store: &str, packages: &[&str]) -> Result<bool, Failure> {
        let mut bash = self.command("bash");
        bash.args(["-ec", r#"source "$0"; install_missing "$@""#]).arg(root().join(".ci/common.sh"));
        self.install(store, bash.args(packages))
    }

    /// The failure of a measurement that has no store to run.
    pub(super) fn nothing_installed(&self) -> Failure {
        Failure::new(
            Exit::Inconclusive,
            format!("not run, because {} cannot be installed", self.not_run.join(", ")),
        )
    }
}

fn name_of(command: &Command) -> String {
    let program = Path::new(command.get_program());
    program.file_name().unwrap_or_default().display().to_string()
}

pub(super) fn parse<T: DeserializeOwned>(json: &str) -> Result<T, Failure> {
    serde_json::from_str(json)
        .map_err(|error| Failure::harness(format!("its result cannot be read: {error}")))
}
