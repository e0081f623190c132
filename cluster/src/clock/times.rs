//! Where each system call has the time for which it waits, and by which clock that time goes.
//!
//! A length on CLOCK_REALTIME follows the monotonic clock, as the kernel has it: a wall clock that is moved does not touch it.
//!
//! Invariants: a call whose time cannot be found is noted ([`super::unscaled`]); allocates nothing.
//! Reference: the manual page of each call; proc_pid_timers(5).

use super::page::{CLOCKS, ClockPage, MONOTONIC, WALL};
use super::unscaled::{self, Unscaled};
use crate::tracer::calls::read_file;
use crate::tracer::registers::{Argument, Registers};

pub(super) const SYS_IO_PGETEVENTS: libc::c_long = if cfg!(target_arch = "x86_64") { 333 } else { 292 };
pub(super) const SYS_FUTEX_WAIT: libc::c_long = 455;
/// The operations of `futex` that take a time.
pub(super) const TIMED_FUTEXES: [i32; 5] = [
    libc::FUTEX_WAIT_BITSET,
    libc::FUTEX_WAIT,
    libc::FUTEX_LOCK_PI,
    libc::FUTEX_LOCK_PI2,
    libc::FUTEX_WAIT_REQUEUE_PI,
];
/// SO_RCVTIMEO and SO_SNDTIMEO, by their old and their new numbers.
const SOCKET_TIMEOUTS: [i32; 4] = [20, 21, 66, 67];
/// The socket options that involve time: `SO_RCVTIMEO`, `SO_SNDTIMEO`, `SO_TIMESTAMP`, `SO_TIMESTAMPNS` and
/// `SO_TIMESTAMPING`, each by its old and its new number.
pub(super) const SOCKET_OPTIONS: [i32; 10] = [20, 21, 66, 67, 29, 35, 37, 63, 64, 65];

/// How a system call says until when it waits. A number is the record of a clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Time {
    /// A length in milliseconds, in the register itself.
    Millis,
    /// A timespec.
    Spec(Until),
    /// A length in a timespec or a timeval, which the kernel replaces by the time left.
    Countdown(Unit),
    /// A length in a timespec. When the call is interrupted, the kernel writes the time left to this address.
    Sleep(usize, u64),
    /// An interval and a first expiry: an itimerspec or an itimerval.
    Timer(Until, Unit),
    /// A length in a timeval that holds for all later calls on a socket.
    SocketTimeout,
    /// A length in seconds, in the register itself.
    #[cfg_attr(not(target_arch = "x86_64"), expect(dead_code))]
    Alarm,
    /// A `struct io_uring_getevents_arg`, which points to a length.
    RingWait,
    /// The two timespecs that a file is to get.
    FileTimes,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Until {
    Length(usize),
    Instant(usize),
}

/// The unit of the fraction of a second in a structure, in nanoseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unit {
    Nanos = 1,
    Micros = 1000,
}

/// The time of a call, and the argument that holds it or points to it.
pub(super) fn time_of(thread: i32, call: &Registers, page: &ClockPage) -> Option<(Time, Argument)> {
    let [first, second, third, fourth, fifth, sixth] = call.arguments();
    let length = Time::Spec(Until::Length(MONOTONIC));
    let instant = |clock: u64| Some(Time::Spec(Until::Instant(record_of(clock as libc::clockid_t)?)));
    let timer = |clock| Some((Time::Timer(until(clock, second)?, Unit::Nanos), Argument::Third));
    Some(match call.number() {
        libc::SYS_futex => (Time::Spec(futex_until(second as i32)), Argument::Fourth),
        libc::SYS_futex_waitv => (instant(fifth)?, Argument::Fourth),
        SYS_FUTEX_WAIT => (instant(sixth)?, Argument::Fifth),
        libc::SYS_mq_timedsend | libc::SYS_mq_timedreceive => {
            (Time::Spec(Until::Instant(WALL)), Argument::Fifth)
        }
        libc::SYS_epoll_pwait => (Time::Millis, Argument::Fourth),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_epoll_wait => (Time::Millis, Argument::Fourth),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_poll => (Time::Millis, Argument::Third),
        libc::SYS_nanosleep => (Time::Sleep(MONOTONIC, second), Argument::First),
        libc::SYS_clock_nanosleep => match until(first as libc::clockid_t, second)? {
            Until::Length(clock) => (Time::Sleep(clock, fourth), Argument::Third),
            instant => (Time::Spec(instant), Argument::Third),
        },
        libc::SYS_rt_sigtimedwait => (length, Argument::Third),
        libc::SYS_epoll_pwait2 | libc::SYS_semtimedop => (length, Argument::Fourth),
        libc::SYS_io_getevents | SYS_IO_PGETEVENTS => (length, Argument::Fifth),
        libc::SYS_ppoll => (Time::Countdown(Unit::Nanos), Argument::Third),
        libc::SYS_pselect6 | libc::SYS_recvmmsg => (Time::Countdown(Unit::Nanos), Argument::Fifth),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_select => (Time::Countdown(Unit::Micros), Argument::Fifth),
        libc::SYS_timerfd_settime => timer(descriptor_clock(thread, first as i32)?)?,
        libc::SYS_timer_settime if !page.is_true() => timer(posix_timer_clock(thread, first as i32, page)?)?,
        libc::SYS_setitimer => (Time::Timer(Until::Length(MONOTONIC), Unit::Micros), Argument::Second),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_alarm => (Time::Alarm, Argument::First),
        libc::SYS_setsockopt if SOCKET_TIMEOUTS.contains(&(third as i32)) => {
            (Time::SocketTimeout, Argument::Fourth)
        }
        libc::SYS_setsockopt => {
            unscaled::look_at_timestamps(thread, call, page);
            return None;
        }
        libc::SYS_utimensat => (Time::FileTimes, Argument::Third),
        libc::SYS_io_uring_enter if unscaled::look_at_entry(thread, call, page) => {
            (Time::RingWait, Argument::Fifth)
        }
        libc::SYS_io_uring_setup => {
            unscaled::look_at_setup(thread, call, page);
            return None;
        }
        _ => return None,
    })
}

