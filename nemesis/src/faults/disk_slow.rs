//! Makes syncs or reads slow. Slow reads need `/dev/fuse`.
//!
//! ```yaml
//! - disk-slow: { target: leader, sync: 20ms, for: 1s..4s }
//! ```
//!
//! You see how many syncs and reads waited, and how many until the end.

// The data of a held sync is not durable, so a correct node does not acknowledge it. Writes to that file wait too.

use cluster::disk::{DiskFault, Wait};
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::disk_faults::{DiskFaultChooser, needs_for};
use crate::fault::FaultKind;
use crate::settings::{self, FOR, LIMIT, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "disk-slow",
    summary: "Makes the syncs and reads of nodes slow, or holds their syncs.",
    source: include_str!("disk_slow.rs"),
    settings: &[
        TARGET,
        FOR,
        LIMIT,
        Setting {
            name: "sync",
            kind: SettingType::Duration,
            default: Some("20ms"),
            doc: "How much longer a sync takes, at most 1m.",
        },
        Setting {
            name: "read",
            kind: SettingType::Duration,
            default: Some("0ms"),
            doc: "How much longer an uncached read takes, at most 1m.",
        },
        Setting {
            name: "hold",
            kind: SettingType::Word(&["nothing", "syncs"]),
            default: Some("nothing"),
            doc: "With `syncs`, each sync waits until the fault ends, and `sync` is ignored.",
        },
    ],
    needs: |params| needs_for(disk_fault(params), params),
    build: |params, nodes| DiskFaultChooser::build(params, nodes, disk_fault(params)?),
    traits: FaultTraits {
        class: Some(FaultClass::SLOW_DISK),
        can_end_process: false,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides::NONE,
    },
};

fn disk_fault(params: &Params) -> Result<DiskFault, String> {
    let wait = |name: &str| -> Result<Wait, String> {
        let us = settings::duration(params, name)?.as_micros();
        match us {
            0 => Ok(Wait::None),
            us if us <= 60_000_000 => Ok(Wait::For(us as u32)),
            _ => Err(format!("`{name}` is longer than 1m")),
        }
    };
    let holds = settings::text(params, "hold")? == "syncs";
    let late = wait("sync")?;
    let sync_wait = if holds { Wait::Held } else { late };
    let disk_fault = DiskFault { sync_wait, read_wait: wait("read")?, ..DiskFault::default() };
    if disk_fault == DiskFault::default() {
        return Err("neither `sync` nor `read` is longer than 0, and nothing is held: nothing would be slow"
            .to_owned());
    }
    Ok(disk_fault)
}
