//! The user's own application, as a store file names it: a load that runs beside the faults, and invariants of its data.

use std::io;
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::Child;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::printed::Printed;

/// How the names of [`LoadSetting::folder`] and [`LoadSetting::link`] begin.
pub const LOAD_FOLDER_PREFIX: &str = ".raftcheck-load-";
/// How long the output of a program that has ended may take to arrive.
const OUTPUT_LIMIT: Duration = Duration::from_millis(200);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoadFacts {
    pub has_prepare: bool,
    /// The exit codes with which the load says that the store is wrong.
    pub violation_codes: Vec<i32>,
}

/// What a command of a load gets from its run.
#[derive(Clone, Debug)]
pub struct LoadSetting {
    pub variables: Vec<(String, String)>,
    /// A folder below `{shared}`, and a short path under which the command sees it. The path of a socket has at most 107 bytes.
    pub folder: PathBuf,
    pub link: PathBuf,
}

/// One of the two commands of a load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoadCommand {
    Prepare,
    Run,
}

/// When a request has to get its expected answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Holds {
    #[default]
    Always,
    AfterRecovery,
    /// After the recovery, all nodes give the same answer.
    Equal,
    /// The request is a condition for steps, and no answer to it is a violation.
    Sometimes,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvariantFacts {
    pub name: String,
    pub holds: Holds,
    /// The request and its expected answer, for people.
    pub request: String,
    pub expected: String,
}

/// What a node has said to the request of an invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InvariantAnswer {
    /// The part of the answer that counts.
    Fits(String),
    Differs(String),
    /// The store has answered with an error.
    Error(String),
    /// Why there is no answer.
    Silent(String),
}

impl InvariantAnswer {
    /// `None` unless the request has succeeded.
    pub fn text(&self) -> Option<&str> {
        match self {
            Self::Fits(text) | Self::Differs(text) => Some(text),
            Self::Error(_) | Self::Silent(_) => None,
        }
    }

    pub fn fits(&self) -> bool {
        matches!(self, Self::Fits(_))
    }
}

/// A running command of a load. Dropping it kills all its processes.
pub struct LoadProcess {
    /// `None` once it is reaped.
    child: Option<Child>,
    output: Printed,
}

impl LoadProcess {
    /// The child has to lead its own process group.
    pub(crate) fn new(child: Child, output: Printed) -> Self {
        Self { child: Some(child), output }
    }

    /// The exit code, if it has ended just now. A signal is encoded as a shell encodes it. Its other processes are killed.
    pub fn exit_code(&mut self) -> io::Result<Option<i32>> {
        let Some(child) = &mut self.child else { return Ok(None) };
        // SAFETY: all zeros are a valid `siginfo_t`.
        let mut exited: libc::siginfo_t = unsafe { std::mem::zeroed() };
        let flags = libc::WEXITED | libc::WNOHANG | libc::WNOWAIT;
        // SAFETY: a plain system call, after which the field is set or still zero. It reaps nothing, so the group stays that of the child.
        if unsafe { libc::waitid(libc::P_PID, child.id(), &mut exited, flags) == 0 && exited.si_pid() == 0 } {
            return Ok(None);
        }
        self.signal(libc::SIGKILL);
        let status = self.child.take().map(|mut child| child.wait()).transpose()?;
        Ok(status.map(|status| status.code().unwrap_or(128 + status.signal().unwrap_or_default())))
    }

    pub fn terminate(&self) {
        self.signal(libc::SIGTERM);
    }

    /// The last lines that a command has printed before its end.
    pub fn last_lines(&self, count: usize) -> Vec<String> {
        self.output.wait(OUTPUT_LIMIT);
        self.output.last_lines(count)
    }

    fn signal(&self, signal: libc::c_int) {
        if let Some(child) = &self.child {
            // SAFETY: a plain system call. The child is not reaped yet, so its group is its own.
            unsafe { libc::kill(-(child.id() as i32), signal) };
        }
    }
}

impl Drop for LoadProcess {
    fn drop(&mut self) {
        self.signal(libc::SIGKILL);
        self.child.take().map(|mut child| child.wait());
    }
}
