//! Repeats an episode in which a resource has grown with more cycles, to tell a leak from a cache or a pool that is still filling.
//!
//! Invariant: the long episode goes on until the deadline only if the hunt is to fail on leaks, because its exit code then depends on it.
//!
//! That episode always begins, and has 60 to 240 cycles. Otherwise it has 60 cycles, and runs only if they fit.

use episodes::episode::Episode;
use episodes::leaks::DECIDING_CYCLES;
use episodes::strategy::Strategy;
use rundir::plan::{Demands, Plan};
use runs::run_pool;
use runs::workers::{Job, Run};
use suite::Suite;
use util::exit::{Exit, Failure};

use super::Hunt;
use super::outcome::Purpose;

/// The fewest cycles leave room for skipped faults. With time to spare, more cycles show the bounds of larger caches.
const CYCLES_MIN: f64 = DECIDING_CYCLES as f64 * 1.25;
const CYCLES_MAX: f64 = 4.0 * CYCLES_MIN;
/// The long episode takes this share of the time that is left, unless it has to take more.
const TIME_SHARE: f64 = 0.5;

impl Hunt<'_> {
    /// Runs the long episode, if this run is the first to show a growth.
    pub(super) async fn confirm_growth(&self, Run { plan, judged, .. }: &Run) -> Result<(), Failure> {
        let subject = self.search.subject;
        if !self.state().summary.leaks.awaits_longer_run(judged) {
            return Ok(());
        }
        let Some(check) = &judged.exercised.leaks else { return Ok(()) };
        let cycles = (check.cycles + 1) as f64;
        let cycle_seconds = judged.lasted as f64 / 1e9 / f64::from(plan.suite.system.speed) / cycles;
        let seconds = self.search.limit.saturating_sub(self.workers.now()).as_secs_f64() * TIME_SHARE;
        let wanted = match seconds / cycle_seconds {
            fitting if subject.fails_on_leaks => fitting.clamp(CYCLES_MIN, CYCLES_MAX),
            fitting if fitting >= CYCLES_MIN => CYCLES_MIN,
            _ => return Ok(()),
        };
        // A suite that cannot be made longer leaves the growth unconfirmed, and the result says so.
        let longer =
            lengthened(&plan.suite, wanted / cycles).and_then(|suite| Episode::new(&suite, subject).ok());
        let Some(Episode { suite, text }) = longer else { return Ok(()) };
        let demands = Demands { is_kept_suite: false, ..plan.demands };
        let plan = Plan { demands, ..run_pool::plan(suite, plan.seed)? };
        let job = Job::new(plan, text);
        let long = match subject.fails_on_leaks {
            true => self.run_until_deadline(Strategy::Findings, job).await?,
            false => self.measure(Strategy::Findings, job).await?,
        };
        let Some(long) = long else { return Ok(()) };
        self.take(&long, &Purpose::Search(Strategy::Leaks)).await?;
        if judged.exit == Exit::AsExpected && !self.state().summary.refers_to(judged) {
            run_pool::discard(judged);
        }
        Ok(())
    }
}

/// The suite with this many times as many faults. `None` for a scenario, whose steps cannot be repeated.
fn lengthened(suite: &Suite, factor: f64) -> Option<Suite> {
    let mut suite = suite.clone();
    let faults = suite.faults.as_mut()?;
    if !faults.steps.is_empty() {
        faults.repeat = (f64::from(faults.repeat) * factor).ceil() as u32;
    }
    suite.duration_ns = suite.duration_ns.saturating_mul(factor.ceil() as u64);
    Some(suite)
}
