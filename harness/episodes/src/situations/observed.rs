//! Reads from the files of a run in which situations its faults have hit their nodes.
//!
//! A store file shows leaders, and perhaps votes and snapshots. The rest is inferred from the links and processes that the harness
//! controls: a leader that is cut off while clients write has an unreplicated tail, and its log is repaired when it reaches its
//! successor. Invariant: this steers the search and describes it. It never decides a verdict.

use std::collections::{BTreeMap, BTreeSet};

use cluster::control::{Endpoint, Link, LinkRule};
use events::moment::Moment;
use nemesis::ledger::LedgerEntry;
use nemesis::target::Target;
use nemesis::traits::ACTION;
use rundir::plan::Plan;
use rundir::{FaultOutcome, FaultSpan, MomentRecord, Nanos, RunRecord};
use stores::order::Order;
use stores::system::NodeId;

use super::{Pair, Situation, name_in_pair};
use crate::fault_patterns::WITHIN_FAILOVERS;

/// "Just" means within this many failover times.
const RECENT_FAILOVERS: f64 = 1.5;
const ALL_FRAMES_PPM: u32 = 1_000_000;

/// A fault that took effect.
struct Injected<'a> {
    name: String,
    target: &'a Target,
    start: Nanos,
    end: Nanos,
}

/// What is known of one run.
struct Course<'a> {
    nodes: Vec<NodeId>,
    faults: Vec<Injected<'a>>,
    /// Who began to lead when, in order.
    leaders: Vec<(Nanos, NodeId)>,
    moments: &'a [MomentRecord],
    recent_ns: Nanos,
}

/// What has happened to a node so far.
#[derive(Clone, Copy, Default)]
struct Past {
    has_tail: bool,
    is_away: bool,
    repaired_at: Option<Nanos>,
    returned_at: Option<Nanos>,
}

/// What the faults of a run have reached.
#[derive(Default)]
pub struct Reached {
    /// The name of each fault that took effect, as in a pair.
    pub faults: Vec<String>,
    /// One pair for each fault that took effect and each situation of the nodes that it hit.
    pub pairs: Vec<Pair>,
    /// The actions that were asked for and not done, each with the reason.
    pub refused_actions: Vec<(String, String)>,
}

pub fn reached(plan: &Plan, record: &RunRecord, spans: &[FaultSpan], ledger: &[LedgerEntry]) -> Reached {
    let injected = |span: &FaultSpan| {
        let planned = plan.fault(span.id?)?;
        let target = &ledger.iter().find(|entry| entry.id == planned.id)?.target;
        let name = name_in_pair(&planned.kind, &planned.params);
        Some(Injected { name, target, start: span.start, end: span.end().unwrap_or(Nanos::MAX) })
    };
    let elections = record.moment_times.iter().filter(|seen| seen.moment == Moment::Elected);
    let viewed = record.leaders.iter().flatten().map(|leader| (leader.at, leader.node));
    let mut leaders: Vec<_> = viewed.chain(elections.map(|seen| (seen.at, seen.node))).collect();
    leaders.sort_unstable();
    let within_ns = plan.suite.faults.as_ref().and_then(|faults| faults.within_ns).unwrap_or(0);
    let course = Course {
        nodes: (1..=plan.suite.system.nodes).map(NodeId).collect(),
        faults: spans
            .iter()
            .filter(|span| span.is_installed() && !span.had_no_effect())
            .filter_map(injected)
            .collect(),
        leaders,
        moments: &record.moment_times,
        recent_ns: ((within_ns / WITHIN_FAILOVERS) as f64 * RECENT_FAILOVERS) as Nanos,
    };
    let refused = |span: &FaultSpan| {
        let planned = plan.fault(span.id?).filter(|planned| planned.kind == ACTION)?;
        let FaultOutcome::Skipped { why } = &span.outcome else { return None };
        Some((name_in_pair(&planned.kind, &planned.params), why.clone()))
    };
    Reached {
        pairs: course.pairs(),
        faults: course.faults.into_iter().map(|fault| fault.name).collect(),
        refused_actions: spans.iter().filter_map(refused).collect(),
    }
}

