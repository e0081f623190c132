//! Wipes all nodes, and restores the last backup, which must have been completed. The store file needs the actions `backup` and `restore`.
//!
//! ```yaml
//! - restore-backup: {}
//! ```
//!
//! Every write that was acknowledged before the backup began must survive.
//!
//! You see the answer of the store to `restore`.

// Later writes may be missing. The fault is skipped unless the last `backup` was completed.

use rand::Rng;
use stores::system::StoreFacts;
use vocabulary::params::{Params, Setting};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::Selector;
use crate::settings::TARGET;
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::restored::Restored;

pub const NAME: &str = "restore-backup";

pub(crate) const KIND: FaultKind = FaultKind {
    name: NAME,
    summary: "Loses the data of all nodes, and restores the last backup on them.",
    source: include_str!("restore_backup.rs"),
    settings: &[Setting { default: Some("all"), ..TARGET }],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::RESTORE),
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides { unsupported: Some(unsupported), edits_files: true, ..Overrides::NONE },
    },
};

fn unsupported(_: &Params, store: &StoreFacts) -> Option<String> {
    store.restore.is_none().then(|| "its store file lacks the action `backup` or `restore`".to_owned())
}

struct RestoreBackup(Selector);

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(RestoreBackup(Selector::read(params, nodes)?)))
}

impl Fault for RestoreBackup {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(
            self.0
                .select(snapshot, rng)
                .map(|nodes| Target::Restored(Restored { nodes, ..Restored::default() })),
        )
    }
}
