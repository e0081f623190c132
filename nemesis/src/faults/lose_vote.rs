//! Kills nodes, and makes them forget their vote. **Raft is not safe against this** if a node returns during the same election,
//! so keep `for` short.
//!
//! ```yaml
//! - lose-vote: { target: follower, for: 500ms..1s }
//! ```
//!
//! A store file needs [`storage.vote`](store-storage.md). Those files are removed, so its nodes lose the term too.
//!
//! You see the forgotten vote, or the removed files.

use stores::system::FileEdit;
use vocabulary::params::Params;

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind};
use crate::file_edits::{Editing, without_vote};
use crate::select::Selector;
use crate::settings::{FOR, LIMIT, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "lose-vote",
    summary: "Kills nodes and makes them forget their vote.",
    source: include_str!("lose_vote.rs"),
    settings: &[TARGET, FOR, LIMIT],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides { unsupported: Some(without_vote), edits_files: true, ..Overrides::NONE },
    },
};

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Editing::build(params, nodes, FileEdit::LoseVote)
}
