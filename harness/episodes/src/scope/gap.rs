//! What a hunt has not tested for one reason, and how much it would gain from the remedy.

use std::cmp::Reverse;

use suite::NotTested;

use super::Topic;

/// Without these keys, no fault can aim at a leader or at a snapshot, which is where most bugs are.
const KEYS_THAT_AIM_FAULTS: [&str; 2] = ["leader", "logs"];

/// The items that one remedy would add.
pub struct Gap<'a> {
    /// `None` if the items only lack time.
    pub reason: Option<&'a NotTested>,
    /// The Chinese for a reason that is a fixed sentence.
    pub why_zh: Option<&'a str>,
    pub items: Vec<(Topic, &'a str)>,
    pub priority: Priority,
}

/// The gap that is most worth closing comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// The user expects these faults of every hunt, and nothing else tells that this host lacks them.
    Host,
    /// A longer hunt would inject a common fault, or hit its first crash point.
    CommonFault,
    /// A longer hunt would test it. That always helps, whereas a store may have nothing to put under a key.
    Time,
    /// The store file lacks a key without which many faults miss their moment.
    KeyThatAimsFaults,
    /// The store file lacks a call or an action.
    OtherKey,
    /// An option would add it, or has left it out.
    Option,
    /// Nothing would add it.
    Impossible,
}

/// Whether an item is a fault that takes a node away, such as a kill or a partition. Every cluster meets
/// those in production, so a reader takes it for granted that a hunt injects them.
fn is_common((topic, name): &(Topic, &str)) -> bool {
    *topic == Topic::Faults && nemesis::traits::silence(name).is_some()
}

/// Sorts the gaps by priority, and then by the number of items that their remedies add. Within a gap, the
/// common faults come first, because the short form of a result names only its first items.
pub(super) fn rank(gaps: &mut [Gap<'_>]) {
    for gap in gaps.iter_mut() {
        gap.items.sort_by_key(|item| !is_common(item));
        if gap.priority == Priority::Time && gap.items.iter().any(is_common) {
            gap.priority = Priority::CommonFault;
        }
    }
    gaps.sort_by_key(|gap| (gap.priority, Reverse(gap.items.len())));
}

impl Priority {
    pub(super) fn of(reason: Option<&NotTested>) -> Self {
        match reason {
            Some(NotTested::Host { .. }) => Self::Host,
            Some(NotTested::MissingKeys { keys }) => {
                let aims_faults = keys.iter().all(|key| KEYS_THAT_AIM_FAULTS.contains(&key.as_str()));
                if aims_faults { Self::KeyThatAimsFaults } else { Self::OtherKey }
            }
            Some(NotTested::NotChosen { .. }) => Self::Option,
            Some(reason) if reason.is_inapplicable() => Self::Impossible,
            Some(NotTested::Other { .. }) => Self::OtherKey,
            _ => Self::Time,
        }
    }
}
