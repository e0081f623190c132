//! The control page of a node's clocks: one page of memory, shared by the harness and every process of the node.
//!
//! Invariants: a reader sees the whole of one version or takes its reading again (two slots and a version number); a change
//! takes effect at a *boundary* that lies in the future when it is published, so that no reading mixes old and new speed and a
//! monotonic clock never goes back; what a clock showed at its boundary is where it goes on. There is no slewing: a change of
//! the offset is a step. Reference: the piecewise-linear clocks of libfaketime and of NTP's kernel model; seqlock in the
//! kernel's vDSO data page.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering, fence};

/// The clocks that have a record of their own, in the order of the records. The coarse clocks share those of the fine ones.
pub(super) const CLOCKS: [libc::clockid_t; 5] = [
    libc::CLOCK_REALTIME,
    libc::CLOCK_MONOTONIC,
    libc::CLOCK_BOOTTIME,
    libc::CLOCK_TAI,
    libc::CLOCK_MONOTONIC_RAW,
];
/// The positions of the clocks in [`CLOCKS`].
pub(super) const WALL: usize = 0;
pub(super) const MONOTONIC: usize = 1;
pub(super) const BOOT: usize = 2;
pub(super) const TAI: usize = 3;
pub(super) const RAW: usize = 4;

pub(super) const SECOND: u64 = 1_000_000_000;

/// A speed of 1 in the page: 32 bits before and 32 after the point.
pub(super) const SPEED_ONE: u64 = 1 << 32;

/// The page's layout in bytes; the files of `code` have the same numbers.
const RECORDS: usize = 64;
const SLOT: usize = 512;
const RUN_SPEED: usize = 16;
const RUN_ORIGIN: usize = 24;
const SEEN: usize = 2048;
const TRACER: usize = 2048 + 64;
/// Distinguishes the page from a segment with the same id in another IPC namespace.
pub(super) const SIGNATURE: [u8; 8] = *b"rcclocks";
pub(super) const SIGNATURE_AT: usize = 8;
/// The size of the page.
const BYTES: usize = 4096;

/// The parameters of one clock. All times are in nanoseconds of the kernel's clock with the same id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ClockRecord {
    /// The real time at which the latest change takes effect. The clock is a piecewise linear function of
    /// real time, with one segment before this boundary and one after it.
    pub(super) boundary: u64,
    /// `origin`, `before` and `speed_before` define the first segment: a real time, the clock's reading at
    /// that time, and its speed. They are an exact copy of the previous record's second segment, so that a
    /// change causes no rounding error. [`Self::without_before`] replaces them with this record's second
    /// segment.
    pub(super) origin: u64,
    pub(super) before: u64,
    pub(super) speed_before: u64,
    /// `after` and `speed_after` define the second segment: the reading at the boundary, and the speed.
    pub(super) after: u64,
    pub(super) speed_after: u64,
    /// In every second period since the boundary `strobe_by` is added; 0: never.
    pub(super) strobe_period: u64,
    pub(super) strobe_by: u64,
}

impl ClockRecord {
    /// A clock that shows real time.
    pub(super) const TRUE: Self = Self {
        boundary: 0,
        origin: 0,
        before: 0,
        speed_before: SPEED_ONE,
        after: 0,
        speed_after: SPEED_ONE,
        strobe_period: 0,
        strobe_by: 0,
    };

    /// A copy of this record in which the second segment also applies before the boundary.
    pub(super) fn without_before(self) -> Self {
        Self { origin: self.boundary, before: self.after, speed_before: self.speed_after, ..self }
    }

    /// Whether the clock shows real time from its boundary on, ignoring any strobe.
    pub(super) fn is_true(&self) -> bool {
        self.speed_after == SPEED_ONE && self.after == self.boundary
    }

    /// The reading of the clock at this real time. The machine code computes the same value.
    pub(super) fn shows(&self, real: u64) -> u64 {
        let strobed = self.strobe_period != 0
            && real >= self.boundary
            && !((real - self.boundary) / self.strobe_period).is_multiple_of(2);
        let strobe = if strobed { self.strobe_by } else { 0 };
        self.steady(real).wrapping_add(strobe)
    }

    /// The reading of the clock without the strobe.
    pub(super) fn steady(&self, real: u64) -> u64 {
        let is_before = (real.wrapping_sub(self.boundary) as i64) < 0;
        let (origin, base, speed) = if is_before {
            (self.origin, self.before, self.speed_before)
        } else {
            (self.boundary, self.after, self.speed_after)
        };
        let since = real.wrapping_sub(origin) as i64;
        base.wrapping_add(((i128::from(since) * i128::from(speed)) >> 32) as u64)
    }

