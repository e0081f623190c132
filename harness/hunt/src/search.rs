//! The search: episodes side by side, until the time is over. Unless it keeps going, it ends at its first finding.
//!
//! Invariant: an episode that was cut off counts only if its closed files prove a violation. A finding is on disk before anything
//! else is done about it.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::time::{Duration, Instant};

use checker::verdict::Verdict;
use judge::{Check, Judged, RECOVERS};
use report::{Reporter, terminal};
use rundir::plan::{Plan, StartCopy};
use rundir::{Lack, OutageEnd, Phase, RunEvent, RunRecord};
use runs::Supervision;
use suite::Suite;
use util::exit::{Exit, Failure};
use util::files::shown;

use super::accepted::Accepted;
use super::calibration::FirstRun;
use super::cause::Violated;
use super::coverage::Coverage;
use super::earlier::Evidence;
use super::episode::{self, Episode, Guide};
use super::finding::Finding;
use super::found::Kept;
use super::keeper::Keeper;
use super::lab::{self, Lab, Rate};
use super::load::{self, Load};
use super::memory::Memory;
use super::progress::State;
use super::results::{ResultFile, Stored};
use super::severity::Severity;
use super::subject::{FaultSource, Subject};
use super::summary::{FORMAT, KeptGoing, Summary};
use super::tally::Finished;
use super::true_speed::{self, Trial, TrueSpeed};
use super::{groups, run_files};

/// How often each suite that has failed before is tried.
const KEPT_RUNS: usize = 3;
/// A cluster may also stall because the machine is busy. So a stall that waiting has ended counts only if it comes back in one of so many more runs.
const STALL_RUNS: usize = 3;
/// The most episodes for each processor, while it has time to spare.
const JOBS_PER_CORE_MAX: usize = 5;
/// A sped-up finding that ends most episodes is tried at 1x when it has been found this often.
const DOMINANT_COUNT_MIN: u64 = 3;
/// One storm in so many is watched for new crash points.
const WATCHED_EVERY: u64 = 4;

/// What one search looks at, and for how long.
pub struct Search<'a> {
    pub subject: &'a Subject,
    /// The name of the subject in the result.
    pub name: &'a str,
    /// The fingerprint of the store.
    pub fingerprint: String,
    /// The earlier results of the subject, the oldest first.
    pub earlier: &'a [Stored],
    pub lab: &'a Lab,
    /// The limit counts from here.
    pub start: Instant,
    pub limit: Duration,
    /// The seed of the first episode. The others count up from it.
    pub seed: u64,
    /// This search takes every `part.1`th seed, from the `part.0`th on.
    pub part: (u64, u64),
    /// The suites to try first.
    pub kept: &'a [Kept],
    /// The folder for the suites of findings.
    pub keep_in: Option<PathBuf>,
    /// With this, the search goes on after a finding.
    pub keep_going: Option<&'a Accepted>,
    /// What earlier hunts have tried.
    pub memory: Memory,
    /// Whether it runs more episodes than the lab's jobs, while the processors have time for them.
    pub fills_host: bool,
}

struct Searching<'a> {
    search: &'a Search<'a>,
    /// The subject at 1x.
    slowed: Subject,
    state: Mutex<State>,
    /// It is locked only while `state` is.
    keeper: Mutex<Keeper<'a>>,
    load: Mutex<Load>,
}

/// Notes that an episode has healed its faults.
#[derive(Default)]
struct HealingWatch(AtomicBool);

impl Reporter for HealingWatch {
    fn event(&self, _: &Plan, event: &RunEvent) {
        if matches!(event, RunEvent::Phase { phase: Phase::Recovery, .. }) {
            self.0.store(true, Ordering::Relaxed);
        }
    }

    fn judged(&self, _: &Judged) {}

    fn finished(&self, _: &[Judged]) {}
}

