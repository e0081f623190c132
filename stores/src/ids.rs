//! Names and types that everything about nodes is built from. Stands on nothing.

use std::fmt;
use std::future::Future;
use std::net::Ipv4Addr;
use std::pin::Pin;

use serde::{Deserialize, Serialize};

/// A future that can be boxed into a trait object.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The address that the harness watches nodes from, and asks them for something. The network of a run gives it to the host
/// of the clients, and no fault ever cuts its links.
pub const CONTROL: Ipv4Addr = Ipv4Addr::new(10, 77, 255, 2);

/// A node of the cluster, counted from 1. Its name is `n1`, `n2`...
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeId(pub u16);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// The names of these nodes, for a message: "n1 n2 n5".
pub fn list(nodes: &[NodeId]) -> String {
    nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ")
}
