//! The nodes that only a store file can name for a cell: those of one of its roles, and those that an upgrade changes.

use stores::system::NodeId;

use crate::NotTested;
use crate::entries::SystemEntry;
use crate::model::SystemUse;
use crate::scenario::{Situation, Versions};

/// The nodes of the role that the cell is about.
pub(super) const ROLE: &str = "Role";
/// The nodes that begin with the old version.
pub(super) const UPGRADED: &str = "Upgraded";

/// The nodes of a role in a cluster of this size.
pub(super) fn of_role(name: &str, store: &SystemEntry, size: u16) -> Result<Vec<NodeId>, NotTested> {
    let has_role = |node: &NodeId| store.facts.role_of(*node).is_some_and(|role| role.name == name);
    let nodes = Vec::from_iter((1..=size).map(NodeId).filter(has_role));
    if nodes.is_empty() {
        Err(NotTested::Unsupported { why: format!("the store file has no role `{name}`") })
    } else {
        Ok(nodes)
    }
}

/// The nodes whose start differs in the old version. `system` is the store with its settings.
pub(super) fn of_upgrade(
    situation: &Situation,
    store: &SystemEntry,
    system: &SystemUse,
) -> Result<Vec<NodeId>, NotTested> {
    let old = store
        .old_version
        .as_ref()
        .filter(|old| !system.is_own_version(old))
        .ok_or(NotTested::NoOldVersion)?;
    let nodes = system.nodes_with(old);
    let why = match situation.versions {
        Some(Versions::Downgrade) if store.facts.upgrade.is_one_way => {
            "the store file says `downgrade: false`"
        }
        Some(Versions::Mixed) if !nodes.iter().any(|node| store.facts.holds_data(*node)) => {
            "the upgrade changes no node that holds the data"
        }
        _ => return Ok(nodes),
    };
    Err(NotTested::unsupported(why))
}

/// The step that binds a name to these nodes.
pub(super) fn step(name: &str, nodes: &[NodeId]) -> String {
    format!("let: {{ {name}: \"{{{}}}\" }}", Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(", "))
}
