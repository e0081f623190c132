//! The search: episodes side by side, until one is violated or the time is over.
//!
//! Invariant: an episode that was cut off counts only if its closed files prove a violation.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::time::{Duration, Instant};

use basics::exit::{Exit, Failure};
use basics::files::shown;
use checker::verdict::Verdict;
use judge::{Check, Judged, RECOVERS};
use records::plan::Plan;
use records::{Lack, OutageEnd, Phase, RunEvent, RunRecord, rundir};
use report::Reporter;
use runs::Supervision;
use suite::{FaultPlan, Suite};

use super::coverage::Coverage;
use super::episode::{self, Episode};
use super::lab::{self, Lab, Rate};
use super::subject::{self, FaultSource, Subject};
use super::summary::{FORMAT, Finding, Summary};
use super::tally::Finished;
use super::true_speed::TrueSpeed;
use super::{found, run_files, storms};

/// How often each suite that has failed before is tried.
const KEPT_RUNS: usize = 3;
/// A cluster may also stall because the machine is busy. So a stall that waiting has ended counts only if it comes back in one of so many more runs.
const STALL_RUNS: usize = 3;
/// So many directories of episodes without a verdict stay.
const UNDECIDED_KEPT: usize = 5;
/// The search gives up after so many failures of the harness in a row.
const FAILURES_MAX: u32 = 8;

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
    pub limit: Duration,
    /// The seed of the first episode. The others count up from it.
    pub seed: u64,
    /// This search takes every `part.1`th seed, from the `part.0`th on.
    pub part: (u64, u64),
    /// The suites to try first.
    pub kept: &'a [Kept],
    /// The folder for the suite of a finding.
    pub keep_in: Option<PathBuf>,
}

#[derive(Default)]
struct State {
    summary: Summary,
    /// How many episodes have begun.
    begun: usize,
    /// The faults that this host cannot do.
    banned: Vec<&'static str>,
    /// Whether an episode was refused for the speed that the hunt chose.
    is_slowed: bool,
    failures_in_a_row: u32,
    failure: Option<Failure>,
}

struct Searching<'a> {
    search: &'a Search<'a>,
    /// The subject at 1x.
    slowed: Subject,
    start: Instant,
    state: Mutex<State>,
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
        let reached = self.subject.moments().map(|moment| (moment.name().to_owned(), 0)).collect();
        let summary = Summary {
            format: FORMAT,
            parts: vec![self.part],
            reached,
            next_seed: self.seed,
            seed: Some(self.seed),
            exercised: Some(Coverage { needs: self.subject.needs(), ..Coverage::default() }),
            remarks: self.subject.speed_refused.iter().cloned().collect(),
            ..Summary::default()
        };
        let mut slowed = self.subject.clone();
        slowed.set_speed(1);
        let searching = &Searching {
            search: self,
            slowed,
            start: Instant::now(),
            state: Mutex::new(State { summary, ..State::default() }),
        };
        let summary = || Summary {
            seconds: searching.start.elapsed().as_secs_f64(),
            interrupted: self.lab.is_interrupted(),
            ..searching.state().summary.clone()
        };
        std::thread::scope(|scope| {
            let (working, all_done) = mpsc::channel::<()>();
            for working in vec![working; self.lab.jobs] {
                scope.spawn(move || {
                    searching.work();
                    drop(working);
                });
            }
            while all_done.recv_timeout(Duration::from_millis(250)) == Err(mpsc::RecvTimeoutError::Timeout) {
                progress(&summary());
            }
        });
        let summary = summary();
        searching.state().failure.take().filter(|_| summary.findings.is_empty()).map_or(Ok(summary), Err)
    }
}

