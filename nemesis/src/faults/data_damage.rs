//! Kills nodes, and damages their files, without FUSE. **Raft is not safe against this.**
//!
//! ```yaml
//! - data-damage: { target: follower, how: [flip-bits, truncate], file: "wal/*", for: 1s..3s }
//! ```
//!
//! `wipe` removes all files, `restore` rolls all back by `age`, and `swap` exchanges them with those of another node. The other
//! kinds damage the first file that matches `file`.
//! `"{log}"`, `"{vote}"` and `"{snapshot}"` name the newest [file of that kind](store-storage.md), and `"{any}"` a random one.
//!
//! You see which file was changed, and how.

// `restore` and `restore-file` kill the node twice, first for the copy. `flip-bits` changes only bits that were written, and
// `{any}` picks only a file that holds data.

use std::time::Duration;

use rand::Rng;
use rand::seq::IndexedRandom;
use stores::storage::FileKind;
use stores::system::StoreFacts;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides, Phrase};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::{Limit, Selector, take_out};
use crate::settings::{self, BITS, FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::damage::{ANY_FILE, Damage, Damaged};

/// The oldest copy. The injection waits that long for it.
const AGE_MAX: Duration = Duration::from_secs(60);

pub(crate) const KIND: FaultKind = FaultKind {
    name: "data-damage",
    summary: "Kills nodes and damages their files: flipped bits, lost files, an older copy, another node's data.",
    source: include_str!("data_damage.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "how",
            kind: SettingType::List(&SettingType::Word(&[
                "flip-bits",
                "truncate",
                "delete-file",
                "wipe",
                "restore",
                "restore-file",
                "swap",
            ])),
            default: Some("flip-bits"),
            doc: "The kind of damage. From a list, one is drawn each time.",
        },
        Setting {
            name: "file",
            kind: SettingType::Text,
            default: Some("\"*\""),
            doc: "The file, relative to the data directory. `*` matches any text.",
        },
        BITS,
        Setting {
            name: "bytes",
            kind: SettingType::Bytes { min: 1, max: 1 << 30 },
            default: Some("100"),
            doc: "The number of bytes that `truncate` removes.",
        },
        Setting {
            name: "age",
            kind: SettingType::Duration,
            default: Some("1s"),
            doc: "The age of the copy for `restore` and `restore-file`, at most 1m.",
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
        overrides: Overrides {
            phrase: Some(phrase),
            unsupported: Some(unsupported),
            edits_files: true,
            ..Overrides::NONE
        },
    },
};

/// The kind of file that `file` stands for, if it is a placeholder.
pub(crate) fn kind_of_file(params: &Params) -> Option<FileKind> {
    FileKind::in_placeholder(settings::text(params, "file").ok()?)
}

fn phrase(params: &Params) -> Phrase {
    match settings::words(params, "how").unwrap_or_default()[..] {
        ["flip-bits"] => Phrase::new("bit rot", "位翻转"),
        ["delete-file"] => Phrase::new("the loss of a file", "丢失一个文件"),
        ["wipe"] => Phrase::new("the loss of all files", "丢失所有文件"),
        _ => Phrase::new("damage to files", "文件损坏"),
    }
}

fn unsupported(params: &Params, store: &StoreFacts) -> Option<String> {
    Some(store.missing_everywhere(kind_of_file(params)?)?.to_string())
}

struct DataDamage {
    selector: Selector,
    limit: Limit,
    damages: Vec<Damage>,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let file = settings::text(params, "file")?.to_owned();
    if file.is_empty() {
        return Err("`file` is empty".to_owned());
    }
    let bits = settings::count(params, "bits")?;
    let bits = u32::try_from(bits).map_err(|_| "`bits` is too large")?;
    let bytes = settings::count(params, "bytes")?;
    let age = settings::duration(params, "age")?;
    if age > AGE_MAX {
        return Err("`age` is at most 1m".to_owned());
    }
    let damage = |word: &str| match word {
        "flip-bits" => Ok(Damage::FlipBits { file: file.clone(), bits }),
        "truncate" => Ok(Damage::Truncate { file: file.clone(), bytes }),
        "delete-file" => Ok(Damage::DeleteFile { file: file.clone() }),
        "wipe" => Ok(Damage::Wipe),
        "restore" => Ok(Damage::Restore { age_ms: age.as_millis() as u64 }),
        "restore-file" if file == ANY_FILE => {
            Err(format!("`how: restore-file` needs a `file` other than {ANY_FILE}"))
        }
        "restore-file" => Ok(Damage::RestoreFile { file: file.clone(), age_ms: age.as_millis() as u64 }),
        "swap" if nodes < 2 => Err("`how: swap` needs 2 nodes".to_owned()),
        "swap" => Ok(Damage::Swap),
        other => Err(format!("`how` knows no `{other}`")),
    };
    let damages: Vec<Damage> =
        settings::words(params, "how")?.into_iter().map(damage).collect::<Result<_, _>>()?;
    if damages.is_empty() {
        return Err("`how` is an empty list".to_owned());
    }
    Ok(Box::new(DataDamage {
        selector: Selector::read(params, nodes)?,
        limit: Limit::read(params)?,
        damages,
    }))
}

impl DataDamage {
    fn victims(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Damaged, String> {
        let damage = self.damages.choose(rng).cloned().ok_or("there is nothing to do")?;
        let mut nodes = take_out(self.selector, self.limit, snapshot, rng)?;
        if damage == Damage::Swap {
            // With one node of the target, another one; with several, the first two of them.
            let mut others = snapshot.eligible();
            others.retain(|node| *node != nodes[0]);
            let second = nodes.get(1).or_else(|| others.choose(rng)).copied();
            nodes = vec![nodes[0], second.ok_or("no other node is free to swap with")?];
            if let Some(objection) = self.limit.objection(self.selector, nodes.len(), snapshot) {
                return Err(objection);
            }
        }
        Ok(Damaged { nodes, damage, seed: rng.next_u64() })
    }
}

impl Fault for DataDamage {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(self.victims(snapshot, rng).map(Target::Damaged))
    }
}
