//! Decides which draft is tried next, and which one becomes the result.
//!
//! Every smaller draft gets one run before any gets a second, and one that has failed gets its next runs at once. So the best result
//! so far is at hand whenever the time ends. Invariant: no result of [`shrink`] has more faults, more turns or a longer duration than
//! the run had. A hunt may add turns and stalls, because it wants the suite that fails most often: see `reliable`.

mod races;
mod reliable;
#[cfg(test)]
mod reliable_tests;

use std::collections::BTreeSet;

use checker::verdict::counted;
use runs::run_pool::Rate;
use suite::Suite;
use util::exit::{Exit, Failure};

use self::reliable::Goal;
pub use self::reliable::{FIRST_RATE_RUNS, Reliable, make_reliable};
use super::candidates::{Candidate, CandidateTable, Limits, Listener, Next};
use super::draft::Draft;
use super::recorded_faults::RecordedFaults;
use super::shrunk::{Need, Shrunk, Without};
use super::trials::{Purpose, Trials};
use super::{faults, sections, simplify};

/// A draft that fails less often is made stronger, if that is possible.
const GOOD_RATE: f64 = 0.85;
/// The share of the failure rate that a smaller draft must keep, and the share for a draft that is only
/// easier to read.
const KEPT_BY_SMALLER: f64 = 0.65;
const KEPT_BY_SIMPLER: f64 = 0.85;
/// The result gets this many runs before it is measured without each of its faults. If none of them fails,
/// the result was chosen by luck.
const FIRST_RUNS: u32 = 5;
/// The fewest and the most runs that measure the result without one of its faults.
const ROW_RUNS: std::ops::RangeInclusive<u32> = 3..=8;
/// The crash points that are tried in the place of a kill.
const HITS_MAX: usize = 3;
/// A smaller draft that is good enough is wrongly given up with this probability.
const WRONG_REFUSAL_CHANCE: f64 = 0.1;
/// The lowest failure rate that `clean_runs_to_refuse` assumes. A lower rate would need too many runs.
const ASSUMED_RATE_MIN: f64 = 0.2;
/// A draft gets at most this many runs for each failure that it needs, besides its allowed misses.
const RUNS_PER_FAILURE: u32 = 3;
/// A draft needs one failure, and one more for each of these numbers of runs that fits into the time.
const AFFORDABLE_RUNS: [f64; 2] = [10.0, 40.0];
/// While the best draft has never failed, a stronger one needs at most this many failures.
const FIRST_FAILURES_MAX: u32 = 2;
/// A stronger draft must raise the rate by this much.
const RATE_GAIN_MIN: f64 = 0.1;
/// A step is taken back if the draft before it fails this many times as often.
const RATE_LOSS_FACTOR: f64 = 2.0;

/// What a draft must show to be taken.
#[derive(Clone, Copy)]
struct Threshold {
    failures: u32,
    share: f64,
    /// The number of runs without the violation after which a draft is given up. Each failing run, up to
    /// `failures` of them, allows one more.
    misses_max: u32,
}

impl Threshold {
    fn is_passed(self, candidate: &Candidate) -> bool {
        candidate.rate.failed >= self.failures && candidate.rate.share() >= self.share
    }

    /// How many more runs the draft can use now.
    fn wanted(self, candidate: &Candidate) -> u32 {
        let misses_max = self.misses_max + candidate.rate.failed.min(self.failures);
        let wanted = match candidate.rate.failed {
            _ if candidate.is_refused || candidate.misses() >= misses_max => 0,
            _ if candidate.rate.runs >= RUNS_PER_FAILURE * self.failures + self.misses_max => 0,
            0 => misses_max - candidate.misses(),
            failed => self.failures.saturating_sub(failed).max(1),
        };
        wanted.saturating_sub(candidate.open)
    }
}

/// After this many clean runs, a smaller draft that is good enough would most likely have failed.
pub(super) fn clean_runs_to_refuse(share: f64) -> u32 {
    (WRONG_REFUSAL_CHANCE.ln() / (1.0 - KEPT_BY_SMALLER * share.clamp(ASSUMED_RATE_MIN, 1.0)).ln()).ceil()
        as u32
}

