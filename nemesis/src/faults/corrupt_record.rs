//! Kills nodes, and flips a bit in one entry of their logs. A node must neither use nor drop that entry.
//!
//! ```yaml
//! - corrupt-record: { target: follower, back: 10, for: 200ms..1s }
//! ```
//!
//! You see which record was damaged.

use rand::Rng;
use stores::system::{FileEdit, NodeId};
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::file_edits::needs;
use crate::select::{Limit, Selector, take_out};
use crate::settings::{self, FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::{Edited, Target};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "corrupt-record",
    summary: "Kills nodes and flips a bit in an entry of their logs.",
    source: include_str!("corrupt_record.rs"),
    settings: &[
        TARGET,
        FOR,
        LIMIT,
        Setting {
            name: "back",
            kind: SettingType::Count { min: 0, max: 1_000_000 },
            default: Some("0"),
            doc: "The distance of the entry from the last committed entry.",
        },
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

struct CorruptRecord {
    selector: Selector,
    limit: Limit,
    back: u64,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let selector = Selector::read(params, nodes)?;
    let limit = Limit::read(params)?;
    Ok(Box::new(CorruptRecord { selector, limit, back: settings::count(params, "back")? }))
}

impl CorruptRecord {
    fn victims(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Edited, String> {
        let nodes = take_out(self.selector, self.limit, snapshot, rng)?;
        let committed = |id: &NodeId| {
            let node = snapshot.nodes.iter().find(|node| node.id == *id)?;
            node.view.as_ref()?.0.commit_index
        };
        let committed: Option<Vec<u64>> = nodes.iter().map(committed).collect();
        let lowest = committed
            .and_then(|all| all.into_iter().min())
            .ok_or("a node has not reported its commit index")?;
        let index = lowest.checked_sub(self.back).filter(|index| *index > 0);
        let index = index.ok_or_else(|| format!("only {lowest} entries are committed"))?;
        Ok(Edited { nodes, edit: FileEdit::CorruptRecord { index } })
    }
}

impl Fault for CorruptRecord {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(self.victims(snapshot, rng).map(Target::Edited))
    }
}
