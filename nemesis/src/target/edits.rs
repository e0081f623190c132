//! Nodes that are killed, and whose files or disks are then changed.

use cluster::control::{ClusterControl, ControlError};
use cluster::disk::{DiskEdit, Survival};
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::system::{BoxFuture, FileEdit, NodeId};

use super::family::{Before, Family, Undoing};
use crate::moves::{AfterExit, bring_back, crashed, kill, together};
use crate::outcome::{Effect, Injection};

/// A change to the files of nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edited {
    pub nodes: Vec<NodeId>,
    pub edit: FileEdit,
}

/// A change to the disks of nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskEdited {
    pub nodes: Vec<NodeId>,
    pub edit: DiskEdit,
    /// The seed of its random choices.
    pub seed: u64,
}

impl Family for Edited {
    fn describe(&self) -> String {
        format!("{} {}", list(&self.nodes), self.edit)
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(kill_and_edit(&self.nodes, &self.edit, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        crashed(&self.nodes, control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(bring_back(&self.nodes, AfterExit::Start, control))
    }
}

impl Family for DiskEdited {
    fn describe(&self) -> String {
        format!("{}: {}", list(&self.nodes), edit_in_words(&self.edit))
    }

    fn describe_after(&self, fault: &str) -> String {
        match &self.edit {
            DiskEdit::PowerFailure { survival } if fault == "power-failure" => {
                format!("{}{}", list(&self.nodes), survivors(survival))
            }
            _ => self.describe(),
        }
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(kill_and_edit_disks(self, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        crashed(&self.nodes, control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(bring_back(&self.nodes, AfterExit::Start, control))
    }
}

/// Kills these nodes and edits their files. Returns the proofs of the edits.
async fn kill_and_edit(nodes: &[NodeId], edit: &FileEdit, control: &dyn ClusterControl) -> Injection {
    if let Err(injection) = kill(nodes, control).await {
        return injection;
    }
    let results = together(nodes.iter().map(|node| control.edit(*node, edit.clone())).collect()).await;
    outcome_of_edits(nodes, results, "its files could not be edited")
}

/// Kills these nodes and edits their disks. Returns the proofs of the edits.
async fn kill_and_edit_disks(edited: &DiskEdited, control: &dyn ClusterControl) -> Injection {
    if let Err(injection) = kill(&edited.nodes, control).await {
        return injection;
    }
    edited.edit_disks(control).await
}

impl DiskEdited {
    /// Edits the disks of the nodes, which are down.
    pub(crate) async fn edit_disks(&self, control: &dyn ClusterControl) -> Injection {
        let edit = |node: &NodeId| {
            // Each disk of its own, or all would lose the same pages.
            control.edit_disk(*node, self.edit.clone(), self.seed.wrapping_add(node.0.into()))
        };
        let results = together(self.nodes.iter().map(edit).collect()).await;
        outcome_of_edits(&self.nodes, results, "its disk is as it was")
    }
}

/// The outcome of the edits of these nodes, which were killed for the edits. For a failed edit, `means` states the consequence.
fn outcome_of_edits(nodes: &[NodeId], results: Vec<Result<String, ControlError>>, means: &str) -> Injection {
    let mut proofs = Vec::new();
    let mut failed = Vec::new();
    for (node, result) in nodes.iter().zip(results) {
        match result {
            Ok(proof) => proofs.push(format!("{node}: {proof}")),
            Err(error) => failed.push(format!("{node} was killed, but {means}: {error}")),
        }
    }
    if failed.is_empty() {
        return Injection::installed(proofs.join("; "));
    }
    failed.extend(proofs);
    Injection::Indeterminate(failed.join("; "))
}

/// What a power failure spares, as the end of its description.
fn survivors(survival: &Survival) -> &'static str {
    match survival {
        Survival::Nothing => "",
        Survival::Some { keep_ppm: 1_000_000, torn_ppm: 0 } => ", all unsynced data survives",
        Survival::Some { .. } => ", some unsynced data survives",
    }
}

fn edit_in_words(edit: &DiskEdit) -> String {
    match edit {
        DiskEdit::PowerFailure { survival } => format!("power failure{}", survivors(survival)),
        DiskEdit::Rollback { age_ms } => format!("disk rolled back by {age_ms} ms"),
        DiskEdit::FlipBits { bits } => format!("{bits} bits of the disk flipped"),
        DiskEdit::Truncate { bytes } => format!("a file {bytes} bytes shorter"),
        DiskEdit::DeleteFile => "a file deleted".to_owned(),
        DiskEdit::Wipe => "disk wiped".to_owned(),
    }
}
