//! Asks the leader to remove a member, which keeps running and may disturb the others with its elections.
//!
//! ```yaml
//! - remove-member: { target: follower, for: 1s..3s }
//! ```
//!
//! With `back: false`, the member is shut down, and [the audit](workloads.md#the-audit) checks that no node lists it again.
//! That needs a store file and `faults: steps`.
//!
//! You see the entry that removed the member, and the leader that added it again.

// The member may not learn of its removal (thesis, section 4.2.3). It returns with its data, so it may vote at once. With
// `target: leader`, the leader removes itself.

use rand::Rng;
use stores::order::OrderKind;
use stores::system::StoreFacts;
use vocabulary::params::{Param, Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::Selector;
use crate::settings::{FOR, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::members::Removed;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "remove-member",
    summary: "Removes a member, and adds it again at the end.",
    source: include_str!("remove_member.rs"),
    settings: &[
        TARGET,
        FOR,
        Setting {
            name: "back",
            kind: SettingType::Flag,
            default: Some("true"),
            doc: "Whether the member is added again when the fault ends.",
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
        overrides: Overrides { unsupported: Some(unsupported), edits_files: true, ..Overrides::NONE },
    },
};

/// Whether a fault is a `remove-member` with `back: false`.
pub fn removes_for_good(fault: &str, params: &Params) -> bool {
    fault == KIND.name && params.0.get("back") == Some(&Param::Flag(false))
}

fn unsupported(params: &Params, store: &StoreFacts) -> Option<String> {
    (removes_for_good(KIND.name, params) && store.roles.is_empty())
        .then(|| "`back: false` needs a store file. Use `change-members`".to_owned())
}

struct RemoveMember {
    selector: Selector,
}

fn needs(_: &Params) -> Requirements {
    Requirements { order: Some(OrderKind::Members), roles: true, returns: true, ..Requirements::default() }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    if nodes < 3 {
        return Err(format!("`remove-member` needs 3 nodes; {nodes} cannot spare one"));
    }
    if params.0.get("back").is_some_and(|back| !matches!(back, Param::Flag(_))) {
        return Err("`back` is `true` or `false`".to_owned());
    }
    let selector = Selector::read(params, nodes)?;
    match selector {
        Selector::Majority | Selector::Minority | Selector::All | Selector::Several(_) => {
            Err("`target` is one member: `leader`, `follower`, `any`, or a name such as `n2`".to_owned())
        }
        _ => Ok(Box::new(RemoveMember { selector })),
    }
}

impl RemoveMember {
    fn parties(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Removed, String> {
        let leader = snapshot.leader().ok_or("no leader is known")?;
        let others = snapshot.active.0.iter();
        if let Some((id, _)) = others.clone().find(|(_, target)| matches!(target, Target::Removed(_))) {
            return Err(format!("{id} has a member removed already"));
        }
        let chosen = self.selector.select(snapshot, rng)?;
        let node = *chosen.first().ok_or("no node was chosen")?;
        Ok(Removed { node, leader })
    }
}

impl Fault for RemoveMember {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(self.parties(snapshot, rng).map(Target::Removed))
    }
}
