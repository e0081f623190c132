//! The thread that does everything about snapshot files, in the order in which it was asked for.
//!
//! Invariant: what it reports as durable is. It never decides anything; the driver hands it what the core wants done.
//! A snapshot that cannot be written is reported and leaves the node as it was, without one; only the log grows.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, Sender};

use rustc_hash::FxHashMap;

use super::{Directory, SnapshotError};
use crate::raft::io::NodeId;
use crate::raft::message::Message;
use crate::raft::snapshot::{
    SendChunk, SnapshotId, SnapshotMeta, SnapshotReport, SnapshotRequest, SnapshotWork,
};
use crate::store::{Frozen, Store};

#[derive(Debug)]
pub(crate) enum SnapshotJob {
    /// Write a snapshot of this frozen state. The sender is dropped afterwards, which wakes a caller that
    /// waits.
    Take(Box<SnapshotRequest>, Box<Frozen>, Option<Sender<()>>),
    /// Everything else that the core asks for.
    Work(SnapshotWork),
    /// Free a state that was replaced, which takes as long as it is large.
    Free(Box<Store>),
}

#[derive(Debug)]
pub(crate) enum SnapshotResult {
    /// A report for the core. A received snapshot comes with its state.
    Report(SnapshotReport, Option<Box<Store>>),
    /// A message to be sent.
    Send(NodeId, Message),
}

/// Everything that the thread needs.
pub(crate) struct Worker {
    directory: Directory,
    /// The newest snapshot and its file.
    newest: Option<(SnapshotId, PathBuf)>,
    /// The snapshot that is being sent to each node. An open file stays readable even if a newer snapshot has removed its name.
    open: FxHashMap<NodeId, Sending>,
}

/// A snapshot that is being sent.
struct Sending {
    id: SnapshotId,
    file: File,
    /// Whether a part was read since the newest snapshot came.
    used: Used,
}

/// Whether a file is still in use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Used {
    Lately,
    NotLately,
}

impl Worker {
    /// A worker on a directory in which `newest` was found.
    pub(crate) fn new(directory: Directory, newest: Option<&SnapshotMeta>) -> Result<Self, SnapshotError> {
        let mut this = Self { directory, newest: None, open: FxHashMap::default() };
        if let Some(meta) = newest {
            this.remember(meta)?;
        }
        Ok(this)
    }

    /// Works until no job can come any more.
    pub(crate) fn run(mut self, jobs: &Receiver<SnapshotJob>, notify: impl Fn(SnapshotResult)) {
        while let Ok(job) = jobs.recv() {
            if let Some(done) = self.work(job) {
                notify(done);
            }
        }
    }

    pub(crate) fn work(&mut self, job: SnapshotJob) -> Option<SnapshotResult> {
        let report = match job {
            SnapshotJob::Take(take, state, end) => {
                let report = self.take_snapshot(*take, *state);
                drop(end);
                report
            }
            // The driver adds the state to it.
            SnapshotJob::Work(SnapshotWork::Take(_)) => return None,
            SnapshotJob::Free(state) => {
                drop(state);
                return None;
            }
            SnapshotJob::Work(SnapshotWork::Store(chunk)) => {
                let error = self.directory.store(&chunk).err()?;
                tracing::warn!("cannot receive a snapshot: {error}");
                SnapshotReport::NotReceived(chunk.id, error.to_string())
            }
            SnapshotJob::Work(SnapshotWork::Complete(id, verification)) => {
                let completed = self.directory.complete(id, verification).and_then(|(meta, store)| {
                    self.remember(&meta)?;
                    Ok((meta, store))
                });
                match completed {
                    Ok((meta, store)) => {
                        return Some(SnapshotResult::Report(
                            SnapshotReport::Received(meta),
                            Some(Box::new(store)),
                        ));
                    }
                    Err(error) => {
                        tracing::warn!("cannot use a received snapshot: {error}");
                        SnapshotReport::NotReceived(id, error.to_string())
                    }
                }
            }
            SnapshotJob::Work(SnapshotWork::Send(chunk)) => match self.read(&chunk) {
                Ok(data) => {
                    return Some(SnapshotResult::Send(chunk.to, chunk.message(data)));
                }
                Err(error) => {
                    tracing::warn!("cannot send a snapshot to {}: {error}", chunk.to);
                    self.open.remove(&chunk.to);
                    SnapshotReport::NotSent(chunk.to, chunk.id)
                }
            },
        };
        Some(SnapshotResult::Report(report, None))
    }

    fn take_snapshot(&mut self, take: SnapshotRequest, state: Frozen) -> SnapshotReport {
        // It was ordered before the core knew of one from the leader, which must not be replaced by an older one.
        if self.newest.as_ref().is_some_and(|(newest, _)| newest.last.index >= take.last.index) {
            return SnapshotReport::NotTaken("a newer snapshot has come from the leader".to_owned());
        }
        let taken = self.directory.write(take, state).and_then(|meta| {
            self.remember(&meta)?;
            Ok(meta)
        });
        taken.map_or_else(
            |error| {
                tracing::warn!("cannot take a snapshot: {error}");
                SnapshotReport::NotTaken(error.to_string())
            },
            SnapshotReport::Taken,
        )
    }

    /// Records the newest snapshot, and closes the files that were not read since the previous call. A
    /// replaced file uses disk space while it is open. Its receiver either has it or starts again with the
    /// newest snapshot.
    fn remember(&mut self, meta: &SnapshotMeta) -> Result<(), SnapshotError> {
        self.newest = self.directory.newest()?.map(|path| (meta.id, path));
        self.open.retain(|_, sending| std::mem::replace(&mut sending.used, Used::NotLately) == Used::Lately);
        Ok(())
    }

    /// Reads a part of a snapshot that is to be sent.
    fn read(&mut self, chunk: &SendChunk) -> Result<Vec<u8>, SnapshotError> {
        let gone = || SnapshotError::damaged(&PathBuf::from(format!("{:?}", chunk.id)), "it was replaced");
        let newest = self.newest.as_ref().filter(|(id, _)| *id == chunk.id);
        if self.open.get(&chunk.to).is_none_or(|sending| sending.id != chunk.id) {
            let (_, path) = newest.ok_or_else(gone)?;
            let file = File::open(path).map_err(SnapshotError::io("open", path))?;
            self.open.insert(chunk.to, Sending { id: chunk.id, file, used: Used::Lately });
        }
        let sending = self.open.get_mut(&chunk.to).ok_or_else(gone)?;
        sending.used = Used::Lately;
        let mut data = vec![0; chunk.len];
        let read = sending.file.read_exact_at(&mut data, chunk.offset);
        read.map_err(SnapshotError::io("read", &PathBuf::from(format!("{:?}", chunk.id))))?;
        // The last part may be asked for again; as long as the file has its name it can be opened again too.
        if newest.is_some() && chunk.offset + chunk.len as u64 >= chunk.total {
            self.open.remove(&chunk.to);
        }
        Ok(data)
    }
}
