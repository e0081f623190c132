//! Measures a store beside its first episodes: its start, the time of a call, and the sizes of its values. `failover` adds the
//! failover time. The search waits only for one start and one failover, and uses the other results as they come.
//!
//! Invariant: a measurement is a run like any other. A violation in it is a finding, and it ends with the time of the hunt.

use std::sync::Arc;

use episodes::calibration::{self, Calibration};
use episodes::strategy::Strategy;
use episodes::subject::FaultSource;
use episodes::value_sizes::{Probed, SizeHarm, ValueRange};
use rundir::plan::{Demands, Plan, StartCopy};
use rundir::{EndRecord, Phase};
use runs::StoreMatch;
use runs::run_pool;
use runs::workers::{Job, Run, task};
use suite::Suite;
use util::exit::{Exit, Failure};

use super::Hunt;
use super::outcome::Purpose;
use super::scheduler::Task;
use super::speed::SPEED_MAX;
use crate::text::progress;

/// A copy of a prepared cluster is used if a start from it takes less than this share of the usual time.
const COPY_START_SHARE_MAX: f64 = 2.0 / 3.0;

/// What the calibration has found so far.
#[derive(Default)]
pub(super) struct Measurements {
    /// Whether a run has ended, and so has shown the times of a start and of a call.
    pub(super) has_start: bool,
    /// Whether the failover time is known, or known not to be measurable.
    pub(super) has_failover: bool,
    /// The failover times that runs have shown, in ascending order.
    pub(super) samples_ns: Vec<u64>,
    /// The time of a start and the `--for` that a warning has named. The result repeats them, although the estimates have moved since.
    pub(super) advised_time: Option<(u64, std::time::Duration)>,
    /// Whether runs are still looking for a first way to make a node need a snapshot.
    pub(super) is_measuring_snapshots: bool,
    /// What the next hunt may reuse.
    pub(super) record: Calibration,
}

