//! The rules about terms, votes and elections.

use std::collections::BTreeMap;

use super::super::ids::NodeId;
use super::super::switch::{Millis, MillisRange, RuleValue, Toggle, switch};

group! {
    /// Terms, votes and elections.
    VoteRules {
        /// Where a node keeps its vote.
        persist_vote: PersistVote = PersistVote::Durable,
            "A restarted node can vote twice in one term, so two leaders are elected.";
        /// Whether a node refuses requests of an older term.
        term_check: bool = true,
            "A deposed leader overwrites entries that its successor has committed.";
        /// Whether a node ignores replies of an older term.
        reply_term_check: bool = true,
            "Votes and acknowledgements of an earlier term count in the current term.";
        /// Whether a candidate's log must be at least as new as the voter's log.
        election_restriction: bool = true,
            "A leader that lacks committed entries removes them from all nodes.";
        /// How a voter compares the candidate's log with its own.
        vote_compare: VoteCompare = VoteCompare::Raft,
            "`index_only`, `term_only` and `earlier_look` elect leaders that lack committed entries. `both_ge` and \
             `strict_gt` may elect nobody.";
        /// How a candidate handles its own vote.
        vote_self: VoteSelf = VoteSelf::Yes,
            "With `no_count`, the cluster survives one failure less. With `count_not_recorded`, a node votes twice in one \
             term, so two leaders are elected.";
        /// Whether a candidate counts voters or replies.
        votes: Votes = Votes::Set,
            "A vote that arrives twice counts twice, so two leaders are elected.";
        /// The trial round before an election (PreVote).
        pre_vote: PreVote = PreVote::Full,
            "A node that was cut off deposes a working leader when it returns.";
        /// Whether a leader steps down after the longest election timeout without answers from a quorum.
        check_quorum: Toggle = Toggle::On,
            "A leader that cannot commit keeps its followers and its clients waiting.";
        /// Whether a node ignores vote requests while it hears a leader.
        leader_stickiness: Toggle = Toggle::On,
            "A node that misses heartbeats deposes a working leader.";
        /// Whether a restarted node waits for the shortest election timeout before it votes. This applies only with leases.
        vote_wait_after_restart: bool = true,
            "The node helps to elect a new leader while the old lease still lasts. Reads are then stale.";
        /// The role of a node at its first start.
        initial_role: StartRole = StartRole::Follower,
            "With `candidate`, the first elections split, and starting nodes disturb the cluster. With `leader`, one term \
             has several leaders.";
        /// The role of a node after a restart.
        restart_role: StartRole = StartRole::Follower,
            "With `candidate`, each restart deposes the leader unless `pre_vote` is on. With `leader`, the node uses one \
             index and term for two entries.";
        /// The priority of each node to become the leader.
        election_priority: ElectionPriority = ElectionPriority::default(),
            "A failover takes longer. A node waits one more election timeout for each node with a higher priority.";
        /// Whether a leader checks the target before it hands leadership over.
        leader_transfer: LeaderTransfer = LeaderTransfer::Checked,
            "A target that lags cannot win. The cluster has no leader meanwhile.";
        /// Whether a leader hands leadership over before an orderly stop.
        leader_transfer_on_stop: bool = true,
            "An orderly stop of the leader costs an election timeout.";
        /// How a node chooses its election timeout.
        election_timer: ElectionTimer = ElectionTimer::Random,
            "Equal timeouts split the votes again and again.";
        /// How long a follower waits for its leader.
        election_timeout: MillisRange = MillisRange { min: 150, max: 300 },
            "A short timeout deposes working leaders. A long one leaves the cluster without a leader for longer.";
        /// The time between two heartbeats of a leader.
        heartbeat_interval: Millis = Millis(50),
            "If it is longer than the election timeout, working leaders are deposed.";
        /// When a node forgets its vote.
        vote_reset: VoteReset = VoteReset::NewTerm,
            "A node votes twice in one term, so two leaders are elected.";
        /// The reaction of a leader to a heartbeat of a later term.
        heartbeat_term: HeartbeatTerm = HeartbeatTerm::StepDown,
            "The leader writes entries in a term that it never won.";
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
