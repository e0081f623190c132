//! Cuts links. Their frames vanish, as on a pulled cable, and neither end gets a reset.
//!
//! ```yaml
//! - partition: { shape: [majority, isolate-leader, bridge, one-way], for: 2s..8s }
//! ```
//!
//! * `majority` separates a random smallest majority from the rest, and `isolate-leader` cuts the leader off.
//! * `isolate` cuts each target off, and `split` cuts the targets off together.
//! * `one-way` cuts one `direction` of the targets' links, and `clients` cuts their clients off.
//! * `bridge` leaves two halves that meet only in one node.
//! * `ring` lets each of at least four nodes reach a different majority.
//! * `groups` connects only the nodes that share one of `groups`.
//!
//! You see the cut links, the time of the cut, and the number of dropped frames. If nobody used a cut link, the fault had
//! no effect.

// All links are cut at one instant. `isolate-leader` is skipped while no leader is known. By default clients reach every node,
// so that they notice a deposed leader that still answers reads. `clients: with-majority` models a rack that is cut off as a
// whole. Partitions add up: a link works only if no active fault cuts it.

use rand::Rng;
use rand::seq::IndexedRandom;
use stores::system::NodeId;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides, Phrase, Silence};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::{Selector, node_named};
use crate::settings::{self, FOR, TARGET};
use crate::shape::{self, Direction, PartitionPlan};
use crate::snapshot::ClusterSnapshot;
use crate::target::{Cut, Target};

const SHAPES: &[&str] =
    &["majority", "isolate-leader", "isolate", "one-way", "bridge", "ring", "groups", "clients", "split"];

