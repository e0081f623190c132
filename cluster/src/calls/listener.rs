//! The kernel's side of handed-over calls: installing a filter, and the descriptor by which its calls are answered.
//!
//! The first process of a node installs the filter between fork and exec and sends its listener to the harness. Whatever the node
//! starts has the same filter and the same listener.
//!
//! Invariants: a call is answered once, and a call that goes on is carried out by the kernel, for the very process that asked; the
//! listener says that it has ended once nobody is left whose calls it could hear of. From Linux 5.19 on, a call that the listener has
//! received waits as it would for a disk: only a fatal signal interrupts it. Reference: seccomp(2), seccomp_unotify(2).

use std::io::{self, IoSliceMut};
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{
    AddressFamily, ControlMessageOwned, MsgFlags, SockFlag, SockType, recvmsg, socketpair,
};

use crate::seccomp::{
    self, AND, ARCHITECTURE, EQUAL, LOAD_ARCHITECTURE, LOAD_CALL, RETURN, argument, call, jump, op,
};

/// SECCOMP_IOCTL_NOTIF_SET_FLAGS and SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP.
const SET_FLAGS: u32 = 0x4008_2104;
const WAKE_ON_SAME_PROCESSOR: u64 = 1;

const HAND_OVER: u8 = 11;
const ALLOW: u8 = 12;

/// Hands over the calls that may sync. `sync` names no file and cannot fail, and `sync_file_range` promises nothing: both go on unseen.
pub(super) static SYNCS: [libc::sock_filter; 13] = [
    LOAD_ARCHITECTURE,
    jump(EQUAL, ARCHITECTURE, 0, ALLOW - 2),
    LOAD_CALL,
    call(3, libc::SYS_fdatasync, HAND_OVER),
    call(4, libc::SYS_fsync, HAND_OVER),
    call(5, libc::SYS_syncfs, HAND_OVER),
    call(6, libc::SYS_io_submit, HAND_OVER),
    jump(EQUAL, libc::SYS_msync as u32, 0, ALLOW - 8),
    // Only one that waits until the disk has it.
    argument(2),
    op(AND, libc::MS_SYNC as u32),
    jump(EQUAL, 0, ALLOW - 11, 0),
    op(RETURN, libc::SECCOMP_RET_USER_NOTIF),
    op(RETURN, libc::SECCOMP_RET_ALLOW),
];

/// Brings a process that is about to be started under a filter.
pub(super) struct CallFilter {
    socket: OwnedFd,
    program: &'static [libc::sock_filter],
}

/// The end of a [`CallFilter`] in the process that is being started.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FilterFd(RawFd, &'static [libc::sock_filter]);

/// An `SCM_RIGHTS` control message that carries one descriptor, as sendmsg(2) expects it.
#[repr(C)]
struct Rights {
    header: libc::cmsghdr,
    descriptor: RawFd,
}

impl CallFilter {
    /// Also returns the socket for [`Listener::receive`].
    pub(super) fn new(program: &'static [libc::sock_filter]) -> io::Result<(Self, OwnedFd)> {
        let kind = (AddressFamily::Unix, SockType::SeqPacket, SockFlag::SOCK_CLOEXEC);
        let (socket, outer) = socketpair(kind.0, kind.1, None, kind.2)?;
        Ok((Self { socket, program }, outer))
    }

    /// The descriptor on which the process calls [`FilterFd::enter`].
    pub(super) fn fd(&self) -> FilterFd {
        FilterFd(self.socket.as_raw_fd(), self.program)
    }
}

impl Listener {
    /// Waits for the listener of the process, or until its filter is dropped.
    pub(super) fn receive(socket: OwnedFd) -> io::Result<Self> {
        let mut byte = [0];
        let mut bytes = [IoSliceMut::new(&mut byte)];
        let mut space = nix::cmsg_space!(RawFd);
        while poll(&mut [PollFd::new(socket.as_fd(), PollFlags::POLLIN)], timeout_until(None))
            == Err(Errno::EINTR)
        {}
        let flags = MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_CMSG_CLOEXEC;
        let message = recvmsg::<()>(socket.as_raw_fd(), &mut bytes, Some(&mut space), flags)?;
        let rights = message.cmsgs()?.find_map(|message| match message {
            ControlMessageOwned::ScmRights(descriptors) => descriptors.first().copied(),
            _ => None,
        });
        let descriptor = rights.ok_or(io::ErrorKind::NotFound)?;
        // SAFETY: the call takes a number. A kernel before 6.6 refuses it, and is only slower then.
        unsafe { libc::ioctl(descriptor, SET_FLAGS as _, WAKE_ON_SAME_PROCESSOR) };
        // SAFETY: the descriptor is new and belongs to nobody else.
        Ok(Listener(unsafe { OwnedFd::from_raw_fd(descriptor) }))
    }
}

