//! Edits of what a node that is down has stored.

use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use stores::error::ControlError;
use stores::node_directory::DataLocation;
use stores::storage::FileKind;

use crate::control::no_disk;
use crate::data;
use crate::disk::{DiskEdit, DiskEditError, FaultyStorage};
use crate::timed_log::LineKind;
use crate::written::Reach;
use stores::edit::{DataEdit, FileEdit};
use stores::system::{NodeCommand, NodeId};

use super::Cluster;
use super::node::NodeHost;

impl Cluster {
    pub(super) async fn edit_disk_of(
        &self,
        id: NodeId,
        edit: &DiskEdit,
        seed: u64,
    ) -> Result<String, ControlError> {
        let node = self.node(id)?;
        let _changing = node.changing.lock().await;
        if !node.is_down().await {
            return Err(ControlError::WrongState(format!("{id} is not down")));
        }
        let disk = node.disk.as_ref().ok_or_else(|| no_disk(id))?;
        if let DiskEdit::PowerFailure { .. } = edit {
            // The memory of its kernel is gone as well: what sockets had not sent yet never arrives.
            self.network.lost_power(id)?;
        }
        let mut losses = Vec::new();
        let is_power_failure = matches!(edit, DiskEdit::PowerFailure { .. });
        let is_whole = is_power_failure || node.written.has_data_beside();
        let reach = if is_whole { Reach::NodeDirectory } else { Reach::DataDirectory };
        node.written.note_fault(reach);
        let proof = disk.edit(edit, reach, seed, &mut losses).map(|proof| match node.data_beyond(reach) {
            Some(data) if is_power_failure && losses.is_empty() => format!("nothing was lost, but {data}"),
            _ => proof,
        });
        node.mark(LineKind::Lost, &losses);
        if proof.is_ok() && !is_power_failure {
            node.note_damage();
        }
        if proof.is_ok()
            && matches!(edit, DiskEdit::PowerFailure { .. } | DiskEdit::Wipe | DiskEdit::Rollback { .. })
        {
            reboot(node)?;
        }
        proof.map_err(|error| match error {
            DiskEditError::NoDisk(why) => ControlError::Unsupported(why.to_owned()),
            DiskEditError::Nothing(why) => ControlError::WrongState(why),
            DiskEditError::Mount(_) => ControlError::Failed(error.to_string()),
        })
    }

    pub(super) async fn edit_files(&self, id: NodeId, edit: FileEdit) -> Result<String, ControlError> {
        let node = self.node(id)?;
        let _changing = node.changing.lock().await;
        if !node.is_down().await {
            return Err(ControlError::WrongState(format!("{id} is not down")));
        }
        node.written.note_fault(Reach::DataDirectory);
        let proof = match self.system.edit(&node.spec(&self.nodes), &edit) {
            Some(command) => self.run_editor(node, command).await?,
            None => self.edit_named_files(node, edit).await?,
        };
        node.note_damage();
        if let Some(disk) = &node.disk {
            disk.make_durable();
        }
        Ok(proof)
    }

    /// Makes the edit on the files that the store names, without knowing their format.
    async fn edit_named_files(&self, node: &NodeHost, edit: FileEdit) -> Result<String, ControlError> {
        let name = self.system.name();
        let Some(kind) = FileKind::of_edit(&edit) else {
            return Err(ControlError::Unsupported(format!(
                "{name} cannot change the files of a stopped node"
            )));
        };
        let storage = self.system.facts().storage_of(node.host()).clone();
        if let Some(missing) = storage.missing(kind) {
            return Err(ControlError::Unsupported(format!("{name}: {missing}")));
        }
        let directory = node.data_dir().to_owned();
        edit_in_background(node.host(), move || data::storage::edit(&directory, &storage, &edit)).await
    }

    /// Runs the store's own program for edits, and returns its proof.
    async fn run_editor(&self, node: &NodeHost, command: NodeCommand) -> Result<String, ControlError> {
        let id = node.host();
        let failed = |what: String| ControlError::Failed(format!("editing the files of {id}: {what}"));
        let mut program = Command::new(&command.program);
        program.args(&command.args).envs(command.env).stdin(Stdio::null()).process_group(0);
        let output = tokio::task::spawn_blocking(move || program.output()).await;
        let output = output.map_err(|e| failed(e.to_string()))?.map_err(|e| failed(e.to_string()))?;
        if !output.status.success() {
            let said = String::from_utf8_lossy(&output.stderr);
            return Err(failed(format!("{}: {}", output.status, said.trim())));
        }
        let proof = String::from_utf8_lossy(&output.stdout);
        match proof.lines().next() {
            Some(line) if !line.trim().is_empty() => Ok(line.trim().to_owned()),
            _ => Err(failed("the command printed no proof that it did something".into())),
        }
    }

