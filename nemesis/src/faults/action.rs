//! Carries out an [action of the store file](store-actions.md), and its `undo` when the fault ends.
//! You can also write `- compact: { target: any }`.
//!
//! ```yaml
//! - action: { name: compact, target: any }
//! ```
//!
//! You see the answer of the store. The fault is skipped if the store refuses.

// Without an `undo`, the fault is over at once.

use rand::Rng;
use stores::system::StoreFacts;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::Selector;
use crate::settings::{self, FOR, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::acted::Acted;

/// The name of the fault that carries out any action that a store file has named itself.
pub const NAME: &str = "action";

pub(crate) const KIND: FaultKind = FaultKind {
    name: NAME,
    summary: "Carries out an action of the store file, and its `undo` at the end.",
    source: include_str!("action.rs"),
    settings: &[
        Setting {
            name: "name",
            kind: SettingType::Text,
            default: Some("compact"),
            doc: "The name of the action in the store file.",
        },
        Setting {
            doc: "The node or nodes that the action is about. The store file can change the default.",
            ..TARGET
        },
        FOR,
    ],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: false,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides {
            class_id: Some(|params| action_name(params).to_owned()),
            unsupported: Some(unsupported),
            ..Overrides::NONE
        },
    },
};

fn action_name(params: &Params) -> &str {
    settings::text(params, "name").unwrap_or_default()
}

fn unsupported(params: &Params, store: &StoreFacts) -> Option<String> {
    let name = action_name(params);
    if store.actions().any(|action| action.name == name) {
        return None;
    }
    Some(format!("its store file has no action `{name}` of its own"))
}

struct Action {
    name: String,
    selector: Selector,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(Action {
        name: settings::text(params, "name")?.to_owned(),
        selector: Selector::read(params, nodes)?,
    }))
}

impl Fault for Action {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let is_open = |target: &Target| matches!(target, Target::Acted(acted) if acted.name == self.name && acted.has_undo);
        if let Some((id, _)) = snapshot.active.0.iter().find(|(_, target)| is_open(target)) {
            return TargetChoice::Skipped(format!("the `{}` of {id} is not undone yet", self.name));
        }
        let acted = |targets| Target::Acted(Acted { name: self.name.clone(), targets, ..Acted::default() });
        TargetChoice::of(self.selector.select(snapshot, rng).map(acted))
    }
}
