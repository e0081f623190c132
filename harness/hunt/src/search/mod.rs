//! The search: episodes side by side, until the time is over. Unless it keeps going, it ends at its first finding.
//!
//! `schedule` chooses each episode, `workers` runs it, `outcome` adds it to the result, `speed_check` tries findings at 1x,
//! `reliability` makes them come back, `functions` notes the code that was reached, `deadline` keeps all that within the limit, and `writer` keeps the files up to date.
//!
//! Invariant: an episode that was cut off counts only if its closed files prove a violation. A finding is on disk before anything
//! else is done about it.

mod deadline;
mod functions;
mod long_episode;
mod outcome;
mod rates;
mod reliability;
mod saved_clusters;
mod speed_check;
mod trials;
mod workers;
mod writer;

use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use episodes::coverage::Coverage;
use episodes::exercised::ExercisedTotals;
use episodes::leaks::LeakTotals;
use episodes::load::Load;
use episodes::options::SearchOptions;
use episodes::run_pool::RunPool;
use episodes::scope::Scope;
use episodes::situations::choice::Offer;
use episodes::subject::{FaultSource, Subject};
use runs::part::Part;
use suite::Language;
use tempfile::TempPath;
use util::exit::Failure;

use self::writer::Writer;
use crate::accepted::Accepted;
use crate::found::{self, KeptSuite};
use crate::lifecycle::retest::Retests;
use crate::lifecycle::{FailureRate, Review};
use crate::results::ResultFile;
use crate::state::State;
use crate::summary::{FORMAT, KeptGoing, Summary};
use crate::true_speed;

/// What one search looks at, and for how long.
pub struct Search<'a> {
    pub subject: &'a Subject,
    pub options: &'a SearchOptions,
    /// The name of the subject in the result.
    pub name: &'a str,
    /// The known findings, and the fingerprint of the store.
    pub retests: Retests,
    pub pool: &'a RunPool,
    /// The limit counts from here.
    pub start: Instant,
    pub limit: Duration,
    /// The seed of the first episode. The others count up from it.
    pub seed: u64,
    pub part: Part,
    /// With this, the search also ends after this many episodes.
    pub episodes_max: Option<u64>,
    /// The suites to try first.
    pub kept: &'a [KeptSuite],
    /// The folder for the suites of findings.
    pub keep_in: Option<PathBuf>,
    /// With this, the search goes on after a finding.
    pub keep_going: Option<&'a Accepted>,
    /// What earlier hunts have tried.
    pub coverage: Coverage,
    /// Whether it runs more episodes than the pool's jobs, while the processors have time for them.
    pub fills_host: bool,
    /// Whether it makes the suites that it has kept reliable at its end, and measures how often they fail.
    pub measures_rates: bool,
    /// Whether episodes note which functions of the store they reach.
    pub covers_functions: bool,
    /// The language of what it prints while it runs.
    pub language: Language,
}

struct Searching<'a> {
    search: &'a Search<'a>,
    offer: Offer,
    /// The subject at 1x.
    slowed: Subject,
    state: Mutex<State>,
    /// It is locked only while `state` is.
    writer: Mutex<Writer<'a>>,
    load: Mutex<Load>,
    /// The load since the search began, and that time.
    search_load: (Load, Instant),
    /// The file that tells episodes which functions were reached before.
    covered: Option<TempPath>,
}

