//! The runs in which raftcheck itself may have made a node fail. They have no verdict.

use rundir::RunRecord;

use crate::limitations::{Effect, Remedy, reason};
use crate::{Check, INVARIANTS};

/// Why this run says nothing about the store, if so: a disk or a layer was too small, a call on a file was interrupted, or an
/// invariant could not see its input.
pub(crate) fn of_run(record: &RunRecord, checks: &[Check]) -> Option<String> {
    let loss_of_service =
        || reason(record, Effect::VoidsLossOfService).filter(|_| has_only_lost_service(checks));
    let has_other_violation = checks.iter().any(|check| check.is_violated() && check.name != INVARIANTS);
    let of_invariants = || reason(record, Effect::VoidsInvariants).filter(|_| !has_other_violation);
    reason(record, Effect::VoidsAllChecks(Remedy::HigherLimit))
        .or_else(loss_of_service)
        .or_else(of_invariants)
}

/// A remark on a crash or an outage that counts, although EINTR may have caused it.
pub(crate) fn possible_interruption(record: &RunRecord, checks: &[Check]) -> Option<String> {
    reason(record, Effect::RemarksOnLossOfService).filter(|_| has_only_lost_service(checks))
}

fn has_only_lost_service(checks: &[Check]) -> bool {
    let mut violated = checks.iter().filter(|check| check.is_violated()).peekable();
    violated.peek().is_some() && violated.all(|check| check.harm().may_be_loss_of_service())
}

#[cfg(test)]
mod tests {
    use rundir::Limitation;

    use super::*;

    /// The checks of a pass, of an outage, and of an outage with a wrong answer.
    fn runs() -> [Vec<Check>; 3] {
        let check = |name: &&str| {
            Check::new(name, crate::Expected::Holds, crate::violated(String::new(), Vec::new()))
        };
        [&[][..], &["recovers"], &["recovers", "lost-commits"]].map(|names| names.iter().map(check).collect())
    }

    fn interruptible(has_logged_eintr: bool) -> RunRecord {
        let node = serde_json::json!({ "node": 1, "has_logged_eintr": has_logged_eintr });
        record(Limitation::InterruptibleNode(serde_json::from_value(node).unwrap()))
    }

    fn record(limitation: Limitation) -> RunRecord {
        RunRecord { limitations: vec![limitation], ..RunRecord::empty() }
    }

    #[test]
    fn a_nearly_full_disk_or_a_logged_eintr_explains_only_a_loss_of_service() {
        let disk = serde_json::from_str(r#"{"node": 1, "bytes": 4096}"#).unwrap();
        for record in [record(Limitation::NearlyFilledDisk(disk)), interruptible(true)] {
            assert_eq!(runs().map(|checks| of_run(&record, &checks).is_some()), [false, true, false]);
        }
    }

    #[test]
    fn an_eintr_that_nobody_has_logged_is_only_a_remark() {
        let record = interruptible(false);
        assert_eq!(runs().map(|checks| of_run(&record, &checks)), [None, None, None]);
        assert_eq!(
            runs().map(|checks| possible_interruption(&record, &checks).is_some()),
            [false, true, false]
        );
    }
}
