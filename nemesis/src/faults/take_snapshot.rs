//! Tells nodes to take a snapshot at once, so that a lagging follower needs it even in a short run.
//!
//! ```yaml
//! - take-snapshot: { target: leader }
//! ```
//!
//! You see that the node began. If it has nothing new, the fault is skipped.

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
    name: "take-snapshot",
    summary: "Tells nodes to take a snapshot at once.",
    source: include_str!("take_snapshot.rs"),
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

struct TakeSnapshot {
    selector: Selector,
}

fn needs(params: &Params) -> Requirements {
    Requirements { order: Some(OrderKind::Snapshot), ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(TakeSnapshot { selector: Selector::read(params, nodes)? }))
}

impl Fault for TakeSnapshot {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let nodes = self.selector.select(snapshot, rng);
        TargetChoice::of(nodes.map(|nodes| Target::Ordered(Ordered { nodes, order: Order::Snapshot })))
    }
}
