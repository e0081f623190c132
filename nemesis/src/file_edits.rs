//! The common part of the faults that edit the log or the vote of a node: the choice of nodes, and what the store must offer.

use rand::Rng;
use stores::storage::FileKind;
use stores::system::{FileEdit, StoreFacts};
use vocabulary::params::Params;

use crate::fault::{Fault, Requirements, TargetChoice};
use crate::faults::{data_damage, lose_term, lose_vote, truncate_log};
use crate::select::{Limit, Selector, take_out};
use crate::snapshot::ClusterSnapshot;
use crate::target::{Edited, Target};

/// A fault that kills nodes and makes this edit to the files of each.
pub(crate) struct Editing {
    selector: Selector,
    limit: Limit,
    edit: FileEdit,
}

/// The needs of an edit that must know the format of the files.
pub(crate) fn needs(params: &Params) -> Requirements {
    Requirements { edits: true, ..Selector::needs(params) }
}

/// The kind of file that this fault damages, if it finds its files by their kind.
pub fn files_needed(fault: &str, params: &Params) -> Option<FileKind> {
    if fault == truncate_log::KIND.name {
        Some(FileKind::Log)
    } else if fault == lose_vote::KIND.name || fault == lose_term::KIND.name {
        Some(FileKind::Vote)
    } else if fault == data_damage::KIND.name {
        data_damage::kind_of_file(params)
    } else {
        None
    }
}

pub(crate) fn without_log(_: &Params, store: &StoreFacts) -> Option<String> {
    Some(store.missing_for_edit(FileKind::Log)?.to_string())
}

pub(crate) fn without_vote(_: &Params, store: &StoreFacts) -> Option<String> {
    Some(store.missing_for_edit(FileKind::Vote)?.to_string())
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
