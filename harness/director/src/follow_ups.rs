//! Lets the calls follow a hold: an update that the store acknowledges meanwhile is looked up at the held node at once.
//!
//! The clients of that node are stuck in their own calls, or have left it. So nobody else would ask it about what it has not applied yet.
//! Invariant: each of these calls has a process of its own, so it belongs to no session of a client.

use std::collections::BTreeSet;

use checker::history::{Op, ProcessId};
use rundir::{FOLLOW_UP_PROCESSES_FROM, Nanos};
use stores::system::NodeId;

use super::DirectorCommand;

#[derive(Default)]
pub(super) struct FollowUps {
    /// The held node, and the end of its hold.
    held: Option<(NodeId, Nanos)>,
    /// The functions with an open call. Each has at most one, because the node may answer none of them.
    open: BTreeSet<String>,
    made: u64,
}

impl FollowUps {
    pub(super) fn hold(&mut self, node: NodeId, until: Nanos) {
        self.held = Some((node, until));
    }

    /// The call to make now, if a node is held and `op` gives one.
    pub(super) fn call(&mut self, now: Nanos, op: impl FnOnce() -> Option<Op>) -> Option<DirectorCommand> {
        let (node, _) = self.held.filter(|(_, until)| now < *until)?;
        let op = op().filter(|op| self.open.insert(op.name().to_owned()))?;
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
    fn only_a_hold_has_follow_ups_and_each_function_has_one_at_a_time() {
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
        follow_ups.hold(NodeId(2), 10);
        assert_eq!(
            [&read, &read, &members].map(|op| process_of(&mut follow_ups, 5, op)),
            [Some(1), None, Some(2)]
        );
        follow_ups.completed(&read);
        assert_eq!([10, 9].map(|now| process_of(&mut follow_ups, now, &read)), [None, Some(3)]);
    }
}
