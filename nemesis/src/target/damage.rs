//! Damage to what nodes have stored in plain files.
//!
//! Invariant: nothing is changed while a node runs; a node that was killed for a damage that could not be done is started by undoing
//! like any other.

use std::time::Duration;

use cluster::control::{ClusterControl, ControlError};
use serde::{Deserialize, Serialize};
use stores::edit::DataEdit;
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};
use tokio::time::sleep;

use super::family::{Before, Family, Undoing};
use super::restarts::begun;
use crate::moves::{AfterExit, bring_back, crashed, kill};
use crate::outcome::{Effect, Injection};

/// The name of the copy that is restored.
const COPY: &str = "earlier";
/// Stands for a random file that holds data.
pub(crate) const ANY_FILE: &str = "{any}";

/// Nodes whose stored data is damaged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Damaged {
    /// Exactly two with [`Damage::Swap`].
    pub nodes: Vec<NodeId>,
    pub damage: Damage,
    /// The seed of its random choices.
    pub seed: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Damage {
    /// Bits of a file are flipped.
    FlipBits {
        /// Which file, as in [`DataEdit::FlipBits`].
        file: String,
        bits: u32,
    },
    /// A file loses its end.
    Truncate { file: String, bytes: u64 },
    /// A file is gone.
    DeleteFile { file: String },
    /// Everything is gone.
    Wipe,
    /// Everything is as it was.
    Restore {
        /// The age of the copy.
        age_ms: u64,
    },
    /// One file is as it was, and the others are not.
    RestoreFile {
        file: String,
        /// The age of the copy.
        age_ms: u64,
    },
    /// The two nodes have each other's data.
    Swap,
}

impl Family for Damaged {
    fn describe(&self) -> String {
        let what = match &self.damage {
            Damage::FlipBits { file, bits } => format!("{bits} wrong bits in {file}"),
            Damage::Truncate { file, bytes } => format!("{file} {bytes} bytes shorter"),
            Damage::DeleteFile { file } => format!("{file} removed"),
            Damage::Wipe => "nothing stored".to_owned(),
            Damage::Restore { age_ms } => format!("data of {age_ms} ms ago"),
            Damage::RestoreFile { file, age_ms } => format!("{file} of {age_ms} ms ago"),
            Damage::Swap => "each other's data".to_owned(),
        };
        format!("{}: {what}", list(&self.nodes))
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(damage(self, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        crashed(&self.nodes, control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(bring_back(&self.nodes, AfterExit::Start, control))
    }
}

/// Kills the nodes and damages what they have stored.
async fn damage(damaged: &Damaged, control: &dyn ClusterControl) -> Injection {
    let nodes = &damaged.nodes;
    let edits = edits(damaged);
    if edits.is_empty() {
        return Injection::Skipped(format!("{} takes two nodes", damaged.describe()));
    }
    let age_ms = match damaged.damage {
        Damage::Restore { age_ms } | Damage::RestoreFile { age_ms, .. } => Some(age_ms),
        _ => None,
    };
    if let Some(age_ms) = age_ms {
        if let Err(injection) = copy(nodes, control).await {
            return injection;
        }
        sleep(Duration::from_millis(age_ms)).await;
    }
    if let Err(injection) = kill(nodes, control).await {
        return if age_ms.is_some() { begun(injection) } else { injection };
    }
    let mut proofs = Vec::new();
    for (node, edit) in edits {
        match apply(node, edit, damaged.seed, control).await {
            Ok(proof) => proofs.push(format!("{node}: {proof}")),
            Err(error) => {
                proofs.push(format!("{node} was killed, but: {error}"));
                return Injection::Indeterminate(proofs.join("; "));
            }
        }
    }
    Injection::installed(proofs.join("; "))
}

/// Makes an edit, and returns its proof. [`ANY_FILE`] is drawn only now, because a running node keeps replacing its files.
async fn apply(
    node: NodeId,
    mut edit: DataEdit,
    seed: u64,
    control: &dyn ClusterControl,
) -> Result<String, ControlError> {
    if let DataEdit::FlipBits { file, .. } | DataEdit::Truncate { file, .. } | DataEdit::DeleteFile { file } =
        &mut edit
        && file == ANY_FILE
    {
        let mut files = control.data_files(node).await?;
        let drawn = seed.checked_rem(files.len() as u64);
        let drawn = drawn.ok_or_else(|| ControlError::WrongState("it has no file with data".to_owned()))?;
        *file = files.swap_remove(drawn as usize);
    }
    control.edit_data(node, edit).await
}

/// Keeps a copy of what the nodes have now.
async fn copy(nodes: &[NodeId], control: &dyn ClusterControl) -> Result<(), Injection> {
    kill(nodes, control).await?;
    for node in nodes {
        let failed = |error| Injection::Indeterminate(format!("{node} was killed for a copy, but: {error}"));
        control.edit_data(*node, DataEdit::Save { name: COPY.to_owned() }).await.map_err(failed)?;
        control.start(*node).await.map_err(failed)?;
    }
    Ok(())
}

/// The edits that make up a damage, each with its node. A swap is one edit for two nodes.
fn edits(damaged: &Damaged) -> Vec<(NodeId, DataEdit)> {
    let edit = |node: &NodeId| match &damaged.damage {
        Damage::FlipBits { file, bits } => {
            // Each node of its own, or all would lose the same bits.
            let seed = damaged.seed.wrapping_add(node.0.into());
            Some(DataEdit::FlipBits { file: file.clone(), bits: *bits, seed })
        }
        Damage::Truncate { file, bytes } => Some(DataEdit::Truncate { file: file.clone(), bytes: *bytes }),
        Damage::DeleteFile { file } => Some(DataEdit::DeleteFile { file: file.clone() }),
        Damage::Wipe => Some(DataEdit::Wipe),
        Damage::Restore { .. } => Some(DataEdit::Restore { name: COPY.to_owned(), of: None }),
        Damage::RestoreFile { file, .. } => {
            Some(DataEdit::RestoreFile { name: COPY.to_owned(), file: file.clone() })
        }
        Damage::Swap => match damaged.nodes.as_slice() {
            [one, other] if one == node => Some(DataEdit::Swap { with: *other }),
            _ => None,
        },
    };
    damaged.nodes.iter().filter_map(|node| Some((*node, edit(node)?))).collect()
}
