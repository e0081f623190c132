//! Runs the table of `rows.rs`. A test is named after all checks that share its run, so the name of a check selects its rows.
//!
//! Invariant: every cell is a real run, and a pass counts only if the check had something to examine and the whole run passes.

use testkit::Case;

use super::rows::{self, LEAKS, Row};
use crate::support::twin::{Finished, Twin};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Passed,
    Caught,
    /// The check was left out, was inconclusive or examined nothing, or the exit code contradicts it.
    Neither,
}

impl Row {
    fn cells(&self) -> impl Iterator<Item = (&'static str, &Twin, Outcome)> {
        let broken = [("mild", &self.mild, Outcome::Caught), ("severe", &self.severe, Outcome::Caught)];
        broken.into_iter().chain(self.correct.iter().map(|twin| ("correct", twin, Outcome::Passed)))
    }
}

/// A store, and the checks that must all judge it in the same way.
struct SharedRun {
    column: &'static str,
    twin: Twin,
    expected: Outcome,
    checks: Vec<&'static str>,
}

impl SharedRun {
    fn test(self) {
        let run = self.twin.run();
        for check in self.checks {
            assert_eq!(
                outcome(check, &run),
                self.expected,
                "`{check}` on {}: {}",
                self.twin.title(),
                run.done
            );
        }
    }
}

fn outcome(check: &str, run: &Finished) -> Outcome {
    let (holds, is_violated) = if check == LEAKS {
        let found = run.judged["exercised"]["leaks"]["found"].as_array();
        (found.is_some_and(Vec::is_empty), found.is_some_and(|found| !found.is_empty()))
    } else {
        let checks = run.judged["checks"].as_array().expect("checks");
        let Some(found) = checks.iter().find(|listed| listed["name"] == check) else {
            return Outcome::Neither;
        };
        let verdict = &found["verdict"];
        (verdict["verdict"] == "holds" && verdict["examined"] != 0, verdict["verdict"] == "violated")
    };
    let code_of_violation = if check == LEAKS { 99 } else { 1 };
    match run.done.code() {
        0 if holds => Outcome::Passed,
        code if code == code_of_violation && is_violated => Outcome::Caught,
        _ => Outcome::Neither,
    }
}

#[cases]
fn judges() -> Vec<Case> {
    let mut runs: Vec<SharedRun> = Vec::new();
    for row in rows::all() {
        for (column, twin, expected) in row.cells() {
            match runs.iter_mut().find(|run| run.twin == *twin && run.expected == expected) {
                Some(run) => run.checks.push(row.check),
                None => {
                    runs.push(SharedRun { column, twin: twin.clone(), expected, checks: vec![row.check] })
                }
            }
        }
    }
    let case = |(number, run): (usize, SharedRun)| {
        Case::new(format!("{number:02}_{}::{}", run.column, run.checks.join("+")), || run.test())
    };
    runs.into_iter().enumerate().map(case).collect()
}
