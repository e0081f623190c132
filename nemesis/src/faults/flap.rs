//! Takes links down and up repeatedly, like a loose cable. Times near the election timeout do the most harm.
//!
//! ```yaml
//! - flap: { target: leader, down: 150ms, up: 250ms, links: nodes, for: 3s..6s }
//! ```
//!
//! You see the number of dropped frames and of links.

// Each link is up at its first frame. With times near the election timeout, elections begin and cannot finish.

use cluster::control::{LinkRule, Shaping};
use rand::Rng;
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
    name: "flap",
    summary: "Takes links down and up, again and again.",
    source: include_str!("flap.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "down",
            kind: SettingType::Duration,
            default: Some("150ms"),
            doc: "How long the links stay down, from 1ms to 1m.",
        },
        Setting {
            name: "up",
            kind: SettingType::Duration,
            default: Some("250ms"),
            doc: "How long the links stay up, from 1ms to 1m.",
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

struct Flap {
    selector: Selector,
    scope: LinkScope,
    shape: Shaping,
}

fn needs(params: &Params) -> Requirements {
    Requirements { bad_lines: true, ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let ms = |name: &str| {
        let ms = settings::duration(params, name)?.as_millis();
        let ms = u32::try_from(ms).ok().filter(|ms| (1..=60_000).contains(ms));
        ms.ok_or_else(|| format!("`{name}` is from 1ms to 1m"))
    };
    let shape = Shaping { down_ms: ms("down")?, up_ms: ms("up")?, ..Shaping::default() };
    let scope = LinkScope::read(params, nodes)?;
    Ok(Box::new(Flap { selector: Selector::read(params, nodes)?, scope, shape }))
}

impl Fault for Flap {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let chosen = match self.selector.select(snapshot, rng) {
            Ok(chosen) => chosen,
            Err(why) => return TargetChoice::Skipped(why),
        };
        let rules = links_of(&chosen, &snapshot.ids(), self.scope).into_iter();
        let rules = rules.map(|link| (link, LinkRule::Shape(self.shape))).collect();
        let Shaping { down_ms, up_ms, .. } = self.shape;
        let what =
            format!("links of {} dead for {down_ms} ms of every {} ms", list(&chosen), up_ms + down_ms);
        TargetChoice::Target(Target::Links(Cut { what, rules }))
    }
}