impl Search<'_> {
    /// Searches, and keeps `result` up to date. `progress` hears the state a few times a second. `Err` if no episode can be run.
    pub fn run(
        &self,
        result: Option<&mut ResultFile>,
        mut progress: impl FnMut(&Summary),
    ) -> Result<Summary, Failure> {
        let mut slowed = Subject { first_run: None, ..self.subject.clone() };
        slowed.set_speed(1);
        let state = State {
            summary: self.empty_summary(),
            memory: self.memory.clone(),
            kept_queue: (0..self.kept.len()).cycle().take(self.kept.len() * KEPT_RUNS).collect(),
            ..State::default()
        };
        let mut searching = Searching {
            search: self,
            slowed,
            state: Mutex::new(state),
            keeper: Mutex::new(Keeper::new(self, result)),
            load: Mutex::new(Load::from_now()),
        };
        searching.save_progress(&searching.state());
        if let Some(first) = &self.subject.first_run {
            searching.take_first_run(first)?;
        }
        loop {
            searching.run_workers(&mut progress);
            let deadline = Instant::now() + true_speed::LIMIT;
            while let Some(finding) = searching.next_to_try(deadline) {
                searching.try_at_true_speed(&finding, deadline);
            }
            if searching.is_over() || self.lab.is_interrupted() {
                break;
            }
        }
        let mut state = searching.state();
        let mut summary = Summary { interrupted: self.lab.is_interrupted(), ..searching.snapshot(&state) };
        match state.take_failure() {
            Some(failure) if summary.findings.is_empty() => return Err(failure),
            Some(failure) => summary.remarks.push(format!("the hunt ended early: {}", failure.message)),
            None => {}
        }
        searching.keeper().save(&mut summary, &state.findings);
        Ok(summary)
    }

    fn empty_summary(&self) -> Summary {
        let kept_going = self.keep_going.map(|accepted| KeptGoing {
            accepted: Vec::new(),
            file: accepted.file.display().to_string(),
            ids: accepted.ids(),
        });
        let without = (!self.subject.without.is_empty())
            .then(|| format!("--without left out {}", self.subject.without.join(", ")));
        Summary {
            format: FORMAT,
            subject: self.name.to_owned(),
            fingerprint: Some(self.fingerprint.clone()),
            parts: vec![self.part],
            reached: self.subject.moments().map(|moment| (moment.name().to_owned(), 0)).collect(),
            next_seed: self.seed,
            seed: Some(self.seed),
            exercised: Some(Coverage { needs: self.subject.needs(), ..Coverage::default() }),
            remarks: self.subject.remarks.iter().cloned().chain(without).collect(),
            memory: Memory { pace: self.subject.pace.clone(), ..Memory::default() },
            kept_going,
            ..Summary::default()
        }
    }
}

impl<'a> Searching<'a> {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn keeper(&self) -> MutexGuard<'_, Keeper<'a>> {
        self.keeper.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The result so far. Accepted findings are still among its findings.
    fn snapshot(&self, state: &State) -> Summary {
        let evidence = Evidence {
            fingerprint: &self.search.fingerprint,
            findings: &state.findings,
            kept: self.search.kept,
            kept_runs: &state.kept_runs,
            own_runs: state.own_runs,
        };
        Summary {
            seconds: self.search.start.elapsed().as_secs_f64(),
            earlier: evidence.review(self.search.earlier),
            ..state.summary.clone()
        }
    }

    fn save_progress(&self, state: &State) {
        let mut summary = Summary { interrupted: true, unfinished: true, ..self.snapshot(state) };
        self.keeper().save(&mut summary, &state.findings);
    }

    /// Runs episodes until the search is over, or until a finding must be tried at 1x first.
    fn run_workers(&self, progress: &mut dyn FnMut(&Summary)) {
        let jobs = self.search.lab.jobs;
        let most = if self.search.fills_host {
            jobs.max((load::cores() * JOBS_PER_CORE_MAX).min(128))
        } else {
            jobs
        };
        std::thread::scope(|scope| {
            let (working, all_done) = mpsc::channel::<()>();
            for (number, working) in vec![working; most].into_iter().enumerate() {
                scope.spawn(move || {
                    self.work(number >= jobs);
                    drop(working);
                });
            }
            while all_done.recv_timeout(Duration::from_millis(250)) == Err(mpsc::RecvTimeoutError::Timeout) {
                let summary = self.state().summary.clone();
                progress(&Summary { seconds: self.search.start.elapsed().as_secs_f64(), ..summary });
            }
        });
    }

    /// The groups that only sped-up runs have shown, and that were not tried at 1x.
    fn untried(state: &State) -> impl Iterator<Item = &Finding> {
        let groups = state.summary.findings.iter().filter(|group| group.true_speed.is_some());
        groups.filter(|group| !state.tried.contains(&group.directory) && !state.is_confirmed(group))
    }

    fn is_accepted(&self, group: &Finding, state: &State) -> bool {
        let file = self.search.keep_going.zip(group.cause.as_ref());
        file.is_some_and(|(file, cause)| file.decide(cause, &state.summary.findings).reason.is_some())
    }

