//! Timers that the tracer cannot translate. It notices them, so that no verdict rests on a node whose clocks and timers disagree.
//!
//! Most are timeouts in the queue of an io_uring. The kernel shows that queue in `/proc/PID/fdinfo`.
//!
//! Invariants: a timeout is noted if it would end at a wrong time in a faster run, or if it waits for an instant of a clock that a
//! fault has moved. A length that merely escapes a fault is not. Allocates nothing.
//! Reference: io_uring_enter(2), io_uring_setup(2).

use std::sync::atomic::Ordering;

use super::page::{BOOT, ClockPage, MONOTONIC, TracerCounter, WALL};
use super::patch::read;
use crate::tracer::calls::read_file;
use crate::tracer::registers::Registers;

const SETUP_SQPOLL: u32 = 1 << 1;
const ENTER_EXT_ARG: u64 = 1 << 3;
const ENTER_REGISTERED_RING: u64 = 1 << 4;
const ENTER_ABS_TIMER: u64 = 1 << 5;
const ENTER_EXT_ARG_REG: u64 = 1 << 6;
const TIMEOUT_ABS: u32 = 1 << 0;
const TIMEOUT_BOOTTIME: u32 = 1 << 2;
const TIMEOUT_REALTIME: u32 = 1 << 3;

/// A kernel feature that a node has used, and whose times cannot be translated to the node's clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unscaled {
    RingTimeout = 1,
    HiddenRing,
    PosixTimer,
    SocketTimestamps,
}

impl Unscaled {
    /// Records this feature in the control page, unless another one has been recorded already.
    pub(super) fn note(self, page: &ClockPage) {
        let noted = page.counter(TracerCounter::Unscaled);
        let _ = noted.compare_exchange(0, self as u64, Ordering::Relaxed, Ordering::Relaxed);
    }

    pub(super) fn noted(page: &ClockPage) -> Option<Self> {
        let noted = page.counter(TracerCounter::Unscaled).load(Ordering::Relaxed);
        [Self::RingTimeout, Self::HiddenRing, Self::PosixTimer, Self::SocketTimestamps]
            .into_iter()
            .find(|source| *source as u64 == noted)
    }

    pub(super) fn in_words(self) -> &'static str {
        match self {
            Self::RingTimeout => "uses a timeout of io_uring, which keeps the real time",
            Self::HiddenRing => "uses an io_uring whose timeouts cannot be seen, and they keep the real time",
            Self::PosixTimer => "calls timer_settime, and this kernel does not show the clock of that timer",
            Self::SocketTimestamps => "asks for the timestamps of packets, which keep the real time",
        }
    }
}

/// A ring with a thread of its own in the kernel takes its entries without a system call.
pub(super) fn look_at_setup(thread: i32, call: &Registers, page: &ClockPage) {
    let [_, parameters, ..] = call.arguments();
    let mut flags = [0; 4];
    let is_read = page.is_sped_up() && read(thread, parameters.wrapping_add(8), &mut flags);
    if is_read && u32::from_le_bytes(flags) & SETUP_SQPOLL != 0 {
        Unscaled::HiddenRing.note(page);
    }
}

/// Notes a call of `setsockopt` that switches the timestamps of packets on.
pub(super) fn look_at_timestamps(thread: i32, call: &Registers, page: &ClockPage) {
    let [_, _, _, address, ..] = call.arguments();
    let mut value = [0; 4];
    if page.is_sped_up() && read(thread, address, &mut value) && value != [0; 4] {
        Unscaled::SocketTimestamps.note(page);
    }
}

/// Notes the timeouts of a call of `io_uring_enter`. True if the call itself waits for a length that can be translated.
pub(super) fn look_at_entry(thread: i32, call: &Registers, page: &ClockPage) -> bool {
    if page.is_true() {
        return false;
    }
    let [ring, submitted, _, flags, ..] = call.arguments();
    if submitted as u32 > 0 {
        let mut text = [0; 64 << 10];
        let shown = read_file(format_args!("/proc/{thread}/fdinfo/{}", ring as i32), &mut text);
        let shown = if flags & ENTER_REGISTERED_RING == 0 { shown.and_then(timeouts) } else { None };
        match shown.map(|mut timeouts| timeouts.any(|flags| is_wrong(flags, page))) {
            Some(true) => Unscaled::RingTimeout.note(page),
            None if page.is_sped_up() => Unscaled::HiddenRing.note(page),
            Some(false) | None => {}
        }
    }
    if flags & ENTER_ABS_TIMER != 0 || (flags & ENTER_EXT_ARG_REG != 0 && page.is_sped_up()) {
        Unscaled::RingTimeout.note(page);
    }
    flags & (ENTER_EXT_ARG | ENTER_ABS_TIMER | ENTER_EXT_ARG_REG) == ENTER_EXT_ARG
}

fn is_wrong(timeout_flags: u32, page: &ClockPage) -> bool {
    let clock = match timeout_flags & (TIMEOUT_BOOTTIME | TIMEOUT_REALTIME) {
        TIMEOUT_BOOTTIME => BOOT,
        TIMEOUT_REALTIME => WALL,
        _ => MONOTONIC,
    };
    page.is_sped_up() || (timeout_flags & TIMEOUT_ABS != 0 && !page.record(clock).is_true())
}

/// The flags of each timeout that waits for its submission. `None` if the kernel does not name the entries, as before Linux 6.0.
fn timeouts(fdinfo: &[u8]) -> Option<impl Iterator<Item = u32>> {
    let (_, queue) = std::str::from_utf8(fdinfo).ok()?.split_once("\nSQEs:")?;
    let entries = queue.lines().skip(1).map_while(|line| Some(line.split_once("opcode:")?.1));
    let is_named = entries.clone().all(|entry| entry.starts_with(|first: char| first.is_ascii_uppercase()));
    let timeouts =
        entries.filter(|entry| entry.split(',').next().is_some_and(|name| name.contains("TIMEOUT")));
    let flags = |entry: &str| {
        let digits = entry.split_once("rw_flags:0x")?.1.split(',').next()?;
        u32::from_str_radix(digits, 16).ok()
    };
    is_named.then(|| timeouts.map(move |entry| flags(entry).unwrap_or(TIMEOUT_ABS)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(queue: &str) -> Option<Vec<u32>> {
        timeouts(format!("pos:\t0\nSqMask:\t0x7\n{queue}CQEs:\t0\n").as_bytes()).map(Iterator::collect)
    }

    #[test]
    fn timeouts_are_found_among_the_entries_of_a_ring() {
        let entry =
            |name, flags| format!("    0: opcode:{name}, fd:-1, flags:0, rw_flags:0x{flags}, buf_index:0\n");
        let queue = [entry("READ", 8), entry("LINK_TIMEOUT", 0), entry("TIMEOUT", 9)].concat();
        assert_eq!(found(&format!("SQEs:\t3\n{queue}")), Some(vec![0, 9]));
        assert_eq!(found(&format!("SQEs:\t1\n{}", entry("FSYNC", 1))), Some(vec![]));
        assert_eq!(found(&format!("SQEs:\t1\n{}", entry("11", 0))), None);
        assert_eq!(found(""), None);
    }
}
