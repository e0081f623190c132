//! The limits on the files that a cluster keeps in memory: its layers, and data directories with `data: memory`.
//!
//! A tmpfs does not count the calls that it refuses, and a node may remove the file that did not fit. So each tmpfs is larger than its
//! quota, and a thread samples the usage so often that no writer can cross that headroom between two samples.
//! Invariant: a call is refused only after its quota was exceeded, and the first excess is kept. Reference: tmpfs(5).

mod culprit;
mod reservations;
mod tmpfs;

use std::io;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;

pub use culprit::Culprit;
pub(crate) use tmpfs::{Entry, Layout, Tmpfs};

/// Each file counts as at least this many bytes, because an inode takes memory too.
const FILE_BYTES: u64 = 4096;
/// A tmpfs is at least this much larger than its quota.
pub(crate) const HEADROOM_BYTES_MIN: u64 = 64 << 20;
/// No writer fills a tmpfs faster than this.
const BYTES_PER_MS_MAX: u64 = 8 << 20;
const INTERVAL_MAX: Duration = Duration::from_millis(50);

/// The limit that some file systems in memory have together.
#[derive(Debug)]
pub(crate) struct Quota {
    bytes: u64,
    counted: Mutex<Vec<Weak<Tmpfs>>>,
    excess: Mutex<Option<Excess>>,
}

/// A quota was exceeded.
#[derive(Clone, Debug)]
pub(crate) struct Excess {
    /// `None` if the files were gone before they could be listed.
    pub(crate) culprit: Option<Culprit>,
}

impl Quota {
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// The size of each tmpfs. A store that refuses to serve when 80 % of it are in use has exceeded the quota by then.
    fn capacity(&self) -> u64 {
        self.bytes + (self.bytes / 4).max(HEADROOM_BYTES_MIN)
    }

    /// Mounts a tmpfs in the calling thread's namespace. It counts towards the quota until the result is dropped.
    pub(crate) fn mount(&self, place: &Path, mode: u32, layout: Layout) -> io::Result<Arc<Tmpfs>> {
        let tmpfs = Arc::new(Tmpfs::mount(place, mode, self.capacity(), layout)?);
        let mut counted = self.counted.lock();
        counted.retain(|earlier| earlier.strong_count() > 0);
        counted.push(Arc::downgrade(&tmpfs));
        Ok(tmpfs)
    }

    /// All files and folders, under the paths at which their writer sees them.
    pub(crate) fn entries(&self) -> Vec<Entry> {
        self.file_systems().iter().flat_map(|tmpfs| tmpfs.entries()).collect()
    }

    /// The first excess so far.
    pub(crate) fn excess(&self) -> Option<Excess> {
        self.sample();
        self.excess.lock().clone()
    }

    fn file_systems(&self) -> Vec<Arc<Tmpfs>> {
        self.counted.lock().iter().filter_map(Weak::upgrade).collect()
    }

    fn used(&self) -> u64 {
        self.file_systems().iter().map(|tmpfs| tmpfs.used()).sum()
    }

    /// Returns how long the next sample can wait.
    fn sample(&self) -> Duration {
        let used = self.used();
        if used <= self.bytes {
            return Duration::from_millis((self.capacity() - used) / BYTES_PER_MS_MAX);
        }
        self.note_excess(|| culprit::find(&self.file_systems(), used));
        INTERVAL_MAX
    }

    fn note_excess(&self, find: impl FnOnce() -> Option<Culprit>) {
        let mut excess = self.excess.lock();
        let excess = excess.get_or_insert(Excess { culprit: None });
        // A copy that was under way may have its name by now.
        if matches!(excess.culprit, None | Some(Culprit::Copy(_))) {
            excess.culprit = find().or(excess.culprit.take());
        }
    }
}

/// The quotas of one cluster. They are sampled until all clones of this are dropped.
#[derive(Clone, Debug)]
pub struct Quotas(Arc<Mutex<Vec<Arc<Quota>>>>);

impl Quotas {
    pub(crate) fn watch() -> io::Result<Self> {
        let quotas = Self(Arc::default());
        let watched = Arc::downgrade(&quotas.0);
        crate::spawn::thread("quotas", move || {
            while let Some(all) = watched.upgrade().map(|all| all.lock().clone()) {
                let interval = all.into_iter().map(|quota| quota.sample()).fold(INTERVAL_MAX, Duration::min);
                std::thread::sleep(interval);
            }
        })?;
        Ok(quotas)
    }

    pub(crate) fn add(&self, bytes: u64) -> Arc<Quota> {
        let quota = Arc::new(Quota { bytes, counted: Mutex::default(), excess: Mutex::default() });
        self.0.lock().push(Arc::clone(&quota));
        quota
    }
}
