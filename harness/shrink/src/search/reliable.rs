//! The reducer as a hunt uses it: it wants a suite that fails often, and the classes of faults that a finding needs.
//!
//! A hunt has few runs to spare, so it drops only whole classes of faults and crash points, and leaves single steps to `shrink`. It
//! may lose its workers at any step, so it gets a report after each.
//!
//! Invariant: a class of faults is proven only if a suite that mostly fails has passed several times without it.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use episodes::run_pool::Rate;
use nemesis::traits::FaultClass;
use util::exit::Failure;

use super::{FIRST_RUNS, ROW_RUNS, Search};
use crate::candidates::{Candidate, CandidateTable, Limits, Listener, Next};
use crate::trials::{Purpose, Trials};
use crate::{CandidateSuites, Draft, RecordedFaults, faults, stalls};

pub(super) const STALL: &str = FaultClass::STALL.id;

/// The best result so far.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reliable {
    /// A failing run of the best suite. `None` while that is the suite of the recorded run, and has not failed again.
    pub example: Option<PathBuf>,
    /// From runs of that suite that had no part in choosing it.
    pub rate: Rate,
    /// The classes of faults without which that suite has passed.
    pub proven_needs: BTreeSet<String>,
    /// The line of the source at which a stall is enough.
    pub line: Option<String>,
    /// How many runs with all its faults have passed. It is 0 if any suite has failed, or if they are too few to mean anything.
    pub vain_runs: u32,
}

pub(super) struct Goal<'a> {
    pub(super) forms: &'a CandidateSuites<'a>,
    report: &'a dyn Fn(Reliable),
    /// Stands in for every draft that has no fault left, so that their runs add up.
    calm: Draft,
    /// Whether a comparison has shown that the stalls are needed. No smaller draft drops them then.
    pub(super) needs_stalls: bool,
    pub(super) line: Option<String>,
}

/// Makes the finding of a recorded run come back, and measures how often it does. `report` gets each new result.
pub async fn make_reliable(
    recorded: &RecordedFaults,
    forms: &CandidateSuites<'_>,
    trials: &mut dyn Trials,
    listener: &dyn Listener,
    time: Duration,
    report: &dyn Fn(Reliable),
) -> Result<(), Failure> {
    if time.is_zero() {
        return Ok(());
    }
    let table = CandidateTable::new(trials, listener, Limits { time, runs: 2 * FIRST_RUNS }, recorded.took);
    let calm = recorded.start.keeping(&|_| false);
    let goal = Goal { forms, report, calm, needs_stalls: false, line: None };
    let mut search = Search::new(recorded, table, Some(goal));
    if forms.is_only_finding {
        search.find_plain_trigger(forms).await?;
    }
    search.drop_faults().await?;
    search.take_any_failure();
    if !forms.is_only_finding {
        // Stalls take many runs, so a finding that shares the workers gets its rate first.
        search.measure_rate().await?;
        if !search.locate_race(forms).await? && !search.candidate().rate.mostly_fails() {
            search.add_stalls(forms).await?;
        }
    }
    search.find_line().await?;
    search.measure_rate().await
}

