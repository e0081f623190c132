//! The kinds of events that each property of traces is judged from.
//!
//! Invariant: a property is offered only for a store that traces all of these, because most of them also argue from an event that
//! is missing.

use vocabulary::event::EventKind::{
    Ack, Append, Apply, Boot, Commit, Config, Fsync, Read, Role, Snapshot, State, Term, Truncate, Vote,
};
use vocabulary::event::EventKinds;

use super::{PropertyInput, PropertyKind};

/// What it takes to rebuild the log of a node, and its configurations.
const LOGS: EventKinds = EventKinds::of(&[Boot, Append, Truncate, Fsync, Snapshot]);
const CONFIGURATIONS: EventKinds = EventKinds::of(&[Boot, Config, Snapshot]);

impl PropertyKind {
    /// The events that the property needs. A property of traces that is not listed here needs all that a
    /// trace can hold.
    pub fn events(&self) -> EventKinds {
        let of = EventKinds::of;
        match self.name {
            _ if self.needs != PropertyInput::Trace => EventKinds::NONE,
            "election-safety" => of(&[Role]),
            "vote-once" => of(&[Boot, Vote]),
            "log-matching" => LOGS,
            "leader-completeness" => LOGS.and(of(&[Role, Commit])),
            "state-machine-safety" => of(&[Boot, Apply, Snapshot]),
            "commit-monotonic" => LOGS.and(of(&[Commit, Apply])),
            "state-hash-equal" => of(&[State]),
            "term-monotonic" => of(&[Boot, Role, Term, Vote, Ack, Fsync]),
            "role-transitions" => of(&[Boot, Role, Term]),
            "leader-append-only" => of(&[Boot, Role, Truncate]),
            "commit-has-quorum" => CONFIGURATIONS.and(of(&[Role, Ack, Commit])),
            "durable-before-ack" => of(&[Boot, Ack, Commit, Fsync, Truncate, Snapshot]),
            "quorum-overlap" => CONFIGURATIONS,
            "lease-overlap" => of(&[Role, Read]),
            "election-has-quorum" => CONFIGURATIONS.and(of(&[Role, Vote])),
            "keeps-promises" => of(&[Boot, Role, Vote, Ack, Truncate]),
            "config-in-log" => CONFIGURATIONS.and(of(&[Append, Truncate])),
            _ => EventKinds::TRACED,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_property_of_traces_names_its_events() {
        for kind in crate::properties::registry() {
            let is_listed = ![EventKinds::NONE, EventKinds::TRACED].contains(&kind.events());
            assert_eq!(is_listed, kind.needs == PropertyInput::Trace, "{}", kind.name);
        }
    }
}
