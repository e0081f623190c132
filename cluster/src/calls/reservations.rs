//! The calls of `fallocate` that ask for more than the headroom of a quota.
//!
//! Smaller ones are not handed over, because some stores make them all the time. Deliberately not seen: io_uring.

use super::listener::Call;
use crate::quota::HEADROOM_BYTES_MIN;
use crate::seccomp::{ARCHITECTURE, EQUAL, GREATER, LOAD_ARCHITECTURE, LOAD_CALL, RETURN};
use crate::seccomp::{argument, jump, op, upper_half};

/// A filter that hands these calls over, and leaves all others to `rest`.
pub(super) fn filter_before(rest: &[libc::sock_filter]) -> Vec<libc::sock_filter> {
    let tests = [
        LOAD_ARCHITECTURE,
        jump(EQUAL, ARCHITECTURE, 0, 7),
        LOAD_CALL,
        jump(EQUAL, libc::SYS_fallocate as u32, 0, 5),
        upper_half(3),
        jump(EQUAL, 0, 0, 2),
        argument(3),
        jump(GREATER, HEADROOM_BYTES_MIN as u32, 0, 1),
        op(RETURN, libc::SECCOMP_RET_USER_NOTIF),
    ];
    [&tests, rest].concat()
}

pub(crate) struct Reservation {
    pub(crate) descriptor: i32,
    pub(crate) bytes: u64,
}

impl Reservation {
    /// `None` for any other call, and for one that frees or moves space.
    pub(crate) fn new(call: &Call) -> Option<Self> {
        let [descriptor, mode, _, bytes, ..] = call.arguments();
        let reserves = call.number() == libc::SYS_fallocate && mode as i32 & !libc::FALLOC_FL_KEEP_SIZE == 0;
        reserves.then_some(Self { descriptor: descriptor as i32, bytes })
    }
}
