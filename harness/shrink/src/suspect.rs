//! Guesses which injection at a crash point has lost a write. The audit sees a loss long after it happened, but its evidence begins with the write.

use checker::verdict::Verdict;
use judge::{AUDIT, Check};
use rundir::{CrashEffect, CrashPointHitRecord, Nanos};

/// The likeliest culprit, if this check is the audit and has missed a write.
pub fn behind_missed_write<'a>(
    check: &Check,
    injections: &[&'a CrashPointHitRecord],
) -> Option<&'a CrashPointHitRecord> {
    let Verdict::Violated(found) = &check.verdict else { return None };
    nearest(found.evidence.first().filter(|_| check.name == AUDIT)?.start, injections)
}

/// A crash loses the writes before it, so the next injection is the likeliest. A hold harms the writes after its start, so it wins if it
/// is nearer, unless the next injection is the crash or the error that ends it.
fn nearest<'a>(write: Nanos, injections: &[&'a CrashPointHitRecord]) -> Option<&'a CrashPointHitRecord> {
    let last = injections.iter().copied().filter(|hit| hit.at < write).max_by_key(|hit| hit.at);
    let next = injections.iter().copied().filter(|hit| hit.at >= write).min_by_key(|hit| hit.at);
    let Some((last, next)) = last.zip(next) else { return next.or(last) };
    let is_ending = next.how != CrashEffect::Hold && (&next.point, &next.nodes) == (&last.point, &last.nodes);
    let is_nearer_hold = last.how == CrashEffect::Hold && write - last.at < next.at - write;
    Some(if is_nearer_hold && !is_ending { last } else { next })
}

#[cfg(test)]
mod tests {
    use rundir::{Side, Stage};

    use super::*;

    #[test]
    fn a_write_is_blamed_on_the_next_injection_or_on_a_nearer_hold_that_goes_on() {
        let hits = [
            (10, "sync log", CrashEffect::Kill),
            (30, "sync log", CrashEffect::Hold),
            (50, "write log", CrashEffect::Hold),
            (60, "write log", CrashEffect::Error),
        ]
        .map(|(at, point, how)| CrashPointHitRecord {
            at,
            point: point.to_owned(),
            stage: Stage::Run,
            nodes: Vec::new(),
            how,
            side: Side::Before,
        });
        let blamed = |write| nearest(write, &hits.each_ref()).unwrap().at;
        assert_eq!([5, 11, 33, 45, 51, 70].map(blamed), [10, 30, 30, 50, 60, 60]);
    }
}
