//! The name and the switches of a design, and their values at one node.

use raftkv::host::Host;
use raftkv::raft::io::NodeId;

/// A design that a suite can name.
pub struct DesignKind {
    pub name: &'static str,
    pub summary: &'static str,
    /// The functions of clients, as histories name them.
    pub functions: &'static [&'static str],
    /// Whether a node can lead, and can be told to campaign.
    pub has_leader: bool,
    pub switches: &'static [Switch],
    pub(crate) start: fn(Setup, Host) -> Result<(), String>,
}

/// A choice within a design.
pub struct Switch {
    pub name: &'static str,
    /// The first value is the default, and is safe.
    pub values: &'static [&'static str],
    pub doc: &'static str,
}

/// The functions of a design that applies commands to the store of `raftkv`.
pub(crate) const STORE_FUNCTIONS: &[&str] =
    &["read", "write", "cas", "delete", "append", "add", "members", "increment"];

impl DesignKind {
    /// Says why a switch does not take a value.
    pub fn check(&self, name: &str, value: &str) -> Result<(), String> {
        let switch = self
            .switches
            .iter()
            .find(|switch| switch.name == name)
            .ok_or_else(|| format!("{} has no rule `{name}`", self.name))?;
        switch
            .values
            .contains(&value)
            .then_some(())
            .ok_or_else(|| format!("`{name}` is one of {}", switch.values.join(", ")))
    }

    pub(crate) fn setup(&self, id: NodeId, members: Vec<NodeId>, rules: &[String]) -> Result<Setup, String> {
        let mut values = Vec::new();
        for rule in rules {
            let (name, value) =
                rule.split_once('=').ok_or_else(|| format!("--rule {rule}: expected NAME=VALUE"))?;
            self.check(name, value)?;
            values.push((name.to_owned(), value.to_owned()));
        }
        Ok(Setup { id, members, values })
    }
}

/// The fixed facts of one node.
pub(crate) struct Setup {
    pub(crate) id: NodeId,
    /// All nodes, in the order of their ids.
    pub(crate) members: Vec<NodeId>,
    values: Vec<(String, String)>,
}

impl Setup {
    pub(crate) fn rule(&self, switch: &Switch) -> &str {
        self.values.iter().rfind(|(name, _)| name == switch.name).map_or(switch.values[0], |(_, value)| value)
    }

    pub(crate) fn majority(&self) -> usize {
        self.members.len() / 2 + 1
    }

    pub(crate) fn others(&self) -> Vec<NodeId> {
        self.members.iter().copied().filter(|member| *member != self.id).collect()
    }
}