impl FilterFd {
    /// Puts the calling process, and all that it starts, under the filter. Called between fork and exec: async-signal-safe.
    pub(crate) fn enter(self) -> io::Result<()> {
        let listens = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER;
        let listener = seccomp::install(self.1, listens | libc::SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV)
            .or_else(|_| seccomp::install(self.1, listens))?;
        // SAFETY: all zeroes are valid headers; the pointers are valid for the call, and the lengths are those of what they point to.
        // The listener is closed by exec.
        unsafe {
            let mut byte = 0u8;
            let mut part = libc::iovec { iov_base: (&raw mut byte).cast(), iov_len: 1 };
            let mut rights = Rights { header: std::mem::zeroed(), descriptor: listener };
            rights.header.cmsg_level = libc::SOL_SOCKET;
            rights.header.cmsg_type = libc::SCM_RIGHTS;
            rights.header.cmsg_len = libc::CMSG_LEN(size_of::<RawFd>() as u32) as _;
            let mut message: libc::msghdr = std::mem::zeroed();
            message.msg_iov = &raw mut part;
            message.msg_iovlen = 1;
            message.msg_control = (&raw mut rights).cast();
            message.msg_controllen = size_of::<Rights>() as _;
            match libc::sendmsg(self.0, &raw const message, libc::MSG_NOSIGNAL) {
                1 => Ok(()),
                _ => Err(io::Error::last_os_error()),
            }
        }
    }
}

/// Receives the calls of a node's processes.
#[derive(Debug)]
pub(crate) struct Listener(OwnedFd);

pub(super) enum ListenerEvent {
    /// A call that waits for its answer.
    Call(Call),
    /// Nothing until now.
    Nothing,
    /// Nobody is left.
    End,
}

/// The reply to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The kernel carries it out.
    GoOn,
    /// EIO, and nothing is done.
    Fail,
}

/// Whether anybody got an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReplyDelivery {
    Yes,
    /// The calling process has been killed.
    Nobody,
}

impl Listener {
    /// Waits for a call until this instant.
    pub(super) fn next_event(&self, until: Option<Instant>) -> ListenerEvent {
        let mut ready = [PollFd::new(self.0.as_fd(), PollFlags::POLLIN)];
        let _ = poll(&mut ready, timeout_until(until));
        match ready[0].revents() {
            Some(events) if events.contains(PollFlags::POLLIN) => {
                self.call().map_or(ListenerEvent::Nothing, ListenerEvent::Call)
            }
            // Not POLLERR: the kernel says that too when a signal disturbs it.
            Some(events) if events.contains(PollFlags::POLLHUP) => ListenerEvent::End,
            _ => ListenerEvent::Nothing,
        }
    }

    /// The next call; `None` if its process is gone.
    fn call(&self) -> Option<Call> {
        // SAFETY: all zeroes are valid, and what the kernel wants to see; the pointer is valid for the call.
        unsafe {
            let mut call: libc::seccomp_notif = std::mem::zeroed();
            let heard = libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_RECV, &raw mut call) == 0;
            heard.then_some(Call(call))
        }
    }

    pub(crate) fn answer(&self, id: u64, answer: Reply) -> ReplyDelivery {
        let (error, flags) = match answer {
            Reply::GoOn => (0, libc::SECCOMP_USER_NOTIF_FLAG_CONTINUE as u32),
            Reply::Fail => (-libc::EIO, 0),
        };
        let mut answer = libc::seccomp_notif_resp { id, val: 0, error, flags };
        // SAFETY: the pointer is valid for the call.
        let send =
            || unsafe { libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_SEND, &raw mut answer) };
        if undisturbed(send) { ReplyDelivery::Yes } else { ReplyDelivery::Nobody }
    }

    /// Whether the process of this call still waits.
    pub(crate) fn is_waiting(&self, id: u64) -> bool {
        // SAFETY: the pointer is valid for the call.
        undisturbed(|| unsafe {
            libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_ID_VALID, &raw const id)
        })
    }
}

/// Retries a system call while it fails with `EINTR`, and returns whether it succeeded.
fn undisturbed(mut call: impl FnMut() -> libc::c_int) -> bool {
    loop {
        match call() {
            0 => return true,
            _ if io::Error::last_os_error().kind() == io::ErrorKind::Interrupted => {}
            _ => return false,
        }
    }
}

/// A system call that a thread wants to make.
pub(crate) struct Call(libc::seccomp_notif);

impl Call {
    pub(crate) fn id(&self) -> u64 {
        self.0.id
    }

    pub(crate) fn thread(&self) -> i32 {
        self.0.pid as i32
    }

    pub(super) fn number(&self) -> libc::c_long {
        self.0.data.nr.into()
    }

    pub(super) fn arguments(&self) -> [u64; 6] {
        self.0.data.args
    }
}

/// The timeout for a `poll` that must return at `due`.
pub(crate) fn timeout_until(due: Option<Instant>) -> PollTimeout {
    due.map_or(PollTimeout::NONE, |due| {
        let left = due.saturating_duration_since(Instant::now());
        // Rounded up, or the last millisecond would be spent asking.
        let left = left + Duration::from_micros(999);
        PollTimeout::try_from(left.as_millis().min(60_000) as i32).unwrap_or(PollTimeout::ZERO)
    })
}
