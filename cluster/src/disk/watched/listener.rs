//! The kernel's side of watched syncs: the filter that hands them over, and the descriptor by which they are answered.
//!
//! The first process of a node installs the filter between fork and exec and sends its listener to the harness. Whatever the node
//! starts has the same filter and the same listener.
//!
//! Invariants: a call is answered once, and a sync that goes on is carried out by the kernel, for the very process that asked;
//! the listener says that it has ended once nobody is left whose syncs it could hear of. Where the kernel can (5.19 and later), a call
//! that was heard of waits as for a disk: only a signal that kills gets it out.
//! Reference: seccomp(2), seccomp_unotify(2).

use std::fs;
use std::io::{self, IoSliceMut};
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::path::PathBuf;
use std::time::Instant;

use nix::poll::{PollFd, PollFlags, poll};
use nix::sys::socket::{
    AddressFamily, ControlMessageOwned, MsgFlags, SockFlag, SockType, recvmsg, socketpair,
};

use super::super::server::timeout_until;
use crate::seccomp::{
    self, AND, ARCHITECTURE, EQUAL, LOAD_ARCHITECTURE, LOAD_CALL, RETURN, argument, call, jump, op,
};

const HAND_OVER: u8 = 10;
const ALLOW: u8 = 11;

/// `sync` names no file and cannot fail, and `sync_file_range` promises nothing: both go on unseen.
static FILTER: [libc::sock_filter; 12] = [
    LOAD_ARCHITECTURE,
    jump(EQUAL, ARCHITECTURE, 0, ALLOW - 2),
    LOAD_CALL,
    call(3, libc::SYS_fdatasync, HAND_OVER),
    call(4, libc::SYS_fsync, HAND_OVER),
    call(5, libc::SYS_syncfs, HAND_OVER),
    jump(EQUAL, libc::SYS_msync as u32, 0, ALLOW - 7),
    // Only one that waits until the disk has it.
    argument(2),
    op(AND, libc::MS_SYNC as u32),
    jump(EQUAL, 0, ALLOW - 10, 0),
    op(RETURN, libc::SECCOMP_RET_USER_NOTIF),
    op(RETURN, libc::SECCOMP_RET_ALLOW),
];

/// Brings a process that is about to be started under the filter.
pub(crate) struct SyncFilter {
    inner: OwnedFd,
    outer: OwnedFd,
}

/// The end of a [`SyncFilter`] in the process that is being started.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SyncFilterFd(RawFd);

/// A byte with a descriptor, as sendmsg(2) wants it.
#[repr(C)]
struct Rights {
    header: libc::cmsghdr,
    descriptor: RawFd,
}

impl SyncFilter {
    pub(crate) fn new() -> io::Result<Self> {
        let kind = (AddressFamily::Unix, SockType::SeqPacket, SockFlag::SOCK_CLOEXEC);
        let (inner, outer) = socketpair(kind.0, kind.1, None, kind.2)?;
        Ok(Self { inner, outer })
    }

    /// The descriptor on which the process calls [`SyncFilterFd::enter`].
    pub(crate) fn fd(&self) -> SyncFilterFd {
        SyncFilterFd(self.inner.as_raw_fd())
    }

    /// The listener, once the process has been started.
    pub(crate) fn listener(self) -> io::Result<Listener> {
        let mut byte = [0];
        let mut bytes = [IoSliceMut::new(&mut byte)];
        let mut space = nix::cmsg_space!(RawFd);
        let flags = MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_CMSG_CLOEXEC;
        let message = recvmsg::<()>(self.outer.as_raw_fd(), &mut bytes, Some(&mut space), flags)?;
        let rights = message.cmsgs()?.find_map(|message| match message {
            ControlMessageOwned::ScmRights(descriptors) => descriptors.first().copied(),
            _ => None,
        });
        let descriptor = rights.ok_or(io::ErrorKind::NotFound)?;
        // SAFETY: the descriptor is new and belongs to nobody else.
        Ok(Listener(unsafe { OwnedFd::from_raw_fd(descriptor) }))
    }
}

