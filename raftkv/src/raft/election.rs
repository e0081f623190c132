//! Terms, votes and leaders.
//!
//! Invariant (election safety): at most one node leads in a term, because a node votes once per term, says so
//! only when the disk knows it, and a leader needs a majority. Second invariant (half of leader
//! completeness): a voter prefers its own log, so a majority elects only who has every committed entry.
//! Deliberately without the reasons to stand: a timeout, an order, a handover (`transfer`), a start (`start`).
//! References: sections 5.1, 5.2 and 5.4.1 of the paper; sections 4.2.3, 6.2 and 9.6 of the thesis for stickiness,
//! the check of the quorum and the hint at the leader, and pre-vote.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::ids::{Micros, NodeId, PersistId};
use super::io::Refusal;
use super::log::{Payload, Position};
use super::message::{Ballot, CampaignReason, Message, TermCheck, VoteReply, VoteRequest};
use super::replication::{LeaderState, RequestKind};
use super::rules::{
    LeaderHint, LogOnNewTerm, PreVote, Toggle, UncommittedOnElection, VoteCompare, VoteReset, VoteSelf, Votes,
};
use super::trace::{EventKind, Role, VoteEvent};
use super::{Raft, recovery};

/// The votes of one election or pre-vote.
#[derive(Clone, Debug, Default)]
pub(super) struct VoteTally {
    /// How often each voter granted.
    voters: BTreeMap<NodeId, usize>,
}

impl VoteTally {
    fn add(&mut self, voter: NodeId) {
        *self.voters.entry(voter).or_default() += 1;
    }
}

/// The progress of a candidate's vote for itself. Like any other vote, it counts only once it is on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OwnVote {
    /// The node has not voted for itself, or that vote has been counted.
    None,
    /// The vote will be part of the next write.
    Cast,
    /// The vote is part of this write, which is not durable yet.
    Issued(PersistId),
}

impl OwnVote {
    /// The next write was handed out.
    pub(super) fn issued(&mut self, id: PersistId) {
        if *self == OwnVote::Cast {
            *self = OwnVote::Issued(id);
        }
    }
}

/// Terms.
impl Raft {
    /// Whether a request may be served. A newer term is adopted first: "if RPC request or response contains
    /// term T > currentTerm: set currentTerm = T, convert to follower" (figure 2 of the paper, rules for all
    /// servers).
    pub(super) fn admit_request(&mut self, now: Micros, term: u64) -> TermCheck {
        if term > self.term {
            self.become_follower(now, term);
        }
        // Correct rule: "reply false if term < currentTerm" (figure 2, receivers of both RPCs), so that a
        // deposed leader or candidate changes nothing any more.
        if term < self.term && self.rules.vote.term_check { TermCheck::Stale } else { TermCheck::Current }
    }

    /// Whether a reply counts. A newer term is adopted first, as in [`Self::admit_request`].
    pub(super) fn admit_reply(&mut self, now: Micros, term: u64) -> TermCheck {
        if term > self.term {
            self.become_follower(now, term);
        }
        // Correct rule: a reply speaks about the term that it carries. "if a server receives a request with
        // a stale term number, it rejects the request" (section 5.1) holds for replies too, since networks
        // delay.
        if term < self.term && self.rules.vote.reply_term_check {
            TermCheck::Stale
        } else {
            TermCheck::Current
        }
    }
}

/// Elections.
impl Raft {
    /// Starts an election, after the election timeout or on an order.
    pub(super) fn campaign(&mut self, now: Micros, occasion: CampaignReason) {
        if self.role == Role::Leader {
            return;
        }
        // To stand is to vote for oneself; a leader that asks for it has released this node.
        if self.may_campaign().is_err() || (occasion == CampaignReason::Timeout && self.is_bound(now)) {
            self.wait_again(now);
            return;
        }
        self.leader = None;
        self.leader_heard = None;
        self.wait_again(now);
        if self.may_not_lead(now) {
            return;
        }
        match (occasion, self.pre_vote()) {
            // The leader asked for it, so nobody is disturbed.
            (CampaignReason::Transfer, _) | (CampaignReason::Timeout, PreVote::Off) => {
                self.start_election(now, occasion)
            }
            (CampaignReason::Timeout, PreVote::LogOnly | PreVote::Full | PreVote::StrictGt) => {
                self.start_pre_vote(now);
            }
        }
    }

