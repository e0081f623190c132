//! The IPC namespace of a machine: its System V objects and its POSIX message queues.
//!
//! Reference: ipc_namespaces(7), sysvipc(7), mq_overview(7).

use std::fs;
use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::sync::Arc;

use nix::errno::Errno;
use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, setns, unshare};

use crate::hosts::{on_thread, own_namespace};

#[derive(Clone, Debug)]
pub(super) struct IpcNamespace(Arc<OwnedFd>);

impl IpcNamespace {
    pub(super) fn new() -> io::Result<Self> {
        on_thread(|| {
            unshare(CloneFlags::CLONE_NEWIPC)?;
            Ok(Self(Arc::new(own_namespace("ipc")?)))
        })
    }

    /// Moves the calling thread here. Async-signal-safe.
    pub(super) fn enter(&self) -> io::Result<()> {
        Ok(setns(&*self.0, CloneFlags::CLONE_NEWIPC)?)
    }

    /// Runs `work` on a thread of its own inside the namespace.
    pub(super) fn run<T: Send>(&self, work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
        on_thread(|| {
            self.enter()?;
            work()
        })
    }

    /// Removes all objects. A segment that is still attached, as the control page of the clocks is, stays usable.
    pub(super) fn clear(&self, staging: &Path) -> io::Result<()> {
        self.run(|| {
            // SAFETY: IPC_RMID reads no memory. It fails only for an object that is gone already.
            unsafe {
                for id in ids("shm") {
                    libc::shmctl(id, libc::IPC_RMID, std::ptr::null_mut());
                }
                for id in ids("msg") {
                    libc::msgctl(id, libc::IPC_RMID, std::ptr::null_mut());
                }
                for id in ids("sem") {
                    libc::semctl(id, 0, libc::IPC_RMID);
                }
            }
            // Only a mount lists the queues. This one goes with the thread.
            unshare(CloneFlags::CLONE_NEWNS)?;
            super::set_propagation(MsFlags::MS_PRIVATE)?;
            if mount_queues_at(staging)? {
                for queue in fs::read_dir(staging)? {
                    fs::remove_file(queue?.path())?;
                }
            }
            Ok(())
        })
    }
}

/// Shows the queues of the calling thread's namespace in place of the host's.
pub(super) fn mount_queues() -> io::Result<()> {
    mount_queues_at(Path::new("/dev/mqueue")).map(drop)
}

/// Returns false if there is no such directory, or if this host has or allows no such file system.
fn mount_queues_at(directory: &Path) -> io::Result<bool> {
    let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOEXEC;
    match mount(Some("mqueue"), directory, Some("mqueue"), flags, None::<&str>) {
        Ok(()) => Ok(true),
        Err(Errno::ENOENT | Errno::ENODEV | Errno::EPERM | Errno::EACCES) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// The ids of the System V objects of one kind, in the calling thread's namespace.
fn ids(kind: &str) -> Vec<i32> {
    let table = fs::read_to_string(format!("/proc/sysvipc/{kind}")).unwrap_or_default();
    table.lines().skip(1).filter_map(|line| line.split_whitespace().nth(1)?.parse().ok()).collect()
}
