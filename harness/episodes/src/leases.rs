//! Fits an episode to the workload `lease`: its TTL, the timeout of its calls, and a calm end in which leases must expire.

use std::ops::Range;

use checker::history::lease::{self, SECOND_NS};
use checker::params::Param;
use suite::{FaultPlan, FaultStep, Suite};

use super::fault_patterns::round;
use super::options::LeaseOptions;

pub(super) const LEASE: &str = "lease";
/// The faults after which `lease-expiry` judges nothing.
pub(super) const EXCUSING_FAULT: &str = "clock";

/// The times of an episode with leases.
#[derive(Clone, Copy)]
pub(super) struct LeaseTimes {
    ttl_ns: u64,
    /// How long the store may keep a lease that nobody renews.
    life_ns: u64,
    failover_ns: u64,
}

pub(super) fn has_leases(suite: &Suite) -> bool {
    suite.workload.kinds().any(|kind| kind == LEASE)
}

impl LeaseTimes {
    /// Gives the workload a TTL that outlasts a failover, and calls that give up early enough for another try within it.
    pub(super) fn fit(
        suite: &mut Suite,
        failover_ns: u64,
        least_timeout_ns: u64,
        options: &LeaseOptions,
    ) -> Self {
        let limits = suite.system.facts().limits;
        let ttl_ns = (limits.lease_ttl_ns())
            .max(limits.lease_resolution_ns().saturating_mul(options.ttl_resolutions_min))
            .max(round(options.ttl_failovers_min * failover_ns as f64))
            .max(least_timeout_ns.saturating_mul(options.timeouts_per_ttl))
            .next_multiple_of(SECOND_NS);
        let further = suite.workload.also.iter_mut().find(|(kind, _)| kind == LEASE);
        let settings = further.map_or(&mut suite.workload.settings, |(_, settings)| settings);
        settings.0.insert("ttl".to_owned(), Param::Duration(ttl_ns));
        let timeout_ns = round((ttl_ns / options.timeouts_per_ttl) as f64);
        suite.workload.op_timeout_ns = suite.workload.op_timeout_ns.min(timeout_ns);
        Self { ttl_ns, life_ns: lease::longest_life_ns(ttl_ns, limits.lease_expiry_delay_ns()), failover_ns }
    }

    /// How many failover times a node must hang until its own deadlines have passed, while clients renew at its successor.
    pub(super) fn beyond_ttl(self) -> Range<f64> {
        let ttl_failovers = self.ttl_ns as f64 / self.failover_ns as f64;
        ttl_failovers + 1.0..2.0 * ttl_failovers + 1.0
    }

    /// Lets the steps run once and in full, and then waits until a lease that never expires would be overdue.
    pub(super) fn add_calm_end(self, suite: &mut Suite, plan: &mut FaultPlan, options: &LeaseOptions) {
        let lengths = plan.uses().filter_map(|used| nemesis::settings::for_range(&used.settings).ok());
        let longest_fault_ns = lengths.map(|(_, longest)| longest).max().unwrap_or(0);
        let calm_ns = (self.life_ns.min(options.calm_ttls_max.saturating_mul(self.ttl_ns)))
            .saturating_add(self.ttl_ns + self.failover_ns);
        let wait_ns = round(longest_fault_ns.saturating_add(calm_ns) as f64);
        plan.steps.push(FaultStep::Delay(wait_ns));
        plan.repeat = 1;
        plan.ends_early = false;
        suite.duration_ns = suite.duration_ns.saturating_add(wait_ns);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::episode::{self, Guide};
    use crate::options::SearchOptions;
    use crate::situations::{Pair, Situation};
    use crate::subject::Subject;

    fn lease_episodes(store: &str) -> Vec<episode::Episode> {
        let subject = Subject::from_store(store, &[], &suite::registry()).unwrap();
        let subject = Subject { failover_ns: 1_000_000_000, ..subject };
        let draw = |seed| {
            let rounds = vec![Pair { situation: Situation::Other, fault: "pause".to_owned() }];
            let guide = Guide { rounds, has_all_workloads: true, ..Guide::default() };
            episode::draw(&subject, seed, &guide, &SearchOptions::TUNED).unwrap()
        };
        (0..testkit::quick_or_full(10, 30))
            .filter_map(draw)
            .filter(|drawn| has_leases(&drawn.suite))
            .collect()
    }

    #[test]
    fn only_a_store_with_leases_gets_them_and_its_node_hangs_for_longer_than_a_ttl() {
        assert!(lease_episodes("nats").is_empty());
        let episodes = lease_episodes("etcd-gateway");
        let ttl_ns = 3 * SECOND_NS;
        let is_hang = |pair: &[FaultStep]| matches!(pair, [FaultStep::Fault(used), FaultStep::Delay(ns)] if used.fault == "pause" && *ns > ttl_ns);
        let mut plans = episodes.iter().flat_map(|drawn| &drawn.suite.faults);
        assert!(plans.any(|plan| plan.steps.windows(2).any(is_hang)));
        for drawn in &episodes {
            assert!(
                drawn.text.contains("lease: { ttl: 3s }") && !drawn.text.contains("- clock"),
                "{}",
                drawn.text
            );
            assert!(drawn.suite.workload.op_timeout_ns <= ttl_ns / 3);
        }
    }
}
