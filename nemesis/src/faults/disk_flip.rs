//! Makes the disks of running nodes store wrong bits. A share of the writes gets one flipped bit.
//!
//! ```yaml
//! - disk-flip: { target: any, share: 1%, for: 1s..3s }
//! ```
//!
//! The node gets no error. Caches hide the damage until a restart, so combine this with `kill` or `power-failure`. A store with
//! checksums then refuses to start. That is correct, and is reported. The wrong bits stay when the fault ends.
//!
//! You see how many writes have a wrong bit.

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
