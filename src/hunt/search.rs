//! The search: episodes side by side, until one is violated or the time is over.
//!
//! Invariant: an episode that was cut off counts only if its closed files prove a violation.

use std::fs;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::time::{Duration, Instant};

use checker::verdict::Verdict;

use super::episode::{self, Episode};
use super::lab::{self, Lab, Rate};
use super::subject::{Faults, Subject};
use super::summary::{FORMAT, Finding, Summary};
use super::{Failure, found, storms};
use crate::exit::Exit;
use crate::files::shown;
use crate::interrupt;
use crate::judge::{Check, Judged, RECOVERS};
use crate::plan::Plan;
use crate::records::{FaultEvent, FaultLine, RunRecord};
use crate::rundir::RunDir;
use crate::runs::Supervision;
use crate::suite::Suite;

/// How often each suite that has failed before is tried.
const KEPT_RUNS: usize = 3;
/// A cluster may also stall because the machine is busy. So a stall counts only if it comes back in one of so many more runs.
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

/// The orders for one search.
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
    failures_in_a_row: u32,
    failure: Option<Failure>,
}

struct Searching<'a> {
    orders: &'a Search<'a>,
    start: Instant,
    state: Mutex<State>,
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
            ..Summary::default()
        };
        let searching = &Searching {
            orders: self,
            start: Instant::now(),
            state: Mutex::new(State { summary, ..State::default() }),
        };
        let summary = || Summary {
            seconds: searching.start.elapsed().as_secs_f64(),
            interrupted: interrupt::interrupted(),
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

    fn is_over(&self) -> bool {
        let state = self.state();
        !state.summary.findings.is_empty()
            || state.failure.is_some()
            || self.start.elapsed() >= self.orders.limit
    }

    fn work(&self) {
        while !self.is_over() && !interrupt::interrupted() {
            if let Err(why) = self.episode() {
                self.state().failure.get_or_insert((Exit::Harness, why));
            }
        }
    }

    /// The next episode with its seed, and its file if it has one.
    fn next(&self) -> Result<(Episode, u64, Option<String>), String> {
        let Search { subject, kept, seed, part: (part, parts), .. } = *self.orders;
        let mut state = self.state();
        let number = state.begun;
        state.begun += 1;
        let Some(drawn) = number.checked_sub(kept.len() * KEPT_RUNS) else {
            let Kept { file, suite, text } = &kept[number % kept.len()];
            return Ok((
                Episode { suite: suite.clone(), text: text.clone() },
                seed.wrapping_add(number as u64),
                Some(file.clone()),
            ));
        };
        let round = seed.wrapping_add(drawn as u64 * parts);
        state.summary.next_seed = round.wrapping_add(parts);
        let (seed, banned) = (round.wrapping_add(part - 1), state.banned.clone());
        drop(state);
        Ok((episode::draw(subject, seed, &banned)?, seed, None))
    }

    fn episode(&self) -> Result<(), String> {
        let (Episode { suite, text }, seed, file) = self.next()?;
        let plan = Plan::draw(suite, "raftcheck run suite.yaml", &[], seed)?;
        let supervision = Supervision { is_cancelled: &|| self.is_over(), is_sought: &Check::is_unexpected };
        let judged = self.orders.lab.run(&plan, &text, supervision)?;
        let record =
            RunDir::open(&judged.directory).and_then(|dir| dir.read_json::<RunRecord>("run.json")).ok();
        // Without its record the run was killed, and its nodes may still have been writing.
        let violated: Vec<&Check> =
            judged.checks.iter().filter(|check| record.is_some() && check.is_unexpected()).collect();
        let only_stalled = matches!(violated[..], [only] if only.name == RECOVERS);
        let is_finding = !violated.is_empty() && (!only_stalled || self.stalls_again(&plan, &text)?);
        let was_cut_off = violated.is_empty() && (self.is_over() || interrupt::interrupted());

        let mut state = self.state();
        if was_cut_off || !state.summary.findings.is_empty() {
            lab::discard(&judged);
            return Ok(());
        }
        if let Some(why) = &judged.unavailable {
            lab::discard(&judged);
            state.do_without(why, self.orders.subject);
            return Ok(());
        }
        state.count(&judged, record.as_ref());
        if is_finding {
            let mut finding = Finding {
                violated: violated.iter().filter_map(|check| sentence(check)).collect(),
                seed,
                after_seconds: self.start.elapsed().as_secs_f64(),
                directory: shown(&judged.directory),
                suite: text,
                file,
            };
            if let Err(error) = self.keep(&mut finding, &plan.suite) {
                state
                    .summary
                    .remarks
                    .push(format!("the suite could not be kept, and is in the run directory only: {error}"));
            }
            state.summary.findings.push(finding);
        } else if only_stalled {
            state.undecided("the cluster did not recover once, and that did not come back", &judged);
        } else if matches!(judged.exit, Exit::Harness | Exit::Inconclusive | Exit::Interrupted) {
            state.undecided(&judged.headline, &judged);
        } else {
            lab::discard(&judged);
        }
        Ok(())
    }

    fn stalls_again(&self, plan: &Plan, text: &str) -> Result<bool, String> {
        let runs = self.orders.lab.repeat(&vec![plan.clone(); STALL_RUNS], text, RECOVERS, &|rate| {
            rate.failed > 0 || self.is_over()
        })?;
        Ok(Rate::of(RECOVERS, &runs).failed > 0)
    }

    /// Writes the suite of a new finding to the folder.
    fn keep(&self, finding: &mut Finding, suite: &Suite) -> std::io::Result<()> {
        let Some(folder) = self
            .orders
            .keep_in
            .as_ref()
            .filter(|_| finding.file.is_none() && self.orders.subject.faults != Faults::AsWritten)
        else {
            return Ok(());
        };
        let (check, sentence) = &finding.violated[0];
        let mut suite = Suite { name: format!("{check}-{}", finding.seed), ..suite.clone() };
        found::narrow_checks(
            &mut suite,
            &finding.violated.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>(),
        );
        let path = folder.join(format!("{}.yaml", suite.name));
        let comment = [
            format!("`raftcheck hunt` found this with seed {}.", finding.seed),
            format!("{check}: {sentence}"),
        ];
        found::save(&path, &comment, &suite, &self.orders.subject.store)?;
        finding.file = Some(path.display().to_string());
        Ok(())
    }
}

