//! Works like `lose-vote`, but a node also falls back to the term of its last entry. **Raft is not safe against this.**
//!
//! ```yaml
//! - lose-term: { target: follower, for: 100ms..500ms }
//! ```
//!
//! You see the forgotten term and vote, or the removed files.

// The log stays. The node may then obey deposed leaders, and vote twice. If its last entry is of the current term, only the
// vote is lost.

use stores::system::FileEdit;
use vocabulary::params::Params;

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind};
use crate::file_edits::{Editing, without_vote};
use crate::select::Selector;
use crate::settings::{FOR, LIMIT, TARGET};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "lose-term",
    summary: "Kills nodes and makes them forget their term and their vote.",
    source: include_str!("lose_term.rs"),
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
    Editing::build(params, nodes, FileEdit::LoseTerm)
}
