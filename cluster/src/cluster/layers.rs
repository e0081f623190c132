//! The layers of a cluster: who gets one, and what they show about the store.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use serde::{Deserialize, Serialize};
use stores::application::LOAD_FOLDER_PREFIX;
use stores::facts::StoreFacts;
use stores::node_directory::{self, SHARED};

use super::Cluster;
use crate::layer::{Change, Layer, LayerOptions, ReadOnlyFolder, USUAL_SIZE};
use crate::loads::LoadWatch;
use crate::path_alias;
use crate::quota::{Culprit, Quotas};
use crate::written::Purpose;
use stores::system::{NodeCommand, NodeId};

/// The name of the layer of the client programs.
const CLIENTS: &str = "clients";

/// Makes the directories and the layers of these hosts. The layer of the client programs comes last.
pub(super) fn build(
    hosts: &[NodeId],
    run_dir: &Path,
    writable: &[PathBuf],
    facts: &StoreFacts,
    quotas: &Quotas,
) -> io::Result<Vec<Arc<Layer>>> {
    let mut own = Vec::new();
    for host in hosts {
        let directory = node_directory::of_node(run_dir, *host);
        fs::create_dir_all(&directory)?;
        let mut paths = vec![node_directory::uncovered(&directory), directory];
        paths.dedup();
        own.push(paths);
    }
    own.push(Vec::new());
    let shared = Some(run_dir.join(SHARED)).filter(|folder| folder.is_dir());
    let writable = Vec::from_iter(writable.iter().cloned().chain(shared));
    let images = Vec::from_iter(facts.images.iter().filter_map(|image| image.canonicalize().ok()));
    let bytes = facts.layer_bytes.unwrap_or(USUAL_SIZE);
    Layer::build_all(&LayerOptions { run_dir, writable: &writable, images: &images, bytes, quotas }, &own)
}

/// A layer that has held more than its size.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilledLayer {
    /// `None` for the layer of the client programs.
    pub node: Option<NodeId>,
    /// The size of the layer.
    pub bytes: u64,
    pub culprit: Option<Culprit>,
}

impl std::fmt::Display for FilledLayer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (writer, place) = match self.node {
            Some(node) => (format!("{node} has filled its"), "{data}"),
            None => ("the client programs have filled their".to_owned(), "{shared}"),
        };
        let culprit = self.culprit.as_ref().map_or("with a file that is gone".to_owned(), Culprit::to_string);
        write!(
            f,
            "{writer} layer of {} in memory, {culprit}. Raise `layer-size` in the store file, move the file to `{place}`, or list \
             its folder under `writable`",
            units::bytes_text(self.bytes)
        )
    }
}

/// A path of the host that some layers have changed.
#[derive(Clone, Debug)]
pub struct LayerChange {
    pub path: PathBuf,
    /// The names of the nodes, and `clients`.
    pub changed_by: Vec<String>,
    /// Whether all of them have removed it.
    pub is_removed: bool,
}

impl Cluster {
    /// The layers by their names.
    pub(super) fn layers(&self) -> impl Iterator<Item = (String, &Arc<Layer>)> {
        let of_nodes = self.nodes.iter().map(|node| (node.host().to_string(), node.machine.layer()));
        of_nodes.chain([(CLIENTS.to_owned(), &self.clients_layer)])
    }

    /// Adds the files that a client program loads to the list, by a start in the layer of the clients.
    pub async fn load_client(
        &self,
        list: &LoadWatch,
        client: &NodeCommand,
        limit: Duration,
    ) -> io::Result<()> {
        list.load_client(&self.clients_layer, client, limit).await
    }

    /// The first layer that was too small. Such a run proves nothing about the store.
    pub fn filled_layer(&self) -> Option<FilledLayer> {
        let of_nodes = self.nodes.iter().map(|node| (Some(node.host()), node.machine.layer()));
        of_nodes.chain([(None, &self.clients_layer)]).find_map(|(node, layer)| {
            let quota = layer.quota();
            Some(FilledLayer { node, bytes: quota.bytes(), culprit: quota.excess()?.culprit })
        })
    }

    /// A sentence about the paths under `writable` that the host lacks and no node has used, if there are any.
    pub fn unused_writable_paths(&self) -> Option<String> {
        let paths = Vec::from_iter(self.writable.unused().iter().map(|path| path.display().to_string()));
        (!paths.is_empty()).then(|| {
            format!(
                "`writable` names {}, which the host lacks, so the nodes have seen an empty folder there. A file or a socket has to \
                 exist before the run",
                paths.join(" and ").replace(char::is_control, "?")
            )
        })
    }

    /// The folders of the host that the nodes cannot write to, because they have no overlay.
    pub fn read_only_folders(&self) -> &[ReadOnlyFolder] {
        self.clients_layer.read_only_folders()
    }

    /// What the nodes and the client programs have changed in their layers. Logs come last, and `not-data` does not apply.
    pub fn layer_changes(&self) -> Vec<LayerChange> {
        let mut by_path: BTreeMap<PathBuf, Vec<(String, Change)>> = BTreeMap::new();
        for (name, layer) in self.layers() {
            for change in layer.changes() {
                by_path.entry(path_alias::of_user(&change.path)).or_default().push((name.clone(), change));
            }
        }
        by_path.retain(|path, _| {
            !path.file_name().unwrap_or_default().to_string_lossy().starts_with(LOAD_FOLDER_PREFIX)
        });
        let mut changes = Vec::from_iter(by_path.into_iter().map(|(path, changes)| LayerChange {
            path,
            is_removed: changes.iter().all(|(_, change)| change.is_removal()),
            changed_by: changes.into_iter().map(|(name, _)| name).collect(),
        }));
        changes.sort_by_key(|change| Purpose::of(&change.path) == Purpose::Log);
        changes
    }
}
