//! The rules about terms, votes and elections.

use std::collections::BTreeMap;

use super::super::ids::NodeId;
use super::super::switch::{Millis, MillisRange, RuleValue, Toggle, switch};

group! {
    /// Terms, votes and elections.
    VoteRules {
        /// Where a node keeps its vote.
        persist_vote: PersistVote = PersistVote::Durable,
            "A restarted node votes twice, and two leaders are elected.";
        /// Whether requests of older terms are refused.
        term_check: bool = true,
            "A deposed leader overwrites committed entries.";
        /// Whether replies of older terms are ignored.
        reply_term_check: bool = true,
            "Old votes and acknowledgements count again.";
        /// Whether a candidate's log must be up to date.
        election_restriction: bool = true,
            "A leader that lacks committed entries erases them everywhere.";
        /// How a voter compares logs.
        vote_compare: VoteCompare = VoteCompare::Raft,
            "`both_ge` and `strict_gt` may elect nobody. `index_only`, `term_only` and `earlier_look` elect leaders that lack committed entries.";
        /// How a candidate handles its own vote.
        vote_self: VoteSelf = VoteSelf::Yes,
            "`no_count` tolerates one failure less. `count_not_recorded` elects two leaders.";
        /// Whether a candidate counts voters or replies.
        votes: Votes = Votes::Set,
            "A duplicated vote elects a second leader.";
        /// The trial round before an election (PreVote).
        pre_vote: PreVote = PreVote::Full,
            "A returning node deposes a working leader.";
        /// Whether a leader steps down after the longest election timeout without a quorum.
        check_quorum: Toggle = Toggle::On,
            "A leader that cannot commit keeps clients waiting.";
        /// Whether a node that hears a leader ignores vote requests.
        leader_stickiness: Toggle = Toggle::On,
            "A node that misses heartbeats deposes the leader.";
        /// With leases, whether a restarted node waits the shortest election timeout before voting.
        vote_wait_after_restart: bool = true,
            "An election during the old lease makes reads stale.";
        /// The role at the first start.
        initial_role: StartRole = StartRole::Follower,
            "`candidate` splits the first elections. `leader` gives one term several leaders.";
        /// The role after a restart.
        restart_role: StartRole = StartRole::Follower,
            "Without PreVote, `candidate` deposes the leader. `leader` reuses an index and term.";
        /// Each node's priority to become the leader.
        election_priority: ElectionPriority = ElectionPriority::default(),
            "A failover takes one more election timeout for each node with a higher priority.";
        /// Whether a leader checks its successor before a transfer.
        leader_transfer: LeaderTransfer = LeaderTransfer::Checked,
            "A lagging successor loses, which leaves no leader.";
        /// Whether a leader transfers leadership before it stops.
        leader_transfer_on_stop: bool = true,
            "Its stop costs an election timeout.";
        /// How the election timeout is chosen.
        election_timer: ElectionTimer = ElectionTimer::Random,
            "Equal timeouts keep splitting the votes.";
        /// How long a follower waits for its leader.
        election_timeout: MillisRange = MillisRange { min: 150, max: 300 },
            "A short one deposes working leaders, and a long one slows failovers.";
        /// The time between heartbeats.
        heartbeat_interval: Millis = Millis(50),
            "If it exceeds the election timeout, working leaders are deposed.";
        /// When a node forgets its vote.
        vote_reset: VoteReset = VoteReset::NewTerm,
            "A node votes twice, and two leaders are elected.";
        /// How a leader treats a heartbeat of a later term.
        heartbeat_term: HeartbeatTerm = HeartbeatTerm::StepDown,
            "It writes in a term that it never won.";
    }
}

switch! {
    /// The reaction of a leader to a heartbeat of a later term.
    HeartbeatTerm {
        /// The leader adopts the term and becomes a follower.
        StepDown = "step_down",
        /// The leader adopts the term and keeps leading (hashicorp/raft#695).
        AdoptOnly = "adopt_only",
    }
}

switch! {
    /// When a node forgets its vote.
    VoteReset {
        /// Only in a new term.
        NewTerm = "new_term",
        /// Also when it becomes a follower within its term (nats-server#7698, CCF#8094).
        StepDown = "step_down",
        /// Also when it hears the leader of its term (camunda#5356).
        LeaderHeard = "leader_heard",
        /// Also when it becomes the leader (DaosRaft#1 in the SandTable paper).
        Elected = "elected",
    }
}

switch! {
    /// Where a vote lives.
    PersistVote {
        /// On disk, before the reply leaves.
        Durable = "durable",
        /// Written before the reply leaves, but not forced to the disk: a power failure forgets it.
        Cache = "cache",
        /// In memory: a restart forgets it, the term stays.
        Memory = "memory",
    }
}

