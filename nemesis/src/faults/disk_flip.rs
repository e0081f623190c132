//! Silently flips bits in what running nodes write. Caches hide that until a restart, so combine it with `kill` or
//! `power-failure`.
//!
//! ```yaml
//! - disk-flip: { target: any, share: 1%, for: 1s..3s }
//! ```
//!
//! You see how many writes have a wrong bit.

// The wrong bits stay when the fault ends.

use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::disk_faults::{DiskFaultChooser, needs};
use crate::fault::{Fault, FaultKind};
use crate::settings::{self, FOR, LIMIT, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "disk-flip",
    summary: "Makes the disks of running nodes store wrong bits.",
    source: include_str!("disk_flip.rs"),
    settings: &[
        TARGET,
        FOR,
        LIMIT,
        Setting {
            name: "share",
            kind: SettingType::Ratio,
            default: Some("1%"),
            doc: "The share of writes that get one flipped bit.",
        },
    ],
    needs,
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
    let flip_ppm = settings::ppm(params, "share")?;
    if flip_ppm == 0 {
        return Err("`share` is 0%, so nothing would be stored wrong".to_owned());
    }
    DiskFaultChooser::build(params, nodes, cluster::disk::DiskFault { flip_ppm, ..Default::default() })
}
