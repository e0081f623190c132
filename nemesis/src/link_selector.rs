//! Chooses directed links by the settings `target`, `peer`, `links` and `direction`.

use std::collections::BTreeSet;

use cluster::control::{Endpoint, Link, LinkRule, Shaping};
use cluster::ids::list;
use cluster::system::NodeId;
use rand::Rng;
use rand::seq::IndexedRandom;
use vocabulary::params::{Params, Setting, SettingType};

use crate::fault::{Requirements, TargetChoice};
use crate::link_scope::LinkScope;
use crate::select::Selector;
use crate::settings;
use crate::snapshot::ClusterSnapshot;
use crate::target::{Cut, Target};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Direction {
    Both,
    Outgoing,
    Incoming,
}

pub(crate) struct LinkSelector {
    target: Selector,
    peer: Selector,
    scope: LinkScope,
    directions: Vec<Direction>,
}

impl LinkSelector {
    pub(crate) const PEER: Setting = Setting {
        name: "peer",
        kind: SettingType::Target,
        default: Some("all"),
        doc: "The nodes at the other end of the links.",
    };

    pub(crate) const DIRECTION: Setting = Setting {
        name: "direction",
        kind: SettingType::List(&SettingType::Word(&["both", "outgoing", "incoming"])),
        default: Some("both"),
        doc: "The frames that the target sends, those that it receives, or both. From a list, one is drawn each time.",
    };

    /// What a fault needs that shapes such links.
    pub(crate) fn needs(params: &Params) -> Requirements {
        let needs = Selector::needs(params);
        let roles = needs.roles || matches!(settings::text(params, "peer"), Ok("leader" | "follower"));
        Requirements { bad_lines: true, roles, ..needs }
    }

    pub(crate) fn read(params: &Params, nodes: usize) -> Result<Self, String> {
        let scope = LinkScope::read(params, nodes)?;
        let directions: Vec<Direction> = settings::words(params, "direction")?
            .into_iter()
            .map(read_direction)
            .collect::<Result<_, _>>()?;
        if directions.is_empty() {
            return Err("`direction` is an empty list".to_owned());
        }
        // A plan of release 0.1.0 has no `peer`.
        let peer = if params.0.contains_key("peer") { settings::text(params, "peer")? } else { "all" };
        let peer = Selector::named(peer, nodes)?;
        Ok(Self { target: Selector::read(params, nodes)?, peer, scope, directions })
    }

    /// Chooses links for this shaping. The description of the target begins with `what`.
    pub(crate) fn choose(
        &self,
        shape: Shaping,
        what: &str,
        snapshot: &ClusterSnapshot,
        rng: &mut dyn Rng,
    ) -> TargetChoice {
        TargetChoice::of(self.choose_cut(shape, what, snapshot, rng).map(Target::Links))
    }

    fn choose_cut(
        &self,
        shape: Shaping,
        what: &str,
        snapshot: &ClusterSnapshot,
        rng: &mut dyn Rng,
    ) -> Result<Cut, String> {
        let chosen = self.target.select(snapshot, rng)?;
        let direction = *self.directions.choose(rng).ok_or("no direction to draw from")?;
        let peers =
            if self.peer == Selector::All { snapshot.ids() } else { self.peer.select(snapshot, rng)? };
        let links = self.links(&chosen, &peers, direction);
        if links.is_empty() {
            return Err(format!("{} is both the target and the peer", list(&chosen)));
        }
        let way = match direction {
            Direction::Both => "to and from",
            Direction::Outgoing => "from",
            Direction::Incoming => "to",
        };
        let mut what = format!("{what} {way} {}", list(&chosen));
        if self.scope == LinkScope::Clients {
            what += ", only with the clients";
        } else if self.peer != Selector::All {
            what += &format!(", only with {}", list(&peers));
        }
        Ok(Cut { what, rules: links.into_iter().map(|link| (link, LinkRule::Shape(shape))).collect() })
    }

    fn links(&self, chosen: &[NodeId], peers: &[NodeId], direction: Direction) -> BTreeSet<Link> {
        let others = self.scope.endpoints(peers);
        let mut links = BTreeSet::new();
        for node in chosen.iter().map(|node| Endpoint::Node(*node)) {
            for &other in others.iter().filter(|other| **other != node) {
                if direction != Direction::Incoming {
                    links.insert(Link { from: node, to: other });
                }
                if direction != Direction::Outgoing {
                    links.insert(Link { from: other, to: node });
                }
            }
        }
        links
    }
}

fn read_direction(word: &str) -> Result<Direction, String> {
    match word {
        "both" => Ok(Direction::Both),
        "outgoing" => Ok(Direction::Outgoing),
        "incoming" => Ok(Direction::Incoming),
        other => Err(format!("`direction` is `both`, `outgoing` or `incoming`, not `{other}`")),
    }
}
