//! One thing that a run has not tested, with the reason.

use std::fmt;

use serde::{Deserialize, Serialize};
use stores::system::NodeId;

use suite::NotTested;

/// Something that a run can test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Item {
    /// The run as a whole, so a pass of it shows nothing at all.
    Run,
    /// What a scenario is about. A violation still counts without it, but a pass does not.
    Situation,
    /// A kind of fault.
    Fault(String),
    CrashPoint(String),
    Moment(String),
    Check(String),
    /// A part of what a check can judge, such as one promise about leases. The check has judged the rest.
    PartOfCheck(String),
    Replica(NodeId),
    /// The data that the nodes may keep where no disk fault reaches it.
    DiskData,
    /// The calls of the clients, or those of one function.
    Calls(Option<String>),
    /// The keys of the store file that deliver reports, or this key, which makes a promise.
    StoreFile(Option<String>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Omission {
    pub item: Item,
    #[serde(flatten)]
    pub reason: NotTested,
}

impl Omission {
    /// The fault was not injected, or the run does not show that it did anything.
    pub(crate) fn no_effect(item: Item, why: String) -> Self {
        Self { item, reason: NotTested::NoEffect { why } }
    }

    /// No check has judged the item.
    pub(crate) fn unjudged(item: Item, why: String) -> Self {
        Self { item, reason: NotTested::Undecided { why } }
    }

    /// Whether the store no longer seems to have the crash point or the moment that the suite aims at.
    pub fn is_unreached(&self) -> bool {
        matches!(self.reason, NotTested::NotReached { .. })
    }
}

impl fmt::Display for Omission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason.why())
    }
}