    /// The earliest real time at which the clock, going on as it goes after its boundary, shows `shown`;
    /// `None` if never.
    pub(super) fn when(&self, shown: u64) -> Option<u64> {
        let ahead = i128::from(shown) - i128::from(self.after);
        if self.speed_after == 0 {
            return (ahead <= 0).then_some(self.boundary);
        }
        // Rounded up: a wait never ends before its time.
        let speed = i128::from(self.speed_after);
        let since = ((ahead << 32) + speed - 1).div_euclid(speed);
        u64::try_from(i128::from(self.boundary) + since).ok()
    }

    fn words(&self) -> [u64; 8] {
        [
            self.boundary,
            self.origin,
            self.before,
            self.speed_before,
            self.after,
            self.speed_after,
            self.strobe_period,
            self.strobe_by,
        ]
    }

    fn from_words(words: [u64; 8]) -> Self {
        let [boundary, origin, before, speed_before, after, speed_after, strobe_period, strobe_by] = words;
        Self { boundary, origin, before, speed_before, after, speed_after, strobe_period, strobe_by }
    }
}

/// The counters of a node's tracer.
#[derive(Clone, Copy, Debug)]
#[repr(usize)]
pub(super) enum TracerCounter {
    /// Programs whose clock functions were replaced.
    Patched,
    /// Programs whose clock functions could not be.
    Failed,
    /// The last reason: the step in the upper half, the error number in the lower.
    LastError,
    /// Waits whose end was translated.
    Waits,
    /// The first timer that could not be translated.
    Unscaled,
    /// The longest time that a program was held up at its start.
    PatchNanos,
}

/// The mapped page. It is System V shared memory of the sandbox: a process can map that under any user, without a path or a
/// descriptor.
#[derive(Debug)]
pub(super) struct ClockPage {
    memory: *mut u8,
    segment: i32,
}

// SAFETY: the memory is only touched through atomics.
unsafe impl Send for ClockPage {}
// SAFETY: as above.
unsafe impl Sync for ClockPage {}

impl ClockPage {
    /// Creates a page whose clocks all show real time.
    pub(super) fn new() -> io::Result<Self> {
        // SAFETY: a new segment, at an address that the kernel chooses. It goes with its last mapping.
        let (segment, memory) = unsafe {
            let segment = libc::shmget(libc::IPC_PRIVATE, BYTES, 0o666);
            if segment < 0 {
                return Err(io::Error::last_os_error());
            }
            let memory = libc::shmat(segment, std::ptr::null(), 0);
            let attached = if memory as isize == -1 { Err(io::Error::last_os_error()) } else { Ok(memory) };
            libc::shmctl(segment, libc::IPC_RMID, std::ptr::null_mut());
            (segment, attached?)
        };
        let page = Self { memory: memory.cast(), segment };
        page.word(SIGNATURE_AT).store(u64::from_le_bytes(SIGNATURE), Ordering::Relaxed);
        page.set_run_speed(SPEED_ONE);
        page.publish(&[ClockRecord::TRUE; CLOCKS.len()]);
        Ok(page)
    }

    /// The id of the memory, for mapping it elsewhere with shmat(2).
    pub(super) fn segment(&self) -> i32 {
        self.segment
    }

    /// Makes these records the current ones and returns the number of the new version.
    pub(super) fn publish(&self, records: &[ClockRecord; CLOCKS.len()]) -> u64 {
        let version = self.word(0).load(Ordering::Relaxed) + 1;
        // A slow reader of this slot that sees one of the new words must also see that its version is out of date.
        fence(Ordering::Release);
        for (clock, record) in records.iter().enumerate() {
            for (index, word) in record.words().into_iter().enumerate() {
                self.word(record_at(version, clock) + 8 * index).store(word, Ordering::Relaxed);
            }
        }
        self.word(0).store(version, Ordering::SeqCst);
        version
    }

    /// The current record of a clock. Read by the tracer, which may meet a change.
    pub(super) fn record(&self, clock: usize) -> ClockRecord {
        loop {
            let version = self.word(0).load(Ordering::Acquire);
            let at = record_at(version, clock);
            let words = std::array::from_fn(|index| self.word(at + 8 * index).load(Ordering::Acquire));
            if self.word(0).load(Ordering::Acquire) == version {
                return ClockRecord::from_words(words);
            }
        }
    }

    /// Reads a clock for a process, as the machine code does. `None` for a clock that has no record.
    pub(super) fn read(&self, id: libc::clockid_t) -> Option<u64> {
        let clock = match id {
            libc::CLOCK_REALTIME_COARSE => WALL,
            libc::CLOCK_MONOTONIC_COARSE => MONOTONIC,
            _ => CLOCKS.iter().position(|other| *other == id)?,
        };
        loop {
            let version = self.word(0).load(Ordering::Acquire);
            let real = now(id);
            let record = self.record(clock);
            if self.word(0).load(Ordering::Acquire) == version {
                if real >= record.boundary {
                    self.word(SEEN + 8 * clock).store(version, Ordering::Relaxed);
                }
                return Some(record.shows(real));
            }
        }
    }