impl Search<'_> {
    /// Searches, and keeps `result` up to date. `progress` gets the state a few times a second. `Err` if no episode can be run.
    pub fn run(
        &self,
        result: Option<&mut ResultFile>,
        mut progress: impl FnMut(&Summary),
    ) -> Result<Summary, Failure> {
        let mut slowed = Subject { first_run: None, ..self.subject.clone() };
        slowed.set_speed(1);
        let offer = Offer::of(self.subject);
        let state = State {
            summary: self.empty_summary(&offer),
            coverage: self.coverage.clone(),
            retests: self.retests.clone(),
            ..State::default()
        };
        let mut searching = Searching {
            search: self,
            offer,
            slowed,
            state: Mutex::new(state),
            writer: Mutex::new(Writer::new(self, result)),
            load: Mutex::new(Load::from_now()),
            search_load: (Load::from_now(), Instant::now()),
            covered: functions::covered_file(self),
        };
        searching.save_progress(&searching.state());
        if let Some(first) = &self.subject.first_run {
            searching.take_first_run(first)?;
        }
        loop {
            searching.run_workers(&mut progress);
            searching.make_reliable_early();
            progress(&searching.progress());
            let deadline = searching.deadline().min(Instant::now() + true_speed::LIMIT);
            while let Some(finding) = searching.next_to_try(deadline) {
                searching.try_at_true_speed(&finding, deadline);
            }
            if searching.is_over() || self.pool.is_interrupted() {
                break;
            }
        }
        let (interrupted, seconds) = (self.pool.is_interrupted(), self.start.elapsed().as_secs_f64());
        searching.make_reliable();
        progress(&searching.progress());
        let mut state = searching.state();
        let mut summary = Summary { interrupted, seconds, ..searching.snapshot(&state) };
        match state.take_failure() {
            Some(failure) if summary.findings.is_empty() => return Err(failure),
            Some(failure) => summary.remarks.push(format!("the hunt ended early: {}", failure.message)),
            None => {}
        }
        self.record_states(&mut summary);
        if !interrupted {
            searching.list_unfinished_work(&mut summary);
        }
        searching.writer().save(&mut summary, &state.occurrences);
        Ok(summary)
    }

    fn record_states(&self, summary: &mut Summary) {
        for kept in self.kept {
            let reviews = summary.earlier.iter().filter(|review| review.suite.as_ref() == Some(&kept.file));
            if let Some(state) = reviews.map(Review::state).min()
                && let Err(error) =
                    found::record_state(kept, state, self.retests.store(), self.retests.started)
            {
                summary
                    .remarks
                    .push(format!("the state of a finding could not be recorded in its suite: {error}"));
            }
        }
    }

    fn empty_summary(&self, offer: &Offer) -> Summary {
        let kept_going = self.keep_going.map(|accepted| KeptGoing {
            accepted: Vec::new(),
            file: accepted.file.display().to_string(),
            ids: accepted.ids(),
        });
        Summary {
            format: FORMAT,
            subject: self.name.to_owned(),
            fingerprint: Some(self.retests.store().to_owned()),
            started: Some(self.retests.started),
            parts: vec![(self.part.index(), self.part.count())],
            reached: self.subject.moments().map(|moment| (moment.name().to_owned(), 0)).collect(),
            next_seed: self.seed,
            seed: Some(self.seed),
            exercised: Some(ExercisedTotals { needs: self.subject.needs(), ..ExercisedTotals::default() }),
            remarks: self.subject.remarks.clone(),
            scope: Scope::of(self.subject, offer),
            leaks: LeakTotals { is_failure: self.subject.fails_on_leaks, ..LeakTotals::default() },
            coverage: Coverage {
                calibration: self.subject.calibration.clone(),
                situations: offer.unreached(),
                ..Coverage::default()
            },
            kept_going,
            ..Summary::default()
        }
    }
}

impl<'a> Searching<'a> {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn writer(&self) -> MutexGuard<'_, Writer<'a>> {
        self.writer.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The result so far. Accepted findings are still among its findings.
    fn snapshot(&self, state: &State) -> Summary {
        let (earlier, observations) = state.retests.conclude(&state.occurrences, self.search.keep_going);
        let mut summary = Summary {
            seconds: self.search.start.elapsed().as_secs_f64(),
            earlier,
            observations,
            left_out: state.summary.scope.ruled_out().faults_left_out(),
            ..state.summary.clone()
        };
        for finding in &mut summary.findings {
            finding.rate = state.rates.get(&finding.id()).copied();
            finding.attempts = state.attempts.get(&finding.id()).copied().unwrap_or(0);
            // Every episode is a run of its suite. A hunt that stops at its first failure would overrate that.
            if self.search.subject.faults == FaultSource::AsWritten
                && self.search.keep_going.is_some()
                && finding.file.is_none()
            {
                finding.rate = Some(FailureRate { failed: finding.count(), runs: state.own_runs });
            }
        }
        summary
    }

    fn save_progress(&self, state: &State) {
        let mut summary = Summary { interrupted: true, unfinished: true, ..self.snapshot(state) };
        self.writer().save(&mut summary, &state.occurrences);
    }

    fn is_decided(&self) -> bool {
        let state = self.state();
        (self.search.keep_going.is_none() && !state.occurrences.is_empty())
            || state.failure.is_some()
            || self.urgent(&state).is_some()
    }

    fn is_over(&self) -> bool {
        let episodes = self.state().summary.episodes;
        let has_enough = self.search.episodes_max.is_some_and(|most| episodes >= most);
        has_enough || self.is_decided() || self.is_time_over(&self.state())
    }
}
