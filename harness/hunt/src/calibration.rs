//! Measures a store before its first episode: its beat, the time of a call, the speed that the host can bear, and its start.
//!
//! Invariant: a measurement is a run like any other. A violation in it is a finding. No run goes on after the deadline of the hunt.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use checker::params::Param;
use events::moment::Moment;
use judge::{Check, JudgeLimits, Judged};
use report::Silent;
use rundir::layout::RunDir;
use rundir::plan::{Demands, Plan, StartCopy};
use rundir::{EndRecord, Phase};
use runs::{RunRequest, Supervision};
use serde::{Deserialize, Serialize};
use stores::described::Keeps;
use suite::{FaultUse, Suite, write};
use util::exit::{Exit, Failure};

use super::failover;
use super::lab::{self, Lab};
use super::load::Load;
use super::subject::{FaultSource, Subject};
use super::{run_files, storms};

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000_000_000;
/// The highest speed that a hunt chooses by itself.
const SPEED_MAX: u32 = 5;
/// A higher speed is chosen only while a beat keeps this true length. Processes need their time to start and to work.
const TRUE_BEAT_NS: u64 = 400_000_000;
/// The beat of a store whose change of leaders cannot be seen.
const USUAL_BEAT_NS: u64 = SECOND;
const BEAT_NS_MIN: u64 = 100_000_000;
/// The longest wait for a new leader, unless the store states a slower failover.
const FAILOVER_PATIENCE_NS: u64 = 40 * SECOND;
/// The true time that a call gets while nobody knows how long it takes.
const CALL_PATIENCE_NS: u64 = 10 * SECOND;
const SAMPLES: usize = 3;
/// No further sample is begun after this time.
const SAMPLING: Duration = Duration::from_secs(5);
/// A measurement waits for a failover for at most this fraction of the time that is left.
const SHARE_OF_TIME: u32 = 3;
/// Above this share of the processors, a beat at a higher speed may be the time of the host and not that of the store.
const SATURATED: f64 = 0.85;
/// A copy of the files is tried if a start takes longer than this, in true time. It must save a third.
const SLOW_START_NS: u64 = 10 * SECOND;

/// The result of a calibration. The next hunt uses it if the store and its version are the same.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pace {
    /// A hash of what was measured.
    of: String,
    /// `None`: no other node was seen to take over.
    failover_ns: Option<u64>,
    /// The median time of a call, in true time.
    call_ns: u64,
    /// From the start to a cluster that works, in true time. 0 if a copy of its files does not shorten that.
    start_ns: u64,
    /// The highest speed at which the host keeps up.
    pub(super) speed: u32,
}

/// A run of the calibration, which the search takes as its first episode.
#[derive(Clone)]
pub(super) struct FirstRun {
    pub(super) plan: Plan,
    pub(super) text: String,
    pub(super) judged: Judged,
}

/// The result of some runs of the calibration.
struct Measurement {
    pace: Pace,
    /// The runs that came to their end.
    runs: u32,
    /// False if more time might have given another result.
    is_complete: bool,
}

impl Subject {
    /// Measures the beat unless it is known, and chooses a speed unless one is given.
    pub fn calibrate(
        &mut self,
        speed: Option<u32>,
        known: Option<&Pace>,
        lab: &Lab,
        deadline: Instant,
    ) -> Result<(), Failure> {
        let keeps_speed = self.faults != FaultSource::Storms || self.profile.keeps_speed;
        let given = speed.or(keeps_speed.then_some(self.suite().system.speed));
        self.has_given_speed = given.is_some_and(|given| given > 1);
        let mut speed = SPEED_MAX;
        if self.beat_ns == 0 && self.faults != FaultSource::AsWritten {
            let mut hasher = DefaultHasher::new();
            (format!("{:?}", self.suite().system), &lab.version, self.sizes[0], given).hash(&mut hasher);
            let of = format!("{:016x}", hasher.finish());
            let known = known.filter(|known| known.of == of);
            self.pace_key = Some(of);
            let mut measured = match known {
                Some(known) => Measurement { pace: known.clone(), runs: 0, is_complete: true },
                None => self.find_pace(given, lab, deadline)?,
            };
            let start_ns = measured.pace.start_ns;
            let wants_copy = start_ns > SLOW_START_NS && self.violated_run().is_none();
            if wants_copy && !self.copy_files(start_ns, given.unwrap_or(1), lab, deadline)? {
                measured.pace.start_ns = 0;
                measured.is_complete &= Instant::now() < deadline;
            }
            speed = measured.pace.speed;
            self.adopt(measured);
        }
        self.set_speed(
            given.unwrap_or((self.beat_ns / TRUE_BEAT_NS).clamp(1, speed.clamp(1, SPEED_MAX).into()) as u32),
        );
        Ok(())
    }

