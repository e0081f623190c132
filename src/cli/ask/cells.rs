//! Running the cells of an entry of the catalogue.
//!
//! Invariant: each run is one of `raftcheck run`, with a run directory of its own that can be judged again. Cells run one
//! after another, those that are compared with another after it.

use std::path::Path;
use std::time::Instant;

use judge::Judged;
use report::Silent;
use runs::{RunRequest, random_seed};
use suite::Suite;
use util::exit::{Exit, Failure};
use util::shell;

use crate::interrupt;
use crate::interrupt::runner;
use catalogue::results::{CellResult, Sample};
use catalogue::{CatalogueEntry, Runs};

/// The outcome of the runs of an entry.
pub struct EntryOutcome {
    /// The worst exit code of all.
    pub exit: Exit,
    pub cells: Vec<CellResult>,
    /// Why this outcome does not cover the whole entry. `None` if it does.
    pub gap: Option<String>,
}

/// A cell that was run, for those who watch.
pub struct FinishedCell<'a> {
    pub result: &'a CellResult,
    pub exit: Exit,
    pub suite: &'a Suite,
    /// The first run that did not come out as expected, or else the first run.
    pub run: Option<&'a Judged>,
}

pub struct CellRunner<'a> {
    out: &'a Path,
    first_seed: u64,
    runs: u64,
}

impl<'a> CellRunner<'a> {
    pub fn new(out: &'a Path, seed: Option<u64>, runs: u64) -> Self {
        Self { out, first_seed: seed.unwrap_or_else(random_seed), runs }
    }

    /// Runs the cells of an entry; all of them if none is named. Fails if a named one is not there.
    pub fn entry(
        &self,
        entry: &CatalogueEntry,
        runs: &Runs,
        names: &[String],
        watch: &dyn Fn(&FinishedCell<'_>),
    ) -> Result<EntryOutcome, Failure> {
        let suites = chosen(entry, runs, names)?;
        let mut results = Vec::new();
        let mut exit = Exit::AsExpected;
        let mut gap = None;
        let mut controls: Vec<(String, Judged)> = Vec::new();
        for suite in suites {
            let (samples, shown) = self.cell(entry, runs, suite, &mut controls);
            let worst = samples.iter().fold(Exit::AsExpected, |worst, sample| worst.worst(sample.exit));
            exit = exit.worst(worst);
            let cell = suite.cell.clone().unwrap_or_default();
            let no_verdict =
                |sample: &Sample| matches!(sample.exit, Exit::Harness | Exit::Usage | Exit::Unavailable);
            if samples.iter().all(no_verdict) {
                gap.get_or_insert_with(|| format!("no run of {} came to a verdict", suite.title()));
            }
            let Some(result) = CellResult::new(&cell, &suite.expect.words(), &samples) else { continue };
            watch(&FinishedCell { result: &result, exit: worst, suite, run: shown.as_ref() });
            results.push(result);
        }
        // A run that was cut short is judged too, and what it lacks nobody knows.
        if interrupt::interrupted() {
            exit = exit.worst(Exit::Interrupted);
            gap = Some("it was interrupted".to_owned());
        }
        Ok(EntryOutcome { exit, cells: results, gap })
    }

    /// Runs a cell as often as it is to be run. Also returns the run to show.
    fn cell(
        &self,
        entry: &CatalogueEntry,
        runs: &Runs,
        suite: &Suite,
        controls: &mut Vec<(String, Judged)>,
    ) -> (Vec<Sample>, Option<Judged>) {
        let mut samples = Vec::new();
        let (mut first, mut missed) = (None, None);
        for run in 0..self.runs {
            if interrupt::interrupted() {
                break;
            }
            let seed = self.first_seed.wrapping_add(run);
            let (sample, judged) = self.one(entry, runs, suite, seed, controls);
            if let Some(judged) = judged {
                first.get_or_insert_with(|| judged.clone());
                if sample.exit != Exit::AsExpected && missed.is_none() {
                    missed = Some(judged.clone());
                }
                controls.extend(suite.cell.clone().map(|cell| (cell, judged)));
            }
            samples.push(sample);
        }
        (samples, missed.or(first))
    }

    /// Runs a suite once, without a cell to compare with.
    pub fn once(&self, entry: &CatalogueEntry, runs: &Runs, suite: &Suite) -> (Sample, Option<Judged>) {
        self.one(entry, runs, suite, self.first_seed, &[])
    }

    fn one(
        &self,
        entry: &CatalogueEntry,
        runs: &Runs,
        suite: &Suite,
        seed: u64,
        controls: &[(String, Judged)],
    ) -> (Sample, Option<Judged>) {
        let _busy = report::terminal::busy(&suite.title());
        let begun = Instant::now();
        let seconds = || begun.elapsed().as_secs_f64();
        let version = match runner().probe(suite, &entry.id) {
            Ok(version) => version,
            Err(failure) => return (Sample::failed(failure.exit, &failure.message, seconds()), None),
        };
        let cell =
            suite.cell.as_ref().map_or_else(String::new, |cell| format!(" --cell {}", shell::quote(cell)));
        let is_control =
            |(cell, judged): &&(String, Judged)| suite.control() == Some(cell) && judged.seed == seed;
        let run = RunRequest {
            version: &version,
            demands: rundir::plan::Demands::question(),
            control: controls.iter().find(is_control).map(|(_, judged)| judged),
            ..RunRequest::new(suite, runs.text, format!("raftcheck ask {}{cell}", entry.id), seed)
        };
        match runner().execute(&run, self.out, &Silent) {
            Ok(judged) => (Sample::new(&judged, seconds()), Some(judged)),
            Err(failure) => (Sample::failed(failure.exit, &failure.message, seconds()), None),
        }
    }
}

/// The cells that are meant, with those that they are compared with; all if none is named.
pub(super) fn chosen<'r>(
    entry: &CatalogueEntry,
    runs: &'r Runs,
    names: &[String],
) -> Result<Vec<&'r Suite>, Failure> {
    let suites = &runs.suite.suites;
    let cells: Vec<&str> = suites.iter().filter_map(|suite| suite.cell.as_deref()).collect();
    if let Some(unknown) = names.iter().find(|name| !cells.contains(&name.as_str())) {
        let cells = if cells.is_empty() { "no cells".to_owned() } else { cells.join(", ") };
        return Err(Failure::usage(format!("{} has no cell `{unknown}`; it has {cells}", entry.id)));
    }
    let named = |suite: &Suite| suite.cell.as_ref().is_some_and(|cell| names.contains(cell));
    let controls: Vec<&str> =
        suites.iter().filter(|suite| named(suite)).filter_map(|suite| suite.control()).collect();
    let needed = |suite: &Suite| suite.cell.as_deref().is_some_and(|cell| controls.contains(&cell));
    Ok(suites.iter().filter(|suite| names.is_empty() || named(suite) || needed(suite)).collect())
}
