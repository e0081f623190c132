//! The search: episodes side by side, until the time is over. Unless it keeps going, it ends at its first finding.
//!
//! Start reading at `scheduler`. It serves the tasks of `calibration`, `episode` and `investigation`. `choice` says what an episode
//! is about, `outcome` adds it to the result, `deadline` keeps all work within `--for`, and `writer` keeps the files up to date.
//!
//! Invariant: a finding is on disk before anything else is done about it.

mod calibration;
mod choice;
mod deadline;
mod episode;
mod failover;
mod functions;
mod investigation;
mod long_episode;
mod outcome;
mod saved_clusters;
mod scheduler;
mod snapshot_writes;
mod speed;
mod speed_check;
mod trials;
mod writer;

use std::cell::{Cell, RefCell, RefMut};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use episodes::coverage::HuntCoverage;
use episodes::exercised::ExercisedTotals;
use episodes::leaks::LeakTotals;
use episodes::options::SearchOptions;
use episodes::scope::Scope;
use episodes::situations::choice::Offer;
use episodes::strategy::Strategy;
use episodes::subject::{FaultSource, Subject};
use report::kept::KeptTally;
use runs::Runner;
use runs::failover::Cache;
use runs::part::Part;
use runs::run_pool::RunPool;
use runs::workers::{Capacity, Executor, Workers};
use suite::{Language, NotTested};
use util::exit::Failure;

use self::calibration::Measurements;
use self::choice::Choices;
use self::episode::KnownSymptoms;
use self::functions::Breakpoints;
use self::scheduler::Scheduler;
use self::speed::SpeedAdjustment;
use self::writer::Writer;
use crate::accepted::Accepted;
use crate::found::{self, KeptSuite};
use crate::lifecycle::retest::Retests;
use crate::lifecycle::{FailureRate, FindingState, Review};
use crate::results::ResultFile;
use crate::state::State;
use crate::summary::{FORMAT, KeptGoing, Summary};
use crate::text::progress;

const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);
/// How often the result on disk gets the newest counts. A finding is saved at once.
const SAVE_INTERVAL: Duration = Duration::from_secs(3);

/// What one search looks at, and for how long.
pub struct Search<'a> {
    pub subject: &'a Subject,
    pub options: &'static SearchOptions,
    /// The name of the subject in the result.
    pub name: &'a str,
    /// The speed of the clocks, if the user has fixed it.
    pub speed: Option<u32>,
    /// Where failover times are saved. Without it, the search takes no fingerprint of the store, and so can prove no fix.
    pub cache: Option<Cache<'a>>,
    pub pool: &'a RunPool,
    pub limit: Duration,
    /// The seed of the first episode. The others count up from it.
    pub seed: u64,
    pub part: Part,
    /// With this, the search also ends after this many episodes.
    pub episodes_max: Option<u64>,
    /// The suites to try first.
    pub kept: &'a [KeptSuite],
    /// The kept suites that are not among those.
    pub left_out: KeptTally,
    /// The folder for the suites of findings.
    pub keep_in: Option<PathBuf>,
    /// With this, the search goes on after a finding.
    pub keep_going: Option<&'a Accepted>,
    /// What earlier hunts have tried.
    pub coverage: HuntCoverage,
    /// How many runs go on side by side.
    pub capacity: Capacity,
    /// Whether it makes the suites of new findings reliable, and measures how often they fail.
    pub reduces_findings: bool,
    /// Whether episodes note which functions of the store they reach.
    pub covers_functions: bool,
    /// The language of what it prints while it runs.
    pub language: Language,
    /// Prints a line for the user.
    pub note: &'a dyn Fn(&str),
}

/// A search while it runs. All its tasks share it, on one thread, and none of them keeps a cell borrowed while it waits.
struct Hunt<'a> {
    search: &'a Search<'a>,
    workers: Workers<'a, Strategy>,
    /// The subject with the measurements so far, and with the speed of the next episodes.
    subject: RefCell<Arc<Subject>>,
    offer: Offer,
    state: RefCell<State>,
    writer: RefCell<Writer<'a>>,
    /// Whether the store is identified, and measured well enough for episodes.
    has_begun: Cell<bool>,
    measurements: RefCell<Measurements>,
    /// The runner of the calibration. It records which code the store loads, so that a change of that code invalidates the cache.
    measuring_runner: Runner,
    choices: RefCell<Choices>,
    known: KnownSymptoms,
    speed_adjustment: Cell<SpeedAdjustment>,
    breakpoints: Breakpoints,
}

