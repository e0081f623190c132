//! Starts a node a second time, on a host of its own, while the first one runs.
//!
//! ```yaml
//! - twin: { target: any, data: [shared, copy, empty], for: 1s..3s }
//! ```
//!
//! Each time, one `data` of the list is drawn:
//!
//! * `shared`: the twin uses the same directory. A store should lock it.
//! * `copy`: it has a copy, like a restored machine. The first node is restarted for the copy.
//! * `empty`: it has nothing, like a new machine with an old name.
//!
//! **Raft assumes that this never happens.** Two processes with one name can vote twice. A store survives if it tells their
//! directories apart, as `node_identity` does. The twin may exit when it notices.
//!
//! You need `spares: 1` in `system`. The twin has another address, and sends under the node's name. Its trace is judged as that
//! of a separate process.
//!
//! You see whether the twin answered and ran until the end, or its last log line. A twin with data of its own that exits before it has
//! sent anything to another node has had no effect.

use rand::Rng;
use rand::seq::IndexedRandom;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, Spare, TargetChoice};
use crate::select::Selector;
use crate::settings::{self, FOR, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::twins::{TwinStorage, Twinned};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "twin",
    summary: "Starts a node a second time, on a spare host.",
    source: include_str!("twin.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "data",
            kind: SettingType::List(&SettingType::Word(&["shared", "copy", "empty"])),
            default: Some("shared"),
            doc: "The data of the twin. From a list, one is drawn each time.",
        },
        FOR,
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

struct TwinOf {
    selector: Selector,
    storages: Vec<TwinStorage>,
}

fn needs(params: &Params) -> Requirements {
    Requirements { spare: Some(Spare::Twin), ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let storage = |word: &str| match word {
        "shared" => Ok(TwinStorage::Shared),
        "copy" => Ok(TwinStorage::Copy),
        "empty" => Ok(TwinStorage::Empty),
        other => Err(format!("`data` is `shared`, `copy` or `empty`, not `{other}`")),
    };
    let storages: Vec<TwinStorage> =
        settings::words(params, "data")?.into_iter().map(storage).collect::<Result<_, _>>()?;
    if storages.is_empty() {
        return Err("`data` is an empty list".to_owned());
    }
    let selector = Selector::read(params, nodes)?;
    match selector {
        Selector::Majority | Selector::Minority | Selector::All | Selector::Several(_) => {
            Err("`target` is one node: `leader`, `follower`, `any`, or a name such as `n2`".to_owned())
        }
        _ => Ok(Box::new(TwinOf { selector, storages })),
    }
}

impl TwinOf {
    fn pair(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Twinned, String> {
        let chosen = self.selector.select(snapshot, rng)?;
        let node = *chosen.first().ok_or("no node was chosen")?;
        let storage = *self.storages.choose(rng).ok_or("there is nothing that a twin could have stored")?;
        let free = snapshot.spares.iter().find(|host| snapshot.active.holder(**host).is_none());
        let host = *free.ok_or("no spare host is free")?;
        Ok(Twinned { parties: [node, host], store: storage })
    }
}

impl Fault for TwinOf {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(self.pair(snapshot, rng).map(Target::Twinned))
    }
}
