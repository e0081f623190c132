//! Sorts occurrences into findings by their cause. A finding has the count of all, and its example is the simplest occurrence
//! with the worst anomaly. So the title, which names that anomaly, describes the run that the user opens.
//!
//! Invariant: the findings depend on the occurrences alone, and deduplicating them again changes no count. So results can be merged.

use std::collections::{BTreeMap, BTreeSet};

use nemesis::traits::FaultClass;
use rundir::PointName;

use super::cause::{FindingCause, ValueAnomaly, WRONG_VALUE};
use super::finding::Finding;

/// The findings, the worst first. An occurrence without a cause is a finding of its own.
pub(super) fn findings_of(mut occurrences: Vec<Finding>) -> Vec<Finding> {
    occurrences.sort_by_key(rank_as_example);
    let mut findings: Vec<Finding> = Vec::new();
    // The position of a finding with the run and the anomaly of each of its occurrences.
    let mut counted: Vec<(usize, String, Option<ValueAnomaly>)> = Vec::new();
    let mut worse_examples: BTreeMap<usize, Finding> = BTreeMap::new();
    for occurrence in occurrences {
        let Some(cause) = &occurrence.cause else {
            findings.push(occurrence);
            continue;
        };
        // Of the findings that explain it, the first one with the same anomaly is preferred.
        let known =
            findings.iter_mut().enumerate().filter_map(|(at, finding)| Some((at, finding.cause.as_mut()?)));
        let best = known
            .filter(|(_, known)| known.explains(cause))
            .min_by_key(|(_, known)| known.anomaly != cause.anomaly);
        let Some((at, known)) = best else {
            counted.push((findings.len(), occurrence.directory.clone(), cause.anomaly));
            findings.push(occurrence);
            continue;
        };
        // A stale read and a lost write in one run are one occurrence of one finding, or one each of two.
        let is_counted = |(position, run, anomaly): &(usize, String, Option<ValueAnomaly>)| {
            *position == at && *run == occurrence.directory && *anomaly != cause.anomaly
        };
        let is_worse = cause.anomaly > known.anomaly;
        let count = if counted.iter().any(is_counted) { 0 } else { cause.count };
        known.add(&FindingCause { count, ..cause.clone() });
        counted.push((at, occurrence.directory.clone(), cause.anomaly));
        if is_worse {
            worse_examples.insert(at, occurrence);
        }
    }
    // Only now, because the faults of the simplest occurrence decide which others join it.
    for (at, example) in worse_examples {
        findings[at].take_example(example);
    }
    findings.sort_by_key(|finding| {
        finding.cause.as_ref().map(|cause| (cause.severity, milliseconds(cause.first_after_seconds)))
    });
    findings
}

/// The simplest occurrence comes first.
fn rank_as_example(finding: &Finding) -> impl Ord + use<> {
    let is_reduced = !finding.former_ids.is_empty();
    let size = finding.cause.as_ref().map(|cause| {
        // The reducer may have added stalls, and may have kept faults that only make the suite fail more often.
        let needed = cause.needs.iter().filter(|class| *class != FaultClass::STALL.id).count();
        let classes = if is_reduced { needed } else { cause.fault_classes.len() };
        // Work on an example is given up only for one with fewer or more common faults.
        let is_untouched = (!is_reduced, finding.investigation.is_none());
        (
            classes,
            rarity(cause),
            is_untouched,
            cause.stalled_places.len(),
            finding.true_speed.is_some(),
            cause.faults,
        )
    });
    // A result of release 0.1.1 has no messages, so its findings must not join those that have different ones.
    let lacks_message = finding.cause.as_ref().is_none_or(|cause| cause.message.is_none());
    (lacks_message, size, milliseconds(finding.after_seconds))
}

