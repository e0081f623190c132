//! Makes a finding come back, and learns which faults and which place it needs. It starts no run itself, and reads no clock.
//!
//! It tries the plainest suites, adds stalls, repeats the trigger, and drops the classes of faults that are not needed. Unlike `shrink`,
//! it wants the suite that fails most often, and not the smallest one. It may run out of time at any step, and keeps what it has then.
//!
//! Invariant: a class of faults is proven only if a suite that mostly fails has passed several times without it. The example of a
//! finding is never replaced by a run that shows a weaker anomaly.

mod forms;
#[cfg(test)]
mod tests;
mod trials;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use nemesis::traits::FaultClass;
use shrink::stalls;
use suite::Suite;

use crate::cause::Cause;
pub(crate) use forms::Forms;
use trials::Tried;
pub(crate) use trials::{Example, Outcome, Trials, Until};

const STALL: &str = FaultClass::STALL.id;
/// The runs that estimate how often a suite fails, that screen one of many, and that show that a suite does not fail.
const SAMPLE_RUNS: usize = 4;
const SCREENING_RUNS: usize = 2;
const PASSING_RUNS: usize = 3;
/// The runs of each suite with stalls at random places. Each draws others.
const RANDOM_STALL_RUNS: usize = 4;
/// The runs with and without stalls that show whether they are needed.
const COMPARISON_RUNS: usize = 6;
/// A stall under a lock makes threads queue up, and so helps a race elsewhere. Few runs cannot tell that from the true place.
const FINALISTS: usize = 2;
/// The most places and lines that are tried alone.
const PLACES_MAX: usize = 12;

pub(crate) struct Reproduced {
    /// A failing run of the best suite. `None` if that is still the finding's own.
    pub(crate) example: Option<Example>,
    pub(crate) needs: BTreeSet<String>,
    pub(crate) proven_needs: BTreeSet<String>,
    pub(crate) line: Option<String>,
    /// How many runs of the best suite have failed, if none has passed.
    pub(crate) failures_in_a_row: u64,
    /// How many runs have passed, if none has failed.
    pub(crate) vain_runs: Option<u64>,
}

struct Reproduction<'a> {
    forms: &'a Forms<'a>,
    trials: &'a dyn Trials,
    /// That of the finding.
    cause: &'a Cause,
    best: Tried,
    /// The fewest classes of faults that have shown it, without the stalls.
    needs: BTreeSet<String>,
    proven: BTreeSet<String>,
    /// Whether the plain suite without any fault has passed, with the stalls of the best one.
    passes_when_calm: bool,
    /// Whether the best suite is a plain one.
    is_plain: bool,
    /// The runs of all suites.
    passed: u64,
    has_failed: bool,
}

/// `suite` is that of the run which has shown a finding with this cause.
pub(crate) fn reproduce(suite: Suite, cause: &Cause, forms: &Forms<'_>, trials: &dyn Trials) -> Reproduced {
    let mut work = Reproduction {
        forms,
        trials,
        cause,
        best: Tried::of(&suite, []),
        needs: without_stalls(&cause.needs),
        proven: BTreeSet::new(),
        passes_when_calm: false,
        is_plain: false,
        passed: 0,
        has_failed: false,
    };
    let had_stalls = !cause.stalled_places.is_empty();
    if had_stalls {
        work.add_stalls();
    }
    // The id of a message names no faults, and a crash point says more about it than a plain suite would.
    let is_aimed = cause.is_distinctive && cause.point.is_some();
    if is_aimed && work.best.runs() == 0 {
        work.best = work.sample(&suite, SAMPLE_RUNS);
    }
    let is_settled = work.proven.contains(STALL) || (is_aimed && work.best.always_fails());
    if !is_settled {
        work.try_plainer();
        if !had_stalls {
            work.add_stalls();
        }
    }
    work.repeat_trigger();
    if !cause.is_distinctive {
        work.drop_classes();
    }
    let line = work.find_line();
    work.conclude(&suite, line)
}

