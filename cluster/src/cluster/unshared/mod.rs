//! Finds a file that the client programs have written in their layer, and that an invariant looks for in the layer of a node.
//!
//! Such an invariant checks nothing. Each command of an invariant is run once more while its lookups are recorded, and `rule.rs` compares
//! those with the layers. Invariant: no answer of these commands is used, so watching them cannot accuse a store.

mod rule;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use stores::system::{NodeHosts, NodeSpec, System};

use super::Cluster;
use super::node::NodeHost;
use crate::calls::{self, Call, CallHandler, Interest, Lookup};
use crate::layer::{Layer, is_byproduct};
use crate::machine::Machine;
use crate::path_alias;
use crate::quota::Entry;
use rule::{Content, Layers, Lookups};

const TIMEOUT: Duration = Duration::from_secs(5);

/// A path that the client programs have written, and that the command of an invariant cannot see.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnsharedFile {
    pub invariant: String,
    pub path: String,
}

impl std::fmt::Display for UnsharedFile {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [invariant, path] = [&self.invariant, &self.path].map(|text| text.replace(char::is_control, "?"));
        write!(
            f,
            "the invariant `{invariant}` looks for {path} in the layer of a node, but the load or a client program has written it in \
             the layer of the clients. Move it to `{{shared}}`, which both can see"
        )
    }
}

impl Cluster {
    /// The first file of the clients that an invariant misses. `another` builds a second instance of the store, whose commands are watched
    /// while those of the cluster's own instance go on.
    pub async fn unshared_file(
        &self,
        another: impl FnOnce() -> Option<Arc<dyn System>>,
    ) -> Option<UnsharedFile> {
        let invariants = &self.system.facts().invariant_commands;
        if invariants.is_empty() || !self.intercepts_calls {
            return None;
        }
        let layers = Layers {
            of_clients: contents([&self.clients_layer]),
            of_nodes: contents(self.nodes.iter().map(|node| node.machine.layer())),
        };
        layers.files_of_clients().next()?;
        let system = another()?;
        let running = Vec::from_iter(self.nodes.iter().filter(|node| node.running().is_some()));
        for (invariant, node) in
            invariants.iter().flat_map(|name| running.iter().map(move |node| (name, node)))
        {
            if let Some(path) = self.missed_by(&*system, invariant, node, &layers).await {
                let path = path_alias::of_user(&path).to_string_lossy().into_owned();
                return Some(UnsharedFile { invariant: invariant.clone(), path });
            }
        }
        None
    }

    async fn missed_by(
        &self,
        system: &dyn System,
        invariant: &str,
        node: &NodeHost,
        layers: &Layers,
    ) -> Option<PathBuf> {
        let spec = node.spec(&self.nodes);
        let at_node = self.lookups(system, invariant, &spec, Place::Node(Arc::clone(&node.machine))).await;
        if let Some(path) = layers.missed_by_name(&at_node) {
            return Some(path.to_owned());
        }
        if !layers.may_miss_by_listing(&at_node) {
            return None;
        }
        let clients = Place::Clients(Arc::clone(&self.clients_layer));
        let at_clients = self.lookups(system, invariant, &spec, clients).await;
        layers.missed_by_listing(&at_node, &at_clients).map(Path::to_owned)
    }

    /// Runs the command of an invariant in this place, and returns what it has looked for. Links are resolved as the clients see them.
    async fn lookups(&self, system: &dyn System, invariant: &str, node: &NodeSpec, place: Place) -> Lookups {
        let log = LookupLog::default();
        let shared_folder = self.shared_folder.clone();
        system.use_hosts(Arc::new(WatchedHost { place, shared_folder, log: log.clone() }));
        system.ask_invariant(node, invariant, TIMEOUT).await;
        let seen = std::mem::take(&mut *log.0.lock());
        let resolved = |path: PathBuf| self.clients_layer.resolve(&path).unwrap_or(path);
        seen.into_iter().map(|(path, lookup)| (resolved(path), lookup)).collect()
    }
}

/// What these layers have that the host lacks, or has otherwise. Of several versions of a file, the fullest counts.
fn contents<'a>(layers: impl IntoIterator<Item = &'a Arc<Layer>>) -> BTreeMap<PathBuf, Content> {
    let entries = layers.into_iter().flat_map(|layer| layer.quota().entries());
    let mut contents = BTreeMap::new();
    for entry in entries.filter(|entry| !is_byproduct(&entry.path)) {
        if let Some(content) = content_of(&entry) {
            contents.entry(entry.path).and_modify(|known| *known = content.max(*known)).or_insert(content);
        }
    }
    contents
}

/// `None` for a folder of the host, a removed file, and a file that was opened for writing and not changed.
fn content_of(Entry { path, stored, found }: &Entry) -> Option<Content> {
    let of_host = path.symlink_metadata().ok();
    let is_unchanged = || {
        of_host.as_ref().is_some_and(|of_host| of_host.is_file() && of_host.len() == found.len())
            && fs::read(path).ok() == fs::read(stored).ok()
    };
    match () {
        () if found.is_dir() => of_host.is_none().then_some(Content::Folder),
        () if !found.is_file() || is_unchanged() => None,
        () if found.len() == 0 => Some(Content::Empty),
        () => Some(Content::Bytes),
    }
}

enum Place {
    Node(Arc<Machine>),
    Clients(Arc<Layer>),
}

/// Runs each command in one place, and records its lookups.
struct WatchedHost {
    place: Place,
    shared_folder: PathBuf,
    log: LookupLog,
}

impl NodeHosts for WatchedHost {
    fn enter(&self, _: IpAddr, command: &mut Command) -> io::Result<()> {
        self.enter_as_client(command)
    }

    fn enter_as_client(&self, command: &mut Command) -> io::Result<()> {
        match &self.place {
            Place::Node(machine) => machine.enter(command)?,
            Place::Clients(layer) => layer.enter(command)?,
        }
        calls::intercept(command, vec![Box::new(self.log.clone())])
    }

    fn shared_folder(&self) -> Option<&Path> {
        Some(&self.shared_folder)
    }
}

#[derive(Clone, Default)]
struct LookupLog(Arc<Mutex<Lookups>>);

impl CallHandler for LookupLog {
    fn interests(&self) -> &'static [Interest] {
        &[Interest::Lookups]
    }

    fn sees(&mut self, call: &Call) {
        if let Some((path, lookups)) = Lookup::all_of(call) {
            self.0.lock().extend(lookups.into_iter().map(|lookup| (path.clone(), lookup)));
        }
    }
}