impl State {
    fn count(&mut self, judged: &Judged, record: Option<&RunRecord>) {
        let summary = &mut self.summary;
        summary.episodes += 1;
        summary.calls += judged.calls.ok;
        for name in record.iter().flat_map(|record| record.moments.keys()) {
            summary.reached.entry(name.clone()).and_modify(|count| *count += 1);
        }
        let lines = fs::read_to_string(judged.directory.join("faults.jsonl")).unwrap_or_default();
        for line in lines.lines().filter_map(|line| serde_json::from_str::<FaultLine>(line).ok()) {
            let installed = match line.event {
                FaultEvent::Installed { .. } => 1,
                FaultEvent::Skipped { .. } => 0,
                _ => continue,
            };
            *summary.faults.entry(line.fault).or_default() += installed;
        }
        self.failures_in_a_row = judged.harness_failure.as_ref().map_or(0, |_| self.failures_in_a_row + 1);
        if let Some(why) = judged.harness_failure.as_ref().filter(|_| self.failures_in_a_row >= FAILURES_MAX)
        {
            self.failure = Some((
                Exit::Harness,
                format!("{FAILURES_MAX} episodes in a row could not be run. The last one said: {why}"),
            ));
        }
    }

    fn undecided(&mut self, why: &str, judged: &Judged) {
        *self.summary.undecided.entry(why.to_owned()).or_default() += 1;
        if self.summary.undecided_runs.len() < UNDECIDED_KEPT {
            self.summary.undecided_runs.push(shown(&judged.directory));
        } else {
            lab::discard(judged);
        }
    }

    /// Goes on without the faults that this host cannot do, if the others suffice.
    fn do_without(&mut self, why: &str, subject: &Subject) {
        let family = match subject.faults {
            Faults::Storms if why.contains("clocks") && subject.suite().system.speed == 1 => storms::CLOCKS,
            Faults::Storms if why.to_lowercase().contains("fuse") => storms::DISKS,
            _ => return self.failure = Some((Exit::Unavailable, why.to_owned())),
        };
        if !self.banned.contains(&family[0]) {
            self.banned.extend(family);
            self.summary.remarks.push(format!("left out {}: {why}", family.join(", ")));
        }
    }
}

fn sentence(check: &Check) -> Option<(String, String)> {
    match &check.verdict {
        Verdict::Violated(found) => Some((check.name.clone(), found.summary.clone())),
        _ => None,
    }
}
