//! A mounted disk: `/dev/fuse`, the mount, and the thread that answers.
//!
//! Invariant: when [`Server::stop`] returns, the thread and the connection are gone, and a process that still waited for an answer
//! has been given an error; nobody is left in uninterruptible sleep. The thread never touches a file of a run, so that it
//! can never wait for itself. Should the harness be killed, the kernel closes the connection with its last descriptor, and
//! the sandbox takes the mount along.
//! Reference: fuse(4), mount(2).

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::fcntl::OFlag;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::poll::{PollFd, PollFlags, poll};
use nix::unistd::pipe2;
use parking_lot::{Mutex, MutexGuard};

use super::polling::Polling;
use super::serve::Core;
use super::wire::{FuseRequest, REQUEST_MAX};
use crate::calls::timeout_until;
use crate::spawn;

const DEVICE: &str = "/dev/fuse";

/// A disk that its server thread and the faults share.
pub(super) type Shared = Arc<Mutex<Core>>;

pub(super) fn lock(core: &Shared) -> MutexGuard<'_, Core> {
    core.lock()
}

/// Opens `/dev/fuse` for a new mount.
pub(super) fn open_device() -> io::Result<File> {
    let flags = libc::O_CLOEXEC | libc::O_NONBLOCK;
    OpenOptions::new().read(true).write(true).custom_flags(flags).open(DEVICE)
}

/// A mount and the thread that serves it.
pub(super) struct Server {
    directory: PathBuf,
    /// The FUSE connection, which the server thread shares. Both references are dropped before the unmount.
    device: Option<Arc<File>>,
    /// The thread ends when this is closed.
    lifeline: Option<OwnedFd>,
    thread: Option<JoinHandle<()>>,
}

impl Server {
    /// Mounts the disk over a directory.
    pub(super) fn start(core: &Shared, directory: &Path) -> io::Result<Self> {
        let device = Arc::new(open_device()?);
        let (end, lifeline) = pipe2(OFlag::O_CLOEXEC)?;
        let options = format!(
            "fd={},rootmode=40700,user_id=0,group_id=0,default_permissions,allow_other",
            device.as_raw_fd()
        );
        let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
        mount(Some("raftcheck"), directory, Some("fuse"), flags, Some(options.as_str()))?;
        let mut server =
            Self { directory: directory.to_owned(), device: None, lifeline: Some(lifeline), thread: None };
        let served = Arc::clone(core);
        let connection = Arc::clone(&device);
        server.thread = Some(spawn::thread("disk", move || serve(&served, &connection, &end))?);
        server.device = Some(device);
        Ok(server)
    }

    /// Sends answers that were made elsewhere.
    pub(super) fn send(&self, answers: &[Vec<u8>]) {
        if let Some(device) = &self.device {
            answers.iter().for_each(|answer| send(device, answer));
        }
    }
}

impl Drop for Server {
    /// Unplugs the disk: the connection is closed first, which fails whatever still waits. An unmount before that would
    /// wait for data to be written back.
    fn drop(&mut self) {
        self.lifeline = None;
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
        self.device = None;
        let _ = umount2(&self.directory, MntFlags::MNT_DETACH);
    }
}

fn send(device: &File, answer: &[u8]) {
    let mut device = device;
    // ENOENT: the calling process is gone. ENODEV: the mount is.
    let _ = device.write(answer);
}

fn serve(core: &Shared, device: &File, end: &OwnedFd) {
    let mut buffer = vec![0; REQUEST_MAX];
    let mut connection = device;
    let mut polling = Polling::new();
    let mut last_opcode = None;
    loop {
        let polled = last_opcode
            .take()
            .and_then(|opcode| polling.after(opcode, |window| read_within(device, &mut buffer, window)));
        match polled.unwrap_or_else(|| connection.read(&mut buffer)) {
            Ok(length) => {
                let answer = lock(core).answer(&buffer[..length]);
                if let Some(answer) = answer {
                    send(device, &answer);
                    last_opcode = FuseRequest::parse(&buffer[..length]).ok().map(|request| request.opcode);
                }
            }
            Err(error) => match Errno::from_raw(error.raw_os_error().unwrap_or(0)) {
                Errno::EAGAIN => {
                    if wait(core, device, end) == Heard::End {
                        return;
                    }
                }
                // The request was taken back before it was read.
                Errno::EINTR | Errno::ENOENT => {}
                _ => return,
            },
        }
        let due = lock(core).due(Instant::now());
        due.iter().for_each(|answer| send(device, answer));
    }
}

/// Asks for a request again and again, without sleeping. `None` if none comes in this time.
fn read_within(mut device: &File, buffer: &mut [u8], window: Duration) -> Option<io::Result<usize>> {
    let end = Instant::now() + window;
    while Instant::now() < end {
        match device.read(buffer) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            read => return Some(read),
        }
    }
    None
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Heard {
    Nothing,
    End,
}

/// Waits for a request, for the end, or until something is due.
fn wait(core: &Shared, device: &File, end: &OwnedFd) -> Heard {
    let timeout = timeout_until(lock(core).next_due());
    let mut fds =
        [PollFd::new(device.as_fd(), PollFlags::POLLIN), PollFd::new(end.as_fd(), PollFlags::POLLIN)];
    let _ = poll(&mut fds, timeout);
    if fds[1].any().unwrap_or(true) { Heard::End } else { Heard::Nothing }
}
