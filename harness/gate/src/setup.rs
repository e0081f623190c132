//! How a command makes its runs, those of its measurements too.

use std::path::Path;

use judge::{Check, Judged};
use report::Reporter;
use rundir::plan::{Demands, Packets};
use runs::{RunRequest, Runner, run_files};
use util::exit::{Exit, Failure};

use crate::LoadedSuite;

#[derive(Clone, Copy)]
pub struct Setup<'a> {
    pub runner: &'a Runner,
    /// The folder for the run directories.
    pub out: &'a Path,
    pub packets: Packets,
    /// Whether the data of the nodes stays even if a run passes.
    pub keeps_data: bool,
}

impl Setup<'_> {
    /// A run of a suite that has to come to a verdict. `version` is that of its store.
    pub fn request<'l>(&self, loaded: &'l LoadedSuite, version: &'l str, seed: u64) -> RunRequest<'l> {
        let packets = if loaded.is_found { Packets::default() } else { self.packets };
        let command = loaded.command() + if packets == Packets::Captured { " --pcap" } else { "" };
        RunRequest {
            file: Some(&loaded.file),
            overrides: &loaded.target.sets,
            demands: Demands::verdict(),
            version,
            packets,
            keeps_data: self.keeps_data,
            ..RunRequest::new(&loaded.suite, &loaded.text, command, seed)
        }
    }

    /// Makes one run. A scenario that is missed gets all of its attempts, and only the last one stays.
    pub fn execute(&self, run: &RunRequest<'_>, reporter: &dyn Reporter) -> Result<Judged, Failure> {
        let mut attempts = run.suite.script.as_ref().and_then(|script| script.attempts).unwrap_or(1);
        loop {
            let judged = self.runner.execute(run, self.out, reporter)?;
            attempts -= 1;
            let is_missed = judged.exit == Exit::Inconclusive && judged.missed.is_some();
            if !is_missed
                || attempts == 0
                || self.is_interrupted()
                || judged.checks.iter().any(Check::is_violated)
            {
                return Ok(judged);
            }
            run_files::discard(&judged);
        }
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.runner.interrupt().is_requested()
    }
}
