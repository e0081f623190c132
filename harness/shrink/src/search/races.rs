//! Finds out whether stalled threads bring a finding back, and at which place.
//!
//! Invariant: stalls count as needed only if the suite fails clearly more often or sooner with them, in new runs of both forms.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use episodes::episode::plain;
use suite::Suite;
use util::exit::Failure;

use super::Search;
use crate::candidates::{Candidate, Next};
use crate::trials::Purpose;
use crate::{CandidateSuites, faults, stalls};

/// The runs of each suite with stalls at random places. Each draws other places.
const RANDOM_STALL_RUNS: u32 = 4;
/// The runs that screen one of many places, and the most places or lines that are screened.
const SCREENING_RUNS: u32 = 2;
const PLACES_MAX: usize = 12;
/// The shortest run that screens a place. The recorded run may have failed early by luck.
const SCREENING_NS: u64 = stalls::DURATION_NS_MIN / 3;
/// A stall under a lock makes threads queue up, and so helps a race elsewhere. Few runs cannot tell that from the true place.
const FINALISTS: usize = 2;
/// The runs with and without stalls that show whether they are needed.
const COMPARISON_RUNS: u32 = 6;
/// A suite fails clearly more often than another if it has this many more failures in equally many runs. For
/// a bug that fails in half of six runs anyway, chance does that in 2 % of the cases.
const LEAD: u32 = 4;
/// The significance level of the other test, a one-sided binomial test of the failures per time.
const SIGNIFICANCE: f64 = 0.005;

