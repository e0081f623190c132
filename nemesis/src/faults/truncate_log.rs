//! Kills nodes, removes the last entries of their logs, and starts them again when the fault ends.
//!
//! ```yaml
//! - truncate-log: { target: follower, entries: 3, for: 1s..3s }
//! ```
//!
//! This models a disk that forgets acknowledged entries. **Raft is not safe against this**, because a committed entry may lose
//! its majority. If you expect no violation, aim at one node that no commit has counted.
//!
//! A store file needs [`storage.log`](store-storage.md). The format of that log is unknown, so a sector of 512 bytes counts as one entry.
//!
//! You see the removed entries or bytes.

use cluster::system::FileEdit;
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
            doc: "How many entries are removed from the end of the log.",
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
