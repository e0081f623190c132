//! What a store on trial reports of itself: its roles and its status.

use std::collections::BTreeSet;

use events::reported::STATUS_NUMBERS;
use stores::obstacle::excerpt;
use stores::roles::RoleFacts;
use stores::system::NodeId;

use super::report::say;
use super::store::{ANSWER_LIMIT, Trial};

/// " of `meta`", or nothing in a store without roles.
pub(super) fn of_role(role: &RoleFacts) -> String {
    if role.name.is_empty() { String::new() } else { format!(" of `{}`", role.name) }
}

impl Trial {
    pub(super) fn nodes_of(&self, role: &RoleFacts) -> Vec<NodeId> {
        self.hosts()
            .filter(|node| self.facts.role_of(*node).is_some_and(|own| own.name == role.name))
            .collect()
    }

    /// Prints the roles, and what `status` finds at each node. Returns the mistakes.
    pub(super) async fn status(&self) -> Vec<String> {
        let mut mistakes = Vec::new();
        for role in &self.facts.roles {
            let nodes = self.nodes_of(role);
            let mut found = BTreeSet::new();
            if !role.name.is_empty() {
                let called = match role.is_backstage {
                    true if role.holds_data() => ", which holds the data",
                    true => "",
                    false => ", which clients call",
                };
                say("role", &format!("{}: {}{called}", role.name, stores::ids::list(&nodes)));
            }
            let stated = || STATUS_NUMBERS.iter().filter(|number| role.fields.contains(&number.field));
            let has_fields = role.has_shards || stated().next().is_some();
            let asked = if has_fields { nodes } else { Vec::new() };
            for node in asked {
                let Some(spec) = self.cluster.spec(node) else { continue };
                let view = self.system.observe_fresh(&spec, 4 * ANSWER_LIMIT).await.unwrap_or_default();
                let numbers =
                    stated().filter_map(|number| Some((number.key, (number.of_view)(&view)?.to_string())));
                let values: Vec<(&str, String)> =
                    numbers.chain(self.system.shard(node).map(|shard| ("group", excerpt(&shard)))).collect();
                found.extend(values.iter().map(|(name, _)| *name));
                let values: Vec<String> =
                    values.iter().map(|(name, value)| format!("{name} {value}")).collect();
                say(
                    "status",
                    &format!(
                        "{node}: {}",
                        if values.is_empty() { "nothing".to_owned() } else { values.join(", ") }
                    ),
                );
            }
            let absent = stated()
                .map(|number| number.key)
                .chain(role.has_shards.then_some("group"))
                .filter(|name| !found.contains(name));
            mistakes.extend(absent.map(|name| {
                format!("`status`{} finds no `{name}` at any node\n  to fix it: check its request. Write `{name}: /pointer` for JSON, or the text before the value", of_role(role))
            }));
        }
        mistakes
    }
}
