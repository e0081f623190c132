//! Splits the planted bugs that can show through a store file into two halves, by a hash of their names.
//!
//! Invariant: nobody chooses the half of a bug, and a new bug moves no other. Work on the search with `development` only, and run
//! `held-back` once before and once after. A score that a search was fitted to says nothing about the bugs of your store.

/// The rules that `benches/raftkv-store-file.yaml` cannot bring into play, by a part of their names, each with what it would need.
const OUT_OF_REACH: [(&str, &str); 12] = [
    ("membership=", "a change of members"),
    ("config_", "a change of members"),
    ("witness=", "a change of members"),
    ("=latest_config", "a change of members"),
    ("snapshot_install_config=", "a change of members"),
    ("dedup_sessions=", "clients with sessions"),
    ("session_expiry=", "clients with sessions"),
    ("ttl_clock=", "keys that expire"),
    ("lease_revoke_on_transfer=", "a transfer of leadership"),
    ("lease_clock=monotonic", "a suspended machine"),
    ("votes=counter", "a message that arrives twice"),
    ("follower_commit=as_told", "the commit index of a follower"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Half {
    /// The bugs to work with
    Development,
    /// The bugs that give the score
    HeldBack,
}

impl Half {
    /// `None` if the bug cannot show through the store file.
    pub(crate) fn of(bug: &str) -> Option<Self> {
        if OUT_OF_REACH.iter().any(|(part, _)| bug.contains(part)) {
            return None;
        }
        Some(if crc32fast::hash(bug.as_bytes()).is_multiple_of(2) {
            Self::Development
        } else {
            Self::HeldBack
        })
    }
}

#[cfg(test)]
mod tests {
    use raftkv::raft::rules::UNSAFE_RULES;

    use super::*;

    #[test]
    fn the_halves_are_those_of_the_published_score() {
        let count = |half| UNSAFE_RULES.iter().filter(|bug| Half::of(bug) == half).count();
        assert_eq!([Some(Half::Development), Some(Half::HeldBack), None].map(count), [26, 39, 17]);
        for (part, _) in OUT_OF_REACH {
            assert!(UNSAFE_RULES.iter().any(|bug| bug.contains(part)), "{part}");
        }
    }
}
