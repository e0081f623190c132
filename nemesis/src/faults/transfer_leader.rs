//! Tells the leader to hand its leadership to a follower.
//!
//! ```yaml
//! - transfer-leader: { target: follower }
//! ```
//!
//! You see the leader's answer. The fault is skipped if no leader is known, or if the target leads.

// The leader takes no new commands, and brings the follower up to date. The follower then stands for election without PreVote
// (thesis, section 3.10). The old leader's lease must end first.

use rand::Rng;
use stores::order::{Order, OrderKind};
use vocabulary::params::{Params, Setting};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::Selector;
use crate::settings::TARGET;
use crate::snapshot::ClusterSnapshot;
use crate::target::{Ordered, Target};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "transfer-leader",
    summary: "Tells the leader to hand its leadership to a follower.",
    source: include_str!("transfer_leader.rs"),
    settings: &[Setting {
        default: Some("follower"),
        doc: "The node that is to lead: `follower`, `any`, or a name such as `n2`.",
        ..TARGET
    }],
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

struct TransferLeader {
    selector: Selector,
}

fn needs(_: &Params) -> Requirements {
    Requirements { order: Some(OrderKind::Transfer), roles: true, ..Requirements::default() }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let selector = Selector::read(params, nodes)?;
    match selector {
        Selector::Follower | Selector::Any | Selector::Healed | Selector::Named(_) => {
            Ok(Box::new(TransferLeader { selector }))
        }
        Selector::Leader | Selector::Majority | Selector::Minority | Selector::All | Selector::Several(_) => {
            Err("`target` is the one node that is to lead next: `follower`, `any`, or a name such as `n2`"
                .to_owned())
        }
    }
}

impl TransferLeader {
    fn parties(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Ordered, String> {
        let leader = snapshot.leader().ok_or("no leader is known")?;
        let chosen = match self.selector {
            Selector::Any => Selector::Follower.select(snapshot, rng)?,
            selector => selector.select(snapshot, rng)?,
        };
        let to = *chosen.first().ok_or("no node was chosen")?;
        if to == leader {
            return Err(format!("{to} leads already"));
        }
        Ok(Ordered { nodes: vec![leader], order: Order::Transfer { to: Some(to) } })
    }
}

impl Fault for TransferLeader {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(self.parties(snapshot, rng).map(Target::Ordered))
    }
}
