//! Several versions of one store in one cluster: which nodes run which.
//!
//! Invariant: a node keeps its version from one start to the next, until a start names another one. The same version also edits
//! the node's files, because a newer program might leave them in a format that the node cannot read.

use std::collections::BTreeMap;

use stores::system::NodeId;
pub use stores::version::OWN;
use stores::version::Version;

/// The versions that nodes can run.
#[derive(Clone, Debug, Default)]
pub struct Programs {
    /// Other versions of the store, by name.
    pub others: BTreeMap<String, Version>,
    /// The versions that these nodes run first. The rest runs the system's own.
    pub first: BTreeMap<NodeId, String>,
}
