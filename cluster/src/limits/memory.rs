//! The memory that the processes of a node may have.
//!
//! The limit counts the same memory as the kernel's `RLIMIT_DATA`: the private, writable pages of the process. A page counts
//! from the moment when the process asks for it, even if the process never touches it. A request above the limit fails with
//! ENOMEM. No memory is taken back, and no process is killed. The stack of the first thread and read-only mappings of files do
//! not count.

use super::LimitError;
use super::soft::{self, Lowered, Resource};
use crate::process::NodeProcess;
use crate::procfs;

/// Lets each process of the node allocate only `headroom` more bytes.
pub(super) fn lower(process: &NodeProcess, headroom: u64) -> Result<Lowered, LimitError> {
    let wanted = |member| Some(procfs::data_bytes(member)?.saturating_add(headroom));
    soft::lower(process, Resource::Data, wanted)
}

/// The bytes that the node has allocated, and the fewest that any of its processes may still allocate.
pub(super) fn usage(process: &NodeProcess) -> (u64, Option<u64>) {
    let mut all = 0;
    let mut left = None;
    for member in process.members() {
        let Some(held) = procfs::data_bytes(member) else { continue };
        let Some(limit) = soft::limit(member, Resource::Data) else { continue };
        all += held;
        let free = limit.saturating_sub(held);
        left = Some(left.map_or(free, |least: u64| least.min(free)));
    }
    (all, left)
}