    /// Restarts the election timer with a newly drawn timeout.
    pub(super) fn wait_again(&mut self, now: Micros) {
        self.election_due = now.plus_millis(self.election_timeout.draw(&mut self.random));
    }

    /// Correct rule: a node raises its term only after a majority has said that it could win, and a member
    /// says so only if it has not heard of a leader lately (thesis, section 9.6). Candidate and voter both
    /// ask here.
    pub(super) fn pre_vote(&self) -> PreVote {
        self.rules.vote.pre_vote
    }

    fn start_pre_vote(&mut self, now: Micros) {
        let Some(term) = self.term.checked_add(1) else { return };
        self.change_role(Role::PreCandidate);
        self.tally = VoteTally::default();
        let request = self.vote_request(term, CampaignReason::Timeout);
        for peer in self.peers() {
            self.send(peer, Message::RequestPreVote(request.clone()));
        }
        // It binds nobody, so nothing has to be recorded first.
        if self.vote_self() != VoteSelf::NoCount {
            self.count_vote(now, self.id);
        }
    }

    fn start_election(&mut self, now: Micros, occasion: CampaignReason) {
        // Terms end here. To wrap around would let a later leader have a smaller term.
        let Some(term) = self.term.checked_add(1) else { return };
        self.enter_term(term);
        self.change_role(Role::Candidate);
        self.tally = VoteTally::default();
        match self.vote_self() {
            VoteSelf::Yes => {
                self.vote_for(self.id);
                self.own_vote = OwnVote::Cast;
            }
            VoteSelf::NoCount => {}
            VoteSelf::CountNotRecorded => self.own_vote = OwnVote::Cast,
        }
        self.wait_again(now);
        let request = self.vote_request(term, occasion);
        for peer in self.peers() {
            self.send_durable(peer, Message::RequestVote(request.clone()));
        }
        // Where nothing of it is written, there is nothing to wait for.
        if self.own_vote == OwnVote::Cast && !self.durability.would_write(self.wanted_on_disk()) {
            self.own_vote = OwnVote::None;
            self.count_vote(now, self.id);
        }
    }

    /// Correct rule: a candidate "votes for itself" (section 5.2 of the paper). It needs not, but a vote that it counts
    /// must be recorded like any other, or it gives the same vote to somebody else as well.
    fn vote_self(&self) -> VoteSelf {
        self.rules.vote.vote_self
    }

    fn vote_request(&self, term: u64, occasion: CampaignReason) -> VoteRequest {
        VoteRequest {
            term,
            last_index: self.log.last_index(),
            last_term: self.log.last_term(),
            occasion,
            asker: self.asker,
        }
    }

    /// A candidate counts its own vote once the disk has it.
    pub(super) fn count_own_vote(&mut self, now: Micros) {
        if let OwnVote::Issued(id) = self.own_vote
            && self.durability.durable_id() >= id
        {
            self.own_vote = OwnVote::None;
            self.count_vote(now, self.id);
        }
    }

    pub(super) fn on_pre_vote_request(&mut self, now: Micros, from: NodeId, request: &VoteRequest) {
        let up_to_date = self.satisfies_restriction(request);
        let convincing = match self.pre_vote() {
            PreVote::Off | PreVote::LogOnly => up_to_date,
            PreVote::Full => up_to_date && !self.hears_a_leader(now),
            PreVote::StrictGt => self.compare_log(request).is_gt() && !self.hears_a_leader(now),
        };
        let granted = convincing && request.term > self.term && self.could_vote();
        // A refusal carries this node's term: the rehearsing node may be stuck in an older one (etcd issue
        // 8243).
        let term = if granted { request.term } else { self.term };
        let reply = VoteReply { term, ..self.vote_reply(Ballot::PreVote, request, granted) };
        self.send_in_term(from, Message::VoteReply(reply));
    }

