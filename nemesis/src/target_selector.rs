//! Aims a fault within one group of nodes: a role, or a shard of a role.
//!
//! A fault chooses its target as if the group were the whole cluster. So `leader`, `majority` and `limit` mean those of the group.
//! Invariant: the groups take turns, those that hold the data first. A cut of links reaches all hosts, and treats proxies as clients. In a cluster of one
//! group, a fault draws the same random numbers as without this file.

use std::collections::BTreeMap;

use rand::Rng;
use rand::seq::IndexedRandom;
use stores::action::{Asked, RestoreFacts};
use stores::roles::RoleFacts;
use stores::system::{NodeId, Role, StoreFacts};
use vocabulary::params::{Param, Params};

use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::{Selector, minority};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::rejoined::Rejoined;
use crate::target::restored::Restored;
use crate::{settings, traits};

/// The setting of any fault that names the role of its target.
pub const ROLE: &str = "role";

/// What aiming has to know of a store, and to remember during a run.
#[derive(Clone)]
pub struct TargetSelector {
    facts: StoreFacts,
    /// The shard that has the first turn.
    seed: u64,
    /// How many faults were aimed at a leader, and how many at other nodes.
    turns: [usize; 2],
}

/// A fault of the registry that is due.
pub struct TargetRequest<'a> {
    pub kind: &'a FaultKind,
    pub settings: &'a Params,
    /// How many hosts it may name.
    pub hosts: usize,
    /// The shard of a node.
    pub shard: &'a dyn Fn(NodeId) -> Option<String>,
}

type Aimed = (Box<dyn Fault>, Target);

impl TargetSelector {
    pub fn new(facts: StoreFacts, seed: u64) -> Self {
        Self { facts, seed, turns: [0; 2] }
    }

    /// Makes the fault and chooses its target. `Err` says why it has none now.
    pub fn aim(
        &mut self,
        shot: &TargetRequest<'_>,
        snapshot: &ClusterSnapshot,
        rng: &mut dyn Rng,
    ) -> Result<Aimed, String> {
        let wants_leader = ["target", "shape"].iter().any(|name| {
            settings::words(shot.settings, name)
                .is_ok_and(|words| words.iter().any(|word| word.ends_with("leader")))
        });
        let turn = self.turns[usize::from(wants_leader)];
        let groups = self.groups(shot, snapshot);
        let mut first_reason = None;
        for (tried, group) in
            groups.iter().cycle().skip(turn % groups.len().max(1)).take(groups.len()).enumerate()
        {
            match self.within(shot, group, snapshot, turn, rng) {
                Ok(aimed) => {
                    self.turns[usize::from(wants_leader)] += tried + 1;
                    return Ok(aimed);
                }
                Err(why) => first_reason = first_reason.or(Some(why)),
            }
        }
        Err(first_reason.unwrap_or_else(|| "no role of its target can take this fault".to_owned()))
    }

    /// The groups that a fault can target, in the order of their turns.
    fn groups(&self, shot: &TargetRequest<'_>, snapshot: &ClusterSnapshot) -> Vec<Vec<NodeId>> {
        let mut groups: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        for node in snapshot
            .ids()
            .into_iter()
            .filter(|node| self.facts.role_of(*node).is_none_or(|role| self.can_take(role, shot)))
        {
            groups
                .entry((self.facts.role_of(node).map(|role| &role.name), (shot.shard)(node)))
                .or_default()
                .push(node);
        }
        let mut groups: Vec<Vec<NodeId>> = groups.into_values().collect();
        groups
            .sort_by_key(|group| (!self.facts.holds_data(group[0]), !self.facts.serves(group[0]), group[0]));
        let with_data = groups.iter().filter(|group| self.facts.holds_data(group[0])).count();
        groups[..with_data].rotate_left(self.seed as usize % with_data.max(1));
        let named: Vec<NodeId> = match Selector::read(shot.settings, shot.hosts) {
            _ if groups.len() < 2 => return groups,
            Ok(Selector::All) => snapshot.ids(),
            Ok(Selector::Healed) => snapshot.healed.clone(),
            Ok(selector) => snapshot.ids().into_iter().filter(|node| selector.names(*node)).collect(),
            Err(_) => Vec::new(),
        };
        if !named.is_empty() {
            groups.retain(|group| group.iter().any(|node| named.contains(node)));
            groups = Vec::from_iter(Some(groups.concat()).filter(|nodes| !nodes.is_empty()));
        }
        groups
    }

