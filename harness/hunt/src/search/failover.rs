//! Measures the failover time in the first clusters of a hunt, which then go on to take other faults.
//!
//! The suite, the stopwatch and the cache are those of `runs::failover`. This file decides when a sample is worth a worker.

use std::time::Duration;

use episodes::episode;
use episodes::subject::FaultSource;
use rundir::Phase;
use runs::failover::{self, ISOLATION, sample};
use runs::workers::{Job, Status, task};
use runs::{Control, RunRequest};
use suite::{FaultUse, Suite};
use util::exit::Failure;

use super::Hunt;
use super::speed::{IDLE_SHARE, SPEED_MAX};

/// The longest wait for a new leader, and the largest share of the time that it may take.
const TIMEOUT_NS: u64 = 40_000_000_000;
const TIMEOUT_SHARE: f64 = 1.0 / 3.0;
/// If the search has waited this long for the first failover, a cluster with faster clocks tries to overtake it.
const PATIENCE: Duration = Duration::from_secs(10);
const TOO_SHORT: &str =
    "--for was too short to measure the failover time of the store, so the hunt assumed 1s";
const TOO_SHORT_ZH: &str = "--for 太短，来不及测量存储的故障切换时间，所以按 1s 计";

/// The faults with which the failover time is measured.
/// If no node replaces a leader that is cut off, one may still replace a leader that is paused.
fn measured_faults() -> [FaultUse; 2] {
    [sample::isolation(), sample::with_defaults("pause")]
}

