//! The common part of the faults of running disks: the choice of nodes and of the trouble.
//!
//! A disk in trouble may end its node, so these count as process faults: no other one touches the node meanwhile, and the
//! limit of how many nodes may be out holds for those that can write nothing any more.

use cluster::cluster::FailingDisk;
use cluster::disk::DiskFault;
use rand::Rng;
use rand::seq::IndexedRandom;
use vocabulary::params::Params;

use crate::fault::{Fault, Requirements, TargetChoice};
use crate::select::{Limit, Selector, choose_within};
use crate::snapshot::ClusterSnapshot;
use crate::target::{FaultyDisks, Target};

/// A fault that puts disks in one of these troubles.
pub(crate) struct DiskFaultChooser {
    selector: Selector,
    limit: Limit,
    troubles: Vec<DiskFault>,
}

/// The requirements of such a fault, for any kind of disk trouble.
pub(crate) fn needs(params: &Params) -> Requirements {
    Requirements { disk: Some(FailingDisk::default()), ..Selector::needs(params) }
}

/// The requirements of such a fault with this trouble, if its settings describe a valid one.
pub(crate) fn needs_for(trouble: Result<DiskFault, String>, params: &Params) -> Requirements {
    let disk = trouble.map(|trouble| FailingDisk::for_trouble(&trouble)).unwrap_or_default();
    Requirements { disk: Some(disk), ..Selector::needs(params) }
}

impl DiskFaultChooser {
    /// The fault with one trouble.
    pub(crate) fn build(params: &Params, nodes: usize, trouble: DiskFault) -> Result<Box<dyn Fault>, String> {
        Self::build_any(params, nodes, vec![trouble])
    }

    /// The fault that draws one of these for each injection.
    pub(crate) fn build_any(
        params: &Params,
        nodes: usize,
        troubles: Vec<DiskFault>,
    ) -> Result<Box<dyn Fault>, String> {
        if troubles.is_empty() {
            return Err("the list of disk faults is empty".to_owned());
        }
        let selector = Selector::read(params, nodes)?;
        Ok(Box::new(Self { selector, limit: Limit::read(params)?, troubles }))
    }
}

impl Fault for DiskFaultChooser {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let trouble = self.troubles.choose(rng).copied().unwrap_or_default();
        choose_within((self.selector, self.limit), snapshot, rng, |nodes| {
            Target::DiskTroubled(FaultyDisks { nodes, trouble })
        })
    }
}
