//! The common part of the faults that edit the files of the bundled node: the choice of nodes.

use cluster::system::FileEdit;
use rand::Rng;
use vocabulary::params::Params;

use crate::fault::{Fault, Requirements, TargetChoice};
use crate::select::{Limit, Selector, take_out};
use crate::snapshot::ClusterSnapshot;
use crate::target::{Edited, Target};

/// A fault that kills nodes and makes this edit to the files of each.
pub(crate) struct Editing {
    selector: Selector,
    limit: Limit,
    edit: FileEdit,
}

pub(crate) fn needs(params: &Params) -> Requirements {
    Requirements { edits: true, ..Selector::needs(params) }
}

impl Editing {
    pub(crate) fn build(params: &Params, nodes: usize, edit: FileEdit) -> Result<Box<dyn Fault>, String> {
        let selector = Selector::read(params, nodes)?;
        Ok(Box::new(Self { selector, limit: Limit::read(params)?, edit }))
    }
}

impl Fault for Editing {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let nodes = take_out(self.selector, self.limit, snapshot, rng);
        TargetChoice::of(nodes.map(|nodes| Target::Edited(Edited { nodes, edit: self.edit.clone() })))
    }
}
