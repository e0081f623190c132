//! The failover time of a store, for `hunt`, `run --store`, `ask` and `profile`: stated, saved by an earlier command, or measured.
//!
//! A measurement cuts off the leader of up to three clusters, and takes the median of the times until another node leads. Of all
//! faults, the other nodes notice that one last. Invariant: each sample is a run like any other. One with a violation goes back to
//! the caller, and its time is not saved.
//!
//! A hunt shares the suite of a sample, the [`Stopwatch`] and the cache, but takes its samples in its first episodes.

mod cache;
pub mod sample;
mod stopwatch;

use std::path::{Path, PathBuf};

pub use cache::{Cache, FOLDER, File};
use events::moment::Moment;
use parking_lot::Mutex;
pub use sample::{ISOLATION, Sample};
use serde::{Deserialize, Serialize};
pub use stopwatch::{NoFailover, Stopwatch};
use suite::{FaultUse, Language, SystemUse, localized};
use util::exit::Failure;

use crate::load::Load;
use crate::{RunRequest, Runner, run_files};

/// The name of a measuring suite, unless its runs belong to a hunt.
pub const SUITE_NAME: &str = "failover-measurement";
/// The shortest wait for a new leader.
const TIMEOUT_NS_MIN: u64 = 10_000_000_000;
const SAMPLES: usize = 3;
/// If the longer of two samples is at most this many times the shorter, a third one could hardly move the median.
const AGREEMENT: f64 = 1.2;
/// A busy host adds little to a failover of this length, so one sample is enough.
const SLOW_FAILOVER_NS: u64 = 10_000_000_000;

/// The failover time of a store, by the clocks of its nodes, and where it comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "source")]
pub enum Failover {
    Measured {
        ns: u64,
    },
    /// The store file states it.
    Stated {
        ns: u64,
    },
    /// No other node took over in time.
    NoSuccessor,
    /// The store reports no leader, the cluster is too small to replace one, or no sample came to its end.
    NotMeasurable,
}

impl Failover {
    pub fn ns(self) -> Option<u64> {
        match self {
            Failover::Measured { ns } | Failover::Stated { ns } => Some(ns),
            Failover::NoSuccessor | Failover::NotMeasurable => None,
        }
    }
}

/// What a command wants to have measured.
pub struct Request<'a> {
    /// The runner for the samples, which also records the code that they load.
    pub runner: Runner,
    /// The run request whose suite gives the samples their name, cluster, workload and checks.
    pub run: RunRequest<'a>,
    /// The folder for the run directories.
    pub out: &'a Path,
    /// The fault that takes the leader out. Any violation that follows it counts.
    pub fault: FaultUse,
    /// The fault to measure if no node replaces the leader after the first one.
    pub fallback: Option<FaultUse>,
    /// The longest wait for a new leader.
    pub timeout_ns: u64,
    /// How many samples are taken side by side.
    pub jobs: usize,
}

pub struct Measurement {
    pub failover: Failover,
    /// The file from which the result was read, if no sample was needed.
    pub reused_from: Option<PathBuf>,
    /// The one sample whose directory is left to the caller: that with a violation, or else the one that came furthest.
    pub kept: Option<Sample>,
}

impl Measurement {
    pub fn without_runs(failover: Failover) -> Self {
        Self { failover, reused_from: None, kept: None }
    }
}

/// Whether a change of leaders can happen in this cluster, and be seen.
pub fn is_measurable(system: &SystemUse) -> bool {
    system.nodes > 1 && Moment::Elected.is_reported(&system.facts())
}

/// Tells the user that the failover time comes from this file.
pub fn reuse_sentence(file: &Path, language: Language) -> String {
    let file = util::files::shown(file);
    localized!(
        language,
        "存储没有变化，所以复用了之前测得的故障切换时间：{file}",
        "The store has not changed, so an earlier measurement of its failover time is reused: {file}"
    )
}

impl<'a> Request<'a> {
    /// A request that cuts the leader off, falls back on a pause, and waits as long as the suite waits for a recovery.
    pub fn new(runner: &Runner, run: RunRequest<'a>, out: &'a Path) -> Self {
        Self {
            runner: runner.noting_late_code(),
            timeout_ns: run.suite.quiesce_ns.max(TIMEOUT_NS_MIN),
            run,
            out,
            fault: sample::isolation(),
            fallback: Some(sample::with_defaults("pause")),
            jobs: 1,
        }
    }

    /// Takes the time from the store file, or else from the cache, or else measures and saves it.
    pub fn find(&self, cache: Cache<'_>) -> Result<Measurement, Failure> {
        match self.run.suite.system.facts().failover_ns {
            Some(ns) => Ok(Measurement::without_runs(Failover::Stated { ns })),
            None => self.measure(Some(cache)),
        }
    }

