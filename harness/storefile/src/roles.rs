//! `nodes:` and `roles:` of a store file.
//!
//! Invariant: each role is read as if the file had only that kind of node. Its keys lie over those at the top that it inherits.

use stores::described::NodeRole;
use util::suggest;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::{Count, count};
use yaml::key::{Key, key, keys};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::forms::Port;
use super::known::can_be_a_name;
use super::node;
use super::values::entries;

/// The most nodes of a cluster.
pub const NODES_MAX: u64 = 32;

keys! {
    /// The keys that only a role has.
    pub(crate) fn role_keys;

    /// How many nodes have this role. The last role gets the rest.
    const NODES: Key<Count> = key("nodes", Count(1, NODES_MAX));

    /// The port for its requests. A role that clients call has their port by default.
    const PORT: Key<Port> = key("port", Port);
}

/// Maps whose entries add up.
pub(crate) const MERGED: [&str; 4] = ["lists", "files", "environment", "actions"];

/// A role, with all keys that hold for its nodes.
pub(crate) struct RoleKeys {
    pub(crate) name: String,
    /// `None`: the rest.
    pub(crate) nodes: Option<u16>,
    pub(crate) port: Option<u16>,
    pub(crate) is_backstage: bool,
    pub(crate) keys: YamlNode,
}

/// The roles under `entry`, which inherit keys of `store`. `called` is `role` of the client.
pub(crate) fn read(
    entry: Option<&MapEntry>,
    store: &mut Fields<'_>,
    called: Option<&YamlNode>,
    out: &mut Diagnostics,
) -> Vec<RoleKeys> {
    let given = entries(entry, "roles: { meta: { nodes: 3, start: ... }, db: { start: ... } }", out);
    let names: Vec<&str> = given.iter().map(|role| role.key.as_str()).collect();
    let called: Vec<&str> = match called {
        Some(called) => items(called).iter().filter_map(|item| named(item, &names, out)).collect(),
        None => names.last().copied().into_iter().collect(),
    };
    if given.is_empty() {
        return Vec::new();
    }
    let inherited: Vec<&MapEntry> = node::node_keys().iter().filter_map(|key| store.take(key.name)).collect();
    let role = |(at, role): (usize, &MapEntry)| {
        if !can_be_a_name(&role.key) || ["all", "members", "others", "first"].contains(&role.key.as_str()) {
            let help = "use lower-case letters, digits, `-` and `_`, and none of `all`, `members`, `others` and `first`";
            out.push(
                Diagnostic::new(role.key_place.clone(), format!("a role cannot be called `{}`", role.key))
                    .help(help),
            );
        }
        let mut fields =
            Fields::new(&role.value, format!("the role `{}`", role.key), out)?.at(role.key_place.clone());
        if at + 1 < given.len() {
            NODES.require(&mut fields, "nodes: 3", out);
        }
        let is_backstage = !called.contains(&role.key.as_str());
        let inherits = |entry: &&&MapEntry| !is_backstage || node::is_inherited_by_all(&entry.key);
        Some(RoleKeys {
            name: role.key.clone(),
            nodes: NODES.read(&mut fields, out).map(|nodes| nodes as u16),
            port: PORT.read(&mut fields, out),
            is_backstage,
            keys: YamlNode {
                place: role.key_place.clone(),
                value: merged(&role.value, inherited.iter().filter(inherits).copied()),
            },
        })
    };
    given.iter().enumerate().filter_map(role).collect()
}

/// The role that `entry` names. Without one, it is the only role with a `leader`, if clients call none that has one.
pub(crate) fn data_role(
    entry: Option<&MapEntry>,
    root: &YamlNode,
    roles: &[NodeRole],
    out: &mut Diagnostics,
) -> Option<String> {
    if let Some(entry) = entry {
        let names = Vec::from_iter(roles.iter().map(|role| role.name.as_str()));
        return named(&entry.value, &names, out).map(str::to_owned);
    }
    let with_leader = Vec::from_iter(roles.iter().filter(|role| role.description.leader.is_some()));
    match with_leader[..] {
        _ if with_leader.iter().any(|role| !role.is_backstage) => None,
        [] => None,
        [only] => Some(only.name.clone()),
        [.., last] => {
            let place = root.entry("roles").map_or(&root.place, |entry| &entry.key_place);
            out.warn(
                Diagnostic::new(place.clone(), "several roles have a `leader`, and clients call none of them")
                    .help(format!("name the one that holds the data, as in `data-role: {}`. Until then, no fault aims at the leader", last.name)),
            );
            None
        }
    }
}

