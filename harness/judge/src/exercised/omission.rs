//! One thing that a run or a command has not tested, with the reason.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use stores::system::NodeId;
use suite::{Language, NotTested};
use util::exit::Failure;

use super::Feature;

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
    /// All faults of the class with this id.
    FaultClass(String),
    Feature(Feature),
    /// The loss of the nodes that have this role.
    Role(String),
    Rule(String),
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
    /// Something that a run of this suite has left unchecked.
    PartOfSuite(String),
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
            Self::FaultClass(id) => f.write_str(nemesis::traits::class(id).map_or(id, |class| class.phrase)),
            Self::Feature(feature) => f.write_str(feature.phrase(Language::En)),
            Self::Role(name) => write!(f, "the loss of the role `{name}`"),
            Self::Rule(name) => write!(f, "rule {name}"),
            Self::CrashPoint(name) => write!(f, "the crash point {name}"),
            Self::Moment(name) => write!(f, "the moment {name}"),
            Self::Check(name) => write!(f, "the check {name}"),
            Self::PartOfCheck(name) => write!(f, "a part of the check {name}"),
            Self::Replica(node) => write!(f, "the replica on {node}"),
            Self::DiskData => f.write_str("the data outside the simulated disks"),
            Self::Calls(None) => f.write_str("the calls of the clients"),
            Self::Fault(name) | Self::Calls(Some(name)) | Self::StoreFile(Some(name)) => {
                write!(f, "`{name}`")
            }
            Self::StoreFile(None) => f.write_str("a part of the store file"),
            Self::Suite(name) => write!(f, "suite {name}"),
            Self::PartOfSuite(name) => write!(f, "a part of {name}"),
            Self::File(words) | Self::Other(words) => f.write_str(words),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Value", into = "Stored")]
pub struct Omission {
    pub item: Item,
    pub reason: NotTested,
}

/// The JSON of an omission. It has the item and the reason in words too, and the lists of older releases have nothing else.
#[derive(Serialize)]
struct Stored {
    #[serde(flatten)]
    item: StoredItem,
    #[serde(flatten, serialize_with = "NotTested::serialize_with_why")]
    reason: NotTested,
}

#[derive(Serialize, Deserialize)]
struct StoredItem {
    item: Option<Item>,
    #[serde(skip_serializing_if = "Option::is_none")]
    what: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    suite: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<String>,
}

impl From<Omission> for Stored {
    fn from(Omission { item, reason }: Omission) -> Self {
        let (suite, file) = (item.suite().map(str::to_owned), item.file().map(str::to_owned));
        // This reason has a `what` of its own.
        let what = (!matches!(reason, NotTested::NotReached { .. })).then(|| item.to_string());
        Self { item: StoredItem { item: Some(item), what, suite, file }, reason }
    }
}

impl TryFrom<Value> for Omission {
    type Error = serde_json::Error;

    fn try_from(stored: Value) -> Result<Self, Self::Error> {
        let StoredItem { item, what, suite, file } = StoredItem::deserialize(&stored)?;
        let what = what.unwrap_or_default();
        let rule = what.strip_prefix("rule ").map(|name| Item::Rule(name.to_owned()));
        let item = item.or(suite.map(Item::Suite)).or(file.map(Item::File)).or(rule);
        Ok(Self { item: item.unwrap_or(Item::Other(what)), reason: NotTested::deserialize_or_why(&stored)? })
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

#[cfg(test)]
mod tests {
    use serde_json::json;
    use util::exit::Exit;

    use super::*;

    #[test]
    fn the_json_has_the_item_and_the_reason_both_typed_and_in_words() {
        let omission =
            Omission { item: Item::Rule("vote".to_owned()), reason: NotTested::missing_keys(&["leader"]) };
        let stored = json!({
            "item": { "rule": "vote" }, "what": "rule vote",
            "reason": "missing-keys", "keys": ["leader"], "why": "add `leader` to the store file",
        });
        assert_eq!(json!(omission), stored);
        assert_eq!(serde_json::from_value::<Omission>(stored).unwrap(), omission);
    }

    #[test]
    fn a_reason_keeps_its_own_what() {
        let stored =
            json!({ "item": { "moment": "install" }, "reason": "not-reached", "what": "an install" });
        let read: Omission = serde_json::from_value(stored).unwrap();
        assert_eq!(read.reason, NotTested::NotReached { what: "an install".to_owned() });
        assert_eq!(serde_json::from_str::<Omission>(&serde_json::to_string(&read).unwrap()).unwrap(), read);
    }

    #[test]
    fn the_lists_of_older_releases_keep_all_their_fields() {
        let why = || "it is old".to_owned();
        let other = || NotTested::Other { why: why() };
        for (stored, item, reason) in [
            (json!({ "what": "clock jumps", "why": why() }), Item::Other("clock jumps".to_owned()), other()),
            (json!({ "what": "rule vote", "why": why() }), Item::Rule("vote".to_owned()), other()),
            (json!({ "file": "a.yaml", "why": why() }), Item::File("a.yaml".to_owned()), other()),
            (
                json!({ "suite": "kill", "exit": "unavailable", "why": why() }),
                Item::Suite("kill".to_owned()),
                NotTested::Failed { exit: Exit::Unavailable, why: why() },
            ),
        ] {
            let read: Omission = serde_json::from_value(stored.clone()).unwrap();
            assert_eq!(read, Omission { item, reason });
            assert!(
                stored.as_object().unwrap().iter().all(|(key, value)| json!(read)[key] == *value),
                "{stored}"
            );
        }
    }
}