impl Goal<'_> {
    /// The number of classes of faults, and that of crash points. A draft is smaller only if it has fewer of these.
    fn size(&self, draft: &Draft) -> (usize, usize) {
        let classes = self.forms.classes_of(&draft.suite).len() + usize::from(has_stalls(draft));
        (classes, draft.parts().iter().filter(|part| part.is_point).count())
    }

    /// Returns the smaller drafts that a hunt tries first. `usual` has the drafts that `shrink` would try, and only some are kept.
    pub(super) fn guesses(&self, draft: &Draft, mut usual: Vec<(String, Draft)>) -> Vec<(String, Draft)> {
        let keeps_stalls = |guess: &Draft| !self.needs_stalls || has_stalls(guess);
        let mut kinds = BTreeSet::new();
        // Of the guesses with the same classes, the last one has the most faults, and so the best chance.
        usual.reverse();
        usual.retain(|(_, guess)| {
            guess.faults() > 0
                && self.size(guess) < self.size(draft)
                && keeps_stalls(guess)
                && kinds.insert((self.forms.classes_of(&guess.suite), self.size(guess)))
        });
        usual.reverse();
        if draft.suite.start_files().is_some() {
            // A suite that needs no saved files is the better regression test: the files may hold the damage already.
            let mut of_new_cluster = draft.clone();
            of_new_cluster.suite.audit.iter_mut().for_each(|audit| audit.from = None);
            usual.insert(0, ("a new cluster".to_owned(), of_new_cluster));
        }
        usual
    }

    /// The draft without each class of faults, and without each half of its crash points.
    pub(super) fn pieces(&self, draft: &Draft) -> Vec<(String, Draft)> {
        let mut classes = self.forms.classes_of(&draft.suite);
        classes.extend((has_stalls(draft) && !self.needs_stalls).then(|| STALL.to_owned()));
        let mut pieces =
            Vec::from_iter(classes.iter().map(|class| (format!("no `{class}`"), self.without(draft, class))));
        let parts = draft.parts();
        let points = Vec::from_iter((0..parts.len()).filter(|at| parts[*at].is_point));
        if points.len() > 1 {
            let halves = points.chunks(points.len().div_ceil(2));
            let without = |half: &[usize]| draft.without(&|at| half.contains(&at));
            pieces.splice(..0, halves.map(|half| ("half of the crash points".to_owned(), without(half))));
        }
        pieces
    }

    fn without(&self, draft: &Draft, class: &str) -> Draft {
        let smaller = self.forms.without_class(draft, class);
        let is_calm = smaller.faults() == 0 && smaller.suite.system == self.calm.suite.system;
        if is_calm { self.calm.clone() } else { smaller }
    }

    /// The drafts that may fail more often without a new class of faults. `whole` is the suite of the recorded run.
    pub(super) fn stronger(&self, draft: &Draft, whole: &Draft) -> Vec<(String, Draft)> {
        let mut stronger = Vec::new();
        let prolonged_ns = if has_stalls(draft) { stalls::DURATION_NS_MIN } else { 0 };
        if draft.suite.duration_ns <= whole.suite.duration_ns.max(prolonged_ns) {
            stronger.push(("more turns".to_owned(), self.forms.repeated(&draft.suite).into()));
        }
        // The only finding of a hunt has had the plain suites already.
        if !self.forms.is_only_finding {
            let plain = self.forms.plainer(&draft.suite).into_iter().map(Draft::from);
            let has_faults = |plain: &Draft| plain.faults() > 0 || draft.faults() == 0;
            stronger.extend(plain.filter(has_faults).map(|plain| ("a plain suite".to_owned(), plain)));
        }
        stronger
    }
}

fn has_stalls(draft: &Draft) -> bool {
    draft.parts().iter().any(|part| part.class.as_deref() == Some(STALL))
}

