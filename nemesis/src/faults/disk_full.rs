//! Makes disks refuse new pages with ENOSPC, or every change with EROFS. The node may exit. Changes through `mmap` are never
//! refused.
//!
//! ```yaml
//! - disk-full: { target: any, as: [full, read-only], for: 1s..3s }
//! ```
//!
//! You see how many requests were refused.

// On a full disk, a node can still read, overwrite, sync and remove data. A read-only disk models a failure of its journal.

use cluster::disk::DiskFault;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides, Phrase};
use crate::disk_faults::{DiskFaultChooser, needs};
use crate::fault::{Fault, FaultKind};
use crate::settings::{self, FOR, LIMIT, TARGET};

pub const NAME: &str = "disk-full";

pub(crate) const KIND: FaultKind = FaultKind {
    name: NAME,
    summary: "Fills the disks of nodes (ENOSPC), or makes them read-only (EROFS).",
    source: include_str!("disk_full.rs"),
    settings: &[
        TARGET,
        FOR,
        LIMIT,
        Setting {
            name: "as",
            kind: SettingType::List(&SettingType::Word(&["full", "read-only"])),
            default: Some("full"),
            doc: "The state of the disk. From a list, one is drawn each time.",
        },
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::DISK_ERROR),
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides {
            phrase: Some(|_| Phrase::new("a full or read-only disk", "磁盘写满或只读")),
            refuses_writes: Some(|_| true),
            ..Overrides::NONE
        },
    },
};

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let disk_fault = |word: &str| match word {
        "full" => DiskFault { full: true, ..DiskFault::default() },
        _ => DiskFault { read_only: true, ..DiskFault::default() },
    };
    DiskFaultChooser::build_any(
        params,
        nodes,
        settings::words(params, "as")?.into_iter().map(disk_fault).collect(),
    )
}
