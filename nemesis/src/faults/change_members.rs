//! Asks for a change of members without waiting for the previous one, and does not undo it. The store must refuse an unsafe
//! change. A store file cannot use this fault.
//!
//! ```yaml
//! - change-members: { target: leader, how: [remove, add] }
//! ```
//!
//! `remove` leaves at least two voters, `add` and `add-witness` bring a removed node back, and `replace` picks a random set of
//! voters.
//!
//! You see the change and the answer. If the node refuses, the fault is skipped.

// This models two operators who do not know of each other, whereas a store file takes one change at a time. Only a change that
// is possible is drawn. A node comes back with the data that it has.

use rand::seq::{IndexedRandom, SliceRandom};
use rand::{Rng, RngExt};
use stores::order::{MemberChange, MemberRole, Order, OrderKind};
use stores::system::{NodeId, StoreFacts};
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::Selector;
use crate::settings::{self, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::{Ordered, Target};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "change-members",
    summary: "Asks for a change of the members, also while another one is under way.",
    source: include_str!("change_members.rs"),
    settings: &[
        Setting { doc: "The node that is asked.", default: Some("leader"), ..TARGET },
        Setting {
            name: "how",
            kind: SettingType::List(&SettingType::Word(&["remove", "add", "add-witness", "replace"])),
            default: Some("[remove, add]"),
            doc: "The change. From a list, one is drawn each time.",
        },
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::MEMBERS),
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides { unsupported: Some(unsupported), ..Overrides::NONE },
    },
};

fn unsupported(_: &Params, store: &StoreFacts) -> Option<String> {
    if store.roles.iter().all(|role| role.rejoin.is_none()) {
        return None;
    }
    Some("a store file takes one change at a time: use `remove-member` and `add-member`".to_owned())
}

const VOTERS_MIN: usize = 2;

struct ChangeMembers {
    selector: Selector,
    ways: Vec<String>,
}

fn needs(_: &Params) -> Requirements {
    Requirements { order: Some(OrderKind::Members), roles: true, returns: true, ..Requirements::default() }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    if nodes <= VOTERS_MIN {
        return Err(format!("`change-members` needs 3 nodes; {nodes} cannot spare one"));
    }
    let ways = settings::words(params, "how")?.into_iter().map(str::to_owned).collect();
    Ok(Box::new(ChangeMembers { selector: Selector::read(params, nodes)?, ways }))
}

/// A change of this kind, if one is possible.
fn change(how: &str, voters: &[NodeId], mut nodes: Vec<NodeId>, rng: &mut dyn Rng) -> Option<MemberChange> {
    nodes.shuffle(rng);
    let outsider = nodes.iter().copied().find(|node| !voters.contains(node));
    match how {
        "remove" => {
            let node = *voters.choose(rng)?;
            (voters.len() > VOTERS_MIN).then_some(MemberChange::Remove { node })
        }
        "add" => Some(MemberChange::Add { node: outsider?, part: MemberRole::Voter }),
        "add-witness" => Some(MemberChange::Add { node: outsider?, part: MemberRole::Witness }),
        _ => {
            nodes.truncate(rng.random_range(VOTERS_MIN..=nodes.len().max(VOTERS_MIN)));
            nodes.sort_unstable();
            Some(MemberChange::Replace { voters: nodes })
        }
    }
}

impl ChangeMembers {
    fn order(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Ordered, String> {
        let nodes = self.selector.select(snapshot, rng)?;
        let mut asked = snapshot.nodes.iter().filter(|node| nodes.contains(&node.id));
        let known = asked.find_map(|node| node.view.as_ref()?.0.config.as_ref());
        let voters = known.map_or_else(|| snapshot.ids(), |config| config.voters.clone());
        let possible: Vec<MemberChange> =
            self.ways.iter().filter_map(|how| change(how, &voters, snapshot.ids(), rng)).collect();
        let change = possible.choose(rng).ok_or("no such change is possible with these members")?;
        Ok(Ordered { nodes, order: Order::Members(change.clone()) })
    }
}

impl Fault for ChangeMembers {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(self.order(snapshot, rng).map(Target::Ordered))
    }
}
