//! The kinds of events at a node. A store declares which of them it has, and each check, moment and condition declares which it needs.

use std::fmt;

macro_rules! event_kinds {
    ($($variant:ident $name:literal $about:literal,)*) => {
        /// A kind of event at a node.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum EventKind { $(#[doc = $about] $variant,)* }

        impl EventKind {
            pub const ALL: &[EventKind] = &[$(EventKind::$variant),*];

            /// The kind's name in traces and in conditions.
            pub fn name(self) -> &'static str {
                [$($name),*][self as usize]
            }
        }
    };
}

event_kinds! {
    Boot "boot" "The node has recovered its state.",
    Role "role" "It leads, follows or stands for election.",
    Term "term" "Its term rose.",
    Vote "vote" "It voted.",
    Append "append" "It added entries to its log.",
    Truncate "truncate" "It removed entries from the end of its log.",
    Fsync "fsync" "A part of its log is durable.",
    Ack "ack" "It acknowledged entries to a leader.",
    Commit "commit" "Its commit index rose.",
    Apply "apply" "It applied entries.",
    State "state" "It hashed its state.",
    Read "read" "It answered a read.",
    Transfer "transfer" "It hands leadership over.",
    Config "config" "Its configuration changed.",
    Snapshot "snapshot" "It took or installed a snapshot, or removed what one covers.",
    Exit "exit" "Its process exited.",
    Log "log" "It printed a line.",
}

impl EventKind {
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.name() == name)
    }
}

/// A set of [`EventKind`]s.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct EventKinds(u32);

impl EventKinds {
    pub const NONE: Self = Self(0);
    /// The kinds that a trace can hold (`docs/reference/trace.md`).
    pub const TRACED: Self = Self((1 << EventKind::Exit as u32) - 1);

    pub const fn of(mut kinds: &[EventKind]) -> Self {
        let mut set = 0;
        while let [kind, rest @ ..] = kinds {
            (set, kinds) = (set | 1 << *kind as u32, rest);
        }
        Self(set)
    }

    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    #[must_use]
    pub const fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    pub fn has(self, kind: EventKind) -> bool {
        self.has_all(Self::of(&[kind]))
    }

    pub fn has_all(self, needed: Self) -> bool {
        needed.without(self) == Self::NONE
    }

    pub fn names(self) -> Vec<&'static str> {
        EventKind::ALL.iter().filter(|kind| self.has(**kind)).map(|kind| kind.name()).collect()
    }
}

impl fmt::Debug for EventKinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.names()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::EventKind::{Exit, Log, Role, Vote};
    use super::*;

    #[test]
    fn a_set_reports_what_it_lacks() {
        let has = EventKinds::of(&[Role, Exit]);
        let needs = EventKinds::of(&[Role, Vote]);
        assert!(!has.has_all(needs) && has.and(needs).has_all(needs));
        assert_eq!(needs.without(has).names(), ["vote"]);
        assert_eq!(EventKinds::of(EventKind::ALL).without(EventKinds::TRACED), EventKinds::of(&[Exit, Log]));
    }
}
