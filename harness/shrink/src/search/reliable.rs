//! The reducer as a hunt uses it: it wants a short suite that fails often, and the classes of faults that a finding needs.
//!
//! It first makes the suite small, and only then adds stalls to make it reliable. A hunt has few runs to spare, so it drops classes of
//! faults and crash points, and single steps only while the suite is long. The rest is left to `shrink`. It may lose its workers at
//! any step, so it gets a report after each.
//!
//! Invariant: a class of faults is proven only if a suite that mostly fails has passed several times without it.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use nemesis::traits::FaultClass;
use runs::run_pool::Rate;
use util::exit::Failure;

use super::{FIRST_RUNS, ROW_RUNS, Search};
use crate::candidates::{Candidate, CandidateTable, Limits, Listener, Next};
use crate::trials::{Purpose, Trials};
use crate::{CandidateSuites, Draft, RecordedFaults, SHORT_STEPS_MAX, faults, simplify, stalls, waits};

pub(super) const STALL: &str = FaultClass::STALL.id;
/// How many candidates with fewer steps are tried before any class of faults is left out: two with fewer waits, and each half of the faults.
const BOLD_CUTS: usize = 4;
/// The classes of a long draft are tried alone only if it has at most this many.
const CLASSES_TRIED_ALONE_MAX: usize = 3;
/// The runs that give a short suite its first rate.
pub const FIRST_RATE_RUNS: u32 = 2;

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
    /// Whether the last report had a short suite that mostly fails.
    has_reported_good_suite: Cell<bool>,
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
    let goal = Goal {
        forms,
        report,
        calm,
        needs_stalls: false,
        line: None,
        has_reported_good_suite: Cell::new(false),
    };
    let mut search = Search::new(recorded, table, Some(goal));
    search.make_small(forms).await?;
    if !forms.is_only_finding {
        // Stalls take many runs, so a finding that shares the workers gets its rate first.
        search.measure_rate().await?;
    }
    let is_race = search.locate_race(forms).await?
        || (!search.candidate().rate.mostly_fails() && search.add_stalls(forms).await?);
    if is_race {
        // With its stall, a race may need fewer faults than it did by luck.
        search.make_small(forms).await?;
    }
    search.find_line().await?;
    search.measure_rate().await
}

