//! Lets the calls follow a hold: an update that the store acknowledges meanwhile is looked up at the held node at once.
//!
//! The clients of that node are stuck in their own calls, or have left it. So nobody else would ask it about what it has not applied yet.
//! Under a quiet load, a hold may see no update at all. So each client makes one in *the rush*, the last moments of the hold. Their lookups are
//! still open when the node goes on, and then race with the work that has piled up.
//! Invariant: each of these calls has a process of its own, so it belongs to no session of a client.

use std::collections::BTreeMap;
use std::ops::Range;

use checker::history::{Op, ProcessId};
use rundir::{FOLLOW_UP_PROCESSES_FROM, Nanos};
use stores::system::NodeId;

use super::DirectorCommand;

#[derive(Default)]
pub(super) struct FollowUps {
    /// The held node, and the rush, with which its hold ends.
    held: Option<(NodeId, Range<Nanos>)>,
    /// The functions with an open call, and whether that began in the rush. The node may answer none of them, so each function has at most
    /// one from before the rush, and one from it.
    open: BTreeMap<String, bool>,
    made: u64,
}

impl FollowUps {
    pub(super) fn hold(&mut self, node: NodeId, rush: Range<Nanos>) {
        self.held = Some((node, rush));
    }

    /// The call to make now, if a node is held and `op` gives one.
    pub(super) fn call(&mut self, now: Nanos, op: impl FnOnce() -> Option<Op>) -> Option<DirectorCommand> {
        let (node, rush) = self.held.clone().filter(|(_, rush)| now < rush.end)?;
        let is_rush = rush.contains(&now);
        let op = op().filter(|op| self.open.insert(op.name().to_owned(), is_rush) != Some(is_rush))?;
        self.made += 1;
        Some(DirectorCommand::FollowUp { node, process: ProcessId(FOLLOW_UP_PROCESSES_FROM + self.made), op })
    }

    pub(super) fn completed(&mut self, op: &Op) {
        self.open.remove(op.name());
    }
}

#[cfg(test)]
mod tests {
    use checker::history::Key;

    use super::*;

    #[test]
    fn only_a_hold_has_follow_ups_and_each_function_has_one_at_a_time_and_another_in_the_rush() {
        let (read, members) = (Op::Read { key: Key::new("r") }, Op::Members { key: Key::new("s") });
        let mut follow_ups = FollowUps::default();
        let process_of =
            |follow_ups: &mut FollowUps, now, op: &Op| match follow_ups.call(now, || Some(op.clone()))? {
                DirectorCommand::FollowUp { node: NodeId(2), process, .. } => {
                    Some(process.0 - FOLLOW_UP_PROCESSES_FROM)
                }
                other => panic!("{other:?}"),
            };
        assert_eq!(process_of(&mut follow_ups, 0, &read), None);
        follow_ups.hold(NodeId(2), 8..10);
        assert_eq!(
            [&read, &read, &members].map(|op| process_of(&mut follow_ups, 5, op)),
            [Some(1), None, Some(2)]
        );
        assert_eq!([8, 9].map(|now| process_of(&mut follow_ups, now, &members)), [Some(3), None]);
        follow_ups.completed(&read);
        assert_eq!([10, 7].map(|now| process_of(&mut follow_ups, now, &read)), [None, Some(4)]);
    }
}
