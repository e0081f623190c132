//! Measures a store before its first episode: its failover time, the time of a call, the speed that the host can bear, and its start.
//!
//! Invariant: a measurement is a run like any other. A violation in it is a finding. No run goes on after the deadline of the hunt.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use judge::{Check, JudgeLimits, Judged};
use report::Silent;
use rundir::layout::RunDir;
use rundir::plan::{Demands, Plan, StartCopy};
use rundir::{EndRecord, Phase};
use runs::failover::{self, Cache, Failover, NoFailover, Sample};
use runs::{LateCode, RunRequest, StoreMatch, Supervision};
use serde::{Deserialize, Serialize};
use stores::described::Keeps;
use suite::{Suite, write};
use util::exit::{Exit, Failure};

use super::load::Load;
use super::run_pool::{self, RunPool};
use super::subject::{FaultSource, Subject};
use super::value_sizes::ValueRange;
use super::{fault_patterns, run_files};

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000_000_000;
/// The highest speed that a hunt chooses by itself.
const SPEED_MAX: u32 = 5;
/// A higher speed is chosen only while the failover time stays this long in true time. Processes need their time to start and to work.
const TRUE_FAILOVER_NS_MIN: u64 = 400_000_000;
/// The assumed failover time of a store whose change of leaders cannot be seen.
const ASSUMED_FAILOVER_NS: u64 = SECOND;
const FAILOVER_NS_MIN: u64 = 100_000_000;
/// The longest wait for a new leader.
const FAILOVER_TIMEOUT_NS: u64 = 40 * SECOND;
/// The true time that a call gets while nobody knows how long it takes.
const CALL_TIMEOUT_NS: u64 = 10 * SECOND;
/// The load during a measurement. It is light, so that it does not slow the failover down.
const CALLS_PER_SECOND: f64 = 20.0;
const CLIENTS_PER_NODE: usize = 2;
/// A smaller cluster has no majority without its leader.
const FAILOVER_NODES_MIN: u16 = 3;
/// A speed is bearable if it makes the failover at most this many times as long, by the clocks of the nodes.
const SLOWDOWN_MAX: f64 = 1.3;
/// A copy of the files is tried if a start takes longer than this, in true time.
const SLOW_START_NS: u64 = 10 * SECOND;
/// The copy is used if a start from it takes less than this share of the usual time.
const COPY_START_SHARE_MAX: f64 = 2.0 / 3.0;

/// The result of a calibration. The next hunt uses it if the store, its version and its code are the same.
/// The failover time is only a record: hunts take it from the cache that all commands share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Calibration {
    /// A hash of what was measured.
    of: String,
    /// The fingerprint of the store. Earlier releases wrote none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    fingerprint: Option<String>,
    #[serde(default, skip_serializing_if = "LateCode::is_empty")]
    late_code: LateCode,
    /// `None`: no other node was seen to take over.
    failover_ns: Option<u64>,
    /// The median time of a call, in true time.
    call_ns: u64,
    /// From the start to a cluster that works, in true time. 0 if a copy of its files does not shorten that.
    start_ns: u64,
    /// The highest speed at which the host keeps up.
    pub speed: u32,
    /// `None` if the store was not probed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    values: Option<ValueRange>,
}

/// The result of some runs of the calibration.
struct Measurement {
    calibration: Calibration,
    /// The runs that came to their end.
    runs: u32,
    /// False if more time might have given another result.
    is_complete: bool,
    /// Whether a run of this measurement has taken the leader out.
    has_seen_failover: bool,
    /// The file that had the failover time already.
    reused_from: Option<PathBuf>,
}

/// What all runs of a calibration have in common.
#[derive(Clone, Copy)]
struct Setup<'a> {
    pool: &'a RunPool,
    deadline: Instant,
    /// `None` measures the failover time even if it is stated or saved, and does not save it.
    cache: Option<Cache<'a>>,
    /// An earlier calibration of the same store. It makes a run without a fault unnecessary.
    known: Option<&'a Calibration>,
}

/// A run that makes the copy of a prepared cluster, or starts from it.
struct CopyRun {
    has_worked: bool,
    start_ns: Option<u64>,
}

