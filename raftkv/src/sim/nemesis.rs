//! The faults of a run: which faults there are and how often each comes.
//!
//! Invariant: a fault is drawn from the run's own random stream, so that the seed fixes it.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::disk::Crash;

/// A fault, or the end of one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SimFault {
    /// A random node crashes and comes back after this many milliseconds.
    Crash(Crash, u64),
    /// A leader crashes, if there is one, and comes back after this many milliseconds.
    CrashLeader(Crash, u64),
    /// All nodes lose power and come back.
    PowerFailure,
    /// The disk of a random node is full for this many milliseconds.
    DiskFull(u64),
    /// The next sync of a random node fails.
    SyncError,
    /// The members fall into two groups.
    Split,
    /// A leader, if there is one, is cut off from the others.
    IsolateLeader,
    /// One direction between two nodes is cut.
    CutOneWay,
    /// A random node is not scheduled for this many milliseconds.
    Pause(u64),
    /// The machine of a leader, if there is one, is suspended for this many milliseconds, while some others go on without it.
    Suspend(u64),
    /// A random node's time of day is set by this many milliseconds.
    SetClock(i64),
    /// A leader, if there is one, is told to hand over.
    Transfer,
    /// A leader, if there is one, and one other node no longer reach each other. After this many milliseconds the leader is cut
    /// off altogether, and then the rest may restart: what they promised it is all that is left.
    Desert(u64, AfterDesertion),
    /// All links work again.
    Heal,
}

/// The fate of the nodes that heard a deserted leader until the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AfterDesertion {
    /// The nodes keep running.
    Stays,
    /// The nodes crash and come back after this many milliseconds.
    Restarts(u64),
}

pub(super) fn draw(random: &mut ChaCha8Rng) -> SimFault {
    // Short outages are over before the followers' election timeout, and long ones after it.
    let outage = if random.random_range(0..2) == 0 { 5..60 } else { 60..900 };
    let outage = random.random_range(outage);
    let crash = if random.random_range(0..2) == 0 { Crash::Process } else { Crash::Power };
    match random.random_range(0..130) {
        0..18 => SimFault::Crash(crash, outage),
        18..36 => SimFault::CrashLeader(crash, outage),
        36..42 => SimFault::PowerFailure,
        42..54 => SimFault::Split,
        54..64 => SimFault::IsolateLeader,
        64..70 => SimFault::CutOneWay,
        70..80 => SimFault::Pause(outage),
        80..86 => SimFault::Transfer,
        86..91 => SimFault::DiskFull(outage),
        91..94 => SimFault::SyncError,
        94..99 => SimFault::Suspend(random.random_range(200..900)),
        99..102 => SimFault::SetClock(random.random_range(-3_000..=500)),
        102..112 => {
            let restarts = random.random_range(0..2) == 0;
            let rest = if restarts {
                AfterDesertion::Restarts(random.random_range(1..10))
            } else {
                AfterDesertion::Stays
            };
            SimFault::Desert(random.random_range(100..500), rest)
        }
        _ => SimFault::Heal,
    }
}
