//! The system calls of a sequence, and how they are drawn.

use rand::seq::IndexedRandom;
use rand::{Rng, RngExt};

use crate::disk::content::PAGE;

pub(super) const NAMES: [&str; 3] = ["a", "b", "c"];
/// How many descriptors a sequence has. Each has room for one mapping.
pub(super) const SLOTS: usize = 4;
/// The length of each mapping. Only appends go beyond it.
pub(super) const SPAN: u64 = 6 * PAGE;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    Plain,
    Truncating,
    Appending,
    Synchronous,
    SynchronousAppending,
    Direct,
}

/// Bytes of a file. A descriptor with `O_DIRECT` takes the pages around them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bytes {
    pub(super) offset: u64,
    pub(super) length: u64,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    Open {
        slot: usize,
        name: &'static str,
        mode: Mode,
    },
    Duplicate {
        slot: usize,
        to: usize,
    },
    Rename(&'static str, &'static str),
    Link(&'static str, &'static str),
    Unlink(&'static str),
    /// A call on the descriptor in this slot, or on its mapping.
    On(usize, Call),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Call {
    Close,
    Stat,
    Read(Bytes),
    Write(Bytes, u8),
    /// A write that the disk refuses. On ext4, such a write changes nothing, so it is left out there.
    RefusedWrite(Bytes, u8),
    /// A write, and then a sync during which the device takes no writes.
    FailingSync(Bytes, u8),
    Sync,
    SyncData,
    Truncate(u64),
    Allocate(Bytes),
    PunchHole(Bytes),
    /// `POSIX_FADV_DONTNEED` for the whole file.
    Evict,
    /// Reads the whole file with `O_DIRECT`, through a new descriptor.
    ReadDevice,
    Map,
    Unmap,
    Load(Bytes),
    Store(Bytes, u8),
    SyncMapping,
}

/// A sequence that begins with two descriptors of one file, and ends with a look at each file.
pub(super) fn draw(count: usize, can_refuse: bool, rng: &mut dyn Rng) -> Vec<Step> {
    let mut steps = Vec::from_iter((0..2).map(|slot| Step::Open { slot, name: NAMES[0], mode: Mode::Plain }));
    steps.extend((0..count).map(|_| draw_step(can_refuse, rng)));
    let all = Bytes { offset: 0, length: SPAN };
    for call in [Call::Stat, Call::Load(all), Call::Read(all), Call::Sync, Call::ReadDevice] {
        steps.extend((0..SLOTS).map(|slot| Step::On(slot, call)));
    }
    steps
}

fn draw_step(can_refuse: bool, rng: &mut dyn Rng) -> Step {
    use Mode::{Appending, Direct, Plain, Synchronous, SynchronousAppending, Truncating};
    // Most calls should meet at one file.
    let [name, other] = [(); 2].map(|()| NAMES[rng.random_range(0..6_usize).saturating_sub(3)]);
    let [slot, to] = [(); 2].map(|()| rng.random_range(0..SLOTS));
    let modes = [Plain, Plain, Truncating, Appending, Synchronous, SynchronousAppending, Direct, Direct];
    match rng.random_range(0..40) {
        0..5 => Step::Open { slot, name, mode: *modes.choose(rng).unwrap() },
        5 => Step::Duplicate { slot, to },
        6 => *[Step::Rename(name, other), Step::Link(name, other), Step::Unlink(name)].choose(rng).unwrap(),
        _ => Step::On(slot, draw_call(can_refuse, rng)),
    }
}

fn draw_call(can_refuse: bool, rng: &mut dyn Rng) -> Call {
    let mut bytes = Bytes { offset: rng.random_range(0..4 * PAGE), length: rng.random_range(1..=2 * PAGE) };
    if rng.random_ratio(1, 4) {
        bytes = Bytes { offset: bytes.offset / PAGE * PAGE, length: bytes.length.next_multiple_of(PAGE) };
    }
    let value = rng.random_range(1..=u8::MAX);
    let calls = [
        (1, Call::Close),
        (1, Call::Stat),
        (4, Call::Read(bytes)),
        (6, Call::Write(bytes, value)),
        (if can_refuse { 3 } else { 0 }, Call::RefusedWrite(bytes, value)),
        (3, Call::FailingSync(bytes, value)),
        (2, Call::Sync),
        (2, Call::SyncData),
        (1, Call::Truncate(bytes.offset)),
        (1, Call::Allocate(bytes)),
        (1, Call::PunchHole(bytes)),
        (2, Call::Evict),
        (1, Call::ReadDevice),
        (2, Call::Map),
        (1, Call::Unmap),
        (3, Call::Load(bytes)),
        (3, Call::Store(bytes, value)),
        (1, Call::SyncMapping),
    ];
    let weighted = Vec::from_iter(calls.into_iter().flat_map(|(weight, call)| vec![call; weight]));
    *weighted.choose(rng).unwrap()
}