    fn can_take(&self, role: &RoleFacts, shot: &TargetRequest<'_>) -> bool {
        let needs = (shot.kind.needs)(shot.settings);
        let text = |name| settings::text(shot.settings, name).ok();
        let is_last = self.facts.roles.last().is_some_and(|last| last.name == role.name);
        // A proxy keeps no data, so a fault of its disk would show nothing.
        let is_wasted = role.is_proxy
            && needs.disk.is_some()
            && !Selector::read(shot.settings, shot.hosts).is_ok_and(Selector::has_fixed_nodes);
        text(ROLE).map_or(!is_wasted, |name| name == role.name)
            && (role.tells_leader || !needs.roles)
            && needs.order.is_none_or(|order| role.orders.contains(&order))
            && (is_last || needs.spare.is_none())
            && (shot.kind.name != traits::ACTION
                || role.actions.iter().any(|action| Some(action.name.as_str()) == text("name")))
    }

    fn within(
        &self,
        shot: &TargetRequest<'_>,
        group: &[NodeId],
        whole: &ClusterSnapshot,
        turn: usize,
        rng: &mut dyn Rng,
    ) -> Result<Aimed, String> {
        let role = self.facts.role_of(group[0]);
        let mut settings = shot.settings.clone();
        let action = role.and_then(|role| {
            role.actions.iter().find(|action| settings::text(shot.settings, "name") == Ok(&action.name))
        });
        let mut seen = seen_from(group, whole, turn);
        let is_part = group.len() < whole.nodes.len();
        let mut set = |name: &str, word: String| drop(settings.0.insert(name.to_owned(), Param::Text(word)));
        match settings::text(shot.settings, "target") {
            Ok("minority") if is_part && minority(group.len()) == 0 => set("target", "any".to_owned()),
            Ok("any") if action.is_some_and(|action| action.at == Asked::Leader && action.names_target) => {
                set("target", "follower".to_owned())
            }
            _ => {}
        }
        let acts_on_links = traits::of(shot.kind.name).is_some_and(|traits| traits.acts_on_links);
        let proxies =
            if acts_on_links { self.proxies_as_clients(group, shot.settings, whole) } else { Vec::new() };
        seen.nodes.retain(|node| !proxies.contains(&node.id));
        if is_part && acts_on_links {
            name_the_cut(&mut settings, shot.hosts, &only(group, &seen), rng)?;
        } else if is_part {
            seen = only(group, &seen);
        }
        let fault = (shot.kind.build)(&settings, shot.hosts)?;
        let target = match fault.choose(&seen, rng) {
            TargetChoice::Skipped(why) => return Err(why),
            TargetChoice::Target(target) => target,
        };
        let among: Vec<NodeId> = group.iter().chain(&whole.spares).copied().collect();
        let target = match (target, role.and_then(|role| role.rejoin), action) {
            (Target::Acted(mut acted), _, Some(action)) => {
                acted.has_undo = action.has_undo;
                if action.at == Asked::Leader {
                    let leader = seen.leader().ok_or("no leader is known")?;
                    let needs_another = action.names_target && acted.targets.contains(&leader);
                    acted.leader =
                        Some(if needs_another { self.other_leader(leader, whole, rng)? } else { leader });
                    acted.among = among;
                }
                Target::Acted(acted)
            }
            (target @ (Target::Removed(_) | Target::Added(_)), Some(how), _) => {
                let stays_out = crate::faults::removes_for_good(shot.kind.name, shot.settings);
                Rejoined::of(target, stays_out, how, self.facts.recovery, among, whole)?
            }
            (Target::Restored(restored), ..) => Target::Restored(Restored {
                is_before_start: self.facts.restore == Some(RestoreFacts::BeforeStart),
                reports_leader: self.facts.reports_leader,
                ..restored
            }),
            (Target::Links(cut), ..) => Target::Links(cut.with_clients_at(&proxies)),
            (target, ..) => target,
        };
        Ok((fault, target))
    }

