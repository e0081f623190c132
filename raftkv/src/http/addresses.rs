//! Where clients find the members, for the hint where the leader is and for carrying writes to it.
//!
//! Invariant: the table holds every node that may lead, including nodes that joined later. It holds the first members, and every
//! node that a configuration has since named with an address. A wrong address costs a client a detour, but never causes a wrong
//! answer.
//! Left out on purpose: forgetting. A removed node may still be named as the last known leader.
//! Reference: section 6.2 of the thesis on how clients find the leader.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use parking_lot::Mutex;

use crate::raft::io::NodeId;

/// The client addresses of all known members. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct AddressBook {
    /// The port of clients, the same on all members.
    port: u16,
    known: Arc<Mutex<BTreeMap<NodeId, IpAddr>>>,
}

impl AddressBook {
    pub(crate) fn new(port: u16, first: impl IntoIterator<Item = (NodeId, IpAddr)>) -> Self {
        let addresses = Self { port, known: Arc::default() };
        addresses.lock().extend(first);
        addresses
    }

    /// A configuration says where this node is.
    pub(crate) fn know(&self, node: NodeId, address: IpAddr) {
        self.lock().insert(node, address);
    }

    /// Where clients find this node.
    pub(crate) fn of(&self, node: NodeId) -> Option<SocketAddr> {
        self.lock().get(&node).map(|&address| SocketAddr::new(address, self.port))
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, BTreeMap<NodeId, IpAddr>> {
        self.known.lock()
    }
}
