//! The nodes in which a signal can fail a call on a file, because the harness intercepts such calls and no tracer restarts them.
//!
//! A local disk never gives EINTR, so a correct store may exit for it. See `tracer/restart.rs`.

use serde::{Deserialize, Serialize};

use super::Cluster;
use super::node::NodeHost;
use crate::tracer::RESTARTS_CALLS;
use stores::system::NodeId;

/// A node whose calls on files can fail with EINTR because of the harness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InterruptibleNode {
    pub node: NodeId,
    /// Whether it has logged that error, and no node has crashed without doing so.
    pub has_logged_eintr: bool,
    /// Whether it ran on ARM64, where the tracer cannot restart a call.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_on_arm64: bool,
}

impl std::fmt::Display for InterruptibleNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let node = self.node;
        let (how, remedy) = match self.is_on_arm64 {
            true => ("on ARM64", "run on x86-64, or install the store's signal handlers with SA_RESTART"),
            false => (
                "without the tracer",
                "allow ptrace, and run without a debugger, a leak sanitizer or RAFTCHECK_TRACER=off",
            ),
        };
        match self.has_logged_eintr {
            true => {
                write!(f, "{node} has logged EINTR, and a node crashed or stopped serving. It ran {how}")?
            }
            false => write!(f, "{node} ran {how}")?,
        }
        write!(f, ", so raftcheck may have made a call on a file fail with EINTR. To rule that out, {remedy}")
    }
}

impl NodeHost {
    fn is_interruptible(&self) -> bool {
        let is_intercepted = self.lock().as_ref().is_some_and(|process| process.is_intercepted());
        is_intercepted && !(RESTARTS_CALLS && self.was_always_traced())
    }

    fn has_logged_eintr(&self) -> bool {
        self.read_logs(false);
        self.tail().eintr.was_logged()
    }
}

impl Cluster {
    /// The node that matters most of those whose calls the harness may have interrupted.
    pub fn interruptible_node(&self) -> Option<InterruptibleNode> {
        // The bundled stores need no tracer, because their signal handlers have `SA_RESTART`.
        if self.system.is_one_process() {
            return None;
        }
        let interruptible = || self.nodes.iter().filter(|node| node.is_interruptible());
        let logging: Vec<&NodeHost> = interruptible().filter(|node| node.has_logged_eintr()).collect();
        let (node, has_logged_eintr) =
            match self.nodes.iter().find(|node| !node.tail().eintr.explains_all_failures()) {
                Some(crashed) => (crashed.is_interruptible().then_some(crashed)?, false),
                None => (logging.first().copied().or_else(|| interruptible().next())?, !logging.is_empty()),
            };
        Some(InterruptibleNode { node: node.host(), has_logged_eintr, is_on_arm64: !RESTARTS_CALLS })
    }
}