/// Shrinks the faults of a recorded run. It is a failure if no run shows the violation again.
pub async fn shrink(
    recorded_faults: &RecordedFaults,
    trials: &mut dyn Trials,
    listener: &dyn Listener,
    limits: Limits,
) -> Result<Shrunk, Failure> {
    let mut search = Search::new(
        recorded_faults,
        CandidateTable::new(trials, listener, limits, recorded_faults.took),
        None,
    );
    search.drop_faults().await?;
    search.simplify().await?;
    let is_complete = search.table.has_time(Purpose::Search);
    search.finish(is_complete, Rate::default()).await
}

struct Search<'a> {
    recorded_faults: &'a RecordedFaults,
    table: CandidateTable<'a>,
    /// The best draft so far, and those before it.
    current: usize,
    earlier: Vec<usize>,
    /// The drafts that have been the best draft. No draft is taken twice.
    visited: BTreeSet<usize>,
    /// What a hunt wants. Without it, the search wants the smallest suite.
    goal: Option<Goal<'a>>,
}

impl<'a> Search<'a> {
    fn new(
        recorded_faults: &'a RecordedFaults,
        mut table: CandidateTable<'a>,
        goal: Option<Goal<'a>>,
    ) -> Self {
        table.hits.clone_from(&recorded_faults.hits);
        let current = table.number("the injected faults", recorded_faults.start.clone());
        Self { recorded_faults, table, current, earlier: Vec::new(), visited: [current].into(), goal }
    }

    fn candidate(&self) -> &Candidate {
        &self.table.candidates[self.current]
    }

    /// The rate of the best draft. The recorded run counts as one failure, so this is known without any run.
    fn share(&self) -> f64 {
        f64::from(self.candidate().rate.failed + 1) / f64::from(self.candidate().rate.runs + 1)
    }

    /// How many failing runs a draft needs before it is taken.
    /// One failure may be luck, but a hunt with other work has no time for more, and nor has one whose suite is still long.
    fn failures_needed(&self) -> u32 {
        let is_long = self.candidate().draft.is_long();
        if self.goal.as_ref().is_some_and(|goal| is_long || !goal.forms.is_only_finding) {
            return 1;
        }
        self.affordable_failures()
    }

    /// How many failing runs of one draft the time allows. A slow store leaves time for only one.
    fn affordable_failures(&self) -> u32 {
        1 + AFFORDABLE_RUNS.iter().filter(|runs| self.table.affordable() >= **runs).count() as u32
    }

    async fn drop_faults(&mut self) -> Result<(), Failure> {
        let mut misses_max = 1;
        while self.table.has_time(Purpose::Search) && !self.candidate().is_refused {
            self.rate_short_suite().await?;
            if self.improve(misses_max).await? {
                misses_max = 1;
            } else if misses_max >= clean_runs_to_refuse(if self.goal.is_some() { 1.0 } else { self.share() })
            {
                break;
            } else {
                misses_max += 1;
            }
        }
        Ok(())
    }

    /// The changes that leave out most at once, the boldest first.
    fn guesses(&self) -> Vec<(String, Draft)> {
        let mut guesses = self.candidate().draft.guesses();
        if self.earlier.is_empty()
            && guesses.len() > 1
            && let Some(last) = self.recorded_faults.last.clone()
        {
            guesses.insert(1, ("the last fault alone".to_owned(), last));
        }
        let draft = &self.candidate().draft;
        let RecordedFaults { check, suspect, .. } = self.recorded_faults;
        let sections = sections::alone(&draft.suite, check.as_deref(), suspect.as_deref()).into_iter();
        // The steps of a scenario are not in its suite.
        let sections =
            sections.filter(|_| draft.scenario.is_none()).map(|(words, suite)| (words, Draft::from(suite)));
        if let Some(goal) = &self.goal {
            return sections
                .filter(|(_, section)| goal.keeps_stalls(section))
                .chain(goal.guesses(draft, guesses))
                .collect();
        }
        if self.earlier.is_empty() && self.candidate().draft.scenario.is_none() {
            let plainest = simplify::plainest(&self.candidate().draft.suite).into_iter();
            // They follow "no fault".
            let at = guesses.len().min(1);
            guesses.splice(at..at, plainest.map(|(words, suite)| (words, suite.into())));
        }
        let at = guesses.len().min(1);
        guesses.splice(at..at, sections);
        guesses
    }

