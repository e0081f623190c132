//! How `ask` matches a question: by its words alone, or also by the experiments that a store offers.
//!
//! Invariant: both offer the whole catalogue, under the same titles.

use suite::scenario::TargetRole;
use suite::{Language, localized};

use catalogue::black_box::Mismatch;
use catalogue::{Heading, QueryResult, StoreCatalogue, find};

#[derive(Clone, Copy)]
pub(super) enum Scope<'a> {
    Catalogue,
    Store(&'a StoreCatalogue<'a>),
}

impl Scope<'_> {
    pub(super) fn find(self, query: &str) -> QueryResult {
        match self {
            Scope::Catalogue => find(query),
            Scope::Store(store) => store.find(query),
        }
    }

    /// Why the closest question does not answer the query, if its rows contradict it.
    pub(super) fn objection(self, closest: &Heading, query: &str, language: Language) -> Option<String> {
        let Scope::Store(store) = self else { return None };
        Some(match store.mismatch(closest.id, query)? {
            Mismatch::Role(TargetRole::Follower) => localized!(
                language,
                "你问的是 follower，而最接近的实验把故障注入 leader。",
                "You ask about a follower, but the closest experiment injects its fault into the leader."
            ),
            Mismatch::Role(TargetRole::Leader) => localized!(
                language,
                "你问的是 leader，而最接近的实验把故障注入 follower。",
                "You ask about the leader, but the closest experiment injects its fault into a follower."
            ),
            Mismatch::Count => localized!(
                language,
                "最接近的实验中，发生故障的节点数与你问的不同。",
                "The closest experiment injects its fault into another number of nodes than you ask about."
            ),
        })
    }
}
