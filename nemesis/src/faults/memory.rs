//! Lets nodes get no further memory while it lasts.
//!
//! ```yaml
//! - memory: { target: any, headroom-kib: 0, for: 2s..4s }
//! ```
//!
//! Each process keeps what it has and may get `headroom-kib` more. Beyond that the kernel refuses: `brk`, `mmap` and `mprotect` fail
//! with ENOMEM, `malloc` returns nothing, no thread can be started. Most programs end then, in the middle of whatever they do; one
//! that ends is started again when the fault is over, and that is not held against it. A program that has enough in reserve asks for
//! nothing for a while, so give it work and time.
//!
//! It is **not what the memory limit of a container does**. A control group counts pages when they are first touched, the page cache
//! among them, takes back what it can, and then kills (SIGKILL) without a word. Here memory counts from when it is asked for, used or
//! not; nothing is taken back, the page cache and files that are mapped to be read do not count, and the program is told and may act on
//! it. A limit that is far above the use of a container bites a program here that reserves much and uses little.
//!
//! Needs nothing but Linux: the soft limit of data (`RLIMIT_DATA`) of the running processes is lowered, and put back as it was.
//!
//! The reader sees how much writable memory the node has by the kernel's count (`VmData`) and how much more it can get, and whether it
//! ended of it. One that lives on counts as untouched unless it has used up its headroom: nobody is told how often more was refused.

use checker::params::{Params, Setting, SettingType};
use cluster::limits::Limits;

use crate::fault::{Fault, FaultKind};
use crate::limit_faults::Limiting;
use crate::select::{Limit, Selector};
use crate::settings::{self, FOR, LIMIT, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "memory",
    summary: "Lets nodes get no further memory.",
    source: include_str!("memory.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "headroom-kib",
            kind: SettingType::Count { min: 0, max: 1_073_741_824 },
            default: Some("0"),
            doc: "How much more each process may get beside what it has, in KiB.",
        },
        FOR,
        LIMIT,
    ],
    needs: Selector::needs,
    build,
};

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let headroom = settings::count(params, "headroom-kib")?;
    let headroom = headroom.checked_mul(1024).ok_or("`headroom-kib` is too large")?;
    let limits = Limits { memory: Some(headroom), ..Limits::default() };
    let (selector, limit) = (Selector::read(params, nodes)?, Limit::read(params)?);
    Ok(Box::new(Limiting { selector, limit, limits }))
}
