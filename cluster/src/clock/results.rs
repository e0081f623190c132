//! System calls whose result holds a time. The kernel carries them out, and the tracer then translates that time.
//!
//! Invariants: the times of files follow only the speed of the run, so that a file which has not changed keeps its times through
//! any fault; a call that has failed is left alone; allocates nothing.
//! Reference: sysinfo(2), times(2), adjtimex(2), getitimer(2), timer_gettime(2), timerfd_gettime(2), stat(2), statx(2).

use std::mem::offset_of;

use super::page::{ClockPage, MONOTONIC, SECOND};
use super::patch::{read, write};
use super::times::{Unit, is_real_time_timer};
use super::waits::{decode, encode, load, unscaled};
use crate::tracer::registers::Registers;

/// `times` counts hundredths of a second.
const TICK_NS: u64 = 10_000_000;
/// Where the four times of a `struct statx` begin. Each has the layout of a timespec.
const STATX_TIMES: u64 = 64;

/// Whether this call needs [`translate`] when it returns.
pub(super) fn has_time(call: &Registers, page: &ClockPage) -> bool {
    match call.number() {
        // Its origin is arbitrary, so it must not change when a fault begins.
        libc::SYS_times => true,
        libc::SYS_sysinfo
        | libc::SYS_adjtimex
        | libc::SYS_clock_adjtime
        | libc::SYS_getitimer
        | libc::SYS_timer_gettime
        | libc::SYS_timerfd_gettime
        | libc::SYS_fstat
        | libc::SYS_newfstatat
        | libc::SYS_statx => !page.is_true(),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_stat | libc::SYS_lstat => !page.is_true(),
        _ => false,
    }
}

/// Translates the result of the call from which a thread has just returned.
pub(super) fn translate(thread: i32, page: &ClockPage) -> Option<()> {
    let mut call = Registers::of(thread).ok()?;
    if call.result() < 0 {
        return None;
    }
    let first = || call.first_argument_after_call(thread);
    let [_, second, third, _, fifth, _] = call.arguments();
    let stat_times = offset_of!(libc::stat, st_atime) as u64;
    match call.number() {
        libc::SYS_times => {
            call.set_result((page.read(libc::CLOCK_MONOTONIC)? / TICK_NS) as i64);
            call.store(thread).ok()
        }
        libc::SYS_sysinfo => {
            let uptime = page.read(libc::CLOCK_BOOTTIME)?.div_ceil(SECOND);
            write(thread, first()? + offset_of!(libc::sysinfo, uptime) as u64, &uptime.to_le_bytes())
                .then_some(())
        }
        libc::SYS_adjtimex => time_of_day(thread, first()?, page),
        libc::SYS_clock_adjtime => time_of_day(thread, second, page),
        libc::SYS_getitimer => time_left(thread, second, Unit::Micros, page),
        libc::SYS_timer_gettime if !is_real_time_timer(thread, first()? as i32, page) => None,
        libc::SYS_timer_gettime | libc::SYS_timerfd_gettime => time_left(thread, second, Unit::Nanos, page),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_stat | libc::SYS_lstat => file_times::<3>(thread, second + stat_times, page),
        libc::SYS_fstat => file_times::<3>(thread, second + stat_times, page),
        libc::SYS_newfstatat => file_times::<3>(thread, third + stat_times, page),
        libc::SYS_statx => file_times::<4>(thread, fifth + STATX_TIMES, page),
        _ => None,
    }
}

/// The time in a `struct timex`.
fn time_of_day(thread: i32, address: u64, page: &ClockPage) -> Option<()> {
    let mut status = [0; 4];
    read(thread, address + offset_of!(libc::timex, status) as u64, &mut status).then_some(())?;
    let unit = if i32::from_le_bytes(status) & libc::STA_NANO == 0 { Unit::Micros } else { Unit::Nanos };
    let now = page.read(libc::CLOCK_REALTIME)?;
    let time = encode(now - now % unit as u64, unit);
    write(thread, address + offset_of!(libc::timex, time) as u64, &time).then_some(())
}

/// The interval of a timer, and the time until it expires.
fn time_left(thread: i32, address: u64, unit: Unit, page: &ClockPage) -> Option<()> {
    let interval = unscaled(load(thread, address, unit)?, page.run_speed());
    let left = unscaled(load(thread, address + 16, unit)?, page.record(MONOTONIC).speed_after);
    write(thread, address, [encode(interval, unit), encode(left, unit)].as_flattened()).then_some(())
}

/// A row of timespecs with the times of a file.
fn file_times<const COUNT: usize>(thread: i32, address: u64, page: &ClockPage) -> Option<()> {
    let mut times = [[0; 16]; COUNT];
    read(thread, address, times.as_flattened_mut()).then_some(())?;
    let clock = page.file_clock();
    for time in &mut times {
        if let Some(real) = decode(*time, Unit::Nanos).filter(|real| *real > clock.boundary) {
            *time = encode(clock.steady(real), Unit::Nanos);
        }
    }
    write(thread, address, times.as_flattened()).then_some(())
}
