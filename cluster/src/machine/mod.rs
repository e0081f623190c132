//! What makes a node a host of its own, besides its network: its layer, its host name, its `/dev/shm` and its IPC objects.
//!
//! A machine has a mount, a UTS and an IPC namespace. They outlive the node's processes, as a kernel does, until a reboot.
//! The layer outlives that too, as a disk does, except for its `/run`.
//! Invariants: mounts of the sandbox reach every machine, because disks are remounted during a run; no mount of a machine leaves it.
//! Reference: mount_namespaces(7), uts_namespaces(7), ipc_namespaces(7).

mod cover;
mod ipc;
mod names;
mod shared_memory;

use std::fs::{File, OpenOptions};
use std::io;
use std::net::IpAddr;
use std::os::fd::OwnedFd;
use std::os::unix::fs::FileExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, setns, unshare};
use parking_lot::Mutex;

use crate::clock::NodeClock;
use crate::hosts::own_namespace;
use crate::layer::{Layer, View};
use crate::quota::{Layout, Tmpfs};
pub use cover::FileCover;
use ipc::IpcNamespace;
use names::HostTable;
pub use names::{RESOLVER_FILES, hide_name_cache};
use shared_memory::{NeededPaths, SharedMemory};
use stores::system::NodeId;

const UPTIME: &str = "/proc/uptime";

/// What all machines of a cluster have in common.
#[derive(Debug)]
pub(crate) struct Site {
    table: HostTable,
    needed: NeededPaths,
    /// A directory on which file systems are mounted for a moment.
    staging: PathBuf,
}

impl Site {
    /// `writable` has the paths of the host that the nodes may really change.
    pub(crate) fn prepare(
        hosts: &[(NodeId, IpAddr)],
        run_dir: &Path,
        writable: &[PathBuf],
    ) -> io::Result<Arc<Self>> {
        if !crate::path_alias::is_in_sandbox() {
            return Err(io::Error::other(
                "a cluster runs only inside a sandbox: call `sandbox::enter` first",
            ));
        }
        let staging = run_dir.join("nodes");
        std::fs::create_dir_all(&staging)?;
        // The sandbox has cut all ties to the mounts of the host, so these are shared only with the machines.
        set_propagation(MsFlags::MS_SHARED)?;
        let needed = NeededPaths::from_run(run_dir, writable);
        Ok(Arc::new(Self { table: HostTable::new(hosts), needed, staging }))
    }

    /// Makes the names of the hosts resolve in the sandbox and in these layers.
    pub(crate) fn install_names(&self, layers: &[Arc<Layer>]) -> io::Result<()> {
        let install = || self.table.install_for_all(&self.staging);
        if !install()? {
            tracing::warn!(
                "the names of the nodes do not resolve, because this host has no /etc/hosts: create it"
            );
        }
        layers.iter().try_for_each(|layer| layer.run(install).map(drop))
    }
}

/// The host of one node.
#[derive(Debug)]
pub struct Machine {
    site: Arc<Site>,
    host: NodeId,
    layer: Arc<Layer>,
    /// The machine's IPC namespace. It is emptied rather than replaced at a reboot, because the control page
    /// of the clocks lives in it.
    ipc: IpcNamespace,
    clock: Option<NodeClock>,
    state: Mutex<State>,
    /// The file that covers `/proc/uptime`, if the machine has clocks of its own.
    uptime: Mutex<Option<File>>,
}

#[derive(Debug)]
struct State {
    name: NodeId,
    /// `None` until something is started on the machine.
    boot: Option<Arc<Boot>>,
}

/// The part of a machine that a reboot replaces.
#[derive(Debug)]
struct Boot {
    view: View,
    uts: OwnedFd,
    shared_memory: Option<SharedMemory>,
    /// The files that the containers of the latest start have changed.
    containers: Mutex<Option<Arc<Tmpfs>>>,
}

impl Machine {
    pub(crate) fn new(site: &Arc<Site>, host: NodeId, layer: Arc<Layer>) -> io::Result<Self> {
        Ok(Self {
            site: Arc::clone(site),
            host,
            layer,
            ipc: IpcNamespace::new()?,
            clock: None,
            state: Mutex::new(State { name: host, boot: None }),
            uptime: Mutex::default(),
        })
    }

    pub(crate) fn with_own_clocks(mut self) -> io::Result<Self> {
        self.clock = Some(self.ipc.run(NodeClock::new)?);
        Ok(self)
    }

    /// The machine's own clocks, or `None` if it uses the host's.
    pub(crate) fn clock(&self) -> Option<&NodeClock> {
        self.clock.as_ref()
    }

    pub(crate) fn layer(&self) -> &Arc<Layer> {
        &self.layer
    }

    /// Lets a twin use the directory of its original.
    pub(crate) fn show_all_nodes(&self) -> io::Result<()> {
        if self.layer.show_all_nodes()? {
            self.state.lock().boot = None;
        }
        Ok(())
    }