    /// Measures again at 1x, after a violation at a higher speed has spoilt the measurement. Returns the number of runs.
    pub(super) fn recalibrate(&mut self, lab: &Lab, deadline: Instant) -> Result<u32, Failure> {
        self.remarks.clear();
        let measured = self.measure(1, lab, deadline)?;
        let runs = measured.runs;
        self.adopt(measured);
        Ok(runs)
    }

    fn adopt(&mut self, Measurement { pace, is_complete, .. }: Measurement) {
        (self.fails_over, self.call_ns) = (pace.failover_ns.is_some(), pace.call_ns);
        self.beat_ns = storms::round(pace.failover_ns.unwrap_or(USUAL_BEAT_NS).max(BEAT_NS_MIN) as f64);
        // A store that has crashed was not measured.
        if self.violated_run().is_some() {
            return;
        }
        if is_complete {
            self.pace = Some(pace);
        } else if !self.fails_over {
            self.remarks.push(
                "--for was too short to measure the failover time of the store, so the hunt assumed 1s"
                    .to_owned(),
            );
        }
    }

    /// The run of the calibration, if it has a violation.
    pub(super) fn violated_run(&self) -> Option<&FirstRun> {
        self.first_run.as_ref().filter(|run| is_violated(&run.judged))
    }

    fn find_pace(
        &mut self,
        given: Option<u32>,
        lab: &Lab,
        deadline: Instant,
    ) -> Result<Measurement, Failure> {
        let (load, speed) = (Load::from_now(), given.unwrap_or(SPEED_MAX));
        let measured = self.measure(speed, lab, deadline);
        let is_free = given.is_none() && !lab.is_interrupted();
        match measured {
            Err(failure) if is_free => {
                // This host, or this store, does not work with faster clocks.
                self.remarks.push(refusal(speed, &failure.message));
                self.measure(1, lab, deadline)
            }
            // The search saves a violation first, and then tries it at 1x.
            Ok(fast) if self.violated_run().is_some() => Ok(fast),
            Ok(fast) if is_free && load.share() > SATURATED && fast.pace.failover_ns.is_some() => {
                let mut slow = self.measure(1, lab, deadline)?;
                if !slow.is_complete && slow.pace.failover_ns.is_none() {
                    return Ok(Measurement { is_complete: false, ..fast });
                }
                let bearable = (slow.pace.failover_ns.zip(fast.pace.failover_ns))
                    .map_or(1.0, |(slow, fast)| 1.3 * slow as f64 / fast.max(1) as f64);
                slow.pace.speed = (f64::from(speed) * bearable.min(1.0)).round() as u32;
                Ok(slow)
            }
            measured => measured,
        }
    }

