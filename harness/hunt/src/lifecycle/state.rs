//! Derives the state of a finding from its observations. Pure.
//!
//! The rules:
//!
//! * A finding that the newest command has seen is new, still failing, or back again if it was fixed in between.
//! * A store counts as changed only if the finding has never failed on it. Otherwise the finding may just be rare.
//! * The passes of all commands on one changed store add up. One pass makes the finding gone, so that its old failures no longer count.
//!   It is fixed once luck hardly explains the passes.
//! * "Fixed" belongs to the stores whose passes have earned it. On any other store the finding stays gone, and needs all passes again.
//! * Passes at substitutes for a crash point count only if no run has met the point itself, and each substitute has had its turn.

use std::collections::BTreeSet;

use judge::Item;
use runs::StoreMatch;

use super::observation::{Observation, Observed};
use super::review::{Outcome, StoreChange, SuiteRuns};
use super::{FindingState, Review, Timestamp, rate};

/// One review for each suite that the newest command knew. `all` are the observations of one finding, in the order of their commands.
pub(super) fn reviews(all: &[&Observation]) -> Vec<Review> {
    debug_assert!(all.is_sorted_by_key(|observation| observation.command), "the commands are in order");
    let all = without_repetitions(all);
    let Some(newest) = commands(&all).rfind(|command| has_result(command)) else { return Vec::new() };
    // An older release has stored its conclusions, which stand until a later command has a result.
    let mut stored = Vec::new();
    for observation in newest {
        if let Observed::Reviewed { review } = &observation.result {
            stored.push(Review { tested: observation.store.clone(), ..(**review).clone() });
        }
    }
    if !stored.is_empty() {
        return stored;
    }
    let retests = newest.iter().filter(|observation| observation.is_of_retest());
    let mut suites: BTreeSet<Option<&str>> =
        retests.map(|observation| observation.finding.suite_name()).collect();
    if suites.is_empty() {
        suites.insert(newest[0].finding.suite_name());
    }
    suites.into_iter().filter_map(|suite| review(&all, suite)).collect()
}

/// Drops the observations of `shrink` and `replay` that add nothing, because their build was the last to be
/// tested and is already known to have the bug.
fn without_repetitions<'o>(all: &[&'o Observation]) -> Vec<&'o Observation> {
    let mut kept: Vec<&Observation> = Vec::new();
    for one in all {
        let is_here = |other: &&Observation| is_same_store(other.store.as_deref(), one.store.as_deref());
        let is_known =
            kept.last().is_some_and(is_here) && kept.iter().any(|other| other.shows_bug() && is_here(other));
        if one.result != Observed::Reproduced || !is_known {
            kept.push(one);
        }
    }
    kept
}

fn commands<'a, 'o>(all: &'a [&'o Observation]) -> impl DoubleEndedIterator<Item = &'a [&'o Observation]> {
    all.chunk_by(|one, other| one.command == other.command)
}

fn has_result(command: &[&Observation]) -> bool {
    command.iter().any(|observation| !matches!(observation.result, Observed::Declared { .. }))
}

/// Whether two fingerprints belong to the same build.
/// On a host that does not show what the nodes load, equal fingerprints are the best evidence that there is.
pub(super) fn is_same_store(one: Option<&str>, other: Option<&str>) -> bool {
    (one.is_some() && one == other) || compare(one, other) == StoreMatch::Same
}

fn compare(one: Option<&str>, other: Option<&str>) -> StoreMatch {
    one.zip(other).map_or(StoreMatch::Unknown, |(one, other)| StoreMatch::of(one, other))
}

