//! Measures how often the suite of each new finding fails. After a fix, that rate says how many passing runs are evidence.

use std::time::{Duration, Instant};

use episodes::run_pool::{self, Rate, RunPool};
use util::exit::Failure;

use super::Searching;
use crate::finding::Finding;
use crate::lifecycle::FailureRate;

const RUNS: u64 = 10;
/// A suite that has failed this often without a pass needs no more runs.
pub(super) const FAILURES_ENOUGH: u64 = 5;
/// The last runs have this long to finish, unless the deadline of the hunt comes first.
const FINISH_MAX: Duration = Duration::from_secs(30);

impl Searching<'_> {
    /// Runs the suite with new seeds, as later hunts will. The run that found the violation does not count: it was chosen for failing.
    ///
    /// Only whole batches count. Failing runs end sooner, so the rest of a batch that was cut off would raise the rate.
    pub(super) fn rate_of(
        &self,
        finding: &Finding,
        pool: &RunPool,
        deadline: Instant,
    ) -> Result<FailureRate, Failure> {
        let suite = self.writer().suite_of(finding)?;
        let required = finding.required.clone().unwrap_or_default().fitted_to(&suite);
        let mut plans = Vec::new();
        for run in 1..=RUNS {
            let mut plan = run_pool::plan(suite.clone(), finding.seed.wrapping_add(run))?;
            plan.demands.is_kept_suite = true;
            plans.push(plan);
        }
        let check = finding.violated.first().map_or("", |(check, _)| check);
        let is_its = |name: &str| finding.violated.iter().any(|(own, _)| own == name);
        let is_late = || Instant::now() >= deadline + FINISH_MAX || self.is_past_deadline();
        let mut rate = FailureRate::default();
        for batch in plans.chunks(pool.jobs.clamp(1, FAILURES_ENOUGH as usize)) {
            if Instant::now() >= deadline || (rate.failed == rate.runs && rate.failed >= FAILURES_ENOUGH) {
                break;
            }
            let runs = pool.repeat_until(batch, &finding.suite, check, &|_| false, &is_late)?;
            if runs.len() < batch.len() {
                break;
            }
            let counted = Rate::requiring(is_its, &required, &runs);
            rate.failed += u64::from(counted.failed);
            rate.runs += u64::from(counted.conclusive());
        }
        Ok(rate)
    }
}
