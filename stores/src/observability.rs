//! What follows from the logs and the status of a store: its events, its moments, and the checks that they can decide.
//!
//! Invariant: a check is offered only if its source has all that a violation needs.

use vocabulary::event::{EventKind, EventKinds};

use crate::facts::StoreFacts;
use crate::logs::LogEvent;
use crate::roles::RoleFacts;
use crate::view::ViewField;

/// Whether the nodes of a role report enough for a check.
type Decides = fn(&RoleFacts) -> bool;

const CHECKS: [(&str, Decides); 6] = [
    ("election-safety", |role| {
        role.logs.tells(|event| event == LogEvent::Leader, &["term"])
            || (role.judged.term && role.tells_leader)
    }),
    ("vote-once", |role| {
        role.logs.tells(|event| matches!(event, LogEvent::Vote | LogEvent::SavedVote), &["term", "to"])
            || role.logs.tells(|event| event == LogEvent::GotVote, &["term", "from"])
    }),
    ("term-monotonic", |role| role.judged.term || role.logs.tells(LogEvent::has_own_term, &["term"])),
    ("commit-monotonic", |role| role.judged.commit),
    ("commit-advances", |role| role.judged.commit),
    ("never", |role| !role.logs.never.is_empty()),
];

/// The events that two views show if this field has grown, and their moments.
const OF_FIELDS: [(ViewField, &[EventKind], &[&str]); 4] = [
    (ViewField::CommitIndex, &[EventKind::Commit], &["commit"]),
    (ViewField::LastApplied, &[EventKind::Commit], &["commit"]),
    (ViewField::LastLogIndex, &[EventKind::Append, EventKind::Ack], &["append", "ack"]),
    (ViewField::SnapshotIndex, &[EventKind::Snapshot], &["snapshot"]),
];

fn moments_of(event: LogEvent) -> &'static [&'static str] {
    match event {
        LogEvent::Leader => &["elected"],
        LogEvent::Follower => &["deposed"],
        LogEvent::Candidate => &["campaign"],
        LogEvent::Vote | LogEvent::SavedVote => &["vote"],
        LogEvent::Term | LogEvent::GotVote => &[],
        LogEvent::Transfer => &["transfer"],
        LogEvent::Append => &["append"],
        LogEvent::Ack => &["ack"],
        LogEvent::Commit => &["commit"],
        LogEvent::Truncate => &["truncate"],
        LogEvent::Config => &["config"],
        LogEvent::Snapshot => &["snapshot"],
        LogEvent::Install => &["install"],
    }
}

impl RoleFacts {
    /// Whether the logs and the status of this role can decide a check.
    pub fn decides(&self, check: &str) -> bool {
        CHECKS.iter().any(|(name, decides)| *name == check && decides(self))
    }
}

impl StoreFacts {
    /// Gives a store these roles, whose views have these fields, and all that follows from them.
    #[must_use]
    pub fn with_roles(mut self, roles: Vec<RoleFacts>, fields: &[ViewField]) -> Self {
        for (_, kinds, moments) in OF_FIELDS.iter().filter(|(field, ..)| fields.contains(field)) {
            self.events.reported = self.events.reported.and(EventKinds::of(kinds));
            self.reported_moments.extend(*moments);
        }
        for (event, _) in roles.iter().flat_map(|role| role.logs.events()) {
            self.events.reported = self.events.reported.and(EventKinds::of(&[event.kind()]));
            self.reported_moments.extend(moments_of(*event));
        }
        if !roles.iter().any(|role| role.tells_leader) {
            self.reported_moments
                .retain(|moment| !["elected", "deposed", "append", "commit", "config"].contains(moment));
        }
        let decided = CHECKS.iter().filter(|(_, decides)| roles.iter().any(decides));
        self.reported_checks.extend(decided.map(|(name, _)| name));
        Self { roles, ..self }
    }
}
