//! Kills nodes with SIGKILL. Written data survives even without a sync, so use `power-failure` to test durability.
//!
//! ```yaml
//! - kill: { target: leader, for: 1s..3s }
//! ```
//!
//! You see which nodes exited, and when they were restarted.

use rand::Rng;
use vocabulary::params::Params;

use crate::description::{FaultClass, FaultTraits, Overrides, Silence};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::{Limit, Selector, take_out};
use crate::settings::{FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "kill",
    summary: "Kills nodes with SIGKILL and starts them again at the end.",
    source: include_str!("kill.rs"),
    settings: &[TARGET, FOR, LIMIT],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::KILL),
        can_end_process: true,
        silences_target: Some(Silence::Killed),
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides::NONE,
    },
};

struct Kill {
    selector: Selector,
    limit: Limit,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(Kill { selector: Selector::read(params, nodes)?, limit: Limit::read(params)? }))
}

impl Fault for Kill {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(take_out(self.selector, self.limit, snapshot, rng).map(Target::Down))
    }
}
