//! The directories, layers and disks of a new cluster.
//!
//! Invariant: the layers are made before the disks are mounted. So each layer sees the later mounts and unmounts of its own disk.

use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::{fs, io};

use stores::node_directory::{DataLocation, SHARED};

use super::node::{KnownHosts, NodeHost};
use super::uncovered::Uncovered;
use super::writable::WritablePaths;
use super::{ClusterOptions, Medium, StartError, layers};
use crate::layer::Layer;
use crate::machine::Site;
use crate::quota::Quotas;
use stores::system::NodeId;

pub(super) struct Files {
    pub(super) run_dir: PathBuf,
    pub(super) writable: WritablePaths,
    pub(super) quotas: Quotas,
    pub(super) nodes: Arc<[NodeHost]>,
    pub(super) clients_layer: Arc<Layer>,
    pub(super) shared_folder: PathBuf,
    pub(super) uncovered: Option<Uncovered>,
}

pub(super) fn failed(what: &str) -> impl FnOnce(io::Error) -> StartError + use<> {
    let what = what.to_owned();
    move |error| StartError::Prepare(what, error)
}

impl Files {
    pub(super) fn prepare(
        options: &ClusterOptions,
        members: &[(NodeId, IpAddr)],
        hosts: &[(NodeId, IpAddr)],
    ) -> Result<Self, StartError> {
        fs::create_dir_all(&options.run_dir).map_err(failed("the run directory"))?;
        let run_dir = options.run_dir.canonicalize().and_then(|path| crate::path_alias::directory(&path));
        let run_dir = run_dir.map_err(failed("the run directory"))?;
        let facts = options.system.facts();
        let writable = WritablePaths::open(&facts.writable).map_err(failed("a path under `writable`"))?;
        let site =
            Site::prepare(hosts, &run_dir, &writable.paths).map_err(failed("the hosts of the nodes"))?;
        let ids = Vec::from_iter(hosts.iter().map(|(id, _)| *id));
        let locations = Vec::from_iter(ids.iter().map(|id| options.system.data_location(*id)));
        let is_covered =
            matches!(options.medium, Medium::Failing(_)) && locations.contains(&DataLocation::Host);
        let uncovered =
            is_covered.then(|| Uncovered::mount(&run_dir)).transpose().map_err(failed("the disks"))?;
        let shared_folder = run_dir.join(SHARED);
        if locations.iter().any(|location| *location != DataLocation::DataDirectory) {
            fs::create_dir_all(&shared_folder).map_err(failed("the shared folder"))?;
        }
        let quotas = Quotas::watch().map_err(failed("watching the layers"))?;
        let layers = layers::build(&ids, &run_dir, &writable.paths, facts, &quotas)
            .map_err(failed("the layers of the nodes"))?;
        site.install_names(&layers).map_err(failed("the host names of the nodes"))?;
        let known_hosts = KnownHosts { members, hosts, site: &site, quotas: &quotas };
        let prepare = |(&(id, address), layer): (&(NodeId, IpAddr), &Arc<Layer>)| {
            let node = NodeHost::prepare(id, address, Arc::clone(layer), &known_hosts, &run_dir, options);
            node.map_err(failed(&format!("the directory of {id}")))
        };
        let nodes = hosts.iter().zip(&layers).map(prepare).collect::<Result<_, _>>()?;
        Ok(Self {
            run_dir,
            writable,
            quotas,
            nodes,
            clients_layer: Arc::clone(&layers[hosts.len()]),
            shared_folder,
            uncovered,
        })
    }
}
