//! The operations that a fault may use on a cluster: the whole surface between `nemesis` and `cluster`.
//!
//! A trait, so that the choice, the ledger and the undoing of faults are tested on a model of a cluster, without
//! processes.

use std::time::{Duration, Instant};

use crate::clock::{ClockFamily, ClockSetting, ClockState};
use crate::disk::{DiskEdit, DiskFault, DiskState};
use crate::limits::{LimitState, Limits};
pub use crate::links::{Connections, Endpoint, Link, LinkRule, LinkStats, Shaping, Transmission};
use crate::points::{ArmedCrashPoint, CrashPointHit};
pub use crate::process_state::{NodeSignal, ProcessState};
use crate::programs::OWN;
use crate::stalls::{Stall, StalledPlace};
use crate::start::{StartAs, StartOutcome};
use stores::edit::{DataEdit, FileEdit};
use stores::order::Order;
use stores::system::{BoxFuture, NodeId, View};

use serde::{Deserialize, Serialize};

use stores::action::ActionCall;
pub use stores::error::ControlError;

/// How often a node has exited after it had been added as a member, and before it first answered as one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewMemberExits {
    pub node: NodeId,
    pub count: u32,
}

impl std::fmt::Display for NewMemberExits {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let times = if self.count == 1 { "once".to_owned() } else { format!("{} times", self.count) };
        write!(f, "After it had been added as a member, {} exited {times}", self.node)
    }
}

/// Everything that a fault can do to a running cluster.
pub trait ClusterControl: Send + Sync {
    /// The nodes of the initial cluster, in the order of their ids.
    fn nodes(&self) -> Vec<NodeId>;

    /// The spare hosts, in the order of their ids. Every method that takes a node takes them as well.
    fn spares(&self) -> Vec<NodeId> {
        Vec::new()
    }

    /// Replaces the rules of these links, all at one instant, and returns that instant: every frame that the switch
    /// takes up after it obeys all of the new rules. Links that are not listed keep theirs.
    fn set_links(&self, rules: &[(Link, LinkRule)]) -> Result<Instant, ControlError>;

    fn link(&self, link: Link) -> (LinkRule, LinkStats);

    fn process(&self, node: NodeId) -> ProcessState;

    /// The names of the node's processes that are not stopped. A paused node has none.
    fn awake(&self, node: NodeId) -> Vec<String> {
        let _ = node;
        Vec::new()
    }

    /// The programs that have exited because of a disk error or a limit while the node's first process went on, and that the node
    /// has not started again by itself.
    fn lost_servers(&self, node: NodeId) -> Vec<String> {
        let _ = node;
        Vec::new()
    }

    /// Whether the node was asked to stop, and still runs.
    fn is_shutting_down(&self, node: NodeId) -> bool {
        let _ = node;
        false
    }

    /// What [`NodeSignal::Terminate`] does to this node: "SIGTERM".
    fn stop_method(&self, _node: NodeId) -> String {
        "SIGTERM".to_owned()
    }

    /// The line of its output that says best why a node has exited.
    fn crash_message(&self, _node: NodeId) -> Option<String> {
        None
    }

    /// Sends a signal to all processes of the node. For `Pause` and `Resume` returns once the kernel shows the new
    /// state, for `Kill` once they are gone and reaped.
    fn signal(&self, node: NodeId, signal: NodeSignal) -> BoxFuture<'_, Result<(), ControlError>>;

    /// Waits until the node is gone; false if its first process still exists after `timeout`. Other processes that outlive it
    /// after SIGTERM are killed then.
    fn wait_down(&self, node: NodeId, timeout: Duration) -> BoxFuture<'_, bool>;

    /// Starts a node that is down, on its old data directory.
    fn start(&self, node: NodeId) -> BoxFuture<'_, Result<(), ControlError>>;

    /// The rules of its own that a node is started under, beside those of all nodes.
    fn own_rules(&self, node: NodeId) -> Vec<(String, String)> {
        let _ = node;
        Vec::new()
    }

    /// The name of the program that a node runs.
    fn program(&self, node: NodeId) -> String {
        let _ = node;
        OWN.to_owned()
    }

    /// The names of all versions that this node can run.
    fn programs(&self, _node: NodeId) -> Vec<String> {
        vec![OWN.to_owned()]
    }

    /// Starts a stopped node or a spare host with the options in `how`. Waits until it answers or exits, at
    /// most for `timeout`.
    fn start_as(
        &self,
        node: NodeId,
        how: StartAs,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<StartOutcome, ControlError>> {
        let _ = (how, timeout);
        let why = format!("{node} cannot be started otherwise than before");
        Box::pin(async move { Err(ControlError::Unsupported(why)) })
    }

    /// Edits the data of a node that is down by its files alone and returns the proof that it did something.
    fn edit_data(&self, node: NodeId, edit: DataEdit) -> BoxFuture<'_, Result<String, ControlError>> {
        let why = format!("{node} cannot be changed to one {edit}");
        Box::pin(async move { Err(ControlError::Unsupported(why)) })
    }

