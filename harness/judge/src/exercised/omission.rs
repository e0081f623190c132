//! One thing that a run or a command has not tested, with the reason.

use std::fmt;

use serde::{Deserialize, Serialize};
use stores::system::NodeId;
use suite::NotTested;
use util::exit::Failure;

/// Something that can be tested.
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
    /// A suite by its name, with that of the cell.
    Suite(String),
    /// The file of a kept suite, or a folder of such files.
    File(String),
    /// An older release has stored only these words.
    Other(String),
}

impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Run => f.write_str("the run"),
            Self::Situation => f.write_str("the situation of the scenario"),
            Self::Fault(name) => write!(f, "the fault {name}"),
            Self::CrashPoint(name) => write!(f, "the crash point {name}"),
            Self::Moment(name) => write!(f, "the moment {name}"),
            Self::Check(name) => write!(f, "the check {name}"),
            Self::PartOfCheck(name) => write!(f, "a part of the check {name}"),
            Self::Replica(node) => write!(f, "the replica on {node}"),
            Self::DiskData => f.write_str("the data outside the simulated disks"),
            Self::Calls(None) => f.write_str("the calls of the clients"),
            Self::Calls(Some(name)) | Self::StoreFile(Some(name)) => write!(f, "`{name}`"),
            Self::StoreFile(None) => f.write_str("a part of the store file"),
            Self::Suite(name) => write!(f, "suite {name}"),
            Self::File(words) | Self::Other(words) => f.write_str(words),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Stored", into = "Stored")]
pub struct Omission {
    pub item: Item,
    pub reason: NotTested,
}

/// The JSON of an omission. It has the item and the reason in words too, and the lists of older releases have nothing else.
#[derive(Serialize, Deserialize)]
struct Stored {
    item: Option<Item>,
    #[serde(default)]
    what: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    suite: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<String>,
    #[serde(
        flatten,
        serialize_with = "NotTested::serialize_with_why",
        deserialize_with = "NotTested::deserialize_or_why"
    )]
    reason: NotTested,
}

impl From<Omission> for Stored {
    fn from(Omission { item, reason }: Omission) -> Self {
        let (suite, file) = (item.suite().map(str::to_owned), item.file().map(str::to_owned));
        Self { what: item.to_string(), item: Some(item), suite, file, reason }
    }
}

impl From<Stored> for Omission {
    fn from(Stored { item, what, suite, file, reason }: Stored) -> Self {
        let item = item.or(suite.map(Item::Suite)).or(file.map(Item::File)).unwrap_or(Item::Other(what));
        Self { item, reason }
    }
}

impl Item {
    pub fn suite(&self) -> Option<&str> {
        if let Self::Suite(name) = self { Some(name) } else { None }
    }

    pub fn file(&self) -> Option<&str> {
        if let Self::File(path) = self { Some(path) } else { None }
    }
}

impl Omission {
    /// An error has kept this suite from leaving a run to judge.
    pub fn failed(suite: impl Into<String>, failure: Failure) -> Self {
        Self { item: Item::Suite(suite.into()), reason: failure.into() }
    }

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
