//! Lowers `RLIMIT_DATA`, so that allocations and new threads fail with ENOMEM. The node may crash.
//!
//! ```yaml
//! - memory: { target: any, headroom-kib: 0, for: 2s..4s }
//! ```
//!
//! Unlike a container's limit, this counts reserved memory and not the page cache, and the kernel kills nothing.
//!
//! You see the node's `VmData`, its headroom, and whether it crashed. If it lives and has headroom left, the fault had no effect.

// Only the soft limit is lowered. A program with a reserve needs work and time to reach it.

use cluster::limits::Limits;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind};
use crate::limit_faults::Limiting;
use crate::select::{Limit, Selector};
use crate::settings::{self, FOR, LIMIT, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "memory",
    summary: "Keeps nodes from getting more memory.",
    source: include_str!("memory.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "headroom-kib",
            kind: SettingType::Count { min: 0, max: 1_073_741_824 },
            default: Some("0"),
            doc: "How much more memory each process may get, in KiB.",
        },
        FOR,
        LIMIT,
    ],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides::NONE,
    },
};

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let headroom = settings::count(params, "headroom-kib")?;
    let headroom = headroom.checked_mul(1024).ok_or("`headroom-kib` is too large")?;
    let limits = Limits { memory: Some(headroom), ..Limits::default() };
    let selector = Selector::read(params, nodes)?;
    let limit = Limit::read(params)?;
    Ok(Box::new(Limiting { selector, limit, limits }))
}
