//! The nodes in which a signal can fail a call on a file, because the harness intercepts such calls and no tracer restarts them.
//!
//! A local disk never gives EINTR, so a correct store may exit for it. See `tracer/restart.rs`.

use serde::{Deserialize, Serialize};

use super::Cluster;
use super::node::NodeHost;
use crate::system::NodeId;

/// The name of the error, and its text as C and Go write it.
const EINTR: [&str; 3] = ["EINTR", "Interrupted system call", "interrupted system call"];

/// A node whose calls on files can fail with EINTR because of the harness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct InterruptibleNode {
    pub node: NodeId,
    /// Whether its output mentions that error.
    pub has_logged_eintr: bool,
}

impl std::fmt::Display for InterruptibleNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let got = if self.has_logged_eintr { "has logged" } else { "may have got" };
        write!(
            f,
            "{} {got} EINTR, which raftcheck can cause in the file calls of a node that it does not trace. Allow ptrace, and run \
             without a debugger, a leak sanitizer or RAFTCHECK_TRACER=off, or give the signal handlers SA_RESTART",
            self.node
        )
    }
}

impl NodeHost {
    fn interruptible(&self) -> Option<InterruptibleNode> {
        let is_intercepted = self.lock().as_ref().is_some_and(|process| process.is_intercepted());
        (is_intercepted && !self.was_always_traced())
            .then(|| InterruptibleNode { node: self.host(), has_logged_eintr: self.has_printed_any(&EINTR) })
    }
}

impl Cluster {
    /// The first such node that has logged EINTR, or else the first such node.
    pub fn interruptible_node(&self) -> Option<InterruptibleNode> {
        // The bundled stores and etcd need no tracer, because their signal handlers have `SA_RESTART`.
        if self.system.is_one_process() {
            return None;
        }
        self.nodes.iter().filter_map(NodeHost::interruptible).min_by_key(|node| !node.has_logged_eintr)
    }

    /// The first such node that has logged EINTR.
    pub fn interrupted_node(&self) -> Option<InterruptibleNode> {
        self.interruptible_node().filter(|node| node.has_logged_eintr)
    }
}
