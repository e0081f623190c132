//! The task of one episode: a new draw, or a run of a kept suite.
//!
//! Invariant: an episode that was stopped counts only if its closed files prove a violation.

use std::collections::BTreeSet;
use std::sync::Arc;

use episodes::episode::{self, Episode, Guide};
use episodes::exercised::DRAWN_EPISODES_MIN;
use episodes::grown;
use episodes::options::SearchOptions;
use episodes::strategy::Strategy;
use episodes::subject::{FaultSource, Subject};
use judge::{Check, NODES_STAY_UP};
use parking_lot::{Mutex, MutexGuard};
use rundir::plan::Demands;
use rundir::plan::{Plan, StartCopy};
use runs::Control;
use runs::run_pool;
use runs::workers::{Job, Run, Status};
use util::exit::Failure;

use super::outcome::Purpose;
use super::{Hunt, Search};
use crate::cause::symptom_of;
use crate::found::KeptSuite;

/// A kept suite that needs more runs than this gets them from the share of the findings, so that a rare bug does not halve the search.
const EARLY_RETESTS: u64 = 40;

/// The symptoms of the known and the accepted findings. The running episodes share them, and go on past such a violation.
#[derive(Clone, Default)]
pub(super) struct KnownSymptoms(Arc<Mutex<BTreeSet<String>>>);

impl KnownSymptoms {
    /// A hunt that does not keep going knows none, because it ends at any violation.
    pub(super) fn from_earlier_hunts(search: &Search<'_>) -> Self {
        let known = Self::default();
        if let Some(accepted) = search.keep_going {
            for symptom in accepted.ids().iter().filter_map(|id| id.split('+').next()) {
                known.add(symptom);
            }
            for check in search.kept.iter().filter_map(|kept| kept.header.check.as_ref()) {
                known.add(check);
            }
        }
        known
    }

    fn symptoms(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.0.lock()
    }

    /// Adds a symptom, or that of a check.
    pub(super) fn add(&self, name: &str) {
        self.symptoms().insert(symptom_of(name).to_owned());
    }

    /// Whether `check` ends the episode, as an unexpected violation with a new symptom does.
    /// A crash ends an episode even if it is known. Its node stays down, so the next faults would only leave no majority.
    pub(super) fn ends_episode(&self, check: &Check) -> bool {
        check.is_unexpected()
            && (check.name == NODES_STAY_UP || !self.symptoms().contains(symptom_of(&check.name)))
    }
}