fn review(all: &[&Observation], suite: Option<&str>) -> Option<Review> {
    // A failure is a fact about the store, whichever suite has shown it.
    let own: Vec<&Observation> = all
        .iter()
        .copied()
        .filter(|observation| observation.shows_bug() || observation.finding.suite_name() == suite)
        .collect();
    let mut life = Life::default();
    let mut review: Option<Review> = None;
    for command in commands(&own) {
        life.add(command);
        if !has_result(command) {
            continue;
        }
        let next = life.review(command, suite);
        if next.state() == FindingState::Fixed {
            life.fix(command[0].command, next.tested.clone());
        }
        // A command that did not run the suite keeps what the command before it has found out, except a fix of another store.
        let may_keep = |last: &Review| life.fixed_in.is_empty() || last.tested == next.tested;
        let is_idle = command.iter().all(|observation| observation.result == Observed::NotRun)
            && next.store == StoreChange::Changed;
        let keeps_last =
            review.as_ref().is_some_and(|last| is_idle && may_keep(last) && last.outcome == Outcome::Gone);
        if !keeps_last {
            review = Some(next);
        }
    }
    review.map(|review| Review { last_fix: life.last_fix, ..review })
}

/// What the commands so far have shown.
#[derive(Default)]
struct Life<'o> {
    seen: Vec<&'o Observation>,
    /// The stores on which the finding was fixed since its last failure. The suites of older releases do not name theirs.
    fixed_in: Vec<Option<String>>,
    has_regressed: bool,
    last_fix: Option<Timestamp>,
}

impl<'o> Life<'o> {
    fn add(&mut self, command: &[&'o Observation]) {
        self.seen.extend(command);
        let has_failed = command.iter().any(|observation| observation.shows_bug());
        if has_failed && !self.fixed_in.is_empty() {
            self.fixed_in.clear();
            self.has_regressed = true;
        }
        for observation in command {
            let declared = match &observation.result {
                Observed::Declared { state } => *state,
                Observed::Reviewed { review } => review.state(),
                _ => continue,
            };
            match declared {
                FindingState::Fixed if !has_failed => {
                    self.fix(observation.command, observation.store.clone())
                }
                FindingState::BackAgain => (self.fixed_in, self.has_regressed) = (Vec::new(), true),
                _ => {}
            }
        }
    }

    fn fix(&mut self, time: Timestamp, store: Option<String>) {
        if self.fixed_in.is_empty() {
            (self.has_regressed, self.last_fix) = (false, Some(time));
        }
        self.fixed_in.push(store);
    }

    fn failures(&self) -> impl DoubleEndedIterator<Item = &'o Observation> {
        self.seen.iter().copied().filter(|observation| observation.shows_bug())
    }

    /// Compares a store with those on which the finding had failed before this command.
    fn change(&self, store: Option<&str>, command: Timestamp) -> StoreChange {
        let earlier = self.failures().filter(|observation| observation.command < command);
        let matches: Vec<StoreMatch> =
            earlier.map(|observation| compare(observation.store.as_deref(), store)).collect();
        match matches.last() {
            _ if matches.contains(&StoreMatch::Same) => StoreChange::Unchanged,
            Some(StoreMatch::Different) => StoreChange::Changed,
            _ => StoreChange::Unknown,
        }
    }