    /// Pauses the leader of a few clusters side by side, as episodes will run, and takes the medians.
    fn measure(&mut self, speed: u32, lab: &Lab, deadline: Instant) -> Result<Measurement, Failure> {
        let (mut suite, begun) = (self.measuring_suite(speed), Instant::now());
        // Most of the time is for the episodes.
        let share = deadline.saturating_duration_since(begun) / SHARE_OF_TIME;
        let share_ns =
            u64::try_from(share.as_nanos() * u128::from(speed)).unwrap_or(u64::MAX).max(MILLISECOND);
        let is_shortened = suite.faults.is_some() && share_ns < suite.duration_ns;
        if is_shortened {
            suite.duration_ns = share_ns.next_multiple_of(MILLISECOND);
            suite.faults = Some(failover::faults(pause_of_actor(), suite.duration_ns));
        }
        let text = write::suite(&suite, &self.store.word);
        let has_violation = AtomicBool::new(false);
        let work = |_, seed: &u64, _: &dyn Fn(String)| {
            let has_enough = begun.elapsed() > SAMPLING.min(share) || has_violation.load(Ordering::Relaxed);
            if Instant::now() >= deadline || (*seed > lab.jobs as u64 && has_enough) {
                return Ok(None);
            }
            let demands = Demands { crash_points: self.faults == FaultSource::Storms, ..Demands::default() };
            let request =
                RunRequest { version: &lab.version, demands, ..RunRequest::new(&suite, &text, "", *seed) };
            let run = failover::measure(&lab.runner, &request, &lab.out, None, Some(deadline))?;
            if Instant::now() >= deadline && run_files::record(&run.judged).is_none() {
                lab::discard(&run.judged);
                return Ok(None);
            }
            has_violation.fetch_or(is_violated(&run.judged), Ordering::Relaxed);
            Ok(Some((request.plan()?, run)))
        };
        let seeds: Vec<u64> = (1..=SAMPLES as u64).collect();
        let runs: Result<Vec<_>, Failure> =
            lab.runner.in_order(lab.jobs, &seeds, work, |_| ()).into_iter().collect();
        let mut runs: Vec<_> = runs?.into_iter().flatten().collect();
        let median = |mut values: Vec<u64>| {
            values.sort_unstable();
            values.get(values.len().saturating_sub(1) / 2).copied()
        };
        let true_median = |of: fn(&Judged) -> Vec<u64>| {
            median(runs.iter().flat_map(|(_, run)| of(&run.judged)).collect()).unwrap_or(0) / u64::from(speed)
        };
        let pace = Pace {
            of: self.pace_key.clone().unwrap_or_default(),
            failover_ns: median(runs.iter().filter_map(|(_, run)| run.failover_ns.ok()).collect()),
            call_ns: true_median(call_times),
            start_ns: true_median(|judged| Vec::from_iter(start_ns(judged))),
            speed,
        };
        let is_complete = !runs.is_empty() && (pace.failover_ns.is_some() || !is_shortened);
        let has_ended =
            |judged: &Judged| judged.harness_failure.is_none() && judged.exit != Exit::Interrupted;
        let ended = runs.iter().filter(|(_, run)| has_ended(&run.judged)).count() as u32;
        let measured = Measurement { pace, runs: ended, is_complete };
        // One run stays: that with a violation, or else one that has worked.
        runs.sort_by_key(|(_, run)| (!is_violated(&run.judged), run.judged.harness_failure.is_some()));
        runs.iter().skip(1).for_each(|(_, run)| lab::discard(&run.judged));
        let Some((plan, failover::Measured { judged, .. })) = runs.into_iter().next() else {
            return Ok(measured);
        };
        match (&judged.unavailable, lab::failure(&judged)) {
            (Some(why), _) => {
                lab::discard(&judged);
                return Err(Failure::new(Exit::Unavailable, why));
            }
            // A store that breaks down at a higher speed gets another chance.
            (_, Some(failure)) if !is_violated(&judged) || (speed > 1 && !self.has_given_speed) => {
                if speed > 1 && !self.has_given_speed {
                    lab::discard(&judged);
                }
                return Err(failure);
            }
            _ => {}
        }
        match &self.first_run {
            Some(earlier) if is_violated(&earlier.judged) && !is_violated(&judged) => lab::discard(&judged),
            _ => self
                .first_run
                .replace(FirstRun { plan, text, judged })
                .iter()
                .for_each(|run| lab::discard(&run.judged)),
        }
        Ok(measured)
    }

