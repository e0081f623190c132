//! Puts the commands and client programs of a store file into the sandbox of a cluster.
//!
//! Invariant: a command under `run` acts on the files of its node as the node itself does, so its `sync` reaches the node's disk.

use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Weak;

use stores::system::NodeHosts;

use super::node::NodeHost;
use crate::calls::{self, CallHandler};
use crate::layer::Layer;
use crate::quota::Quotas;

/// The hosts of a cluster by their addresses.
pub(super) struct CommandHosts {
    pub(super) nodes: Weak<[NodeHost]>,
    pub(super) clients: Weak<Layer>,
    pub(super) shared_folder: PathBuf,
    /// `None` if no system call can be intercepted.
    pub(super) quotas: Option<Quotas>,
}

fn gone() -> io::Error {
    io::Error::other("the cluster is gone")
}

impl NodeHosts for CommandHosts {
    fn shared_folder(&self) -> Option<&Path> {
        Some(&self.shared_folder)
    }

    fn enter_as_client(&self, command: &mut Command) -> io::Result<()> {
        self.clients.upgrade().ok_or_else(gone)?.enter(command)?;
        self.quotas.clone().map_or(Ok(()), |quotas| calls::intercept(command, vec![Box::new(quotas)]))
    }

    fn enter(&self, address: IpAddr, command: &mut Command) -> io::Result<()> {
        let nodes = self.nodes.upgrade().ok_or_else(gone)?;
        let found =
            nodes.iter().map(|node| (node, node.spec(&nodes))).find(|(_, spec)| spec.address == address);
        let (node, spec) =
            found.ok_or_else(|| io::Error::other(format!("no host has the address {address}")))?;
        node.machine.enter(command)?;
        let Some(quotas) = self.quotas.clone() else { return Ok(()) };
        let mut handlers: Vec<Box<dyn CallHandler>> = vec![Box::new(quotas)];
        // A twin may use the data of another host.
        if let Some(disk) =
            nodes.iter().find(|host| host.data_dir() == spec.data_dir).and_then(NodeHost::own_disk)
        {
            handlers.push(Box::new(disk.cache_calls()));
        }
        calls::intercept(command, handlers)
    }
}
