//! Stops nodes with SIGSTOP and lets them go on with SIGCONT when the fault ends.
//!
//! ```yaml
//! - pause: { target: leader, for: 1s..4s }
//! ```
//!
//! A paused process keeps its connections and its belief in its role. It is what a long garbage collection, a suspended
//! virtual machine or a saturated disk looks like from outside, and the way to find a leader that answers from a lease that
//! ran out while it slept.
//!
//! The reader sees which nodes the kernel showed as stopped, at the beginning and still at the end.

use checker::params::Params;
use rand::Rng;

use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::{Limit, Selector, take_out};
use crate::settings::{FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "pause",
    summary: "Stops nodes with SIGSTOP and lets them go on with SIGCONT at the end.",
    source: include_str!("pause.rs"),
    settings: &[TARGET, FOR, LIMIT],
    needs: Selector::needs,
    build,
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
        match take_out(self.selector, self.limit, snapshot, rng) {
            Ok(nodes) => TargetChoice::Target(Target::Paused(nodes)),
            Err(why) => TargetChoice::Skipped(why),
        }
    }
}
