//! The common part of the faults that limit the resources of a node.

use cluster::limits::Limits;
use rand::Rng;

use crate::fault::{Choice, Fault};
use crate::picture::Picture;
use crate::select::{Limit, Selector, choose_within};
use crate::target::Target;
use crate::target::limited::Limited;

/// The fault that puts the nodes that it selects under limits.
pub(crate) struct Limiting {
    /// Which nodes.
    pub(crate) selector: Selector,
    /// How many nodes may be out at one time, for limits that end nodes.
    pub(crate) limit: Limit,
    /// Which limits.
    pub(crate) limits: Limits,
}

impl Fault for Limiting {
    fn choose(&self, picture: &Picture, rng: &mut dyn Rng) -> Choice {
        choose_within((self.selector, self.limit), picture, rng, |nodes| {
            Target::Limited(Limited { nodes, limits: self.limits })
        })
    }
}
