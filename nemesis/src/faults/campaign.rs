//! Tells a node to stand for election at once. With PreVote or stickiness, the others refuse while they hear a leader.
//!
//! ```yaml
//! - campaign: { target: follower }
//! ```
//!
//! You see that the node began. The traces show the next leader.

// This models a fast clock or a short network failure. If a lease binds the node, the fault is skipped.

use rand::Rng;
use stores::order::{Order, OrderKind};
use vocabulary::params::Params;

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::Selector;
use crate::settings::TARGET;
use crate::snapshot::ClusterSnapshot;
use crate::target::{Ordered, Target};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "campaign",
    summary: "Tells a node to stand for election at once.",
    source: include_str!("campaign.rs"),
    settings: &[TARGET],
    needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: false,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides::NONE,
    },
};

struct Campaign {
    selector: Selector,
}

fn needs(params: &Params) -> Requirements {
    Requirements { order: Some(OrderKind::Campaign), ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(Campaign { selector: Selector::read(params, nodes)? }))
}

impl Fault for Campaign {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let nodes = self.selector.select(snapshot, rng);
        TargetChoice::of(nodes.map(|nodes| Target::Ordered(Ordered { nodes, order: Order::Campaign })))
    }
}
