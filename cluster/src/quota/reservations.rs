//! Counts a large `fallocate` before the kernel carries it out.
//!
//! A tmpfs refuses a reservation that is larger than itself at once, so no sample would show it.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use super::tmpfs::{OpenFile, bytes_of};
use super::{Culprit, Quota, Quotas};
use crate::calls::{Call, CallHandler, Interest, Reservation};

impl Quotas {
    /// The quota that an open file counts towards, and the file's path.
    fn quota_of(&self, file: &OpenFile) -> Option<(Arc<Quota>, PathBuf)> {
        let (path, id) = file.in_memory()?;
        let holds = |quota: &&Arc<Quota>| quota.file_systems().iter().any(|tmpfs| tmpfs.id() == id);
        Some((Arc::clone(self.0.lock().iter().find(holds)?), path))
    }
}

impl CallHandler for Quotas {
    fn interests(&self) -> &'static [Interest] {
        &[Interest::Reservations]
    }

    fn sees(&mut self, call: &Call) {
        let Some(Reservation { descriptor, bytes }) = Reservation::new(call) else { return };
        let file = OpenFile { process: call.thread(), descriptor };
        let Some((quota, path)) = self.quota_of(&file) else { return };
        let present = fs::metadata(file.link()).map_or(0, |found| bytes_of(&found));
        if quota.used().saturating_add(bytes.saturating_sub(present)) > quota.bytes {
            quota.note_excess(|| Some(Culprit::file(&path)));
        }
    }
}
