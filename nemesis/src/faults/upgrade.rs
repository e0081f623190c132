//! Kills nodes, and starts each with a random other [version](suites.md#several-versions-of-the-store). With `back: false`,
//! they change to the store's own version for good.
//!
//! ```yaml
//! - upgrade: { target: any, for: 2s..5s }
//! ```
//!
//! You see the old and the new program, and that the nodes answered. A node that refused shows its error.

// Nodes of two releases run together, on each other's data, so this is a downgrade for some.

use cluster::programs::OWN;
use rand::Rng;
use rand::seq::SliceRandom;
use stores::system::NodeId;
use vocabulary::params::{Param, Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::{Limit, Selector, choose_within};
use crate::settings::{FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::restarts::{Reconfigured, Replaced};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "upgrade",
    summary: "Restarts nodes with another version of the store, and with their earlier one at the end.",
    source: include_str!("upgrade.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "back",
            kind: SettingType::Flag,
            default: Some("true"),
            doc: "Whether the nodes get their earlier version again when the fault ends.",
        },
        FOR,
        LIMIT,
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::UPGRADE),
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides::NONE,
    },
};

struct Upgrade {
    selector: Selector,
    limit: Limit,
    stays: bool,
}

fn needs(params: &Params) -> Requirements {
    Requirements { programs: true, ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let stays = match params.0.get("back") {
        None => false,
        Some(Param::Flag(back)) => !back,
        Some(_) => return Err("`back` is `true` or `false`".to_owned()),
    };
    Ok(Box::new(Upgrade { selector: Selector::read(params, nodes)?, limit: Limit::read(params)?, stays }))
}

impl Fault for Upgrade {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let mut programs = Vec::from_iter(snapshot.nodes.iter().flat_map(|node| &node.programs).cloned());
        programs.sort_by_key(|program| (program != OWN, program.clone()));
        programs.dedup();
        if programs.len() < 2 {
            return TargetChoice::Skipped("the suite names no other version of these nodes".to_owned());
        }
        programs.retain(|program| !self.stays || program == OWN);
        programs.shuffle(rng);
        let choice = choose_within(self.selector, self.limit, snapshot, rng, |nodes| {
            let chosen = snapshot.nodes.iter().filter(|node| nodes.contains(&node.id));
            let before = Vec::from_iter(chosen.clone().map(|node| (node.id, node.program.clone())));
            // Another one for at least one of them.
            let is_other = |program: &&String| {
                chosen.clone().any(|node| node.program != **program && node.programs.contains(program))
            };
            let by = programs.iter().find(is_other).cloned().unwrap_or_else(|| OWN.to_owned());
            let program = Some(Replaced { by, before, stays: self.stays });
            Target::Reconfigured(Reconfigured { nodes, rules: Vec::new(), before: Vec::new(), program })
        });
        let is_done =
            |node: &NodeId| snapshot.nodes.iter().any(|member| member.id == *node && member.program == OWN);
        match &choice {
            TargetChoice::Target(target) if self.stays && target.processes().iter().all(is_done) => {
                TargetChoice::Skipped("its nodes are upgraded already".to_owned())
            }
            _ => choice,
        }
    }
}
