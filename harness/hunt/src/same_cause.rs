//! Merges findings that have different ids but the same minimal cause, so that one bug is reported once.
//!
//! Invariant: merging is a judgement, so it hides nothing. Each merged finding keeps its id, its run and its suite. Each needs a line
//! of its own in `accepted.txt`, and all their suites must pass for the bug to be fixed. Findings that differ only by the file of their
//! crash point have one id. They are always merged, and share that line and the suite of the first.

use std::collections::BTreeSet;

use judge::{ReplicaDamage, harm_of};
use nemesis::traits::FaultClass;

use super::cause::{FindingCause, Trigger, ValueAnomaly};
use super::finding::Finding;
use super::severity::Severity;

/// `findings` come with the worst first. Each joins the first one before it that has the same cause.
pub(super) fn merge(findings: Vec<Finding>) -> Vec<Finding> {
    debug_assert!(findings.iter().all(|finding| finding.also.is_empty()), "merged findings are split first");
    let mut merged: Vec<Finding> = Vec::new();
    for finding in findings {
        let has_its_id = |known: &Finding| {
            finding.cause.is_some() && known.members().any(|member| member.id() == finding.id())
        };
        let namesake = merged.iter().position(has_its_id);
        match namesake.or_else(|| merged.iter().position(|known| has_same_cause(known, &finding))) {
            Some(at) => merged[at].also.push(finding),
            None => merged.push(finding),
        }
    }
    merged.into_iter().map(with_worst_first).collect()
}

/// The title of merged findings names their worst anomaly. So the finding that shows it comes first, and lends its run.
fn with_worst_first(mut first: Finding) -> Finding {
    let anomaly = |finding: &Finding| finding.cause.as_ref().and_then(|cause| cause.anomaly);
    let worst = first.members().map(anomaly).max().flatten();
    match first.also.iter().position(|member| anomaly(member) == worst) {
        Some(at) if anomaly(&first) < worst => {
            let mut also = std::mem::take(&mut first.also);
            let head = std::mem::replace(&mut also[at], first);
            Finding { also, ..head }
        }
        _ => first,
    }
}

/// Undoes [`merge`].
pub(super) fn split(findings: Vec<Finding>) -> Vec<Finding> {
    let mut all = Vec::new();
    for mut finding in findings {
        let also = std::mem::take(&mut finding.also);
        all.push(finding);
        all.extend(split(also));
    }
    all
}

fn has_same_cause(one: &Finding, other: &Finding) -> bool {
    let (Some(cause), Some(other_cause)) = (&one.cause, &other.cause) else { return false };
    needs_same_crash_point(cause, other_cause)
        || is_same_wrong_answer(cause, other_cause)
        || may_be_enough(cause, other_cause)
        || may_be_enough(other_cause, cause)
        || may_be_stale_read(one, other_cause)
        || may_be_stale_read(other, cause)
        || breaks_rule(one, other_cause)
        || breaks_rule(other, cause)
        || damages_replica(one, other_cause)
        || damages_replica(other, cause)
}

/// Whether the same fault at the same crash point, and nothing else, has caused both.
fn needs_same_crash_point(one: &FindingCause, other: &FindingCause) -> bool {
    (one.faults, other.faults) == (1, 1)
        && one.point.is_some()
        && (&one.point, &one.fault_classes) == (&other.point, &other.fault_classes)
}

/// Whether `other` came after all faults that a `known` finding needs, and after a crash point that it is not yet proven to need.
fn may_be_enough(known: &FindingCause, other: &FindingCause) -> bool {
    known.has_symptom_of(other)
        && known.anomaly >= other.anomaly
        && known.proven_needs.as_ref().is_some_and(|proven| !proven.is_empty() && *proven == known.needs)
        && known.needs.is_subset(&other.needs)
        && other.point.is_some()
        && other.proven_needs.as_ref().is_some_and(BTreeSet::is_empty)
}

