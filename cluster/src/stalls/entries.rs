//! Reports the threads that enter a named function, for crash points and moments.
//!
//! Invariant: the thread executes nothing of the function until its report is dropped.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;

use super::hold::Hold;
use super::image::{FileId, Image};
use stores::system::NodeId;

/// A thread that stands at the entry of a function. It goes on when this is dropped.
#[derive(Debug)]
pub struct FunctionEntry {
    pub node: NodeId,
    hold: Arc<Hold>,
}

impl FunctionEntry {
    pub(crate) fn is_waiting(&self) -> bool {
        self.hold.is_waiting()
    }
}

/// The interest in one function. The nodes share it.
pub(crate) struct EntryWatch {
    function: String,
    /// The callback for a thread that enters the function. It must not block, because the other threads of
    /// the node are not served meanwhile.
    report: Box<dyn Fn(FunctionEntry) + Send + Sync>,
    entries: Mutex<HashMap<FileId, Arc<[u64]>>>,
}

impl EntryWatch {
    pub(crate) fn new(function: &str, report: impl Fn(FunctionEntry) + Send + Sync + 'static) -> Arc<Self> {
        Arc::new(Self { function: function.to_owned(), report: Box::new(report), entries: Mutex::default() })
    }

    pub(super) fn entries_in(&self, image: &Image) -> Arc<[u64]> {
        let program = &image.program;
        let find = || program.named(&self.function).flat_map(|function| program.entries(function)).collect();
        let mut known = self.entries.lock();
        Arc::clone(known.entry(image.file).or_insert_with(find))
    }

    pub(super) fn report(&self, node: NodeId, hold: &Arc<Hold>) {
        (self.report)(FunctionEntry { node, hold: Arc::clone(hold) });
    }
}

impl fmt::Debug for EntryWatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "EntryWatch({})", self.function)
    }
}
