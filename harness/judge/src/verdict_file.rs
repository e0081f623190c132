//! Reads and writes `verdict.json`.

use std::path::Path;
use std::{fs, io};

use checker::history::Recording;
use rundir::layout::RunDir;

use crate::{Judged, older_releases};

const FILE: &str = "verdict.json";

impl Judged {
    /// Reads `verdict.json`. The error names the file.
    pub fn read(dir: &RunDir) -> io::Result<Self> {
        Ok(older_releases::convert(dir.read_json(FILE)?, dir.path()))
    }

    /// Reads the `verdict.json` in a folder, even if this release cannot open the rest of its run.
    pub fn read_in(folder: &Path) -> io::Result<Self> {
        Ok(older_releases::convert(serde_json::from_slice(&fs::read(folder.join(FILE))?)?, folder))
    }

    /// Like [`Self::read`], for a caller that follows the proofs to their calls in the history of the run.
    pub fn read_with_calls(dir: &RunDir, history: &Recording) -> io::Result<Self> {
        let mut judged = Self::read(dir)?;
        judged.checks.iter_mut().for_each(|check| older_releases::convert_proof(check, history));
        Ok(judged)
    }

    pub(crate) fn write(&self, dir: &RunDir) -> io::Result<()> {
        dir.write_json(FILE, self)
    }
}
