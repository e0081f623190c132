//! The interface of a family of faults. All faults of a family do the same kind of thing, and are undone alike.

use cluster::control::{ClusterControl, LinkStats};
use cluster::disk::DiskStats;
use serde::{Deserialize, Serialize};
use stores::system::{BoxFuture, NodeId};

use crate::outcome::{Effect, Injection, NotUndone, Undone};

/// An undoing that is under way.
pub(crate) type Undoing<'a> = BoxFuture<'a, Result<Undone, NotUndone>>;

/// The target of one family of faults.
pub(crate) trait Family: Sync {
    /// One line for the status and the report.
    fn describe(&self) -> String;

    /// Describes the target without the words that would only repeat the name of its fault.
    fn describe_after(&self, _fault: &str) -> String {
        self.describe()
    }

    /// The nodes whose processes the fault holds. No other fault may hold them meanwhile.
    fn processes(&self) -> &[NodeId] {
        &[]
    }

    /// How many nodes cannot take part at one time because of the fault, at most. A node that is only slow takes part.
    fn takes_out(&self) -> usize {
        self.processes().len()
    }

    /// The nodes that `target: healed` means after this fault.
    fn touched(&self) -> Vec<NodeId> {
        self.processes().to_vec()
    }

    /// Whether the fault can still end a node after it was undone. A program may need time to exit after an error.
    fn may_crash_late(&self) -> bool {
        false
    }

    /// Reads the counters that [`Family::effect`] compares with.
    fn before(&self, _control: &dyn ClusterControl) -> Before {
        Before::default()
    }

    /// Installs the fault, and checks that it is in place.
    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection>;

    /// Says whether the fault did anything. It is still in place when this is called.
    fn effect(&self, before: &Before, control: &dyn ClusterControl) -> Effect;

    /// Moves the cluster towards its baseline from any state. A second call changes nothing.
    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a>;
}

/// The counters of links and disks before a fault was installed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Before {
    /// The counters of each link of the target, in the target's order.
    pub(super) frames: Vec<LinkStats>,
    /// The counters of each disk of the target, in the target's order.
    pub(super) disks: Vec<DiskStats>,
}