impl Search<'_> {
    /// Tells a hunt the best result so far.
    pub(super) fn report(&self) {
        let Some(goal) = &self.goal else { return };
        let (best, all) = (self.candidate(), &self.table.candidates);
        let passes_without = |class: &String| {
            let without = goal.without(&best.draft, class);
            let tried = all.iter().find(|candidate| candidate.draft == without);
            tried.is_some_and(|tried| tried.rate.failed == 0 && tried.rate.passed() >= *ROW_RUNS.start())
        };
        let mut proven_needs = goal.forms.classes_of(&best.draft.suite);
        proven_needs.retain(|class| best.rate.mostly_fails() && passes_without(class));
        proven_needs.extend((goal.needs_stalls && has_stalls(&best.draft)).then(|| STALL.to_owned()));
        let is_kept_suite = best.example.is_some() || best.draft == self.recorded_faults.whole;
        let has_failed = all.iter().any(|candidate| candidate.rate.failed > 0);
        // A pass without some of the faults says nothing about how rare the finding is.
        let has_all_faults = |candidate: &&Candidate| {
            [&self.recorded_faults.start, &self.recorded_faults.whole].contains(&&candidate.draft)
        };
        let passed = all.iter().filter(has_all_faults).map(|candidate| candidate.rate.passed()).sum();
        (goal.report)(Reliable {
            example: best.example.clone(),
            rate: if is_kept_suite { best.unbiased_rate() } else { Rate::default() },
            proven_needs,
            line: goal.line.clone(),
            vain_runs: if has_failed || passed < FIRST_RUNS { 0 } else { passed },
        });
    }

    /// Looks for the plainest suite that shows the finding, with a stall at one place if it needs that.
    async fn find_plain_trigger(&mut self, forms: &CandidateSuites<'_>) -> Result<(), Failure> {
        if self.locate_race(forms).await? {
            return self.take_plain(forms).await.map(drop);
        }
        // The id of a message names no faults, and a crash point says more about it than a plain suite would. No plain suite has a
        // fault in the first start.
        let draft = &self.candidate().draft;
        let is_in_first_start = faults::uses(&draft.suite)
            .any(|used| nemesis::faults::strikes_first_start(&used.fault, &used.settings));
        if is_in_first_start || (forms.is_distinctive && draft.parts().iter().any(|part| part.is_point)) {
            return Ok(());
        }
        let is_plain = self.take_plain(forms).await?;
        self.measure(self.current, *ROW_RUNS.start()).await?;
        // A slow or failing disk can open the window of a race, too. The plain suite with a stall then names the true cause.
        let is_explained = self.candidate().rate.always_fails() && (is_plain || forms.is_distinctive);
        if !is_explained && self.add_stalls(forms).await? {
            self.take_plain(forms).await?;
        }
        Ok(())
    }

    /// Takes the first plain suite that always fails, or else the first that mostly does. Their order is fixed, so a bug that any
    /// failover shows gets the same id in each hunt. Returns whether there is such a suite.
    ///
    /// A kill may show a bug in half of the runs that a partition always shows. Stalls would widen the window of that kill, and so
    /// be blamed for a bug that is no race. That is why a suite has to fail several times in a row.
    async fn take_plain(&mut self, forms: &CandidateSuites<'_>) -> Result<bool, Failure> {
        let drafts =
            Vec::from_iter(forms.plainer(&self.candidate().draft.suite).into_iter().map(Draft::from));
        if let Some((goal, calm)) = self.goal.as_mut().zip(drafts.first().filter(|first| first.faults() == 0))
        {
            goal.calm = calm.clone();
        }
        let numbers =
            Vec::from_iter(drafts.into_iter().map(|draft| self.table.number("a plain suite", draft)));
        let in_a_row = 2 * self.failures_needed() + 1;
        let wanted = |candidate: &Candidate| match (candidate.rate.failed, candidate.misses()) {
            _ if candidate.is_refused => 0,
            (1.., 0) => in_a_row,
            (1.., _) => *ROW_RUNS.start(),
            (0, _) => 2,
        };
        let next = |candidates: &[Candidate]| {
            // The suites after one that has always failed wait until it passes.
            let leading = numbers.iter().position(|number| candidates[*number].rate.always_fails());
            let contenders = &numbers[..leading.map_or(numbers.len(), |at| at + 1)];
            match contenders
                .iter()
                .find(|number| candidates[**number].begun() < wanted(&candidates[**number]))
            {
                Some(&number) => Next::Run(number),
                None if contenders.iter().any(|number| candidates[*number].open > 0) => Next::Wait,
                None => Next::Done,
            }
        };
        self.table.run_until_done(Purpose::Search, &numbers, &next).await?;
        let first = |is_good: fn(&Rate) -> bool| {
            numbers.iter().copied().find(|number| is_good(&self.table.candidates[*number].rate))
        };
        let plain = first(Rate::always_fails).or(first(Rate::mostly_fails));
        Ok(plain.map(|number| self.take(number)).is_some())
    }

    /// Runs the best suite with new seeds, as later hunts will. One batch is enough if all its runs fail.
    async fn measure_rate(&mut self) -> Result<(), Failure> {
        if self.candidate().example.is_none() {
            self.current = self.table.number("the recorded suite", self.recorded_faults.whole.clone());
        }
        for runs in [FIRST_RUNS, self.table.limits.runs] {
            let in_all = self.candidate().rate_when_taken.runs + runs;
            self.table.sample(Purpose::Measure, &[self.current], in_all).await?;
            self.report();
            if self.candidate().unbiased_rate().always_fails() {
                break;
            }
        }
        Ok(())
    }
}