    pub(super) fn on_vote_request(&mut self, now: Micros, from: NodeId, request: &VoteRequest) {
        // The term of the request may have come before it, with another message: stickiness then has nothing to keep the node
        // in any more, and its promise to the leader still holds.
        let is_ignored = match request.term.cmp(&self.term) {
            Ordering::Greater => self.keeps_to_leader(now),
            Ordering::Equal => self.is_bound(now),
            Ordering::Less => false,
        };
        // A leader that hands over has released its voters.
        if is_ignored && request.occasion == CampaignReason::Timeout {
            return;
        }
        let admission = self.admit_request(now, request.term);
        let free = self.voted_for.is_none() || self.has_voted_for(from, request.asker);
        let free = free && self.may_vote();
        let granted = admission == TermCheck::Current && free && self.satisfies_restriction(request);
        let reply = self.vote_reply(Ballot::Vote, request, granted);
        if !granted {
            self.send_in_term(from, Message::VoteReply(reply));
            return;
        }
        if self.voted_for.is_none() {
            self.vote_for(from);
            self.voted_asker = Some(request.asker);
        }
        self.wait_again(now);
        self.send_durable(from, Message::VoteReply(reply));
    }

    /// Whether this process of the candidate already has this node's vote in the current term. Another
    /// process with the same node id does not. After a restart, this node no longer knows which process
    /// asked.
    fn has_voted_for(&self, candidate: NodeId, asker: u64) -> bool {
        let is_same = self.voted_asker == Some(asker);
        self.voted_for == Some(candidate) && (is_same || recovery::name_is_enough(&self.rules))
    }

    fn vote_reply(&self, ballot: Ballot, request: &VoteRequest, granted: bool) -> VoteReply {
        let committed = if granted { Position::default() } else { self.told_with_a_refusal() };
        VoteReply { term: self.term, ballot, granted, asker: request.asker, committed }
    }

    /// Gives this node's vote of the present term.
    fn vote_for(&mut self, candidate: NodeId) {
        self.voted_for = Some(candidate);
        let vote =
            VoteEvent { to: candidate, last_index: self.log.last_index(), last_term: self.log.last_term() };
        self.trace_durable(EventKind::Vote(vote));
    }

    /// Correct rule: "each server will vote for at most one candidate in a given term" (section 5.2), whatever happens in that term.
    fn reset_vote_on(&mut self, occasion: VoteReset) {
        if self.rules.vote.vote_reset == occasion {
            self.voted_for = None;
        }
    }

    /// Whether this node keeps to its leader and ignores candidates.
    fn keeps_to_leader(&self, now: Micros) -> bool {
        self.is_sticky() && self.hears_a_leader(now) || self.is_bound(now)
    }

    /// Correct rule: a request that arrives within the minimum election timeout of hearing from a
    /// current leader neither raises the term nor gets a vote (thesis, section 4.2.3).
    pub(super) fn is_sticky(&self) -> bool {
        self.rules.vote.leader_stickiness == Toggle::On
    }

    /// Whether a leader has been heard within the shortest election timeout. A leader hears itself.
    fn hears_a_leader(&self, now: Micros) -> bool {
        match self.leader_heard {
            _ if self.role == Role::Leader => true,
            Some(heard) => now.millis_since(heard) < self.election_timeout.range.min,
            None => false,
        }
    }

    /// Whether the candidate's log is up-to-date enough for this node's vote (the election restriction).
    fn satisfies_restriction(&self, request: &VoteRequest) -> bool {
        // Correct rule: "the voter denies its vote if its own log is more up-to-date than that of the
        // candidate" (section 5.4.1 of the paper).
        !self.rules.vote.election_restriction || self.compare_log(request).is_ge()
    }

