//! Waits of a process whose clock goes at another speed: they end when its own clock says so.
//!
//! The kernel counts waits by its own clocks, so the tracer changes the time of a call ([`super::times`]). An instant becomes the
//! true instant at which the process's clock will show it. A length is divided by the clock's speed. When the call returns, the
//! registers are put back, and the time left is translated back.
//!
//! Invariants: a call whose time the kernel would refuse is left alone; a clock that is true costs one stop and changes nothing;
//! what outlasts a fault (the interval of a timer, the timeout of a socket) follows only the speed of the run; allocates nothing.
//!
//! Lacks: waits that had begun before the clock changed, which end as they would have. A clock that
//! stands still counts as one of a hundredth of the normal speed, so that a wait that begins meanwhile does
//! end.
//! Reference: ptrace(2), restart_syscall(2).

use super::page::{ClockPage, ClockRecord, MONOTONIC, SECOND, SPEED_ONE};
use super::patch::{read, write};
use super::times::{Time, Unit, Until, time_of};
use crate::tracer::registers::{Argument, Registers};

/// The most waits at one time; further ones are left alone.
const PENDING_MAX: usize = 4096;
/// The part of a stack that belongs to the function that is running, although it is below the stack pointer. Only x86-64 has one.
const RED_ZONE: u64 = 128;
/// The room below the red zone for changed times.
const SCRATCH_BYTES: u64 = 64;
/// The result of an interrupted sleep, which the kernel may go on with in `restart_syscall`.
const ERESTART_RESTARTBLOCK: i64 = 516;
/// Go's scheduler pauses thousands of times a second with `nanosleep`. A pause shorter than this stays as it is.
const SHORT_PAUSE_NS: u64 = 1_000_000;

/// The calls that are under way with changed registers.
#[derive(Debug)]
pub(super) struct Waits {
    pending: Vec<Pending>,
}

#[derive(Clone, Copy, Debug)]
struct Pending {
    thread: i32,
    /// The registers as the program left them.
    before: Registers,
    left: Left,
    /// The speed by which the time was divided.
    speed: u64,
}

/// How a call returns the remaining time.
#[derive(Clone, Copy, Debug)]
enum Left {
    NotReturned,
    /// In place of the changed time. The program expects it at this address.
    Countdown(u64, Unit),
    /// At this address, if it is interrupted.
    Sleep(u64),
    /// As the result of `alarm`.
    Alarm,
}

impl Waits {
    /// Allocates the full capacity in advance, because the tracer must not allocate.
    pub(super) fn new() -> Self {
        Self { pending: Vec::with_capacity(PENDING_MAX) }
    }

    /// The thread has exited or executes another program.
    pub(super) fn forget(&mut self, thread: i32) {
        self.take(thread);
    }

    /// A thread is about to make a call that the filter hands over. `Some` if [`Self::end`] must follow.
    pub(super) fn begin(&mut self, thread: i32, call: &Registers, page: &ClockPage) -> Option<()> {
        let interrupted = self.take(thread);
        if self.pending.len() == PENDING_MAX {
            return None;
        }
        let pending = match call.number() {
            libc::SYS_restart_syscall => {
                // A sleep that a handler has ended is never gone on with, so this may be another call.
                let place = |call: &Registers| {
                    let [first, second, ..] = call.arguments();
                    (call.instruction_pointer(), call.stack_pointer(), first, second)
                };
                interrupted.filter(|sleep| place(&sleep.before) == place(call))?
            }
            _ => change(thread, call, page)?,
        };
        self.pending.push(pending);
        Some(())
    }

    /// A call has returned: the registers that the kernel leaves alone are as the program left them.
    pub(super) fn end(&mut self, thread: i32) -> Option<()> {
        let pending = self.take(thread)?;
        let mut now = Registers::of(thread).ok()?;
        let mut result = now.result();
        let place = scratch(pending.before.stack_pointer());
        match pending.left {
            Left::Countdown(address, unit) => pending.return_remaining(place, address, unit),
            Left::Sleep(address) if result == -ERESTART_RESTARTBLOCK => {
                pending.return_remaining(address, address, Unit::Nanos);
                self.pending.push(pending);
            }
            Left::Alarm => {
                let left = load(thread, place + 48, Unit::Micros).unwrap_or(0);
                result = unscaled(left, pending.speed).div_ceil(SECOND) as i64;
            }
            Left::NotReturned | Left::Sleep(_) => {}
        }
        now.set_arguments(pending.before.arguments());
        now.set_result(result);
        now.store(thread).ok()
    }

    fn take(&mut self, thread: i32) -> Option<Pending> {
        let at = self.pending.iter().position(|pending| pending.thread == thread)?;
        Some(self.pending.swap_remove(at))
    }
}

