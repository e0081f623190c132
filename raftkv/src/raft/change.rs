//! How one configuration becomes another.
//!
//! Invariant: if two configurations may both be in force somewhere, every quorum of one meets every quorum of the other. This
//! holds for two reasons. First, a change either passes through a configuration in which both sides must agree, or adds or
//! removes one voter. Second, the next change begins only when this one is committed and the leader has committed in its own
//! term. For majorities that is enough. With quorums of fixed sizes, a change is refused if the quorums would not meet after
//! it.
//! The leader finds the remaining steps by comparing the latest configuration with the order. So a new leader has nothing to
//! remember. It leaves a joint configuration no matter which leader entered it. An order that its leader did not finish is
//! given again.
//! References: section 6 of the paper; chapter 4 of the thesis; Ongaro, "bug in single-server membership changes", raft-dev,
//! July 2015.

use std::collections::{BTreeMap, VecDeque};

use super::Raft;
use super::control::{MemberKind, MembershipChange, OrderOutcome};
use super::ids::{Micros, NodeId, RequestId};
use super::log::Payload;
use super::progress::FollowerPosition;
use super::quorum::Configuration;
use super::rules::{Membership, PromoteCheck, RuleValue, StepDownWhenRemoved, Witness};
use super::trace::Role;

/// A learner gets this many rounds to catch up (thesis, section 4.2.1).
const ROUNDS_MAX: u32 = 10;

/// A learner that has not answered for this many of the longest election timeouts is given up.
const SILENT_TIMEOUTS_MAX: u64 = 10;

/// The leader also gives up on a learner that answers but makes no progress for this many election timeouts,
/// as with a full disk. Other changes wait meanwhile, even the removal of that learner. The limit is high
/// because verifying a large snapshot takes time.
const STUCK_TIMEOUTS_MAX: u64 = 100;

/// A learner on its way to the end of the log. A round copies what the leader had when the round began.
#[derive(Clone, Copy, Debug)]
struct CatchUp {
    round: u32,
    target: u64,
    began: Micros,
    /// The furthest position that the learner has reached. Data that it receives a second time is no
    /// progress.
    reached: FollowerPosition,
    moved: Micros,
}

/// A membership change in progress.
#[derive(Clone, Debug)]
struct Ongoing {
    request: RequestId,
    change: MembershipChange,
    /// The index of the last configuration entry that was appended for this change.
    index: Option<u64>,
    catch_ups: BTreeMap<NodeId, CatchUp>,
}

/// A leader's membership changes in progress, in the order of their arrival.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes(VecDeque<Ongoing>);

