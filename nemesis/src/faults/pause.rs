//! Freezes nodes with SIGSTOP, like a long garbage collection. This finds leaders that answer after their lease has expired.
//!
//! ```yaml
//! - pause: { target: leader, for: 1s..4s }
//! ```
//!
//! You see that the kernel showed all processes of the nodes as stopped, at the beginning and at the end.

// A paused process keeps its connections, and still believes in its role.

use rand::Rng;
use vocabulary::params::Params;

use crate::description::{FaultClass, FaultTraits, Overrides, Silence};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::{Limit, Selector, take_out};
use crate::settings::{FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "pause",
    summary: "Stops nodes with SIGSTOP and resumes them with SIGCONT at the end.",
    source: include_str!("pause.rs"),
    settings: &[TARGET, FOR, LIMIT],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::PAUSE),
        can_end_process: false,
        silences_target: Some(Silence::Frozen),
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides::NONE,
    },
};

struct Pause {
    selector: Selector,
    limit: Limit,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(Pause { selector: Selector::read(params, nodes)?, limit: Limit::read(params)? }))
}

impl Fault for Pause {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(take_out(self.selector, self.limit, snapshot, rng).map(Target::Paused))
    }
}
