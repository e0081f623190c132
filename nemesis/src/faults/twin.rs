//! Starts a second process under the name of a running node, on another host.
//!
//! ```yaml
//! - twin: { target: any, data: [shared, copy, empty], for: 1s..3s }
//! ```
//!
//! **Raft is not safe against this**, because the two can vote twice. A store should lock its directory, and recognise a copied
//! or empty one. The twin may then exit.
//!
//! You see whether the twin answered and ran until the end, or its last log line. A twin with data of its own that exits before it has
//! sent anything to another node has had no effect.

// `copy` models a restored machine, and the first node is restarted for the copy. `empty` models a new machine with an old
// name. The bundled store tells directories apart by its rule `node_identity`. The twin's trace is judged as that of a
// separate process.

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
            doc: "Whether the twin uses the node's directory, a copy, or an empty one. From a list, one is drawn each time.",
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
