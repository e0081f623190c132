//! Runs of suites as a part of an overview: their violations by severity and check, their cells, and what they reached together.
//!
//! Invariant: a run that a later one has replaced has its link, and counts nowhere.

use std::collections::BTreeMap;
use std::path::Path;

use checker::verdict::{Verdict, counted};
use hunt::severity::Severity;
use judge::Check;
use report::html::overview::{Cell, Finding, Part, Reach, SuiteRuns};
use rundir::layout::RunDir;
use rundir::without_numbers;
use util::exit::Exit;

use super::folder::StoredRun;

pub(super) fn part(folder: &Path, all: &[StoredRun]) -> Part {
    let runs: Vec<&StoredRun> = all.iter().filter(|run| !run.is_earlier).collect();
    let exit = runs.iter().fold(Exit::AsExpected, |worst, run| worst.worst(run.judged.exit));
    let passed = runs.iter().filter(|run| run.judged.exit == Exit::AsExpected).count();
    let total = |count: fn(&StoredRun) -> u64| {
        runs.iter().map(|run| count(run)).fold(0, u64::saturating_add).to_string()
    };
    let mut facts = vec![
        ("acknowledged calls", total(|run| run.judged.calls.ok)),
        ("faults", total(|run| run.judged.faults.installed)),
        ("leader changes", total(|run| run.judged.exercised.leader_changes.unwrap_or(0))),
        ("restarts", total(|run| run.judged.exercised.restarts.unwrap_or(0))),
    ];
    let earlier = all.iter().filter(|run| run.is_earlier);
    let failed = earlier.clone().filter(|run| run.judged.exit != Exit::AsExpected).count();
    if all.len() > runs.len() {
        facts.push((
            "earlier runs, not counted",
            format!("{}, {failed} of them not as expected", earlier.count()),
        ));
    }
    Part {
        title: "Runs".to_owned(),
        result: Some((exit, format!("{passed} of {} as expected", counted(runs.len() as u64, "runs")))),
        facts,
        findings: findings(folder, &runs),
        suites: suites(folder, all),
        reach: reach(&runs),
        notes: unchecked(&runs),
        ..Part::default()
    }
}

/// What the runs have not checked, by suite. Notes that differ only in their numbers count as one, and the first of them is shown.
fn unchecked(runs: &[&StoredRun]) -> Vec<String> {
    let mut notes: BTreeMap<(&str, String), (u64, String)> = BTreeMap::new();
    for StoredRun { judged, .. } in runs {
        let suite = judged.suite.split_once('/').map_or(judged.suite.as_str(), |(suite, _)| suite);
        let own = judged
            .exercised
            .unchecked()
            .rev()
            .map(|omission| omission.reason.why())
            .map(|note| (without_numbers(&note), note));
        for (shape, note) in BTreeMap::from_iter(own) {
            notes.entry((suite, shape)).or_insert((0, note)).0 += 1;
        }
    }
    let line = |((suite, _), (count, note))| format!("{suite}, {}: {note}", counted(count, "runs"));
    notes.into_iter().map(line).collect()
}

/// The runs of `ask` have links, and no verdict.
pub(super) fn part_of_answers(folder: &Path, runs: &[StoredRun]) -> Part {
    let note = "These runs answer questions, so they neither pass nor fail this folder.".to_owned();
    Part { title: "Questions".to_owned(), suites: suites(folder, runs), notes: vec![note], ..Part::default() }
}

/// A run belongs to one finding: that of its suite and its worst unexpected violation.
fn findings(folder: &Path, runs: &[&StoredRun]) -> Vec<Finding> {
    let mut findings: BTreeMap<(Severity, String), Finding> = BTreeMap::new();
    for run in runs {
        let severity = |check: &Check| Severity::of(check.harm());
        let worst = run
            .judged
            .checks
            .iter()
            .filter(|check| check.is_unexpected())
            .min_by_key(|check| severity(check));
        let Some(check @ Check { verdict: Verdict::Violated(found), .. }) = worst else { continue };
        let place = format!("{} was violated in {}, on {}", check.name, run.judged.suite, run.judged.cluster);
        let finding = findings.entry((severity(check), place.clone())).or_insert_with(|| {
            let (title, sentences) = match crate::cli::explain::title(&run.directory, &check.name) {
                Some(title) => (title, vec![format!("{place}."), found.summary.clone()]),
                None => (place, vec![found.summary.clone()]),
            };
            Finding { severity: severity(check).text(), title, sentences, ..Finding::default() }
        });
        finding.count += 1;
        finding.runs.push(run.link(folder));
    }
    findings.into_values().collect()
}

fn suites(folder: &Path, runs: &[StoredRun]) -> Vec<SuiteRuns> {
    let mut suites: BTreeMap<&str, Vec<Cell>> = BTreeMap::new();
    for run in runs {
        let judged = &run.judged;
        let (suite, name) = judged.suite.split_once('/').unwrap_or((&judged.suite, ""));
        let cells = suites.entry(suite).or_default();
        let is_its = |cell: &&mut Cell| {
            cell.name == name && cell.cluster == judged.cluster && cell.expect == judged.expect
        };
        match cells.iter_mut().find(is_its) {
            Some(cell) => cell.runs.push(run.link(folder)),
            None => cells.push(Cell {
                name: name.to_owned(),
                cluster: judged.cluster.clone(),
                expect: judged.expect.clone(),
                runs: vec![run.link(folder)],
            }),
        }
    }
    suites.into_iter().map(|(name, cells)| SuiteRuns { name: name.to_owned(), cells }).collect()
}

/// A count and a remark for each name.
#[derive(Default)]
struct Counts(BTreeMap<String, (u64, String)>);

impl Counts {
    fn add(&mut self, name: &str, count: u64) -> &mut String {
        let (sum, remark) = self.0.entry(name.to_owned()).or_default();
        *sum = sum.saturating_add(count);
        remark
    }

    fn things(self) -> Vec<(String, u64, String)> {
        self.0.into_iter().map(|(name, (count, remark))| (name, count, remark)).collect()
    }
}

fn reach(runs: &[&StoredRun]) -> Vec<Reach> {
    let [mut faults, mut points, mut assertions] = <[Counts; 3]>::default();
    for run in runs {
        let exercised = &run.judged.exercised;
        for (fault, count) in &exercised.struck {
            faults.add(fault, *count);
        }
        for skipped in &exercised.skipped {
            *faults.add(&skipped.fault, 0) = format!("skipped at times: {}", skipped.why);
        }
        for (assertion, is_reached) in &exercised.assertions {
            assertions.add(assertion, u64::from(*is_reached));
        }
        let Ok(record) = RunDir::open(&run.directory).and_then(|dir| dir.record()) else { continue };
        let passed = record.points.iter().map(|passed| (&passed.point, 0));
        for (point, count) in passed.chain(record.strikes.iter().map(|strike| (&strike.point, 1))) {
            points.add(point, count);
        }
    }
    vec![
        Reach::points(points.things()),
        Reach::faults(faults.things()),
        Reach::assertions("runs", assertions.things()),
    ]
}
