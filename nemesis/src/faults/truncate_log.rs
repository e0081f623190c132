//! Kills nodes, removes the last entries of their logs, and starts them again when the fault ends.
//!
//! ```yaml
//! - truncate-log: { target: follower, entries: 3, for: 1s..3s }
//! ```
//!
//! It is a disk that forgot what it had acknowledged. **No Raft is safe against it in general**: an entry that this node
//! helped to commit may be left on fewer than a majority. A suite that uses it usually expects a violation, and one that
//! does not should aim it at a single node that could not have been counted.
//!
//! The reader sees which entries were removed, as the node's own library printed them.

use checker::params::{Params, Setting, SettingType};
use cluster::system::FileEdit;

use crate::fault::{Fault, FaultKind};
use crate::file_edits::{Editing, needs};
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
    needs,
    build,
};

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let entries = settings::count(params, "entries")?;
    if entries == 0 {
        return Err("`entries` is 0, so nothing would be removed".to_owned());
    }
    Editing::build(params, nodes, FileEdit::TruncateLog { entries })
}
