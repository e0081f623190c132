//! The kinds of work among which a hunt divides its time.

/// Each run belongs to one strategy, and its seconds are charged to that.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Strategy {
    /// The runs that measure the store.
    Calibration,
    /// The runs of kept suites that come before the search.
    Retests,
    /// Confirming, reducing and rating new findings, and the later runs of kept suites.
    Findings,
    /// The faults that `--with` adds, and the upgrade from an old version.
    Requested,
    /// Transactions that conflict, without any fault. Most anomalies of isolation need none.
    Transactions,
    Rounds,
    /// Faults at file operations: alone, or while such an operation is held and a second event happens.
    Overlaps,
    /// Fault patterns. A hunt of a suite has all its episodes here.
    Patterns,
    /// Clusters with thousands of keys, or with the files of an earlier episode.
    GrownClusters,
    /// A node that needs a snapshot, after a long absence or with a long tail of uncommitted entries.
    Snapshots,
    /// A new leader that is deposed before its followers have caught up.
    NewLeaders,
    /// Planned restarts, crashes in actions, a cluster of one node, a member that leaves for good, leases at a stuck leader, and new addresses.
    Operations,
    Leaks,
}

impl Strategy {
    /// The name in stored results.
    pub fn id(self) -> &'static str {
        match self {
            Self::Calibration => "calibration",
            Self::Retests => "retests",
            Self::Findings => "findings",
            Self::Requested => "requested-faults",
            Self::Transactions => "transactions",
            Self::Rounds => "rounds",
            Self::Overlaps => "overlaps",
            Self::Patterns => "patterns",
            Self::GrownClusters => "grown-clusters",
            Self::Snapshots => "snapshots",
            Self::NewLeaders => "new-leaders",
            Self::Operations => "operations",
            Self::Leaks => "leaks",
        }
    }

    /// The strategies whose runs are no new episodes.
    pub const OVERHEAD: [Self; 3] = [Self::Calibration, Self::Retests, Self::Findings];
}
