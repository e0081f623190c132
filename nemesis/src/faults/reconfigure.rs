//! Restarts nodes with other [rules](../raft/rules.md) until the fault ends.
//!
//! ```yaml
//! - reconfigure: { target: minority, rules: [pre_vote=off, check_quorum=off], for: 2s..5s }
//! ```
//!
//! You see that the nodes answered under the new rules, or the error of a node that refused them.

// The nodes are killed. For a while, nodes with different rules run together, so safety depends on the rules.

use rand::Rng;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::{Limit, Selector, choose_within};
use crate::settings::{self, FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::restarts::Reconfigured;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "reconfigure",
    summary: "Restarts nodes with other rules, and with their old rules at the end.",
    source: include_str!("reconfigure.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "rules",
            kind: SettingType::List(&SettingType::Text),
            default: Some("pre_vote=off"),
            doc: "The rules, which all apply. Each is NAME=VALUE, or `preset=NAME` for a whole set.",
        },
        FOR,
        LIMIT,
    ],
    needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides::NONE,
    },
};

struct Reconfigure {
    selector: Selector,
    limit: Limit,
    rules: Vec<(String, String)>,
}

fn needs(params: &Params) -> Requirements {
    Requirements { starts: true, ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let rule = |text: &&str| match text.split_once('=') {
        Some((name, value)) if !name.trim().is_empty() && !value.trim().is_empty() => {
            Ok((name.trim().to_owned(), value.trim().to_owned()))
        }
        _ => Err(format!("`rules`: `{text}` is no NAME=VALUE")),
    };
    let rules = settings::words(params, "rules")?.iter().map(rule).collect::<Result<Vec<_>, _>>()?;
    if rules.is_empty() {
        return Err("`rules` is empty, so nothing would be another".to_owned());
    }
    Ok(Box::new(Reconfigure { selector: Selector::read(params, nodes)?, limit: Limit::read(params)?, rules }))
}

impl Fault for Reconfigure {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        choose_within(self.selector, self.limit, snapshot, rng, |nodes| {
            let chosen = snapshot.nodes.iter().filter(|node| nodes.contains(&node.id));
            let before = chosen.map(|node| (node.id, node.rules.clone())).collect();
            Target::Reconfigured(Reconfigured { nodes, rules: self.rules.clone(), before, program: None })
        })
    }
}
