//! Runs the episodes of a search side by side.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{OnceLock, PoisonError, mpsc};
use std::time::{Duration, Instant};

use episodes::episode::Episode;
use episodes::subject::FaultSource;
use episodes::{grown, load, run_pool};
use judge::{Check, Judged};
use report::Reporter;
use rundir::plan::{Plan, StartCopy};
use rundir::{Phase, RunEvent};
use runs::Supervision;
use util::exit::Failure;

use super::{Search, Searching, deadline};
use crate::cause::{is_read_check, violated_checks};
use crate::schedule::{Purpose, Scheduled, Scheduler};
use crate::summary::Summary;

/// The most episodes for each processor, and in all, while the processors have time to spare.
const JOBS_PER_CORE_MAX: usize = 5;
const JOBS_MAX: usize = 128;
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);
/// How often the result on disk gets the newest counts. A finding is saved at once.
const SAVE_INTERVAL: Duration = Duration::from_secs(3);
/// How often an extra worker asks whether the host has room for it.
const LOAD_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Notes that an episode has healed its faults, and that its cluster has recovered or has had its time for that.
#[derive(Default)]
pub(super) struct HealingWatch {
    healed_at: OnceLock<Instant>,
    has_waited: AtomicBool,
}

impl HealingWatch {
    /// For how long the episode has been waiting for its cluster. `None` if it does not wait.
    fn outage(&self) -> Option<Duration> {
        self.healed_at.get().filter(|_| !self.has_waited.load(Ordering::Relaxed)).map(Instant::elapsed)
    }
}

impl Reporter for HealingWatch {
    fn event(&self, _: &Plan, event: &RunEvent) {
        match event {
            RunEvent::Phase { phase: Phase::Recovery, .. } => _ = self.healed_at.set(Instant::now()),
            RunEvent::Phase { phase: Phase::Settling, .. } => self.has_waited.store(true, Ordering::Relaxed),
            _ => {}
        }
    }

    fn judged(&self, _: &Judged) {}

    fn finished(&self, _: &[Judged]) {}
}

