//! Letting processes die that wait for their disk.
//!
//! Invariant: from the moment at which a process is killed until it is gone, nobody waits for its disk. A thread that does cannot
//! be signalled, and one that was about to sync when it was killed begins to wait only then.

use super::serve::ReleaseMode;
use super::server::{Shared, lock};

/// As long as this lives, a request that would have to wait for the disk gets an error instead.
#[must_use]
pub(crate) struct FailPendingIo<'a>(&'a Shared);

impl<'a> FailPendingIo<'a> {
    /// Fails such requests from now on. Also returns the errors for those that wait already.
    pub(super) fn for_disk(core: &'a Shared) -> (Self, Vec<Vec<u8>>) {
        let mut disk = lock(core);
        disk.killed += 1;
        (Self(core), disk.let_go(ReleaseMode::Failing))
    }
}

impl Drop for FailPendingIo<'_> {
    fn drop(&mut self) {
        lock(self.0).killed -= 1;
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;
    use std::sync::Arc;
    use std::time::UNIX_EPOCH;

    use rand::SeedableRng;
    use rand_chacha::ChaCha12Rng;

    use super::super::serve::Core;
    use super::super::store::{DiskStore, FileCreator, ROOT};
    use super::super::wire::op;
    use super::super::{DiskFault, Metadata, Wait};
    use super::*;

    /// A request to sync the root directory, as the kernel sends it.
    fn sync(unique: u64) -> Vec<u8> {
        let head = [56, op::FSYNCDIR].map(u32::to_ne_bytes).concat();
        let about = [unique, ROOT].map(u64::to_ne_bytes).concat();
        [head, about, vec![0; 32]].concat()
    }

    #[test]
    fn who_comes_to_wait_after_the_kill_gets_an_error_too() {
        let creator = FileCreator { owner: (0, 0), now: UNIX_EPOCH };
        let store = DiskStore::new(Metadata::Journal, 1 << 20, creator);
        let disk: Shared = Arc::new(Mutex::new(Core::new(store, ChaCha12Rng::seed_from_u64(1))));
        lock(&disk).set_fault(DiskFault { sync_wait: Wait::Held, ..DiskFault::default() });
        assert_eq!(lock(&disk).answer(&sync(1)), None);
        let (killed, errors) = FailPendingIo::for_disk(&disk);
        assert_eq!(errors.len(), 1);
        let late = lock(&disk).answer(&sync(2)).expect("an answer at once");
        let error = i32::from_ne_bytes(late[4..8].try_into().expect("four bytes"));
        assert_eq!((error, lock(&disk).state().waiting), (-libc::EIO, 0));
        drop(killed);
        assert_eq!(lock(&disk).answer(&sync(3)), None, "the next process waits again");
    }
}
