//! The seccomp filter that hands the tracer the system calls that have to do with time.
//!
//! Invariant: as far as its registers show, a call that does not wait for a time and reads no clock of the node costs no stop.
//! Reference: seccomp(2), "SECCOMP_RET_TRACE".

use std::sync::LazyLock;

use super::times::{SOCKET_OPTIONS, SYS_FUTEX_WAIT, SYS_IO_PGETEVENTS, TIMED_FUTEXES};
use crate::seccomp::{AND, ARCHITECTURE, EQUAL, LOAD_ARCHITECTURE, LOAD_CALL, RETURN, argument, jump, op};

const AT_LEAST: u16 = (libc::BPF_JMP | libc::BPF_JGE | libc::BPF_K) as u16;
const ALLOW: libc::sock_filter = op(RETURN, libc::SECCOMP_RET_ALLOW);
const HAND_OVER: libc::sock_filter = op(RETURN, libc::SECCOMP_RET_TRACE);

/// A condition on the argument with this index.
#[derive(Clone, Copy)]
enum Test {
    /// The argument is a pointer that is not null.
    Pointer(u32),
    /// The argument is 1 or more. A timeout in milliseconds does not wait if it is 0, and waits forever if it
    /// is -1.
    Positive(u32),
    /// Under this mask, it is one of these.
    OneOf(u32, u32, &'static [i32]),
}

const ALL_BITS: u32 = u32::MAX;
const READ_CLOCKS: [i32; 7] = [
    libc::CLOCK_REALTIME,
    libc::CLOCK_MONOTONIC,
    libc::CLOCK_MONOTONIC_RAW,
    libc::CLOCK_REALTIME_COARSE,
    libc::CLOCK_MONOTONIC_COARSE,
    libc::CLOCK_BOOTTIME,
    libc::CLOCK_TAI,
];

/// A call is handed over if all its tests hold. The most frequent come first. ARM64 lacks the older calls that a newer one
/// has replaced, such as `poll`.
const CALLS: &[(libc::c_long, &[Test])] = &[
    (libc::SYS_futex, &[Test::OneOf(1, 0x7f, &TIMED_FUTEXES), Test::Pointer(3)]),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_epoll_wait, &[Test::Positive(3)]),
    (libc::SYS_epoll_pwait, &[Test::Positive(3)]),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_poll, &[Test::Positive(2)]),
    (libc::SYS_clock_nanosleep, &[]),
    (libc::SYS_nanosleep, &[]),
    (libc::SYS_restart_syscall, &[]),
    (libc::SYS_ppoll, &[Test::Pointer(2)]),
    (libc::SYS_pselect6, &[Test::Pointer(4)]),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_select, &[Test::Pointer(4)]),
    (libc::SYS_epoll_pwait2, &[Test::Pointer(3)]),
    (libc::SYS_rt_sigtimedwait, &[Test::Pointer(2)]),
    (libc::SYS_futex_waitv, &[Test::Pointer(3)]),
    (SYS_FUTEX_WAIT, &[Test::Pointer(4)]),
    (libc::SYS_semtimedop, &[Test::Pointer(3)]),
    (libc::SYS_mq_timedsend, &[Test::Pointer(4)]),
    (libc::SYS_mq_timedreceive, &[Test::Pointer(4)]),
    (libc::SYS_recvmmsg, &[Test::Pointer(4)]),
    (libc::SYS_io_getevents, &[Test::Pointer(4)]),
    (SYS_IO_PGETEVENTS, &[Test::Pointer(4)]),
    (libc::SYS_io_uring_setup, &[]),
    (libc::SYS_io_uring_enter, &[]),
    (libc::SYS_timerfd_settime, &[]),
    (libc::SYS_timer_settime, &[]),
    (libc::SYS_setitimer, &[Test::OneOf(0, ALL_BITS, &[libc::ITIMER_REAL])]),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_alarm, &[]),
    (
        libc::SYS_setsockopt,
        &[Test::OneOf(1, ALL_BITS, &[libc::SOL_SOCKET]), Test::OneOf(2, ALL_BITS, &SOCKET_OPTIONS)],
    ),
    (libc::SYS_clock_gettime, &[Test::OneOf(0, ALL_BITS, &READ_CLOCKS)]),
    (libc::SYS_gettimeofday, &[]),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_time, &[]),
    (libc::SYS_times, &[]),
    (libc::SYS_sysinfo, &[]),
    (libc::SYS_adjtimex, &[]),
    (libc::SYS_clock_adjtime, &[Test::OneOf(0, ALL_BITS, &[libc::CLOCK_REALTIME])]),
    (libc::SYS_getitimer, &[Test::OneOf(0, ALL_BITS, &[libc::ITIMER_REAL])]),
    (libc::SYS_timer_gettime, &[]),
    (libc::SYS_timerfd_gettime, &[]),
];

/// The calls with the times of files. Only a faster run changes those.
const FILE_CALLS: &[(libc::c_long, &[Test])] = &[
    (libc::SYS_newfstatat, &[]),
    (libc::SYS_fstat, &[]),
    (libc::SYS_statx, &[]),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_stat, &[]),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_lstat, &[]),
    (libc::SYS_utimensat, &[Test::Pointer(2)]),
];

/// The filter for a run at normal speed. The first call allocates it.
pub(super) fn filter() -> &'static [libc::sock_filter] {
    static FILTER: LazyLock<Vec<libc::sock_filter>> = LazyLock::new(|| handing_over(CALLS));
    &FILTER
}

