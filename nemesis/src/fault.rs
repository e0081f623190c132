//! The seam of a fault: what its registry entry says, how it chooses its target, how it is installed.
//!
//! Undoing is deliberately not part of [`Fault`]: it must work from a line of the ledger when the fault object, the suite
//! and perhaps the harness that made it are gone, so it is a free function of the [`Target`] ([`crate::target::undo`]).

use cluster::cluster::{DiskFaultScope, FailingDisk};
use cluster::control::ClusterControl;
use rand::Rng;
use serde::{Deserialize, Serialize};
use stores::order::OrderKind;
use stores::system::{BoxFuture, StoreFacts};
use vocabulary::params::{Params, Setting};

use crate::description::FaultTraits;
pub use crate::outcome::{Injection, Installed};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

/// One kind of fault: its entry in [`crate::faults::registry`].
#[derive(Clone, Copy)]
pub struct FaultKind {
    /// The name in suite files, in kebab-case.
    pub name: &'static str,
    /// One sentence for `raftcheck list`.
    pub summary: &'static str,
    /// The text of the file that implements it. Its head is the reference page, see [`FaultKind::page`].
    pub source: &'static str,
    pub settings: &'static [Setting],
    /// The capabilities that a system needs for a fault with these settings.
    pub needs: fn(&Params) -> Requirements,
    /// Makes the fault of these settings for a cluster of this many nodes, or says which setting cannot work there.
    pub build: FaultBuilder,
    /// What the rest of raftcheck needs to know about it.
    pub traits: FaultTraits,
}

/// Makes a fault from its settings and the number of nodes.
pub type FaultBuilder = fn(&Params, usize) -> Result<Box<dyn Fault>, String>;

/// The capabilities that a system needs for a fault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requirements {
    /// The system must know how to edit the files of a stopped node.
    pub edits: bool,
    /// The system must report the roles of its nodes.
    pub roles: bool,
    /// The data of the nodes must lie on disks that can fail, made like this.
    pub disk: Option<FailingDisk>,
    /// The nodes must take this kind of order.
    pub order: Option<OrderKind>,
    /// The nodes must be able to start under other rules than the rest.
    pub starts: bool,
    /// The nodes must report who the members are, and one that was removed must be free to come back with what it knows.
    pub returns: bool,
    /// The network must support link shaping, such as delay and loss. A kernel bridge can only cut links.
    pub bad_lines: bool,
    /// The cluster must have a spare host for this.
    pub spare: Option<Spare>,
    /// The suite must name another program of the system.
    pub programs: bool,
    /// The nodes must go by clocks of their own. Any system can; its nodes are then started so.
    pub clocks: bool,
}

/// What a spare host is used for. It cannot serve both purposes in one run, because peers identify a member
/// by its data directory, and a twin needs that directory for itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Spare {
    /// A node runs there a second time.
    Twin,
    /// A new member lives there.
    Member,
}

/// One fault, ready to be injected any number of times.
pub trait Fault: Send + Sync {
    /// Chooses what to do it to. Pure: the same snapshot and the same random numbers give the same choice.
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice;

    /// Installs the fault. The ledger holds the target before this is called.
    ///
    /// Override this only if the target does not say enough: `stop` takes nodes down with another signal than `kill`. The nemesis
    /// does not call this for [`Target::Links`]. It sets those rules itself, together with the rules of other active faults.
    fn inject<'a>(&'a self, target: &'a Target, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        target.family().install(control)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum TargetChoice {
    Target(Target),
    /// The fault has no target, for this reason.
    Skipped(String),
}

impl TargetChoice {
    /// The target, or the reason why there is none.
    pub(crate) fn of(chosen: Result<Target, String>) -> Self {
        chosen.map_or_else(TargetChoice::Skipped, TargetChoice::Target)
    }
}

impl Requirements {
    /// The requirements in words, for people who choose a fault; empty if nothing.
    pub fn in_words(&self) -> Vec<&'static str> {
        let Requirements { edits, roles, disk, order, starts, returns, bad_lines, spare, programs, clocks } =
            self;
        let orders = order.map(|order| match order {
            OrderKind::Members => "a store that can change its members on request",
            OrderKind::Messages => "a store that can hold back the messages of its peers",
            _ => "a store that supports this command",
        });
        let needs = [
            edits.then_some("a store whose files raftcheck can edit"),
            orders,
            starts.then_some("a store with rules that can differ between nodes"),
            returns.then_some("a store that takes a removed member back"),
            disk.map(|disk| match disk.part {
                DiskFaultScope::Syncs => "`/dev/fuse` or seccomp, for syncs that wait or fail",
                DiskFaultScope::All => "`/dev/fuse`, for disks in memory",
            }),
            bad_lines.then_some("the packet switch (`network: switch`, the default)"),
            clocks.then_some("ptrace and seccomp, to give each node its own clocks"),
            spare.map(|_| "a spare host (`spares: 1` in `system`)"),
            programs.then_some("another build of the store (`programs` in `system`)"),
            roles.then_some("a store that reports its leader"),
        ];
        needs.into_iter().flatten().collect()
    }

    /// The requirements that this system lacks, in words; empty if nothing.
    pub fn missing(&self, facts: &StoreFacts) -> Vec<String> {
        let mut missing = Vec::new();
        if self.edits && !facts.has_editor {
            missing.push("raftcheck does not know how to edit the files of its stopped nodes".to_owned());
        }
        if self.roles && !facts.reports_leader {
            missing.push("it does not report its leader".to_owned());
        }
        if self.starts && !facts.has_start_options {
            missing.push("its nodes cannot be started under rules of their own".to_owned());
        }
        if self.returns && !facts.takes_members_back {
            missing.push("a member that was removed cannot come back: a store file needs actions to remove and to add one".to_owned());
        }
        if let Some(order) = self.order.filter(|order| !facts.orders.contains(order)) {
            missing.push(format!("its nodes cannot be told to {order}"));
        }
        missing
    }
}

impl FaultKind {
    /// Splits the head of the file into the text for the reference and its last paragraph, which says how to see that
    /// the fault took effect.
    pub fn page_and_proof(&self) -> (String, String) {
        let page = self.page();
        match page.rfind("\n\nYou see") {
            Some(at) => (page[..=at].to_owned(), page[at + 2..].to_owned()),
            None => (page, String::new()),
        }
    }

    /// The reference page: the head of the implementing file, as Markdown.
    pub fn page(&self) -> String {
        self.source
            .lines()
            .take_while(|line| line.starts_with("//!"))
            .map(|line| {
                line.trim_start_matches("//!").strip_prefix(' ').unwrap_or_default().to_owned() + "\n"
            })
            .collect()
    }

    /// The YAML example of the reference page: one entry of a suite's `faults: mix:` list.
    pub fn example(&self) -> String {
        self.page()
            .lines()
            .skip_while(|line| *line != "```yaml")
            .skip(1)
            .take_while(|line| *line != "```")
            .map(|line| line.to_owned() + "\n")
            .collect()
    }
}
