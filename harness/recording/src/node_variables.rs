//! The environment variables that tell a program where the nodes are.

use std::collections::BTreeMap;

use cluster::cluster::Cluster;
use cluster::control::ClusterControl;
use stores::system::NodeId;

pub(crate) fn node_variables(cluster: &Cluster, nodes: u16, port: Option<u16>) -> BTreeMap<String, String> {
    let serving = cluster.system().facts().serving(nodes);
    let host = |node: &NodeId| cluster::hosts::node_address(*node).to_string();
    let address = |node: &NodeId| host(node) + &port.map(|port| format!(":{port}")).unwrap_or_default();
    let all = [
        ("NODES", Some(serving.iter().map(address).collect::<Vec<_>>().join(","))),
        ("HOSTS", Some(serving.iter().map(host).collect::<Vec<_>>().join(","))),
        ("PORT", port.map(|port| port.to_string())),
    ];
    let all = all.into_iter().filter_map(|(name, value)| Some((format!("RAFTCHECK_{name}"), value?)));
    let hosts = cluster.nodes().into_iter().chain(cluster.spares());
    all.chain(hosts.map(|node| (format!("RAFTCHECK_N{}", node.0), host(&node)))).collect()
}
