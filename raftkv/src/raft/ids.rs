//! The numbers that all parts of the core use: ids and times.

use std::fmt;
use std::str::FromStr;

/// A member of the cluster. `1` is `n1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(transparent)]
pub struct NodeId(pub u16);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

impl FromStr for NodeId {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let digits = text.strip_prefix('n').unwrap_or(text);
        match digits.parse() {
            Ok(number) if number > 0 => Ok(NodeId(number)),
            _ => Err(format!("`{text}` is not a node: expected n1, n2, ...")),
        }
    }
}

/// Time of the driver's monotonic clock in microseconds since an arbitrary start. The simulation brings its
/// own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
pub struct Micros(pub u64);

impl Micros {
    /// The time `millis` milliseconds later.
    pub fn plus_millis(self, millis: u64) -> Self {
        Self(self.0.saturating_add(millis.saturating_mul(1000)))
    }

    /// The milliseconds since `earlier`, rounded down, 0 if that is in the future.
    pub fn millis_since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0) / 1000
    }
}

/// Ties a client's request to its answer; drawn by the driver, opaque to the core.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct RequestId(pub u64);

/// The number of a [`super::io::Persist`], counted from 1 in the order of issue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PersistId(pub u64);