impl Search<'_> {
    /// Searches, and keeps `result` up to date. `Err` if no episode can be run.
    ///
    /// A few times a second, `progress` gets the result so far, and the step of the calibration or the reducer if there is one.
    pub fn run(
        &self,
        executor: &mut dyn Executor,
        result: Option<&mut ResultFile>,
        mut progress: impl FnMut(&Summary, Option<String>),
    ) -> Result<Summary, Failure> {
        let hunt = Hunt::new(self, executor, result);
        let (mut next_save, mut next_progress) = (Duration::ZERO, Duration::ZERO);
        Scheduler::new(&hunt).run(|| {
            let now = hunt.workers.now();
            if now >= next_save {
                next_save = now + SAVE_INTERVAL;
                hunt.save_progress();
            }
            if now >= next_progress {
                next_progress = now + PROGRESS_INTERVAL;
                progress(&hunt.progress(), hunt.step());
            }
        });
        progress(&hunt.progress(), None);
        hunt.conclude()
    }

    fn record_states(&self, summary: &mut Summary, retests: &Retests) {
        for kept in self.kept {
            let reviews = summary.earlier.iter().filter(|review| review.suite.as_ref() == Some(&kept.file));
            // A gate leaves the suite unchanged, so a fix that it has shown on an earlier build is recorded here.
            let state_of = |review: &Review| match review.has_passed_again() {
                true => (FindingState::Fixed, None),
                false => (review.state(), Some(retests.store())),
            };
            if let Some((state, store)) = reviews.map(state_of).min()
                && let Err(error) = found::record_state(kept, state, store, retests.started)
            {
                summary
                    .remarks
                    .push(format!("the state of a finding could not be recorded in its suite: {error}"));
            }
        }
    }

    fn tally(&self, retests: &Retests) -> KeptTally {
        let mut tally = self.left_out.clone();
        for kept in self.kept {
            if retests.has_run(kept) {
                tally.add_run(&kept.file);
            } else if kept.is_accepted {
                tally.leave_out(&kept.file, NotTested::not_chosen(found::ACCEPTED));
            } else {
                tally.leave_out(&kept.file, NotTested::Undecided { why: "the hunt ended first".to_owned() });
            }
        }
        tally
    }

    fn empty_summary(&self, subject: &Subject, offer: &Offer) -> Summary {
        let kept_going = self.keep_going.map(|accepted| KeptGoing {
            accepted: Vec::new(),
            file: accepted.file.display().to_string(),
            ids: accepted.ids(),
        });
        let promise = subject.bases.iter().find_map(judge::weaker_promise);
        Summary {
            format: FORMAT,
            subject: self.name.to_owned(),
            parts: vec![(self.part.index(), self.part.count())],
            reached: subject.moments().map(|moment| (moment.name().to_owned(), 0)).collect(),
            next_seed: self.seed,
            seed: Some(self.seed),
            exercised: Some(ExercisedTotals { needs: subject.needs(), ..ExercisedTotals::default() }),
            scope: Scope::of(subject, offer),
            leaks: LeakTotals { is_failure: subject.fails_on_leaks, ..LeakTotals::default() },
            coverage: HuntCoverage {
                situations: offer.unreached(),
                overlaps: offer.overlaps.outline(&Default::default(), &self.options.overlaps),
                ..HuntCoverage::default()
            },
            kept_going,
            remarks: promise.iter().map(|note| note.en.clone()).collect(),
            translations: Vec::from_iter(promise),
            ..Summary::default()
        }
    }
}

impl<'a> Hunt<'a> {
    fn new(
        search: &'a Search<'a>,
        executor: &'a mut dyn Executor,
        result: Option<&'a mut ResultFile>,
    ) -> Self {
        let mut subject = search.subject.clone();
        if subject.failover_ns == 0 {
            subject.set_failover(None);
            subject.value_range = subject.stated_value_range().unwrap_or_default();
        }
        subject.set_speed(search.given_speed().unwrap_or(1));
        subject.has_given_speed = search.given_speed() > Some(1);
        let offer = Offer::new(&subject);
        let summary = search.empty_summary(&subject, &offer);
        Self {
            search,
            workers: Workers::new(executor, search.capacity),
            subject: RefCell::new(Arc::new(subject)),
            offer,
            state: RefCell::new(State { summary, coverage: search.coverage.clone(), ..State::default() }),
            writer: RefCell::new(Writer::new(search, result)),
            has_begun: Cell::default(),
            measurements: RefCell::default(),
            measuring_runner: search.pool.runner.noting_late_code(),
            choices: RefCell::default(),
            known: KnownSymptoms::from_earlier_hunts(search),
            speed_adjustment: Cell::default(),
            breakpoints: Breakpoints::new(search),
        }
    }