    /// A finding that may come from the speed that the hunt chose, and would spoil the further episodes: it needs no fault, or it has
    /// ended most episodes so far.
    fn urgent<'s>(&self, state: &'s State) -> Option<&'s Finding> {
        if self.search.subject.has_given_speed {
            return None;
        }
        let is_dominant = |group: &Finding| {
            let count = group.cause.as_ref().map_or(0, |cause| cause.count);
            count >= DOMINANT_COUNT_MIN && count * 2 > state.summary.episodes
        };
        Self::untried(state)
            .find(|group| (group.needs_no_fault() || is_dominant(group)) && !self.is_accepted(group, state))
    }

    /// The next finding to try at 1x. When the time is over, a hunt that keeps going tries only what can change its verdict.
    fn next_to_try(&self, deadline: Instant) -> Option<Finding> {
        if self.search.lab.is_interrupted() || Instant::now() >= deadline {
            return None;
        }
        let state = self.state();
        if self.search.keep_going.is_none() {
            return Self::untried(&state).next().cloned();
        }
        if self.search.start.elapsed() < self.search.limit {
            return self.urgent(&state).cloned();
        }
        let fails = |group: &&Finding| !self.is_accepted(group, &state);
        let stands = |group: &Finding| state.is_confirmed(group) || state.tried.contains(&group.directory);
        if self.search.subject.has_given_speed || state.summary.findings.iter().filter(fails).any(stands) {
            return None;
        }
        Self::untried(&state).find(fails).cloned()
    }

    /// Adds the result of the trial to the finding, or retracts the finding and goes on at 1x.
    fn try_at_true_speed(&mut self, finding: &Finding, deadline: Instant) {
        terminal::note(&format!(
            "{} was found with faster clocks. Trying it at 1x for up to {}; Ctrl-C skips that",
            finding.id(),
            units::duration_text(true_speed::LIMIT.as_nanos() as u64)
        ));
        self.state().tried.insert(finding.directory.clone());
        let trial = self.trial(finding, deadline);
        if let Some(first) = self.slowed.first_run.take() {
            let shows_violation = first.judged.checks.iter().any(Check::is_unexpected);
            if shows_violation {
                // The violation at 1x takes the place of the sped-up one, also on disk.
                self.state().retract(finding);
            }
            if let Err(failure) = self.take_first_run(&first) {
                self.state().failure.get_or_insert(failure);
            }
            if shows_violation {
                return;
            }
        }
        let mut state = self.state();
        match trial {
            Ok((trial, true)) => {
                state.summary.remarks.push(trial.remark(finding));
                state.retract(finding);
                // The next hunt of this store begins at 1x.
                state.summary.memory.pace = self.slowed.pace.clone();
                state.summary.memory.pace.iter_mut().for_each(|pace| pace.speed = 1);
            }
            Ok((trial, false)) => {
                for one in state.findings.iter_mut().filter(|one| one.directory == finding.directory) {
                    one.true_speed = Some(trial.clone());
                }
                state.summary.findings = groups::of(state.findings.clone());
            }
            Err(why) => state.summary.remarks.push(format!("the finding could not be tried at 1x: {why}")),
        }
        self.save_progress(&state);
    }

    /// What happens at 1x, and whether the speed is to blame.
    fn trial(&mut self, finding: &Finding, deadline: Instant) -> Result<(TrueSpeed, bool), Failure> {
        let Search { subject, lab, start, limit, .. } = *self.search;
        if subject.has_given_speed {
            return Ok((Trial::of(finding, lab, deadline)?.inform()?, false));
        }
        let spoilt = subject.violated_run().filter(|run| shown(&run.judged.directory) == finding.directory);
        let Some(spoilt) = spoilt else { return Trial::of(finding, lab, deadline)?.decide() };
        // The store must be measured at 1x anyway, and those runs are a trial too.
        let runs = self.slowed.recalibrate(lab, start + limit)?;
        let found_at = spoilt.plan.suite.system.speed;
        if self.slowed.violated_run().is_some() {
            return Ok((TrueSpeed { found_at, runs, failed: 1 }, false));
        }
        if runs > 0 && finding.needs_no_fault() {
            return Ok((TrueSpeed { found_at, runs, failed: 0 }, true));
        }
        Trial::of(finding, lab, deadline)?.decide()
    }

    fn is_decided(&self) -> bool {
        let state = self.state();
        (self.search.keep_going.is_none() && !state.findings.is_empty())
            || state.failure.is_some()
            || self.urgent(&state).is_some()
    }

    fn is_over(&self) -> bool {
        self.is_decided() || self.search.start.elapsed() >= self.search.limit
    }

    /// Runs episodes. An extra worker does so only while the host has room.
    fn work(&self, is_extra: bool) {
        while !self.is_over() && !self.search.lab.is_interrupted() {
            if is_extra && !self.load.lock().unwrap_or_else(PoisonError::into_inner).admits() {
                std::thread::sleep(Duration::from_millis(100));
            } else if let Err(failure) = self.run_episode() {
                self.state().failure.get_or_insert(failure);
            }
        }
    }

    /// The next episode with its seed, and its file if it has one. Kept suites come first.
    fn next_episode(&self) -> Result<(Episode, u64, Option<String>), Failure> {
        let Search { subject, kept, seed, part: (part, parts), .. } = *self.search;
        let mut state = self.state();
        let (number, is_slowed) = (state.begun, state.is_slowed);
        state.begun += 1;
        let at_usable_speed = |mut suite: Suite| {
            suite.system.speed = if is_slowed { 1 } else { suite.system.speed };
            suite
        };
        let own_seed = seed.wrapping_add(number as u64);
        if let Some(Kept { file, suite, text, .. }) = state.next_kept(kept) {
            return Ok((
                Episode { suite: at_usable_speed(suite.clone()), text: text.clone() },
                own_seed,
                Some(file.clone()),
            ));
        }
        // New bugs matter most at first, and their causes at the end.
        let every = if self.search.start.elapsed() < self.search.limit / 2 { 3 } else { 2 };
        if let Some(suite) = number.is_multiple_of(every).then(|| state.next_follow_up()).flatten()
            && let Ok(episode) = Episode::of(&at_usable_speed(suite), subject)
        {
            return Ok((episode, own_seed, None));
        }
        let round = seed.wrapping_add(state.drawn * parts);
        (state.drawn, state.summary.next_seed) = (state.drawn + 1, round.wrapping_add(parts));
        let seed = round.wrapping_add(part - 1);
        let guides = [
            state.guide(subject, seed, (part, parts)),
            Guide { banned: state.left_out(subject), ..Guide::default() },
        ];
        drop(state);
        let subject = if is_slowed { &self.slowed } else { subject };
        let drawn = guides.iter().find_map(|guide| episode::draw(subject, seed, guide).transpose());
        let nothing_left = || {
            Failure::usage(
                "no fault is left that a hunt can do to this store. Leave out fewer with --without",
            )
        };
        Ok((drawn.ok_or_else(nothing_left)??, seed, None))
    }

    fn run_episode(&self) -> Result<(), Failure> {
        let (Episode { suite, text }, seed, file) = self.next_episode()?;
        let subject = self.search.subject;
        let mut plan = lab::plan(suite, seed)?;
        plan.demands.every_fault = subject.faults == FaultSource::AsWritten && file.is_none();
        plan.demands.is_kept_suite = file.is_some();
        plan.demands.crash_points = subject.faults == FaultSource::Storms
            && (seed.is_multiple_of(WATCHED_EVERY) || self.state().memory.points.is_empty());
        let fits_copy = file.is_none()
            && plan.suite.system.nodes == subject.sizes[0]
            && plan.first_start_faults().next().is_none();
        plan.copy =
            subject.copy.as_ref().filter(|_| fits_copy).map(|copy| StartCopy::Use(copy.path().to_owned()));
        // The end of the time must not hide an outage. An episode that has none ends soon after its healing.
        let healing = HealingWatch::default();
        let is_cancelled = || self.is_decided() || (self.is_over() && !healing.0.load(Ordering::Relaxed));
        let supervision = Supervision { is_cancelled: &is_cancelled, is_sought: &Check::is_unexpected };
        let judged = self.search.lab.run(&plan, &text, supervision, &healing)?;
        self.take(&plan, text, file, &judged)
    }

    /// The run of the calibration is an episode only if it has a violation. Its crash points count in any case.
    fn take_first_run(&self, FirstRun { plan, text, judged }: &FirstRun) -> Result<(), Failure> {
        if judged.checks.iter().any(Check::is_unexpected) {
            return self.take(plan, text.clone(), None, judged);
        }
        if let Some(record) = run_files::record(judged) {
            self.state().remember(Memory::of_run(plan, &record, &[]));
        }
        lab::discard(judged);
        Ok(())
    }

    /// Adds an episode to the result.
    fn take(&self, plan: &Plan, text: String, file: Option<String>, judged: &Judged) -> Result<(), Failure> {
        let (subject, record) = (self.search.subject, run_files::record(judged));
        // Without its record the run was killed, and its nodes may still have been writing.
        let run = record.as_ref().map(|record| Violated { subject, plan, judged, record });
        let mut violated: Vec<&Check> =
            judged.checks.iter().filter(|check| run.is_some() && check.is_unexpected()).collect();
        violated.sort_by_key(|check| Severity::of(check, &judged.directory));
        let doubt = match violated[..] {
            [only] if only.name == RECOVERS && !record.as_ref().is_some_and(is_lasting) => {
                self.doubt_of_stall(plan, &text)?
            }
            _ => None,
        };
        let was_cut_off =
            violated.is_empty() && (record.is_none() && self.is_over() || self.search.lab.is_interrupted());

        let mut state = self.state();
        if was_cut_off || (self.search.keep_going.is_none() && !state.findings.is_empty()) {
            lab::discard(judged);
            return Ok(());
        }
        if judged.exit == Exit::Usage && plan.suite.system.speed > 1 && !subject.has_given_speed {
            // The store may need more true time to start.
            lab::discard(judged);
            state.do_without(Lack::Other, &judged.headline, subject, &plan.suite);
            return Ok(());
        }
        if let Some(why) = &judged.unavailable {
            lab::discard(judged);
            state.do_without(judged.lack.unwrap_or(Lack::Other), why, subject, &plan.suite);
            return Ok(());
        }
        Finished { suite: &plan.suite, faults: subject.faults, judged, record: record.as_ref() }
            .add_to(&mut state.summary);
        if let Some(record) = record.as_ref().filter(|_| subject.faults != FaultSource::AsWritten) {
            state.remember(Memory::of_run(plan, record, &run_files::fault_lines(judged)));
        }
        if doubt.is_none() && (file.is_some() || subject.faults == FaultSource::AsWritten) {
            state.count_run(file.as_deref(), judged);
        }
        if violated.is_empty() {
            state.count_failure(judged);
        }
        if let Some(doubt) = doubt {
            state.add_undecided(doubt, judged);
        } else if !violated.is_empty() {
            let after_seconds = self.search.start.elapsed().as_secs_f64();
            let finding = Finding {
                violated: violated.iter().filter_map(|check| sentence(check)).collect(),
                seed: plan.seed,
                after_seconds,
                directory: shown(&judged.directory),
                suite: text,
                file,
                true_speed: TrueSpeed::untried(plan.suite.system.speed),
                cause: None,
                reason: None,
                moved_to: None,
            };
            self.keeper().add_run(&finding.directory);
            match run.and_then(|run| run.causes(&violated, after_seconds)) {
                None => state.add_finding(finding, plan.suite.clone(), subject),
                Some(mut causes) => {
                    if self.search.keep_going.is_none() {
                        causes.truncate(1);
                    }
                    for cause in causes {
                        let finding = Finding { cause: Some(cause), ..finding.clone() };
                        state.add_finding(finding, plan.suite.clone(), subject);
                    }
                }
            }
            self.save_progress(&state);
        } else if matches!(judged.exit, Exit::Harness | Exit::Usage | Exit::Inconclusive | Exit::Interrupted)
        {
            state.add_undecided(&judged.headline, judged);
        } else {
            lab::discard(judged);
        }
        Ok(())
    }

    /// Why an episode that only failed to recover is no finding. `None` if it is one.
    fn doubt_of_stall(&self, plan: &Plan, text: &str) -> Result<Option<&'static str>, Failure> {
        let plans = vec![plan.clone(); STALL_RUNS];
        let runs = self
            .search
            .lab
            .repeat_until(&plans, text, RECOVERS, &|rate| rate.failed > 0, &|| self.is_over())?;
        Ok(match Rate::of(RECOVERS, &runs) {
            rate if rate.failed > 0 => None,
            _ if runs.len() < STALL_RUNS => {
                Some("the cluster recovered too late once, and no time was left for new runs")
            }
            _ => Some("the cluster recovered too late once, and that did not come back"),
        })
    }
}

/// Whether the run had an outage that waiting did not end. A busy host does not explain that.
fn is_lasting(record: &RunRecord) -> bool {
    record.unformed.is_some() || record.outage.is_some_and(|outage| outage.end != OutageEnd::Waiting)
}

fn sentence(check: &Check) -> Option<(String, String)> {
    match &check.verdict {
        Verdict::Violated(found) => Some((check.name.clone(), found.summary.clone())),
        _ => None,
    }
}
