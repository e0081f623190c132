//! The commit that is measured. A figure means nothing without the code that has made it.

use std::fmt;
use std::process::Command;

use util::exit::Failure;

use crate::optimised::root;

/// The files that `cargo xtask measure` writes. They change no figure, so one part can follow another without a commit.
const NOT_CODE: [&str; 2] = [":!*.md", ":!docs/evidence"];

pub(crate) struct Commit {
    pub(crate) hash: String,
    /// Whether the code differs from the commit.
    pub(crate) has_changes: bool,
}

impl Commit {
    pub(crate) fn of_checkout() -> Result<Self, Failure> {
        let changes =
            git(&[&["status", "--porcelain", "--untracked-files=no", "--"], &NOT_CODE[..]].concat())?;
        Ok(Self { hash: git(&["rev-parse", "--short=8", "HEAD"])?, has_changes: !changes.is_empty() })
    }
}

impl fmt::Display for Commit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`{}", self.hash, if self.has_changes { " with changes" } else { "" })
    }
}

fn git(arguments: &[&str]) -> Result<String, Failure> {
    let why = match Command::new("git").args(arguments).current_dir(root()).output() {
        Ok(output) if output.status.success() => {
            return Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned());
        }
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => format!("git cannot be started: {error}"),
    };
    Err(Failure::harness(format!("the commit is unknown ({why})")))
}
