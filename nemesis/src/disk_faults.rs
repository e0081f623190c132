//! What the faults of running disks have in common: the choice of nodes and of the trouble.
//!
//! A disk in trouble may end its node, so these count as process faults: no other one touches the node meanwhile, and the
//! limit of how many nodes may be out holds for those that can write nothing any more.

use checker::params::Params;
use cluster::cluster::FailingDisk;
use cluster::disk::DiskTrouble;
use rand::Rng;
use rand::seq::IndexedRandom;

use crate::fault::{Choice, Fault, Needs};
use crate::picture::Picture;
use crate::select::{Limit, Selector, choose_within};
use crate::target::{DiskTroubled, Target};

/// A fault that puts disks in one of these troubles.
pub(crate) struct Troubling {
    selector: Selector,
    limit: Limit,
    troubles: Vec<DiskTrouble>,
}

/// What such a fault needs, whatever the trouble.
pub(crate) fn needs(params: &Params) -> Needs {
    Needs { disk: Some(FailingDisk::default()), ..Selector::needs(params) }
}

/// What such a fault needs with this trouble, if its settings make one.
pub(crate) fn needs_for(trouble: Result<DiskTrouble, String>, params: &Params) -> Needs {
    let disk = trouble.map(|trouble| FailingDisk::for_trouble(&trouble)).unwrap_or_default();
    Needs { disk: Some(disk), ..Selector::needs(params) }
}

impl Troubling {
    /// The fault with one trouble.
    pub(crate) fn build(
        params: &Params,
        nodes: usize,
        trouble: DiskTrouble,
    ) -> Result<Box<dyn Fault>, String> {
        Self::build_any(params, nodes, vec![trouble])
    }

    /// The fault that draws one of these for each injection.
    pub(crate) fn build_any(
        params: &Params,
        nodes: usize,
        troubles: Vec<DiskTrouble>,
    ) -> Result<Box<dyn Fault>, String> {
        if troubles.is_empty() {
            return Err("the list of what is wrong with the disk is empty".to_owned());
        }
        let selector = Selector::read(params, nodes)?;
        Ok(Box::new(Self { selector, limit: Limit::read(params)?, troubles }))
    }
}

impl Fault for Troubling {
    fn choose(&self, picture: &Picture, rng: &mut dyn Rng) -> Choice {
        let trouble = self.troubles.choose(rng).copied().unwrap_or_default();
        choose_within((self.selector, self.limit), picture, rng, |nodes| {
            Target::DiskTroubled(DiskTroubled { nodes, trouble })
        })
    }
}
