//! Which violations a baseline already knows.
//!
//! Several checks see one anomaly, and it is a matter of luck which of them fire in a run. Invariant: a milder anomaly never
//! explains a worse one, and a loss under a fault never explains a violation without a fault.

use checker::properties::{Harm, names};
use judge::harm_of;

use super::Column;
use crate::{Answer, Data, Numbers, Violation};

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
        if !self.of_row.is_empty() && self.of_row.iter().all(|check| harm_of(check).may_be_stale_read()) {
            new.retain(|check| !harm_of(check).may_be_stale_read());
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
    answer.violations.iter().any(|violation| !violation.harm().may_be_stale_read())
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
    let known = before.complaints.as_deref().unwrap_or_default();
    now.complaints.iter().flatten().filter(|check| !known.contains(check)).cloned().collect()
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
    known.iter().any(|cause| *cause == check || may_bring(harm_of(cause), harm_of(check)))
}

/// Whether the bug behind the harm `cause` may also show as the harm `effect`, in another check.
fn may_bring(cause: Harm, effect: Harm) -> bool {
    let is_divergence =
        |harm| matches!(harm, Harm::DivergedReplicas | Harm::WrongReplica | Harm::DivergedState);
    match cause {
        Harm::LostWrite => effect == cause || may_bring(Harm::LostEntry, effect),
        Harm::LostEntry => effect == cause || effect.may_be_stale_read() || is_divergence(effect),
        Harm::DuplicateUpdate => effect == cause || effect == Harm::WrongValue,
        _ if cause.may_be_stale_read() => effect.may_be_stale_read(),
        _ => is_divergence(cause) && is_divergence(effect),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_milder_harm_never_explains_a_worse_one() {
        for (known, check, is_explained) in [
            ("monotonic-reads", "linearizable", true),
            ("linearizable", "stale-read", true),
            ("linearizable", "lost-commits", false),
            ("linearizable", "exactly-once", false),
            ("exactly-once", "read-after-write", true),
            ("exactly-once", "stale-read", false),
            ("audit", "state-hash-equal", true),
            ("commit-monotonic", "converges", true),
            ("converges", "stale-read", false),
            ("lost-commits", "leader-completeness", true),
            ("lost-commits", "audit", true),
            ("leader-completeness", "read-your-writes", true),
            ("leader-completeness", "lost-commits", false),
            ("vote-once", "vote-once", true),
            ("vote-once", "election-safety", false),
            ("delivery", "isolation", false),
        ] {
            assert_eq!(explains(&[known], check), is_explained, "{known}, {check}");
        }
    }
}
