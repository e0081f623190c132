//! One host of a cluster, and what runs on it.
//!
//! Invariant: at most one process at a time; its directory is changed only under `changing`.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::net::IpAddr;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::time::Instant;

use parking_lot::{Mutex, MutexGuard};
use stores::assertion_files::AssertionGuard;
use stores::node_directory::{self, DataLocation};

use crate::calls::DataView;
use crate::disk::watched::WatchedDirectory;
use crate::disk::{Disk, DiskFault, DiskFormat, FaultyStorage};
use crate::layer::Layer;
use crate::limits::HostLimits;
use crate::logs;
use crate::machine::{Machine, Site};
use crate::output::NodeOutput;
use crate::process::{NodeProcess, ProcessHome};
use crate::process_state::ProcessState;
use crate::programs::OWN;
use crate::quota::{Layout, Quota, Quotas, Tmpfs};
use crate::stalls::NodeStalls;
use crate::start::{StartAs, Twin, TwinData};
use crate::written::{DataPaths, WrittenFiles};
use stores::system::{JoinMode, NodeId, NodeSpec, StartOptions};
use stores::version::Version;

use super::deaths::Deaths;
use super::disk_blame::DiskBlame;
use super::{ClockSource, ClusterOptions, Medium};

/// A host and its node.
pub(super) struct NodeHost {
    /// The original specification of the node, without the changes of later starts.
    spec: NodeSpec,
    pub(super) home: ProcessHome,
    /// The directory with the harness's files about the node. No disk covers this path.
    pub(super) records: std::path::PathBuf,
    pub(super) location: DataLocation,
    pub(super) written: WrittenFiles,
    pub(super) data_paths: DataPaths,
    /// Where the copies of the node's data lie.
    pub(super) copies: std::path::PathBuf,
    /// The file system of its data directory and the limit on it, with `data: memory`.
    pub(super) data_in_memory: Option<(Arc<Tmpfs>, Arc<Quota>)>,
    /// The storage of its data, if that storage can fail.
    pub(super) disk: Option<FaultyStorage>,
    /// The errors of the disk that may explain the exit of a process.
    disk_blame: Mutex<DiskBlame>,
    /// How many errors the disk had returned before the latest start.
    pub(super) disk_errors_at_start: AtomicU64,
    pub(super) machine: Arc<Machine>,
    pub(super) output: NodeOutput,
    /// The guard of the file of assertions of its latest start.
    assertions: Mutex<Option<AssertionGuard>>,
    pub(super) deaths: Deaths,
    pub(super) stalls: Arc<NodeStalls>,
    pub(super) tail: Mutex<super::lines::LogTail>,
    /// Whether it has left its cluster, or is leaving or joining it.
    pub(super) is_outside: AtomicBool,
    /// Whether a fault has changed its stored data.
    pub(super) was_edited: AtomicBool,
    /// The limits on the resources of its process, if there are any.
    pub(super) limited: HostLimits,
    process: Mutex<Option<Arc<NodeProcess>>>,
    identity: Mutex<StartIdentity>,
    /// The other versions that change the start of this node, by name.
    pub(super) versions: BTreeMap<String, Version>,
    /// The names of the versions that it has run, without consecutive repetitions.
    pub(super) versions_run: Mutex<Vec<String>>,
    /// How much it had printed before each of its starts.
    printed_before: Mutex<Vec<[u64; 2]>>,
    /// The latest life whose end was reported.
    pub(super) ended_life: AtomicUsize,
    /// Held while the node is started or its files are edited.
    pub(super) changing: tokio::sync::Mutex<()>,
}

/// The identity with which a host is started. It is kept from one start to the next.
#[derive(Clone, Debug, Default)]
pub(super) struct StartIdentity {
    /// The rules of this node alone.
    pub(super) rules: Vec<(String, String)>,
    /// Whose twin it is.
    pub(super) twin: Option<Twin>,
    /// The cluster name that this node is given, if it overrides the common name.
    pub(super) cluster: Option<String>,
    /// The initial members that this node is given, if they override the common list.
    pub(super) members: Option<Vec<NodeId>>,
    pub(super) program: String,
}