impl Pending {
    fn return_remaining(&self, from: u64, to: u64, unit: Unit) {
        if let Some(left) = load(self.thread, from, unit) {
            write(self.thread, to, &encode(unscaled(left, self.speed), unit));
        }
    }
}

/// Changes the time of a call; `None` if nothing is to be changed.
fn change(thread: i32, call: &Registers, page: &ClockPage) -> Option<Pending> {
    let (time, argument) = time_of(thread, call, page)?;
    let speed = page.record(if let Time::Sleep(clock, _) = time { clock } else { MONOTONIC }).speed_after;
    let mut changed = *call;
    let value = call.arguments()[argument as usize];
    let place = scratch(call.stack_pointer());
    let put = |parts: &[[u8; 16]]| write(thread, place, parts.as_flattened()).then_some(place);
    let one = |unit: Unit, change: &dyn Fn(u64) -> Option<u64>| {
        put(&[encode(change(load(thread, value, unit)?)?, unit)])
    };
    let is_short = |length| call.number() == libc::SYS_nanosleep && length < SHORT_PAUSE_NS;
    let (new, left) = match time {
        Time::Millis => {
            (scaled(u64::try_from(value as i32).ok()?, speed)?.min(i32::MAX as u64), Left::NotReturned)
        }
        Time::Spec(until) => (one(Unit::Nanos, &|time| in_real_time(time, until, page))?, Left::NotReturned),
        Time::Countdown(unit) => (one(unit, &|length| scaled(length, speed))?, Left::Countdown(value, unit)),
        Time::Sleep(_, left) => {
            let change = |length| if is_short(length) { None } else { scaled(length, speed) };
            (one(Unit::Nanos, &change)?, Left::Sleep(left))
        }
        Time::SocketTimeout => {
            (one(Unit::Micros, &|length| scaled(length, page.run_speed()))?, Left::NotReturned)
        }
        Time::Timer(until, unit) => (put(&timer(thread, value, until, unit, page)?)?, Left::NotReturned),
        Time::RingWait => (put(&ring_wait(thread, value, place, speed)?)?, Left::NotReturned),
        Time::FileTimes => (put(&file_times(thread, value, page)?)?, Left::NotReturned),
        Time::Alarm => {
            // Only `setitimer` takes less than a second. It writes the old timer behind the new one.
            let length = scaled(u64::from(value as u32) * SECOND, speed)?;
            changed.set_number(libc::SYS_setitimer);
            changed.set_argument(Argument::Second, put(&[[0; 16], encode(length, Unit::Micros)])?);
            changed.set_argument(Argument::Third, place + 32);
            (libc::ITIMER_REAL as u64, Left::Alarm)
        }
    };
    changed.set_argument(argument, new);
    changed.store(thread).ok()?;
    Some(Pending { thread, before: *call, left, speed })
}

/// The changed interval and first expiry of a timer. An expiry of zero disarms the timer, and stays zero.
fn timer(thread: i32, address: u64, until: Until, unit: Unit, page: &ClockPage) -> Option<[[u8; 16]; 2]> {
    let interval = load(thread, address, unit)?;
    let expiry = load(thread, address.wrapping_add(16), unit).filter(|expiry| *expiry > 0)?;
    let changed = [scaled(interval, page.run_speed()), in_real_time(expiry, until, page)];
    let times = [changed[0].unwrap_or(interval), changed[1].unwrap_or(expiry)];
    (changed != [None; 2]).then(|| times.map(|time| encode(time, unit)))
}

/// The two times that a file is to get, in real time. [`super::results`] translates them back.
fn file_times(thread: i32, address: u64, page: &ClockPage) -> Option<[[u8; 16]; 2]> {
    let mut times = [[0; 16]; 2];
    read(thread, address, times.as_flattened_mut()).then_some(())?;
    let clock = page.file_clock();
    for time in &mut times {
        // UTIME_NOW and UTIME_OMIT are no valid times, and stay.
        if let Some(shown) = decode(*time, Unit::Nanos).filter(|shown| *shown > clock.boundary) {
            *time = encode(clock.when(shown)?, Unit::Nanos);
        }
    }
    Some(times)
}

/// A copy of a `struct io_uring_getevents_arg` for `place`, and the changed length to which its third word points.
fn ring_wait(thread: i32, address: u64, place: u64, speed: u64) -> Option<[[u8; 16]; 3]> {
    let mut copy = [[0; 16]; 3];
    read(thread, address, &mut copy.as_flattened_mut()[..24]).then_some(())?;
    let length = load(thread, u64::from_le_bytes(*copy[1].first_chunk()?), Unit::Nanos)?;
    copy[1][..8].copy_from_slice(&(place + 32).to_le_bytes());
    copy[2] = encode(scaled(length, speed)?, Unit::Nanos);
    Some(copy)
}