impl Goal<'_> {
    /// The number of classes of faults, that of crash points, and that of the steps of a long suite. A draft is smaller only if it
    /// has fewer of these.
    fn size(&self, draft: &Draft) -> (usize, usize, usize) {
        let classes = self.forms.classes_of(&draft.suite).len() + usize::from(has_stalls(draft));
        (
            classes,
            draft.parts().iter().filter(|part| part.is_point).count(),
            draft.steps().max(SHORT_STEPS_MAX),
        )
    }

    pub(super) fn keeps_stalls(&self, draft: &Draft) -> bool {
        !self.needs_stalls || has_stalls(draft)
    }

    /// Returns the smaller drafts that a hunt tries first. `usual` has the drafts that `shrink` would try, and only some are kept.
    pub(super) fn guesses(&self, draft: &Draft, mut usual: Vec<(String, Draft)>) -> Vec<(String, Draft)> {
        let mut kinds = BTreeSet::new();
        // Of the guesses with the same classes, the last one has the most faults, and so the best chance.
        usual.reverse();
        usual.retain(|(_, guess)| {
            guess.faults() > 0
                && self.size(guess) < self.size(draft)
                && self.keeps_stalls(guess)
                && kinds.insert((self.forms.classes_of(&guess.suite), self.size(guess)))
        });
        usual.reverse();
        if draft.is_long() {
            // Among many classes, one alone is seldom enough. Trying each would use up the runs.
            if self.size(draft).0 > CLASSES_TRIED_ALONE_MAX {
                let is_class_alone = |guess: &Draft| {
                    let class = guess.parts().pop().and_then(|part| part.class);
                    *guess == draft.keeping(&|part| part.class == class)
                };
                usual.retain(|(_, guess)| !is_class_alone(guess));
            }
            let is_useful =
                |cut: &Draft| (1..draft.faults()).contains(&cut.faults()) && self.keeps_stalls(cut);
            usual.extend(likely_cuts(draft).into_iter().filter(|(_, cut)| is_useful(cut)));
        }
        // A plain suite is short and repeats its fault, so one run may finish the work. The only finding of a hunt has had them already.
        if draft.is_long() && !self.forms.is_only_finding && !draft.parts().iter().any(|part| part.is_point) {
            let plain = self.forms.plainer(&draft.suite).into_iter().map(Draft::from);
            let with_faults = plain.filter(|plain| plain.faults() > 0 && self.size(plain) < self.size(draft));
            usual.splice(..0, with_faults.map(|plain| ("simpler faults".to_owned(), plain)));
        }
        if draft.suite.start_files().is_some() {
            // A suite that needs no saved files is the better regression test: the files may hold the damage already.
            let mut of_new_cluster = draft.clone();
            of_new_cluster.suite.audit.iter_mut().for_each(|audit| audit.from = None);
            usual.insert(0, ("a new cluster".to_owned(), of_new_cluster));
        }
        usual
    }

    /// The draft without each class of faults, and without each half of its crash points. A long draft also loses steps: first
    /// the idle waits and halves of its faults, and after the classes ever smaller parts, down to single waits.
    pub(super) fn pieces(&self, draft: &Draft) -> Vec<(String, Draft)> {
        let mut classes = self.forms.classes_of(&draft.suite);
        classes.extend((has_stalls(draft) && !self.needs_stalls).then(|| STALL.to_owned()));
        let mut pieces =
            Vec::from_iter(classes.iter().map(|class| (format!("no `{class}`"), self.without(draft, class))));
        pieces.extend(
            simplify::without_holds(&draft.suite).into_iter().map(|(words, suite)| (words, suite.into())),
        );
        let parts = draft.parts();
        let points = Vec::from_iter((0..parts.len()).filter(|at| parts[*at].is_point));
        if points.len() > 1 {
            let halves = points.chunks(points.len().div_ceil(2));
            let without = |half: &[usize]| draft.without(&|at| half.contains(&at));
            pieces.splice(..0, halves.map(|half| ("half of the crash points".to_owned(), without(half))));
        }
        if draft.is_long() {
            let suite = &draft.suite;
            let mut fewer = vec![("fewer waits".to_owned(), waits::fewest(suite).into())];
            fewer.push(("joined waits".to_owned(), waits::joined(suite).into()));
            fewer.extend(draft.pieces());
            fewer
                .extend(simplify::fewer_waits(suite).into_iter().map(|(words, suite)| (words, suite.into())));
            let is_smaller = |piece: &Draft| piece.faults() > 0 && piece.steps() < draft.steps();
            fewer.retain(|(_, piece)| is_smaller(piece) && self.keeps_stalls(piece));
            pieces.extend(fewer.split_off(fewer.len().min(BOLD_CUTS)));
            pieces.splice(..0, fewer);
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
            stronger.extend(plain.filter(has_faults).map(|plain| ("simpler faults".to_owned(), plain)));
        }
        stronger
    }
}