/// Whether reads that are `stale` without any fault are enough for all violations of a finding.
/// A finding with a worse anomaly is never merged into such reads, because they would hide its lost write.
fn may_be_stale_read(finding: &Finding, stale: &FindingCause) -> bool {
    stale.is_stale_without_faults()
        && finding.cause.as_ref().is_some_and(|cause| cause.anomaly.is_none())
        && matches!(&finding.violated[..], [(check, _)] if harm_of(check).may_be_stale_read())
}

/// Whether the run of a finding also broke this internal rule, which needs a fault of the same class.
fn breaks_rule(finding: &Finding, rule: &FindingCause) -> bool {
    rule.severity == Severity::BrokenRule && also_violates(finding, &rule.symptom, rule)
}

/// Whether `damage` is a wrong replica that needs a fault of the same class as `finding`, and the run of
/// `finding` also failed the audit. A finding with a crash message never counts, because a crash in the same
/// run is another bug as often as not.
fn damages_replica(finding: &Finding, damage: &FindingCause) -> bool {
    damage.anomaly == Some(ValueAnomaly::WrongReplica)
        && finding.cause.as_ref().is_some_and(|cause| cause.message.is_none())
        && also_violates(finding, judge::AUDIT, damage)
}

/// Whether the run of a finding violated this check too, after a fault of a class that came before `other`.
fn also_violates(finding: &Finding, check: &str, other: &FindingCause) -> bool {
    let mut classes = finding.cause.iter().flat_map(|cause| cause.fault_classes.keys());
    finding.violated.iter().any(|(name, _)| name == check)
        && classes.any(|class| other.fault_classes.contains_key(class))
}

fn is_same_wrong_answer(one: &FindingCause, other: &FindingCause) -> bool {
    if (one.severity, other.severity) != (Severity::WrongAnswer, Severity::WrongAnswer) {
        return false;
    }
    let both_need_failover = needs_only_failover(one) && needs_only_failover(other);
    if one.symptom != other.symptom {
        // Each workload has its own check for the same damage.
        let has_same_needs = !one.needs.is_empty() && one.needs == other.needs;
        // Nearly any fault causes a failover. That links two symptoms only if data was lost in it, which every workload notices.
        let has_loss = lacks_write(one) || lacks_write(other);
        return one.workloads.is_disjoint(&other.workloads)
            && (has_same_needs || (both_need_failover && has_loss));
    }
    match (one.anomaly, other.anomaly) {
        // It does not matter which fault has left a node behind.
        (Some(ValueAnomaly::StaleRead), Some(ValueAnomaly::StaleRead)) => {
            one.trigger.is_some() && other.trigger.is_some()
        }
        // Clients lose a write when such a replica becomes the leader.
        (Some(ValueAnomaly::WrongReplica), Some(ValueAnomaly::WrongReplica | ValueAnomaly::LostWrite))
        | (Some(ValueAnomaly::LostWrite), Some(ValueAnomaly::WrongReplica)) => {
            // Among several classes of faults, one may have left a node behind, even if another one stopped all nodes.
            let may_lag = |cause: &FindingCause| cause.trigger.is_some() || cause.needs.len() > 1;
            [one, other].iter().all(|cause| may_lag(cause) && may_spare_data(cause))
        }
        // A lost write looks like a stale read if it is overwritten, or if the episode ends before its final reads.
        _ => both_need_failover,
    }
}

/// Whether an acknowledged write is missing. A replica that keeps a deleted key, or only differs from the others, has lost nothing.
fn lacks_write(cause: &FindingCause) -> bool {
    let has_other_damage = cause.damage.is_some_and(|damage| damage < ReplicaDamage::LacksWrite);
    cause.has_lost_data() && !has_other_damage
}

/// Whether its faults only took the leader out.
fn needs_only_failover(cause: &FindingCause) -> bool {
    cause.trigger == Some(Trigger::Failover) && may_spare_data(cause)
}

/// Whether one of the finding's fault classes is not in `FaultClass::RARE`, and so may leave the data intact.
/// A fault that drops unsynced data may lose a write by itself, which is another bug.
fn may_spare_data(cause: &FindingCause) -> bool {
    cause.needs.iter().any(|class| FaultClass::RARE.iter().all(|rare| rare.id != class))
}
