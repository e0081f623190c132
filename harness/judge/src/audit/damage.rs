//! The worst thing that a violated audit has proven about a replica, for the title of a finding.

use rundir::RunRecord;
use rundir::audit::{AuditRecord, Found, ReadMethod, Reading};
use serde::{Deserialize, Serialize};

use super::is_lost_everywhere;
use super::rules::{self, Answers};

/// The worst comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReplicaDamage {
    /// The digests differ, or the replicas disagree on a call of unknown outcome.
    Diverged,
    UnwrittenValue,
    KeepsDeletedKey,
    LacksWrite,
    LeaderLacksWrite,
    /// No replica has an acknowledged write.
    LostEverywhere,
}

impl ReplicaDamage {
    /// `None` unless the audit has proven that the data of a replica is wrong.
    pub fn worst(audit: &AuditRecord, run: &RunRecord) -> Option<Self> {
        let leader = run.leaders.iter().flatten().next_back().map(|leader| leader.node);
        let of_reading = |reading: &Reading| {
            let read = Answers::new(audit, reading).lasting_error()?.last;
            let has_led = reading.replica.is_some_and(|replica| {
                Some(replica.node) == leader || replica.method == ReadMethod::AsLeader
            });
            Some(match read.found {
                _ if audit.unknown_outcomes.disputes.contains_key(&read.key) => Self::Diverged,
                Found::Nothing if is_lost_everywhere(audit, read.key) => Self::LostEverywhere,
                Found::Nothing if has_led => Self::LeaderLacksWrite,
                Found::Nothing => Self::LacksWrite,
                Found::ItsValue | Found::SecondValue => Self::KeepsDeletedKey,
                Found::Other(_) => Self::UnwrittenValue,
            })
        };
        let digests = rules::lasting_digest_difference(audit).map(|_| Self::Diverged);
        audit.readings.iter().filter_map(of_reading).chain(digests).max()
    }
}

#[cfg(test)]
mod tests {
    use rundir::LeaderRecord;
    use rundir::audit::{Change, KeyRead, KnownKey, Replica};
    use stores::system::NodeId;

    use super::*;

    #[test]
    fn a_missing_write_is_worse_at_the_leader_and_worst_if_no_replica_has_it() {
        let reading = |node, found| Reading {
            replica: Some(Replica { node: NodeId(node), method: ReadMethod::LocalRead }),
            first_pass_end: 9,
            reads: vec![KeyRead { key: 0, start: 50, end: 60, found }],
            ..Reading::default()
        };
        let worst = |leader, found_at_n2| {
            let audit = AuditRecord {
                keys: [(0, KnownKey { change: Change::Write, start: 1, end: 2, node: None })].into(),
                readings: vec![reading(1, Found::Nothing), reading(2, found_at_n2)],
                is_lag_limited: true,
                patience_ns: 3,
                ..AuditRecord::new(2)
            };
            let leaders = Some(vec![LeaderRecord { node: NodeId(leader), at: 0 }]);
            ReplicaDamage::worst(&audit, &RunRecord { leaders, ..RunRecord::empty() })
        };
        assert_eq!(worst(2, Found::ItsValue), Some(ReplicaDamage::LacksWrite));
        assert_eq!(worst(1, Found::ItsValue), Some(ReplicaDamage::LeaderLacksWrite));
        assert_eq!(worst(1, Found::Nothing), Some(ReplicaDamage::LostEverywhere));
    }
}