    /// Gives each change up to `misses_max` clean runs. Returns whether the best draft has changed.
    async fn improve(&mut self, misses_max: u32) -> Result<bool, Failure> {
        let smaller = |search: &Self| Threshold {
            failures: search.failures_needed(),
            share: KEPT_BY_SMALLER * search.share(),
            misses_max,
        };
        if self.race(self.guesses(), &smaller).await? {
            return Ok(true);
        }
        if self.candidate().rate.failed == 0 {
            self.measure(self.current, misses_max + 1).await?;
        }
        if self.candidate().rate.failed == 0 {
            return self.strengthen(misses_max).await;
        }
        let draft = &self.candidate().draft;
        let pieces = self.goal.as_ref().map_or_else(|| draft.pieces(), |goal| goal.pieces(draft));
        if self.race(pieces, &smaller).await? {
            return Ok(true);
        }
        self.measure(self.current, self.failures_needed() + misses_max + 1).await?;
        Ok(self.candidate().rate.share() < GOOD_RATE
            && (self.strengthen(misses_max).await? || self.go_back().await?))
    }

    /// Looks for a draft that fails more often: with a crash point in the place of a kill, with more time, or as the run was given.
    async fn strengthen(&mut self, misses_max: u32) -> Result<bool, Failure> {
        let RecordedFaults { whole, turns_max, played_max, .. } = self.recorded_faults;
        let draft = &self.candidate().draft;
        let mut stronger: Vec<(String, Draft)> = Vec::new();
        for hit in &self.table.hits {
            let Some(suite) = hit.in_suite(&draft.suite) else { continue };
            let guess = (format!("a fault at `{}`", hit.point), Draft::from(suite));
            if stronger.len() < HITS_MAX && !stronger.contains(&guess) {
                stronger.push(guess);
            }
        }
        let turns = (*turns_max).min((played_max / draft.faults().max(1)) as u32);
        let is_timed =
            |used: &suite::FaultUse| !nemesis::faults::strikes_first_start(&used.fault, &used.settings);
        if let Some(goal) = &self.goal {
            stronger.extend(goal.stronger(draft, whole));
        } else if turns > draft.turns() && faults::uses(&draft.suite).any(is_timed) {
            let longer = faults::with_plan(&draft.suite, |plan| plan.repeat = turns);
            stronger.push((counted(turns.into(), "turns"), longer.into()));
        } else if draft.suite.faults.is_none() && draft.scenario.is_none() {
            let longer = Suite { duration_ns: whole.suite.duration_ns, ..draft.suite.clone() };
            stronger.push(("the whole duration".to_owned(), longer.into()));
        }
        if self.candidate().rate.failed == 0 {
            stronger.push(("all faults of the run".to_owned(), whole.clone()));
        }
        self.race(stronger, &|search| {
            let rate = &search.candidate().rate;
            let failures = if rate.failed == 0 {
                search.failures_needed().min(FIRST_FAILURES_MAX)
            } else {
                search.failures_needed()
            };
            Threshold { failures, share: rate.share() + RATE_GAIN_MIN, misses_max }
        })
        .await
    }

    /// Takes the last step back if it has cost half of the rate.
    async fn go_back(&mut self) -> Result<bool, Failure> {
        let Some(&before) = self.earlier.last() else { return Ok(false) };
        if RATE_LOSS_FACTOR * self.candidate().rate.share() > 1.0 {
            return Ok(false);
        }
        self.measure(before, self.candidate().rate.runs).await?;
        let rate = &self.table.candidates[before].rate;
        let was_luck = rate.runs >= *ROW_RUNS.start()
            && rate.share() >= RATE_LOSS_FACTOR * self.candidate().rate.share();
        if was_luck {
            self.step_back(&self.candidate().rate.clone());
        }
        Ok(was_luck)
    }

    fn step_back(&mut self, rate: &Rate) {
        self.table.log(&format!("that fails in only {rate} runs, so the suite before it stays"));
        self.current = self.earlier.pop().unwrap_or(self.current);
        self.report();
    }