impl Subject {
    /// Finds the failover time, and chooses a speed unless one is given. Returns the file of a failover time that was reused.
    pub fn calibrate(
        &mut self,
        speed: Option<u32>,
        known: Option<&Calibration>,
        cache: Cache<'_>,
        pool: &RunPool,
        deadline: Instant,
    ) -> Result<Option<PathBuf>, Failure> {
        let keeps_speed = self.faults != FaultSource::Patterns || self.profile.keeps_speed;
        let given = speed.or(keeps_speed.then_some(self.suite().system.speed));
        self.has_given_speed = given.is_some_and(|given| given > 1);
        let mut speed = SPEED_MAX;
        let mut reused_from = None;
        if self.failover_ns == 0 && self.faults != FaultSource::AsWritten {
            let mut hasher = DefaultHasher::new();
            (format!("{:?}", self.suite().system), &pool.version, self.sizes[0], given).hash(&mut hasher);
            let of = format!("{:016x}", hasher.finish());
            let known = known.filter(|known| known.of == of && self.has_code_of(known, pool));
            self.calibration_key = Some(of);
            let mut measured =
                self.find_calibration(given, Setup { pool, deadline, cache: Some(cache), known })?;
            let start_ns = measured.calibration.start_ns;
            let wants_copy = start_ns > SLOW_START_NS && self.violated_run().is_none();
            if wants_copy && !self.copy_files(start_ns, given.unwrap_or(1), pool, deadline)? {
                measured.calibration.start_ns = 0;
                measured.is_complete &= Instant::now() < deadline;
            }
            if measured.calibration.values.is_none() && self.violated_run().is_none() {
                measured.calibration.values = self.probe_value_range(pool, deadline)?;
            }
            speed = measured.calibration.speed;
            reused_from = measured.reused_from.take();
            self.adopt(measured);
        }
        let useful_speed = (self.failover_ns / TRUE_FAILOVER_NS_MIN).clamp(1, SPEED_MAX.into()) as u32;
        self.set_speed(given.unwrap_or(useful_speed.min(speed.max(1))));
        Ok(reused_from)
    }

    fn has_code_of(&self, known: &Calibration, pool: &RunPool) -> bool {
        let compare = |own: &String| StoreMatch::of(own, &pool.runner.fingerprint(&self.suite().system));
        known.fingerprint.as_ref().map(compare) == Some(StoreMatch::Same) && known.late_code.is_unchanged()
    }

    /// Measures again at 1x, after a violation at a higher speed has spoilt the measurement. Returns the number of runs.
    pub fn recalibrate(&mut self, pool: &RunPool, deadline: Instant) -> Result<u32, Failure> {
        self.remarks.clear();
        let cache = Some(Cache { out: &pool.out, may_reuse: false });
        let measured = self.measure(1, Setup { pool, deadline, cache, known: None })?;
        let runs = measured.runs;
        self.adopt(measured);
        Ok(runs)
    }

    fn adopt(&mut self, Measurement { calibration, is_complete, .. }: Measurement) {
        self.fails_over = calibration.failover_ns.is_some() && self.shows_failover();
        self.call_ns = calibration.call_ns;
        self.value_range = calibration.values.or_else(|| self.stated_value_range()).unwrap_or_default();
        self.failover_ns = fault_patterns::round(
            calibration.failover_ns.unwrap_or(ASSUMED_FAILOVER_NS).max(FAILOVER_NS_MIN) as f64,
        );
        // A store that has crashed was not measured.
        if self.violated_run().is_some() {
            return;
        }
        if is_complete {
            self.calibration = Some(calibration);
        } else if !self.fails_over {
            self.remarks.push(
                "--for was too short to measure the failover time of the store, so the hunt assumed 1s"
                    .to_owned(),
            );
        }
    }

    /// The run of the calibration, if it has a violation.
    pub fn violated_run(&self) -> Option<&Sample> {
        self.first_run.as_ref().filter(|run| run.is_violated())
    }

    fn shows_failover(&self) -> bool {
        self.sizes[0] >= FAILOVER_NODES_MIN && failover::is_measurable(&self.measuring_suite(1).system)
    }

    fn find_calibration(&mut self, given: Option<u32>, setup: Setup<'_>) -> Result<Measurement, Failure> {
        let load = Load::from_now();
        let speed = given.or(setup.known.map(|known| known.speed.max(1))).unwrap_or(SPEED_MAX);
        let measured = self.measure(speed, setup);
        let may_slow_down = given.is_none() && speed > 1 && !setup.pool.is_interrupted();
        match measured {
            Err(failure) if may_slow_down => {
                // This host, or this store, does not work with faster clocks.
                // A run that the end of the hunt has cancelled says nothing about that.
                self.remarks
                    .extend((Instant::now() < setup.deadline).then(|| speed_remark(speed, &failure.message)));
                self.measure(1, Setup { known: None, ..setup })
            }
            // The search saves a violation first, and then tries it at 1x.
            Ok(fast) if self.violated_run().is_some() || fast.runs == 0 => Ok(fast),
            Ok(fast) if may_slow_down && load.is_saturated() && self.shows_failover() => {
                self.with_bearable_speed(fast, setup)
            }
            measured => measured,
        }
    }

