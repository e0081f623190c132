//! The violations that the steps of a scenario have stated.
//!
//! Invariant: such a step counts only if the step log has it. Its proof is what the steps that it names have seen.

use checker::verdict::{Actor, Evidence};
use rundir::StepRecord;
use script::model::Verb;
use suite::Suite;

use crate::{Check, NODES_STAY_UP, RECOVERS, expected, violated};

/// The checks that no suite names, and that are judged after the others.
const OF_EVERY_RUN: [&str; 2] = [RECOVERS, NODES_STAY_UP];

/// Adds those of the checks that a suite can name.
pub(super) fn add(suite: &Suite, taken: &[StepRecord], checks: &mut Vec<Check>) {
    add_where(suite, taken, checks, |check| !OF_EVERY_RUN.contains(&check));
}

pub(super) fn add_of_every_run(suite: &Suite, taken: &[StepRecord], checks: &mut Vec<Check>) {
    add_where(suite, taken, checks, |check| OF_EVERY_RUN.contains(&check));
}

/// A violation that a check has found by itself stays.
fn add_where(suite: &Suite, taken: &[StepRecord], checks: &mut Vec<Check>, is_wanted: fn(&str) -> bool) {
    let Some(script) = &suite.script else { return };
    script.walk(&mut |step| {
        let Verb::Violation { check, proof, .. } = &step.verb else { return };
        if !is_wanted(check) {
            return;
        }
        let Some(at) = taken.iter().position(|record| record.line == step.line && record.step == step.text)
        else {
            return;
        };
        let last = |label: &String| taken[..at].iter().rfind(|record| record.label.as_ref() == Some(label));
        let evidence = proof.iter().filter_map(last).map(evidence).collect();
        let stated = Check::new(check, expected(check, suite), violated(taken[at].seen.clone(), evidence));
        match checks.iter_mut().find(|known| known.name == *check) {
            Some(known) if known.is_violated() => {}
            Some(known) => *known = stated,
            None => checks.push(stated),
        }
    });
}

fn evidence(step: &StepRecord) -> Evidence {
    Evidence::event(step.t, Actor::other("the scenario"), step.text())
}
