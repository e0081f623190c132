//! Lowers `RLIMIT_NOFILE`, so that `accept`, `open` and `connect` fail with EMFILE. The node may crash.
//!
//! ```yaml
//! - descriptors: { target: any, spare: 0, for: 1s..3s }
//! ```
//!
//! You see the number of open descriptors, and whether the limit was reached at the end.

// Only the soft limit is lowered, and each process keeps its open files.

use cluster::limits::Limits;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind};
use crate::limit_faults::Limiting;
use crate::select::{Limit, Selector};
use crate::settings::{self, FOR, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "descriptors",
    summary: "Keeps nodes from opening more files or connections.",
    source: include_str!("descriptors.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "spare",
            kind: SettingType::Count { min: 0, max: 1_000_000 },
            default: Some("0"),
            doc: "How many more descriptors each process may open.",
        },
        FOR,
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
    let spare = u32::try_from(settings::count(params, "spare")?).map_err(|_| "`spare` is too large")?;
    let limits = Limits { descriptors: Some(spare), ..Limits::default() };
    let selector = Selector::read(params, nodes)?;
    let limit = Limit::None;
    Ok(Box::new(Limiting { selector, limit, limits }))
}
