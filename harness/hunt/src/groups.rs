//! Groups findings by their cause. A group is its simplest finding, with the count of all.
//!
//! Invariant: the groups depend on the findings alone, and grouping them again changes no count. So results can be merged.

use nemesis::traits::FaultClass;

use super::cause::Cause;
use super::finding::Finding;

/// The groups, the worst first. A finding without a cause stays alone.
pub(super) fn of(mut findings: Vec<Finding>) -> Vec<Finding> {
    findings.sort_by_key(|finding| {
        let size = finding
            .cause
            .as_ref()
            .map(|cause| (cause.events.len(), rarity(cause), finding.true_speed.is_some(), cause.faults));
        // A result of release 0.1.1 has no messages, so its findings must not join those that have different ones.
        let lacks_message = finding.cause.as_ref().is_none_or(|cause| cause.message.is_none());
        (lacks_message, size, (finding.after_seconds * 1e3) as u64)
    });
    let mut groups: Vec<Finding> = Vec::new();
    for finding in findings {
        let known = groups.iter_mut().filter_map(|group| group.cause.as_mut());
        match finding
            .cause
            .as_ref()
            .and_then(|cause| Some((known.into_iter().find(|known| known.explains(cause))?, cause)))
        {
            Some((known, cause)) => known.add(cause),
            None => groups.push(finding),
        }
    }
    groups.sort_by_key(|group| {
        group.cause.as_ref().map(|cause| (cause.severity, (cause.first_after_seconds * 1e3) as u64))
    });
    groups
}

/// A bug that a kill shows is worse than one that needs a disk to fail, so that is its example.
fn rarity(cause: &Cause) -> [bool; FaultClass::RARE.len()] {
    FaultClass::RARE.map(|class| cause.events.contains_key(class.id))
}

impl Finding {
    /// Whether a finding belongs to this group.
    pub(super) fn has_member(&self, other: &Finding) -> bool {
        match (&self.cause, &other.cause) {
            (Some(group), Some(other)) => group.explains(other),
            _ => other.directory == self.directory,
        }
    }
}

impl Cause {
    /// Whether a finding that is no simpler may have this cause.
    pub(super) fn explains(&self, other: &Cause) -> bool {
        let shares_events = match (self.needs.is_empty(), other.needs.is_empty()) {
            (true, true) => true,
            // A bug that needs no fault shows under any fault too, but only with the calls that it needs.
            (true, false) => !self.workloads.is_disjoint(&other.workloads),
            (false, _) => !self.needs.is_disjoint(&other.needs),
        };
        let is_same_symptom = match (&self.message, &other.message) {
            (Some(mine), Some(theirs)) => mine == theirs && self.location == other.location,
            _ => self.symptom == other.symptom,
        };
        is_same_symptom && (self.is_telling || shares_events)
    }

    fn add(&mut self, other: &Cause) {
        self.count = self.count.saturating_add(other.count);
        self.severity = self.severity.min(other.severity);
        self.first_after_seconds = self.first_after_seconds.min(other.first_after_seconds);
        self.workloads.extend(other.workloads.iter().cloned());
        if !self.is_telling {
            self.needs.retain(|event| other.needs.contains(event));
            self.name();
        }
    }
}