    /// How up-to-date the candidate's log is against this node's.
    fn compare_log(&self, request: &VoteRequest) -> Ordering {
        let index = request.last_index.cmp(&self.log.last_index());
        let term = request.last_term.cmp(&self.log.last_term());
        let honest = term.then(index);
        // Correct rule: "if the logs have last entries with different terms, then the log with the later
        // term is more up-to-date. If the logs end with the same term, then whichever log is longer" (section
        // 5.4.1).
        match self.rules.vote.vote_compare {
            VoteCompare::Raft => honest,
            VoteCompare::IndexOnly => index,
            VoteCompare::TermOnly => term,
            VoteCompare::EarlierLook => (request.last_term, request.last_index)
                .cmp(&(self.log.term(self.commit).unwrap_or(0), self.commit)),
            VoteCompare::BothGe if term.is_lt() || index.is_lt() => Ordering::Less,
            VoteCompare::StrictGt if honest.is_eq() => Ordering::Less,
            VoteCompare::BothGe | VoteCompare::StrictGt => honest,
        }
    }

    pub(super) fn on_vote_reply(&mut self, now: Micros, from: NodeId, reply: &VoteReply) {
        // A copy of this node that runs beside it stands in the same terms, and its votes come to the address that both have.
        if reply.granted && reply.asker != self.asker && !recovery::name_is_enough(&self.rules) {
            return;
        }
        match (reply.ballot, reply.granted) {
            (Ballot::PreVote, true) => {
                if self.role == Role::PreCandidate && self.term.checked_add(1) == Some(reply.term) {
                    self.count_vote(now, from);
                }
            }
            (Ballot::Vote, true) => {
                if self.admit_reply(now, reply.term) == TermCheck::Current && self.role == Role::Candidate {
                    self.count_vote(now, from);
                }
            }
            (Ballot::PreVote | Ballot::Vote, false) => {
                self.admit_reply(now, reply.term);
                self.learn_from_a_refusal(reply.committed);
            }
        }
    }

    fn count_vote(&mut self, now: Micros, voter: NodeId) {
        self.tally.add(voter);
        // Correct rule: "votes from a majority of the servers", each at most one vote per term (section
        // 5.2).
        let counts_at_most = match self.rules.vote.votes {
            Votes::Set => 1,
            Votes::Counter => usize::MAX,
        };
        let votes_of =
            |node: NodeId| self.tally.voters.get(&node).map_or(0, |&grants| grants.min(counts_at_most));
        if !self.is_elected_by(votes_of) {
            return;
        }
        match self.role {
            Role::PreCandidate => self.start_election(now, CampaignReason::Timeout),
            Role::Candidate => self.become_leader(now),
            Role::Follower | Role::Leader => {}
        }
    }

    fn become_leader(&mut self, now: Micros) {
        // Correct rule: "a leader never overwrites or deletes entries in its log" (figure 3). It cannot tell entries that
        // are not committed from those whose commitment it has not heard of.
        if self.rules.commit.uncommitted_on_election == UncommittedOnElection::Discard {
            self.truncate_log(self.commit + 1);
        }
        self.lead(now);
        self.reset_vote_on(VoteReset::Elected);
        // Correct rule: a new leader commits a no-op entry, because it cannot count the replicas of older entries
        // (section 5.4.2) and does not know the commit index until then (section 8 of the paper).
        if self.rules.commit.noop_on_election {
            self.append_own(Payload::Noop);
        }
        // An AppendEntries goes to everybody at the end of this step and serves as the first heartbeat.
    }

    /// Begins to lead in the present term.
    pub(super) fn lead(&mut self, now: Micros) {
        self.own_vote = OwnVote::None;
        (self.leader, self.last_leader) = (Some(self.id), Some(self.id));
        self.begin_to_compare(now);
        self.leading = Some(LeaderState::new(
            now,
            self.heartbeat_due(now),
            self.log.last_index(),
            self.configuration().others(self.id),
        ));
        self.change_role(Role::Leader);
        self.end_transfer_with(self.id);
        self.postpone_offer(now);
    }

    /// Becomes a follower, and adopts `term` if it is newer.
    pub(super) fn become_follower(&mut self, now: Micros, term: u64) {
        if term > self.term {
            self.enter_term(term);
            // Correct rule: only a conflict with the entries of a leader removes entries (figure 2). The last leader may have committed
            // more than it has told.
            if self.rules.log.log_on_new_term == LogOnNewTerm::DropUncommitted && self.role != Role::Leader {
                self.truncate_log(self.commit + 1);
            }
        } else if self.role != Role::Follower {
            self.reset_vote_on(VoteReset::StepDown);
        }
        if self.role == Role::Leader {
            self.leader = None;
            self.stop_leading();
            self.stop_transfer();
            self.wait_again(now);
        }
        self.change_role(Role::Follower);
    }