impl StartIdentity {
    /// The identity of the host after this start.
    pub(super) fn started(&self, how: &StartAs) -> Self {
        let own = self.clone();
        Self {
            rules: how.rules.clone().unwrap_or(own.rules),
            twin: how.twin.or(own.twin),
            cluster: how.cluster.clone().or(own.cluster),
            members: how.members.clone().or(own.members),
            program: how.program.clone().unwrap_or(own.program),
        }
    }
}

/// The hosts that a node knows of.
pub(super) struct KnownHosts<'a> {
    pub(super) members: &'a [(NodeId, IpAddr)],
    pub(super) hosts: &'a [(NodeId, IpAddr)],
    pub(super) site: &'a Arc<Site>,
    pub(super) quotas: &'a Quotas,
}

impl NodeHost {
    pub(super) fn prepare(
        id: NodeId,
        address: IpAddr,
        layer: Arc<Layer>,
        all: &KnownHosts<'_>,
        run_dir: &Path,
        options: &ClusterOptions,
    ) -> io::Result<Self> {
        let directory = node_directory::of_node(run_dir, id);
        let data_dir = directory.join(node_directory::DATA);
        let records = node_directory::uncovered(&directory);
        let location = options.system.data_location(id);
        fs::create_dir_all(&data_dir)?;
        let quota = (options.medium == Medium::Memory).then(|| all.quotas.add(disk_bytes(options)));
        let mount =
            |quota: Arc<Quota>| io::Result::Ok((quota.mount(&data_dir, 0o700, Layout::Plain)?, quota));
        let data_in_memory = quota.map(mount).transpose()?;
        let facts = options.system.facts();
        let data_paths = DataPaths::new(&directory, &facts.not_data, facts.storage_of(id));
        let disk = faulty_storage(id, &directory, &data_paths, options)?;
        let spare = !all.members.iter().any(|(member, _)| *member == id);
        let entry = if spare { JoinMode::Joins } else { JoinMode::Initial };
        let spec = NodeSpec {
            id,
            address,
            members: all.members.to_vec(),
            hosts: all.hosts.to_vec(),
            data_dir,
            trace_file: records.join("trace.jsonl"),
            seed: node_seed(options.seed, id),
            start: StartOptions { entry, ..StartOptions::default() },
        };
        let copies = records.join("copies");
        let home =
            ProcessHome { stdout: records.join("stdout.log"), stderr: records.join("stderr.log"), directory };
        let machine = match options.clocks {
            ClockSource::Host => Machine::new(all.site, id, layer)?,
            ClockSource::PerNode => Machine::new(all.site, id, layer)?.with_own_clocks()?,
        };
        let output = NodeOutput::new(&home.stdout, &home.stderr);
        let rules = options.rules.iter().filter(|(node, _)| *node == id);
        let rules = rules.flat_map(|(_, rules)| rules.iter().cloned()).collect();
        let mut versions = options.programs.others.clone();
        versions.retain(|_, version| options.system.takes_version(id, version));
        let first = options.programs.first.get(&id).filter(|name| versions.contains_key(*name));
        let program = first.cloned().unwrap_or_else(|| OWN.to_owned());
        let identity = Mutex::new(StartIdentity { rules, program, ..StartIdentity::default() });
        Ok(Self {
            spec,
            home,
            records,
            location,
            written: WrittenFiles::default(),
            data_paths,
            copies,
            data_in_memory,
            disk,
            disk_errors_at_start: AtomicU64::new(0),
            disk_blame: Mutex::default(),
            machine: Arc::new(machine),
            output,
            assertions: Mutex::default(),
            deaths: Deaths::default(),
            stalls: NodeStalls::new(id),
            tail: Mutex::default(),
            is_outside: AtomicBool::new(false),
            was_edited: AtomicBool::new(false),
            limited: HostLimits::default(),
            process: Mutex::default(),
            identity,
            versions,
            versions_run: Mutex::default(),
            printed_before: Mutex::default(),
            ended_life: AtomicUsize::new(0),
            changing: tokio::sync::Mutex::default(),
        })
    }

    /// The host's own number, no matter which node runs on it.
    pub(super) fn host(&self) -> NodeId {
        self.spec.id
    }

