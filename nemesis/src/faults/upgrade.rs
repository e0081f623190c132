//! Kills nodes and starts them as another program of the suite; when the fault ends, they run the one that they ran before.
//!
//! ```yaml
//! - upgrade: { target: any, for: 2s..5s }
//! ```
//!
//! Nodes of two releases run together meanwhile, on data that the other one has written. `programs` in `system` names the builds
//! of the store, and `program` which of them nodes run from the beginning:
//!
//! ```yaml
//! system: { use: etcd, nodes: 3, programs: { old: /opt/etcd-3.5/etcd }, program: { n1: old } }
//! ```
//!
//! `own` is the program that the suite runs anyway. A node changes to one that it does not run; of several the seed chooses. So
//! it is an upgrade for some nodes and a downgrade for others, and each is taken back. Steps can change programs for good:
//! `restart: { node: n1, program: own }`.
//!
//! The reader sees which program took the place of which, and that the nodes answered, or what a node said that refused.

use checker::params::Params;
use cluster::programs::OWN;
use cluster::system::NodeId;
use rand::Rng;
use rand::seq::SliceRandom;

use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::{Limit, Selector, choose_within};
use crate::settings::{FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::restarts::{Reconfigured, Replaced};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "upgrade",
    summary: "Starts nodes again as another build of the store, and as their own at the end.",
    source: include_str!("upgrade.rs"),
    settings: &[TARGET, FOR, LIMIT],
    needs,
    build,
};

struct Upgrade {
    selector: Selector,
    limit: Limit,
}

fn needs(params: &Params) -> Requirements {
    Requirements { programs: true, ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(Upgrade { selector: Selector::read(params, nodes)?, limit: Limit::read(params)? }))
}

impl Fault for Upgrade {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        if snapshot.programs.len() < 2 {
            return TargetChoice::Skipped("the suite names no other program".to_owned());
        }
        let mut programs = snapshot.programs.clone();
        programs.shuffle(rng);
        choose_within((self.selector, self.limit), snapshot, rng, |nodes| {
            let chosen = snapshot.nodes.iter().filter(|node| nodes.contains(&node.id));
            let before: Vec<(NodeId, String)> = chosen.map(|node| (node.id, node.program.clone())).collect();
            // Another one for at least one of them.
            let is_other = |program: &&String| before.iter().any(|(_, runs)| runs != *program);
            let by = programs.iter().find(is_other).cloned().unwrap_or_else(|| OWN.to_owned());
            let program = Some(Replaced { by, before });
            Target::Reconfigured(Reconfigured { nodes, rules: Vec::new(), before: Vec::new(), program })
        })
    }
}
