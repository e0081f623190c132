//! A suite while it is shrunk, in either notation: a list of parts, some of which are faults. Pure.
//!
//! Invariant: a draft without some parts has the other ones in their order.

use suite::{Suite, write};
use util::exit::Failure;

use super::choreography::Choreography;
use super::faults::{self, Part};

#[derive(Clone, Debug, PartialEq)]
pub struct Draft {
    pub(super) suite: Suite,
    /// The steps of a choreography, in the place of the suite's own.
    pub(super) choreography: Option<Choreography>,
}

impl From<Suite> for Draft {
    fn from(suite: Suite) -> Self {
        Self { suite, choreography: None }
    }
}

impl Draft {
    /// `text` is the file that the suite was read from.
    pub(crate) fn of(suite: Suite, text: &str) -> Result<Self, Failure> {
        let unreadable = || Failure::usage("suite.yaml does not have the steps that this run has taken");
        let choreography =
            suite.script.as_ref().map(|_| Choreography::read(&suite, text).ok_or_else(unreadable));
        Ok(Self { choreography: choreography.transpose()?, suite: Suite { script: None, ..suite } })
    }

    /// The whole file. `store` is the word after `use:`.
    pub fn text(&self, store: &str) -> String {
        let text = write::suite(&self.suite, store);
        match &self.choreography {
            Some(steps) => steps.in_suite(&text),
            None => text,
        }
    }

    /// How many faults it names. Each strike at a crash point is one.
    pub fn faults(&self) -> usize {
        self.choreography.as_ref().map_or_else(|| faults::count(&self.suite), Choreography::faults)
    }

    /// How often its faults are played.
    pub fn turns(&self) -> u32 {
        self.suite.faults.as_ref().map_or(1, |plan| plan.repeat)
    }

    pub(super) fn parts(&self) -> Vec<Part> {
        self.choreography.as_ref().map_or_else(|| faults::parts(&self.suite), Choreography::parts)
    }

    /// The draft without the parts of these numbers.
    pub(super) fn without(&self, is_gone: &dyn Fn(usize) -> bool) -> Self {
        match &self.choreography {
            Some(steps) => Self { suite: self.suite.clone(), choreography: Some(steps.without(is_gone)) },
            None => faults::without(&self.suite, is_gone).into(),
        }
    }

    /// The guesses that leave out most faults at once, the boldest first.
    pub(super) fn guesses(&self) -> Vec<(String, Self)> {
        let parts = self.parts();
        let faults: Vec<usize> = (0..parts.len()).filter(|at| parts[*at].family.is_some()).collect();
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
        for family in parts.iter().rev().filter_map(|part| part.family.as_ref()) {
            guesses
                .push((format!("`{family}` alone"), only(&|at| parts[at].family.as_ref() == Some(family))));
        }
        guesses.retain(|(_, guess)| guess.faults() < self.faults());
        guesses
    }

    /// The draft without a half of its parts, without a quarter, and so on down to one part. Then each crash point alone.
    pub(super) fn pieces(&self) -> Vec<(String, Self)> {
        let parts = self.parts();
        let sizes = std::iter::successors(Some(parts.len().div_ceil(2)), |size| {
            (*size > 1).then(|| size.div_ceil(2))
        });
        let mut pieces = Vec::new();
        for size in sizes.filter(|size| *size > 0) {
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
