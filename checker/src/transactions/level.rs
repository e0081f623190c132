//! Levels of consistency, by what they forbid.

use super::anomaly::{Anomaly, Time};

/// A level of consistency. Each forbids what the ones before it forbid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum Consistency {
    /// Writes are not interleaved (PL-1).
    ReadUncommitted,
    /// Only what was committed is read, and not in the middle (PL-2).
    ReadCommitted,
    /// Transactions read from one snapshot, and the first committer wins (PL-SI).
    SnapshotIsolation,
    /// The transactions seem to run one after another (PL-3).
    Serializable,
    /// Serializable, in the order of each process.
    StrongSessionSerializable,
    /// Serializable, in the order of real time.
    #[default]
    StrictSerializable,
}

impl Consistency {
    /// All of them with the names by which they are asked for, the weakest first.
    pub const ALL: &[(Consistency, &'static str)] = &[
        (Consistency::ReadUncommitted, "read-uncommitted"),
        (Consistency::ReadCommitted, "read-committed"),
        (Consistency::SnapshotIsolation, "snapshot-isolation"),
        (Consistency::Serializable, "serializable"),
        (Consistency::StrongSessionSerializable, "strong-session-serializable"),
        (Consistency::StrictSerializable, "strict-serializable"),
    ];

    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(level, _)| *level == self).map_or("", |(_, name)| name)
    }

    /// The weakest level that forbids the anomaly forbids it on behalf of all stronger ones.
    pub fn forbids(self, anomaly: Anomaly) -> bool {
        let (weakest, time) = match anomaly {
            // A list that holds what nobody wrote is no list at all.
            Anomaly::GarbageRead | Anomaly::DuplicateElements => (Consistency::ReadUncommitted, Time::Unused),
            Anomaly::G0(time) => (Consistency::ReadUncommitted, time),
            // As Elle has it (elle.consistency-model): a read of an own later append is a cycle of one transaction,
            // and of two orders one was rolled back.
            Anomaly::FutureRead | Anomaly::IncompatibleOrder | Anomaly::G1a | Anomaly::G1b => {
                (Consistency::ReadCommitted, Time::Unused)
            }
            Anomaly::G1c(time) => (Consistency::ReadCommitted, time),
            Anomaly::Internal | Anomaly::LostUpdate => (Consistency::SnapshotIsolation, Time::Unused),
            Anomaly::GSingle(time) | Anomaly::GNonadjacent(time) => (Consistency::SnapshotIsolation, time),
            Anomaly::G2(time) => (Consistency::Serializable, time),
        };
        self >= weakest && self.uses() >= time
    }

    /// Which orders beside the dependencies count.
    pub(super) fn uses(self) -> Time {
        match self {
            Consistency::StrictSerializable => Time::Real,
            Consistency::StrongSessionSerializable => Time::Process,
            _ => Time::Unused,
        }
    }
}
