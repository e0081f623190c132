//! Watches the room on the host's file systems that the nodes write to.
//!
//! A store may remove the file that did not fit, so the state at the end of a run says nothing. A thread samples each file system,
//! the more often the less room it has. Invariant: the shortest supply that any sample has seen is kept. Reference: statvfs(3).

use std::fmt;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use nix::sys::statvfs::statvfs;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

const MIB: u64 = 1 << 20;
const INTERVAL_MS_MIN: u64 = 2;
const INTERVAL_MS_MAX: u64 = 50;
/// How stores and their libraries report a lack of space, in lower case.
const PHRASES: [&str; 14] = [
    "no space",
    "enospc",
    "nospace",
    "storagefull",
    "out of space",
    "not enough space",
    "insufficient space",
    "insufficient storage",
    "free space",
    "disk space",
    "disk full",
    "disk is full",
    "low on space",
    "watermark",
];

/// Whether a message of a store is about a lack of space.
pub fn mentions_space(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    PHRASES.iter().any(|phrase| text.contains(phrase))
}

/// What a file system can run out of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Supply {
    Bytes,
    Inodes,
}

/// The amounts of a supply that decide whether it is short.
struct Marks {
    /// Less than this is nearly nothing, on a file system of any size.
    floor: u64,
    /// One request, such as the preallocation of a log, may need this much. It then fails, and leaves no trace in a sample.
    request: u64,
    /// This much is plenty, however large the file system is.
    plenty: u64,
}

impl Supply {
    fn marks(self) -> Marks {
        match self {
            Supply::Bytes => Marks { floor: 16 * MIB, request: 256 * MIB, plenty: 1024 * MIB },
            Supply::Inodes => Marks { floor: 16, request: 1000, plenty: 1000 },
        }
    }
}

/// A file system of the host at the time at which it had the least room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LowDisk {
    /// What lies on it: "the run directory".
    pub place: String,
    pub supply: Supply,
    pub free: u64,
    pub total: u64,
    /// The time of the last sample before any file system was nearly full, in nanoseconds since the start of the run.
    pub had_room_at: u64,
}

impl LowDisk {
    /// Whether a store may fail here without saying why. Many stop serving when 80 % are in use.
    pub fn is_nearly_full(&self) -> bool {
        let Marks { floor, plenty, .. } = self.supply.marks();
        self.free < (self.total / 5).clamp(floor, plenty)
    }

    fn is_low(&self) -> bool {
        self.is_nearly_full() || self.free < self.supply.marks().request
    }

    /// Orders the samples from the most room to the least.
    fn severity(&self) -> (bool, u64) {
        let Marks { plenty, .. } = self.supply.marks();
        (self.is_nearly_full(), plenty.saturating_sub(self.free) * MIB / plenty)
    }

    /// The sentence with the amounts.
    pub fn amounts(&self) -> String {
        let Self { place, free, total, .. } = self;
        let amounts = match self.supply {
            Supply::Bytes => format!("{:.1} MiB of {} MiB", *free as f64 / MIB as f64, total / MIB),
            Supply::Inodes => format!("{free} of {total} inodes"),
        };
        format!("the file system of {place} had only {amounts} left")
    }
}

/// The text has no amounts, so that a hunt can count the runs that have the same cause.
impl fmt::Display for LowDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let supply = match self.supply {
            Supply::Bytes => "space",
            Supply::Inodes => "inodes",
        };
        write!(
            f,
            "the host's disk was short of {supply} for {}, which may have made a node fail. Make room there",
            self.place
        )
    }
}

/// The watch over some file systems. It ends when this is dropped.
pub(crate) struct HostDisks(Arc<Watched>);

struct Watched {
    places: Vec<(String, PathBuf)>,
    seen: Mutex<Seen>,
}

struct Seen {
    lowest: Option<LowDisk>,
    had_room_at: Instant,
}

impl HostDisks {
    /// Begins to watch the file system of each directory. Its name completes "the file system of".
    pub(crate) fn watch(places: Vec<(String, PathBuf)>) -> io::Result<Self> {
        let seen = Mutex::new(Seen { lowest: None, had_room_at: Instant::now() });
        let watched = Arc::new(Watched { places, seen });
        let weak = Arc::downgrade(&watched);
        crate::spawn::thread("host disks", move || keep_sampling(&weak))?;
        Ok(Self(watched))
    }

    /// The file system that was shortest of room, if any had little. `time_of` gives the time of the run.
    pub(crate) fn lowest(&self, time_of: &dyn Fn(Instant) -> u64) -> Option<LowDisk> {
        self.0.sample();
        let seen = self.0.seen.lock();
        Some(LowDisk { had_room_at: time_of(seen.had_room_at), ..seen.lowest.clone()? })
    }
}

fn keep_sampling(watched: &Weak<Watched>) {
    while let Some(interval) = watched.upgrade().map(|watched| watched.sample()) {
        std::thread::sleep(interval);
    }
}

impl Watched {
    /// Returns how long the next sample can wait.
    fn sample(&self) -> Duration {
        let begun = Instant::now();
        let mut samples = Vec::new();
        for (place, directory) in &self.places {
            // A directory may be unmounted at the end of a run.
            let Ok(found) = statvfs(directory) else { continue };
            let bytes = |blocks: u64| blocks.saturating_mul(found.fragment_size());
            let sample =
                |supply, free, total| LowDisk { place: place.clone(), supply, free, total, had_room_at: 0 };
            samples.push(sample(Supply::Bytes, bytes(found.blocks_available()), bytes(found.blocks())));
            samples.push(sample(Supply::Inodes, found.files_available(), found.files()));
        }
        // A file system without a limit reports a total of zero.
        samples.retain(|sample| sample.total > 0);
        // The nodes need more than a millisecond to use up the amount of `floor`.
        let interval_ms = samples.iter().map(|sample| sample.free / sample.supply.marks().floor);
        let interval_ms = interval_ms.min().unwrap_or(INTERVAL_MS_MAX);

        let mut seen = self.seen.lock();
        let low = samples.into_iter().filter(LowDisk::is_low);
        seen.lowest = low.chain(seen.lowest.take()).max_by_key(LowDisk::severity);
        if !seen.lowest.as_ref().is_some_and(LowDisk::is_nearly_full) {
            seen.had_room_at = begun;
        }
        Duration::from_millis(interval_ms.clamp(INTERVAL_MS_MIN, INTERVAL_MS_MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_is_nearly_full_by_its_share_and_by_its_amount() {
        let state = |supply, free, total| {
            let disk = LowDisk { place: String::new(), supply, free, total, had_room_at: 0 };
            (disk.is_low(), disk.is_low() && disk.is_nearly_full())
        };
        let of_mib = |free, total| state(Supply::Bytes, free * MIB, total * MIB);
        assert_eq!([of_mib(10, 48), of_mib(30, 200), of_mib(900, 50_000)], [(true, true); 3]);
        assert_eq!([of_mib(47, 48), of_mib(200, 500)], [(true, false); 2]);
        assert_eq!([of_mib(500, 512), of_mib(20_000, 1_000_000)], [(false, false); 2]);
        assert_eq!(state(Supply::Inodes, 3, 60), (true, true));
        assert_eq!(state(Supply::Inodes, 5000, 1_000_000), (false, false));
    }
}
