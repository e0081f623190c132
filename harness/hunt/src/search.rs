//! The search: episodes side by side, until the time is over. Unless it keeps going, it ends at its first finding.
//!
//! Invariant: an episode that was cut off counts only if its closed files prove a violation.

use std::fs;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::time::{Duration, Instant};

use basics::exit::{Exit, Failure};
use basics::files::shown;
use checker::verdict::Verdict;
use judge::{Check, Judged, RECOVERS};
use records::plan::{Plan, StartCopy};
use records::{Lack, OutageEnd, Phase, RunEvent, RunRecord, rundir};
use report::Reporter;
use runs::Supervision;
use suite::Suite;

use super::accepted::Accepted;
use super::calibration::FirstRun;
use super::cause::Violated;
use super::coverage::Coverage;
use super::episode::{self, Episode, Guide};
use super::finding::Finding;
use super::lab::{self, Lab, Rate};
use super::load::{self, Load};
use super::memory::Memory;
use super::progress::State;
use super::subject::{FaultSource, Subject};
use super::summary::{FORMAT, KeptGoing, Summary};
use super::tally::Finished;
use super::true_speed::TrueSpeed;
use super::{found, run_files};

/// How often each suite that has failed before is tried.
const KEPT_RUNS: usize = 3;
/// A cluster may also stall because the machine is busy. So a stall that waiting has ended counts only if it comes back in one of so many more runs.
const STALL_RUNS: usize = 3;
/// The most episodes for each processor, while it has time to spare.
const JOBS_PER_CORE_MAX: usize = 5;
/// One storm in so many is watched for new crash points.
const WATCHED_EVERY: u64 = 4;

/// A suite that has failed before.
pub struct Kept {
    pub file: String,
    pub suite: Suite,
    pub text: String,
}

/// What one search looks at, and for how long.
pub struct Search<'a> {
    pub subject: &'a Subject,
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
    /// Searches. `progress` hears the state a few times a second. `Err` if no episode can be run.
    pub fn run(&self, mut progress: impl FnMut(&Summary)) -> Result<Summary, Failure> {
        let mut slowed = self.subject.clone();
        slowed.set_speed(1);
        let state = State { summary: self.empty_summary(), memory: self.memory.clone(), ..State::default() };
        let searching =
            &Searching { search: self, slowed, state: Mutex::new(state), load: Mutex::new(Load::from_now()) };
        if let Some(first) = &self.subject.first_run {
            searching.take_first_run(first)?;
        }
        let summary = || Summary {
            seconds: self.start.elapsed().as_secs_f64(),
            interrupted: self.lab.is_interrupted(),
            ..searching.state().summary.clone()
        };
        let most = if self.fills_host {
            self.lab.jobs.max((load::cores() * JOBS_PER_CORE_MAX).min(128))
        } else {
            self.lab.jobs
        };
        std::thread::scope(|scope| {
            let (working, all_done) = mpsc::channel::<()>();
            for (number, working) in vec![working; most].into_iter().enumerate() {
                scope.spawn(move || {
                    searching.work(number >= self.lab.jobs);
                    drop(working);
                });
            }
            while all_done.recv_timeout(Duration::from_millis(250)) == Err(mpsc::RecvTimeoutError::Timeout) {
                progress(&summary());
            }
        });
        let mut summary = summary();
        let mut state = searching.state();
        for finding in state.findings.iter().filter(|finding| !state.is_example(&finding.directory)) {
            let _ = fs::remove_dir_all(&finding.directory);
        }
        self.conclude(&mut summary);
        match state.failure.take() {
            Some(failure) if summary.findings.is_empty() => return Err(failure),
            Some(failure) => summary.remarks.push(format!("the hunt ended early: {}", failure.message)),
            None => {}
        }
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
            parts: vec![self.part],
            reached: self.subject.moments().map(|moment| (moment.name().to_owned(), 0)).collect(),
            next_seed: self.seed,
            seed: Some(self.seed),
            exercised: Some(Coverage { needs: self.subject.needs(), ..Coverage::default() }),
            remarks: self.subject.speed_refused.iter().cloned().chain(without).collect(),
            memory: Memory { pace: self.subject.pace.clone(), ..Memory::default() },
            kept_going,
            ..Summary::default()
        }
    }

    /// Keeps the suite of each group, and sets the accepted ones aside.
    fn conclude(&self, summary: &mut Summary) {
        for group in &mut summary.findings {
            let cause = group.cause.as_ref().zip(self.keep_going);
            group.reason = cause.and_then(|(cause, accepted)| accepted.reason(&cause.id)).map(str::to_owned);
            if let Err(error) = self.keep(group) {
                summary
                    .remarks
                    .push(format!("the suite could not be kept, and is in the run directory only: {error}"));
            }
        }
        summary.findings.first().inspect(|worst| rundir::make_latest(worst.directory()));
        if let Some(kept_going) = &mut summary.kept_going {
            kept_going.accepted = summary.findings.extract_if(.., |group| group.reason.is_some()).collect();
        }
    }

    /// Writes the suite of a new finding to the folder. That of a group has its id as its name, and is written once.
    fn keep(&self, finding: &mut Finding) -> std::io::Result<()> {
        let is_new = finding.file.is_none() && self.subject.faults != FaultSource::AsWritten;
        let (Some(folder), Some((check, sentence))) =
            (self.keep_in.as_ref().filter(|_| is_new), finding.violated.first())
        else {
            return Ok(());
        };
        let name = format!("{check}-{}", finding.seed);
        let path = match finding.cause.as_ref().filter(|_| self.keep_going.is_some()) {
            Some(cause) => folder.join(format!("{}.yaml", cause.id)),
            None => found::free_file(folder, &name),
        };
        if path.symlink_metadata().is_ok() {
            return Ok(());
        }
        let mut suite = Suite {
            name,
            ..self.subject.store.read(&finding.suite).map_err(|why| std::io::Error::other(why.to_string()))?
        };
        found::narrow_checks(
            &mut suite,
            &finding.violated.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>(),
        );
        let comment = [
            format!("`raftcheck hunt` found this with seed {}.", finding.seed),
            format!("{check}: {sentence}"),
        ];
        found::save(&path, &comment, &|store| suite::write::suite(&suite, store), &self.subject.store)?;
        finding.file = Some(path.display().to_string());
        Ok(())
    }
}

impl Searching<'_> {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_decided(&self) -> bool {
        let state = self.state();
        (self.search.keep_going.is_none() && !state.findings.is_empty()) || state.failure.is_some()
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
        if number < kept.len() * KEPT_RUNS {
            let Kept { file, suite, text } = &kept[number % kept.len()];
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
        violated.sort_by_key(|check| run.as_ref().map(|run| run.weight(check)));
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
                cause: run.and_then(|run| run.cause(&violated, after_seconds)),
                reason: None,
                moved_to: None,
            };
            state.add_finding(finding, plan.suite.clone(), subject);
        } else if matches!(judged.exit, Exit::Harness | Exit::Inconclusive | Exit::Interrupted) {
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
