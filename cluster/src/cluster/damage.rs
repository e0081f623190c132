//! The harm that outlasts a fault: damaged data, and errors that a process may remember until its restart.
//!
//! Invariant: a node with damaged data may refuse to start, and may stop at any later time, because it may read the damaged part late. A power
//! failure is no damage: a store must cope with the loss of what it has not synced.

use std::sync::atomic::Ordering;

use super::Cluster;
use super::node::NodeHost;
use stores::edit::DataEdit;
use stores::system::NodeId;

impl NodeHost {
    pub(super) fn note_damage(&self) {
        self.was_edited.store(true, Ordering::SeqCst);
    }

    pub(super) fn is_damaged(&self) -> bool {
        let has_flipped_writes = self.disk.as_ref().is_some_and(|disk| disk.state().stats.flipped > 0);
        has_flipped_writes || self.was_edited.load(Ordering::SeqCst)
    }
}

impl Cluster {
    /// Whether a fault has corrupted, removed or replaced data that this node had stored.
    pub fn is_damaged(&self, node: NodeId) -> bool {
        self.node(node).is_ok_and(NodeHost::is_damaged)
    }

    /// Whether the latest process of this node has got an error from its disk.
    pub fn has_met_disk_error(&self, node: NodeId) -> bool {
        self.node(node).is_ok_and(|host| {
            host.disk_errors() > host.disk_errors_at_start.load(Ordering::SeqCst)
                || host.lock().as_ref().is_some_and(|process| process.has_met_error())
        })
    }

    /// Whether the running process of this node may have been refused descriptors or memory.
    pub fn was_limited(&self, node: NodeId) -> bool {
        self.node(node).ok().and_then(NodeHost::running).is_some_and(|process| process.was_limited())
    }

    pub(super) fn note_data_edit(&self, node: &NodeHost, edit: &DataEdit) {
        let is_spare = self.members.iter().all(|(member, _)| *member != node.host());
        match edit {
            DataEdit::Save { .. } => {}
            // A node that is no member is emptied in order to join as a new one.
            DataEdit::Wipe if is_spare || node.is_outside.load(Ordering::SeqCst) => {
                node.was_edited.store(false, Ordering::SeqCst);
            }
            _ => node.note_damage(),
        }
    }
}
