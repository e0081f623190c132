//! The table of overlaps. A *window* holds one file operation of an activity at a node, while a second event happens to that node.
//!
//! A row is an activity and the node's role, and a column is the second event. The operations of an activity are those that a node was
//! seen to make in it. `fault_patterns.yaml` has the steps that start each event under `start-ID`.
//! Invariant: a held call is only a slow disk, so a correct store survives every cell.

pub mod choice;
pub mod ledger;
pub mod observed;

use nemesis::traits::CRASH_AT;

/// The activity of ordinary calls, which has a row for each file.
pub(crate) const CALLS: &str = "calls";
/// The column in which only the calls go on.
const NOTHING: &str = "nothing";
/// A few hundred writes at once. Its row has what the store does only now and then, such as its own snapshots.
pub(crate) const MANY_WRITES: &str = "many-writes";
pub const INSTALL: &str = "install";
pub(crate) const RECOVERY: &str = "recovery";
/// The column in which the power fails during a sync, and tears each unsynced page.
pub(crate) const TORN_WRITES: &str = "torn-writes";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Leader,
    Follower,
    /// A node of a store that does not report its leader.
    Unknown,
    /// The only node of its cluster.
    Only,
}

impl Role {
    fn phrase(self) -> &'static str {
        match self {
            Self::Leader => "the leader",
            Self::Follower => "a follower",
            Self::Unknown => "a node",
            Self::Only => "the only node",
        }
    }

    fn shares_cluster_with(self, other: Self) -> bool {
        (self == Self::Only) == (other == Self::Only)
    }

    /// The target that means such a node, after a wait for the leader.
    pub(crate) fn target(self) -> &'static str {
        match self {
            Self::Leader | Self::Only => "actor",
            Self::Follower | Self::Unknown => "neighbour",
        }
    }
}

/// Something that a node does, or that happens to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    pub id: String,
    /// The texts of the grammar that prepare it and that start it.
    pub(crate) before: &'static str,
    pub(crate) start: String,
    /// The roles at which it is an activity that can be held, and those at which it can be the second event.
    pub(crate) held_at: &'static [Role],
    pub(crate) second_at: &'static [Role],
    /// The faults and actions in its steps.
    pub(crate) faults: Vec<String>,
}

impl Event {
    /// The events that need nothing of a store file but its faults.
    pub(crate) fn built_in() -> Vec<Self> {
        use Role::{Follower, Leader, Only, Unknown};
        const ANY: &[Role] = &[Leader, Follower, Unknown, Only];
        const WITH_PEERS: &[Role] = &[Leader, Follower, Unknown];
        const KNOWN: &[Role] = &[Leader, Follower];
        const LAGGING: &[Role] = &[Follower, Unknown];
        let rows: [(&str, &str, &[Role], &[Role]); 11] = [
            (CALLS, "", ANY, ANY),
            (MANY_WRITES, "", ANY, &[]),
            ("election", "", &[Follower], KNOWN),
            ("catch-up", "$short-absence", LAGGING, LAGGING),
            (INSTALL, "$absence-beyond-log", LAGGING, LAGGING),
            // As a second event, it would only end the hold with a kill.
            (RECOVERY, "", ANY, &[]),
            ("peer-loss", "", &[], WITH_PEERS),
            ("reset", "", &[], WITH_PEERS),
            ("transfer", "", &[], KNOWN),
            (TORN_WRITES, "", &[], ANY),
            // No call is held in this column. The node crashes at the operations instead.
            (CRASH_AT, "", &[], ANY),
        ];
        let event = |(id, before, held_at, second_at): (&str, _, _, _)| Self {
            id: id.to_owned(),
            before,
            start: format!("$start-{id}"),
            held_at,
            second_at,
            faults: Vec::new(),
        };
        rows.map(event).into()
    }

    /// An action of the store, with the step that carries it out at `$node`.
    pub(crate) fn action(name: &str, start: String) -> Self {
        const ANY: &[Role] = &[Role::Leader, Role::Follower, Role::Unknown, Role::Only];
        Self {
            id: name.to_owned(),
            before: "",
            start,
            held_at: ANY,
            second_at: ANY,
            faults: vec![name.to_owned()],
        }
    }

    /// Whether it can be the second event of this activity.
    fn can_meet(&self, activity: &Self) -> bool {
        match self.id.as_str() {
            // The episodes with single crash points reach the other activities, and much more cheaply.
            CRASH_AT => activity.is_action() || activity.needs_absence(),
            // Rounds tear the writes of ordinary calls.
            TORN_WRITES => activity.is_action(),
            _ => !self.needs_absence() || activity.is_action(),
        }
    }

    fn column(&self) -> &str {
        if self.id == CALLS { NOTHING } else { &self.id }
    }

    /// Whether its node is cut off until it starts.
    pub(crate) fn needs_absence(&self) -> bool {
        !self.before.is_empty()
    }

    /// Only an action reaches a node that is cut off.
    pub(crate) fn is_action(&self) -> bool {
        self.faults.first() == Some(&self.id)
    }
}

/// One try of a cell, or a probe, which notes the operations of an activity.
#[derive(Clone, Debug)]
pub struct Window {
    pub role: Role,
    pub activity: Event,
    /// `None` for a probe.
    pub overlap: Option<Overlap>,
}

#[derive(Clone, Debug)]
pub struct Overlap {
    /// The name of its row in the ledger.
    pub row: String,
    /// The operation to hold, and how many passes of it come before that one in the activity.
    /// An activity that goes on after a crash has all its operations here, if the column is that of the crashes.
    pub points: Vec<String>,
    pub skip: usize,
    /// Whether ordinary calls make that operation too.
    pub is_shared: bool,
    pub second: Event,
}