/// Where changed times are written: below the stack of the thread.
fn scratch(stack: u64) -> u64 {
    stack.wrapping_sub(RED_ZONE + SCRATCH_BYTES) & !15
}

/// `None` if the clock needs no change.
fn in_real_time(time: u64, until: Until, page: &ClockPage) -> Option<u64> {
    match until {
        Until::Length(clock) => scaled(time, page.record(clock).speed_after),
        Until::Instant(clock) => when(time, &page.record(clock)),
    }
}

/// Converts a duration on a clock of this speed to real time. It rounds up, so that a wait never ends early.
/// `None` at the normal speed.
fn scaled(length: u64, speed: u64) -> Option<u64> {
    let true_length = (u128::from(length) << 32).div_ceil(moving(speed));
    (speed != SPEED_ONE).then(|| u64::try_from(true_length).unwrap_or(u64::MAX))
}

/// Converts a duration in real time to the duration on a clock of this speed.
pub(super) fn unscaled(length: u64, speed: u64) -> u64 {
    u64::try_from((u128::from(length) * moving(speed)) >> 32).unwrap_or(u64::MAX)
}

/// The speed by which waits are scaled. It is at least 1% of the normal speed, so that a wait on a stopped
/// clock still ends.
fn moving(speed: u64) -> u128 {
    u128::from(speed.max(SPEED_ONE / 100))
}

/// The real time at which the clock will read `shown`. `None` if the clock shows real time anyway.
fn when(shown: u64, record: &ClockRecord) -> Option<u64> {
    let ahead = shown.saturating_sub(record.after);
    let by_length = || record.boundary.saturating_add(scaled(ahead, record.speed_after).unwrap_or(ahead));
    (!record.is_true()).then(|| record.when(shown).unwrap_or_else(by_length).max(1))
}

/// The nanoseconds of a timespec or a timeval in the memory of a thread; `None` if the kernel would refuse it.
pub(super) fn load(thread: i32, address: u64, unit: Unit) -> Option<u64> {
    let mut pair = [0; 16];
    (address != 0 && read(thread, address, &mut pair)).then_some(pair).and_then(|pair| decode(pair, unit))
}

pub(super) fn decode(pair: [u8; 16], unit: Unit) -> Option<u64> {
    let word = |bytes: &[u8; 8]| u64::try_from(i64::from_le_bytes(*bytes)).ok();
    let seconds = word(pair.first_chunk()?)?;
    let fraction = word(pair.last_chunk()?)?;
    (fraction < SECOND / unit as u64)
        .then(|| seconds.saturating_mul(SECOND).saturating_add(fraction * unit as u64))
}

pub(super) fn encode(nanos: u64, unit: Unit) -> [u8; 16] {
    let units = nanos.min(i64::MAX as u64).div_ceil(unit as u64);
    let per_second = SECOND / unit as u64;
    (u128::from(units % per_second) << 64 | u128::from(units / per_second)).to_le_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_are_divided_by_the_speed_and_rounded_up() {
        assert_eq!(scaled(1_000, 2 * SPEED_ONE), Some(500));
        assert_eq!(scaled(1_001, 2 * SPEED_ONE), Some(501));
        assert_eq!(scaled(1_000, SPEED_ONE / 2), Some(2_000));
        assert_eq!(scaled(7, SPEED_ONE), None);
        assert_eq!(unscaled(500, 2 * SPEED_ONE), 1_000);
        // One that stands still counts as a hundredth.
        assert!((99_999..=100_001).contains(&scaled(1_000, 0).unwrap()));
    }

    #[test]
    fn a_time_that_the_kernel_would_refuse_is_not_read() {
        let pair = |seconds: i64, fraction: i64| -> [u8; 16] {
            [seconds.to_le_bytes(), fraction.to_le_bytes()].concat().try_into().unwrap()
        };
        assert_eq!(decode(pair(3, 500_000_000), Unit::Nanos), Some(3_500_000_000));
        assert_eq!(encode(1_750_000_000, Unit::Nanos), pair(1, 750_000_000));
        assert_eq!(encode(1_999_999_001, Unit::Micros), pair(2, 0));
        for (seconds, nanos) in [(-1, 0), (0, 1_000_000_000), (0, -1)] {
            assert_eq!(decode(pair(seconds, nanos), Unit::Nanos), None);
        }
        assert_eq!(decode(pair(0, 1_000_000), Unit::Micros), None);
    }
}
