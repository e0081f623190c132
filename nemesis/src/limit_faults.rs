//! The common part of the faults that limit the resources of a node.

use cluster::limits::Limits;
use rand::Rng;

use crate::fault::{Fault, TargetChoice};
use crate::select::{Limit, Selector, choose_within};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::limited::Limited;

/// The fault that puts the nodes that it selects under limits.
pub(crate) struct Limiting {
    pub(crate) selector: Selector,
    /// How many nodes may be out at one time, for limits that crash nodes.
    pub(crate) limit: Limit,
    pub(crate) limits: Limits,
}

impl Fault for Limiting {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        choose_within(self.selector, self.limit, snapshot, rng, |nodes| {
            Target::Limited(Limited { nodes, limits: self.limits })
        })
    }
}
