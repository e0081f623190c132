//! The names of what can go wrong among transactions.

use std::fmt;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The kind of an anomaly. The order is that in which they are reported: what needs fewer assumptions comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Anomaly {
    /// A read shows an element that nobody appended.
    GarbageRead,
    /// A read shows an element twice.
    DuplicateElements,
    /// A transaction read an element that it appended only later.
    FutureRead,
    /// Two reads of a list, neither of which begins with the other.
    IncompatibleOrder,
    /// A transaction's read contradicts what it read or appended before.
    Internal,
    /// A committed transaction read what an aborted one appended.
    G1a,
    /// A transaction read a list between two appends of another transaction.
    G1b,
    /// A cycle of appends.
    G0(Time),
    /// A cycle of appends and reads of them.
    G1c(Time),
    /// Two transactions read the same list and both appended to it.
    LostUpdate,
    /// A cycle with exactly one anti-dependency (rw), which is a read of a list before an append to it.
    GSingle(Time),
    /// A cycle with several anti-dependencies (rw), no two of which are adjacent.
    GNonadjacent(Time),
    /// A cycle with anti-dependencies (rw), which may be adjacent.
    G2(Time),
}

/// Which orders beside the dependencies a cycle needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Time {
    Unused,
    /// The order of each process.
    Process,
    /// The order of the clock: one transaction completed before another was invoked.
    Real,
}

impl Anomaly {
    fn all() -> impl Iterator<Item = Anomaly> {
        use Anomaly::*;
        let direct =
            [GarbageRead, DuplicateElements, FutureRead, IncompatibleOrder, Internal, G1a, G1b, LostUpdate];
        let cycles = |time| [G0(time), G1c(time), GSingle(time), GNonadjacent(time), G2(time)];
        direct.into_iter().chain([Time::Unused, Time::Process, Time::Real].into_iter().flat_map(cycles))
    }

    /// Whether the transactions contradict each other only together with the order in which they ran, as a stale read does.
    pub fn needs_time(self) -> bool {
        self != self.at_any_time()
    }

    /// The kind of the anomaly, whatever orders it needs.
    pub(crate) fn at_any_time(self) -> Anomaly {
        match self {
            Anomaly::G0(_) => Anomaly::G0(Time::Unused),
            Anomaly::G1c(_) => Anomaly::G1c(Time::Unused),
            Anomaly::GSingle(_) => Anomaly::GSingle(Time::Unused),
            Anomaly::GNonadjacent(_) => Anomaly::GNonadjacent(Time::Unused),
            Anomaly::G2(_) => Anomaly::G2(Time::Unused),
            other => other,
        }
    }
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, time) = match *self {
            Anomaly::GarbageRead => ("garbage-read", Time::Unused),
            Anomaly::DuplicateElements => ("duplicate-elements", Time::Unused),
            Anomaly::FutureRead => ("future-read", Time::Unused),
            Anomaly::IncompatibleOrder => ("incompatible-order", Time::Unused),
            Anomaly::Internal => ("internal", Time::Unused),
            Anomaly::G1a => ("G1a", Time::Unused),
            Anomaly::G1b => ("G1b", Time::Unused),
            Anomaly::LostUpdate => ("lost-update", Time::Unused),
            Anomaly::G0(time) => ("G0", time),
            Anomaly::G1c(time) => ("G1c", time),
            Anomaly::GSingle(time) => ("G-single", time),
            Anomaly::GNonadjacent(time) => ("G-nonadjacent", time),
            Anomaly::G2(time) => ("G2", time),
        };
        f.write_str(name)?;
        f.write_str(match time {
            Time::Unused => "",
            Time::Process => "-process",
            Time::Real => "-realtime",
        })
    }
}

/// JSON has an anomaly by its name.
impl Serialize for Anomaly {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Anomaly {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        Self::all()
            .find(|anomaly| anomaly.to_string() == name)
            .ok_or_else(|| D::Error::custom(format!("there is no anomaly called {name}")))
    }
}