    pub(super) fn data_dir(&self) -> &Path {
        &self.spec.data_dir
    }

    /// The current specification of the node.
    pub(super) fn spec(&self, nodes: &[NodeHost]) -> NodeSpec {
        let identity = self.identity().clone();
        let mut spec = self.spec.clone();
        let version = self.versions.get(&identity.program).cloned().unwrap_or_default();
        spec.start.rules = version.settings.into_iter().chain(identity.rules).collect();
        spec.start.program = version.path;
        spec.start.cluster = identity.cluster;
        if let Some(twin) = identity.twin {
            spec.id = twin.of;
            let original = nodes.iter().find(|node| node.host() == twin.of);
            if let Some(original) = original {
                spec.start.entry = original.spec.start.entry;
                if twin.data == TwinData::Shared {
                    spec.data_dir = original.spec.data_dir.clone();
                }
            }
        }
        if let Some(members) = identity.members {
            spec.members = spec.hosts.iter().filter(|(host, _)| members.contains(host)).copied().collect();
            spec.start.entry = if members.contains(&spec.id) { JoinMode::Initial } else { JoinMode::Joins };
        }
        spec
    }

    pub(super) fn identity(&self) -> MutexGuard<'_, StartIdentity> {
        self.identity.lock()
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Option<Arc<NodeProcess>>> {
        self.process.lock()
    }

    pub(super) fn set_assertion_guard(&self, guard: Option<AssertionGuard>) {
        *self.assertions.lock() = guard;
    }

    /// The process, unless all of it is gone.
    pub(super) fn running(&self) -> Option<Arc<NodeProcess>> {
        self.lock().as_ref().filter(|process| process.exit_status().is_none()).map(Arc::clone)
    }

    /// Whether all of its process is gone. Where the kernel has ended the leader, the rest is waited for: the caller saw
    /// a node that is down.
    pub(super) async fn is_down(&self) -> bool {
        let is_down = match self.running() {
            Some(process) => {
                process.state() == ProcessState::Down
                    && tokio::time::timeout(super::SETTLE_LIMIT, process.exited()).await.is_ok()
            }
            None => true,
        };
        // The caller is about to change its files.
        if is_down {
            self.read_logs(true);
            self.written.note_down();
            self.own_disk().into_iter().for_each(Disk::note_down);
        }
        is_down
    }

    /// Notes that a start of the node is complete. What it writes from now on may be data.
    pub(super) fn note_serving(&self) {
        self.written.note_serving();
        self.own_disk().into_iter().for_each(Disk::note_serving);
    }

    /// The simulated disk of this node. `None` if its data lies in a plain directory.
    pub(super) fn own_disk(&self) -> Option<&Disk> {
        match &self.disk {
            Some(FaultyStorage::Disk(disk)) => Some(disk),
            _ => None,
        }
    }

    /// The errors that its disk has given so far.
    pub(super) fn disk_errors(&self) -> u64 {
        self.disk.as_ref().map_or(0, |disk| disk.state().stats.errors())
    }

    /// Notes that the disk has had this fault from `since` on, with the number of errors that it had returned before.
    pub(super) fn note_disk(&self, fault: DiskFault, since: Instant, errors: u64) {
        let mut blame = self.disk_blame.lock();
        blame.note(fault.gives_errors(), since, errors);
    }

    /// How many of its disk's errors, beyond those that it started with, may explain an exit of the process now.
    pub(super) fn disk_errors_to_blame(&self, first: u64) -> u64 {
        let mut blame = *self.disk_blame.lock();
        self.own_disk().and_then(Disk::last_late_error).into_iter().for_each(|at| blame.note_late_error(at));
        blame.errors(Instant::now(), self.disk_errors(), first)
    }

    /// Begins a life of its process, and returns the number of that life.
    pub(super) fn note_start(&self) -> usize {
        let mut versions = self.versions_run.lock();
        versions.push(self.identity().program.clone());
        versions.dedup();
        let mut starts = self.printed_before.lock();
        starts.push(self.printed());
        starts.len() - 1
    }

    /// How often its process has been started.
    pub(super) fn starts(&self) -> usize {
        self.printed_before.lock().len()
    }

