//! The target of a fault: a value that can be written down, and from which alone the fault can be undone.
//!
//! There is one variant for each family of faults: many faults take nodes down, and all of them are undone alike. This file only
//! dispatches. The file of a family describes, installs, proves and undoes its faults.

pub mod acted;
pub mod armed;
mod clocks;
mod crash_points;
pub mod damage;
mod disks;
mod edits;
mod family;
pub mod gated;
pub mod limited;
mod links;
pub mod members;
mod orders;
mod processes;
pub mod rejoined;
pub mod restarts;
pub mod restored;
mod stalls;
pub mod twins;

use cluster::control::{ClusterControl, Link, LinkRule};
use cluster::points::ArmedCrashPoint;
use cluster::stalls::Stall;
use ref_cast::RefCast;
use serde::{Deserialize, Serialize};
use stores::system::{BoxFuture, NodeId};

pub use crate::outcome::{Effect, NotUndone, Undone};
use acted::Acted;
use armed::Armed;
pub use clocks::Moved;
use damage::Damaged;
pub use disks::FaultyDisks;
pub use edits::{DiskEdited, Edited};
pub use family::Before;
use family::Family;
use gated::Gated;
use limited::Limited;
pub use links::Cut;
pub(crate) use links::Links;
use members::{Added, Removed};
pub use orders::Ordered;
use processes::{Down, Paused};
use rejoined::Rejoined;
use restarts::{Reconfigured, Rolled};
use restored::Restored;
use twins::Twinned;

/// What a fault is done to. The ledger holds it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Target {
    /// Rules for links.
    Links(Cut),
    /// Nodes whose processes are killed.
    Down(Vec<NodeId>),
    /// Nodes whose processes are stopped by SIGSTOP.
    Paused(Vec<NodeId>),
    /// Nodes that are killed and whose files are then changed.
    Edited(Edited),
    /// Nodes that are killed and whose disks are then changed.
    DiskEdited(DiskEdited),
    /// Nodes whose disks fail or are slow while they run. That may crash a node.
    DiskTroubled(FaultyDisks),
    /// Nodes that are asked for something.
    Ordered(Ordered),
    /// Nodes whose clocks are moved.
    Clocks(Moved),
    /// Nodes at which messages of their peers are lost, late, repeated or held.
    Gated(Gated),
    /// Nodes that go and come back one after another.
    Rolled(Rolled),
    /// Nodes that run under other rules.
    Reconfigured(Reconfigured),
    /// A member that is removed.
    Removed(Removed),
    /// A spare host that is a member.
    Added(Added),
    /// Nodes that may use less of the machine. The limits may crash a node.
    Limited(Limited),
    /// Nodes that kill themselves at a failpoint.
    Armed(Armed),
    /// A node that runs a second time.
    Twinned(Twinned),
    /// Nodes that are killed and whose stored data is then damaged.
    Damaged(Damaged),
    /// Nodes that an action of the store file is about.
    Acted(Acted),
    /// A member that leaves or joins by the actions of the store file.
    Rejoined(Rejoined),
    /// Nodes with armed crash points at their file operations.
    Trapped(ArmedCrashPoint),
    /// Nodes whose threads are stalled.
    Stalled(Stall),
    /// Nodes that lose their data, and get that of a backup.
    Restored(Restored),
}

impl Target {
    pub(crate) fn family(&self) -> &dyn Family {
        match self {
            Target::Links(family) => family,
            Target::Down(nodes) => Down::ref_cast(nodes),
            Target::Paused(nodes) => Paused::ref_cast(nodes),
            Target::Edited(family) => family,
            Target::DiskEdited(family) => family,
            Target::DiskTroubled(family) => family,
            Target::Ordered(family) => family,
            Target::Clocks(family) => family,
            Target::Gated(family) => family,
            Target::Rolled(family) => family,
            Target::Reconfigured(family) => family,
            Target::Removed(family) => family,
            Target::Added(family) => family,
            Target::Limited(family) => family,
            Target::Armed(family) => family,
            Target::Twinned(family) => family,
            Target::Damaged(family) => family,
            Target::Acted(family) => family,
            Target::Rejoined(family) => family,
            Target::Trapped(family) => family,
            Target::Stalled(family) => family,
            Target::Restored(family) => family,
        }
    }