/// The name of one of these roles.
pub(crate) fn named<'n>(node: &'n YamlNode, names: &[&str], out: &mut Diagnostics) -> Option<&'n str> {
    let name = scalar(node, "the name of a role", out)?.text.as_str();
    if !names.contains(&name) {
        let help = if names.is_empty() {
            "the file has no `roles`".to_owned()
        } else {
            format!("it is {}", suggest::one_of(names))
        };
        out.push(Diagnostic::new(node.place.clone(), format!("there is no role `{name}`")).help(help));
    }
    Some(name)
}

fn merged<'n>(role: &YamlNode, inherited: impl Iterator<Item = &'n MapEntry>) -> YamlValue {
    let mut all = if let YamlValue::Map(own) = &role.value { own.clone() } else { Vec::new() };
    let is_command = |entry: &MapEntry| entry.key == "start" || entry.key == "services";
    let has_command = all.iter().any(is_command);
    for entry in inherited.filter(|entry| !(has_command && is_command(entry))) {
        match (
            all.iter_mut().find(|own| own.key == entry.key).map(|own| &mut own.value.value),
            &entry.value.value,
        ) {
            (None, _) => all.push(entry.clone()),
            (Some(YamlValue::Map(own)), YamlValue::Map(more)) if MERGED.contains(&entry.key.as_str()) => {
                let new: Vec<MapEntry> =
                    more.iter().filter(|entry| own.iter().all(|own| own.key != entry.key)).cloned().collect();
                own.extend(new);
            }
            _ => {}
        }
    }
    YamlValue::Map(all)
}

/// The nodes of all roles but the last, which gets the rest.
fn fixed_nodes(roles: &[RoleKeys]) -> u16 {
    roles.iter().rev().skip(1).filter_map(|role| role.nodes).fold(0, u16::saturating_add)
}

/// Reads a number of nodes that is enough for all roles.
pub(crate) fn size(node: &YamlNode, roles: &[RoleKeys], out: &mut Diagnostics) -> Option<u16> {
    let size = count(node, NODES.name, 1, NODES_MAX, out)? as u16;
    let Some(last) = roles.last().filter(|_| size <= fixed_nodes(roles)) else { return Some(size) };
    out.push(Diagnostic::new(
        node.place.clone(),
        format!("{size} nodes leave none for the role `{}`", last.name),
    ));
    None
}

/// The sizes of clusters that make sense. Without `nodes`, that is the sum of the roles.
pub(crate) fn sizes(entry: Option<&MapEntry>, roles: &[RoleKeys], out: &mut Diagnostics) -> Vec<u16> {
    let fixed = fixed_nodes(roles);
    let sum = roles.last().and_then(|last| last.nodes).map(|nodes| fixed.saturating_add(nodes));
    let Some(entry) = entry else {
        let sum = sum.or(roles.last().map(|_| fixed.saturating_add(3)));
        if let Some((sum, last)) = sum.zip(roles.last()).filter(|(sum, _)| u64::from(*sum) > NODES_MAX) {
            out.push(Diagnostic::new(
                last.keys.place.clone(),
                format!("the roles have {sum} nodes, and a cluster has at most {NODES_MAX}"),
            ));
        }
        return Vec::from_iter(sum);
    };
    let mut sizes = Vec::new();
    for item in items(&entry.value) {
        let Some(size) = size(item, roles, out) else { continue };
        if let Some(sum) = sum.filter(|sum| sizes.is_empty() && *sum != size) {
            let message = format!("the roles have {sum} nodes together, not {size}");
            out.push(
                Diagnostic::new(item.place.clone(), message)
                    .help("leave `nodes` out of the last role: it then gets the rest"),
            );
        }
        sizes.push(size);
    }
    sizes
}