impl Course<'_> {
    fn pairs(&self) -> Vec<Pair> {
        let mut pairs = Vec::new();
        for fault in &self.faults {
            let before = fault.start.saturating_sub(1);
            let pasts = self.pasts(before);
            let hit = fault.target.aimed_at().into_iter().filter_map(|node| Some((node, *pasts.get(&node)?)));
            let mut situations: BTreeSet<Situation> =
                hit.flat_map(|(node, past)| self.situations(node, past, before)).collect();
            if situations.is_empty() {
                situations.insert(Situation::Other);
            }
            pairs.extend(
                situations.into_iter().map(|situation| Pair { situation, fault: fault.name.clone() }),
            );
        }
        pairs
    }

    fn situations(&self, node: NodeId, past: Past, at: Nanos) -> Vec<Situation> {
        let is_recent = |time: Nanos| time <= at && at - time <= self.recent_ns;
        let had = |moment| {
            self.moments.iter().any(|seen| (seen.moment, seen.node) == (moment, node) && is_recent(seen.at))
        };
        let leader = self.leader(at);
        let leads = leader == Some(node);
        let side = leader.map(|leader| self.side_of(leader, at)).filter(|side| side.contains(&node));
        let in_minority = side.as_ref().is_some_and(|side| side.len() < self.majority());
        let in_bare_majority =
            side.is_some_and(|side| side.len() == self.majority() && side.len() < self.nodes.len());
        let changes_members = |fault: &Injected<'_>| {
            let is_change = match fault.target {
                Target::Ordered(ordered) => matches!(ordered.order, Order::Members(_)),
                other => matches!(other, Target::Removed(_) | Target::Added(_) | Target::Rejoined(_)),
            };
            is_change && fault.start <= at && (fault.end > at || is_recent(fault.end))
        };
        [
            (Situation::LeadsBareMajority, leads && in_bare_majority),
            (Situation::CompletesMajority, !leads && in_bare_majority),
            (Situation::LeadsMinority, leads && in_minority),
            (Situation::FollowsMinority, !leads && in_minority),
            (Situation::UnreplicatedTail, !leads && past.has_tail),
            (Situation::LogRepaired, past.repaired_at.is_some_and(is_recent) || had(Moment::Truncate)),
            (Situation::Voted, !leads && (had(Moment::Vote) || had(Moment::Campaign))),
            (Situation::Elected, leads && had(Moment::Elected)),
            (Situation::StaleMessages, self.awaits_stale_messages(node, at)),
            (Situation::CatchingUp, !past.is_away && past.returned_at.is_some_and(is_recent)),
            (Situation::TookSnapshot, had(Moment::Snapshot)),
            (Situation::InstalledSnapshot, had(Moment::Install)),
            (Situation::Restarted, had(Moment::Restart)),
            (Situation::NewMembers, self.faults.iter().any(changes_members)),
        ]
        .into_iter()
        .filter_map(|(situation, applies)| applies.then_some(situation))
        .collect()
    }

    /// Follows each node through all changes of faults and leaders up to this time.
    fn pasts(&self, until: Nanos) -> BTreeMap<NodeId, Past> {
        let of_faults = self.faults.iter().flat_map(|fault| [fault.start, fault.end]);
        let changes = BTreeSet::from_iter(of_faults.chain(self.leaders.iter().map(|(at, _)| *at)));
        let mut pasts: BTreeMap<NodeId, Past> =
            self.nodes.iter().map(|node| (*node, Past::default())).collect();
        for &at in changes.range(..=until) {
            let leader = self.leader(at);
            for (&node, past) in &mut pasts {
                let side = self.side_of(leader.unwrap_or(node), at);
                let is_with_majority = side.contains(&node) && side.len() >= self.majority();
                if leader == Some(node) {
                    *past = Past { has_tail: !is_with_majority, ..Past::default() };
                } else if !is_with_majority {
                    past.is_away = true;
                } else if past.has_tail && leader.is_some() {
                    *past = Past { repaired_at: Some(at), ..Past::default() };
                } else if past.is_away {
                    *past = Past { is_away: false, returned_at: Some(at), ..*past };
                }
            }
        }
        pasts
    }

    fn majority(&self) -> usize {
        self.nodes.len() / 2 + 1
    }

    fn active(&self, at: Nanos) -> impl Iterator<Item = &Injected<'_>> {
        self.faults.iter().filter(move |fault| (fault.start..fault.end).contains(&at))
    }

    /// The newest leader, unless it has crashed since.
    fn leader(&self, at: Nanos) -> Option<NodeId> {
        let &(since, leader) = self.leaders.iter().rfind(|(since, _)| *since <= at)?;
        let has_crashed = |fault: &Injected<'_>| {
            (since..=at).contains(&fault.start)
                && crashes(fault.target)
                && fault.target.processes().contains(&leader)
        };
        (!self.faults.iter().any(has_crashed)).then_some(leader)
    }

    fn is_running(&self, node: NodeId, at: Nanos) -> bool {
        let stops = |target: &Target| crashes(target) || matches!(target, Target::Paused(_));
        !self.active(at).any(|fault| stops(fault.target) && fault.target.processes().contains(&node))
    }

    /// The running nodes with which this one can exchange messages, itself included.
    fn side_of(&self, node: NodeId, at: Nanos) -> Vec<NodeId> {
        let is_cut = |from, to| self.active(at).any(|fault| blocks(fault.target.rule(link(from, to))));
        let reaches =
            |other: &NodeId| self.is_running(*other, at) && !is_cut(node, *other) && !is_cut(*other, node);
        self.nodes.iter().copied().filter(|_| self.is_running(node, at)).filter(reaches).collect()
    }

    /// Whether messages to this node are held whose sender led when that began, and has been replaced since.
    fn awaits_stale_messages(&self, node: NodeId, at: Nanos) -> bool {
        self.active(at).any(|fault| {
            let sender =
                self.leader(fault.start).filter(|old| self.leader(at).is_some_and(|new| new != *old));
            sender.is_some_and(|sender| fault.target.rule(link(sender, node)).holds())
        })
    }
}