    /// Compares the failover time with faster clocks to that at 1x, and lowers the speed by as much as the host falls behind.
    fn with_bearable_speed(
        &mut self,
        mut fast: Measurement,
        setup: Setup<'_>,
    ) -> Result<Measurement, Failure> {
        let speed = fast.calibration.speed;
        if fast.calibration.failover_ns.is_some() && !fast.has_seen_failover {
            match self.measure(speed, Setup { cache: None, ..setup }) {
                Ok(timed) if timed.has_seen_failover => fast = timed,
                Ok(_) => {}
                Err(failure) => {
                    self.remarks.push(speed_remark(speed, &failure.message));
                    fast.calibration.speed = 1;
                    return Ok(fast);
                }
            }
        }
        let Some(fast_ns) = fast.calibration.failover_ns.filter(|_| self.violated_run().is_none()) else {
            return Ok(fast);
        };
        let mut slow = self.measure(1, Setup { known: Some(&fast.calibration), ..setup })?;
        if !slow.is_complete && slow.calibration.failover_ns.is_none() {
            return Ok(Measurement { is_complete: false, ..fast });
        }
        let bearable =
            slow.calibration.failover_ns.map_or(1.0, |ns| SLOWDOWN_MAX * ns as f64 / fast_ns.max(1) as f64);
        slow.calibration.speed = (f64::from(speed) * bearable.min(1.0)).round() as u32;
        Ok(slow)
    }

    /// Finds the failover time. The other times come from one of its samples, or else from a run without a fault.
    fn measure(&mut self, speed: u32, setup: Setup<'_>) -> Result<Measurement, Failure> {
        let suite = self.measuring_suite(speed);
        let text = write::suite(&suite, &self.store.word);
        let request = self.failover_request(&suite, &text, setup);
        let found = match setup.cache {
            _ if self.sizes[0] < FAILOVER_NODES_MIN => {
                failover::Measurement::without_runs(Failover::NotMeasurable)
            }
            Some(cache) => request.find(cache)?,
            None => request.measure(None)?,
        };
        let mut runs = found.finished_samples;
        let has_seen_failover = runs > 0 && found.failover.ns().is_some();
        let mut run = found.kept;
        // That run was killed, so it has no record.
        let is_leaderless =
            |run: &mut Sample| run.failover_ns == Err(NoFailover::NoLeader) && !run.is_violated();
        run.take_if(is_leaderless).iter().for_each(Sample::discard);
        let known = setup.known.filter(|_| run.is_none());
        if run.is_none() && known.is_none() && !setup.pool.is_interrupted() {
            run = Sample::take(&request.runner, &request.run, request.out, request.deadline)?;
            runs += u32::from(run.as_ref().is_some_and(Sample::is_finished));
        }
        let judged = run.as_ref().map(|run| &run.judged);
        let start_ns = judged.and_then(start_ns);
        let mut calibration = known.cloned().unwrap_or_else(|| Calibration {
            of: self.calibration_key.clone().unwrap_or_default(),
            // A store that does not start would only be waited for once more.
            fingerprint: start_ns.map(|_| request.runner.fingerprint(&suite.system)),
            late_code: request.runner.late_code(),
            failover_ns: None,
            call_ns: judged.and_then(median_call_ns).unwrap_or(0) / u64::from(speed),
            start_ns: start_ns.unwrap_or(0) / u64::from(speed),
            speed,
            values: setup.known.and_then(|known| known.values),
        });
        calibration.failover_ns = found.failover.ns();
        let is_complete = !found.is_cut_short && (run.is_some() || known.is_some());
        run.map_or(Ok(()), |run| self.keep_first_run(run))?;
        Ok(Measurement { calibration, runs, is_complete, has_seen_failover, reused_from: found.reused_from })
    }