impl Changes {
    /// The outcome that a leader reports for each ongoing change when it steps down.
    pub(super) fn abandoned(self) -> impl Iterator<Item = (RequestId, OrderOutcome)> {
        self.0.into_iter().map(|ongoing| {
            let outcome = match ongoing.index {
                None => OrderOutcome::Refused("this node no longer leads, and has changed nothing".to_owned()),
                Some(index) => OrderOutcome::Unknown(format!(
                    "this node no longer leads; its entry {index} may still be committed: ask the next leader for the members"
                )),
            };
            (ongoing.request, outcome)
        })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Next {
    /// The latest configuration is what was ordered.
    Nothing,
    /// These learners have to catch up.
    Wait(Vec<NodeId>),
    Append(Configuration),
}

impl MembershipChange {
    /// The configuration that results from applying this change to `latest`.
    fn applied_to(&self, latest: &Configuration) -> Configuration {
        match self {
            MembershipChange::Add { node, address, part } => {
                let located = latest.with_address(*node, address);
                match part {
                    MemberKind::Learner => located.with_learner(*node),
                    MemberKind::Voter => located.with_voter(*node),
                    MemberKind::Witness => located.with_witness(*node).with_voter(*node),
                }
            }
            MembershipChange::Promote(node) => latest.with_voter(*node),
            MembershipChange::Remove(node) => latest.without(*node),
            MembershipChange::Replace(voters) => {
                let locate = |known: Configuration, (node, address): &(NodeId, Option<String>)| {
                    known.with_address(*node, address.as_deref().unwrap_or_default())
                };
                let located = voters.iter().fold(latest.clone(), locate);
                located.with_voters(voters.iter().map(|(node, _)| *node).collect())
            }
        }
    }

    /// The reason why this change is invalid in the configuration `latest`, or `None` if it is valid.
    fn invalid_because(&self, latest: &Configuration) -> Option<String> {
        match self {
            MembershipChange::Add { node, .. } if latest.voters().contains(node) => {
                Some(format!("{node} is a voter already"))
            }
            MembershipChange::Add { node, part: MemberKind::Learner, .. } if latest.contains(*node) => {
                Some(format!("{node} is a learner already"))
            }
            MembershipChange::Promote(node) if !latest.learners().contains(node) => {
                Some(format!("{node} is not a learner; add it first"))
            }
            MembershipChange::Remove(node) if !latest.contains(*node) => {
                Some(format!("{node} is not a member"))
            }
            _ if self.applied_to(latest).voters().is_empty() => {
                Some("nobody would be left to vote".to_owned())
            }
            _ if self.applied_to(latest) == *latest => Some("the members are these already".to_owned()),
            _ => None,
        }
    }
}

/// Accepting requests for membership changes.
impl Raft {
    /// Begins a change; it is answered when the last configuration that it needs is committed.
    pub(super) fn change(&mut self, now: Micros, request: RequestId, change: MembershipChange) {
        if let Err(reason) = self.admit_change(&change) {
            self.out.ordered.push((request, OrderOutcome::Refused(reason)));
            return;
        }
        if let Some(leading) = &mut self.leading {
            // The progress of a learner during an earlier order does not show that it can keep up now.
            leading.keeps_up.clear();
        }
        let mut ongoing = Ongoing { request, change, index: None, catch_ups: BTreeMap::new() };
        if let Err(reason) = self.take_next_step(now, &mut ongoing) {
            self.out.ordered.push((request, OrderOutcome::Refused(reason)));
            return;
        }
        if let Some(leading) = &mut self.leading {
            leading.changes.0.push_back(ongoing);
        }
    }

    fn admit_change(&self, change: &MembershipChange) -> Result<(), String> {
        let Some(leading) = &self.leading else {
            return Err(self
                .leader
                .map_or("no leader is known".to_owned(), |leader| format!("{leader} leads")));
        };
        let (_, latest) = self.configurations.latest();
        if let Some(invalid_because) = change.invalid_because(latest) {
            return Err(invalid_because);
        }
        if matches!(change, MembershipChange::Add { part: MemberKind::Witness, .. })
            && self.witness() == Witness::None
        {
            return Err("this cluster has no witnesses: the rule witness is none".to_owned());
        }
        let goal = change.applied_to(latest);
        if let Some(reason) = self.impossible_quorum(&goal).or_else(|| self.parted_on_the_way(latest, &goal))
        {
            return Err(reason);
        }
        self.may_change(leading.changes.0.is_empty())
    }

    /// Why quorums would not meet at some step from `latest` to `goal`, if they would not.
    fn parted_on_the_way(&self, latest: &Configuration, goal: &Configuration) -> Option<String> {
        // Correct rule: "any majority of the old cluster overlaps with any majority of the new cluster" if one voter comes or
        // goes (thesis, section 4.1). For other sizes that is a condition of its own, on every quorum that elects and every one
        // that elects or commits (Howard, Malkhi and Spiegelman, 2016): with replication=2 the last two of four voters would
        // commit what the first two do not know, and these elect as long as they know of three voters.
        let sizes = self.quorum_sizes();
        let meet = |one: &Configuration, other: &Configuration| one.is_coherent_with(other, sizes);
        let all_meet = match self.change_method() {
            Membership::Direct => true,
            // Each half decides by quorums of its own.
            Membership::Joint => meet(goal, goal),
            Membership::Single => {
                let next = |at: &Configuration| {
                    (at.voters() != goal.voters()).then(|| self.one_voter_nearer(at, goal))
                };
                let way: Vec<Configuration> = std::iter::successors(Some(latest.clone()), next).collect();
                way.windows(2).all(|step| meet(&step[0], &step[1]) && meet(&step[1], &step[1]))
            }
        };
        // Where they do not meet already, that is the experiment.
        (meet(latest, latest) && !all_meet).then(|| {
            format!(
                "with the rule quorum={} not all quorums would meet on the way to these members",
                sizes.text()
            )
        })
    }

    /// Whether another configuration may follow the latest.
    fn may_change(&self, nothing_else_is_ordered: bool) -> Result<(), String> {
        let has_committed_in_term = self.log.term(self.commit) == Some(self.term);
        // Correct rule: a leader appends no configuration before it has committed an entry of its term (Ongaro,
        // raft-dev, July 2015). An uncommitted configuration of an older term may otherwise win with a majority
        // that does not meet this one's.
        if !has_committed_in_term && self.rules.membership.config_requires_current_term_commit {
            return Err("this leader has not committed anything in its term yet; try again".to_owned());
        }
        let is_settled = nothing_else_is_ordered && self.latest_is_settled();
        // Correct rule: a leader begins no change before the entry of the previous one is committed (thesis,
        // section 4.1): majorities of configurations that are two changes apart need not meet.
        if !is_settled && self.rules.membership.config_one_at_a_time {
            return Err("another change is under way; try again when it is committed".to_owned());
        }
        Ok(())
    }

    /// Whether the latest configuration is committed, in force, and not half of a change.
    fn latest_is_settled(&self) -> bool {
        let (index, latest) = self.configurations.latest();
        self.is_agreed_upon(index) && !latest.is_joint()
    }

    /// Whether the configuration at `index` is committed and in force.
    fn is_agreed_upon(&self, index: u64) -> bool {
        index <= self.commit && self.in_force().0 == index
    }
}

/// Carrying out a membership change, one configuration at a time.
impl Raft {
    /// On a leader: leaves a committed joint configuration, answers finished changes and advances the oldest
    /// open change.
    pub(super) fn continue_changes(&mut self, now: Micros) {
        if self.role != Role::Leader {
            return;
        }
        let (index, latest) = self.configurations.latest();
        if latest.is_joint() && self.is_agreed_upon(index) {
            // "Once C-old,new has been committed ... it is now safe for the leader to create a log entry describing
            // C-new" (section 6 of the paper), whichever leader entered it. That needs no entry of this leader's own term first:
            // who leads from now on has C-old,new, after which nothing but this C-new can be committed.
            let new = latest.leave_joint();
            self.append_own(Payload::Configuration(Box::new(new)));
        }
        let Some(mut changes) = self.leading.as_mut().map(|leading| std::mem::take(&mut leading.changes))
        else {
            return;
        };
        self.answer_what_is_done(&mut changes);
        if let Some(first) = changes.0.front_mut()
            && self.may_change(true).is_ok()
            && let Err(reason) = self.take_next_step(now, first)
        {
            let outcome = OrderOutcome::Unknown(reason);
            self.out.ordered.extend(changes.0.pop_front().map(|given_up| (given_up.request, outcome)));
        }
        if let Some(leading) = &mut self.leading {
            leading.changes = changes;
        }
    }

    fn answer_what_is_done(&mut self, changes: &mut Changes) {
        if !self.latest_is_settled() {
            return;
        }
        let (at, latest) = self.configurations.latest();
        let mut done = Vec::new();
        changes.0.retain(|ongoing| {
            let is_done = ongoing.change.applied_to(latest) == *latest;
            if is_done {
                done.push((ongoing.request, OrderOutcome::Done(Some(at))));
            }
            !is_done
        });
        self.out.ordered.extend(done);
    }

    /// Appends the next configuration that a change needs, unless a learner has to catch up first. An error
    /// says why the change is abandoned.
    fn take_next_step(&mut self, now: Micros, ongoing: &mut Ongoing) -> Result<(), String> {
        if let Next::Wait(learners) = self.next_step(&ongoing.change) {
            for learner in learners {
                self.check_catch_up(now, learner, ongoing)?;
            }
        }
        if let Next::Append(configuration) = self.next_step(&ongoing.change) {
            ongoing.index = Some(self.append_own(Payload::Configuration(Box::new(configuration))));
        }
        Ok(())
    }

    fn change_method(&self) -> Membership {
        // Correct rule: "any approach where servers switch directly from the old configuration to the new configuration
        // is unsafe" (section 6 of the paper), because for a while there are majorities of both.
        self.rules.membership.membership
    }

    fn next_step(&self, change: &MembershipChange) -> Next {
        let (_, latest) = self.configurations.latest();
        let goal = &change.applied_to(latest);
        if goal == latest {
            return Next::Nothing;
        }
        let way = self.change_method();
        if way == Membership::Direct {
            return Next::Append(goal.clone());
        }
        let new: Vec<NodeId> =
            goal.voters().iter().copied().filter(|node| !latest.voters().contains(node)).collect();
        let non_members = new.iter().filter(|&&node| !latest.contains(node));
        let with_learners = non_members.fold(merged(latest, goal), |known, &node| known.with_learner(node));
        let has_new_learners = with_learners.learners() != latest.learners();
        // Correct rule: a new server joins "as a non-voting member" until it has caught up (thesis, section
        // 4.2.1). Before that it makes the majority larger and cannot help to reach it.
        if has_new_learners && self.rules.membership.learners {
            return Next::Append(with_learners);
        }
        let behind: Vec<NodeId> = new.iter().copied().filter(|&node| self.is_behind(latest, node)).collect();
        if !behind.is_empty() {
            return Next::Wait(behind);
        }
        if way == Membership::Joint && goal.voters() != latest.voters() {
            return Next::Append(latest.joint_with(goal));
        }
        Next::Append(self.one_voter_nearer(latest, goal))
    }

    /// Adds one voter or, if none is missing, removes one; the leader itself at last.
    fn one_voter_nearer(&self, latest: &Configuration, goal: &Configuration) -> Configuration {
        if let Some(&new) = goal.voters().iter().find(|node| !latest.voters().contains(node)) {
            return merged(latest, goal).with_voter(new);
        }
        let surplus = |node: &&NodeId| !goal.voters().contains(node);
        let leaving = latest.voters().iter().filter(surplus).max_by_key(|&&node| node != self.id);
        leaving.map_or_else(|| goal.clone(), |&node| latest.without(node))
    }

    /// Whether this learner has not shown yet that it keeps up.
    fn is_behind(&self, latest: &Configuration, node: NodeId) -> bool {
        let has_shown = self.leading.as_ref().is_some_and(|leading| leading.keeps_up.contains(&node));
        // Correct rule: a learner counts once "the last round lasts less than an election timeout" (thesis,
        // section 4.2.1), so that waiting for it cannot stop the cluster for longer than an election would.
        latest.learners().contains(&node)
            && !has_shown
            && self.rules.membership.promote_check == PromoteCheck::CaughtUp
    }

    /// Tracks a learner's rounds of catching up, and fails if it is silent, stuck or too slow. A round ends
    /// when the learner has all entries that the leader had at the start of that round.
    fn check_catch_up(&mut self, now: Micros, learner: NodeId, ongoing: &mut Ongoing) -> Result<(), String> {
        let timeout = self.election_timeout.range;
        let last_index = self.log.last_index();
        let Some(leading) = &mut self.leading else { return Ok(()) };
        let Some(progress) = leading.progress.get(&learner) else { return Ok(()) };
        let reached = progress.reached();
        let first = CatchUp { round: 1, target: last_index, began: now, reached, moved: now };
        let catch_up = ongoing.catch_ups.entry(learner).or_insert(first);
        if reached > catch_up.reached {
            (catch_up.reached, catch_up.moved) = (reached, now);
        }
        if now.millis_since(progress.heard) > SILENT_TIMEOUTS_MAX * timeout.max {
            return Err(format!("{learner} does not answer; it stays a learner: start it, or remove it"));
        }
        if progress.match_index < catch_up.target {
            if now.millis_since(catch_up.moved) > STUCK_TIMEOUTS_MAX * timeout.max {
                return Err(format!(
                    "{learner} gets no further; it stays a learner: look at its disk, or remove it"
                ));
            }
            return Ok(());
        }
        if now.millis_since(catch_up.began) < timeout.min {
            leading.keeps_up.insert(learner);
            return Ok(());
        }
        if catch_up.round == ROUNDS_MAX {
            return Err(format!("{learner} has not caught up in {ROUNDS_MAX} rounds; it stays a learner"));
        }
        *catch_up = CatchUp { round: catch_up.round + 1, target: last_index, began: now, ..*catch_up };
        Ok(())
    }

    /// Steps down if this leader is no longer a voter, at the moment that `step_down_when_removed` sets.
    pub(super) fn step_down_if_removed(&mut self, now: Micros) {
        let (index, configuration) = self.in_force();
        if self.role != Role::Leader || configuration.is_voter(self.id) {
            return;
        }
        let is_committed = index <= self.commit;
        // Correct rule: a leader that is not part of C-new "steps down (returns to follower state) once it has committed
        // the Cnew log entry" and leads without counting itself until then (section 6 of the paper; thesis, section 4.2.2). If it
        // gives up before, nobody else may be able to win.
        let is_over = match self.rules.membership.step_down_when_removed {
            StepDownWhenRemoved::OnCommit => is_committed,
            StepDownWhenRemoved::OnAppend => is_committed || self.log.term(index) == Some(self.term),
            StepDownWhenRemoved::OnAppendStrict => true,
            StepDownWhenRemoved::Never => false,
        };
        if is_over {
            // A final heartbeat tells the followers the commit index.
            self.send_heartbeats();
            self.become_follower(now, self.term);
        }
    }
}

/// `latest` with what `goal` knows of addresses and witnesses.
fn merged(latest: &Configuration, goal: &Configuration) -> Configuration {
    let located =
        goal.addresses().iter().fold(latest.clone(), |known, (node, at)| known.with_address(*node, at));
    goal.witnesses().iter().fold(located, |known, node| known.with_witness(*node))
}