fn futex_until(operation: i32) -> Until {
    match operation & 0x7f {
        libc::FUTEX_WAIT => Until::Length(MONOTONIC),
        libc::FUTEX_LOCK_PI => Until::Instant(WALL),
        _ if operation & libc::FUTEX_CLOCK_REALTIME != 0 => Until::Instant(WALL),
        _ => Until::Instant(MONOTONIC),
    }
}

/// TIMER_ABSTIME and TFD_TIMER_ABSTIME are the same flag.
fn until(clock: libc::clockid_t, flags: u64) -> Option<Until> {
    Some(match clock {
        _ if flags & libc::TIMER_ABSTIME as u64 != 0 => Until::Instant(record_of(clock)?),
        libc::CLOCK_REALTIME => Until::Length(MONOTONIC),
        _ => Until::Length(record_of(clock)?),
    })
}

/// The record of a clock id, also of the alarm clocks.
fn record_of(clock: libc::clockid_t) -> Option<usize> {
    let clock = match clock {
        libc::CLOCK_REALTIME_ALARM => libc::CLOCK_REALTIME,
        libc::CLOCK_BOOTTIME_ALARM => libc::CLOCK_BOOTTIME,
        other => other,
    };
    CLOCKS.iter().position(|id| *id == clock)
}

/// The clock of a timer descriptor.
fn descriptor_clock(thread: i32, fd: i32) -> Option<libc::clockid_t> {
    let mut text = [0; 512];
    let text = read_file(format_args!("/proc/{thread}/fdinfo/{fd}"), &mut text)?;
    text.split(|byte| *byte == b'\n').find_map(|line| number_after(line, b"clockid:"))
}

/// Whether a timer that `timer_create` has made follows a clock of the node, and not by CPU time.
pub(super) fn is_real_time_timer(thread: i32, timer: i32, page: &ClockPage) -> bool {
    posix_timer_clock(thread, timer, page).and_then(record_of).is_some()
}

/// The clock of a timer that `timer_create` has made. Not every kernel shows it.
fn posix_timer_clock(thread: i32, timer: i32, page: &ClockPage) -> Option<libc::clockid_t> {
    let mut text = [0; 64 << 10];
    let clock = read_file(format_args!("/proc/{thread}/timers"), &mut text).and_then(|text| {
        let lines = text.split(|byte| *byte == b'\n');
        let mut lines = lines.skip_while(|line| number_after(line, b"ID:") != Some(timer));
        lines.find_map(|line| number_after(line, b"ClockID:"))
    });
    if clock.is_none() {
        Unscaled::PosixTimer.note(page);
    }
    clock
}

fn number_after(line: &[u8], name: &[u8]) -> Option<i32> {
    std::str::from_utf8(line.strip_prefix(name)?).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_go_by_the_monotonic_clock_and_instants_by_their_own() {
        let instant = libc::TIMER_ABSTIME as u64;
        assert_eq!(until(libc::CLOCK_REALTIME, 0), Some(Until::Length(MONOTONIC)));
        assert_eq!(until(libc::CLOCK_REALTIME, instant), Some(Until::Instant(WALL)));
        assert_eq!(until(libc::CLOCK_MONOTONIC, instant), Some(Until::Instant(MONOTONIC)));
        assert_eq!(until(libc::CLOCK_PROCESS_CPUTIME_ID, 0), None);
        let private = libc::FUTEX_PRIVATE_FLAG;
        assert_eq!(futex_until(libc::FUTEX_WAIT | private), Until::Length(MONOTONIC));
        assert_eq!(futex_until(libc::FUTEX_LOCK_PI | private), Until::Instant(WALL));
        assert_eq!(futex_until(libc::FUTEX_WAIT_BITSET | libc::FUTEX_CLOCK_REALTIME), Until::Instant(WALL));
    }
}