pub(crate) const KIND: FaultKind = FaultKind {
    name: "partition",
    summary: "Cuts links between nodes, or between nodes and clients, all at one instant.",
    source: include_str!("partition.rs"),
    settings: &[
        Setting {
            name: "shape",
            kind: SettingType::List(&SettingType::Word(SHAPES)),
            default: Some("majority"),
            doc: "The shape of the partition. From a list, one is drawn each time.",
        },
        FOR,
        Setting { doc: "The nodes for the shapes `isolate`, `split`, `one-way` and `clients`.", ..TARGET },
        Setting {
            name: "direction",
            kind: SettingType::List(&SettingType::Word(&["outgoing", "incoming"])),
            default: Some("[outgoing, incoming]"),
            doc: "The direction that `one-way` cuts. From a list, one is drawn each time.",
        },
        Setting {
            name: "groups",
            kind: SettingType::Groups,
            default: Some("[]"),
            doc: "Lists of nodes, which together must name every node.",
        },
        Setting {
            name: "clients",
            kind: SettingType::Word(&["everywhere", "with-majority"]),
            default: Some("everywhere"),
            doc: "Whether clients still reach every node, or only those that see a majority.",
        },
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::NETWORK),
        can_end_process: false,
        silences_target: Some(Silence::CutOff),
        acts_on_links: true,
        is_drawn_by_hunts: true,
        overrides: Overrides {
            phrase: Some(|_| Phrase::new("a partition", "网络分区")), ..Overrides::NONE
        },
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shape {
    Majority,
    IsolateLeader,
    Isolate,
    Split,
    OneWay,
    Bridge,
    Ring,
    Groups,
    Clients,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reach {
    Everywhere,
    WithMajority,
}

struct Partition {
    shapes: Vec<Shape>,
    selector: Selector,
    directions: Vec<Direction>,
    groups: Vec<Vec<NodeId>>,
    reach: Reach,
}

fn needs(params: &Params) -> Requirements {
    let shapes = settings::words(params, "shape").unwrap_or_default();
    let uses_target =
        shapes.iter().any(|shape| matches!(*shape, "isolate" | "split" | "one-way" | "clients"));
    let roles = shapes.contains(&"isolate-leader") || (uses_target && Selector::needs(params).roles);
    Requirements { roles, ..Requirements::default() }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let shapes: Vec<Shape> = settings::words(params, "shape")?
        .into_iter()
        .map(|word| Shape::read(word, nodes))
        .collect::<Result<_, _>>()?;
    if shapes.is_empty() {
        return Err("`shape` is an empty list".to_owned());
    }
    let directions: Vec<Direction> =
        settings::words(params, "direction")?.into_iter().map(read_direction).collect::<Result<_, _>>()?;
    if directions.is_empty() && shapes.contains(&Shape::OneWay) {
        return Err("`direction` is an empty list".to_owned());
    }
    let reach = match settings::text(params, "clients")? {
        "everywhere" => Reach::Everywhere,
        "with-majority" => Reach::WithMajority,
        other => return Err(format!("`clients` is `everywhere` or `with-majority`, not `{other}`")),
    };
    let groups = read_groups(params, &shapes, nodes)?;
    Ok(Box::new(Partition { shapes, selector: Selector::read(params, nodes)?, directions, groups, reach }))
}

impl Shape {
    fn read(word: &str, nodes: usize) -> Result<Self, String> {
        let (shape, nodes_min) = match word {
            "majority" => (Shape::Majority, 3),
            "isolate-leader" => (Shape::IsolateLeader, 2),
            "isolate" => (Shape::Isolate, 2),
            "split" => (Shape::Split, 2),
            "one-way" => (Shape::OneWay, 2),
            "bridge" => (Shape::Bridge, 3),
            "ring" => (Shape::Ring, 4),
            "groups" => (Shape::Groups, 2),
            "clients" => (Shape::Clients, 1),
            other => {
                return Err(format!("there is no shape `{other}`; the shapes are {}", SHAPES.join(", ")));
            }
        };
        if nodes < nodes_min {
            return Err(format!("the shape `{word}` needs {nodes_min} nodes, and the cluster has {nodes}"));
        }
        Ok(shape)
    }
}

fn read_direction(word: &str) -> Result<Direction, String> {
    match word {
        "outgoing" => Ok(Direction::Outgoing),
        "incoming" => Ok(Direction::Incoming),
        other => Err(format!("`direction` is `outgoing` or `incoming`, not `{other}`")),
    }
}

fn read_groups(params: &Params, shapes: &[Shape], nodes: usize) -> Result<Vec<Vec<NodeId>>, String> {
    let groups: Vec<Vec<NodeId>> = settings::groups(params, "groups")?
        .into_iter()
        .map(|group| group.into_iter().map(|name| group_member(name, nodes)).collect())
        .collect::<Result<_, String>>()?;
    match (groups.is_empty(), shapes.contains(&Shape::Groups)) {
        (true, false) => return Ok(groups),
        (true, true) => return Err("the shape `groups` needs `groups: [[n1, n2], [n3]]`".to_owned()),
        (false, false) => return Err("`groups` is given, but `shape` does not list `groups`".to_owned()),
        (false, true) => {}
    }
    let all = (1..=nodes).filter_map(|number| u16::try_from(number).ok()).map(NodeId).collect::<Vec<_>>();
    if let Some(node) = all.iter().find(|node| !groups.iter().any(|group| group.contains(node))) {
        return Err(format!("`groups`: {node} stands in no group"));
    }
    if shape::groups(&groups, &all).cut.is_empty() {
        return Err("`groups`: every two nodes share a group, so nothing would be cut".to_owned());
    }
    Ok(groups)
}

fn group_member(name: &str, nodes: usize) -> Result<NodeId, String> {
    node_named(name, nodes)
        .map_err(|_| format!("`groups`: there is no node `{name}`; the cluster has n1 to n{nodes}"))
}

impl Partition {
    fn plan(
        &self,
        shape: Shape,
        snapshot: &ClusterSnapshot,
        rng: &mut dyn Rng,
    ) -> Result<PartitionPlan, String> {
        let nodes = snapshot.ids();
        Ok(match shape {
            Shape::Majority => shape::split(&nodes, rng),
            Shape::IsolateLeader => shape::isolate(&[snapshot.leader().ok_or("no leader is known")?], &nodes),
            Shape::Isolate => shape::isolate(&self.selector.select(snapshot, rng)?, &nodes),
            Shape::OneWay => {
                let direction = *self.directions.choose(rng).ok_or("no direction to draw from")?;
                shape::one_way(&self.selector.select(snapshot, rng)?, direction, &nodes)
            }
            Shape::Split => {
                let side = self.selector.select(snapshot, rng)?;
                let rest = nodes.iter().copied().filter(|node| !side.contains(node)).collect();
                shape::groups(&[side, rest], &nodes)
            }
            Shape::Bridge => shape::bridge(&nodes, rng),
            Shape::Ring => shape::ring(&nodes, rng),
            Shape::Groups => shape::groups(&self.groups, &nodes),
            Shape::Clients => shape::clients(&self.selector.select(snapshot, rng)?),
        })
    }

    fn choose_cut(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Cut, String> {
        let shape = *self.shapes.choose(rng).ok_or("no shape to draw from")?;
        let mut plan = self.plan(shape, snapshot, rng)?;
        if self.reach == Reach::WithMajority {
            let stranded = shape::without_majority(&plan.cut, &snapshot.ids());
            plan.cut.extend(shape::client_links(&stranded));
        }
        Ok(plan.into_cut())
    }
}

impl Fault for Partition {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        match self.choose_cut(snapshot, rng) {
            Ok(cut) if cut.rules.is_empty() => TargetChoice::Skipped(format!("{} cuts no link", cut.what)),
            Ok(cut) => TargetChoice::Target(Target::Links(cut)),
            Err(why) => TargetChoice::Skipped(why),
        }
    }
}
