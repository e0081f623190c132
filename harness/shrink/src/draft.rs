//! A suite while it is shrunk, in either notation: a list of parts, some of which are faults. Pure.
//!
//! Invariant: a draft without some parts has the other ones in their order.

use std::io;
use std::path::Path;

use script::model::Script;
use suite::{Suite, write};
use util::exit::Failure;

use super::faults::{self, Part};
use super::scenario::Scenario;
use super::waits;

/// A suite with at most this many steps can be read at a glance. A hunt reduces no further, and a longer suite is not printed.
pub const SHORT_STEPS_MAX: usize = 10;
const FITTED_STEPS: &str = "this run has played a portable scenario or a rule, as `ask`, `profile` and the gate do. raftcheck fits \
    those steps to the store and adds its own, so it cannot shrink them or move them to another store\n  to fix it: `raftcheck explain` \
    shows the violation, and `raftcheck replay` without `--store` or `--set` repeats the run";

/// The steps of a scenario, or those of `faults: steps` with the permanent fault. `None` for a mix, which draws its faults.
pub fn steps_of(suite: &Suite) -> Option<usize> {
    match (&suite.script, &suite.faults) {
        (Some(script), _) => Some(script.steps.len()),
        (None, Some(plan)) => {
            plan.mix.is_empty().then(|| plan.steps.len() + usize::from(plan.permanent.is_some()))
        }
        (None, None) => Some(0),
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Draft {
    pub suite: Suite,
    /// The steps of a scenario, in the place of the suite's own.
    pub(super) scenario: Option<Scenario>,
}

impl From<Suite> for Draft {
    fn from(suite: Suite) -> Self {
        Self { suite, scenario: None }
    }
}

impl Draft {
    /// `text` is the file that the suite was read from.
    pub(crate) fn new(suite: Suite, text: &str) -> Result<Self, Failure> {
        let read = |script: &Script| {
            // The file may happen to have as many steps as were played.
            let is_portable = suite::scenario::is_scenario(text.as_bytes());
            Scenario::read(&suite, text).filter(|_| !is_portable).ok_or_else(|| {
                Failure::usage(match is_portable || script.rule.is_some() {
                    true => FITTED_STEPS,
                    false => "suite.yaml does not have the steps that this run has taken",
                })
            })
        };
        let scenario = suite.script.as_ref().map(read);
        Ok(Self { scenario: scenario.transpose()?, suite: Suite { script: None, ..suite } })
    }

    /// The whole file. `store` is the word after `use:`.
    pub fn text(&self, store: &str) -> String {
        let text = write::suite(&self.suite, store);
        match &self.scenario {
            Some(steps) => steps.in_suite(&text),
            None => text,
        }
    }

    /// The draft as it is written to this file. The files that its nodes start from are put beside that.
    pub fn for_file(&self, file: &Path) -> io::Result<Self> {
        let mut draft = self.clone();
        crate::suite_file::carry_start_files(&mut draft.suite, file)?;
        Ok(draft)
    }

    /// How many faults it names. Each injection at a crash point counts as one.
    pub fn faults(&self) -> usize {
        self.scenario.as_ref().map_or_else(|| faults::count(&self.suite), Scenario::faults)
    }

    /// How many steps one turn has.
    pub fn steps(&self) -> usize {
        self.scenario.as_ref().map_or_else(|| steps_of(&self.suite).unwrap_or(0), |steps| steps.parts().len())
    }

    pub fn is_long(&self) -> bool {
        self.steps() > SHORT_STEPS_MAX
    }

    /// How often its faults are played.
    pub fn turns(&self) -> u32 {
        self.suite.faults.as_ref().map_or(1, |plan| plan.repeat)
    }

    pub(super) fn parts(&self) -> Vec<Part> {
        self.scenario.as_ref().map_or_else(|| faults::parts(&self.suite), Scenario::parts)
    }

    /// The draft without the parts of these numbers. The waits around a missing fault are joined.
    pub(super) fn without(&self, is_gone: &dyn Fn(usize) -> bool) -> Self {
        match &self.scenario {
            Some(steps) => Self { suite: self.suite.clone(), scenario: Some(steps.without(is_gone)) },
            None => waits::joined(&faults::without(&self.suite, is_gone)).into(),
        }
    }

    /// The draft with only some of its faults. The parts that are no faults stay.
    pub(super) fn keeping(&self, stays: &dyn Fn(&Part) -> bool) -> Self {
        let parts = self.parts();
        self.without(&|at| parts[at].class.is_some() && !stays(&parts[at]))
    }

    /// The guesses that leave out most faults at once, the boldest first.
    pub(super) fn guesses(&self) -> Vec<(String, Self)> {
        let parts = self.parts();
        let faults: Vec<usize> = (0..parts.len()).filter(|at| parts[*at].class.is_some()).collect();
        let only = |stays: &dyn Fn(usize) -> bool| self.without(&|at| faults.contains(&at) && !stays(at));
        let last = |count: usize| only(&|at| faults.iter().rev().take(count).any(|last| *last == at));
        let mut guesses =
            vec![("no fault".to_owned(), last(0)), ("the last fault alone".to_owned(), last(1))];
        if let Some(point) = parts.iter().rposition(|part| part.is_point) {
            guesses.push(("the last crash point alone".to_owned(), only(&|at| at == point)));
            guesses.push((
                "only the last crash point".to_owned(),
                only(&|at| at == point || !parts[at].is_point),
            ));
        }
        guesses.push(("the last two faults".to_owned(), last(2)));
        for class in parts.iter().rev().filter_map(|part| part.class.as_ref()) {
            let alone = self.keeping(&|part| part.class.as_ref() == Some(class));
            guesses.push((format!("`{class}` alone"), alone));
        }
        guesses.retain(|(_, guess)| guess.faults() < self.faults());
        guesses
    }

    /// The draft without a half of its parts, without a quarter, and so on down to one part. Then each crash point alone.
    pub(super) fn pieces(&self) -> Vec<(String, Self)> {
        let parts = self.parts();
        let mut sizes = Vec::new();
        let mut size = parts.len();
        while size > 0 && sizes.last() != Some(&1) {
            size = size.div_ceil(2);
            sizes.push(size);
        }
        let mut pieces = Vec::new();
        for size in sizes {
            for start in (0..parts.len()).step_by(size) {
                let words = if size == 1 { "one step less" } else { "fewer steps" };
                pieces.push((words.to_owned(), self.without(&|at| (start..start + size).contains(&at))));
            }
        }
        for point in (0..parts.len()).rev().filter(|at| parts[*at].is_point) {
            pieces
                .push(("one crash point".to_owned(), self.without(&|at| at != point && parts[at].is_point)));
        }
        pieces.retain(|(_, piece)| piece != self);
        pieces
    }
}
