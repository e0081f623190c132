//! Adds a learner on a spare host, promotes it once it has caught up, and removes it when the fault ends. A suite cannot
//! combine this with `twin`.
//!
//! ```yaml
//! - add-member: { part: voter, for: 1s..3s }
//! ```
//!
//! You see which leader committed each change.

// With `part: learner` it never votes. Its process exits after the removal, and it keeps its data for the next time.

use rand::Rng;
use rand::seq::IndexedRandom;
use stores::order::{MemberRole, OrderKind};
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, Spare, TargetChoice};
use crate::settings::{self, FOR};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::members::Added;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "add-member",
    summary: "Adds a new member on a spare host, and removes it at the end.",
    source: include_str!("add_member.rs"),
    settings: &[
        Setting {
            name: "part",
            kind: SettingType::List(&SettingType::Word(&["voter", "learner"])),
            default: Some("voter"),
            doc: "The final role of the new member. From a list, one is drawn each time.",
        },
        FOR,
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::MEMBERS),
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides::NONE,
    },
};

struct AddMember {
    roles: Vec<MemberRole>,
}

fn needs(_: &Params) -> Requirements {
    let order = Some(OrderKind::Members);
    let spare = Some(Spare::Member);
    Requirements { order, spare, roles: true, returns: true, ..Requirements::default() }
}

fn build(params: &Params, _nodes: usize) -> Result<Box<dyn Fault>, String> {
    let role = |word: &str| if word == "learner" { MemberRole::Learner } else { MemberRole::Voter };
    let roles: Vec<MemberRole> = settings::words(params, "part")?.into_iter().map(role).collect();
    if roles.is_empty() {
        return Err("`part` is an empty list".to_owned());
    }
    Ok(Box::new(AddMember { roles }))
}

impl AddMember {
    fn newcomer(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Added, String> {
        let role = self.roles.choose(rng).copied().ok_or("there is no part to be played")?;
        snapshot.leader().ok_or("no leader is known")?;
        let free = snapshot.spares.iter().find(|host| snapshot.active.holder(**host).is_none());
        Ok(Added { node: *free.ok_or("no spare host is free")?, part: role })
    }
}

impl Fault for AddMember {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(self.newcomer(snapshot, rng).map(Target::Added))
    }
}
