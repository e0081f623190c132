//! The links of nodes in both directions.

use cluster::control::{Endpoint, Link};
use stores::system::NodeId;
use vocabulary::params::{Params, Setting, SettingType};

use crate::settings;

/// The other ends of a node's links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkScope {
    Nodes,
    Clients,
    /// Both the other nodes and the clients.
    All,
}

impl LinkScope {
    /// The setting `links`.
    pub(crate) const SETTING: Setting = Setting {
        name: "links",
        kind: SettingType::Word(&["nodes", "clients", "all"]),
        default: Some("nodes"),
        doc: "The links of the target: to the other nodes, to the clients, or all.",
    };

    /// The other ends of the links, where `all` are the nodes.
    pub(crate) fn endpoints(self, all: &[NodeId]) -> Vec<Endpoint> {
        let nodes = all.iter().map(|node| Endpoint::Node(*node));
        match self {
            LinkScope::Nodes => nodes.collect(),
            LinkScope::Clients => vec![Endpoint::Clients],
            LinkScope::All => nodes.chain([Endpoint::Clients]).collect(),
        }
    }

    /// Reads the setting `links` for a cluster of this many nodes.
    pub(crate) fn read(params: &Params, nodes: usize) -> Result<Self, String> {
        match settings::text(params, "links")? {
            "nodes" if nodes < 2 => Err("`links: nodes` needs 2 nodes".to_owned()),
            "nodes" => Ok(LinkScope::Nodes),
            "clients" => Ok(LinkScope::Clients),
            "all" => Ok(LinkScope::All),
            other => Err(format!("`links` is `nodes`, `clients` or `all`, not `{other}`")),
        }
    }
}

/// Both directions of the links of these nodes, each once, in order.
pub(crate) fn links_of(chosen: &[NodeId], all: &[NodeId], scope: LinkScope) -> Vec<Link> {
    let others = scope.endpoints(all);
    let chosen = chosen.iter().map(|node| Endpoint::Node(*node));
    let pairs = chosen.flat_map(|node| others.iter().map(move |other| (node, *other)));
    let links = pairs.filter(|(node, other)| node != other);
    let both = links.flat_map(|(from, to)| [Link { from, to }, Link { from: to, to: from }]);
    both.collect::<std::collections::BTreeSet<Link>>().into_iter().collect()
}
