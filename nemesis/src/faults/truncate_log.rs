//! Kills nodes, and removes the last entries of their logs. **Raft is not safe against this**, because a committed entry may
//! lose its majority.
//!
//! ```yaml
//! - truncate-log: { target: follower, entries: 3, for: 1s..3s }
//! ```
//!
//! A store file needs [`storage.log`](store-storage.md). Its log's format is unknown, so 512 bytes count as one entry.
//!
//! You see the removed entries or bytes.

// This models a disk that forgets acknowledged entries. A suite that expects no violation must aim at one node that no commit
// has counted.

use stores::system::FileEdit;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind};
use crate::file_edits::{Editing, without_log};
use crate::select::Selector;
use crate::settings::{self, FOR, LIMIT, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "truncate-log",
    summary: "Kills nodes and removes the last entries of their logs.",
    source: include_str!("truncate_log.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "entries",
            kind: SettingType::Count { min: 1, max: 1_000_000 },
            default: Some("1"),
            doc: "How many entries are removed from the end.",
        },
        FOR,
        LIMIT,
    ],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides { unsupported: Some(without_log), edits_files: true, ..Overrides::NONE },
    },
};

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let entries = settings::count(params, "entries")?;
    if entries == 0 {
        return Err("`entries` is 0, so nothing would be removed".to_owned());
    }
    Editing::build(params, nodes, FileEdit::TruncateLog { entries })
}