    fn failover_request<'a>(
        &self,
        suite: &'a Suite,
        text: &'a str,
        setup: Setup<'a>,
    ) -> failover::Request<'a> {
        let Setup { pool, deadline, .. } = setup;
        let has_patterns = self.faults == FaultSource::Patterns;
        let demands = Demands { crash_points: has_patterns, ..Demands::default() };
        let run = RunRequest { version: &pool.version, demands, ..RunRequest::new(suite, text, "", 1) };
        let mut mix = self.suite().faults.iter().flat_map(|faults| &faults.mix);
        failover::Request {
            has_partitions: (has_patterns || mix.any(|used| used.fault == failover::ISOLATION))
                && !self.without.iter().any(|fault| fault == failover::ISOLATION),
            timeout_ns: FAILOVER_TIMEOUT_NS
                .max(suite.system.facts().failover_ns.unwrap_or(0).saturating_mul(2)),
            jobs: pool.jobs,
            deadline: Some(deadline),
            ..failover::Request::new(&pool.runner, run, &pool.out)
        }
    }

    /// Keeps a run for the search, unless an earlier one has a violation. It fails if the run could not be carried out.
    pub(super) fn keep_first_run(&mut self, run: Sample) -> Result<(), Failure> {
        // A store that breaks down at a higher speed gets another chance.
        let may_slow_down = run.plan.suite.system.speed > 1 && !self.has_given_speed;
        if let Some(why) = &run.judged.unavailable {
            run.discard();
            return Err(Failure::new(Exit::Unavailable, why));
        }
        if let Some(failure) = run_pool::failure(&run.judged).filter(|_| may_slow_down || !run.is_violated())
        {
            if may_slow_down {
                run.discard();
            }
            return Err(failure);
        }
        if self.violated_run().is_some() && !run.is_violated() {
            run.discard();
        } else if let Some(earlier) = self.first_run.replace(run) {
            earlier.discard();
        }
        Ok(())
    }

    /// Starts and prepares one cluster, and keeps its files if a cluster starts much sooner from them.
    fn copy_files(
        &mut self,
        start_ns_before: u64,
        speed: u32,
        pool: &RunPool,
        deadline: Instant,
    ) -> Result<bool, Failure> {
        if self.suite().system.facts().keeps == Keeps::Nothing || !self.varied.is_empty() {
            return Ok(false);
        }
        let folder =
            tempfile::Builder::new().prefix("start-copy-").tempdir_in(std::path::absolute(&pool.out)?)?;
        let suite = self.measuring_suite(speed);
        let text = write::suite(&suite, &self.store.word);
        let plan = run_pool::plan(suite, 1)?;
        let run = |copy| {
            let is_late = || Instant::now() >= deadline;
            let supervision = Supervision { is_cancelled: &is_late, is_sought: &|_| false };
            let judged = pool.run(&Plan { copy: Some(copy), ..plan.clone() }, &text, supervision, &Silent)?;
            let is_complete =
                run_files::record(&judged).is_some_and(|record| record.end == EndRecord::Complete);
            let has_worked = is_complete && !judged.checks.iter().any(Check::is_unexpected);
            let start_ns = start_ns(&judged);
            run_pool::discard(&judged);
            Ok::<_, Failure>(CopyRun { has_worked, start_ns })
        };
        if !run(StartCopy::Make(folder.path().to_owned()))?.has_worked {
            return Ok(false);
        }
        let from_copy = run(StartCopy::Use(folder.path().to_owned()))?;
        let start_ns_max = start_ns_before as f64 * COPY_START_SHARE_MAX * f64::from(speed);
        let helps = from_copy.has_worked && from_copy.start_ns.is_some_and(|ns| (ns as f64) < start_ns_max);
        self.copy = helps.then(|| Arc::new(folder));
        Ok(helps)
    }

    /// A suite without faults, which shows whether the store runs at this speed. The samples of the failover time are made from it.
    pub(super) fn measuring_suite(&self, speed: u32) -> Suite {
        let mut suite = Suite {
            name: "hunt".to_owned(),
            cell: None,
            faults: None,
            duration_ns: MILLISECOND,
            ..self.suite().clone()
        };
        let facts = suite.system.facts();
        self.set_size(&mut suite.system, self.sizes[0]);
        suite.system.speed = speed;
        suite.workload.rate =
            Some(facts.limits.rate().map_or(CALLS_PER_SECOND, |most| most.min(CALLS_PER_SECOND)));
        suite.workload.clients = (CLIENTS_PER_NODE * facts.serving(self.sizes[0]).len())
            .min(facts.limits.clients.unwrap_or(usize::MAX));
        suite.workload.op_timeout_ns =
            CALL_TIMEOUT_NS.max(facts.limits.timeout_ns.unwrap_or(0)).saturating_mul(speed.into());
        suite.quiesce_ns = suite.quiesce_ns.max(suite.workload.op_timeout_ns);
        suite
    }
}

fn start_ns(judged: &Judged) -> Option<u64> {
    run_files::start_of(Phase::Faults, &run_files::record(judged)?)
}

/// The median time of the acknowledged calls.
fn median_call_ns(judged: &Judged) -> Option<u64> {
    let again = RunDir::open(&judged.directory).and_then(|dir| judge::again(&dir, &JudgeLimits::default()));
    let calls = again.iter().flat_map(|again| again.recorded.history.operations());
    let mut times: Vec<u64> =
        calls.filter_map(|call| Some(call.acknowledged()?.time.saturating_sub(call.invoked.time))).collect();
    times.sort_unstable();
    times.get(times.len().saturating_sub(1) / 2).copied()
}

/// The remark of a hunt that gives up a speed.
pub fn speed_remark(speed: u32, why: &str) -> String {
    format!(
        "the hunt went on at 1x, because a run at {speed}x said: {}",
        why.lines().next().unwrap_or_default()
    )
}