    /// Whether all clocks show the real time.
    pub(super) fn is_true(&self) -> bool {
        (0..CLOCKS.len()).all(|clock| self.record(clock).is_true())
    }

    /// The speed of the clocks without any fault.
    pub(super) fn run_speed(&self) -> u64 {
        self.word(RUN_SPEED).load(Ordering::Relaxed)
    }

    pub(super) fn set_run_speed(&self, speed: u64) {
        self.word(RUN_SPEED).store(speed, Ordering::Relaxed);
    }

    /// Sets the real time of day from which the run goes faster.
    pub(super) fn set_run_origin(&self, origin: u64) {
        self.word(RUN_ORIGIN).store(origin, Ordering::Relaxed);
    }

    /// The wall clock without any fault. It holds from its boundary on.
    pub(super) fn file_clock(&self) -> ClockRecord {
        let origin = self.word(RUN_ORIGIN).load(Ordering::Relaxed);
        ClockRecord { boundary: origin, after: origin, speed_after: self.run_speed(), ..ClockRecord::TRUE }
    }

    pub(super) fn is_sped_up(&self) -> bool {
        self.run_speed() != SPEED_ONE
    }

    /// The latest version by which a process of the node has read this clock, after its boundary.
    pub(super) fn seen(&self, clock: usize) -> u64 {
        self.word(SEEN + 8 * clock).load(Ordering::Relaxed)
    }

    pub(super) fn counter(&self, counter: TracerCounter) -> &AtomicU64 {
        self.word(TRACER + 8 * counter as usize)
    }

    fn word(&self, offset: usize) -> &AtomicU64 {
        debug_assert!(offset.is_multiple_of(8) && offset < BYTES);
        // SAFETY: inside the mapping, which lives as long as `self`, and aligned.
        unsafe { AtomicU64::from_ptr(self.memory.add(offset).cast()) }
    }
}

impl Drop for ClockPage {
    fn drop(&mut self) {
        // SAFETY: the mapping was made by `new`, and no reference to it outlives `self`.
        unsafe { libc::shmdt(self.memory.cast()) };
    }
}

fn record_at(version: u64, clock: usize) -> usize {
    RECORDS + (version as usize % 2) * SLOT + 64 * clock
}

/// The kernel's own clock, in nanoseconds.
pub(super) fn now(clock: libc::clockid_t) -> u64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is to a live timespec, which is all that the call writes.
    unsafe { libc::clock_gettime(clock, &raw mut time) };
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAST: ClockRecord = ClockRecord {
        boundary: 1_000,
        origin: 500,
        before: 4_500,
        speed_before: SPEED_ONE,
        after: 9_000,
        speed_after: 2 * SPEED_ONE,
        strobe_period: 0,
        strobe_by: 0,
    };

    #[test]
    fn a_record_is_two_lines_that_meet_at_the_boundary() {
        assert_eq!([0, 999, 1_000, 1_001].map(|real| FAST.shows(real)), [4_000, 4_999, 9_000, 9_002]);
        let strobe = ClockRecord { strobe_period: 10, strobe_by: 500u64.wrapping_neg(), ..FAST };
        assert_eq!([1_000, 1_010, 1_020].map(|real| strobe.shows(real)), [9_000, 8_520, 9_040]);
        assert_eq!(strobe.steady(1_010), 9_020);
    }

    #[test]
    fn without_its_first_line_a_record_goes_by_the_second_on_both_sides() {
        let record = FAST.without_before();
        assert_eq!([900, 999, 1_000, 1_001].map(|real| record.shows(real)), [8_800, 8_998, 9_000, 9_002]);
        assert_eq!(record.when(9_002), FAST.when(9_002));
    }

    #[test]
    fn waits_end_when_the_clock_shows_their_end_and_not_before() {
        for speed in [1, SPEED_ONE / 3, SPEED_ONE, SPEED_ONE * 7 / 5, 40 * SPEED_ONE] {
            let record = ClockRecord { speed_after: speed, ..FAST };
            for shown in [9_000, 9_001, 12_345, 99_999_999] {
                let real = record.when(shown).unwrap();
                assert!(record.steady(real) >= shown, "{speed} {shown}");
                assert!(real == 1_000 || record.steady(real - 1) < shown, "{speed} {shown}");
            }
        }
        let frozen = ClockRecord { speed_after: 0, ..FAST };
        assert_eq!((frozen.when(9_000), frozen.when(9_001)), (Some(1_000), None));
    }

    #[test]
    fn versions_alternate_between_the_slots() {
        let page = ClockPage::new().unwrap();
        assert_eq!(page.record(1), ClockRecord::TRUE);
        for round in 1..5 {
            let record = ClockRecord { boundary: round, ..FAST };
            page.publish(&[record; CLOCKS.len()]);
            assert_eq!(page.record(3), record);
        }
        assert_eq!(page.seen(0), 0);
    }
}