impl SyncFilterFd {
    /// Puts the calling process, and all that it starts, under the filter. Called between fork and exec: async-signal-safe.
    pub(crate) fn enter(self) -> io::Result<()> {
        let listens = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER;
        let listener = seccomp::install(&FILTER, listens | libc::SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV)
            .or_else(|_| seccomp::install(&FILTER, listens))?;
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

/// Hears of the syncs of a node's processes.
#[derive(Debug)]
pub(crate) struct Listener(OwnedFd);

pub(super) enum ListenerEvent {
    /// A sync that waits for its answer.
    Call(SyncCall),
    /// Nothing until now.
    Nothing,
    /// Nobody is left.
    End,
}

/// The reply to a process that wants to sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SyncReply {
    /// The kernel carries it out.
    GoOn,
    /// EIO, and nothing is done.
    Fail,
}

/// Whether anybody got an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReplyDelivery {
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
    fn call(&self) -> Option<SyncCall> {
        // SAFETY: all zeroes are valid, and what the kernel wants to see; the pointer is valid for the call.
        unsafe {
            let mut call: libc::seccomp_notif = std::mem::zeroed();
            let heard = libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_RECV, &raw mut call) == 0;
            heard.then_some(SyncCall(call))
        }
    }

    pub(super) fn answer(&self, id: u64, answer: SyncReply) -> ReplyDelivery {
        let (error, flags) = match answer {
            SyncReply::GoOn => (0, libc::SECCOMP_USER_NOTIF_FLAG_CONTINUE as u32),
            SyncReply::Fail => (-libc::EIO, 0),
        };
        let mut answer = libc::seccomp_notif_resp { id, val: 0, error, flags };
        // SAFETY: the pointer is valid for the call.
        let send =
            || unsafe { libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_SEND, &raw mut answer) };
        if undisturbed(send) { ReplyDelivery::Yes } else { ReplyDelivery::Nobody }
    }

    /// Whether the process of this call still waits.
    pub(super) fn is_waiting(&self, id: u64) -> bool {
        // SAFETY: the pointer is valid for the call.
        undisturbed(|| unsafe {
            libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_ID_VALID, &raw const id)
        })
    }
}

/// Whether a call succeeds that is made again where only a signal was in its way.
fn undisturbed(mut call: impl FnMut() -> libc::c_int) -> bool {
    loop {
        match call() {
            0 => return true,
            _ if io::Error::last_os_error().kind() == io::ErrorKind::Interrupted => {}
            _ => return false,
        }
    }
}

/// A sync that a process wants.
pub(super) struct SyncCall(libc::seccomp_notif);

impl SyncCall {
    pub(super) fn id(&self) -> u64 {
        self.0.id
    }

    /// The file or directory that is to be synced, as far as that can be told.
    pub(super) fn file(&self) -> Option<PathBuf> {
        let (process, first) = (self.0.pid, self.0.data.args[0]);
        if libc::c_long::from(self.0.data.nr) == libc::SYS_msync {
            let maps = fs::read_to_string(format!("/proc/{process}/maps")).ok()?;
            return maps.lines().find_map(|line| mapped(line, first));
        }
        fs::read_link(format!("/proc/{process}/fd/{}", first as RawFd)).ok()
    }
}

/// The file of a line of `/proc/<pid>/maps`, if the address lies in it.
fn mapped(line: &str, address: u64) -> Option<PathBuf> {
    let (range, rest) = line.split_once(' ')?;
    let (first, end) = range.split_once('-')?;
    let number = |text| u64::from_str_radix(text, 16).ok();
    let inside = (number(first)?..number(end)?).contains(&address);
    inside.then(|| rest.find('/').map(|at| rest[at..].into())).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_of_a_mapping_is_found_by_any_address_in_it() {
        let line = "7f0000001000-7f0000003000 rw-s 00000000 08:01 1234        /data/a b";
        assert_eq!(mapped(line, 0x7f00_0000_1000), Some("/data/a b".into()));
        assert_eq!(mapped(line, 0x7f00_0000_2fff), Some("/data/a b".into()));
        assert_eq!(mapped(line, 0x7f00_0000_3000), None);
        assert_eq!(mapped("7f0000001000-7f0000003000 rw-p 00000000 00:00 0 ", 0x7f00_0000_1000), None);
    }
}
