//! Tells `lease-expiry` and `converges` what a history does not show: the faults of the run, and its changes of the leader.

use checker::properties::names::LEASE_EXPIRY;
use checker::properties::{self, Disturbances, Run};
use checker::verdict::Budget;
use rundir::Phase;
use stores::facts::Consistency;
use suite::Suite;

use super::evidence::RecordedRun;
use super::limits::JudgeLimits;

/// The promises about leases that the run could not test.
pub(super) fn unchecked(suite: &Suite, recorded: &RecordedRun) -> Vec<String> {
    let budget = Budget { expired: &|| false, memory_bytes: JudgeLimits::default().memory };
    let checks = suite.checks.iter().filter(|used| used.check == LEASE_EXPIRY);
    let disturbances = &disturbances(suite, recorded);
    let history = super::mixed::calls_for(LEASE_EXPIRY, suite, &recorded.history);
    let run = Run { disturbances, ..Run::of_history(&history, None) };
    checks.flat_map(|check| properties::judge_leases(&run, &check.settings, &budget).unchecked).collect()
}

pub(super) fn disturbances(suite: &Suite, recorded: &RecordedRun) -> Disturbances {
    let faults = || recorded.faults.spans.iter().filter(|span| span.was_injected());
    let mut disturbances = Disturbances::default();
    let facts = suite.system.facts();
    // Replicas expire a key one after the other, so two quorums may disagree on it.
    disturbances.allows_stale_reads =
        facts.converges_ns.is_some() || facts.consistency != Consistency::Linearizable;
    disturbances.first_clock_fault =
        faults().filter(|span| span.kind == "clock").map(|span| span.start).min();
    disturbances.periods.extend(faults().map(|span| span.start..span.end().unwrap_or(u64::MAX)));
    let Some(record) = &recorded.record else {
        // Nobody knows when the leader has changed.
        disturbances.periods.push(0..u64::MAX);
        return disturbances;
    };
    let exits = record.exits.iter().map(|exit| exit.record.at);
    disturbances.exits = Some(exits.chain(record.deaths.iter().map(|death| death.at)).collect());
    disturbances.periods.extend(record.freezes.iter().cloned());
    disturbances.periods.extend(record.leaders.iter().flatten().map(|leader| leader.at..leader.at));
    disturbances
        .leaders
        .extend(record.leaders.iter().flatten().map(|leader| (leader.at, leader.node.to_string())));
    // Steps also crash nodes and cut links, and those have no spans. What they leave in force lasts until the healing.
    if recorded.steps.iter().any(|step| !step.is_control_flow() && !step.is_call()) {
        let healed = record.phases.iter().find(|phase| phase.phase == Phase::Recovery);
        disturbances.periods.push(0..healed.map_or(u64::MAX, |phase| phase.at));
    }
    disturbances
}
