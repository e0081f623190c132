//! Kills nodes, and damages a file on their simulated disks. `wipe` removes all files, and `rollback` restores an earlier
//! durable state. **Raft is not safe against this.**
//!
//! ```yaml
//! - disk-damage: { target: follower, how: flip-bits, bits: 1, for: 1s..3s }
//! ```
//!
//! You see the damaged file, or the age of the restored state. You also see if nothing changed.

use cluster::cluster::{DiskHistory, FailingDisk};
use cluster::disk::DiskEdit;
use rand::Rng;
use rand::seq::IndexedRandom;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::{Limit, Selector, take_out};
use crate::settings::{self, BITS, FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::{DiskEdited, Target};

const WAYS: SettingType = SettingType::Word(&["flip-bits", "truncate", "delete-file", "wipe", "rollback"]);

pub(crate) const KIND: FaultKind = FaultKind {
    name: "disk-damage",
    summary: "Kills nodes and damages their disks: flipped bits, lost files, an earlier state.",
    source: include_str!("disk_damage.rs"),
    settings: &[
        TARGET,
        FOR,
        LIMIT,
        Setting {
            name: "how",
            kind: SettingType::List(&WAYS),
            default: Some("flip-bits"),
            doc: "The kind of damage. From a list, one is drawn each time.",
        },
        BITS,
        Setting {
            name: "bytes",
            kind: SettingType::Bytes { min: 1, max: 1 << 30 },
            default: Some("512"),
            doc: "The most bytes that `truncate` removes.",
        },
        Setting {
            name: "age",
            kind: SettingType::Duration,
            default: Some("2s"),
            doc: "The age of the state that `rollback` restores, at most 25s.",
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

struct DiskDamage {
    selector: Selector,
    limit: Limit,
    edits: Vec<DiskEdit>,
}

fn needs(params: &Params) -> Requirements {
    let rolls = settings::words(params, "how").is_ok_and(|ways| ways.contains(&"rollback"));
    let past = if rolls { DiskHistory::Remembered } else { DiskHistory::Forgotten };
    Requirements { disk: Some(FailingDisk { past, ..FailingDisk::default() }), ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let age_ms = settings::duration(params, "age")?.as_millis() as u64;
    if age_ms > 25_000 {
        return Err("`age` is longer than 25s, and a disk remembers 30s".to_owned());
    }
    let bits = settings::count(params, "bits")? as u32;
    let bytes = settings::count(params, "bytes")?;
    let edit = |way: &&str| match *way {
        "flip-bits" => DiskEdit::FlipBits { bits },
        "truncate" => DiskEdit::Truncate { bytes },
        "delete-file" => DiskEdit::DeleteFile,
        "wipe" => DiskEdit::Wipe,
        _ => DiskEdit::Rollback { age_ms },
    };
    let edits: Vec<DiskEdit> = settings::words(params, "how")?.iter().map(edit).collect();
    if edits.is_empty() {
        return Err("`how` is empty".to_owned());
    }
    Ok(Box::new(DiskDamage { selector: Selector::read(params, nodes)?, limit: Limit::read(params)?, edits }))
}

impl Fault for DiskDamage {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let edit = self.edits.choose(rng).cloned();
        let seed = rng.next_u64();
        match (take_out(self.selector, self.limit, snapshot, rng), edit) {
            (Ok(nodes), Some(edit)) => {
                TargetChoice::Target(Target::DiskEdited(DiskEdited { nodes, edit, seed }))
            }
            (Ok(_), None) => TargetChoice::Skipped("there is nothing to be done".to_owned()),
            (Err(why), _) => TargetChoice::Skipped(why),
        }
    }
}