/// The occurrences that may become examples when findings are grouped anew, the simplest first. That happens whenever a finding
/// turns out to need other faults. Occurrences that the grouping cannot tell apart always stay together, so one of them is enough.
pub(super) fn possible_examples(occurrences: &[Finding]) -> Vec<&Finding> {
    let mut possible = Vec::from_iter(occurrences);
    possible.sort_by_key(|finding| rank_as_example(finding));
    let mut kinds = BTreeSet::new();
    possible.retain(|&finding| {
        let Some(cause) = &finding.cause else { return false };
        let classes = Vec::from_iter(cause.fault_classes.keys());
        !cause.is_distinctive
            && kinds.insert((&cause.id, cause.anomaly, classes, &cause.workloads, cause.file()))
    });
    possible
}

/// Floats have no total order, so a sort key needs whole numbers.
pub(super) fn milliseconds(seconds: f64) -> u64 {
    (seconds * 1e3) as u64
}

/// For each rare fault class, whether it came before the violation. An occurrence after a kill is a better
/// example than one that needs a disk to fail.
fn rarity(cause: &FindingCause) -> [bool; FaultClass::RARE.len()] {
    FaultClass::RARE.map(|class| cause.fault_classes.contains_key(class.id))
}

impl Finding {
    /// Shows the run of another occurrence. The id, the count and all else that is about the occurrences together stay.
    fn take_example(&mut self, example: Finding) {
        let cause = self.cause.take().zip(example.cause).map(|(all, run)| FindingCause {
            has_come_without_stalls: !run.stalled_places.is_empty()
                && (all.is_seen_without_stalls() || run.has_come_without_stalls),
            is_loss_only_read: run.is_loss_only_read,
            damage: run.damage,
            fault_classes: run.fault_classes,
            fault_classes_in_chinese: run.fault_classes_in_chinese,
            faults: run.faults,
            point: run.point,
            suspects: run.suspects,
            stalled_places: run.stalled_places,
            stalled_line: run.stalled_line,
            ..all
        });
        let (file, former_ids) = (example.file.or(self.file.take()), std::mem::take(&mut self.former_ids));
        *self = Finding { cause, file, former_ids, ..example };
    }

    /// Whether this finding shows the run of this occurrence.
    pub(super) fn has_example(&self, occurrence: &Finding) -> bool {
        let causes = self.cause.as_ref().zip(occurrence.cause.as_ref());
        (&self.directory, &self.violated) == (&occurrence.directory, &occurrence.violated)
            && causes.is_none_or(|(own, other)| own.has_symptom_of(other))
    }

    /// Whether `other` is an occurrence of this finding.
    pub fn has_occurrence(&self, other: &Finding) -> bool {
        match (&self.cause, &other.cause) {
            (Some(own), Some(other)) => own.explains(other),
            _ => other.directory == self.directory,
        }
    }
}

impl FindingCause {
    /// Whether an occurrence that is no simpler may have this cause.
    pub(super) fn explains(&self, other: &FindingCause) -> bool {
        let shares_faults = match (self.needs.is_empty(), other.needs.is_empty()) {
            (true, true) => true,
            // A bug that needs no fault shows under any fault too, but only with the calls that it needs.
            (true, false) => match (self.anomaly, other.anomaly) {
                // Every workload reads, but no stale read loses a write.
                (Some(ValueAnomaly::StaleRead), Some(anomaly)) => anomaly == ValueAnomaly::StaleRead,
                // An episode goes on past such a finding, so a later loss in it is likely to be another bug.
                _ if other.has_lost_data() && !self.has_lost_data() => false,
                _ => !self.workloads.is_disjoint(&other.workloads),
            },
            (false, _) => {
                !self.needs.is_disjoint(&other.needs)
                    && !self.needs_more_than(other)
                    && !self.would_hide_loss(other)
                    && !self.differs_by_a_crash(other)
                    && !self.differs_by_a_file_operation(other)
            }
        };
        self.has_symptom_of(other) && (self.is_distinctive || shares_faults)
    }

    pub(super) fn has_symptom_of(&self, other: &FindingCause) -> bool {
        match (&self.message, &other.message) {
            (Some(mine), Some(theirs)) => mine == theirs && self.location == other.location,
            _ => self.symptom == other.symptom,
        }
    }

