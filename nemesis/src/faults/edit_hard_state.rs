//! Kills nodes and raises their term, which makes the leader step down. Raft is safe against this.
//!
//! ```yaml
//! - edit-hard-state: { target: follower, raise: 20, vote: [nobody, anybody], for: 200ms..600ms }
//! ```
//!
//! You see the old and the new term and vote.

// This models a node that campaigned many times while it was cut off. No promise is taken back. With `vote: anybody`, it has
// also voted for a random node.

use rand::Rng;
use rand::seq::IndexedRandom;
use stores::system::FileEdit;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::file_edits::needs;
use crate::select::{Limit, Selector, take_out};
use crate::settings::{self, FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::{Edited, Target};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "edit-hard-state",
    summary: "Kills nodes and raises their term, with or without a vote in it.",
    source: include_str!("edit_hard_state.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "raise",
            kind: SettingType::Count { min: 1, max: 1_000_000 },
            default: Some("10"),
            doc: "The number that is added to the term.",
        },
        Setting {
            name: "vote",
            kind: SettingType::List(&SettingType::Word(&["nobody", "anybody"])),
            default: Some("nobody"),
            doc: "The vote in the new term. From a list, one is drawn each time.",
        },
        FOR,
        LIMIT,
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

struct EditHardState {
    selector: Selector,
    limit: Limit,
    by: u64,
    votes: Vec<NewVote>,
}

/// Whether the nodes have voted in their new term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NewVote {
    Nobody,
    Anybody,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let by = settings::count(params, "raise")?;
    if by == 0 {
        return Err("`raise` is 0, so the term would stay".to_owned());
    }
    let new_vote = |word: &str| if word == "anybody" { NewVote::Anybody } else { NewVote::Nobody };
    let votes: Vec<NewVote> = settings::words(params, "vote")?.into_iter().map(new_vote).collect();
    if votes.is_empty() {
        return Err("`vote` is an empty list".to_owned());
    }
    let selector = Selector::read(params, nodes)?;
    Ok(Box::new(EditHardState { selector, limit: Limit::read(params)?, by, votes }))
}

impl Fault for EditHardState {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let new_vote = self.votes.choose(rng).copied().unwrap_or(NewVote::Nobody);
        let drawn = snapshot.ids().choose(rng).copied();
        let vote = if new_vote == NewVote::Anybody { drawn } else { None };
        let nodes = take_out(self.selector, self.limit, snapshot, rng);
        TargetChoice::of(
            nodes.map(|nodes| {
                Target::Edited(Edited { nodes, edit: FileEdit::RaiseTerm { by: self.by, vote } })
            }),
        )
    }
}
