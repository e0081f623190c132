//! Which violations a baseline already knows.
//!
//! Several checks see one anomaly, and it is a matter of luck which of them fire in a run. Invariant: a milder anomaly never
//! explains a worse one, and a loss under a fault never explains a violation without a fault.

use checker::properties::names;

use super::Column;
use crate::{Answer, Data, Numbers, Violation};

/// One stale read may violate any of these checks.
const STALE_READS: &[&str] = &[
    names::STALE_READ,
    names::READ_YOUR_WRITES,
    names::MONOTONIC_READS,
    names::LINEARIZABLE,
    names::READ_AFTER_WRITE,
];
/// Replicas with different data may violate any of these.
const DIVERGED_REPLICAS: &[&str] = &[
    names::CONVERGES,
    judge::AUDIT,
    names::STATE_HASH_EQUAL,
    names::STATE_MACHINE_SAFETY,
    names::COMMIT_MONOTONIC,
];
/// A committed entry that is gone may violate any of these.
const LOST_ENTRIES: &[&str] = &[names::LOST_COMMITS, names::LEADER_COMPLETENESS];

/// If a check on the left is violated, the same bug may also violate those on the right.
const CONSEQUENCES: [(&[&str], &[&[&str]]); 4] = [
    (STALE_READS, &[STALE_READS]),
    (DIVERGED_REPLICAS, &[DIVERGED_REPLICAS]),
    (&[names::EXACTLY_ONCE], &[&[names::LINEARIZABLE, names::READ_AFTER_WRITE]]),
    (LOST_ENTRIES, &[&[names::LEADER_COMPLETENESS], STALE_READS, DIVERGED_REPLICAS]),
];

/// The violated checks of one row of a baseline.
pub(super) struct KnownViolations<'a> {
    /// The checks that were violated without a fault. They come from the whole column, because it is a matter
    /// of luck which run shows them.
    without_fault: Vec<&'a str>,
    of_row: Vec<&'a str>,
}

impl<'a> KnownViolations<'a> {
    /// `row` is `None` for the control run, and for a row that the baseline lacks.
    pub(super) fn new(baseline: &'a Column, row: Option<&'a Answer>) -> Self {
        Self {
            without_fault: violated_without_fault(baseline).collect(),
            of_row: row.map(checks_under_fault).unwrap_or_default(),
        }
    }

    /// The checks that this answer violates, and that no known violation explains.
    pub(super) fn new_in(&self, answer: &Answer) -> Vec<String> {
        let mut new = self.new_without_fault(&answer.without_fault);
        // Without a fault, a read is stale only for an instant, so the baseline may have needed the fault to catch one.
        if !self.of_row.is_empty() && self.of_row.iter().all(|check| STALE_READS.contains(check)) {
            new.retain(|check| !STALE_READS.contains(&check.as_str()));
        }
        for check in checks_under_fault(answer) {
            let is_known = explains(&self.of_row, check) || explains(&self.without_fault, check);
            if !is_known && !new.iter().any(|listed| listed == check) {
                new.push(check.to_owned());
            }
        }
        new
    }

    pub(super) fn new_without_fault(&self, violations: &[Violation]) -> Vec<String> {
        names(violations).filter(|check| !explains(&self.without_fault, check)).map(str::to_owned).collect()
    }
}

/// The checks that a column has violated without a fault, in its control run or before the fault of a row.
pub(super) fn violated_without_fault(column: &Column) -> impl Iterator<Item = &str> {
    let of_rows = column.answers().flat_map(|answer| &answer.without_fault);
    names(column.control_violations().iter().chain(of_rows))
}

/// Whether the fault has led to more than stale reads. Only the age of stale reads depends on the load of the host.
pub(super) fn shows_more_than_stale_reads(answer: &Answer) -> bool {
    names(&answer.violations).any(|check| !STALE_READS.contains(&check))
}

/// Whether a repetition has violated nothing that the earlier answer has not, and lacks its proof.
pub(super) fn would_hide_proof(repetition: &Answer, earlier: &Answer) -> bool {
    shows_more_than_stale_reads(earlier)
        && checks_under_fault(repetition).is_empty()
        && names(&repetition.without_fault)
            .all(|check| names(&earlier.without_fault).any(|known| known == check))
}

/// Whether writes were lost in the sense of `lost-commits`. In a store with `converges`, only that check decides a gate.
pub(super) fn loses_writes(answer: &Answer) -> bool {
    let is_eventual = |numbers: &Numbers| {
        numbers.is_loss_allowed
            || names(answer.violations.iter().chain(&answer.without_fault))
                .any(|check| check == names::CONVERGES)
    };
    answer.data == Some(Data::Lost)
        || answer
            .numbers
            .as_ref()
            .is_some_and(|numbers| numbers.lost_writes > Some(0) && !is_eventual(numbers))
}

pub(super) fn new_complaints(before: &Answer, now: &Answer) -> Vec<String> {
    let known = before.complaints();
    now.complaints().into_iter().filter(|check| !known.contains(check)).map(str::to_owned).collect()
}

fn names<'a>(violations: impl IntoIterator<Item = &'a Violation>) -> impl Iterator<Item = &'a str> {
    violations.into_iter().map(|violation| violation.check.as_str())
}

/// The checks that were violated under the fault. They include `lost-commits` whenever writes were lost, even
/// if the answer does not blame the fault for the loss.
fn checks_under_fault(answer: &Answer) -> Vec<&str> {
    names(&answer.violations).chain(loses_writes(answer).then_some(names::LOST_COMMITS)).collect()
}

fn explains(known: &[&str], check: &str) -> bool {
    known.contains(&check)
        || CONSEQUENCES.iter().any(|(causes, effects)| {
            causes.iter().any(|cause| known.contains(cause))
                && effects.iter().any(|some| some.contains(&check))
        })
}