    /// The files of a node that hold data, relative to its data directory and sorted.
    fn data_files(&self, node: NodeId) -> BoxFuture<'_, Result<Vec<String>, ControlError>> {
        Box::pin(
            async move { Err(ControlError::Unsupported(format!("the files of {node} cannot be listed"))) },
        )
    }

    /// Gives a node that is down a new address for good, and returns the proof. Its name resolves to that address from then on.
    fn change_address(&self, node: NodeId) -> BoxFuture<'_, Result<String, ControlError>> {
        Box::pin(async move { Err(ControlError::Unsupported(format!("the address of {node} is fixed"))) })
    }

    /// Edits the files of a node that is down and returns the proof that it did something.
    fn edit(&self, node: NodeId, edit: FileEdit) -> BoxFuture<'_, Result<String, ControlError>>;

    /// The state that a node reports; `None` if it does not answer within `timeout`, or cannot be asked.
    fn look(&self, node: NodeId, timeout: Duration) -> BoxFuture<'_, Option<View>> {
        let _ = (node, timeout);
        Box::pin(async { None })
    }

    /// Asks a running node for something that it offers to its operators, and returns what it answered.
    fn order(&self, node: NodeId, order: Order) -> BoxFuture<'_, Result<String, ControlError>>;

    /// Carries out an action of the store file at a running node, and returns what it answered.
    fn act(&self, node: NodeId, call: ActionCall) -> BoxFuture<'_, Result<String, ControlError>> {
        Box::pin(
            async move { Err(ControlError::Unsupported(format!("{node} has no action `{}`", call.name))) },
        )
    }

    /// Whether the last action `backup` was completed. It waits for one that is under way.
    fn has_backup(&self) -> BoxFuture<'_, bool> {
        Box::pin(async { false })
    }

    /// Arms crash points from now on, also for later starts of the nodes.
    fn arm_crash_point(&self, _armed: &ArmedCrashPoint) -> Result<(), ControlError> {
        Err(ControlError::Unsupported("this cluster has no crash points".to_owned()))
    }

    /// Disarms crash points, and returns their hits. The nodes that it has killed are started again by then.
    fn disarm_crash_point<'a>(&'a self, _armed: &'a ArmedCrashPoint) -> BoxFuture<'a, Vec<CrashPointHit>> {
        Box::pin(async { Vec::new() })
    }

    /// Stalls threads from now on, also in later starts of the nodes. Returns the proof.
    fn begin_stall<'a>(&'a self, _stall: &'a Stall) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(async {
            Err(ControlError::Unsupported("the threads of these nodes cannot be stalled".to_owned()))
        })
    }

    /// Stalls no further thread. Those that are held go on at their time.
    fn end_stall(&self, _stall: &Stall) {}

    /// The places at which this fault has stalled a thread so far.
    fn stalled(&self, _stall: &Stall) -> Vec<StalledPlace> {
        Vec::new()
    }

    /// The shard that a node has last named as its own.
    fn shard(&self, _node: NodeId) -> Option<String> {
        None
    }

    /// Says whether a node has left its cluster, or is leaving or joining it. Meanwhile each of its processes may exit by itself.
    fn set_outside(&self, _node: NodeId, _is_outside: bool) {}

    /// Notes for the record of the run that a node has exited after it had been added as a member.
    fn note_exits_of_new_member(&self, _exits: NewMemberExits) {}

    /// See [`Self::set_outside`]. Only the fault that takes such a node back should start it.
    fn is_outside(&self, _node: NodeId) -> bool {
        false
    }

    /// Replaces what is wrong with a node's disk, and returns the instant from which on it is. Requests that wait are let
    /// go if nothing has to wait any more.
    fn set_disk(&self, node: NodeId, fault: DiskFault) -> Result<Instant, ControlError> {
        let _ = fault;
        Err(no_disk(node))
    }

    /// A node's disk; `None` if its data lies on a plain directory.
    fn disk(&self, node: NodeId) -> Option<DiskState> {
        let _ = node;
        None
    }

    /// Edits the disk of a node that is down and returns the proof that it did something. The seed is for what is
    /// random in it.
    fn edit_disk(
        &self,
        node: NodeId,
        edit: DiskEdit,
        seed: u64,
    ) -> BoxFuture<'_, Result<String, ControlError>> {
        let _ = (edit, seed);
        Box::pin(async move { Err(no_disk(node)) })
    }

    /// Changes a family of the node's clocks, also while the node is down, and returns the instant from which on every
    /// process of the node sees the change.
    fn set_clock(
        &self,
        _node: NodeId,
        _family: ClockFamily,
        _setting: &ClockSetting,
    ) -> Result<Instant, ControlError> {
        Err(ControlError::Unsupported("the nodes of this cluster have no clocks of their own".to_owned()))
    }

    /// Replaces the limits of a running node, and returns the instant from which on they hold. They end with its process.
    fn set_limits(&self, node: NodeId, limits: Limits) -> Result<Instant, ControlError> {
        let _ = limits;
        Err(ControlError::Unsupported(format!("the resources of {node} cannot be limited")))
    }

    /// The limits of a node and what they did; none if it is down.
    fn limits(&self, node: NodeId) -> LimitState {
        let _ = node;
        LimitState::default()
    }

    /// The state of one family of the node's clocks; `None` if the node uses the host's clocks.
    fn clock(&self, _node: NodeId, _family: ClockFamily) -> Option<ClockState> {
        None
    }
}

pub(crate) fn no_disk(node: NodeId) -> ControlError {
    ControlError::Unsupported(format!(
        "the data of {node} lies on a plain directory, not on a disk that fails"
    ))
}
