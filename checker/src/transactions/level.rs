//! Levels of consistency, by what they forbid.

use crate::verdict::{Anomaly, Time};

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
    /// All levels with their names, weakest first.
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

    /// Whether a history of this level must not show the anomaly.
    pub fn forbids(self, anomaly: Anomaly) -> bool {
        Isolation::from(self).forbids(anomaly)
    }
}

/// Any isolation level that can be judged: the anomalies that it forbids, and the order of time that it keeps.
///
/// Unlike those of [`Consistency`], these levels are not all comparable. The names are those of Elle's `consistency_model.clj`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Isolation {
    name: &'static str,
    base: Consistency,
    time: Time,
}

impl Isolation {
    /// All levels, each before those that imply it.
    pub const ALL: [Isolation; 13] = {
        use Consistency::{ReadCommitted, ReadUncommitted, Serializable, SnapshotIsolation};
        const fn level(name: &'static str, base: Consistency, time: Time) -> Isolation {
            Isolation { name, base, time }
        }
        [
            level("read-uncommitted", ReadUncommitted, Time::Unused),
            level("strong-session-read-uncommitted", ReadUncommitted, Time::Process),
            level("strong-read-uncommitted", ReadUncommitted, Time::Real),
            level("read-committed", ReadCommitted, Time::Unused),
            level("strong-session-read-committed", ReadCommitted, Time::Process),
            level("strong-read-committed", ReadCommitted, Time::Real),
            level("snapshot-isolation", SnapshotIsolation, Time::Unused),
            level("strong-session-snapshot-isolation", SnapshotIsolation, Time::Process),
            level("strong-snapshot-isolation", SnapshotIsolation, Time::Real),
            // Adya's PL-2.99. It differs from serializable in reads by a predicate, and these transactions have none.
            level("repeatable-read", Serializable, Time::Unused),
            level("serializable", Serializable, Time::Unused),
            level("strong-session-serializable", Serializable, Time::Process),
            level("strict-serializable", Serializable, Time::Real),
        ]
    };

    /// Other names, each with the name of its level.
    const ALIASES: [(&str, &str); 12] = [
        ("strong-serializable", "strict-serializable"),
        ("conflict-serializable", "serializable"),
        ("PL-1", "read-uncommitted"),
        ("strong-session-PL-1", "strong-session-read-uncommitted"),
        ("strong-PL-1", "strong-read-uncommitted"),
        ("PL-2", "read-committed"),
        ("strong-session-PL-2", "strong-session-read-committed"),
        ("strong-PL-2", "strong-read-committed"),
        ("PL-SI", "snapshot-isolation"),
        ("PL-2.99", "repeatable-read"),
        ("PL-3", "serializable"),
        ("PL-SS", "strict-serializable"),
    ];

    /// The words that [`Isolation::named`] knows: the names of all levels, then their other names.
    pub const WORDS: [&str; Self::ALL.len() + Self::ALIASES.len()] = {
        let mut words = [""; _];
        let mut at = 0;
        while at < words.len() {
            words[at] = match at.checked_sub(Self::ALL.len()) {
                None => Self::ALL[at].name,
                Some(alias) => Self::ALIASES[alias].0,
            };
            at += 1;
        }
        words
    };

    /// The level of this name, or of another name that Elle has for it.
    pub fn named(word: &str) -> Option<Self> {
        let name = Self::ALIASES.iter().find(|(alias, _)| *alias == word).map_or(word, |(_, name)| name);
        Self::ALL.into_iter().find(|level| level.name == name)
    }

    pub fn name(self) -> &'static str {
        self.name
    }

    /// Whether a history of this level must not show the anomaly.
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
        self.base >= weakest && self.time >= time
    }

    /// The level without its order of time.
    pub(crate) fn base(self) -> Consistency {
        self.base
    }

    /// Whether every transaction sees those that committed before it began.
    pub(crate) fn reads_are_fresh(self) -> bool {
        self.base >= Consistency::SnapshotIsolation && self.time == Time::Real
    }

    /// Which orders beside the dependencies count.
    pub(super) fn uses(self) -> Time {
        self.time
    }
}

impl From<Consistency> for Isolation {
    fn from(level: Consistency) -> Self {
        let (base, time) = match level {
            Consistency::StrictSerializable => (Consistency::Serializable, Time::Real),
            Consistency::StrongSessionSerializable => (Consistency::Serializable, Time::Process),
            base => (base, Time::Unused),
        };
        Isolation { name: level.name(), base, time }
    }
}

impl Default for Isolation {
    fn default() -> Self {
        Consistency::default().into()
    }
}
