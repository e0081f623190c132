//! Makes syncs, writes or reads fail with EIO. The node may exit.
//!
//! ```yaml
//! - disk-error: { target: leader, on: sync, errors: 1, for: 1s..3s }
//! ```
//!
//! The pages of a failed sync are lost even if the node retries, but only a power failure shows that. Most stores read only
//! at startup, so combine failing reads with a `kill`.
//!
//! You see how many syncs, writes and reads got an error.

// The kernel tries a failed read once more. That attempt fails too, and does not count toward `errors`. Without `/dev/fuse`,
// only syncs fail, and nothing is lost.

use cluster::disk::DiskFault;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides, Phrase};
use crate::disk_faults::{DiskFaultChooser, needs_for};
use crate::fault::FaultKind;
use crate::settings::{self, FOR, LIMIT, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "disk-error",
    summary: "Makes the syncs, writes or reads of nodes fail with EIO.",
    source: include_str!("disk_error.rs"),
    settings: &[
        TARGET,
        FOR,
        LIMIT,
        Setting {
            name: "on",
            kind: SettingType::List(&SettingType::Word(&["sync", "write", "read"])),
            default: Some("sync"),
            doc: "The requests that fail. With a list, all of them fail.",
        },
        Setting {
            name: "share",
            kind: SettingType::Ratio,
            default: Some("100%"),
            doc: "The share of these requests that fail.",
        },
        Setting {
            name: "errors",
            kind: SettingType::Count { min: 0, max: 1_000_000 },
            default: Some("0"),
            doc: "The most errors on each node, or 0 for no limit.",
        },
    ],
    needs: |params| needs_for(disk_fault(params), params),
    build: |params, nodes| DiskFaultChooser::build(params, nodes, disk_fault(params)?),
    traits: FaultTraits {
        class: Some(FaultClass::DISK_ERROR),
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides {
            phrase: Some(phrase),
            refuses_writes: Some(|params| disk_fault(params).is_ok_and(|fault| fault.refuses_writes())),
            ..Overrides::NONE
        },
    },
};

fn phrase(params: &Params) -> Phrase {
    match settings::text(params, "on") {
        Ok(operation) => Phrase::new(format!("a failed {operation}"), format!("{operation} 失败")),
        Err(_) => Phrase::new(FaultClass::DISK_ERROR.phrase, FaultClass::DISK_ERROR.phrase_zh),
    }
}

pub(super) fn disk_fault(params: &Params) -> Result<DiskFault, String> {
    let ppm = settings::ppm(params, "share")?;
    let on = settings::words(params, "on")?;
    if on.is_empty() || ppm == 0 {
        return Err("nothing would fail".to_owned());
    }
    let share = |word: &str| if on.contains(&word) { ppm } else { 0 };
    Ok(DiskFault {
        sync_error_ppm: share("sync"),
        write_error_ppm: share("write"),
        read_error_ppm: share("read"),
        errors_max: settings::count(params, "errors")? as u32,
        ..DiskFault::default()
    })
}
