//! Hosts that have got another address.
//!
//! Invariant: for its peers, the old address of such a host is gone for good. Clients and the harness go on using the first address,
//! which their own host translates, as the address of a Kubernetes service stays while that of its pod changes.

use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;

use super::{CLIENTS, CLIENTS_MAC, CONTROL, Hosts, INTERFACE, PREFIX, ids, node_address, node_mac};
use crate::netlink::nftables::{DESTINATION, NftBatch, NftComparison, NftTable, Nftables, REGISTER};
use crate::netlink::route::{RouteSocket, index_of};
use stores::system::NodeId;

const CHAIN: &str = "moved";
/// The third byte of an address counts the moves of its host. 255 belongs to the clients.
const MOVES_MAX: u8 = 254;

/// The present address of each host that has moved.
#[derive(Clone, Debug, Default)]
pub(super) struct MovedHosts(BTreeMap<NodeId, Ipv4Addr>);

impl MovedHosts {
    fn address(&self, node: NodeId) -> Ipv4Addr {
        self.0.get(&node).copied().unwrap_or_else(|| node_address(node))
    }
}

fn address_after(old: Ipv4Addr) -> Ipv4Addr {
    let [first, second, moves, host] = old.octets();
    Ipv4Addr::new(first, second, moves % MOVES_MAX + 1, host)
}

impl Hosts {
    /// The address that the host of a node has now.
    pub(crate) fn address(&self, node: NodeId) -> Ipv4Addr {
        self.moved.lock().address(node)
    }

    /// Gives the host of a node a new address, and returns it. If the kernel has no NAT, nothing is changed.
    pub(crate) fn change_address(&self, node: NodeId) -> io::Result<Ipv4Addr> {
        let host = self.node(node).ok_or(io::ErrorKind::NotFound)?;
        let mut moved = self.moved.lock();
        let old = moved.address(node);
        let new = address_after(old);
        let mut after = moved.clone();
        after.0.insert(node, new);

        let add_neighbour = || RouteSocket::open()?.add_neighbour(index_of(INTERFACE)?, new, node_mac(node));
        let others = || ids(self.nodes.len() as u16).filter(|other| *other != node);
        self.clients.run(add_neighbour)?;
        others().filter_map(|other| self.node(other)).try_for_each(|other| other.run(add_neighbour))?;
        self.clients.run(|| translate(&moved, &after)).map_err(|error| {
            io::Error::new(error.kind(), format!("the kernel needs NAT in nftables (nft_nat): {error}"))
        })?;
        *moved = after.clone();

        host.run(|| {
            let mut netlink = RouteSocket::open()?;
            let index = index_of(INTERFACE)?;
            netlink.delete_address(index, old, PREFIX)?;
            netlink.add_address(index, new, PREFIX)?;
            netlink.add_neighbour(index, CLIENTS, CLIENTS_MAC)?;
            netlink.add_neighbour(index, CONTROL, CLIENTS_MAC)?;
            others().try_for_each(|other| netlink.add_neighbour(index, after.address(other), node_mac(other)))
        })?;
        Ok(new)
    }
}

/// Replaces the translations of the calling thread's host, at one instant.
fn translate(before: &MovedHosts, after: &MovedHosts) -> io::Result<()> {
    let mut batch = NftBatch::new(NftTable::Ip);
    if before.0.is_empty() {
        batch.add_table();
        batch.add_output_nat_chain(CHAIN);
    } else {
        batch.clear_chain(CHAIN);
    }
    for (node, address) in &after.0 {
        batch.add_rule(CHAIN, |rule| {
            rule.load_header(DESTINATION, REGISTER);
            rule.compare(REGISTER, NftComparison::Is, &node_address(*node).octets());
            rule.load_value(&address.octets(), REGISTER);
            rule.translate_destination(REGISTER);
        });
    }
    Nftables::open()?.commit(batch)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_never_gets_its_first_address_or_one_of_the_clients() {
        for first in [NodeId(1), NodeId(2)].map(node_address) {
            let mut later =
                std::iter::successors(Some(first), |old| Some(address_after(*old))).skip(1).take(600);
            assert!(later.all(|address| ![first, CLIENTS, CONTROL].contains(&address)));
        }
    }
}
