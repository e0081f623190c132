//! The rules about who counts and how that changes.

use super::super::quorum::majority;
use super::super::switch::{Count, RuleValue, switch};

group! {
    /// The members that count for a quorum, and changes of membership.
    MembershipRules {
        /// How many of N members elect (E) and commit (R).
        quorum: QuorumSizes = QuorumSizes::MAJORITIES,
            "A term can have two leaders unless 2E > N. Commits can be lost unless E + R > N. Larger quorums survive fewer failures.";
        /// How many members confirm a read.
        read_confirm_quorum: ReadConfirmQuorum = ReadConfirmQuorum::Auto,
            "With fewer than N - E + 1, reads can be stale.";
        /// How the configuration changes.
        membership: Membership = Membership::Single,
            "`direct` allows disjoint majorities.";
        /// When a configuration counts.
        config_effective: ConfigEffective = ConfigEffective::OnAppend,
            "A cluster of two cannot safely remove a node.";
        /// Whether a leader commits in its term before it changes members.
        config_requires_current_term_commit: bool = true,
            "An older change wins with a disjoint majority (the bug of 2015).";
        /// Whether a change waits until the previous one is committed.
        config_one_at_a_time: bool = true,
            "Majorities can be disjoint.";
        /// When a removed leader steps down.
        step_down_when_removed: StepDownWhenRemoved = StepDownWhenRemoved::OnCommit,
            "If it steps down before the commit, the removal may stall. With `never`, a non-member leads.";
        /// Whether a new member catches up before it counts.
        learners: bool = true,
            "Writes wait for the new member.";
        /// What a learner needs to become a voter.
        promote_check: PromoteCheck = PromoteCheck::CaughtUp,
            "Writes wait for the new voter.";
        /// What a witness, a voter without a state machine, keeps of the log.
        witness: Witness = Witness::None,
            "`vote_only` loses commits. `log_meta` cannot restore data.";
        /// Whether a witness may lead for a while.
        witness_can_lead: bool = false,
            "With `false`, it cannot pass on entries that no other node has.";
        /// Whether a candidate first applies committed configurations.
        campaign_guard_unapplied: bool = true,
            "With `config_effective=on_apply`, two leaders are elected.";
        /// Whether a node may campaign although its log says that it is no member.
        campaign_when_not_in_config: bool = true,
            "The removal of a leader can stall the cluster.";
        /// Whether a truncated configuration is undone.
        config_rollback: bool = true,
            "A node uses a configuration that was never committed.";
        /// How a candidate knows that a configuration is committed.
        campaign_guard_by: CampaignGuardBy = CampaignGuardBy::Log,
            "With `config_effective=on_apply`, a restart can elect two leaders.";
    }
}

/// How many members are enough.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuorumSize {
    /// More than half.
    Majority,
    /// A fixed number.
    Of(usize),
    /// Everybody.
    All,
}

impl QuorumSize {
    /// How many of `members`: at least one, at most all.
    pub fn of(self, members: usize) -> usize {
        match self {
            QuorumSize::Majority => majority(members),
            QuorumSize::Of(count) => count.clamp(1, members.max(1)),
            QuorumSize::All => members.max(1),
        }
    }

    fn parse(text: &str) -> Option<Self> {
        match text {
            "majority" => Some(Self::Majority),
            "all" => Some(Self::All),
            _ => text.parse().ok().filter(|&count| count >= 1).map(Self::Of),
        }
    }

    fn text(self) -> String {
        match self {
            QuorumSize::Majority => "majority".to_owned(),
            QuorumSize::Of(count) => count.to_string(),
            QuorumSize::All => "all".to_owned(),
        }
    }
}

/// How many members elect a leader, and how many commit an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuorumSizes {
    /// For an election: a majority or a number.
    pub election: QuorumSize,
    /// For an entry.
    pub replication: QuorumSize,
}

impl QuorumSizes {
    /// The sizes of the paper.
    pub const MAJORITIES: Self = Self { election: QuorumSize::Majority, replication: QuorumSize::Majority };

