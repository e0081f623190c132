//! What a hunt has not tested for one reason, and how much it would gain from the remedy.

use checker::history::visible;
use judge::NotTested;

use super::{Item, Topic};

/// The short line of a gap names this many items.
const NAMED_MAX: usize = 3;
/// Without these keys, no fault can aim at a leader or at a snapshot, which is where most bugs are.
const KEYS_THAT_AIM_FAULTS: [&str; 2] = ["leader", "logs"];

/// The items that one remedy would add.
pub struct Gap<'a> {
    pub(super) remedy: &'a str,
    pub(super) items: Vec<(Topic, &'a str)>,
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

impl Gap<'_> {
    /// All its items, and the remedy.
    pub fn line(&self) -> String {
        self.line_of(self.items.len())
    }

    /// Its first items, and the remedy. The phrase of a situation is long, so it is named only if it comes first, and then alone.
    pub fn short_line(&self) -> String {
        let before_situations =
            self.items.iter().take_while(|(topic, _)| *topic != Topic::Situations).count();
        self.line_of(before_situations.clamp(1, NAMED_MAX))
    }

    fn line_of(&self, named: usize) -> String {
        let (named, others) = self.items.split_at(named.min(self.items.len()));
        let phrase =
            |items: &[(Topic, &str)]| items[0].0.phrase(&Vec::from_iter(items.iter().map(|(_, name)| *name)));
        let phrases: Vec<String> = named.chunk_by(|one, next| one.0 == next.0).map(phrase).collect();
        let more = if others.is_empty() { String::new() } else { format!(", and {} more", others.len()) };
        visible(&format!("{}{more}: {}", phrases.join("; "), self.remedy)).into_owned()
    }
}
