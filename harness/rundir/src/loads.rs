//! The list of the files that a run has loaded. The recording process writes it if it is asked to.
//!
//! Invariant: it is no stored format. Whoever has asked for it removes it after the run.

use std::str::FromStr;

pub use cluster::loads::{Access, Loads};

pub const FILE: &str = "loads";

/// What the recording process watches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Watch {
    /// The nodes, for the whole run.
    Nodes,
    /// The client program too. The list marks where the cluster became ready.
    Start,
    /// As `Start`, and the run ends at that mark.
    OnlyStart,
    /// Nothing. The run ends before its nodes start, when it is known whether the host can carry it out.
    OnlyHost,
}

impl Watch {
    /// The value of the recording process's option.
    pub fn word(self) -> &'static str {
        match self {
            Self::Nodes => "nodes",
            Self::Start => "start",
            Self::OnlyStart => "only-start",
            Self::OnlyHost => "only-host",
        }
    }
}

impl FromStr for Watch {
    type Err = &'static str;

    fn from_str(word: &str) -> Result<Self, Self::Err> {
        let mut all = [Self::Nodes, Self::Start, Self::OnlyStart, Self::OnlyHost].into_iter();
        all.find(|watch| watch.word() == word).ok_or("expected nodes, start, only-start or only-host")
    }
}
