//! What a hunt has not tested for one reason, and how much it would gain from the remedy.

use judge::NotTested;

use super::{Item, Topic};

/// Without these keys, no fault can aim at a leader or at a snapshot, which is where most bugs are.
const KEYS_THAT_AIM_FAULTS: [&str; 2] = ["leader", "logs"];

/// The items that one remedy would add.
pub struct Gap<'a> {
    /// `None` if the items only lack time, and in the results of older releases.
    pub reason: Option<&'a NotTested>,
    /// The reason in English. `None` if the items only lack time.
    pub remedy: Option<&'a str>,
    pub items: Vec<(Topic, &'a str)>,
    pub priority: Priority,
}

/// The gap that is most worth closing comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// The user expects these faults of every hunt, and nothing else tells that this host lacks them.
    Host,
    /// The store file lacks a key without which many faults miss their moment.
    KeyThatAimsFaults,
    /// A longer hunt would test it without any change.
    Time,
    /// The store file lacks a call or an action.
    OtherKey,
    /// An option would add it, or has left it out.
    Option,
    /// Nothing would add it.
    Impossible,
}

impl Priority {
    pub(super) fn of(item: &Item) -> Self {
        match &item.reason {
            Some(NotTested::Host { .. }) => Self::Host,
            Some(NotTested::MissingKeys { keys }) => {
                let aims_faults = keys.iter().all(|key| KEYS_THAT_AIM_FAULTS.contains(&key.as_str()));
                if aims_faults { Self::KeyThatAimsFaults } else { Self::OtherKey }
            }
            Some(NotTested::NotChosen { .. }) => Self::Option,
            Some(reason) if reason.is_inapplicable() => Self::Impossible,
            Some(_) => Self::Time,
            // Results of older releases have the remedy only in words.
            None if item.remedy.is_some() => Self::OtherKey,
            None => Self::Time,
        }
    }
}