fn without_stalls(classes: &BTreeSet<String>) -> BTreeSet<String> {
    classes.iter().filter(|class| *class != STALL).cloned().collect()
}

impl Reproduction<'_> {
    /// Runs each suite this often.
    fn try_all(&mut self, suites: &[Suite], runs: usize, until: Until) -> Vec<Tried> {
        let batch = Vec::from_iter(suites.iter().flat_map(|suite| std::iter::repeat_n(suite.clone(), runs)));
        let mut outcomes = if self.trials.has_time() && !batch.is_empty() {
            self.trials.run(&batch, until)
        } else {
            Vec::new()
        }
        .into_iter();
        let all = Vec::from_iter(suites.iter().map(|suite| Tried::of(suite, outcomes.by_ref().take(runs))));
        self.passed += all.iter().map(|one| one.passed as u64).sum::<u64>();
        self.has_failed |= all.iter().any(Tried::has_failed);
        all
    }

    fn sample(&mut self, suite: &Suite, runs: usize) -> Tried {
        self.try_all(std::slice::from_ref(suite), runs, Until::All).remove(0)
    }

    /// The positions of the suites that fail most often, the one that fails soonest first.
    fn screen(&mut self, suites: &[Suite], runs: usize) -> Vec<usize> {
        if suites.len() == 1 {
            return vec![0];
        }
        let tried = self.try_all(suites, runs, Until::All);
        let most = tried.iter().map(|one| one.examples.len()).max().unwrap_or(0).max(1);
        let mut best = Vec::from_iter((0..suites.len()).filter(|at| tried[*at].examples.len() == most));
        best.sort_by_key(|at| Reverse(tried[*at].merit()));
        best
    }

    /// Makes a suite the best one. It needs the faults of its runs, unless fewer of them have been enough before.
    fn take(&mut self, tried: Tried) {
        let own = tried
            .causes()
            .map(|cause| without_stalls(&cause.needs))
            .max_by_key(BTreeSet::len)
            .unwrap_or_default();
        if !self.needs.is_subset(&own) {
            self.needs = own;
        }
        self.best = tried;
    }

    /// Takes a plain suite that mostly fails. The best suite gets its first runs beside them.
    fn try_plainer(&mut self) {
        let mut suites = self.forms.plainer(&self.best.suite, &self.needs);
        let forms = suites.len();
        if self.best.runs() == 0 {
            suites.push(self.forms.until_violation.as_ref().unwrap_or(&self.best.suite).clone());
        }
        let mut tried = self.try_all(&suites, PASSING_RUNS, Until::EarlierFailsTwice);
        if let Some(own) = tried.split_off(forms).pop() {
            if own.has_failed() {
                self.best = own;
            } else {
                self.best.passed += own.passed;
            }
        }
        let is_calm = |one: &&Tried| self.forms.classes_of(&one.suite).is_empty();
        self.passes_when_calm = tried.iter().filter(is_calm).any(|one| one.passed == PASSING_RUNS);
        if let Some(plain) = self.best_plain(tried) {
            (self.needs, self.is_plain) = (self.forms.classes_of(&plain.suite), true);
            self.take(plain);
        }
    }

    /// The first of the plain suites that nearly always fails, or else the first that mostly does. A kill may show a bug in half of the
    /// runs that a partition always shows. Stalls would widen the window of that kill, and so be blamed for a bug that is no race.
    fn best_plain(&mut self, tried: Vec<Tried>) -> Option<Tried> {
        let mut fallback = None;
        for mut plain in tried {
            // Its runs were cancelled when an earlier suite had failed twice.
            if fallback.is_some() && plain.runs() < PASSING_RUNS {
                plain.add(self.sample(&plain.suite, PASSING_RUNS - plain.runs()));
            }
            if !plain.mostly_fails() || !plain.causes().any(|other| self.is_as_bad(other)) {
                continue;
            }
            if self.proven.contains(STALL) || self.forms.classes_of(&plain.suite).is_empty() {
                return Some(plain);
            }
            if plain.always_fails() {
                plain.add(self.sample(&plain.suite, SAMPLE_RUNS));
            }
            if plain.nearly_always_fails() {
                return Some(plain);
            }
            fallback.get_or_insert(plain);
        }
        fallback
    }

    /// Whether another run shows as much as the finding's own. A stale read must not take the place of a lost write.
    fn is_as_bad(&self, other: &Cause) -> bool {
        other.anomaly >= self.cause.anomaly
    }

    fn repeat_trigger(&mut self) {
        let suites = self.forms.repeated(&self.best.suite, self.cause);
        if !self.best.nearly_always_fails()
            && let Some(&chosen) = self.screen(&suites, SCREENING_RUNS).first()
        {
            let repeated = self.sample(&suites[chosen], SAMPLE_RUNS);
            if repeated.has_failed() && repeated.chance() > self.best.chance() {
                self.best = repeated;
            }
        }
    }

    /// Tries the plain suites and the best one with stalls, and keeps those only if they help.
    fn add_stalls(&mut self) {
        // A plain suite inherits the stalls of its episode, also if the violation came before the first of them.
        let inherited = self.best.places();
        if !inherited.is_empty() {
            if self.try_places(&self.best.suite.clone(), &inherited) {
                self.try_plainer();
            }
            return;
        }
        // A slow or failing disk can open the window of a race, too. The plain suite with a stall then names the true cause.
        let may_be_race = !self.is_plain && !self.cause.is_distinctive && self.forms.is_only_finding;
        if self.best.always_fails() && !may_be_race {
            return;
        }
        let suites =
            self.forms.with_stalls(&self.best.suite, self.cause, &self.needs, self.best.always_fails());
        let tried = self.try_all(&suites, RANDOM_STALL_RUNS, Until::OneFailsTwice);
        let places = tried.iter().flat_map(Tried::places).collect();
        // Of equal suites the last one is taken, so the plainest has to come last.
        let most_failing = tried.into_iter().rev().max_by_key(|one| one.examples.len());
        if most_failing.is_some_and(|one| self.try_places(&one.suite, &places)) {
            self.try_plainer();
        }
    }

    /// Compares the best of these places with no stalls at all, and takes the better suite. True if the stalls are needed.
    fn try_places(&mut self, suite: &Suite, places: &BTreeSet<String>) -> bool {
        let places = Vec::from_iter(places.iter().map(String::as_str).take(PLACES_MAX));
        if places.is_empty() {
            return false;
        }
        let alone = Vec::from_iter(places.iter().map(|place| stalls::moved_to(suite, &[place])));
        let mut suites = Vec::from_iter(
            self.screen(&alone, SCREENING_RUNS).into_iter().take(FINALISTS).map(|at| alone[at].clone()),
        );
        if suites.is_empty() {
            // Some races need a thread at each of two places.
            suites.push(stalls::moved_to(suite, &places));
        }
        suites.insert(0, self.forms.without_stalls(suite));
        let mut tried = self.try_all(&suites, COMPARISON_RUNS, Until::All);
        let without = tried.remove(0);
        let Some(with) = tried.into_iter().max_by_key(Tried::merit) else { return false };
        let is_needed = with.beats(&without);
        if is_needed {
            self.proven.insert(STALL.to_owned());
        }
        let better = if is_needed || !without.has_failed() { with } else { without };
        let is_worse = self.best.mostly_fails() && self.best.chance() > better.chance();
        if is_needed || (better.has_failed() && !is_worse) {
            self.take(better);
        }
        is_needed
    }

    /// Drops classes of faults until the suite passes without each of the others.
    fn drop_classes(&mut self) {
        let mut base = self.best.suite.clone();
        // A run may have failed before some of its faults.
        let seen = self.best.causes().map(|cause| without_stalls(&cause.needs));
        if let Some(fewest) = seen.filter(|needs| needs.is_subset(&self.needs)).min_by_key(BTreeSet::len) {
            self.needs = fewest;
        }
        let mut is_reliable = self.best.mostly_fails();
        while self.has_failed && !self.needs.is_empty() {
            let classes = Vec::from_iter(self.needs.iter().cloned());
            if classes.len() == 1 && self.passes_when_calm {
                return self.proven.extend(classes.into_iter().filter(|_| is_reliable));
            }
            let mut sets =
                Vec::from_iter(classes.iter().map(|gone| &self.needs - &BTreeSet::from([gone.clone()])));
            if classes.len() > 2 {
                sets.extend(classes.iter().map(|only| BTreeSet::from([only.clone()])));
                sets.rotate_left(classes.len());
            }
            let suites = Vec::from_iter(sets.iter().map(|set| self.forms.with_classes(&base, set)));
            let tried = self.try_all(&suites, PASSING_RUNS, Until::EarlierFailsTwice);
            let has_fewer = |(one, set): &(&Tried, &BTreeSet<String>)| {
                one.causes().any(|cause| without_stalls(&cause.needs).is_subset(set))
            };
            let Some((fewer, set)) = tried.iter().zip(&sets).find(has_fewer) else {
                let without_each = classes.iter().zip(&tried[tried.len() - classes.len()..]);
                let needed =
                    without_each.filter(|(_, without)| is_reliable && without.passed == PASSING_RUNS);
                return self.proven.extend(needed.map(|(class, _)| class.clone()));
            };
            (self.needs, base) = (set.clone(), fewer.suite.clone());
            let fewer = if fewer.always_fails() { fewer.clone() } else { self.sample(&base, SAMPLE_RUNS) };
            is_reliable = fewer.mostly_fails();
            if !fewer.examples.is_empty() && (fewer.always_fails() || fewer.chance() >= self.best.chance()) {
                self.best = fewer;
            }
        }
    }

    /// The line of the one place at which a stall always shows the finding.
    fn find_line(&mut self) -> Option<String> {
        let places = self.best.places();
        let place = places.first().filter(|_| places.len() == 1 && self.proven.contains(STALL))?;
        let lines = BTreeSet::from_iter(
            self.best.examples.iter().filter_map(|example| example.lines.get(place)).flatten().cloned(),
        );
        let lines = Vec::from_iter(lines.into_iter().take(PLACES_MAX));
        let suites = Vec::from_iter(lines.iter().map(|line| stalls::moved_to(&self.best.suite, &[line])));
        let chosen = *self.screen(&suites, 1).first()?;
        self.sample(&suites[chosen], SCREENING_RUNS).always_fails().then(|| lines[chosen].clone())
    }

    fn conclude(mut self, original: &Suite, mut line: Option<String>) -> Reproduced {
        if self.best.suite != *original && !self.best.causes().any(|other| self.is_as_bad(other)) {
            // The finding keeps its own run, and nothing that was learned from the other suite is about that run.
            (self.best, self.needs, line) = (Tried::of(original, []), self.cause.needs.clone(), None);
            self.proven.clear();
        }
        let Self { best, mut needs, proven, cause, .. } = self;
        let wanted = |example: &Example| {
            let own = example.finding.cause.as_ref().map(|cause| cause.needs.clone()).unwrap_or_default();
            let is_weaker = example.finding.cause.as_ref().is_some_and(|other| other.anomaly < cause.anomaly);
            (is_weaker, !needs.is_subset(&own) || !proven.is_subset(&own), own.len(), example.exposure_ns)
        };
        let failures_in_a_row = if best.passed == 0 { best.examples.len() as u64 } else { 0 };
        let is_changed = best.suite != *original;
        let example = best.examples.into_iter().filter(|_| is_changed).min_by_key(wanted);
        let shown = example.as_ref().and_then(|example| example.finding.cause.as_ref()).unwrap_or(cause);
        if cause.is_distinctive || !needs.is_subset(&shown.needs) {
            needs.clone_from(&shown.needs);
        }
        needs.extend(shown.needs.get(STALL).cloned());
        let vain_runs = (!self.has_failed).then_some(self.passed);
        Reproduced { proven_needs: &proven & &needs, needs, example, line, failures_in_a_row, vain_runs }
    }
}
