//! Holds the messages of any protocol on links, and delivers them in order when the fault ends.
//!
//! ```yaml
//! - hold-traffic: { target: leader, peer: follower, direction: outgoing, for: 1s..3s }
//! ```
//!
//! If that outlasts an election, the receiver gets messages of an old term, even if their sender has crashed since.
//!
//! You see how many frames were held. If the sender had nothing to send, the fault had no effect.

// A partition rarely delivers old messages, because the sender gives up its connection before TCP retransmits them. TCP
// acknowledgements still pass, so the opposite direction keeps working, but the sender cannot open new connections. A receiver
// that has restarted refuses the data of its old TCP connections, and does get held UDP datagrams. If another fault cuts the
// link, the held frames are lost.

use cluster::control::Shaping;
use rand::Rng;
use vocabulary::params::{Params, Setting};

use crate::description::{FaultClass, FaultTraits, Overrides, Phrase};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::link_scope::LinkScope;
use crate::link_selector::LinkSelector;
use crate::settings::{FOR, TARGET};
use crate::snapshot::ClusterSnapshot;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "hold-traffic",
    summary: "Holds the messages on links in one direction, and delivers them late.",
    source: include_str!("hold_traffic.rs"),
    settings: &[
        TARGET,
        FOR,
        LinkScope::SETTING,
        LinkSelector::PEER,
        Setting { default: Some("outgoing"), ..LinkSelector::DIRECTION },
    ],
    needs: LinkSelector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::NETWORK),
        can_end_process: false,
        silences_target: None,
        acts_on_links: true,
        is_drawn_by_hunts: true,
        overrides: Overrides {
            phrase: Some(|_| Phrase::new("late messages", "消息延迟")),
            ..Overrides::NONE
        },
    },
};

struct HoldTraffic(LinkSelector);

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(HoldTraffic(LinkSelector::read(params, nodes)?)))
}

impl Fault for HoldTraffic {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        self.0.choose(Shaping { holds: true, ..Shaping::default() }, "messages held", snapshot, rng)
    }
}
