//! Kills nodes, which [lose their unsynced data](disks.md#durability). A store that syncs before it acknowledges is safe
//! against this, on any number of nodes.
//!
//! ```yaml
//! - power-failure: { target: all, unsynced: [lost, some], for: 200ms..1s }
//! ```
//!
//! One `directories: strict` applies to the whole suite. Stores that rely on the journal of ext4, such as etcd, then lose
//! files.
//!
//! You see how many pages and names were lost, kept and torn.

use cluster::cluster::FailingDisk;
use cluster::disk::{DiskEdit, Metadata, Survival};
use rand::Rng;
use rand::seq::IndexedRandom;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides, Silence};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::{Limit, Selector, take_out};
use crate::settings::{self, FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::{DiskEdited, Target};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "power-failure",
    summary: "Cuts the power of nodes. All or some of their unsynced data is lost.",
    source: include_str!("power_failure.rs"),
    settings: &[
        TARGET,
        FOR,
        LIMIT,
        Setting {
            name: "unsynced",
            kind: SettingType::List(&SettingType::Word(&["lost", "some"])),
            default: Some("lost"),
            doc: "Whether all unsynced data is lost, or random pages of 4 KiB. From a list, one is drawn each time.",
        },
        Setting {
            name: "keep",
            kind: SettingType::Ratio,
            default: Some("50%"),
            doc: "With `unsynced: some`, the share of unsynced pages that survive.",
        },
        Setting {
            name: "torn",
            kind: SettingType::Ratio,
            default: Some("50%"),
            doc: "The share of the surviving pages that keep only some of their new sectors.",
        },
        Setting {
            name: "directories",
            kind: SettingType::Word(&["journal", "strict"]),
            default: Some("journal"),
            doc: "With `journal`, any fsync makes all earlier file names durable. With `strict`, their directory needs a sync.",
        },
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::POWER_FAILURE),
        can_end_process: true,
        silences_target: Some(Silence::PoweredOff),
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides { simpler: Some(&super::kill::KIND), ..Overrides::NONE },
    },
};

struct PowerFailure {
    selector: Selector,
    limit: Limit,
    survivals: Vec<Survival>,
}

fn needs(params: &Params) -> Requirements {
    let strict = settings::text(params, "directories") == Ok("strict");
    let metadata = if strict { Metadata::Strict } else { Metadata::Journal };
    let disk = Some(FailingDisk { metadata, ..FailingDisk::default() });
    // Its kernel's queues go too, which the switch sees to.
    Requirements { disk, bad_lines: true, ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let keep_ppm = settings::ppm(params, "keep")?;
    let torn_ppm = settings::ppm(params, "torn")?;
    let some = Survival::Some { keep_ppm, torn_ppm };
    let survival = |word: &&str| if *word == "some" { some } else { Survival::Nothing };
    let survivals: Vec<Survival> = settings::words(params, "unsynced")?.iter().map(survival).collect();
    if survivals.is_empty() {
        return Err("`unsynced` is empty".to_owned());
    }
    // Consulted before the cluster is made; a wrong one is refused here.
    settings::text(params, "directories")?;
    let selector = Selector::read(params, nodes)?;
    Ok(Box::new(PowerFailure { selector, limit: Limit::read(params)?, survivals }))
}

impl Fault for PowerFailure {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let survival = self.survivals.choose(rng).copied().unwrap_or(Survival::Nothing);
        let seed = rng.next_u64();
        match take_out(self.selector, self.limit, snapshot, rng) {
            Ok(nodes) => {
                let edit = DiskEdit::PowerFailure { survival };
                TargetChoice::Target(Target::DiskEdited(DiskEdited { nodes, edit, seed }))
            }
            Err(why) => TargetChoice::Skipped(why),
        }
    }
}