    /// Tries the changes that only help the reader.
    async fn simplify(&mut self) -> Result<(), Failure> {
        let mut refused = BTreeSet::new();
        for changes in simplify::CHANGES {
            while self.candidate().rate.failed > 0 && self.candidate().draft.scenario.is_none() {
                let mut drafts: Vec<(String, Draft)> = Vec::new();
                drafts.extend(
                    changes(&self.candidate().draft.suite)
                        .into_iter()
                        .map(|(words, suite)| (words, suite.into())),
                );
                drafts.retain(|(words, _)| !refused.contains(words));
                let known = self.table.candidates.len();
                let is_simpler = self
                    .race(drafts, &|search| Threshold {
                        failures: search.failures_needed() + 1,
                        share: KEPT_BY_SIMPLER * search.candidate().rate.share(),
                        misses_max: 1,
                    })
                    .await?;
                let missed = self.table.candidates[known..].iter().filter(|candidate| candidate.misses() > 0);
                refused.extend(missed.map(|candidate| candidate.words.clone()));
                if !is_simpler {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Runs the drafts in their order, and takes the first one that passes the threshold.
    async fn race(
        &mut self,
        drafts: Vec<(String, Draft)>,
        threshold: &dyn Fn(&Self) -> Threshold,
    ) -> Result<bool, Failure> {
        let mut numbers: Vec<usize> =
            drafts.into_iter().map(|(words, draft)| self.table.number(&words, draft)).collect();
        numbers.retain(|number| !self.visited.contains(number));
        let threshold = threshold(self);
        let current = self.current;
        let winner = |candidates: &[Candidate]| {
            numbers.iter().copied().find(|number| threshold.is_passed(&candidates[*number]))
        };
        self.table
            .run_until_done(Purpose::Search, &[&numbers[..], &[current]].concat(), &|candidates| {
                let wanting =
                    numbers.iter().copied().filter(|number| threshold.wanted(&candidates[*number]) > 0);
                let next = wanting
                    .min_by_key(|number| (candidates[*number].rate.failed == 0, candidates[*number].open));
                // A processor that would be idle measures the best draft. The next question may need that.
                let is_little_known =
                    candidates[current].begun() <= threshold.failures && !candidates[current].is_refused;
                match next {
                    _ if winner(candidates).is_some() => Next::Done,
                    Some(number) => Next::Run(number),
                    None if numbers.iter().all(|number| candidates[*number].open == 0) => Next::Done,
                    None if is_little_known => Next::Run(current),
                    None => Next::Wait,
                }
            })
            .await?;
        let winner = winner(&self.table.candidates);
        match winner {
            Some(winner) => self.take(winner),
            None => self.report(),
        }
        Ok(winner.is_some())
    }

    fn take(&mut self, number: usize) {
        self.earlier.push(std::mem::replace(&mut self.current, number));
        self.visited.insert(number);
        self.table.candidates[number].rate_when_taken = self.candidate().rate.clone();
        self.report();
        let Candidate { draft, words, rate, .. } = self.candidate();
        self.table
            .log(&format!("{words}: {rate} runs fail, {} left", counted(draft.faults() as u64, "faults")));
    }

    /// Gives a draft this many runs in all.
    async fn measure(&mut self, number: usize, runs: u32) -> Result<(), Failure> {
        self.table.sample(Purpose::Search, &[number], runs).await?;
        self.report();
        Ok(())
    }

    /// If the best draft has never failed, takes any other one that has.
    fn take_any_failure(&mut self) {
        let failing =
            self.table.candidates.iter().enumerate().filter(|(_, candidate)| candidate.rate.failed > 0);
        let best = failing.min_by_key(|(_, candidate)| {
            (candidate.misses() / candidate.rate.failed, candidate.draft.faults())
        });
        if self.candidate().rate.failed == 0
            && let Some((number, _)) = best
        {
            self.take(number);
        }
    }

    /// Measures the best draft with fresh runs, and again without each of its faults. A fault that is not needed goes, and the
    /// measurement begins anew. `known` is the rate to report if the time allows no fresh run.
    async fn finish(mut self, is_complete: bool, known: Rate) -> Result<Shrunk, Failure> {
        self.take_any_failure();
        let draft = self.candidate().draft.clone();
        let mut rows = Vec::new();
        for (at, part) in draft.parts().into_iter().enumerate().filter(|(_, part)| part.class.is_some()) {
            rows.push((
                part.words,
                self.table.number("the result without a fault", draft.without(&|gone| gone == at)),
            ));
        }
        let result = self.table.fresh("the result", draft.clone());
        let runs = self.table.limits.runs;
        let can_go_back = !self.earlier.is_empty();
        let was_luck = |candidate: &Candidate| {
            can_go_back && candidate.rate.failed == 0 && candidate.rate.runs >= FIRST_RUNS
        };
        let numbers: Vec<usize> = rows.iter().map(|(_, number)| *number).collect();
        if self.table.has_time(Purpose::Measure) {
            self.table.log("measuring the result with new runs");
        }
        self.table
            .run_until_done(Purpose::Measure, &[], &|candidates| {
                let is_needless = |row: &usize| fails_as_often(&candidates[*row], &candidates[result]);
                if was_luck(&candidates[result]) || numbers.iter().any(is_needless) {
                    Next::Done
                } else {
                    next_measurement(candidates, result, &numbers, runs)
                }
            })
            .await?;
        let measured = &self.table.candidates[result];
        let rate = if measured.rate.runs > 0 { measured.rate.clone() } else { known };
        let example = measured.example.clone().or(self.candidate().example.clone());
        if was_luck(measured) && self.table.has_time(Purpose::Measure) {
            self.step_back(&rate);
            self.table
                .candidates
                .iter_mut()
                .filter(|candidate| candidate.draft == draft)
                .for_each(|candidate| candidate.rate = rate.clone());
            return Box::pin(self.finish(false, Rate::default())).await;
        }
        if let Some(smaller) = self.best_without_needless_fault(&numbers, &rate) {
            self.take(smaller);
            let chosen = Rate { runs: 1, failed: 1, ..Rate::default() };
            let known = self.candidate().rate.since(&chosen);
            return Box::pin(self.finish(is_complete, known)).await;
        }
        let without = rows
            .into_iter()
            .map(|(fault, number)| {
                let Candidate { rate: without, is_refused, .. } = &self.table.candidates[number];
                let need = if *is_refused { Need::ForOtherSteps } else { Need::of(&rate, without) };
                Without { fault, rate: without.clone(), need }
            })
            .collect();
        let example = example.ok_or_else(|| self.no_violation())?;
        Ok(Shrunk { draft, rate, without, example, is_complete })
    }

    /// Of the rows that show their fault to be not needed beside a result of this rate, the one that fails most often.
    fn best_without_needless_fault(&self, rows: &[usize], rate: &Rate) -> Option<usize> {
        let all = &self.table.candidates;
        let is_needless = |row: &usize| {
            let Candidate { draft, is_refused, rate: without, .. } = &all[*row];
            !is_refused && *draft != self.candidate().draft && Need::of(rate, without) == Need::NotNeeded
        };
        let needless = rows.iter().copied().filter(is_needless);
        needless.max_by(|one, other| all[*one].rate.share().total_cmp(&all[*other].rate.share()))
    }

    fn no_violation(&self) -> Failure {
        let has_verdict =
            self.table.candidates.iter().any(|candidate| candidate.rate.runs > candidate.rate.undecided);
        if (!has_verdict || self.candidate().is_refused)
            && let Some(trouble) = &self.table.trouble
        {
            return trouble.clone();
        }
        let runs = counted(self.table.runs() as u64, "runs");
        let why = format!(
            "the violation was not reproduced in {runs}, so it cannot be shrunk. The recorded run still proves it. Try a \
                 longer --for, or hunt for another run"
        );
        Failure::new(Exit::Inconclusive, why)
    }
}

/// Whether the result fails about as often without a fault, so that further runs with that fault would be wasted.
fn fails_as_often(row: &Candidate, result: &Candidate) -> bool {
    !row.is_refused
        && row.draft != result.draft
        && row.rate.runs.min(result.rate.runs) >= *ROW_RUNS.start()
        && row.rate.share() >= KEPT_BY_SMALLER * result.rate.share()
        && Need::of(&result.rate, &row.rate) == Need::NotNeeded
}

/// Chooses the next run of the final measurement. The result gets `FIRST_RUNS` runs first, then the undecided
/// `rows` get theirs, and then the result gets the rest. Each row is the result without one of its faults.
fn next_measurement(candidates: &[Candidate], result: usize, rows: &[usize], runs: u32) -> Next {
    let measured = &candidates[result];
    let (least, most) = ROW_RUNS.into_inner();
    let is_unsettled = |row: &usize| {
        let candidate = &candidates[*row];
        // A row that fails seldom gets all its runs, which may show that its fault helps.
        let need = Need::of(&measured.rate, &candidate.rate);
        let is_settled = candidate.rate.runs >= least && matches!(need, Need::Needed | Need::Helps);
        !is_settled
            && !candidate.is_refused
            && candidate.open == 0
            && candidate.rate.runs < most.min(runs)
            && measured.rate.failed > 0
    };
    match rows.iter().copied().filter(is_unsettled).min_by_key(|row| candidates[*row].rate.runs) {
        _ if measured.is_refused => Next::Done,
        Some(row) if measured.begun() >= FIRST_RUNS.min(runs) => Next::Run(row),
        _ if measured.begun() < runs => Next::Run(result),
        _ => Next::Wait,
    }
}