    fn state(&self) -> RefMut<'_, State> {
        self.state.borrow_mut()
    }

    fn measured(&self) -> RefMut<'_, Measurements> {
        self.measurements.borrow_mut()
    }

    fn subject(&self) -> Arc<Subject> {
        Arc::clone(&self.subject.borrow())
    }

    fn change_subject(&self, change: impl FnOnce(&mut Subject)) {
        change(Arc::make_mut(&mut self.subject.borrow_mut()));
    }

    fn note(&self, line: &str) {
        (self.search.note)(line);
    }

    fn remark(&self, remark: impl Into<String>) {
        self.state().summary.remarks.push(remark.into());
    }

    /// Identifies the store, and reads what is known about its findings. Before the first run, the fingerprint would cost a start of
    /// the cluster, so this waits for the calibration.
    fn begin_search(&self) {
        if self.has_begun.replace(true) {
            return;
        }
        let Search { subject, pool, name, kept, cache, .. } = *self.search;
        let system = &subject.suite().system;
        let store = if cache.is_some() {
            match pool.runner.provisional_fingerprint(system) {
                Some(provisional) if self.workers.is_closed() => provisional,
                _ => pool.runner.fingerprint(system),
            }
        } else {
            String::new()
        };
        let hunted = (subject.faults == FaultSource::AsWritten).then(|| subject.suite());
        self.state().retests = Retests::new(name, store, kept, hunted, pool);
    }

    /// Whether more episodes could not change the verdict, or are not wanted.
    fn is_decided(&self) -> bool {
        let has_final_finding = self.has_final_finding();
        let state = self.state();
        has_final_finding
            || self.search.episodes_max.is_some_and(|most| state.summary.episodes >= most)
            || state.failure.is_some()
    }

    /// Whether a finding has ended the search.
    fn has_final_finding(&self) -> bool {
        self.search.keep_going.is_none() && !self.state().occurrences.is_empty()
    }

    /// The result so far. Accepted findings are still among its findings.
    fn snapshot(&self) -> Summary {
        let (calibration, state) = (self.calibration(), self.state());
        let (earlier, observations) = state.retests.conclude(&state.occurrences, self.search.keep_going);
        let mut summary = Summary {
            seconds: self.workers.now().as_secs_f64(),
            fingerprint: Some(state.retests.store().to_owned()),
            started: Some(state.retests.started),
            kept_suites: self.search.tally(&state.retests),
            earlier,
            observations,
            left_out: state.summary.scope.ruled_out().faults_left_out(),
            ..state.summary.clone()
        };
        for (strategy, time) in self.workers.spent(Duration::ZERO) {
            *summary.worker_seconds.entry(strategy.id().to_owned()).or_default() +=
                time.as_secs_f64().ceil() as u64;
        }
        summary.coverage.calibration = calibration;
        // Every episode is then a run of the finding's suite. A hunt that stops at its first failure would overrate that.
        let is_rated_by_episodes =
            self.search.subject.faults == FaultSource::AsWritten && self.search.keep_going.is_some();
        for finding in &mut summary.findings {
            if is_rated_by_episodes && finding.file.is_none() {
                finding.rate = Some(FailureRate { failed: finding.count(), runs: state.own_runs });
            }
            // Another occurrence may have come at 1x.
            let lacks_failure_at_1x = finding.true_speed.as_ref().is_some_and(|at_1x| at_1x.failed == 0);
            if lacks_failure_at_1x && state.is_confirmed(finding) {
                finding.true_speed = None;
            }
        }
        summary
    }

    fn save_progress(&self) {
        if self.has_begun.get() {
            let mut summary = Summary { interrupted: true, unfinished: true, ..self.snapshot() };
            self.writer.borrow_mut().save(&mut summary, &self.state());
        }
    }

    /// The newest counts, with the findings as they are on disk.
    fn progress(&self) -> Summary {
        let saved = &self.writer.borrow().saved;
        Summary {
            seconds: self.workers.now().as_secs_f64(),
            findings: saved.findings.clone(),
            kept_going: saved.kept_going.clone(),
            earlier: saved.earlier.clone(),
            ..self.state().summary.clone()
        }
    }

    fn step(&self) -> Option<String> {
        if !self.has_begun.get() {
            return Some(progress::calibrating(self.subject().start_ns > 0, self.search.language).to_owned());
        }
        // The findings take turns, so an older step may be waiting for a worker.
        let state = self.state();
        let step = state
            .investigations
            .iter()
            .filter_map(|investigation| investigation.step.as_ref())
            .max_by_key(|step| step.since)?;
        Some(progress::reducing(
            &step.text,
            step.deadline.saturating_sub(self.workers.now()),
            self.search.language,
        ))
    }

    fn conclude(&self) -> Result<Summary, Failure> {
        self.workers.close(runs::Control::Kill);
        // A finding stands even if the hunt could not go on after it.
        let failure = self.state().take_failure();
        match failure {
            Some(failure) if self.state().occurrences.is_empty() => return Err(failure),
            Some(failure) => self.remark(format!("the hunt ended early: {}", failure.message)),
            None => {}
        }
        self.begin_search();
        let mut summary = Summary { interrupted: self.workers.is_interrupted(), ..self.snapshot() };
        self.search.record_states(&mut summary, &self.state().retests);
        if !summary.interrupted {
            self.list_unfinished_work(&mut summary);
        }
        self.writer.borrow_mut().save(&mut summary, &self.state());
        Ok(summary)
    }
}
