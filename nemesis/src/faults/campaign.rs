//! Tells a node to stand for election, although its election timeout has not passed.
//!
//! ```yaml
//! - campaign: { target: follower }
//! ```
//!
//! This models a fast clock or a short network failure. With PreVote or stickiness, the other nodes refuse while they hear a
//! leader. Otherwise the leader changes. Both are safe. If a lease binds the node, the fault is skipped. It takes no `for`.
//!
//! You see that the node began. The traces show the next leader.

use cluster::order::{Order, OrderKind};
use rand::Rng;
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