impl Hunt<'_> {
    /// Takes the time from the store file, or else from the cache, or else measures it.
    pub(super) async fn find_failover(&self) -> Result<(), Failure> {
        let (subject, speed) = (self.search.subject, self.search.given_speed().unwrap_or(1));
        let stated = subject.suite().system.facts().failover_ns;
        if stated.is_some() || !subject.shows_failover() {
            self.use_failover(stated);
            return Ok(());
        }
        let suite = subject.measuring_suite(speed);
        for fault in measured_faults() {
            let Some(file) = self.cache_file(&suite, &fault).filter(|file| file.may_have_times()) else {
                break;
            };
            // Only the start of a cluster tells whether the store is still the same.
            task::until(|| self.measured().has_start || self.is_time_over()).await;
            if !self.measured().has_start {
                break;
            }
            let Some(times) = file.read(TIMEOUT_NS) else { break };
            // If the isolation has had no successor, the times of the next fault decide.
            if !times.is_empty() || fault.fault != ISOLATION {
                self.note(&format!("note: {}", failover::reuse_sentence(&file.path, self.search.language)));
                self.use_failover(failover::median(&times).ns());
                return Ok(());
            }
        }
        self.sample_failover(speed, 1).await
    }

    /// Takes a second sample: with faster clocks if the first one keeps idle processors waiting, and otherwise because one failover
    /// may take twice as long as the next.
    pub(super) async fn sample_failover_again(&self) -> Result<(), Failure> {
        let is_overdue = || {
            self.search.given_speed().is_none()
                && self.workers.now() > PATIENCE
                && self.workers.capacity().busy_share < IDLE_SHARE
        };
        task::until(|| self.measured().has_failover || is_overdue() || self.is_time_over()).await;
        let is_wanted = || !self.measured().has_failover;
        if self.calibration_worker(is_wanted).await {
            self.sample_failover(SPEED_MAX, 2).await
        } else if !self.measured().samples_ns.is_empty() && self.has_room_for_extras() {
            self.sample_failover(self.search.given_speed().unwrap_or(1), 2).await
        } else {
            Ok(())
        }
    }

    fn cache_file<'s>(&'s self, suite: &'s Suite, fault: &FaultUse) -> Option<failover::File<'s>> {
        let request = RunRequest { version: &self.search.pool.version, ..RunRequest::new(suite, "", "", 1) };
        Some(self.search.cache?.file(&self.measuring_runner, &request, &fault.fault))
    }

    fn use_failover(&self, failover_ns: Option<u64>) {
        self.change_subject(|subject| subject.set_failover(failover_ns));
        let mut measured = self.measured();
        (measured.has_failover, measured.record.failover_ns) = (true, failover_ns);
    }

    async fn sample_failover(&self, speed: u32, seed: u64) -> Result<(), Failure> {
        for fault in measured_faults() {
            let is_wanted = || fault.fault == ISOLATION || !self.measured().has_failover;
            if !self.calibration_worker(is_wanted).await || !self.times_out(&fault, speed, seed).await? {
                break;
            }
        }
        // If the faster clocks have spoilt a sample, the one at 1x still decides.
        if !self.measured().has_failover && speed == self.search.given_speed().unwrap_or(1) {
            if self.is_time_over() && self.subject().start_ns > 0 && !self.workers.is_interrupted() {
                self.state().summary.add_remark(TOO_SHORT_ZH, TOO_SHORT);
            }
            self.use_failover(None);
        }
        Ok(())
    }

    /// Takes one sample on the worker that is being offered. Returns whether no node has replaced the leader in time.
    async fn times_out(&self, fault: &FaultUse, speed: u32, seed: u64) -> Result<bool, Failure> {
        let share = self.search.limit.mul_f64(TIMEOUT_SHARE * f64::from(speed));
        let timeout_ns = (share.as_millis().max(1) * 1_000_000).min(TIMEOUT_NS.into()) as u64;
        let (plan, text) = self.measuring_plan(self.sample_suite(fault, speed, timeout_ns, seed), seed)?;
        let job = Job { runner: Some(self.measuring_runner.clone()), ..Job::new(plan, text) };
        let (mut has_sample, mut has_timed_out) = (false, false);
        let started = self.workers.now();
        let watch = |status: &Status| {
            if status.phase == Phase::Faults && self.subject().start_ns == 0 {
                self.change_subject(|subject| {
                    subject.start_ns = (status.phase_began - started).as_nanos() as u64
                });
                self.warn_of_short_time();
            }
            let in_faults = if status.phase == Phase::Faults {
                self.workers.now() - status.phase_began
            } else {
                Duration::ZERO
            };
            if status.stopwatch.lacks_leader(speed) {
                return Control::Kill;
            }
            if !has_sample && let Some(failover_ns) = status.stopwatch.failover_ns(timeout_ns) {
                (has_sample, has_timed_out) = (true, failover_ns.is_err());
                self.add_sample(fault, failover_ns.ok(), timeout_ns);
            }
            // Once the failover time is known, the faults of this run may last for two usual episodes.
            let has_had_its_time = self.measured().has_failover && in_faults > 2 * self.usual_episode();
            let own = if has_timed_out || has_had_its_time { Control::EndFaults } else { Control::Continue };
            own.max(self.control_by_time(status, true))
        };
        // A violation must not end the run before the time is measured.
        let job = job.ending_at(|check| check.is_unexpected() && check.name == judge::NODES_STAY_UP);
        let run = self.workers.start(job).finish(watch).await?;
        // A timeout that `--for` has shortened says nothing about the store, so it is not cached.
        let is_valid = has_sample && !run.is_violated() && (!has_timed_out || timeout_ns == TIMEOUT_NS);
        if let Some(file) = self.cache_file(&run.plan.suite, fault)
            && is_valid
        {
            let samples = if has_timed_out { Vec::new() } else { self.measured().samples_ns.clone() };
            file.write(&samples, timeout_ns, self.workers.capacity().is_overloaded());
        }
        match sample::warning_of_isolation(&run.judged) {
            // A violation under a fault that this hunt may not inject is only a warning.
            Some(warning) if fault.fault == ISOLATION && !self.injects(fault) => self.note(&warning),
            _ => self.take_measurement(&run).await?,
        }
        Ok(has_timed_out && !run.is_violated())
    }

    fn add_sample(&self, fault: &FaultUse, failover_ns: Option<u64>, timeout_ns: u64) {
        let is_first = !self.measured().has_failover;
        if let Some(ns) = failover_ns {
            self.measured().samples_ns.push(ns);
            self.measured().samples_ns.sort_unstable();
            let median = failover::median(&self.measured().samples_ns);
            self.use_failover(median.ns());
            self.state().summary.remarks.retain(|remark| remark != TOO_SHORT);
        } else if is_first && (timeout_ns < TIMEOUT_NS || fault.fault != ISOLATION) {
            if timeout_ns < TIMEOUT_NS {
                self.state().summary.add_remark(TOO_SHORT_ZH, TOO_SHORT);
            }
            self.use_failover(None);
        }
    }

    /// Whether the episodes of this hunt may have this kind of fault.
    fn injects(&self, fault: &FaultUse) -> bool {
        let subject = self.search.subject;
        let mut mix = subject.suite().faults.iter().flat_map(|faults| &faults.mix);
        (subject.faults == FaultSource::Patterns || mix.any(|used| used.fault == fault.fault))
            && !subject.without.contains(&fault.fault)
    }

    fn sample_suite(&self, fault: &FaultUse, speed: u32, timeout_ns: u64, seed: u64) -> Suite {
        let subject = self.subject();
        let mut suite = sample::suite(&subject.measuring_suite(speed), fault, timeout_ns);
        if subject.faults == FaultSource::Patterns && self.injects(fault) {
            let steps = episode::after_measurement(&subject, &suite, seed);
            if let Some(faults) = &mut suite.faults {
                faults.steps.extend(steps);
            }
            // Nobody knows yet how long the store needs for an election after a restart.
            suite.quiesce_ns = suite.quiesce_ns.max(timeout_ns);
        }
        suite
    }
}