    /// Gives it the host name of this node. A twin has the name of its original, as a cloned virtual machine has.
    pub(crate) fn set_name(&self, name: NodeId) {
        let mut state = self.state.lock();
        if state.name != name {
            *state = State { name, boot: None };
        }
    }

    /// Makes the name that had the address `old` resolve to `new`, also for the programs that are running.
    pub(crate) fn replace_address(&self, old: IpAddr, new: IpAddr) -> io::Result<()> {
        let state = self.state.lock();
        self.site.table.replace_address(old, new);
        let Some(boot) = &state.boot else { return Ok(()) };
        boot.view.run(|| names::replace_address_in_file(old, new))
    }

    /// Discards all that a kernel keeps in memory: `/run`, `/dev/shm`, System V objects and POSIX message queues. The node must be down.
    pub(crate) fn reboot(&self) -> io::Result<()> {
        self.state.lock().boot = None;
        self.layer.reset_runtime_folders()?;
        self.ipc.clear(&self.site.staging)
    }

    /// Mounts an empty file system at `place`, in which the containers of the next start keep their changes.
    pub(crate) fn renew_containers(&self, place: &Path) -> io::Result<()> {
        let boot = self.booted()?;
        boot.view.run(|| {
            let mut containers = boot.containers.lock();
            if containers.take().is_some() {
                umount2(place, MntFlags::MNT_DETACH)?;
            }
            std::fs::create_dir_all(place)?;
            *containers = Some(self.layer.quota().mount(place, 0o755, Layout::Containers)?);
            Ok(())
        })
    }

    /// Makes a command run on this machine. Its network is not changed. Call this after its words and its directory are set.
    pub(crate) fn enter(&self, command: &mut Command) -> io::Result<()> {
        let boot = self.booted()?;
        if let Some(memory) = &boot.shared_memory {
            let missing = memory.missing(self.site.needed.with_those_of(command));
            if !missing.is_empty() {
                boot.view.run(|| memory.show(missing))?;
            }
        }
        boot.view.enter(command)?;
        let ipc = self.ipc.clone();
        let enter = move || {
            ipc.enter()?;
            Ok(setns(&boot.uts, CloneFlags::CLONE_NEWUTS)?)
        };
        // SAFETY: the closure makes only system calls, and allocates nothing.
        unsafe { command.pre_exec(enter) };
        Ok(())
    }

    /// Brings `/proc/uptime` up to date with the machine's clocks.
    pub(crate) fn refresh_uptime(&self) {
        if let (Some(clock), Some(file)) = (&self.clock, self.uptime.lock().as_ref()) {
            // The text never gets shorter, and its page exists already.
            let _ = file.write_all_at(uptime_text(clock.uptime()).as_bytes(), 0);
        }
    }

    fn booted(&self) -> io::Result<Arc<Boot>> {
        let mut state = self.state.lock();
        if let Some(boot) = &state.boot {
            return Ok(Arc::clone(boot));
        }
        let name = state.name;
        let boot = self.layer.run(|| self.boot_on_this_thread(name)).map_err(|error| {
            io::Error::new(error.kind(), format!("cannot set up the host of {}: {error}", self.host))
        })?;
        Ok(Arc::clone(state.boot.insert(Arc::new(boot))))
    }

    fn boot_on_this_thread(&self, name: NodeId) -> io::Result<Boot> {
        let Site { table, staging, needed } = self.site.as_ref();
        self.ipc.enter()?;
        unshare(CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWUTS)?;
        set_propagation(MsFlags::MS_SLAVE)?;
        set_host_name(&name.to_string())?;
        table.install_at(self.host, name, staging)?;
        ipc::mount_queues()?;
        if let Some(clock) = &self.clock
            && FileCover::new(UPTIME, uptime_text(clock.uptime()), staging)?.mount()?
        {
            *self.uptime.lock() = Some(OpenOptions::new().write(true).open(UPTIME)?);
        }
        Ok(Boot {
            view: View::of_this_thread()?,
            uts: own_namespace("uts")?,
            containers: Mutex::default(),
            // This comes last, because it may hide the staging directory.
            shared_memory: SharedMemory::mount(needed, self.layer.quota())?,
        })
    }
}

/// The second number is the idle time, which is not counted.
fn uptime_text(uptime: Duration) -> String {
    format!("{}.{:02} 0.00\n", uptime.as_secs(), uptime.subsec_millis() / 10)
}

fn set_host_name(name: &str) -> io::Result<()> {
    // SAFETY: the name is as long as is said.
    Ok(nix::errno::Errno::result(unsafe { libc::sethostname(name.as_ptr().cast(), name.len()) }).map(drop)?)
}

/// Sets the propagation type of all mounts of the calling thread.
fn set_propagation(kind: MsFlags) -> io::Result<()> {
    Ok(mount(None::<&str>, "/", None::<&str>, MsFlags::MS_REC | kind, None::<&str>)?)
}
