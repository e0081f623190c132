//! The common part of the faults of running disks: the choice of nodes and of the disk fault.
//!
//! A faulty disk may end its node, so these count as process faults: no other one touches the node meanwhile, and the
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

/// A fault that gives disks one of these disk faults.
pub(crate) struct DiskFaultChooser {
    selector: Selector,
    limit: Limit,
    faults: Vec<DiskFault>,
}

/// The requirements of a fault of running disks, whatever it does to them.
pub(crate) fn needs(params: &Params) -> Requirements {
    Requirements { disk: Some(FailingDisk::default()), ..Selector::needs(params) }
}

/// The requirements of this disk fault, if the settings describe a valid one.
pub(crate) fn needs_for(fault: Result<DiskFault, String>, params: &Params) -> Requirements {
    let disk = fault.map(|fault| FailingDisk::for_trouble(&fault)).unwrap_or_default();
    Requirements { disk: Some(disk), ..Selector::needs(params) }
}

impl DiskFaultChooser {
    pub(crate) fn build(params: &Params, nodes: usize, fault: DiskFault) -> Result<Box<dyn Fault>, String> {
        Self::build_any(params, nodes, vec![fault])
    }

    /// The fault that draws one of `faults` for each injection.
    pub(crate) fn build_any(
        params: &Params,
        nodes: usize,
        faults: Vec<DiskFault>,
    ) -> Result<Box<dyn Fault>, String> {
        if faults.is_empty() {
            return Err("the list of disk faults is empty".to_owned());
        }
        let selector = Selector::read(params, nodes)?;
        Ok(Box::new(Self { selector, limit: Limit::read(params)?, faults }))
    }
}

impl Fault for DiskFaultChooser {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let fault = self.faults.choose(rng).copied().unwrap_or_default();
        choose_within(self.selector, self.limit, snapshot, rng, |nodes| {
            Target::DiskTroubled(FaultyDisks { nodes, trouble: fault })
        })
    }
}