    pub(super) fn enter_term(&mut self, term: u64) {
        self.term = term;
        self.voted_for = None;
        self.leader = None;
        self.leader_heard = None;
        self.own_vote = OwnVote::None;
        self.trace(EventKind::Term);
    }

    fn change_role(&mut self, role: Role) {
        if self.role != role {
            self.role = role;
            let votes = match role {
                Role::Leader => self.tally.voters.keys().copied().collect(),
                Role::Follower | Role::PreCandidate | Role::Candidate => Vec::new(),
            };
            self.trace(EventKind::Role(role, votes));
        }
    }

    /// Ends the pending requests of a deposed leader. Proposals get an unknown outcome, because the next
    /// leader may still commit them. Reads are refused, because they had no effect.
    fn stop_leading(&mut self) {
        let Some(leading) = self.leading.take() else { return };
        let reads = leading.reads.into_requests();
        self.out.ordered.extend(leading.changes.abandoned());
        for open in leading.open {
            match open.kind {
                RequestKind::Proposal => self.out.dropped.push(open.request),
                RequestKind::Read => {
                    self.out.refused.push((open.request, Refusal::NotLeader { leader: self.leader_hint() }))
                }
            }
        }
        for request in reads {
            self.out.refused.push((request, Refusal::NotLeader { leader: self.leader_hint() }));
        }
    }

    /// Runs when a leader's heartbeat is due. Steps down if the quorum is lost or the disk is too slow, and
    /// otherwise sends heartbeats and does the other periodic work.
    pub(super) fn keep_leading(&mut self, now: Micros) {
        if self.has_lost_its_quorum(now) || self.disk_is_slow(now) {
            self.become_follower(now, self.term);
            return;
        }
        self.offer_leadership(now);
        self.give_up_silent_transfers(now);
        self.send_heartbeats();
        self.compare_states(now);
        let due = self.heartbeat_due(now);
        if let Some(leading) = &mut self.leading {
            leading.heartbeat_due = due;
        }
    }

    /// Leaders send heartbeats "during idle periods to prevent election timeouts" (figure 2), a few within
    /// the shortest.
    fn heartbeat_due(&self, now: Micros) -> Micros {
        now.plus_millis(self.rules.vote.heartbeat_interval.0)
    }

    fn has_lost_its_quorum(&self, now: Micros) -> bool {
        let Some(leading) = &self.leading else { return false };
        let heard = self.of_members(leading, now, Micros(0), |progress| progress.heard);
        let quorum_heard = self.led(heard).unwrap_or(now);
        // Correct rule: "a leader steps down if an election timeout elapses without a successful round of
        // heartbeats to a majority of its cluster" (thesis, section 6.2).
        self.rules.vote.check_quorum == Toggle::On
            && now.millis_since(quorum_heard) > self.election_timeout.range.max
    }

    /// A leader of this term was heard.
    pub(super) fn heard_leader(&mut self, now: Micros, leader: NodeId) {
        self.become_follower(now, self.term);
        (self.leader, self.last_leader) = (Some(leader), Some(leader));
        self.leader_heard = Some(now);
        self.reset_vote_on(VoteReset::LeaderHeard);
        self.promise(now);
        self.end_transfer_with(leader);
        self.reset_priority_state(now, leader);
        self.election_due = now.plus_millis(self.election_timeout.drawn);
    }

    /// Where a client is sent that asks a node which does not lead.
    pub(super) fn leader_hint(&self) -> Option<NodeId> {
        // Correct rule: a hint is about the present term. An earlier leader may have lost leadership to anybody, and two
        // nodes that remember each other send a client to and fro (thesis, section 6.2).
        match self.rules.client.leader_hint {
            LeaderHint::DropOnTermChange => self.leader,
            LeaderHint::Keep => self.leader.or(self.last_leader),
        }
    }

    /// All voters except this node.
    pub(super) fn peers(&self) -> Vec<NodeId> {
        self.configuration().others(self.id).collect()
    }
}