    /// The spare host that is a member while the fault lasts.
    pub fn newcomer(&self) -> Option<NodeId> {
        match self {
            Target::Added(added) => Some(added.node),
            Target::Rejoined(rejoined) => rejoined.newcomer.map(|_| rejoined.node),
            _ => None,
        }
    }

    /// Whether only a working cluster can undo the fault.
    pub(crate) fn needs_cluster(&self) -> bool {
        matches!(self, Target::Acted(_) | Target::Rejoined(_))
    }

    /// The rule that this puts on a link.
    pub fn rule(&self, link: Link) -> LinkRule {
        let Target::Links(cut) = self else { return LinkRule::Pass };
        cut.rules.iter().find(|(changed, _)| *changed == link).map_or(LinkRule::Pass, |(_, rule)| *rule)
    }

    /// The nodes whose processes the fault holds.
    pub fn processes(&self) -> &[NodeId] {
        self.family().processes()
    }

    /// The nodes that the fault is about. Of a fault of links, those are the nodes with the most such links.
    pub fn aimed_at(&self) -> Vec<NodeId> {
        match self {
            Target::Ordered(ordered) => ordered.nodes.clone(),
            Target::Acted(acted) => acted.targets.clone(),
            _ => self.family().touched(),
        }
    }

    /// The member that is removed until the end of the run.
    pub fn removed_for_good(&self) -> Option<NodeId> {
        match self {
            Target::Rejoined(rejoined) if rejoined.stays_out => Some(rejoined.node),
            _ => None,
        }
    }

    /// How many of those nodes it hits at the same time.
    pub fn processes_at_once(&self) -> usize {
        match self {
            Target::Rolled(rolled) => rolled.takes_out(),
            _ => self.processes().len(),
        }
    }

    /// Whether the fault only changes the surroundings of its nodes: their clocks, the speed of their disks and threads, or failing reads and
    /// armed crash points that wait for them. A fault of another family may hit these nodes meanwhile.
    pub fn is_ambient(&self) -> bool {
        match self {
            Target::Clocks(_) | Target::Trapped(_) | Target::Stalled(_) => true,
            Target::DiskTroubled(disks) => disks.is_only_slow() || disks.fails_only_reads(),
            _ => false,
        }
    }

    /// Whether nothing is left of the fault once its nodes run again.
    pub fn only_keeps_nodes_out(&self) -> bool {
        matches!(
            self,
            Target::Down(_)
                | Target::Paused(_)
                | Target::Edited(_)
                | Target::DiskEdited(_)
                | Target::Damaged(_)
        )
    }

    /// How many of its nodes the fault takes out at one time, at most.
    pub fn takes_out(&self) -> usize {
        self.family().takes_out()
    }

    /// One line for the status and the report.
    pub fn describe(&self) -> String {
        self.family().describe()
    }

    /// Describes the target without the words that would only repeat `fault`: for a `pause`, "n2" instead of "n2 paused".
    pub fn describe_after(&self, fault: &str) -> String {
        self.family().describe_after(fault)
    }
}

/// Undoes a fault from its target alone. A second call changes nothing.
///
/// Links go back to `Pass`. If faults may overlap, use [`crate::nemesis::Nemesis::undo`], which keeps the rules of the others.
pub fn undo<'a>(
    target: &'a Target,
    control: &'a dyn ClusterControl,
) -> BoxFuture<'a, Result<Undone, NotUndone>> {
    target.family().undo(control)
}

/// Reads the counters that [`effect`] compares with.
pub fn before(target: &Target, control: &dyn ClusterControl) -> Before {
    target.family().before(control)
}

/// The effect of the fault from `before` until now. Call this while the fault is still in place.
pub fn effect(target: &Target, before: &Before, control: &dyn ClusterControl) -> Effect {
    target.family().effect(before, control)
}