impl Searching<'_> {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_decided(&self) -> bool {
        let state = self.state();
        !state.summary.findings.is_empty() || state.failure.is_some()
    }

    fn is_over(&self) -> bool {
        self.is_decided() || self.start.elapsed() >= self.search.limit
    }

    fn work(&self) {
        while !self.is_over() && !self.search.lab.is_interrupted() {
            if let Err(failure) = self.run_episode() {
                self.state().failure.get_or_insert(failure);
            }
        }
    }

    /// The next episode with its seed, and its file if it has one.
    fn next_episode(&self) -> Result<(Episode, u64, Option<String>), Failure> {
        let Search { subject, kept, seed, part: (part, parts), .. } = *self.search;
        let mut state = self.state();
        let number = state.begun;
        state.begun += 1;
        let Some(drawn) = number.checked_sub(kept.len() * KEPT_RUNS) else {
            let Kept { file, suite, text } = &kept[number % kept.len()];
            let mut suite = suite.clone();
            if state.is_slowed {
                suite.system.speed = 1;
            }
            return Ok((
                Episode { suite, text: text.clone() },
                seed.wrapping_add(number as u64),
                Some(file.clone()),
            ));
        };
        let round = seed.wrapping_add(drawn as u64 * parts);
        state.summary.next_seed = round.wrapping_add(parts);
        let (seed, banned) = (round.wrapping_add(part - 1), state.banned.clone());
        let subject = if state.is_slowed { &self.slowed } else { subject };
        drop(state);
        Ok((episode::draw(subject, seed, &banned)?, seed, None))
    }

    fn run_episode(&self) -> Result<(), Failure> {
        let (Episode { suite, text }, seed, file) = self.next_episode()?;
        let faults = self.search.subject.faults;
        let mut plan = lab::plan(suite, seed)?;
        plan.demands.every_fault = faults == FaultSource::AsWritten && file.is_none();
        // The end of the time must not hide an outage. An episode that has none ends soon after its healing.
        let healing = HealingWatch::default();
        let is_cancelled = || self.is_decided() || (self.is_over() && !healing.0.load(Ordering::Relaxed));
        let supervision = Supervision { is_cancelled: &is_cancelled, is_sought: &Check::is_unexpected };
        let judged = self.search.lab.run(&plan, &text, supervision, &healing)?;
        let record = run_files::record(&judged);
        // Without its record the run was killed, and its nodes may still have been writing.
        let violated: Vec<&Check> =
            judged.checks.iter().filter(|check| record.is_some() && check.is_unexpected()).collect();
        let doubt = match violated[..] {
            [only] if only.name == RECOVERS && !record.as_ref().is_some_and(is_lasting) => {
                self.doubt_of_stall(&plan, &text)?
            }
            _ => None,
        };
        let was_cut_off =
            violated.is_empty() && (record.is_none() && self.is_over() || self.search.lab.is_interrupted());

        let mut state = self.state();
        if was_cut_off || !state.summary.findings.is_empty() {
            lab::discard(&judged);
            return Ok(());
        }
        if let Some(why) = &judged.unavailable {
            lab::discard(&judged);
            state.do_without(judged.lack.unwrap_or(Lack::Other), why, self.search.subject, &plan.suite);
            return Ok(());
        }
        Finished { suite: &plan.suite, faults, judged: &judged, record: record.as_ref() }
            .add_to(&mut state.summary);
        state.count_failure(&judged);
        if let Some(doubt) = doubt {
            state.add_undecided(doubt, &judged);
        } else if !violated.is_empty() {
            rundir::make_latest(&judged.directory);
            let finding = Finding {
                violated: violated.iter().filter_map(|check| sentence(check)).collect(),
                seed,
                after_seconds: self.start.elapsed().as_secs_f64(),
                directory: shown(&judged.directory),
                suite: text,
                file,
                true_speed: TrueSpeed::untried(plan.suite.system.speed),
                moved_to: None,
            };
            self.add_finding(finding, &plan.suite, &mut state.summary);
        } else if matches!(judged.exit, Exit::Harness | Exit::Inconclusive | Exit::Interrupted) {
            state.add_undecided(&judged.headline, &judged);
        } else {
            lab::discard(&judged);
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

    fn add_finding(&self, mut finding: Finding, suite: &Suite, summary: &mut Summary) {
        if let Err(error) = self.keep(&mut finding, suite) {
            summary
                .remarks
                .push(format!("the suite could not be kept, and is in the run directory only: {error}"));
        }
        summary.findings.push(finding);
    }

    /// Writes the suite of a new finding to the folder.
    fn keep(&self, finding: &mut Finding, suite: &Suite) -> std::io::Result<()> {
        let Some(folder) = self
            .search
            .keep_in
            .as_ref()
            .filter(|_| finding.file.is_none() && self.search.subject.faults != FaultSource::AsWritten)
        else {
            return Ok(());
        };
        let (check, sentence) = &finding.violated[0];
        let mut suite = Suite { name: format!("{check}-{}", finding.seed), ..suite.clone() };
        found::narrow_checks(
            &mut suite,
            &finding.violated.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>(),
        );
        let path = found::free_file(folder, &suite.name);
        let comment = [
            format!("`raftcheck hunt` found this with seed {}.", finding.seed),
            format!("{check}: {sentence}"),
        ];
        found::save(&path, &comment, &suite, &self.search.subject.store)?;
        finding.file = Some(path.display().to_string());
        Ok(())
    }
}

impl State {
    fn count_failure(&mut self, judged: &Judged) {
        self.failures_in_a_row = judged.harness_failure.as_ref().map_or(0, |_| self.failures_in_a_row + 1);
        if let Some(why) = judged.harness_failure.as_ref().filter(|_| self.failures_in_a_row >= FAILURES_MAX)
        {
            self.failure = Some(Failure::harness(format!(
                "{FAILURES_MAX} episodes in a row could not be run. The last one said: {why}"
            )));
        }
    }

    fn add_undecided(&mut self, why: &str, judged: &Judged) {
        *self.summary.undecided.entry(why.to_owned()).or_default() += 1;
        if self.summary.undecided_runs.len() < UNDECIDED_KEPT {
            self.summary.undecided_runs.push(shown(&judged.directory));
        } else {
            lab::discard(judged);
        }
    }

    /// Goes on without the speed or the faults that an episode was refused for, if the rest suffices.
    fn do_without(&mut self, lack: Lack, why: &str, subject: &Subject, refused: &Suite) {
        let (needing, speed) = (storms::faults_needing(lack), refused.system.speed);
        let mut uses = refused.faults.iter().flat_map(FaultPlan::uses);
        // A higher speed needs clocks and timers too, so leaving out faults does not help then.
        let are_faults_to_blame = subject.faults == FaultSource::Storms
            && uses.any(|used| needing.contains(&used.fault.as_str()))
            && (lack == Lack::Disks || speed == 1);
        if are_faults_to_blame {
            if needing.iter().any(|fault| !self.banned.contains(fault)) {
                self.summary.remarks.push(format!("left out {}: {why}", needing.join(", ")));
                self.banned.extend(needing);
            }
        } else if speed == 1 || subject.has_given_speed {
            self.failure = Some(Failure::new(Exit::Unavailable, why));
        } else if !std::mem::replace(&mut self.is_slowed, true) {
            self.summary.remarks.push(subject::refusal(speed, why));
        }
    }
}

/// Whether the run had an outage that waiting did not end. A busy host does not explain that.
fn is_lasting(record: &RunRecord) -> bool {
    record.outage.is_some_and(|outage| outage.end != OutageEnd::Waiting)
}

fn sentence(check: &Check) -> Option<(String, String)> {
    match &check.verdict {
        Verdict::Violated(found) => Some((check.name.clone(), found.summary.clone())),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn etcd() -> Subject {
        Subject::of_store("etcd", &[], &suite::vocabulary()).unwrap()
    }

    /// The state after two episodes with these steps were refused. The message names what is not lacking.
    fn refused(subject: &Subject, steps: &str, speed: u32, lack: Lack) -> State {
        let mut suite = subject.suite().clone();
        suite.system.speed = speed;
        suite.faults = Some(FaultPlan::of_steps(subject.store.read_steps(steps, &suite.system).unwrap()));
        let mut state = State::default();
        (0..2).for_each(|_| state.do_without(lack, "no fuse, no clocks", subject, &suite));
        state
    }

    #[test]
    fn only_a_speed_that_the_hunt_chose_is_given_up() {
        let outcome = |subject: &Subject, speed| {
            let state = refused(subject, "kill", speed, Lack::Timers);
            (state.is_slowed, state.summary.remarks.len(), state.failure.map(|failure| failure.exit))
        };
        assert_eq!(outcome(&etcd(), 5), (true, 1, None));
        assert_eq!(outcome(&etcd(), 1), (false, 0, Some(Exit::Unavailable)));
        assert_eq!(
            outcome(&Subject { has_given_speed: true, ..etcd() }, 5),
            (false, 0, Some(Exit::Unavailable))
        );
    }

    #[test]
    fn faults_are_left_out_by_what_they_need() {
        let outcome = |subject: &Subject, speed, lack| {
            let state = refused(subject, "clock, power-failure", speed, lack);
            (state.banned.join(" "), state.summary.remarks.len(), state.failure.is_some())
        };
        let disks = "power-failure disk-slow disk-error disk-full";
        assert_eq!(outcome(&etcd(), 5, Lack::Disks), (disks.to_owned(), 1, false));
        assert_eq!(outcome(&etcd(), 1, Lack::Clocks), ("clock".to_owned(), 1, false));
        assert_eq!(outcome(&etcd(), 1, Lack::Timers), ("clock".to_owned(), 1, false));
        assert_eq!(outcome(&etcd(), 5, Lack::Clocks), (String::new(), 1, false));
        assert_eq!(outcome(&etcd(), 1, Lack::Descriptors), (String::new(), 0, true));
        let of_suite = Subject { faults: FaultSource::Mix, ..etcd() };
        assert_eq!(outcome(&of_suite, 1, Lack::Disks), (String::new(), 0, true));
    }
}