    /// The largest fixed size, or 0 if neither size is a fixed number.
    pub fn largest(self) -> usize {
        let named = |size| if let QuorumSize::Of(count) = size { count } else { 0 };
        named(self.election).max(named(self.replication))
    }
}

impl RuleValue for QuorumSizes {
    fn values() -> Vec<&'static str> {
        vec!["majority", "election=3,replication=2", "election=3", "replication=2", "replication=all"]
    }
    fn parse(text: &str) -> Option<Self> {
        let mut sizes = Self::MAJORITIES;
        if text == "majority" {
            return Some(sizes);
        }
        for part in text.split(',') {
            let (which, size) = part.trim().split_once('=')?;
            let size = QuorumSize::parse(size.trim())?;
            match which.trim() {
                "election" if size != QuorumSize::All => sizes.election = size,
                "replication" => sizes.replication = size,
                _ => return None,
            }
        }
        Some(sizes)
    }
    fn text(&self) -> String {
        let named = [("election", self.election), ("replication", self.replication)];
        let parts: Vec<String> = named
            .into_iter()
            .filter(|(_, size)| *size != QuorumSize::Majority)
            .map(|(which, size)| format!("{which}={}", size.text()))
            .collect();
        if parts.is_empty() { "majority".to_owned() } else { parts.join(",") }
    }
}

switch! {
    /// How a candidate knows that a configuration is committed.
    CampaignGuardBy {
        /// By its commit index, or because another configuration follows in its log.
        Log = "log",
        /// By its commit index alone (etcd-io/raft#558).
        CommitIndex = "commit_index",
    }
}

switch! {
    /// How many members confirm that a leader still leads.
    ReadConfirmQuorum {
        /// Enough members to intersect every quorum that could have elected another leader.
        Auto = "auto",
    } or {
        /// This many.
        Of(Count) = "" "a number >= 1",
    }
}

switch! {
    /// How one configuration becomes another.
    Membership {
        /// Through a configuration in which both count (section 6 of the paper).
        Joint = "joint",
        /// One voter at a time (chapter 4 of the thesis).
        Single = "single",
        /// At once.
        Direct = "direct",
    }
}

switch! {
    /// From when on a configuration counts.
    ConfigEffective {
        /// As soon as it is in the log.
        OnAppend = "on_append",
        /// When it is applied.
        OnApply = "on_apply",
    }
}

switch! {
    /// When a leader that is not in the new configuration gives up.
    StepDownWhenRemoved {
        /// Once the new configuration is committed.
        OnCommit = "on_commit",
        /// Once the new configuration is in its log. The node may be elected again.
        OnAppend = "on_append",
        /// The node never leads while its log says that it is no member.
        OnAppendStrict = "on_append_strict",
        /// The removed leader keeps leading.
        Never = "never",
    }
}

switch! {
    /// The log entries that a learner must have before it becomes a voter.
    PromoteCheck {
        /// Nearly everything that the leader has.
        CaughtUp = "caught_up",
        /// Nothing.
        None = "none",
    }
}

switch! {
    /// The part of the log that a voter without a state machine keeps.
    Witness {
        /// There are no such voters.
        None = "none",
        /// Nothing: it acknowledges entries and forgets them.
        VoteOnly = "vote_only",
        /// Index and term of each entry, and configurations.
        LogMeta = "log_meta",
        /// Everything.
        LogFull = "log_full",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quorums_survive_being_written() {
        for text in [
            "majority",
            "election=3,replication=2",
            "replication=all",
            "election=4",
            "election=4,replication=1",
        ] {
            assert_eq!(QuorumSizes::parse(text).unwrap().text(), text);
        }
        assert_eq!(QuorumSizes::parse("election=majority, replication=majority").unwrap().text(), "majority");
        for bad in
            ["", "3", "election=0", "election=all", "replication=x", "elections=3", "majority,election=2"]
        {
            assert_eq!(QuorumSizes::parse(bad), None, "{bad}");
        }
        assert_eq!(ReadConfirmQuorum::parse("auto"), Some(ReadConfirmQuorum::Auto));
        assert_eq!(ReadConfirmQuorum::parse("2").unwrap().text(), "2");
        assert_eq!(ReadConfirmQuorum::parse("0"), None);
    }
}
