//! Resets existing TCP connections, or stalls them silently, while new ones work. This finds programs that cannot replace a
//! dead connection.
//!
//! ```yaml
//! - connections: { target: leader, how: [reset, stall], links: all, for: 1s..3s }
//! ```
//!
//! You see the number of dropped frames and of resets.

// With `reset`, both ends get a reset at the next segment, as from a restarted firewall. After `stall`, TCP sends the data
// again. A connection is new if it begins during the fault. If another fault changes the link, all earlier connections count
// as old.

use cluster::control::{Connections as OldConnections, LinkRule, Shaping};
use rand::Rng;
use rand::seq::IndexedRandom;
use stores::ids::list;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::link_scope::{LinkScope, links_of};
use crate::select::Selector;
use crate::settings::{self, FOR, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::{Cut, Target};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "connections",
    summary: "Resets or stalls the existing TCP connections. New connections work.",
    source: include_str!("connections.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "how",
            kind: SettingType::List(&SettingType::Word(&["reset", "stall"])),
            default: Some("reset"),
            doc: "The effect on existing connections. From a list, one is drawn each time.",
        },
        LinkScope::SETTING,
        FOR,
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::NETWORK),
        can_end_process: false,
        silences_target: None,
        acts_on_links: true,
        is_drawn_by_hunts: true,
        overrides: Overrides::NONE,
    },
};

struct Connections {
    selector: Selector,
    scope: LinkScope,
    how: Vec<OldConnections>,
}

fn needs(params: &Params) -> Requirements {
    Requirements { bad_lines: true, ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let how = settings::words(params, "how")?.into_iter().map(|word| match word {
        "reset" => Ok(OldConnections::Reset),
        "stall" => Ok(OldConnections::Stall),
        other => Err(format!("`how` is `reset` or `stall`, not `{other}`")),
    });
    let how = how.collect::<Result<Vec<OldConnections>, String>>()?;
    if how.is_empty() {
        return Err("`how` is an empty list".to_owned());
    }
    let scope = LinkScope::read(params, nodes)?;
    Ok(Box::new(Connections { selector: Selector::read(params, nodes)?, scope, how }))
}

impl Fault for Connections {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let chosen = match self.selector.select(snapshot, rng) {
            Ok(chosen) => chosen,
            Err(why) => return TargetChoice::Skipped(why),
        };
        let connections = self.how.choose(rng).copied().unwrap_or_default();
        let word = if connections == OldConnections::Reset { "reset" } else { "stalled" };
        let rule = LinkRule::Shape(Shaping { connections, ..Shaping::default() });
        let links = links_of(&chosen, &snapshot.ids(), self.scope);
        let what = format!("old connections of {} {word}", list(&chosen));
        TargetChoice::Target(Target::Links(Cut {
            what,
            rules: links.into_iter().map(|link| (link, rule)).collect(),
        }))
    }
}