    /// The proxies, unless a fault of links is aimed at them or names its other ends.
    fn proxies_as_clients(
        &self,
        group: &[NodeId],
        settings: &Params,
        whole: &ClusterSnapshot,
    ) -> Vec<NodeId> {
        let names_ends = settings::words(settings, "shape").is_ok_and(|shapes| shapes.contains(&"groups"))
            || settings::text(settings, "peer").is_ok_and(|peer| peer != "all");
        if names_ends || group.iter().any(|node| self.facts.is_proxy(*node)) {
            return Vec::new();
        }
        whole.ids().into_iter().filter(|node| self.facts.is_proxy(*node)).collect()
    }

    /// The leader of another shard of the same role.
    fn other_leader(
        &self,
        leader: NodeId,
        whole: &ClusterSnapshot,
        rng: &mut dyn Rng,
    ) -> Result<NodeId, String> {
        let role = |node| self.facts.role_of(node).map(|role| &role.name);
        let others: Vec<NodeId> = whole
            .leaders()
            .into_iter()
            .filter(|other| *other != leader && role(*other) == role(leader))
            .collect();
        others
            .choose(rng)
            .copied()
            .ok_or_else(|| format!("{leader} is the target, and no other leader could be asked"))
    }
}

/// The cluster, in which only the nodes of a group have roles. Leaders that report no terms take turns: they may be those of shards.
fn seen_from(group: &[NodeId], whole: &ClusterSnapshot, turn: usize) -> ClusterSnapshot {
    let mut seen = whole.clone();
    seen.nodes.iter_mut().filter(|node| !group.contains(&node.id)).for_each(|node| node.view = None);
    let leaders = seen.leaders();
    let chosen = leaders.get(turn % leaders.len().max(1));
    for node in seen.nodes.iter_mut().filter(|node| Some(&node.id) != chosen) {
        node.view.take_if(|(view, _)| view.role == Some(Role::Leader) && view.term.is_none());
    }
    seen
}

/// A group as a cluster of its own.
fn only(group: &[NodeId], whole: &ClusterSnapshot) -> ClusterSnapshot {
    let mut part = whole.clone();
    part.nodes.retain(|node| group.contains(&node.id));
    part.active.0.retain(|(_, target)| {
        target.processes().is_empty() || target.processes().iter().any(|node| group.contains(node))
    });
    part
}

/// Writes the nodes of a group into the settings of a fault of links, which then cuts them off from all others.
fn name_the_cut(
    settings: &mut Params,
    hosts: usize,
    group: &ClusterSnapshot,
    rng: &mut dyn Rng,
) -> Result<(), String> {
    let shape = settings::words(settings, "shape")
        .ok()
        .and_then(|shapes| shapes.choose(rng).map(|shape| (*shape).to_owned()));
    let selector = match shape.as_deref() {
        Some("majority") if minority(group.nodes.len()) == 0 => Selector::Any,
        Some("majority") => Selector::Minority,
        Some("isolate-leader") => Selector::Leader,
        Some("bridge" | "ring" | "groups") => Selector::Any,
        _ => Selector::read(settings, hosts)?,
    };
    if selector != Selector::Leader {
        let names: Vec<String> = selector.select(group, rng)?.iter().map(NodeId::to_string).collect();
        settings.0.insert("target".to_owned(), Param::Text(names.join("+")));
    }
    if let Some(shape) = shape {
        settings.0.extend((shape != "groups").then(|| ("groups".to_owned(), Param::List(Vec::new()))));
        settings.0.insert("shape".to_owned(), Param::Text(shape.replace("majority", "split")));
    }
    Ok(())
}