switch! {
    /// How a voter compares the candidate's log with its own.
    VoteCompare {
        /// By last term, then by last index.
        Raft = "raft",
        /// By last index alone.
        IndexOnly = "index_only",
        /// By last term alone.
        TermOnly = "term_only",
        /// Both must be at least the voter's.
        BothGe = "both_ge",
        /// The candidate's log must be strictly newer.
        StrictGt = "strict_gt",
        /// With its log as it was at its commit index, before its last entries came (sofa-jraft#882).
        EarlierLook = "earlier_look",
    }
}

switch! {
    /// Whether a candidate runs a pre-vote, and what a voter requires to grant it.
    PreVote {
        /// There is no pre-vote.
        Off = "off",
        /// A log that is as new as the voter's.
        LogOnly = "log_only",
        /// The candidate's log is as new as the voter's, and the voter has not heard from a leader lately.
        Full = "full",
        /// A log that is strictly newer than the voter's.
        StrictGt = "strict_gt",
    }
}

switch! {
    /// How a candidate counts.
    Votes {
        /// Voters, each once.
        Set = "set",
        /// Granting replies.
        Counter = "counter",
    }
}

switch! {
    /// How a candidate handles its own vote.
    VoteSelf {
        /// The candidate records its vote, and counts it once it is on disk.
        Yes = "yes",
        /// The candidate does not vote for itself, and may vote for another candidate of the term.
        NoCount = "no_count",
        /// The candidate counts its vote without recording it.
        CountNotRecorded = "count_not_recorded",
    }
}

switch! {
    /// The role in which a node starts.
    StartRole {
        /// The node waits for a leader.
        Follower = "follower",
        /// The node stands for election at once.
        Candidate = "candidate",
        /// The node acts as the leader without an election.
        Leader = "leader",
    }
}

switch! {
    /// How a follower's election timeout is drawn.
    ElectionTimer {
        /// Uniformly from the rule `election_timeout`.
        Random = "random",
        /// Never: only the order `campaign` starts an election.
        Manual = "manual",
    } or {
        /// Uniformly from this range.
        RandomIn(MillisRange) = "random:" "150ms..300ms",
        /// Always the same, which makes split votes repeat.
        Fixed(Millis) = "fixed:" "200ms",
    }
}

switch! {
    /// How leadership is handed over.
    LeaderTransfer {
        /// To a voter that has the whole log, while no proposals are taken.
        Checked = "checked",
        /// At once, to whomever was named.
        Blind = "blind",
    }
}

/// The election priority of each node. A node that is not named has the priority 0.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionPriority(BTreeMap<NodeId, i32>);

impl ElectionPriority {
    /// The priority of `node`.
    pub fn of(&self, node: NodeId) -> i32 {
        self.0.get(&node).copied().unwrap_or_default()
    }
}

impl RuleValue for ElectionPriority {
    fn values() -> Vec<&'static str> {
        vec!["none", "a list such as n1=10,n2=5"]
    }
    fn parse(text: &str) -> Option<Self> {
        if matches!(text, "none" | "0") {
            return Some(Self::default());
        }
        let mut priorities = BTreeMap::new();
        for part in text.split(',') {
            let (node, priority) = part.trim().split_once('=')?;
            let earlier = priorities.insert(node.trim().parse().ok()?, priority.trim().parse().ok()?);
            if earlier.is_some() {
                return None;
            }
        }
        Some(Self(priorities))
    }
    fn text(&self) -> String {
        if self.0.is_empty() {
            return "none".to_owned();
        }
        let part = |(node, priority): (&NodeId, &i32)| format!("{node}={priority}");
        self.0.iter().map(part).collect::<Vec<_>>().join(",")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_can_be_written_and_read_back() {
        for text in ["random", "random:10ms..20ms", "fixed:7ms", "manual"] {
            assert_eq!(ElectionTimer::parse(text).unwrap().text(), text);
        }
        for text in ["fixed", "fixed:", "random:7ms", "manual:1ms", "Random"] {
            assert_eq!(ElectionTimer::parse(text), None, "{text}");
        }
    }

    #[test]
    fn priorities_can_be_written_and_read_back() {
        for text in ["none", "n1=10,n2=5", "n3=-1"] {
            assert_eq!(ElectionPriority::parse(text).unwrap().text(), text);
        }
        let priorities = ElectionPriority::parse(" n2=5, 1=10").unwrap();
        assert_eq!(
            (priorities.of(NodeId(1)), priorities.of(NodeId(2)), priorities.of(NodeId(3))),
            (10, 5, 0)
        );
        assert_eq!(ElectionPriority::parse("0"), Some(ElectionPriority::default()));
        for text in ["", "n1", "n1=x", "n1=1,n1=2", "n0=1", "n1=1,"] {
            assert_eq!(ElectionPriority::parse(text), None, "{text}");
        }
    }
}