/// The filter for a faster run. The first call allocates it.
pub(super) fn faster_filter() -> &'static [libc::sock_filter] {
    static FILTER: LazyLock<Vec<libc::sock_filter>> =
        LazyLock::new(|| handing_over(&[CALLS, FILE_CALLS].concat()));
    &FILTER
}

fn handing_over(calls: &[(libc::c_long, &[Test])]) -> Vec<libc::sock_filter> {
    let mut filter = vec![LOAD_ARCHITECTURE, jump(EQUAL, ARCHITECTURE, 1, 0), ALLOW, LOAD_CALL];
    for (call, tests) in calls {
        let tests: Vec<_> = tests.iter().flat_map(|test| test.code()).collect();
        filter.push(jump(EQUAL, *call as u32, 0, tests.len() as u8 + 1));
        filter.extend(tests.into_iter().chain([HAND_OVER]));
    }
    filter.push(ALLOW);
    filter
}

impl Test {
    /// Code that allows the call, or jumps past its own end if the test holds.
    fn code(self) -> Vec<libc::sock_filter> {
        match self {
            Test::Pointer(index) => {
                let upper_half = libc::sock_filter { k: argument(index).k + 4, ..argument(index) };
                vec![argument(index), jump(EQUAL, 0, 0, 3), upper_half, jump(EQUAL, 0, 0, 1), ALLOW]
            }
            Test::Positive(index) => {
                vec![argument(index), jump(EQUAL, 0, 1, 0), jump(AT_LEAST, 1 << 31, 0, 1), ALLOW]
            }
            Test::OneOf(index, mask, values) => {
                let compare =
                    |(at, value): (usize, &i32)| jump(EQUAL, *value as u32, (values.len() - at) as u8, 0);
                let comparisons = values.iter().enumerate().map(compare);
                [argument(index), op(AND, mask)].into_iter().chain(comparisons).chain([ALLOW]).collect()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The filter's verdict on a call with these arguments, computed in the same way as in the kernel.
    fn verdict(call: libc::c_long, arguments: [u64; 4]) -> u32 {
        let mut at = 0;
        let mut loaded = 0;
        loop {
            let op = filter()[at];
            let jump = |holds: bool| usize::from(if holds { op.jt } else { op.jf });
            at += 1;
            match op.code {
                RETURN => return op.k,
                AND => loaded &= op.k,
                EQUAL => at += jump(loaded == op.k),
                AT_LEAST => at += jump(loaded >= op.k),
                _ => {
                    loaded = match op.k {
                        0 => call as u32,
                        4 => ARCHITECTURE,
                        offset => (arguments[(offset as usize - 16) / 8] >> (offset % 8 * 8)) as u32,
                    }
                }
            }
        }
    }

    #[test]
    fn the_filter_hands_over_what_has_to_do_with_time_and_nothing_else() {
        let wait = libc::FUTEX_WAIT as u64;
        let wake = libc::FUTEX_WAKE as u64;
        let until = (libc::FUTEX_WAIT_BITSET | libc::FUTEX_PRIVATE_FLAG) as u64;
        let for_ever = u64::from(u32::MAX);
        let socket = libc::SOL_SOCKET as u64;
        for (call, arguments, waits) in [
            (libc::SYS_clock_nanosleep, [0, 0, 1, 0], true),
            (libc::SYS_timerfd_settime, [3, 0, 1, 0], true),
            (libc::SYS_rt_sigtimedwait, [1, 0, 1, 8], true),
            (libc::SYS_rt_sigtimedwait, [1, 0, 0, 8], false),
            (libc::SYS_futex, [1, wait, 0, 1], true),
            (libc::SYS_futex, [1, until, 0, 1 << 32], true),
            (libc::SYS_futex, [1, wait, 0, 0], false),
            (libc::SYS_futex, [1, wake, 1, 1], false),
            #[cfg(target_arch = "x86_64")]
            (libc::SYS_epoll_wait, [3, 1, 8, 100], true),
            (libc::SYS_epoll_pwait, [3, 1, 8, 100], true),
            (libc::SYS_epoll_pwait, [3, 1, 8, for_ever], false),
            #[cfg(target_arch = "x86_64")]
            (libc::SYS_epoll_wait, [3, 1, 8, 0], false),
            (libc::SYS_ppoll, [1, 1, 1, 0], true),
            (libc::SYS_ppoll, [1, 1, 0, 1], false),
            #[cfg(target_arch = "x86_64")]
            (libc::SYS_poll, [1, 1, 100, 0], true),
            #[cfg(target_arch = "x86_64")]
            (libc::SYS_poll, [1, 1, 0, 100], false),
            #[cfg(target_arch = "x86_64")]
            (libc::SYS_poll, [1, 1, for_ever, 100], false),
            (libc::SYS_setsockopt, [3, socket, libc::SO_SNDTIMEO as u64, 1], true),
            (libc::SYS_setsockopt, [3, socket, libc::SO_REUSEADDR as u64, 1], false),
            (libc::SYS_setsockopt, [3, 6, libc::SO_SNDTIMEO as u64, 1], false),
            (libc::SYS_clock_gettime, [libc::CLOCK_TAI as u64, 1, 0, 0], true),
            (libc::SYS_clock_gettime, [libc::CLOCK_THREAD_CPUTIME_ID as u64, 1, 0, 0], false),
            (libc::SYS_read, [1, 1, 100, 100], false),
        ] {
            let expected = if waits { libc::SECCOMP_RET_TRACE } else { libc::SECCOMP_RET_ALLOW };
            assert_eq!(verdict(call, arguments), expected, "{call} {arguments:?}");
        }
    }
}
