//! The runs in which raftcheck itself may have made a node fail. They have no verdict.

use checker::properties::names::COMMIT_ADVANCES;
use rundir::RunRecord;

use crate::Check;

/// The checks that a node violates if it stops serving, or exits, to protect a disk that is nearly full.
const OF_SERVICE: [&str; 6] =
    [crate::RECOVERS, crate::NODES_STAY_UP, COMMIT_ADVANCES, "never", "live", "audit"];

/// Why this run says nothing about the store, if so: its disk was too small, or a breakpoint has changed its code.
pub(crate) fn of_run(record: &RunRecord, checks: &[Check]) -> Option<String> {
    let mut violated = checks.iter().filter(|check| check.is_violated()).peekable();
    let has_only_lost_service =
        violated.peek().is_some() && violated.all(|check| OF_SERVICE.contains(&check.name.as_str()));
    if let Some(disk) = record.filled_disk {
        Some(disk.to_string())
    } else if has_only_lost_service && let Some(disk) = record.nearly_filled_disk {
        Some(disk.to_string())
    } else {
        record.breakpoint_doubt.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nearly_full_disk_explains_only_a_loss_of_service() {
        let nearly_filled_disk = serde_json::from_str(r#"{"node": 1, "bytes": 4096}"#).unwrap();
        let record = RunRecord { nearly_filled_disk, ..RunRecord::empty() };
        let has_doubt = |violated: &[&str]| {
            let check = |name: &&str| {
                Check::new(name, crate::Expected::Holds, crate::violated(String::new(), Vec::new()))
            };
            of_run(&record, &Vec::from_iter(violated.iter().map(check))).is_some()
        };
        assert_eq!(
            [&[][..], &["recovers"], &["recovers", "lost-commits"]].map(has_doubt),
            [false, true, false]
        );
    }
}