    /// Whether its suite has passed without a class of faults that did not come before `other`.
    fn needs_more_than(&self, other: &FindingCause) -> bool {
        self.needs.iter().any(|class| {
            self.proven_needs.is_some()
                && self.is_proven(class)
                && class != FaultClass::STALL.id
                && !other.needs.contains(class)
        })
    }

    /// Whether only one of the two came after a crash, and each has a class of faults that the other lacks.
    ///
    /// Nearly every episode has a bad network or a snapshot, so one shared class says little. A bug in the recovery and a bug in
    /// the replication would otherwise become one finding, whose id has only that class. If the shared class is in fact enough,
    /// the two join as soon as the reducer has dropped the other classes from one of them.
    fn differs_by_a_crash(&self, other: &FindingCause) -> bool {
        let has_crash = |cause: &FindingCause| {
            [FaultClass::KILL, FaultClass::POWER_FAILURE].iter().any(|class| cause.needs.contains(class.id))
        };
        let has_own_class = |cause: &FindingCause, other: &FindingCause| {
            cause.needs.difference(&other.needs).any(|class| class != FaultClass::STALL.id)
        };
        has_crash(self) != has_crash(other) && has_own_class(self, other) && has_own_class(other, self)
    }

    /// Whether one of the two came after a held or failed file operation, and the other after none of that kind, or after one on another file.
    ///
    /// Every window ends with a restart, so a bug that needs only a kill would otherwise hide all that the windows find.
    /// A wrong value may show long after its window, so each earlier operation of its run counts. Otherwise only the last one does.
    fn differs_by_a_file_operation(&self, other: &FindingCause) -> bool {
        let is_like_own = |class: &str| {
            let Some(own) = self.file() else { return false };
            let has_own_file = if self.symptom == WRONG_VALUE {
                self.faults > 1 || other.suspects.iter().any(|suspect| PointName::of(suspect).path == own)
            } else {
                other.file() == Some(own)
            };
            self.fault_classes.contains_key(class) && has_own_file
        };
        let classes = [FaultClass::SLOW_DISK.id, FaultClass::DISK_ERROR.id];
        classes.into_iter().any(|class| {
            if other.needs.contains(class) {
                other.point.is_some() && !is_like_own(class)
            } else {
                self.point.is_some() && self.needs.contains(class)
            }
        })
    }

    /// The file of its crash point.
    fn file(&self) -> Option<&str> {
        Some(PointName::of(self.point.as_deref()?).path)
    }

    /// Whether `other` shows a worse loss than this, after a fault that can do that by itself.
    fn would_hide_loss(&self, other: &FindingCause) -> bool {
        let is_only_in_other =
            |class: &FaultClass| other.needs.contains(class.id) && !self.fault_classes.contains_key(class.id);
        other.anomaly > self.anomaly && other.has_lost_data() && FaultClass::RARE.iter().any(is_only_in_other)
    }

    fn add(&mut self, other: &FindingCause) {
        self.count = self.count.saturating_add(other.count);
        self.severity = self.severity.min(other.severity);
        self.is_after_graceful_stops &= other.is_after_graceful_stops;
        self.anomaly = self.anomaly.max(other.anomaly);
        self.has_come_without_stalls |= !self.stalled_places.is_empty() && other.is_seen_without_stalls();
        if other.first_after_seconds < self.first_after_seconds {
            (self.first_after_seconds, self.found_by) = (other.first_after_seconds, other.found_by.clone());
        }
        self.workloads.extend(other.workloads.iter().cloned());
        if !self.is_distinctive {
            // A race also shows without a stall now and then.
            let is_race =
                self.proven_needs.as_ref().is_some_and(|proven| proven.contains(FaultClass::STALL.id));
            self.needs
                .retain(|class| other.needs.contains(class) || (is_race && class == FaultClass::STALL.id));
            if let (Some(mine), Some(theirs)) = (&mut self.proven_needs, &other.proven_needs) {
                mine.extend(theirs.iter().filter(|class| *class != FaultClass::STALL.id).cloned());
            }
            self.name();
        }
    }
}
