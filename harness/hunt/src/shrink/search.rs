//! Decides which draft is tried next, and which one becomes the result.
//!
//! Every smaller draft gets one run before any gets a second, and one that has failed gets its next runs at once. So the best result
//! so far is at hand whenever the time ends. Invariant: no result has more faults, more turns or a longer duration than the run had.

use std::collections::BTreeSet;

use checker::verdict::counted;
use suite::Suite;
use util::exit::{Exit, Failure};

use super::book::{Book, Entry, Limits, Listener, Next};
use super::draft::Draft;
use super::happened::Happened;
use super::shrunk::{Need, Shrunk, Without};
use super::trials::{Purpose, Trials};
use super::{faults, plainer};
use crate::lab::Rate;

/// A draft that fails less often is made stronger, if that is possible.
const GOOD_RATE: f64 = 0.85;
/// A smaller draft must keep so much of the rate, and one that is only plainer so much.
const KEPT_BY_SMALLER: f64 = 0.65;
const KEPT_BY_PLAINER: f64 = 0.85;
/// The result gets so many runs before the table gets any. If none of them fails, it was chosen by luck.
const FIRST_RUNS: u32 = 5;
/// The runs for one row of the table.
const ROW_RUNS: std::ops::RangeInclusive<u32> = 3..=8;
/// The crash points that are tried in the place of a kill.
const HITS_MAX: usize = 3;

/// What a draft must show to be taken.
#[derive(Clone, Copy)]
struct Bar {
    failures: u32,
    share: f64,
    /// It is given up after so many runs without the violation. Each failure earns it one more.
    patience: u32,
}

impl Bar {
    fn is_passed(self, entry: &Entry) -> bool {
        entry.rate.failed >= self.failures && entry.rate.share() >= self.share
    }

    /// How many more runs the draft can use now.
    fn wanted(self, entry: &Entry) -> u32 {
        let patience = self.patience + entry.rate.failed.min(self.failures);
        let wanted = match entry.rate.failed {
            _ if entry.is_refused || entry.misses() >= patience => 0,
            _ if entry.rate.runs >= 3 * self.failures + self.patience => 0,
            0 => patience - entry.misses(),
            failed => self.failures.saturating_sub(failed).max(1),
        };
        wanted.saturating_sub(entry.open)
    }
}

/// After so many clean runs, a smaller draft that is good enough would have failed with a chance of 90 %.
pub(super) fn clean_runs_to_refuse(share: f64) -> u32 {
    (0.1_f64.ln() / (1.0 - KEPT_BY_SMALLER * share.clamp(0.2, 1.0)).ln()).ceil() as u32
}

/// Shrinks what has happened. It is a failure if no run shows the violation again.
pub fn shrink(
    happened: &Happened,
    trials: &mut dyn Trials,
    listener: &dyn Listener,
    limits: Limits,
) -> Result<Shrunk, Failure> {
    let mut book = Book::new(trials, listener, limits, happened.took);
    book.hits.clone_from(&happened.hits);
    let current = book.number("the faults that struck", happened.start.clone());
    let mut search = Search { happened, book, current, earlier: Vec::new(), visited: [current].into() };
    search.drop_faults()?;
    search.simplify()?;
    let is_complete = search.book.has_time(Purpose::Search);
    search.finish(is_complete)
}

struct Search<'a> {
    happened: &'a Happened,
    book: Book<'a>,
    /// The best draft so far, and those before it.
    current: usize,
    earlier: Vec<usize>,
    /// No draft is taken twice.
    visited: BTreeSet<usize>,
}

