//! The exits of a load that state no violation, and the violations that a restore may explain.
//!
//! Invariant: neither accuses the store, and neither lets the check `load` hold unless a fault explains it.

use std::collections::BTreeSet;

use checker::verdict::counted;
use rundir::application::{LoadExit, LoadRecord, LoadTrial};
use rundir::{Nanos, RunRecord};
use suite::Suite;

use crate::application::shown;
use crate::evidence::RecordedRun;
use crate::exercised::disturbances;

fn quoted(exit: &LoadExit) -> String {
    let said = exit.last_lines.last().map(|line| format!(": {}", shown(line))).unwrap_or_default();
    format!("for {}, it exits with code {}{said}", exit.node, exit.code)
}

/// The count of the failed starts, with the last of them.
pub(crate) fn remark(load: &LoadRecord) -> Option<String> {
    let (starts, last) = (counted(load.starts, "starts"), quoted(load.last_failure.as_ref()?));
    Some(format!("the load has failed in {} of {starts}. The last time, {last}", load.failures))
}

/// Why the load cannot be used, if it has failed although nothing had happened to the cluster.
pub(crate) fn without_fault(suite: &Suite, recorded: &RecordedRun, load: &LoadRecord) -> Option<String> {
    let record = recorded.record.as_ref()?;
    let serving = suite.system.facts().serving(suite.system.nodes).len();
    let exit = unexplained(load, calm_until(record, first_fault(suite, recorded)), serving)?;
    Some(format!(
        "the load has failed in {} of {}, the first time without any fault: {}. If that is a bug of the store, list the code under \
         `violation` of the load. Otherwise, fix the load",
        load.failures,
        counted(load.starts, "starts"),
        quoted(exit)
    ))
}

fn first_fault(suite: &Suite, recorded: &RecordedRun) -> Option<Nanos> {
    disturbances(suite, recorded).iter().map(|fault| fault.start).min()
}

/// Why the load has no verdict, if it fails on the recovered cluster and might have done so on the new one.
pub(crate) fn without_control(suite: &Suite, recorded: &RecordedRun, load: &LoadRecord) -> Option<String> {
    let exit = failure_without_control(load, first_fault(suite, recorded).unwrap_or(Nanos::MAX))?;
    Some(format!(
        "the load has never succeeded, and fails on the recovered cluster later in its run than it had come before the first fault: {}. \
         If it works without faults, raise `warm-up` in the suite",
        quoted(exit)
    ))
}

fn failure_without_control(load: &LoadRecord, first_fault: Nanos) -> Option<&LoadExit> {
    let Some(LoadTrial::Fails { exits, .. }) = &load.after_recovery else { return None };
    let age = |exit: &LoadExit, until: Nanos| exit.at.min(until).checked_sub(exit.since?);
    // A first start that has outlasted all faults is not among the failures.
    let calm_age = age(load.first_failures.first().filter(|_| load.successes == 0)?, first_fault)?;
    exits
        .iter()
        .min_by_key(|exit| age(exit, Nanos::MAX))
        .filter(|exit| age(exit, Nanos::MAX) >= Some(calm_age))
}

/// The time of the first fault, or of the first change of the leader.
fn calm_until(record: &RunRecord, first_fault: Option<Nanos>) -> Nanos {
    // A new leader is seen only after the old one has stopped serving.
    let has_changed =
        |until: &Nanos| record.leaders.iter().flatten().skip(1).any(|leader| leader.at < *until);
    Some(first_fault.unwrap_or(Nanos::MAX)).filter(|until| !has_changed(until)).unwrap_or(0)
}

/// The first failure that the role of its node does not explain: the load has succeeded there before, or has failed at every node.
fn unexplained(load: &LoadRecord, calm_until: Nanos, serving: usize) -> Option<&LoadExit> {
    let mut failed_at = BTreeSet::new();
    load.first_failures.iter().take_while(|exit| exit.at < calm_until).find(|exit| {
        failed_at.insert(exit.node);
        failed_at.len() >= serving || load.first_successes.get(&exit.node).is_some_and(|at| *at < exit.at)
    })
}

/// Why the load has no verdict, if it has stated a violation that may be a write which a restore has taken back.
pub(crate) fn after_restore(recorded: &RecordedRun, load: &LoadRecord) -> Option<String> {
    let stated = load.violations.first().map(quoted);
    let asserted = recorded.assertions.of_load_across_restore.as_ref();
    let what = stated.or(asserted.map(|message| format!("its assertion {} has failed", shown(message))))?;
    Some(format!(
        "after a restore, the load has found a violation ({what}). It may remember a write that the restore has taken back. If it \
         keeps no such state, the backup is broken, and an entry under `invariants` can prove that"
    ))
}

#[cfg(test)]
mod tests {
    use stores::system::NodeId;

    use super::*;

    #[test]
    fn a_failure_counts_only_before_the_faults_and_if_no_role_explains_it() {
        let first = |failures: &[(u16, Nanos)], calm_until| {
            let exit = |(node, at): &(u16, Nanos)| LoadExit {
                since: None,
                at: *at,
                node: NodeId(*node),
                code: 1,
                last_lines: vec![],
            };
            let load = LoadRecord {
                first_failures: failures.iter().map(exit).collect(),
                first_successes: [(NodeId(2), 5)].into(),
                ..LoadRecord::default()
            };
            unexplained(&load, calm_until, 3).map(|exit| exit.at)
        };
        assert_eq!(first(&[(1, 1), (2, 9)], 10), Some(9));
        assert_eq!(first(&[(1, 1), (2, 9)], 8), None, "a fault came first");
        assert_eq!(first(&[(1, 1), (3, 9)], 10), None, "these may be replicas");
        assert_eq!(first(&[(3, 1), (1, 2), (2, 3)], 10), Some(3), "no node is left to be the primary");
    }

    #[test]
    fn a_failure_after_the_recovery_needs_a_start_that_came_further_before_the_faults() {
        let exit =
            |since, at| LoadExit { since: Some(since), at, node: NodeId(1), code: 1, last_lines: vec![] };
        let has_control = |first: LoadExit, last_age: Nanos, successes| {
            let after_recovery = Some(LoadTrial::Fails { since: 90, exits: vec![exit(90, 90 + last_age)] });
            let load =
                LoadRecord { first_failures: vec![first], successes, after_recovery, ..Default::default() };
            failure_without_control(&load, 10).is_none()
        };
        assert!(has_control(exit(2, 12), 1, 0));
        assert!(!has_control(exit(2, 12), 10, 0), "it may always fail at that age");
        assert!(has_control(exit(2, 12), 10, 1));
        assert!(has_control(exit(90, 100), 10, 0), "the first start has never failed");
    }
}