impl Hunt<'_> {
    /// The tasks in the order in which they get workers.
    pub(super) fn calibration_tasks(&self) -> Vec<Task<'_>> {
        let subject = self.search.subject;
        if subject.failover_ns > 0 || subject.faults == FaultSource::AsWritten {
            self.begin_search();
            return Vec::new();
        }
        vec![
            Box::pin(self.find_failover()),
            Box::pin(self.measure_start()),
            Box::pin(self.begin_when_measured()),
            Box::pin(self.probe_values()),
            Box::pin(self.try_function_coverage()),
            Box::pin(self.sample_failover_again()),
            Box::pin(self.copy_prepared_cluster()),
            Box::pin(self.measure_snapshot_writes()),
        ]
    }

    /// Waits for a worker. Returns false if the run is not wanted any more, or the time is over.
    pub(super) async fn calibration_worker(&self, is_wanted: impl Fn() -> bool) -> bool {
        self.workers.acquire(Strategy::Calibration, || is_wanted() && !self.is_time_over()).await
    }

    /// The plan and the text of a measurement.
    pub(super) fn measuring_plan(&self, suite: Suite, seed: u64) -> Result<(Plan, String), Failure> {
        let subject = self.search.subject;
        let text = suite::write::suite(&suite, &subject.store.word);
        let crash_points = subject.faults == FaultSource::Patterns;
        Ok((Plan { demands: Demands::measurement(crash_points), ..run_pool::plan(suite, seed)? }, text))
    }

    pub(super) fn calm_plan(&self) -> Result<(Plan, String), Failure> {
        self.measuring_plan(self.subject().measuring_suite(self.search.given_speed().unwrap_or(1)), 1)
    }

    /// Runs a job to its end, whatever it violates. `None` if the time is over before it can begin.
    pub(super) async fn measure(&self, strategy: Strategy, job: Job) -> Result<Option<Run>, Failure> {
        if !self.workers.acquire(strategy, || !self.is_time_over()).await {
            return Ok(None);
        }
        let running = self.workers.start(job.ending_at(|_| false));
        running.finish(|status| self.control_by_time(status, false)).await.map(Some)
    }

    /// Starts a cluster and stops it again. That takes less time than a failover, so it does not delay the search.
    async fn measure_start(&self) -> Result<(), Failure> {
        if !self.calibration_worker(|| !self.measured().has_start).await {
            return Ok(());
        }
        let (plan, text) = self.calm_plan()?;
        let job = Job { runner: Some(self.measuring_runner.clone()), ..Job::new(plan, text) };
        match self.measure(Strategy::Calibration, job).await? {
            Some(run) => self.take_measurement(&run).await,
            None => Ok(()),
        }
    }

    /// Takes the times of a run, and adds it to the search. It fails if the first run could not be carried out.
    pub(super) async fn take_measurement(&self, run: &Run) -> Result<(), Failure> {
        let (speed, is_first) = (run.plan.suite.system.speed, !self.measured().has_start);
        let unavailable = run.judged.unavailable.as_ref().map(|why| Failure::new(Exit::Unavailable, why));
        let failure = unavailable.or(run_pool::failure(&run.judged));
        if let Some(failure) = failure
            && !run.is_violated()
            && !run.status.is_stopped()
        {
            // A speed that the hunt has chosen may be the reason, so the store gets its chance at 1x.
            if speed > 1 && self.search.given_speed().is_none() {
                self.state().slow_down(speed, &failure.message);
            } else if is_first && self.state().failure.is_none() {
                if failure.exit != Exit::Unavailable {
                    run.keep();
                }
                return Err(failure);
            }
            return Ok(());
        }
        if is_first && !run.status.is_stopped() {
            let on_wall_clock = |ns: Option<u64>| ns.unwrap_or(0) / u64::from(speed);
            self.change_subject(|subject| {
                subject.start_ns = on_wall_clock(run.start_of(Phase::Faults));
                subject.call_ns = on_wall_clock(calibration::median_call_ns(&run.judged));
            });
            self.measured().has_start = true;
            self.warn_of_short_time();
        }
        if run.is_violated() {
            self.begin_search();
        }
        self.take(run, &Purpose::Search(Strategy::Calibration)).await
    }

    async fn begin_when_measured(&self) -> Result<(), Failure> {
        let is_measured =
            || matches!(*self.measured(), Measurements { has_start: true, has_failover: true, .. });
        task::until(|| is_measured() || self.is_time_over()).await;
        if !is_measured() || self.is_decided() {
            return Ok(());
        }
        self.begin_search();
        let earlier = self.earlier_calibration();
        if earlier.is_some_and(|earlier| earlier.speed == 1) && self.search.given_speed().is_none() {
            self.state().is_slowed = true;
        }
        self.adapt_speed();
        let subject = self.subject();
        self.note(&progress::calibrated(
            subject.failover_ns,
            subject.suite().system.speed,
            self.search.language,
        ));
        self.warn_of_short_time();
        let record = &mut self.measured().record;
        record.of = self.calibration_key();
        (record.call_ns, record.start_ns) = (subject.call_ns, subject.start_ns);
        Ok(())
    }

    fn calibration_key(&self) -> String {
        self.search.subject.calibration_key(&self.search.pool.version, self.search.given_speed())
    }

    /// The calibration of an earlier hunt, if the store is still the same. Only a search that has begun knows that.
    pub(super) fn earlier_calibration(&self) -> Option<&Calibration> {
        let is_same = |then: &String| StoreMatch::of(then, self.state().retests.store()) == StoreMatch::Same;
        self.search.coverage.calibration.as_ref().filter(|earlier| {
            earlier.of == self.calibration_key()
                && earlier.fingerprint.as_ref().is_some_and(is_same)
                && earlier.late_code.is_unchanged()
        })
    }

    /// The calibration for the result. `None` if the store was not measured.
    pub(super) fn calibration(&self) -> Option<Calibration> {
        let (record, state) = (self.measured().record.clone(), self.state());
        (!record.of.is_empty()).then(|| Calibration {
            fingerprint: Some(state.retests.store().to_owned()),
            late_code: self.measuring_runner.late_code(),
            speed: self.search.given_speed().unwrap_or(if state.is_slowed { 1 } else { SPEED_MAX }),
            ..record
        })
    }

    /// Finds the sizes of values that the episodes may write.
    async fn probe_values(&self) -> Result<(), Failure> {
        let Some((suite, text)) = self.search.subject.value_probe()? else { return Ok(()) };
        // An earlier calibration may have the sizes, but only a search that has begun knows if it is valid.
        task::until(|| {
            self.search.coverage.calibration.is_none() || self.has_begun.get() || self.is_time_over()
        })
        .await;
        if let Some(range) = self.earlier_calibration().and_then(|earlier| earlier.values) {
            self.use_values(range);
            return Ok(());
        }
        if !self.calibration_worker(|| self.has_room_for_extras()).await {
            return Ok(());
        }
        let job = Job::new(run_pool::plan(suite, 1)?, text);
        let Some(probe) = self.measure(Strategy::Calibration, job).await? else { return Ok(()) };
        match self.search.subject.probed_values(&probe.judged) {
            Probed::Nothing => {}
            Probed::CrashAtText => self.remark(
                "a node crashed while the hunt tried an empty value and a short text, so it uses only the sizes that the store file states. \
                 To make such a crash a finding, state `limits: { value-size: 4MiB }` under `client`",
            ),
            Probed::Sizes { range, harm } => {
                self.use_values(range);
                if let Some(harm) = harm {
                    self.confirm(harm).await?;
                }
            }
        }
        Ok(())
    }

    fn use_values(&self, range: ValueRange) {
        self.measured().record.values = Some(range);
        self.change_subject(|subject| subject.value_range = range);
        self.state().summary.scope.list_values(&self.subject());
    }

    async fn confirm(&self, harm: SizeHarm) -> Result<(), Failure> {
        let (SizeHarm::Loss(bytes) | SizeHarm::Crash(bytes)) = harm;
        let size = units::bytes_text(bytes);
        let what = match harm {
            SizeHarm::Loss(_) => {
                format!("the store acknowledged a value of {size}, and did not return it intact")
            }
            SizeHarm::Crash(_) => format!("a node crashed at a value of {size}"),
        };
        self.remark(format!(
            "{what}. The episodes use smaller values. If that size is \
             beyond what the store or its client program supports, state `limits: {{ value-size: SIZE }}` under `client`"
        ));
        let (suite, text) = self.subject().with_values_of(bytes)?;
        match self.measure(Strategy::Calibration, Job::new(run_pool::plan(suite, 1)?, text)).await? {
            Some(run) if run.is_violated() => self.take_measurement(&run).await,
            _ => Ok(()),
        }
    }

    /// Starts and prepares one cluster, and keeps its files for the episodes if a cluster starts much sooner from them.
    async fn copy_prepared_cluster(&self) -> Result<(), Failure> {
        task::until(|| self.has_begun.get() || self.is_time_over()).await;
        if !self.subject().may_gain_from_copy() || !self.has_room_for_extras() {
            return Ok(());
        }
        // A start time of 0 in the record tells later hunts that a copy is of no use.
        if self.earlier_calibration().is_some_and(|earlier| earlier.start_ns == 0) {
            self.measured().record.start_ns = 0;
            return Ok(());
        }
        let out = std::path::absolute(&self.search.pool.out)?;
        let folder = tempfile::Builder::new().prefix("start-copy-").tempdir_in(out)?;
        let mut from_copy_ns = None;
        for copy in [StartCopy::Make, StartCopy::Use] {
            let (plan, text) = self.calm_plan()?;
            let job = Job::new(Plan { copy: Some(copy(folder.path().to_owned())), ..plan }, text);
            let run = self.measure(Strategy::Calibration, job).await?;
            let Some(run) = run.filter(|run| !run.status.is_stopped()) else { return Ok(()) };
            if run.is_violated() || run.record.as_ref().is_none_or(|record| record.end != EndRecord::Complete)
            {
                break;
            }
            // The run that makes the copy ends before this phase.
            from_copy_ns = run.start_of(Phase::Faults).map(|ns| ns / u64::from(run.plan.suite.system.speed));
        }
        let why = match from_copy_ns {
            Some(start_ns) if (start_ns as f64) < self.subject().start_ns as f64 * COPY_START_SHARE_MAX => {
                self.change_subject(|subject| {
                    subject.copy = Some(Arc::new(folder));
                    subject.start_ns = start_ns;
                });
                return Ok(());
            }
            Some(_) => "starts hardly sooner",
            None => "did not work when it started",
        };
        self.measured().record.start_ns = 0;
        self.remark(format!(
            "each episode prepared a new cluster, because the store {why} from a copy of a prepared one"
        ));
        Ok(())
    }
}
