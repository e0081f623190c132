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
    /// The faults of `--with` or of a hunted suite, and the upgrade from an old version.
    Requested,
    /// Transactions that conflict, without any fault. Most anomalies of isolation need none.
    Transactions,
    /// Faults in the situations of a node, and the other topics about the network and the elections.
    Rounds,
    /// The two parts of the search `overlaps`: a file operation is held while a second event happens, or a fault is injected at it.
    /// Their episodes differ much in length, so each has a share of its own.
    Windows,
    SinglePoints,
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
            Self::Windows | Self::SinglePoints => "overlaps",
            Self::Leaks => "leaks",
        }
    }

    /// The strategies whose runs are no new episodes.
    pub const OVERHEAD: [Self; 3] = [Self::Calibration, Self::Retests, Self::Findings];
}