impl Hunt<'_> {
    /// Runs an episode on the worker that is being offered. It ends at once if the strategy has none.
    pub(super) async fn episode(&self, strategy: Strategy) -> Result<(), Failure> {
        let Some((seed, guide)) = self.choose(strategy) else { return Ok(()) };
        let saved = self.folder_for_files(&guide.start)?;
        // A saved cluster lives as long as any episode refers to it.
        let _start = guide.start.clone();
        let job = self.drawing_job(seed, guide, saved.as_ref().map(|saved| saved.folder.path().to_owned()));
        let may_be_shortened = self.search.subject.faults != FaultSource::AsWritten;
        let run = self.run_episode(job, may_be_shortened).await;
        self.choices.borrow_mut().armed.remove(&seed);
        let windows = self.choices.borrow_mut().windows.remove(&seed).unwrap_or_default();
        let mut run = run?;
        run.plan.save_files_to = None;
        let new_functions = self.take_functions(&run.judged);
        let Some(run) = self.without_harm_of_breakpoints(run).await? else { return Ok(()) };
        self.take(&run, &Purpose::Search(strategy)).await?;
        if !windows.is_empty() {
            self.note_windows(&run, &windows);
        }
        self.note_new_functions(&run.judged, new_functions);
        self.confirm_growth(&run).await?;
        let Some(saved) = saved else { return Ok(()) };
        if saved.is_usable(&self.search.options.audit) && grown::has_left_sound_files(&run.judged) {
            self.keep_cluster(saved, run).await?;
        }
        Ok(())
    }

    /// Runs a job on the worker that is being offered, until its end or that of the hunt.
    pub(super) async fn run_episode(&self, job: Job, may_be_shortened: bool) -> Result<Run, Failure> {
        let is_sped_up = self.subject().suite().system.speed > 1;
        let running = self.workers.start(job);
        // A violation that the speed causes would otherwise be found again by each run that is still going on.
        let is_spoilt = || is_sped_up && self.state().is_slowed;
        let watch = |status: &Status| {
            if is_spoilt() { Control::Kill } else { self.control_by_time(status, may_be_shortened) }
        };
        running.finish(watch).await
    }

    /// Runs a job on which the verdict depends, so that it may go on after `--for`. `None` if the deadline comes before a worker.
    pub(super) async fn run_until_deadline(
        &self,
        strategy: Strategy,
        job: Job,
    ) -> Result<Option<Run>, Failure> {
        if !self.workers.acquire(strategy, || true).await {
            return Ok(None);
        }
        self.workers.start(job).finish(|_| Control::Continue).await.map(Some)
    }

    fn drawing_job(&self, seed: u64, guide: Guide, save_files_to: Option<std::path::PathBuf>) -> Job {
        let (subject, options) = (self.subject(), self.search.options);
        let left_out = self.state().left_out(&subject);
        let records_points =
            seed.is_multiple_of(options.record_points_every) || self.state().coverage.points.is_empty();
        let covered_functions = self.covered_functions();
        let known = self.known.clone();
        // The episode is drawn on the thread of its run, so the closure owns all that it needs.
        Job::drawing(move || {
            let Episode { suite, text } = draw(&subject, seed, guide, left_out, options)?;
            let save_files_to = save_files_to.filter(|_| grown::can_be_continued(&suite, &subject));
            let mut plan = Plan { covered_functions, save_files_to, ..run_pool::plan(suite, seed)? };
            if subject.faults == FaultSource::AsWritten {
                plan.demands = Demands::written_episode();
            } else if subject.faults == FaultSource::Patterns {
                plan.demands = Demands::drawn_episode(records_points);
            }
            plan.demands.polls_seldom = may_poll_seldom(&subject, seed);
            let has_usual_version = plan.suite.system.program.is_empty() || subject.upgrades();
            if plan.suite.system.nodes == subject.sizes[0]
                && plan.first_start_faults().next().is_none()
                && has_usual_version
            {
                plan.copy = subject.copy.as_ref().map(|copy| StartCopy::Use(copy.path().to_owned()));
            }
            Ok((plan, text))
        })
        .ending_at(move |check| known.ends_episode(check))
    }

    /// The kept suite that may begin a run now. Once a finding has ended the search, only the early retests still may.
    pub(super) fn due_retest(&self, strategy: Strategy) -> Option<&KeptSuite> {
        let is_due_after_finding = self.has_final_finding()
            && strategy == Strategy::Retests
            && self.has_begun.get()
            && !self.is_time_over();
        self.next_kept(strategy).filter(|_| is_due_after_finding || self.may_begin_episode())
    }

    /// The kept suite with the fewest runs among those that want one from this strategy. Each runs once. It goes on until the state of
    /// its finding is clear, but a hunt that keeps going does that within the share of the findings.
    fn next_kept(&self, strategy: Strategy) -> Option<&KeptSuite> {
        let runs_max = match strategy {
            Strategy::Retests if self.search.keep_going.is_some() => 1,
            Strategy::Retests => EARLY_RETESTS,
            Strategy::Findings => u64::MAX,
            _ => return None,
        };
        let state = self.state();
        let retests = &state.retests;
        // A suite whose runs test nothing waits until the hunt has enough episodes to pass.
        let has_tested =
            state.summary.exercised.as_ref().is_some_and(|all| all.counting >= DRAWN_EPISODES_MIN);
        let wants_run = |kept: &&KeptSuite| match retests.begun(kept) {
            0 => strategy == Strategy::Retests,
            begun => {
                begun < runs_max && retests.passes_wanted(kept) > 0 && (has_tested || !retests.is_idle(kept))
            }
        };
        self.search.kept.iter().filter(wants_run).min_by_key(|kept| retests.begun(kept))
    }

    pub(super) async fn retest(&self, kept: &KeptSuite) -> Result<(), Failure> {
        let seed = self.search.seed.wrapping_add(self.state().retests.begun(kept));
        let (aim, Episode { mut suite, text }) = self.state().retests.begin(kept);
        if self.state().is_slowed {
            suite.system.speed = 1;
        }
        let mut plan = run_pool::plan(suite, seed)?;
        plan.demands = Demands::retest();
        plan.demands.may_lack_audit = self.search.subject.faults == FaultSource::Patterns;
        // A pass of a shortened suite would be no evidence of a fix.
        let run = self.run_episode(Job::new(plan, text), false).await?;
        self.take(&run, &Purpose::Retest { file: kept.file.clone(), aim }).await?;
        self.state().retests.end(&kept.file);
        self.save_progress();
        Ok(())
    }
}

/// Whether the store is so slow that a moment may be noticed a little later. One episode in four still polls at the usual pace, to see
/// the states that last only briefly.
fn may_poll_seldom(subject: &Subject, seed: u64) -> bool {
    const FAILOVER_NS_MIN: u64 = 1_000_000_000;
    let is_slow = subject.failover_ns / u64::from(subject.suite().system.speed) >= FAILOVER_NS_MIN;
    subject.faults == FaultSource::Patterns && subject.fails_over && is_slow && !seed.is_multiple_of(4)
}

/// `left_out` has the faults that the user or the host rules out. The guide also avoids those of the known findings.
fn draw(
    subject: &Subject,
    seed: u64,
    guide: Guide,
    left_out: Vec<String>,
    options: &SearchOptions,
) -> Result<Episode, Failure> {
    if let Some(episode) = episode::draw(subject, seed, &guide, options)? {
        return Ok(episode);
    }
    let unsteered = Guide { banned: left_out, start: guide.start, ..Guide::default() };
    episode::draw(subject, seed, &unsteered, options)?.ok_or_else(|| {
        Failure::usage("no fault is left that a hunt can do to this store. Leave out fewer with --without")
    })
}