fn link(from: NodeId, to: NodeId) -> Link {
    Link { from: Endpoint::Node(from), to: Endpoint::Node(to) }
}

fn blocks(rule: LinkRule) -> bool {
    match rule {
        LinkRule::Pass => false,
        LinkRule::Drop => true,
        LinkRule::Shape(shape) => shape.holds || shape.loss_ppm >= ALL_FRAMES_PPM,
    }
}

fn crashes(target: &Target) -> bool {
    matches!(target, Target::Down(_) | Target::Edited(_) | Target::DiskEdited(_) | Target::Damaged(_))
}

#[cfg(test)]
mod tests {
    use nemesis::target::Cut;

    use super::*;

    /// Cuts these nodes off from the others of five.
    fn split(side: &[u16]) -> Target {
        let all = || (1..=5).map(NodeId);
        let crosses = |from: &NodeId, to: &NodeId| side.contains(&from.0) != side.contains(&to.0);
        let links =
            all().flat_map(|from| all().filter(move |to| crosses(&from, to)).map(move |to| link(from, to)));
        Target::Links(Cut { what: String::new(), rules: links.map(|link| (link, LinkRule::Drop)).collect() })
    }

    /// The situations in which a kill hits this node at this time. n1 leads at first, and n3 from 300 on if `has_successor`.
    fn at_kill(node: u16, at: Nanos, partition: &Target, has_successor: bool) -> Vec<&'static str> {
        let kill = Target::Down(vec![NodeId(node)]);
        let fault = |name: &str, target, start, end| Injected { name: name.to_owned(), target, start, end };
        let course = Course {
            nodes: (1..=5).map(NodeId).collect(),
            faults: vec![fault("partition", partition, 100, 500), fault("kill", &kill, at, at + 10)],
            leaders: [(0, NodeId(1))].into_iter().chain(has_successor.then_some((300, NodeId(3)))).collect(),
            moments: &[],
            recent_ns: 100,
        };
        course.pairs().iter().filter(|pair| pair.fault == "kill").map(|pair| pair.situation.id()).collect()
    }

    #[test]
    fn a_leader_that_is_cut_off_leads_a_minority_has_a_tail_and_is_repaired() {
        let partition = split(&[1, 2]);
        let of_leader = [50, 200, 400, 550, 700].map(|at| at_kill(1, at, &partition, true).join(" "));
        assert_eq!(of_leader, ["other", "leads-minority", "unreplicated-tail", "log-repaired", "other"]);
        assert_eq!(at_kill(2, 200, &partition, true), ["follows-minority"]);
        assert_eq!(at_kill(3, 400, &partition, true), ["leads-bare-majority"]);
        assert_eq!(at_kill(2, 550, &partition, true), ["catching-up"]);
    }

    #[test]
    fn a_leader_that_was_never_replaced_has_no_log_to_repair() {
        assert_eq!(at_kill(1, 550, &split(&[1]), false), ["other"]);
        assert_eq!(at_kill(2, 200, &split(&[4, 5]), false), ["completes-majority"]);
        assert_eq!(at_kill(4, 200, &split(&[4, 5]), false), ["other"]);
    }
}
