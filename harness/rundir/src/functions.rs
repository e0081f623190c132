//! The functions that a run of a hunt has reached. The file only carries them from the run to its hunt, which removes it.

use std::path::Path;
use std::{fs, io};

pub use cluster::stalls::{FunctionCoverage, FunctionGroup};
use serde::{Deserialize, Serialize};
use util::files;

const FILE: &str = "functions.json";

/// The coverage of a run, or why its programs have no functions.
pub type Watched = Result<FunctionCoverage, NoCoverage>;

/// A run in which no server with functions was seen.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NoCoverage {
    pub why: String,
    /// Whether any function has had a breakpoint anyway, for example in a server that crashed before it was seen.
    pub had_breakpoints: bool,
}

pub fn write_of_run(run: &Path, watched: &Watched) -> io::Result<()> {
    files::replace(&run.join(FILE), &serde_json::to_vec(watched)?)
}

/// Reads and removes the file. A run that was killed has none.
pub fn take_of_run(run: &Path) -> Option<Watched> {
    let watched = crate::layout::parse_file(&run.join(FILE)).ok();
    let _ = fs::remove_file(run.join(FILE));
    watched
}

/// Writes the file of `Plan::covered_functions`.
pub fn write_covered(file: &Path, coverage: &FunctionCoverage) -> io::Result<()> {
    files::replace(file, &serde_json::to_vec(&coverage.only_reached())?)
}

/// Without that file, a run only watches more functions than it has to.
pub fn read_covered(file: &Path) -> FunctionCoverage {
    crate::layout::parse_file(file).unwrap_or_default()
}