/// The cuts of a long draft that keep most bugs, the boldest first. An episode ends soon after its violation, so its last faults are
/// the likeliest causes, and most bugs need only crashes and a bad network.
fn likely_cuts(draft: &Draft) -> Vec<(String, Draft)> {
    let count = draft.parts().len();
    let last = |share: usize| draft.without(&|at| at < count - count.div_ceil(share));
    let common =
        [FaultClass::KILL, FaultClass::POWER_FAILURE, FaultClass::NETWORK].map(|class| Some(class.id));
    let cuts = [
        ("the last quarter of the faults", last(4)),
        ("only crashes and network faults", draft.keeping(&|part| common.contains(&part.class.as_deref()))),
        ("the last half of the faults", last(2)),
        ("the first half of the faults", draft.without(&|at| at >= count.div_ceil(2))),
    ];
    cuts.map(|(words, cut)| (words.to_owned(), cut)).into()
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
        let rate = if is_kept_suite { best.unbiased_rate() } else { Rate::default() };
        // The hunt may end before the next run, and a good suite is worth more than a smaller one that has failed only once.
        if rate.runs == 0 && goal.has_reported_good_suite.get() && !goal.forms.is_only_finding {
            return;
        }
        goal.has_reported_good_suite.set(!best.draft.is_long() && rate.mostly_fails());
        let has_failed = all.iter().any(|candidate| candidate.rate.failed > 0);
        // A pass without some of the faults says nothing about how rare the finding is.
        let has_all_faults = |candidate: &&Candidate| {
            [&self.recorded_faults.start, &self.recorded_faults.whole].contains(&&candidate.draft)
        };
        let passed = all.iter().filter(has_all_faults).map(|candidate| candidate.rate.passed()).sum();
        (goal.report)(Reliable {
            example: best.example.clone(),
            rate,
            proven_needs,
            line: goal.line.clone(),
            vain_runs: if has_failed || passed < FIRST_RUNS { 0 } else { passed },
        });
    }

    /// Looks for the smallest suite that shows the finding. The only finding of a hunt begins with the plain suites.
    async fn make_small(&mut self, forms: &CandidateSuites<'_>) -> Result<(), Failure> {
        // The id of a message names no faults, and a crash point says more about it than a plain suite would. No plain suite has a
        // fault in the first start.
        let draft = &self.candidate().draft;
        let is_in_first_start = faults::uses(&draft.suite)
            .any(|used| nemesis::faults::strikes_first_start(&used.fault, &used.settings));
        let keeps_point = forms.is_distinctive && draft.parts().iter().any(|part| part.is_point);
        if forms.is_only_finding && !is_in_first_start && !keeps_point {
            self.take_plain(forms).await?;
        }
        self.drop_faults().await?;
        self.take_any_failure();
        Ok(())
    }

    /// Gives the best suite a first rate if it is short, before a smaller one is sought. A finding that shares the workers may get only
    /// a few runs in all, and whether its suite fails again matters more to the user than whether one more step can go.
    pub(super) async fn rate_short_suite(&mut self) -> Result<(), Failure> {
        let shares_workers = self.goal.as_ref().is_some_and(|goal| !goal.forms.is_only_finding);
        if shares_workers && !self.candidate().draft.is_long() {
            self.measure(self.current, self.candidate().rate_when_taken.runs + FIRST_RATE_RUNS).await?;
        }
        Ok(())
    }

    /// Takes the first plain suite that always fails, or else the first that mostly does. Their order is fixed, so a bug that any
    /// failover shows gets the same id in each hunt.
    ///
    /// A kill may show a bug in half of the runs that a partition always shows. Stalls would widen the window of that kill, and so
    /// be blamed for a bug that is no race. That is why a suite has to fail several times in a row.
    async fn take_plain(&mut self, forms: &CandidateSuites<'_>) -> Result<(), Failure> {
        let drafts =
            Vec::from_iter(forms.plainer(&self.candidate().draft.suite).into_iter().map(Draft::from));
        if let Some((goal, calm)) = self.goal.as_mut().zip(drafts.first().filter(|first| first.faults() == 0))
        {
            goal.calm = calm.clone();
        }
        let numbers =
            Vec::from_iter(drafts.into_iter().map(|draft| self.table.number("simpler faults", draft)));
        let in_a_row = 2 * self.affordable_failures() + 1;
        // On a slow store, second chances would leave no runs for the finding's own faults.
        let chances = (self.affordable_failures() - 1).max(1);
        let wanted = |candidate: &Candidate| match (candidate.rate.failed, candidate.misses()) {
            _ if candidate.is_refused => 0,
            (1.., 0) => in_a_row,
            (1.., _) => *ROW_RUNS.start(),
            (0, _) => chances,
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
        if let Some(plain) = first(Rate::always_fails).or(first(Rate::mostly_fails)) {
            self.take(plain);
        }
        Ok(())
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
