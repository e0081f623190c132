//! Clocks of a node's own: an offset and a speed for every process of a node, changed while they run, without root.
//!
//! A node that is started with a [`NodeClock`] runs under a tracer, which at each exec redirects the clock functions of the
//! vDSO to code that reads the host's clock and moves it as the control page says. After that a change is a
//! store to memory.
//!
//! Invariants: the host's clocks are never touched, nor those of another node; a monotonic clock never goes back; a node
//! whose programs could not all be given clocks is never reported as having them.
//!
//! Not covered: the clocks of CPU time and the processor's own counter, which are not changed; 32-bit
//! programs; faults in the times of files; TCP's timers. Reference: vdso(7),
//! ptrace(2), time_namespaces(7) for what the kernel itself can and cannot do.
//!
//! A seccomp filter hands the tracer the calls that read a clock, and the sleeps, timers and timeouts that it scales.

mod code;
mod duties;
mod filter;
mod local;
mod node;
mod page;
mod patch;
mod readings;
mod results;
mod times;
mod unscaled;
mod vdso;
mod waits;

use std::time::Duration;

use serde::{Deserialize, Serialize};

pub use local::reading_cost_ns;
pub use node::NodeClock;

/// How CLOCK_MONOTONIC_RAW goes in a faster run. No fault moves it, as NTP does not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RawClock {
    /// As fast as the other clocks.
    Faster,
    /// The clock keeps real time. This is for nodes that stamp their traces with it, because the harness
    /// compares those timestamps with its own clock.
    True,
}

/// A family of clocks that move together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClockFamily {
    /// The time of day: CLOCK_REALTIME, CLOCK_TAI, `gettimeofday`, `time`.
    Wall,
    /// The time since some beginning: CLOCK_MONOTONIC, CLOCK_BOOTTIME.
    Monotonic,
}

/// A change to one family of clocks. Each clock continues from its current reading, adjusted by `shift`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ClockSetting {
    /// A step of what it shows.
    pub shift: ClockShift,
    /// The speed of the clock after the change, in millionths: 1,000,000 is the normal speed, and 0 stops the
    /// clock. The maximum is 100,000,000.
    pub speed_ppm: u32,
    /// Whether the clock jumps to and fro.
    pub strobe: Option<Strobe>,
}

/// A step of what a clock shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClockShift {
    None,
    /// By this many nanoseconds; a monotonic clock only forward.
    By(i64),
    /// Resets the clock to real time. This is not allowed for a monotonic clock, which might have to go back.
    ToTrue,
}

/// Makes a clock jump back and forth, by adding an offset in every second period. This is not allowed for a
/// monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Strobe {
    /// The time between two jumps, in nanoseconds. It must not be 0.
    pub period_ns: u64,
    /// The size of a jump, in nanoseconds.
    pub by_ns: i64,
}

/// The current state of one family of a node's clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ClockState {
    /// The clock's offset from real time, in nanoseconds.
    pub offset_ns: i64,
    /// How fast it goes, in millionths.
    pub speed_ppm: u32,
    /// Whether the clock jumps to and fro.
    pub strobing: bool,
    /// Whether a process of the node has read it since the last change took effect.
    pub read: bool,
}

/// How giving a program clocks of its own went on this host.
#[derive(Clone, Copy, Debug)]
pub struct ClockTrial {
    /// How long the program was held up at its start.
    pub patch: Duration,
    /// From before its start until after its end.
    pub all: Duration,
}

impl std::fmt::Display for ClockTrial {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { patch, all } = self;
        write!(f, "a program was given clocks of its own in {patch:.1?}, of {all:.1?} in all")
    }
}

/// The longest by which the coarse clocks lag behind.
pub(crate) const COARSE_TICK: Duration = Duration::from_millis(20);

/// The normal speed of a clock, in millionths.
pub const TRUE_SPEED_PPM: u32 = 1_000_000;
/// The fastest that a clock can go.
pub const SPEED_PPM_MAX: u32 = 100 * TRUE_SPEED_PPM;

impl ClockSetting {
    /// The setting that ends a clock fault. Both families return to the normal speed. A wall clock is also
    /// reset to real time, while a monotonic clock keeps its offset.
    pub fn healed(family: ClockFamily) -> Self {
        let shift = match family {
            ClockFamily::Wall => ClockShift::ToTrue,
            ClockFamily::Monotonic => ClockShift::None,
        };
        Self { shift, speed_ppm: TRUE_SPEED_PPM, strobe: None }
    }

    /// Why this cannot be done to clocks of this family, if so.
    pub fn objection(&self, family: ClockFamily) -> Option<&'static str> {
        if self.speed_ppm > SPEED_PPM_MAX {
            return Some("a clock goes at most a hundred times as fast as the true one");
        }
        if self.strobe.is_some_and(|strobe| strobe.period_ns == 0) {
            return Some("the period of a strobe is longer than nothing");
        }
        let goes_back =
            matches!(self.shift, ClockShift::ToTrue | ClockShift::By(..0)) || self.strobe.is_some();
        (family == ClockFamily::Monotonic && goes_back).then_some("a monotonic clock never goes back")
    }
}