impl Search<'_> {
    fn entry(&self) -> &Entry {
        &self.book.entries[self.current]
    }

    /// The rate of the best draft. The recorded run counts as one failure, so this is known without any run.
    fn share(&self) -> f64 {
        f64::from(self.entry().rate.failed + 1) / f64::from(self.entry().rate.runs + 1)
    }

    /// One failure may be luck, but a slow store leaves no time for more.
    fn failures_needed(&self) -> u32 {
        1 + u32::from(self.book.affordable() >= 10.0) + u32::from(self.book.affordable() >= 40.0)
    }

    fn drop_faults(&mut self) -> Result<(), Failure> {
        let mut patience = 1;
        while self.book.has_time(Purpose::Search) && !self.entry().is_refused {
            if self.improve(patience)? {
                patience = 1;
            } else if patience >= clean_runs_to_refuse(self.share()) {
                break;
            } else {
                patience += 1;
            }
        }
        Ok(())
    }

    /// Gives each change so many runs. Returns whether the best draft is another one now.
    fn improve(&mut self, patience: u32) -> Result<bool, Failure> {
        let smaller = |search: &Self| Bar {
            failures: search.failures_needed(),
            share: KEPT_BY_SMALLER * search.share(),
            patience,
        };
        let mut guesses = self.entry().draft.guesses();
        if let Some(last) =
            self.happened.last.clone().filter(|_| self.earlier.is_empty() && guesses.len() > 1)
        {
            guesses.insert(1, ("the last fault alone".to_owned(), last));
        }
        if self.race(guesses, &smaller)? {
            return Ok(true);
        }
        if self.entry().rate.failed == 0 {
            self.measure(self.current, patience + 1)?;
        }
        if self.entry().rate.failed == 0 {
            return self.strengthen(patience);
        }
        if self.race(self.entry().draft.pieces(), &smaller)? {
            return Ok(true);
        }
        self.measure(self.current, self.failures_needed() + patience + 1)?;
        Ok(self.entry().rate.share() < GOOD_RATE && (self.strengthen(patience)? || self.go_back()?))
    }

    /// Looks for a draft that fails more often: with a trap for a kill, with more time, or as the run was given.
    fn strengthen(&mut self, patience: u32) -> Result<bool, Failure> {
        let (Happened { whole, turns_max, played_max, .. }, draft) = (self.happened, &self.entry().draft);
        let mut stronger: Vec<(String, Draft)> = Vec::new();
        for hit in &self.book.hits {
            let trap = hit
                .in_suite(&draft.suite)
                .map(|suite| (format!("a strike at `{}`", hit.point), suite.into()));
            stronger.extend(trap.filter(|trap| stronger.len() < HITS_MAX && !stronger.contains(trap)));
        }
        let turns = (*turns_max).min((played_max / draft.faults().max(1)) as u32);
        let is_timed =
            |used: &suite::FaultUse| !nemesis::faults::strikes_first_start(&used.fault, &used.settings);
        if turns > draft.turns() && faults::uses(&draft.suite).any(is_timed) {
            let longer = faults::with_plan(&draft.suite, |plan| plan.repeat = turns);
            stronger.push((counted(turns.into(), "turns"), longer.into()));
        } else if draft.suite.faults.is_none() && draft.choreography.is_none() {
            let longer = Suite { duration_ns: whole.suite.duration_ns, ..draft.suite.clone() };
            stronger.push(("the whole duration".to_owned(), longer.into()));
        }
        if self.entry().rate.failed == 0 {
            stronger.push(("all faults of the run".to_owned(), whole.clone()));
        }
        self.race(stronger, &|search| {
            let rate = &search.entry().rate;
            let failures =
                if rate.failed == 0 { search.failures_needed().min(2) } else { search.failures_needed() };
            Bar { failures, share: rate.share() + 0.1, patience }
        })
    }

    /// Takes the last step back if it has cost half of the rate.
    fn go_back(&mut self) -> Result<bool, Failure> {
        let Some(&before) = self.earlier.last().filter(|_| self.entry().rate.share() <= 0.5) else {
            return Ok(false);
        };
        self.measure(before, self.entry().rate.runs)?;
        let rate = &self.book.entries[before].rate;
        let was_luck =
            rate.runs >= ROW_RUNS.into_inner().0 && rate.share() >= 2.0 * self.entry().rate.share();
        if was_luck {
            self.step_back(&self.entry().rate.clone());
        }
        Ok(was_luck)
    }

    fn step_back(&mut self, rate: &Rate) {
        self.book.tell(&format!("that fails in only {rate} runs, so the suite before it stays"));
        self.current = self.earlier.pop().unwrap_or(self.current);
    }

    /// Tries the changes that only help the reader.
    fn simplify(&mut self) -> Result<(), Failure> {
        let mut refused = BTreeSet::new();
        for changes in plainer::CHANGES {
            while self.entry().rate.failed > 0 && self.entry().draft.choreography.is_none() {
                let mut drafts: Vec<(String, Draft)> = Vec::new();
                drafts.extend(
                    changes(&self.entry().draft.suite)
                        .into_iter()
                        .map(|(words, suite)| (words, suite.into())),
                );
                drafts.retain(|(words, _)| !refused.contains(words));
                let known = self.book.entries.len();
                let is_plainer = self.race(drafts, &|search| Bar {
                    failures: search.failures_needed() + 1,
                    share: KEPT_BY_PLAINER * search.entry().rate.share(),
                    patience: 1,
                })?;
                let missed = self.book.entries[known..].iter().filter(|entry| entry.misses() > 0);
                refused.extend(missed.map(|entry| entry.words.clone()));
                if !is_plainer {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Runs the drafts in their order, and takes the first one that passes the bar.
    fn race(&mut self, drafts: Vec<(String, Draft)>, bar: &dyn Fn(&Self) -> Bar) -> Result<bool, Failure> {
        let mut numbers: Vec<usize> =
            drafts.into_iter().map(|(words, draft)| self.book.number(&words, draft)).collect();
        numbers.retain(|number| !self.visited.contains(number));
        let (bar, current) = (bar(self), self.current);
        let winner =
            |entries: &[Entry]| numbers.iter().copied().find(|number| bar.is_passed(&entries[*number]));
        self.book.ask(Purpose::Search, &[&numbers[..], &[current]].concat(), &|entries| {
            let wanting = numbers.iter().copied().filter(|number| bar.wanted(&entries[*number]) > 0);
            let next =
                wanting.min_by_key(|number| (entries[*number].rate.failed == 0, entries[*number].open));
            // A processor that would be idle measures the best draft. The next question may need that.
            let is_little_known = entries[current].begun() <= bar.failures && !entries[current].is_refused;
            match next {
                _ if winner(entries).is_some() => Next::Done,
                Some(number) => Next::Run(number),
                None if numbers.iter().all(|number| entries[*number].open == 0) => Next::Done,
                None if is_little_known => Next::Run(current),
                None => Next::Wait,
            }
        })?;
        let Some(winner) = winner(&self.book.entries) else { return Ok(false) };
        self.take(winner);
        Ok(true)
    }

    fn take(&mut self, number: usize) {
        self.earlier.push(std::mem::replace(&mut self.current, number));
        self.visited.insert(number);
        let Entry { draft, words, rate, .. } = self.entry();
        self.book
            .tell(&format!("{words}: {rate} runs fail, {} left", counted(draft.faults() as u64, "faults")));
    }

    /// Gives a draft so many runs in all.
    fn measure(&mut self, number: usize, runs: u32) -> Result<(), Failure> {
        self.book.ask(Purpose::Search, &[number], &|entries| match &entries[number] {
            entry if entry.is_refused || entry.rate.runs >= runs => Next::Done,
            entry if entry.begun() < runs => Next::Run(number),
            _ => Next::Wait,
        })
    }

    /// If the best draft has never failed, takes any other one that has.
    fn take_any_failure(&mut self) {
        let failing = self.book.entries.iter().enumerate().filter(|(_, entry)| entry.rate.failed > 0);
        let best =
            failing.min_by_key(|(_, entry)| (entry.misses() / entry.rate.failed, entry.draft.faults()));
        if let Some((number, _)) = best.filter(|_| self.entry().rate.failed == 0) {
            self.take(number);
        }
    }

    /// Measures the best draft with fresh runs, and again without each of its faults.
    fn finish(mut self, is_complete: bool) -> Result<Shrunk, Failure> {
        self.take_any_failure();
        let draft = self.entry().draft.clone();
        let mut rows = Vec::new();
        for (at, part) in draft.parts().into_iter().enumerate().filter(|(_, part)| part.family.is_some()) {
            rows.push((
                part.words,
                self.book.number("the result without a fault", draft.without(&|gone| gone == at)),
            ));
        }
        let result = self.book.fresh("the result", draft.clone());
        let (runs, can_go_back) = (self.book.limits.runs, !self.earlier.is_empty());
        let was_luck = |entry: &Entry| can_go_back && entry.rate.failed == 0 && entry.rate.runs >= FIRST_RUNS;
        let numbers: Vec<usize> = rows.iter().map(|(_, number)| *number).collect();
        if self.book.has_time(Purpose::Measure) {
            self.book.tell("measuring the result with new runs");
        }
        self.book.ask(Purpose::Measure, &[], &|entries| match was_luck(&entries[result]) {
            true => Next::Done,
            false => next_measurement(entries, result, &numbers, runs),
        })?;
        let measured = &self.book.entries[result];
        let (rate, example) =
            (measured.rate.clone(), measured.example.clone().or(self.entry().example.clone()));
        if was_luck(measured) && self.book.has_time(Purpose::Measure) {
            self.step_back(&rate);
            self.book
                .entries
                .iter_mut()
                .filter(|entry| entry.draft == draft)
                .for_each(|entry| entry.rate = rate.clone());
            return self.finish(false);
        }
        let row = |(fault, number): (String, usize)| {
            let Entry { rate: without, is_refused, .. } = &self.book.entries[number];
            let need = if *is_refused { Need::ForOtherSteps } else { Need::of(&rate, without) };
            Without { fault, rate: without.clone(), need }
        };
        let without = rows.into_iter().map(row).collect();
        let example = example.ok_or_else(|| self.no_violation())?;
        Ok(Shrunk { draft, rate, without, example, is_complete })
    }

    fn no_violation(&self) -> Failure {
        let has_verdict = self.book.entries.iter().any(|entry| entry.rate.runs > entry.rate.undecided);
        let trouble = self.book.trouble.clone().filter(|_| !has_verdict || self.entry().is_refused);
        trouble.unwrap_or_else(|| {
            let runs = counted(self.book.runs() as u64, "runs");
            let why = format!(
                "the violation did not come back in {runs}, so it cannot be shrunk. The recorded run still proves it. Try a \
                 longer --for, or hunt for another run"
            );
            Failure::new(Exit::Inconclusive, why)
        })
    }
}

/// The first runs of the result come first. Then come the rows that are not settled, and then the other runs of the result.
fn next_measurement(entries: &[Entry], result: usize, rows: &[usize], runs: u32) -> Next {
    let (measured, (least, most)) = (&entries[result], ROW_RUNS.into_inner());
    let is_unsettled = |row: &usize| {
        let entry = &entries[*row];
        let is_settled = entry.rate.runs >= least && Need::of(&measured.rate, &entry.rate) != Need::NotShown;
        !is_settled
            && !entry.is_refused
            && entry.open == 0
            && entry.rate.runs < most.min(runs)
            && measured.rate.failed > 0
    };
    match rows.iter().copied().filter(is_unsettled).min_by_key(|row| entries[*row].rate.runs) {
        _ if measured.is_refused => Next::Done,
        Some(row) if measured.begun() >= FIRST_RUNS.min(runs) => Next::Run(row),
        _ if measured.begun() < runs => Next::Run(result),
        _ => Next::Wait,
    }
}