impl Searching<'_> {
    /// Runs episodes until the search is over, or until a finding must be tried at 1x first.
    pub(super) fn run_workers(&self, progress: &mut dyn FnMut(&Summary)) {
        let most = self.jobs_max();
        std::thread::scope(|scope| {
            let (working, all_done) = mpsc::channel::<()>();
            for (number, working) in vec![working; most].into_iter().enumerate() {
                scope.spawn(move || {
                    self.work(number);
                    drop(working);
                });
            }
            let mut saved_at = Instant::now();
            while all_done.recv_timeout(PROGRESS_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
                if saved_at.elapsed() >= SAVE_INTERVAL {
                    self.save_progress(&self.state());
                    saved_at = Instant::now();
                }
                progress(&self.progress());
            }
        });
        progress(&self.progress());
    }

    pub(super) fn jobs_max(&self) -> usize {
        let jobs = self.search.pool.jobs;
        if self.search.fills_host {
            jobs.max((load::cores() * JOBS_PER_CORE_MAX).min(JOBS_MAX))
        } else {
            jobs
        }
    }

    /// The newest counts, with the findings as they are on disk.
    pub(super) fn progress(&self) -> Summary {
        let state = self.state();
        let Summary { findings, kept_going, earlier, .. } = self.writer().saved.clone();
        let seconds = self.search.start.elapsed().as_secs_f64();
        Summary { seconds, findings, kept_going, earlier, ..state.summary.clone() }
    }

    /// Runs episodes. A worker beyond the pool's jobs does so only while the host has room.
    fn work(&self, number: usize) {
        let is_extra = number >= self.search.pool.jobs;
        let mut is_working = false;
        while !self.is_over() && !self.search.pool.is_interrupted() {
            is_working = !is_extra || {
                let mut load = self.load.lock().unwrap_or_else(PoisonError::into_inner);
                if is_working { load.admits_replacement() } else { load.admits() }
            };
            if !is_working {
                std::thread::sleep(LOAD_POLL_INTERVAL);
            } else if let Err(failure) = self.run_episode() {
                self.state().failure.get_or_insert(failure);
            }
        }
    }

    fn run_episode(&self) -> Result<(), Failure> {
        let Search { subject, options, kept, seed, part, start, .. } = *self.search;
        let mut state = self.state();
        let limit = self.search_time(&state);
        let scheduler = Scheduler { subject, offer: &self.offer, options, kept, seed, part, limit };
        let Scheduled { seed, purpose, records_points, source } =
            scheduler.next(&mut state, start.elapsed().div_duration_f64(limit));
        let at_usable_speed = if state.is_slowed { &self.slowed } else { subject };
        // Only the final reads tell a lost write from a stale read, and an episode that ends at a violation makes none.
        let needs_final_reads = purpose == Purpose::FollowUp || state.has_stale_reads();
        drop(state);
        let cluster = source.start();
        let file = purpose.kept_file();
        let Episode { suite, text } = source.into_episode(at_usable_speed, seed, options)?;
        let mut plan = run_pool::plan(suite, seed)?;
        plan.demands.every_fault = subject.faults == FaultSource::AsWritten && file.is_none();
        plan.demands.is_kept_suite = file.is_some();
        plan.demands.may_lack_audit = subject.faults == FaultSource::Patterns;
        plan.demands.crash_points = records_points;
        plan.covered_functions = self.covered_functions().filter(|_| file.is_none());
        let fits_copy = file.is_none()
            && plan.suite.system.nodes == subject.sizes[0]
            && plan.first_start_faults().next().is_none();
        if fits_copy && let Some(copy) = &subject.copy {
            plan.copy = Some(StartCopy::Use(copy.path().to_owned()));
        }
        let saved = self.prepare_saving(&cluster, &mut plan)?;
        // The end of the time must not hide an outage. An episode that has none ends soon after its healing.
        let healing = HealingWatch::default();
        let is_cancelled = || {
            self.is_decided()
                || self.is_past_deadline()
                || (self.is_over() && healing.healed_at.get().is_none())
        };
        let is_sought =
            |check: &Check| check.is_unexpected() && !(needs_final_reads && is_read_check(&check.name));
        let supervision = Supervision { is_cancelled: &is_cancelled, is_sought: &is_sought };
        let begun = Instant::now();
        let judged = self.search.pool.run(&plan, &text, supervision, &healing)?;
        self.state().episode_time += begun.elapsed();
        plan.save_files_to = None;
        let new_functions = self.take_functions(&judged);
        let judged = self.without_harm_of_breakpoints(&plan, &text, judged, &is_sought)?;
        let saved =
            saved.filter(|saved| saved.is_usable(&options.audit) && grown::has_left_sound_files(&judged));
        let has_violation =
            || episodes::run_files::record(&judged).is_some() && !violated_checks(&judged).is_empty();
        let is_cut_off = self.is_past_deadline() && !self.is_decided() && !has_violation();
        let is_overdue = healing.outage().map(|outage| deadline::is_recovery_overdue(&plan.suite, outage));
        if is_cut_off
            && let Some(is_overdue) = is_overdue.or(deadline::was_confirming_outage(&judged).then_some(true))
        {
            deadline::add_unfinished_recovery(&mut self.state().summary, &judged, is_overdue);
            return Ok(());
        }
        self.take(&plan, &text, &purpose, &judged)?;
        self.note_new_functions(&judged, new_functions);
        if let Some(file) = file {
            let mut state = self.state();
            state.retests.end(file);
            self.save_progress(&state);
        }
        saved.map_or(Ok(()), |saved| self.keep_cluster(saved, &plan))?;
        self.confirm_growth(&plan, &judged)
    }
}