    /// The review after the newest command, which has been added.
    fn review(&self, command: &[&Observation], suite: Option<&str>) -> Review {
        let own = command
            .iter()
            .rfind(|observation| observation.is_of_retest() && observation.finding.suite_name() == suite);
        let newest = own.unwrap_or(&command[0]);
        let (finding, store) = (&newest.finding, newest.store.as_deref());
        let change = self.change(store, newest.command);
        let has_failed = command.iter().any(|observation| observation.shows_bug());
        // Passes add up only where they can prove something.
        let pool = if change == StoreChange::Changed && !has_failed { &self.seen[..] } else { command };
        let here: Vec<&Observation> = pool
            .iter()
            .copied()
            .filter(|observation| is_same_store(observation.store.as_deref(), store))
            .collect();
        let failed = command
            .iter()
            .filter(|observation| matches!(observation.result, Observed::Failed { .. }))
            .count() as u64;
        let runs = SuiteRuns { failed, ..count_runs(&here) };
        let was_fixed = !self.fixed_in.is_empty();
        let was_fixed_here = self.fixed_in.iter().any(|fixed| is_same_store(fixed.as_deref(), store));
        let passes_needed = if was_fixed_here { 0 } else { rate::passes_needed(finding.rate) };
        let outcome = match change {
            _ if has_failed => Outcome::CameBack,
            StoreChange::Changed if failed == 0 && (was_fixed || runs.passed > 0) => Outcome::Gone,
            _ => Outcome::NotSeen,
        };
        let is_proven = runs.passed >= passes_needed && (runs.passed > 0 || runs.without_evidence == 0);
        let state = match outcome {
            Outcome::Gone if is_proven => FindingState::Fixed,
            _ if command.iter().all(|observation| observation.finding.is_accepted) => FindingState::Accepted,
            Outcome::CameBack if self.has_regressed => FindingState::BackAgain,
            Outcome::CameBack if self.seen.len() == command.len() && own.is_none() => FindingState::New,
            Outcome::CameBack => FindingState::StillFailing,
            Outcome::Gone | Outcome::NotSeen => FindingState::NotReproduced,
        };
        let review = Review {
            id: finding.id.clone(),
            found_in: self.failures().next().and_then(|first| first.store.clone()),
            outcome,
            store: change,
            runs,
            state: Some(state),
            title: finding.title.clone(),
            same_as: finding.same_as.clone(),
            suite: finding.suite.clone(),
            before: finding.rate,
            passes_needed,
            fixed_elsewhere: was_fixed && outcome == Outcome::Gone && runs.passed < passes_needed,
            tested: newest.store.clone(),
            rerun: finding.rerun.clone(),
            ..Review::default()
        };
        with_details(review, command, &here)
    }
}

/// Whether a run has met the crash point or the moment of the suite. It is then not gone, even if other runs never came to it.
pub(super) fn has_met_aim(runs: &[&Observation]) -> bool {
    let has_missed = |observation: &Observation| {
        observation
            .omission()
            .is_some_and(|omission| matches!(omission.item, Item::CrashPoint(_)) && !omission.is_unreached())
    };
    runs.iter().any(|observation| {
        observation.substitute().is_none() && (observation.is_pass() || has_missed(observation))
    })
}

/// Counts the runs on one store that did not fail.
fn count_runs(runs: &[&Observation]) -> SuiteRuns {
    let count = |is_it: &dyn Fn(&Observation) -> bool| {
        runs.iter().filter(|observation| is_it(observation)).count() as u64
    };
    let substitutes = || runs.iter().filter_map(|observation| observation.substitute());
    let tried: BTreeSet<&String> = substitutes().map(|substitute| &substitute.name).collect();
    let do_substitutes_count =
        !has_met_aim(runs) && substitutes().all(|substitute| tried.len() >= substitute.of);
    let passed = count(&|one| one.is_pass() && (do_substitutes_count || one.substitute().is_none()));
    SuiteRuns {
        passed,
        failed: 0,
        unreached: count(&|one| {
            one.substitute().is_none() && one.omission().is_some_and(|why| why.is_unreached())
        }),
        nearest: substitutes().count() as u64,
        without_evidence: count(&|one| one.is_pass() || one.omission().is_some()) - passed,
    }
}

/// Adds what the sentence of a review needs. None of it changes the state.
fn with_details(mut review: Review, command: &[&Observation], here: &[&Observation]) -> Review {
    for observation in command {
        if let Observed::CameBack { found_as, count } = &observation.result {
            review.found_as.insert(found_as.clone());
            review.count = review.count.saturating_add(*count);
        }
    }
    review.count = review.count.max(u64::from(review.outcome == Outcome::CameBack));
    for observation in here {
        if let Observed::Passed { milliseconds, .. } = observation.result {
            review.run_milliseconds = Some(milliseconds);
        }
        match (observation.substitute(), observation.omission()) {
            (Some(substitute), _) if !review.nearest.contains(&substitute.name) => {
                review.nearest.push(substitute.name.clone())
            }
            (None, Some(omission)) => {
                if let suite::NotTested::NotReached { what } = &omission.reason {
                    review.unreached = Some(what.clone());
                }
                review.omission = Some(omission.clone());
            }
            _ => {}
        }
    }
    review
}
