//! Measures how long a store needs to replace its leader.
//!
//! Invariant: a violation here fails the command. So a command without partitions is measured with its own faults.

use report::terminal;
use runs::failover::{self, Cache, Measurement, NoFailover};
use suite::{FaultUse, Language, Suite, SystemUse};

use super::{Measurements, is_same_store};
use crate::{GatePart, LoadedSuite, table};

/// The failover time of one cluster. `Err` says why there is none.
pub(super) struct Known {
    system: SystemUse,
    /// The fault of the suite that was measured in the place of a partition, or after it.
    fallback: Option<String>,
    /// Whether the measurement had a violation. Another one would only repeat the proof.
    is_violated: bool,
    time: Result<u64, String>,
}

impl Measurements<'_> {
    /// The failover time of the cluster of this suite.
    pub(super) fn failover(&mut self, loaded: &LoadedSuite, version: &str) -> Result<u64, String> {
        let system = &loaded.suite.system;
        let fallback = fallback(&loaded.suite).map(|used| used.fault.clone());
        let of_cluster = || {
            self.failovers
                .iter()
                .filter(|known| known.system.nodes == system.nodes && is_same_store(&known.system, system))
        };
        if let Some(known) = of_cluster()
            .find(|known| known.fallback == fallback)
            .or_else(|| of_cluster().find(|known| known.is_violated))
        {
            return known.time.clone();
        }
        let failed = self.failed.len();
        let time = with_clients(loaded).and_then(|measuring| self.measure_failover(measuring, version));
        let is_violated = self.failed.len() > failed;
        self.failovers.push(Known { system: system.clone(), fallback, is_violated, time: time.clone() });
        time
    }

    fn measure_failover(&mut self, mut measuring: LoadedSuite, version: &str) -> Result<u64, String> {
        let (fault, fallback) = match fallback(&measuring.suite).cloned() {
            Some(own) if !self.has_partitions => (own, None),
            own => (failover::sample::isolation(), own),
        };
        failover::SUITE_NAME.clone_into(&mut measuring.suite.name);
        if fallback.is_some() {
            // On its own, this suite would be measured with its own fault.
            measuring.word = format!("partition {}", measuring.word);
        }
        let (run, out) = (self.setup.request(&measuring, version, self.seed), self.setup.out);
        let request = failover::Request {
            fault,
            fallback,
            jobs: self.jobs,
            ..failover::Request::new(self.setup.runner, run, out)
        };
        let store = &measuring.suite.system.system;
        let waiting = terminal::busy(&format!("measuring how long {store} needs to replace its leader"));
        let found = request.find(Cache { out, may_reuse: true }).map_err(|failure| failure.to_string())?;
        drop(waiting);
        if let Some(file) = found.reused_from.as_ref().filter(|_| self.failovers.is_empty()) {
            terminal::note(&format!("note: {}", failover::reuse_sentence(file, Language::En)));
        }
        self.conclude(found, request.timeout_ns)
    }

    /// Keeps the run of a measurement if the user needs it, and returns the time.
    fn conclude(&mut self, found: Measurement, timeout_ns: u64) -> Result<u64, String> {
        let is_interrupted = self.setup.is_interrupted();
        let mut why = match found.kept.as_ref().map(|run| (run.failover_ns, &run.judged)) {
            _ if is_interrupted => "the measurement was interrupted".to_owned(),
            Some((Err(NoFailover::NoLeader), _)) => "no node said that it leads".to_owned(),
            Some((Err(NoFailover::NoRun), judged)) => {
                let cause = judged.harness_failure.as_ref().unwrap_or(&judged.headline);
                format!("the failover time could not be measured: {}", cause.trim_end())
            }
            _ => format!("no other node took over within {} (`recovery`)", units::duration_text(timeout_ns)),
        };
        match found.kept {
            Some(run) if run.is_violated() => self.add_failed(run.judged),
            Some(run)
                if found.failover.ns().is_none() && run.judged.unavailable.is_none() && !is_interrupted =>
            {
                why += &format!("\n  {}", run.keep_logs());
            }
            Some(run) => run.discard(),
            None => {}
        }
        found.failover.ns().ok_or(why)
    }
}

/// The suite whose clients work during the measurement. Rules, and steps without a workload, take those of `partition`.
fn with_clients(loaded: &LoadedSuite) -> Result<LoadedSuite, String> {
    if loaded.part != GatePart::Rule && loaded.suite.workload.kind != suite::SCRIPTED {
        return Ok(loaded.clone());
    }
    let mut suite = loaded
        .built_in_on_its_cluster(table::PARTITION.text)
        .ok_or("the suite `partition` does not fit this store")?;
    suite.fit_workload();
    Ok(loaded.measured_by(suite))
}

/// The fault of the suite whose failover takes longest, unless that is a partition. A store notices a kill sooner than silence.
fn fallback(suite: &Suite) -> Option<&FaultUse> {
    let slowest = suite.faults_against_leader().min_by_key(|used| nemesis::traits::silence(&used.fault));
    slowest.filter(|used| used.fault != failover::ISOLATION)
}