    /// Like [`Self::find`], whatever the store file states.
    pub fn measure(&self, cache: Option<Cache<'_>>) -> Result<Measurement, Failure> {
        if !is_measurable(&self.run.suite.system) {
            return Ok(Measurement::without_runs(Failover::NotMeasurable));
        }
        let first = self.measure_fault(&self.fault, cache)?;
        let is_final =
            first.failover != Failover::NoSuccessor || first.kept.as_ref().is_some_and(Sample::is_violated);
        let Some(fallback) = self.fallback.as_ref().filter(|_| !is_final) else { return Ok(first) };
        first.kept.iter().for_each(|kept| run_files::discard(&kept.judged));
        self.measure_fault(fallback, cache)
    }

    fn measure_fault(&self, fault: &FaultUse, cache: Option<Cache<'_>>) -> Result<Measurement, Failure> {
        let file = cache.map(|cache| cache.file(&self.runner, &self.run, &fault.fault));
        if let Some(file) = &file
            && let Some(times) = file.read(self.timeout_ns)
            && (times.is_empty() || is_settled(&times))
        {
            let reused_from = Some(file.path.clone());
            return Ok(Measurement { reused_from, ..Measurement::without_runs(median(&times)) });
        }
        let load = Load::from_now();
        let mut samples = self.take_samples(fault)?;
        let times = times_of(&samples);
        let has_result = !self.runner.interrupt().is_requested()
            && samples
                .iter()
                .any(|sample| matches!(sample.failover_ns, Ok(_) | Err(NoFailover::NoSuccessor)));
        if let Some(file) = file.filter(|_| has_result)
            && !samples.iter().any(Sample::is_violated)
        {
            file.write(&times, self.timeout_ns, load.is_saturated());
        }
        samples.sort_by_key(|sample| (!sample.is_violated(), !sample.is_finished()));
        samples
            .iter()
            .skip(1)
            .filter(|sample| !sample.is_violated())
            .for_each(|sample| run_files::discard(&sample.judged));
        let failover = if has_result { median(&times) } else { Failover::NotMeasurable };
        let kept = samples.into_iter().next();
        Ok(Measurement { failover, reused_from: None, kept })
    }

    /// No further sample is begun after a violation or a sample without a time.
    fn take_samples(&self, fault: &FaultUse) -> Result<Vec<Sample>, Failure> {
        let suite = sample::suite(self.run.suite, fault, self.timeout_ns);
        let text = suite::write::suite(&suite, &suite.system.word_and_registry().0);
        let samples: Mutex<Vec<Sample>> = Mutex::default();
        let lock = || samples.lock();
        let has_enough = || {
            let samples = lock();
            samples.iter().any(|sample| sample.failover_ns.is_err() || sample.is_violated())
                || is_settled(&times_of(&samples))
        };
        let work = |number: usize, _: &(), _: &dyn Fn(String)| {
            if number >= self.jobs && has_enough() {
                return Ok(());
            }
            let (command, seed) = (self.run.command.clone(), self.run.seed.wrapping_add(number as u64));
            let run = RunRequest { suite: &suite, text: &text, command, seed, ..self.run };
            let sample = Sample::take(&self.runner, &run, self.out)?;
            lock().push(sample);
            Ok(())
        };
        let results = self.runner.in_order(self.jobs, &[(); SAMPLES], work, |_| ());
        let samples = std::mem::take(&mut *lock());
        match results.into_iter().find_map(Result::err) {
            Some(failure) if samples.is_empty() => Err(failure),
            _ => Ok(samples),
        }
    }
}

/// The times of the samples that have one, in ascending order.
fn times_of(samples: &[Sample]) -> Vec<u64> {
    let mut times: Vec<u64> = samples.iter().filter_map(|sample| sample.failover_ns.ok()).collect();
    times.sort_unstable();
    times
}

/// Of two times, the shorter one counts, because a busy host only ever adds to a time.
pub fn median(sorted: &[u64]) -> Failover {
    let middle = sorted.get(sorted.len().saturating_sub(1) / 2);
    middle.map_or(Failover::NoSuccessor, |ns| Failover::Measured { ns: *ns })
}

/// Whether another sample is not worth its time.
fn is_settled(sorted: &[u64]) -> bool {
    match *sorted {
        [] => false,
        [only] => only >= SLOW_FAILOVER_NS,
        [shorter, longer] => shorter >= SLOW_FAILOVER_NS || longer as f64 <= shorter as f64 * AGREEMENT,
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_sample_of_a_busy_host_does_not_decide() {
        const MS: u64 = 1_000_000;
        assert!(!is_settled(&[2600 * MS]) && !is_settled(&[900 * MS, 2600 * MS]));
        assert!(is_settled(&[900 * MS, 1000 * MS]) && is_settled(&[25_000 * MS]));
        assert_eq!(median(&[900, 950, 2600]).ns(), Some(950));
        assert_eq!(median(&[900, 2600]).ns(), Some(900));
        assert_eq!(median(&[]), Failover::NoSuccessor);
    }
}