impl Search<'_> {
    /// Examines the stalls that the best suite has already. Returns whether it needs them.
    pub(super) async fn locate_race(&mut self, forms: &CandidateSuites<'_>) -> Result<bool, Failure> {
        let suite = self.candidate().draft.suite.clone();
        let places =
            faults::uses(&suite).filter_map(stalls::named_places).flatten().map(str::to_owned).collect();
        self.compare_places(forms, &suite, &places).await
    }

    /// Tries the plain suites and the best one with stalls at random places. Returns whether the finding needs one of these places.
    pub(super) async fn add_stalls(&mut self, forms: &CandidateSuites<'_>) -> Result<bool, Failure> {
        let suites = forms.with_stalls(&self.candidate().draft.suite);
        let numbers = self.enter("stalls at random places", suites);
        let next = |candidates: &[Candidate]| {
            let lacks_runs = |number: &&usize| {
                !candidates[**number].is_refused && candidates[**number].begun() < RANDOM_STALL_RUNS
            };
            match numbers.iter().find(lacks_runs) {
                // A passing run takes much longer than a failing one, so nobody waits for the others.
                _ if numbers.iter().any(|number| candidates[*number].rate.failed > 1) => Next::Done,
                Some(&number) => Next::Run(number),
                None => Next::Wait,
            }
        };
        self.table.run_until_done(Purpose::Search, &numbers, &next).await?;
        let tried = || numbers.iter().map(|number| &self.table.candidates[*number]);
        let places = tried().flat_map(|candidate| candidate.stalls.keys().cloned()).collect();
        // Of equal suites the first one is taken, which is the plainest.
        let Some(best) = tried().min_by_key(|candidate| Reverse(candidate.rate.failed)) else {
            return Ok(false);
        };
        self.compare_places(forms, &best.draft.suite.clone(), &places).await
    }

    /// Compares the best of these places with no stalls at all, and takes the better suite. Returns whether the stalls are needed.
    async fn compare_places(
        &mut self,
        forms: &CandidateSuites<'_>,
        suite: &Suite,
        places: &BTreeSet<String>,
    ) -> Result<bool, Failure> {
        if places.is_empty() {
            return Ok(false);
        }
        let places = Vec::from_iter(places.iter().map(String::as_str).take(PLACES_MAX));
        let (suite, best) = self.screen_with_any_clients(suite, &places).await?;
        let finalists = best.into_iter().take(FINALISTS);
        let suite = &stalls::prolonged(&suite, stalls::DURATION_NS_MIN);
        let mut suites = Vec::from_iter(finalists.map(|place| stalls::moved_to(suite, &[place])));
        if suites.is_empty() {
            // Some races need a thread at each of two places.
            suites.push(stalls::moved_to(suite, &places));
        }
        if let [only] = &suites[..] {
            suites.push(stalls::with_longer_hold(only));
        }
        let without = self.table.fresh("no stalls", forms.without_stalls(suite).into());
        let with = self.enter("stalls at the best place", suites);
        self.table.sample(Purpose::Search, &[&[without], &with[..]].concat(), COMPARISON_RUNS).await?;
        let all = &self.table.candidates;
        let with = with.into_iter().min_by_key(|number| rank(&all[*number])).unwrap_or(without);
        let is_needed = beats(&all[with], &all[without]);
        let better = if is_needed || all[without].rate.failed == 0 { with } else { without };
        let (own, other) = (&self.candidate().rate, &all[better].rate);
        if is_needed || (other.failed > 0 && !(own.mostly_fails() && own.share() > other.share())) {
            self.goal.iter_mut().for_each(|goal| goal.needs_stalls = is_needed);
            self.take(better);
        }
        Ok(is_needed)
    }

    /// Finds the line of the one place at which a stall always shows the finding.
    pub(super) async fn find_line(&mut self) -> Result<(), Failure> {
        let Candidate { draft, stalls, .. } = self.candidate();
        if stalls.len() != 1 || !self.goal.as_ref().is_some_and(|goal| goal.needs_stalls) {
            return Ok(());
        }
        let (suite, lines) = (draft.suite.clone(), Vec::from_iter(stalls.values().flatten().cloned()));
        let lines = Vec::from_iter(lines.iter().map(String::as_str).take(PLACES_MAX));
        let Some(&line) = self.screen(&suite, &lines, 1).await?.0.first() else { return Ok(()) };
        let number = self.table.fresh("a stall at one line", stalls::moved_to(&suite, &[line]).into());
        self.table.sample(Purpose::Search, &[number], SCREENING_RUNS).await?;
        if let Some(goal) = self.goal.as_mut().filter(|_| self.table.candidates[number].rate.always_fails()) {
            goal.line = Some(line.to_owned());
        }
        Ok(())
    }

    /// Screens the places with the clients of the suite, and then with few clients unless a place has always failed. Returns the
    /// better suite, and its best places.
    async fn screen_with_any_clients<'p>(
        &mut self,
        suite: &Suite,
        places: &[&'p str],
    ) -> Result<(Suite, Vec<&'p str>), Failure> {
        let usual = stalls::prolonged(suite, SCREENING_NS);
        let few = plain::with_few_clients(&usual);
        let (best, failures) = self.screen(&usual, places, SCREENING_RUNS).await?;
        if failures < SCREENING_RUNS && few != usual {
            let (best_with_few, failures_with_few) = self.screen(&few, places, SCREENING_RUNS).await?;
            if failures_with_few > failures {
                return Ok((few, best_with_few));
            }
        }
        Ok((usual, best))
    }

    /// Tries each place alone. Returns those that fail most often, the one that fails soonest first, and their number of failures.
    async fn screen<'p>(
        &mut self,
        suite: &Suite,
        places: &[&'p str],
        runs: u32,
    ) -> Result<(Vec<&'p str>, u32), Failure> {
        let alone = places.iter().map(|place| stalls::moved_to(suite, &[place])).collect();
        let numbers = self.enter("a stall at one place", alone);
        self.table.sample(Purpose::Search, &numbers, runs).await?;
        let mut tried =
            Vec::from_iter(numbers.iter().map(|number| &self.table.candidates[*number]).zip(places));
        tried.sort_by_key(|(candidate, _)| rank(candidate));
        let most = tried.first().map_or(0, |(best, _)| best.rate.failed);
        tried.retain(|(candidate, _)| candidate.rate.failed == most.max(1));
        Ok((tried.into_iter().map(|(_, place)| *place).collect(), most))
    }

    /// The numbers of new candidates for these suites.
    fn enter(&mut self, words: &str, suites: Vec<Suite>) -> Vec<usize> {
        suites.into_iter().map(|suite| self.table.fresh(words, suite.into())).collect()
    }
}

/// The best candidate comes first. Of those that fail equally often, that is the one that fails sooner.
fn rank(candidate: &Candidate) -> (Reverse<u32>, u64) {
    (Reverse(candidate.rate.failed), candidate.exposure_ns)
}

/// Whether a suite fails clearly more often or sooner than another one that sometimes passes.
fn beats(with: &Candidate, without: &Candidate) -> bool {
    // A run without a result might have failed.
    let (mine, theirs) = (with.rate.failed, COMPARISON_RUNS.saturating_sub(without.rate.passed()));
    // At equal rates, each failure falls into the time of this suite with its share of the whole time.
    let share = with.exposure_ns as f64 / (with.exposure_ns + without.exposure_ns).max(1) as f64;
    mine > theirs && (mine >= theirs + LEAD || binomial_tail(mine + theirs, mine, share) <= SIGNIFICANCE)
}

/// The probability that at least `least` of these trials succeed.
fn binomial_tail(trials: u32, least: u32, chance: f64) -> f64 {
    let ways = |count: u32| (0..count).map(|at| f64::from(trials - at) / f64::from(at + 1)).product::<f64>();
    (least..=trials)
        .map(|count| ways(count) * chance.powi(count as i32) * (1.0 - chance).powi((trials - count) as i32))
        .sum()
}