    pub(super) async fn data_files_of(&self, id: NodeId) -> Result<Vec<String>, ControlError> {
        let directory = self.node(id)?.data_dir().to_owned();
        edit_in_background(id, move || data::storage::with_data(&directory)).await
    }

    /// Edits the data of a node that is down by its files alone. Two nodes are locked in the order of their numbers.
    pub(super) async fn edit_data_of(&self, id: NodeId, edit: DataEdit) -> Result<String, ControlError> {
        let node = self.node(id)?;
        let other = match &edit {
            DataEdit::Swap { with } if *with == id => {
                return Err(ControlError::WrongState(format!("{id} has its own data already")));
            }
            DataEdit::Swap { with } => Some(self.node(*with)?),
            _ => None,
        };
        let both = [Some(id), other.map(NodeHost::host)];
        let held: Vec<&NodeHost> =
            self.nodes.iter().filter(|node| both.contains(&Some(node.host()))).collect();
        let mut locks = Vec::new();
        for node in &held {
            locks.push(node.changing.lock().await);
            if !node.is_down().await {
                return Err(ControlError::WrongState(format!("{} is not down", node.host())));
            }
        }
        let source = match &edit {
            DataEdit::Restore { of: Some(of), .. } => self.node(*of)?,
            _ => node,
        };
        let paths = data::EditPaths {
            data: node.data_dir().to_owned(),
            copies: source.copies.clone(),
            other: other.map(|other| other.data_dir().to_owned()),
            storage: self.system.facts().storage_of(id).clone(),
        };
        let to_do = edit.clone();
        let reach = note_reach(&edit, &held, source);
        // A later restore may need the whole directory, even if that has no data yet.
        let saves_all = matches!(edit, DataEdit::Save { .. }) && node.location == DataLocation::Host;
        let work = move || {
            let proof = data::edit(&paths, &to_do)?;
            match reach {
                Reach::NodeDirectory => Ok(proof + data::beside::edit(&paths, &to_do)?),
                Reach::DataDirectory if saves_all => data::beside::edit(&paths, &to_do).map(|_| proof),
                Reach::DataDirectory => Ok(proof),
            }
        };
        let proof = edit_in_background(id, work).await?;
        if let (DataEdit::Wipe, Some(FaultyStorage::Disk(disk))) = (&edit, &node.disk) {
            disk.note_wiped();
        }
        held.iter().for_each(|node| self.note_data_edit(node, &edit));
        held.iter().filter_map(|node| node.disk.as_ref()).for_each(|disk| disk.make_durable());
        if matches!(edit, DataEdit::Wipe | DataEdit::Restore { .. } | DataEdit::Swap { .. }) {
            held.into_iter().try_for_each(reboot)?;
        }
        Ok(proof)
    }
}

/// Decides which files of these nodes an edit changes, and notes that as a fault. `source` has the copy that is restored.
fn note_reach(edit: &DataEdit, nodes: &[&NodeHost], source: &NodeHost) -> Reach {
    let is_save = matches!(edit, DataEdit::Save { .. });
    let is_of_all_files =
        is_save || matches!(edit, DataEdit::Wipe | DataEdit::Restore { .. } | DataEdit::Swap { .. });
    let is_whole =
        is_of_all_files && nodes.iter().chain([&source]).any(|node| node.written.has_data_beside());
    let reach = if is_whole { Reach::NodeDirectory } else { Reach::DataDirectory };
    // A wipe of a host that has never run misses nothing.
    for node in nodes.iter().filter(|node| !is_save && node.lock().is_some()) {
        node.written.note_fault(reach);
    }
    reach
}

/// Runs an edit of a node's files on a thread that may block.
async fn edit_in_background<T: Send + 'static>(
    id: NodeId,
    edit: impl FnOnce() -> Result<T, data::DataError> + Send + 'static,
) -> Result<T, ControlError> {
    let done = tokio::task::spawn_blocking(edit).await;
    done.map_err(|error| ControlError::Failed(error.to_string()))?.map_err(|error| match error {
        data::DataError::Nothing(why) => ControlError::WrongState(format!("{id}: {why}")),
        data::DataError::Io { .. } => ControlError::Failed(format!("{id}: {error}")),
    })
}

/// A host loses its `/run` and its shared memory in a power failure, and when its whole disk is replaced.
fn reboot(node: &NodeHost) -> Result<(), ControlError> {
    let failed = |error| ControlError::Failed(format!("cannot reboot the host of {}: {error}", node.host()));
    node.machine.reboot().map_err(failed)
}