    /// The files with the node's standard output and standard error, each with the range of bytes that one
    /// life of its process has printed. A `life` of `None` means the latest one.
    fn streams(&self, life: Option<usize>) -> [(&Path, Range<u64>); 2] {
        let starts = self.printed_before.lock();
        let life = life.unwrap_or(starts.len().saturating_sub(1));
        let [out, err] = starts.get(life).copied().unwrap_or_default();
        let [out_end, err_end] = starts.get(life + 1).copied().unwrap_or_else(|| self.printed());
        [(&self.home.stdout, out..out_end), (&self.home.stderr, err..err_end)]
    }

    /// The last lines up to the end of a life.
    pub(super) fn last_output(&self, life: Option<usize>) -> String {
        self.streams(life).map(|(path, part)| logs::last_lines(path, part.end, logs::TAIL_LINES)).concat()
    }

    /// Notes that a process has failed in this life, and that no fault explains it.
    pub(super) fn note_failure(&self, status: std::process::ExitStatus, life: Option<usize>) {
        let said = self.streams(life).map(|(path, part)| logs::lines_in(path, part, usize::MAX)).concat();
        self.stalls.note_failure(status, &said);
        let mut tail = self.tail();
        // The starts are counted from 1, and the lives from 0.
        let start = life.map_or(tail.starts, |life| life as u64 + 1);
        tail.eintr.note_failure(start);
    }

    /// Whether each of its processes has been traced, in each life.
    pub(super) fn was_always_traced(&self) -> bool {
        !self.deaths.has_gaps() && self.lock().as_ref().is_none_or(|process| process.sees_all_exits())
    }

    /// The one line that best explains why this life of the node ended.
    pub(super) fn exit_message(&self, life: Option<usize>) -> Option<String> {
        crate::crash_message::of(
            &self.streams(life).map(|(path, part)| logs::lines_in(path, part, usize::MAX)),
        )
    }

    /// How much it has printed so far.
    pub(super) fn printed(&self) -> [u64; 2] {
        self.output.flush()
    }

    /// The last lines that the node has printed after the offsets `before` in its standard output and error.
    pub(super) fn printed_since(&self, before: [u64; 2]) -> String {
        self.output.flush();
        let [stdout, stderr] = before;
        let since = |path: &Path, offset| logs::lines_in(path, offset..u64::MAX, logs::TAIL_LINES);
        [since(&self.home.stdout, stdout), since(&self.home.stderr, stderr)].concat().join("\n")
    }
}

fn disk_bytes(options: &ClusterOptions) -> u64 {
    options.system.facts().disk_bytes.unwrap_or(crate::disk::USUAL_SIZE)
}

/// The storage of the node with this directory, if that storage can fail.
fn faulty_storage(
    id: NodeId,
    directory: &Path,
    paths: &DataPaths,
    options: &ClusterOptions,
) -> io::Result<Option<FaultyStorage>> {
    let bytes = disk_bytes(options);
    let format = |metadata| DiskFormat { metadata, bytes, paths: paths.clone() };
    let data = directory.join(node_directory::DATA);
    let seed = node_seed(options.seed ^ DISK_SEED, id);
    Ok(Some(match (options.medium, options.system.data_location(id)) {
        (Medium::Failing(how), DataLocation::Host) => {
            let uncovered = node_directory::uncovered(directory);
            FaultyStorage::Disk(Disk::mount(directory, Some(&uncovered), format(how.metadata), seed)?)
        }
        (Medium::Failing(how), _) => {
            FaultyStorage::Disk(Disk::mount(&data, None, format(how.metadata), seed)?)
        }
        (Medium::Watched, location) => {
            FaultyStorage::Watched(WatchedDirectory::of(DataView::new(data, location), seed))
        }
        (Medium::Disk | Medium::Memory, _) => return Ok(None),
    }))
}

/// Keeps the seeds of the disks apart from those of the nodes.
const DISK_SEED: u64 = 0x6469_736b;

/// Differs between runs and nodes (the finalizer of splitmix64).
fn node_seed(seed: u64, node: NodeId) -> u64 {
    let mut z = seed.wrapping_add(u64::from(node.0).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}