    /// Starts and prepares one cluster, and keeps its files if a cluster starts much sooner from them.
    fn copy_files(
        &mut self,
        start_ns_before: u64,
        speed: u32,
        lab: &Lab,
        deadline: Instant,
    ) -> Result<bool, Failure> {
        if self.suite().system.facts().keeps == Keeps::Nothing || !self.varied.is_empty() {
            return Ok(false);
        }
        let folder =
            tempfile::Builder::new().prefix("start-copy-").tempdir_in(std::path::absolute(&lab.out)?)?;
        let suite = Suite { faults: None, duration_ns: MILLISECOND, ..self.measuring_suite(speed) };
        let (text, plan) = (write::suite(&suite, &self.store.word), lab::plan(suite, 1)?);
        let run = |copy| {
            let is_late = || Instant::now() >= deadline;
            let supervision = Supervision { is_cancelled: &is_late, is_sought: &|_| false };
            let judged = lab.run(&Plan { copy: Some(copy), ..plan.clone() }, &text, supervision, &Silent)?;
            let is_complete =
                run_files::record(&judged).is_some_and(|record| record.end == EndRecord::Complete);
            let result = (is_complete && !is_violated(&judged)).then(|| start_ns(&judged));
            lab::discard(&judged);
            Ok::<_, Failure>(result)
        };
        let helps = run(StartCopy::Make(folder.path().to_owned()))?.is_some()
            && run(StartCopy::Use(folder.path().to_owned()))?
                .flatten()
                .is_some_and(|ns| ns / u64::from(speed) < start_ns_before / 3 * 2);
        self.copy = helps.then(|| Arc::new(folder));
        Ok(helps)
    }

    /// Where no failover can be seen, this suite has no faults. It then only shows whether the store runs at this speed.
    fn measuring_suite(&self, speed: u32) -> Suite {
        let mut suite = Suite { name: "hunt".to_owned(), cell: None, ..self.suite().clone() };
        let facts = suite.system.facts();
        self.set_size(&mut suite.system, self.sizes[0]);
        suite.system.speed = speed;
        suite.workload.rate = Some(facts.limits.rate().map_or(20.0, |most| most.min(20.0)));
        suite.workload.clients =
            (2 * facts.serving(self.sizes[0]).len()).min(facts.limits.clients.unwrap_or(usize::MAX));
        suite.workload.op_timeout_ns =
            CALL_PATIENCE_NS.max(facts.limits.timeout_ns.unwrap_or(0)).saturating_mul(speed.into());
        suite.quiesce_ns = suite.quiesce_ns.max(suite.workload.op_timeout_ns);
        let patience_ns = FAILOVER_PATIENCE_NS.max(facts.failover_ns.unwrap_or(0).saturating_mul(2));
        let shows_failover = self.sizes[0] >= 3 && self.moments().any(|moment| moment == Moment::Elected);
        suite.faults = shows_failover.then(|| failover::faults(pause_of_actor(), patience_ns));
        suite.duration_ns = if shows_failover { patience_ns } else { MILLISECOND };
        suite
    }
}

fn is_violated(judged: &Judged) -> bool {
    judged.checks.iter().any(Check::is_unexpected)
}

fn start_ns(judged: &Judged) -> Option<u64> {
    run_files::start_of(Phase::Faults, &run_files::record(judged)?)
}

/// How long each acknowledged call took.
fn call_times(judged: &Judged) -> Vec<u64> {
    let again = RunDir::open(&judged.directory).and_then(|dir| judge::again(&dir, &JudgeLimits::default()));
    let calls = again.iter().flat_map(|again| again.recorded.history.operations());
    calls.filter_map(|call| Some(call.acknowledged()?.time.saturating_sub(call.invoked.time))).collect()
}

/// A pause that lasts until the final healing.
fn pause_of_actor() -> FaultUse {
    let mut settings = suite::defaults(nemesis::faults::find("pause").map_or(&[], |kind| kind.settings));
    settings.0.insert("target".to_owned(), Param::Text("actor".to_owned()));
    settings.0.remove("for");
    FaultUse { fault: "pause".to_owned(), weight: 1, settings }
}

/// The remark of a hunt that gives up a speed.
pub(super) fn refusal(speed: u32, why: &str) -> String {
    format!(
        "the hunt went on at 1x, because a run at {speed}x said: {}",
        why.lines().next().unwrap_or_default()
    )
}
